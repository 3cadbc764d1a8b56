package credential

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"warder/daemon/core/authorization/token"
	"warder/daemon/core/base/problem"
	"warder/keystore"
	"warder/keystore/kv"
)

var errActiveVersion = problem.Public(problem.IllegalState, "the version is active, so programs would lose the secret",
	problem.Hint("first store a new value with warder secret rotate; to destroy every version, run warder secret delete --destroy"))

// Destroy destroys one version immediately, whether it is in its grace period or kept, and ends its values. Only an exchange's key can
// lose its active version, and cannot sign until it is rotated. For a deleted secret, the result has no versions. ending may be nil.
func (s *Store) Destroy(ctx context.Context, h Handle, which Selector, ending *Ending, now time.Time) (Credential, error) {
	if which == (Selector{}) {
		return Credential{}, fmt.Errorf("%w: name the version to destroy", ErrInvalid)
	}
	ending = cmp.Or(ending, &Ending{})
	defer s.finishEnding(ctx, ending, now)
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
		var staying []value
		if active := history.Active(); active.Number != 0 && active.ID != v.ID {
			staying = PastVersion{Version: active}.values(tx, h)
		}
		switch err := s.endValues(ctx, tx, history, v, staying, ending); {
		case err != nil:
			return keystore.Entry{}, err
		case v.wentWithAnother(): // a script may destroy each version that has a value
			return keystore.SetInfo(tx, history.entry, history.entry.Info)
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
	Ending     *Ending // may be nil; it matters only with IsFinal
	IfRevision *uint64 // see [Change]
	// MustBeUndoable refuses the deletion unless [Store.Restore] can undo it.
	MustBeUndoable bool
	// Source, if set, reads the source that is deleted with the secret. Its result is kept with the active version, and has no secret.
	Source func(*kv.Tx) json.RawMessage
}

// Delete deletes a credential. Its tokens and leases do not work with a later credential of that name. Delete returns until when
// [Store.Restore] can bring the active version back, or zero.
func (s *Store) Delete(ctx context.Context, h Handle, how Deletion, now time.Time) (until time.Time, err error) {
	how.Ending = cmp.Or(how.Ending, &Ending{})
	defer s.finishEnding(ctx, how.Ending, now)
	for isDone := false; !isDone && err == nil; { // large retired versions need several transactions
		err = s.withBacklog(ctx, func() error {
			return s.inTurn(ctx, func(tx *kv.Tx) (err error) {
				until, isDone, err = s.deleteIn(ctx, tx, h, how, now)
				return err
			})
		})
	}
	s.profiles.Forget(h)
	return until, h.wrapError(err)
}

// inTurn runs the transaction of a deletion. Tokens need all deletions in one order, so each writes the same record. The deletions of
// one node therefore wait for each other, and one that loses against another node's tries again.
func (s *Store) inTurn(ctx context.Context, deletion func(*kv.Tx) error) (err error) {
	const maxRounds = 100
	select {
	case s.deleting <- struct{}{}:
		defer func() { <-s.deleting }()
	case <-ctx.Done():
		return ctx.Err()
	}
	for range maxRounds {
		if err = s.db.Update(ctx, deletion); !errors.Is(err, kv.ErrConflict) {
			break
		}
	}
	return err
}

func (s *Store) deleteIn(ctx context.Context, tx *kv.Tx, h Handle, how Deletion, now time.Time) (until time.Time, isDone bool, err error) {
	if how.MustBeUndoable {
		if err := checkUndoable(tx, h, how, now); err != nil {
			return until, false, err
		}
	}
	entry, err := getUnchanged(tx, h, how.IfRevision)
	if isMissing := errors.Is(err, keystore.ErrNotFound); how.IsFinal && (err == nil || isMissing) {
		if err := s.endAll(ctx, h, how.Ending, now); err != nil {
			return until, false, err
		}
		if err := endAllGrants(tx, h); err != nil {
			return until, false, err
		}
		forgetVaultRecord(tx, h, "")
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
	if stored, _ := ReadNewest(tx, h); stored.Profile == Static && !how.IsFinal { // a damaged credential can be deleted too
		if until, isDone, err = keepAll(tx, h, entry, source, now); err != nil || !isDone {
			return until, false, err
		}
	}
	if err := rememberVaultPath(tx, h, 0); err != nil {
		return until, false, err
	}
	if err := keystore.Delete(tx, h.ref()); err != nil {
		return until, false, err
	}
	hideVaultRecord(tx, h)
	tx.Delete(endedSessionKey(h))
	for _, manager := range s.managers {
		if err := manager.Delete(tx, h); err != nil {
			return until, false, err
		}
	}
	return until, true, endTokensAndLeases(tx, h, now)
}

// keepAll keeps the versions of a secret that is being deleted. isDone is false if the transaction cannot take them all.
func keepAll(tx *kv.Tx, h Handle, entry keystore.Entry, source json.RawMessage, now time.Time) (until time.Time, isDone bool, _ error) {
	ender, err := newVersionEnder(tx, h, entry, now)
	if err != nil || !ender.keeps() {
		return until, true, err
	}
	if err := noteOwnChange(tx, entry); err != nil {
		return until, false, err
	}
	if _, isDone, err := ender.endRetired(tx, func(keystore.Version) bool { return true }); err != nil || !isDone {
		return until, false, err
	}
	active, exists := entry.Active()
	if !exists {
		return until, true, nil
	}
	_, err = ender.keep(tx, active, source)
	return now.Add(ender.window), true, err
}

var errFinalDeletion = problem.Public(problem.PermissionDenied, "a workload may make only a deletion that can be undone",
	problem.Hint("ask an operator"))

func checkUndoable(tx *kv.Tx, h Handle, how Deletion, now time.Time) error {
	history, err := ReadPresent(tx, h, now)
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
	}
	return nil
}

// endTokensAndLeases records a credential's deletion for its tokens and leases.
func endTokensAndLeases(tx *kv.Tx, h Handle, now time.Time) error {
	return token.RecordDeletion(tx, token.Resource{Type: Kind, Namespace: h.Namespace.String(), Name: h.Name.String()}, now)
}
