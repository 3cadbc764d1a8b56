package database

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/identity"
	"warder/daemon/core/authorization/identity/registry"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/core/storage/kvwrite"
	"warder/daemon/secrets/database/engine"
	"warder/internal/dbrole"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// Role says which rights users get, and for how long.
type Role struct {
	ID
	Database identity.Name `json:"database"`
	MemberOf string        `json:"member_of"` // the role in the server
	DBName   string        `json:"dbname"`    // that users connect to
	TTL      time.Duration `json:"ttl"`       // from a user's creation or renewal
	MaxTTL   time.Duration `json:"max_ttl"`   // from its creation
	MaxUsers uint32        `json:"max_users"` // of each identity
	// Addresses are those that users connect to, in place of the primary server's.
	Addresses []string `json:"addresses,omitempty"`
	// TLS is the mode that users are told, or [InheritTLS], or [UnsetTLS]. Empty means unset, but see [Store.PutRole].
	TLS engine.TLS `json:"tls,omitempty"`
	// AllowsLogin accepts a MemberOf that can log in.
	AllowsLogin bool `json:"allows_login,omitempty"`
}

func (r Role) addresses(d Database) []string {
	if len(r.Addresses) > 0 {
		return r.Addresses
	}
	return []string{d.Address}
}

func (r Role) database() ID { return ID{r.Namespace, r.Database} }

// renewBelow is the remaining time at which a user is extended or replaced.
func (r Role) renewBelow() time.Duration { return r.TTL * 3 / 4 }

// SurvivesOutage returns the time that a user always has left, if its holder renews it as its [Lease] asks.
func (r Role) SurvivesOutage() time.Duration { return r.TTL * 2 / 3 }

func roleTx(tx *kv.Tx, id ID) (Role, error) {
	return kvread.Require[Role](tx, id.key(rolePrefix), fmt.Errorf("%w: %s", ErrNoRole, id))
}

func (s *Store) role(ctx context.Context, id ID) (r Role, d Database, err error) {
	d, err = kvwrite.View(ctx, s.cfg.DB, func(tx *kv.Tx) (Database, error) {
		if r, err = roleTx(tx, id); err != nil {
			return Database{}, err
		}
		return databaseTx(tx, r.database())
	})
	return r, d, err
}

// Roles returns the roles of a namespace.
func (s *Store) Roles(ctx context.Context, namespace identity.Name) ([]Role, error) {
	return kvread.List[Role](ctx, s.cfg.DB, below(rolePrefix, namespace))
}

// PutRole stores a role, if a user of it can be created and dropped. Zero fields get their defaults. by is the holder of that user.
// An empty TLS keeps a stored role's. A rehearsal creates no user.
func (s *Store) PutRole(ctx context.Context, r Role, by registry.Identity) (_ Role, warnings []string, err error) {
	d, err := s.database(ctx, r.database())
	if err != nil {
		return r, nil, err
	}
	r.TTL, r.MaxTTL = dbrole.Lifetimes(r.TTL, r.MaxTTL)
	r.MaxUsers, r.DBName = cmp.Or(r.MaxUsers, dbrole.MaxUsers), cmp.Or(r.DBName, d.DBName)
	if r.TTL > r.MaxTTL {
		return r, nil, fmt.Errorf("%w: ttl is longer than max_ttl", ErrSettings)
	}
	if r.Addresses, err = withPorts(d.Engine, r.Addresses); err != nil {
		return r, nil, err
	}
	stored, _, err := s.role(ctx, r.ID)
	if err != nil && !errors.Is(err, ErrNoRole) {
		return r, nil, err
	}
	if r.TLS, err = chooseTLS(r, stored, d); err != nil {
		return r, nil, err
	}
	if kvwrite.Rehearsal(ctx) == nil {
		err = s.withConn(ctx, &d, ErrSettings, func(conn engine.Conn) error {
			warnings, err = s.tryRole(ctx, conn, d, r, by)
			return err
		})
	}
	if err != nil {
		return r, nil, err
	}
	if err := s.checkOpenLogins(ctx, d, r, stored); err != nil { // last, because --allow-login mends nothing else
		return r, nil, err
	}
	warnings = append(warnings, s.hostListWarnings(ctx, r)...)
	return r, warnings, kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
		roles, err := kvjson.List[Role](tx, below(rolePrefix, r.Namespace))
		switch at := slices.IndexFunc(roles, func(other Role) bool { return other.ID == r.ID }); {
		case err != nil:
			return err
		case at < 0 && len(roles) >= maxRoles:
			return ErrTooMany
		case at >= 0 && roles[at].Database != r.Database:
			return fmt.Errorf("%w: the role belongs to the database %s; delete it first, or choose another name", ErrSettings, roles[at].database())
		case at >= 0 && roles[at].MemberOf != r.MemberOf:
			if err := s.cfg.CheckUnused(tx, r.ID); err != nil {
				return err
			}
		}
		if _, err := databaseTx(tx, r.database()); err != nil {
			return err
		}
		return kvjson.Put(tx, r.key(rolePrefix), r)
	})
}

// hostListWarnings warns before a role that rotated secrets use gets a second address.
func (s *Store) hostListWarnings(ctx context.Context, next Role) []string {
	stored, _, _ := s.role(ctx, next.ID) // a new role is no source
	if len(next.Addresses) <= 1 || len(stored.Addresses) > 1 {
		return nil
	}
	err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error { return s.cfg.CheckUnused(tx, next.ID) })
	if !errors.Is(err, ErrInUse) {
		return nil
	}
	return []string{"the next rotation of this role's secrets writes a list of hosts into their URLs, which Node's pg and some " +
		"other drivers reject; warder diagnose names the fields"}
}

// tryRole takes a user through its whole life, so that missing rights show now, and not when a program needs a user or must lose it.
func (s *Store) tryRole(ctx context.Context, conn engine.Conn, d Database, r Role, by registry.Identity) (warnings []string, err error) {
	u, password := s.newUser(r, by, s.userName(d.Engine, by.Principal)), rand.Text()
	if err := s.storeNew(ctx, u, kv.NoUpperLimit); err != nil {
		return nil, err
	}
	warnings, failure := conn.CreateTrialUser(ctx, u.Name, password, r.MemberOf, u.Expires)
	if failure == nil {
		err := s.tryLogin(ctx, d.Server, r.DBName, u.Name, password)
		if errors.Is(err, engine.ErrRefused) || errors.Is(err, engine.ErrNoDatabase) {
			failure = err
		} else if err != nil { // pg_hba.conf may admit only the programs' machines
			warnings = append(warnings, "this node could not log in with a new user, so check that your programs can: "+engine.OneLine(err))
		}
	}
	if failure == nil {
		var untested []string
		untested, failure = s.tryTLS(ctx, d, r, u.Name, password)
		warnings = append(warnings, untested...)
	}
	unfinished, err := s.finish(ctx, conn, []User{u})
	if failure == nil && len(unfinished) > 0 {
		failure = fmt.Errorf("a new user could not be ended: %s", unfinished[0].Failure)
	}
	if failure != nil {
		return warnings, serverError(ErrSettings, failure)
	}
	return warnings, err
}

// DeleteRole deletes a role, and ends its users.
func (s *Store) DeleteRole(ctx context.Context, id ID) (Outcome, error) {
	r, d, err := s.role(ctx, id)
	if err == nil {
		err = s.cfg.DB.Update(ctx, func(tx *kv.Tx) error {
			if _, err := roleTx(tx, id); err != nil {
				return err
			}
			tx.Delete(id.key(rolePrefix))
			return s.cfg.CheckUnused(tx, id)
		})
	}
	if err != nil {
		return Outcome{}, err
	}
	return s.endNow(ctx, d, func(u User) bool { return u.Role == r.Name })
}

// RoleIn returns a role as a transaction sees it.
func RoleIn(tx *kv.Tx, namespace, name identity.Name) (Role, error) {
	return roleTx(tx, ID{namespace, name})
}

// ServerIn returns the server of a database as a transaction sees it.
func ServerIn(tx *kv.Tx, namespace, name identity.Name) (engine.Server, error) {
	d, err := databaseTx(tx, ID{namespace, name})
	return d.Server, err
}
