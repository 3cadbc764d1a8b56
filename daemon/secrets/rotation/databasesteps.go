package rotation

import (
	"context"
	"fmt"
	"slices"

	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/rotation/machine"
)

// Findings are what a step at a database has noticed. They block nothing.
type Findings struct {
	Untested       []string `json:"untested,omitempty"`        // warnings about untested addresses, and about lost rights
	FormerSessions string   `json:"former_sessions,omitempty"` // after the last wait for consumers
}

// runAtDatabase runs a step, and updates r's findings. A former leader may be late, so it checks the stored step again while it has a
// lock in the server.
func (s *Store) runAtDatabase(ctx context.Context, r *Record) (isAccepted bool, _ error) {
	isDue := func() error {
		if err := s.DB.Barrier(ctx); err != nil {
			return err
		}
		stored, err := s.Get(ctx, r.Secret)
		if err == nil && stored.attempt() != r.attempt() {
			return errMovedOn
		}
		return err
	}
	operation, value := r.Operation()
	switch {
	case operation == machine.Create:
		return false, s.Databases.EnableLogin(ctx, r.login(value), isDue)
	case operation == machine.Lock:
		return false, s.Databases.LockLogin(ctx, r.login(value), isDue)
	case operation == machine.Unlock:
		return false, s.Databases.UnlockLogin(ctx, r.login(value), isDue)
	case operation == machine.Revoke:
		return false, s.revokeLogin(ctx, r, isDue)
	case r.Step == machine.TestingOld:
		if err := s.checkActive(ctx, r); err != nil {
			return false, err
		}
	case r.Step == machine.Retesting && r.HasReplacedFormer():
		s.checkFormer(ctx, r)
		r.FormerSessions, _ = s.Databases.Sessions(ctx, database.Login{Role: r.role(), Name: r.Former}) // the test reports an outage
	}
	replaced := r.logins(map[machine.Step]machine.Value{machine.Testing: r.Active, machine.Retesting: r.Other}[r.Step].Fields)
	isAccepted, err := s.Databases.TestLogin(ctx, r.login(value), replaced...)
	if !isAccepted || r.Step != machine.Testing {
		return isAccepted, err
	}
	err = s.prepareSwitch(ctx, r, r.login(value), replaced)
	return err == nil, err
}

// prepareSwitch makes the remaining tests of a new login that the primary accepts.
func (s *Store) prepareSwitch(ctx context.Context, r *Record, next database.Login, replaced []database.Login) (err error) {
	r.Untested, err = s.Databases.TestAddresses(ctx, next, replaced...)
	r.Untested = append(r.Untested, s.Databases.UnlistedStandbys(ctx, next)...)
	if err := s.unlessExposed(r, err); err != nil {
		return err
	}
	if !r.isUrgent() {
		if err := s.Databases.ReachPoolers(ctx, next); err != nil {
			return err
		}
	}
	if r.Active.IsManaged {
		refusal := s.Databases.HandOver(ctx, r.login(r.Active), next)
		if err := s.unlessExposed(r, refusal); err != nil {
			return err
		}
	}
	warnings, err := s.compareLogins(ctx, r, next)
	r.Untested = append(r.Untested, warnings...)
	return s.unlessExposed(r, err)
}

// unlessExposed returns an error. After a leak it makes that a finding instead, because only the primary's test counts.
func (s *Store) unlessExposed(r *Record, err error) error {
	if err == nil || !r.isExposed() {
		return err
	}
	r.Untested = append(r.Untested, s.Explain(err))
	return nil
}

// checkActive makes the tests that precede a revocation, because Warder locks only a login that it would revoke.
func (s *Store) checkActive(ctx context.Context, r *Record) error {
	active, other := r.login(r.Active), r.login(r.Other)
	if active.Name == "" {
		return nil
	}
	isAccepted, err := s.Databases.TestLogin(ctx, active, other)
	if err != nil {
		return err
	}
	if !isAccepted {
		const format = "%w: it refuses the active login %q; repair that, or run warder rotation cancel %s"
		return fmt.Errorf(format, database.ErrUnavailable, active.Name, r.Secret)
	}
	_, err = s.Databases.TestAddresses(ctx, active, other)
	return err
}

// revokeLogin revokes the other login if the active one works, or if no program has got the other.
func (s *Store) revokeLogin(ctx context.Context, r *Record, isDue func() error) error {
	other, active := r.login(r.Other), r.login(r.Active)
	wasNeverActive := r.Other.Stored.IsZero() && r.IsAbandoned()
	if wasNeverActive || active.Name == "" {
		return s.Databases.DisableLogin(ctx, other, isDue)
	}
	if !r.isExposed() {
		if _, err := s.Databases.TestAddresses(ctx, active, other); err != nil {
			return err
		}
	}
	return s.Databases.DisableLogin(ctx, other, isDue, active)
}

// watchOther looks at the sessions of the login that is to be revoked. It stores nothing, so a status may call it.
func (s *Store) watchOther(ctx context.Context, r *Record, f *Facts) error {
	if !r.awaitsSessions() {
		return nil
	}
	other := r.login(r.Other)
	sessions, err := s.Databases.WatchSessions(ctx, other)
	if err != nil {
		return err
	}
	f.Watch = f.Watch.after(other.Name, sessions, f.Now.UTC())
	if len(sessions) > 0 {
		open := Blocker{Kind: Sessions, Secret: r.Secret.String(), Name: other.Name, Detail: engine.Some(slices.Clone(sessions))}
		f.Traces = append(f.Traces, open)
	}
	return nil
}

// handOver lets the active login take over the objects of the one that is to be revoked.
func (s *Store) handOver(ctx context.Context, r *Record) error {
	if !r.awaitsSessions() || !r.Active.IsManaged {
		return nil
	}
	return s.Databases.HandOver(ctx, r.login(r.Other), r.login(r.Active))
}

// awaitsSessions reports whether Warder will revoke a login, and has the time to let its users finish.
func (r *Record) awaitsSessions() bool { return r.isDatabase() && r.Other.IsManaged && !r.isExposed() }
