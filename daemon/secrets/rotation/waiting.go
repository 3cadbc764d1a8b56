package rotation

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"time"

	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

// goal is what somebody waits for.
type goal struct {
	isReached func(Verdict) bool
	patience  time.Duration // with a database
}

var (
	allClear   = goal{Verdict.IsClear, 2 * time.Second} // a client's attempt lasts three
	revocation = goal{Verdict.awaitsOnlyTime, stepTimeout}
	// lock asks for no sessions. There were none before the probes, and a probe makes an idle pool log in: the lock finds that pool.
	lock = goal{isReached: func(Verdict) bool { return false }}
)

// gather adds a source's facts to those of its consumers. It asks a database only if nothing else blocks the goal.
func (s *Store) gather(ctx context.Context, r *Record, status consumer.Status, g goal) Facts {
	f := Facts{Status: status, Rotation: r, Needing: r.LockTest.Needing, Watch: r.watch(), Now: s.Clock(), SteadyNow: s.SteadyClock()}
	var err error
	f.Traces, f.Stale, err = s.copiesOfOther(ctx, r)
	if err != nil {
		return s.withError(f, err)
	}
	if r.WaitsForCopies() {
		f.Traces = append(f.Traces, Blocker{Kind: OtherSecret})
	}
	if f.Needing, err = s.stillNeeding(ctx, r, f.Entries); err != nil {
		return s.withError(f, err)
	}
	if !r.IsWaiting() || r.isPastDeadline(f.Now) || !g.isReached(Judge(f)) {
		return f
	}
	ctx, cancel := context.WithTimeout(ctx, g.patience)
	defer cancel()
	err = s.watchOther(ctx, r, &f)
	return s.withError(f, err)
}

// gatherWithCopies gathers the facts for a revocation, and updates r's copies.
func (s *Store) gatherWithCopies(ctx context.Context, r *Record, status consumer.Status) Facts {
	err := s.searchCopies(ctx, r)
	return s.withError(s.gather(ctx, r, status, revocation), err)
}

// withError notes that a fact is missing, unless err is nil.
func (s *Store) withError(f Facts, err error) Facts {
	if err != nil {
		f.Err, f.ErrText = err, s.Explain(err)
	}
	return f
}

// Verdict judges a secret with its consumers. The record is nil if there is no source.
func (s *Store) Verdict(ctx context.Context, h credential.Handle, status consumer.Status) (Verdict, *Record) {
	r, err := s.Get(ctx, h)
	if errors.Is(err, errNoSource) {
		return Judge(Facts{Status: status, Now: s.Clock()}), nil
	}
	if err != nil {
		return Judge(s.withError(Facts{Status: status, Rotation: r, Now: s.Clock()}, err)), r
	}
	return Judge(s.gather(ctx, r, status, allClear)), r
}

// consumersOf returns who uses a secret, and the number of consumers that have only expired.
func (s *Store) consumersOf(ctx context.Context, h credential.Handle, collect collector) (consumer.Status, int, error) {
	doubts, err := collect()
	if err != nil {
		return consumer.Status{}, 0, err
	}
	entries, err := s.Consumers.List(ctx, h)
	if err != nil {
		return consumer.Status{}, 0, err
	}
	expired, err := s.Consumers.Expired(ctx, h)
	return consumer.Status{Entries: entries, Doubts: doubts}, len(expired), err
}

// collector is [consumer.Tracker.Collect], which several rotations share.
type collector func() (doubts []string, err error)

// finishIfClear ends the wait if nothing may use the other value. Otherwise it stores the reasons.
func (s *Store) finishIfClear(ctx context.Context, r *Record, collect collector) (*Record, error) {
	status, expired, err := s.consumersOf(ctx, r.Secret, collect)
	notedCopies := r.CopiedTo
	facts := s.gatherWithCopies(ctx, r, status)
	copies := r.CopiedTo
	if err != nil {
		facts = s.withError(facts, err)
		facts.Needing = r.LockTest.Needing
	}
	if Judge(facts).allowsRevocation() && !r.isPastDeadline(facts.Now) {
		err := s.handOver(ctx, r)
		if err == nil {
			err = s.addProbers(ctx, &facts)
		}
		facts = s.withError(facts, err)
	}
	verdict := Judge(facts)
	if verdict.allowsRevocation() {
		if err := s.Audit(ctx, "FinishRotation", r.Secret); err != nil {
			return nil, err
		}
	} else if r.hasNoted(facts, verdict) && slices.Equal(copies, notedCopies) {
		return r, nil
	}
	if facts.Err != nil {
		s.Logger.Warn("a rotation cannot check who uses the old value", "rotation", r.ID, "error", withoutNames(r.Secret, facts.Err.Error()))
	}
	attempt := r.attempt()
	return s.update(ctx, r.Secret, func(tx *kv.Tx, r *Record, now time.Time) error {
		if r.attempt() != attempt {
			return errMovedOn
		}
		r.KeepNeeding(facts.Needing)
		r.WaitsFor, r.Stale, r.Expired, r.Error = describe(verdict.Revocation), facts.Stale, expired, ""
		r.Watch, r.Lost, r.CopiedTo = facts.Watch, verdict.lost(), copies
		r.Expected = verdict.expectation(r.Expected, now)
		if !verdict.allowsRevocation() {
			return nil
		}
		r.Ignored, r.Unasked = describe(verdict.Ignored), nameProbers(facts.Absent)
		return r.beginLockTest(tx, facts.Probers, now)
	})
}

// hasNoted reports whether the record already says why the rotation waits.
func (r *Record) hasNoted(f Facts, v Verdict) bool {
	if !reflect.DeepEqual(f.Watch, r.watch()) || !slices.Equal(v.lost(), r.Lost) {
		return false
	}
	return slices.Equal(describe(v.Revocation), r.WaitsFor) && maps.EqualFunc(f.Stale, r.Stale, time.Time.Equal) && r.Error == ""
}
