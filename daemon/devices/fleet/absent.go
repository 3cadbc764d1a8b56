package fleet

import (
	"context"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/custody/inventory"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// FindAbsent names the devices that may still trust the CA that a removed node had.
func (s *Store) FindAbsent(ctx context.Context, db *kv.DB, r inventory.Removal) ([]inventory.Key, error) {
	absent, err := kvread.View(ctx, db, func(tx *kv.Tx) (names []string, _ error) {
		for known := range s.cfg.Identities.All() {
			if known.Principal.Kind != identity.Device || len(known.Keys) == 0 {
				continue
			}
			var e Entry
			if _, err := kvjson.Find(tx, entryKey(known.Principal), &e); err != nil {
				return nil, err
			}
			if r.Exposes(e.Latest.Time) {
				names = append(names, known.Principal.String())
			}
		}
		return names, s.cfg.Identities.Problem()
	})
	if len(absent) == 0 {
		return nil, err
	}
	return []inventory.Key{{State: warderv1.ExposureState_EXPOSURE_STATE_UNKNOWN, Affected: absent}}, err
}
