package vaultendpoint_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/testnode"
)

// databaseFixture has a real PostgreSQL behind the role shop/app, whose users last for ten minutes. Each workload may connect.
type databaseFixture struct {
	*replica
	server *programs.Postgres
}

func newDatabaseFixture(t *testing.T) databaseFixture {
	f, server := newFixture(t), testnode.StartDatabase(t)
	f.Node.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
	testnode.NotifiedFixture{Fixture: f.Fixture}.Restart(0)
	f.Pipe(testnode.CanarySecret,
		"database put shop/main --dbname postgres --admin warder --password - --tls disable --address "+server.Address)
	f.Warder("database role put shop/app --database main --rights-of app --ttl 10m --max-ttl 1h")
	f.Pipe(`permit (principal is Workload,
		action in [Action::"token.issue", Action::"database.connect", Action::"credential.reveal"], resource)
		unless { principal == Workload::"shop/other" && action == Action::"database.connect" };`, "policy put shop/all -")
	return databaseFixture{f.start(mounts + " --vault-database db/creds/app=shop/app --vault-database db/creds/gone=shop/gone" +
		" --vault-database db/static-creds/app=shop/login"), server}
}

// lease is a user with an open connection.
type lease struct {
	ID         string `json:"lease_id"`
	Data       struct{ Username, Password string }
	connection programs.Session
}

func (l lease) request(verb string) string {
	return fmt.Sprintf(`PUT sys/leases/%s {"lease_id":%q}`, verb, l.ID)
}

func (f databaseFixture) connect(token, path string) (l lease) {
	f.T.Helper()
	answer := f.expect(token, "GET "+path, "^200")
	f.Check(json.Unmarshal([]byte(strings.TrimPrefix(answer, "200 ")), &l))
	var err error
	l.connection, err = f.server.Connect(l.Data.Username, l.Data.Password, "postgres")
	f.Check(err)
	f.T.Cleanup(l.connection.Close)
	return l
}

// expectEnd gives the leader the two seconds of the guide, and then asks the server.
func (f databaseFixture) expectEnd(cause string, l lease) {
	f.T.Helper()
	time.Sleep(2 * time.Second)
	_, loginErr := f.server.Connect(l.Data.Username, l.Data.Password, "postgres")
	if _, queryErr := l.connection.Query("SELECT 1"); loginErr == nil || queryErr == nil {
		f.T.Errorf("after %s, the user still works: %v", cause, errors.Join(loginErr, queryErr))
	}
}

//suite:slow
func TestADatabaseUserEndsWithItsLeaseOrItsToken(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		const creds = "db/creds/app"
		f := newDatabaseFixture(t)
		web, api := f.addRole("web"), f.addRole("api")
		token, others := f.logIn(web), f.logIn(api)
		f.expect(f.logIn(f.addRole("other")), "GET "+creds, "^403 .*no policy permits")
		f.expect(token, "GET db/creds/gone", "^400 .*unknown role")

		first, bystander := f.connect(token, creds), f.connect(others, creds)
		time.Sleep(10 * time.Second)
		f.expect(token, first.request("lookup"), `"ttl":590`, `"issue_time":"20`)
		f.expect(token, first.request("renew"), `"lease_duration":600,`)
		for _, verb := range []string{"lookup", "renew", "revoke"} {
			f.expect(others, first.request(verb), "^400 .*lease not found")
		}
		f.expect(token, lease{ID: creds + "/k7Gm2xQ9vLrT4nWc8bYh3JdZ"}.request("revoke"), "^400 .*lease not found") // one of Vault
		f.expect(token, first.request("revoke"), "^204")
		f.expect(token, first.request("revoke"), "^204")
		f.expectEnd("the revocation of its lease", first)

		second, sibling := f.connect(token, creds), f.logIn(web)
		f.expect(token, "PUT auth/token/revoke-self", "^204")
		f.expect(sibling, second.request("renew"), "^400 .*lease not found")
		f.expectEnd("the revocation of its token", second)

		third := f.connect(sibling, creds)
		f.expect(sibling, renewSelf+` {"increment":3}`, "^200")
		time.Sleep(3 * time.Second)
		f.expectEnd("the expiry of its token", third)

		fourth := f.connect(f.logIn(web), creds)
		f.Warder("issuer secret-id revoke shop/web " + web.accessor + " --yes")
		f.expectEnd("the revocation of its secret ID", fourth)

		_, err := bystander.connection.Query("SELECT 1")
		f.Check(err)
		f.Warder("identity disable workload:edge/vault --yes")
		f.expectEnd("the endpoint was disabled", bystander)
		f.Warder("database users --namespace shop", "!warder_")
	})
}

//suite:slow
func TestARotationWaitsOnlyForClientsThatHaveReadTheOldLogin(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		const creds = "db/static-creds/app"
		f := newDatabaseFixture(t)
		early, late := f.logIn(f.addRole("early")), f.logIn(f.addRole("late"))
		f.WriteFile("name", []byte("former"))
		f.Warder("secret put shop/login --generate password --field username=@$DIR/name")
		f.Warder("rotation source shop/login --database app --overlap 5s")
		f.Try("rotation start shop/login --timeout 2m", "")
		old := f.connect(early, creds)
		old.connection.Close()

		f.Fails("rotation start shop/login --timeout 10s", "workload:shop/early")
		current := f.connect(late, creds)
		f.Fails("rotation wait shop/login --timeout 10s", "workload:shop/early", "!workload:shop/late")
		f.Warder("rotation forget shop/login workload:shop/early --yes")
		f.connect(early, creds)
		f.Await("rotation status shop/login", "rotation +done")
		f.expectEnd("the rotation", old)
		_, err := current.connection.Query("SELECT 1")
		f.Check(err)
	})
}
