package kubesecret

import (
	"bytes"
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"warder/cli/agent/delivery"
	"warder/cli/agent/kubernetes"
)

// Secret says where the keys of a Kubernetes Secret come from.
type Secret struct {
	Name  kubernetes.Name
	Type  string                    // the default is Opaque
	Whole string                    // the credential whose fields are keys, or ""
	Keys  map[string]delivery.Field // they replace fields of Whole that have the same name
}

// Secrets returns the credentials, each with the fields that the Secret has. No fields means all.
func (s *Secret) Secrets() map[string][]string {
	fields := map[string][]string{}
	for _, key := range slices.Sorted(maps.Keys(s.Keys)) {
		if from := s.Keys[key]; !slices.Contains(fields[from.Credential], from.Name) {
			fields[from.Credential] = append(fields[from.Credential], from.Name)
		}
	}
	if s.Whole != "" {
		fields[s.Whole] = nil
	}
	return fields
}

// Credentials returns the names of the credentials, sorted.
func (s *Secret) Credentials() []string { return slices.Sorted(maps.Keys(s.Secrets())) }

func (s *Secret) sources() string { return strings.Join(s.Credentials(), " ") }

// Compare reports whether the Secret's data would change. A missing field counts as a change, so that the failed write has the reason.
func (s *Secret) Compare(current, next delivery.Values) (differs bool, _ error) {
	before, beforeErr := s.content(current)
	after, err := s.content(next)
	if errors.Join(beforeErr, err) != nil {
		return true, nil //nolint:nilerr // as documented
	}
	return !maps.EqualFunc(before.Data, after.Data, bytes.Equal), nil
}

// content returns what the Secret must contain.
func (s *Secret) content(values delivery.Values) (kubernetes.Secret, error) {
	secret := kubernetes.Secret{
		Name: s.Name, Type: cmp.Or(s.Type, "Opaque"), Sources: s.sources(),
		Data: map[string][]byte{}, Origins: map[string]string{}, Versions: map[string]uint32{},
	}
	for _, name := range s.Credentials() {
		secret.Versions[name] = values.Versions[name].Version
	}
	if err := values.CheckNotWithdrawn(s.Credentials()); err != nil {
		return secret, err
	}
	if s.Whole != "" {
		fields, err := values.Fields(s.Whole)
		if err != nil {
			return secret, err
		}
		for name, value := range fields {
			secret.Data[name], secret.Origins[name] = []byte(value), s.Whole
		}
	}
	for key, from := range s.Keys {
		value, err := values.Value(from)
		if err != nil {
			return secret, err
		}
		secret.Data[key], secret.Origins[key] = []byte(value), from.Credential
	}
	return secret, nil
}
