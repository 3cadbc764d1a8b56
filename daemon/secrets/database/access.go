package database

import (
	"context"
	"errors"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/signin/session"
	"warder/keystore/kv"
)

// Session is the sign-in of a person who holds a user. The zero value stands for none.
type Session struct {
	Key  registry.KeyHash `json:"key"`
	Ends time.Time        `json:"ends"`
}

// wasEnded reports whether the person has logged out, or somebody has ended her session. After its expiry, she may sign in again.
// A new sign-in ends the previous session too, but her programs must keep their users.
func (s Session) wasEnded(tx *kv.Tx, holder identity.Principal, now time.Time) (bool, error) {
	if !now.Before(s.Ends) {
		return false, nil
	}
	_, _, err := tx.Get(session.RecordKey(holder, s.Key))
	if !errors.Is(err, kv.ErrNotFound) {
		return false, err
	}
	isSignedIn, err := session.HasLater(tx, holder, s.Ends)
	return !isSignedIn && err == nil, err
}

func (u User) hasLostEndpointSession(tx *kv.Tx, now time.Time) (bool, error) {
	if u.EndpointSession == (registry.KeyHash{}) {
		return false, nil
	}
	return session.HasEnded(tx, u.Holder, u.EndpointSession, now)
}

// EndUnpermitted marks the users whose holders may no longer connect, so that [Store.Sweep] ends them. In doubt, mayConnect must
// report true. The leader calls it every few seconds.
func (s *Store) EndUnpermitted(ctx context.Context, mayConnect func(holder identity.Principal, role ID) bool) error {
	const policyDelay = 5 * time.Second // another node may have learnt of a new permit first
	type use struct {
		holder identity.Principal
		role   ID
	}
	users, err := s.Users(ctx, identity.Name{})
	if err != nil {
		return err
	}
	isPermitted := map[use]bool{}
	var due []User
	for _, u := range users {
		if u.State != Active || u.Role.IsZero() {
			continue
		}
		key := use{u.Holder, u.roleID()}
		if _, isKnown := isPermitted[key]; !isKnown {
			isPermitted[key] = mayConnect(key.holder, key.role)
		}
		if isPermitted[key] || s.cfg.Clock().Sub(u.Created) < policyDelay {
			continue
		}
		if err := s.cfg.AuditEnd(ctx, u); err != nil {
			return err
		}
		due = append(due, u)
	}
	_, err = s.markEnding(ctx, due, always)
	return err
}
