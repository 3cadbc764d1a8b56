package postgres

import (
	"context"
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"warder/daemon/secrets/database/engine"
	"warder/internal/lazy"
)

// CreateUser creates a user with the rights of role, which also owns what the user creates. The administrator becomes a member of the
// user, because only then may it end the user's sessions and reassign its objects. A grant on a database or table could conflict with
// another one, so the user gets nothing but the membership.
func (c *Conn) CreateUser(ctx context.Context, name, password, role string, until time.Time) (warnings []string, err error) {
	return c.putUser(ctx, true, name, password, role, timestamp(until))
}

func (c *Conn) putUser(ctx context.Context, isNew bool, name, password, role, until string, more ...string) (warnings []string, err error) {
	secret, err := verifier(password)
	if err != nil {
		return nil, err
	}
	membership := "ADMIN" // which the administrator needs after an upgrade; newer servers add it themselves
	if c.needsAdminOption {
		membership = "ROLE"
	}
	user := fmt.Sprintf("ROLE %s LOGIN INHERIT PASSWORD %s VALID UNTIL %s", quote(name), secret, until)
	statement := "ALTER " + user
	if isNew {
		statement = fmt.Sprintf("CREATE %s IN ROLE %s %s %s", user, quote(role), membership, quote(c.server.Admin))
	}
	err = execute(ctx, c.pg, append([]string{statement, fmt.Sprintf("ALTER ROLE %s SET role = %s", quote(name), quote(role))}, more...)...)
	if hasCode(err, codeNoPrivilege) {
		return nil, fmt.Errorf("%w; %s", err, c.grantAdvice(role))
	} else if err != nil {
		return nil, err
	}
	defer c.awaitStandbys(ctx, name)
	return c.copySettings(ctx, map[string]string{name: role})
}

func (c *Conn) grantAdvice(role string) string {
	return fmt.Sprintf("run GRANT %s TO %s WITH ADMIN OPTION", quote(role), quote(c.server.Admin))
}

// awaitStandbys waits briefly until the standbys have a new user. Until then, they would refuse its password.
func (c *Conn) awaitStandbys(ctx context.Context, name string) {
	ctx, cancel := context.WithTimeout(ctx, engine.Patience)
	defer cancel()
	for _, o := range c.standbys(ctx) {
		if o.err == nil && o.conn.isStandby {
			_ = c.waiter.Await(ctx, "", func() (bool, error) { return canLogIn(ctx, o.conn.pg, name) }) // the user works at the primary anyway
		}
	}
}

// Extend sets the time from which the server refuses a user's password.
func (c *Conn) Extend(ctx context.Context, name string, until time.Time) error {
	statements := []string{fmt.Sprintf("ALTER ROLE %s VALID UNTIL %s", quote(name), timestamp(until))}
	if !c.needsAdminOption { // for the users of release 0.3.0; see CreateUser
		statements = append(statements, fmt.Sprintf("GRANT %s TO %s WITH ADMIN OPTION", quote(name), quote(c.server.Admin)))
	}
	err := execute(ctx, c.pg, statements...)
	if hasCode(err, codeUndefined) {
		return engine.ErrNoUser
	}
	return err
}

// Users returns the users that this administrator has created, and whose names begin with prefix. Each has the end of its password.
func (c *Conn) Users(ctx context.Context, prefix string) (map[string]time.Time, error) {
	found, err := rows(ctx, c.pg, 2, `SELECT u.rolname, extract(epoch FROM greatest(least(u.rolvaliduntil, '3000-01-01'), 'epoch'))::bigint
		FROM pg_auth_members m JOIN pg_roles u ON u.oid = m.roleid JOIN pg_roles a ON a.oid = m.member
		WHERE a.rolname = session_user AND starts_with(u.rolname, $1)`, prefix)
	users := map[string]time.Time{}
	for _, row := range found {
		seconds, _ := strconv.ParseInt(row[1], 10, 64) // the query returns a number
		users[row[0]] = time.Unix(seconds, 0)
	}
	return users, err
}

// Connected returns the users that have a session at the primary server.
func (c *Conn) Connected(ctx context.Context) ([]string, error) {
	return column(ctx, c.pg, "SELECT DISTINCT usename FROM pg_stat_activity")
}

// Lock stops a user's logins, and ends its sessions on the primary and the standbys. It must succeed before [Conn.Drop], because the
// sessions of a dropped user go on, and the administrator can no longer end them.
func (c *Conn) Lock(ctx context.Context, name string) error {
	var refused error
	for range 3 {
		var isOpen bool
		if isOpen, refused = canLogIn(ctx, c.pg, name); isOpen {
			refused = execute(ctx, c.pg, "ALTER ROLE "+quote(name)+" NOLOGIN")
		}
		if err := c.endSessions(ctx, c.pg, name); err != nil {
			return err
		}
		if !hasCode(refused, codeLockTimeout, codeUndefined) { // a session's uncommitted change of its password holds the lock
			break
		}
	}
	failures := []error{refused}
	for _, o := range c.standbys(ctx) {
		err := o.err
		if err == nil && !o.conn.isStandby {
			err = o.conn.Lock(ctx, name)
		} else if err == nil {
			lagging := c.waiter.Await(ctx, "it still lets the user log in", func() (bool, error) {
				isOpen, err := canLogIn(ctx, o.conn.pg, name)
				return !isOpen, err
			})
			err = errors.Join(lagging, c.endSessions(ctx, o.conn.pg, name))
		}
		if err != nil && !o.isStopped() {
			failures = append(failures, fmt.Errorf("standby %s: %w", o.address, err))
		}
	}
	return errors.Join(failures...)
}

// Drop gives a locked user's objects in all databases to role, and drops the user. If the user is no member of role, another role of
// the user gets them, or else the administrator.
func (c *Conn) Drop(ctx context.Context, name, role string) error {
	err := c.drop(ctx, name, role)
	if err != nil { // another node may have been faster
		if found, failed := column(ctx, c.pg, "SELECT 1 FROM pg_roles WHERE rolname = $1", name); failed == nil && len(found) == 0 {
			return nil
		}
	}
	return err
}

func (c *Conn) drop(ctx context.Context, name, role string) error {
	heirs, err := column(ctx, c.pg, `SELECT r.rolname FROM pg_auth_members m JOIN pg_roles u ON u.oid = m.member JOIN pg_roles r ON r.oid = m.roleid
		WHERE u.rolname = $1 ORDER BY r.rolname = $2 DESC, r.oid`, name, role)
	if err != nil {
		return err
	}
	heir := append(heirs, c.server.Admin)[0]
	// An object that belongs to no database, such as a database itself, can be reassigned from any.
	databases, err := column(ctx, c.pg, `SELECT DISTINCT coalesce(d.datname, current_database()) FROM pg_shdepend s JOIN pg_roles u ON u.oid = s.refobjid
		LEFT JOIN pg_database d ON d.oid = s.dbid WHERE s.refclassid = 'pg_authid'::regclass AND u.rolname = $1`, name)
	if err != nil {
		return err
	}
	for _, dbname := range databases {
		conn, err := c.openAsAdmin(ctx, c.server.Address, dbname)
		if err == nil { // DROP OWNED alone would delete tables
			err = execute(ctx, conn, "REASSIGN OWNED BY "+quote(name)+" TO "+quote(heir), "DROP OWNED BY "+quote(name))
			closeConn(conn)
		}
		if err != nil {
			return fmt.Errorf("database %s: %w", dbname, err)
		}
	}
	if err := c.endSessions(ctx, c.pg, name); err != nil { // a login that was under way during Lock is visible by now
		return err
	}
	return execute(ctx, c.pg, "DROP ROLE IF EXISTS "+quote(name))
}

func canLogIn(ctx context.Context, conn *pgconn.PgConn, name string) (bool, error) {
	found, err := column(ctx, conn, "SELECT 1 FROM pg_roles WHERE rolname = $1 AND rolcanlogin", name)
	return len(found) > 0, err
}

// endSessions ends a user's sessions on one server, and waits until they are gone.
func (c *Conn) endSessions(ctx context.Context, conn *pgconn.PgConn, name string) error {
	return c.waiter.Await(ctx, "a session of the user does not end", func() (bool, error) {
		sessions, err := column(ctx, conn, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = $1", name)
		return len(sessions) == 0, err
	})
}

// timestamp returns a time as a literal. Without a zone, it would mean the server's local time.
func timestamp(t time.Time) string { return t.UTC().Format("'2006-01-02 15:04:05.000+00'") }

// verifier returns a literal with the SCRAM-SHA-256 verifier of an ASCII password (RFC 5802, section 3, in the form of RFC 5803).
// Servers log statements, so none may contain the password itself.
func verifier(password string) (string, error) {
	const iterations = 4096 // the server's default; the passwords are random, so more would add nothing
	salt := []byte(rand.Text())
	salted, err := pbkdf2.Key(sha256.New, password, salt, iterations, sha256.Size)
	key := func(label string) []byte {
		mac := hmac.New(sha256.New, salted)
		mac.Write([]byte(label))
		return mac.Sum(nil)
	}
	stored, encode := sha256.Sum256(key("Client Key")), base64.StdEncoding.EncodeToString
	return fmt.Sprintf("'SCRAM-SHA-256$%d:%s$%s:%s'", iterations, encode(salt), encode(stored[:]), encode(key("Server Key"))), err
}

// CreateTrialUser returns an error if users must not get a role's rights, and doubts about what they or Warder would lack.
func (c *Conn) CreateTrialUser(ctx context.Context, name, password, role string, until time.Time) (doubts []string, err error) {
	reachable := func(condition string) (names []string) { // a user can SET ROLE to each of them
		if err == nil {
			names, err = column(ctx, c.pg, `SELECT r.rolname FROM pg_roles r, pg_roles named
				WHERE named.rolname = $1 AND pg_has_role(named.oid, r.oid, 'MEMBER') AND (`+condition+`) ORDER BY r.oid <> named.oid, 1`, role)
		}
		return names
	}
	all := reachable("true")
	granted := reachable("r.oid = named.oid AND pg_has_role(session_user, r.oid, 'MEMBER WITH ADMIN OPTION')")
	mighty := reachable(`r.rolsuper OR r.rolcreaterole OR r.rolname IN ('pg_execute_server_program', 'pg_read_server_files', 'pg_write_server_files')`)
	granting := reachable("EXISTS (SELECT FROM pg_auth_members m WHERE m.member = r.oid AND m.admin_option)")
	switch {
	case err != nil:
		return nil, err
	case !slices.Contains(all, role):
		return nil, fmt.Errorf("the server has no role %s; create it with CREATE ROLE", quote(role))
	case len(mighty) > 0:
		return nil, fmt.Errorf("its users could act as %s, which may create users or use the server's files, and so could keep their access; choose another role", quote(mighty[0]))
	case len(granting) > 0:
		return nil, fmt.Errorf("its users could act as %s, which has ADMIN OPTION on another role, and their grants would outlast them; "+
			"run REVOKE ADMIN OPTION FOR that role FROM %[1]s, or choose another role", quote(granting[0]))
	}
	if len(granted) == 0 {
		doubts = append(doubts, "after an upgrade to PostgreSQL 16 or later, Warder could create no user; "+c.grantAdvice(role))
	}
	lacking, err := c.CreateUser(ctx, name, password, role, until)
	return append(doubts, lacking...), err
}

// OpenLogins implements [engine.Users]. A user can SET ROLE to each of them, and any role may set its own password.
func (c *Conn) OpenLogins(ctx context.Context, role string) ([]string, error) {
	return column(ctx, c.pg, `SELECT r.rolname FROM pg_roles r, pg_roles named
		WHERE named.rolname = $1 AND pg_has_role(named.oid, r.oid, 'MEMBER') AND r.rolcanlogin ORDER BY r.oid <> named.oid, 1`, role)
}

// TryLogin implements [engine.Engine].
func (Engine) TryLogin(ctx context.Context, server engine.Server, network engine.Network, name, password string) error {
	c := &Conn{server: server, network: network}
	conn, err := c.open(ctx, server.Address, server.DBName, name, password, nil)
	closeConn(conn)
	switch refusal, isAnswer := errors.AsType[*pgconn.PgError](err); {
	case !isAnswer:
	case refusal.Code == codeNotAuthorized && refusal.Routine == "ClientAuthentication", // by pg_hba.conf
		refusal.Routine == "" && refusal.Message == "login rejected": // by PgBouncer's auth_hba_file
		return fmt.Errorf("%w: %w", engine.ErrNotAdmitted, err)
	case refusal.Code == codeNotAuthorized && refusal.Routine == "InitializeSessionUserId", // NOLOGIN
		refusal.Routine == "" && poolerRefusal().MatchString(refusal.Message):
		return fmt.Errorf("%w: %w", engine.ErrRefused, err)
	case isWrongPassword(err):
		return fmt.Errorf("%w: %w; check the server's clock, and that pg_hba.conf asks for scram-sha-256", engine.ErrRefused, err)
	case refusal.Code == codeNoDatabase, strings.HasPrefix(refusal.Message, "no such database"):
		return fmt.Errorf("%w: %w", engine.ErrNoDatabase, err)
	}
	return err
}

// poolerRefusal matches the refusals of PgBouncer and RDS Proxy. Their codes also have other meanings.
var poolerRefusal = lazy.Regexp(`(SASL|password|"trust") authentication failed|no such user|has no credentials for the role`)
