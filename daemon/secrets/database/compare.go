package database

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/secrets/database/engine"
)

// compare returns what programs would lose if next replaced some logins.
func (c roleConn) compare(ctx context.Context, present []Login, next Login) (all engine.Comparison, _ error) {
	for _, l := range present {
		compare := c.Compare
		if strings.HasPrefix(l.Name, engine.LoginPrefix) { // Warder has made it, so it has nothing else of its own
			compare = c.LostRights
		}
		found, err := compare(ctx, l.accountIn(c.role), next.accountIn(c.role))
		if err != nil && !errors.Is(err, engine.ErrRefused) { // a rotation also replaces a login that no longer works
			return all, serverError(ErrUnavailable, err)
		}
		all = all.With(found)
	}
	return all, nil
}

// Compare returns what programs would lose if a working login replaced some others.
func (s *Store) Compare(ctx context.Context, present []Login, next Login) (found engine.Comparison, err error) {
	if len(present) == 0 {
		return found, nil
	}
	err = s.withRole(ctx, next.Role, func(ctx context.Context, c roleConn) (err error) {
		found, err = c.compare(ctx, present, next)
		return err
	})
	return found, err
}

// withTrial runs work with a temporary user of a role.
func (s *Store) withTrial(ctx context.Context, role ID, work func(context.Context, roleConn, Login) error) error {
	return s.withRole(ctx, role, func(ctx context.Context, c roleConn) error {
		trial := Login{role, fmt.Sprintf(c.database.traits().UserName, s.namePrefix, "trial", strings.ToLower(rand.Text())), rand.Text()}
		defer s.finish(ctx, c, []User{{Name: trial.Name, Database: c.database.ID}}) //nolint:errcheck // Check ends a user that remains
		if _, err := c.CreateUser(ctx, trial.Name, trial.Password, c.role.MemberOf, s.cfg.Clock().Add(c.role.TTL)); err != nil {
			return serverError(ErrUnavailable, err)
		}
		return work(ctx, c, trial)
	})
}

// CompareWithRole is [Store.Compare] with a temporary user of a role.
func (s *Store) CompareWithRole(ctx context.Context, role ID, present []Login) (found engine.Comparison, err error) {
	err = s.withTrial(ctx, role, func(ctx context.Context, c roleConn, trial Login) (err error) {
		found, err = c.compare(ctx, present, trial)
		return err
	})
	return found, err
}

// TrySwitch is like [Store.CompareWithRole], and also tests that user as a rotation would.
func (s *Store) TrySwitch(ctx context.Context, role ID, present []Login) (found engine.Comparison, err error) {
	err = s.withTrial(ctx, role, func(ctx context.Context, c roleConn, trial Login) (err error) {
		if found, err = c.compare(ctx, present, trial); err != nil {
			return err
		}
		if err := s.ReachPoolers(ctx, trial); err != nil {
			return err
		}
		untested, err := s.TestAddresses(ctx, trial, present...)
		found.Notes = slices.Concat(found.Notes, untested, s.UnlistedStandbys(ctx, trial))
		return err
	})
	return found, err
}
