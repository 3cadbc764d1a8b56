package signin_test

import (
	"fmt"
	"testing"

	"warder/internal/testkit/testnode"
)

const forbidOn = `forbid (principal, action, resource == Credential::%q);` + "\n"

func TestForbidThatProtectsNothingIsRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := newShop(t)
		f.Warder("identity create workload:bank/teller")
		f.Warder("identity groups workload:shop/api backends")
		const elsewhere = "store the policy in the namespace shop"
		for _, c := range []struct{ namespace, text, cause, entity string }{
			{"shop", fmt.Sprintf(forbidOn, "shop/bd"), "does not exist", `Credential::"shop/bd"`},
			{"shop", `forbid (principal in Group::"shop/backend", action, resource);`, "mean shop/backends", `Group::"shop/backend"`},
			{"system", `forbid (principal, action, resource in Namespace::"shpo");`, "has no identities", `Namespace::"shpo"`},
			{"bank", fmt.Sprintf(forbidOn, "shop/db"), elsewhere, `Credential::"shop/db"`},
			{"bank", `forbid (principal == Workload::"shop/web", action, resource);`, elsewhere, `Workload::"shop/web"`},
			{"bank", `forbid (principal, action, resource) when { principal in Group::"shop/apps" };`, elsewhere, `Group::"shop/apps"`},
			{"shpo", `forbid (principal is Workload, action, resource);`, "protects nothing", `Namespace::"shpo"`},
		} {
			put, note := "policy put "+c.namespace+"/rule $DIR/rule.cedar", "// may be missing: "+c.entity
			f.WriteFile("rule.cedar", []byte(c.text))
			f.Fails(put, c.cause, note)
			f.WriteFile("rule.cedar", []byte(c.text+"\n"+note))
			f.Warder(put)
			f.Warder("policy delete " + c.namespace + "/rule --yes")
		}

		f.Pipe(`forbid (principal in Group::"shop/quarantine", action, resource);`, "policy put shop/rule -")
		f.Warder("secret allow shop/db workload:bank/teller")
		f.Pipe(fmt.Sprintf(forbidOn, "shop/db"), "policy put bank/rule -", "!protects nothing")
		f.Pipe(`forbid (principal == Workload::"bank/teller", action, resource);`, "policy put shop/rule -", "!protects nothing")
	})
}

func TestForbidsStallNoRebuild(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _ := newShop(t)
		f.Warder("identity create workload:bank/teller")
		f.Warder("secret allow shop/db workload:bank/teller")
		f.Pipe(fmt.Sprintf(forbidOn, "shop/db"), "policy put bank/rule -")
		f.Warder("secret put shop/gone --generate password")
		forbids := fmt.Sprintf(forbidOn+forbidOn, "shop/db", "shop/gone")
		f.Pipe(forbids, "policy put shop/rule -")
		f.Warder("secret delete shop/gone --yes")
		f.Warder("export $DIR/files system shop bank")
		f.Warder("apply $DIR/files --check", "no changes")
		f.Warder("export $DIR/files", "!replaced +shop")
		apply := "apply " + f.Dir + "/files --yes --accept-risks"

		half := testnode.NewOperatorFixture(t)
		half.Warder("secret put shop/db --generate password")
		half.Warder(apply, "done: create policy shop/rule")
		half.Warder(apply, "no changes")

		t.Log("A folder without the notes rebuilds a cluster that has no secrets yet.")
		f.WriteFile("files/shop/policies/rule.cedar", []byte(forbids))
		f.WriteFile("files/bank/policies/rule.cedar", fmt.Appendf(nil, forbidOn, "shop/db"))
		empty := testnode.NewOperatorFixture(t)
		empty.Warder(apply, "done: create policy shop/rule", "done: create policy bank/rule")

		f.WriteFile("files/shop/policies/typo.cedar", fmt.Appendf(nil, forbidOn, "shop/bd"))
		f.Fails("apply $DIR/files --dry-run", `// may be missing: Credential::"shop/bd"`)
	})
}

func TestExportOfAForbidForAnUnknownIdentityRebuildsACluster(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f, _, _ := newTeams(t)
		f.Warder("identity create workload:people/web")
		f.Pipe(`forbid (principal == Operator::"people/ann", action, resource);`, "policy put people/blocked -")
		f.Warder("issuer remove system/sso --yes") // now nothing can create her
		f.Warder("export $DIR/files people")
		testnode.NewOperatorFixture(t).Warder("apply "+f.Dir+"/files --yes", "done: create policy people/blocked")
	})
}
