package vaultdraft

import (
	"cmp"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
)

// groupPrefix begins the names of the drafted groups and policies.
const groupPrefix = "vault-"

// workload is a drafted workload. If it has an issuer, that has the same name.
type workload struct {
	name, roleID string
	groups       []string
	hasIssuer    bool
}

// Collisions names the workloads and issuers of the namespace that the drafts would take over. Those from earlier drafts of the same
// AppRoles do not count.
func (d *Drafts) Collisions(workloads []*warderv1.Identity, issuers []*warderv1.Issuer) (names []string) {
	for _, drafted := range d.workloads {
		at := slices.IndexFunc(issuers, func(i *warderv1.Issuer) bool { return i.GetName() == drafted.name })
		if at >= 0 && drafted.logsInAt(issuers[at]) {
			continue
		}
		if at >= 0 && drafted.hasIssuer {
			names = append(names, "the issuer "+drafted.name)
		}
		if slices.ContainsFunc(workloads, drafted.takesOver) {
			names = append(names, "the workload "+drafted.name)
		}
	}
	return names
}

// logsInAt reports whether a stored issuer is that of the workload's AppRole.
func (w workload) logsInAt(stored *warderv1.Issuer) bool {
	settings := stored.GetSettings()
	hasRoleID := cmp.Or(settings.GetRoleId(), stored.GetName()) == w.roleID
	return settings.GetPreset() == "approle" && hasRoleID && settings.GetIdentity().GetName() == w.name
}

// takesOver reports whether the draft would change a stored workload that no earlier draft has made.
func (w workload) takesOver(stored *warderv1.Identity) bool {
	if stored.GetPrincipal().GetName() != w.name {
		return false
	}
	if len(stored.GetGroups()) == 0 {
		return w.hasIssuer || len(w.groups) > 0
	}
	return slices.ContainsFunc(stored.GetGroups(), func(group string) bool { return !strings.HasPrefix(group, groupPrefix) })
}
