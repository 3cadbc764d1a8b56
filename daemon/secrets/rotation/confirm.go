package rotation

import (
	"context"
	"fmt"
	"time"

	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/rotation/machine"
	"warder/keystore/kv"
)

// Confirm lets programs read the value of a restored backup, and then lets running programs take it.
// A database must accept the value before running programs get it. An operator's word alone only allows reads.
func (s *Store) Confirm(ctx context.Context, h credential.Handle) (*Record, error) {
	isRefused, testErr := s.testRestoredLogin(ctx, h)
	return s.update(ctx, h, func(tx *kv.Tx, r *Record, now time.Time) error {
		if isRefused || r.RefusesActive() {
			return fmt.Errorf("%w: the source refuses this value, so programs would fail with it; warder rotation start replaces it", errState)
		}
		if testErr != nil && r.Step == machine.Confirming {
			return s.allowReads(tx, h, testErr)
		}
		return refuseUnless(r.Confirm(r.Settings.RevokeAfter, now), "the value waits for no confirmation")
	})
}

// testRestoredLogin logs in with the value of a restored backup, if that is a database login. err means that there is no clear response.
func (s *Store) testRestoredLogin(ctx context.Context, h credential.Handle) (isRefused bool, err error) {
	r, err := s.Get(ctx, h)
	if err != nil || !r.isDatabase() || !r.IsHeldBack {
		return false, err
	}
	active := r.login(r.Active)
	if active.Name == "" {
		return false, nil
	}
	isAccepted, err := s.Databases.TestLogin(ctx, active)
	return err == nil && !isAccepted, err
}

// allowReads serves an untested value, because programs may reach a database that the node cannot reach. The node keeps testing.
func (s *Store) allowReads(tx *kv.Tx, h credential.Handle, testErr error) error {
	if !credential.IsUnconfirmed(tx, h) {
		return fmt.Errorf("%w: reads already work, but running programs keep their values, because Warder cannot test this one: %s; "+
			"repair the connection, and repeat the command", errState, s.Explain(testErr))
	}
	return credential.SetUnconfirmed(tx, h, false)
}
