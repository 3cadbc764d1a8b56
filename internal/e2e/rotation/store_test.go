//go:build e2e

package rotation_test

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/secrets/database"
	"warder/daemon/secrets/database/engine"
	"warder/internal/version"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// storeFixture is the database store of one node, with one database and one role.
type storeFixture struct {
	*testing.T
	*database.Store
	server    sqlServer
	settings  engine.Server
	config    database.Config
	id        database.ID // of both the database and the role
	holder    registry.Identity
	ahead     time.Duration // of the store's clock
	passwords []string      // that must not be in the server's log
}

func newStoreFixture(t *testing.T, server sqlServer) *storeFixture {
	f := &storeFixture{T: t, server: server, id: database.ID{Namespace: identity.MustName("shop"), Name: identity.MustName("app")}}
	db, _ := keystoretest.Open(t)
	f.check(db.Update(t.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }))
	f.config = database.Config{
		DB: db, TrustDomain: t.Name(), Network: engine.Network{Private: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}},
		Clock: func() time.Time { return time.Now().Add(f.ahead) }, AuditEnd: func(context.Context, database.User) error { return nil },
	}
	f.Store = database.New(f.config)
	ca, err := os.ReadFile(server.caFile)
	f.check(err)
	principal := identity.Principal{Kind: identity.Workload, Namespace: f.id.Namespace, Name: identity.MustName(strings.Repeat("long", 15))}
	f.holder, err = registry.New(db, time.Now, nil).Create(t.Context(), principal, nil)
	f.check(err)
	f.settings = engine.Server{Address: server.address, DBName: "shop", Admin: "warder", TLS: engine.VerifyFull, CA: string(ca)}
	if server.mysql != nil {
		f.settings.Engine = engine.MySQL
	}
	f.check(f.put(func(*engine.Server) {}))
	f.check(f.putRole(database.Role{MemberOf: "app"}))
	t.Cleanup(func() { wantNoPassword(t, "the server's log", server.log(t), append(f.passwords, adminPassword)) })
	return f
}

func wantNoPassword(t *testing.T, place, text string, passwords []string) {
	t.Helper()
	if text == "" {
		t.Errorf("%s is empty", place)
	}
	for _, password := range passwords {
		if at := strings.Index(text, password); at >= 0 {
			t.Errorf("%s has a password after %q", place, text[max(0, at-100):at])
		}
	}
}

// put stores the database with changed settings. It returns warnings as an error.
func (f *storeFixture) put(change func(*engine.Server)) error {
	settings := f.settings
	change(&settings)
	_, warnings, err := f.Put(f.Context(), f.id, settings, adminPassword, false)
	if err != nil {
		return err
	}
	return asError(warnings)
}

func (f *storeFixture) putRole(role database.Role) error {
	role.ID, role.Database = f.id, f.id.Name
	_, err := f.PutRole(f.Context(), role, f.holder, false)
	return err
}

func asError(warnings []string) error {
	if len(warnings) == 0 {
		return nil
	}
	return fmt.Errorf("warning: %s", strings.Join(warnings, "\n"))
}

// checked returns the database after the leader's check.
func (f *storeFixture) checked() database.Database {
	f.check(f.Check(f.Context()))
	all, err := f.Databases(f.Context(), f.id.Namespace)
	f.check(err)
	return all[0]
}

func (f *storeFixture) records() []database.User {
	users, err := f.Users(f.Context(), f.id.Namespace)
	f.check(err)
	return users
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
	return f.server.sql(f.T, statements...)
}

type account struct{ name, password string }

func (f *storeFixture) createUser() account {
	f.Helper()
	name := f.NewUserName(f.Context(), f.id, f.holder.Principal)
	user, err := f.CreateUser(f.Context(), f.id, database.Holder{Identity: f.holder}, name, database.Origin{})
	f.check(err)
	f.passwords = append(f.passwords, user.Password)
	return account{name, user.Password}
}

// open logs in, and runs statements.
func (f *storeFixture) open(a account, statements ...string) session {
	f.Helper()
	opened, err := f.server.connect(a.name, a.password)
	f.check(err)
	f.Cleanup(opened.Close)
	f.run(opened, statements...)
	return opened
}

func (f *storeFixture) run(in session, statements ...string) {
	f.Helper()
	for _, statement := range statements {
		if _, err := in.Query(statement); err != nil {
			f.Fatalf("%s: %v", statement, err)
		}
	}
}

func (f *storeFixture) revoke(a account) database.Outcome {
	f.Helper()
	outcome, err := f.Revoke(f.Context(), f.id, func(u database.User) bool { return u.Name == a.name })
	f.check(err)
	return outcome
}

// refuses returns an error if the server admits the account.
func (s sqlServer) refuses(a account) error {
	opened, err := s.connect(a.name, a.password)
	if err == nil {
		opened.Close()
		return fmt.Errorf("%s can log in", a.name)
	}
	if !regexp.MustCompile(`SQLSTATE 28|Access denied`).MatchString(err.Error()) {
		return err
	}
	return nil
}

func (f *storeFixture) wantLockedOut(a account, sessions ...session) {
	f.Helper()
	f.check(f.server.refuses(a))
	for _, opened := range sessions {
		if _, err := opened.Query("SELECT 1"); err == nil {
			f.Errorf("a session of %s goes on", a.name)
		}
	}
}
