package authorization

import (
	"context"
	"slices"
	"sync"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/keystore/kv"
)

// lossWatch follows the workloads through one change, or through the steps of a plan. It says which of them may lose a request.
type lossWatch struct {
	identities    *registry.Registry
	caller        access.Caller
	reviewer      func() (*policy.Reviewer, error)
	held          func() map[identity.Principal][]feature.HeldSecret
	original, now *policy.Set
	changed       map[identity.Principal]registry.Identity
	trades        map[identity.Name]bool      // see [policy.Inventory].Trades
	permanent     map[*policy.Set]*policy.Set // see [lossWatch.lasting]
	finder        policy.LossFinder
	isSingle      bool // it follows one request, and no plan
}

func (s policyService) newLossWatch(ctx context.Context, caller access.Caller) *lossWatch {
	policies := s.policies.Current()
	return &lossWatch{
		identities: s.identities, caller: caller, reviewer: sync.OnceValues(func() (*policy.Reviewer, error) { return s.reviewer(ctx) }),
		held:     sync.OnceValue(func() map[identity.Principal][]feature.HeldSecret { return s.held(ctx) }),
		original: policies, now: policies, changed: map[identity.Principal]registry.Identity{}, trades: map[identity.Name]bool{},
		permanent: map[*policy.Set]*policy.Set{},
	}
}

// losers are the workloads that lose something by one change.
type losers struct {
	bots, programs []string
	taken          []string // see [lossWatch.findStopped]
	surprisesBot   bool     // see [lossWatch.surprisesBot]
}

// note adds a workload with one of its losses.
func (w *lossWatch) note(to *losers, who identity.Principal, loss policy.Loss) {
	name := who.Namespace.String() + "/" + who.Name.String()
	if !w.caller.Sees(who.Namespace) {
		name = "workloads of other namespaces"
	}
	// The owner of a namespace cannot narrow a broad permit of system. It makes a bot of a workload only where there is something to trade.
	if loss.StopsBot && loss.IsPermittedBySystem && !w.caller.Sees(policy.SystemNamespace()) {
		reviewer, err := w.reviewer()
		loss.StopsBot = err != nil || reviewer.Trades(who.Namespace) || reviewer.Trades(w.caller.Principal.Namespace)
	}
	if loss.StopsBot {
		to.bots = append(to.bots, name)
		to.surprisesBot = to.surprisesBot || w.surprisesBot(who, loss)
	} else {
		to.programs = append(to.programs, name)
	}
}

// lossJudges add the losses to the effects of single requests. A plan finds those of its steps itself, because its policies change together.
func (s policyService) lossJudges() map[string]access.Judge {
	judge := func(ctx context.Context, _ *kv.Tx, change *access.Change) error {
		if rpc.IsStep(ctx) || rpc.IsGranted(ctx) { // a transaction that judges again asks only what loosens
			return nil
		}
		watch := s.newLossWatch(ctx, change.Caller)
		watch.isSingle = true
		if change.Target.Resource.Type == policy.Policy {
			watch.writePolicies([]*access.Change{change})
		} else {
			watch.changeIdentity(change)
		}
		return nil
	}
	return map[string]access.Judge{
		warderv1connect.PolicyServicePutPolicyProcedure: judge, warderv1connect.PolicyServiceDeletePolicyProcedure: judge,
		warderv1connect.IdentityServiceSetIdentityGroupsProcedure: judge, warderv1connect.IdentityServiceDisableIdentityProcedure: judge,
		warderv1connect.IssuerServiceAddIssuerProcedure: judge, warderv1connect.IssuerServiceRemoveIssuerProcedure: judge,
		warderv1connect.IssuerServiceUnlinkAccountProcedure: judge,
	}
}

// writePolicies follows one transaction of policies, and adds each loss to the change that causes it.
func (w *lossWatch) writePolicies(changes []*access.Change) {
	var writes []policy.Write
	before, namespaces := w.now, map[identity.Name]bool{}
	for _, change := range changes {
		writes = append(writes, policyWriteOf(change.Target.Resource, change.Message))
		namespaces[change.Target.Resource.Namespace] = true
	}
	if w.isSingle && (before.OnlyAddsPermits(writes) || writes[0].IsInvalid()) { // the request reports its own error
		return
	}
	w.now = before.After(writes...)
	byPolicy, affected := map[policy.Resource]losers{}, policy.AffectedBy(before, w.now, writes)
	for one := range w.identities.All() {
		who, now := one.Principal, w.current(one)
		if who.Kind == identity.Operator || !affected.Includes(policy.Subject{Principal: who, Groups: now.Groups}) {
			continue
		}
		var losses []policy.Loss
		isReached := namespaces[who.Namespace] || namespaces[policy.SystemNamespace()] || who.Namespace == policy.SystemNamespace()
		if who.Kind == identity.Workload && isReached {
			losses = w.finder.Find(standing(w.original, one), standing(before, now), standing(w.now, now))
		}
		for _, loss := range losses {
			found := byPolicy[loss.Policy]
			w.note(&found, who, loss)
			byPolicy[loss.Policy] = found
		}
		if taken := w.findStopped(holder{now, before}, holder{now, w.now}); len(taken) > 0 {
			cause := causeAmong(changes, losses)
			found := byPolicy[cause]
			found.taken = append(found.taken, taken...)
			byPolicy[cause] = found
		}
	}
	for _, change := range changes {
		byPolicy[change.Target.Resource].addTo(change)
	}
}

// causeAmong returns the first of a transaction's policies to which a loss is due.
func causeAmong(changes []*access.Change, losses []policy.Loss) policy.Resource {
	for _, change := range changes {
		if slices.ContainsFunc(losses, func(loss policy.Loss) bool { return loss.Policy == change.Target.Resource }) {
			return change.Target.Resource
		}
	}
	return changes[0].Target.Resource
}

// changeIdentity follows a change that may disable a workload, set its groups, or end its way to sign in.
func (w *lossWatch) changeIdentity(change *access.Change) {
	var found losers
	if change.Target.Resource.Type == policy.Identity {
		w.findLosses(&found, change, change.Target.Object.(identity.Principal))
	}
	for _, who := range change.CutsOff {
		w.findLosses(&found, change, who)
	}
	found.addTo(change)
}

// findLosses adds what one identity loses by such a change to found.
func (w *lossWatch) findLosses(found *losers, change *access.Change, who identity.Principal) {
	original, exists := w.identities.Lookup(who)
	if !exists || who.Kind == identity.Operator {
		return
	}
	before := w.current(original)
	after, maySurprise := before, false
	switch change.Message.(type) {
	case *warderv1.SetIdentityGroupsRequest:
		after.Groups = change.Target.Control.Groups
		maySurprise = !w.isSingle || !onlyLeavesGroups(before, after) // a file can lose a group by accident
		if maySurprise {
			found.taken = append(found.taken, w.findStopped(holder{before, w.now}, holder{after, w.now})...)
		}
		w.changed[who] = after
	case *warderv1.DisableIdentityRequest:
		found.taken = append(found.taken, w.findCutOff(before, func(identity.SignInSource) bool { return true })...)
		after.State = registry.Disabled
		w.changed[who] = after
	case *warderv1.EnableIdentityRequest:
		return
	default: // it may be unable to sign in
		found.taken = append(found.taken, w.findCutOff(before, change.EndsSignIn)...)
		after.State = registry.Disabled
	}
	if who.Kind != identity.Workload {
		return
	}
	for _, loss := range w.finder.Find(standing(w.original, original), standing(w.now, before), standing(w.now, after)) {
		loss.IsSingledOut = !maySurprise
		w.note(found, who, loss)
	}
}

// current returns a stored identity as the earlier steps have left it.
func (w *lossWatch) current(stored registry.Identity) registry.Identity {
	if changed, isChanged := w.changed[stored.Principal]; isChanged {
		return changed
	}
	return stored
}

func standing(policies *policy.Set, workload registry.Identity) policy.Standing {
	if workload.State != registry.Enabled {
		return policy.Standing{}
	}
	return policy.Standing{Policies: policies, Workload: policy.Subject{Principal: workload.Principal, Groups: workload.Groups}}
}

func (l losers) addTo(change *access.Change) {
	addStopped(change, l.taken)
	if len(l.bots) > 0 {
		const text = "can stop the exits, cancellations and reads of %s"
		stop := effect.Interrupts(text, effect.NameSome(l.bots)).ToAccept()
		stop.StopsPrograms = l.surprisesBot
		change.AddQuoting(policy.IdentityRead, stop)
	}
	if programs := slices.DeleteFunc(l.programs, func(name string) bool { return slices.Contains(l.bots, name) }); len(programs) > 0 {
		const text = "can take a secret or a key from the running programs of %s"
		change.AddQuoting(policy.IdentityRead, effect.Interrupts(text, effect.NameSome(programs)))
	}
}
