package access

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
)

// authorize checks, in this order: the caller's namespace, its token's grants, the policies, and the target's Check and Control.
// It notes in the grant which policies decided.
func (p *Pipeline) authorize(ctx context.Context, g *Grant) error {
	if g.target.Renewal && !p.Policies.Current().AllowsRenewal(g.caller.PolicyRequest(policy.DeviceRenew, g.target.Resource, nil)) {
		return ErrDenied
	}
	if g.operation.Open && g.target.Check != nil {
		return g.target.Check(g.Caller())
	}
	if g.operation.Open && g.change != nil && g.change.IsPlan {
		return g.requireBecause(g.change.Requires, g.change.RequiresBecause)
	}
	if g.caller.kind != Registered || g.operation.Open {
		return nil
	}
	if err := p.checkLatestScope(ctx, g); err != nil {
		return err
	}
	if err := p.checkLatestPolicies(ctx, g); err != nil {
		return err
	}
	if err := g.checkWorkload(); err != nil {
		return p.attributeRefusal(g, err)
	}
	if err := g.checkAsPlanned(); err != nil {
		return p.attributeRefusal(g, err)
	}
	if g.change != nil {
		if err := g.requireBecause(g.change.Requires, g.change.RequiresBecause); err != nil {
			return p.attributeRefusal(g, err)
		}
	}
	if also := g.target.Also; also != nil {
		for _, facts := range partsOr(g.target.AlsoParts, also.Context) {
			if refusing, err := g.checkPermission(g.policySet(), Permission{also.Action, also.Resource, facts}); err != nil {
				g.policies = refusing
				return fmt.Errorf("%w: it also needs %s", err, also.Action)
			}
		}
	}
	if g.target.Check != nil {
		if err := g.target.Check(g.Caller()); err != nil {
			return p.attributeRefusal(g, err)
		}
	}
	if refusing, err := g.checkOwner(); err != nil {
		g.policies = refusing
		return err
	}
	if g.change != nil {
		for _, needed := range g.change.Needs {
			if refusing, err := g.checkPermission(g.policySet(), needed); err != nil {
				g.policies = refusing
				if !g.caller.Sees(needed.Resource.Namespace) {
					return fmt.Errorf("%w: it also needs %s in another namespace", err, needed.Action)
				}
				return fmt.Errorf("%w: it also needs %s on %s", err, needed.Action, DescribeResource(needed.Resource))
			}
		}
	}
	if g.target.Control != nil {
		refusing, err := p.checkPrivilegeEscalation(ctx, g)
		if err != nil {
			g.policies = refusing
		}
		return err
	}
	return nil
}

// attributeRefusal returns the error of a request that the policies have permitted and a later check has refused.
func (p *Pipeline) attributeRefusal(g *Grant, cause error) error {
	if denied := p.checkPolicies(g); denied != nil { // the policies have changed meanwhile
		return denied
	}
	g.policies = nil // the policies permit the request and did not cause the refusal
	return cause
}

// checkLatestPolicies is checkPolicies, but does not deny a request by policies that this node is about to replace. An identity may have
// left a group after its permit has moved, and identities load faster than policies.
func (p *Pipeline) checkLatestPolicies(ctx context.Context, g *Grant) error {
	used := p.Policies.Current()
	err := p.checkPolicies(g)
	if errors.Is(err, ErrDenied) && g.rehearsal == nil && p.Policies.Latest(ctx) != used {
		err = p.checkPolicies(g)
	}
	if err == nil && g.change == nil && g.operation.isChange() { // the earlier policies denied it, so nobody has judged it
		if err := p.judge(ctx, g); err != nil {
			return err
		}
		if g.change == nil {
			return ErrDenied
		}
		return p.checkPolicies(g)
	}
	return err
}

func partsOr(parts []map[string]any, whole map[string]any) []map[string]any {
	if len(parts) == 0 {
		return []map[string]any{whole}
	}
	return parts
}

// checkPolicies returns ErrDenied unless the policies permit the request. For a batch, they must permit every order.
func (p *Pipeline) checkPolicies(g *Grant) error {
	policies, contexts := g.policySet(), partsOr(g.target.Parts, g.target.Context)
	g.policies = nil
	for _, facts := range contexts {
		asked := g.policyRequest(Permission{g.operation.Action, g.target.Resource, facts})
		decision := policies.Decide(asked)
		if decision.Denied() {
			for _, text := range decision.Errors {
				p.Logger.Warn("a policy failed to evaluate, so the request is denied", "request", g.request.ID, "error", text)
			}
			g.policies, g.target.Context = decision.Policies, facts
			return g.caller.explainReserved(g.denial(policies, asked), g.operation.Action)
		}
		if err := g.require(decision.Requirements); err != nil {
			g.policies, g.target.Context = decision.Policies, facts
			return err
		}
		g.policies = append(g.policies, decision.Policies...)
	}
	slices.Sort(g.policies)
	g.policies = slices.Compact(g.policies)
	return g.checkTokenGrants(policies)
}

// checkTokenGrants refuses a token that grants more than its permits cover. A client's own token may also have grants that no policy
// permits, so that the request with it gets the refusal that names the cause.
func (g *Grant) checkTokenGrants(policies *policy.Set) error {
	if g.target.Wanted == nil || !policies.AreOnlyForSecrets(g.policies) {
		return nil
	}
	ttl, _ := g.target.Context["ttl"].(int64)
	for _, wanted := range g.target.Wanted() {
		use := policy.Request{Principal: g.caller.Principal, Groups: g.caller.Groups, Action: wanted.Action, Resource: wanted.Resource}
		use.SignIn = g.caller.signInFacts()
		isBeyond := !policies.CoversGrant(g.policies, wanted.Action, wanted.Resource) && (ttl > policy.OwnTokenTTL || policies.CouldPermit(use))
		if isBeyond || policies.ServesBeyondParts(g.policies, use, func() string { return g.storedPath(wanted.Resource) }) {
			g.policies = nil
			return fmt.Errorf("%w: this token for %s needs a permit for token.issue; that of a grant covers only the grant's secrets",
				ErrDenied, DescribeResource(wanted.Resource))
		}
	}
	return nil
}

// storedPath returns the path by which policies know a secret, or "".
func (g *Grant) storedPath(secret policy.Resource) string {
	stored := g.wantedFacts
	if g.pipeline != nil {
		stored = g.withStoredContext(context.Background(), Permission{Action: policy.CredentialRotate, Resource: secret})
	}
	path, _ := stored[policy.VaultPathAttribute].(string)
	return path
}

// checkLatestScope is to checkScope what checkLatestPolicies is to checkPolicies.
func (p *Pipeline) checkLatestScope(ctx context.Context, g *Grant) error {
	err := checkScope(g.policySet(), &g.caller, g.operation.Action, g.target.Resource)
	if errors.Is(err, ErrForeign) && g.rehearsal == nil {
		return checkScope(p.Policies.Latest(ctx), &g.caller, g.operation.Action, g.target.Resource)
	}
	return err
}

// checkScope refuses a resource of another namespace that is not shared with the caller, and one outside its token's grants. It uses only
// the resource's name, so the result does not reveal whether the resource exists.
func checkScope(policies *policy.Set, caller *Caller, action policy.Action, resource policy.Resource) error {
	asked := policy.Request{Principal: caller.Principal, Groups: caller.Groups, Action: action, Resource: resource}
	asked.SignIn.Groups = caller.SignIn.Groups
	if !policies.Reaches(asked) {
		return caller.explainForeign(action, resource.Namespace)
	}
	if !caller.InScope(action, resource) {
		return ErrTokenScope
	}
	return nil
}

// Permits reports whether a caller may perform an action that needs no policy context. It writes no audit record.
// The result is false if the action needs approvals or a more recent check of a second factor.
func (p *Pipeline) Permits(caller Caller, action policy.Action, resource policy.Resource) bool {
	asked := caller.PolicyRequest(action, resource, nil)
	asked.Loosens = new(false) // the caller only looks
	return caller.Local() || caller.InScope(action, resource) && p.Policies.Current().Decide(asked).AllowsWith(asked.SignIn)
}

// Covers reports whether the request may also perform an action, with the second factor and the approvals that it has presented.
func (g *Grant) Covers(action policy.Action, resource policy.Resource) bool {
	g.operation.noteAsk(action)
	_, err := g.checkPermission(g.policySet(), Permission{Action: action, Resource: resource})
	return g.caller.Local() || err == nil
}

// CoversOther is like [Grant.Covers], for the request's own action and context on another resource.
func (g *Grant) CoversOther(resource policy.Resource) bool {
	_, err := g.checkPermission(g.policySet(), Permission{g.operation.Action, resource, g.target.Context})
	return g.caller.Local() || err == nil
}

// checkPrivilegeEscalation refuses to give an identity a right that the caller neither holds nor may grant.
// Any request that sets groups also needs the action identity.set-groups. If policies cause the refusal, refusing holds their IDs.
func (p *Pipeline) checkPrivilegeEscalation(ctx context.Context, g *Grant) (refusing []string, err error) {
	g.operation.noteAsk(policy.PolicyWrite)
	// Without the latest groups and policies, this node could miss rights that the identity has.
	if g.rehearsal == nil {
		if err := p.syncCaches(ctx); err != nil {
			return nil, err
		}
	}
	for _, control := range append([]IdentityControl{*g.target.Control}, g.target.AlsoControls...) {
		if refusing, err := g.checkControl(control); err != nil {
			return refusing, err
		}
	}
	return nil, nil
}

// checkControl is checkPrivilegeEscalation for one identity.
func (g *Grant) checkControl(control IdentityControl) (refusing []string, err error) {
	caller, policies, groups := &g.caller, g.policySet(), control.Groups
	if !control.SetsGroups {
		groups = g.groupsOf(control.Identity)
	} else if len(groups) > 0 {
		target := policy.Resource{Type: policy.Identity, Namespace: control.Identity.Namespace, Name: control.Identity.Name}
		setGroups := Permission{policy.IdentitySetGroups, target, map[string]any{"kind": control.Identity.Kind.String()}}
		if refusing, err := g.checkPermission(policies, setGroups); err != nil {
			return refusing, err
		}
	}
	system := policy.SystemNamespace()
	if control.Identity.Kind == identity.Operator && caller.Principal.Kind != identity.Operator ||
		control.Identity.Namespace == system && caller.Principal.Namespace != system {
		return nil, ErrOverOperators
	}
	actor := policy.Subject{Principal: caller.Principal, Groups: caller.Groups, SignIn: caller.signInFacts()}
	controlled := policy.Subject{Principal: control.Identity, Groups: groups, AnySignIn: control.AddsSignIn}
	exceeding, required := policies.RightsBeyondCaller(actor, controlled)
	if len(exceeding) > 0 {
		return exceeding, ErrRights
	}
	return nil, g.require(required.And(requirementsToActAs(policies, g.operation.Action, actor, controlled)))
}

// checkPermission checks a further action that a request needs, and adds its requirements to the request.
func (g *Grant) checkPermission(policies *policy.Set, needed Permission) (refusing []string, err error) {
	if err := checkScope(policies, &g.caller, needed.Action, needed.Resource); err != nil {
		return nil, err
	}
	needed.Context = g.withStoredContext(context.Background(), needed)
	g.noteCheck(needed)
	asked := g.policyRequest(needed)
	decision := policies.Decide(asked)
	if decision.Denied() {
		if rule := policies.DenyingRule(asked); rule != "" {
			return decision.Policies, narrowingDenial(rule, asked)
		}
		return decision.Policies, ErrDenied
	}
	return decision.Policies, g.require(decision.Requirements)
}

// requirementsToActAs returns the requirements for a request that lets caller act as target.
// They are the requirements that caller could avoid by acting as target.
func requirementsToActAs(policies *policy.Set, action policy.Action, caller, target policy.Subject) policy.Requirements {
	required := policies.RequirementsToControl(caller, target).And(policies.RequirementsAvoidedAs(caller, target))
	if action == policy.IssuerAdd && target.Principal.Kind == identity.Operator { // the caller's issuer could report a false second factor
		required = required.And(policies.StrictestSecondFactor(caller))
	}
	return required
}

// nodeReasons are the error reasons that do not depend on the resource, and so reveal nothing about it.
var nodeReasons = []string{"sealed", "shutting_down", "stale", "no_leader", "deadline_exceeded", "canceled"}

// maskNotFound replaces an error of Resolve by ErrDenied if the caller may neither read nor use the resource. Otherwise callers
// could find out which resources exist, and of what kind they are.
func (p *Pipeline) maskNotFound(g *Grant, err error) error {
	wanted := g.target.Resource
	if wanted == (policy.Resource{}) || g.caller.kind != Registered {
		return err // nothing was looked up yet, or the caller may know everything
	}
	reason := p.Reason(err)
	if slices.Contains(nodeReasons, reason) {
		return err
	}
	if refused := checkScope(g.policySet(), &g.caller, g.operation.Action, wanted); refused != nil {
		return refused
	}
	reads := map[policy.ResourceType]policy.Action{policy.Key: policy.KeyRead, policy.Credential: policy.CredentialRead}
	if p.Policies.Current().Decide(g.caller.PolicyRequest(reads[wanted.Type], wanted, nil)).Allow || g.target.MayKnowError != nil && g.target.MayKnowError(g.caller) {
		return err
	}
	if reason == "internal" { // the caller does not learn about the fault, so it is logged here
		p.Logger.Error("request failed with an internal error", "request", g.request.ID, "method", g.operation.Name, "error", err)
	}
	return ErrDenied
}

// ResourceTypeName returns a resource type as tokens, audit records and the API write it, such as "credential".
func ResourceTypeName(t policy.ResourceType) string { return strings.ToLower(string(t)) }
