package rotation

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

var errRefusesRestored = fmt.Errorf(
	"%w: the source refuses this value, so programs would fail with it; warder rotation start replaces it", errState)

// Confirm lets programs read the value of a restored backup, and running programs take it.
// A database must accept the value before running programs get it. An operator's word alone only allows reads.
func (s *Store) Confirm(ctx context.Context, h credential.Handle) (*Record, error) {
	isAccepted, testErr := s.testRestoredLogin(ctx, h)
	if errors.Is(testErr, errRefusesRestored) {
		return nil, testErr
	}
	return s.update(ctx, h, func(tx *kv.Tx, r *Record, now time.Time) error {
		switch {
		case isAccepted && r.Step == machine.Confirming:
			r.ConfirmTested(now)
			return nil
		case r.RefusesActive():
			return errRefusesRestored
		case testErr != nil && r.Step == machine.Confirming:
			return s.allowReads(tx, h, testErr)
		}
		return refuseUnless(r.Confirm(r.Settings.RevokeAfter, now), "the value waits for no confirmation")
	})
}

// testRestoredLogin logs in with the value of a restored backup. It returns false and no error if that is no database login.
func (s *Store) testRestoredLogin(ctx context.Context, h credential.Handle) (isAccepted bool, _ error) {
	r, err := s.Get(ctx, h)
	if err != nil || !r.isDatabase() || !r.IsHeldBack {
		return false, err
	}
	active := r.login(r.Active)
	if active.Name == "" {
		return false, nil
	}
	isAccepted, err = s.Databases.TestLogin(ctx, active)
	if err == nil && !isAccepted {
		return false, errRefusesRestored
	}
	return isAccepted, err
}

// allowReads serves an untested value, because programs may reach a database that the node cannot reach. The node keeps testing.
func (s *Store) allowReads(tx *kv.Tx, h credential.Handle, testErr error) error {
	wereAllowed, err := credential.AllowUnconfirmedReads(tx, h)
	if wereAllowed {
		return fmt.Errorf("%w: reads already work, but running programs keep their values, because Warder cannot test this one: %s; "+
			"repair the connection, and repeat the command", errState, s.Explain(testErr))
	}
	return err
}
