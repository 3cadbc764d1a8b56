package approval

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"warder/api/verify"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvread"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

// State returns the request's state, according to the current identities and policies.
func (s *Store) State(r Request) State {
	switch {
	case r.Used:
		return Used
	case r.Rejection != nil:
		return Rejected
	case !r.isOpen(s.cfg.Clock()):
		return Expired
	case len(r.Demands) == 0 && (r.Entry == nil || len(s.EntryApprovers(r)) == 0):
		return Pending
	}
	for _, demand := range r.Demands {
		skipped := r.BreakGlass != nil && s.counts(*r.BreakGlass, policy.ApprovalBreakGlass, demand)
		if !skipped && len(s.Approvers(r, demand)) < demand.Count {
			return Pending
		}
	}
	return Approved
}

// Approvers returns the operators whose approvals count for one of the request's demands.
func (s *Store) Approvers(r Request, demand policy.Demand) (approvers []identity.Principal) {
	for _, vote := range r.Votes {
		if s.counts(vote, policy.ApprovalApprove, demand) && s.checkRights(vote, r) == nil {
			approvers = append(approvers, vote.By)
		}
	}
	return approvers
}

// counts reports whether a vote is still valid. The current policies must permit the action to the voter.
// If they demand a second factor, its age at the time of the vote decides.
func (s *Store) counts(vote Vote, action policy.Action, demand policy.Demand) bool {
	known, ok := s.cfg.Registry.Lookup(vote.By)
	if !ok || known.State != registry.Enabled || known.Epoch != vote.Epoch {
		return false
	}
	signIn := policy.SignInAt(vote.SignIn, vote.Time)
	asked := policy.Request{Principal: vote.By, Groups: known.Groups, SignIn: signIn, Action: action, Resource: demand.Policy()}
	decision := s.cfg.Policies.Current().Decide(asked)
	decision.Requirements.FactorForEachChange = false // the vote has used up its confirmation
	return decision.AllowsWith(signIn)
}

var errLacksRight = problem.Public(problem.RightsNotHeld, "a workload's request needs an approver who could make the change too",
	problem.Hint("ask an operator who has that right"))

// checkRights returns an error unless the current policies give a voter the request's ApproverNeeds.
func (s *Store) checkRights(vote Vote, r Request) error {
	known, _ := s.cfg.Registry.Lookup(vote.By)
	for _, right := range r.ApproverNeeds {
		on := access.ParseResource(right.Resource.Type, right.Resource.Namespace, right.Resource.Name)
		asked := policy.Request{
			Principal: vote.By, Groups: known.Groups, SignIn: policy.SignInAt(vote.SignIn, vote.Time),
			Action: right.Action, Resource: on, Destroys: new(false), Approves: true,
		}
		if s.cfg.Policies.Current().Decide(asked).Denied() {
			return fmt.Errorf("%w: you lack %s on %s", errLacksRight, right.Action, access.DescribeResource(on))
		}
	}
	return nil
}

// CheckApprover returns an error if the caller's approval would not count, because it lacks one of the request's ApproverNeeds.
func (s *Store) CheckApprover(caller access.Caller, r Request) error {
	return s.checkRights(*s.newVote(caller, ""), r)
}

// PolicyFor searches the policies that demand approvals for r. It returns the first one on which the caller may perform the action.
// If there is none, ok is false and the result is the request's first policy.
func (s *Store) PolicyFor(caller access.Caller, action policy.Action, r Request) (found policy.Resource, ok bool) {
	for _, demand := range r.Demands {
		if !s.cfg.Policies.Current().Decide(caller.PolicyRequest(action, demand.Policy(), nil)).Denied() {
			return demand.Policy(), true
		}
	}
	return r.Demands[0].Policy(), false
}

// maySee reports whether the caller is the requester or an approver. An approver outside the namespace system sees the requests of
// other namespaces only for a shared secret, if a policy of the approver's namespace demands the approval. Members of its
// mapped groups count as its own for its resources.
func (s *Store) maySee(caller access.Caller, r Request) bool {
	if caller.Principal == r.Requester {
		return true
	}
	if r.Entry != nil {
		return s.mayApproveEntry(caller, r)
	}
	on, isApprover := s.PolicyFor(caller, policy.ApprovalApprove, r)
	namespace := caller.Principal.Namespace
	isConcerned := namespace == r.Requester.Namespace || namespace == on.Namespace || namespace.String() == policy.System
	if !isConcerned && r.Resource.Namespace == namespace.String() {
		requester, _ := s.cfg.Registry.Lookup(r.Requester)
		isConcerned = requester.SeenGroups.HasNamespace(namespace)
	}
	return isApprover && caller.InScope(policy.ApprovalApprove, on) && isConcerned
}

// CheckVoter returns an error if the caller must not vote with the action, whatever the policies permit. The requester must not approve.
// Nobody except the requester may use break-glass.
func (r Request) CheckVoter(caller identity.Principal, action policy.Action) error {
	switch own := caller == r.Requester; {
	case own && action == policy.ApprovalApprove:
		return ErrOwnRequest
	case !own && action == policy.ApprovalBreakGlass:
		return ErrNotOwner
	case r.Entry != nil && (action == policy.ApprovalBreakGlass || caller.Kind != identity.Operator):
		return ErrNeedsOperator
	}
	return nil
}

// CheckReason returns ErrReason unless the audit log can store the whole reason.
func CheckReason(reason string, required bool) error {
	_, fits := verify.EncodeFreeText("", reason)
	switch {
	case required && strings.TrimSpace(reason) == "":
		return fmt.Errorf("%w: it must not be empty", ErrReason)
	case strings.ContainsFunc(reason, unicode.IsControl):
		return fmt.Errorf("%w: use only printable characters, on one line", ErrReason)
	case !fits:
		return fmt.Errorf("%w: it is too long for the audit log; shorten it to 128 bytes of UTF-8", ErrReason)
	}
	return nil
}

// Approve adds the caller's approval to a request from [Store.Get]. It replaces the caller's earlier approval.
func (s *Store) Approve(ctx context.Context, caller access.Caller, r Request) (Request, error) {
	return s.change(ctx, r, func(_ *kv.Tx, r *Request) error {
		r.Votes = slices.DeleteFunc(r.Votes, func(v Vote) bool { return v.By == caller.Principal })
		r.Votes = append(r.Votes, *s.newVote(caller, ""))
		if r.Entry != nil {
			r.Expires = s.cfg.Clock().Add(EntryUse).UTC()
		}
		return r.CheckVoter(caller.Principal, policy.ApprovalApprove)
	})
}

// Reject ends a request from [Store.Get].
func (s *Store) Reject(ctx context.Context, caller access.Caller, r Request, reason string) (Request, error) {
	return s.change(ctx, r, func(_ *kv.Tx, r *Request) error {
		r.Rejection = s.newVote(caller, reason)
		return nil
	})
}

// BreakGlass skips the approvals of the caller's own request, for each policy on which the caller has [policy.ApprovalBreakGlass].
func (s *Store) BreakGlass(ctx context.Context, caller access.Caller, r Request, reason string) (Request, error) {
	// Log before the change, because the cluster may commit the change even if this node gets an error.
	s.cfg.Logger.Error("break-glass: an operator skips the approvals of a request",
		"operator", caller.Principal.String(), "approval", r.Hash, "method", r.Method, "reason", reason)
	return s.change(ctx, r, func(tx *kv.Tx, r *Request) error {
		if err := r.CheckVoter(caller.Principal, policy.ApprovalBreakGlass); err != nil {
			return err
		}
		r.BreakGlass = s.newVote(caller, reason)
		return kvjson.Put(tx, lastBreakGlassKey(), r.BreakGlass)
	})
}

// LastBreakGlass returns when somebody last used break-glass in the cluster, or the zero time.
func (s *Store) LastBreakGlass(ctx context.Context) (time.Time, error) {
	last, _, err := kvread.Find[Vote](ctx, s.cfg.DB, lastBreakGlassKey())
	return last.Time, err
}

func (s *Store) newVote(caller access.Caller, reason string) *Vote {
	return &Vote{By: caller.Principal, Epoch: caller.Epoch, SignIn: caller.SignIn, Time: s.cfg.Clock().UTC(), Reason: reason}
}

// change modifies the stored version of a request. It returns ErrClosed if the request is no longer open.
func (s *Store) change(ctx context.Context, r Request, modify func(*kv.Tx, *Request) error) (Request, error) {
	key := r.key()
	err := s.cfg.DB.Update(ctx, func(tx *kv.Tx) (err error) {
		if r, err = kvjson.Get[Request](tx, key); err != nil {
			return err
		}
		if !r.isOpen(s.cfg.Clock()) {
			return fmt.Errorf("%w: it is %s", ErrClosed, s.State(r))
		}
		if err := modify(tx, &r); err != nil {
			return err
		}
		return kvjson.Put(tx, key, r)
	})
	if err != nil {
		return Request{}, err
	}
	return r, nil
}
