package rotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/hours"
	"warder/keystore/kv"
)

// In one namespace, the schedules with a period of at least minStaggered start their rotations staggerTime apart.
const minStaggered, staggerTime = 24 * time.Hour, time.Minute

var errSchedule = problem.Public(problem.InvalidArgument, "invalid schedule", problem.Hint("see warder rotation schedule --help"))

// pauses say how long a schedule waits after a rotation, even if the active value is too old.
var pauses = map[machine.Outcome]time.Duration{machine.Done: time.Hour, machine.Failed: time.Hour, machine.Cancelled: 24 * time.Hour}

// ParseWindow parses [Settings.Window]. The empty text allows every time.
func ParseWindow(text string) (hours.Hours, error) {
	window, err := hours.Parse(text)
	if err == nil && window.HasMachineZone() {
		err = errors.New("the time zone must be a name that each node knows; write it like mon-fri 09:00-17:30 Europe/Berlin")
	}
	if err != nil {
		return window, fmt.Errorf("%w: the window %q is not valid: %w", errSchedule, text, err)
	}
	return window, nil
}

func (s Settings) hasWindow() bool { return s.Window.String() != "" }

func (s Settings) checkTimes() error {
	if s.hasWindow() && s.Every == 0 {
		return fmt.Errorf("%w: a window needs a schedule, so set every too", errSchedule)
	}
	return nil
}

// SetSchedule sets the time between rotations. 0 ends the schedule. If window is nil, a schedule keeps its window.
func (s *Store) SetSchedule(ctx context.Context, h credential.Handle, every time.Duration, window *hours.Hours) (*Record, error) {
	return s.update(ctx, h, func(tx *kv.Tx, r *Record, _ time.Time) error {
		r.Settings.Every = every
		if window != nil {
			r.Settings.Window = *window
		} else if every == 0 {
			r.Settings.Window = hours.Hours{}
		}
		return r.checkSchedule(tx)
	})
}

// checkSchedule refuses a schedule that would start no rotation.
func (r *Record) checkSchedule(tx *kv.Tx) error {
	if err := r.Settings.checkTimes(); err != nil || r.IsRunning() {
		return err
	}
	r.Error = "" // the leader notes it again if it still applies
	if r.Settings.Every == 0 {
		return nil
	}
	return refusal(r.storedObstacle(tx))
}

// due returns when the active value is too old, or zero if no rotation is to be scheduled.
func (r *Record) due() time.Time {
	if r.Settings.Every == 0 || r.IsRunning() {
		return time.Time{}
	}
	old, rested := r.Active.Stored.Add(r.Settings.Every), r.Ended.Add(min(r.Settings.Every, pauses[r.Outcome]))
	if r.Outcome == machine.Failed || rested.After(old) {
		return rested
	}
	return old
}

// IsDue reports whether the schedule wants a rotation, as soon as its window allows.
func (r *Record) IsDue(now time.Time) bool { return !r.due().IsZero() && !r.due().After(now) }

// IsLate reports whether a scheduled rotation should have started by now, as after the cluster was off.
func (r *Record) IsLate(now time.Time) bool {
	return r.IsDue(now) && now.After(r.Settings.Window.Next(r.due()).Add(maxOverdue))
}

func (r *Record) mayStart(now time.Time) bool { return r.IsDue(now) && r.Settings.Window.Include(now) }

// Next returns when the schedule starts a rotation, or zero. A time that has passed means now.
func (r *Record) Next(now time.Time) time.Time {
	if r.due().IsZero() || r.mayStart(now) {
		return r.due()
	}
	return r.Settings.Window.Next(later(r.due(), now)).UTC()
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// window returns the hours that bind the running rotation. Only one that a schedule has started has any.
func (r *Record) window() hours.Hours {
	if r.Scheduled.IsZero() {
		return hours.Hours{}
	}
	return r.Settings.Window
}

// isPaused reports whether the present step must wait for the window, because it leads to a change for programs.
func (r *Record) isPaused(now time.Time) bool {
	if r.window().Include(now) || r.IsAbandoned() {
		return false
	}
	if r.Step == machine.Retesting || r.Step == machine.Revoking {
		return !r.isPastDeadline(now)
	}
	return r.Step == machine.Creating || r.Step == machine.Testing
}

func (r *Record) isStaggered() bool { return r.Settings.Every >= minStaggered }

// startDue starts the rotations whose time has come, the oldest first.
func (s *Store) startDue(ctx context.Context, all map[kv.Target]*Record) {
	now, hasJustStarted := s.Clock(), map[identity.Name]bool{}
	var due []*Record
	for _, r := range all {
		if r.isStaggered() && now.Sub(r.Scheduled).Abs() < staggerTime {
			hasJustStarted[r.Secret.Namespace] = true
		}
		if !r.mayStart(now) || !r.IsDue(s.SteadyClock()) {
			continue
		}
		if s.Obstacle(ctx, r) == nil { // otherwise the status shows it
			due = append(due, r)
		}
	}
	slices.SortFunc(due, func(a, b *Record) int { return a.due().Compare(b.due()) })
	for _, r := range due {
		if r.isStaggered() && hasJustStarted[r.Secret.Namespace] {
			continue
		}
		err := s.startScheduled(ctx, r.Secret)
		if err == nil && r.isStaggered() {
			hasJustStarted[r.Secret.Namespace] = true
		}
		s.noteUnlessLate(ctx, r, err)
	}
}

func (s *Store) startScheduled(ctx context.Context, h credential.Handle) error {
	if !s.Leads() {
		return errMovedOn
	}
	if err := s.Audit(ctx, "StartRotation", h); err != nil {
		return err
	}
	_, err := s.update(ctx, h, func(tx *kv.Tx, r *Record, now time.Time) error {
		if !r.mayStart(now) {
			return errMovedOn
		}
		if err := refusal(r.storedObstacle(tx)); err != nil {
			return err
		}
		if err := s.start(ctx, r, machine.Urgency{}, now); err != nil {
			return err
		}
		r.MarkScheduled(now)
		return nil
	})
	return err
}

// CheckDeadline names a schedule whose rotations revoke a value that programs still use.
func (r *Record) CheckDeadline() []FieldProblem {
	if r.Settings.Every == 0 || r.Settings.RevokeAfter == 0 {
		return nil
	}
	return []FieldProblem{{
		fmt.Sprintf("each scheduled rotation of %s revokes the old value at its deadline, even if a program still needs it", r.Secret),
		fmt.Sprintf("run warder rotation source %s --revoke-after 0", r.Secret),
	}}
}
