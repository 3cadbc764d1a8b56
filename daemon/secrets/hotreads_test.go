package secrets_test

import (
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

func TestSecretThatIsReadOftenIsNeverServedAfterItsEnd(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		f := newProgramFixture(t)
		c := testnode.Dial(t, f.configOf("web"))
		// expect reads at once, and again while other writes push the change out of the node's write buffers.
		expect := func(user string, reason warderv1.Reason) {
			t.Helper()
			for range 3 {
				got, err := c.ReadCredential(t.Context(), "shop/app")
				if got.Fields["DB_USER"] != user || client.Reason(err) != reason {
					t.Fatalf("the user is %q, with the error %v; want %q and %s", got.Fields["DB_USER"], err, user, reason)
				}
				f.set("update shop/other", "DB_USER", "any")
				time.Sleep(100 * time.Millisecond)
			}
		}
		const none = warderv1.Reason_REASON_UNSPECIFIED
		f.set("put shop/other --profile static", "DB_USER", "any")
		expect("ann", none)
		f.set("update shop/app", "DB_USER", "bob")
		expect("bob", none)
		f.Warder("identity disable workload:shop/web --yes")
		expect("", warderv1.Reason_REASON_IDENTITY_DISABLED)
		f.Warder("identity enable workload:shop/web")
		expect("bob", none)
		f.Warder("credential delete shop/app --destroy --yes")
		expect("", warderv1.Reason_REASON_NOT_FOUND)
		f.set("put shop/app --profile static", "DB_USER", "eve")
		expect("eve", none)
		f.Node.Seal(t)
		if got, err := c.ReadCredential(t.Context(), "shop/app"); client.Reason(err) != warderv1.Reason_REASON_SEALED {
			t.Errorf("a sealed node has returned %v: %v", got, err)
		}
	})
}
