package bot

import (
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/secrets/credential"
	"warder/internal/remedy"
)

// Added is a bot that "warder bot add" has created, or has begun to create. A bot has no record of its own: it is a workload whose policy
// bot-NAME lets it use a credential. Before that policy is stored, only the workload's group shows that it is a bot.
type Added struct {
	Principal identity.Principal
	// Credential has the bot's name if there is no policy.
	Credential credential.Handle
	// Policy is zero if there is none.
	Policy identity.Name
}

var group = identity.MustName(remedy.BotGroup)

// Candidates returns a test that is much faster than [Find]. It is false only for an identity that is no bot.
func Candidates(policies *policy.Set) func(name identity.Name, groups []identity.Name) bool {
	hasPolicy := map[string]bool{}
	for _, name := range policies.Names() {
		if workload, isBots := strings.CutPrefix(name.String(), remedy.BotPolicyPrefix); isBots {
			hasPolicy[workload] = true
		}
	}
	return func(name identity.Name, groups []identity.Name) bool {
		return hasPolicy[name.String()] || slices.Contains(groups, group)
	}
}

// Find returns the bot that an identity is. It reports false for any other identity, and for a removed bot.
func Find(who *registry.Identity, policies *policy.Set) (Added, bool) {
	p := who.Principal
	if p.Kind != identity.Workload {
		return Added{}, false
	}
	name, _ := identity.ParseName(remedy.BotPolicyPrefix + p.Name.String()) // no policy has a name that is too long
	if used, ok := policies.CredentialGrantedBy(name, p); ok {
		return Added{Principal: p, Credential: credential.Handle{Namespace: used.Namespace, Name: used.Name}, Policy: name}, true
	}
	isBegun := slices.Contains(who.Groups, group) && who.State == registry.Enabled
	return Added{Principal: p, Credential: credential.Handle{Namespace: p.Namespace, Name: p.Name}}, isBegun
}

// List returns the bots of a namespace, sorted by name.
func List(identities *registry.Registry, policies *policy.Set, namespace identity.Name) (bots []Added) {
	for _, who := range identities.List(namespace, identity.Workload) {
		if b, isBot := Find(&who, policies); isBot {
			bots = append(bots, b)
		}
	}
	return bots
}
