package access

import (
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
)

// This file decides the requests of a running program before it sends them, so that a change can say which programs it would stop.

// ProgramRequest is the request by which a running program keeps a secret.
type ProgramRequest struct {
	Identity registry.Identity
	SignIn   identity.SignInSource
	// Age is the time since the program has signed in.
	Age      time.Duration
	Action   policy.Action
	Resource policy.Resource
	Facts    Facts
}

// Ages returns the request at the start and at the end of the program's session. The program needs its secret throughout.
func (r ProgramRequest) Ages() []ProgramRequest {
	first, last := r, r
	first.Age, last.Age = 0, r.SignIn.MaxAge
	if first.Age == last.Age {
		return []ProgramRequest{first}
	}
	return []ProgramRequest{first, last}
}

// IsAllowedBy reports whether the pipeline would grant the request, and the token that Warder's clients get for it.
// A program has no second factor, and asks for no approval.
func (r ProgramRequest) IsAllowedBy(policies *policy.Set) bool {
	if r.Identity.State != registry.Enabled {
		return false
	}
	for _, g := range r.grants() {
		asked := g.ownQuestion()
		decision := policies.Decide(asked)
		g.policies = decision.Policies
		if !decision.AllowsWith(asked.SignIn) || g.checkTokenGrants(policies) != nil {
			return false
		}
	}
	return true
}

// IsSingledOutBy reports whether [policy.Set.SinglesOut] holds for the request, or for its token.
func (r ProgramRequest) IsSingledOutBy(policies *policy.Set) bool {
	for _, g := range r.grants() {
		if policies.SinglesOut(g.ownQuestion()) {
			return true
		}
	}
	return false
}

// grants returns the request and that for its token, as the pipeline has them when it asks the policies.
func (r ProgramRequest) grants() []*Grant {
	caller := Caller{Identity: r.Identity, kind: Registered}
	caller.SignIn = identity.SignIn{Method: r.SignIn.Method, Issuer: r.SignIn.Issuer, Subject: r.SignIn.Subject}
	if caller.SignIn.IsTemporary() {
		caller.SignIn.Groups = r.Identity.SeenGroups
		caller.SignIn.Time = time.Unix(0, 0) // policies see only the age
		caller.authenticated = caller.SignIn.Time.Add(r.Age)
	}
	use := &Grant{
		caller: caller, operation: &Operation{Action: r.Action}, stored: &r.Facts,
		target: Target{Resource: r.Resource, Context: r.Facts.Context},
	}
	if !use.ownQuestion().NeedsToken() {
		return []*Grant{use}
	}
	token := &Grant{caller: caller, operation: &Operation{Action: policy.TokenIssue}, target: Target{
		Resource: caller.OwnResource(policy.Token),
		Context:  TokenContext(policy.OwnTokenTTL),
		Wanted:   func() []Permission { return []Permission{{Action: r.Action, Resource: r.Resource}} },
	}}
	token.wantedFacts = r.Facts.Context
	return []*Grant{use, token}
}

func (g *Grant) ownQuestion() policy.Request {
	return g.policyRequest(Permission{g.operation.Action, g.target.Resource, g.target.Context})
}

// TokenContext returns what policies see of a request for a token that lasts ttl seconds.
func TokenContext(ttl int64) map[string]any { return map[string]any{"bound": true, "ttl": ttl} }

// IsOnlyChecked reports whether the caller only asks what the change would do: see [Pipeline.DryRun].
func (c *Change) IsOnlyChecked() bool { return c.grant.isDryRun }
