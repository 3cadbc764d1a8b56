package secrets_test

import (
	"os"
	"path/filepath"
	"testing"

	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

//suite:slow
func TestJobWithItsOwnPolicyAppliesSourcesAndLinks(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		f, _, _ := newDatabaseFixture(t)
		job := identityIn(f.Fixture, "workload:shop/ci", "")
		apply := "apply $DIR/config/shop --prune --yes" + job
		f.Pipe(handwrittenPermits[0], "policy put system/ci -")
		f.Warder("secret put shop/app --generate note")
		f.Warder("secret put shop/other --generate note")
		f.Warder("rotation source shop/app --database app --field username,password")
		stub := stubissuer.New(t)
		f.Pipe(stub.JWKS(), "issuer add shop/k8s --preset kubernetes --keys-file - --url "+stub.URL)
		f.Warder("export $DIR/config shop")
		f.Warder(apply, "no changes")

		for file, text := range map[string]string{
			"sources/app.yaml": "{database_role: app, every: 30d}", "workloads/new.yaml": "links: {k8s: system:serviceaccount:shop:new}",
			"workloads/web.yaml": "links: {k8s: system:serviceaccount:shop:web}",
		} {
			f.WriteFile("config/shop/"+file, []byte(text))
			_, refusal, _ := f.Try(apply, "")
			f.Warder("approval approve --yes " + testnode.PendingHash(t, refusal))
			f.Warder(apply, "done")
		}
		f.Warder("rotation source shop/app", "every 30d")
		f.Warder("issuer show shop/k8s", "is workload:shop/new", "is workload:shop/web")
		f.WriteFile("config/shop/sources/other.yaml", []byte("database_role: app"))
		f.Fails(apply, "database-role.write")
		f.Fails("secret update shop/other --generate note"+job, "PERMISSION_DENIED")
	})
}

func TestDeletedFileOfSecretAllowIsPruned(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		web := identityIn(f, "workload:shop/web", "")
		for _, name := range []string{"shop/db", "shop/later", "mail/db"} {
			f.PutSecret(name)
		}
		f.Warder("secret allow shop/db workload:shop/web")
		f.Warder("secret allow mail/db group:mail/apps") // the only object of its namespace
		f.Warder("export $DIR/config shop mail")
		f.Warder("secret allow shop/later workload:shop/web --no-check")
		f.Warder("apply $DIR/config --prune --check", "no changes")
		for _, namespace := range []string{"shop", "mail"} {
			f.Check(os.RemoveAll(filepath.Join(f.Dir, "config", namespace, "policies")))
		}
		f.WantExit(3, "apply $DIR/config --prune --check", "delete policy shop/allow-db-web", "delete policy mail/allow-db", `!0\.6\.0`)
		f.Warder("apply $DIR/config --prune --yes --accept-risks")
		f.Fails("secret get shop/db"+web, "PERMISSION_DENIED")
		f.Warder("secret get shop/later" + web)
		f.Warder("apply $DIR/config --prune --check", "no changes")

		f.Warder("secret allow shop/db workload:shop/web")
		f.Fails("apply $DIR/config --prune --yes --accept-risks", "shop/allow-db-web.*changed since the export")
		f.Warder("secret get shop/db" + web)
		f.Warder("export $DIR/config shop --yes")
		f.Check(os.MkdirAll(filepath.Join(f.Dir, "copy/prod/workloads"), 0o700))
		f.WriteFile("copy/prod/workloads/web.yaml", []byte("{}"))
		f.WriteFile("copy/prod/.exported", []byte(f.ReadFile("config/shop/.exported")))
		f.Warder("apply $DIR/copy --prune --dry-run", "!shop")
	})
}
