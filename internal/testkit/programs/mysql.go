package programs

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"warder/internal/testkit/virtualtime"
)

// MySQL is a real MySQL or MariaDB server. It offers TLS with a certificate for 127.0.0.1, logs every statement as it was sent, runs
// events, and has a time zone far from UTC. Its superuser "root" needs no password.
type MySQL struct {
	*Server
	Client    string // the path of mysql or mariadb
	CAFile    string
	isMariaDB bool
}

// StartMySQL starts conda-forge's MySQL, and stops it when the test ends.
func StartMySQL(t testing.TB) *MySQL {
	t.Helper()
	m, program := &MySQL{Server: newServer(t), Client: rotationProgram(t, "mysql")}, rotationProgram(t, "mysqld")
	const smallLog = "--innodb-redo-log-capacity=32M"
	m.create(t, program, "--initialize-insecure", smallLog)
	m.run(t, program, smallLog, "--mysqlx=off", "--log-raw")
	return m
}

// StartOldMySQL starts MySQL 5.7, with none of the settings that [MySQL] describes.
func StartOldMySQL(t testing.TB) *MySQL {
	t.Helper()
	m, program := &MySQL{Server: newServer(t)}, Tool(t, "mysql57/bin/mysqld", "deps-rotation")
	m.create(t, program, "--initialize-insecure")
	m.args = m.commandLine(program, []string{"--user=root", "--bind-address=127.0.0.1", "--port=" + m.port(), "--socket=socket"})
	m.Start(t)
	return m
}

// StartMariaDB starts Debian's MariaDB, which "make deps-mariadb" installs, and stops it when the test ends.
func StartMariaDB(t testing.TB) *MySQL { return StartMariaDBWith(t) }

// StartMariaDBWith is like [StartMariaDB], with more flags.
func StartMariaDBWith(t testing.TB, flags ...string) *MySQL {
	t.Helper()
	m := &MySQL{Server: newServer(t), Client: "/usr/bin/mariadb", isMariaDB: true}
	const smallLog = "--innodb-log-file-size=8M"
	m.create(t, "/usr/bin/mariadb-install-db", "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-name-resolve", smallLog)
	m.run(t, "/usr/sbin/mariadbd", append(flags, smallLog)...)
	return m
}

func (m *MySQL) commandLine(program string, flags []string) []string {
	return append([]string{program, "--no-defaults", "--datadir=" + filepath.Join(m.Dir, "data"), "--tmpdir=" + m.Dir}, flags...)
}

func (m *MySQL) create(t testing.TB, program string, flags ...string) {
	t.Helper()
	if output, err := m.command(m.commandLine(program, flags)).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
}

func (m *MySQL) run(t testing.TB, program string, flags ...string) {
	t.Helper()
	certificate, key := loopbackCertificate(t)
	m.CAFile = m.write(t, "server.crt", certificate)
	m.args = append(m.commandLine(program, flags), "--user=root", "--bind-address=127.0.0.1", "--port="+m.port(), "--socket=socket",
		"--ssl-cert="+m.CAFile, "--ssl-key="+m.write(t, "server.key", key), "--general-log", "--general-log-file=log-general",
		"--log-bin=log-binary", "--sync-binlog=0", "--innodb-flush-log-at-trx-commit=2", "--performance-schema=off", "--event-scheduler=on",
		"--default-time-zone=+13:00", "--init-file="+m.write(t, "init.sql", []byte("DO SLEEP(1);\n"))) // missed events run during the start
	m.Start(t)
}

// CreateAdmin creates the database shop, the role app that may use it, and the administrator warder with the least privileges.
func (m *MySQL) CreateAdmin(t testing.TB, password string) {
	t.Helper()
	kill := "CONNECTION_ADMIN"
	if m.isMariaDB {
		kill = "CONNECTION ADMIN"
	}
	m.SQL(t, "", "SET sql_log_off = 1, sql_log_bin = 0", "CREATE DATABASE shop", "CREATE ROLE app", "GRANT ALL ON shop.* TO app",
		"REVOKE EVENT ON shop.* FROM app", "CREATE USER warder IDENTIFIED BY '"+password+"'", "GRANT app TO warder WITH ADMIN OPTION",
		"GRANT CREATE USER, PROCESS, "+kill+" ON *.* TO warder", "CREATE DATABASE warder", "GRANT EVENT ON warder.* TO warder")
}

// Follow makes a server with the same data a replica of primary, from now on. It returns a function that waits until it has caught up.
func (m *MySQL) Follow(t testing.TB, primary *MySQL) (catchUp func()) {
	t.Helper()
	reset, change := "RESET BINARY LOGS AND GTIDS", "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_USER='root', SOURCE_PORT="
	if m.isMariaDB {
		reset, change = "RESET MASTER", "CHANGE MASTER TO MASTER_USE_GTID=no, MASTER_HOST='127.0.0.1', MASTER_USER='root', MASTER_PORT="
	}
	for _, server := range []*MySQL{primary, m} {
		server.SQL(t, "", "CREATE DATABASE replication", "CREATE TABLE replication.beats (id int)", reset)
	}
	m.SQL(t, "", "SET GLOBAL server_id = 2", change+primary.port(), "START REPLICA")
	return func() {
		t.Helper()
		const count = "SELECT COUNT(*) FROM beats"
		want := primary.SQL(t, "replication", "INSERT INTO beats VALUES (1)", count)
		for attempt := 0; m.SQL(t, "replication", count) != want; attempt++ {
			if attempt == 1200 {
				t.Fatal("the replica does not catch up")
			}
			virtualtime.SleepRealTime(50 * time.Millisecond)
		}
	}
}

// SQL runs each statement as the superuser, and returns the result of the last.
func (m *MySQL) SQL(t testing.TB, dbname string, statements ...string) (result string) {
	t.Helper()
	session, err := ConnectMySQL(m.Address, "root", "", dbname)
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	for _, statement := range statements {
		if result, err = session.Query(statement); err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
	}
	return result
}

// MySQLSession is a connection to a server. It never reconnects.
type MySQLSession struct {
	pool *sql.DB
	conn *sql.Conn
}

// ConnectMySQL logs in without TLS.
func ConnectMySQL(address, user, password, dbname string) (MySQLSession, error) {
	config := mysql.NewConfig()
	config.Net, config.Addr, config.User, config.Passwd, config.DBName = "tcp", address, user, password, dbname
	config.Logger = &mysql.NopLogger{}
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return MySQLSession{}, err
	}
	pool := sql.OpenDB(connector)
	conn, err := pool.Conn(context.Background())
	if err != nil {
		return MySQLSession{}, errors.Join(err, pool.Close())
	}
	return MySQLSession{pool, conn}, nil
}

// Query runs a statement that returns at most one column, and returns the values, joined by spaces.
func (s MySQLSession) Query(statement string) (string, error) {
	rows, err := s.conn.QueryContext(context.Background(), statement)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	var values []string
	for rows.Next() {
		var value sql.NullString
		if err := rows.Scan(&value); err != nil {
			return "", err
		}
		values = append(values, value.String)
	}
	return strings.Join(values, " "), rows.Err()
}

// Close ends the session.
func (s MySQLSession) Close() { _, _ = s.conn.Close(), s.pool.Close() } // the server may have ended it
