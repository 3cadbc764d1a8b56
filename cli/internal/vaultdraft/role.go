package vaultdraft

import (
	"fmt"
	"slices"
	"strings"

	"warder/cli/internal/vaultsource"
	"warder/internal/slicesx"
)

// maxGroups is how many groups an identity can have.
const maxGroups = 64

// role is one of Vault's roles while it is translated.
type role struct {
	vaultsource.Role
	issuer    string // its name in Warder
	workloads []*workload
	// settings is the issuer's file, if the role has a login.
	settings *issuerSettings
}

func (r *role) String() string { return r.Mount + "/role/" + r.Name }

func (r *role) isAppRole() bool {
	return r.Method.Kind != vaultsource.Kubernetes && r.Method.Kind != vaultsource.JWT
}

// workload is a drafted workload. A role has one, unless it names several service accounts.
type workload struct {
	name     string
	suffix   string // tells it from the other workloads of its role
	subject  string // of its link, or empty if the issuer is for this workload alone
	alias    alias
	policies []*policy
	groups   []string
	// isDrafted means that the workload has a file.
	isDrafted bool
}

// workloads yields those of all roles.
func (d *drafter) workloads(yield func(*workload) bool) {
	for _, r := range d.roles {
		for _, w := range r.workloads {
			if !yield(w) {
				return
			}
		}
	}
}

// findRoles gives each role its workloads, and these their policies. It replaces a policy with templates by its filled copies.
func (d *drafter) findRoles() {
	originals := slices.Clone(d.policies)
	for _, source := range d.access.Roles {
		r := &role{Role: source}
		if r.RoleType == "oidc" {
			d.leaveOutf("%s: all, because it is for people; add your provider with warder issuer add --preset oidc", r)
			continue
		}
		r.workloads = workloadsOf(source)
		for _, p := range originals {
			if !slices.ContainsFunc(r.Policies, func(name string) bool { return strings.EqualFold(strings.TrimSpace(name), p.name) }) {
				continue
			}
			p.isOfRole = true
			for _, w := range r.workloads {
				w.policies = append(w.policies, d.fillTemplates(p, w.alias))
			}
		}
		d.roles = append(d.roles, r)
	}
}

func workloadsOf(source vaultsource.Role) []*workload {
	switch source.Method.Kind {
	case vaultsource.Kubernetes:
		return workloadsOfPods(source)
	case vaultsource.JWT:
		return []*workload{{alias: aliasOfJWT(source)}}
	}
	return []*workload{{alias: alias{source.Method.Accessor, source.RoleID, map[string]string{"role_name": source.Name}}}}
}

// nameRoles names the issuers and the workloads. A role's only workload has the name of its issuer.
func (d *drafter) nameRoles() {
	type named struct {
		place, inVault string
		name           *string
	}
	var all []named
	for _, r := range d.roles {
		stem := d.target.Prefix + r.Name
		isNamesake := func(other *role) bool { return other.Mount != r.Mount && other.Name == r.Name }
		if !r.isAppRole() && slices.ContainsFunc(d.roles, isNamesake) {
			stem = d.target.Prefix + strings.TrimPrefix(r.Mount, "auth/") + "-" + r.Name // an AppRole keeps its name, and so its secret IDs
		}
		all = append(all, named{r.Mount, stem, &r.issuer})
		for _, w := range r.workloads {
			if w.suffix != "" {
				all = append(all, named{r.Mount + w.subject, stem + w.suffix, &w.name})
			}
		}
	}
	for i, name := range chooseNames(all, func(n named) (string, string) { return n.place, n.inVault }) {
		*all[i].name = name
	}
	for _, r := range d.roles {
		if len(r.workloads) == 1 {
			r.workloads[0].name = r.issuer
		}
	}
}

// addRole drafts a role's workloads and its issuer. A workload joins only the groups that the policies' texts name.
func (d *drafter) addRole(r *role, allTexts string) {
	for _, w := range r.workloads {
		for _, p := range w.policies {
			if strings.Contains(allTexts, d.groupOf(p)) {
				w.groups = append(w.groups, p.group)
			}
		}
		if len(w.groups) > maxGroups {
			d.leaveOutf("%s: all, because a workload can be in only %d groups", r, maxGroups)
			return
		}
	}
	d.addIssuer(r)
	for _, w := range r.workloads {
		text := "groups: [" + strings.Join(w.groups, ", ") + "]\n"
		if r.settings != nil && w.subject != "" {
			text += fmt.Sprintf("links:\n  %q: {account: %q, audiences: %s}\n", r.issuer, w.subject, quoteList(r.settings.audiences))
		}
		d.addFile("workloads", w.name+".yaml", text)
		d.Workloads++
		w.isDrafted = true
	}
}

// addLoginFlags adds the flags with which the endpoint finds a role's issuer.
func (d *drafter) addLoginFlags(r *role) {
	mount := strings.TrimPrefix(r.Mount, "auth/")
	if !slices.Contains(d.AuthMounts, mount) {
		d.Flags = append(d.Flags, "--vault-auth", mount+"="+d.namespace)
	}
	d.AuthMounts = slicesx.AppendNew(d.AuthMounts, mount)
	if r.issuer != r.Name {
		d.Flags = append(d.Flags, "--vault-role", mount+"/"+r.Name+"="+r.issuer)
	}
	if strings.EqualFold(r.Name, r.Method.DefaultRole) {
		d.Flags = append(d.Flags, "--vault-default-role", mount+"="+r.issuer)
	}
}
