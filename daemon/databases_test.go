package daemon_test

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/internal/e2e/programs"
)

// startDatabase starts Debian's PostgreSQL with the role app and the administrator warder, whose password is canarySecret. Package
// internal/e2e/workloads has the other tests with real servers.
func startDatabase(t *testing.T) *programs.Postgres {
	server := programs.StartPostgres(t, programs.DebianPostgres(t))
	server.SQL(t, "postgres", "CREATE ROLE app; GRANT CREATE ON SCHEMA public TO app; SET log_statement = none", "CREATE ROLE warder LOGIN CREATEROLE PASSWORD '"+canarySecret+"'")
	return server
}

// addDatabase registers a server as shop/main with the role shop/app, and the workload shop/web that may use it.
func (f programFixture) addDatabase(server *programs.Postgres) {
	f.pipe(canarySecret, putDatabase(server))
	f.warder("database role put shop/app --database main --rights-of app", "outage of Warder of 2h")
	f.warder("identity create workload:shop/web --out $DIR/web")
	f.pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"database.connect"], resource);`, "policy put shop/web -")
}

func putDatabase(server *programs.Postgres) string {
	return "database put shop/main --dbname postgres --admin warder --password - --address " + server.Address + " --database-ca " + server.CAFile
}

// openSession gets a user as the workload, and logs in with it.
func (f programFixture) openSession(server *programs.Postgres) (session programs.Session, user string) {
	f.start("agent secrets --once --file $DIR/url=database/shop/app:DATABASE_URL").expectEnd(0, "nothing renews")
	text, err := os.ReadFile(filepath.Join(f.dir, "url"))
	f.check(err)
	address, err := url.Parse(string(text))
	f.check(err)
	password, _ := address.User.Password()
	session, err = server.Connect(address.User.Username(), password, address.Path[1:])
	f.check(err)
	f.t.Cleanup(session.Close)
	noCanary(f.t, "the server's log", []byte(server.Log(f.t)), password, canarySecret)
	return session, address.User.Username()
}

// awaitOutput advances the node's clock until a command's output has a text, or lacks it.
func (f programFixture) awaitOutput(command, text string, want bool) {
	f.t.Helper()
	eventually(f.t, fmt.Sprintf("%q in the output of %s is %t", text, command, want), func() error {
		if stdout, stderr, code := f.try(command, ""); code != 0 || strings.Contains(stdout+stderr, text) != want {
			f.clockOffset.Add(int64(time.Second))
			return fmt.Errorf("%s%s", stdout, stderr)
		}
		return nil
	})
}

func TestRevokedWorkloadLosesItsDatabaseSession(t *testing.T) {
	f, server := programFixture{newBackupFixture(t)}, startDatabase(t)
	if _, stderr, code := f.try(putDatabase(server), canarySecret); code == 0 || !strings.Contains(stderr, "databases.private_networks") {
		t.Errorf("a private address that is not listed: exit code %d, %s", code, stderr)
	}
	f.node.cfg.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
	notifiedFixture{backupFixture: f.backupFixture}.restart(0)
	f.addDatabase(server)
	f.warder("database rotate shop/main", "rotated")
	session, user := f.openSession(server)
	_, err := session.Query("CREATE TABLE orders AS SELECT 1")
	f.check(err)
	f.warder("database users --namespace shop", user+" +app +workload:shop/web +active")
	f.warder("audit search --action database.connect --format json", user)

	f.warder("identity revoke workload:shop/web --yes")
	f.awaitOutput("database users --namespace shop", user, false)
	if _, err := session.Query("INSERT INTO orders VALUES (2)"); err == nil {
		t.Error("the revoked workload still writes")
	}
	if got := server.SQL(t, "postgres", "SELECT tableowner, (SELECT count(*) FROM pg_roles WHERE rolname = '"+user+"') FROM pg_tables WHERE tablename = 'orders'"); got != "app 0" {
		t.Errorf("the table's owner and the number of users: %s", got)
	}
	f.warder("audit search --action database.revoke --format json", "EndDatabaseUser", user)
}

func TestDatabaseTroublesAndRestore(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for several periodic jobs")
	}
	notified, server := newNotifiedFixture(t), startDatabase(t)
	f := programFixture{notified.backupFixture}
	f.node.cfg.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
	notified.restart(0)
	notified.addReceiver("shop/team", "slack")
	f.addDatabase(server)
	old := f.backUp("", "full")
	session, unknown := f.openSession(server)

	f.warder("database rotate shop/main")
	f.backUp("", "incremental")
	f.loseDisk()
	restore := "backup restore " + old + " --socket $SOCKET --from $DIR/backups --yes"
	f.fails(restore, "database shop/main has a newer password")
	f.warder(restore + " --undo-revocations")
	notified.await("slack", "can neither renew nor end")
	f.warder("database list --namespace shop", "password authentication failed.*warder database put")
	server.SQL(t, "postgres", "ALTER ROLE warder PASSWORD 'reset'")
	f.pipe("reset", putDatabase(server))
	f.awaitOutput("database users --namespace shop", unknown, true)
	f.clockOffset.Add(int64(5 * time.Minute))
	f.awaitOutput("database users --namespace shop", unknown, false)
	if _, err := session.Query("SELECT 1"); err == nil {
		t.Error("a user that the backup does not know still has its session")
	}

	_, stuck := f.openSession(server)
	server.SQL(t, "postgres", "CREATE TABLE theirs ()", "GRANT SELECT ON theirs TO "+stuck)
	f.warder("database revoke shop/app --yes --user "+stuck, "locked +"+stuck+".*theirs")
	f.warder("status", "shop/main has users that Warder cannot drop")
	notified.await("slack", "cannot drop")
	server.SQL(t, "postgres", "DROP TABLE theirs")
	f.awaitOutput("database users --namespace shop", stuck, false)
}

// createBaselineDatabase stores a database, a role and a user. The server will be gone when the calls are repeated.
func (n *testNode) createBaselineDatabase(t *testing.T) []recordedCall {
	const role, namespace = `"namespace":"shop","name":"app"`, `{"namespace":"shop"}`
	password := base64.StdEncoding.EncodeToString([]byte(canarySecret))
	n.callJSON(t, "DatabaseService/PutDatabase", fmt.Sprintf(`{%s,"address":%q,"dbname":"postgres","admin":"warder","password":%q,"tls":"DATABASE_TLS_DISABLE"}`, role, startDatabase(t).Address, password))
	n.callJSON(t, "DatabaseService/PutDatabaseRole", `{`+role+`,"database":"app","role":"app"}`)
	n.callJSON(t, "DatabaseService/CreateDatabaseUser", `{`+role+`}`)
	n.callJSON(t, "DatabaseService/RotateDatabasePassword", `{`+role+`}`)
	return []recordedCall{
		n.readBack(t, "DatabaseService/ListDatabases", namespace, "failure", "survivesOutage"), n.readBack(t, "DatabaseService/ListDatabaseUsers", namespace),
	}
}
