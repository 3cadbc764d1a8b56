//go:build e2e

package rotation_test

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

// TestMySQL covers what MySQL and MariaDB need beyond the contract.
func TestMySQL(t *testing.T) {
	for _, kind := range []string{"mysql", "mariadb"} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			for _, c := range []struct {
				name string
				test func(*storeFixture)
			}{
				{"views", checkViews},
				{"scheduler", checkScheduler},
				{"read-only", checkReadOnly},
				{"passwords", checkPasswords},
				{"role privileges", checkRolePrivileges},
				{"administrator privileges", checkAdministratorPrivileges},
				{"missing user", checkMissingUser},
				{"settings", checkMySQLSettings},
				{"obstacles", checkObstacles},
				{"expiry during a restart", checkExpiryDuringARestart}, // last, because the server ends with it
			} {
				t.Run(c.name, func(t *testing.T) { c.test(newStoreFixture(t, server)) })
			}
		})
	}
}

func checkViews(f *storeFixture) {
	user, login, reader := f.createUser(), f.enable(f.NewPair("web"), "a"), f.open(f.createUser())
	create := "CREATE VIEW "
	if f.server.kind == "mariadb" { // a definer's roles do not count there
		create = "CREATE DEFINER=CURRENT_ROLE VIEW "
		f.open(user, "CREATE VIEW plain AS SELECT * FROM orders")
		_, err := reader.Query("SELECT * FROM plain")
		f.wantError(err, "1356")
	}
	opened := f.open(user, create+"by_user AS SELECT * FROM orders")
	f.open(accountOf(login), create+"by_login AS SELECT * FROM orders")
	f.revoke(user)
	f.check(f.DisableLogin(f.Context(), login, due))
	f.wantLockedOut(user, opened)
	f.run(reader, "SELECT * FROM by_user", "SELECT * FROM by_login")
	f.check(f.EnableLogin(f.Context(), login, due)) // the definer's turn returns
	f.wantAccepted(login, true)
	f.checked()
	if records := f.records(); len(records) != 1 {
		f.Errorf("the definer still counts as a user: %+v", records)
	}
}

func checkScheduler(f *storeFixture) {
	f.sql("SET GLOBAL event_scheduler = OFF")
	f.wantError(f.put(func(*engine.Server) {}), "--no-check: short-lived users do not expire")
	_, _, err := f.Put(f.Context(), f.id, f.settings, adminPassword, true)
	f.check(err)
	f.wantError(f.putRole(database.Role{MemberOf: "app"}), "SET GLOBAL event_scheduler = ON")
	_, _, err = f.Put(f.Context(), database.ID{Namespace: f.id.Namespace, Name: identity.MustName("new")}, f.settings, adminPassword, true)
	f.wantError(err, "nothing was stored: short-lived users do not expire while Warder is down; run SET GLOBAL event_scheduler = ON")
	f.wantError(asError(f.checked().Lacking), "event_scheduler=ON")
	f.sql("SET GLOBAL event_scheduler = ON")
	if lacking := fmt.Sprint(f.checked().Lacking); strings.Contains(lacking, "event_scheduler") {
		f.Error(lacking)
	}

	user := f.createUser()
	f.sql("ALTER DEFINER=warder EVENT warder." + user.name + " ON SCHEDULE AT NOW() + INTERVAL 1 SECOND") // as after a jump of the clock
	testcluster.Eventually(f.T, "the event runs", time.Minute, func() error { return f.server.refuses(user) })
	f.ahead = time.Hour
	_, err = f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, user.name, 0)
	f.wantError(err, "has ended")
	f.ahead = -4 * time.Hour
	f.wantError(f.putRole(database.Role{MemberOf: "app"}), "clock")
}

func checkExpiryDuringARestart(f *storeFixture) {
	const ttl = 3 * time.Second
	f.check(f.putRole(database.Role{MemberOf: "app", TTL: ttl}))
	user := f.createUser()
	f.sql("FLUSH TABLES", "FLUSH LOGS")
	f.server.stop()
	_, err := f.TestLogin(f.Context(), f.newLogin("absent", "a"))
	f.wantError(err, "connection refused")
	time.Sleep(ttl)
	f.server.mysql.Start(f.T)
	testcluster.Eventually(f.T, "the missed event runs", 20*time.Second, func() error { return f.server.refuses(user) })
	if !f.server.hasUser(f.T, user.name) {
		f.Error("the restart has lost the user")
	}
}

// MySQL 8.4 validates an empty password for an account that is missing.
func checkMissingUser(f *storeFixture) {
	if f.server.kind == "mysql" {
		f.sql("INSTALL COMPONENT 'file://component_validate_password'")
		defer f.sql("UNINSTALL COMPONENT 'file://component_validate_password'")
	}
	revoked, renewed, login := f.createUser(), f.createUser(), f.enable(f.NewPair("web"), "a")
	f.sql("DROP USER " + revoked.name + ", " + renewed.name + ", " + login.Name)
	if outcome := f.revoke(revoked); outcome.Dropped != 1 {
		f.Errorf("the user has not ended: %+v", outcome)
	}
	f.check(f.DisableLogin(f.Context(), login, due))
	f.ahead = time.Hour
	_, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, renewed.name, 0)
	f.wantError(err, "has ended")
}

func checkReadOnly(f *storeFixture) {
	f.sql("SET GLOBAL read_only = ON")
	defer f.sql("SET GLOBAL read_only = OFF")
	f.wantError(f.put(func(*engine.Server) {}), "is read-only")
	f.wantError(f.EnableLogin(f.Context(), f.newLogin(f.NewPair("web"), "a"), due), "is read-only")
}

func checkPasswords(f *storeFixture) {
	login := f.newLogin(f.NewPair("web"), "a")
	for _, length := range []int{1, 31, 32, 33, 64, 100} {
		login.Password = strings.Repeat(`'\ü`+rand.Text(), 4)[:length]
		f.check(f.EnableLogin(f.Context(), login, due))
		f.wantAccepted(login, true)
	}
	if f.server.kind == "mysql" {
		f.open(accountOf(login), "SET PASSWORD = 'own'")
		f.sql("ALTER USER " + login.Name + " IDENTIFIED BY 'second' RETAIN CURRENT PASSWORD")
	} else {
		const plugin = " mysql_native_password USING "
		f.sql("ALTER USER " + login.Name + " IDENTIFIED VIA" + plugin + "PASSWORD('own') OR" + plugin + "PASSWORD('second')")
	}
	own, second := account{login.Name, "own"}, account{login.Name, "second"}
	sessions := []session{f.open(own), f.open(second)}
	f.sql("ALTER USER " + login.Name + " PASSWORD EXPIRE")
	f.check(f.DisableLogin(f.Context(), login, due))
	f.open(accountOf(f.enable(strings.TrimSuffix(login.Name, "a"), "a")), "SELECT * FROM orders")
	f.wantLockedOut(own, sessions...)
	f.wantLockedOut(second)
}

func checkRolePrivileges(f *storeFixture) {
	const role, quoted, refusal = "o`dd'; --?", "`o``dd'; --?`", "keep their access"
	for grant, want := range map[string]string{
		"SELECT, PROCESS, SHOW VIEW ON *.* TO ROLE": "", "INSERT ON `shop%`.* TO ROLE": "", "ALL ON shop.* TO ROLE": "a user can create",
		"ALL ON mysql.* TO ROLE": refusal, "FILE ON *.* TO ROLE": refusal, "SELECT, UPDATE ON *.* TO ROLE": refusal,
		"INSERT ON mysql.db TO ROLE": refusal, "UPDATE (user) ON mysql.db TO ROLE": refusal, "UPDATE ON `m_s%`.* TO ROLE": refusal,
		"EVENT ON warder.* TO ROLE": refusal, "SELECT ON shop.* TO ROLE WITH GRANT OPTION": refusal, "app TO ROLE WITH ADMIN OPTION": refusal,
	} {
		f.sql("CREATE ROLE "+quoted, "GRANT SELECT ON shop.* TO "+quoted, "GRANT "+strings.Replace(grant, "ROLE", quoted, 1),
			"GRANT "+quoted+" TO warder WITH ADMIN OPTION")
		if err := f.putRole(database.Role{MemberOf: role}); (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			f.Errorf("%s: got %v, want %q", grant, err, want)
		}
		f.sql("DROP ROLE " + quoted)
	}
}

func checkAdministratorPrivileges(f *storeFixture) {
	user, login := f.createUser(), f.enable(f.NewPair("web"), "a")
	f.open(accountOf(login))
	for _, privilege := range []string{"PROCESS ON *.*", "EVENT ON warder.*", "CREATE USER ON *.*"} {
		f.sql("REVOKE " + privilege + " FROM warder")
		f.wantError(f.put(func(*engine.Server) {}), "GRANT CREATE USER, PROCESS")
		f.checked()
		if strings.HasPrefix(privilege, "PROCESS") {
			_, err := f.Sessions(f.Context(), login)
			f.wantError(err, "PROCESS")
			f.wantError(f.DisableLogin(f.Context(), login, due), "PROCESS")
		}
		f.sql("GRANT " + privilege + " TO warder")
	}
	f.check(f.Sweep(f.Context()))
	opened := f.open(user)

	f.sql("GRANT SUPER ON *.* TO warder")
	f.wantError(f.put(func(*engine.Server) {}), "is a superuser")
	kill := map[string]string{"mysql": "CONNECTION_ADMIN", "mariadb": "CONNECTION ADMIN"}[f.server.kind]
	f.sql("REVOKE SUPER, " + kill + " ON *.* FROM warder")
	f.wantError(f.putRole(database.Role{MemberOf: "app"}), "CONNECTION_ADMIN")
	// Amazon's manual, "Ending a session or query", describes this procedure.
	f.sql("CREATE PROCEDURE mysql.rds_kill(id BIGINT) KILL CONNECTION id", "GRANT EXECUTE ON PROCEDURE mysql.rds_kill TO warder")
	f.revoke(user)
	f.wantLockedOut(user, opened)
	f.sql("DROP PROCEDURE mysql.rds_kill", "CREATE PROCEDURE mysql.az_kill(id BIGINT) KILL CONNECTION id",
		"GRANT EXECUTE ON PROCEDURE mysql.az_kill TO warder")
	user = f.createUser()
	opened = f.open(user)
	f.revoke(user)
	f.wantLockedOut(user, opened)
}

func checkMySQLSettings(f *storeFixture) {
	f.wantError(f.put(func(s *engine.Server) { s.Standbys = []string{s.Address} }), "only for PostgreSQL")
	f.wantError(f.putRole(database.Role{MemberOf: "app", Addresses: []string{"a.invalid", "b.invalid"}}), "only for PostgreSQL")
	f.wantError(f.put(func(s *engine.Server) { s.Engine = engine.PostgreSQL }), "--engine")
	pooled := database.Role{ID: f.id, Database: f.id.Name, MemberOf: "app", Addresses: []string{"127.0.0.2"}}
	_, err := f.PutRole(f.Context(), pooled, f.holder, true)
	f.check(err)
	if to, err := f.Destination(f.Context(), f.id); to.Fields()["MYSQL_TCP_PORT"] != "3306" {
		f.Errorf("the addresses are %q: %v", to.Addresses, err)
	}
	moved := f.settings
	_, _, err = f.Put(f.Context(), f.id, moved, "", false)
	f.check(err)
	moved.Address, moved.TLS = strings.Replace(moved.Address, "127.0.0.1", "localhost", 1), engine.VerifyCA
	_, _, err = f.Put(f.Context(), f.id, moved, "", false)
	f.wantError(err, "needs a password")
}

// The first command names what would make later ones fail.
func checkObstacles(f *storeFixture) {
	type obstacle struct{ add, remove, want string }
	obstacles := []obstacle{{"CREATE USER ''@localhost", "DROP USER ''@localhost", "run DROP USER ''@`localhost`"}}
	if f.server.kind == "mariadb" {
		obstacles = append(obstacles,
			obstacle{"INSTALL SONAME 'simple_password_check'", "UNINSTALL SONAME 'simple_password_check'", "--no-check: the plugin"},
			obstacle{"GRANT EVENT ON test.* TO PUBLIC", "REVOKE EVENT ON test.* FROM PUBLIC", "revoke EVENT on `test` from PUBLIC"},
			obstacle{"GRANT INSERT ON *.* TO PUBLIC", "REVOKE INSERT ON *.* FROM PUBLIC", "revoke that from PUBLIC"})
	}
	for _, o := range obstacles {
		f.sql(o.add)
		f.wantError(f.put(func(*engine.Server) {}), o.want)
		f.sql(o.remove)
	}
	f.check(f.put(func(*engine.Server) {}))
}

func TestCaseOldMySQL(t *testing.T) {
	start := func(t *testing.T) sqlServer {
		server := programs.StartOldMySQL(t)
		server.SQL(t, "", "CREATE USER warder IDENTIFIED BY '"+adminPassword+"'", "GRANT ALL ON *.* TO warder", "CREATE DATABASE warder")
		return sqlServer{kind: "mysql", address: server.Address, mysql: server}
	}
	withProgramsAt(t, start, func(f *caseFixture) {
		f.Fails(f.putDatabase(f.server.address), "version 5.7.*; Warder needs MySQL 8")
	})
}

func TestCaseAnonymousAccountIsRefusedAtAKnownServer(t *testing.T) {
	withRole(t, "mariadb", func(f *caseFixture) {
		f.sql("CREATE USER ''@localhost", "RENAME USER warder TO warder@localhost", "FLUSH PRIVILEGES")
		f.Fails(f.putDatabase(f.server.address), "an anonymous account", "--no-check")
		f.Warder(f.putDatabase(f.server.address) + "--no-check")
	})
}
