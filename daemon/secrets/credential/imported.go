package credential

import (
	"slices"
	"time"

	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// maxLongKept is how many retired versions end the long default grace period, so that frequent rotations reach no limit on versions.
const maxLongKept = 100

// keepImport adapts a change to a credential that was imported from Vault. It adds the field with the origin to kept, so that Vault's
// clients still find the credential. It returns the grace period, whose default is the longest, because Vault keeps old versions.
func keepImport(tx *kv.Tx, h Handle, entry keystore.Entry, change Change, kept Values, now time.Time) (grace time.Duration, err error) {
	stored, err := fromEntry(h, entry)
	if err != nil || !slices.Contains(stored.Active().Fields, vaultorigin.Field) {
		return change.Grace, err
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
	retired := slices.DeleteFunc(stored.Versions, func(v Version) bool { return v.State != keystore.Retired })
	if change.IsDefaultGrace && len(retired) < maxLongKept {
		return MaxGrace, nil
	}
	return change.Grace, nil
}
