package broker

import (
	"cmp"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// apiKeyField is the field that identifies a key pair to the broker. Every profile has it.
const apiKeyField = "api_key"

// leasePlaceholder stands for the lease's text in a profile's lease_key.
const leasePlaceholder = "{lease}"

// LeaseFields returns a lease's fields in the form that the broker's clients expect. The field api_key contains the encoded lease.
// It builds every other field from derive(name).
//
// Where a credential can have one of several keys, a lease has the first of them that can be derived. The lease's key can have another
// type than the credential's.
func (p *Profile) LeaseFields(text string, derive func(field string) [64]byte) (map[string][]byte, error) {
	if p.AnyFields {
		return nil, fmt.Errorf("%w: the profile %s has no exchange, so there are no leases for it", ErrField, p.Name)
	}
	fields := map[string][]byte{apiKeyField: []byte(strings.NewReplacer(leasePlaceholder, text, "{length}", strconv.Itoa(len(text))).Replace(cmp.Or(p.LeaseKey, leasePlaceholder)))}
	names := slices.DeleteFunc(slices.Collect(maps.Keys(p.SecretFields)), func(name string) bool {
		return name == apiKeyField || slices.Contains(slices.Concat(p.OneOf...), name) || p.Settings[name] != nil
	})
	for _, group := range p.OneOf {
		i := slices.IndexFunc(group, func(name string) bool { return p.SecretFields[name] != fieldRSA })
		if i < 0 {
			return nil, fmt.Errorf("%w: %s accepts only RSA keys, for which there are no leases", ErrField, p.Title)
		}
		names = append(names, group[i])
	}
	for _, name := range names {
		value, err := p.SecretFields[name].deriveValue(derive(name))
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrField, name, err)
		}
		fields[name] = value
	}
	if p.NamesAccount() {
		fields[AccountIDField] = []byte(ThisAccount)
	}
	p.addTokenStandIns(fields, text, derive)
	return fields, nil
}

// deriveValue returns a value of the field type that depends only on seed.
func (t fieldType) deriveValue(seed [64]byte) ([]byte, error) {
	switch t {
	case fieldText:
		return []byte(hex.EncodeToString(seed[:32])), nil
	case fieldWallet:
		seed[0] &= 0x7f // keeps the number below the order of the curve
		return []byte("0x" + hex.EncodeToString(seed[:32])), nil
	case fieldBase64:
		return []byte(base64.StdEncoding.EncodeToString(seed[:])), nil
	case fieldEd25519Seed:
		return []byte(base64.StdEncoding.EncodeToString(ed25519.NewKeyFromSeed(seed[:32]))), nil
	case fieldEd25519Start:
		return []byte(base64.StdEncoding.EncodeToString(seed[:32])), nil
	case fieldEd25519Base58:
		return encodeBase58([32]byte(seed[:32])), nil
	case fieldEd25519:
		der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed[:32]))
		return encodePEM("PRIVATE KEY", der), err
	case fieldP256:
		seed[0] = 0 // keeps the number below the order of the curve
		key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), seed[:32])
		if err != nil {
			return nil, err
		}
		der, err := x509.MarshalECPrivateKey(key)
		return encodePEM("EC PRIVATE KEY", der), err // clients of Coinbase accept only this form
	}
	return nil, fmt.Errorf("a lease cannot have a field of type %s", t)
}

func encodePEM(name string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: name, Bytes: der})
}
