package recovery

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/subtle"
	"errors"
	"fmt"
)

// Challenge is what a node asks the holders of the shares to decrypt in a drill, which tests that the shares work.
type Challenge struct {
	KeyID        string
	Nonce        []byte // encrypted to the recovery key; differs in every drill
	KeyringEntry []byte // the wrapped secret in the recovery key's entry of the sealed keyring

	// These fields are empty if the cluster has no copy of the custody key for recovery.
	EncryptedTransportKey []byte
	StoredCustodyKey      []byte // the copy that a recovery would use
	CurrentCustodyKey     []byte // a copy that the node's HSM has just made
}

// Prove answers a challenge. The proof contains the secret that opens the sealed keyring, encrypted with the backup key and the nonce.
// Somebody who steals a node's disk can impersonate the node and obtain a proof. Without the backup key, the thief cannot decrypt that
// proof, and so cannot open the stolen keyring.
func (k Key) Prove(challenge Challenge) ([]byte, error) {
	if challenge.KeyID != k.ID() {
		return nil, fmt.Errorf("%w: the shares have key ID %s, but the cluster has key ID %s", ErrOtherSetup, k.ID(), challenge.KeyID)
	}
	nonce, err := k.Decrypt(DrillNonce, challenge.Nonce)
	if err != nil {
		return nil, fmt.Errorf("decrypt the drill's nonce: %w", err)
	}
	secret, err := k.Decrypt(KeyringEntry, challenge.KeyringEntry)
	if err != nil {
		return nil, fmt.Errorf("decrypt the keyring's recovery entry: %w", err)
	}
	defer clear(secret)
	if len(challenge.StoredCustodyKey) > 0 {
		if err := k.compareCustodyKeys(challenge); err != nil {
			return nil, err
		}
	}
	aead, err := proofCipher(k.BackupKey(), nonce)
	if err != nil {
		return nil, err
	}
	return aead.Seal(nil, nil, secret, nil), nil
}

// compareCustodyKeys runs on the holders' side, because the node must not see the custody key.
func (k Key) compareCustodyKeys(challenge Challenge) error {
	stored, err := k.DecryptCustodyKey(challenge.EncryptedTransportKey, challenge.StoredCustodyKey)
	if err != nil {
		return err
	}
	defer clear(stored)
	current, err := k.DecryptCustodyKey(challenge.EncryptedTransportKey, challenge.CurrentCustodyKey)
	if err != nil {
		return err
	}
	defer clear(current)
	if subtle.ConstantTimeCompare(stored, current) != 1 {
		return errors.New("the stored copy of the custody key differs from the key in the HSM")
	}
	return nil
}

// OpenProof returns the secret in a result of [Key.Prove]. It returns [ErrDecrypt] if the proof was made with another backup key or nonce.
func OpenProof(backupKey, nonce, proof []byte) ([]byte, error) {
	aead, err := proofCipher(backupKey, nonce)
	if err != nil {
		return nil, err
	}
	secret, err := aead.Open(nil, nil, proof, nil)
	if err != nil {
		return nil, ErrDecrypt
	}
	return secret, nil
}

func proofCipher(backupKey, nonce []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(derive(backupKey, nonce, "warder recovery drill proof v1"))
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
