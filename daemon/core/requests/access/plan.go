package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// A plan is one request with several steps. The node first rehearses them, to learn what they do and need. The plan's own grant then meets
// all their requirements at once. Each step is authorized and recorded again when it runs, with [Request.Within].

// Rehearsal is the state that the earlier steps of a plan would leave.
type Rehearsal struct {
	Tx       *kv.Tx // of a view, which discards what the steps write
	Policies *policy.Set
}

// Rehearse is [Pipeline.DryRun] for a step of a plan. The grant is in no audit record, so its handler must write only to the rehearsal.
func (p *Pipeline) Rehearse(ctx context.Context, in *Rehearsal, operation *Operation, caller Caller, request *Request) (*Grant, error) {
	g := &Grant{pipeline: p, operation: operation, request: request, caller: caller, isDryRun: true, rehearsal: in}
	g.caller.Groups = g.groupsOf(caller.Principal)
	err := p.resolveAndAuthorize(ctx, g)
	switch {
	case err == nil:
		return g, nil
	case caller.Principal.Kind == identity.Operator && len(g.policies) > 0:
		return nil, fmt.Errorf("%w (%s; see the policies %s)", err, operation.Action, strings.Join(g.policies, ", "))
	case errors.Is(err, ErrDenied):
		return nil, fmt.Errorf("%w (%s)", err, operation.Action)
	}
	return nil, err
}

// ShownAction returns the action that people see in a request for approval or for a factor. Only a plan needs these without having one.
func (o *Operation) ShownAction() policy.Action { return cmp.Or(o.Action, o.ShownAs, "apply") }

// Change returns what the request's [Judge] has found. It is nil for a request that only reads.
func (g *Grant) Change() *Change { return g.change }

// Message returns the request's message.
func (g *Grant) Message() any { return g.request.Message }

// Required returns the second factor and the approvals that the request needs.
func (g *Grant) Required() policy.Requirements { return g.required }

// policySet returns the policies that decide about the request.
func (g *Grant) policySet() *policy.Set {
	if g.rehearsal != nil {
		return g.rehearsal.Policies
	}
	return g.pipeline.Policies.Current()
}

// groupsOf returns the groups of an identity, and none if it does not exist. The handler then returns the error.
func (g *Grant) groupsOf(who identity.Principal) []identity.Name {
	if g.rehearsal != nil {
		known, _ := registry.GetTx(g.rehearsal.Tx, who)
		return known.Groups
	}
	known, _ := g.pipeline.Registry.Lookup(who)
	return known.Groups
}

// isStep reports whether the request is a step of a plan that runs.
func (g *Grant) isStep() bool { return g.plan != nil && g.plan.change != nil && g.plan.change.IsPlan }

// hasMet reports whether the steps of a granted request need not meet some requirements.
func (g *Grant) hasMet(required policy.Requirements) bool {
	return g.required.Includes(required) || g.change != nil && g.required.And(g.change.Waives).Includes(required)
}

// checkAsPlanned returns [kv.ErrConflict] if a step loosens or replaces what its plan has not shown.
func (g *Grant) checkAsPlanned() error {
	if g.isStep() && g.change != nil && g.plan.isExceededBy(g.change) {
		return kv.ErrConflict
	}
	return nil
}
