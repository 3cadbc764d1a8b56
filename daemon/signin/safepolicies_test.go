package signin_test

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/api/client"
	"warder/internal/testkit/testnode"
)

const readsDB = `, action in [Action::"token.issue", Action::"credential.read", Action::"credential.reveal"], resource);`

// newShop returns a cluster in which the workload shop/web reads shop/db by the policy shop/web.
func newShop(t *testing.T) (f *testnode.Fixture, web testnode.Caller) {
	f, _, _ = testnode.NewProviderFixture(t)
	web = f.Node.Workload(t, "shop", "web")
	f.Warder("identity create workload:shop/api")
	f.Warder("secret put shop/db --generate password")
	f.Pipe(`permit (principal == Workload::"shop/web"`+readsDB, "policy put shop/web -")
	f.Pipe(`permit (principal == Workload::"shop/api"`+readsDB, "policy put shop/api -")
	return f, web
}

// holdDB runs a program that holds shop/db until the returned function is called.
func holdDB(f *testnode.Fixture, who testnode.Caller) (stop func()) {
	config := client.SecretStoreConfig{Names: []string{"shop/db"}, Consumer: &client.ConsumerConfig{Program: "web"}}
	store, err := client.NewSecretStore(f.T.Context(), f.Node.Dial(f.T, who), config)
	f.Check(err)
	ctx, cancel := context.WithCancel(f.T.Context())
	var running sync.WaitGroup
	running.Go(func() { store.Run(ctx, nil) })
	time.Sleep(5 * time.Second)
	return func() {
		cancel()
		running.Wait()
		store.Close()
		time.Sleep(5 * time.Second)
	}
}

func removeFile(f *testnode.Fixture, name string) (restore func()) {
	text := f.ReadFile(name)
	f.Check(os.Remove(filepath.Join(f.Dir, name)))
	return func() { f.WriteFile(name, []byte(text)) }
}

func TestCheckSeesADeletedFile(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := newShop(t)
		f.Warder("export $DIR/files shop")
		f.Warder("secret allow shop/db workload:shop/api") // pruning keeps it
		f.WantExit(0, "apply $DIR/files --check", "no changes")
		removeFile(f, "files/shop/policies/api.cedar")
		f.WantExit(3, "apply $DIR/files --check", "no file for policy shop/api;", "!no changes")
		f.Warder("apply $DIR/files --yes")
		f.Warder("policy show shop/api")
	})
}

func TestUncheckedDryRunFails(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := newShop(t)
		f.Warder("identity create operator:shop/reader --out $DIR/reader")
		f.Pipe(`permit (principal == Operator::"shop/reader", action, resource) unless { action == Action::"policy.write" };`,
			"policy put shop/reader -")
		f.Warder("export $DIR/files shop")
		const dryRun = "apply $DIR/files --dry-run --context $DIR/reader/context.yaml"
		f.WantExit(0, dryRun, "no changes")
		f.WriteFile("files/shop/policies/new.cedar", []byte(`permit (principal, action == Action::"credential.revael", resource);`))
		f.WantExit(2, dryRun, "no node has checked the plan", "--check")
	})
}

func TestPolicyThatMissesItsIdentityIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, add := newTeams(t)
		f.Pipe(`forbid (principal in Group::"shop/interns", action, resource);`, "policy put shop/interns -")
		f.Fails(add+twoTeams+" --replace --map-group interns=shop/interns", "shop/interns#0 names shop/interns")
		f.Warder("identity create workload:shop/web")
		f.Warder("export $DIR/files shop")
		for principal, cause := range map[string]string{
			`== Workload::"shop/wbe"`: "did you mean shop/web", `== Operator::"shop/ann"`: "does not exist",
			`in Group::"shop/developers"`: "no protection",
		} {
			f.WriteFile("files/shop/policies/rule.cedar", []byte("forbid (principal "+principal+", action, resource);"))
			f.Fails("policy put shop/rule $DIR/files/shop/policies/rule.cedar", cause)
			f.Fails("apply $DIR/files --yes", cause)
		}
		f.WriteFile("condition.cedar", []byte(`forbid (principal, action, resource) when { principal == Workload::"shop/wbe" };`))
		f.Fails("policy put shop/rule $DIR/condition.cedar", "did you mean shop/web")
		f.Fails("secret allow shop/db workload:shop/wbe", "did you mean shop/web")
		f.Warder("policy list -n shop", "!rule", "!allow")

		f.WriteFile("files/shop/workloads/new.yaml", []byte("{}"))
		f.WriteFile("files/shop/policies/rule.cedar", []byte(`forbid (principal == Workload::"shop/new", action, resource);`))
		f.Warder("apply $DIR/files --yes", "done: create policy shop/rule")
	})
}

func TestApplyDoesNotUndoDisallow(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := newShop(t)
		f.Warder("identity create workload:shop/job")
		const allow = "secret allow shop/db workload:shop/job"
		f.Warder(allow)
		f.Warder("export $DIR/files shop")
		f.Warder("secret disallow shop/db workload:shop/job")
		f.WantExit(2, "apply $DIR/files --yes --accept-risks", "disallow or .* has ended this access", "delete the policy's file")
		f.Warder("secret readers shop/db", "!shop/job")

		rebuilt := testnode.NewOperatorFixture(t)
		rebuilt.Warder("apply "+f.Dir+"/files --yes", "done: create policy shop/allow-db-job")

		t.Log("After a new allow, the policy comes and goes with its file.")
		f.Warder(allow)
		f.Warder("export $DIR/files --yes")
		files, _ := filepath.Glob(f.Dir + "/files/shop/policies/allow-*")
		restore := removeFile(f, "files/shop/policies/"+filepath.Base(files[0]))
		f.Warder("apply $DIR/files --yes --prune", "done: delete policy shop/allow-db-job")
		restore()
		f.Warder("apply $DIR/files --yes --prune", "done: create policy shop/allow-db-job")
	})
}

func TestStoppingARunningProgramMustBeAccepted(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, web := newShop(t)
		const put, stops = "policy put shop/web $DIR/policy", "takes shop/db from shop/web"
		write := func(text string) { f.WriteFile("policy", []byte(text)) }
		stop := holdDB(f, web)
		write(`permit (principal == Workload::"shop/api"` + readsDB)
		f.WantExit(2, put, stops, "--stop-programs")
		write(`permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource);`)
		f.WantExit(2, put, stops)
		f.Fails("policy protect --approvals 1 --yes", stops, "--stop-programs")

		t.Log("Another text with the same effect passes, and so does a change for a workload that does not run.")
		f.Warder("identity groups workload:shop/web apps")
		write(`permit (principal in Group::"shop/apps"` + readsDB)
		f.Warder(put)
		f.Warder("policy put shop/api $DIR/policy")
		f.WantExit(2, "identity groups workload:shop/web other", stops)

		stop()
		f.Warder("identity groups workload:shop/web other")
		f.Warder("identity groups workload:shop/web apps")
		defer holdDB(f, web)()
		f.Pipe(`forbid (principal == Workload::"shop/web", action, resource);`, "policy put shop/leak -")
		f.Warder("policy delete shop/leak --yes")
	})
}

//suite:slow
func TestAllowDoesNotReplaceAPermitThatAProgramNeeds(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, web := newShop(t)
		f.PutSecret("shop/other")
		const allow = "secret allow shop/other workload:shop/web"
		policy := strings.Fields(f.Warder(allow))[6]
		f.Pipe(`permit (principal == Workload::"shop/web"`+readsDB, "policy put "+policy+" -")
		f.Warder("policy delete shop/web --yes")
		defer holdDB(f, web)()
		f.WantExit(2, allow, "takes shop/db from shop/web", "--stop-programs")
		f.Warder(allow + " --stop-programs")
	})
}

//suite:slow
func TestTheTokenOfAPartKeepsNoProgramOutsideIt(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, web := newShop(t)
		const token = `permit (principal == Workload::"shop/web", action == Action::"token.issue", resource);`
		const read = `permit (principal == Workload::"shop/web", action == Action::"credential.reveal", resource);`
		f.Pipe(token+read, "policy put shop/web -")
		f.Warder("policy grant workload:shop/web reader --prefix pay-")
		defer holdDB(f, web)()
		f.WriteFile("read.cedar", []byte(read))
		f.WantExit(2, "policy put shop/web $DIR/read.cedar", "takes shop/db from shop/web")
		f.Warder("policy delete shop/web --yes")
	})
}

//suite:slow
func TestOnlyALostPermitIsASideEffect(t *testing.T) {
	const stops, lockOut = "takes shop/db from shop/web", `forbid (principal == Workload::"shop/web", action, resource);`
	const readsByGroup = `permit (principal in Group::"shop/backend"` + readsDB
	for name, c := range map[string]struct {
		stored, text, command string
		isRefused             bool
	}{
		"forbid of a group":  {text: `forbid (principal in Group::"shop/backend", action, resource);`, command: "policy put shop/leak -"},
		"forbid of a secret": {text: `forbid (principal, action, resource == Credential::"shop/db");`, command: "policy put shop/leak -"},
		"forbid of tokens": {text: `forbid (principal is Workload, action == Action::"token.issue", resource);`,
			command: "policy put shop/leak -"},
		"forbid with a condition": {
			text: `forbid (principal, action, resource) when { principal == Workload::"shop/web" };`, command: "policy put shop/leak -",
		},
		"forbid with a misspelt exception": {
			text:    `forbid (principal is Workload, action, resource) unless { principal in Group::"shop/aps" };`,
			command: "policy put shop/only -", isRefused: true,
		},
		"forbid in place of the permit": {text: lockOut, command: "policy put shop/web -"},
		"other forbid in place of the permit": {
			text:    `forbid (principal == Workload::"shop/web", action == Action::"credential.write", resource);`,
			command: "policy put shop/web -", isRefused: true,
		},
		"permit for another way to sign in": {
			text:    strings.Replace(readsByGroup, ";", ` when { principal.sign_in.method == "jwt" };`, 1),
			command: "policy put shop/web -", isRefused: true,
		},
		"permit that has ended": {
			text: `permit (principal is Workload, action == Action::"token.issue", resource);
				@until("1999-06-30T18:00:00Z") permit (principal is Workload, action == Action::"credential.reveal", resource);`,
			command: "policy put shop/web -", isRefused: true,
		},
		"permit for its way to sign in": {
			text:    strings.Replace(readsByGroup, ";", ` when { principal.sign_in.method == "certificate" };`, 1),
			command: "policy put shop/web -",
		},
		"further permit that overflows": {
			text:    strings.Replace(readsByGroup, ";", ` when { principal.sign_in.age * 1000000000 < 5 };`, 1),
			command: "policy put shop/recent -", isRefused: true,
		},
		"fewer groups":   {command: "identity groups workload:shop/web apps"},
		"no groups":      {command: "identity groups workload:shop/web --yes"},
		"misspelt group": {command: "identity groups workload:shop/web apps bakend", isRefused: true},
		"misspelt group beside a timed permit": {
			stored:  `@until("2099-01-01T00:00:00Z") permit (principal == Workload::"shop/web", action, resource);`,
			command: "identity groups workload:shop/web apps bakend", isRefused: true,
		},
		"forbidden group": {stored: `forbid (principal in Group::"shop/jail", action, resource);`,
			command: "identity groups workload:shop/web jail", isRefused: true},
		"misspelt exception": {
			stored:  `forbid (principal is Workload, action, resource) unless { principal in Group::"shop/apps" };`,
			command: "identity groups workload:shop/web aps backend", isRefused: true,
		},
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f, web := newShop(t)
			f.Warder("identity groups workload:shop/web apps backend")
			f.Pipe(readsByGroup+c.stored, "policy put shop/web -")
			defer holdDB(f, web)()
			_, stderr, code := f.Try(c.command, c.text)
			if (code != 0) != c.isRefused {
				t.Fatalf("exit code %d: %s", code, stderr)
			}
			if c.isRefused && !strings.Contains(stderr, stops) {
				t.Errorf("another refusal: %s", stderr)
			}
		})
	}
}

func TestStoredMistakeHoldsBackNoNewForbid(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, _ := newTeams(t)
		f.Warder("identity create workload:people/web")
		const old = `forbid (principal == Operator::"people/ann", action, resource);` + "\n"
		f.Pipe(old, "policy put people/blocked -")
		f.Warder("issuer remove system/sso --yes") // now nothing can create her
		f.WriteFile("policy", []byte(`forbid (principal == Workload::"people/web", action, resource);`+old))
		f.Warder("policy put people/blocked $DIR/policy", `people/ann" does not exist`)
		f.Fails("policy put people/copy $DIR/policy", "does not exist")
		f.WriteFile("policy", []byte(old+`forbid (principal == Operator::"people/ann", action, resource is Key);`))
		f.Fails("policy put people/blocked $DIR/policy", "does not exist")
	})
}

func TestRefusedMappingNamesAPolicyOnlyToItsReaders(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, add := newTeams(t)
		f.Pipe(`forbid (principal in Group::"shop/interns", action, resource);`, "policy put shop/hidden -")
		f.Warder("identity create operator:system/clerk --group admins --out $DIR/clerk")
		f.Pipe(`forbid (principal == Operator::"system/clerk", action == Action::"policy.read", resource);`, "policy put system/clerk -")
		_, stderr, _ := f.Try(add+twoTeams+" --replace --map-group interns=shop/interns --context $DIR/clerk/context.yaml", "")
		if !strings.Contains(stderr, "a policy names shop/interns") || strings.Contains(stderr, "hidden") {
			t.Errorf("got %s", stderr)
		}
	})
}

func TestLostFileStopsNoProgramAndCanBeReverted(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, web := newShop(t)
		defer holdDB(f, web)()
		f.Warder("export $DIR/files shop")
		const apply = "apply $DIR/files --yes --prune"
		for _, file := range []string{"files/shop/policies/web.cedar", "files/shop/workloads/web.yaml"} {
			restore := removeFile(f, file)
			f.WantExit(2, apply+" --accept-risks", "STOPS: .*takes shop/db from shop/web", "--stop-programs", "!done:")
			f.WantExit(2, apply+" --accept-risks --dry-run", "STOPS: ", "--stop-programs")
			restore()
		}
		restore := removeFile(f, "files/shop/workloads/web.yaml")
		f.Warder(apply+" --stop-programs", "done: disable workload shop/web")
		restore()

		f.Warder("identity create workload:shop/ci --out $DIR/ci")
		f.Pipe(`permit (principal == Workload::"shop/ci", action in [
			Action::"identity.read", Action::"identity.update", Action::"policy.read", Action::"policy.write"], resource);`,
			"policy put system/ci -")
		const asJob = "apply $DIR/files --yes --context $DIR/ci/context.yaml"
		_, refusal, _ := f.Try(asJob, "")
		f.Warder("approval approve " + testnode.PendingHash(t, refusal) + " --yes")
		f.Warder(asJob, "done: enable workload shop/web")
		holdDB(f, web)()

		t.Log("No plan enables a workload that somebody has disabled, even after it was pruned.")
		restore = removeFile(f, "files/shop/workloads/web.yaml")
		f.Warder(apply + " --stop-programs")
		f.Warder("identity disable workload:shop/web --yes")
		restore()
		f.WantExit(2, apply, "warder identity enable workload:shop/web")
	})
}

func TestExposureCountsAKeyThatWasMadeForAnother(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/eve --group admins --out $DIR/eve")
		const asEve, exposure = " --context $DIR/eve/context.yaml", "identity exposure operator:system/eve --rotate"
		f.Warder("identity create workload:shop/web --out $DIR/copy" + asEve)
		f.Warder("identity create workload:shop/api" + asEve)
		f.Warder("identity issue workload:shop/api --out $DIR/api")
		f.Warder("identity disable operator:system/eve --yes")
		f.WantExit(2, exposure, "exposed +identity +shop/web .*move the replicas.*identity revoke workload:shop/web",
			"!exposed +identity +shop/api")
		f.Warder("identity issue workload:shop/web --out $DIR/second")
		f.WantExit(2, exposure)
		f.Warder("identity revoke workload:shop/web --yes")
		f.Warder("identity issue workload:shop/web --out $DIR/third")
		f.WantExit(0, exposure)
	})
}

func TestReadOfADecoyWithoutATokenRaisesTheAlert(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, web := newShop(t)
		f.Warder("secret put shop/bait --generate password")
		f.Warder("alert decoy shop/bait")
		time.Sleep(time.Minute)
		f.Node.CheckReason(t, "a read without a token", web, testnode.RevealRPC, `{"namespace":"shop","name":"bait"}`, "TOKEN_SCOPE")
		time.Sleep(time.Minute)
		f.Says("alert list -n shop", "decoy.*shop/web")
	})
}

func TestSingleNodeIsNoWarning(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Says("diagnose --verbose", `ok \(quorum\).*single node`, "!fewer than three")
	})
}

func TestRevertBringsBackAWorkloadsLink(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSharedFixture(testnode.NewOperatorFixture(t))
		f.Warder("export $DIR/files shop")
		restore := removeFile(f.Fixture, "files/shop/workloads/web.yaml")
		f.Warder("apply $DIR/files --yes --prune", "done: disable workload shop/web", "done: delete link")
		restore()
		f.Warder("apply $DIR/files --yes --prune", "done: enable workload shop/web", "done: create link")
		f.Warder("apply $DIR/files --check", "no changes")
	})
}

func TestPolicyOfTheGuideForManyServicesHidesExchangeKeys(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		page, err := os.ReadFile("../../docs/guides/more-policies.md")
		f.Check(err)
		policy := regexp.MustCompile("(?s)## One permit for many services.*?```cedar(.*?)```").FindSubmatch(page)[1]
		f.WriteFile("key", []byte(strings.Repeat("k", 64)))
		f.Warder("credential put billing/grid --profile binance --field api_key=@$DIR/key --field secret=@$DIR/key --no-check")
		f.Warder("secret put billing/api --generate token")
		f.Pipe(string(policy), "policy put billing/services -")
		for _, name := range []string{"api", "grid"} {
			f.Warder("identity create workload:billing/" + name + " --out $DIR/" + name)
		}
		f.Warder("secret get billing/api token --context $DIR/api/context.yaml")
		f.Fails("secret get billing/api token --context $DIR/grid/context.yaml", "PERMISSION_DENIED")
		f.Fails("credential show billing/grid --reveal --context $DIR/grid/context.yaml", "PERMISSION_DENIED")
	})
}
