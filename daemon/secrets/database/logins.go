package database

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"warder/daemon/secrets/database/engine"
	"warder/internal/dblogin"
)

// Login is one of the two lasting users that alternate in a rotated secret. The store keeps no record of it.
type Login struct {
	Role                 ID
	Pair, Name, Password string // Name is Pair+"a" or Pair+"b"
}

// Format prints no password.
func (l Login) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "login %s", l.Name) }

// NewPair returns a random [Login.Pair] of at most 31 characters. No cluster's short-lived users have its prefix.
func (s *Store) NewPair(secretName string) string {
	return fmt.Sprintf("wr_%.16s_%.10s_", strings.NewReplacer("-", "_", "/", "_").Replace(secretName), strings.ToLower(rand.Text()))
}

// LoginFields returns the fields that programs get. It asks no server.
func (s *Store) LoginFields(ctx context.Context, l Login) (map[string]string, error) {
	r, d, err := s.role(ctx, l.Role)
	if err != nil {
		return nil, err
	}
	return d.traits().Fields(dblogin.Login{User: l.Name, Password: l.Password, DBName: r.DBName, Addresses: r.addresses(d)}), nil
}

// EnableLogin creates or unlocks a login, and sets its password. It can be repeated. It first takes the pair's lock in the server from
// whoever holds it, and then stops if isDue returns an error. So a former leader cannot undo its successor's work.
func (s *Store) EnableLogin(ctx context.Context, l Login, isDue func() error) error {
	return s.changeLogin(ctx, l, isDue, func(ctx context.Context, conn engine.Conn, r Role) error {
		return conn.EnableLogin(ctx, l.Name, l.Password, r.MemberOf)
	})
}

// DisableLogin locks a login if it exists, voids its password, and ends its sessions. Otherwise it is like [Store.EnableLogin].
func (s *Store) DisableLogin(ctx context.Context, l Login, isDue func() error) error {
	return s.changeLogin(ctx, l, isDue, func(ctx context.Context, conn engine.Conn, _ Role) error { return conn.DisableLogin(ctx, l.Name) })
}

type roleWork func(context.Context, engine.Conn, Role) error

func (s *Store) changeLogin(ctx context.Context, l Login, isDue func() error, change roleWork) error {
	return s.withRole(ctx, l.Role, func(ctx context.Context, conn engine.Conn, r Role) error {
		if err := conn.TakeOver(ctx, l.Pair); err != nil {
			return serverError(ErrUnavailable, err)
		}
		if err := isDue(); err != nil {
			return err
		}
		return serverError(ErrUnavailable, change(ctx, conn, r))
	})
}

func (s *Store) withRole(ctx context.Context, id ID, work roleWork) error {
	r, d, err := s.role(ctx, id)
	if err != nil {
		return err
	}
	d.SpareDBName = "postgres" // users and sessions belong to the whole server
	return s.withConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
		atServer, cancel := context.WithTimeout(ctx, 5*roundTime)
		defer cancel()
		return work(atServer, conn, r)
	})
}

// TestLogin logs in, without the administrator. It returns an error unless the server clearly accepts or refuses the user and password.
func (s *Store) TestLogin(ctx context.Context, l Login) (isAccepted bool, err error) {
	r, d, err := s.role(ctx, l.Role)
	if err != nil {
		return false, err
	}
	release, err := s.takeSlot(ctx, d.ID)
	if err != nil {
		return false, err
	}
	defer release()
	err = s.tryLogin(ctx, d.Server, r.DBName, l.Name, l.Password)
	if errors.Is(err, engine.ErrRefused) {
		return false, nil
	}
	return err == nil, serverError(ErrUnavailable, err)
}

// HasSessions reports whether a login has a session at the server or a standby.
func (s *Store) HasSessions(ctx context.Context, l Login) (found bool, err error) {
	err = s.withRole(ctx, l.Role, func(ctx context.Context, conn engine.Conn, _ Role) error {
		found, err = conn.HasSessions(ctx, l.Name)
		return serverError(ErrUnavailable, err)
	})
	return found, err
}

// CanLogIn reports whether a login exists and is enabled. The error is [errors.ErrUnsupported] if the server does not tell.
func (s *Store) CanLogIn(ctx context.Context, l Login) (can bool, answer error) {
	err := s.withRole(ctx, l.Role, func(ctx context.Context, conn engine.Conn, _ Role) error {
		can, answer = conn.CanLogIn(ctx, l.Name)
		if errors.Is(answer, errors.ErrUnsupported) {
			return nil
		}
		return serverError(ErrUnavailable, answer)
	})
	if err != nil {
		return false, err
	}
	return can, answer
}
