package broker

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// MaxField is the largest size of one field of an exchange's credential, in bytes.
const MaxField = 16 << 10

// fieldType says how the value of a credential's field is encoded.
type fieldType string

const (
	fieldText        fieldType = "utf8" // one line of text
	fieldBase64      fieldType = "b64"
	fieldEd25519     fieldType = "pem ed25519" // a private key
	fieldRSA         fieldType = "pem rsa"
	fieldP256        fieldType = "pem p256"
	fieldEd25519Seed fieldType = "seed" // 32 bytes in base64, or 64 bytes with the public key
	// fieldEd25519Start is for brokers whose clients ignore everything after the first 32 bytes.
	fieldEd25519Start  fieldType = "seed start"  // at least 32 bytes in base64
	fieldEd25519Base58 fieldType = "seed base58" // 32 bytes in base58, with or without the prefix "ed25519:"
	fieldWallet        fieldType = "secp256k1"   // an Ethereum wallet's key: 32 bytes in hexadecimal digits, with or without "0x"
	fieldAny           fieldType = "any"         // any bytes; the type of all fields of a profile with any_fields
)

// UnmarshalText parses a field type in a profile.
func (t *fieldType) UnmarshalText(text []byte) error {
	*t = fieldType(text)
	if t.leaseKeyType() == "" && *t != fieldRSA && *t != fieldWallet {
		return fmt.Errorf("unknown field type %q; use utf8, b64, seed, seed start, seed base58, pem ed25519, pem rsa, pem p256 or secp256k1", text)
	}
	return nil
}

// Fields are the decoded fields of one credential. They can be used for any number of signatures.
type Fields struct {
	profile string
	version uint32 // of the profile
	values  map[string]fieldValue
}

// fieldValue is a decoded field: text or bytes, or a private key.
type fieldValue struct {
	bytes []byte
	key   crypto.Signer
}

// newFields returns decoded fields for one version of a profile.
func newFields(profile string, version uint32, values map[string]fieldValue) *Fields {
	return &Fields{profile, version, values}
}

// isFor reports whether the fields were decoded for this version of a profile.
func (f *Fields) isFor(profile string, version uint32) bool {
	return f != nil && f.profile == profile && f.version == version
}

// get returns a field, which is zero if the credential lacks it. Callers must not modify it.
func (f *Fields) get(name string) fieldValue { return f.values[name] }

// HasPrivateKey reports whether one of the fields is an RSA, Ed25519, P-256 or secp256k1 key.
func (f *Fields) HasPrivateKey() bool {
	for _, v := range f.values {
		if v.key != nil {
			return true
		}
	}
	return false
}

// Format prints a placeholder instead of the fields, so that they never appear in logs or errors.
func (f *Fields) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, "[credential fields]") }

// MarshalJSON returns an error, so that the fields never appear in JSON.
func (f *Fields) MarshalJSON() ([]byte, error) {
	return nil, errors.New("credential fields must not be written to JSON")
}

// has reports whether the credential has a field.
func (f *Fields) has(name string) bool {
	_, ok := f.values[name]
	return ok
}

// Wipe overwrites the decoded values. Private keys stay in memory until they are garbage-collected.
func (f *Fields) Wipe() {
	for _, v := range f.values {
		clear(v.bytes)
	}
}

// anyFieldName allows the names of environment variables and files.
var anyFieldName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// DecodeFields checks the fields of a credential against the profile, and decodes them. Its errors wrap [ErrField]. They contain the
// field's name, but never its value.
func (p *Profile) DecodeFields(given map[string][]byte) (*Fields, error) {
	values := map[string]fieldValue{}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		fieldType, known := p.typeOfField(name)
		if p.AnyFields {
			fieldType, known = fieldAny, true
			if !anyFieldName.MatchString(name) {
				return nil, fmt.Errorf("%w: name %q must have 1 to 63 letters, digits, dots, dashes or underscores, and begin with a letter or digit", ErrField, name)
			}
		}
		if !known {
			return nil, fmt.Errorf("%w: profile %s has no field %q; its fields are %s", ErrField, p.Name, name, strings.Join(slices.Sorted(maps.Keys(p.SecretFields)), ", "))
		}
		decoded, err := fieldType.decode(given[name])
		if err != nil {
			return nil, fmt.Errorf("%w: %s: %w", ErrField, name, err)
		}
		values[name] = decoded
	}
	f := newFields(p.Name, p.Version, values)
	if p.AnyFields && len(values) == 0 {
		return nil, fmt.Errorf("%w: a credential needs at least one field", ErrField)
	}
	if err := p.checkComplete(f); err != nil {
		return nil, err
	}
	return f, nil
}

// checkComplete returns an error if a required field is missing, or if a group in one_of does not have exactly one field.
func (p *Profile) checkComplete(f *Fields) error {
	for _, name := range slices.Sorted(maps.Keys(p.SecretFields)) {
		if !slices.Contains(slices.Concat(p.OneOf...), name) && !f.has(name) {
			return fmt.Errorf("%w: %s is missing", ErrField, name)
		}
	}
	for _, group := range p.OneOf {
		if found := slices.DeleteFunc(slices.Clone(group), func(name string) bool { return !f.has(name) }); len(found) != 1 {
			return fmt.Errorf("%w: give exactly one of %s", ErrField, strings.Join(group, ", "))
		}
	}
	return errors.Join(p.checkSettings(f), p.AccountID.checkID(f))
}

// decode decodes a field's value. It never converts a secret to a string, because strings cannot be wiped.
func (t fieldType) decode(raw []byte) (fieldValue, error) {
	if t != fieldAny && (len(raw) == 0 || len(raw) > MaxField) {
		return fieldValue{}, fmt.Errorf("the value is empty or longer than %d bytes", MaxField)
	}
	switch t {
	case fieldAny:
		return fieldValue{bytes: slices.Clone(raw)}, nil
	case fieldText:
		if !utf8.Valid(raw) || bytes.ContainsFunc(raw, isControl) || len(bytes.TrimSpace(raw)) != len(raw) {
			return fieldValue{}, fmt.Errorf("the value must be one line of text, without spaces at its ends")
		}
		return fieldValue{bytes: slices.Clone(raw)}, nil
	case fieldBase64:
		decoded, err := base64.StdEncoding.Strict().AppendDecode(nil, raw)
		if err != nil || len(decoded) == 0 {
			return fieldValue{}, fmt.Errorf("the value must be in standard base64 with padding")
		}
		return fieldValue{bytes: decoded}, nil
	case fieldWallet:
		key, err := parseWalletKey(raw)
		return fieldValue{key: key}, err
	case fieldEd25519Seed:
		key, err := parseSeed(raw)
		return fieldValue{key: key}, err
	case fieldEd25519Start:
		decoded, err := base64.StdEncoding.AppendDecode(nil, raw)
		defer clear(decoded)
		if err != nil || len(decoded) < ed25519.SeedSize {
			return fieldValue{}, fmt.Errorf("the value must be an Ed25519 seed: at least 32 bytes in base64")
		}
		return fieldValue{key: ed25519.NewKeyFromSeed(decoded[:ed25519.SeedSize])}, nil
	case fieldEd25519Base58:
		decoded, ok := decodeBase58(bytes.TrimPrefix(raw, []byte(base58Prefix)))
		defer clear(decoded[:])
		if !ok {
			return fieldValue{}, fmt.Errorf("the value must be an Ed25519 seed: 32 bytes in base58")
		}
		return fieldValue{key: ed25519.NewKeyFromSeed(decoded[:])}, nil
	}
	key, err := t.parsePEM(raw)
	return fieldValue{key: key}, err
}

func (t fieldType) parsePEM(text []byte) (crypto.Signer, error) {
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
		if t == fieldEd25519 {
			return key, nil
		}
	case *ecdsa.PrivateKey:
		if t == fieldP256 && key.Curve == elliptic.P256() {
			return key, nil
		}
	case *rsa.PrivateKey:
		bits := key.N.BitLen()
		if t == fieldRSA && (bits < 2048 || bits > 4096) { // shorter keys are insecure, longer ones slow
			return nil, fmt.Errorf("the RSA key has %d bits; use one with 2048 to 4096", bits)
		}
		if t == fieldRSA {
			return key, nil
		}
	}
	return nil, fmt.Errorf("the key has the wrong type; the field requires %s", map[fieldType]string{fieldEd25519: "an Ed25519 key", fieldRSA: "an RSA key", fieldP256: "a P-256 key"}[t])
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

// escapedForms returns each form in which a response could contain a secret. It returns none for one that is shorter than minHidden.
func escapedForms(secret string) []string {
	if len(secret) < minHidden {
		return nil
	}
	quoted, _ := json.Marshal(secret) // cannot fail for a string
	return []string{secret, url.QueryEscape(secret), strings.ReplaceAll(secret, "/", `\/`), string(quoted[1 : len(quoted)-1])}
}

// escapedSecrets returns the escapedForms of all fields but the account's ID.
func (f *Fields) escapedSecrets() (forms []string) {
	for name := range f.values {
		if name != AccountIDField {
			forms = append(forms, escapedForms(f.text(name))...)
		}
	}
	return forms
}
