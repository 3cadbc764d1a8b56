package database

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database/engine"
	"warder/internal/version"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// State says how far a user is in its life.
type State string

// The states of a user, in their order.
const (
	Creating State = "creating" // nobody has got the password yet
	Active   State = "active"
	Ending   State = "ending" // it may still log in, or have sessions
	Locked   State = "locked" // only the drop remains
)

// User is a user in a server. The cluster never stores its password.
type User struct {
	Name     string `json:"name"`
	Database ID     `json:"database"`
	// Role and Holder are zero for a user that [Store.Check] has found in the server.
	Role     identity.Name      `json:"role,omitzero"`
	Holder   identity.Principal `json:"holder,omitzero"`
	Epoch    uint64             `json:"epoch,omitempty"` // of the holder
	MemberOf string             `json:"member_of,omitempty"`
	DBName   string             `json:"dbname,omitempty"`
	Address  string             `json:"address,omitempty"` // that the holder has got; several have commas between them
	State    State              `json:"state"`
	Created  time.Time          `json:"created"`
	Expires  time.Time          `json:"expires"`
	Failure  string             `json:"failure,omitempty"` // of the last attempt to end it
	Session  Session            `json:"session,omitzero"`  // in which a person has got or last renewed it
	// EndpointSession is the key of the session with which the user ends. It is zero unless the holder has got the user at an endpoint.
	EndpointSession registry.KeyHash `json:"endpoint_session,omitzero"`
	// SignIn is how the holder had signed in when it got the user.
	SignIn identity.SignInSource `json:"sign_in,omitzero"`
	Origin
}

func (u User) key() kv.Key {
	return kv.K(userPrefix, u.Database.Namespace.String(), u.Database.Name.String(), u.Name)
}

func (u User) countKey() kv.Key {
	return kv.K(countPrefix, u.Database.Namespace.String(), u.Role.String(), u.Holder.String())
}

func (u User) roleID() ID { return ID{u.Database.Namespace, u.Role} }

func (u User) isEnding() bool { return u.State == Ending || u.State == Locked }

// Holder is the identity that gets or renews a user.
type Holder struct {
	registry.Identity
	NotAfter time.Time // the latest expiry of the user; zero if only the role limits it
	Session  Session
	SignIn   identity.SignInSource
	// EndpointSession is as in [User].
	EndpointSession registry.KeyHash
}

// limit returns the earlier of an expiry and the holder's latest one.
func (h Holder) limit(expires time.Time) time.Time {
	if !h.NotAfter.IsZero() && expires.After(h.NotAfter) {
		return h.NotAfter
	}
	return expires
}

// Lease tells a holder how long its user lasts.
type Lease struct {
	Created     time.Time
	ExpiresIn   time.Duration
	RenewWithin time.Duration
	Replace     bool     // the user cannot be extended far enough, or has another address
	Addresses   []string // where the user connects now; empty if only the next user should go to another address
	OnlyMoved   bool     // a holder that takes Addresses can ignore Replace
}

// NewUser is what a holder needs to use a new user.
type NewUser struct {
	Engine           engine.Kind
	Password, DBName string
	Protection
	Lease
}

// failoverNotice is the longest pause between two renewals at a database with standbys. A holder learns of a failover only by renewing.
const failoverNotice = 10 * time.Second

func (s *Store) lease(r Role, d Database, u User) Lease {
	lease := Lease{
		Created: u.Created, ExpiresIn: u.Expires.Sub(s.cfg.Clock()), RenewWithin: r.renewBelow() - r.SurvivesOutage(), Addresses: r.addresses(d),
	}
	if len(d.Standbys) > 0 {
		lease.RenewWithin = min(lease.RenewWithin, failoverNotice)
	}
	return lease
}

// Users returns the users of a namespace, or for the zero name those of all.
func (s *Store) Users(ctx context.Context, namespace identity.Name) ([]User, error) {
	return kvread.List[User](ctx, s.cfg.DB, below(userPrefix, namespace))
}

// NewUserName returns a name for [Store.CreateUser].
func (s *Store) NewUserName(ctx context.Context, role ID, holder identity.Principal) string {
	_, d, _ := s.role(ctx, role) // CreateUser reports the error, once the caller is authorized
	return s.userName(d.Engine, holder)
}

func (s *Store) userName(kind engine.Kind, holder identity.Principal) string {
	format := engines[kind].Traits().UserName
	return fmt.Sprintf(format, s.namePrefix, strings.ReplaceAll(holder.Name.String(), "-", "_"), strings.ToLower(rand.Text()))
}

func (s *Store) newUser(r Role, holder registry.Identity, name string) User {
	now := s.cfg.Clock()
	return User{
		Name: name, Database: r.database(), Role: r.Name, Holder: holder.Principal, Epoch: holder.Epoch, MemberOf: r.MemberOf, DBName: r.DBName,
		State: Creating, Created: now, Expires: now.Add(r.TTL),
	}
}

func (s *Store) storeNew(ctx context.Context, u User, limit int64) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		if _, err := databaseTx(tx, u.Database); err != nil {
			return err
		}
		if u.EndpointSession != (registry.KeyHash{}) {
			if err := upgrade.Require(tx, version.Release0100, "a database user at warder agent vault"); err != nil {
				return err
			}
		}
		tx.Add(u.countKey(), 1, limit)
		return kvjson.Put(tx, u.key(), u)
	})
}

func deleteUser(tx *kv.Tx, u User) error {
	found, err := kvjson.Find(tx, u.key(), &u)
	if found {
		if tx.Delete(u.key()); !u.Role.IsZero() {
			tx.Add(u.countKey(), -1, kv.NoLowerLimit)
		}
	}
	return err
}

// CreateUser creates a user of a role.
func (s *Store) CreateUser(ctx context.Context, role ID, holder Holder, name string, origin Origin) (login NewUser, err error) {
	r, d, err := s.role(ctx, role)
	if err != nil {
		return login, err
	}
	err = s.withSharedConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
		u, password := s.newUser(r, holder.Identity, name), rand.Text()
		u.Expires, u.Session, u.SignIn = holder.limit(u.Expires), holder.Session, holder.SignIn
		u.Address, u.Origin, u.EndpointSession = strings.Join(r.addresses(d), ","), origin, holder.EndpointSession
		if err := s.admit(ctx, conn, u, int(r.MaxUsers)); err != nil {
			return err
		}
		_, err := conn.CreateUser(ctx, name, password, r.MemberOf, u.Expires) // Check reports the warnings
		err = serverError(ErrUnavailable, err)
		if err == nil {
			err = s.changeUser(ctx, d, u, func(u *User) { u.State = Active })
		}
		if errors.Is(err, ErrNoUser) { // another attempt shows whether the caller may still have a user
			err = fmt.Errorf("%w: the user was ended during its creation", ErrUnavailable)
		}
		if err != nil {
			_, _ = s.finish(ctx, conn, []User{u}) // otherwise the leader does it
			return err
		}
		login = NewUser{d.Engine, password, r.DBName, r.Protection(d), s.lease(r, d, u)}
		return nil
	})
	return login, err
}

// changeUser modifies a user's record after a change at d's address. It returns ErrNoUser if the user must end.
func (s *Store) changeUser(ctx context.Context, d Database, u User, modify func(*User)) error {
	return s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
		isCurrent, err := isAt(tx, d)
		if err != nil {
			return err
		}
		if !isCurrent {
			return ErrChanged
		}
		u, err := kvread.Require[User](tx, u.key(), ErrNoUser)
		if err != nil {
			return err
		}
		modified := u
		modify(&modified)
		for _, version := range []User{u, modified} {
			isDue, err := mustEnd(tx, version, s.cfg.Clock())
			if err != nil {
				return err
			}
			if isDue {
				return ErrNoUser
			}
		}
		return kvjson.Put(tx, u.key(), modified)
	})
}

// findOwn returns a holder's active user with its role and its database, or [ErrNoUser].
func (s *Store) findOwn(ctx context.Context, role ID, holder Holder, name string) (r Role, d Database, u User, err error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil { // another node may just have created the user
		return r, d, u, err
	}
	if r, d, err = s.role(ctx, role); err != nil {
		return r, d, u, err
	}
	err = s.cfg.DB.View(ctx, func(tx *kv.Tx) (err error) {
		if u, err = kvread.Require[User](tx, User{Database: d.ID, Name: name}.key(), ErrNoUser); err != nil {
			return err
		}
		now := s.cfg.Clock()
		isOwn := u.Role == r.Name && u.Holder == holder.Principal && u.Epoch == holder.Epoch
		if !isOwn || u.State != Active || !now.Before(u.Expires) {
			return ErrNoUser
		}
		hasEnded, err := u.hasLostEndpointSession(tx, now)
		if hasEnded {
			return ErrNoUser
		}
		return err
	})
	return r, d, u, err
}

// LookUp returns the lease of a holder's user.
func (s *Store) LookUp(ctx context.Context, role ID, holder Holder, name string) (Lease, error) {
	r, d, u, err := s.findOwn(ctx, role, holder, name)
	if err != nil {
		return Lease{}, err
	}
	return s.lease(r, d, u), nil
}

// Renew extends a holder's user to ttl from now, within the role's limits. If ttl is 0, it extends the user only when that is due.
func (s *Store) Renew(ctx context.Context, role ID, holder Holder, name string, ttl time.Duration) (Lease, error) {
	r, d, u, err := s.findOwn(ctx, role, holder, name)
	if err != nil {
		return Lease{}, err
	}
	now := s.cfg.Clock()
	if !u.Session.Ends.IsZero() && u.Session.Key != holder.Session.Key { // she has signed in again
		if err := s.changeUser(ctx, d, u, func(u *User) { u.Session = holder.Session }); err != nil {
			return Lease{}, err
		}
	}
	isOutdated := u.MemberOf != r.MemberOf || u.DBName != r.DBName
	if ttl == 0 && u.Expires.Sub(now) < r.renewBelow() {
		ttl = r.TTL
	}
	if until := holder.limit(now.Add(min(ttl, r.TTL, u.Created.Add(r.MaxTTL).Sub(now)))); until.After(u.Expires) && !isOutdated {
		// The server goes first. If the record then stays behind, the user ends at its old time, which is all that the holder was promised.
		err := s.withSharedConn(ctx, &d, ErrUnavailable, func(conn engine.Conn) error {
			err := conn.Extend(ctx, name, until)
			if errors.Is(err, engine.ErrNoUser) {
				return ErrNoUser
			}
			return serverError(ErrUnavailable, err)
		})
		if err == nil {
			err = s.changeUser(ctx, d, u, func(u *User) { u.Expires = until })
		}
		if u.Expires = until; err != nil {
			return Lease{}, err
		}
	}
	lease := s.lease(r, d, u)
	lease.Replace = isOutdated || u.Expires.Before(holder.limit(now.Add(r.renewBelow()))) // no new user would outlast the session
	switch {
	case u.Address == strings.Join(lease.Addresses, ","):
	case len(r.Addresses) > 0: // an operator has changed the role, and the former address still works
		lease.Replace, lease.Addresses = true, nil
	default:
		lease.Replace, lease.OnlyMoved = true, !lease.Replace
	}
	return lease, nil
}

// Revoke ends the users of a role that match.
func (s *Store) Revoke(ctx context.Context, role ID, matches func(User) bool) (Outcome, error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return Outcome{}, err
	}
	r, d, err := s.role(ctx, role)
	if err != nil {
		return Outcome{}, err
	}
	return s.endNow(ctx, d, func(u User) bool { return u.Role == r.Name && matches(u) })
}

// Release ends one user of a role, unless it has gone. The error is [ErrNoUser] if the user is another holder's or role's,
// or was never this cluster's.
func (s *Store) Release(ctx context.Context, role ID, holder identity.Principal, name string) (Outcome, error) {
	if err := s.cfg.DB.Barrier(ctx); err != nil {
		return Outcome{}, err
	}
	r, d, err := s.role(ctx, role)
	if err != nil {
		return Outcome{}, err
	}
	u, exists, err := kvread.Find[User](ctx, s.cfg.DB, User{Database: d.ID, Name: name}.key())
	if hasGone := !exists && strings.HasPrefix(name, s.namePrefix); err != nil || hasGone {
		return Outcome{}, err
	}
	if u.Role != r.Name || u.Holder != holder { // a success would say that the user has ended
		return Outcome{}, ErrNoUser
	}
	return s.endUsers(ctx, d, []User{u})
}

// CheckHolder returns [registry.ErrNotFound] unless an identity exists.
func (s *Store) CheckHolder(ctx context.Context, holder identity.Principal) error {
	_, err := kvread.View(ctx, s.cfg.DB, func(tx *kv.Tx) (registry.Identity, error) { return registry.GetTx(tx, holder) })
	return err
}
