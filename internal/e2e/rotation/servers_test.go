//go:build e2e

package rotation_test

import (
	"path/filepath"
	"testing"

	"warder/internal/testkit/programs"
)

const adminPassword = "first-password-of-the-administrator"

var kinds = []string{"postgresql", "mysql", "mariadb"}

// sqlServer has the database shop with the table orders (id), the role app that may use it, and the administrator warder.
type sqlServer struct {
	kind            string // postgresql, mysql or mariadb
	address, caFile string
	postgres        *programs.Postgres // or
	mysql           *programs.MySQL
}

// withEachServer runs a test with a new server of each kind.
func withEachServer(t *testing.T, test func(*testing.T, sqlServer)) {
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) { test(t, startServer(t, kind)) })
	}
}

func startServer(t *testing.T, kind string) sqlServer {
	switch kind {
	case "mysql":
		return prepareMySQL(t, kind, programs.StartMySQL(t))
	case "mariadb":
		plugins := filepath.Dir(programs.Tool(t, "simple_password_check.so", "deps-rotation"))
		return prepareMySQL(t, kind, programs.StartMariaDBWith(t, "--plugin-dir="+plugins))
	case "postgresql-16.4":
		return startPostgres(t, filepath.Dir(programs.Tool(t, "postgres16/bin/postgres", "deps-rotation")))
	}
	return startPostgres(t, programs.DebianPostgres(t))
}

func prepareMySQL(t *testing.T, kind string, server *programs.MySQL) sqlServer {
	server.CreateAdmin(t, adminPassword)
	server.SQL(t, "shop", "CREATE TABLE orders (id int)")
	return sqlServer{kind: kind, address: server.Address, caFile: server.CAFile, mysql: server}
}

func startPostgres(t *testing.T, bin string) sqlServer {
	pg := programs.StartPostgres(t, bin)
	pg.SQL(t, "postgres", "SET log_statement = none", "CREATE ROLE app", "CREATE DATABASE shop OWNER app",
		"CREATE ROLE warder LOGIN CREATEROLE PASSWORD '"+adminPassword+"'", "GRANT app TO warder WITH ADMIN OPTION")
	pg.SQL(t, "shop", "SET ROLE app", "CREATE TABLE orders (id int)")
	return sqlServer{kind: "postgresql", address: pg.Address, caFile: pg.CAFile, postgres: pg}
}

type session interface {
	Query(statement string) (string, error)
	Close()
}

func (s sqlServer) connect(user, password string) (session, error) {
	if s.mysql != nil {
		return programs.ConnectMySQL(s.address, user, password, "shop")
	}
	return s.postgres.Connect(user, password, "shop")
}

// sql runs statements as the superuser, and returns the values of the last.
func (s sqlServer) sql(t *testing.T, statements ...string) string {
	t.Helper()
	if s.mysql != nil {
		return s.mysql.SQL(t, "shop", statements...)
	}
	return s.postgres.SQL(t, "shop", statements...)
}

func (s sqlServer) log(t *testing.T) string {
	if s.mysql != nil {
		return s.mysql.Log(t)
	}
	return s.postgres.Log(t)
}

func (s sqlServer) stop() {
	if s.mysql != nil {
		s.mysql.Stop()
	} else {
		s.postgres.Stop()
	}
}

// pick returns what applies to the server's dialect.
func (s sqlServer) pick(forPostgres, forMySQL string) string {
	if s.postgres != nil {
		return forPostgres
	}
	return forMySQL
}

func (s sqlServer) hasUser(t *testing.T, name string) bool {
	return s.sql(t, s.pick("SELECT 1 FROM pg_roles WHERE rolname", "SELECT 1 FROM mysql.user WHERE user")+" = '"+name+"'") != ""
}
