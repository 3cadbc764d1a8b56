package vaultendpoint_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"sync"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/testnode"
	"warder/internal/vaultorigin"
)

const mismatch = "^400 .*check-and-set parameter did not match"

func TestWrites(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "reveal read write rotate delete", "*/app*")
		r := f.start(mounts + " --vault-mount old=kv-v1 --vault-path old/=shop --vault-path secret/single=shop/single")
		token := r.logIn(web)
		for _, step := range [][2]string{
			{`PATCH secret/data/app/db {"data":{"a":1}}`, "^404"},
			{`PUT secret/data/app/db {"data":{"a":1},"options":{"cas":1}}`, mismatch},
			{`PUT secret/data/app/db {"data":{"a b":1,"in":{"x":true}},"options":{"cas":0}}`, `^200 .*"version":1`},
			{`PUT secret/data/app/db {"data":{"a":1},"options":{"cas":0}}`, mismatch},
			{`PUT secret/data/app/db {"data":{"a":1},"options":{"cas":2}}`, mismatch},
			{`PATCH secret/data/app/db {"data":{"a":1},"options":{"cas":2}}`, mismatch},
			{`PATCH secret/data/app/db {"data":{"in":{"y":"z"},"n":null}}`, `^200 .*"version":2`},
			{`GET secret/data/app/db`, `"data":\{"a b":1,"in":\{"x":true,"y":"z"\}\}.*"version":2`},
			{`PUT secret/data/app/db {"data":{"only":""},"options":{"cas":2}}`, `^200 .*"version":3`},
			{`GET secret/data/app/db`, `"data":\{"only":""\}`},
			{`GET secret/data/app/db?version=1`, `"data":\{"a b":1,"in":\{"x":true\}\}`},
			{`GET secret/metadata/app/db`, `"current_version":3.*"versions":\{"1":`},

			// This path has the same usual name in Warder.
			{`DELETE secret/metadata/app-db`, "^204"},
			{`PUT secret/data/app-db {"data":{"twin":"1"}}`, `^200 .*"version":1`},
			{`PUT secret/data/app-db {"data":{"twin":"2"}}`, `^200 .*"version":2`},
			{`GET secret/data/app/db`, `"data":\{"only":""\}`},
			{`LIST secret/metadata/app`, `"keys":\["db"\]`},

			{`PUT secret/delete/app/db {"versions":[]}`, "^400"},
			{`PUT secret/delete/app/db {"versions":["1"]}`, "^204"},
			{`GET secret/data/app/db?version=1`, `^404 .*"data":null.*"deletion_time":"2`},
			{`DELETE secret/data/app/db`, "^204"},
			{`GET secret/data/app/db`, `^404 .*"deletion_time":"2.*"version":3`},
			{`GET secret/data/app/db?version=2`, `^200 .*"y":"z"`},
			{`LIST secret/metadata/app`, `"keys":\["db"\]`},
			{`PUT secret/data/app/db {"data":{"a":1},"options":{"cas":0}}`, mismatch},
			{`PUT secret/undelete/app/db {"versions":[1,3]}`, "^204"},
			{`GET secret/data/app/db?version=1`, `^200 .*"x":true`},
			{`GET secret/data/app/db`, `^200 .*"data":\{"only":""\}.*"version":3`},
			{`PUT secret/destroy/app/db {"versions":[3]}`, "^204"},
			{`PUT secret/undelete/app/db {"versions":[3]}`, "^204"},
			{`GET secret/data/app/db`, `^404 .*"destroyed":true`},
			{`GET secret/data/app/db?version=2`, `^200`},

			{`PUT secret/data/app-db {"data":{"twin":"3"}}`, `^200 .*"version":3`},
			{`DELETE secret/metadata/app-db`, "^204"},
			{`GET secret/metadata/app-db`, "^404"},
			{`PUT secret/metadata/app-db {"custom_metadata":{"by":"eso"},"cas_required":true}`, "^204"},
			{`GET secret/metadata/app-db`, `"current_version":0,"custom_metadata":\{"by":"eso"\}`},
			{`PUT secret/data/app-db {"data":{"twin":"4"}}`, "^400 .*required"},
			{`PUT secret/data/app-db {"data":{"twin":"4"},"options":{"cas":0}}`, `^200 .*"by":"eso".*"version":1`},
			{`PATCH secret/metadata/app-db {"custom_metadata":{"by":null,"n":1},"cas_required":"false"}`, "^204"},
			{`PUT secret/data/app-db {"data":{"twin":"5"},"options":[]}`, `^200 .*"custom_metadata":\{"n":"1"\}.*"version":2`},
			{`PATCH secret/metadata/app/none {"cas_required":true}`, "^404"},
			{`PUT secret/metadata/other {}`, "^403"},
			{`POST sys/capabilities-self {"paths":["secret/data/app/x","secret/data/other"]}`,
				`"secret/data/app/x":\["create","delete","patch","read","update"\],"secret/data/other":\["deny"\]`},

			{`PUT old/app-one {"k":"v"}`, "^204"},
			{`GET old/app-one`, `^200 .*"data":\{"k":"v"\}`},
			{`DELETE old/app-one`, "^204"},
			{`GET old/app-one`, "^404"},

			{`PUT secret/data/other {"data":{"a":1}}`, "^403"},
			{`DELETE secret/data/other`, "^403"},
			{`PUT secret/data/single {"data":{"a":1}}`, "^405 .*map its folder"},
			{`PUT secret/data/app//x {"data":{"a":1}}`, "^400 .*invalid path"},
			{`PUT secret/data/app/x {"a":1}`, "^400 .*no data provided"},
			{`PUT secret/data/app/x {"data":{"a":1}}{"data":{"b":2}}`, "^400 .*failed to parse JSON"},
			{`PUT secret/data/app/x {"data":{"a":"` + strings.Repeat("x", 1<<20+1) + `"}}`, "^400"},
			{`PUT secret/metadata/app/x {"max_versions":0,"custom_metadata":{}}`, "^204"},
			{`PUT secret/metadata/app/x {"max_versions":1}`, "^405 .*warder secret recovery-window"},
		} {
			r.expect(token, step[0], step[1])
		}
		f.Warder("secret restore shop/app-db") // without credential.destroy, that was a deletion
		r.expect(token, "GET secret/data/app/db", `"data":\{"only":""\}`)

		var writers sync.WaitGroup
		for i := range 4 {
			writers.Go(func() { r.expect(token, fmt.Sprintf(`PATCH secret/data/app/db {"data":{"k%d":1}}`, i), "^200") })
		}
		writers.Wait()
		r.expect(token, "GET secret/data/app/db", `"k0":1,"k1":1,"k2":1,"k3":1`)
	})
}

func TestUndeletingAMissingPathNeedsBothRights(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "rotate", "secret/app*")
		r := f.start(mounts)
		r.expect(r.logIn(web), `PUT secret/undelete/app/none {"versions":[1]}`, "^403 .*also needs credential.delete")
	})
}

func TestAMissingPathCostsOneDecision(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "reveal write", "secret/app*")
		r := f.start(mounts)
		token := r.logIn(web)
		r.expect(token, "GET secret/data/app/db", "^404")
		f.Warder("audit search --action credential.reveal --format json", `"app-db"`, "!app-db-")

		// The second path gets the name with a suffix, and keeps it after the first has gone.
		r.expect(token, `PUT secret/data/app-db {"data":{"k":"first"}}`, "^200")
		r.expect(token, "GET secret/data/app/db", "^404")
		r.expect(token, `PUT secret/data/app/db {"data":{"k":"second"}}`, "^200")
		r.expect(token, "GET secret/data/app/db", `"k":"second"`)
		f.Warder("secret delete shop/app-db --yes")
		r.expect(token, "GET secret/data/app/db?version=1", `"k":"second"`)
	})
}

func TestAWriteKeepsVaultsNumbersWithoutTheRightToRead(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		reader, writer := f.newShop(), f.addRole("writer")
		f.permit("writer", "rotate", "secret/*")
		f.WriteFile("origin", []byte(`{"mount":"secret","path":"db/old","version":7,"stored_as":1,"custom_metadata":{"team":"a"}}`))
		f.Pipe("1", "secret put shop/db-old --field k=- --field warder.vault=@$DIR/origin")
		r := f.start(mounts)
		token := r.logIn(writer)
		r.expect(token, `PUT secret/data/db/old {"data":{"k":2},"options":{"cas":1}}`, mismatch)
		r.expect(token, `PUT secret/data/db/old {"data":{"k":2},"options":{"cas":7}}`, `^200 .*"version":8`)
		r.expect(token, `PATCH secret/data/db/old {"data":{"l":3}}`, `^200 .*"version":9`)
		r.expect(token, `PUT secret/data/new {"data":{"k":2}}`, "^403")
		r.expect(token, `PUT secret/metadata/new {"cas_required":true}`, "^403")
		r.expect(token, `PUT secret/undelete/db/old {"versions":[8]}`, "^403")
		r.expect(token, "GET secret/data/db/old", "^403")
		r.expect(r.logIn(reader), "GET secret/data/db/old", `"data":\{"k":2,"l":3\}.*"team":"a".*"version":9`)
		r.expect(r.logIn(reader), `PUT secret/metadata/db/old {"cas_required":false}`, "^403")

		// The right to create replaces nothing, and stores no second secret at the path.
		f.permit("writer", "write", "secret/*")
		r.expect(token, `PUT secret/data/new {"data":{"k":2}}`, "^200")
		r.expect(token, `PUT secret/data/new {"data":{"k":3}}`, "^403")
		f.Warder("secret list -n shop", "!new-")

		// After a deletion, no number comes to mean another value.
		f.Warder("secret delete shop/db-old --yes --stop-programs")
		r.expect(token, `PUT secret/data/db/old {"data":{"k":3}}`, `^200 .*"version":10`)
		r.expect(r.logIn(reader), "GET secret/data/db/old", `"data":\{"k":3\}.*"version":10`)
	})
}

func TestAnImportedSecretStillRequiresCheckAndSet(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "reveal read write rotate", "secret/*")
		f.WriteFile("origin", []byte(`{"mount":"secret","path":"db","version":7,"stored_as":1,"cas_required":true}`))
		f.Pipe("1", "secret put shop/db --field k=- --field warder.vault=@$DIR/origin")
		r := f.start(mounts)
		token := r.logIn(web)
		const required = "^400 .*check-and-set parameter required for this call"
		r.expect(token, `PUT secret/data/db {"data":{"k":2}}`, required)
		r.expect(token, `PUT secret/data/db {"data":{"k":2},"options":{"cas":7}}`, `^200 .*"version":8`)
		r.expect(token, `PATCH secret/data/db {"data":{"k":3}}`, required)
		r.expect(token, `PATCH secret/data/db {"data":{"k":3},"options":{"cas":8}}`, `^200 .*"version":9`)
		r.expect(token, "GET secret/metadata/db", `"cas_required":true`)
		f.Pipe("4", "secret update shop/db --field k=-")
		r.expect(token, `PUT secret/data/db {"data":{"k":5}}`, required)
		f.Warder("secret delete shop/db --yes --stop-programs")
		r.expect(token, `PUT secret/data/db {"data":{"k":6},"options":{"cas":0}}`, "^200")
		r.expect(token, `PUT secret/data/db {"data":{"k":7}}`, required)
		r.expect(token, `PUT secret/metadata/db {"cas_required":false}`, "^204")
		r.expect(token, `PUT secret/data/db {"data":{"k":7}}`, "^200")
	})
}

func TestAWorkloadDeletesOnlyWhatCanBeRestored(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web, asWeb := f.newShop(), " --yes --context $DIR/web/context.yaml"
		r := f.start(mounts)
		token := r.logIn(web)
		f.Pipe(`permit (principal, action, resource in Namespace::"shop");`, "policy put shop/web -")
		r.expect(token, "DELETE secret/data/db", "^403 .*names Workload.*0.9.0")

		f.Pipe(`permit (principal is Workload, action in [Action::"credential.delete", Action::"token.issue", Action::"credential.read"],
			resource);`, "policy put shop/web -")
		testnode.PutBinanceKey(t, f.Node.Client, "shop", "key", "a-key")
		f.Fails("credential delete shop/key"+asWeb, "can be undone.*profile binance")
		f.Fails("credential delete shop/db --destroy"+asWeb, "can be undone")
		f.Fails("credential destroy shop/db 1"+asWeb, "only operators")
		f.Warder("secret recovery-window 0s --yes")
		r.expect(token, "DELETE secret/metadata/db", "^403 .*no recovery window")
		r.expect(token, "DELETE secret/data/db", "^403 .*no recovery window")
		f.Warder("secret recovery-window 1d --yes")
		r.expect(token, "DELETE secret/metadata/db", "^204")
		f.Warder("secret restore shop/db")
		f.Warder("secret get shop/db password", testnode.CanarySecret)
	})
}

func TestOnlyANamedPermitDestroysForGood(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "reveal read write rotate delete destroy", "secret/*")
		r := f.start(mounts)
		token := r.logIn(web)
		put := func(data string) { r.expect(token, `PUT secret/data/db {"data":`+data+`}`, "^200") }

		// The older version stays, with the field that both have.
		put(`{"user":"ann","password":"first-value"}`)
		put(`{"user":"ann","password":"second-value"}`)
		r.expect(token, `PUT secret/destroy/db {"versions":[2]}`, "^204")
		f.Fails("secret restore shop/db --version 2", "no such version")
		r.expect(token, "GET secret/data/db?version=1", "^200 .*first-value")

		// A value that would live on stops the destruction.
		put(`{"password":"leaked-value"}`)
		r.expect(token, `PATCH secret/data/db {"data":{"key":"another-value"}}`, `"version":4`)
		put(`{"password":"fifth-value"}`)
		r.expect(token, `PUT secret/destroy/db {"versions":[3]}`, "^400 .*would live on.*version 4")
		r.expect(token, "GET secret/data/db?version=3", "^200")
		r.expect(token, `PUT secret/destroy/db {"versions":[3,4]}`, "^204")
		f.Fails("secret restore shop/db --version 4", "destroyed")
		f.Warder("secret copy shop/db shop/copy")
		r.expect(token, `PUT secret/destroy/db {"versions":[5]}`, "^400 .*would live on")
		r.expect(token, "DELETE secret/metadata/db", "^400 .*would live on")
		r.expect(token, "GET secret/data/db", "^200 .*fifth-value")

		// A deleted version is gone for Warder's own clients too. No client of Vault undoes an operator's deletion.
		put(`{"password":"sixth-value"}`)
		r.expect(token, `PUT secret/delete/db {"versions":[5]}`, "^204")
		f.Fails("secret get shop/db password --version 5", "it is kept")
		f.Warder("secret delete shop/db --yes --stop-programs")
		r.expect(token, `PUT secret/undelete/db {"versions":[5,6]}`, "^400 .*only an operator can restore")
		r.expect(token, `PUT secret/destroy/db {"versions":[6]}`, "^400 .*would live on")
		for _, query := range []string{"", "?version=1", "?version=5"} {
			r.expect(token, "GET secret/data/db"+query, `^404 {"errors":\[\]}`)
		}

		r.expect(token, `PUT secret/data/whole {"data":{"k":"v"}}`, "^200")
		r.expect(token, "DELETE secret/metadata/whole", "^204")
		f.Fails("secret history shop/whole", "not found")

		f.Pipe(`forbid (principal, action, resource) when { context.destroys };`, "policy put shop/careful -")
		r.expect(token, `PUT secret/data/whole {"data":{"k":"v"}}`, `^200 .*"version":1`)
		r.expect(token, "DELETE secret/metadata/whole", "^204")
		f.Warder("secret restore shop/whole")

		// A restore continues the count of the present secret.
		r.expect(token, "DELETE secret/metadata/whole", "^204")
		r.expect(token, `PUT secret/undelete/whole {"versions":[1]}`, "^204")
		r.expect(token, `PUT secret/data/whole {"data":{"k":"newer"}}`, `^200 .*"version":1`)
		f.Warder("secret restore shop/whole --version 2")
		r.expect(token, "GET secret/data/whole", `^200 .*"k":"v".*"version":2`)
		r.expect(token, "GET secret/data/whole?version=1", "^200 .*newer")

		// A repeated deletion destroys what the first one could only hide.
		r.expect(token, "DELETE secret/metadata/whole", "^204")
		f.Warder("policy delete shop/careful --yes")
		r.expect(token, "DELETE secret/metadata/whole", "^204")
		f.Fails("secret history shop/whole", "not found")
		r.expect(token, `PUT secret/data/whole {"data":{"k":"v"}}`, `^200 .*"version":1`)
	})
}

func TestANamespaceIsAPrefixOfThePath(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		r := f.start(" --vault-namespace admin --vault-namespace admin/eu --vault-auth admin/eu/roles=shop --vault-auth approle=shop" +
			" --vault-path admin/eu/secret/=shop --vault-path shared/db=shop/db")
		token := r.tokenFrom("", "POST admin/eu/auth/roles/login "+web.body())
		for _, step := range [][3]string{
			{"admin/eu", "GET secret/data/db", "^200"},
			{"/admin/", "GET eu/secret/data/db", "^200"},
			{"root", "GET admin/eu/secret/data/db", "^200"},
			{"admin", "GET secret/data/db", "^404 .*no handler"},
			{"admin", "GET shared/data/db", "^200"},
			{"admin/eu", "GET sys/internal/ui/mounts/secret/db", `"path":"secret/"`},
			{"admin/eu", "GET sys/mounts", `"secret/":.*"shared/":`},
			{"admin", "GET auth/token/lookup-self", "^200"},
			{"admin", "POST auth/approle/login " + web.body(), "^200"},
			{"admin", "POST auth/roles/login " + web.body(), "^403"},
			{"admin/us", "GET shared/data/db", "^403 .*--vault-namespace"},
			{"other", "POST auth/approle/login " + web.body(), "^403 .*--vault-namespace"},
		} {
			f.Match(step[0]+" "+step[1], r.ask(token, step[1], "X-Vault-Namespace", step[0]), step[2:])
		}
	})
}

func TestAPolicyAboutAFolderCoversEachChange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.newShop()
		f.Pipe("2", "secret update shop/db --field password=-")
		f.Pipe("1", "secret put shop/db-late --field password=-")
		f.Pipe(`forbid (principal, action in [Action::"credential.write", Action::"credential.rotate", Action::"credential.delete"],
			resource) when { context.vault_path like "secret/db*" };`, "policy put system/frozen -")
		f.WriteFile("value", []byte("3"))
		for _, command := range []string{
			"update shop/db --field password=@$DIR/value", "restore shop/db --version 1", "annotate shop/db --owner x",
			"delete shop/db --yes", "destroy shop/db 1 --yes", "put shop/db-2 --field password=@$DIR/value --vault-path secret/db/2",
			"update shop/db-late --vault-path secret/db/late",
		} {
			f.Fails("secret "+command, "system/frozen")
		}
		f.Warder("secret update shop/db-late --field password=@$DIR/value")
	})
}

func TestAStoredSecretCanGetAPath(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		f.Pipe("late", "secret put shop/db-late --field password=-")
		r := f.start(mounts)
		token := r.logIn(web)
		r.expect(token, "GET secret/data/db/late", "^404")
		f.Fails("secret update shop/db-late --vault-path secret/other", "name it shop/other")
		f.Warder("secret update shop/db-late --vault-path secret/db/late")
		r.expect(token, "GET secret/data/db/late", `^200 .*"data":\{"password":"late"\}`)
		f.Fails("secret update shop/db-late --vault-path secret/db-late", "already has a path")
	})
}

func TestAWriteCanBeRepeatedAfterItsApproval(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.addRole("web")
		f.permit("web", "write rotate delete reveal", "secret/*")
		r := f.start(mounts)
		token := r.logIn(web)
		r.expect(token, `PUT secret/data/a/b {"data":{"k":1}}`, "^200")
		r.expect(token, `DELETE secret/metadata/a/b`, "^204")
		const move = `PUT secret/data/a-b {"data":{"k":2}}` // the name had another path, whose readers may differ
		refusal := r.expect(token, move, "^403 .*needs an approval")
		f.Warder("approval approve " + regexp.MustCompile(`approve (\w+)`).FindStringSubmatch(refusal)[1] + " --yes")
		r.expect(token, move, "^200")
	})
}

func TestTransitAndStaticCredentials(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web, other := f.addRole("web"), f.addRole("other")
		f.Warder("key create shop/data --purpose encryption")
		f.WriteFile("value", []byte("ann"))
		f.Warder("secret put shop/login --field username=@$DIR/value --field password=@$DIR/value")
		f.Pipe(`permit (principal is Workload, action == Action::"token.issue", resource);
			permit (principal == Workload::"shop/web",
				action in [Action::"key.encrypt", Action::"key.decrypt", Action::"credential.reveal"], resource);`,
			"policy put shop/web -")
		r := f.start(" --vault-auth approle=shop --vault-key transit/data=shop/data --vault-database database/static-creds/app=shop/login")
		token, others := r.logIn(web), r.logIn(other)
		answer := r.expect(token, `POST transit/encrypt/data {"plaintext":"aGk="}`, "^200")
		decrypt := `POST transit/decrypt/data {` + regexp.MustCompile(`"ciphertext":"[^"]+"`).FindString(answer) + `}`
		r.expect(token, decrypt, `"plaintext":"aGk="`)
		r.expect(others, decrypt, "^403")
		r.expect(token, strings.Replace(decrypt, "decrypt", "rewrap", 1), "^403 .*key.rewrap")
		r.expect(token, "POST transit/datakey/plaintext/data", "^200")
		r.expect(others, "POST transit/datakey/wrapped/data", "^403")
		r.expect(token, "GET database/static-creds/app", `"username":"ann"`)
		r.expect(others, "GET database/static-creds/app", "^403")
		const rights = `POST sys/capabilities-self {"paths":"database/static-creds/app,transit/decrypt/data,transit/keys/data"}`
		r.expect(token, rights, `app":\["read"\],"transit/decrypt/data":\["update"\],"transit/keys/data":\["deny"\]`)
		r.expect(others, rights, "^200", "!read|update")
	})
}

func TestARotationNamesTheClientAndForgetsItAtOnce(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newFixture(t)
		web := f.newShop()
		r := f.start(mounts)
		token := r.logIn(web)
		r.expect(token, readDB, "^200")
		f.Pipe("new", "secret update shop/db --field password=-")
		r.expect(token, readDB, `"password":"new"`)
		f.Says("rotation status shop/db", "workload:shop/web", "!workload:edge/vault")
		f.Fails("rotation wait shop/db --timeout 5s", "workload:shop/web")
		f.Warder("rotation forget shop/db workload:shop/web --yes")
		f.Warder("rotation wait shop/db")
	})
}

// TestEachCallerGetsWhatItGetsAtANode draws policies. Each workload then makes each request with its own certificate, and at the endpoint.
func TestEachCallerGetsWhatItGetsAtANode(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, random := newFixture(t), seedtest.Rand(t)
		r, paths := f.start(mounts), []string{"a/x", "a/y", "b/x", "b/c/z"}
		tokens, clients := map[string]string{}, map[string]*client.Client{}
		for _, name := range []string{"one", "two"} {
			clients[name] = f.Node.Dial(t, f.Node.Workload(t, "shop", name))
			f.Warder("issuer add " + name + " --preset approle --identity workload:shop/" + name)
			tokens[name] = r.logIn(f.addSecretID(name, ""))
		}
		for _, path := range paths[1:] { // the first is missing
			f.Pipe(path, "secret put shop/"+nameOf(path)+" --field k=- --vault-path secret/"+path)
		}
		seen := map[string]int{}
		for range seedtest.Size(12, 300) {
			policy := randomPolicy(random, paths)
			f.Pipe(policy+testnode.WithoutToken, "policy put shop/random - --stop-programs")
			for _, name := range []string{"one", "two"} {
				path, c := paths[random.IntN(len(paths))], clients[name]
				compare := func(line, want string) {
					method, _, _ := strings.Cut(line, " ")
					seen[method+" "+want[:3]]++
					if got := r.ask(tokens[name], line); !strings.HasPrefix(got, want[:3]) || !strings.Contains(got, want[3:]) {
						t.Fatalf("%s, %s: got %s, but a node gives %s, under\n%s", name, line, got, want, policy)
					}
				}
				secret, err := c.ReadCredentialAt(t.Context(), "shop/"+nameOf(path), "secret/"+path)
				compare("GET secret/data/"+path, statusAtNode(err, secret.Fields["k"]))
				compare("LIST secret/metadata/b", statusAtNode(listAtNode(t, c), `"keys":["c/","x"]`))
				if path != paths[0] {
					compare(fmt.Sprintf(`PUT secret/data/%s {"data":{"k":%[1]q}}`, path), statusAtNode(rotateAtNode(t, c, path), ""))
				}
			}
		}
		if seen["GET 200"] == 0 || seen["GET 403"] == 0 || seen["PUT 403"] == 0 {
			t.Errorf("the policies are too alike: %v", seen)
		}
	})
}

func nameOf(path string) string { return vaultorigin.Names("secret", path)[0] }

func randomPolicy(random *rand.Rand, paths []string) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	withTokens := pick("principal is Workload", "principal", `principal == Workload::"shop/one"`)
	text := `permit (` + withTokens + `, action == Action::"token.issue", resource);`
	for range 6 {
		text += fmt.Sprintf("\n%s (%s, action in [Action::\"credential.%s\", Action::\"credential.%s\"], resource) when { %s };",
			pick("permit", "permit", "permit", "permit", "forbid"),
			pick("principal is Workload", `principal == Workload::"shop/one"`, `principal == Workload::"shop/two"`),
			pick("reveal", "rotate"), pick("reveal", "read", "write"),
			pick("true", `context.vault_path like "secret/`+pick("a/*", "b/*", "*/x")+`"`,
				`resource == Credential::"shop/`+nameOf(pick(paths[1:]...))+`"`))
	}
	return text
}

// statusAtNode returns Vault's status for a node's answer, followed by a text that the body must have.
func statusAtNode(err error, content string) string {
	switch client.Reason(err) {
	case warderv1.Reason_REASON_NOT_FOUND:
		return "404"
	case warderv1.Reason_REASON_PERMISSION_DENIED:
		return "403"
	}
	if err != nil {
		return "500" + err.Error()
	}
	return "200" + content
}

func listAtNode(t *testing.T, c *client.Client) error {
	grant := &warderv1.Grant{Actions: []string{"credential.read"}, Resource: &warderv1.Resource{Type: "namespace", Namespace: "shop"}}
	token, err := client.NewTokenSource(c, []*warderv1.Grant{grant}, testnode.Timeout).Token(t.Context())
	if err == nil {
		request := &warderv1.ListVaultFolderRequest{Namespace: "shop", Mount: "secret", Folder: "b/"}
		_, err = c.Credentials.ListVaultFolder(client.WithToken(t.Context(), token), request)
	}
	return err
}

func rotateAtNode(t *testing.T, c *client.Client, path string) error {
	_, err := c.Credentials.RotateCredential(t.Context(), &warderv1.RotateCredentialRequest{
		Namespace: "shop", Name: nameOf(path), Fields: []*warderv1.SecretField{{Name: "k", Value: []byte(path)}},
	})
	return err
}
