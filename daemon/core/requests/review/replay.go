package review

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// maxDifferences limits the memory of a replay. It applies to each outcome, so that many of one kind hide none of another.
const maxDifferences = 20_000

// byPolicies are the reasons of the records that other policies could have decided differently. An allowed request has none.
var byPolicies = []string{"", "permission_denied", "second_factor_required", "approval_required", "rights_not_held"}

// verdict is zero if a change makes no difference to a request.
type verdict struct {
	outcome warderv1.ReplayOutcome
	detail  string
}

// Replay returns the recorded requests that would be decided differently after some writes, in no order.
func (n *Node) Replay(ctx context.Context, writes ...policy.Write) ([]*warderv1.ReplayDifference, error) {
	proposed, err := n.Policies.Propose(writes...)
	if err != nil {
		return nil, err
	}
	type key struct {
		verdict
		identity, action, resource string
	}
	found, counts := map[key]*warderv1.ReplayDifference{}, map[warderv1.ReplayOutcome]int{}
	c := comparison{
		present: n.Policies, proposed: proposed, isRead: policy.ReadAttributes(n.Policies, proposed),
		changesSystem: slices.ContainsFunc(writes, func(w policy.Write) bool { return w.Namespace == policy.SystemNamespace() }),
		isAffected:    n.affectedBy(policy.AffectedBy(n.Policies, proposed, writes)),
	}
	s := scan{Node: n, isRead: c.isRead, needsFacts: func(r *request) bool { return c.judge(r) != verdict{} }}
	s.matters = c.isAffected
	s.add = func(r *request) {
		k := key{c.judge(r), n.nameOf(r.Principal), cmp.Or(string(r.Action), r.method), access.ResourceText(r.Resource)}
		switch {
		case k.verdict == verdict{}:
			return
		case found[k] == nil && counts[k.outcome] == maxDifferences:
			n.addGap(fmt.Sprintf("it lists only %d differences of each kind", maxDifferences))
			return
		case found[k] == nil:
			found[k] = &warderv1.ReplayDifference{Outcome: k.outcome, Identity: k.identity, Action: k.action, Resource: k.resource, Detail: k.detail}
			counts[k.outcome]++
		}
		found[k].Requests += r.count
		found[k].LastAt = later(found[k].GetLastAt(), r.last)
	}
	err = s.run(ctx)
	return slices.Collect(maps.Values(found)), err
}

// affectedBy returns a function that is false only if the writes decide all of an identity's own questions as before.
func (n *Node) affectedBy(affected policy.Affected) func(identity.Principal) bool {
	results := map[identity.Principal]bool{}
	return func(who identity.Principal) bool {
		isAffected, isKnown := results[who]
		if !isKnown {
			known, _ := n.Identities.Lookup(who)
			subject := policy.Subject{Principal: who, Groups: known.Groups, SignIn: policy.LastSeen(known)}
			isAffected = who.Kind == identity.Device || affected.Includes(subject) // any statement can close the renewal to devices
			results[who] = isAffected
		}
		return isAffected
	}
}

type comparison struct {
	present, proposed *policy.Set
	isRead            map[string]bool
	changesSystem     bool // the two can differ in the namespace system
	isAffected        func(identity.Principal) bool
}

// answers is a check with what the present and the proposed policies say.
type answers struct {
	check
	was, is policy.Estimate
}

func (a answers) isNeeded() bool  { return a.role == access.Needs || a.role == access.NeedsScope }
func (a answers) wasDenied() bool { return a.isNeeded() && a.was.Denies() }
func (a answers) isDenied() bool  { return a.isNeeded() && a.is.Denies() }
func (a answers) isSure() bool    { return a.was.IsSure && a.is.IsSure }

// dependsOnSystem reports whether a policy that the caller can never write may give the managed identity more rights than the caller has.
func (a answers) dependsOnSystem() bool {
	return a.role == access.Controls && a.Principal.Namespace != policy.SystemNamespace()
}

func (a answers) mayRefuse(e policy.Estimate) bool {
	return a.role != access.Shows && !e.Allows() || a.dependsOnSystem()
}

// steps returns the requirements that the caller's sign-in did not meet already.
func (a answers) steps(e policy.Estimate) policy.Requirements {
	required := e.Decision.Requirements
	if !required.FactorForEachChange && required.SecondFactorMet(a.SignIn) {
		required.SecondFactorWithin = 0
	}
	return required
}

// mayDiffer reports whether the change can matter to a check.
func (c comparison) mayDiffer(a answers) bool {
	// A caller who may not write every policy must have all rights of the other identity. Any statement can change that.
	if a.role == access.Controls && (!a.is.Allows() || !c.present.HasSameRequirements(c.proposed)) ||
		c.changesSystem && a.dependsOnSystem() {
		return true
	}
	if !a.isSure() {
		return !a.was.HasSameStatements(a.is)
	}
	before, after := a.steps(a.was), a.steps(a.is)
	return a.was.Denies() != a.is.Denies() || !before.Includes(after) || !after.Includes(before)
}

// mayMatterTo is a quick test. For a caller that the change does not affect, only the rights of an identity that it manages can differ.
func (c comparison) mayMatterTo(r *request) bool {
	if c.isAffected(r.Principal) {
		return true
	}
	return slices.ContainsFunc(r.checks(), func(one check) bool {
		if one.role != access.Controls {
			return false
		}
		unchanged := c.present.Estimate(one.Question)
		return c.mayDiffer(answers{one, unchanged, unchanged})
	})
}

func (c comparison) judge(r *request) verdict {
	wasNotShared := r.reason == "namespace_foreign" && r.CrossesNamespaces()
	if !slices.Contains(byPolicies, r.reason) && !wasNotShared {
		return verdict{}
	}
	if !c.mayMatterTo(r) {
		return verdict{}
	}
	var all []answers
	var before, after policy.Requirements
	for _, one := range r.checks() {
		a := answers{one, c.present.Estimate(one.Question), c.proposed.Estimate(one.Question)}
		all = append(all, a)
		if a.isNeeded() && a.isSure() {
			before, after = before.And(a.steps(a.was)), after.And(a.steps(a.is))
		}
	}
	wasDenied, denied := slices.ContainsFunc(all, answers.wasDenied), slices.IndexFunc(all, answers.isDenied)
	if wasDenied && denied >= 0 || !slices.ContainsFunc(all, c.mayDiffer) {
		return verdict{}
	}
	doubt := slices.IndexFunc(all, func(a answers) bool {
		switch {
		case denied >= 0: // it is refused; was it so before?
			return r.reason != "" && a.mayRefuse(a.was)
		case wasDenied: // does it pass all checks?
			return a.mayRefuse(a.is)
		}
		return c.mayDiffer(a) && (!a.isNeeded() || !a.isSure()) && (a.mayRefuse(a.is) || before.Includes(after))
	})
	switch {
	case doubt >= 0:
		return verdict{warderv1.ReplayOutcome_REPLAY_OUTCOME_NOT_REPLAYED, c.explainDoubt(r, all[doubt].check)}
	case denied >= 0 && all[denied].Action != r.Action:
		return verdict{warderv1.ReplayOutcome_REPLAY_OUTCOME_REFUSED, "it needs " + string(all[denied].Action)}
	case denied >= 0:
		return verdict{warderv1.ReplayOutcome_REPLAY_OUTCOME_REFUSED, ""}
	case wasDenied:
		return verdict{warderv1.ReplayOutcome_REPLAY_OUTCOME_PERMITTED, describeSteps(after)}
	case !before.Includes(after):
		return verdict{warderv1.ReplayOutcome_REPLAY_OUTCOME_MORE_STEPS, describeSteps(after)}
	case !after.Includes(before):
		return verdict{warderv1.ReplayOutcome_REPLAY_OUTCOME_FEWER_STEPS, describeSteps(after)}
	}
	return verdict{}
}

func (c comparison) explainDoubt(r *request, about check) string {
	lacking := slices.DeleteFunc(slices.Clone(about.Unknown), func(name string) bool { return !c.isRead[name] })
	switch {
	case about.role == access.Shows:
		return "its answer can show more or less, depending on the right " + string(about.Action)
	case about.role == access.Controls:
		return "it depends on the rights of the identity that it manages"
	case about.Action != r.Action:
		return "it can also depend on " + string(about.Action)
	case about.role == access.MayNeed || about.role == access.MayNeedElsewhere || len(lacking) == 0:
		return "it can also need this action for another resource, or with other attributes"
	}
	return "the record lacks " + strings.Join(lacking, ", ")
}

func describeSteps(required policy.Requirements) string {
	switch {
	case required.IsZero():
		return ""
	case len(required.Approvals) == 0:
		return "it needs a second factor"
	case required.SecondFactorWithin == 0:
		return "it needs approval"
	}
	return "it needs a second factor and approval"
}
