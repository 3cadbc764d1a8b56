package credential

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// A version's path in Vault is in one of its fields, but is no secret: policies and lists use it.

const deletedPrefix = "credential-deleted"

// deletedSecret is the path that a credential had when it was deleted, or lost its active version. It is empty if it had none.
type deletedSecret struct {
	Mount string `json:"mount"`
	Path  string `json:"path"`
	// Offset is that of its origin, so that a successor repeats none of the numbers that Vault's clients have seen.
	Offset int64 `json:"offset,omitempty"`
	// RequiresCAS also passes to a successor, because Vault keeps that setting when a client deletes the value.
	RequiresCAS bool `json:"cas_required,omitempty"`
	// LastID is the ID of the version that was active: see [firstNumber].
	LastID string `json:"last_id,omitempty"`
	// At is the time of the deletion, by the clock that also dates policies. Release 0.9.0 has not stored it.
	At time.Time `json:"at,omitzero"`
}

func deletedKey(h Handle) kv.Key { return kv.K(deletedPrefix, h.Namespace.String(), h.Name.String()) }

// Origin returns what the fields record about Vault, or the zero value.
func (v Values) Origin() vaultorigin.Origin {
	return vaultorigin.Of(map[string]string{vaultorigin.Field: string(v[vaultorigin.Field].Reveal())})
}

// readOrigin returns the origin of a version, or of the active one if number is 0.
func readOrigin(tx *kv.Tx, h Handle, number uint32) (vaultorigin.Origin, error) {
	material, _, err := keystore.Material(tx, h.ref(), number)
	if err != nil {
		return vaultorigin.Origin{}, err
	}
	defer material.Wipe()
	values, err := decode(material)
	return values.Origin(), err
}

// VaultPath returns the path of a version with its mount, or "". A missing secret has the path with which it was deleted.
func (s *Store) VaultPath(ctx context.Context, h Handle, number uint32) (string, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (string, error) {
		path, _, err := VaultPathIn(tx, h, number)
		return path, err
	})
}

// VaultPathIn is [Store.VaultPath] within a transaction. isNew means that no secret is known to have had the name.
func VaultPathIn(tx *kv.Tx, h Handle, number uint32) (path string, isNew bool, _ error) {
	origin, cause := readOrigin(tx, h, number)
	missing := []error{keystore.ErrNotFound, keystore.ErrNoActiveVersion, keystore.ErrNoVersion, keystore.ErrDestroyed}
	if !slices.ContainsFunc(missing, func(err error) bool { return errors.Is(cause, err) }) {
		return origin.FullPath(), false, cause
	}
	var deleted deletedSecret
	wasDeleted, err := kvjson.Find(tx, deletedKey(h), &deleted)
	origin.Mount, origin.Path = deleted.Mount, deleted.Path
	return origin.FullPath(), !wasDeleted && errors.Is(cause, keystore.ErrNotFound), err
}

// OriginAfter returns the origin of the version that a change would add.
func OriginAfter(tx *kv.Tx, h Handle, change Change) vaultorigin.Origin {
	if _, isSet := change.Values[vaultorigin.Field]; isSet || slices.Contains(change.Remove, vaultorigin.Field) {
		return change.Values.Origin()
	}
	kept, _ := readOrigin(tx, h, change.From) // a missing version passes no path on
	return kept
}

// VaultFolder returns the secrets and subfolders that agents find in a folder of a mount, as Vault lists them.
func (s *Store) VaultFolder(ctx context.Context, namespace identity.Name, mount, folder string) ([]string, error) {
	catalog, err := s.Catalog(ctx)
	if err != nil {
		return nil, err
	}
	return kvread.View(ctx, s.db, func(tx *kv.Tx) ([]string, error) {
		keys, prefix := map[string]bool{}, vaultorigin.NamePrefix(folder)
		add := func(name string, origin vaultorigin.Origin) {
			rest, isBelow := strings.CutPrefix(origin.Path, folder)
			isInFolder := origin.Mount == mount && isBelow && rest != ""
			if isInFolder && slices.Contains(vaultorigin.Names(mount, origin.Path), name) {
				keys[strings.SplitAfterN(rest, "/", 2)[0]] = true
			}
		}
		records, err := kvjson.List[vaultRecord](tx, kv.K(vaultRecordPrefix, namespace.String()))
		if err != nil {
			return nil, err
		}
		for _, record := range records {
			if !record.IsHidden && catalog.Find(Handle{namespace, record.Name}) == nil {
				add(record.Name.String(), record.origin())
			}
		}
		for _, c := range catalog.In(namespace) {
			name := c.Handle.Name.String()
			if c.ActiveVersion == 0 || !c.MayHaveVaultPath || !strings.HasPrefix(name, prefix) {
				continue
			}
			origin, err := readOrigin(tx, c.Handle, 0)
			if errors.Is(err, keystore.ErrNotFound) || errors.Is(err, keystore.ErrNoActiveVersion) { // it has just changed
				continue
			} else if err != nil {
				return nil, err
			}
			add(name, origin)
		}
		return slices.Collect(maps.Keys(keys)), nil
	})
}

// DeletedVaultPaths returns the paths below a folder whose secrets were deleted, without the folder. They may have been stored again.
func (s *Store) DeletedVaultPaths(ctx context.Context, namespace identity.Name, mount, folder string) ([]string, error) {
	all, err := kvread.List[deletedSecret](ctx, s.db, kv.K(deletedPrefix, namespace.String()))
	paths := map[string]bool{}
	for _, deleted := range all {
		if rest, isBelow := strings.CutPrefix(deleted.Path, folder); isBelow && deleted.Mount == mount {
			paths[rest] = true
		}
	}
	return slices.Collect(maps.Keys(paths)), err
}

// rememberVaultPath records the path of a secret that is about to lose this version, if that is 0 or the active one. A later import then leaves
// the path out, and another path for the name counts as a move.
func rememberVaultPath(tx *kv.Tx, h Handle, number uint32) error {
	stored, _ := ReadNewest(tx, h) // a damaged credential can be deleted too
	if active := stored.Active(); number != 0 && number != active.Number || active.Number == 0 {
		return nil
	}
	origin, _ := readAnnotatedOrigin(tx, h)
	deleted := deletedSecret{origin.Mount, origin.Path, max(0, origin.Offset()), origin.RequiresCAS, stored.Active().ID, time.Now().UTC()}
	return kvjson.Put(tx, deletedKey(h), deleted)
}

var errPathTaken = problem.Public(problem.AlreadyExists, "another secret has this path in Vault",
	problem.Hint("change that secret, or delete it first"), problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH))

// checkPathIsFree refuses to give a secret the path of another. A path has two possible names, and Vault's clients would get only one of
// the two secrets. A secret that has the path already keeps it.
func checkPathIsFree(tx *kv.Tx, entry keystore.Entry, origin vaultorigin.Origin) error {
	if origin.Mount == "" {
		return nil
	}
	hasPath := func(name string) bool {
		h, err := ParseHandle(entry.Ref.Namespace + "/" + name)
		if err != nil {
			return false
		}
		stored, _ := readOrigin(tx, h, 0) // a missing or damaged secret serves no path
		return stored.FullPath() == origin.FullPath()
	}
	names := vaultorigin.Names(origin.Mount, origin.Path)
	if !slices.Contains(names, entry.Ref.Name) { // no client finds the secret by this path
		return nil
	}
	for _, other := range names {
		if other != entry.Ref.Name && hasPath(other) && !hasPath(entry.Ref.Name) {
			return fmt.Errorf("%w: %s/%s", errPathTaken, entry.Ref.Namespace, other)
		}
	}
	return nil
}

// checkSameVaultPath refuses a version that moves kept secrets to another path, where the user may have the right to reveal them.
func checkSameVaultPath(tx *kv.Tx, h Handle, change Change, kept, next Values) error {
	if _, isSet := change.Values[vaultorigin.Field]; !change.Keep || !isSet && !slices.Contains(change.Remove, vaultorigin.Field) {
		return nil
	}
	secrets := slices.DeleteFunc(slices.Sorted(maps.Keys(kept)), func(name string) bool {
		_, isGiven := change.Values[name]
		return isGiven
	})
	before, err := readOrigin(tx, h, change.From)
	if before.Mount == "" && !change.CannotRead { // a first path gives this user nothing new
		return err
	}
	if err == nil && len(secrets) > 0 && before.FullPath() != next.Origin().FullPath() {
		return fmt.Errorf("%w: policies can decide by the path in %s; to change it, also give %s again", ErrInvalid, vaultorigin.Field, strings.Join(secrets, " and "))
	}
	return err
}
