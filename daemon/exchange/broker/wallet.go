package broker

import (
	"bytes"
	"crypto"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"
	"golang.org/x/crypto/sha3"
)

// walletKey is a private key on the curve secp256k1.
type walletKey struct {
	private *secp256k1.PrivateKey
	public  *secp256k1.PublicKey
}

func parseWalletKey(text []byte) (walletKey, error) {
	raw, err := hex.AppendDecode(nil, bytes.TrimPrefix(text, []byte("0x")))
	defer clear(raw)
	var number secp256k1.ModNScalar
	defer number.Zero()
	if err != nil || len(raw) != 32 || number.SetByteSlice(raw) || number.IsZero() {
		return walletKey{}, errors.New("the value must be a wallet's private key: 0x and 64 hexadecimal digits")
	}
	private := secp256k1.NewPrivateKey(&number)
	return walletKey{private, private.PubKey()}, nil
}

// Public implements crypto.Signer.
func (k walletKey) Public() crypto.PublicKey { return k.public }

// Sign implements crypto.Signer. The signature is v │ r │ s, 65 bytes, with 27 or 28 as v. It is deterministic (RFC 6979).
func (k walletKey) Sign(_ io.Reader, digest []byte, _ crypto.SignerOpts) ([]byte, error) {
	return ecdsa.SignCompact(k.private, digest, false), nil
}

// hasSigned reports whether the key has made a signature. Recovery yields some key for any digest, so the comparison is the check.
func (k walletKey) hasSigned(digest, signature []byte) bool {
	signer, _, err := ecdsa.RecoverCompact(signature, digest)
	return err == nil && signer.IsEqual(k.public)
}

// address returns the wallet's address in lower case.
func (k walletKey) address() string {
	return "0x" + hex.EncodeToString(keccak(k.public.SerializeUncompressed()[1:])[12:])
}

// keccak returns the Keccak-256 digest of the joined parts.
func keccak(parts ...[]byte) []byte {
	h := sha3.NewLegacyKeccak256()
	for _, part := range parts {
		h.Write(part)
	}
	return h.Sum(nil)
}

var addressPattern = regexp.MustCompile(`^0x[0-9a-fA-F]{40}$`)

// normalizeAddress returns an address in lower case. It refuses any other text, which could be a secret in the wrong field.
func normalizeAddress(text []byte) (string, error) {
	if !addressPattern.Match(text) {
		return "", fmt.Errorf("%w: %s must be the account's address: 0x and 40 hexadecimal digits", ErrField, apiKeyField)
	}
	return strings.ToLower(string(text)), nil
}

// addWalletOperations adds address(text) and address_of(key).
func addWalletOperations(ops map[string]operation) {
	ops["address"] = operation{params: []valueType{typeText}, result: typeText, run: func(_ *evaluation, a []value) (value, error) {
		address, err := normalizeAddress(a[0].bytes)
		return textValue(address), err
	}}
	ops["address_of"] = operation{params: []valueType{typeWallet}, result: typeText, run: func(_ *evaluation, a []value) (value, error) {
		return textValue(a[0].key.(walletKey).address()), nil
	}}
}

// WalletAddressField is the field of a lease that has the account's address. Clients need it to read the account.
const WalletAddressField = "wallet_address"

// UsesWallet reports whether a wallet signs the broker's requests. The credential's API key is then the account's address, which is public.
func (p *Profile) UsesWallet() bool {
	for _, t := range p.SecretFields {
		if t == fieldWallet {
			return true
		}
	}
	return false
}

// WalletAddress returns the account's address in a credential for a broker that uses a wallet.
func (f *Fields) WalletAddress() (string, error) {
	return normalizeAddress(f.values[apiKeyField].bytes)
}
