package credential

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/keystore"
	"warder/keystore/kv"
)

var (
	errHeldByRotation = problem.Public(problem.IllegalState, "a running rotation can still return to the version",
		problem.Hint("see warder rotation status"))
	errKeptOfOtherPath = problem.Public(problem.IllegalState, "nothing is destroyed, because the name also keeps versions of another path",
		problem.Hint("ask an operator to use warder secret destroy"))
	errOnlyOperatorRestores = problem.Public(problem.IllegalState, "the whole secret was deleted, so only an operator can restore it",
		problem.Hint("use warder secret restore"))
	errOnlyWholePath = problem.Public(problem.IllegalState, "the whole secret was deleted, and its values would live on",
		problem.Hint("delete its metadata, or ask an operator to use warder secret delete --destroy"))
	errDeletedWithSource = problem.Public(problem.IllegalState, "the secret was deleted with its source, so only an operator can restore it",
		problem.Hint("use warder secret restore"))
)

// VaultDeletion is one of Vault's ways to delete.
type VaultDeletion struct {
	Path string
	// IsWhole deletes the path with its metadata. Otherwise Versions has Vault's numbers, or none for the current version.
	IsWhole  bool
	Versions []uint32
	// ShowsDestroyed means that no client of Vault can undelete the versions.
	ShowsDestroyed bool
	// Ending, if set, destroys the values for good. Otherwise they are kept for the recovery window.
	Ending *Ending
	// Credential has the options for the deletion of the credential, if its active version goes.
	Credential Deletion
}

func (d VaultDeletion) chosenIn(secret *VaultSecret) []VaultVersion {
	if len(d.Versions) == 0 {
		return secret.choose([]uint32{secret.current()})
	}
	return secret.choose(d.Versions)
}

func (d VaultDeletion) endsCredential(secret *VaultSecret) bool {
	if !secret.exists() {
		return false
	}
	return d.IsWhole || len(d.Versions) == 0 || slices.Contains(d.Versions, secret.current())
}

// EndsCredential reports whether the deletion takes an active version, so that all other clients lose the secret.
func (d VaultDeletion) EndsCredential(tx *kv.Tx, h Handle) bool {
	secret, err := findVaultSecret(tx, h, d.Path)
	return err == nil && d.endsCredential(secret)
}

// Check returns [ErrNotFound] if the deletion would change nothing. A final one also reaches what is kept of a deleted path.
func (d VaultDeletion) Check(tx *kv.Tx, h Handle, isFinal bool, now time.Time) error {
	_, err := findVaultSecret(tx, h, d.Path)
	switch {
	case !errors.Is(err, ErrNotFound), !isFinal, !keepsPath(tx, h, d.Path, now):
		return err
	case d.IsWhole:
		return nil
	}
	return errOnlyWholePath
}

// CheckUndeletion returns [ErrNotFound] if a path has nothing that a client of Vault expects to undelete.
func CheckUndeletion(tx *kv.Tx, h Handle, path string, now time.Time) error {
	_, err := findVaultSecret(tx, h, path)
	if record, _ := readVaultRecord(tx, h); errors.Is(err, ErrNotFound) && !record.Restarts && keepsPath(tx, h, path, now) {
		return errOnlyOperatorRestores
	}
	return err
}

// keepsPath reports whether a name keeps a version of a deleted secret with a path.
func keepsPath(tx *kv.Tx, h Handle, path string, now time.Time) bool {
	history, err := ReadHistory(tx, h, now)
	return err == nil && slices.ContainsFunc(history.All(), func(v PastVersion) bool { return v.IsDeleted && v.vaultPath(tx, h) == path })
}

// destroyHidden destroys what is kept of a path that Vault's clients no longer find.
func (s *Store) destroyHidden(ctx context.Context, tx *kv.Tx, h Handle, d VaultDeletion, now time.Time) (isDone bool, err error) {
	record, err := readVaultRecord(tx, h)
	if err != nil {
		return false, err
	}
	if !errors.Is(Find(tx, h).err, keystore.ErrNotFound) || record.isListedAt(record.origin().FullPath()) {
		return false, errKeptOfOtherPath
	}
	if err := s.checkKeepsOnlyPath(ctx, h, d.Path, now); err != nil {
		return false, err
	}
	if _, isDone, err = s.deleteIn(ctx, tx, h, Deletion{IsFinal: true, Ending: d.Ending}, now); err != nil || !record.Restarts {
		return isDone, err
	}
	record.Settings = nil
	return isDone, record.put(tx, h)
}

// DeleteForVault deletes a path or some of its versions. After an error, it may have deleted some, and can be repeated.
func (s *Store) DeleteForVault(ctx context.Context, h Handle, d VaultDeletion, now time.Time) error {
	if d.Ending != nil {
		defer s.finishEnding(ctx, d.Ending, now)
	}
	for isDone := false; !isDone; { // large versions need several transactions
		err := s.withBacklog(ctx, func() error {
			return s.inTurn(ctx, func(tx *kv.Tx) error {
				secret, err := ReadVaultSecret(tx, h, d.Path, now)
				switch {
				case errors.Is(err, ErrNotFound) && d.IsWhole && d.Ending != nil:
					isDone, err = s.destroyHidden(ctx, tx, h, d, now)
				case err != nil:
				case d.IsWhole:
					isDone, err = s.deletePath(ctx, tx, secret, d, now)
				case d.Ending != nil:
					isDone, err = s.destroyVersions(ctx, tx, secret, d, now)
				default:
					isDone, err = s.deleteVersions(ctx, tx, secret, d, now)
				}
				return err
			})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Store) deletePath(ctx context.Context, tx *kv.Tx, secret *VaultSecret, d VaultDeletion, now time.Time) (isDone bool, err error) {
	h, how := secret.name, d.Credential
	how.IsFinal, how.Ending, how.MustBeUndoable = d.Ending != nil, d.Ending, d.Ending == nil
	hidden := vaultRecord{Mount: secret.record.Mount, Path: secret.record.Path, IsHidden: true, Restarts: true}
	if how.IsFinal {
		if err := s.checkKeepsOnlyPath(ctx, h, d.Path, now); err != nil {
			return false, err
		}
	} else {
		hidden.Settings = secret.record.Settings
	}
	if secret.exists() || (how.IsFinal && HasKeptVersions(tx, h)) {
		if _, isDone, err = s.deleteIn(ctx, tx, h, how, now); err != nil || !isDone {
			return false, err
		}
	}
	return true, ignoreFeatureOff(hidden.put(tx, h))
}

// ignoreFeatureOff lets a deletion go on during an upgrade. Without a record, it takes the whole path, as in release 0.9.0.
func ignoreFeatureOff(err error) error {
	if errors.Is(err, upgrade.ErrFeatureOff) {
		return nil
	}
	return err
}

// checkKeepsOnlyPath keeps the right to destroy one path from reaching a deleted secret that had the same name.
func (s *Store) checkKeepsOnlyPath(ctx context.Context, h Handle, path string, now time.Time) error {
	return s.db.View(ctx, func(view *kv.Tx) error { // one transaction cannot depend on each kept version
		history, err := ReadHistory(view, h, now)
		if slices.ContainsFunc(history.All(), func(v PastVersion) bool { return v.IsDeleted && v.vaultPath(view, h) != path }) {
			return errKeptOfOtherPath
		}
		return err
	})
}

// deleteVersions keeps the chosen versions, and marks them in the record.
func (s *Store) deleteVersions(
	ctx context.Context, tx *kv.Tx, secret *VaultSecret, d VaultDeletion, now time.Time,
) (isDone bool, err error) {
	chosen := slices.DeleteFunc(d.chosenIn(secret), func(v VaultVersion) bool { return v.IsDestroyed })
	if len(chosen) == 0 {
		return true, nil
	}
	secret.record.Created = secret.Created()
	for _, v := range chosen {
		secret.record.set(d.mark(v, now))
	}
	if d.endsCredential(secret) {
		return s.deleteCurrent(ctx, tx, secret, d, now)
	}
	if isDone, err = secret.keepRetired(tx, chosen, now); err != nil {
		return false, err
	}
	return isDone, secret.record.put(tx, secret.name)
}

func (d VaultDeletion) mark(v VaultVersion, now time.Time) VaultVersion {
	if d.ShowsDestroyed {
		v.IsDestroyed = true
	} else if v.Deleted.IsZero() {
		v.Deleted = now.UTC()
	}
	return v
}

// set adds a version to the record, or replaces the one with its number.
func (r *vaultRecord) set(v VaultVersion) {
	at, exists := slices.BinarySearchFunc(r.Versions, v, compareNumbers)
	if exists {
		r.Versions[at] = v
	} else {
		r.Versions = slices.Insert(r.Versions, at, v)
	}
}

// deleteCurrent deletes the credential. The record gets its settings and all its versions, because Vault's clients still see them.
// It already has the marks of the chosen ones.
func (s *Store) deleteCurrent(
	ctx context.Context, tx *kv.Tx, secret *VaultSecret, d VaultDeletion, now time.Time,
) (isDone bool, err error) {
	record, how := secret.record, d.Credential
	active, _ := secret.entry.Active()
	record.Last = active.Number
	record.Settings, record.Versions, how.MustBeUndoable = &secret.VaultSettings, nil, true
	for _, v := range secret.Versions {
		if at := slices.IndexFunc(secret.record.Versions, func(recorded VaultVersion) bool { return recorded.ID == v.ID }); at >= 0 {
			v = secret.record.Versions[at]
		}
		record.Versions = append(record.Versions, v)
	}
	if _, isDone, err = s.deleteIn(ctx, tx, secret.name, how, now); err != nil {
		return false, err
	}
	if !isDone { // the current version is still active
		record.Versions = record.Versions[:len(record.Versions)-1]
	}
	if d.ShowsDestroyed {
		return isDone, record.put(tx, secret.name)
	}
	return isDone, ignoreFeatureOff(record.put(tx, secret.name))
}

// keepRetired ends the grace period of those versions that the credential still has. No other client can read them afterwards.
func (v *VaultSecret) keepRetired(tx *kv.Tx, versions []VaultVersion, now time.Time) (isDone bool, _ error) {
	isChosen := func(stored keystore.Version) bool {
		return slices.ContainsFunc(versions, func(one VaultVersion) bool { return one.listedAs == stored.Number })
	}
	if !slices.ContainsFunc(v.entry.Versions, isChosen) {
		return true, nil
	}
	if slices.ContainsFunc(v.entry.Versions, func(stored keystore.Version) bool { return isChosen(stored) && isHeld(stored) }) {
		return false, errHeldByRotation
	}
	if err := checkUndoable(tx, v.name, Deletion{}, now); err != nil {
		return false, err
	}
	_, isDone, err := endGrace(tx, v.name, v.entry, isChosen, now)
	return isDone, err
}

// destroyVersions ends the values of the chosen versions, except those that the newest remaining version has. An active version is
// first deleted, so that the others are kept; the next transaction destroys it.
func (s *Store) destroyVersions(
	ctx context.Context, tx *kv.Tx, secret *VaultSecret, d VaultDeletion, now time.Time,
) (isDone bool, err error) {
	if err := s.checkKeepsOnlyPath(ctx, secret.name, d.Path, now); err != nil {
		return false, err
	}
	history, err := ReadHistory(tx, secret.name, now)
	if err != nil {
		return false, err
	}
	chosen := d.chosenIn(secret)
	search := setSearch{Ending: d.Ending, history: history}
	search.choose(secret, chosen)
	if slices.ContainsFunc(search.chosen, PastVersion.IsHeld) {
		return false, errHeldByRotation
	}
	if err := s.db.View(ctx, search.run); err != nil { // as in [Store.endValues]
		return false, err
	}
	if d.endsCredential(secret) {
		_, err := s.deleteVersions(ctx, tx, secret, d, now)
		return false, err
	}
	if err := history.markEnded(tx, search.doomed, search.endedFields); err != nil {
		return false, err
	}
	return true, history.destroyHolders(tx, search.doomed, d.Ending)
}

// setSearch is a [holderSearch] for several versions that are destroyed together, so none counts as a holder of another's values.
type setSearch struct {
	*Ending
	history *History
	chosen  []PastVersion
	staying PastVersion // zero if no version stays

	doomed      []PastVersion // with the chosen ones
	endedFields map[uint32][]string
}

func (s *setSearch) choose(secret *VaultSecret, chosen []VaultVersion) {
	stored := map[string]PastVersion{}
	for _, v := range s.history.All() {
		stored[v.ID] = v
	}
	for _, v := range secret.Versions {
		past, isStored := stored[v.ID]
		switch {
		case !isStored:
		case slices.ContainsFunc(chosen, func(one VaultVersion) bool { return one.ID == v.ID }):
			s.chosen = append(s.chosen, past)
		case !v.IsDestroyed:
			s.staying = past
		}
	}
}

func (s *setSearch) run(view *kv.Tx) error {
	s.noteAuthors(s.history)
	var staying []value
	if s.staying.ID != "" {
		staying = s.staying.values(view, s.history.Handle)
	}
	doomed, all := map[string]PastVersion{}, Ending{}
	s.endedFields = map[uint32][]string{}
	for _, v := range s.chosen {
		search := holderSearch{Ending: s.Ending, history: s.history, version: v}
		if err := search.run(view, staying); err != nil {
			return err
		}
		for _, other := range append(search.doomed, v) {
			doomed[other.ID] = other
		}
		for number, fields := range search.endedFields {
			s.endedFields[number] = append(s.endedFields[number], fields...)
		}
		all.Sharing, all.Copies = append(all.Sharing, s.Sharing...), append(all.Copies, s.Copies...)
		all.marks, all.IsInSource = append(all.marks, s.marks...), all.IsInSource || s.IsInSource
	}
	delete(doomed, s.staying.ID) // it has none of the ended values
	for _, v := range s.chosen {
		delete(s.endedFields, v.Number) // all its fields end
	}
	for _, v := range doomed {
		s.doomed = append(s.doomed, v)
		all.Sharing = slices.DeleteFunc(all.Sharing, func(sharing SharingVersion) bool { return sharing.Number == v.Number })
	}
	s.Sharing, s.Copies, s.marks, s.IsInSource = all.Sharing, all.Copies, all.marks, all.IsInSource
	return s.checkHolders()
}

// UndeleteForVault undoes what [Store.DeleteForVault] has done to some versions. If the current one is among them, the credential
// returns with that version, under its old number. verify then runs in the same transaction.
func (s *Store) UndeleteForVault(
	ctx context.Context, h Handle, path string, numbers []uint32, verify func(*kv.Tx) error, now time.Time,
) error {
	return s.db.Update(ctx, func(tx *kv.Tx) error {
		secret, err := ReadVaultSecret(tx, h, path, now)
		if err != nil {
			return err
		}
		chosen := slices.DeleteFunc(secret.choose(numbers), func(v VaultVersion) bool { return v.Deleted.IsZero() || v.IsDestroyed })
		if len(chosen) == 0 {
			return nil
		}
		for _, v := range chosen {
			v.Deleted = time.Time{}
			secret.record.set(v)
		}
		if newest := chosen[len(chosen)-1]; newest.Number == secret.current() {
			if err := secret.reinstate(tx, newest.ID); err != nil {
				return err
			}
			if err := verify(tx); err != nil {
				return err
			}
		}
		return secret.record.put(tx, h)
	})
}

// reinstate makes the kept current version the only version of a credential again.
func (v *VaultSecret) reinstate(tx *kv.Tx, id string) error {
	entry, err := keystore.Get(tx, v.name.keptRef(id))
	if err != nil {
		return err
	}
	kept, err := fromKeptEntry(entry)
	if err != nil {
		return err
	}
	if len(kept.Source()) > 0 {
		return fmt.Errorf("%w: %s", errDeletedWithSource, v.name)
	}
	material, stored, err := kept.material(tx, v.name)
	if err != nil {
		return err
	}
	defer material.Wipe()
	returning := kept.emptyEntry(v.name)
	if err := checkPathIsFree(tx, returning, v.origin); err != nil {
		return err
	}
	if _, err := keystore.AddVersionFrom(tx, returning, kept.Number, material, stored.Info, stored.Created); err != nil {
		return err
	}
	v.record.Versions = v.record.Versions[:len(v.record.Versions)-1]
	return keystore.Delete(tx, entry.Ref)
}
