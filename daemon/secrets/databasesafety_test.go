package secrets_test

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

const putRole = "database role put shop/app --database main --rights-of app"

// serveWithoutTLS answers each request for TLS as a pooler without a certificate does.
func serveWithoutTLS(t *testing.T) (address string) {
	listener, err := memnet.Of(t).Listen("tcp", "127.0.0.1:6432")
	testnode.FailOn(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Read(make([]byte, 8))
			conn.Write([]byte("N"))
			conn.Close()
		}
	}()
	return listener.Addr().String()
}

//suite:slow
func TestDatabaseUsersGetTheTLSModeAndCA(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		ca, err := os.ReadFile(server.CAFile)
		f.Check(err)
		const query = `-Atc 'SELECT true'`
		p := f.start("exec --env-from database/shop/app -- sh -c", `echo $PGSSLMODE $DATABASE_URL; psql `+query+`; cat $PGSSLROOTCERT`)
		p.expectEnd(0, `\A\z`)
		f.Match("exec", p.stdout.String(), []string{`\Averify-full postgresql:.*\?sslmode=verify-full&sslrootcert=/.*\nt\n-----BEGIN CERT`})

		f.start("agent secrets --once --file $DIR/url=database/shop/app:DATABASE_URL").expectEnd(0, "")
		_, path, _ := strings.Cut(f.ReadFile("url"), "?sslmode=verify-full&sslrootcert="+f.Dir+"/")
		if path == "" || strings.TrimSpace(f.ReadFile(path)) != strings.TrimSpace(string(ca)) {
			t.Error("the agent's URL names no file with the CA")
		}

		pooler := serveWithoutTLS(t)
		_, port, _ := net.SplitHostPort(pooler)
		f.Fails(putRole+" --address "+pooler, "could not connect to .*:"+port+" with verify-full", "--tls")
		f.Warder(putRole+" --tls disable --no-check --address "+pooler, "tls +disable")
		f.Warder(putRole+" --address "+pooler, "tls +disable")
		f.Warder(putRole+" --address none --tls unset", "tls +unset")
		f.expectDiagnosis("role shop/app get no TLS mode(.|\n)*--tls inherit")
		f.Warder(putRole + " --tls inherit")
		f.expectDiagnosis("!no TLS mode")
	})
}

func (f programFixture) expectDiagnosis(pattern string) {
	f.T.Helper()
	stdout, stderr, _ := f.Try("diagnose", "")
	f.Match("diagnose", strings.Join(strings.Fields(stdout+stderr), " "), []string{pattern})
}

//suite:slow
func TestRoleThatCanLogInMustBeAccepted(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, server := newDatabaseFixture(t)
		server.SQL(t, "postgres", "CREATE ROLE legacy LOGIN", "GRANT legacy TO warder WITH ADMIN OPTION")
		const put = "database role put shop/moving --database main --rights-of legacy"
		f.Fails(put, `ALTER ROLE "legacy" NOLOGIN, or add --allow-login`)
		f.Warder("database list --namespace shop", "!moving")
		f.Warder(put + " --allow-login")
		time.Sleep(35 * time.Second)
		f.expectDiagnosis(`role shop/moving can set the password of "legacy"`)
		server.SQL(t, "postgres", "ALTER ROLE legacy NOLOGIN")
		time.Sleep(35 * time.Second)
		f.expectDiagnosis("!can set the password")
	})
}

//suite:slow
func TestDatabaseUserEndsWithItsHoldersAccess(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		provider, stub, addIssuer := testnode.NewProviderFixture(t, func(n *testnode.Node) {
			n.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"}
		})
		f, server := programFixture{provider}, testnode.StartDatabase(t)
		f.addDatabase(server)
		f.Warder(addIssuer + " --people-namespace people --map-group developers=shop/developers")
		const permit = `permit (principal in Group::"shop/developers", action == Action::"database.connect", resource);`
		f.Pipe(permit, "policy put shop/developers -")
		connect := func() testnode.Person {
			ann := f.MustSignIn(stub, testnode.PersonClaims("ann", "developers"))
			f.Node.MustPost(t, ann.Caller, "/warder.v1.DatabaseService/CreateDatabaseUser", `{"namespace":"shop","name":"app"}`)
			return ann
		}
		expectUsers := func(when, want string) {
			time.Sleep(20 * time.Second)
			if got := server.SQL(t, "postgres", `SELECT count(*) FROM pg_roles WHERE rolname LIKE 'warder\_%'`); got != want {
				t.Fatalf("%s, the server has %s users, want %s", when, got, want)
			}
		}
		earlier := connect()
		time.Sleep(time.Minute)
		latest := connect()
		f.openSession(server)
		expectUsers("at first", "3")
		f.Node.MustPost(t, earlier.Caller, "/warder.v1.IdentityService/EndSession", `{}`) // as "warder login" does
		expectUsers("after a new sign-in", "3")
		f.Node.MustPost(t, latest.Caller, "/warder.v1.IdentityService/EndSession", `{}`)
		expectUsers("after her logout", "1")
		connect()
		expectUsers("after her return", "2")
		f.Warder("policy delete shop/developers --yes")
		expectUsers("without her permit", "1")
	})
}

//suite:slow
func TestTakingADatabaseUserFromAProgramMustBeAccepted(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, _ := newDatabaseFixture(t)
		const put, stops = "policy put shop/web $DIR/files/shop/policies/web.cedar", "takes database/shop/app from shop/web"
		const tokens = `permit (principal is Workload, action == Action::"token.issue", resource);`
		const connects = `permit (principal in Group::"shop/apps", action == Action::"database.connect", resource == DatabaseRole::"shop/%s");`
		write := func(text string) { f.WriteFile("files/shop/policies/web.cedar", []byte(text)) }
		f.Warder("identity groups workload:shop/web apps")
		f.Warder("export $DIR/files shop")
		p := f.start("exec --env-from database/shop/app -- sh -c", `echo started; until [ -e "$0" ]; do sleep 0.05; done`, f.Dir+"/end")
		end := func() { f.WriteFile("end", nil) }
		defer end()
		p.await(&p.stdout, "started")

		write(tokens + fmt.Sprintf(connects, "ap"))
		f.WantExit(2, put, stops, "--stop-programs")
		f.WantExit(2, "apply $DIR/files --yes --accept-risks", stops, "--stop-programs")
		write(fmt.Sprintf(connects, "app"))
		f.WantExit(2, put, stops)
		write(strings.Replace(tokens, ";", ` when { principal.sign_in.method == "jwt" };`, 1) + fmt.Sprintf(connects, "app"))
		f.WantExit(2, put, stops)
		write(tokens + fmt.Sprintf(connects, "app"))
		f.Warder(put)
		f.WantExit(2, "identity groups workload:shop/web aps", stops)

		end()
		p.exitCode()
		f.awaitOutput("database users --namespace shop", "active", false)
		f.Warder("identity groups workload:shop/web aps")
	})
}

//suite:slow
func TestSingleVariablesOfADatabaseUserBringItsTLSMode(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, _ := newDatabaseFixture(t)
		for flag, want := range map[string]string{
			"PGUSER=database/shop/app:PGUSER": `\Averify-full /.*\.pem\n`, "URL=database/shop/app:DATABASE_URL": `\A\n`,
		} {
			p := f.start("exec --env "+flag+" -- sh -c", "echo $PGSSLMODE $PGSSLROOTCERT")
			p.expectEnd(0, "")
			f.Match(flag, p.stdout.String(), []string{want})
		}
	})
}

//suite:slow
func TestPlainExecEndsWithItsDatabaseUser(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, _ := newDatabaseFixture(t)
		f.Warder(putRole + " --ttl 1m")
		for _, command := range []string{"database revoke shop/app --yes", "database role delete shop/app --yes --stop-programs"} {
			p := f.start("exec --env-from database/shop/app -- sh -c", "echo started; exec sleep 600")
			p.await(&p.stdout, "started")
			f.Fails("database role delete shop/app --yes", "takes database/shop/app from shop/web", "--stop-programs")
			f.Warder(command)
			p.expectEnd(2, "the program was stopped, because its user of database/shop/app ends")
		}
	})
}
