package database

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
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
	// IsChecked means that the trial of [Store.PutRole] has left no doubt, so the nodes can reach Addresses.
	IsChecked bool `json:"checked,omitempty"`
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

// PutRole stores a role, if a user of it can be created, log in and be dropped. Zero fields get their defaults. by is the holder of that
// user. An empty TLS keeps a stored role's. A rehearsal creates no user, and only connects to the addresses.
// acceptsDoubts is no_check of warder.v1.PutDatabaseRoleRequest.
func (s *Store) PutRole(ctx context.Context, r Role, by registry.Identity, acceptsDoubts bool) (Role, error) {
	d, err := s.database(ctx, r.database())
	if err != nil {
		return r, err
	}
	r.TTL, r.MaxTTL = dbrole.Lifetimes(r.TTL, r.MaxTTL)
	r.MaxUsers, r.DBName = cmp.Or(r.MaxUsers, dbrole.MaxUsers), cmp.Or(r.DBName, d.DBName)
	if r.TTL > r.MaxTTL {
		return r, fmt.Errorf("%w: ttl is longer than max_ttl", ErrSettings)
	}
	if r.Addresses, err = withPorts(d.Engine, r.Addresses); err != nil {
		return r, err
	}
	stored, _, err := s.role(ctx, r.ID)
	if err != nil && !errors.Is(err, ErrNoRole) {
		return r, err
	}
	if r.TLS, err = chooseTLS(r, stored, d); err != nil {
		return r, err
	}
	var doubts []string
	if kvwrite.Rehearsal(ctx) == nil {
		err = s.withConn(ctx, &d, ErrSettings, func(conn engine.Conn) error {
			doubts, err = s.tryRole(ctx, conn, d, r, by, acceptsDoubts)
			return err
		})
	} else if !acceptsDoubts && !stored.excuses(r) {
		doubts = s.findClosedPorts(ctx, d, r)
	}
	if err != nil {
		return r, err
	}
	if !acceptsDoubts {
		if err := s.refuseDoubts(ctx, r, stored, doubts); err != nil {
			return r, err
		}
		r.IsChecked = len(doubts) == 0
	}
	if err := s.checkOpenLogins(ctx, d, r, stored); err != nil { // last, because --allow-login mends nothing else
		return r, err
	}
	return r, kvwrite.Update(ctx, s.cfg.DB, func(tx *kv.Tx) error {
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

var errDoubts = problem.Public(problem.InvalidArgument, "nothing was stored, because programs could fail with the role",
	problem.Hint("correct that; if it does not concern your programs, add --no-check (in a file, no_check: true)"))

// excuses reports whether a stored role lets the next one keep its doubts, so that its other settings can change.
func (r Role) excuses(next Role) bool {
	return !r.IsChecked && r.MemberOf == next.MemberOf && slices.Equal(r.Addresses, next.Addresses)
}

// findClosedPorts returns a doubt for each address of a role that accepts no connection. It needs no user.
func (s *Store) findClosedPorts(ctx context.Context, d Database, r Role) []string {
	addresses := slices.DeleteFunc(slices.Clone(r.Addresses), func(address string) bool { return address == d.Address })
	if len(addresses) == 0 || kvwrite.LeavesOut(ctx, "whether the role's addresses accept connections") {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, roundTime)
	defer cancel()
	dialer := s.cfg.Network.Dialer(cmp.Or(r.Protection(d).TLS, d.TLS))
	doubts := make([]string, len(addresses))
	var dials sync.WaitGroup
	for i, address := range addresses {
		dials.Go(func() {
			conn, err := dialer.DialContext(ctx, "tcp", address)
			if err != nil {
				doubts[i] = fmt.Sprintf("this node could not connect to %s: %s", address, engine.OneLine(err))
				return
			}
			_ = conn.Close() // nothing was sent
		})
	}
	dials.Wait()
	return slices.DeleteFunc(doubts, func(doubt string) bool { return doubt == "" })
}

// refuseDoubts returns an error for the doubts about a role. stored is zero for a new role.
func (s *Store) refuseDoubts(ctx context.Context, r, stored Role, doubts []string) error {
	if stored.excuses(r) {
		return nil
	}
	if len(r.Addresses) > 1 && len(stored.Addresses) <= 1 {
		err := s.cfg.DB.View(ctx, func(tx *kv.Tx) error { return s.cfg.CheckUnused(tx, r.ID) })
		if errors.Is(err, ErrInUse) {
			doubts = append(doubts, "the next rotation of its secrets writes a list of hosts into their URLs, which Node's pg and some "+
				"other drivers reject; for those, give one --address that follows the primary")
		}
	}
	if len(doubts) > 0 {
		return fmt.Errorf("%w: %s", errDoubts, strings.Join(doubts, "; "))
	}
	return nil
}

// tryRole takes a user through its whole life, so that missing rights show now, and not when a program needs a user or must lose it.
func (s *Store) tryRole(
	ctx context.Context, conn engine.Conn, d Database, r Role, by registry.Identity, skipsAddresses bool,
) (doubts []string, err error) {
	u, password := s.newUser(r, by, s.userName(d.Engine, by.Principal)), rand.Text()
	if err := s.storeNew(ctx, u, kv.NoUpperLimit); err != nil {
		return nil, err
	}
	doubts, failure := conn.CreateTrialUser(ctx, u.Name, password, r.MemberOf, u.Expires)
	if failure == nil {
		err := s.tryLogin(ctx, d.Server, r.DBName, u.Name, password)
		if errors.Is(err, engine.ErrRefused) || errors.Is(err, engine.ErrNoDatabase) {
			failure = err
		} else if err != nil { // pg_hba.conf may admit only the programs' machines
			doubts = append(doubts, "this node could not log in with a new user: "+engine.OneLine(err))
		}
	}
	if failure == nil && !skipsAddresses {
		var untested []string
		untested, failure = s.tryAddresses(ctx, d, r, r.addresses(d), Login{Name: u.Name, Password: password})
		doubts = append(doubts, untested...)
	}
	unfinished, err := s.finish(ctx, conn, []User{u})
	if failure == nil && len(unfinished) > 0 {
		failure = fmt.Errorf("a new user could not be ended: %s", unfinished[0].Failure)
	}
	if failure != nil {
		return doubts, serverError(ErrSettings, failure)
	}
	return doubts, err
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

// RoleIn returns a role's settings as a transaction sees them. It leaves out IsChecked, which the approvals of release 0.9.0 do not cover.
func RoleIn(tx *kv.Tx, namespace, name identity.Name) (Role, error) {
	r, err := roleTx(tx, ID{namespace, name})
	r.IsChecked = false
	return r, err
}

// ServerIn returns the server of a database as a transaction sees it.
func ServerIn(tx *kv.Tx, namespace, name identity.Name) (engine.Server, error) {
	d, err := databaseTx(tx, ID{namespace, name})
	return d.Server, err
}
