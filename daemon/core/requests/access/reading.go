package access

import (
	"fmt"

	"warder/daemon/core/authorization/policy"
)

// This file keeps dry runs and questions from showing what their caller may not read. Only the stored policies and groups count for that,
// and never those of a rehearsal.

// askToday returns a question about the caller with its stored groups.
func (g *Grant) askToday(action policy.Action, on policy.Resource, facts map[string]any) policy.Request {
	asked := g.caller.PolicyRequest(action, on, facts)
	if g.rehearsal != nil {
		stored, _ := g.pipeline.Registry.Lookup(g.caller.Principal)
		asked.Groups = stored.Groups
	}
	return asked
}

// mayRead reports whether the caller has an action on the request's resource, or on its namespace. Without an action, there is nothing to read.
func (g *Grant) mayRead(action policy.Action) bool {
	if action == "" || g.caller.kind != Registered {
		return true
	}
	var ofTarget map[string]any
	if path, hasPath := g.target.Context[policy.VaultPathAttribute]; hasPath { // a permit can be for the secrets of one path
		ofTarget = map[string]any{policy.VaultPathAttribute: path}
	}
	allows := func(on policy.Resource, facts map[string]any) bool {
		asked := g.askToday(action, on, facts)
		return g.pipeline.Policies.Current().Decide(asked).AllowsWith(asked.SignIn)
	}
	namespace := policy.Resource{Type: policy.Namespace, Namespace: g.target.Resource.Namespace}
	return allows(g.target.Resource, ofTarget) || allows(namespace, nil)
}

// checkRehearsable refuses a step on something that the caller may neither change nor read today. Even the step's problems would reveal it.
func (g *Grant) checkRehearsable() error {
	if g.rehearsal == nil || g.pipeline.deniesAnyChange(g) { // the step's own refusal says more
		return nil
	}
	action := g.operation.Action
	if !deniesEither(g.pipeline.Policies.Current(), g.askToday(action, g.target.Resource, g.target.Context)) || g.mayRead(action.Reader()) {
		return nil
	}
	return fmt.Errorf("%w: only an earlier step of the plan permits this one, and you lack %s; apply the earlier steps first", ErrDenied, action.Reader())
}
