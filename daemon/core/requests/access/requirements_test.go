package access_test

import (
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/access/accesstest"
	"warder/internal/testkit/memnet"
)

func TestSecondFactorMustBeRecent(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p, now := accesstest.New(t, internal), time.Now()
		p.Clock = func() time.Time { return now }
		p.PutPolicy(t, "default", permitAll+`@second_factor("5m") forbid (principal, action == Action::"credential.reveal", resource);`)
		read := reveal()
		read.Action = policy.CredentialRead
		for shown, want := range map[time.Time]error{
			{}: access.ErrSecondFactor, now.Add(-300 * time.Second): access.ErrSecondFactor, now.Add(-299 * time.Second): nil,
		} {
			ann := accesstest.CallerNamed(identity.Operator, "default", "ann")
			ann.SignIn.SecondFactorTime = shown
			_, err := p.Authorize(t.Context(), reveal(), &access.Request{ID: "one", Evidence: ann})
			expect(t, "a second factor at "+shown.String(), err, want)
			grant, err := p.Authorize(t.Context(), read, &access.Request{ID: "two", Evidence: ann})
			if err != nil || p.Permits(grant.Caller(), policy.CredentialReveal, credential) != (want == nil) {
				t.Errorf("Permits disagrees about a second factor at %s: %v", shown, err)
			}
		}
	})
}

// TestRequestsThatCannotWaitAreRefused checks streams that began before a requirement, and operations like that of the gateway.
func TestRequestsThatCannotWaitAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		p, ann := accesstest.New(t, internal), accesstest.CallerNamed(identity.Operator, "default", "ann")
		_, err := p.Registry.Create(t.Context(), ann.Principal, nil, registry.Key{Ends: time.Now().Add(time.Hour)})
		expect(t, "register an approver", err, nil)
		canWait := reveal()
		canWait.Approvals = struct{ access.Approvals }{} // must not be called
		for annotation, want := range map[string]error{`@approvals("1")`: access.ErrDenied, `@second_factor("5m")`: access.ErrSecondFactor} {
			p.PutPolicy(t, "default", permitAll)
			stream, err := p.Authorize(t.Context(), canWait, &access.Request{ID: "one", Evidence: ann})
			if err != nil {
				t.Fatal(err)
			}
			p.PutPolicy(t, "default", permitAll+annotation+` forbid (principal, action, resource);`)
			expect(t, annotation+" during a stream", stream.Reauthorize(t.Context()), want)
			_, err = p.Authorize(t.Context(), reveal(), &access.Request{ID: "two", Evidence: ann})
			expect(t, annotation+" without a store", err, want)
		}
	})
}
