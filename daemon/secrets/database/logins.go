package database

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/secrets/database/engine"
	"warder/internal/dblogin"
)

// Login is one of the two lasting users that alternate in a rotated secret. The store keeps a [KnownLogin] for it.
type Login struct {
	Role           ID
	Name, Password string // Name is the pair's stem with "a" or "b"
}

// Format prints no password.
func (l Login) Format(f fmt.State, _ rune) { _, _ = fmt.Fprintf(f, "login %s", l.Name) }

func (l Login) accountIn(r Role) engine.Account {
	return engine.Account{Name: l.Name, Password: l.Password, Role: r.MemberOf, DBName: r.DBName}
}

func loginPrefixOf(secretName string) string {
	return fmt.Sprintf("%s%.16s_", engine.LoginPrefix, strings.NewReplacer("-", "_", "/", "_").Replace(secretName))
}

// NewPair returns a random stem of at most 31 characters for the names of two logins.
func (s *Store) NewPair(secretName string) string {
	return fmt.Sprintf("%s%.10s_", loginPrefixOf(secretName), strings.ToLower(rand.Text()))
}

// mark identifies this cluster and a random password. The server keeps it where the user cannot change it, and replicates it with the
// login. That tells a login that a failover has lost from one that somebody has locked.
func (s *Store) mark(password string) string { return s.namePrefix + digestOf(password) }

func digestOf(password string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte("mark "+password)))
}

// Destination is what programs need besides a user and its password.
type Destination struct {
	dblogin.Login // without those two
	Engine        engine.Kind
	TLS           engine.TLS // the database's mode
	RoleTLS       engine.TLS // the mode for programs, or "" if they choose
}

// Destination returns where a role's logins connect. It asks no server.
func (s *Store) Destination(ctx context.Context, role ID) (Destination, error) {
	r, d, err := s.role(ctx, role)
	login := dblogin.Login{IsMySQL: d.Engine == engine.MySQL, DBName: r.DBName, Addresses: r.addresses(d)}
	return Destination{login, d.Engine, d.TLS, r.Protection(d).TLS}, err
}

// roleConn is the administrator's session at a role's database.
type roleConn struct {
	engine.Conn
	role     Role
	database Database
}

func (s *Store) withRole(ctx context.Context, id ID, work func(context.Context, roleConn) error) error {
	r, d, err := s.role(ctx, id)
	if err != nil {
		return err
	}
	d.SpareDBName = "postgres" // users and sessions belong to the whole server
	return s.withConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
		atServer, cancel := context.WithTimeout(ctx, 5*roundTime)
		defer cancel()
		return work(atServer, roleConn{conn, r, d})
	})
}

// takeOver takes the lock of a login's pair from whoever holds it in the server, and then calls isDue. So a former leader cannot undo
// its successor's work.
func takeOver(ctx context.Context, conn engine.Conn, login string, isDue func() error) error {
	if err := conn.TakeOver(ctx, login[:len(login)-1]); err != nil {
		return serverError(ErrUnavailable, err)
	}
	return isDue()
}

// EnableLogin creates or unlocks a login, and sets its password, unless isDue returns an error. It can be repeated.
func (s *Store) EnableLogin(ctx context.Context, l Login, isDue func() error) error {
	return s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) error {
		if err := takeOver(ctx, c, l.Name, isDue); err != nil {
			return err
		}
		known, err := s.findLogins(ctx, c.database.ID, l.Name)
		if err != nil {
			return err
		}
		if err := s.noteSettings(ctx, c, known); err != nil { // the next statement resets them
			return err
		}
		if err := c.EnableLogin(ctx, l.Name, l.Password, c.role.MemberOf, s.mark(l.Password)); err != nil {
			return serverError(ErrUnavailable, err)
		}
		return s.noteLogin(ctx, c.database.ID, l.Name, func(k *KnownLogin) {
			k.Mark, k.SeenAt, k.Enabled, k.Ended, k.IsRevoked = s.mark(l.Password), c.History(), s.cfg.Clock(), time.Time{}, false
			k.Copies = nil
		})
	})
}

// DisableLogin locks a login if it exists, voids its password, and ends its sessions. It first checks that this same server accepts
// the logins that must remain. Otherwise it is like [Store.EnableLogin].
func (s *Store) DisableLogin(ctx context.Context, l Login, isDue func() error, remaining ...Login) error {
	return s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) error {
		if err := takeOver(ctx, c, l.Name, isDue); err != nil {
			return err
		}
		for _, active := range remaining {
			err := s.trySuccessor(ctx, c.Server(), c.role.DBName, active, l)
			if err == nil || errors.Is(err, engine.ErrNotAdmitted) { // a host's name can lead to another server by now
				err = s.checkCatalog(ctx, c, active)
			}
			if err != nil && !errors.Is(err, errors.ErrUnsupported) {
				return serverError(ErrUnavailable, fmt.Errorf("the active %v fails at %s, so %s stays: %w", active, c.Server().Address, l.Name, err))
			}
		}
		if err := c.DisableLogin(ctx, l.Name); err != nil {
			return serverError(ErrUnavailable, err)
		}
		for _, active := range remaining { // it needs the last tables, but those must not hold up the revocation
			_ = c.HandOver(ctx, l.Name, active.accountIn(c.role))
		}
		return s.noteLogin(ctx, c.database.ID, l.Name, func(k *KnownLogin) { k.Ended, k.IsRevoked = s.cfg.Clock(), true })
	})
}

// checkCatalog returns [engine.ErrRefused] if a login is missing or locked, or Warder has given it another password.
func (s *Store) checkCatalog(ctx context.Context, conn engine.Conn, l Login) error {
	all, isComplete, err := conn.Logins(ctx, l.Name)
	switch state, exists := all[l.Name]; {
	case err != nil:
		return err
	case !exists && !isComplete:
		return errors.ErrUnsupported
	case !state.CanLogIn, l.Password != "" && state.Mark != "" && state.Mark != s.mark(l.Password):
		return engine.ErrRefused
	}
	return nil
}

// CanLogIn asks the server's catalog about a login, whose password may be empty. The error is [errors.ErrUnsupported] if the server
// does not tell.
func (s *Store) CanLogIn(ctx context.Context, l Login) (can bool, err error) {
	err = s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) error {
		err := s.checkCatalog(ctx, c, l)
		can = err == nil
		if errors.Is(err, engine.ErrRefused) {
			return nil
		} else if errors.Is(err, errors.ErrUnsupported) {
			return err
		}
		return serverError(ErrUnavailable, err)
	})
	return can, err
}

var errAdmitsByName = errors.New(
	"pg_hba.conf must admit all members of the role, and PgBouncer's auth_hba_file all users, and not single names")

// trySuccessor logs in as l. A server that admits a replaced login from this node, but not l, would reject the programs too.
func (s *Store) trySuccessor(ctx context.Context, server engine.Server, dbname string, l Login, replaced ...Login) error {
	err := s.tryLogin(ctx, server, dbname, l.Name, l.Password)
	if errors.Is(err, engine.ErrNotAdmitted) && slices.ContainsFunc(replaced, func(old Login) bool {
		err := s.tryLogin(ctx, server, dbname, old.Name, old.Password)
		return err == nil || errors.Is(err, engine.ErrRefused)
	}) {
		return fmt.Errorf("the server admits the old login, but rejects %s: %w", l.Name, errAdmitsByName)
	}
	return err
}

// TestLogin logs in at the primary server. It returns an error unless the server clearly accepts or refuses the user and password.
// It needs the administrator only if the server admits no such login from this node.
func (s *Store) TestLogin(ctx context.Context, l Login, replaced ...Login) (isAccepted bool, err error) {
	r, d, err := s.role(ctx, l.Role)
	if err != nil {
		return false, err
	}
	slots := s.slotsOf(d.ID)
	if err := slots.takeEmpty(ctx); err != nil {
		return false, err
	}
	err = s.trySuccessor(ctx, d.Server, r.DBName, l, replaced...)
	slots.free()
	if errors.Is(err, engine.ErrRefused) {
		return false, nil
	} else if errors.Is(err, engine.ErrNotAdmitted) {
		return s.CanLogIn(ctx, l)
	}
	return err == nil, serverError(ErrUnavailable, err)
}

// TestAddresses logs in wherever programs may connect. A clear refusal is an error, and each other failure is a warning.
func (s *Store) TestAddresses(ctx context.Context, l Login, replaced ...Login) (warnings []string, refusal error) {
	r, d, err := s.role(ctx, l.Role)
	if err != nil {
		return nil, err
	}
	addresses := slices.Compact(slices.Sorted(slices.Values(slices.Concat(r.addresses(d), d.Standbys))))
	failures := make([]error, len(addresses))
	var tests sync.WaitGroup
	for i, address := range addresses {
		server := d.Server
		server.Address = address
		tests.Go(func() { failures[i] = s.trySuccessor(ctx, server, r.DBName, l, replaced...) })
	}
	tests.Wait()
	for i, err := range failures {
		if errors.Is(err, engine.ErrRefused) || errors.Is(err, engine.ErrNoDatabase) || errors.Is(err, errAdmitsByName) {
			const format = "%s refuses the %v; a standby must first catch up, and a pooler must look users up in the server (%w)"
			refusal = serverError(ErrUnavailable, fmt.Errorf(format, addresses[i], l, err))
		} else if err != nil {
			const format = "Warder cannot test logins at %s, so the first program that switches is the test (%s)"
			warnings = append(warnings, fmt.Sprintf(format, addresses[i], engine.OneLine(err)))
		}
	}
	return warnings, refusal
}

// UnlistedStandbys returns a warning for each address of a role that leads to a standby which its database does not list.
// Warder cannot see or end sessions there, because only listed servers get the administrator's password.
func (s *Store) UnlistedStandbys(ctx context.Context, l Login) (warnings []string) {
	r, d, err := s.role(ctx, l.Role)
	if err != nil {
		return nil
	}
	warning := " is a replica, where Warder sees and ends no session, so it can miss a program that uses the old login there; " +
		"give that program a probe that opens a new connection"
	if d.traits().HasStandbys {
		warning = " is a standby that the database does not list, so Warder can miss a program that uses the old login there; " +
			"add it with warder database put --standby"
	}
	server := d.Server
	server.DBName = r.DBName
	for _, address := range r.Addresses {
		if !d.lists(address) && engines[d.Engine].IsStandby(ctx, server, s.cfg.Network, address, l.Name, l.Password) {
			warnings = append(warnings, address+warning)
		}
	}
	return warnings
}

// HandOver lets a login use what another has created, or returns why it cannot.
func (s *Store) HandOver(ctx context.Context, from, to Login) error {
	return s.withRole(ctx, to.Role, func(ctx context.Context, c roleConn) error {
		return serverError(ErrUnavailable, c.HandOver(ctx, from.Name, to.accountIn(c.role)))
	})
}

// Sessions describes the sessions that a login has at the server and its standbys, or returns "".
func (s *Store) Sessions(ctx context.Context, l Login) (text string, err error) {
	err = s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) error {
		sessions, err := c.Sessions(ctx, l.Name)
		text = engine.Some(sessions)
		return serverError(ErrUnavailable, err)
	})
	return text, err
}

// WatchSessions returns the sessions that a login has during a moment, sorted. It looks many times, because a session can be short.
func (s *Store) WatchSessions(ctx context.Context, l Login) (sessions []string, err error) {
	const maxLooks, maxTime = 50, 100 * time.Millisecond
	err = s.withRole(ctx, l.Role, func(ctx context.Context, c roleConn) (err error) {
		end := time.Now().Add(maxTime)
		for range maxLooks {
			if sessions, err = c.Sessions(ctx, l.Name); err != nil {
				return serverError(ErrUnavailable, err)
			}
			if len(sessions) > 0 || time.Now().After(end) {
				break
			}
		}
		return nil
	})
	slices.Sort(sessions)
	return sessions, err
}
