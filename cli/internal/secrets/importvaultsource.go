package secrets

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/internal/vaultorigin"
)

// This file keeps an import from Vault away from the fields that a secret's source rotates. Vault's values of them are outdated.

// readSources sets the sourceFields of the namespace's credentials.
func (v *vaultImport) readSources(stored map[string]*storedCredential) error {
	request := &warderv1.ListSourcesRequest{Namespace: v.cluster.Settings.Namespace}
	c, err := v.cluster.DialWithGrant(session.NewGrant("credential.read", "namespace", request.GetNamespace(), ""), time.Minute)
	if err != nil {
		return err
	}
	defer c.Close()
	reply, err := pages.FetchAll(client.Linearizable(v.cluster.Context()), c.Sources.ListSources, request)
	if err != nil {
		return err
	}
	for _, source := range reply.GetSources() {
		if own := stored[source.GetName()]; own != nil {
			own.sourceFields = fieldsOfSource(source.GetSettings())
		}
	}
	return nil
}

func fieldsOfSource(settings *warderv1.SourceSettings) (names []string) {
	for _, mapping := range settings.GetFields() {
		name, _, _ := strings.Cut(mapping, "=")
		names = append(names, name)
	}
	if settings.GetDatabaseRole() != "" {
		names = append(names, "username", "password")
	} else if len(names) == 0 {
		names = []string{"password"}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// readIsOnlyRotated reports whether the newest version with an author is the imported one. A rotation's versions have none.
// The values cannot show that, because a rotation destroys the version that it has revoked.
func (v *vaultImport) readIsOnlyRotated(ctx context.Context, own *storedCredential) (bool, error) {
	if len(own.sourceFields) == 0 {
		return false, nil
	}
	request := &warderv1.GetSecretHistoryRequest{Namespace: own.GetNamespace(), Name: own.GetName()}
	c, err := v.cluster.DialWithGrant(session.NewGrant("credential.read", "credential", own.GetNamespace(), own.GetName()), time.Minute)
	if err != nil {
		return false, err
	}
	defer c.Close()
	history, err := secretService(c).GetSecretHistory(ctx, request)
	for _, version := range history.GetVersions() { // the newest is first
		if version.GetStoredBy() != "" {
			return !version.GetDeleted() && version.GetVersion().GetNumber() == own.origin.StoredAs, nil
		}
	}
	return false, err
}

// wasChanged reports whether somebody has changed other fields than the source's since the last import.
func (c *storedCredential) wasChanged() bool {
	if c.secret.Version == c.origin.StoredAs {
		return false
	}
	if c.imported.Version == 0 {
		return !c.isOnlyRotated
	}
	active, imported := maps.Clone(c.secret.Fields), maps.Clone(c.imported.Fields)
	for _, name := range c.sourceFields {
		delete(active, name)
		delete(imported, name)
	}
	return !maps.Equal(active, imported)
}

// withSourceFields returns Vault's data with the active values of the source's fields. c may be nil.
func (c *storedCredential) withSourceFields(data map[string]json.RawMessage) map[string]json.RawMessage {
	if c == nil {
		return data
	}
	return c.withFieldsOf(c.secret, data)
}

// withFieldsOf is like [storedCredential.withSourceFields] for any version.
func (c *storedCredential) withFieldsOf(version client.Secret, data map[string]json.RawMessage) map[string]json.RawMessage {
	if c == nil || data == nil {
		return data
	}
	origin, merged := vaultorigin.Of(version.Fields), maps.Clone(data)
	served, _ := origin.Data(version.Fields) // without it, the data count as different
	for _, name := range c.sourceFields {
		key := cmp.Or(origin.Keys[name], name)
		delete(merged, key)
		if value, exists := served[key]; exists {
			merged[key] = value
		}
	}
	return merged
}

// noteSourceFields names the source's fields that have another value in Vault.
func (s *vaultSecret) noteSourceFields() {
	merged := s.stored.withSourceFields(s.source.Data)
	for _, name := range s.stored.sourceFields {
		key := cmp.Or(s.stored.origin.Keys[name], name)
		if value, exists := s.source.Data[key]; exists && !vaultorigin.Equal(value, merged[key]) {
			s.notef("the source sets %s, so Vault's value is not copied", name)
		}
	}
}

// update returns the request for a new version. It must not name the source's fields, not even with their present values.
func (s *vaultSecret) update() *warderv1.RotateCredentialRequest {
	request := &warderv1.RotateCredentialRequest{Namespace: s.Namespace, Name: s.Name, Fields: s.fields}
	if len(s.stored.sourceFields) == 0 {
		return request
	}
	request.KeepOtherFields = true
	request.Fields = slices.DeleteFunc(slices.Clone(s.fields), func(f *warderv1.SecretField) bool {
		return slices.Contains(s.stored.sourceFields, f.GetName())
	})
	request.RemoveFields = slices.DeleteFunc(slices.Clone(activeFields(s.stored.Credential)), func(name string) bool {
		isGiven := slices.ContainsFunc(s.fields, func(f *warderv1.SecretField) bool { return f.GetName() == name })
		return isGiven || slices.Contains(s.stored.sourceFields, name)
	})
	return request
}
