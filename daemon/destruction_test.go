package daemon_test

import (
	"regexp"
	"testing"

	"warder/internal/testkit/testnode"
)

func TestProtectionCoversFinalDestruction(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		f.Warder("key create shop/cards --purpose encryption")
		f.Warder("device ca create shop/ca")
		f.Warder("credential put shop/main --profile binance --field api_key=env:KEY --field secret=env:KEY")
		f.PutSecret("shop/db")
		leaked := regexp.MustCompile(`[0-9a-f]{16}`).FindString(f.Warder("signer put shop/servers --ssh"))
		f.Warder("key rotate shop/cards")
		f.Warder("key min-version shop/cards 2")
		f.Warder("policy protect --approvals 1")
		for _, stop := range []string{
			"signer drop shop/servers --yes " + leaked, "key rotate shop/cards", "halt --credential shop/main --reason leak",
			"credential rotate shop/db --field secret=env:KEY --grace 1s",
		} {
			f.Warder(stop)
		}
		for _, final := range []string{
			"signer delete shop/servers", "key destroy shop/cards 1", "device ca delete shop/ca", "credential destroy shop/main 1",
			"credential delete shop/main",
		} {
			_, refusal, _ := f.Try(final+" --yes", "")
			f.Warder("approval approve --yes --context $DIR/bob/context.yaml " + testnode.PendingHash(t, refusal))
			f.Warder(final + " --yes")
		}
		f.Fails("database delete shop/pg --yes", "APPROVAL_REQUIRED")
		f.Says("diagnose", "!policy protect")
	})
}

func TestAnOlderProtectionStaysUntilItIsUpdated(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:system/bob --group admins --out $DIR/bob")
		f.Warder("signer put shop/a --ssh")
		f.Warder("signer put shop/b --ssh")
		f.Fails("policy protect --update", "without --update")
		const older = "@approvals(\"1\")\nforbid (principal, action, resource)\nwhen { context.loosens || context.reveals }"
		f.Pipe(older+";\n", "policy put system/confirm-changes -")
		f.Fails("policy protect --approvals 1", "APPROVAL_REQUIRED") // it would update the policy
		f.Warder("signer delete shop/a --yes")
		f.Says("diagnose", "warder policy protect --update")

		f.Pipe(older+" unless { principal is Workload };", "policy put system/confirm-changes - --socket $SOCKET")
		f.Fails("policy protect --update", "APPROVAL_REQUIRED")
		f.Warder("policy protect --update --socket $SOCKET")
		f.Warder("policy protect --update")
		f.Warder("policy show system/confirm-changes", `reveals \|\| context.destroys }\nunless { principal is Workload }`)
		f.Fails("signer delete shop/b --yes", "APPROVAL_REQUIRED")
		f.Says("diagnose", "!policy protect")
	})
}

func TestForbiddingDestructionLeavesTheActionsOtherUses(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		leaked := regexp.MustCompile(`[0-9a-f]{16}`).FindString(f.Warder("signer put shop/servers --ssh"))
		f.Pipe(`forbid (principal, action, resource) when { context.destroys };`, "policy put system/keep -")
		f.Warder("signer drop shop/servers --yes " + leaked)
		f.Fails("signer delete shop/servers --yes", "PERMISSION_DENIED")
	})
}
