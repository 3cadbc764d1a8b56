package recovery

import (
	"crypto/rsa"
	"crypto/sha1"
	"crypto/x509"
	"fmt"
)

// TransportKeyBits is the size of a transport key.
const TransportKeyBits = 3072

// TransportKey is the RSA key to which an HSM encrypts a copy of the custody key. HSMs cannot encrypt to a [PublicKey] directly.
type TransportKey struct {
	Public           []byte `json:"public"`            // DER SubjectPublicKeyInfo
	EncryptedPrivate []byte `json:"encrypted_private"` // PKCS #1, encrypted to the recovery key
}

// EncryptTransportKey returns an RSA key in the form that the cluster stores.
func (p PublicKey) EncryptTransportKey(key *rsa.PrivateKey) (TransportKey, error) {
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		return TransportKey{}, fmt.Errorf("encode the transport key: %w", err)
	}
	private := x509.MarshalPKCS1PrivateKey(key)
	defer clear(private)
	encrypted, err := p.Encrypt(transportKey, private)
	if err != nil {
		return TransportKey{}, fmt.Errorf("encrypt the transport key: %w", err)
	}
	return TransportKey{Public: public, EncryptedPrivate: encrypted}, nil
}

// DecryptCustodyKey decrypts a custody key that an HSM has encrypted to the transport key, with RSA-OAEP and SHA-1.
// The caller wipes the result.
func (k Key) DecryptCustodyKey(encryptedTransportKey, ciphertext []byte) ([]byte, error) {
	encoded, err := k.Decrypt(transportKey, encryptedTransportKey)
	if err != nil {
		return nil, fmt.Errorf("decrypt the transport key: %w", err)
	}
	defer clear(encoded)
	private, err := x509.ParsePKCS1PrivateKey(encoded)
	if err != nil {
		return nil, fmt.Errorf("parse the transport key: %w", ErrInvalidKey)
	}
	custodyKey, err := rsa.DecryptOAEP(sha1.New(), nil, private, ciphertext, nil)
	if err != nil {
		return nil, fmt.Errorf("decrypt the custody key: %w", ErrDecrypt)
	}
	return custodyKey, nil
}
