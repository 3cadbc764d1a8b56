//go:build e2e

package rotation_test

import (
	"database/sql"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	_ "github.com/go-sql-driver/mysql"

	"warder/internal/testkit/programs"
)

const (
	escapedPassword = "p%40ss%2Fword"
	// whereAndWho returns "primary" or "standby", and the login.
	whereAndWho = "SELECT CASE WHEN pg_is_in_recovery() THEN 'standby ' ELSE 'primary ' END || session_user"
)

// withURL runs a client with a field in DATABASE_URL, and returns its output.
func (f *caseFixture) withURL(field string, command *exec.Cmd) string {
	command.Env = []string{"DATABASE_URL=" + f.field(field)}
	output, _ := command.CombinedOutput() // the caller matches it
	return string(output)
}

func (f *caseFixture) libpq(field string) string {
	psql := filepath.Join(programs.DebianPostgres(f.T), "psql")
	return f.withURL(field, exec.Command(psql, "-XAtwc", whereAndWho, f.field(field)))
}

func (f *caseFixture) jdbc(field, query string) string {
	const drivers = "/usr/share/java/postgresql.jar:/usr/share/java/mariadb-java-client.jar"
	return f.withURL(field, exec.Command("java", "-cp", drivers, "../clients/jdbc/Query.java", query))
}

func (f *caseFixture) sqlAlchemy(field string) string {
	const program = "import os, sys, sqlalchemy as s; " +
		"print(s.create_engine(os.environ['DATABASE_URL']).connect().scalar(s.text(sys.argv[1])))"
	return f.withURL(field, exec.Command("/usr/bin/python3", "-c", program, whereAndWho))
}

func (f *caseFixture) goMySQL(field string) (user string) {
	pool, err := sql.Open("mysql", f.field(field))
	if err != nil {
		return err.Error()
	}
	defer pool.Close()
	if err := pool.QueryRow("SELECT CONCAT(CURRENT_USER(), ' ', DATABASE(), ' ', @@wait_timeout)").Scan(&user); err != nil {
		return err.Error()
	}
	return user
}

func TestDriversOfPostgreSQLLogIn(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		primary := f.server.address
		host, port, _ := strings.Cut(primary, ":")
		database := primary + "/shop?sslmode=verify-full&sslrootcert=" + f.server.caFile
		f.putSecret(
			"DATABASE_URL", "postgres://legacy:"+escapedPassword+"@"+database,
			"JDBC", "jdbc:postgresql://"+database+"&user=legacy&password="+escapedPassword,
			"PYTHON", "postgresql+psycopg2://legacy:"+escapedPassword+"@"+database,
			"KEYWORDS", "host="+host+" port="+port+" dbname=shop user=legacy password='"+legacy.password+"' "+
				"sslmode=verify-full sslrootcert="+f.server.caFile)
		wantAll := func(user string) {
			f.T.Helper()
			want := "^primary " + user + "\n$"
			f.want(f.libpq("DATABASE_URL"), want)
			f.want(f.libpq("KEYWORDS"), want)
			f.want(f.jdbc("JDBC", whereAndWho), want)
			f.want(f.sqlAlchemy("PYTHON"), want)
		}
		wantAll(legacy.name)
		f.Warder(setSource+"--field DATABASE_URL,JDBC=DATABASE_URL,PYTHON=DATABASE_URL,KEYWORDS=DATABASE_URL", "!list of hosts")
		wantAll(f.rotate().name)
		f.want(f.nodePostgres(), "^true .* "+f.active().name)

		standby := f.server.postgres.StartStandby(f.T)
		both := putRole + "--address " + standby.Address + " --address " + primary
		f.Fails(both, "list of hosts.*Node's pg")
		f.Warder(both + " --no-check")
		f.Warder(setSource, "DATABASE_URL of shop/db gets a list of hosts.*Node's pg", "!(JDBC|PYTHON) of shop/db gets a list")
		for range 2 {
			wantAll(f.rotate().name)
		}
		f.Warder(setSource, "!list of hosts|lacks")
		f.want(f.nodePostgres(), "Invalid URL") // so the warning is needed

		f.Warder(putRole+"--format json --address none", "!list of hosts")
		wantAll(f.rotate().name)
		f.want(f.nodePostgres(), "^true .* "+f.active().name)
	})
}

func TestDriversOfMySQLLogIn(t *testing.T) {
	withRole(t, "mysql mariadb", func(f *caseFixture) {
		f.putSecret(
			"DSN", "legacy:"+legacy.password+"@tcp("+f.server.address+")/shop?parseTime=true&wait_timeout=77&tls=skip-verify",
			"JDBC", "jdbc:mariadb://"+f.server.address+"/shop?user=legacy&password="+legacy.password)
		f.want(f.goMySQL("DSN"), "^legacy@% shop 77$")
		f.readAsBob()
		f.Warder(setSource+"--field DSN=DATABASE_URL,JDBC=DATABASE_URL", `"formerLogin": "legacy"`, "DSN of shop/db lacks .*TLS.*tls=true")
		f.Warder("identity disable operator:shop/bob --yes")
		f.WantExit(2, exposure+" --rotate", "exposed +earlier login +shop/db:legacy")
		for range 2 {
			f.want(f.goMySQL("DSN"), "^"+f.active().name+"@% shop 77$")
			if f.server.kind == "mariadb" {
				f.want(f.jdbc("JDBC", "SELECT CURRENT_USER()"), "^"+f.active().name)
			}
			f.rotate()
		}
	})
}
