package rotation

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// The leader checks a rotation's consumers each second for recentTime, and then in each slowRound-th second.
	recentTime, slowRound = time.Minute, 10
	stepTimeout           = 30 * time.Second
)

// Run advances the rotations while this node leads, until ctx ends. Each database has a goroutine, so one that is down delays no other.
func (s *Store) Run(ctx context.Context) error {
	changes, records := s.DB.Follow(kv.K(prefix)), map[kv.Target]*Record{}
	defer changes.Close()
	index := func(_ *kv.Tx, change kv.Change) (err error) {
		delete(records, change.Target)
		if change.Item != nil {
			records[change.Target], err = kvjson.Decode[*Record](change.Item.Value)
		}
		return err
	}
	var running sync.WaitGroup
	defer running.Wait()
	var busy sync.Map // by database
	for round := 0; wait.Sleep(ctx, time.Second) == nil; round++ {
		if !s.Leads() || changes.CatchUp(ctx, func() { clear(records) }, index) != nil {
			clear(records) // a sealed node keeps no password
			changes.Restart()
		}
		s.moveValuesToKeystore(ctx, records)
		for id, due := range s.dueByDatabase(ctx, records, round%slowRound == 0) {
			if _, isBusy := busy.LoadOrStore(id, true); !isBusy {
				running.Go(func() {
					defer busy.Delete(id)
					s.advanceAll(ctx, due)
				})
			}
		}
		s.startDue(ctx, records)
		if len(records) == 0 {
			kvread.AwaitAny(ctx, s.DB, kv.K(prefix))
		}
	}
	return nil
}

// moveValuesToKeystore rewrites the records of release 0.6.0. The next round repeats what fails.
func (s *Store) moveValuesToKeystore(ctx context.Context, all map[kv.Target]*Record) {
	for _, r := range all {
		if r.UsesKeystore {
			continue
		}
		if !s.Leads() {
			return
		}
		_, _ = s.update(ctx, r.Secret, func(*kv.Tx, *Record, time.Time) error { return nil })
	}
}

func (s *Store) dueByDatabase(ctx context.Context, all map[kv.Target]*Record, isSlowRound bool) map[database.ID][]*Record {
	now, due, roles := s.Clock(), map[database.ID][]*Record{}, map[database.ID]database.Role{}
	for _, r := range all {
		isRecent := now.Sub(r.DueAt) < recentTime || r.isWatchedClosely(now)
		isWaiting := r.Step == machine.Waiting && (isSlowRound || isRecent)
		if !isWaiting && !r.IsProbing() && !r.isDueAtDatabase(now) {
			continue
		}
		role, isKnown := roles[r.role()]
		if r.isDatabase() && !isKnown { // the step reports an error
			role, _ = kvread.View(ctx, s.DB, func(tx *kv.Tx) (database.Role, error) {
				return database.RoleIn(tx, r.Secret.Namespace, r.Settings.Role)
			})
			roles[r.role()] = role
		}
		id := database.ID{Namespace: role.Namespace, Name: role.Database}
		if r.MayBeLocked() { // a new leader first unlocks
			due[id] = slices.Insert(due[id], 0, r)
		} else {
			due[id] = append(due[id], r)
		}
	}
	return due
}

func (r *Record) isDueAtDatabase(now time.Time) bool { return r.isDatabase() && r.hasDueOperation(now) }

// advanceAll takes the due steps.
func (s *Store) advanceAll(ctx context.Context, due []*Record) {
	collect := sync.OnceValues(func() ([]string, error) { return s.Consumers.Collect(ctx) }) // after the activations that due has seen
	for _, seen := range due {
		r, err := s.Get(ctx, seen.Secret)
		switch {
		case !s.Leads():
			return
		case err != nil:
		case r.attempt() != seen.attempt():
			continue
		case r.Step == machine.Waiting:
			r, err = s.finishIfClear(ctx, r, collect)
		case r.IsUninterruptible():
			r, err = s.interrupt(ctx, r, "the test was interrupted")
		case r.IsProbing():
			r, err = s.endOpenRound(ctx, r, collect)
		}
		for err == nil && (r.IsUninterruptible() || r.isDueAtDatabase(s.Clock())) {
			seen = r
			r, err = s.takeStep(ctx, r)
		}
		s.noteUnlessLate(ctx, seen, err)
	}
}

// noteUnlessLate calls [Store.noteError], unless there is no error, or the step is no longer needed.
func (s *Store) noteUnlessLate(ctx context.Context, r *Record, err error) {
	isLate := errors.Is(err, errMovedOn) || errors.Is(err, errNoSource) || ctx.Err() != nil
	if err != nil && !isLate {
		s.noteError(ctx, r.Secret, r.attempt(), err)
	}
}

// noteError logs and stores why a step stays due. It needs no values, because they may be the cause.
func (s *Store) noteError(ctx context.Context, h credential.Handle, attempt string, cause error) {
	isKnown, text := false, s.Explain(cause)
	_ = s.DB.Update(ctx, func(tx *kv.Tx) error { // the next round tries again
		r, _, err := Find(tx, h)
		isKnown = r.Error == text
		if err != nil || isKnown || r.Secret != h || r.attempt() != attempt {
			return err
		}
		r.Error = text
		return kvjson.Put(tx, Key(h), r)
	})
	if !isKnown {
		s.Logger.Warn("a rotation cannot take its next step", "attempt", attempt, "error", withoutNames(h, cause.Error()))
	}
}

// storeResult is [Store.updateAttempt] for a source's response. One that cannot be stored, as in a full history, is a failed attempt.
func (s *Store) storeResult(ctx context.Context, h credential.Handle, attempt string, apply func(*Record, time.Time)) (*Record, error) {
	r, err := s.updateAttempt(ctx, h, attempt, apply)
	if err != nil && !errors.Is(err, errMovedOn) {
		s.noteError(ctx, h, attempt, err)
		failed := machine.Result{Failure: "Warder cannot store the result: " + s.Explain(err)}
		r, err = s.updateAttempt(ctx, h, attempt, func(r *Record, now time.Time) { r.Apply(failed, now) })
	}
	if err == nil && r.Failure+r.Cause != "" {
		s.Logger.Warn("a step of a rotation has failed", "rotation", r.ID, "error", withoutNames(h, cmp.Or(r.Failure, r.Cause)))
	}
	return r, err
}

var auditNames = map[machine.Operation]string{
	machine.Create: "CreateLogin", machine.Test: "TestLogin", machine.Revoke: "RevokeLogin",
	machine.Lock: "LockLogin", machine.Unlock: "UnlockLogin",
}

func (s *Store) takeStep(ctx context.Context, r *Record) (*Record, error) {
	if r.Step == machine.ProbingLocked {
		return s.awaitLockedRound(ctx, r)
	}
	operation, _ := r.Operation()
	if err := s.Audit(ctx, auditNames[operation], r.Secret); err != nil {
		return nil, err
	}
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	isAccepted, err := s.runAtDatabase(limited, r)
	result := machine.Result{IsAccepted: isAccepted, IsFinal: r.isFinal(err)}
	if err != nil {
		result.Failure = cmp.Or(s.Explain(err), "no response")
	}
	return s.storeResult(ctx, r.Secret, r.attempt(), func(stored *Record, now time.Time) {
		stored.Findings = r.Findings
		stored.Apply(result, now)
	})
}

// withoutNames hides the objects of a secret's namespace in a text, because a node's log has no such names.
func withoutNames(h credential.Handle, text string) string {
	return regexp.MustCompile(`\b`+h.Namespace.String()+`/[a-z0-9-]+`).ReplaceAllString(text, "…")
}
