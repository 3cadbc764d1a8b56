package authorization

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/core/storage/kvwrite"
	"warder/keystore/kv"
)

// stepResult is what a rehearsal has found out about one step.
type stepResult struct {
	effects  effect.List
	replaced []string
	// required is what the plan needs for the step, and because explains a second factor. waived are approvals that only a policy of the
	// same plan demands. Their approvers may not exist before the plan has run.
	required, waived policy.Requirements
	because          string
	approverNeeds    []access.Right
	problem          error
	unchecked        []string // see [kvwrite.LeavesOut]
}

// rehearsal runs the steps of a plan in a view of the store, which discards their changes.
type rehearsal struct {
	planService
	access.Rehearsal
	plan       *plan
	caller     access.Caller
	losses     *lossWatch
	ownAccess  policy.OwnAccess // before the plan
	namespaces []identity.Name  // of all steps
	// noSignIn has the issuers that are removed, and the links as "ISSUER OPERATOR".
	noSignIn map[string]bool
}

// rehearse returns a result for each request. It goes on after a problem, so that one run shows all mistakes. Its error is the refusal of a
// step that the caller may not make.
func (s planService) rehearse(ctx context.Context, tx *kv.Tx, caller access.Caller, p *plan) ([]stepResult, error) {
	requests, losses := p.requests, s.newLossWatch(ctx, caller)
	r := &rehearsal{
		planService: s, Tx: tx, Policies: losses.original, caller: caller,
		plan: p, losses: losses, namespaces: p.namespaces, noSignIn: map[string]bool{},
	}
	var err error
	if r.ownAccess, err = r.currentAccess(); err != nil {
		return nil, err
	}
	results := make([]stepResult, len(requests))
	for first := 0; first < len(requests); {
		n := countTogether(requests[first:])
		err := r.transaction(ctx, requests[first:first+n], results[first:first+n])
		switch {
		case err == nil:
			first += n
		case slices.ContainsFunc(results[:first], func(earlier stepResult) bool { return earlier.problem != nil }):
			return results, nil // the refusal may only follow from that problem
		default:
			return nil, stepError{err, first + indexOfWrite(err)}
		}
	}
	markReplacedIssuers(requests, results)
	return results, r.findTokenlessPermits(results)
}

// transaction rehearses the requests of one transaction, and fills in their results.
func (r *rehearsal) transaction(ctx context.Context, requests []proto.Message, results []stepResult) error {
	if r.plan.isPlanners {
		ctx = kvwrite.Offline(ctx, &results[0].unchecked) // only policies have several steps in one transaction
	}
	steps := make([]context.Context, len(requests))
	for i, request := range requests {
		var err error
		if steps[i], err = rpc.RehearseStep(ctx, &r.Rehearsal, r.caller, request); err != nil {
			return policy.WriteError{Err: err, Index: i}
		}
	}
	grants := rpc.ConvertAll(steps, rpc.GrantOf)
	changes := rpc.ConvertAll(grants, (*access.Grant).Change)
	if isAboutPolicy(requests[0]) {
		r.writePolicies(ctx, grants, results)
	} else if results[0].problem = r.checkOwnSignIn(changes[0]); results[0].problem == nil {
		_, results[0].problem = rpc.RunStep(steps[0])
		r.losses.changeIdentity(changes[0])
	}
	for i, change := range changes {
		if result := &results[i]; result.problem != nil && !isCallersFault(result.problem) {
			return policy.WriteError{Err: result.problem, Index: i}
		}
		results[i].effects, results[i].replaced = change.Effects, change.Replaced
		results[i].required, results[i].waived = r.splitRequirements(grants[i].Required())
		results[i].approverNeeds = change.ApproverNeeds
		if !change.Requires.IsZero() {
			results[i].because = change.RequiresBecause
		}
	}
	at := slices.IndexFunc(changes, r.concernsCaller)
	if at < 0 || slices.ContainsFunc(results, func(result stepResult) bool { return result.problem != nil }) {
		return nil
	}
	return r.checkOwnAccess(&results[at])
}

// splitRequirements waives the approvals that no policy demands before the plan. It waives none for a workload, because its permits demand them.
func (r *rehearsal) splitRequirements(all policy.Requirements) (required, waived policy.Requirements) {
	required = all.OnlyFactor()
	for _, demand := range all.Approvals {
		if r.caller.Principal.Kind != identity.Operator || r.losses.original.DemandsApprovals(demand) {
			required.Approvals = append(required.Approvals, demand)
		} else {
			waived.Approvals = append(waived.Approvals, demand)
		}
	}
	return required, waived
}

// markReplacedIssuers makes it a risk to remove an issuer only to add it again. Its file does not show that the sessions end.
func markReplacedIssuers(requests []proto.Message, results []stepResult) {
	removals := map[[2]string]effect.List{}
	for i, request := range requests {
		switch request := request.(type) {
		case *warderv1.RemoveIssuerRequest:
			removals[[2]string{request.GetNamespace(), request.GetName()}] = results[i].effects
		case *warderv1.AddIssuerRequest:
			if effects := removals[[2]string{request.GetNamespace(), request.GetName()}]; len(effects) > 0 {
				effects[0] = effects[0].ToAccept()
			}
		}
	}
}

// isCallersFault reports whether a node would refuse a step, and has not just failed itself.
func isCallersFault(err error) bool {
	failures := []warderv1.Reason{warderv1.Reason_REASON_INTERNAL, warderv1.Reason_REASON_CANCELED, warderv1.Reason_REASON_DEADLINE_EXCEEDED, warderv1.Reason_REASON_SEALED}
	return !slices.Contains(failures, rpc.ReasonOf(err))
}

// writePolicies rehearses one transaction of policies.
func (r *rehearsal) writePolicies(ctx context.Context, grants []*access.Grant, results []stepResult) {
	_, err := r.write(kvwrite.Rehearse(ctx, r.Tx), r.plan, grants...)
	if errors.Is(err, kvwrite.ErrRehearsed) {
		r.losses.writePolicies(rpc.ConvertAll(grants, (*access.Grant).Change))
		r.Policies = r.losses.now
		return
	}
	failures := []error{err}
	if invalid, ok := errors.AsType[invalidPolicies](err); ok {
		failures = invalid
	}
	for _, failure := range failures {
		results[indexOfWrite(failure)].problem = failure
	}
}

// checkOwnSignIn refuses a change of the caller's own identity, issuer or link that could end its access. It notes who else loses a way to sign in.
func (r *rehearsal) checkOwnSignIn(change *access.Change) error {
	who, isAboutIdentity := change.Target.Object.(identity.Principal)
	issuer := change.Target.Resource.Namespace.String() + "/" + change.Target.Resource.Name.String()
	isOwn := change.Target.Resource.Type == policy.Issuer && issuer == r.caller.SignIn.Issuer && (!isAboutIdentity || who == r.caller.Principal)
	switch change.Message.(type) {
	case *warderv1.DisableIdentityRequest:
		isOwn = who == r.caller.Principal
	case *warderv1.RemoveIssuerRequest:
		r.noSignIn[issuer] = true
	case *warderv1.UnlinkAccountRequest:
		r.noSignIn[issuer+" "+who.String()] = true
	case *warderv1.LinkAccountRequest:
		r.noSignIn[issuer+" "+who.String()] = false
	}
	if r.plan.isPlanners && (isOwn || slices.Contains(change.CutsOff, r.caller.Principal)) { // any of its issuers may be that of its job
		return fmt.Errorf("%w: the deployer %s signs in with it", policy.ErrLocksOut, r.caller.Principal)
	}
	if isOwn {
		return fmt.Errorf("%w: you have signed in with it", policy.ErrLocksOut)
	}
	return nil
}

// concernsCaller reports whether a change can decide about the caller's requests, or about their approvers.
func (r *rehearsal) concernsCaller(change *access.Change) bool {
	on, own := change.Target.Resource, r.caller.Principal
	who, _ := change.Target.Object.(identity.Principal)
	isRelevant := on.Type == policy.Policy || on.Type == policy.Issuer && len(change.CutsOff) == 0 ||
		who == own || who.Kind == identity.Operator
	return isRelevant && (on.Namespace == own.Namespace || on.Namespace == policy.SystemNamespace())
}

// checkOwnAccess notes a problem if the caller could not go on after a step. A store only checks that some administrator remains.
func (r *rehearsal) checkOwnAccess(result *stepResult) error {
	now, err := r.currentAccess()
	if err != nil {
		return err
	}
	proof, err := r.ownAccess.CheckKeptIn(now, r.namespaces)
	if own, _ := registry.GetTx(r.Tx, r.caller.Principal); !own.Admits(r.caller.SignIn) { // currentAccess has read it
		err = fmt.Errorf("%w: you would have to sign in at the identity provider", policy.ErrLocksOut)
	}
	if err != nil {
		result.problem, r.ownAccess = err, now // later steps are not to blame
	} else if !proof.IsZero() {
		result.required, result.because = result.required.And(proof), "show one before you apply this plan, so that it cannot lock you out"
	}
	return nil
}

func (r *rehearsal) currentAccess() (policy.OwnAccess, error) {
	own, err := registry.GetTx(r.Tx, r.caller.Principal)
	asked := r.caller.PolicyRequest("", policy.Resource{}, nil)
	now := policy.OwnAccess{Caller: policy.Subject{Principal: own.Principal, Groups: own.Groups, SignIn: asked.SignIn}}
	now.Policies = r.Policies.Permanent()
	for _, namespace := range slices.Compact([]identity.Name{policy.SystemNamespace(), r.caller.Principal.Namespace}) {
		operators, listErr := registry.ListTx(r.Tx, namespace, identity.Operator)
		now.Operators, err = append(now.Operators, operators...), errors.Join(err, listErr)
	}
	for i, operator := range now.Operators {
		if last := operator.LastSignIn; last != nil {
			isUnlinked, isChanged := r.noSignIn[last.Issuer+" "+operator.Principal.String()]
			if isUnlinked || !isChanged && r.noSignIn[last.Issuer] {
				now.Operators[i].LastSignIn = nil
			}
		}
	}
	return now, err
}
