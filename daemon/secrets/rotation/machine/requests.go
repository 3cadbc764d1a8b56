package machine

import (
	"cmp"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
)

// atOnce is the stored form of a deadline that has already passed. Zero would mean that there is none.
const atOnce = time.Nanosecond

// Urgency shortens one rotation's wait for consumers.
type Urgency struct {
	ExposedTo   []identity.Principal `json:"exposed_to,omitempty"`
	RevokeAfter time.Duration        `json:"revoke_after,omitempty"`
}

// Deadline returns when the wait ends in any case, or zero. revokeAfter is the source's setting, and may be 0.
func (s *State) Deadline(revokeAfter time.Duration) time.Time {
	limit := cmp.Or(s.Urgency.RevokeAfter, revokeAfter)
	if limit == 0 {
		return time.Time{}
	}
	return s.Activated.Add(limit)
}

// CanStart reports whether [State.Start] may be called. A new value is also the way out if the last steps keep failing.
func (s *State) CanStart() bool {
	if s.Step == Idle || s.Step == Confirming || s.isTestingUndeleted() {
		return true
	}
	return s.Failure != "" && s.isPastWaiting()
}

// MustStart reports whether a queued rotation is next. The caller then calls [State.Start] with the same urgency.
func (s *State) MustStart() bool { return s.IsQueued && !s.IsRunning() }

// Start begins a rotation. fields is nil if only the source can tell the new value.
func (s *State) Start(fields map[string]string, urgency Urgency, now time.Time) {
	if s.Other.IsManaged {
		s.Leftovers = append(s.Leftovers, s.Other)
	}
	s.Other, s.Outcome, s.Cause = Value{Fields: fields, IsManaged: fields != nil}, "", ""
	s.Urgency, s.IsQueued, s.Claimed = urgency, false, 0
	s.Scheduled, s.Unprobed = time.Time{}, nil
	s.enter(Creating, now)
}

// MarkScheduled notes that a schedule has just called [State.Start].
func (s *State) MarkScheduled(now time.Time) { s.Scheduled = now }

// Expose hurries a running rotation after a leak. If the identity may know both values, another rotation follows.
func (s *State) Expose(to identity.Principal, revokeAfter time.Duration, now time.Time) {
	isLockedOut := slices.Contains(s.Urgency.ExposedTo, to) && s.Outcome == ""
	if !isLockedOut {
		s.Urgency.ExposedTo, s.IsQueued = append(s.Urgency.ExposedTo, to), true
		s.Finish(now)
	}
	s.Urgency.RevokeAfter, s.Scheduled = revokeAfter, time.Time{}
}

// Finish ends the wait for consumers, also that of the leftovers. It reports false before the new value is active.
func (s *State) Finish(now time.Time) bool {
	if !s.canFinish() {
		return false
	}
	if len(s.Leftovers) > 0 && !s.IsQueued {
		s.Urgency.RevokeAfter = atOnce
	}
	s.Scheduled = time.Time{}
	s.Proceed(now)
	return true
}

func (s *State) canFinish() bool {
	if s.Step == Unlocking {
		return s.LockTest.Then != Returning
	}
	return s.IsWaiting() || s.isPastWaiting()
}

// Cancel returns to the old value, and reports whether that is possible.
func (s *State) Cancel(now time.Time) bool {
	switch {
	case !s.IsRunning():
		return false
	case s.Outcome == Cancelled:
	case s.Step == Creating: // its result may name a key that must be revoked
		s.Outcome = Cancelled
	case s.Step == Testing:
		s.Outcome = Cancelled
		s.enter(Revoking, now)
	case s.CanReturn:
		s.Outcome, s.Cause = Cancelled, ""
		s.goTo(Returning, now)
	default:
		return false
	}
	s.Urgency, s.IsQueued, s.Scheduled = Urgency{}, false, time.Time{}
	return true
}

// Restore notes that the state is from a backup. unknown has the values that later rotations may have given to programs.
func (s *State) Restore(now time.Time, unknown ...Value) {
	// Even an empty leftover makes the next rotation wait for the consumers.
	s.Leftovers = append(append(s.Leftovers, s.Other), unknown...)
	s.IsUnconfirmed, s.IsHeldBack = true, true
	s.Outcome, s.Cause = "", ""
	s.Urgency, s.IsQueued, s.Scheduled = Urgency{}, false, time.Time{}
	s.end(now)
}

// HoldsBack reports whether running programs keep their later values after a restore. They must not once those may be revoked.
func (s *State) HoldsBack(revokeAfter time.Duration) bool {
	return s.IsHeldBack && s.Step == Waiting && s.Deadline(revokeAfter).IsZero()
}

// Confirm is an operator's word that the value from a backup works. It reports false if nothing waits for that,
// or if the source has refused the value. The word for an untested value only replaces the test: running programs keep their later
// values until a second one.
func (s *State) Confirm(revokeAfter time.Duration, now time.Time) bool {
	if s.RefusesActive() {
		return false
	}
	if s.Step == Confirming {
		s.accept(now)
		return true
	}
	if !s.HoldsBack(revokeAfter) {
		return false
	}
	s.IsHeldBack = false
	return true
}

// ConfirmTested is [State.Confirm] in the step Confirming, for a value that the source has just accepted. One word is then enough.
func (s *State) ConfirmTested(now time.Time) {
	s.accept(now)
	s.IsHeldBack = false
}

// Claim leaves the present attempt to an agent until a time. If an earlier claim has run out, it fails the attempt and reports false.
func (s *State) Claim(until, now time.Time) bool {
	if s.Claimed == s.Attempt {
		s.Apply(Result{Failure: "an agent has taken the step, and has reported no result"}, now)
		return false
	}
	s.Claimed, s.DueAt = s.Attempt, until
	return true
}

// Report takes an agent's result, if the present attempt is claimed.
func (s *State) Report(r Result, now time.Time) {
	if s.Claimed == s.Attempt && s.IsRunning() {
		s.Apply(r, now)
	}
}

// SkipUnclaimed ends a cancelled rotation for which no agent has created anything. It may be that none ever comes.
func (s *State) SkipUnclaimed(now time.Time) {
	if s.Step == Creating && s.Outcome == Cancelled && s.Claimed == 0 {
		s.end(now)
	}
}
