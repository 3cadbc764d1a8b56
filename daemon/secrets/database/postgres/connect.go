// Package postgres creates and ends users in a PostgreSQL server, as an administrator who need not be a superuser. Start at
// [Engine]. Names reach the server only as parameters or quoted identifiers, and passwords only as SCRAM verifiers.
package postgres

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"warder/daemon/secrets/database/engine"
)

// The error codes that need their own handling (PostgreSQL's manual, appendix A).
const (
	codeNotAuthorized      = "28000"
	codeWrongPassword      = "28P01"
	codeNoDatabase         = "3D000"
	codeNoPrivilege        = "42501"
	codeTransactionTimeout = "25P04"
	codeNoTable            = "42P01"
	codeUndefined          = "42704"
	codeLockTimeout        = "55P03"
	codeInternal           = "XX000" // "tuple concurrently updated" has no code of its own
	classShutdown          = "57"    // the start of the codes of a server that stops or starts
)

// baseConfig is the start of every connection's configuration. pgx insists on creating it, and reads libpq's variables and the files
// that they name. So they are hidden meanwhile, before the program has other goroutines.
var baseConfig = func() *pgconn.Config {
	for _, variable := range os.Environ() {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "PG") {
			_ = os.Unsetenv(name)        // it fails only for an invalid name, which pgx does not read
			defer os.Setenv(name, value) //nolint:errcheck // as above
		}
	}
	// With a password and without TLS, pgx reads no file of the home directory.
	config, err := pgconn.ParseConfig("host=unset user=unset password=unset sslmode=disable sslrootcert='' sslcert='' sslkey=''")
	if err != nil {
		panic(err)
	}
	config.ConnectTimeout, config.MaxProtocolMessageBodyLen = engine.ConnectTimeout, 1<<20
	config.RequireAuth = "scram-sha-256,md5,none" // never send the password itself
	return config
}()

// Conn is an administrator's connection to a server. It is not safe for concurrent use.
type Conn struct {
	history          engine.History
	pg               *pgconn.PgConn
	server           engine.Server
	network          engine.Network
	passwords        []string
	password         string // that the server has accepted
	isStandby        bool
	started          float64 // when a server that accepts writes has started, in Unix seconds; 0 if it does not tell
	needsAdminOption bool    // from PostgreSQL 16 on, CREATEROLE alone does not permit managing a role
	others           []other // see standbys
	waiter           engine.Waiter
}

// Engine implements [engine.Engine].
type Engine struct{}

// Traits implements [engine.Engine]. A name can have 63 bytes.
func (Engine) Traits() engine.Traits {
	return engine.Traits{
		DefaultPort: "5432", UserName: "%s%.32s_%.16s", HasStandbys: true,
	}
}

// Connect implements [engine.Engine].
func (Engine) Connect(ctx context.Context, s engine.Server, network engine.Network, passwords ...string) (engine.Conn, error) {
	c, err := logIn(ctx, s, network, passwords)
	if err == nil && c.isStandby {
		c.Close()
		return nil, fmt.Errorf("%s is a standby; give the address of the primary server to warder database put", s.Address)
	}
	return c, err
}

func logIn(ctx context.Context, s engine.Server, network engine.Network, passwords []string) (c *Conn, err error) {
	c = &Conn{server: s, network: network, passwords: passwords}
	for _, c.password = range passwords {
		if c.pg, err = c.openAsAdmin(ctx, s.Address, s.DBName); !isWrongPassword(err) {
			break
		}
	}
	if s.SpareDBName != "" && isRefusal(err) && !isWrongPassword(err) {
		for _, dbname := range []string{s.SpareDBName, "template1"} {
			s.DBName, s.SpareDBName = dbname, ""
			if spare, failure := logIn(ctx, s, network, passwords); failure == nil {
				return spare, nil
			}
		}
	}
	if isWrongPassword(err) {
		err = fmt.Errorf("%w; set a password for the administrator in the server, and give it to warder database put", err)
	} else if err == nil {
		atServer, cancel := context.WithTimeout(ctx, engine.ConnectTimeout)
		defer cancel()
		err = c.readState(atServer)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Password returns the administrator's password that the server has.
func (c *Conn) Password() string { return c.password }

// Close closes all connections.
func (c *Conn) Close() {
	closeConn(c.pg)
	c.closeOthers()
}

// Reset implements [engine.Conn]. It forgets the standbys, because a stopped one may have started.
func (c *Conn) Reset() bool {
	c.closeOthers()
	c.waiter = engine.Waiter{}
	return !c.pg.IsClosed()
}

func (c *Conn) closeOthers() {
	for _, o := range c.others {
		if o.conn != nil {
			o.conn.Close()
		}
	}
	c.others = nil
}

func closeConn(conn *pgconn.PgConn) {
	if conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = conn.Close(ctx) // every change is committed
	}
}

func (c *Conn) open(ctx context.Context, address, dbname, user, password string, settings map[string]string) (_ *pgconn.PgConn, err error) {
	config := baseConfig.Copy()
	if config.Host, config.Port, err = engine.ParseAddress(address, ""); err != nil {
		return nil, err
	}
	if config.TLSConfig, err = c.server.TLSConfig(config.Host); err != nil {
		return nil, err
	}
	config.Database, config.User, config.Password, config.RuntimeParams = dbname, user, password, settings
	config.DialFunc = c.network.Dialer(c.server.TLS).DialContext
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil && strings.Contains(err.Error(), "unexpected message") { // the driver has no type for it
		return nil, fmt.Errorf("%s does not speak PostgreSQL's protocol; for MySQL or MariaDB, add --engine mysql", address)
	}
	return conn, engine.ExplainTLS(err)
}

// isWrongPassword reports whether the server has refused a password.
func isWrongPassword(err error) bool { return hasCode(err, codeWrongPassword) }

// isRefusal reports whether an error is the answer of a server that is neither stopping nor starting.
func isRefusal(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && !strings.HasPrefix(refusal.Code, classShutdown)
}

func hasCode(err error, codes ...string) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.Contains(codes, refusal.Code)
}

// rows returns the result of a query with some columns, as text.
func rows(ctx context.Context, conn *pgconn.PgConn, columns int, query string, arguments ...string) (all [][]string, err error) {
	parameters := make([][]byte, len(arguments))
	for i, argument := range arguments {
		parameters[i] = []byte(argument)
	}
	result := conn.ExecParams(ctx, query, parameters, nil, nil, nil).Read()
	for _, row := range result.Rows {
		values := make([]string, columns)
		for i := range min(len(row), columns) {
			values[i] = string(row[i])
		}
		all = append(all, values)
	}
	return all, result.Err
}

func firstRow(ctx context.Context, conn *pgconn.PgConn, query string, columns int) ([]string, error) {
	all, err := rows(ctx, conn, columns, query)
	return append(all, make([]string, columns))[0], err
}

// optionalRow is like firstRow, but returns empty values if the server refuses the query. A hosted server may hide functions and views.
func optionalRow(ctx context.Context, conn *pgconn.PgConn, query string, columns int) ([]string, error) {
	row, err := firstRow(ctx, conn, query, columns)
	if isRefusal(err) && !conn.IsClosed() {
		return make([]string, columns), nil
	}
	return row, err
}

// column returns the first column of a query's rows.
func column(ctx context.Context, conn *pgconn.PgConn, query string, arguments ...string) ([]string, error) {
	all, err := rows(ctx, conn, 1, query, arguments...)
	return slices.Concat(all...), err
}

// execute runs statements in one transaction. It repeats them if another session has changed the same role meanwhile.
func execute(ctx context.Context, conn *pgconn.PgConn, statements ...string) (err error) {
	for range 5 {
		if _, err = conn.Exec(ctx, strings.Join(statements, "; ")).ReadAll(); !hasCode(err, codeInternal) {
			break
		}
	}
	switch refusal, ok := errors.AsType[*pgconn.PgError](err); {
	case ok && strings.Contains(refusal.Message, "plaintext passwords"): // Neon's wording
		return fmt.Errorf("the server refuses hashed passwords, and Warder sends no others, because servers log statements; "+
			"store a fixed user with warder credential put instead: %w", err)
	case ok && refusal.Detail != "":
		return fmt.Errorf("%w: %s", err, refusal.Detail)
	}
	return err
}

// quote returns a name as an identifier (PostgreSQL's manual, section 4.1.1).
func quote(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
