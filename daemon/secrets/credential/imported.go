package credential

import (
	"slices"
	"time"

	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// maxLongKept is how many retired versions end the long default grace period, because further ones would leave the list before its end.
const maxLongKept = NewestKept

// keepImport adapts a change to a credential that was imported from Vault. It adds the field with the origin to kept, so that Vault's
// clients still find the credential. It returns the grace period, whose default is the longest, because Vault keeps old versions.
func keepImport(tx *kv.Tx, h Handle, entry keystore.Entry, change Change, kept Values, now time.Time) (grace time.Duration, err error) {
	active, _ := entry.Active()
	if info, _ := versionInfoOf(active); !slices.Contains(info.Fields, vaultorigin.Field) { // [Store.change] reports damage
		return change.Grace, nil
	}
	if _, isSet := change.Values[vaultorigin.Field]; !isSet && !change.Keep {
		active, err := keptFields(tx, h, Change{Keep: true}, now)
		if err != nil {
			return 0, err
		}
		kept[vaultorigin.Field] = active[vaultorigin.Field]
		delete(active, vaultorigin.Field)
		active.Wipe()
	}
	retired := slices.DeleteFunc(slices.Clone(entry.Versions), func(v keystore.Version) bool { return v.State != keystore.Retired })
	if change.IsDefaultGrace && len(retired) < maxLongKept {
		return MaxGrace, nil
	}
	return change.Grace, nil
}
