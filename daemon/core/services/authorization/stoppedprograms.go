package authorization

import (
	"context"
	"slices"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
)

// This file finds the running programs that a change of policies or identities would stop. Unlike a [policy.LossFinder], it decides
// their real requests: commands refuse such a change, and after false alarms people would accept every one.

// HeldSecretsFunc returns the secrets that the running programs of each workload and device hold, or that it serves as an endpoint.
type HeldSecretsFunc func(context.Context) map[identity.Principal][]feature.HeldSecret

func heldSecretsOf(features func() []feature.Parts) HeldSecretsFunc {
	return func(ctx context.Context) map[identity.Principal][]feature.HeldSecret {
		byHolder := map[identity.Principal][]feature.HeldSecret{}
		for _, parts := range features() {
			if parts.HeldSecrets == nil {
				continue
			}
			all, _ := parts.HeldSecrets(ctx) // a damaged record must not keep operators from changing policies
			for _, held := range all {
				if held.Holder.Kind != identity.Operator { // a leaver must not delay the end of her access by running a program
					byHolder[held.Holder] = append(byHolder[held.Holder], held)
				}
				if held.Endpoint != (identity.Principal{}) {
					byHolder[held.Endpoint] = append(byHolder[held.Endpoint], held)
				}
			}
		}
		return byHolder
	}
}

// holder is an identity with the policies that decide about it at one moment.
type holder struct {
	registry.Identity
	policies *policy.Set
}

// findStopped describes the secrets that a step takes from an identity's running programs as a side effect.
func (w *lossWatch) findStopped(before, after holder) (taken []string) {
	for _, held := range w.held()[before.Principal] {
		isTaken := func(request access.ProgramRequest) bool {
			return isSideEffect(request, before.policies, after) || isSideEffect(request, w.lasting(before).policies, w.lasting(after))
		}
		if held.Holder == before.Principal && slices.ContainsFunc(held.Request(before.Identity).Ages(), isTaken) {
			taken = append(taken, held.Loss(w.caller, ""))
		}
	}
	return taken
}

// lasting returns a holder without the permits that end by themselves. Such a permit would only put off a program's loss.
func (w *lossWatch) lasting(h holder) holder {
	if w.permanent[h.policies] == nil {
		w.permanent[h.policies] = h.policies.Permanent()
	}
	return holder{h.Identity, w.permanent[h.policies]}
}

// findCutOff describes the secrets that programs lose if some of an identity's sign-ins end. An endpoint takes its clients with it.
func (w *lossWatch) findCutOff(who registry.Identity, isEnded func(identity.SignInSource) bool) (taken []string) {
	if isEnded == nil || who.State != registry.Enabled {
		return nil
	}
	isAllowed := func(request access.ProgramRequest) bool { return request.IsAllowedBy(w.now) }
	for _, held := range w.held()[who.Principal] {
		if !slices.ContainsFunc(held.SignInsOf(who.Principal), isEnded) {
			continue
		}
		reader, _ := w.identities.Lookup(held.Holder) // a missing identity is allowed nothing
		if slices.ContainsFunc(held.Request(w.current(reader)).Ages(), isAllowed) {
			taken = append(taken, held.Loss(w.caller, ""))
		}
	}
	return taken
}

// isSideEffect reports whether a step denies a request that was allowed, and no forbid shows that this is its purpose.
// Only a change of policies can show that: whoever adds a group may not know of the forbids for it.
func isSideEffect(request access.ProgramRequest, before *policy.Set, after holder) bool {
	next := request
	next.Identity = after.Identity
	if next.IsAllowedBy(after.policies) || !request.IsAllowedBy(before) {
		return false
	}
	return after.policies == before || !next.IsSingledOutBy(after.policies)
}

// surprisesBot reports whether a bot's loss needs --stop-programs; a plan has --accept-risks for it. Nobody knows the request of a
// bot's next exit, so each possible loss counts, unless the bot has no key to use.
func (w *lossWatch) surprisesBot(who identity.Principal, loss policy.Loss) bool {
	if !w.isSingle || loss.IsSingledOut {
		return false
	}
	namespace := who.Namespace
	if loss.IsPermittedBySystem || namespace == policy.SystemNamespace() {
		namespace = identity.Name{} // its key can be in any
	}
	if _, isKnown := w.trades[namespace]; !isKnown {
		reviewer, err := w.reviewer()
		w.trades[namespace] = err != nil || reviewer.Trades(namespace)
	}
	return w.trades[namespace]
}

// onlyLeavesGroups reports whether a workload gets no new group.
func onlyLeavesGroups(before, after registry.Identity) bool {
	return !slices.ContainsFunc(after.Groups, func(group identity.Name) bool { return !slices.Contains(before.Groups, group) })
}

func addStopped(change *access.Change, taken []string) {
	if len(taken) > 0 {
		change.AddQuoting(policy.IdentityRead, feature.StopsPrograms(taken))
	}
}
