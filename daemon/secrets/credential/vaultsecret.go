package credential

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/internal/vaultorigin"
	"warder/keystore"
	"warder/keystore/kv"
)

// maxVaultLabels is Vault's limit for the pairs of custom_metadata.
const maxVaultLabels = 64

// VaultSecret is a path as Vault's clients see it. It joins a credential and a [vaultRecord], either of which may be missing.
type VaultSecret struct {
	VaultSettings
	// Versions has the oldest first. Only [ReadVaultSecret] sets it.
	Versions []VaultVersion

	name   Handle
	isNew  bool               // Vault's clients find nothing at the path
	entry  keystore.Entry     // zero without a credential
	origin vaultorigin.Origin // of the active version, or only the path
	record vaultRecord        // has only the path if none is stored
}

// VaultVersion is a version as Vault's clients see it.
type VaultVersion struct {
	Number      uint32    `json:"number"`
	ID          string    `json:"id"`
	Created     time.Time `json:"created"`
	Deleted     time.Time `json:"deleted,omitzero"`
	IsDestroyed bool      `json:"destroyed,omitempty"`
	// Ends is the end of its grace period, if it has one. A deletion does not let anybody read the version for longer.
	Ends time.Time `json:"ends,omitzero"`

	listedAs uint32 // its number in the credential, or 0 if the credential does not have its value
}

func (v VaultVersion) isReadable() bool { return v.Deleted.IsZero() && !v.IsDestroyed }

// exists reports whether a credential has the path.
func (v *VaultSecret) exists() bool { return len(v.entry.Versions) > 0 }

// current returns the number of the newest version, or 0.
func (v *VaultSecret) current() uint32 {
	if active, exists := v.entry.Active(); exists {
		return numberInVault(active.Number, v.origin)
	}
	if count := len(v.record.Versions); count > 0 {
		return v.record.Versions[count-1].Number
	}
	return 0
}

// numberInVault returns 0 for a version that Vault's clients cannot name.
func numberInVault(stored uint32, origin vaultorigin.Origin) uint32 {
	number := int64(stored) + origin.Offset()
	if number < 0 || number > math.MaxUint32 {
		return 0
	}
	return uint32(number)
}

// Created returns when the path got its first version or its metadata.
func (v *VaultSecret) Created() time.Time {
	if v.record.Created.IsZero() && len(v.Versions) > 0 {
		return v.Versions[0].Created
	}
	return v.record.Created
}

// findVaultSecret is [ReadVaultSecret] without the versions, so its cost does not depend on their number.
func findVaultSecret(tx *kv.Tx, h Handle, path string) (*VaultSecret, error) {
	record, err := readVaultRecord(tx, h)
	if err != nil {
		return nil, h.wrapError(err)
	}
	secret := &VaultSecret{name: h, record: record, origin: record.origin()}
	secret.entry, err = keystore.Get(tx, h.ref())
	switch {
	case err == nil:
		err = secret.readActiveOrigin(tx, path)
	case errors.Is(err, keystore.ErrNotFound) && record.isListedAt(path):
		err = nil
	}
	if err != nil {
		return nil, h.wrapError(err)
	}
	annotated := secret.record.annotate(secret.origin)
	secret.Labels, secret.RequiresCAS = annotated.CustomMetadata, annotated.RequiresCAS
	return secret, nil
}

// readActiveOrigin returns keystore.ErrNotFound unless the credential has the path, or that is empty.
func (v *VaultSecret) readActiveOrigin(tx *kv.Tx, path string) (err error) {
	if path != "" && IsKey(v.entry) {
		return keystore.ErrNotFound
	}
	if v.origin, err = readOrigin(tx, v.name, 0); err != nil {
		return err
	}
	if path != "" && v.origin.FullPath() != path {
		return keystore.ErrNotFound
	}
	if v.record.origin().FullPath() != v.origin.FullPath() {
		v.record = vaultRecord{Mount: v.origin.Mount, Path: v.origin.Path}
	}
	v.record.IsHidden, v.record.Restarts = false, false // the secret may have been restored
	return nil
}

// findOrBeginVaultSecret is [findVaultSecret] for a write that can create the path. It returns [ErrNameTaken] if the name belongs to
// another path, or the path has another name.
func findOrBeginVaultSecret(tx *kv.Tx, h Handle, at vaultorigin.Origin) (*VaultSecret, error) {
	if !slices.Contains(vaultorigin.Names(at.Mount, at.Path), h.Name.String()) {
		return nil, fmt.Errorf("%w: the path in Vault does not lead to the name %s", ErrInvalid, h)
	}
	secret, err := findVaultSecret(tx, h, at.FullPath())
	if !errors.Is(err, ErrNotFound) {
		return secret, err
	}
	hasOtherName, err := hasVaultPath(tx, h.Namespace, at)
	if err != nil {
		return nil, err
	}
	record, err := readVaultRecord(tx, h)
	if err != nil {
		return nil, err
	}
	isFree := errors.Is(Find(tx, h).err, keystore.ErrNotFound) && !record.isListedAt(record.origin().FullPath())
	if hasOtherName || !isFree {
		return nil, fmt.Errorf("%w: %s", ErrNameTaken, h)
	}
	secret = &VaultSecret{name: h, isNew: true, record: vaultRecord{Mount: at.Mount, Path: at.Path}}
	secret.record.Restarts = record.Restarts && record.origin().FullPath() == at.FullPath()
	return secret, nil
}

// HasVaultPath reports whether Vault's clients find a version or metadata at an origin's path.
func (s *Store) HasVaultPath(ctx context.Context, namespace identity.Name, at vaultorigin.Origin) (bool, error) {
	return kvread.View(ctx, s.db, func(tx *kv.Tx) (bool, error) { return hasVaultPath(tx, namespace, at) })
}

func hasVaultPath(tx *kv.Tx, namespace identity.Name, at vaultorigin.Origin) (bool, error) {
	for _, name := range vaultorigin.Names(at.Mount, at.Path) {
		_, err := findVaultSecret(tx, Handle{namespace, identity.MustName(name)}, at.FullPath())
		if !errors.Is(err, ErrNotFound) {
			return err == nil, err
		}
	}
	return false, nil
}

// View runs a function in a read transaction.
func (s *Store) View(ctx context.Context, read func(*kv.Tx) error) error { return s.db.View(ctx, read) }

// ReadVaultSecret returns what a name has at a path, or [ErrNotFound]. An empty path accepts any credential.
func ReadVaultSecret(tx *kv.Tx, h Handle, path string, now time.Time) (*VaultSecret, error) {
	secret, err := findVaultSecret(tx, h, path)
	if err != nil {
		return nil, err
	}
	window, _, err := RecoveryWindow(tx)
	if err != nil {
		return nil, err
	}
	byNumber := map[uint32]VaultVersion{}
	for _, v := range secret.record.Versions {
		hasEnded := !v.Ends.IsZero() && !v.Ends.After(now)
		v.IsDestroyed = v.IsDestroyed || hasEnded || !isKept(tx, h, v.ID, now.Add(-window))
		byNumber[v.Number] = v
	}
	for _, stored := range secret.entry.Versions {
		v, err := secret.describe(stored, now)
		if err != nil {
			return nil, err
		}
		isRecorded := v.listedAs == 0 && byNumber[v.Number].ID == v.ID
		isFromEarlierImport := stored.Number < secret.origin.StoredAs && stored.State != keystore.Active
		if !isRecorded && !isFromEarlierImport {
			byNumber[v.Number] = v
		}
	}
	maps.DeleteFunc(byNumber, func(number uint32, _ VaultVersion) bool { return number == 0 || number > secret.current() })
	secret.Versions = slices.SortedFunc(maps.Values(byNumber), compareNumbers)
	return secret, nil
}

func compareNumbers(a, b VaultVersion) int { return cmp.Compare(a.Number, b.Number) }

// isKept reports whether a kept version exists, and was removed after a time. A damaged one does not count.
func isKept(tx *kv.Tx, h Handle, id string, removedAfter time.Time) bool {
	entry, err := keystore.Get(tx, h.keptRef(id))
	if err != nil {
		return false
	}
	v, err := fromKeptEntry(entry)
	return err == nil && v.kept.Removed.After(removedAfter)
}

// describe returns one of the credential's versions.
func (v *VaultSecret) describe(stored keystore.Version, now time.Time) (VaultVersion, error) {
	version, err := fromVersion(stored)
	described := VaultVersion{
		Number: numberInVault(stored.Number, v.origin), ID: version.ID, Created: createdInVault(stored, v.origin), Ends: version.Ends,
		IsDestroyed: stored.State == keystore.Destroyed || gracePeriodEnded(stored, now),
	}
	if !described.IsDestroyed {
		described.listedAs = stored.Number
	}
	return described, err
}

// createdInVault returns when a version was stored, in Vault or else in Warder.
func createdInVault(stored keystore.Version, origin vaultorigin.Origin) time.Time {
	if stored.Number == origin.StoredAs && !origin.Created.IsZero() {
		return origin.Created
	}
	return stored.Created
}

// VaultRead is the result of [Found.RevealForVault].
type VaultRead struct {
	Version VaultVersion
	Labels  map[string]string
	// Values and Stored are zero if the version is deleted or destroyed.
	Values Values
	Stored keystore.Version
}

// RevealForVault is [Found.Reveal] by the number that Vault's clients see, which is 0 for their current version. For an empty path, it
// returns only versions that have the path of the active one.
// If the path's secret has the name with a suffix instead of this one, the error is [errSuffixedName].
func (f Found) RevealForVault(tx *kv.Tx, path string, number uint32, now time.Time) (VaultRead, error) {
	read, err := f.revealForVault(tx, path, number, now)
	if path == "" || !errors.Is(err, ErrNotFound) {
		return read, err
	}
	suffixed := Handle{f.handle.Namespace, identity.MustName(vaultorigin.SuffixedName(f.handle.Name.String(), path))}
	if _, otherErr := findVaultSecret(tx, suffixed, path); !errors.Is(otherErr, ErrNotFound) {
		return read, fmt.Errorf("%w: %s", errSuffixedName, f.handle)
	}
	return read, err
}

var errSuffixedName = problem.Public(problem.NotFound, "the path in Vault does not belong to this credential",
	problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_OTHER_VAULT_PATH))

func (f Found) revealForVault(tx *kv.Tx, path string, number uint32, now time.Time) (read VaultRead, err error) {
	if number == 0 && f.err == nil {
		return f.revealActiveForVault(tx, path, now)
	}
	secret, err := ReadVaultSecret(tx, f.handle, path, now)
	if err != nil {
		return read, err
	}
	chosen := secret.choose([]uint32{cmp.Or(number, secret.current())})
	if len(chosen) == 0 {
		return read, f.handle.wrapError(keystore.ErrNotFound)
	}
	read.Version, read.Labels = chosen[0], secret.Labels
	switch {
	case !read.Version.isReadable():
		return read, nil
	case read.Version.listedAs != 0:
		read.Values, read.Stored, err = f.Reveal(tx, read.Version.listedAs, now)
	default:
		read.Values, read.Stored, err = revealKept(tx, f.handle, read.Version.ID)
	}
	if err != nil {
		return read, err
	}
	own := read.Values.Origin()
	if own.FullPath() != secret.origin.FullPath() || numberInVault(read.Stored.Number, own) != read.Version.Number {
		return read, f.handle.wrapError(keystore.ErrNotFound)
	}
	return read, nil
}

func (f Found) revealActiveForVault(tx *kv.Tx, path string, now time.Time) (read VaultRead, err error) {
	if read.Values, read.Stored, err = f.Reveal(tx, 0, now); err != nil {
		return read, err
	}
	origin := read.Values.Origin()
	if path != "" && origin.FullPath() != path {
		return read, f.handle.wrapError(keystore.ErrNotFound)
	}
	record, _ := readVaultRecord(tx, f.handle) // damaged metadata does not withhold the value
	read.Version = VaultVersion{Number: numberInVault(read.Stored.Number, origin), Created: createdInVault(read.Stored, origin)}
	read.Labels = record.annotate(origin).CustomMetadata
	return read, nil
}

// revealKept returns a kept version as a retired one.
func revealKept(tx *kv.Tx, h Handle, id string) (Values, keystore.Version, error) {
	entry, err := keystore.Get(tx, h.keptRef(id))
	if err != nil {
		return nil, keystore.Version{}, h.wrapError(err)
	}
	kept, err := fromKeptEntry(entry)
	if err != nil {
		return nil, keystore.Version{}, err
	}
	values, stored, err := Found{handle: h, entry: entry}.Reveal(tx, 0, time.Time{}) // the only version of that entry has no end
	stored.Number, stored.State = kept.Number, keystore.Retired
	return values, stored, err
}

// choose returns the versions that have one of some numbers.
func (v *VaultSecret) choose(numbers []uint32) []VaultVersion {
	return slices.DeleteFunc(slices.Clone(v.Versions), func(one VaultVersion) bool { return !slices.Contains(numbers, one.Number) })
}

// VaultAnnotation is a change of a path's settings.
type VaultAnnotation struct {
	RequiresCAS    *bool             // nil changes nothing
	Labels         map[string]string // an empty value removes its key
	ReplacesLabels bool
	MustExist      bool
	IsUpdate       bool // as in [VaultWrite]
}

// AnnotateForVault changes the settings of an origin's path. It creates a path without versions, unless the change names no setting.
func (s *Store) AnnotateForVault(ctx context.Context, h Handle, at vaultorigin.Origin, change VaultAnnotation, now time.Time) error {
	return h.wrapError(s.db.Update(ctx, func(tx *kv.Tx) error {
		secret, err := findOrBeginVaultSecret(tx, h, at)
		if err != nil {
			return err
		}
		if secret.isNew == change.IsUpdate {
			return ErrBusy
		}
		if secret.isNew && change.MustExist {
			return keystore.ErrNotFound
		}
		next := change.applyTo(secret.VaultSettings)
		if len(next.Labels) > maxVaultLabels {
			return fmt.Errorf("%w: custom_metadata can have at most %d keys", ErrInvalid, maxVaultLabels)
		}
		isSame := next.RequiresCAS == secret.RequiresCAS && maps.Equal(next.Labels, secret.Labels)
		if change.isEmpty() || (isSame && !secret.isNew) {
			return nil
		}
		if secret.isNew {
			secret.record.Created = now.UTC()
		}
		secret.record.Settings = &next
		return secret.record.put(tx, h)
	}))
}

func (a VaultAnnotation) isEmpty() bool {
	return a.RequiresCAS == nil && len(a.Labels) == 0 && !a.ReplacesLabels
}

func (a VaultAnnotation) applyTo(before VaultSettings) VaultSettings {
	after := VaultSettings{Labels: map[string]string{}, RequiresCAS: *cmp.Or(a.RequiresCAS, &before.RequiresCAS)}
	if !a.ReplacesLabels {
		maps.Copy(after.Labels, before.Labels)
	}
	maps.Copy(after.Labels, a.Labels)
	maps.DeleteFunc(after.Labels, func(_, value string) bool { return value == "" })
	return after
}
