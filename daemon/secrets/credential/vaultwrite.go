package credential

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

var (
	// ErrVaultVersion means that a check-and-set has failed.
	ErrVaultVersion = problem.Public(problem.Conflict, "the secret's active version has another number in Vault",
		problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_VERSION))
	// ErrNoVaultVersion has Vault's words.
	ErrNoVaultVersion = problem.Public(problem.InvalidArgument, "check-and-set parameter required for this call")
	// ErrNameTaken is [ErrExists] for a name that a secret with another path in Vault has.
	ErrNameTaken = problem.Public(problem.AlreadyExists, "the credential already exists",
		problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH))
)

// VaultCondition says which secret a client of Vault means. The zero value accepts any.
type VaultCondition struct {
	Path string // with its mount
	// Versions, unless it is empty, must have the number that Vault's clients see for the current version, or 0 if there is none.
	Versions []uint32
	// IsWrite means that the path's setting cas_required applies.
	IsWrite bool
}

// Check returns [ErrNotFound] unless the active version has the path. A failed check-and-set comes first.
func (c VaultCondition) Check(tx *kv.Tx, h Handle) error {
	if c.Path == "" {
		return nil
	}
	secret, err := findVaultSecret(tx, h, c.Path)
	if err != nil {
		return err
	}
	if err := c.checkVersion(secret); err != nil {
		return err
	}
	if !secret.exists() {
		return h.wrapError(keystore.ErrNotFound)
	}
	return nil
}

func (c VaultCondition) checkVersion(secret *VaultSecret) error {
	if len(c.Versions) > 0 && !slices.Contains(c.Versions, secret.current()) {
		return ErrVaultVersion
	}
	if len(c.Versions) == 0 && c.IsWrite && secret.RequiresCAS {
		return ErrNoVaultVersion
	}
	return nil
}

// CheckNew returns an error unless a client of Vault can store a new credential for an origin's path under this name.
func (c VaultCondition) CheckNew(tx *kv.Tx, h Handle, origin vaultorigin.Origin) error {
	secret, err := findOrBeginVaultSecret(tx, h, origin)
	if err != nil {
		return err
	}
	return c.checkVersion(secret)
}

// VaultWrite is a client's write to a path that has no active version.
type VaultWrite struct {
	Condition VaultCondition
	// IsUpdate is the result of [HasVaultPath] by which the policies have decided. If that has changed, the error is [ErrBusy].
	IsUpdate bool
}

// CreateForVault stores a new secret that continues the numbers and the metadata of its path. It also returns the stored origin.
func (s *Store) CreateForVault(
	ctx context.Context, h Handle, write VaultWrite, first Change, now time.Time,
) (created Credential, origin vaultorigin.Origin, err error) {
	given := first.Values.Origin()
	created, err = s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		secret, err := findOrBeginVaultSecret(tx, h, given)
		if err != nil {
			return keystore.Entry{}, err
		}
		if secret.isNew == write.IsUpdate {
			return keystore.Entry{}, ErrBusy
		}
		if err := write.Condition.checkVersion(secret); err != nil {
			return keystore.Entry{}, err
		}
		if origin, err = secret.nextOrigin(tx, given, now); err != nil {
			return keystore.Entry{}, err
		}
		if err := first.Values.SetOrigin(origin); err != nil {
			return keystore.Entry{}, err
		}
		return s.create(tx, h, entryInfo{Profile: Static}, anyFields{}, first, now)
	})
	return created, origin, err
}

// nextOrigin returns the origin for the first version of a new credential at the path.
func (v *VaultSecret) nextOrigin(tx *kv.Tx, given vaultorigin.Origin, now time.Time) (origin vaultorigin.Origin, err error) {
	origin = vaultorigin.Origin{Mount: given.Mount, Path: given.Path, StoredAs: 1, Keys: given.Keys, Types: given.Types}
	if v.current() == 0 && !v.record.Restarts {
		origin, err = firstOrigin(tx, v.name, origin)
	} else {
		origin.Version = v.current() + 1
		origin.StoredAs, err = firstNumber(tx, v.name, now)
	}
	return v.record.annotate(origin), err
}

// SetOrigin replaces the field with the origin.
func (v Values) SetOrigin(origin vaultorigin.Origin) error {
	record, err := json.Marshal(origin)
	v[vaultorigin.Field] = keystore.NewSecret(record)
	return err
}

// WithVaultPatch returns the change that has the effect of c.VaultPatch on the active version, or c itself if it has no patch.
// The result gives only the fields that the patch names, and the caller must wipe them.
func (c Change) WithVaultPatch(tx *kv.Tx, h Handle) (Change, error) {
	if c.VaultPatch == nil {
		return c, nil
	}
	origin, err := readAnnotatedOrigin(tx, h)
	if err != nil {
		return c, err
	}
	active, _, err := ActiveValues(tx, h)
	if err != nil {
		return c, err
	}
	defer active.Wipe()
	read := func(field string) string { return string(active[field].Reveal()) }
	set, removed, err := origin.Patch(slices.Collect(maps.Keys(active)), read, c.VaultPatch)
	if err != nil {
		return c, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	c.Values, c.Keep, c.Remove = Values{}, true, removed
	for field, text := range set {
		c.Values[field] = keystore.NewSecret([]byte(text))
	}
	return c, nil
}

// OriginFor returns the active version's origin with the keys and types of other values. A client of Vault may write without the right
// to read, so it cannot keep the count of versions and the metadata itself.
func (s *Store) OriginFor(ctx context.Context, h Handle, values Values) (vaultorigin.Origin, error) {
	origin, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (vaultorigin.Origin, error) { return readAnnotatedOrigin(tx, h) })
	given := values.Origin()
	origin.Keys, origin.Types = given.Keys, given.Types
	return origin, h.wrapError(err)
}

// FirstOrigin returns the origin for a new credential. Without numbers of its own, it continues those of a deleted secret with its path.
func (s *Store) FirstOrigin(ctx context.Context, h Handle, given vaultorigin.Origin) (vaultorigin.Origin, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (vaultorigin.Origin, error) { return firstOrigin(tx, h, given) })
}

func firstOrigin(tx *kv.Tx, h Handle, given vaultorigin.Origin) (vaultorigin.Origin, error) {
	var deleted deletedSecret
	_, err := kvjson.Find(tx, deletedKey(h), &deleted)
	isSuccessor := deleted.Mount == given.Mount && deleted.Path == given.Path
	if !isSuccessor || given.Version != 0 { // an import brings its own numbers and settings
		return given, err
	}
	given.RequiresCAS = deleted.RequiresCAS
	if deleted.Offset > 0 {
		given.Version, given.StoredAs = uint32(deleted.Offset)+1, 1 //nolint:gosec // Vault's numbers have 32 bits
	}
	return given, err
}

// PolicyContext returns what policies see of a credential's active version.
func PolicyContext(tx *kv.Tx, secret policy.Resource) (map[string]any, error) {
	path, _, err := VaultPathIn(tx, Handle{Namespace: secret.Namespace, Name: secret.Name}, 0)
	return ContextOfPath(path), err
}

// ContextOfPath returns the context for policies that has a path in Vault, or nil for "".
func ContextOfPath(path string) map[string]any {
	if path == "" {
		return nil
	}
	return map[string]any{policy.VaultPathAttribute: path}
}

// keepVaultNumbers lets restored values continue the count of the active version, if that has their path. Clients name versions by it.
func keepVaultNumbers(tx *kv.Tx, h Handle, values Values) error {
	own := values.Origin()
	active, _ := readOrigin(tx, h, 0) // a missing or damaged version has no path
	if active.FullPath() != own.FullPath() || active.Offset() == own.Offset() {
		return nil
	}
	own.Version, own.StoredAs, own.Created = active.Version, active.StoredAs, active.Created
	return values.SetOrigin(own)
}
