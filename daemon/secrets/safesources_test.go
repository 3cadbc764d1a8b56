package secrets_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"warder/daemon/secrets/rotation"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testnode"
)

const (
	setSource  = "rotation source shop/app --database app --overlap 1s "
	startApp   = "rotation start shop/app "
	unfinished = 3 // the exit code while the login from before the source works
)

// legacyFixture has a server with the login legacy, which Warder has not made.
type legacyFixture struct {
	lockFixture
	url string
}

func withLegacyLogin(t *testing.T, test func(legacyFixture)) {
	testnode.TestFromNow(t, func(t *testing.T) {
		var f legacyFixture
		f.programFixture, f.notified, f.server = newDatabaseFixture(t)
		f.server.SQL(t, "postgres", "CREATE ROLE legacy LOGIN PASSWORD 'old-password' IN ROLE app")
		f.url = "postgres://legacy:old-password@" + f.server.Address + "/postgres"
		test(f)
	})
}

func (f legacyFixture) put(fields ...string) { f.set("put shop/app --profile static", fields...) }

func (f legacyFixture) putLogin() { f.put("username", "legacy", "password", "old-password") }

func (f legacyFixture) destroy() { f.Warder("secret delete shop/app --destroy --keep-copies --yes") }

func (f legacyFixture) get(field string) string { return f.Warder("secret get shop/app " + field) }

func (f legacyFixture) writeSource(text string) {
	f.Check(os.MkdirAll(filepath.Join(f.Dir, "config/shop/sources"), 0o700))
	f.WriteFile("config/shop/sources/app.yaml", []byte(text))
}

const applySource = "apply $DIR/config --yes --accept-risks"

//suite:slow
func TestSourceThatWouldBreakOrMissALoginIsRefused(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		other := strings.Replace(f.url, "legacy", "reader", 1)
		for _, c := range []struct {
			fields       []string
			named, cause string
		}{
			{[]string{"password", "old-password"}, "", "but no user.*--field username="},
			{[]string{"DB_PASSWORD", "old-password"}, "", "leave DB_PASSWORD as it is"},
			{[]string{"DB_PASSWORD", "old-password"}, "DB_PASSWORD=password", "but no user"},
			{[]string{"DB_USER", "legacy", "DB_PASSWORD", "old-password"}, "DATABASE_URL", "leave DB_PASSWORD as it is"},
			{[]string{"DATABASE_URL", f.url, "READ_URL", other}, "", "several logins"},
			{[]string{"DATABASE_URL", "postgres://legacy:old-password@staging/postgres"}, "", "role's address in DATABASE_URL"},
			{[]string{"DATABASE_URL", f.url, "username", "mailer", "password", "of-mail"}, "DATABASE_URL", "for something else"},
			{[]string{"DATABASE_URL", "pgsql:host=db;user=legacy;password=old-password"}, "DATABASE_URL", "cannot parse"},
			{[]string{"DATABASE_URL", "pgsql:host=db;user=legacy;password=old-password"}, "", "leave DATABASE_URL as it is"},
			{[]string{"DATABASE_URL", "redis://:old-password@127.0.0.1:6379/0"}, "DATABASE_URL", "URL of another service"},
		} {
			f.put(c.fields...)
			command := setSource
			if c.named != "" {
				command += "--field " + c.named
			}
			f.Fails(command, c.cause, "!old-password")
			f.writeSource("{database_role: app, every: 30d, fields: [" + c.named + "]}")
			f.Fails(applySource, c.cause, "!old-password")
			f.Fails(startApp, "has no source")
			f.destroy()
		}
	})
}

//suite:slow
func TestFieldsThatClearlyHaveTheLoginRotate(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.put("DATABASE_URL", f.url, "DB_USER", "legacy", "DB_PASSWORD", "old-password", "SMTP_USER", "mailer", "SMTP_PASSWORD", "of-mail")
		f.writeSource("{database_role: app, overlap: 1s}")
		f.Warder(applySource)
		f.Warder(applySource, "no changes")
		f.WantExit(unfinished, startApp)
		f.writeSource("{database_role: app, overlap: 2s}")
		f.Warder(applySource)
		f.WantExit(unfinished, startApp)

		user, password := f.get("DB_USER"), f.get("DB_PASSWORD")
		f.openAs(user, password).Close()
		f.Warder("secret get shop/app DATABASE_URL", "^postgres://wr_.*_b:"+password+"@", user)
		f.Warder("secret get shop/app SMTP_PASSWORD", "^of-mail$")
		f.Warder("export $DIR/exported shop")
		f.Match("the file", f.ReadFile("exported/shop/sources/app.yaml"), []string{"DATABASE_URL", "DB_USER=username", "!SMTP"})
	})
}

func (f lockFixture) openAs(user, password string) programs.Session {
	f.T.Helper()
	session, err := f.server.Connect(user, password, "postgres")
	f.Check(err)
	return session
}

//suite:slow
func TestStoredSourceThatCannotRotateShowsAsFailed(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.put("password", rotation.NewPlaceholder())
		f.Warder(setSource)
		f.Warder("rotation schedule shop/app --every 1m")
		f.set("update shop/app", "DATABASE_URL", f.url)
		time.Sleep(2 * time.Minute)
		f.Warder("rotation status", "failed +source shop/app .*no rotation can start")
		f.Says("diagnose", "no rotation of shop/app can start", "warder rotation source shop/app --off")
		f.Fails(startApp, "leave DATABASE_URL as it is")
		f.Warder("rotation schedule shop/app --off")
		f.Fails("rotation schedule shop/app --every 30d", "leave DATABASE_URL as it is")
		f.Warder("secret show shop/app", "active version +2")

		f.Warder(startApp+"--revoke-after 1s", "warning .*leave DATABASE_URL as it is")
		f.Says("diagnose", "leaves the login in the field DATABASE_URL")
		f.Warder("rotation source shop/app --off")
		f.Warder(setSource + "--field DATABASE_URL --revoke-after 1h")
		f.Warder("rotation schedule shop/app --every 30d")
		f.Says("diagnose", "!leaves the login", "warder rotation source shop/app --revoke-after 0")
	})
}

func (f legacyFixture) grantOnlyToLegacy() {
	f.server.SQL(f.T, "postgres", "CREATE TABLE extra (id int)", "GRANT SELECT ON extra TO legacy")
}

//suite:slow
func TestNoRoutineRotationLosesARight(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		const loss = "SELECT on public.extra.*--accept-losses"
		f.putLogin()
		f.grantOnlyToLegacy()
		f.Fails(setSource, "nothing was stored.*"+loss, "--no-check")
		f.Warder(setSource + " --no-check")
		f.Fails(startApp+"--no-wait", loss)
		f.Fails("rotation schedule shop/app --every 30d", loss)
		f.Warder(showRotation, "not rotated yet")

		f.writeSource("{database_role: app, overlap: 1s, every: 1m}")
		f.Warder(applySource)
		time.Sleep(70 * time.Second)
		f.Warder("rotation status", "failed +source shop/app .*"+loss)
		f.Warder("secret get shop/app username", "^legacy$")

		// Neither a limit nor a temporary table breaks a program.
		f.server.SQL(f.T, "postgres", "GRANT SELECT ON extra TO app", "ALTER ROLE legacy CONNECTION LIMIT 9")
		session := f.openAs("legacy", "old-password")
		defer session.Close()
		_, err := session.Query("CREATE TEMPORARY TABLE scratch (id serial)")
		f.Check(err)
		time.Sleep(time.Minute)
		f.Await("secret get shop/app username", "^wr_")
	})
}

func TestAcceptedOrUrgentRotationNamesItsLosses(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.grantOnlyToLegacy()
		for _, flag := range []string{"--accept-losses", "--revoke-after 1m"} {
			f.putLogin()
			f.Warder(setSource + " --no-check")
			f.WantExit(unfinished, startApp+flag, "warning .*SELECT on public.extra")
			f.destroy()
		}
		f.putLogin()
		f.Warder(setSource + " --no-check")
		f.get("password" + addBob(f.Fixture))
		f.Warder(disableBob)
		f.Says(exposureOfBob+" --rotate", "SELECT on public.extra")
		f.Warder("secret get shop/app username", "^wr_")
	})
}

//suite:slow
func TestRotationIsUnfinishedWhileTheOriginalLoginWorks(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		const statement = `ALTER ROLE "legacy" NOLOGIN`
		f.putLogin()
		f.Warder(setSource)
		for range 2 {
			f.WantExit(unfinished, startApp, statement, "!done")
		}
		time.Sleep(time.Minute)
		f.Warder("rotation status", "unfinished +source shop/app .*"+statement)
		f.Says("diagnose", statement)
		f.Warder(waitForApp) // a script ends the login after the all-clear
		f.openAs("legacy", "old-password").Close()

		f.server.SQL(f.T, "postgres", statement)
		time.Sleep(time.Minute)
		f.Warder("rotation status", "ok +source shop/app .*done")
		f.Warder(startApp, "rotation +done")
	})
}

func TestGapBetweenSessionsRevokesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	testnode.TestFromNow(t, func(t *testing.T) {
		f := newLockFixture(t)
		user, password := f.Warder("secret get shop/app username"), f.Warder("secret get shop/app password")
		f.Warder("rotation source shop/app --overlap 10s")
		f.Warder(startApp + "--no-wait")
		for range 6 {
			time.Sleep(3 * time.Second)
			session := f.openAs(user, password)
			time.Sleep(2 * time.Second)
			session.Close()
		}
		time.Sleep(20 * time.Second)
		f.Warder(showRotation, "waits for +the end of new sessions of the login "+user+` \(lately process \d+`)
		f.Fails(waitForApp, "new sessions")
		f.ClockOffset.Add(int64(5 * time.Minute))
		f.Await(showRotation, "rotation +done")
	})
}

//suite:slow
func TestLoginsOfADeletedSecretAreRevoked(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		rotate := func() (user string) {
			f.putLogin()
			f.Warder(setSource)
			f.WantExit(unfinished, startApp)
			return f.get("username")
		}
		expectLogin := func(user, want string) {
			f.T.Helper()
			if got := f.server.SQL(f.T, "postgres", "SELECT rolcanlogin FROM pg_roles WHERE rolname = '"+user+"'"); got != want {
				f.T.Errorf("rolcanlogin of %s is %s, want %s", user, got, want)
			}
		}
		user := rotate()
		f.Says("secret delete shop/app --destroy --yes", "!"+user)
		expectLogin(user, "f")
		expectLogin("legacy", "t")

		user = rotate()
		f.Warder("secret copy shop/app other/app")
		f.destroy()
		time.Sleep(time.Minute)
		expectLogin(user, "t")

		user = rotate()
		f.Says("secret delete shop/app --yes", user+".* once the secret can no longer be restored")
		time.Sleep(time.Minute)
		f.Warder("secret restore shop/app")
		f.Await(showRotation, "restored at")
		expectLogin(user, "t")
		f.Warder("secret delete shop/app --yes")
		f.Warder("database role delete shop/app --yes")
		f.ClockOffset.Add(int64(31 * 24 * time.Hour))
		time.Sleep(time.Minute)
		expectLogin(user, "f")
	})
}

func TestNewURLGetsTheTLSModeOfItsRole(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.writeSource("{database_role: app, fields: [DATABASE_URL], url_parameters: application_name=web}")
		f.Warder(applySource)
		f.Warder("rotation wait shop/app --timeout 1m")
		f.Warder("secret get shop/app DATABASE_URL", "sslmode=verify-full", "application_name=web")
		f.destroy()

		f.put("note", "no login yet")
		f.Warder(setSource + "--field DATABASE_URL --url-parameters sslmode=require")
		f.Warder(startApp)
		f.Warder("secret get shop/app DATABASE_URL", "sslmode=require", "!verify-full")
	})
}
