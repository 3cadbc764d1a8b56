package credential

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/problem"
	"warder/keystore"
	"warder/keystore/kv"
)

var errActiveVersion = problem.Public(problem.IllegalState, "the version is active, so programs would lose the secret",
	problem.Hint("first store a new value with warder secret rotate; to destroy every version, run warder secret delete --destroy"))

// Destroy destroys one version immediately, whether it is in its grace period or kept. Only an exchange's key can lose its active
// version, and cannot sign until it is rotated. For a deleted secret, the result has no versions. See also [History.CopiesOf].
func (s *Store) Destroy(ctx context.Context, h Handle, which Selector, now time.Time) (Credential, error) {
	if which == (Selector{}) {
		return Credential{}, fmt.Errorf("%w: name the version to destroy", ErrInvalid)
	}
	return s.change(ctx, h, func(tx *kv.Tx) (keystore.Entry, error) {
		history, err := ReadHistory(tx, h, now)
		if err != nil {
			return keystore.Entry{}, err
		}
		v, err := history.Find(which)
		if err != nil {
			return keystore.Entry{}, err
		}
		if v.State == keystore.Active && history.Profile == Static {
			return keystore.Entry{}, errActiveVersion
		}
		switch err := history.destroyCopies(tx, v.Version); {
		case err != nil:
			return keystore.Entry{}, err
		case v.IsKept && history.Exists():
			entry, err := keystore.SetInfo(tx, history.entry, history.entry.Info) // the result must have the stored revision
			return entry, errors.Join(err, keystore.Delete(tx, h.keptRef(v.ID)))
		case v.IsKept:
			return v.emptyEntry(h), keystore.Delete(tx, h.keptRef(v.ID))
		}
		if err := rememberVaultPath(tx, h, v.Number); err != nil {
			return keystore.Entry{}, err
		}
		return keystore.Destroy(tx, h.ref(), v.Number, now)
	})
}

// Deletion has the options of [Store.Delete].
type Deletion struct {
	IsFinal    bool    // nothing under the name stays kept
	IfRevision *uint64 // see [Change]
	// MustBeUndoable refuses the deletion unless [Store.Restore] can undo it for the whole recovery window.
	MustBeUndoable bool
	// Source, if set, reads the source that is deleted with the secret. Its result is kept with the active version, and has no secret.
	Source func(*kv.Tx) json.RawMessage
}

// Delete deletes a credential. Its tokens and leases do not work with a later credential of that name. Delete returns until when
// [Store.Restore] can bring the active version back, or zero.
func (s *Store) Delete(ctx context.Context, h Handle, how Deletion, now time.Time) (until time.Time, err error) {
	for isDone := false; !isDone && err == nil; { // large retired versions need several transactions
		err = s.db.Update(ctx, func(tx *kv.Tx) (err error) {
			until, isDone, err = s.deleteIn(tx, h, how, now)
			return err
		})
	}
	s.profiles.Forget(h)
	return until, h.wrapError(err)
}

func (s *Store) deleteIn(tx *kv.Tx, h Handle, how Deletion, now time.Time) (until time.Time, isDone bool, err error) {
	if how.MustBeUndoable {
		if err := checkUndoable(tx, h, how, now); err != nil {
			return until, false, err
		}
	}
	_, err = getUnchanged(tx, h, how.IfRevision)
	if isMissing := errors.Is(err, keystore.ErrNotFound); how.IsFinal && (err == nil || isMissing) {
		if count, err := destroyKept(tx, h); err != nil || isMissing && count > 0 {
			return until, true, err
		}
	}
	if err != nil {
		return until, false, err
	}
	if err := s.retireActive(tx, h, now); err != nil {
		return until, false, err
	}
	var source json.RawMessage
	if how.Source != nil {
		source = how.Source(tx)
	}
	if stored, _ := Read(tx, h); stored.Profile == Static && !how.IsFinal { // a damaged credential can be deleted too
		history, err := ReadHistory(tx, h, now)
		if err != nil {
			return until, false, err
		}
		isWorthKeeping := func(v keystore.Version) bool { return v.State == keystore.Retired && history.willKeep(v.Number) }
		if _, isDone, err := history.endVersions(tx, isWorthKeeping); err != nil || !isDone {
			return until, false, err
		}
		if active, exists := history.entry.Active(); exists && history.keepsAny() {
			until = now.Add(history.Window)
			if _, err := history.keep(tx, active, source); err != nil {
				return until, false, err
			}
		}
	}
	if err := rememberVaultPath(tx, h, 0); err != nil {
		return until, false, err
	}
	if err := keystore.Delete(tx, h.ref()); err != nil {
		return until, false, err
	}
	tx.Delete(endedSessionKey(h))
	for _, manager := range s.managers {
		if err := manager.Delete(tx, h); err != nil {
			return until, false, err
		}
	}
	return until, true, endTokensAndLeases(tx, h, now)
}

var errFinalDeletion = problem.Public(problem.PermissionDenied, "a workload may make only a deletion that can be undone",
	problem.Hint("ask an operator"))

func checkUndoable(tx *kv.Tx, h Handle, how Deletion, now time.Time) error {
	history, err := ReadHistory(tx, h, now)
	switch {
	case err != nil:
		return err
	case how.IsFinal:
		return fmt.Errorf("%w, and this one destroys the secret", errFinalDeletion)
	case !history.Exists():
		return keystore.ErrNotFound
	case history.Profile != Static:
		return fmt.Errorf("%w, and no copy is kept of a key with the profile %s", errFinalDeletion, history.Profile)
	case history.Window == 0:
		return fmt.Errorf("%w, and the cluster has no recovery window; see warder secret recovery-window", errFinalDeletion)
	case !history.KeepsDeleted():
		return fmt.Errorf("%w, and too many versions are kept under this name; warder secret destroy makes room", errFinalDeletion)
	}
	return nil
}

// endTokensAndLeases records a credential's deletion for its tokens and leases.
func endTokensAndLeases(tx *kv.Tx, h Handle, now time.Time) error {
	return token.RecordDeletion(tx, token.Resource{Type: Kind, Namespace: h.Namespace.String(), Name: h.Name.String()}, now)
}
