package access_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/internal/testkit/memnet"
)

// grantedApprovals lets every request run, as after break-glass. It records the demands.
type grantedApprovals struct{ demands []policy.Demand }

func (g *grantedApprovals) Redeem(_ context.Context, request access.ApprovalRequest) (access.ApprovalNotes, error) {
	g.demands = request.Demands
	return access.ApprovalNotes{Hash: "1", BreakGlass: "an outage"}, nil
}

// A request meets the shorter time and both demands. Break-glass does not replace the second factor, and a refusal uses up no approval.
func TestRequirementsOfTwoPoliciesAddUp(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const forbid = ` forbid (principal, action == Action::"credential.reveal", resource);`
		for _, within := range [][2]string{{"1m", "1h"}, {"1h", "1m"}} {
			p, now := accesstest.New(t, internal), time.Now()
			p.Clock = func() time.Time { return now }
			ann := accesstest.CallerNamed(identity.Operator, "default", "ann")
			for _, approver := range []*accesstest.FakeEvidence{ann, accesstest.CallerNamed(identity.Operator, "default", "bob")} {
				_, err := p.Registry.Create(t.Context(), approver.Principal, nil, registry.Key{Ends: now.Add(time.Hour)})
				expect(t, "register an approver", err, nil)
			}
			p.PutPolicy(t, "default", permitAll+`@approvals("1") @second_factor("`+within[0]+`")`+forbid)
			other := policy.Document{Namespace: identity.MustName("default"), ID: identity.MustName("other"), Text: `@approvals("2") @second_factor("` + within[1] + `")` + forbid}
			_, err := p.Policies.Put(t.Context(), other, nil)
			expect(t, "store the other policy", err, nil)

			for age, want := range map[time.Duration]struct {
				err     error
				demands string
			}{
				time.Minute:               {access.ErrSecondFactor, "[]"},
				time.Minute - time.Second: {nil, "[{default other 2} {default test 1}]"},
			} {
				operation, approvals := reveal(), &grantedApprovals{}
				operation.Approvals, ann.SignIn.SecondFactorTime = approvals, now.Add(-age)
				_, err := p.Authorize(t.Context(), operation, &access.Request{ID: "one", Evidence: ann})
				expect(t, fmt.Sprint(within, " after ", age), err, want.err)
				if got := fmt.Sprint(approvals.demands); got != want.demands {
					t.Errorf("%v after %s: redeemed %s; want %s", within, age, got, want.demands)
				}
			}
		}
	})
}
