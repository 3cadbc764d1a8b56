//go:build e2e

package workloads_test

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestDatabaseUsers(t *testing.T) {
	withEachPostgres(t, func(t *testing.T, pg *programs.Postgres) {
		for name, test := range map[string]func(*storeFixture){
			"expiry": testExpiry, "renewal": testRenewal, "objects": testObjectsOutliveTheirUser, "blocking": testUserCannotBlockItsEnd, "stuck": testStuckDrop,
			"setup": testSetup, "concurrency": testConcurrentUsers, "crashes": testCrashesLeaveNoUser, "rotation": testRotationLosesNoPassword,
			"restore": testUnknownAndMissingUsers, "standby": testStandby, "deletion": testDeletion, "lockout": testUserCannotLockTheAdministratorOut,
			"address": testAnotherAddress, "settings": testSettings, "crash loop": testCrashLoop,
		} {
			t.Run(name, func(t *testing.T) { test(newStoreFixture(t, pg)) })
		}
	})
}

func testExpiry(f *storeFixture) {
	u := f.logIn()
	if got := f.sql("SELECT round(extract(epoch FROM rolvaliduntil - now()) / 3600) FROM pg_roles WHERE rolname = '" + u.name + "'"); got != "3" {
		f.Errorf("in a server with another time zone, the user lasts %s hours, want 3", got)
	}
	_, err := u.Query("SET ROLE NONE; ALTER ROLE " + u.name + " VALID UNTIL 'infinity'")
	f.wantError(err, "permission denied")
	if log := f.pg.Log(f.T); strings.Contains(log, u.password) || strings.Contains(log, firstPassword) || !strings.Contains(log, "SCRAM-SHA-256$") {
		f.Error("the server's log must have verifiers, and no password")
	}
	f.ahead = 3 * time.Hour
	f.wantGone(u.Session)

	f.ahead = -4 * time.Hour // so the server sees a user that has expired, and that no sweep has ended
	expired, err := f.create()
	f.check(err)
	_, err = f.pg.Connect(expired.name, expired.password, f.server.DBName)
	f.wantError(err, "password authentication failed")
}

func testAnotherAddress(f *storeFixture) {
	u := f.logIn()
	f.server.Address, f.server.TLS = strings.Replace(f.pg.Address, "127.0.0.1", "localhost", 1), engine.VerifyCA
	_, warnings, err := f.Put(f.Context(), f.id, f.server, "", false)
	f.check(err)
	lease, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, u.name, 0)
	if _, failure := u.Query("SELECT 1"); err != nil || failure != nil || !lease.Replace || strings.Contains(fmt.Sprint(warnings), "ended") {
		f.Errorf("under another name of the server, the user must work until its holder has replaced it: %+v, %v, %v, %q", lease, err, failure, warnings)
	}

	other := programs.StartPostgres(f.T, programs.DebianPostgres(f.T))
	other.SQL(f.T, "postgres", "CREATE ROLE "+f.admin+" LOGIN CREATEROLE PASSWORD '"+firstPassword+"'")
	ca, err := os.ReadFile(other.CAFile)
	f.check(err)
	f.server.Address, f.server.DBName, f.server.CA = other.Address, "postgres", string(ca)
	_, warnings, err = f.Put(f.Context(), f.id, f.server, "", false)
	if _, failure := u.Query("SELECT 1"); err != nil || failure == nil || len(warnings) > 0 {
		f.Errorf("a session at the former server must end: %v, %v, %q", err, failure, warnings)
	}
	f.wantError(f.CheckHolder(f.Context(), identity.Principal{Kind: identity.Workload, Namespace: f.id.Namespace, Name: identity.MustName("typo")}), "no such identity")
}

func testRenewal(f *storeFixture) {
	u := f.logIn()
	for step := 1; ; step++ {
		f.ahead += 15 * time.Minute
		lease, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, u.name, 0)
		f.check(errors.Join(err, f.Sweep(f.Context())))
		if lease.Replace {
			if f.ahead < 21*time.Hour || lease.ExpiresIn < 2*time.Hour-time.Minute {
				f.Errorf("after %s: %+v", f.ahead, lease)
			}
			break
		}
		if lease.ExpiresIn-lease.RenewWithin < 2*time.Hour-time.Minute || step > 100 {
			f.Fatalf("after %s, the user would not survive an outage of 2h: %+v", f.ahead, lease)
		}
	}
	if got := f.sql("SELECT round(extract(epoch FROM rolvaliduntil - now()) / 3600) FROM pg_roles WHERE rolname = '" + u.name + "'"); got != "24" {
		f.Errorf("the server lets the user last %s hours, want 24", got)
	}
	_, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.newHolder("other")}, u.name, 0)
	f.wantError(err, "another identity")

	next := f.logIn()
	f.role.DBName = "postgres"
	f.check(f.putRole())
	if lease, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, next.name, 0); err != nil || !lease.Replace {
		f.Errorf("after a change of the role: %+v, %v", lease, err)
	}
	_, err = f.identities.SetState(f.Context(), f.holder.Principal, registry.Disabled)
	f.check(err)
	f.wantGone(u.Session, next.Session)
}

func testObjectsOutliveTheirUser(f *storeFixture) {
	other := "other " + f.server.DBName
	f.sql("CREATE DATABASE " + quoted(other) + " OWNER " + f.app)
	u := f.logIn("CREATE TABLE plain AS SELECT 1", "SET ROLE NONE", "CREATE TABLE evading AS SELECT 2", "SELECT lo_from_bytea(4711, 'large')",
		"ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC", "CREATE TEMPORARY TABLE live ()")
	elsewhere := f.open(f.pg, u, other, "SET ROLE NONE", "CREATE TABLE far AS SELECT 3")
	f.logIn("SELECT * FROM plain") // while both exist
	if outcome := f.revokeAll(); outcome.Dropped == 0 {
		f.Errorf("%+v", outcome)
	}
	f.wantGone(u.Session, elsewhere)
	next := f.logIn("INSERT INTO plain SELECT * FROM evading", "SELECT lo_get(4711)", "DROP TABLE evading")
	f.open(f.pg, next, other, "INSERT INTO far VALUES (4)")
}

func testUserCannotBlockItsEnd(f *storeFixture) {
	db := quoted(f.server.DBName)
	u := f.logIn("CREATE TABLE orders ()", "ALTER DATABASE "+db+" SET default_transaction_read_only = on", "ALTER DATABASE "+db+" SET role = "+f.app,
		"CREATE VIEW public.pg_stat_activity AS SELECT * FROM pg_catalog.pg_stat_activity WHERE false", "ALTER DATABASE "+db+" SET search_path = public, pg_catalog",
		"SET ROLE NONE", "BEGIN", "ALTER ROLE CURRENT_USER PASSWORD 'mine'")
	_, err := f.identities.Revoke(f.Context(), f.holder.Principal)
	f.check(err)
	f.wantGone(u.Session)
}

func testUserCannotLockTheAdministratorOut(f *storeFixture) {
	db := quoted(f.server.DBName)
	for _, statement := range []string{"ALTER DATABASE " + db + " CONNECTION LIMIT 0", "REVOKE CONNECT ON DATABASE " + db + " FROM PUBLIC, " + f.app} {
		u := f.logIn(statement)
		outcome := f.revokeAll()
		if _, err := u.Query("SELECT 1"); err == nil {
			f.Errorf("after %s, the session goes on: %+v", statement, outcome)
		}
		f.sql("ALTER DATABASE "+db+" CONNECTION LIMIT -1", "GRANT CONNECT ON DATABASE "+db+" TO PUBLIC")
		f.wantGone()
	}
}

func testStuckDrop(f *storeFixture) {
	stuck, other := f.logIn(), f.logIn()
	f.sql("CREATE TABLE theirs ()", "GRANT SELECT ON theirs TO "+stuck.name)
	f.revokeAll()
	testcluster.Eventually(f.T, "only the stuck user remains", time.Minute, func() error {
		f.check(f.Sweep(f.Context()))
		if users, _ := f.Users(f.Context(), f.id.Namespace); len(users) != 1 || users[0].State != database.Locked || !strings.Contains(users[0].Failure, "theirs") {
			return fmt.Errorf("%+v", users)
		}
		return nil
	})
	_, err := f.pg.Connect(stuck.name, stuck.password, f.server.DBName)
	f.wantError(err, "not permitted to log in")
	_, err = stuck.Query("SELECT 1")
	f.wantError(err, "")
	f.sql("DROP TABLE theirs")
	f.wantGone(other.Session)
}

func testSetup(f *storeFixture) {
	put := func(password string, change func(*engine.Server)) error {
		server := f.server
		change(&server)
		_, _, err := f.Put(f.Context(), f.id, server, password, false)
		return err
	}
	byName := strings.Replace(f.pg.Address, "127.0.0.1", "localhost", 1)
	f.wantError(put("wrong", func(*engine.Server) {}), "password authentication failed")
	f.wantError(put("", func(s *engine.Server) { s.CA = "" }), "CA certificate")
	f.wantError(put("", func(s *engine.Server) { s.Address = byName }), "certificate")
	f.wantError(put("", func(s *engine.Server) { s.TLS, s.CA = engine.VerifyCA, "" }), "own CA")
	f.check(put("", func(s *engine.Server) { s.TLS, s.Address = engine.VerifyCA, byName }))
	f.check(put("", func(s *engine.Server) { s.TLS, s.CA = engine.NoTLS, "" }))
	twice := database.ID{Namespace: f.id.Namespace, Name: identity.MustName("twice")}
	_, _, err := f.Put(f.Context(), twice, f.server, firstPassword, false)
	f.wantError(err, "another entry")
	for _, attribute := range []string{"CREATEROLE", "INHERIT"} {
		f.sql("ALTER ROLE " + f.admin + " NO" + attribute)
		f.wantError(put("", func(*engine.Server) {}), "CREATEROLE INHERIT")
		f.sql("ALTER ROLE " + f.admin + " " + attribute)
	}
	f.logIn()
	f.sql("CREATE ROLE second LOGIN CREATEROLE PASSWORD 'second'")
	f.wantError(put("second", func(s *engine.Server) { s.Admin = "second" }), "cannot change")

	f.sql("CREATE ROLE indirect IN ROLE pg_execute_server_program", "CREATE ROLE ungranted", "CREATE ROLE old LOGIN ADMIN "+f.admin)
	refusals := map[string]string{"missing": "has no role", "postgres": "could act as", f.server.Admin: "could act as", "indirect": "pg_execute_server_program", "old": "NOLOGIN"}
	refusals["ungranted"] = "WITH ADMIN OPTION" // before PostgreSQL 16, as a warning
	valid := f.role.MemberOf
	for role, text := range refusals {
		f.role.MemberOf = role
		f.wantError(f.putRole(), text)
	}
	f.role.MemberOf, f.role.DBName = valid, "missing"
	f.wantError(f.putRole(), "does not exist")
	f.revokeAll()
	f.wantGone()
}

func testSettings(f *storeFixture) {
	const show = "SHOW search_path; SHOW statement_timeout; SHOW application_name; SHOW work_mem; SELECT current_user"
	f.sql(`CREATE SCHEMA "Odd, ""one""" AUTHORIZATION `+f.app, "ALTER ROLE "+f.app+` SET search_path = "Odd, ""one""", "$user", public`,
		"ALTER ROLE "+f.app+" SET statement_timeout = '7s'", "ALTER ROLE "+f.app+` SET application_name = 'it''s \; a=b'`,
		"ALTER ROLE "+f.app+" IN DATABASE "+quoted(f.server.DBName)+" SET work_mem = '3MB'", "ALTER ROLE "+f.app+" SET role = none")
	u := f.logIn("CREATE TABLE migrated ()")
	want := func(dbname, settings string) {
		f.Helper()
		if got, err := f.open(f.pg, u, dbname).Query(show); got != settings+" "+f.role.MemberOf {
			f.Errorf("got %s, %v, want %s", got, err, settings)
		}
	}
	want(f.server.DBName, `"Odd, ""one""", "$user", public 7s it's \; a=b 3MB`)
	want("postgres", `"Odd, ""one""", "$user", public 7s it's \; a=b 4MB`)
	if got := f.sql("SELECT schemaname FROM pg_tables WHERE tablename = 'migrated'"); got != `Odd, "one"` {
		f.Errorf("the table is in %s", got)
	}

	f.sql("ALTER ROLE "+f.app+" SET search_path = ''", "ALTER ROLE "+f.app+" RESET statement_timeout", "ALTER ROLE "+f.app+" SET shop.tenant = 7")
	f.check(f.Check(f.Context()))
	want("postgres", `"" 0 it's \; a=b 4MB`)
	f.wantError(f.putRole(), "GRANT SET ON PARAMETER shop.tenant")
	if lacking := f.stored().Lacking; len(lacking) != 1 || !strings.Contains(lacking[0], "shop.tenant") {
		f.Errorf("the database's record says %q", lacking)
	}
	f.sql("GRANT SET ON PARAMETER shop.tenant TO " + f.admin)
	f.check(f.Check(f.Context()))
	if got, err := f.open(f.pg, u, "postgres").Query("SHOW shop.tenant"); got != "7" || len(f.stored().Lacking) > 0 {
		f.Errorf("after the grant: %s, %v, %q", got, err, f.stored().Lacking)
	}
	f.revokeAll()
	f.wantGone(u.Session)
}

func testCrashLoop(f *storeFixture) {
	f.role.MaxUsers = 4
	f.check(f.putRole())
	start := func(program string) (testUser, error) {
		f.origin = database.Origin{Program: program, Start: rand.Text()}
		return f.create()
	}
	idle, err := start("healthy")
	f.check(err)
	inUse, err := start("crashing")
	f.check(err)
	session := f.open(f.pg, inUse, "postgres")
	for range 10 {
		_, err := start("crashing")
		f.check(err)
	}
	_, err = start("newcomer")
	f.check(err)
	_, err = session.Query("SELECT 1")
	f.check(err)
	_, err = start("second newcomer")
	f.check(err)
	f.open(f.pg, idle, "postgres")
	_, err = start("one too many")
	f.wantError(err, "the limit is 4")
	f.revokeAll()
	f.wantGone(session)
}

func testConcurrentUsers(f *storeFixture) {
	f.role.MaxUsers = 20
	f.check(f.putRole())
	users, failures := make([]testUser, 25), make([]error, 25)
	countLogins := func() int { return strings.Count(f.pg.Log(f.T), "boot_val") } // it is in the administrator's first query
	loginsBefore := countLogins()
	var work sync.WaitGroup
	for i := range users {
		work.Go(func() { users[i], failures[i] = f.create() })
	}
	work.Wait()
	if logins := countLogins() - loginsBefore; logins == 0 || logins >= len(users) {
		f.Errorf("%d simultaneous requests have logged in %d times", len(users), logins)
	}
	testcluster.Eventually(f.T, "the administrator has no idle session", time.Minute, func() error {
		if sessions := f.sql("SELECT pid FROM pg_stat_activity WHERE application_name = 'warder'"); sessions != "" {
			return errors.New(sessions)
		}
		return nil
	})
	var created []testUser
	for i, err := range failures {
		if err == nil {
			created = append(created, users[i])
		} else if !errors.Is(err, database.ErrTooManyUsers) {
			f.Error(err)
		}
	}
	if len(created) != 20 {
		f.Fatalf("%d users were created, want 20", len(created))
	}
	for range 4 {
		work.Go(func() {
			if _, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, created[0].name, 3*time.Hour); err != nil {
				f.Error(err)
			}
		})
	}
	work.Wait()
	for range 3 { // as three nodes would
		work.Go(func() { database.New(f.config).Revoke(f.Context(), f.id, func(database.User) bool { return true }) })
	}
	work.Wait()
	f.wantGone()
	f.logIn() // the bound has room again
}

// crashAt makes a change of the state fail after some others, and all changes after it.
func (f *storeFixture) crashAt(step int, fault keystoretest.Fault) {
	f.log.FailNext(append(make([]keystoretest.Fault, step), fault, keystoretest.NotDone, keystoretest.NotDone)...)
}

func (f *storeFixture) restart() {
	for range 10 { // uses up the remaining faults
		f.config.DB.Update(f.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("unused"), nil); return nil })
	}
	f.Store = database.New(f.config)
}

func testCrashesLeaveNoUser(f *storeFixture) {
	for _, fault := range []keystoretest.Fault{keystoretest.NotDone, keystoretest.DoneButFailed} {
		for step := range 4 {
			f.crashAt(step, fault)
			_, failure := f.create()
			_, err := f.Revoke(f.Context(), f.id, func(database.User) bool { return true })
			f.wantError(errors.Join(failure, err), "")
			f.restart()
			f.ahead += 3 * time.Hour
			f.wantGone()
		}
	}
}

func testRotationLosesNoPassword(f *storeFixture) {
	stored := f.stored
	wantOnePassword := func() {
		f.Helper()
		f.check(f.Check(f.Context()))
		d := stored()
		if d.NextPassword != "" || d.Failure != "" || strings.Contains(f.pg.Log(f.T), d.Password) {
			f.Errorf("the rotation is unfinished, or the server has logged the password: %s", d.Failure)
		}
		f.open(f.pg, testUser{name: d.Admin, password: d.Password}, "postgres")
	}
	for _, fault := range []keystoretest.Fault{keystoretest.NotDone, keystoretest.DoneButFailed} {
		for step := range 2 {
			f.crashAt(step, fault)
			_, err := f.Rotate(f.Context(), f.id)
			f.wantError(err, "")
			f.restart()
			f.logIn()
			wantOnePassword()
		}
	}
	var nodes sync.WaitGroup
	for range 4 {
		nodes.Go(func() {
			for range 3 {
				database.New(f.config).Rotate(f.Context(), f.id) // some fail, because another is faster
			}
		})
	}
	nodes.Wait()
	wantOnePassword()
	_, err := f.pg.Connect(f.server.Admin, firstPassword, "postgres")
	f.wantError(err, "password authentication failed")

	blocker := f.open(f.pg, testUser{name: "postgres"}, "postgres", "BEGIN", "ALTER ROLE "+f.admin+" CONNECTION LIMIT 50")
	before := stored().Password
	_, err = f.Rotate(f.Context(), f.id)
	if f.wantError(err, "lock timeout"); stored().Password != before || stored().NextPassword != "" {
		f.Error("a rotation that the server has refused must change nothing")
	}
	blocker.Close()
}

func testUnknownAndMissingUsers(f *storeFixture) {
	unknown := f.logIn("SET ROLE NONE", "CREATE TABLE kept ()")
	foreign := f.NewUserName(f.Context(), f.id, f.holder.Principal)
	f.sql("CREATE ROLE " + foreign + " LOGIN") // as another cluster with its own administrator would
	f.startCluster()
	missing := f.logIn()
	missing.Close()
	f.sql("DROP ROLE " + missing.name)
	f.check(errors.Join(f.Check(f.Context()), f.Sweep(f.Context())))
	_, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, missing.name, 0)
	f.wantError(err, "has ended")
	_, err = unknown.Query("SELECT 1") // its holder has time to replace it
	f.check(err)
	f.ahead = 5 * time.Minute
	f.wantGone(unknown.Session)
	f.logIn("DROP TABLE kept")
	f.sql("DROP ROLE " + foreign)
}

func testStandby(f *storeFixture) {
	standby := f.pg.StartStandby(f.T)
	wrong := f.server
	wrong.Address = standby.Address
	_, _, err := f.Put(f.Context(), f.id, wrong, "", false)
	f.wantError(err, "is a standby")
	f.server.Standbys = []string{standby.Address}
	_, _, err = f.Put(f.Context(), f.id, f.server, "", false)
	f.check(err)
	u := f.logIn()
	var reader programs.Session
	testcluster.Eventually(f.T, "the standby has the user", time.Minute, func() (err error) {
		reader, err = standby.Connect(u.name, u.password, f.server.DBName)
		return err
	})
	defer reader.Close()

	standby.SQL(f.T, "postgres", "SELECT pg_wal_replay_pause()")
	testcluster.Eventually(f.T, "the standby pauses", time.Minute, func() error {
		if state := standby.SQL(f.T, "postgres", "SELECT pg_get_wal_replay_pause_state()"); state != "paused" {
			return errors.New(state)
		}
		return nil
	})
	if left := f.revokeAll().Unfinished; len(left) != 1 || left[0].State != database.Ending || !strings.Contains(left[0].Failure, "standby") {
		f.Errorf("while a standby lags: %+v", left)
	}
	late := f.open(standby, u, f.server.DBName)
	standby.SQL(f.T, "postgres", "SELECT pg_wal_replay_resume()")
	f.wantGone(u.Session, reader, late)
}

func testDeletion(f *storeFixture) {
	u := f.logIn()
	_, err := f.Delete(f.Context(), f.id, true)
	f.wantError(err, "first delete its role")
	f.sql("ALTER ROLE " + f.admin + " NOLOGIN")
	if _, err := f.create(); !errors.Is(err, database.ErrUnavailable) {
		f.Errorf("without the administrator: %v", err)
	}
	if outcome, err := f.DeleteRole(f.Context(), f.id); err != nil || len(outcome.Unfinished) != 1 || outcome.Unfinished[0].State != database.Ending {
		f.Errorf("%+v, %v", outcome, err)
	}
	_, err = f.Delete(f.Context(), f.id, false)
	f.wantError(err, "not dropped yet")
	if abandoned, err := f.Delete(f.Context(), f.id, true); err != nil || fmt.Sprint(abandoned) != "["+u.name+"]" {
		f.Errorf("abandoned %v, %v", abandoned, err)
	}
	f.sql("ALTER ROLE " + f.admin + " LOGIN")
	_, _, err = f.Put(f.Context(), f.id, f.server, firstPassword, false)
	f.check(errors.Join(err, f.Check(f.Context())))
	f.ahead += 5 * time.Minute
	f.wantGone(u.Session)
}
