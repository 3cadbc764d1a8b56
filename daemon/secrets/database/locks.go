package database

import (
	"context"

	"warder/daemon/core/storage/kvread"
)

// LockLogin stops a login and ends its sessions, unless isDue returns an error. Unlike [Store.DisableLogin], it keeps the password.
// After an error, the login may be locked.
func (s *Store) LockLogin(ctx context.Context, l Login, isDue func() error) error {
	return s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) error {
		if err := takeOver(ctx, c, l.Name, isDue); err != nil {
			return err
		}
		return serverError(ErrUnavailable, c.Lock(ctx, l.Name))
	})
}

// UnlockLogin undoes [Store.LockLogin], also one that a former leader is still running. It leaves a revoked login alone.
func (s *Store) UnlockLogin(ctx context.Context, l Login, isDue func() error) error {
	return s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) error {
		if err := takeOver(ctx, c, l.Name, isDue); err != nil {
			return err
		}
		known, _, err := kvread.Find[KnownLogin](ctx, s.cfg.DB, KnownLogin{Name: l.Name, Database: c.database.ID}.key())
		if err != nil || known.IsRevoked {
			return err
		}
		return serverError(ErrUnavailable, c.Unlock(ctx, l.Name))
	})
}
