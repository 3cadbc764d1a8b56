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

	"warder/api/client"
	"warder/internal/e2e/programs"
	"warder/internal/stubreceiver"
)

// startDatabase starts Debian's PostgreSQL with the role app and the administrator warder, whose password is canarySecret. Package
// internal/e2e/workloads has the other tests with real servers.
func startDatabase(t *testing.T) *programs.Postgres {
	server := programs.StartPostgres(t, programs.DebianPostgres(t))
	server.SQL(t, "postgres", "CREATE ROLE app; GRANT CREATE ON SCHEMA public TO app; SET log_statement = none", "CREATE ROLE warder LOGIN CREATEROLE PASSWORD '"+canarySecret+"'",
		"GRANT app TO warder WITH ADMIN OPTION")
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

// newDatabaseFixture starts a node with a database and a receiver.
func newDatabaseFixture(t *testing.T) (programFixture, notifiedFixture, *programs.Postgres) {
	notified, server := notifiedFixture{newBackupFixture(t), stubreceiver.New(t)}, startDatabase(t)
	f, loopback := programFixture{notified.backupFixture}, []string{"127.0.0.1/32"}
	f.node.cfg.Databases.PrivateNetworks, f.node.cfg.Notify.PrivateNetworks = loopback, loopback
	notified.restart(0)
	notified.addReceiver("shop/team", "slack")
	f.addDatabase(server)
	return f, notified, server
}

func TestProgramsGetTheNewAddressOfTheirDatabase(t *testing.T) {
	f, notified, server := newDatabaseFixture(t)
	p := f.start("exec --env-from database/shop/app --restart --refresh 1s -- sh -c", `echo "$PGHOST:$PGPORT"; exec sleep 600`)
	p.await(&p.stdout, server.Address+"\n$")
	dir := filepath.Join(f.dir, "web")
	web, err := client.Dial(client.Config{
		Endpoints: []string{"https://" + f.node.cfg.API.Advertise}, CAFile: filepath.Join(dir, "ca.pem"), TrustDomain: trustDomain, Timeout: testTimeout,
		AttemptTimeout: testTimeout, Certificate: client.CertificateFiles(filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem")),
	})
	f.check(err)
	defer web.Close()
	user, err := web.CreateDatabaseUser(t.Context(), "shop/app")
	f.check(err)

	byName := strings.Replace(server.Address, "127.0.0.1", "localhost", 1)
	standby := server.StartStandby(t)
	f.pipe(canarySecret, strings.Replace(putDatabase(server), server.Address, byName, 1)+" --tls verify-ca --standby "+standby.Address)
	p.await(&p.stdout, byName+"\n$")
	if lease, err := web.RenewDatabaseUser(t.Context(), "shop/app", user.GetUser(), 0); !lease.GetReplace() { // all that release 0.3.0 reads
		t.Errorf("the holder of a user with the former address gets %v, %v", lease, err)
	}

	server.Crash()
	standby.Promote(t)
	p.await(&p.stdout, standby.Address+"\n$")
	f.warder("status", "shop/main has failed over to "+standby.Address)
	f.warder("audit search --action database.write --format json", "FollowDatabaseFailover")
	notified.await("slack", "has failed over")

	f.warder("database role put shop/app --database main --rights-of app --address pooler.invalid:6432", "address +pooler.invalid:6432")
	p.await(&p.stdout, "pooler.invalid:6432\n$")
	f.warder("identity revoke workload:shop/web --yes")
	p.expectEnd(2, "the program was stopped")
}

func TestAgentThatKeepsRestartingLocksNobodyOut(t *testing.T) {
	f, _, server := newDatabaseFixture(t)
	f.warder("database role put shop/app --database main --rights-of app --max-users 2")
	const agent = "agent secrets --file $DIR/url=database/shop/app:DATABASE_URL"
	for range 4 {
		f.openSession(server)
	}
	f.warder("database revoke shop/app --yes", "dropped +2")
	for i := range 2 {
		p := f.start(agent + fmt.Sprint(" --file $DIR/user", i, "=database/shop/app:PGUSER"))
		defer p.exitCode()
		defer p.stop()
		p.await(&p.stderr, "the certificate expires")
	}
	f.start(agent+" --once").expectEnd(2, "the limit is 2") // programs that run keep their users
}

func TestDatabaseTroublesAndRestore(t *testing.T) {
	f, notified, server := newDatabaseFixture(t)
	awaitMessage := func(text string) {
		if !testing.Short() { // each takes several rounds of periodic jobs
			notified.await("slack", text)
		}
	}
	old := f.backUp("", "full")
	session, unknown := f.openSession(server)

	f.warder("database rotate shop/main")
	f.backUp("", "incremental")
	f.loseDisk()
	restore := "backup restore " + old + " --socket $SOCKET --from $DIR/backups --yes"
	f.fails(restore, "database shop/main has a newer password")
	f.warder(restore + " --undo-revocations")
	f.awaitOutput("status", "can neither renew nor end", true)
	awaitMessage("can neither renew nor end")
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
	awaitMessage("cannot drop")
	server.SQL(t, "postgres", "DROP TABLE theirs")
	f.awaitOutput("database users --namespace shop", stuck, false)
}

// createBaselineDatabase stores a database, a role and a user. The server will be gone when the calls are repeated.
func (n *testNode) createBaselineDatabase(t *testing.T) []recordedCall {
	const role, namespace = `"namespace":"shop","name":"app"`, `{"namespace":"shop"}`
	password := base64.StdEncoding.EncodeToString([]byte(canarySecret))
	n.callJSON(t, "DatabaseService/PutDatabase", fmt.Sprintf(`{%s,"address":%q,"dbname":"postgres","admin":"warder","password":%q,"tls":"DATABASE_TLS_DISABLE"}`, role, startDatabase(t).Address, password))
	n.callJSON(t, "DatabaseService/PutDatabaseRole", `{`+role+`,"database":"app","role":"app","addresses":["pooler.invalid"]}`)
	n.callJSON(t, "DatabaseService/CreateDatabaseUser", `{`+role+`,"program":"web","start":"1"}`)
	n.callJSON(t, "DatabaseService/RotateDatabasePassword", `{`+role+`}`)
	return []recordedCall{
		n.readBack(t, "DatabaseService/ListDatabases", namespace, "failure", "survivesOutage"), n.readBack(t, "DatabaseService/ListDatabaseUsers", namespace),
	}
}
