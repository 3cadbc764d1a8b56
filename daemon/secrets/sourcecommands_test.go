package secrets_test

import (
	"testing"
	"time"

	"warder/internal/testkit/testnode"
)

func TestOnlyExportMissesTheRightToReadSources(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := testnode.NewOperatorFixture(t)
		f.Warder("identity create operator:shop/ann --out $DIR/ann")
		f.Pipe(`permit (principal == Operator::"shop/ann", action, resource) unless { action == Action::"credential.read" };`,
			"policy put shop/ann -")
		const asAnn = " --context $DIR/ann/context.yaml"
		f.Says("export $DIR/config shop"+asAnn, "sources of shop are left out")
		f.Says("apply $DIR/config --prune --yes"+asAnn, "!left out")
	})
}

// A script revokes the earlier login when "rotation wait" succeeds.
func TestWaitNeedsTheNewValueOfARotation(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t))
		f.set("put shop/other --profile static", "password", "other")
		web := f.startGo("web", holding("shop/app"))
		f.Warder(waitForApp)
		f.Warder("rotation start shop/app --no-wait")
		f.Fails(waitForApp, "has not changed the active version")
		f.Warder("rotation wait shop/other")

		f.serve()
		f.Warder("rotation wait shop/app", "active version: 2")
		if web.field(t, "password") == firstPassword {
			t.Error("the program has the old password after the all-clear")
		}
	})
}

//suite:slow
func TestWaitFailsAfterAnAbandonedRotation(t *testing.T) {
	for name, abandon := range map[string]func(*sourceFixture){
		"failed": func(f *sourceFixture) {
			f.serve().ignore("create")
			f.Fails("rotation start shop/app --timeout 3m", "refuses the new value")
		},
		"cancelled before the new value": func(f *sourceFixture) {
			f.Warder("rotation start shop/app --no-wait")
			f.Warder("rotation cancel shop/app")
		},
		"cancelled with the new value active": func(f *sourceFixture) {
			stuck := f.serve().startStuck()
			f.Fails("rotation start shop/app --timeout 5s", "stuck")
			f.Warder("rotation cancel shop/app --no-wait")
			f.Fails(waitForApp, "cancelled, and now", "do not revoke the old value")
			stuck.halt()
			stuck.Close()
		},
	} {
		testnode.Subtest(t, name, func(t *testing.T) {
			f := newSourceFixture(testnode.NewOperatorFixture(t))
			abandon(f)
			f.Await(showRotation, "rotation +(failed|cancelled) at")
			f.Fails(waitForApp, "rotation (failed|cancelled) at")
			f.WantExit(1, waitForApp+" --format json", `"outcome": +"ROTATION_OUTCOME_(FAILED|CANCELLED)"`)

			time.Sleep(time.Second)
			f.set("update shop/app", "host", "another")
			f.Fails(waitForApp, "rotation (failed|cancelled) at") // the password is still the old one
		})
	}
}

//suite:slow
func TestFinishedCancellationWaitsForNothing(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newSourceFixture(testnode.NewOperatorFixture(t)).serve()
		f.startGo("web", holding("shop/app"))
		f.Warder("rotation source shop/app --overlap 1h")
		f.Fails("rotation start shop/app --timeout 5s", "the end of the overlap")
		f.Warder("rotation cancel shop/app --no-wait")
		f.Await(showRotation, "waits for +the end of the overlap")
		f.Warder("rotation finish shop/app --yes", "rotation +cancelled at")

		for _, command := range []string{showRotation, showRotation + " --format json", "rotation status"} {
			f.Says(command, "cancelled at", "!(?i)waiting", "!no all-clear", "!may still use")
		}
		f.Fails(waitForApp, "do not revoke the old value", "!waiting", "!no all-clear") // a script would revoke it next
	})
}
