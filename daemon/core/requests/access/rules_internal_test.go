package access

import (
	"context"
	"crypto/x509"
	"testing"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/ratelimit"
	"warder/internal/testkit/ruletest"
	"warder/keystore/kv"
)

func TestWhoCanSignOthersIn(t *testing.T) {
	can := func(change func(*Caller)) bool {
		usual := Caller{Certificate: &x509.Certificate{}, Principal: ruletest.Must(identity.ParsePrincipal("workload:a/endpoint"))}
		return ruletest.With(usual, change).CanBeEndpoint()
	}
	ruletest.True(t, map[string]bool{"a workload with its certificate": can(nil)})
	ruletest.False(t, map[string]bool{
		"an operator":                can(func(c *Caller) { c.Principal.Kind = identity.Operator }),
		"without a certificate":      can(func(c *Caller) { c.Certificate = nil }),
		"with an access token":       can(func(c *Caller) { c.Scope = struct{ Scope }{} }),
		"through an endpoint itself": can(func(c *Caller) { c.SignIn.Endpoint = c.Principal }),
	})
}

func TestWhatIsIssuedByAProvidersWordEndsWithTheSession(t *testing.T) {
	end := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	endOf := func(change func(*Caller)) time.Time {
		return ruletest.With(Caller{Certificate: &x509.Certificate{NotAfter: end}}, change).SessionEnd()
	}
	ruletest.Equal(t, "an ordinary caller", endOf(nil), time.Time{})
	ruletest.Equal(t, "groups from the provider", endOf(func(c *Caller) { c.SignIn.Groups = identity.MappedGroups{{}} }), end)
	ruletest.Equal(t, "only the provider signs it in", endOf(func(c *Caller) { c.OnlyAt = []string{"system/okta"} }), end)
}

func TestWhenAChangeExceedsWhatWasGranted(t *testing.T) {
	widens := effect.Effect{Kind: effect.Loosening, Text: "raises the limit"}
	granted := &Change{Effects: effect.List{widens}, Replaced: []string{"first"}}
	exceeds := func(required policy.Requirements, now Change) bool {
		return (&Grant{change: granted, required: required}).isExceededBy(&now)
	}
	none, confirmed, approved := policy.Requirements{}, policy.Requirements{FactorForEachChange: true}, policy.Requirements{
		Approvals: []policy.Demand{{Count: 1}},
	}
	replacesOther, widensMore := Change{Replaced: []string{"second"}}, Change{
		Effects: effect.List{{Kind: effect.Loosening, Text: "removes the limit"}},
	}
	ruletest.True(t, map[string]bool{
		"it widens more":                     exceeds(none, widensMore),
		"it now destroys":                    exceeds(none, Change{Effects: effect.List{{Destroys: true}}}),
		"it replaces what was not confirmed": exceeds(confirmed, replacesOther),
		"it replaces what was not approved":  exceeds(approved, replacesOther),
	})
	ruletest.False(t, map[string]bool{
		"the same change":                   exceeds(approved, *granted),
		"a further harmless effect":         exceeds(approved, Change{Effects: effect.List{{Text: "renames"}}}),
		"nobody was shown what it replaces": exceeds(none, replacesOther),
	})
	plan := &Grant{change: &Change{IsPlan: true, Effects: granted.Effects}}
	ruletest.Accepted(t, map[string]error{
		"a step as planned":           (&Grant{plan: plan, change: &Change{Effects: granted.Effects}}).checkAsPlanned(),
		"a step that changes nothing": (&Grant{plan: plan}).checkAsPlanned(),
		"no step of a plan":           (&Grant{plan: &Grant{}, change: &widensMore}).checkAsPlanned(),
	})
	ruletest.RefusedAs(t, kv.ErrConflict, map[string]error{
		"a step beyond its plan": (&Grant{plan: plan, change: &widensMore}).checkAsPlanned(),
	})
}

func TestWhichRequirementsARequestCanStillMeet(t *testing.T) {
	approved := policy.Requirements{Approvals: []policy.Demand{{Count: 1}}}
	confirmed, recent := policy.Requirements{
		FactorForEachChange: true, SecondFactorWithin: time.Minute,
	}, policy.Requirements{SecondFactorWithin: time.Minute}
	require := func(required policy.Requirements, change func(*Grant)) error {
		operation := &Operation{Approvals: struct{ Approvals }{}, Confirmations: struct{ Confirmations }{}}
		return ruletest.With(Grant{operation: operation}, change).requireBecause(required, "")
	}
	ruletest.Accepted(t, map[string]error{
		"approvals, before it runs":    require(approved, nil),
		"a stream has met them":        require(approved, func(g *Grant) { g.running, g.required = true, approved }),
		"its plan has met them":        require(recent, func(g *Grant) { g.plan = &Grant{required: recent} }),
		"its plan waives them":         require(recent, func(g *Grant) { g.plan = &Grant{change: &Change{Waives: recent}} }),
		"a dry run needs no approvals": require(approved, func(g *Grant) { g.running, g.change = true, &Change{IsDryRun: true} }),
	})
	ruletest.RefusedAs(t, ErrDenied, map[string]error{
		"approvals, while it runs":              require(approved, func(g *Grant) { g.running = true }),
		"approvals that it cannot ask for":      require(approved, func(g *Grant) { g.operation.Approvals = nil }),
		"a confirmation, while it runs":         require(confirmed, func(g *Grant) { g.running = true }),
		"a confirmation that it cannot ask for": require(confirmed, func(g *Grant) { g.operation.Confirmations = nil }),
	})
	ruletest.RefusedAs(t, ErrSecondFactor, map[string]error{
		"no factor":                      require(recent, nil),
		"its plan has not met them":      require(recent, func(g *Grant) { g.plan = &Grant{change: &Change{}} }),
		"a dry run still needs a factor": require(recent, func(g *Grant) { g.change = &Change{IsDryRun: true} }),
	})
}

func TestWhatNoPolicyLetsAWorkloadDo(t *testing.T) {
	check := func(change func(*Grant)) error {
		g := Grant{operation: &Operation{Action: policy.PolicyWrite, ForWorkloads: true}, change: &Change{}}
		g.caller.Principal = ruletest.Must(identity.ParsePrincipal("workload:a/deployer"))
		return ruletest.With(g, change).checkWorkload()
	}
	ruletest.Accepted(t, map[string]error{
		"a method for workloads": check(nil),
		"an operator":            check(func(g *Grant) { g.caller.Principal.Kind, g.operation.ForWorkloads = identity.Operator, false }),
	})
	ruletest.RefusedAs(t, ErrDenied, map[string]error{
		"a method for operators":            check(func(g *Grant) { g.operation.ForWorkloads = false }),
		"a change that silences a receiver": check(func(g *Grant) { g.change.Silences = []identity.Name{identity.MustName("pager")} }),
	})
}

func TestWhichFieldsAnOperationNeeds(t *testing.T) {
	resolve := func(context.Context, Caller, any) (Target, error) { return Target{}, nil }
	usual := Operation{Name: "Put", Callers: Registered, Limit: ratelimit.Unauthenticated, Resolve: resolve, Action: policy.PolicyWrite}
	isComplete := func(change func(*Operation)) bool { return ruletest.With(usual, change).HasRequiredFields() }
	ruletest.True(t, map[string]bool{
		"all of them":            isComplete(nil),
		"open to every identity": isComplete(func(o *Operation) { o.Open, o.Action = true, "" }),
	})
	ruletest.False(t, map[string]bool{
		"no name":                   isComplete(func(o *Operation) { o.Name = "" }),
		"no callers":                isComplete(func(o *Operation) { o.Callers, o.Action = 0, "" }),
		"no rate limit":             isComplete(func(o *Operation) { o.Limit = 0 }),
		"no target":                 isComplete(func(o *Operation) { o.Resolve = nil }),
		"no action":                 isComplete(func(o *Operation) { o.Action = "" }),
		"no evidence of a stranger": isComplete(func(o *Operation) { o.Callers, o.Action = Admitted, "" }),
	})
}

func TestTheAuditLogGetsNoQueryAndOnlyPrintableText(t *testing.T) {
	ruletest.Equal(t, "a query", PathForAudit("https://host/api/v3/a-Z_9.x:y?signature=1"), "/api/v3/a-Z_9.x:y")
	ruletest.Equal(t, "other characters", PathForAudit("https://host/{a}@[b]"), "/_a___b_")
	ruletest.Equal(t, "a note", sanitizeForAudit("a ~\n\x7fé"), "a ~???")
}
