package database

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/database/engine"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// unknownLifetime is how long a user lasts that the cluster did not know. Its holder replaces it at the next renewal.
const unknownLifetime = 5 * time.Minute

// eachDatabase calls visit for all databases at once.
func (s *Store) eachDatabase(ctx context.Context, visit func(atServer context.Context, d Database) error) error {
	all, err := s.Databases(ctx, identity.Name{})
	atServer, cancel := context.WithTimeout(ctx, 5*roundTime)
	defer cancel()
	failures := make([]error, len(all))
	var databases sync.WaitGroup
	for i, d := range all {
		databases.Go(func() {
			err := visit(atServer, d)
			if !errors.Is(err, ErrNoDatabase) && !errors.Is(err, ErrChanged) && !errors.Is(err, ErrUnavailable) {
				failures[i] = err
			}
		})
	}
	databases.Wait()
	return errors.Join(errors.Join(failures...), err)
}

// AwaitDatabase waits until a database is registered.
func (s *Store) AwaitDatabase(ctx context.Context) {
	kvread.AwaitAny(ctx, s.cfg.DB, kv.K(databasePrefix))
}

// Follow logs in at each database that has standbys, and so notices a failover. The leader calls it often.
func (s *Store) Follow(ctx context.Context) error {
	return s.eachDatabase(ctx, func(atServer context.Context, d Database) error {
		if len(d.Standbys) == 0 {
			return nil
		}
		return s.withConn(atServer, &d, ErrUnavailable, func(engine.Conn) error { return nil })
	})
}

// adopt stores the address and the history of the server that conn has reached.
func (s *Store) adopt(ctx context.Context, conn engine.Conn, d Database) (Database, error) {
	if d.History != (engine.History{}) { // the server may lack the last changes, and so have users again that were ended
		if _, err := s.compareUsers(ctx, conn, d, 0); err != nil {
			return d, err
		}
		_, _ = s.checkLogins(ctx, conn, d, map[string]string{}) // one login must not hold up a failover; the next check tries again
	}
	server := conn.Server()
	stored, err := s.change(ctx, d, func(d *Database) {
		d.History = conn.History()
		if d.Address != server.Address {
			d.Address, d.Standbys, d.FailedOver, d.Failure, d.Rivals = server.Address, server.Standbys, s.cfg.Clock(), "", nil
		}
	})
	switch {
	case errors.Is(err, ErrChanged) && stored.Address == server.Address && stored.Admin == d.Admin: // another request was faster
		return stored, nil
	case err == nil && d.Address != server.Address:
		return stored, s.cfg.AuditFailover(ctx, stored)
	}
	return stored, err
}

// Check logs in at each database, finishes an interrupted rotation, and compares the server's users with the records. It stores what
// has failed in the database's record. The leader calls it regularly.
func (s *Store) Check(ctx context.Context) error {
	return s.eachDatabase(ctx, func(atServer context.Context, d Database) error {
		var rivals, lacking []string
		var failure string
		openLogins := d.OpenLogins
		err := s.withConn(atServer, &d, ErrUnavailable, func(conn engine.Conn) (err error) {
			if rivals, lacking, err = s.checkDatabase(atServer, conn, d); err != nil {
				return err
			}
			openLogins, err = s.findOpenLogins(atServer, conn, d)
			return err
		})
		if errors.Is(err, ErrUnavailable) {
			failure = err.Error()
		} else if err != nil {
			return err
		}
		_, err = s.change(ctx, d, func(d *Database) {
			d.Failure, d.Rivals, d.Lacking = failure, rivals, lacking[:min(len(lacking), 10)]
			d.OpenLogins = openLogins
		})
		return err
	})
}

// checkDatabase returns the values for [Upkeep].
func (s *Store) checkDatabase(ctx context.Context, conn engine.Conn, d Database) (rivals, lacking []string, err error) {
	roleOfUser, err := s.compareUsers(ctx, conn, d, unknownLifetime)
	if err == nil && (d.NextPassword != "" || !slices.Contains(d.passwords(), conn.Password())) { // a failover can undo a rotation
		_, err = s.rotate(ctx, conn, d, onlyIf(d.NextPassword == "", d.Password))
	}
	if err != nil {
		return nil, nil, err
	}
	for _, rival := range conn.Rivals(ctx) {
		rivals = append(rivals, rival.Server().Address)
		s.lockEndedUsers(ctx, rival)
	}
	ofLogins, err := s.checkLogins(ctx, conn, d, roleOfUser)
	if err != nil {
		return nil, nil, err
	}
	ofSettings, err := s.checkSettings(ctx, conn, d.ID) // Reconcile resets them
	if err != nil {
		return nil, nil, err
	}
	lacking, err = conn.Reconcile(ctx, roleOfUser)
	return rivals, slices.Concat(lacking, ofLogins, ofSettings), serverError(ErrUnavailable, err)
}

// lockEndedUsers locks the users that were ended while a former primary was stopped. It no longer replays such changes. After a failure,
// the next check tries again.
func (s *Store) lockEndedUsers(ctx context.Context, rival engine.Conn) {
	present, err := rival.Users(ctx, s.namePrefix)
	if err != nil || s.cfg.DB.Barrier(ctx) != nil {
		return
	}
	records, err := s.Users(ctx, identity.Name{})
	if err != nil {
		return
	}
	for _, u := range records {
		delete(present, u.Name)
	}
	for name := range present {
		_ = rival.Lock(ctx, name)
	}
}

// compareUsers ends the users that the server lacks, repeats the renewals that it lacks, and records its unknown users with a lifetime.
// It returns the role of each active user. It reads the server's users before and after the records, so that it mistakes no user that is
// just being created or dropped.
func (s *Store) compareUsers(ctx context.Context, conn engine.Conn, d Database, lifetime time.Duration) (map[string]string, error) {
	before, err := conn.Users(ctx, s.namePrefix)
	if err != nil {
		return nil, serverError(ErrUnavailable, err)
	}
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return nil, err
	}
	records, err := s.Users(ctx, identity.Name{}) // of all databases, because two addresses can lead to one server
	if err != nil {
		return nil, err
	}
	after, err := conn.Users(ctx, s.namePrefix)
	if err != nil {
		return nil, serverError(ErrUnavailable, err)
	}
	var missing []User
	roleOfUser := map[string]string{}
	for _, u := range records {
		delete(before, u.Name)
		switch until, isPresent := after[u.Name]; {
		case u.Database != d.ID || u.State != Active:
		case !isPresent:
			missing = append(missing, u)
		case !u.Role.IsZero():
			roleOfUser[u.Name] = u.MemberOf
			if u.Expires.Sub(until) > time.Second {
				_ = conn.Extend(ctx, u.Name, u.Expires) // one user must not hold up a failover; the next check tries again
			}
		}
	}
	// If the address has changed meanwhile, the records are about another server.
	if _, err := s.markEnding(ctx, missing, func(tx *kv.Tx, _ User) (bool, error) { return isAt(tx, d) }); err != nil {
		return nil, err
	}
	var unknown []User
	now := s.cfg.Clock()
	for name := range before {
		if _, isPresent := after[name]; isPresent {
			unknown = append(unknown, User{Name: name, Database: d.ID, State: Active, Created: now, Expires: now.Add(lifetime)})
		}
	}
	return roleOfUser, kvwrite.Each(ctx, s.cfg.DB, unknown, recordsPerBatch, func(tx *kv.Tx, u User) error {
		if _, err := databaseTx(tx, d.ID); err != nil {
			return err
		}
		return kvjson.Put(tx, u.key(), u)
	})
}

// isAt reports whether a database still has the address that d has.
func isAt(tx *kv.Tx, d Database) (bool, error) {
	stored, err := databaseTx(tx, d.ID)
	return err == nil && stored.Address == d.Address, err
}
