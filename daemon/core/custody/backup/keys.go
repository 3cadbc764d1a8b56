package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"warder/api/archive"
	"warder/api/recovery"
	"warder/daemon/core/custody/seal"
	"warder/hsm"
	"warder/keystore/keyring"
)

// keys holds the keys for a backup's two layers of encryption. The backup key decrypts the files. The keyring in these files decrypts the
// records.
type keys struct {
	backup      *archive.Key
	openKeyring func(ctx context.Context, sealed []byte) (*keyring.Keyring, error)
}

func keysFromShares(key recovery.Key) (keys, error) {
	backupKey, err := archive.NewKey(key.BackupKey())
	return keys{backupKey, func(ctx context.Context, sealed []byte) (*keyring.Keyring, error) {
		return keyring.Unseal(ctx, sealed, seal.RecoveryUnwrapper(key))
	}}, err
}

// keysFromHSM opens a backup with the HSM of a former member.
func keysFromHSM(ctx context.Context, token hsm.Token, m *archive.Manifest) (keys, error) {
	open := func(ctx context.Context, sealed []byte) (*keyring.Keyring, error) {
		ring, _, err := seal.OpenWithHSM(ctx, token, sealed)
		if errors.Is(err, keyring.ErrNotRecipient) {
			return nil, fmt.Errorf("%w, because it has none of the cluster's root keys of that time: use `warder recovery run` with the shares", ErrNeedsShares)
		}
		return ring, err
	}
	ring, err := open(ctx, m.SealedKeyring)
	if err != nil {
		return keys{}, err
	}
	if err := checkKeyringBinding(ctx, token, m, ring); err != nil {
		return keys{}, err
	}
	secret, err := ring.Open([]byte(seal.BackupKeyContext), m.WrappedKey)
	if err != nil {
		return keys{}, fmt.Errorf("%w: cannot decrypt the key in the manifest of backup %s", archive.ErrDamaged, m.ID)
	}
	defer clear(secret)
	backupKey, err := archive.NewKey(secret)
	return keys{backupKey, open}, err
}

// checkKeyringBinding returns an error unless this HSM has accepted the keyring before. That the HSM can decrypt the keyring is not
// enough: anybody could encrypt a forged backup's keyring to the HSM's public root key.
func checkKeyringBinding(ctx context.Context, token hsm.Token, m *archive.Manifest, ring *keyring.Keyring) error {
	nodeKeys, err := seal.NodeKeysIn(ctx, token)
	if err != nil {
		return err
	}
	commitment := ring.Commitment()
	for node, binding := range m.KeyringBindings {
		member := seal.NodeIdentity{ClusterID: m.Cluster.ID, Node: node, Commitment: commitment[:], KeyringBinding: binding}
		if slices.ContainsFunc(nodeKeys, member.IsBindingSignedBy) {
			return nil
		}
	}
	return fmt.Errorf("%w, because backup %s lacks this HSM's signature and may be forged: use `warder recovery run`, which checks the backup with the shares", ErrNeedsShares, m.ID)
}
