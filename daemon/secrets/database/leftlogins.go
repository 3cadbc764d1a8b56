package database

import (
	"context"
	"errors"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database/engine"
)

// RevokeUnlessUsed disables a login that Warder has made, unless one of its secrets has it. It needs no role.
// If isUsed reports true, the error is [ErrInUse].
// It succeeds if the login is revoked already, or its database is no longer registered.
func (s *Store) RevokeUnlessUsed(ctx context.Context, id ID, name string, isUsed func() (bool, error)) error {
	d, err := s.database(ctx, id)
	if errors.Is(err, ErrNoDatabase) {
		return nil
	}
	k, found, findErr := kvread.Find[KnownLogin](ctx, s.cfg.DB, KnownLogin{Name: name, Database: id}.key())
	if err := errors.Join(err, findErr); err != nil {
		return err
	}
	if !found || k.IsRevoked {
		return nil
	}
	d.SpareDBName = "postgres" // users and sessions belong to the whole server
	ctx, cancel := context.WithTimeout(ctx, 5*roundTime)
	defer cancel()
	return s.withConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
		if err := takeOver(ctx, conn, name, func() error { return s.cfg.DB.Barrier(ctx) }); err != nil {
			return err
		}
		if _, isHeld, err := s.holder(ctx, k); isHeld || err != nil {
			return err
		}
		used, err := isUsed()
		if err != nil {
			return err
		}
		if used {
			return ErrInUse
		}
		if err := s.cfg.AuditLogin(ctx, "RevokeLogin", k); err != nil {
			return err
		}
		if err := conn.DisableLogin(ctx, name); err != nil {
			return serverError(ErrUnavailable, err)
		}
		return s.noteLogin(ctx, id, name, func(k *KnownLogin) { k.Ended, k.IsRevoked = s.cfg.Clock(), true })
	})
}

// EndingStatement returns the SQL with which an administrator ends a login that Warder has not made. It asks no server.
func (s *Store) EndingStatement(ctx context.Context, l Login) string {
	_, d, err := s.role(ctx, l.Role)
	if err != nil {
		return ""
	}
	return engines[d.Engine].EndingStatement(l.Name)
}
