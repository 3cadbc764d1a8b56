package access_test

import (
	"context"
	"testing"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

// A deletion becomes final if the recovery window is switched off between its authorization and its transaction.
func TestAChangeThatHasBecomeFinalConflicts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		v := newVisitor(t, identity.Operator, 0)
		v.PutPolicy(t, "default", permitAll)
		deletion, judge := reveal(), access.Interrupts("deletes a secret")
		deletion.Action, deletion.NeedsToken = policy.CredentialDelete, false
		deletion.Judge = func(ctx context.Context, tx *kv.Tx, change *access.Change) error { return judge(ctx, tx, change) }
		grant, err := v.ask(t, deletion)
		if err != nil {
			t.Fatal(err)
		}
		rejudge := func(tx *kv.Tx) error { return grant.Rejudge(t.Context(), tx) }
		expect(t, "as authorized", v.DB.View(t.Context(), rejudge), nil)
		judge = access.Destroys("destroys a secret")
		expect(t, "final by now", v.DB.View(t.Context(), rejudge), kv.ErrConflict)
	})
}
