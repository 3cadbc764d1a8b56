package kubesecret

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/agent/delivery"
	"warder/cli/agent/delivery/rollout"
	"warder/cli/agent/kubernetes"
)

const (
	// maxDependents is how many Secrets and workloads a report names, over all credentials.
	maxDependents = 200
	// maxReport bounds the bytes of their names and details.
	maxReport = 56 << 10
	// secretKind begins the name of a dependent that is a Secret. Nodes name such a one when no agent updates it any more.
	secretKind = "Secret "
)

// declareUses says for each credential what this round has verified.
func (k *Keeper) declareUses() {
	byCredential := map[string][]*target{}
	for _, t := range k.targets {
		for _, credential := range t.Credentials() {
			byCredential[credential] = append(byCredential[credential], t)
		}
	}
	for credential, targets := range byCredential {
		held, uses := &warderv1.HeldSecret{Name: credential}, map[string]kubernetes.Use{}
		var versions []rollout.Value
		for _, t := range targets {
			if uid := k.config.API.UID(t.Name); uid != "" {
				held.Copies = append(held.Copies, uid)
			}
			if version := t.versionOf(credential); version.Tag != nil {
				versions = append(versions, version)
			}
			held.Pending = held.Pending || t.review == nil
			for name, use := range k.usesOf(t, credential) {
				uses[name] = uses[name].Worse(use)
			}
			if t.problem != "" {
				held.Detail = delivery.Shorten("it cannot verify " + secretKind + t.Name.String())
			}
		}
		if versions == nil { // it is a database user, or was refused from the start
			continue
		}
		oldest := slices.MinFunc(versions, func(a, b rollout.Value) int { return a.StoredAt.Compare(b.StoredAt) })
		hasSeveral := slices.ContainsFunc(versions, func(v rollout.Value) bool { return !rollout.Same(v, oldest) })
		held.Tag, held.Pending = oldest.Tag, held.Pending || hasSeveral
		held.Dependents = dependentsOf(uses, len(byCredential))
		k.source.Store.DeclareUse(held)
	}
}

// versionOf returns the version that the Secret was last seen to have, or else the one that it must get.
func (t *target) versionOf(credential string) rollout.Value {
	if version, exists := t.written.Versions[credential]; exists {
		return version
	}
	return t.order.Versions[credential]
}

// usesOf returns the states of a Secret and its readers, by their names.
func (k *Keeper) usesOf(t *target, credential string) map[string]kubernetes.Use {
	name := secretKind + t.Name.String()
	if t.review == nil {
		return map[string]kubernetes.Use{name: {State: kubernetes.Unknown, Detail: t.problem}}
	}
	uses := t.review.Uses(credential, func(w *kubernetes.Workload) string {
		if !k.config.Restarts {
			return "restart it, because the agent has no --restart"
		}
		return t.refusals[w]
	})
	if _, isTold := t.sent.event.(rollout.Failed); !isTold || t.sent.attempt != t.order.Attempt {
		for name, use := range uses { // the Secret is about to return, and only the comparison can blame the value
			use.State = min(use.State, kubernetes.Old)
			uses[name] = use
		}
	}
	own := t.review.UnseenUse(credential)
	if t.review.IsDown && !t.order.Cleared[credential] {
		own.State, own.Detail = kubernetes.Unknown, "its readers were down before the change, and nothing else has tested the value"
	}
	uses[name] = own
	return uses
}

var dependentStates = map[kubernetes.State]warderv1.ConsumerState{
	kubernetes.Current: warderv1.ConsumerState_CONSUMER_STATE_CURRENT,
	kubernetes.Unknown: warderv1.ConsumerState_CONSUMER_STATE_UNKNOWN,
	kubernetes.Old:     warderv1.ConsumerState_CONSUMER_STATE_OLD,
	kubernetes.Failed:  warderv1.ConsumerState_CONSUMER_STATE_FAILED,
}

// dependentsOf returns the worst uses that fit into one of some shares of a report. The last one also stands for the others.
func dependentsOf(uses map[string]kubernetes.Use, shares int) (dependents []*warderv1.Dependent) {
	maps.DeleteFunc(uses, func(_ string, use kubernetes.Use) bool { return use.State == kubernetes.Unused })
	importance := func(name string) int {
		if strings.HasPrefix(name, secretKind) {
			return 2*int(uses[name].State) + 1
		}
		return 2 * int(uses[name].State)
	}
	names := slices.SortedFunc(maps.Keys(uses), func(a, b string) int {
		return cmp.Or(cmp.Compare(importance(b), importance(a)), strings.Compare(a, b))
	})
	size := 0
	for i, name := range names {
		if i > 0 && (i >= maxDependents/shares || size > maxReport/shares) {
			dependents[i-1].Program += fmt.Sprintf(" and %d more", len(names)-i)
			break
		}
		use := uses[name]
		d := &warderv1.Dependent{
			Program: fmt.Sprintf("%.200s", name), Host: "Kubernetes",
			State: dependentStates[use.State], Version: use.Version, Detail: delivery.Shorten(use.Detail),
		}
		dependents, size = append(dependents, d), size+len(d.Program)+len(d.Detail)
	}
	return dependents
}
