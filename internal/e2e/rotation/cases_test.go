//go:build e2e

package rotation_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/internal/sockets"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/internal/testkit/testnode"
)

const (
	setSource = "rotation source shop/db --database app --overlap 1s --format json "
	putRole   = "database role put shop/app --database main --rights-of app "
	status    = "rotation status shop/db"
	exposure  = "identity exposure operator:shop/bob"
	databases = "database list --namespace shop --format json"
	twoChecks = 65 * time.Second
)

var legacy = account{"legacy", "p@ss/word"}

// caseFixture is a node in virtual time, with a real server.
type caseFixture struct {
	*testnode.Fixture
	server sqlServer
}

func withProgramsAt(t *testing.T, start func(*testing.T) sqlServer, test func(*caseFixture)) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f := &caseFixture{testnode.NewBackupFixture(t), start(t)}
		f.Node.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
		testnode.NotifiedFixture{Fixture: f.Fixture}.Restart(0)
		f.Pipe(`permit (principal is Operator, action == Action::"credential.reveal", resource);`, "policy put shop/read -")
		f.Warder("identity create operator:shop/bob --out $DIR/bob")
		test(f)
	})
}

// withRole runs a test with the database shop/main and its role shop/app, at some kinds of server.
func withRole(t *testing.T, kinds string, test func(*caseFixture)) {
	for kind := range strings.FieldsSeq(kinds) {
		t.Run(kind, func(t *testing.T) {
			withProgramsAt(t, func(t *testing.T) sqlServer { return startServer(t, kind) }, func(f *caseFixture) {
				f.Warder(f.putDatabase(f.server.address) + "--tls verify-full --database-ca " + f.server.caFile)
				f.Warder(putRole)
				test(f)
			})
		})
	}
}

func (f *caseFixture) file(name, text string) string {
	f.Check(os.WriteFile(filepath.Join(f.Dir, name), []byte(text), 0o600))
	return "@$DIR/" + name
}

func (f *caseFixture) putDatabase(address string) string {
	return fmt.Sprintf("database put shop/main --engine %s --address %s --dbname shop --admin warder --password %s "+
		"--tls disable --database-ca none ",
		f.server.kind, address, f.file("admin-password", adminPassword))
}

// putSecret creates the login legacy, and stores names and values as shop/db.
func (f *caseFixture) putSecret(fields ...string) {
	f.sql("CREATE USER legacy "+f.server.pick("PASSWORD", "IDENTIFIED BY")+" '"+legacy.password+"'",
		f.server.pick("GRANT app", "GRANT ALL ON shop.*")+" TO legacy")
	if f.server.mysql != nil { // no role may have it
		f.sql("REVOKE EVENT ON shop.* FROM legacy")
	}
	command := "secret put shop/db"
	for i := 0; i < len(fields); i += 2 {
		command += " --field " + fields[i] + "=" + f.file(fields[i], fields[i+1])
	}
	f.Warder(command)
}

func (f *caseFixture) putLegacy() { f.putSecret("username", legacy.name, "password", legacy.password) }

func (f *caseFixture) rotateFirst() account {
	f.Warder("secret put shop/db --generate note")
	f.Warder(setSource + "--field username,password")
	return f.rotate()
}

func (f *caseFixture) sql(statements ...string) string {
	f.T.Helper()
	return f.server.sql(f.T, statements...)
}

func (f *caseFixture) field(name string) string { return f.Warder("secret get shop/db " + name) }

func (f *caseFixture) active() account { return account{f.field("username"), f.field("password")} }

func (f *caseFixture) readAsBob() { f.Warder("secret get shop/db --context $DIR/bob/context.yaml") }

func (f *caseFixture) rotate(patterns ...string) account {
	f.T.Helper()
	return f.rotateWith("", patterns...)
}

// rotateWith expects the exit code 3 while the login from before the source works.
func (f *caseFixture) rotateWith(flags string, patterns ...string) account {
	f.T.Helper()
	stdout, stderr, code := f.Try("rotation start shop/db --timeout 3m "+flags, "")
	f.want(stdout, patterns...)
	f.want(fmt.Sprint(code, " ", stdout, stderr), "(?s)^0 .*rotation +done|^3 .*rotation +rotated")
	return f.active()
}

// as runs statements in a session of their own, and returns the result of the last.
func (f *caseFixture) as(a account, statements ...string) (result string) {
	f.T.Helper()
	opened, err := f.server.connect(a.name, a.password)
	f.Check(err)
	defer opened.Close()
	for _, statement := range statements {
		result, err = opened.Query(statement)
		f.Check(err)
	}
	return result
}

func (f *caseFixture) want(got string, patterns ...string) {
	f.T.Helper()
	f.Match("the result", got, patterns)
}

func TestCaseMappedFields(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		f.putSecret("DB_USER", legacy.name, "DB_PASSWORD", legacy.password)
		f.Fails(setSource+"--field DB_USER", "DB_USER=username")
		f.Fails(setSource+"--field DB_PASSWORD=username", "cannot get the user", "!p@ss")
		f.Fails(setSource+"--field DB_PASSWORD=password", "changes the user too")
		f.Warder(setSource, "DB_USER=username", "legacy", "!would|changes|failed")
		opened, err := f.server.connect(legacy.name, legacy.password)
		f.Check(err)
		defer opened.Close()
		process, _ := opened.Query("SELECT pg_backend_pid()")
		for range 3 {
			a := f.rotate("legacy.* still had sessions: process " + process)
			f.want(f.as(account{f.field("DB_USER"), f.field("DB_PASSWORD")}, "SELECT session_user"), a.name)
		}
		f.Fails(setSource+"--field DB_USER=PGHOST,DB_PASSWORD=password", "first remove it")
		f.sql("ALTER ROLE legacy NOLOGIN")
		f.Warder(setSource, "still has sessions")
		f.sql("SELECT pg_terminate_backend(" + process + ", 30000)")
		f.Warder(setSource, "!legacy")
		f.Warder("export $DIR/config shop")
		f.Warder("rotation source shop/db --off")
		f.Warder("apply $DIR/config --yes --accept-risks")
		old := f.active()
		f.want(f.rotate("!earlier login").name, f.field("DB_USER"))
		f.Check(f.server.refuses(old))
	})
}

func (f *caseFixture) nodePostgres() string {
	command := exec.Command("node", "../clients/postgres/query.mjs")
	command.Env = []string{"DATABASE_URL=" + f.field("DATABASE_URL")}
	output, _ := command.CombinedOutput()
	return string(output)
}

func TestCaseOnlyAURL(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		f.putSecret("DATABASE_URL", "postgres://legacy:p%40ss%2Fword@"+f.server.address+
			"/shop?sslmode=verify-full&user=legacy&options=-c%20search_path%3Dshop&sslrootcert="+f.server.caFile)
		f.want(f.nodePostgres(), "^true shop legacy")
		f.readAsBob()
		f.Warder(setSource+"--field DATABASE_URL", "!lacks|failed")
		f.Warder("identity disable operator:shop/bob --yes")
		f.WantExit(2, exposure+" --rotate", "exposed +earlier login +shop/db:legacy")
		for range 2 {
			f.want(f.nodePostgres(), "^true shop "+f.active().name)
			f.rotate()
		}
		f.Warder("secret delete shop/db --yes")
		f.WantExit(2, exposure, "exposed +earlier login +shop/db:legacy", "!wr_db")
		f.sql("DROP ROLE legacy")
		time.Sleep(twoChecks)
		f.Warder(exposure)
	})
}

func TestCaseURLWithoutTLSIsRepaired(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		diagnosis := func() string { output, _, _ := f.Try("diagnose --format json", ""); return output }
		f.Warder(putRole + "--tls unset") // like a role of release 0.8.0
		f.Warder("secret put shop/db --generate note")
		f.Warder(setSource+"--field DATABASE_URL", "--url-parameters sslmode=verify-full")
		f.rotate()
		f.want(f.nodePostgres(), "^false")
		f.want(diagnosis(), "DATABASE_URL of shop/db lacks the database's TLS mode", "!-w1")
		f.Fails(setSource+"--url-parameters host=127.0.0.1", "cannot set the user")
		f.Warder(setSource+"--url-parameters sslmode=verify-full&sslrootcert="+f.server.caFile, "until the next rotation")
		f.rotate()
		f.want(f.nodePostgres(), "^true")
		f.want(diagnosis(), "!DATABASE_URL")
	})
}

func TestCaseLossesAreNamed(t *testing.T) {
	withRole(t, "postgresql postgresql-16.4", func(f *caseFixture) {
		f.putLegacy()
		f.sql("CREATE POLICY fine ON orders TO app USING (true)", "CREATE POLICY open ON orders USING (true)", "GRANT SELECT ON orders TO legacy")
		f.Warder(setSource, "!; |lacks|failed")
		f.sql("CREATE POLICY named ON orders TO legacy USING (true)", "CREATE POLICY asks ON orders USING (current_user = 'legacy')",
			"CREATE SCHEMA AUTHORIZATION legacy", "ALTER ROLE legacy SET work_mem = '9MB'", "CREATE TABLE extra (id int)",
			"GRANT SELECT ON extra TO legacy", "ALTER DEFAULT PRIVILEGES FOR ROLE legacy GRANT SELECT ON TABLES TO PUBLIC")
		f.as(legacy, "CREATE FUNCTION f() RETURNS int SECURITY DEFINER RETURN 1")
		f.Fails(setSource, "asks on public.orders, named on public.orders;", "search_path = legacy", "SET: work_mem",
			"ALTER DEFAULT PRIVILEGES", "definer.*function legacy.f", "SELECT on public.extra")
		f.want(f.sql("SELECT rolname FROM pg_roles"), "!trial")
	})
	withRole(t, "mysql mariadb", func(f *caseFixture) {
		f.putLegacy()
		f.sql("GRANT EVENT ON shop.* TO legacy")
		f.Fails(setSource, `lacks: EVENT on shop\.\*;`)
		f.Warder(setSource + "--no-check")
		f.Fails("rotation start shop/db", "lacks: EVENT.*--accept-losses")
		f.sql("REVOKE EVENT ON shop.* FROM legacy")
		f.Warder(setSource, "!; |lacks|failed")
		f.sql("CREATE DATABASE more", "CREATE TABLE more.extra (id int)", "GRANT SELECT ON more.* TO legacy")
		f.as(legacy, "CREATE VIEW recent AS SELECT * FROM orders")
		f.Fails(setSource, "lacks: more.extra", "definer.*view recent")
		f.readAsBob()
		f.Warder("identity disable operator:shop/bob --yes")
		f.Warder("secret delete shop/db --yes")
		f.sql("GRANT SELECT (User) ON mysql.user TO warder")
		time.Sleep(twoChecks)
		f.WantExit(2, exposure, "earlier login +shop/db:legacy")
		f.sql("DROP USER legacy")
		time.Sleep(twoChecks)
		f.Warder(exposure)
	})
}

func TestCaseBothLoginsCanDoTheSame(t *testing.T) {
	withRole(t, "postgresql-16.4", func(f *caseFixture) {
		const facts = "SELECT current_user, current_setting('work_mem')"
		first := f.rotateFirst()
		f.sql("ALTER ROLE app SET work_mem = '7MB'")
		time.Sleep(twoChecks)
		f.want(f.as(first, facts), "^app 7MB$")
		f.want(f.as(first, "DISCARD ALL", "CREATE TABLE late (id int)", "ALTER ROLE SESSION_USER IN DATABASE shop SET role = none",
			"ALTER ROLE SESSION_USER SET work_mem = '1MB'", "SELECT current_user"), first.name)
		f.Warder(setSource + "--overlap 1h")
		f.Warder("rotation start shop/db --no-wait")
		f.Await(status, "end of the overlap")
		f.as(f.active(), "ALTER TABLE late ADD more int")
		f.Warder(setSource)
		f.Await(status, "rotation +done")
		f.want(f.as(f.rotate(), facts+", session_user"), "^app 7MB "+first.name)
	})
}

func TestCasePoolerWithAFileOfUsers(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		pooler := f.server.postgres.StartPgBouncer(f.T)
		f.Fails(putRole+"--address "+pooler.Address, "could not log in at "+pooler.Address)
		f.Warder(putRole + "--no-check --address " + pooler.Address)
		f.putLegacy()
		f.readAsBob()
		f.Fails(setSource, pooler.Address+" refuses")
		f.Warder(setSource + "--no-check")
		f.Fails("rotation start shop/db --timeout 3m", pooler.Address+" refuses", "the old value stays active")
		f.Await(status, "rotation +failed at")
		f.want(f.active().name, "^legacy$")
		f.Warder("identity disable operator:shop/bob --yes")
		f.WantExit(2, exposure+" --rotate") // only the primary counts
		f.Warder(status, "rotation +rotated", "warning .*refuses")
		memnet.Route(f.T, pooler.Address, func(ctx context.Context, _, _ string) (net.Conn, error) { // a firewall
			<-ctx.Done()
			return nil, ctx.Err()
		})
		f.Warder(setSource+"--timeout 10s", "cannot test logins at "+pooler.Address)
		f.rotate("cannot test logins at " + pooler.Address)
	})
}

func TestCaseLeaverAtAPooler(t *testing.T) {
	for _, wasRotated := range []bool{false, true} {
		withRole(t, "postgresql", func(f *caseFixture) {
			pooler := &programs.Postgres{Address: f.server.postgres.StartPgBouncer(f.T, "auth_user = postgres", "min_pool_size = 2").Address}
			f.Warder(putRole + "--address " + pooler.Address)
			leaked := f.rotateFirst()
			f.readAsBob()
			idle, err := pooler.Connect(leaked.name, leaked.password, "shop")
			f.Check(err)
			defer idle.Close()
			if wasRotated { // so the exposure has nothing left to rotate
				f.Fails("rotation start shop/db --timeout 20s", "if only a pooler keeps them, run warder rotation finish")
				f.Warder("rotation finish shop/db --yes")
			}
			f.Warder("identity disable operator:shop/bob --yes")
			f.Warder("secret update shop/db --generate note")
			f.Warder(exposure+" --rotate", "revoked")
			f.Warder(setSource + "--revoke-after 2s")
			for range 3 {
				f.want(f.rotate().name, "!"+leaked.name)
			}
			if _, err := idle.Query("SELECT * FROM orders"); err == nil {
				f.T.Error("the leaver's session reads again")
			}
		})
	}
}

func (f *caseFixture) admit(users string) {
	rules := "host all postgres 127.0.0.1/32 trust\nhostnossl all all 127.0.0.1/32 scram-sha-256\n" // only the node uses TLS
	f.Check(os.WriteFile(f.sql("SHOW hba_file"), []byte(rules+"host all "+users+" 127.0.0.1/32 scram-sha-256\n"), 0o600))
	f.server.stop()
	f.server.postgres.Start(f.T)
}

func TestCaseAdmittedByName(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		const advice = "must admit all members"
		f.putLegacy()
		f.admit("warder,legacy")
		f.Fails(setSource, advice)
		f.Warder(setSource + "--no-check")
		f.Fails("rotation start shop/db --timeout 3m", advice, "the old value stays active")
		f.Await(status, "rotation +failed at")
		f.admit("all")
		first, second := f.rotate(), f.rotate()
		f.admit("warder," + first.name + "," + second.name)
		working := f.rotate()
		f.readAsBob()
		f.Warder("identity disable operator:shop/bob --yes")
		_, _, _ = f.Try(exposure+" --rotate", "") // it takes new names
		f.Await(status, "rotation +failed at.*"+advice)
		f.want(f.active().name, working.name)
		f.Check(f.server.serves(working))
	})
}

func TestCaseStaleFieldOutlastsRotations(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		const wait = "rotation wait shop/db --timeout 5s"
		f.putSecret("username", legacy.name, "password", legacy.password, "url", "password="+legacy.password)
		f.Warder(setSource + "--revoke-after 2s")
		for range 3 {
			f.rotate()
			f.Fails(wait, "the field url")
		}
		f.Warder("secret update shop/db --field url=" + f.file("url", "none"))
		f.Warder(wait)
		f.rotate()
		f.Warder(wait)
	})
}

func TestCaseLoginsInOtherForms(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		f.putSecret("DATABASE_URL", "host=127.0.0.1 user=legacy password="+legacy.password)
		f.sql("CREATE ROLE team ROLE legacy", "CREATE SCHEMA more", "CREATE SEQUENCE ids", "CREATE FUNCTION f() RETURNS int RETURN 1",
			"REVOKE ALL ON FUNCTION f FROM PUBLIC", "GRANT ALL ON FUNCTION f TO team", "GRANT USAGE ON ids TO team",
			"GRANT USAGE ON SCHEMA more TO team")
		f.readAsBob()
		f.Fails(setSource+"--field DATABASE_URL", "EXECUTE on public.f", "USAGE on public.ids", "USAGE on schema more")
		f.Warder(setSource + "--field DATABASE_URL --no-check")
		f.Warder("identity disable operator:shop/bob --yes")
		f.WantExit(2, exposure+" --rotate", "exposed +earlier login +shop/db:legacy")
		active, url := f.active(), f.file("url", f.field("DATABASE_URL"))
		f.Warder("secret delete shop/db --yes")
		f.Warder("secret put shop/db --field DATABASE_URL=" + url)
		time.Sleep(twoChecks)
		f.Warder(databases, "!wr_db")
		f.Fails("database revoke shop/app --yes --user "+active.name, "a secret still has this login")
	})
}

func TestCaseClustersShareAnAdministrator(t *testing.T) {
	f := newStoreFixture(t, startServer(t, "postgresql"))
	f.enable(f.NewPair("web"), "a")
	t.Run("other", func(t *testing.T) {
		other := newStoreFixture(t, f.server)
		for range 2 {
			other.check(asError(other.checked().Lacking))
		}
	})
}

func TestCaseOnlyProgramsAreAdmitted(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		f.admit("warder")
		f.putLegacy()
		f.Warder(setSource, "the first program that switches is the test.*pg_hba.conf")
		first, second := f.rotate("cannot test"), f.rotate()
		f.Check(f.server.refuses(first))
		f.Check(f.server.serves(second))
		f.admit("all")
		f.rotate("!cannot test")
	})
}

func TestCaseLaggingStandby(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		old, primary := f.rotateFirst(), f.server.postgres
		standby := primary.StartStandby(f.T)
		f.Warder(f.putDatabase(primary.Address) + "--standby " + standby.Address)
		standby.SQL(f.T, "shop", "ALTER SYSTEM SET primary_conninfo = ''")
		standby.Stop()
		standby.Start(f.T)
		f.Fails("rotation start shop/db --timeout 20s", standby.Address+" refuses")
		f.want(f.active().name, old.name)
		primary.Crash()
		standby.Promote(f.T)
		f.server.postgres = standby
		f.Check(f.server.serves(f.active()))
		f.Await(status, "rotation +done")
		f.Check(f.server.serves(f.active()))
		f.Check(f.server.refuses(old))
	})
}

// Warder ends and counts sessions only at the servers that may get the administrator's password.
func TestCaseUnlistedStandbyIsNamed(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		f.rotateFirst()
		primary := f.server.postgres
		standby := primary.StartStandby(f.T)
		f.Warder(putRole + "--address " + standby.Address)
		f.Warder("rotation start shop/db", standby.Address+" is a standby that the database does not list")
		f.Warder(f.putDatabase(primary.Address) + "--standby " + standby.Address)
		f.Warder("rotation start shop/db", "rotation +done", "!is a standby")
	})
}

func TestCaseReplicaOfMySQLIsNamed(t *testing.T) {
	withRole(t, "mysql mariadb", func(f *caseFixture) {
		replica := startServer(f.T, f.server.kind)
		catchUp := replica.mysql.Follow(f.T, f.server.mysql)
		f.Warder(f.putDatabase(f.server.address))
		f.rotateFirst()
		f.rotate("!is a replica")
		catchUp()
		f.Warder(putRole + "--address " + replica.address)
		f.rotate(replica.address + " is a replica, where Warder sees and ends no session")
	})
}

func TestCasePoolerAdmitsByName(t *testing.T) {
	withRole(t, "postgresql", func(f *caseFixture) {
		rules := filepath.Join(filepath.Dir(f.server.caFile), "pooler_hba.conf")
		f.Check(os.WriteFile(rules, []byte("host all legacy 127.0.0.1/32 scram-sha-256\n"), 0o644)) //nolint:gosec // another user reads it
		pooler := f.server.postgres.StartPgBouncer(f.T, "auth_user = postgres", "auth_type = hba", "auth_hba_file = "+rules)
		f.Fails(putRole+"--address "+pooler.Address, "admits no such login")
		f.Warder(putRole + "--no-check --address " + pooler.Address)
		f.putLegacy()
		f.Warder(setSource + " --no-check")
		f.Fails("rotation start shop/db --timeout 3m", "auth_hba_file", "the old value stays active")
	})
}

// replica is a second server. After lag, it gets no more changes.
type replica struct{ catchUp, lag, promote func() }

// addReplica gives the database a name that follows the primary.
func (f *caseFixture) addReplica() replica {
	var r replica
	var target atomic.Value
	target.Store(f.server.address)
	const name = "127.0.0.1:1"
	memnet.Route(f.T, name, func(ctx context.Context, network, _ string) (net.Conn, error) {
		return sockets.Network{}.Dial(ctx, network, target.Load().(string))
	})
	f.Warder(f.putDatabase(name))
	next := f.server
	if primary := f.server.postgres; primary != nil {
		r.lag = func() {
			next.postgres = primary.StartStandby(f.T)
			next.postgres.Promote(f.T)
			next.address = next.postgres.Address
		}
	} else {
		next = startServer(f.T, f.server.kind)
		r.catchUp = next.mysql.Follow(f.T, f.server.mysql)
		r.lag = func() { r.catchUp(); next.sql(f.T, "STOP REPLICA") }
	}
	r.promote = func() {
		f.server.stop()
		f.server = next
		target.Store(next.address)
	}
	return r
}

func TestCaseFailoverLosesChanges(t *testing.T) {
	withRole(t, "postgresql mysql mariadb", func(f *caseFixture) {
		r := f.addReplica()
		rotated := func(name string) account {
			f.Warder("rotation start shop/" + name + " --revoke-after 1s")
			return account{f.Warder("secret get shop/" + name + " username"), f.Warder("secret get shop/" + name + " password")}
		}
		first := map[string]account{}
		for _, name := range []string{"locked", "dropped", "waiting"} {
			f.Warder("secret put shop/" + name + " --generate note")
			f.Warder("rotation source shop/" + name + " --database app --overlap 1h --field username,password")
			first[name] = rotated(name)
		}
		f.rotateFirst()
		revoked := f.rotate()
		f.sql("DROP USER " + first["dropped"].name)
		time.Sleep(twoChecks)
		f.sql("ALTER USER " + first["locked"].name + f.server.pick(" NOLOGIN PASSWORD NULL", " ACCOUNT LOCK"))
		r.lag()
		active := f.rotate() // the replica has this name as revoked
		f.Fails("rotation start shop/waiting --timeout 5s", "overlap")
		r.promote()
		f.Check(f.server.serves(revoked))
		f.Warder("rotation finish shop/waiting --yes --timeout 2m")
		f.Check(f.server.serves(account{f.Warder("secret get shop/waiting username"), f.Warder("secret get shop/waiting password")}))
		time.Sleep(twoChecks)
		f.Check(f.server.serves(active))
		for _, a := range []account{revoked, first["locked"], first["dropped"], first["waiting"]} {
			f.Check(f.server.refuses(a))
		}
	})
}

func TestCasePromotedReplicaRenewsAndExpires(t *testing.T) {
	for _, kind := range []string{"mysql", "mariadb"} {
		t.Run(kind, func(t *testing.T) {
			f, next := newStoreFixture(t, startServer(t, kind)), startServer(t, kind)
			catchUp := next.mysql.Follow(t, f.server.mysql)
			renewed, idle := f.createUser(), f.createUser()
			catchUp()
			next.sql(t, "STOP REPLICA")
			f.server = next
			f.check(f.put(func(s *engine.Server) { s.Address, s.TLS, s.CA = next.address, engine.NoTLS, "" }))
			f.ahead = time.Hour
			_, err := f.Renew(t.Context(), f.id, database.Holder{Identity: f.holder}, renewed.name, 0)
			f.check(err)
			f.sql("ALTER DEFINER=warder EVENT warder." + idle.name + " ON SCHEDULE AT NOW() + INTERVAL 2 SECOND")
			testcluster.Eventually(t, "the event runs", time.Minute, func() error { return next.refuses(idle) })
			f.open(renewed)
		})
	}
}

func TestCaseTriggerOfALogin(t *testing.T) {
	withRole(t, "mariadb", func(f *caseFixture) {
		const trigger, insert = " TRIGGER counts BEFORE INSERT ON orders FOR EACH ROW SET NEW.id = 1", "INSERT INTO orders VALUES (0)"
		r := f.addReplica()
		f.sql("SET GLOBAL log_bin_trust_function_creators = 1")
		first := f.rotateFirst()
		f.as(first, "CREATE"+trigger)
		f.Warder(setSource + "--overlap 1h")
		f.Fails("rotation start shop/db --timeout 10s", "trigger counts.*DEFINER=CURRENT_ROLE")
		f.want(f.active().name, first.name)
		f.as(first, "DROP TRIGGER counts")
		f.Await(status, "end of the overlap")
		f.as(first, "CREATE"+trigger)
		f.Warder(setSource)
		f.Await(status, "waits for .*trigger counts")
		f.as(first, "CREATE OR REPLACE DEFINER=CURRENT_ROLE"+trigger)
		f.Await(status, "rotation +done")
		f.as(f.active(), insert)
		r.catchUp()
	})
}

func TestCaseLoginsOutliveSecrets(t *testing.T) {
	withRole(t, "postgresql mariadb", func(f *caseFixture) {
		const revoke = "database revoke shop/app --user "
		backup := f.BackUp("", "full")
		first := f.rotateFirst()
		f.readAsBob()
		f.Warder("identity disable operator:shop/bob --yes")
		f.Fails(revoke+first.name+" --yes", "a secret still has this login")
		f.Warder("rotation source shop/db --off")
		time.Sleep(twoChecks)
		f.Warder(databases, "!wr_db")
		f.Warder("secret delete shop/db --yes")
		f.WantExit(2, exposure, "exposed +earlier login +shop/db:"+first.name)
		f.Await(databases, revoke+first.name)
		f.Check(f.server.serves(first))
		f.Warder(revoke + first.name + " --yes")
		f.Check(f.server.refuses(first))
		f.Warder(exposure)

		unknown := f.rotateFirst()
		f.Restore(backup)
		time.Sleep(twoChecks)
		f.Warder("status --format json", "the login "+unknown.name+" may still work", revoke+unknown.name, "!"+first.name)
		f.Check(f.server.serves(unknown))
		f.Warder("database role delete shop/app --yes --stop-programs")
		f.Warder("database delete shop/main --yes", "abandoned +"+unknown.name)
	})
}
