// Package mysql implements [engine.Engine] for MySQL and MariaDB. These servers have no expiry for accounts, so each short-lived user has
// an event that locks it. The events are in the schema with the administrator's name, and also serve as the list of its users.
package mysql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	driver "github.com/go-sql-driver/mysql"

	"warder/daemon/secrets/database/engine"
)

// The error numbers that need their own handling.
const (
	codeDatabaseDenied    = 1044
	codeAccessDenied      = 1045
	codeNoDatabase        = 1049
	codeNoSession         = 1094
	codeKillDenied        = 1095
	codePreventedByOption = 1290
	codeNoUser            = 1396
	codeNoEvent           = 1539
	codeDeniedByPlugin    = 1698 // MariaDB may pretend that an unknown user logs in by unix_socket
	codeWeakPassword      = 1819
	codeLocked            = 3118
	codeIsDefiner         = 4006 // only in MySQL
	codeLockedInMariaDB   = 4151
)

// Conn is one session at a server.
type Conn struct {
	pool      *sql.DB
	session   *sql.Conn
	server    engine.Server
	network   engine.Network
	password  string
	adminHost string // of its account; in ALTER USER, MariaDB does not resolve CURRENT_USER()
	serverID  string // replication needs a different one on each server
	isMariaDB bool
	waiter    engine.Waiter
}

// Engine implements [engine.Engine].
type Engine struct{}

// Traits implements [engine.Engine]. A name can have 32 characters.
func (Engine) Traits() engine.Traits {
	return engine.Traits{DefaultPort: "3306", UserName: "%s%.7s_%.10s", SendsPassword: true}
}

// ConnectToWriter implements [engine.Engine]. There is only one address.
func (e Engine) ConnectToWriter(
	ctx context.Context, server engine.Server, network engine.Network, _ engine.History, passwords ...string,
) (engine.Conn, error) {
	return e.Connect(ctx, server, network, passwords...)
}

// Connect implements [engine.Engine].
func (Engine) Connect(ctx context.Context, server engine.Server, network engine.Network, passwords ...string) (_ engine.Conn, err error) {
	var c *Conn
	server.DBName = "" // the administrator needs no rights there
	for _, password := range passwords {
		if c, err = open(ctx, server, network, server.Admin, password); !errors.Is(err, engine.ErrRefused) {
			break
		}
	}
	if errors.Is(err, engine.ErrRefused) {
		const advice = "set a password for the administrator in the server, and give it to warder database put"
		if anonymousErr := checkAnonymous(ctx, server, network); anonymousErr != nil {
			return nil, anonymousErr
		}
		return nil, fmt.Errorf("%w; %s", err, advice)
	} else if err != nil {
		return nil, err
	}
	var isWritable bool
	const facts = "SELECT @@version LIKE '%MariaDB%', CONCAT(@@read_only) IN ('0', 'OFF'), " +
		"SUBSTRING_INDEX(CURRENT_USER(), '@', -1), @@server_id"
	err = c.session.QueryRowContext(ctx, facts).Scan(&c.isMariaDB, &isWritable, &c.adminHost, &c.serverID)
	if err == nil && !isWritable { // MySQL would let this administrator change a replica
		err = fmt.Errorf("%s is read-only; give the address of the primary server to warder database put", server.Address)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// TryLogin implements [engine.Engine].
func (Engine) TryLogin(ctx context.Context, server engine.Server, network engine.Network, name, password string) error {
	c, err := open(ctx, server, network, name, password)
	if err == nil {
		c.Close()
	}
	return err
}

// checkAnonymous returns an error if the server takes a user for an anonymous account. It prefers the account with the more specific
// host, so it would refuse each password of a user with the host '%'.
func checkAnonymous(ctx context.Context, server engine.Server, network engine.Network) error {
	c := Conn{server: server, network: network}
	found, _ := c.columnAs(ctx, engine.Account{Name: "warder_no_such_user"}, "SELECT CURRENT_USER()") // most servers refuse that login
	if host, isAnonymous := strings.CutPrefix(strings.Join(found, ""), "@"); isAnonymous && host != "%" {
		return fmt.Errorf("an anonymous account hides the users that log in from this node; run DROP USER ''@%s", quote(host))
	}
	return nil
}

func open(ctx context.Context, server engine.Server, network engine.Network, name, password string) (_ *Conn, err error) {
	config := driver.NewConfig() // it refuses LOAD DATA LOCAL, the cleartext plugin, and a fallback from TLS
	config.Net, config.Addr, config.DialFunc = "tcp", server.Address, network.Dialer(server.TLS).DialContext
	config.User, config.Passwd, config.DBName = name, password, server.DBName
	config.Logger, config.InterpolateParams, config.ReadTimeout = &driver.NopLogger{}, true, 10*time.Second
	config.Params = map[string]string{"sql_mode": "''", "sql_quote_show_create": "1", "time_zone": "'+00:00'", "lock_wait_timeout": "2"}
	host, _, _ := net.SplitHostPort(server.Address) // the store has checked it
	if config.TLS, err = server.TLSConfig(host); err != nil {
		return nil, err
	}
	connector, err := driver.NewConnector(config)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, engine.ConnectTimeout)
	defer cancel()
	c := &Conn{pool: sql.OpenDB(connector), server: server, network: network, password: password}
	if c.session, err = c.pool.Conn(ctx); err == nil {
		return c, nil
	}
	_ = c.pool.Close() // it has no connection
	switch {
	case hasCode(err, codeAccessDenied, codeDeniedByPlugin, codeLocked, codeLockedInMariaDB):
		return nil, fmt.Errorf("%w: %w", engine.ErrRefused, err)
	case hasCode(err, codeDatabaseDenied, codeNoDatabase):
		return nil, fmt.Errorf("%w: %w", engine.ErrNoDatabase, err)
	}
	return nil, engine.ExplainTLS(err)
}

// Server implements [engine.Conn].
func (c *Conn) Server() engine.Server { return c.server }

// History implements [engine.Conn].
func (c *Conn) History() engine.History { return engine.History{System: c.serverID} }

// Rivals implements [engine.Conn].
func (c *Conn) Rivals(context.Context) []engine.Conn { return nil }

// Reset implements [engine.Conn]. It always reports false, because a server can become read-only during a session, and only
// [Engine.Connect] notices that.
func (c *Conn) Reset() bool { return false }

// Close ends the session.
func (c *Conn) Close() { _, _ = c.session.Close(), c.pool.Close() } // every change is committed

func hasCode(err error, codes ...uint16) bool {
	refusal, ok := errors.AsType[*driver.MySQLError](err)
	return ok && slices.Contains(codes, refusal.Number)
}

// execute runs statements until one fails. Each commits by itself.
func (c *Conn) execute(ctx context.Context, statements ...string) error {
	for _, statement := range statements {
		if _, err := c.session.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return nil
}

// column returns the result of a query with one column.
func (c *Conn) column(ctx context.Context, query string, arguments ...any) (values []string, err error) {
	rows, err := c.session.QueryContext(ctx, query, arguments...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for err == nil && rows.Next() {
		var value string
		err = rows.Scan(&value)
		values = append(values, value)
	}
	if err == nil {
		err = rows.Err()
	}
	return values, err
}

// quote returns a name as an identifier. As an account, it has the host '%'.
func quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }
