package secrets_test

import (
	"testing"
	"time"
)

const addLogin = "--field username,password"

// addRotator returns the option for an operator who may rotate and read shop/app, and no other secret.
func (f legacyFixture) addRotator() string {
	rotator := identityIn(f.Fixture, "operator:shop/rotator", "")
	f.Pipe(`permit (principal == Operator::"shop/rotator", action in [Action::"credential.rotate", Action::"credential.read"],
		resource == Credential::"shop/app");`, "policy put shop/rotator -")
	return rotator
}

// copyOwnLogin copies a login that Warder has made to shop/copy.
func (f legacyFixture) copyOwnLogin() (user, password string) {
	f.put("note", "no login yet")
	f.Warder(setSource + addLogin)
	f.Warder(startApp)
	f.Warder("secret copy shop/app shop/copy")
	return f.get("username"), f.get("password")
}

//suite:slow
func TestRoutineRotationRevokesNoLoginOfAnotherSecret(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		user, password := f.copyOwnLogin()
		f.Fails(startApp+"--timeout 20s", "shop/copy.*warder rotation source shop/copy --database shop/app")
		f.Warder(showRotation+f.addRotator(), "waits for .*another secret", "!shop/copy")
		f.Fails(waitForApp, "another secret")
		f.openAs(user, password).Close()

		f.Warder("rotation source shop/copy --database shop/app --overlap 1m")
		f.Warder("rotation start shop/copy --no-wait")
		time.Sleep(30 * time.Second)
		f.openAs(user, password).Close() // the copy's programs are still switching
		time.Sleep(time.Minute)
		f.Await(showRotation, "rotation +done")
		f.Warder(showRotation, "!shop/copy")
	})
}

func TestCopyDuringARotationKeepsItsLogin(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs several seconds of processor time; make test-long runs it")
	}
	withLegacyLogin(t, func(f legacyFixture) {
		user, password := f.copyOwnLogin()
		f.Warder("secret delete shop/copy --destroy --yes")
		f.Warder("rotation source shop/app --overlap 30s")
		f.Warder(startApp + "--no-wait")
		time.Sleep(15 * time.Second)
		f.set("put other/late --profile static", "url", "postgres://"+user+":"+password+"@pooler/shop")
		time.Sleep(time.Minute)
		f.Warder(showRotation, "waits for .*other/late")
		f.openAs(user, password).Close()
		f.Warder("secret delete other/late --yes")
		f.Await(showRotation, "rotation +done")
	})
}

//suite:slow
func TestUrgentRotationNamesTheCopyThatItBreaks(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.copyOwnLogin()
		f.Warder(startApp+"--revoke-after 5s", "rotation +done", "warning .*shop/copy")
		f.Warder(showRotation+f.addRotator(), "warning .*another secret", "!shop/copy")
		for range 2 { // the copy's password works no more, although its user's name does again
			f.Warder(startApp+"--timeout 20s", "rotation +done", "!shop/copy")
		}

		f.Warder("secret copy shop/app shop/second")
		f.get("password" + addBob(f.Fixture))
		f.Warder(disableBob)
		f.Says(exposureOfBob+" --rotate", "shop/second")
		f.Warder(showRotation, "rotation +done", "warning .*shop/second")
	})
}

//suite:slow
func TestOriginalLoginEndsOnlyAfterItsLastHolder(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		f.put("username", "legacy", "password", "old-password", "DIRECT_URL", "postgres://legacy@direct/postgres", "note", "a legacy app")
		f.set("put shop/worker --profile static", "DB_USER", "legacy", "DB_PASSWORD", "old-password")
		f.set("put shop/rails --profile static", "database.yml", "production:\n  username: legacy\n  password: old-password\n")
		f.set("put shop/unrelated --profile static", "username", "legacy2", "password", "legacy", "url", "postgres://legacy:x@far/other")
		f.Warder(setSource + addLogin)
		holders := []string{"field DIRECT_URL", "shop/rails", "shop/worker", "!unrelated", "!field note", "!NOLOGIN"}
		f.WantExit(unfinished, startApp, holders...)
		f.Says("diagnose", holders...)
		f.Warder("rotation status", "unfinished +source shop/app .*shop/worker", "!NOLOGIN")
		f.Warder(showRotation+f.addRotator(), "another secret", "!shop/worker", "!NOLOGIN")

		f.Warder("secret update shop/app --remove DIRECT_URL")
		f.Warder("secret delete shop/rails --yes")
		f.Warder("rotation source shop/worker --database app --overlap 1m")
		f.Warder("rotation start shop/worker --no-wait")
		time.Sleep(30 * time.Second)
		f.Warder(showRotation, "shop/worker", "!NOLOGIN")
		time.Sleep(time.Minute)
		f.Await(showRotation, `ALTER ROLE "legacy" NOLOGIN`)
	})
}

//suite:slow
func TestSourceDoesNotGuessWhichFieldsProgramsRead(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		for _, c := range []struct {
			fields []string
			cause  string
		}{
			{[]string{"database.yml", "username: legacy\npassword: old-password\n"}, "leave database.yml as it is.*--field username,password"},
			{[]string{"value", "old-password"}, "leave value as it is"},
			{[]string{"username", "legacy", "password", "old-password", "PGPASSWORD", "old-password"}, "--field PGPASSWORD=password"},
		} {
			f.put(c.fields...)
			f.Fails(setSource, c.cause, "!old-password")
			f.writeSource("{database_role: app}")
			f.Fails(applySource, c.cause)
			f.destroy()
		}
		f.put("username", "legacy", "password", "old-password", "PGPASSWORD", "old-password")
		f.Warder(setSource + "--field PGPASSWORD=password")
		f.WantExit(unfinished, startApp)
		f.openAs(f.get("username"), f.get("PGPASSWORD")).Close()
	})
}

//suite:slow
func TestMissingRightIsNamedBeforeTheScheduleIsDue(t *testing.T) {
	withLegacyLogin(t, func(f legacyFixture) {
		const loss = "SELECT on public.extra"
		f.putLogin()
		f.grantOnlyToLegacy()
		f.writeSource("{database_role: app, every: 30d}")
		f.Warder(applySource)
		time.Sleep(time.Minute)
		f.Await(showRotation, "warning .*"+loss)
		f.Says("diagnose", loss)

		f.server.SQL(f.T, "postgres", "GRANT SELECT ON extra TO app")
		f.ClockOffset.Add(int64(10 * time.Minute))
		time.Sleep(time.Minute)
		f.Warder(showRotation, "!"+loss)
	})
}
