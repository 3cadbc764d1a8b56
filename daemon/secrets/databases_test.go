package secrets_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/stubreceiver"
	"warder/internal/testkit/testnode"
)

// addDatabase registers a server as shop/main with the role shop/app, and the workload shop/web that may use it.
func (f programFixture) addDatabase(server *programs.Postgres) {
	f.Pipe(testnode.CanarySecret, putDatabase(server))
	f.Warder("database role put shop/app --database main --rights-of app", "outage of Warder of 2h")
	f.Warder("identity create workload:shop/web --out $DIR/web")
	f.Pipe(`permit (principal is Workload, action in [Action::"token.issue", Action::"database.connect"], resource);`, "policy put shop/web -")
}

func putDatabase(server *programs.Postgres) string {
	return "database put shop/main --dbname postgres --admin warder --password - --address " + server.Address + " --database-ca " + server.CAFile
}

// openSession gets a user as the workload, and logs in with it.
func (f programFixture) openSession(server *programs.Postgres) (session programs.Session, user string) {
	f.start("agent secrets --once --file $DIR/url=database/shop/app:DATABASE_URL").expectEnd(0, "nothing renews")
	text, err := os.ReadFile(filepath.Join(f.Dir, "url"))
	f.Check(err)
	address, err := url.Parse(string(text))
	f.Check(err)
	password, _ := address.User.Password()
	session, err = server.Connect(address.User.Username(), password, address.Path[1:])
	f.Check(err)
	f.T.Cleanup(session.Close)
	testnode.NoCanary(f.T, "the server's log", []byte(server.Log(f.T)), password, testnode.CanarySecret)
	return session, address.User.Username()
}

// AwaitOutput advances the node's clock until a command's output has a text, or lacks it.
func (f programFixture) awaitOutput(command, text string, want bool) {
	f.T.Helper()
	testnode.Eventually(f.T, fmt.Sprintf("%q in the output of %s is %t", text, command, want), func() error {
		if stdout, stderr, code := f.Try(command, ""); code != 0 || strings.Contains(stdout+stderr, text) != want {
			f.ClockOffset.Add(int64(time.Second))
			return fmt.Errorf("%s%s", stdout, stderr)
		}
		return nil
	})
}

//suite:slow
func TestRevokedWorkloadLosesItsDatabaseSession(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, server := programFixture{testnode.NewBackupFixture(t)}, testnode.StartDatabase(t)
		if _, stderr, code := f.Try(putDatabase(server), testnode.CanarySecret); code == 0 || !strings.Contains(stderr, "databases.private_networks") {
			t.Errorf("a private address that is not listed: exit code %d, %s", code, stderr)
		}
		f.Node.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
		testnode.NotifiedFixture{Fixture: f.Fixture}.Restart(0)
		f.addDatabase(server)
		f.Warder("database rotate shop/main", "rotated")
		session, user := f.openSession(server)
		_, err := session.Query("CREATE TABLE orders AS SELECT 1")
		f.Check(err)
		f.Warder("database users --namespace shop", user+" +app +workload:shop/web +active")
		f.Warder("audit search --action database.connect --format json", user)

		f.Warder("identity revoke workload:shop/web --yes")
		f.awaitOutput("database users --namespace shop", user, false)
		if _, err := session.Query("INSERT INTO orders VALUES (2)"); err == nil {
			t.Error("the revoked workload still writes")
		}
		if got := server.SQL(t, "postgres", "SELECT tableowner, (SELECT count(*) FROM pg_roles WHERE rolname = '"+user+"') FROM pg_tables WHERE tablename = 'orders'"); got != "app 0" {
			t.Errorf("the table's owner and the number of users: %s", got)
		}
		f.Warder("audit search --action database.revoke --format json", "EndDatabaseUser", user)
	})
}

// newDatabaseFixture starts a node with a database and a receiver.
func newDatabaseFixture(t *testing.T) (programFixture, testnode.NotifiedFixture, *programs.Postgres) {
	notified, server := testnode.NotifiedFixture{Fixture: testnode.NewBackupFixture(t), Receivers: stubreceiver.New(t)}, testnode.StartDatabase(t)
	f, loopback := programFixture{notified.Fixture}, []string{"127.0.0.1/32"}
	f.Node.Config.Databases.PrivateNetworks, f.Node.Config.Notify.PrivateNetworks = loopback, loopback
	notified.Restart(0)
	notified.AddReceiver("shop/team", "slack")
	f.addDatabase(server)
	return f, notified, server
}

func TestProgramsGetTheNewAddressOfTheirDatabase(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, notified, server := newDatabaseFixture(t)
		p := f.start("exec --env-from database/shop/app --restart --refresh 1s -- sh -c", `echo "$PGHOST:$PGPORT"; exec sleep 600`)
		p.await(&p.stdout, server.Address+"\n$")
		dir := filepath.Join(f.Dir, "web")
		web, err := client.Dial(client.Config{
			Dial:      memnet.Of(t).Dial,
			Endpoints: []string{"https://" + f.Node.Config.API.Advertise}, CAFile: filepath.Join(dir, "ca.pem"), TrustDomain: testnode.TrustDomain, Timeout: testnode.Timeout,
			AttemptTimeout: testnode.Timeout, Certificate: client.CertificateFiles(filepath.Join(dir, "certificate.pem"), filepath.Join(dir, "key.pem")),
		})
		f.Check(err)
		defer web.Close()
		user, err := web.CreateDatabaseUser(t.Context(), "shop/app")
		f.Check(err)

		byName := strings.Replace(server.Address, "127.0.0.1", "localhost", 1)
		standby := server.StartStandby(t)
		f.Pipe(testnode.CanarySecret, strings.Replace(putDatabase(server), server.Address, byName, 1)+" --tls verify-ca --standby "+standby.Address)
		p.await(&p.stdout, byName+"\n$")
		if lease, err := web.RenewDatabaseUser(t.Context(), "shop/app", user.GetUser(), 0); !lease.GetReplace() { // all that release 0.3.0 reads
			t.Errorf("the holder of a user with the former address gets %v, %v", lease, err)
		}

		server.Crash()
		standby.Promote(t)
		p.await(&p.stdout, standby.Address+"\n$")
		f.Warder("status", "shop/main has failed over to "+standby.Address)
		f.Warder("audit search --action database.write --format json", "FollowDatabaseFailover")
		notified.Await("slack", "has failed over")

		f.Warder("database role put shop/app --database main --rights-of app --address 127.0.0.2:6432 --no-check", "address +127.0.0.2:6432")
		p.await(&p.stdout, "127.0.0.2:6432\n$")
		f.Warder("identity revoke workload:shop/web --yes")
		p.expectEnd(2, "the program was stopped")
	})
}

//suite:slow
func TestAgentThatKeepsRestartingLocksNobodyOut(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		f.Warder("database role put shop/app --database main --rights-of app --max-users 2")
		const agent = "agent secrets --file $DIR/url=database/shop/app:DATABASE_URL"
		for range 4 {
			f.openSession(server)
		}
		f.Warder("database revoke shop/app --yes", "dropped +2")
		for i := range 2 {
			p := f.start(agent + fmt.Sprint(" --file $DIR/user", i, "=database/shop/app:PGUSER"))
			defer p.exitCode()
			defer p.stop()
			p.await(&p.stderr, "the certificate expires")
		}
		f.start(agent+" --once").expectEnd(2, "the limit is 2") // programs that run keep their users
	})
}

//suite:slow
func TestDatabaseTroublesAndRestore(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, notified, server := newDatabaseFixture(t)
		old := f.BackUp("", "full")
		session, unknown := f.openSession(server)

		f.Warder("database rotate shop/main")
		f.BackUp("", "incremental")
		f.LoseDisk()
		restore := "backup restore --original-is-gone " + old + " --socket $SOCKET --from $DIR/backups --yes"
		f.Fails(restore, "database shop/main has a newer password")
		f.Warder(restore + " --undo-revocations")
		f.awaitOutput("status", "can neither renew nor end", true)
		notified.Await("slack", "can neither renew nor end")
		f.Warder("database list --namespace shop", "password authentication failed.*warder database put")
		server.SQL(t, "postgres", "ALTER ROLE warder PASSWORD 'reset'")
		f.Pipe("reset", putDatabase(server))
		f.awaitOutput("database users --namespace shop", unknown, true)
		f.ClockOffset.Add(int64(5 * time.Minute))
		f.awaitOutput("database users --namespace shop", unknown, false)
		if _, err := session.Query("SELECT 1"); err == nil {
			t.Error("a user that the backup does not know still has its session")
		}

		_, stuck := f.openSession(server)
		server.SQL(t, "postgres", "CREATE TABLE theirs ()", "GRANT SELECT ON theirs TO "+stuck)
		f.Warder("database revoke shop/app --yes --user "+stuck, "locked +"+stuck+".*theirs")
		f.Warder("status", "shop/main has users that Warder cannot drop")
		notified.Await("slack", "cannot drop")
		server.SQL(t, "postgres", "DROP TABLE theirs")
		f.awaitOutput("database users --namespace shop", stuck, false)
	})
}

//suite:slow
func TestPutResetsNoSettingOfADatabaseByOmission(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		f.Pipe(testnode.CanarySecret, putDatabase(server)+" --tls verify-ca")
		put := "database put shop/main --dbname postgres --admin warder --address " + server.Address
		f.WantExit(2, put, "add --tls verify-ca --database-ca FILE; to reset it, add --tls verify-full --database-ca none")
		f.Warder("database list -n shop", "verify.ca")
		f.Warder(put + " --tls disable --database-ca none --standby none")
		f.Warder(put + " --tls disable")

		const role = "database role put shop/app --database main --rights-of app"
		f.Warder(role + " --ttl 15m --max-users 7 --address " + server.Address)
		f.WantExit(2, role, "add --address "+server.Address+" --ttl 15m --max-users 7; to reset it, add --address none --ttl 3h --max-users 100")
		f.WantExit(1, role+" --address none,"+server.Address, "none among other values")
		f.Warder(role+" --address none --ttl 3h --max-users 100", "!address")
		f.Warder(role)
	})
}

func TestPlainExecEndsItsProgramWithItsDatabaseUser(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, _ := newDatabaseFixture(t)
		time.Sleep(2 * time.Minute) // PostgreSQL ends the user by real time, which a slow machine lets get ahead
		f.Warder("database role put shop/brief --database main --rights-of app --ttl 10s --max-ttl 12s")
		p := f.start("exec --env-from database/shop/brief -- sh -c", `echo started; exec sleep 60`)
		p.await(&p.stdout, "started")
		p.expectEnd(2, "the program was stopped, because its user of database/shop/brief ends(.|\n)*--restart")
	})
}
