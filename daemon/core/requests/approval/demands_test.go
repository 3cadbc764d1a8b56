package approval_test

import (
	"errors"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
)

// twoDemands is a request that needs two approvals for the policy system/first, and one for system/second.
type twoDemands struct {
	*fixture
	request approval.Request
}

// newTwoDemands sends the request. rights are the only statements about approvals.
func newTwoDemands(t *testing.T, rights string) *twoDemands {
	d := &twoDemands{fixture: newFixture(t)}
	d.PutPolicy(t, "system", rights)
	notes, err := d.redeem()
	if !errors.Is(err, access.ErrApprovals) {
		t.Fatalf("got %v; want a pending request", err)
	}
	d.request, _, err = d.store.Get(t.Context(), d.ann, notes.Hash)
	d.must(nil, err)
	return d
}

func (d *twoDemands) redeem() (access.ApprovalNotes, error) {
	system := identity.MustName("system")
	return d.store.Redeem(d.t.Context(), access.ApprovalRequest{
		Caller: d.ann, Operation: &access.Operation{Name: "PutPolicy"}, Message: &warderv1.PutPolicyRequest{},
		Demands: []policy.Demand{{Namespace: system, Name: identity.MustName("first"), Count: 2}, {Namespace: system, Name: identity.MustName("second"), Count: 1}},
	})
}

func (d *twoDemands) approve(approvers ...access.Caller) {
	d.t.Helper()
	for _, approver := range approvers {
		d.must(d.store.Approve(d.t.Context(), approver, d.request))
	}
}

func (d *twoDemands) breakGlass() {
	d.t.Helper()
	d.must(d.store.BreakGlass(d.t.Context(), d.ann, d.request, "an outage"))
}

func (d *twoDemands) wantRun(when string, want bool) {
	d.t.Helper()
	if _, err := d.redeem(); (err == nil) != want || err != nil && !errors.Is(err, access.ErrApprovals) {
		d.t.Fatalf("%s: got %v; want that the request runs: %t", when, err, want)
	}
}

const (
	everyoneApproves = `permit (principal, action == Action::"approval.approve", resource);`
	everyoneSkips    = `permit (principal, action == Action::"approval.break-glass", resource);`
)

func TestBreakGlassSkipsOnlyThePoliciesThatPermitIt(t *testing.T) {
	for skipped, stillNeeded := range map[string]int{"first": 1, "second": 2, "another": 2} {
		t.Run(skipped, func(t *testing.T) {
			d := newTwoDemands(t, everyoneApproves+`permit (principal, action == Action::"approval.break-glass", resource == Policy::"system/`+skipped+`");`)
			d.breakGlass()
			for _, approver := range []access.Caller{d.bob, d.eve}[:stillNeeded] {
				d.wantRun("before the approval of "+approver.Principal.String(), false)
				d.approve(approver)
			}
			d.wantRun("with the approvals of the other policy", true)
		})
	}
}

func TestApprovalCountsOnlyForThePoliciesOfItsApprover(t *testing.T) {
	for _, only := range []string{"first", "second"} {
		t.Run(only, func(t *testing.T) {
			d := newTwoDemands(t, `permit (principal, action == Action::"approval.approve", resource == Policy::"system/`+only+`");`)
			d.approve(d.bob, d.eve, d.operator("system", "joe"))
			d.wantRun("with three approvals for one policy", false)
			d.PutPolicy(t, "system", everyoneApproves)
			d.wantRun("with three approvals for both", true)
		})
	}
}

func TestBreakGlassEnds(t *testing.T) {
	for name, end := range map[string]func(*twoDemands){
		"used":          func(d *twoDemands) { d.wantRun("the first time", true) },
		"rejected":      func(d *twoDemands) { d.must(d.store.Reject(d.t.Context(), d.bob, d.request, "no")) },
		"right removed": func(d *twoDemands) { d.PutPolicy(d.t, "system", everyoneApproves) },
		"revoked":       func(d *twoDemands) { d.must(d.Registry.Revoke(d.t.Context(), d.ann.Principal)) },
	} {
		t.Run(name, func(t *testing.T) {
			d := newTwoDemands(t, everyoneApproves+everyoneSkips)
			d.breakGlass()
			end(d)
			d.wantRun("afterwards", false)
		})
	}
}

// Neither a vote nor another attempt extends the four hours, and their end does not depend on a sweep.
func TestRequestEndsFourHoursAfterItsFirstAttempt(t *testing.T) {
	for name, allow := range map[string]func(*twoDemands){
		"approved":    func(d *twoDemands) { d.approve(d.bob, d.eve) },
		"break-glass": (*twoDemands).breakGlass,
	} {
		for age, runs := range map[time.Duration]bool{4*time.Hour - 1: true, 4 * time.Hour: false} {
			t.Run(name+" "+age.String(), func(t *testing.T) {
				d := newTwoDemands(t, everyoneApproves+everyoneSkips)
				d.now = d.now.Add(3 * time.Hour)
				d.wantRun("without votes", false)
				allow(d)
				d.now = d.now.Add(age - 3*time.Hour)
				d.wantRun("with votes", runs)
				if _, err := d.store.BreakGlass(t.Context(), d.ann, d.request, "again"); !errors.Is(err, approval.ErrClosed) {
					t.Errorf("break-glass for a closed request: %v", err)
				}
			})
		}
	}
}

// A vote counts if the second factor was recent when the voter voted. It may be old when the request runs.
func TestVotesNeedTheirSecondFactor(t *testing.T) {
	for name, vote := range map[string]func(*twoDemands){
		"approvals":   func(d *twoDemands) { d.approve(d.bob, d.eve) },
		"break-glass": (*twoDemands).breakGlass,
	} {
		t.Run(name, func(t *testing.T) {
			d := newTwoDemands(t, everyoneApproves+everyoneSkips+`@second_factor("5m") forbid (principal, action, resource == Policy::"system/second");`)
			voteAfter := func(age time.Duration) {
				for _, voter := range []*access.Caller{&d.ann, &d.bob, &d.eve} {
					voter.SignIn.SecondFactorTime = d.now.Add(-age)
				}
				vote(d)
			}
			vote(d)
			d.wantRun("without a second factor", false)
			voteAfter(5 * time.Minute)
			d.wantRun("with an old second factor", false)
			voteAfter(5*time.Minute - time.Second)
			d.now = d.now.Add(time.Hour)
			d.wantRun("an hour after votes with a recent second factor", true)
		})
	}
}
