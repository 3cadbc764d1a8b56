package daemon_test

import (
	"regexp"
	"strings"
	"testing"

	"warder/internal/testkit/testnode"
)

const exchangeKey = " --profile binance --field api_key=env:KEY --field secret=env:KEY --no-check"

// contextOfNew creates an identity, and returns the flag with which commands act as it.
func contextOfNew(f *testnode.Fixture, who string) string {
	dir := "$DIR/" + strings.NewReplacer(":", "-", "/", "-").Replace(who)
	f.Warder("identity create " + who + " --out " + dir)
	return " --context " + dir + "/context.yaml"
}

//suite:slow
func TestTheAdvisedPermitEndsARefusal(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.PutSecret("shop/db")
		f.Warder("key create shop/signer --purpose encryption")
		meter, web := contextOfNew(f, "device:plant/meter"), contextOfNew(f, "workload:shop/web")
		ann, bob := contextOfNew(f, "operator:shop/ann"), contextOfNew(f, "operator:system/bob")
		advice := regexp.MustCompile(`(?m): (?:echo '(.*)' \| )?warder ((?:policy put|secret allow) .*)$`)
		for _, c := range []struct{ command, needs string }{
			{"feed token --out $DIR/token.json" + meter, "token.delegate on token plant/meter"},
			{"secret get shop/db" + web, "token.issue on token shop/web"},
			{"secret get shop/db" + ann, "credential.reveal on credential shop/db"},
			{"key list" + ann, "key.read on namespace shop"},
			{"key rotate shop/signer" + bob, "key.rotate on key shop/signer"},
			{"identity show workload:shop/web" + bob, "identity.read on identity shop/web"},
			{"status" + bob, "system.status on the cluster"},
		} {
			_, stderr, code := f.Try(c.command, "")
			found := advice.FindStringSubmatch(stderr)
			if code != 2 || found == nil || !strings.Contains(stderr, "it needs "+c.needs+"\n") {
				t.Errorf("%s: exit code %d, want advice for %s:\n%s", c.command, code, c.needs, stderr)
				continue
			}
			f.Pipe(found[1], found[2])
			f.Retry(c.command)
		}

		f.Pipe(`forbid (principal, action == Action::"key.read", resource);`, "policy put shop/no-keys -")
		f.Fails("key list"+ann, "shop/no-keys", "!policy put")
	})
}

//suite:slow
func TestAdviceRevealsNoObject(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		ann, eve := contextOfNew(f, "operator:shop/ann"), contextOfNew(f, "operator:other/eve")
		incident := regexp.MustCompile(`\b[A-Z2-7]{26}\b`)
		refusals := func() (all string) {
			for _, command := range []string{
				"secret get shop/x", "secret show shop/x", "key rotate shop/x", "key show shop/x", "rotation start shop/x",
				"credential rotate shop/x --field a=env:KEY", "secret list", "secret list -n shop", "key list -A", "secret list --search x",
			} {
				for _, caller := range []string{ann, eve} {
					stdout, stderr, _ := f.Try(command+caller, "")
					all += stdout + incident.ReplaceAllString(stderr, "")
				}
			}
			return all
		}
		before := refusals()
		f.Warder("credential put shop/x" + exchangeKey)
		f.Warder("key create shop/x --purpose encryption")
		f.PutSecret("hidden/x")
		if after := refusals(); after != before {
			t.Errorf("without the objects:\n%s\nwith them:\n%s", before, after)
		}
	})
}

func TestListsNameOtherNamespaces(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for _, namespace := range []string{"hidden", "plant"} {
			f.Warder("key create " + namespace + "/one --purpose encryption")
			f.Warder("identity create workload:" + namespace + "/one")
			f.Pipe(`forbid (principal is Device, action, resource);`, "policy put "+namespace+"/one -")
		}
		f.Warder("identity create device:plant/one")
		f.Pipe("id\none\n", "device import - -n hidden") // it has not enrolled
		f.Warder("identity create device:default/own")
		bob, ann := contextOfNew(f, "operator:system/bob"), contextOfNew(f, "operator:plant/ann")
		f.Pipe(`permit (principal == Operator::"system/bob", action, resource) when { ["default", "plant"].contains(resource.namespace) };`,
			"policy put system/bob -")
		f.Pipe(`permit (principal == Operator::"plant/ann", action, resource);`, "policy put plant/ann -")
		for _, list := range []string{"key list", "device list", "identity list", "policy list"} {
			f.Says(list, "this is the namespace default; --all-namespaces also lists hidden, plant", "!plant/one")
			f.Says(list+" -n default", "!this is the namespace")
			f.Warder(list+" -A", "hidden/one", "plant/one")
			f.Warder(list+" -A --format json", `"namespace": "hidden"`, `"namespace": "plant"`)
			f.Says(list+" -A -n default"+bob, "plant/one", "!hidden")
			f.Says(list+" -A"+ann, "plant/one", "!hidden", "!default")
			f.WantExit(1, list+" plant", "next: for that namespace, run: warder "+list+" -n plant\n")
		}
		f.Warder("__complete --timeout 1m key show pl", "^plant/\n")
		f.WantExit(1, "secret list Hunter-2", "!Hunter")
	})
}

func TestSecretListSaysWhereToLook(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put shop/app --generate STRIPE_KEY")
		f.Warder("secret put hidden/app --generate stripe")
		f.Says("secret list --search stripe", "these fields match: stripe in hidden/app, STRIPE_KEY in shop/app\n")
		f.Says("secret list --search stripe -n shop", "STRIPE_KEY in shop/app", "!hidden")
		f.Warder("secret list --search stripe -A --format json", "!app")

		dana := contextOfNew(f, "operator:system/dana")
		f.Pipe(`permit (principal == Operator::"system/dana", action == Action::"credential.read", resource)
			when { resource.namespace == "shop" };`, "policy put system/dana -")
		for _, list := range []string{"secret list", "credential list"} {
			f.WantExit(2, list+dana, "try: warder "+list+" -n shop", "!hidden")
			f.Warder(list+" -n shop"+dana, "shop/app")
			f.Warder(list+" -A"+dana, "shop/app", "!hidden")
		}
		f.Says("secret list --search stripe"+dana, "STRIPE_KEY in shop/app", "!hidden")
	})
}

func TestAWrongWayToRotateNamesTheRightOne(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		for _, guess := range []string{"rotate", "bot rotate trading/grid", "exchange rotate", "operator rotate master", "operator rekey"} {
			f.WantExit(1, guess, "unknown command", `\n +an exchange's key +warder credential rotate NAME`, "warder operator rotate root", "![|`]")
		}
		f.WantExit(1, "feed rotate", "did you mean warder feed rotate-key")

		f.Warder("credential put trading/grid" + exchangeKey)
		f.PutSecret("shop/db")
		f.Warder("key create plant/boot --purpose encryption")
		for command, want := range map[string]string{
			"key rotate trading/grid":                 "warder credential rotate trading/grid",
			"rotation start trading/grid":             "warder credential rotate trading/grid",
			"key rotate shop/db":                      "warder secret rotate shop/db",
			"rotation start shop/db":                  "set one with warder rotation source",
			"rotation start plant/boot":               "warder key rotate plant/boot",
			"secret rotate plant/boot --generate key": "warder key rotate plant/boot",
			"key rotate plant/absent":                 "no such key: plant/absent",
			"key show plant/absent":                   "no such key: plant/absent",
			"key destroy plant/absent 1 --yes":        "no such key: plant/absent",
			"key min-version plant/absent 1":          "no such key: plant/absent",
		} {
			f.WantExit(2, command, want, "!device-key")
		}
	})
}
