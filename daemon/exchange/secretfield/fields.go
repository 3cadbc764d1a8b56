// Package secretfield extracts, decodes and derives the fields of a credential, such as an API secret or a private key.
package secretfield

import (
	"crypto"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"

	"warder/daemon/core/base/problem"
	"warder/internal/lazy"
	"warder/internal/redact"
)

// APIKey is the field that identifies a key pair to the broker. Every profile has it.
const APIKey = "api_key"

// AccountID is the field of a credential that names its account, at a broker where one login opens several.
const AccountID = "account_id"

// ErrInvalid means that a field of a credential is missing or invalid. Its messages contain the field's name, but never its value.
var ErrInvalid = problem.Public(problem.InvalidArgument, "invalid credential field")

// Fields are the decoded fields of one credential. They can be used for any number of signatures.
type Fields struct {
	profile string
	version uint32 // of the profile
	values  map[string]Value
}

// Value is a decoded field: text or bytes, or a private key.
type Value struct {
	Bytes []byte
	Key   crypto.Signer
}

// New returns decoded fields for one version of a profile.
func New(profile string, version uint32, values map[string]Value) *Fields {
	return &Fields{profile, version, values}
}

// IsFor reports whether the fields were decoded for this version of a profile.
func (f *Fields) IsFor(profile string, version uint32) bool {
	return f != nil && f.profile == profile && f.version == version
}

// Get returns a field, which is zero if the credential lacks it. Callers must not modify it.
func (f *Fields) Get(name string) Value { return f.values[name] }

// HasPrivateKey reports whether one of the fields is an RSA, Ed25519, P-256 or secp256k1 key.
func (f *Fields) HasPrivateKey() bool {
	for _, v := range f.values {
		if v.Key != nil {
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

// Has reports whether the credential has a field.
func (f *Fields) Has(name string) bool {
	_, ok := f.values[name]
	return ok
}

// Wipe overwrites the decoded values. Private keys stay in memory until they are garbage-collected.
func (f *Fields) Wipe() {
	for _, v := range f.values {
		clear(v.Bytes)
	}
}

// AddSecretsTo adds all fields but the account's ID to a set.
func (f *Fields) AddSecretsTo(secrets *redact.Set) {
	for name := range f.values {
		if name != AccountID {
			secrets.Add(ToRedact(f.Text(name)))
		}
	}
}

// WithTokens returns a copy of the fields that also has a login's tokens.
func (f *Fields) WithTokens(tokens map[string]string) *Fields {
	with := *f
	with.values = maps.Clone(f.values)
	for name, token := range tokens {
		with.values[name] = Value{Bytes: []byte(token)}
	}
	return &with
}

func (f *Fields) Text(name string) string { return string(f.values[name].Bytes) }

// ClientID returns the OAuth client ID of a credential. It is part of the address that a person opens to log in.
func (f *Fields) ClientID() string { return f.Text(APIKey) }

// WalletAddress returns the account's address in a credential for a broker that uses a wallet.
func (f *Fields) WalletAddress() (string, error) {
	return NormalizeAddress(f.values[APIKey].Bytes)
}

var addressPattern = lazy.Regexp(`^0x[0-9a-fA-F]{40}$`)

// NormalizeAddress returns an address in lower case. It refuses any other text, which could be a secret in the wrong field.
func NormalizeAddress(text []byte) (string, error) {
	if !addressPattern().Match(text) {
		return "", fmt.Errorf("%w: %s must be the account's address: 0x and 40 hexadecimal digits", ErrInvalid, APIKey)
	}
	return strings.ToLower(string(text)), nil
}

// Removed is the placeholder text that replaces a secret in a response.
const Removed = "removed-by-warder"

// MinHidden is the minimum length of a value that RedactSecrets removes. Shorter values would also match harmless text.
const MinHidden = redact.MinLength

// ToRedact returns a secret that a response must not repeat, in any encoding.
func ToRedact(secret string) redact.Secret {
	return redact.Secret{Text: secret, Replacement: Removed, MayBeEncoded: true}
}
