package authorization

import (
	"context"
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/effect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/review"
	"warder/internal/slicesx"
)

// This file finds the running programs that a change would stop. Unlike a [policy.LossFinder], it evaluates the policies, and names only
// what is sure: commands refuse such a change, and after false alarms people would accept every one.

// HeldSecretsFunc returns the secrets that the running programs of each workload hold.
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
				byHolder[held.Holder] = slicesx.AppendNew(byHolder[held.Holder], held)
			}
		}
		return byHolder
	}
}

// findStopped returns the secrets that a step takes from a workload's running programs as a side effect. It describes each like
// "shop/db from shop/web".
func (w *lossWatch) findStopped(who identity.Principal, before, after policy.Standing) (taken []string) {
	for _, held := range w.held()[who] {
		isTakenAt := func(age time.Duration) bool { return w.isSideEffect(held, age, before, after) }
		if !isTakenAt(0) && !isTakenAt(held.SignIn.MaxAge) { // the program needs the secret throughout its session
			continue
		}
		if w.caller.Sees(who.Namespace) {
			taken = append(taken, fmt.Sprintf("%s from %s/%s", nameOfHeld(held.Secret), who.Namespace, who.Name))
		} else {
			taken = append(taken, "a secret from workloads of other namespaces")
		}
	}
	return taken
}

// isSideEffect reports whether a step takes a secret from a sign-in of some age, and no forbid shows that this is its purpose.
func (w *lossWatch) isSideEffect(held feature.HeldSecret, age time.Duration, before, after policy.Standing) bool {
	if w.accessTo(held, age, after) == review.Possible || w.accessTo(held, age, before) != review.Possible {
		return false
	}
	// The workload keeps its groups for this question, because it can leave the exception of a forbid by a typo too.
	after.Workload.Groups = slicesx.AppendNew(slices.Clone(before.Workload.Groups), after.Workload.Groups...)
	return w.accessTo(held, age, after) != review.Forbidden
}

func (w *lossWatch) accessTo(held feature.HeldSecret, age time.Duration, s policy.Standing) review.ProgramAccess {
	if s.Policies == nil {
		return review.Unpermitted
	}
	node := review.Node{Policies: s.Policies, Identities: w.identities}
	workload := registry.Identity{Principal: s.Workload.Principal, Groups: s.Workload.Groups, State: registry.Enabled}
	return node.AccessOfProgram(workload, held.SignIn, age, held.Action, held.Secret)
}

// nameOfHeld returns the name by which a program asks for a secret.
func nameOfHeld(secret policy.Resource) string {
	if secret.Type == policy.DatabaseRole {
		return fmt.Sprintf("database/%s/%s", secret.Namespace, secret.Name)
	}
	return fmt.Sprintf("%s/%s", secret.Namespace, secret.Name)
}

// onlyLeavesGroups reports whether a workload gets no new group.
func onlyLeavesGroups(before, after registry.Identity) bool {
	return !slices.ContainsFunc(after.Groups, func(group identity.Name) bool { return !slices.Contains(before.Groups, group) })
}

func addStopped(change *access.Change, taken []string) {
	if len(taken) > 0 {
		change.AddQuoting(policy.IdentityRead,
			effect.Interrupts("stops programs that run now, because it takes %s", nameSome(taken)).StopPrograms())
	}
}
