package signingkey

import (
	"fmt"
	"slices"

	warderv1 "warder/api/warder/v1"
	"warder/keystore"
	"warder/keystore/kv"
)

// FindMissing returns the keys of a kind in a later state, each with only the versions that a restored state lacks.
// It also compares the times of creation, because release 0.8.0 could give a number to a second version after a restore.
func FindMissing(kind string, restored, later *kv.Tx) (missing []Key, _ error) {
	err := later.EachChanged(keystore.Prefix(kind), restored, func(item kv.Item, restoredValue []byte) error {
		after, err := fromItem(item)
		if err != nil {
			return err
		}
		var before Key
		if restoredValue != nil {
			if before, err = fromItem(kv.Item{Key: item.Key, Value: restoredValue}); err != nil {
				return err
			}
		}
		after.Versions = slices.DeleteFunc(after.Versions, func(one KeyVersion) bool {
			return one.State == keystore.Destroyed || before.version(one.Number).Created.Equal(one.Created)
		})
		if len(after.Versions) > 0 {
			missing = append(missing, after)
		}
		return nil
	})
	return missing, err
}

// FindLostKeys returns the versions of callers' keys that a later state has, and that [KeepKeys] could not keep.
func FindLostKeys(restored, later *kv.Tx) (lost []*warderv1.LostKey, _ error) {
	keys, err := FindMissing(keyKind, restored, later)
	for _, key := range keys {
		effect := "it signs no more, and a device or verifier that trusts only its public key refuses all new signatures"
		if key.Spec.Purpose == PurposeEncryption {
			effect = "nothing can decrypt its data"
		}
		for _, version := range key.Versions {
			lost = append(lost, &warderv1.LostKey{
				Object: fmt.Sprintf("%s key %s/%s version %d", key.Spec.Purpose, key.Namespace, key.Name, version.Number),
				Effect: effect, Next: "the restored key of this name has no room for it; to keep it, restore a later backup",
			})
		}
	}
	return lost, err
}
