package credential

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/keystore/kv"
)

// checkSameDestination refuses a version that would send kept secrets to another place. The user may not have the right to reveal them.
func checkSameDestination(format Format, kept, given Values) error {
	settings := format.SettingNames()
	secrets := slices.DeleteFunc(slices.Sorted(maps.Keys(kept)), func(name string) bool {
		_, isGiven := given[name]
		return isGiven || slices.Contains(settings, name)
	})
	for _, name := range settings {
		if value, isGiven := given[name]; isGiven && len(secrets) > 0 && !bytes.Equal(value.Reveal(), kept[name].Reveal()) {
			return fmt.Errorf("%w: %s decides where the secrets are sent; to change it, also give %s again", ErrInvalid, name, strings.Join(secrets, " and "))
		}
	}
	return nil
}

// checkActiveDestination refuses a version whose settings are not those of the active one.
func checkActiveDestination(tx *kv.Tx, h Handle, format Format, next Values, now time.Time) error {
	if len(format.SettingNames()) == 0 {
		return nil
	}
	active, err := keptFields(tx, h, Change{Keep: true}, now)
	if err != nil {
		return err
	}
	defer active.Wipe()
	for _, name := range format.SettingNames() {
		if !bytes.Equal(next[name].Reveal(), active[name].Reveal()) {
			return fmt.Errorf("%w: %s decides where the secrets are sent, so only an operator can change it", ErrInvalid, name)
		}
	}
	return nil
}
