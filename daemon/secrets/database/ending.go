package database

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/database/engine"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	recordsPerBatch = 100
	// maxCreation is how long a user may be Creating. After that, its node has failed.
	maxCreation = time.Minute
	// retryAfter is the pause between two attempts to end a user.
	retryAfter = 10 * time.Second
	// roundTime bounds one round of work at a database, so that it delays neither a response nor the next revocation for long. A step
	// that has begun may take longer.
	roundTime = 4 * time.Second
)

// Outcome says what became of the users that a request has ended.
type Outcome struct {
	Dropped    int
	Unfinished []User // the leader goes on with them
}

// mustEnd reports whether a user has expired, or has lost its holder, its holder's session, or its role.
func mustEnd(tx *kv.Tx, u User, now time.Time) (bool, error) {
	switch {
	case u.isEnding() || !now.Before(u.Expires):
		return true, nil
	case u.State == Creating:
		return now.Sub(u.Created) > maxCreation, nil
	case u.Role.IsZero():
		return false, nil
	}
	if wasEnded, err := u.Session.wasEnded(tx, u.Holder, now); wasEnded || err != nil {
		return wasEnded, err
	}
	if hasEnded, err := u.hasLostEndpointSession(tx, now); hasEnded || err != nil {
		return hasEnded, err
	}
	holder, err := registry.GetTx(tx, u.Holder)
	if err == nil {
		_, err = roleTx(tx, u.roleID())
	}
	if errors.Is(err, registry.ErrNotFound) || errors.Is(err, ErrNoRole) {
		return true, nil
	}
	return err == nil && (holder.Epoch != u.Epoch || holder.State != registry.Enabled), err
}

// markEnding makes users Ending if isDue still says so, so that no renewal can succeed any more. It returns all that are ending.
func (s *Store) markEnding(ctx context.Context, users []User, isDue func(*kv.Tx, User) (bool, error)) (ending []User, err error) {
	for batch := range slices.Chunk(users, recordsPerBatch) {
		var marked []User
		err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
			marked = nil
			for _, known := range batch {
				var u User
				found, err := kvjson.Find(tx, known.key(), &u)
				if found && !u.isEnding() {
					if found, err = isDue(tx, u); found {
						u.State = Ending
						err = kvjson.Put(tx, u.key(), u)
					}
				}
				if err != nil {
					return err
				} else if found {
					marked = append(marked, u)
				}
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		ending = append(ending, marked...)
	}
	return ending, nil
}

func always(*kv.Tx, User) (bool, error) { return true, nil }

// endNow ends the users of a database that match.
func (s *Store) endNow(ctx context.Context, d Database, matches func(User) bool) (Outcome, error) {
	users, err := kvread.List[User](ctx, s.cfg.DB, d.key(userPrefix))
	if err != nil {
		return Outcome{}, err
	}
	return s.endUsers(ctx, d, slices.DeleteFunc(users, func(u User) bool { return !matches(u) }))
}

func (s *Store) endUsers(ctx context.Context, d Database, users []User) (Outcome, error) {
	users, err := s.markEnding(ctx, users, always)
	if err != nil || len(users) == 0 {
		return Outcome{}, err
	}
	unfinished, err := s.connectAndFinish(ctx, d, users)
	return Outcome{len(users) - len(unfinished), unfinished}, err
}

func (s *Store) connectAndFinish(ctx context.Context, d Database, users []User) (unfinished []User, err error) {
	d.SpareDBName = "postgres" // users and sessions belong to the whole server
	err = s.withSharedConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
		unfinished, err = s.finish(ctx, conn, users)
		return err
	})
	if !errors.Is(err, ErrUnavailable) {
		return unfinished, err
	}
	for i := range users {
		users[i].Failure = err.Error()
	}
	return users, kvwrite.Each(ctx, s.cfg.DB, users, recordsPerBatch, storeProgress)
}

// finish locks and drops users, and returns those that remain. One without a Failure has not had its turn. It locks all before it drops
// any, because a drop can wait for other users' tables.
func (s *Store) finish(ctx context.Context, conn engine.Conn, users []User) (unfinished []User, err error) {
	began := time.Now()
	atServer, cancel := context.WithTimeout(ctx, 5*roundTime) // for a server that has stopped answering
	defer cancel()
	var locked, dropped, failed []User
	for i, u := range users {
		if u.Failure = ""; i > 0 && time.Since(began) > roundTime/2 {
			unfinished = append(unfinished, u)
		} else if err := conn.Lock(atServer, u.Name); err != nil {
			u.State, u.Failure = Ending, engine.OneLine(err)
			failed = append(failed, u)
		} else {
			u.State = Locked
			locked = append(locked, u)
		}
		if i == 0 && len(failed) > 0 { // only the first one waits for a standby that does not answer
			began = time.Now()
		}
	}
	var waiting []User
	for i, u := range locked {
		if i > 0 && time.Since(began) > roundTime {
			waiting = append(waiting, u)
		} else if err := conn.Drop(atServer, u.Name, u.MemberOf); err != nil {
			u.Failure = engine.OneLine(err)
			failed = append(failed, u)
		} else {
			dropped = append(dropped, u)
		}
	}
	return slices.Concat(failed, waiting, unfinished), errors.Join(
		kvwrite.Each(ctx, s.cfg.DB, dropped, recordsPerBatch, deleteUser), kvwrite.Each(ctx, s.cfg.DB, slices.Concat(failed, waiting), recordsPerBatch, storeProgress))
}

// storeProgress stores the state of an ending user. A failure stays until another one replaces it.
func storeProgress(tx *kv.Tx, u User) error {
	var stored User
	found, err := kvjson.Find(tx, u.key(), &stored)
	if failure := cmp.Or(u.Failure, stored.Failure); found && (stored.State != u.State || stored.Failure != failure) {
		stored.State, stored.Failure = u.State, failure
		return kvjson.Put(tx, u.key(), stored)
	}
	return err
}

// Sweep ends the users that have expired, or have lost their holder or role, and tries again those whose end is unfinished. The leader
// calls it every second. Calls must not overlap.
func (s *Store) Sweep(ctx context.Context) error {
	now, due, attempts := s.cfg.Clock(), map[ID][]User{}, map[string]time.Time{}
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error {
		users, err := kvjson.List[User](tx, kv.K(userPrefix))
		for _, u := range users {
			isDue, failure := mustEnd(tx, u, now)
			if last := s.attempts[u.Name]; now.Sub(last).Abs() < retryAfter {
				attempts[u.Name] = last
				continue
			}
			if err == nil {
				err = failure
			}
			if isDue {
				due[u.Database] = append(due[u.Database], u)
			}
		}
		return err
	})
	var mu sync.Mutex // guards err and attempts
	var databases sync.WaitGroup
	for id, users := range due {
		databases.Go(func() {
			unfinished, failure := s.sweepDatabase(ctx, id, users, now)
			mu.Lock()
			defer mu.Unlock()
			err = errors.Join(err, failure)
			for _, u := range unfinished {
				if u.Failure != "" {
					attempts[u.Name] = now
				}
			}
		})
	}
	databases.Wait()
	s.attempts = attempts
	return err
}

// AwaitUser waits until [Store.Sweep] has a user to look at.
func (s *Store) AwaitUser(ctx context.Context) { kvread.AwaitAny(ctx, s.cfg.DB, kv.K(userPrefix)) }

func (s *Store) sweepDatabase(ctx context.Context, id ID, users []User, now time.Time) (unfinished []User, err error) {
	d, err := s.database(ctx, id)
	if err != nil {
		return nil, err
	}
	for _, u := range users {
		if !u.isEnding() {
			if err := s.cfg.AuditEnd(ctx, u); err != nil {
				return nil, err
			}
		}
	}
	if users, err = s.markEnding(ctx, users, func(tx *kv.Tx, u User) (bool, error) { return mustEnd(tx, u, now) }); err != nil || len(users) == 0 {
		return nil, err
	}
	// Users that can still log in go first, and among them those that the server would admit longest. Failed ones must not hold them up.
	rank := func(u User) int {
		return slices.Index([]bool{u.Failure == "" && u.State == Ending, u.State == Ending, u.Failure == "", true}, true)
	}
	slices.SortFunc(users, func(a, b User) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), s.attempts[a.Name].Compare(s.attempts[b.Name]), b.Expires.Compare(a.Expires))
	})
	return s.connectAndFinish(ctx, d, users)
}
