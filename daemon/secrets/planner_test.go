// SPDX-License-Identifier: Apache-2.0

package secrets_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

// newPlannedRepository adds the job of a pull request, and returns its flags.
func newPlannedRepository(r repository) (asPlanner string) {
	asPlanner = identityIn(r.Fixture, "workload:shop/pr", "")
	r.Warder("policy grant workload:shop/pr planner")
	r.Warder("export $DIR/config shop --yes")
	r.write("workloads/web.yaml", "{}")
	r.Fails("apply $DIR/config --dry-run"+asPlanner, "no workload may apply the plan")
	r.Warder("policy grant workload:shop/ci deployer")
	return asPlanner
}

const dryRun = "apply $DIR/config --prune --dry-run"

func TestAPlannerFindsWhatTheDeployerWould(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, stub, flags := testnode.NewIssuerCommands(t)
		r := repository{Fixture: f, asJob: identityIn(f, "workload:shop/ci", "")}
		f.Warder("issuer add shop/ci --preset jwt --identity workload:shop/ci --require sub=ci" + flags)
		f.Warder("credential put shop/main --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check")
		f.PutSecret("shop/db")
		f.Warder("identity create workload:shop/mighty")
		f.Pipe(`permit (principal == Workload::"shop/mighty", action, resource);`, "policy put system/mighty -")
		planner := newPlannedRepository(r)
		issuer := f.ReadFile("config/shop/issuers/ci.yaml")
		ofWeb := strings.Replace(issuer, "shop/ci", "shop/web", 1)

		for _, mistake := range []struct{ file, text, problem string }{
			{"policies/a.cedar", `permit (principal, action == Action::"credential.raed", resource);`, "there is no action"},
			{"policies/a.cedar", `forbid (principal == Workload::"shop/wbe", action, resource);`, "does not exist"},
			{"policies/a.cedar", `forbid (principal, action == Action::"policy.write", resource);`, "lock you out"},
			{"operators/eve.yaml", "{}", "PERMISSION_DENIED"},
			{"issuers/a.yaml", strings.Replace(issuer, "shop/ci", "shop/mighty", 1), "RIGHTS_NOT_HELD"},
			{"issuers/a.yaml", strings.ReplaceAll(ofWeb, "https://", "http://"), "must be https"},
			{"limits/other.yaml", "max_position: 100", "store it first"},
			{"limits/main.yaml", "symbols: [BTC/USDT]\nmarkets: [options]\ndead_man: 1s", "limit shop/main"},
			{"sources/missing.yaml", "fields: [secret]", "not found"},
			{"sources/main.yaml", "fields: [secret]", "key of an exchange"},
			{"sources/db.yaml", "fields: [password]", "must have the fields"},
			{"sources/db.yaml", "database_role: none", "role"},
			{"database-roles/a.yaml", "{database: none, role: app}", "store it first"},
			{"device-profiles/a.yaml", "{ca: none, subject: \"CN={name}\", lifetime: 24h}", "create it first"},
		} {
			r.write(mistake.file, mistake.text)
			f.Fails(dryRun+r.asJob, mistake.problem)
			f.Fails(dryRun+planner, mistake.problem, "!"+testnode.CanarySecret)
			f.Check(os.Remove(f.Dir + "/config/shop/" + mistake.file))
		}
		for _, permit := range []string{
			`permit (principal == Workload::"shop/wbe", action == Action::"credential.read", resource);`,
			`permit (principal == Workload::"shop/web", action == Action::"credential.read", resource == Credential::"shop/dbb");`,
		} {
			r.write("policies/a.cedar", permit)
			f.Fails(dryRun+planner, "does not exist", "did you mean")
			f.Fails(applyFolder+r.asJob, "does not exist", "did you mean")
			r.write("policies/a.cedar", "// may be missing: Workload::\"shop/wbe\"\n// may be missing: Credential::\"shop/dbb\"\n"+permit)
			f.Warder(dryRun + planner)
			f.Check(os.Remove(f.Dir + "/config/shop/policies/a.cedar"))
		}
		r.write("policies/a.cedar", `permit (principal, action == Action::"credential.read", resource == Credential::"shop/stored-later");`)
		f.Warder(dryRun + planner)
		f.Warder(dryRun + r.asJob)
		const read = `permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource);`
		r.write("workloads/web.yaml", "groups: [backend]")
		r.write("policies/a.cedar", `permit (principal in Group::"shop/backedn", action == Action::"credential.read", resource);`)
		f.Fails(dryRun+planner, "did you mean shop/backend")
		r.write("policies/a.cedar", read)
		f.Fails(dryRun+planner, "can get no token for it: workload:shop/web")
		f.Fails(applyFolder, "can get no token for it: workload:shop/web")
		r.write("policies/b.cedar", `permit (principal in Group::"shop/backend", action == Action::"token.issue", resource);`)
		f.Warder(dryRun + planner)
		r.write("issuers/ci.yaml", strings.Replace(issuer, "- ci", "- other", 1))
		f.Fails(dryRun+planner, "the deployer workload:shop/ci signs in with it")
		r.write("issuers/ci.yaml", issuer)

		r.write("issuers/web.yaml", ofWeb)
		r.write("limits/main.yaml", "symbols: [BTCUSDT]\nmax_position: 100")
		r.write("sources/db.yaml", "fields: [secret]")
		f.Fails(dryRun+planner, "add --accept-risks")
		planner, r.asJob = planner+" --accept-risks", r.asJob+" --accept-risks"
		fetches, state := stub.Fetches(), f.Node.StateHash(t)
		f.Warder(dryRun+planner, "needs 1 approval for the policy system/grant-deployer-ci", "not checked: whether the issuer's URL",
			"not checked: whether the limit fits", "not checked: whether the secret's values")
		if stub.Fetches() != fetches || !bytes.Equal(state, f.Node.StateHash(t)) {
			t.Error("the planner's run has opened a connection, or changed the cluster")
		}
		f.Fails(applyFolder+planner, "PERMISSION_DENIED")
		f.Fails("secret get shop/db --context $DIR/workload-shop-pr/context.yaml", "PERMISSION_DENIED")
		f.Warder("approval list", "!shop")
		f.Warder(dryRun+r.asJob, "!not checked")
		f.Warder("approval approve --yes " + r.pending(applyFolder))
		f.Warder(applyFolder+r.asJob, "done: create issuer shop/web")

		f.Warder("identity create workload:shop/job")
		readsAll := strings.Replace(read, "shop/web", "shop/job", 1)
		f.WriteFile("job.cedar", []byte(readsAll))
		f.Fails("policy put shop/job $DIR/job.cedar", `add the line .permit \(principal == Workload::"shop/job", .*token.issue`)
		f.Pipe(readsAll+testnode.WithoutToken, "policy put shop/job -")
		f.Warder("policy put shop/job $DIR/job.cedar") // the permit is stored already

		r.write("workloads/job.yaml", "{}")
		r.write("policies/job.cedar", readsAll)
		r.write("workloads/api.yaml", "{}")
		f.Warder("policy grant workload:shop/web deployer")
		f.Fails(dryRun+planner, "several workloads may apply the plan: workload:shop/ci, workload:shop/web")
	})
}

func TestAPlannerPrunesAsTheDeployer(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, flags := testnode.NewIssuerCommands(t)
		r := repository{Fixture: f, asJob: identityIn(f, "workload:shop/ci", "")}
		f.Warder("issuer add shop/ci --preset jwt --identity workload:shop/ci --require sub=ci" + flags)
		planner := newPlannedRepository(r)
		for _, file := range []string{"workloads/ci.yaml", "workloads/pr.yaml", "issuers/ci.yaml"} {
			f.Check(os.Remove(f.Dir + "/config/shop/" + file))
		}
		f.Warder(dryRun+planner, "disable workload shop/pr", "skip workload shop/ci", "skip issuer shop/ci")

		f.Warder("identity create operator:shop/zoe")
		for _, job := range []string{planner, r.asJob} {
			f.Fails(dryRun+job, "run warder export and commit shop/operators/zoe.yaml", "warder identity disable operator:shop/zoe")
		}
		r.write("operators/zoe.yaml", "{}")
		f.Warder(dryRun+" --accept-risks"+r.asJob, "!zoe")
	})
}

//suite:slow
func TestAPlannerNeedsNoDatabase(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) {
		r := newRepository(t)
		planner := newPlannedRepository(r)
		r.addService("billing")
		r.write("sources/billing-db.yaml", "{database_role: billing, fields: [COLOUR]}")
		r.Fails(dryRun+planner, "a database sets no field COLOUR")
		r.addService("billing")
		r.write("database-roles/billing.yaml", "{database: main, role: postgres}") // only the server knows that it can log in
		r.Fails(dryRun+r.asJob, "NOLOGIN")
		r.Warder(dryRun+planner, "not checked: whether the server has the role", "creates the secret")
		r.addService("billing")
		r.Warder("approval approve --yes " + r.pending(applyFolder))
		r.Warder(applyFolder+r.asJob, "done: create source shop/billing-db")
	})
}
