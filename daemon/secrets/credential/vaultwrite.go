package credential

import (
	"context"
	"slices"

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
	// Versions, unless it is empty, must have the number that Vault's clients see for the active version.
	Versions []uint32
}

// Check returns [ErrNotFound] unless the active version has the path, and [ErrVaultVersion] unless it has one of the numbers.
func (c VaultCondition) Check(tx *kv.Tx, h Handle) error {
	if c.Path == "" {
		return nil
	}
	stored, err := ReadNewest(tx, h)
	if err != nil {
		return err
	}
	if stored.Profile != Static {
		return h.wrapError(keystore.ErrNotFound)
	}
	origin, err := readOrigin(tx, h, 0)
	if err != nil {
		return h.wrapError(err)
	}
	if origin.FullPath() != c.Path {
		return h.wrapError(keystore.ErrNotFound)
	}
	isActive := func(number uint32) bool { return int64(number) == int64(stored.ActiveVersion())+origin.Offset() }
	if len(c.Versions) > 0 && !slices.ContainsFunc(c.Versions, isActive) {
		return ErrVaultVersion
	}
	return nil
}

// OriginFor returns the active version's origin with the keys and types of other values. A client of Vault may write without the right
// to read, so it cannot keep the count of versions and the metadata itself.
func (s *Store) OriginFor(ctx context.Context, h Handle, values Values) (vaultorigin.Origin, error) {
	origin, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (vaultorigin.Origin, error) { return readOrigin(tx, h, 0) })
	given := values.Origin()
	origin.Keys, origin.Types = given.Keys, given.Types
	return origin, h.wrapError(err)
}

// FirstOrigin returns the origin for a new credential. Without numbers of its own, it continues those of a deleted secret with its path.
func (s *Store) FirstOrigin(ctx context.Context, h Handle, given vaultorigin.Origin) (vaultorigin.Origin, error) {
	deleted, err := kvread.View(ctx, s.db, func(tx *kv.Tx) (deleted deletedSecret, err error) {
		_, err = kvjson.Find(tx, deletedKey(h), &deleted)
		return deleted, err
	})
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
