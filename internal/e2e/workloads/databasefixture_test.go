//go:build e2e

package workloads_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/internal/testkit/programs"
	"warder/internal/testkit/testcluster"
	"warder/internal/version"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// withEachPostgres runs a test with Debian's server and with the current one.
func withEachPostgres(t *testing.T, test func(*testing.T, *programs.Postgres)) {
	t.Parallel()
	for name, bin := range map[string]func(testing.TB) string{"debian": programs.DebianPostgres, "current": programs.CurrentPostgres} {
		t.Run(name, func(t *testing.T) { test(t, programs.StartPostgres(t, bin(t))) })
	}
}

// storeFixture is the store of one node, with a clock and a log that the test controls. Its database, role and administrator have names
// that would break a statement without quotes.
type storeFixture struct {
	*testing.T
	*database.Store
	pg         *programs.Postgres
	config     database.Config
	log        *keystoretest.FaultyLog
	identities *registry.Registry
	ahead      time.Duration
	id         database.ID // of both the database and the role
	server     engine.Server
	app, admin string // quoted
	role       database.Role
	holder     registry.Identity
	origin     database.Origin
}

const firstPassword = "first-password-of-the-administrator"

func quoted(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

func newStoreFixture(t *testing.T, pg *programs.Postgres) *storeFixture {
	odd := fmt.Sprintf(`%s "ü'; --\`, rand.Text()[:8])
	f := &storeFixture{T: t, pg: pg, app: quoted("App " + odd), admin: quoted("Admin " + odd), id: database.ID{Namespace: identity.MustName("shop"), Name: identity.MustName("app")}}
	pg.SQL(t, "postgres", "SET log_statement = none", "CREATE ROLE "+f.app, "CREATE DATABASE "+quoted(odd)+" OWNER "+f.app,
		"CREATE ROLE "+f.admin+" LOGIN CREATEROLE PASSWORD '"+firstPassword+"'", "GRANT "+f.app+" TO "+f.admin+" WITH ADMIN OPTION")
	ca, err := os.ReadFile(pg.CAFile)
	f.check(err)
	f.server = engine.Server{Address: pg.Address, DBName: odd, Admin: "Admin " + odd, TLS: engine.VerifyFull, CA: string(ca)}
	f.role = database.Role{ID: f.id, Database: f.id.Name, MemberOf: "App " + odd}
	f.startCluster()
	return f
}

// startCluster replaces the state with one that has only the database, the role and a workload.
func (f *storeFixture) startCluster() {
	db, log := keystoretest.Open(f.T)
	f.check(db.Update(f.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }))
	f.config = database.Config{
		DB: db, TrustDomain: "test", Network: engine.Network{Private: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}},
		Clock: func() time.Time { return time.Now().Add(f.ahead) }, AuditEnd: func(context.Context, database.User) error { return nil },
		AuditFailover: func(context.Context, database.Database) error { return nil },
	}
	f.Store, f.log, f.identities = database.New(f.config), log, registry.New(db, time.Now, nil)
	f.holder = f.newHolder(strings.Repeat("long-", 12) + "web")
	_, _, err := f.Put(f.Context(), f.id, f.server, firstPassword, false)
	f.check(err)
	f.check(f.putRole())
}

func (f *storeFixture) newHolder(name string) registry.Identity {
	holder, err := f.identities.Create(f.Context(), identity.Principal{Kind: identity.Workload, Namespace: f.id.Namespace, Name: identity.MustName(name)}, nil)
	f.check(err)
	return holder
}

func (f *storeFixture) putRole() error {
	_, err := f.PutRole(f.Context(), f.role, f.holder, false)
	return err
}

func (f *storeFixture) stored() database.Database {
	all, err := f.Databases(f.Context(), f.id.Namespace)
	f.check(err)
	return all[0]
}

func (f *storeFixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *storeFixture) wantError(err error, text string) {
	f.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		f.Errorf("got %v, want an error with %q", err, text)
	}
}

func (f *storeFixture) sql(statements ...string) string {
	f.Helper()
	return f.pg.SQL(f.T, f.server.DBName, statements...)
}

type testUser struct {
	programs.Session
	name, password string
}

func (f *storeFixture) create() (testUser, error) {
	name := f.NewUserName(f.Context(), f.id, f.holder.Principal)
	login, err := f.CreateUser(f.Context(), f.id, database.Holder{Identity: f.holder}, name, f.origin)
	return testUser{name: name, password: login.Password}, err
}

// logIn creates a user, and runs statements in its session.
func (f *storeFixture) logIn(statements ...string) testUser {
	f.Helper()
	u, err := f.create()
	f.check(err)
	u.Session = f.open(f.pg, u, f.server.DBName, statements...)
	return u
}

func (f *storeFixture) open(pg *programs.Postgres, u testUser, dbname string, statements ...string) programs.Session {
	f.Helper()
	session, err := pg.Connect(u.name, u.password, dbname)
	f.check(err)
	f.Cleanup(session.Close)
	for _, statement := range statements {
		_, err := session.Query(statement)
		f.check(err)
	}
	return session
}

func (f *storeFixture) revokeAll() database.Outcome {
	f.Helper()
	outcome, err := f.Revoke(f.Context(), f.id, func(database.User) bool { return true })
	f.check(err)
	return outcome
}

// wantGone sweeps until neither the cluster nor the server has a user, and checks that the sessions have ended.
func (f *storeFixture) wantGone(sessions ...programs.Session) {
	f.Helper()
	testcluster.Eventually(f.T, "all users are gone", time.Minute, func() error {
		f.ahead += time.Second
		f.check(f.Sweep(f.Context()))
		records, err := f.Users(f.Context(), f.id.Namespace)
		members := f.sql("SELECT member::regrole FROM pg_auth_members WHERE starts_with(member::regrole::text, 'warder_') AND roleid = $$" + f.app + "$$::regrole")
		if len(records) > 0 || members != "" {
			return fmt.Errorf("records: %+v; in the server: %s", records, members)
		}
		return err
	})
	for _, session := range sessions {
		if _, err := session.Query("SELECT 1"); err == nil {
			f.Error("a session has outlived its user")
		}
	}
}
