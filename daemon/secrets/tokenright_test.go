package secrets_test

import (
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

//suite:slow
func TestAnswersAboutAccessIncludeTheRightToAToken(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create workload:shop/web --out $DIR/web")
		f.PutSecret("shop/first")
		f.PutSecret("shop/second")
		const allow, read = "secret allow shop/first workload:shop/web", "credential show shop/second --reveal --context $DIR/web/context.yaml"
		policy := strings.Fields(f.Warder(allow, "!warning"))[6]
		f.Pipe(strings.ReplaceAll(f.Warder("policy show "+policy), `@only("secret")`+"\n", ""), "policy put "+policy+" -") // as 0.6.0 wrote it
		f.Pipe(`permit (principal is Workload, action == Action::"credential.reveal", resource in Namespace::"shop");`, "policy put shop/own -")
		f.Warder(read)
		const test = "policy test workload:shop/web credential.reveal credential:shop/second"
		f.Warder(test, "!warning")
		f.Warder("secret readers shop/second", `workload:shop/web +yes`)
		f.Says("diagnose", "!cannot use this permit")
		time.Sleep(time.Second)

		f.Warder(allow)
		f.Fails(read, "needs a permit for token.issue")
		f.Warder("secret readers shop/second", `workload:shop/web +no, lacks token.issue +shop/own`)
		f.Warder("secret readers shop/first", `workload:shop/web +yes`)
		f.Warder("policy review credential:shop/second", `workload:shop/web +credential.reveal +no, lacks token.issue`)
		f.WantExit(2, test, "would fail, because it needs a token")
		f.Says("diagnose", "policy shop/own, line 1: workload:shop/web cannot use this permit", "!policy shop/allow-")

		permitTokens := func(seconds string) {
			const permit = `permit (principal is Workload, action == Action::"token.issue", resource)`
			f.Pipe(permit+" when { context.ttl <= "+seconds+" };", "policy put shop/tokens -")
		}
		permitTokens("30")
		f.Warder("secret readers shop/second", `workload:shop/web +sometimes`)
		permitTokens("300")
		f.Warder("secret readers shop/second", `workload:shop/web +yes`)
		f.Warder(read)
		f.Says("diagnose", "!cannot use this permit")
		f.Says("policy replay --delete shop/tokens", `refused .* credential:shop/second.*it needs token.issue`)
	})
}

func TestUpdateThatDelaysTheExpiryOfAKeptValueLoosens(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.WriteFile("value", []byte("some value"))
		f.Warder("secret put shop/api --field key=@$DIR/value --field note=@$DIR/value --expires 10d")
		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		f.Pipe(`@approvals("1") forbid (principal == Operator::"system/admin", action, resource)
			when { context.loosens };`, "policy put system/review -")
		const update = "secret update shop/api --field note=@$DIR/value"
		for _, command := range []string{
			"secret annotate shop/api --expires never", update + " --expires never", update + " --expires 11d",
			"secret update shop/api --remove note --expires never",
		} {
			f.Fails(command, "APPROVAL_REQUIRED")
		}
		f.Warder(update)
		f.Warder(update + " --expires 5d")
		f.Warder("secret list -A --expiring", "shop/api")
		f.Warder(update + " --field key=@$DIR/value --expires never") // it keeps no field
		f.Warder("secret list -A --expiring", "!shop/api")
	})
}

func TestAnswersAboutAccessKnowThatAPartsTokenCoversOnlyItsPart(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("secret put teams/shop-db --generate key --vault-path secret/shop/db")
		f.Warder("secret put teams/bank-db --generate key --vault-path secret/bank/db")
		for name, part := range map[string]string{"by-path": "--path secret/shop/*", "by-prefix": "--prefix shop-"} {
			who := "workload:teams/" + name
			permit := func(secret string) []byte {
				return []byte(`permit (principal == Workload::"teams/` + name + `", action == Action::"credential.reveal",
					resource == Credential::"teams/` + secret + `");`)
			}
			f.WriteFile("inside", permit("shop-db"))
			f.WriteFile("outside", permit("bank-db"))
			f.Warder("identity create " + who + " --out $DIR/" + name)
			f.Warder("policy grant " + who + " reader " + part)
			f.Warder("policy test " + who + " credential.reveal credential:teams/shop-db")
			f.Warder("policy put teams/inside-" + name + " $DIR/inside")
			f.Fails("policy put teams/outside-"+name+" $DIR/outside", "can get no token")

			f.Warder("policy grant " + who + " reader")
			f.Warder("policy put teams/outside-" + name + " $DIR/outside")
			f.Says("policy revoke " + who + " reader")
			f.Fails("secret get teams/bank-db --context $DIR/"+name+"/context.yaml", "needs a permit for token.issue")
			f.WantExit(2, "policy test "+who+" credential.reveal credential:teams/bank-db", "it needs a token")
			f.Says("diagnose", who+" cannot use this permit")
			f.Warder("identity disable --yes " + who)
			f.WantExit(2, "policy test "+who+" credential.reveal credential:teams/shop-db", "is disabled")
		}
	})
}
