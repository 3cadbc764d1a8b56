package rotation

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"strconv"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/internal/lazy"
	"warder/keystore/kv"
)

// revokeExposedAfter is the default of [machine.Urgency.RevokeAfter] after a leak.
const revokeExposedAfter = 10 * time.Minute

var errMovedOn = problem.Public(problem.Conflict, "the rotation has moved on")

// attempt also tells apart the attempts of a restored or replaced source.
func (r *Record) attempt() string { return r.ID + "." + strconv.FormatUint(r.Attempt, 10) }

// update changes a rotation, and makes the secret's versions follow it.
func (s *Store) update(ctx context.Context, h credential.Handle, change func(*kv.Tx, *Record, time.Time) error) (r *Record, err error) {
	err = s.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if r, err = Load(tx, h); err != nil {
			return err
		}
		before, now := r.State, s.Clock().UTC()
		if err := change(tx, r, now); err != nil {
			return err
		}
		if err := r.updateVersions(tx, before, now); err != nil {
			return err
		}
		if r.Attempt != before.Attempt {
			r.WaitsFor, r.Lost, r.Error = nil, nil, ""
		}
		if r.Attempt != before.Attempt && r.IsProbing() {
			if err := r.ask(tx); err != nil {
				return err
			}
		}
		if r.Step != machine.Creating {
			r.Password = ""
		}
		if !r.IsRunning() {
			r.Revoked = max(r.Active.Version, 1) - 1
		}
		if r.MustStart() {
			if err := s.start(ctx, r, r.Urgency, now); err != nil {
				return err
			}
		}
		return r.store(tx, now)
	})
	return r, err
}

func (r *Record) updateVersions(tx *kv.Tx, before machine.State, now time.Time) error {
	switch {
	case !maps.Equal(before.Active.Fields, r.Active.Fields):
		number, err := credential.ReplaceFields(tx, r.Secret, r.Fields, r.Active.Fields, now)
		if before.Step == machine.Testing {
			r.Publish(number, now)
		}
		if !before.Active.IsManaged {
			r.First = number
		}
		return err
	case before.IsUnconfirmed && !r.IsUnconfirmed:
		return credential.SetUnconfirmed(tx, r.Secret, false)
	case before.IsRunning() && !r.IsRunning():
		return credential.ReleaseHeld(tx, r.Secret, before.Other.IsManaged && r.Outcome != machine.Restored, now)
	}
	return nil
}

// updateAttempt is [Store.update], unless the rotation has left an attempt.
func (s *Store) updateAttempt(ctx context.Context, h credential.Handle, attempt string, change func(*Record, time.Time)) (*Record, error) {
	return s.update(ctx, h, func(_ *kv.Tx, r *Record, now time.Time) error {
		if r.attempt() != attempt {
			return errMovedOn
		}
		change(r, now)
		return nil
	})
}

// Request has the fields of warder.v1.StartRotationRequest. The zero value asks for a routine rotation.
type Request struct {
	ExposedTo     identity.Principal
	RevokeAfter   time.Duration
	AcceptsLosses bool
}

// Start begins a rotation.
func (s *Store) Start(ctx context.Context, h credential.Handle, request Request) (*Record, error) {
	if request == (Request{}) {
		if err := s.Losses(ctx, h); err != nil {
			return nil, err
		}
	}
	exposedTo, revokeAfter := request.ExposedTo, request.RevokeAfter
	return s.update(ctx, h, func(tx *kv.Tx, r *Record, now time.Time) error {
		urgency := machine.Urgency{RevokeAfter: revokeAfter}
		if exposedTo.Kind == identity.Node {
			urgency.ExposedTo = []identity.Principal{exposedTo}
		} else if exposedTo != (identity.Principal{}) {
			if who, err := registry.GetTx(tx, exposedTo); err != nil || who.State != registry.Disabled {
				return fmt.Errorf("%w: first disable %s, or it would get the new value", errState, exposedTo)
			}
			urgency.ExposedTo = []identity.Principal{exposedTo}
			urgency.RevokeAfter = cmp.Or(revokeAfter, revokeExposedAfter)
		}
		if r.HoldsBack(r.Settings.RevokeAfter) { // running programs go straight to the new value, and never get the restored one
			r.Restore(now)
		}
		switch {
		case r.CanStart():
			return s.startRequested(ctx, tx, r, urgency, request.AcceptsLosses, now)
		case urgency.ExposedTo == nil && !r.window().Include(now):
			return fmt.Errorf("%w: the running rotation of %s is outside its window; to let it go on now, "+
				"run warder rotation schedule with the same --every and --window ''", errState, h)
		case urgency.ExposedTo == nil, exposedTo.Kind == identity.Node:
			return fmt.Errorf("%w: a rotation of %s is running; wait for it, or use warder rotation finish or cancel", errState, h)
		}
		r.Expose(exposedTo, urgency.RevokeAfter, now)
		return nil
	})
}

func (s *Store) startRequested(ctx context.Context, tx *kv.Tx, r *Record, urgency machine.Urgency, accepts bool, now time.Time) error {
	if r.Urgency = urgency; !r.isUrgent() {
		if err := refusal(r.storedObstacle(tx)); err != nil {
			return err
		}
	}
	err := s.start(ctx, r, urgency, now)
	r.AcceptsLosses = accepts
	return err
}

func (s *Store) start(ctx context.Context, r *Record, urgency machine.Urgency, now time.Time) (err error) {
	r.ID, r.Password = rand.Text(), newPassword()
	r.Urgency = urgency // the next login depends on it
	r.Expired, r.Ignored, r.Unasked = 0, nil, ""
	r.AcceptsLosses, r.Watch, r.CopiedTo = false, Watch{}, nil
	var fields map[string]string
	if r.isDatabase() {
		fields, err = s.nextLogin(ctx, r)
	} else if len(r.Fields) == 1 {
		fields = map[string]string{r.Fields[0]: r.Password}
	}
	r.Start(fields, urgency, now)
	return err
}

// newPassword returns 130 random bits. Its end has the classes of characters that servers demand, and needs no quoting.
func newPassword() string { return rand.Text() + "-w1" }

// randomPassword finds a result of [newPassword].
var randomPassword = lazy.Regexp(`[A-Z2-7]{26}-w1`)

// Finish revokes the old value without waiting for its consumers.
func (s *Store) Finish(ctx context.Context, h credential.Handle) (*Record, error) {
	return s.update(ctx, h, func(_ *kv.Tx, r *Record, now time.Time) error {
		r.CopiedTo, _ = s.findCopies(ctx, r) // they are only named, so nothing may stop the revocation
		return refuseUnless(r.Finish(now), "no rotation waits for consumers")
	})
}

// RenewPatience gives a waiting rotation another day before it asks for a person again. Call it when a person has taken a step.
func (s *Store) RenewPatience(ctx context.Context, h credential.Handle) error {
	_, err := s.update(ctx, h, func(_ *kv.Tx, r *Record, now time.Time) error {
		if !r.IsWaiting() {
			return errMovedOn
		}
		r.Expected = later(r.Expected, now)
		return nil
	})
	if errors.Is(err, errNoSource) || errors.Is(err, errMovedOn) {
		return nil
	}
	return err
}

// Cancel makes the old value active again. The new one is revoked when its consumers have switched back.
func (s *Store) Cancel(ctx context.Context, h credential.Handle) (*Record, error) {
	return s.update(ctx, h, func(tx *kv.Tx, r *Record, now time.Time) error {
		isHeld, err := credential.HasHeld(tx, h)
		if err != nil {
			return err
		}
		if !isHeld {
			r.LoseOther()
		}
		isPossible := r.Cancel(now)
		if !r.isDatabase() {
			r.SkipUnclaimed(now)
		}
		why := "there is no old value to return to; warder rotation start makes a new one"
		if r.Former != "" {
			why += "; for the login from before the source, run warder rotation source --off, and then warder secret restore --version"
		}
		return refuseUnless(isPossible, why)
	})
}

func refuseUnless(isPossible bool, why string) error {
	if !isPossible {
		return fmt.Errorf("%w: %s", errState, why)
	}
	return nil
}
