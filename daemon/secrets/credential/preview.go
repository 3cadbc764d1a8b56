package credential

import (
	"bytes"
	"time"

	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// This file shows what a change would store. The results leave out that a source's fields keep their present values.

// ValuesAfter returns the fields of the version that [Store.AddVersion] would add. The caller must wipe them, even after an error.
func ValuesAfter(tx *kv.Tx, h Handle, change Change, now time.Time) (Values, error) {
	kept, err := keptFields(tx, h, change, now)
	if err != nil {
		return nil, err
	}
	defer kept.Wipe()
	all := Values{}
	for _, from := range []Values{change.Values, kept} {
		for name, value := range from {
			if _, isSet := all[name]; !isSet {
				all[name] = keystore.NewSecret(bytes.Clone(value.Reveal()))
			}
		}
	}
	if _, hasOrigin := all[vaultorigin.Field]; hasOrigin || change.Keep {
		return all, checkSameVaultPath(tx, h, change, kept, all)
	}
	active, err := keptFields(tx, h, Change{Keep: true}, now) // a replacement keeps the path: see keepImport
	defer active.Wipe()
	if origin, exists := active[vaultorigin.Field]; exists {
		all[vaultorigin.Field] = keystore.NewSecret(bytes.Clone(origin.Reveal()))
	}
	return all, err
}

// ValuesToRestore returns the fields that [Store.Restore] would bring back. The caller must wipe them.
func ValuesToRestore(tx *kv.Tx, h Handle, which Selector, now time.Time) (Values, error) {
	history, err := ReadHistory(tx, h, now)
	if err != nil {
		return nil, err
	}
	source, err := history.findRestorable(which)
	if err != nil {
		return nil, err
	}
	material, _, err := source.material(tx, h)
	if err != nil {
		return nil, err
	}
	return decode(material)
}
