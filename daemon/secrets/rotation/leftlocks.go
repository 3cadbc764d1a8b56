package rotation

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/database"
	"warder/internal/wait"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const leftLockPrefix = "secret-left-lock"

// LeftLock is a login that a lock test may have locked when a deletion or a restore ended its rotation.
type LeftLock struct {
	Secret credential.Handle `json:"secret"`
	Role   database.ID       `json:"role"`
	Login  string            `json:"login"`
	// HasFailed lets a person delete the role, because its server may be gone for good.
	HasFailed bool `json:"failed,omitempty"`
}

func (l LeftLock) key() kv.Key { return kv.K(leftLockPrefix, l.Secret.Namespace.String(), l.Login) }

// leaveLock hands a running test's lock to [Store.RunUnlocks]. The record needs no values.
func (r *Record) leaveLock(tx *kv.Tx) error {
	if !r.MayBeLocked() {
		return nil
	}
	left := LeftLock{Secret: r.Secret, Role: r.role(), Login: r.LockedLogin}
	return kvjson.Put(tx, left.key(), left)
}

// checkNoLeftLock returns an error until Warder has tried to unlock the role's logins.
func checkNoLeftLock(tx *kv.Tx, role database.ID) error {
	all, err := kvjson.List[LeftLock](tx, kv.K(leftLockPrefix, role.Namespace.String()))
	for _, left := range all {
		if left.Role == role && !left.HasFailed {
			return fmt.Errorf("%w: Warder must first unlock the login %q; try again in some seconds", database.ErrInUse, left.Login)
		}
	}
	return err
}

// StuckLocks returns the logins that Warder has failed to unlock.
func (s *Store) StuckLocks(ctx context.Context) ([]LeftLock, error) {
	all, err := kvread.List[LeftLock](ctx, s.DB, kv.K(leftLockPrefix))
	return slices.DeleteFunc(all, func(left LeftLock) bool { return !left.HasFailed }), err
}

// RunUnlocks unlocks the logins of rotations that have ended during a lock test, until ctx ends. Only the leader does so.
func (s *Store) RunUnlocks(ctx context.Context) error {
	backoff := wait.Backoff{First: time.Second, Max: time.Minute}
	for pause := backoff.First; wait.Sleep(ctx, pause) == nil; {
		kvread.AwaitAny(ctx, s.DB, kv.K(leftLockPrefix))
		if err := s.unlockLeft(ctx); err != nil && ctx.Err() == nil {
			s.Logger.Warn("a login stays locked after its rotation has ended; Warder keeps trying to unlock it")
			pause = backoff.Next(pause)
		} else {
			pause = backoff.First
		}
	}
	return nil
}

func (s *Store) unlockLeft(ctx context.Context) error {
	if !s.Leads() {
		return nil
	}
	all, err := kvread.List[LeftLock](ctx, s.DB, kv.K(leftLockPrefix))
	for _, left := range all {
		err = errors.Join(err, s.unlock(ctx, left))
	}
	return err
}

func (s *Store) unlock(ctx context.Context, left LeftLock) error {
	if err := s.Audit(ctx, "UnlockLogin", left.Secret); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	isDue := func() error { return s.DB.Barrier(limited) }
	err := s.Databases.UnlockLogin(limited, database.Login{Role: left.Role, Name: left.Login}, isDue)
	if errors.Is(err, database.ErrNoRole) {
		s.Logger.Warn("a login may stay locked, because its role was deleted while Warder could not unlock it; unlock it by hand")
	} else if err != nil {
		left.HasFailed = true
		return errors.Join(err, s.DB.Update(ctx, func(tx *kv.Tx) error { return kvjson.Put(tx, left.key(), left) }))
	}
	return s.DB.Update(ctx, func(tx *kv.Tx) error {
		tx.Delete(left.key())
		return nil
	})
}
