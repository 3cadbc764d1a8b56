package testnode

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"warder/api/archive"
	"warder/api/archive/storage"
	"warder/api/recovery"
	"warder/daemon/core/custody/seal"
	"warder/keystore/keyring"
)

// CombineShares returns the recovery key of the holders a and b, whose shares are in dir.
func CombineShares(t testing.TB, dir string) recovery.Key {
	t.Helper()
	var text string
	for _, name := range []string{"a.txt", "b.txt"} {
		share, err := os.ReadFile(filepath.Join(dir, name))
		FailOn(t, err)
		text += string(share) + "\n"
	}
	shares, err := recovery.ParseShares(text)
	FailOn(t, err)
	key, err := recovery.Combine(shares)
	FailOn(t, err)
	return key
}

// TryOldShares tries a replaced recovery key on each backup of a later one. It also uses the keyrings that it opens in earlier backups,
// and those in rings. It returns the IDs of the later backups, and of those that it can open.
func TryOldShares(t testing.TB, store storage.Store, old recovery.Key, rings ...*keyring.Keyring) (later, opened []string) {
	t.Helper()
	ids, err := archive.IDs(t.Context(), store)
	FailOn(t, err)
	oldBackupKey, err := archive.NewKey(old.BackupKey())
	FailOn(t, err)
	for _, id := range ids {
		m, err := archive.Load(t.Context(), store, id)
		FailOn(t, err)
		ring, unsealErr := keyring.Unseal(t.Context(), m.SealedKeyring, seal.RecoveryUnwrapper(old))
		if m.RecoveryKeyID == old.ID() {
			FailOn(t, unsealErr)
			rings = append(rings, ring)
			continue
		}
		unwraps := func(ring *keyring.Keyring) bool {
			_, err := ring.Open([]byte("warder backup key v1"), m.WrappedKey)
			return err == nil
		}
		later = append(later, id)
		if unsealErr == nil || oldBackupKey.CheckAuthor(m) == nil || slices.ContainsFunc(rings, unwraps) {
			opened = append(opened, id)
		}
	}
	return later, opened
}
