// Package database gives callers short-lived users of SQL servers. A [Database] is a server with its administrator. A [Role] says
// which rights a [User] gets there, and for how long.
//
// The cluster stores a user before the server creates it, and deletes the record after the server has dropped it:
//
//	Creating ──► Active ──► Ending ──► Locked ──► no record
//
// Any node creates, renews and ends users. The leader's [Store.Sweep] finishes whatever a crash has interrupted, and [Store.Check]
// compares the records with the servers, for example after a restore. Whoever finds that a standby has replaced the primary server
// stores its address.
package database

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/kvread"
	"warder/daemon/secrets/database/engine"
	"warder/daemon/secrets/database/mysql"
	"warder/daemon/secrets/database/postgres"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	databasePrefix = "database"
	rolePrefix     = "database-role"
	userPrefix     = "database-user"
	loginPrefix    = "database-login"
	countPrefix    = "database-user-count"
)

// The limits of a namespace, and of a node's simultaneous work at one database.
const (
	maxDatabases   = 100
	maxRoles       = 1000
	maxConnections = 4
)

// The errors of this package.
var (
	ErrNoDatabase = problem.Public(problem.NotFound, "no such database", problem.Hint("see warder database list"))
	ErrNoRole     = problem.Public(problem.NotFound, "no such database role", problem.Hint("see warder database list"),
		problem.Cause(warderv1.ErrorCause_ERROR_CAUSE_UNKNOWN_DATABASE_ROLE))
	ErrNoUser       = problem.Public(problem.NotFound, "the database user has ended, or belongs to another identity", problem.Hint("get a new user"))
	ErrNotOfRole    = problem.Public(problem.NotFound, "the role has no such user", problem.Hint("see warder database users"))
	ErrUnavailable  = problem.Public(problem.DatabaseUnavailable, "the database cannot be used")
	ErrSettings     = problem.Public(problem.InvalidArgument, "nothing was stored", problem.Hint("correct that, and repeat the command"))
	ErrInUse        = problem.Public(problem.IllegalState, "the database is in use", problem.Hint("see warder database list, and warder database users"))
	ErrChanged      = problem.Public(problem.Conflict, "the database was changed during the request", problem.Hint("repeat the command"))
	ErrTooMany      = problem.Public(problem.LimitReached, "a namespace can have 100 databases and 1,000 database roles")
	ErrTooManyUsers = problem.Public(problem.LimitReached, "the identity has too many users of this database role",
		problem.Hint("wait until some expire, end them with warder database revoke, or raise the role's --max-users"))
)

var engines = map[engine.Kind]engine.Engine{engine.PostgreSQL: postgres.Engine{}, engine.MySQL: mysql.Engine{}}

// ID names a database or a role.
type ID struct {
	Namespace identity.Name `json:"namespace"`
	Name      identity.Name `json:"name"`
}

func (id ID) String() string { return id.Namespace.String() + "/" + id.Name.String() }

func (id ID) key(prefix string) kv.Key { return kv.K(prefix, id.Namespace.String(), id.Name.String()) }

// Config configures a [Store]. Network and SteadyClock are optional, and the last three fields are needed only if secrets have logins.
type Config struct {
	DB *kv.DB
	// TrustDomain marks the names of this cluster's users.
	TrustDomain string
	Network     engine.Network
	Clock       func() time.Time
	// SteadyClock decides when a scheduled rotation is due. The default is Clock.
	SteadyClock func() time.Time
	// AuditEnd records that a node ends a user without a request.
	AuditEnd func(context.Context, User) error
	// AuditFailover records that a database has got the address of a promoted standby.
	AuditFailover func(context.Context, Database) error
	// CheckUnused returns an error if a [Login] needs the role. The role then stays, and keeps its MemberOf and its administrator.
	CheckUnused func(tx *kv.Tx, role ID) error
	// HeldLogins returns the names of a secret's logins. Those that must work have their passwords.
	HeldLogins func(tx *kv.Tx, namespace, secret identity.Name) (map[string]string, error)
	// AuditLogin records that a node repeats a step that a failover has lost.
	AuditLogin func(ctx context.Context, step string, k KnownLogin) error
}

// Store keeps databases, roles and users. It is safe for concurrent use.
type Store struct {
	cfg        Config
	namePrefix string               // of all users
	slots      sync.Map             // ID -> *slots
	attempts   map[string]time.Time // by user: when Sweep last failed to end it
}

// New returns a store.
func New(cfg Config) *Store {
	if cfg.CheckUnused == nil {
		cfg.CheckUnused = func(*kv.Tx, ID) error { return nil }
	}
	if cfg.SteadyClock == nil {
		cfg.SteadyClock = cfg.Clock
	}
	mark := sha256.Sum256([]byte(cfg.TrustDomain))
	return &Store{cfg: cfg, namePrefix: fmt.Sprintf("warder_%x_", mark[:3])}
}

func (s *Store) connect(ctx context.Context, d Database) (engine.Conn, error) {
	passwords := append(d.passwords(), d.FormerPasswords...)
	if d.isPinned {
		return engines[d.Engine].Connect(ctx, d.Server, s.cfg.Network, passwords...)
	}
	return engines[d.Engine].ConnectToWriter(ctx, d.Server, s.cfg.Network, d.History, passwords...)
}

// tryLogin logs in at one of a server's databases. See [engine.ErrRefused].
func (s *Store) tryLogin(ctx context.Context, server engine.Server, dbname, name, password string) error {
	server.DBName = dbname
	return engines[server.Engine].TryLogin(ctx, server, s.cfg.Network, name, password)
}

// serverError gives a kind to an error of an engine. It returns nil for nil.
func serverError(kind, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %s", kind, engine.OneLine(err))
}

// FindRevocations reports what a restore would undo: deleted databases and roles, changed roles, and the administrators' passwords. A
// restore brings no dropped user back, and [Store.Check] ends the users that the restored state does not know.
func FindRevocations(earlier, later *kv.Tx, report func(object, change string)) error {
	err := earlier.EachChanged(kv.K(databasePrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Database](item.Value)
		if err != nil {
			return err
		}
		if laterValue == nil {
			report("database "+before.ID.String(), "was deleted")
			return nil
		}
		after, err := kvjson.Decode[Database](laterValue)
		if after.Schedule.Every != before.Schedule.Every {
			report("schedule of database "+before.ID.String(), "was changed")
		}
		if slices.ContainsFunc(after.passwords(), func(password string) bool { return !slices.Contains(before.passwords(), password) }) {
			report("database "+before.ID.String(), "has a newer password: afterwards, set one in the server, and give it to warder database put")
		}
		return err
	})
	if err != nil {
		return err
	}
	return earlier.EachChanged(kv.K(rolePrefix), later, func(item kv.Item, laterValue []byte) error {
		before, err := kvjson.Decode[Role](item.Value)
		if laterValue == nil {
			report("database role "+before.ID.String(), "was deleted")
		} else if !slices.Equal(item.Value, laterValue) {
			report("database role "+before.ID.String(), "was changed")
		}
		return err
	})
}

// IDs returns all databases as policies name them.
func IDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, databasePrefix) }

// RoleIDs returns all roles as policies name them.
func RoleIDs(tx *kv.Tx) ([]string, error) { return kvread.IDs(tx, rolePrefix) }
