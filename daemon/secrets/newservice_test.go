package secrets_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"warder/internal/testkit/programs"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubissuer"
	"warder/internal/testkit/testnode"
)

// repository is a folder that a CI job applies.
type repository struct {
	*testnode.Fixture
	server *programs.Postgres
	asJob  string
}

func newRepository(t *testing.T) repository {
	f, stub, _ := testnode.NewProviderFixture(t, func(n *testnode.Node) { n.Config.Databases.PrivateNetworks = []string{"127.0.0.1/32"} })
	r := repository{f, testnode.StartDatabase(t), " --sign-in shop/ci --proof @$DIR/proof"}
	f.Pipe(testnode.CanarySecret, putDatabase(r.server))
	f.Warder("identity create workload:shop/ci")
	f.Warder("issuer add shop/ci --preset jwt --identity workload:shop/ci --require sub=ci --single-use=false " +
		"--issuer-ca $DIR/issuer.pem --url " + stub.URL)
	f.WriteFile("proof", []byte(stub.Token("https://"+testnode.TrustDomain, stubissuer.Claims{"sub": "ci"})))
	f.Warder("export $DIR/config shop")
	return r
}

// handwrittenPermits are those that the manual of release 0.8.0 gives a job: for a folder, and for its database roles.
var handwrittenPermits = []string{`permit (
    principal == Workload::"shop/ci",
    action in [
        Action::"identity.read", Action::"identity.create", Action::"identity.update", Action::"identity.set-groups",
        Action::"policy.read", Action::"policy.write", Action::"issuer.read", Action::"issuer.add", Action::"issuer.remove",
        Action::"limit.read", Action::"limit.write", Action::"device.read", Action::"device.configure",
        Action::"signer.read", Action::"signer.write", Action::"credential.read", Action::"rotation.configure",
        Action::"database-role.read"
    ],
    resource in Namespace::"shop"
);

permit (principal == Workload::"shop/ci", action == Action::"credential.rotate", resource in Namespace::"shop")
when { context.loosens };
`, `permit (
    principal == Workload::"shop/ci",
    action in [Action::"database-role.write", Action::"credential.write"],
    resource in Namespace::"shop"
)
when { context.loosens };
`}

// permit stores the first of the handwrittenPermits.
func (r repository) permit(count int) {
	r.Pipe(strings.Join(handwrittenPermits[:count], ""), "policy put system/ci -")
}

func (r repository) write(file, text string) {
	r.Check(os.MkdirAll(filepath.Join(r.Dir, "config/shop", filepath.Dir(file)), 0o700))
	r.WriteFile("config/shop/"+file, []byte(text))
}

func (r repository) addService(name string) {
	r.write("workloads/"+name+".yaml", "{}")
	r.write("database-roles/"+name+".yaml", "{database: main, role: app}")
	r.write("sources/"+name+"-db.yaml", "{database_role: "+name+", every: 30d}")
	r.write("policies/"+name+".cedar", fmt.Sprintf(`permit (principal == Workload::"shop/%s", action == Action::"token.issue", resource);
permit (principal == Workload::"shop/%[1]s", action == Action::"credential.reveal", resource == Credential::"shop/%[1]s-db");`, name))
}

// pending runs a command as the job, and returns the request that waits for an approval.
func (r repository) pending(command string) string {
	r.T.Helper()
	stdout, stderr, _ := r.Try(command+r.asJob, "")
	return testnode.PendingHash(r.T, stdout+stderr)
}

const applyFolder = "apply $DIR/config --prune --yes"

//suite:slow
func TestFortyFirstServiceComesFromOneCommit(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		r := newRepository(t)
		r.permit(2)
		for i := range seedtest.Size(2, 40) {
			r.addService(fmt.Sprint("service-", i))
		}
		r.Warder(applyFolder)

		r.addService("billing")
		r.Warder("apply $DIR/config --dry-run"+r.asJob, "create database-role shop/billing", "creates the secret", "needs 1 approval")
		hash := r.pending(applyFolder)
		r.Warder("database list -n shop", "!billing")
		r.Warder("approval approve " + hash + " --yes")
		r.Warder(applyFolder+r.asJob, "done: create database-role shop/billing", "done: create source shop/billing-db")
		r.Warder("apply $DIR/config --check --prune"+r.asJob, "no changes")

		r.Warder("identity issue workload:shop/billing --out $DIR/billing")
		const get = "secret get --context $DIR/billing/context.yaml shop/billing-db "
		r.Retry(get + "username")
		session, err := r.server.Connect(strings.TrimSpace(r.Warder(get+"username")), strings.TrimSpace(r.Warder(get+"password")), "postgres")
		r.Check(err)
		defer session.Close()
		_, err = session.Query("CREATE TABLE invoices AS SELECT 1")
		r.Check(err)
		r.Warder("rotation status shop/billing-db", "30d")
		r.Fails("secret get shop/billing-db" + r.asJob)

		r.Check(os.Remove(filepath.Join(r.Dir, "config/shop/database-roles/billing.yaml")))
		r.Warder(applyFolder+r.asJob, "skip database-role shop/billing", "no changes")
	})
}

//suite:slow
func TestJobBorrowsTheRightToRolesFromItsApprover(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		r := newRepository(t)
		r.permit(1)
		r.Warder("database role put shop/old --database main --rights-of app --max-users 7")
		countLists := func() int { return strings.Count(r.Warder("audit search --format json"), "ListDatabases") }
		before := countLists()
		r.Warder(applyFolder+r.asJob, "no changes")
		r.Warder("export $DIR/config shop --yes", "!database-roles")
		if countLists() != before {
			t.Error("a folder without roles has listed the databases")
		}
		r.Warder("export $DIR/config shop --yes --database-roles", "created +shop/database-roles/old.yaml")
		r.Warder("export $DIR/config shop --yes", "!deleted +shop")
		r.Warder(applyFolder+r.asJob, "no changes")

		r.permit(2)
		r.write("database-roles/old.yaml", "{database: shop/main, role: app}")
		r.Warder("apply $DIR/config --dry-run"+r.asJob, "-max_users: 7", "!ttl")
		r.write("database-roles/new.yaml", "{database: missing, role: app}")
		r.Fails(applyFolder+r.asJob, "store it first")
		r.write("database-roles/new.yaml", "{database: main, role: app}")

		r.Warder("identity create operator:system/lead --out $DIR/lead")
		const lead = `permit (principal == Operator::"system/lead", action == Action::%q, resource%s);`
		mayApprove, approve := fmt.Sprintf(lead, "approval.approve", ""), "approval approve --yes --context $DIR/lead/context.yaml "
		r.Pipe(mayApprove, "policy put system/lead -")
		r.Warder("secret put shop/db --generate note")
		const setOld = "rotation source shop/db --database shop/old --field username,password"
		r.Fails(approve+r.pending(setOld), "you lack database.write on databaserole shop/old")
		hash := r.pending(applyFolder)
		r.Pipe(mayApprove+fmt.Sprintf(lead, "database.write", " is DatabaseRole"), "policy put system/lead -")
		r.Fails(approve+hash, "you lack database.write on database shop/main")
		r.Pipe(mayApprove+fmt.Sprintf(lead, "database.write", ""), "policy put system/lead -")
		r.Warder(approve + hash)
		r.Pipe(mayApprove, "policy put system/lead -")
		r.Fails(applyFolder+r.asJob, "APPROVAL_REQUIRED")
		r.Warder("approval approve --yes " + hash)
		r.Warder(applyFolder+r.asJob, "done: create database-role shop/new", "done: update database-role shop/old")

		r.Warder("database list -n shop --format json"+r.asJob, `"main"`, "!"+r.server.Address)
		for _, command := range []string{
			"database role delete shop/new --yes", "database delete shop/main --yes", "database rotate shop/main", "database users -n shop",
			"database role put bank/app --database main --rights-of app",
		} {
			r.Fails(command+r.asJob, "PERMISSION_DENIED|NAMESPACE_FOREIGN")
		}
		r.Fails("rotation source shop/typo --database shop/new", "NOT_FOUND")
	})
}
