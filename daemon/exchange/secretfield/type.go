package secretfield

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"warder/daemon/exchange/wallet"
	"warder/daemon/exchange/wire"
)

// MaxSize is the largest size of one field of an exchange's credential, in bytes.
const MaxSize = 16 << 10

// Type says how the value of a credential's field is encoded.
type Type string

const (
	Text        Type = "utf8" // one line of text
	Base64      Type = "b64"
	Ed25519     Type = "pem ed25519" // a private key
	RSA         Type = "pem rsa"
	P256        Type = "pem p256"
	Ed25519Seed Type = "seed" // 32 bytes in base64, or 64 bytes with the public key
	// Ed25519Start is for brokers whose clients ignore everything after the first 32 bytes.
	Ed25519Start  Type = "seed start"  // at least 32 bytes in base64
	Ed25519Base58 Type = "seed base58" // 32 bytes in base58, with or without the prefix "ed25519:"
	Wallet        Type = "secp256k1"   // an Ethereum wallet's key: 32 bytes in hexadecimal digits, with or without "0x"
	Any           Type = "any"         // any bytes; the type of all fields of a profile with any_fields
)

// UnmarshalText parses a field type in a profile.
func (t *Type) UnmarshalText(text []byte) error {
	*t = Type(text)
	if t.LeaseKeyType() == "" && *t != RSA && *t != Wallet {
		return fmt.Errorf("unknown field type %q; use utf8, b64, seed, seed start, seed base58, pem ed25519, pem rsa, pem p256 or secp256k1", text)
	}
	return nil
}

func (t Type) IsPEM() bool { return t == Ed25519 || t == RSA || t == P256 }

// LeaseKeyType returns the name by which users choose a key of this field type, or "" if no lease can have such a key.
func (t Type) LeaseKeyType() string {
	switch t {
	case Text, Base64:
		return "hmac"
	case Ed25519, Ed25519Seed, Ed25519Start, Ed25519Base58:
		return "ed25519"
	case P256:
		return "ecdsa"
	default:
		return ""
	}
}

// Decode decodes a field's value. It never converts a secret to a string, because strings cannot be wiped.
func (t Type) Decode(raw []byte) (Value, error) {
	if t != Any && (len(raw) == 0 || len(raw) > MaxSize) {
		return Value{}, fmt.Errorf("the value is empty or longer than %d bytes", MaxSize)
	}
	switch t {
	case Any:
		return Value{Bytes: slices.Clone(raw)}, nil
	case Text:
		if !utf8.Valid(raw) || bytes.ContainsFunc(raw, wire.IsControl) || len(bytes.TrimSpace(raw)) != len(raw) {
			return Value{}, fmt.Errorf("the value must be one line of text, without spaces at its ends")
		}
		return Value{Bytes: slices.Clone(raw)}, nil
	case Base64:
		decoded, err := base64.StdEncoding.Strict().AppendDecode(nil, raw)
		if err != nil || len(decoded) == 0 {
			return Value{}, fmt.Errorf("the value must be in standard base64 with padding")
		}
		return Value{Bytes: decoded}, nil
	case Wallet:
		key, err := wallet.ParseKey(raw)
		return Value{Key: key}, err
	case Ed25519Seed:
		key, err := parseSeed(raw)
		return Value{Key: key}, err
	case Ed25519Start:
		decoded, err := base64.StdEncoding.AppendDecode(nil, raw)
		defer clear(decoded)
		if err != nil || len(decoded) < ed25519.SeedSize {
			return Value{}, fmt.Errorf("the value must be an Ed25519 seed: at least 32 bytes in base64")
		}
		return Value{Key: ed25519.NewKeyFromSeed(decoded[:ed25519.SeedSize])}, nil
	case Ed25519Base58:
		decoded, ok := decodeBase58(bytes.TrimPrefix(raw, []byte(base58Prefix)))
		defer clear(decoded[:])
		if !ok {
			return Value{}, fmt.Errorf("the value must be an Ed25519 seed: 32 bytes in base58")
		}
		return Value{Key: ed25519.NewKeyFromSeed(decoded[:])}, nil
	}
	key, err := t.parsePEM(raw)
	return Value{Key: key}, err
}

func (t Type) parsePEM(text []byte) (crypto.Signer, error) {
	block, rest := pem.Decode(text)
	if block == nil || len(bytes.TrimSpace(rest)) > 0 {
		return nil, fmt.Errorf("the value must be one PEM block, such as -----BEGIN PRIVATE KEY-----")
	}
	key, err := parsePrivateKey(block.Type, block.Bytes)
	if err != nil {
		return nil, fmt.Errorf("the PEM block does not contain a readable private key; decrypt the key first if it is encrypted")
	}
	switch key := key.(type) {
	case ed25519.PrivateKey:
		if t == Ed25519 {
			return key, nil
		}
	case *ecdsa.PrivateKey:
		if t == P256 && key.Curve == elliptic.P256() {
			return key, nil
		}
	case *rsa.PrivateKey:
		bits := key.N.BitLen()
		if t == RSA && (bits < 2048 || bits > 4096) { // shorter keys are insecure, longer ones slow
			return nil, fmt.Errorf("the RSA key has %d bits; use one with 2048 to 4096", bits)
		}
		if t == RSA {
			return key, nil
		}
	}
	return nil, fmt.Errorf("the key has the wrong type; the field requires %s", map[Type]string{Ed25519: "an Ed25519 key", RSA: "an RSA key", P256: "a P-256 key"}[t])
}

func parsePrivateKey(label string, der []byte) (any, error) {
	switch label {
	case "PRIVATE KEY":
		return x509.ParsePKCS8PrivateKey(der)
	case "EC PRIVATE KEY":
		return x509.ParseECPrivateKey(der)
	case "RSA PRIVATE KEY":
		return x509.ParsePKCS1PrivateKey(der)
	}
	return nil, errors.New("unknown type of PEM block")
}

func parseSeed(text []byte) (crypto.Signer, error) {
	decoded, err := base64.StdEncoding.AppendDecode(nil, text)
	defer clear(decoded)
	if err != nil || len(decoded) != ed25519.SeedSize && len(decoded) != ed25519.PrivateKeySize {
		return nil, fmt.Errorf("the value must be an Ed25519 seed: 32 or 64 bytes in base64")
	}
	key := ed25519.NewKeyFromSeed(decoded[:ed25519.SeedSize])
	if len(decoded) == ed25519.PrivateKeySize && !key.Equal(ed25519.PrivateKey(decoded)) {
		return nil, fmt.Errorf("the public key in the value does not belong to the seed")
	}
	return key, nil
}

// DeriveValue returns a value of the field type that depends only on seed.
func (t Type) DeriveValue(seed [64]byte) ([]byte, error) {
	switch t {
	case Text:
		return []byte(hex.EncodeToString(seed[:32])), nil
	case Wallet:
		seed[0] &= 0x7f // keeps the number below the order of the curve
		return []byte("0x" + hex.EncodeToString(seed[:32])), nil
	case Base64:
		return []byte(base64.StdEncoding.EncodeToString(seed[:])), nil
	case Ed25519Seed:
		return []byte(base64.StdEncoding.EncodeToString(ed25519.NewKeyFromSeed(seed[:32]))), nil
	case Ed25519Start:
		return []byte(base64.StdEncoding.EncodeToString(seed[:32])), nil
	case Ed25519Base58:
		return EncodeBase58([32]byte(seed[:32])), nil
	case Ed25519:
		der, err := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(seed[:32]))
		return EncodePEM("PRIVATE KEY", der), err
	case P256:
		seed[0] = 0 // keeps the number below the order of the curve
		key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), seed[:32])
		if err != nil {
			return nil, err
		}
		der, err := x509.MarshalECPrivateKey(key)
		return EncodePEM("EC PRIVATE KEY", der), err // clients of Coinbase accept only this form
	}
	return nil, fmt.Errorf("a lease cannot have a field of type %s", t)
}

func EncodePEM(name string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: name, Bytes: der})
}

// base58Alphabet is Bitcoin's: without 0, O, I and l, which look alike.
const base58Alphabet = "123456789ABCDEFGHJKLMNPQRSTUVWXYZabcdefghijkmnopqrstuvwxyz"

// base58Prefix says which kind of key a text in base58 contains.
const base58Prefix = "ed25519:"

// decodeBase58 decodes 32 bytes. ok is false if the text has another length or an invalid character.
func decodeBase58(text []byte) (decoded [ed25519.SeedSize]byte, ok bool) {
	for _, c := range text {
		carry := bytes.IndexByte([]byte(base58Alphabet), c)
		if carry < 0 {
			return decoded, false
		}
		for i := len(decoded) - 1; i >= 0; i-- {
			carry += 58 * int(decoded[i])
			decoded[i] = byte(carry)
			carry >>= 8
		}
		if carry > 0 {
			return decoded, false
		}
	}
	return decoded, countLeading(text, base58Alphabet[0]) == countLeading(decoded[:], 0)
}

// countLeading returns how often a byte is repeated at the start of a text. Base58 writes each zero byte at the start as a 1.
func countLeading(text []byte, b byte) int { return len(text) - len(bytes.TrimLeft(text, string(b))) }

// EncodeBase58 encodes 32 bytes.
func EncodeBase58(value [ed25519.SeedSize]byte) []byte {
	var out []byte
	zeros := countLeading(value[:], 0)
	for value != [ed25519.SeedSize]byte{} {
		remainder := 0
		for i, b := range value {
			remainder = remainder<<8 | int(b)
			value[i] = byte(remainder / 58)
			remainder %= 58
		}
		out = append(out, base58Alphabet[remainder])
	}
	out = append(out, bytes.Repeat([]byte{base58Alphabet[0]}, zeros)...)
	slices.Reverse(out)
	return out
}
