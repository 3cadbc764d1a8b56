//go:build e2e

package workloads_test

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"testing"
	"time"

	"warder/daemon/secrets/database"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
)

func TestDatabaseUsersSurvive(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]func(*storeFixture){
		"failover and switch back": testFailoverAndSwitchBack, "restart": testRestart, "lost changes": testLostChanges,
		"two primaries": testTwoPrimaries, "silent primary": testSilentPrimary,
	} {
		t.Run(name, func(t *testing.T) {
			withEachPostgres(t, func(t *testing.T, pg *programs.Postgres) { test(newStoreFixture(t, pg)) })
		})
	}
	t.Run("upgrade", func(t *testing.T) {
		testUpgrade(newStoreFixture(t, programs.StartPostgres(t, programs.DebianPostgres(t))))
	})
}

func (f *storeFixture) addStandby() *programs.Postgres {
	standby := f.pg.StartStandby(f.T)
	f.server.Standbys = append(f.server.Standbys, standby.Address)
	_, _, err := f.Put(f.Context(), f.id, f.server, "", false)
	f.check(err)
	return standby
}

// wantServedAt renews a user, which must be told the server's address, and work there. So must a new user.
func (f *storeFixture) wantServedAt(pg *programs.Postgres, u testUser) {
	f.Helper()
	f.pg, f.ahead = pg, f.ahead+time.Hour
	lease, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, u.name, 0)
	if err != nil || !slices.Equal(lease.Addresses, []string{pg.Address}) || lease.Replace != lease.OnlyMoved || lease.ExpiresIn < 179*time.Minute {
		f.Fatalf("the renewal: %+v, %v, want %s", lease, err, pg.Address)
	}
	f.open(pg, u, f.server.DBName, "CREATE TABLE IF NOT EXISTS orders ()", "INSERT INTO orders DEFAULT VALUES")
	f.logIn("INSERT INTO orders DEFAULT VALUES")
}

func (f *storeFixture) wantAllDropped() {
	f.Helper()
	if outcome := f.revokeAll(); len(outcome.Unfinished) > 0 {
		f.Errorf("%+v", outcome)
	}
	f.wantGone()
}

func testFailoverAndSwitchBack(f *storeFixture) {
	first, second := f.pg, f.addStandby()
	u := f.logIn()
	first.Crash()
	_, err := f.create()
	f.wantError(err, "cannot be used")
	second.Promote(f.T)
	f.wantServedAt(second, u)

	first.Follow(f.T, second)
	second.Stop()
	first.Promote(f.T)
	second.Follow(f.T, first) // so the stored address answers, as a standby
	f.wantServedAt(first, u)
	second.Stop()
	f.wantAllDropped()
}

func testRestart(f *storeFixture) {
	f.addStandby()
	u := f.logIn()
	for _, stop := range []func(){func() { f.pg.Stop() }, func() { f.pg.Crash() }} {
		stop()
		f.check(errors.Join(f.Follow(f.Context()), f.Check(f.Context()), f.Sweep(f.Context())))
		if d := f.stored(); d.Failure == "" || d.Address != f.pg.Address {
			f.Errorf("while the server is down, the address is %s and the failure %q", d.Address, d.Failure)
		}
		f.pg.Start(f.T)
		f.wantServedAt(f.pg, u)
	}
}

// PostgreSQL 16 has changed who may manage a role.
func testUpgrade(f *storeFixture) {
	earlier := f.logIn()
	f.sql("REVOKE ADMIN OPTION FOR " + earlier.name + " FROM " + f.admin) // as release 0.3.0 has created it
	f.wantServedAt(f.pg, earlier)
	u := f.logIn("SET ROLE NONE", "CREATE TABLE own ()")
	f.pg.Upgrade(f.T, programs.CurrentPostgres(f.T))
	f.wantServedAt(f.pg, u)
	f.wantServedAt(f.pg, earlier)
	f.wantAllDropped()
}

// The standby misses a new user, a renewal, a revocation and a rotation.
func testLostChanges(f *storeFixture) {
	standby := f.addStandby()
	renewed, revoked := f.logIn(), f.logIn()
	standby.Stop()
	lost := f.logIn()
	f.ahead = time.Hour
	_, err := f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, renewed.name, 0)
	f.check(err)
	_, err = f.Revoke(f.Context(), f.id, func(u database.User) bool { return u.Name == revoked.name })
	f.check(err)
	for range 2 {
		_, err = f.Rotate(f.Context(), f.id)
		f.check(err)
	}
	f.pg.Crash()
	standby.Start(f.T)
	standby.Promote(f.T)
	f.pg = standby
	session := f.open(standby, revoked, f.server.DBName)

	f.check(errors.Join(f.Follow(f.Context()), f.Sweep(f.Context())))
	if _, err := session.Query("SELECT 1"); err == nil {
		f.Error("the failover has undone a revocation")
	}
	_, err = f.Renew(f.Context(), f.id, database.Holder{Identity: f.holder}, lost.name, 0)
	f.wantError(err, "has ended")
	if got := f.sql("SELECT round(extract(epoch FROM rolvaliduntil - now()) / 3600) FROM pg_roles WHERE rolname = '" + renewed.name + "'"); got != "4" {
		f.Errorf("the renewed user lasts %s hours, want 4", got)
	}
	f.check(f.Check(f.Context()))
	f.open(standby, testUser{name: f.server.Admin, password: f.stored().Password}, "postgres")
	f.wantServedAt(standby, renewed)
}

func testTwoPrimaries(f *storeFixture) {
	first, second, third := f.pg, f.addStandby(), f.addStandby()
	u, revoked := f.logIn(), f.logIn()
	wantRivals := func(address string, rivals ...string) {
		f.Helper()
		f.check(f.Check(f.Context()))
		if d := f.stored(); d.Address != address || !slices.Equal(d.Rivals, rivals) {
			f.Fatalf("the address is %s and the rivals %v, want %s and %v; %s", d.Address, d.Rivals, address, rivals, d.Failure)
		}
	}
	second.Promote(f.T)
	third.Promote(f.T)
	wantRivals(first.Address, second.Address, third.Address)
	first.Crash()
	_, err := f.create()
	f.wantError(err, "both accept writes")
	third.Stop()
	f.wantServedAt(second, u)
	_, err = f.Revoke(f.Context(), f.id, func(u database.User) bool { return u.Name == revoked.name })
	f.check(err)

	first.Start(f.T) // with its old data
	wantRivals(second.Address, first.Address)
	_, err = first.Connect(revoked.name, revoked.password, f.server.DBName)
	f.wantError(err, "not permitted to log in")
	second.Stop()
	_, err = f.create()
	f.wantError(err, "is not known to have the data")
	second.Start(f.T)
	session := f.open(first, u, f.server.DBName)
	f.wantAllDropped()
	if _, err := session.Query("SELECT 1"); err == nil {
		f.Error("a session at the former primary has outlived its user")
	}
}

// A server that does not answer may still have sessions. So users stay on the list, but they lock nobody out.
func testSilentPrimary(f *storeFixture) {
	f.role.MaxUsers = 2
	f.check(f.putRole())
	first, second := f.pg, f.addStandby()
	u := f.logIn()
	first.Crash()
	silent, err := net.Listen("tcp", first.Address)
	f.check(err)
	defer silent.Close()
	second.Promote(f.T)
	f.wantServedAt(second, u)
	if left := f.revokeAll().Unfinished; len(left) != 2 || left[1].State != database.Ending || left[1].Failure == "" {
		f.Errorf("%+v", left)
	}
	f.logIn()
	silent.Close()
	testcluster.Eventually(f.T, "the ended users are dropped", time.Minute, func() error {
		f.check(f.Sweep(f.Context()))
		if users, _ := f.Users(f.Context(), f.id.Namespace); len(users) != 1 {
			return fmt.Errorf("%+v", users)
		}
		return nil
	})
}
