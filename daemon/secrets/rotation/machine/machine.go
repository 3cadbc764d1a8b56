// Package machine is the state machine of a rotation at the source. It has no clock, network or storage.
//
//	Creating ─► Testing ─► Waiting ─► Retesting ─► Revoking ─► VerifyingRevoked ─► VerifyingActive ─► Idle
//	    └──────────┴───── the new value fails ────────┘
//
// A state has an active value and at most one other. They swap places when the new value has passed its test, and again when
// Returning cancels that. Only the other value is revoked, and it never returns once that has begun. So each step can be repeated.
//
// This file has the steps and their results. requests.go has what people and agents can ask for, and lock.go a test before Retesting.
package machine

import (
	"cmp"
	"slices"
	"time"

	"warder/internal/wait"
)

// Step is what a rotation does next. warder.v1.RotationStep describes the steps.
type Step string

// The steps.
const (
	Idle             Step = ""
	Creating         Step = "creating"
	Testing          Step = "testing"
	Waiting          Step = "waiting"
	Returning        Step = "returning"
	Retesting        Step = "retesting"
	Revoking         Step = "revoking"
	VerifyingRevoked Step = "verifying-revoked"
	VerifyingActive  Step = "verifying-active"
	Confirming       Step = "confirming"
)

// Outcome is how a rotation ends.
type Outcome string

// The outcomes.
const (
	Done      Outcome = "done"
	Cancelled Outcome = "cancelled"
	Failed    Outcome = "failed"
	Restored  Outcome = "restored"
)

// Operation is what a source can do with a value.
type Operation string

// The operations.
const (
	Create Operation = "create"
	Test   Operation = "test"
	Revoke Operation = "revoke"
)

// A new key can take a minute to work, and maxTests attempts take two. A revocation is never given up, but its attempts become rare.
const maxCreations, maxTests, maxReturnTests = 5, 9, 3

// activeIsRefused is the [State.Failure] after a clear refusal of the active value.
const activeIsRefused = "the source refuses the active value"

// Value has the fields of a secret that its source sets.
type Value struct {
	Fields map[string]string `json:"fields,omitempty"`
	// IsManaged is false for a value that is unknown, or that Warder must not revoke.
	IsManaged bool `json:"managed,omitempty"`
	// Version and Stored identify the first version with this value. Version is 0 unless a rotation has made it.
	Version uint32    `json:"version,omitempty"`
	Stored  time.Time `json:"stored,omitzero"`
}

// State is the state of one secret. Its fields are exported for storage and display: only its methods, the events, change them.
type State struct {
	Step   Step  `json:"step,omitempty"`
	Active Value `json:"active"`
	Other  Value `json:"other,omitzero"`
	// Leftovers may work after a restore, or after a rotation that could not end. Each becomes Other in turn.
	Leftovers []Value `json:"leftovers,omitempty"`
	// IsUnconfirmed means that Active is from a backup, and may be revoked.
	IsUnconfirmed bool `json:"unconfirmed,omitempty"`
	// CanReturn means that Other was active, and has worked then.
	CanReturn bool `json:"can_return,omitempty"`
	// IsRevoking means that the revocation of Other has begun.
	IsRevoking bool `json:"revoking,omitempty"`
	// IsHeldBack means that no operator has accepted the value since a restore.
	IsHeldBack bool `json:"held_back,omitempty"`

	Urgency Urgency `json:"urgency,omitzero"`
	// Scheduled is when a schedule has started the rotation. It is zero if a person has started it, or has taken it over.
	Scheduled time.Time `json:"scheduled,omitzero"`
	// IsQueued means that another rotation with this urgency follows.
	IsQueued bool `json:"queued,omitempty"`
	// Claimed is the last attempt of this rotation that an agent has got, or 0.
	Claimed uint64 `json:"claimed,omitempty"`

	LockTest LockTest `json:"lock_test,omitzero"`
	// Unprobed are the consumers that this rotation's lock test has left out, because their programs did not work before it.
	Unprobed []Prober `json:"unprobed,omitempty"`

	Attempt  uint64    `json:"attempt,omitempty"` // rises whenever the result of a running operation must no longer count
	DueAt    time.Time `json:"due_at,omitzero"`
	Failures int       `json:"failures,omitempty"`
	Failure  string    `json:"failure,omitempty"` // of the last attempt

	Activated time.Time `json:"activated,omitzero"`
	Ended     time.Time `json:"ended,omitzero"`
	Outcome   Outcome   `json:"outcome,omitempty"` // set as soon as it is certain
	Cause     string    `json:"cause,omitempty"`   // of a failed rotation or cancellation
}

// Result is a source's response.
type Result struct {
	Failure    string            // why there is no clear response
	IsFinal    bool              // the Failure of a new value's test would come again
	IsAccepted bool              // of Test
	Created    map[string]string // of Create, if the source has chosen the value
}

// IsRunning reports whether a step is left.
func (s *State) IsRunning() bool { return s.Step != Idle }

// Operation returns what the source must do, or "".
func (s *State) Operation() (Operation, Value) {
	switch s.Step {
	case Creating:
		return Create, s.Other
	case Testing, Returning, VerifyingRevoked, TestingOld:
		return Test, s.Other
	case Locking:
		return Lock, s.Other
	case Unlocking:
		return Unlock, s.Other
	case Revoking:
		return Revoke, s.Other
	case Retesting, VerifyingActive, Confirming:
		return Test, s.Active
	default:
		return "", Value{}
	}
}

func (s *State) isPastWaiting() bool {
	return s.Step == Retesting || s.Step == Revoking || s.Step == VerifyingRevoked || s.Step == VerifyingActive
}

// WillActivate reports whether a rotation has yet to replace the active value.
func (s *State) WillActivate() bool {
	willReturn := s.Step == Unlocking && s.LockTest.Then == Returning
	return s.IsQueued || willReturn || slices.Contains([]Step{Creating, Testing, Returning}, s.Step)
}

// IsAbandoned reports whether the running or the last rotation has failed or was cancelled.
func (s *State) IsAbandoned() bool { return s.Outcome == Failed || s.Outcome == Cancelled }

// IsInDoubt reports whether the source may refuse the active value.
func (s *State) IsInDoubt() bool {
	return s.IsUnconfirmed || s.RefusesActive() || s.isTestingUndeleted()
}

// RefusesActive reports whether the source has clearly refused the active value at the last attempt.
func (s *State) RefusesActive() bool { return s.Failure == activeIsRefused }

// Adopt takes the value that a secret has when it gets its source.
func (s *State) Adopt(active Value) { *s = State{Active: active} }

// Publish notes the version that has given a new active value to programs.
func (s *State) Publish(version uint32, now time.Time) {
	s.Active.Version, s.Active.Stored = version, now
	s.IsHeldBack = false
}

// LoseOther notes that the other value's version is destroyed, so that it must not become active again.
func (s *State) LoseOther() { s.CanReturn = false }

// WithValues returns the state with other values, because they are stored apart from it.
func (s *State) WithValues(active map[string]string, other Value, leftovers []Value) State {
	with := *s
	with.Active.Fields, with.Other, with.Leftovers = active, other, leftovers
	return with
}

// Apply takes the result of the present attempt.
func (s *State) Apply(r Result, now time.Time) {
	switch {
	case s.IsTestingLock():
		s.applyToLockTest(r, now)
	case r.IsFinal && s.Step == Testing:
		s.giveUp(r.Failure, now)
	case r.Failure != "":
		s.fail(r.Failure, now)
	case s.Step == Creating:
		if r.Created != nil {
			s.Other = Value{Fields: r.Created, IsManaged: true}
		}
		s.enter(Testing, now)
	case s.Step == Revoking: // its failures count on until the value is refused
		s.Step, s.DueAt = VerifyingRevoked, now
		s.Attempt++
	case s.Step == VerifyingRevoked && r.IsAccepted:
		s.Step = Revoking
		s.fail("the source still accepts the revoked value", now)
	case s.Step == VerifyingRevoked:
		s.enter(VerifyingActive, now)
	case !r.IsAccepted && s.Step == Testing:
		s.fail("the source refuses the new value", now)
	case !r.IsAccepted && s.Step == Returning:
		s.Outcome, s.Cause = "", "the source refuses the old value, so the rotation was not cancelled"
		s.enter(Waiting, now)
	case !r.IsAccepted && s.isTestingUndeleted():
		s.IsQueued = true
		s.end(now)
	case !r.IsAccepted:
		s.fail(activeIsRefused, now)
	case s.Step == Testing, s.Step == Returning:
		s.swap(now)
	case s.Step == Retesting && s.IsRevoking:
		s.Step, s.DueAt = Revoking, now
		s.Attempt++
	case s.Step == Retesting:
		s.enter(Revoking, now)
	case s.Step == Confirming:
		s.accept(now)
	default:
		s.end(now)
	}
}

// Proceed ends the wait, because nothing blocks the revocation any more.
func (s *State) Proceed(now time.Time) {
	if s.IsWaiting() {
		s.goTo(Retesting, now)
	}
}

// Undelete tests the value of a secret that was deleted. If somebody has revoked it meanwhile, a rotation follows.
func (s *State) Undelete(now time.Time) {
	s.Outcome = Restored
	s.enter(VerifyingActive, now)
}

// isTestingUndeleted tells the step of [State.Undelete] from the one that follows a revocation.
func (s *State) isTestingUndeleted() bool { return s.Step == VerifyingActive && !s.Other.IsManaged }

// accept lets programs read a value from a backup.
func (s *State) accept(now time.Time) {
	s.IsUnconfirmed, s.Activated, s.Outcome = false, now, Restored
	s.end(now)
}

func (s *State) swap(now time.Time) {
	s.Active, s.Other, s.Activated = s.Other, s.Active, now
	s.CanReturn, s.IsUnconfirmed = !s.IsUnconfirmed, false
	s.LockTest = LockTest{}
	s.enter(Waiting, now)
}

// enter begins a step, or the next one that has something to do.
func (s *State) enter(step Step, now time.Time) {
	s.Step, s.DueAt, s.Failures, s.Failure = step, now, 0, ""
	isUndecided := s.IsWaiting() || step == Returning
	if !isUndecided {
		s.LockTest = LockTest{}
	}
	s.CanReturn = s.CanReturn && (isUndecided || step == Retesting)
	s.IsRevoking = step == Revoking || step == VerifyingActive
	s.Attempt++
	switch {
	case step == Testing && s.Outcome == Cancelled, step == Retesting && len(s.Active.Fields) == 0:
		s.enter(Revoking, now)
	case step == Returning && len(s.Other.Fields) == 0:
		s.swap(now)
	case step == Revoking && !s.Other.IsManaged, step == VerifyingActive && (!s.Active.IsManaged || s.IsUnconfirmed):
		s.end(now)
	}
}

func (s *State) fail(why string, now time.Time) {
	delay := wait.Backoff{First: time.Second, Max: 30 * time.Second}.Delay(s.Failures)
	if s.Failures > 2*maxTests {
		delay = 5 * time.Minute
	}
	if s.Step == Unlocking { // a program may be down meanwhile
		delay = min(delay, 4*time.Second)
	}
	s.Failure, s.DueAt = why, now.Add(delay)
	s.Failures++
	s.Attempt++
	switch {
	case s.Step == Creating && s.Failures >= maxCreations, s.Step == Testing && s.Failures >= maxTests:
		s.giveUp(why, now)
	case s.Step == Revoking && s.Outcome != Failed && s.Active.IsManaged && !s.IsUnconfirmed: // a failover may lose the active value
		s.Step, s.IsRevoking = Retesting, true
	case s.Step == Returning && s.Failures >= maxReturnTests: // the way back must not depend on a clear response
		s.swap(now)
	case s.Step == VerifyingActive && s.Failures >= maxTests: // only another rotation can help
		s.Outcome, s.Cause = Failed, why
		s.end(now)
	}
}

// giveUp revokes a new value that has not become active.
func (s *State) giveUp(why string, now time.Time) {
	s.Outcome, s.Cause = Failed, why+"; the old value stays active"
	if !s.Other.IsManaged {
		s.Cause += ", and Warder cannot revoke what the program may have created"
	}
	s.enter(Revoking, now)
}

// end drops the other value, and goes on with the leftovers.
func (s *State) end(now time.Time) {
	s.Other, s.CanReturn = Value{}, false
	switch {
	case s.IsUnconfirmed:
		s.enter(Confirming, now)
	case len(s.Leftovers) > 0:
		s.Other, s.Leftovers = s.Leftovers[0], s.Leftovers[1:]
		s.enter(Waiting, now)
	default:
		s.Ended, s.Outcome = now, cmp.Or(s.Outcome, Done)
		s.enter(Idle, now)
	}
}
