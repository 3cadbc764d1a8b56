// Package vaultdraft translates Vault's policies and AppRoles into files for "warder apply".
//
// A policy becomes a Cedar policy for a group, and an AppRole becomes a workload in the groups of its policies, and an issuer.
// Only the reads and lists of key-value mounts are translated. In Vault, a rule of one policy can override a broader rule of another.
// So a permit has an exception for the group of each such policy, and no combination of groups may do more than a token with those
// policies.
package vaultdraft

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"warder/cli/internal/vaultsource"
	"warder/internal/vaultorigin"
)

// maxGroups is how many groups an identity can have.
const maxGroups = 64

// Drafts is the result of a translation.
type Drafts struct {
	Files     map[string]string `json:"-"` // by their paths in the folder
	Policies  int               `json:"policies"`
	Workloads int               `json:"workloads"`
	AppRoles  int               `json:"appRoles"`
	// AuthMounts are the paths of the AppRoles' mounts, below auth/.
	AuthMounts []string `json:"authMounts"`
	// LeftOut names what Vault permits and the drafts do not, and what Vault demands of a sign-in.
	LeftOut []string `json:"leftOut"`

	workloads []workload
}

const leftOutIntroduction = `# What the drafts leave out

They permit only to read and list key-value secrets in one namespace, and metadata only together with the secret. A list is refused if a rule
refuses its folder with or without the last slash. The drafts do not know the policies of Vault's entities and groups, or of Sentinel.
Vault cannot export secret IDs, so store each one with "warder issuer secret-id add".

`

type drafter struct {
	namespace              string
	mounts                 []string
	reads, metadata, lists []endpoint
	policies               []*policy
	work                   work
}

func (d *drafter) groupOf(p *policy) string { return fmt.Sprintf("Group::%q", d.namespace+"/"+p.group) }

// Make returns the drafts for a namespace of Warder.
func Make(access vaultsource.Access, namespace string) Drafts {
	return MakeWithPrefix(access, namespace, "")
}

// MakeWithPrefix is like [Make], and begins the names of the workloads and issuers with a prefix.
func MakeWithPrefix(access vaultsource.Access, namespace, prefix string) Drafts {
	d, drafts := newDrafter(access, namespace), Drafts{Files: map[string]string{}, AuthMounts: []string{}, LeftOut: []string{}}
	var allTexts strings.Builder
	for _, p := range d.policies {
		if !p.expires.IsZero() {
			drafts.LeftOut = append(drafts.LeftOut, fmt.Sprintf("policy %q: all, because it expires at %s; what it refuses stays refused after that",
				p.name, p.expires.UTC().Format(time.RFC3339)))
			continue
		}
		if text := d.translate(p); text != "" {
			drafts.Files[path.Join(namespace, "policies", p.group+".cedar")] = text
			drafts.Policies++
			allTexts.WriteString(text)
		}
		d.noteLosses(p)
		for _, note := range p.notes {
			drafts.LeftOut = append(drafts.LeftOut, fmt.Sprintf("policy %q: %s", p.name, note))
		}
	}
	names := chooseNames(access.Roles, func(r vaultsource.Role) (string, string) { return r.Mount, prefix + r.Name })
	for i, role := range access.Roles {
		notef := func(format string, args ...any) {
			drafts.LeftOut = append(drafts.LeftOut, role.Mount+"/role/"+role.Name+": "+fmt.Sprintf(format, args...))
		}
		var groups []string
		for _, p := range d.policiesOf(role) {
			if strings.Contains(allTexts.String(), d.groupOf(p)) {
				groups = append(groups, p.group)
			}
		}
		if len(groups) > maxGroups {
			notef("all, because a workload can be in only %d groups", maxGroups)
			continue
		}
		drafts.Files[path.Join(namespace, "workloads", names[i]+".yaml")] = "groups: [" + strings.Join(groups, ", ") + "]\n"
		drafts.Workloads++
		drafts.addAppRole(role, namespace, names[i], notef)
		_, hasIssuer := drafts.Files[issuerFile(namespace, names[i])]
		drafts.workloads = append(drafts.workloads, workload{names[i], role.RoleID, groups, hasIssuer})
	}
	drafts.LeftOut = append(drafts.LeftOut, access.Unread...)
	drafts.Files["LEFT-OUT.md"] = leftOutIntroduction + "    " + strings.Join(drafts.LeftOut, "\n    ") + "\n"
	return drafts
}

func newDrafter(access vaultsource.Access, namespace string) *drafter {
	d := &drafter{namespace: namespace}
	for _, tree := range access.Mounts {
		data, metadata := tree.Mount, tree.Mount
		if tree.Version == 2 {
			data, metadata = data+"/data", metadata+"/metadata"
			d.metadata = append(d.metadata, endpoint{tree.Mount, metadata, "read"})
		}
		d.mounts, d.reads, d.lists = append(d.mounts, tree.Mount), append(d.reads, endpoint{tree.Mount, data, "read"}), append(d.lists, endpoint{tree.Mount, metadata, "list"})
	}
	// With the prefix, a workload joins no existing group such as "admins", and no existing policy is replaced.
	groups := chooseNames(access.Policies, func(p vaultsource.Policy) (string, string) { return "policy", groupPrefix + p.Name })
	ruleCount := 0
	for i, source := range access.Policies {
		p := &policy{name: source.Name, group: groups[i], expires: source.Expires, kept: map[string][]string{}, isNoted: map[string]bool{}}
		rules, err := parseRules(source.Text)
		if err != nil {
			source.Problem = fmt.Sprintf("Warder cannot parse it: %.300s", err)
		} else if ruleCount+len(rules) > maxRules {
			source.Problem = fmt.Sprintf("all policies together have more than %d paths", maxRules)
		}
		if source.Problem != "" {
			rules, p.notes = unknownRules, []string{"all, and all other permits of whoever has it; " + source.Problem}
		}
		ruleCount += len(rules)
		p.rules, p.combined = rules, map[*policy]bool{p: true}
		d.policies = append(d.policies, p)
	}
	for _, role := range access.Roles {
		own := d.policiesOf(role)
		for _, p := range own {
			for _, other := range own {
				p.combined[other] = true
			}
		}
	}
	return d
}

// policiesOf returns those policies of a role that exist.
func (d *drafter) policiesOf(role vaultsource.Role) []*policy {
	return slices.DeleteFunc(slices.Clone(d.policies), func(p *policy) bool {
		return !slices.ContainsFunc(role.Policies, func(name string) bool { return strings.EqualFold(strings.TrimSpace(name), p.name) })
	})
}

// chooseNames returns a name in Warder for each object. Objects that would have the same name all get a hash of their own.
func chooseNames[T any](objects []T, inVault func(T) (place, name string)) (names []string) {
	count := map[string]int{}
	for _, object := range objects {
		for _, name := range vaultorigin.Names(inVault(object)) {
			count[name]++
		}
	}
	for _, object := range objects {
		choices := vaultorigin.Names(inVault(object))
		if count[choices[0]] > 1 {
			choices = choices[len(choices)-1:]
		}
		names = append(names, choices[0])
	}
	return names
}
