package machine

import (
	"slices"
	"time"

	"warder/daemon/core/base/identity"
)

// A program can ignore its reload, and still pass its probe with the old value. Only that value's absence shows that nobody needs it.
// So a lock test can follow the wait:
//
//	Waiting ─► Probing ─► TestingOld ─► Locking ─► ProbingLocked ─► Unlocking ─► Retesting
//	   ▲                                                                │
//	   └───────────────────────── ProbingUnlocked ◄─────────────────────┘ a program has failed
//
// From Locking on, every way out leads through Unlocking. The test precedes the revocation, so a revoked value never returns.

// The steps of a lock test.
const (
	Probing         Step = "probing"
	TestingOld      Step = "testing-old"
	Locking         Step = "locking"
	ProbingLocked   Step = "probing-locked"
	Unlocking       Step = "unlocking"
	ProbingUnlocked Step = "probing-unlocked"
)

// The operations of a lock test.
const (
	Lock   Operation = "lock"
	Unlock Operation = "unlock"
)

// A test without a clear result is repeated after retryTime. One that was only interrupted is repeated after resumeTime.
const retryTime, resumeTime = time.Hour, time.Minute

// Prober is a consumer that can test its program.
type Prober struct {
	Identity identity.Principal `json:"identity"`
	ID       string             `json:"id"`
	Host     string             `json:"host,omitempty"`
	Program  string             `json:"program,omitempty"`
}

func (p Prober) isReplicaOf(other Prober) bool {
	return p.Identity == other.Identity && p.Program == other.Program
}

// LockTest is the state of the last lock test of the other value.
type LockTest struct {
	// Asked are the consumers of the present round of probes, or of the next one.
	Asked []Prober `json:"asked,omitempty"`
	// Then is the step after Unlocking.
	Then Step `json:"then,omitempty"`
	// Needing are the consumers whose programs have worked only while the value did. The test has found that at Found.
	Needing []Prober  `json:"needing,omitempty"`
	Found   time.Time `json:"found,omitzero"`
	// Unclear is why the test had no result. The next one begins at Retry or later.
	Unclear string    `json:"unclear,omitempty"`
	Retry   time.Time `json:"retry,omitzero"`
}

// IsProbing reports whether the step waits for the answers of [LockTest.Asked].
func (s *State) IsProbing() bool {
	return slices.Contains([]Step{Probing, ProbingLocked, ProbingUnlocked}, s.Step)
}

// MayBeLocked reports whether the other value must be unlocked.
func (s *State) MayBeLocked() bool {
	return slices.Contains([]Step{Locking, ProbingLocked, Unlocking}, s.Step)
}

// IsTestingLock reports whether a lock test is running.
func (s *State) IsTestingLock() bool { return s.Step == TestingOld || s.IsProbing() || s.MayBeLocked() }

// OwesLockTest reports whether a lock test has begun, and none has passed yet.
func (s *State) OwesLockTest() bool {
	return s.IsTestingLock() || !s.LockTest.Found.IsZero() || s.LockTest.Unclear != ""
}

// IsWaiting reports whether the rotation has activated its value, and has not decided to revoke the other one yet.
func (s *State) IsWaiting() bool { return s.Step == Waiting || s.IsTestingLock() }

// BeginLockTest is like [State.Proceed], but first asks some consumers. Without any, there is no test.
func (s *State) BeginLockTest(probers []Prober, now time.Time) {
	if s.Step != Waiting {
		return
	}
	s.LockTest, s.Unprobed = LockTest{Asked: probers}, nil
	if len(probers) == 0 {
		s.Proceed(now)
		return
	}
	s.enter(Probing, now)
}

// Probed takes the answers of a round. The other consumers that were asked have given none in time.
func (s *State) Probed(passed, failed []Prober, now time.Time) {
	hasAllAnswers := len(passed)+len(failed) == len(s.LockTest.Asked)
	switch s.Step {
	case Probing:
		s.probedBefore(passed, failed, hasAllAnswers, now)
	case ProbingLocked:
		s.probedLocked(failed, hasAllAnswers, now)
	case ProbingUnlocked:
		s.probedAfter(passed, now)
	default:
	}
}

func (s *State) probedBefore(passed, failed []Prober, hasAllAnswers bool, now time.Time) {
	untested := slices.IndexFunc(failed, func(p Prober) bool { return !slices.ContainsFunc(passed, p.isReplicaOf) })
	switch {
	case !hasAllAnswers:
		s.postpone("a consumer has not answered", resumeTime, now)
	case untested >= 0: // it may work, and only have a slow probe
		s.postpone("no replica of "+failed[untested].Program+" has passed its probe in five seconds, before the lock", retryTime, now)
	default:
		s.LockTest.Asked, s.Unprobed = passed, failed
		s.enter(TestingOld, now)
	}
}

func (s *State) probedLocked(failed []Prober, hasAllAnswers bool, now time.Time) {
	switch {
	case len(failed) > 0:
		s.LockTest.Asked = failed
		s.goTo(ProbingUnlocked, now)
	case !hasAllAnswers:
		s.postpone("a consumer has not answered while the login was locked", retryTime, now)
	default:
		s.goTo(Retesting, now)
	}
}

func (s *State) probedAfter(passed []Prober, now time.Time) {
	if len(passed) == 0 {
		s.postpone("a program has failed while the login was locked, and also afterwards", retryTime, now)
		return
	}
	s.LockTest = LockTest{Needing: passed, Found: now}
	s.enter(Waiting, now)
}

// IsUninterruptible reports whether one leader must take the step straight after the one before it.
func (s *State) IsUninterruptible() bool {
	return slices.Contains([]Step{TestingOld, Locking, ProbingLocked}, s.Step)
}

// Interrupt gives up a lock test for a moment, as after a change of the leader.
func (s *State) Interrupt(why string, now time.Time) {
	if s.IsTestingLock() && s.Step != Unlocking {
		s.postpone(why, resumeTime, now)
	}
}

// KeepNeeding drops the consumers whose programs have restarted since the test.
func (s *State) KeepNeeding(remaining []Prober) { s.LockTest.Needing = remaining }

// applyToLockTest is [State.Apply] for the steps of a lock test.
func (s *State) applyToLockTest(r Result, now time.Time) {
	switch {
	case s.Step == Unlocking && r.Failure != "":
		s.fail(r.Failure, now)
	case s.Step == Unlocking:
		s.enter(s.LockTest.Then, now)
	case s.Step == Locking && r.Failure != "":
		s.postpone(r.Failure, retryTime, now)
	case s.Step == Locking:
		s.enter(ProbingLocked, now)
	case r.Failure != "":
		s.postpone(r.Failure, resumeTime, now)
	case r.IsAccepted:
		s.enter(Locking, now)
	default: // nobody can need a value that does not work, and Unlocking would undo somebody else's lock
		s.enter(Retesting, now)
	}
}

func (s *State) postpone(why string, delay time.Duration, now time.Time) {
	s.LockTest = LockTest{Unclear: why, Retry: now.Add(delay)}
	s.goTo(Waiting, now)
}

// goTo is like [State.enter], but first unlocks the other value if that may be needed.
func (s *State) goTo(step Step, now time.Time) {
	if s.MayBeLocked() {
		s.LockTest.Then, step = step, Unlocking
	}
	s.enter(step, now)
}
