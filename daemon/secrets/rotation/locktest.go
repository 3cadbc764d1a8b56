package rotation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/effect"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/probe"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/wait"
	"warder/keystore/kv"
)

// This file has the leader's part in the lock test, which package machine describes.

const (
	// maxProbers bounds the record of a rotation, and the batch that asks them.
	maxProbers = 200
	// probeTimeout is the same in all rounds, so that a slow probe fails before the lock, and is not blamed.
	probeTimeout = 5 * time.Second
	// lockedRound is how long a program that needs the login can be without it, besides the time to lock and unlock.
	lockedRound = probeTimeout + 2*time.Second
	// In the other rounds, a program has probePatience to recover, and its consumer has openRound to answer.
	probePatience, openRound = 20 * time.Second, time.Minute
	// comeBackTime is how long a consumer that is silent or has ended still counts. After an outage, all are silent until they have
	// connected again. And a program can outlast the restart of its agent.
	comeBackTime = 2 * time.Minute
)

func keyOf(p machine.Prober) consumer.Key { return consumer.Key{Identity: p.Identity, ID: p.ID} }

// nameProbers names the first of some consumers, as [consumer.Entry] does.
func nameProbers(probers []machine.Prober) string {
	var names []string
	for _, p := range probers {
		names = append(names, effect.OneLine(fmt.Sprintf("%s on %s (%s, %s)", p.Program, p.Host, p.Identity, p.ID)))
	}
	return strings.Join(abridge(names), ", ")
}

// chooseProbers adds the consumers that have a probe to the facts. If there are too many, each program keeps some.
func (r *Record) chooseProbers(tx *kv.Tx, f *Facts) (err error) {
	var probers []machine.Prober
	replicas, rank := map[string]int{}, map[machine.Prober]int{}
	for _, e := range f.Entries {
		if e.ID == "" || e.IsDependent {
			continue
		}
		p, program := machine.Prober{Identity: e.Identity, ID: e.ID, Host: e.Host, Program: e.Program}, e.Identity.String()+" "+e.Program
		switch _, hasProbe, err := probe.Find(tx, e.Key); {
		case err != nil:
			return err
		case !hasProbe:
		case e.IsRunning || f.Now.Sub(e.QuietSince) < comeBackTime:
			probers, rank[p] = append(probers, p), replicas[program]
			replicas[program]++
		case e.QuietSince.IsZero():
			f.Stopped = append(f.Stopped, p)
		default:
			f.Absent = append(f.Absent, p)
		}
	}
	slices.SortStableFunc(probers, func(a, b machine.Prober) int { return rank[a] - rank[b] })
	f.Probers = probers[:min(len(probers), maxProbers)]
	f.AreProbersBusy, err = r.sharesProbers(tx, f.Probers)
	return err
}

// sharesProbers reports whether another rotation's lock test is running, and was the last to ask one of the consumers.
func (r *Record) sharesProbers(tx *kv.Tx, probers []machine.Prober) (bool, error) {
	for _, p := range probers {
		asked, _, err := probe.Find(tx, keyOf(p))
		if err != nil {
			return false, err
		}
		if asked.Question.ID == "" || asked.Question.Secret == r.Secret {
			continue
		}
		if other, _, err := Find(tx, asked.Question.Secret); err != nil || other.IsTestingLock() {
			return err == nil, err
		}
	}
	return false, nil
}

// addProbers adds the consumers that a lock test would ask to the facts.
func (s *Store) addProbers(ctx context.Context, f *Facts) error {
	if !f.Rotation.awaitsSessions() {
		return nil
	}
	return s.DB.View(ctx, func(tx *kv.Tx) error { return f.Rotation.chooseProbers(tx, f) })
}

// beginLockTest ends the wait. Without probers, the revocation follows at once.
func (r *Record) beginLockTest(tx *kv.Tx, probers []machine.Prober, now time.Time) error {
	isBusy, err := r.sharesProbers(tx, probers)
	if err != nil {
		return err
	}
	if isBusy {
		return errMovedOn // the next round names that
	}
	r.BeginLockTest(probers, now)
	return nil
}

// ask sends the question of a round that has just begun.
func (r *Record) ask(tx *kv.Tx) error {
	question := probe.Question{ID: r.attempt(), Secret: r.Secret, Timeout: probeTimeout}
	if r.Step != machine.ProbingLocked {
		question.Patience = probePatience
	}
	for _, p := range r.LockTest.Asked {
		if err := probe.Ask(tx, keyOf(p), question); err != nil {
			return err
		}
	}
	return nil
}

// answers are those of one round.
type answers struct {
	passed, failed []machine.Prober
	isComplete     bool
}

func (s *Store) readAnswers(ctx context.Context, r *Record) (a answers, _ error) {
	err := s.DB.View(ctx, func(tx *kv.Tx) error {
		for _, p := range r.LockTest.Asked {
			switch answer, err := probe.AnswerOf(tx, keyOf(p), r.attempt()); {
			case err != nil:
				return err
			case answer == probe.Passed:
				a.passed = append(a.passed, p)
			case answer == probe.Failed:
				a.failed = append(a.failed, p)
			}
		}
		return nil
	})
	a.isComplete = len(a.passed)+len(a.failed) == len(r.LockTest.Asked)
	return a, err
}

// endOpenRound takes the answers before or after the lock, once they are there or late.
func (s *Store) endOpenRound(ctx context.Context, r *Record, collect collector) (*Record, error) {
	a, err := s.readAnswers(ctx, r)
	if err != nil {
		return nil, err
	}
	if r.isPastDeadline(s.Clock()) {
		return s.updateAttempt(ctx, r.Secret, r.attempt(), (*Record).Proceed)
	}
	if !a.isComplete && s.Clock().Sub(r.DueAt).Abs() < openRound {
		return r, nil
	}
	if r.Step == machine.Probing { // the round has taken time, and Warder locks only what it would revoke now
		status, _, err := s.consumersOf(ctx, r.Secret, collect)
		if verdict := Judge(s.withError(s.gather(ctx, r, status, lock), err)); !verdict.allowsRevocation() {
			return s.interrupt(ctx, r, "it had to wait for "+verdict.Revocation[0].String())
		}
	}
	return s.updateAttempt(ctx, r.Secret, r.attempt(), func(r *Record, now time.Time) { r.Probed(a.passed, a.failed, now) })
}

// awaitLockedRound waits for the answers while the login is locked. The database's other rotations wait too, so that they cannot
// delay the unlocking.
func (s *Store) awaitLockedRound(ctx context.Context, r *Record) (*Record, error) {
	end := time.Now().Add(lockedRound)
	for {
		a, err := s.readAnswers(ctx, r)
		if err != nil {
			return nil, err
		}
		if a.isComplete || time.Now().After(end) {
			return s.updateAttempt(ctx, r.Secret, r.attempt(), func(r *Record, now time.Time) { r.Probed(a.passed, a.failed, now) })
		}
		if err := wait.Sleep(ctx, 50*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

func (s *Store) interrupt(ctx context.Context, r *Record, why string) (*Record, error) {
	return s.updateAttempt(ctx, r.Secret, r.attempt(), func(r *Record, now time.Time) { r.Interrupt(why, now) })
}

// stillNeeding returns the consumers that the last test has found, unless they have ended, have got other values, or were forgotten.
func (s *Store) stillNeeding(ctx context.Context, r *Record, entries []consumer.Entry) (remaining []machine.Prober, _ error) {
	for _, p := range r.LockTest.Needing {
		at := slices.IndexFunc(entries, func(e consumer.Entry) bool { return e.Key == keyOf(p) })
		remains := at >= 0 && !entries[at].Since.After(r.LockTest.Found)
		if at < 0 {
			var err error
			if remains, err = s.mayComeBack(ctx, p, entries, r.LockTest.Found); err != nil {
				return r.LockTest.Needing, err
			}
		}
		if remains {
			remaining = append(remaining, p)
		}
	}
	return remaining, nil
}

// mayComeBack reports whether the next test would miss the program of a consumer that is not listed. A forgotten consumer is about
// to report again, and one that has just ended may get a successor.
func (s *Store) mayComeBack(ctx context.Context, p machine.Prober, entries []consumer.Entry, found time.Time) (bool, error) {
	for _, e := range entries {
		isSameProgram := e.Identity == p.Identity && e.Host == p.Host && e.Program == p.Program
		if !isSameProgram || !e.Since.After(found) {
			continue
		}
		if _, hasProbe, err := kvread.Find[probe.Record](ctx, s.DB, probe.Key(e.Key)); err != nil || hasProbe {
			return false, err
		}
	}
	return s.Consumers.HasRunWithin(ctx, keyOf(p), comeBackTime)
}

// NeededBy names the programs that the lock test has found to use the old login, or returns "".
func (r *Record) NeededBy() string { return nameProbers(r.LockTest.Needing) }
