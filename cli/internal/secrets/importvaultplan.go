package secrets

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/output"
	"warder/cli/internal/pages"
	"warder/cli/internal/session"
	"warder/cli/internal/vaultsource"
	"warder/internal/vaultorigin"
)

// vaultAction is what an import does with a path.
type vaultAction string

const (
	creates      vaultAction = "create"
	updates      vaultAction = "update"
	unchanged    vaultAction = "unchanged"
	keeps        vaultAction = "keep"     // changed only in Warder
	skips        vaultAction = "skip"     // a conflict, with --existing skip
	gone         vaultAction = "gone"     // Vault has no current value
	staysDeleted vaultAction = "deleted"  // deleted in Warder
	fails        vaultAction = "fail"     // refused by Vault, or too large
	collides     vaultAction = "collide"  // stops the import
	conflicts    vaultAction = "conflict" // stops the import
)

// vaultSecret is a path of an import. Its JSON is a part of the command's output.
type vaultSecret struct {
	Path      string      `json:"path"` // with the mount
	Version   uint32      `json:"version,omitempty"`
	Namespace string      `json:"namespace,omitempty"`
	Name      string      `json:"name,omitempty"`
	Action    vaultAction `json:"action"`
	Notes     []string    `json:"notes,omitempty"`

	source vaultsource.Secret
	fields []*warderv1.SecretField
	stored *storedCredential // nil if the name is free
}

func (s *vaultSecret) credential() string {
	if s.Name == "" {
		return ""
	}
	return output.FullName(s.Namespace, s.Name)
}

func (s *vaultSecret) isCopied() bool {
	return s.Action == creates || s.Action == updates || s.Action == unchanged
}

func (s *vaultSecret) notef(format string, args ...any) {
	s.Notes = append(s.Notes, fmt.Sprintf(format, args...))
}

// storedCredential is a credential that the namespace has already. secret and origin are zero unless it was imported from Vault.
type storedCredential struct {
	*warderv1.Credential
	secret client.Secret
	origin vaultorigin.Origin
	// imported is the newest version that an import has stored. It is zero if that is the active one, or is destroyed.
	imported client.Secret
	// sourceFields are the fields that only a rotation may change. isOnlyRotated means that rotations have stored all
	// versions since the last import.
	sourceFields  []string
	isOnlyRotated bool
}

// plan decides what happens to each path, and writes nothing.
func (v *vaultImport) plan(secrets []vaultsource.Secret) error {
	stored, err := v.readStored()
	if err != nil {
		return err
	}
	deleted, err := v.readDeleted()
	if err != nil {
		return err
	}
	earlier := map[string]string{} // path -> name
	for name, own := range stored {
		if own.origin.Mount == v.tree.Mount && slices.Contains(vaultorigin.Names(v.tree.Mount, own.origin.Path), name) {
			earlier[own.origin.Path] = name
		}
	}
	var unnamed []*vaultSecret
	var refusedFolders []string
	for _, source := range secrets {
		s := &vaultSecret{Path: v.fullPath(source.Path), Version: source.Version, Name: earlier[source.Path], source: source}
		v.Secrets = append(v.Secrets, s)
		delete(earlier, source.Path)
		switch {
		case source.IsGone:
			s.Action, s.Notes = gone, []string{source.Problem}
		case source.Data == nil:
			s.Action, s.Notes = fails, []string{source.Problem}
			if strings.HasSuffix(s.Path, "/") {
				refusedFolders = append(refusedFolders, source.Path)
			}
		case s.Name == "" && deleted[source.Path] && v.options.existing != "replace":
			s.Action = staysDeleted
			s.notef("it was deleted in Warder; to copy it again, import its path with --existing replace")
		case s.Name == "":
			unnamed = append(unnamed, s)
		}
	}
	for _, path := range slices.Sorted(maps.Keys(earlier)) {
		wasImported := stored[earlier[path]].origin.Source != ""
		if wasImported && strings.HasPrefix(path, v.tree.Folder()) && !slices.ContainsFunc(refusedFolders, func(folder string) bool { return strings.HasPrefix(path, folder) }) {
			v.Secrets = append(v.Secrets, &vaultSecret{Path: v.fullPath(path), Name: earlier[path], Action: gone, Notes: []string{"Vault no longer has it"}})
		}
	}
	v.chooseNames(unnamed, stored)
	for _, s := range v.Secrets {
		if s.Name != "" {
			s.Namespace = v.cluster.Settings.Namespace
		}
		if s.Action == gone && s.Name != "" {
			s.notef("the copy of an earlier import stays until you delete it")
		}
		if s.Action == "" {
			if err := v.chooseAction(s, stored[s.Name]); err != nil {
				return fmt.Errorf("%s: %w", s.Path, err)
			}
		}
	}
	return nil
}

// readDeleted returns the paths below the mount whose secrets were deleted in the namespace.
func (v *vaultImport) readDeleted() (map[string]bool, error) {
	request := &warderv1.ListVaultFolderRequest{Namespace: v.cluster.Settings.Namespace, Mount: v.tree.Mount, Deleted: true}
	c, err := v.cluster.DialWithGrant(session.NewGrant("credential.read", "namespace", request.GetNamespace(), ""), time.Minute)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	reply, err := pages.FetchAll(client.Linearizable(v.cluster.Context()), c.Credentials.ListVaultFolder, request)
	if err != nil {
		return nil, err
	}
	deleted := map[string]bool{}
	for _, path := range reply.GetKeys() {
		deleted[path] = true
	}
	return deleted, nil
}

// readStored returns the namespace's credentials by name. It reveals only imported ones whose names the tree's paths can have.
func (v *vaultImport) readStored() (map[string]*storedCredential, error) {
	list, err := listCredentials(client.Linearizable(v.cluster.Context()), v.cluster, v.cluster.Settings.Namespace, false)
	if err != nil {
		return nil, err
	}
	stored, prefix := map[string]*storedCredential{}, vaultorigin.NamePrefix(v.tree.Root)
	var imported []*storedCredential
	for _, credential := range list.GetCredentials() {
		own := &storedCredential{Credential: credential}
		stored[credential.GetName()] = own
		if strings.HasPrefix(credential.GetName(), prefix) && slices.Contains(activeFields(credential), vaultorigin.Field) {
			imported = append(imported, own)
		}
	}
	if err := v.readSources(stored); err != nil {
		return nil, err
	}
	return stored, v.forEach("checking", len(imported), func(ctx context.Context, i int) (err error) {
		own := imported[i]
		name := output.FullName(own.GetNamespace(), own.GetName())
		if own.secret, err = v.cluster.ReadCredential(ctx, name); err != nil {
			return fmt.Errorf("credential %s: %w", name, err)
		}
		own.origin = vaultorigin.Of(own.secret.Fields)
		if own.origin.Source == v.Source && own.secret.Version != own.origin.StoredAs {
			if own.imported, err = v.readLastImport(ctx, own); err != nil {
				return fmt.Errorf("credential %s: %w", name, err)
			}
			if own.isOnlyRotated, err = v.readIsOnlyRotated(ctx, own); err != nil {
				return fmt.Errorf("credential %s: %w", name, err)
			}
		}
		return nil
	})
}

// readLastImport searches the older versions, because after a rollback the active one has the origin of an earlier import.
func (v *vaultImport) readLastImport(ctx context.Context, own *storedCredential) (client.Secret, error) {
	c, err := v.cluster.DialWithGrant(session.NewGrant("credential.reveal", "credential", own.GetNamespace(), own.GetName()), time.Minute)
	if err != nil {
		return client.Secret{}, err
	}
	defer c.Close()
	for _, version := range slices.Backward(own.GetVersions()) {
		if version.GetNumber() < own.origin.StoredAs || version.GetState() != warderv1.VersionState_VERSION_STATE_RETIRED {
			continue
		}
		reply, err := c.Credentials.RevealCredential(ctx, &warderv1.RevealCredentialRequest{Namespace: own.GetNamespace(), Name: own.GetName(), Version: version.GetNumber()})
		if errors.Is(err, client.ErrNotFound) || client.Reason(err) == warderv1.Reason_REASON_KEY_DESTROYED {
			continue
		} else if err != nil {
			return client.Secret{}, err
		}
		secret := client.Secret{Version: version.GetNumber(), Fields: map[string]string{}}
		for _, field := range reply.GetFields() {
			secret.Fields[field.GetName()] = string(field.GetValue())
		}
		if vaultorigin.Of(secret.Fields).StoredAs == secret.Version {
			return secret, nil
		}
	}
	return client.Secret{}, nil
}

// chooseNames names the credentials of paths that no earlier import has copied, and marks those that collide.
func (v *vaultImport) chooseNames(secrets []*vaultSecret, stored map[string]*storedCredential) {
	for _, s := range secrets {
		s.Name = vaultorigin.Names(v.tree.Mount, s.source.Path)[0]
	}
	if v.options.renameCollisions {
		for s := range v.findCollisions(secrets, stored) {
			names := vaultorigin.Names(v.tree.Mount, s.source.Path)
			s.Name = names[len(names)-1]
		}
	}
	for s, other := range v.findCollisions(secrets, stored) {
		s.Action = collides
		s.notef("the same name as %s", other)
	}
}

// findCollisions returns for each secret without a name of its own what else has that name.
func (v *vaultImport) findCollisions(secrets []*vaultSecret, stored map[string]*storedCredential) map[*vaultSecret]string {
	collisions, first := map[*vaultSecret]string{}, map[string]*vaultSecret{}
	for _, s := range secrets {
		switch own, other := stored[s.Name], first[s.Name]; {
		case own != nil && own.origin.Mount != "":
			collisions[s] = "the copy of " + own.origin.Mount + "/" + own.origin.Path
		case own != nil && (v.options.existing == "refuse" || own.GetProfile() != staticProfile):
			collisions[s] = "an existing credential"
		case other != nil:
			collisions[s], collisions[other] = other.Path, s.Path
		default:
			first[s.Name] = s
		}
	}
	return collisions
}

// chooseAction decides about a secret that has a value and a name. stored is nil if the name is free.
func (v *vaultImport) chooseAction(s *vaultSecret, stored *storedCredential) error {
	origin := vaultorigin.Origin{
		Source: v.Source, Mount: v.tree.Mount, Path: s.source.Path, StoredAs: 1,
		Version: s.source.Version, Created: s.source.Created, CustomMetadata: s.source.CustomMetadata, RequiresCAS: s.source.RequiresCAS,
	}
	s.Action, s.stored = creates, stored
	if stored != nil {
		v.compareWithStored(s, stored)
		s.noteSourceFields()
		for _, version := range stored.GetVersions() {
			origin.StoredAs = max(origin.StoredAs, version.GetNumber()+1)
		}
	}
	if s.source.Expires != "" {
		s.notef("Vault deletes it at %s, and Warder does not", s.source.Expires)
	}
	if s.Action != creates && s.Action != updates {
		return nil
	}
	fields, err := origin.Fields(stored.withSourceFields(s.source.Data))
	if err != nil {
		return err
	}
	keys := vaultorigin.Of(fields).Keys
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		s.fields = append(s.fields, &warderv1.SecretField{Name: name, Value: []byte(fields[name])})
		if key, isRenamed := keys[name]; isRenamed {
			s.notef("the key %q is the field %s", key, name)
		}
	}
	if tooLarge := checkSize(s.fields); tooLarge != nil {
		s.Action, s.Notes = fails, []string{tooLarge.Error() + " for a credential"}
	}
	return nil
}

// compareWithStored lets Vault's value replace only what an earlier import from the same server has stored, unless --existing says more.
func (v *vaultImport) compareWithStored(s *vaultSecret, stored *storedCredential) {
	origin, cause := stored.origin, ""
	switch {
	case origin.Source == "":
		cause = "the credential was not imported"
	case origin.Source != v.Source:
		cause = "it was imported from " + origin.Source
	case stored.wasChanged():
		cause = "it was changed in Warder"
	}
	hasSameSettings := origin.RequiresCAS == s.source.RequiresCAS && maps.Equal(origin.CustomMetadata, s.source.CustomMetadata)
	hasSameMetadata := hasSameSettings && origin.Version == s.source.Version
	hasSameData := origin.Mount != "" && hasData(stored.secret, stored.withSourceFields(s.source.Data))
	switch {
	case hasSameData && (hasSameMetadata || cause != ""):
		s.Action = unchanged
	case cause == "" || v.options.existing == "replace":
		s.Action = updates
	case origin.Source == v.Source && stored.hasImported(s.source):
		s.Action, s.Notes = keeps, []string{"it was changed only in Warder"}
	case v.options.existing == "skip":
		s.Action, s.Notes = skips, []string{cause}
	default:
		s.Action, s.Notes = conflicts, []string{cause}
	}
}

// hasImported reports whether Vault still has what the last import has copied. Version 1 of the engine has no numbers, and a path that
// is deleted and written again repeats them.
func (c *storedCredential) hasImported(source vaultsource.Secret) bool {
	if c.imported.Version != 0 {
		return hasData(c.imported, c.withFieldsOf(c.imported, source.Data))
	}
	return source.Version != 0 && source.Version == c.origin.Version && source.Created.Equal(c.origin.Created)
}

// hasData reports whether Vault's clients get this data for a credential.
func hasData(stored client.Secret, data map[string]json.RawMessage) bool {
	served, err := vaultorigin.Of(stored.Fields).Data(stored.Fields)
	return err == nil && data != nil && maps.EqualFunc(served, data, vaultorigin.Equal)
}
