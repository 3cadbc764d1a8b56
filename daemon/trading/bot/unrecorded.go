package bot

import (
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/internal/remedy"
)

// Group is the group of all bots. Policies can name it.
var Group = identity.MustName(remedy.BotGroup)

// unrecorded reads the bots that have no [Record]: those that release 0.9.0 or its command line has stored, and those that a folder has
// brought to a new cluster. Such a bot is a workload whose policy bot-NAME lets it use a credential, or else a workload in [Group].
type unrecorded struct {
	policies *policy.Set
	// hasPolicy has NAME for each policy bot-NAME of any namespace. Each status asks about every identity, so the others must cost little.
	hasPolicy map[string]bool
}

func newUnrecorded(policies *policy.Set) unrecorded {
	u := unrecorded{policies: policies, hasPolicy: map[string]bool{}}
	for _, name := range policies.Names() {
		if workload, isBots := strings.CutPrefix(name.String(), remedy.BotPolicyPrefix); isBots {
			u.hasPolicy[workload] = true
		}
	}
	return u
}

func (u unrecorded) find(who *registry.Identity) (Added, bool) {
	p := who.Principal
	if p.Kind != identity.Workload {
		return Added{}, false
	}
	if u.hasPolicy[p.Name.String()] {
		if used, ok := u.policies.CredentialGrantedBy(policyName(p), p); ok {
			return Added{Record{Principal: p, Credential: used.Name, SharesCredential: used.Name != p.Name}, policyName(p)}, true
		}
	}
	return Added{Principal: p, Credential: p.Name}, slices.Contains(who.Groups, Group)
}
