package broker

import (
	"fmt"
	"slices"
	"strings"
)

// leaseKeyType returns the name by which users choose a key of this field type, or "" if no lease can have such a key.
func (t fieldType) leaseKeyType() string {
	switch t {
	case fieldText, fieldBase64:
		return "hmac"
	case fieldEd25519, fieldEd25519Seed, fieldEd25519Start, fieldEd25519Base58:
		return "ed25519"
	case fieldP256:
		return "ecdsa"
	default:
		return ""
	}
}

// LeaseKeyTypes returns the types of keys that a lease can have, the default first. It returns none if the profile has no alternative keys.
func (p *Profile) LeaseKeyTypes() (types []string) {
	for _, name := range slices.Concat(p.OneOf...) {
		if keyType := p.SecretFields[name].leaseKeyType(); keyType != "" && !slices.Contains(types, keyType) {
			types = append(types, keyType)
		}
	}
	return types
}

// ReplaceLeaseKey replaces the default key in the result of [Profile.LeaseFields] by a key of one of [Profile.LeaseKeyTypes].
func (p *Profile) ReplaceLeaseKey(fields map[string][]byte, keyType string, derive func(field string) [64]byte) (err error) {
	for _, group := range p.OneOf {
		if i := slices.IndexFunc(group, func(name string) bool { return p.SecretFields[name].leaseKeyType() == keyType }); i >= 0 {
			for _, name := range group {
				delete(fields, name)
			}
			fields[group[i]], err = p.SecretFields[group[i]].deriveValue(derive(group[i]))
			return err
		}
	}
	if types := p.LeaseKeyTypes(); len(types) > 1 {
		return fmt.Errorf("%w: a lease for %s cannot have the key type %.20q; use %s", ErrField, p.Title, keyType, strings.Join(types, " or "))
	}
	return fmt.Errorf("%w: leases for %s have only one type of key; leave out the key type", ErrField, p.Title)
}
