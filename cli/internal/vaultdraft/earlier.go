package vaultdraft

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultsource"
	"warder/internal/lazy"
	"warder/internal/slicesx"
	"warder/internal/vaultorigin"
)

// This file compares the drafts with what the namespace has, which may come from earlier drafts.

// groupPrefix begins the names of the drafted groups and policies.
const groupPrefix = "vault-"

// IsDrafted reports whether an enabled workload looks as if earlier drafts have made it.
func IsDrafted(stored *warderv1.Identity) bool {
	return hasDraftedGroups(stored) && stored.GetState() != warderv1.IdentityState_IDENTITY_STATE_DISABLED
}

func hasDraftedGroups(stored *warderv1.Identity) bool {
	return areAll(stored.GetGroups(), func(group string) bool { return strings.HasPrefix(group, groupPrefix) })
}

func (t Target) issuer(name string) *warderv1.Issuer {
	return slicesx.First(t.Issuers, func(stored *warderv1.Issuer) bool { return stored.GetName() == name })
}

func (t Target) workload(name string) *warderv1.Identity {
	return slicesx.First(t.Workloads, func(stored *warderv1.Identity) bool { return stored.GetPrincipal().GetName() == name })
}

func (r *role) hasRoleIDOf(stored *warderv1.Issuer) bool {
	settings := stored.GetSettings()
	return settings.GetPreset() == vaultsource.AppRole && cmp.Or(settings.GetRoleId(), stored.GetName()) == r.RoleID
}

func (d *drafter) compareWithNamespace() {
	for _, r := range d.roles {
		d.findCollisions(r)
	}
	if d.access.LacksRoles {
		return
	}
	for _, stored := range d.target.Workloads {
		name := stored.GetPrincipal().GetName()
		if IsDrafted(stored) && !d.hasFile("workloads", name+".yaml") {
			d.Outdated = append(d.Outdated, describeOutdated(d.access, d.target, name, "the drafts no longer have it"))
		}
	}
	for _, r := range d.roles {
		if r.settings == nil && d.isEarlierIssuer(r) {
			const text = "the issuer %s/%s: the drafts no longer have its login; to end that, run: warder issuer remove %[1]s/%[2]s"
			d.Outdated = append(d.Outdated, fmt.Sprintf(text, d.namespace, r.issuer))
		}
	}
	for _, stored := range d.target.Policies {
		if strings.HasPrefix(stored.GetName(), groupPrefix) && !d.hasFile("policies", stored.GetName()+".cedar") {
			const text = "the policy %s/%s: the drafts no longer have it; if earlier drafts made it, run: warder policy delete %[1]s/%[2]s"
			d.Outdated = append(d.Outdated, fmt.Sprintf(text, d.namespace, stored.GetName()))
		}
	}
}

func (d *drafter) hasFile(kind, name string) bool {
	return d.Files[path.Join(d.namespace, kind, name)] != ""
}

// isEarlierIssuer reports whether the stored issuer with a role's name comes from earlier drafts of that role.
func (d *drafter) isEarlierIssuer(r *role) bool {
	stored, first := d.target.issuer(r.issuer), r.workloads[0]
	settings := stored.GetSettings()
	if r.isAppRole() {
		return r.hasRoleIDOf(stored) && settings.GetIdentity().GetName() == first.name
	}
	url := cmp.Or(r.Method.Issuer, r.Method.BoundIssuer, r.Method.DiscoveryURL)
	if stored == nil || settings.GetUrl() != url {
		return false
	}
	// The role may have got or lost service accounts since, and with them other workloads.
	return slices.ContainsFunc(d.target.Workloads, func(w *warderv1.Identity) bool {
		name := w.GetPrincipal().GetName()
		if name == first.name && len(w.GetGroups())+len(first.groups) == 0 {
			return true
		}
		return strings.HasPrefix(name, hashSuffix().ReplaceAllString(r.issuer, "")) && hasDraftedGroups(w)
	})
}

// findCollisions notes what a role's drafts would take over, unless earlier drafts have made that.
func (d *drafter) findCollisions(r *role) {
	isEarlier := d.isEarlierIssuer(r)
	if r.settings != nil && !isEarlier && d.target.issuer(r.issuer) != nil {
		d.Collisions = append(d.Collisions, "the issuer "+r.issuer)
	}
	if isEarlier && r.isAppRole() { // the role ID shows that the workload is this role's, whatever groups it has got since
		return
	}
	for _, w := range r.workloads {
		stored := d.target.workload(w.name)
		if stored == nil || !w.isDrafted || hasDraftedGroups(stored) {
			continue
		}
		getsNewLogin := r.settings != nil && !isEarlier
		if len(stored.GetGroups())+len(w.groups) > 0 || getsNewLogin {
			d.Collisions = append(d.Collisions, "the workload "+w.name)
		}
	}
}

// FindOutdated returns [Drafts.Outdated] for an import without drafts. That import does not know the prefix of earlier drafts, so it
// accepts any.
func FindOutdated(access vaultsource.Access, target Target) (outdated []string) {
	if access.LacksRoles {
		return nil
	}
	for _, stored := range target.Workloads {
		name := stored.GetPrincipal().GetName()
		isNamedAfter := func(source vaultsource.Role) bool {
			issuer := target.issuer(name)
			if issuer.GetSettings().GetPreset() == vaultsource.AppRole && !(&role{Role: source}).hasRoleIDOf(issuer) {
				return false
			}
			return slices.ContainsFunc(workloadsOf(source), func(w *workload) bool {
				return strings.HasSuffix(hashSuffix().ReplaceAllString(name, ""), vaultorigin.NamePrefix(source.Name+w.suffix))
			})
		}
		if IsDrafted(stored) && !slices.ContainsFunc(access.Roles, isNamedAfter) {
			outdated = append(outdated, describeOutdated(access, target, name, "Vault no longer shows its role"))
		}
	}
	return outdated
}

var hashSuffix = lazy.Regexp(`-?[0-9a-f]{8}$`)

func describeOutdated(access vaultsource.Access, target Target, name, cause string) string {
	for _, source := range access.Roles {
		r := &role{Role: source}
		if r.hasRoleIDOf(target.issuer(name)) && !strings.HasSuffix(name, vaultorigin.NamePrefix(r.Name)) {
			cause = "its role_id is now that of " + r.String()
		}
	}
	return fmt.Sprintf("the workload %s/%s: %s; to end its access, run: warder identity disable workload:%[1]s/%[2]s",
		target.Namespace, name, cause)
}
