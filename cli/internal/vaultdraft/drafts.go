// Package vaultdraft translates Vault's policies and roles into files for "warder apply".
//
// A policy becomes a Cedar policy for a group. A role becomes an issuer, and a workload in the groups of its policies.
// In Vault, a rule of one policy can override a broader rule of another. So a permit has an exception for the group of each such policy,
// and no combination of groups may do more than a token with those policies.
package vaultdraft

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/vaultsource"
	"warder/internal/vaultorigin"
)

// Target describes the namespace for which the drafts are.
type Target struct {
	Namespace string
	// Prefix begins the names of the workloads and issuers.
	Prefix string
	// Places are the folders and secrets of Vault that the namespace has, with their mounts. A folder ends with a slash. Nil means all.
	Places []string
	// Team has the places of an import of one folder. A role that uses none of them is somebody else's. It is nil for a whole mount.
	Team []string
	// GetsKeys means that the namespace gets [Drafts.KeysToCopy] and [Drafts.CAsToSign] before the drafts are applied.
	GetsKeys bool

	// The namespace has these already.
	Workloads []*warderv1.Identity
	Issuers   []*warderv1.Issuer
	Policies  []*warderv1.Policy
	Keys      []*warderv1.Key
	Databases *warderv1.ListDatabasesResponse
	CAs       *warderv1.ListDeviceCAsResponse
}

// Drafts is the result of a translation.
type Drafts struct {
	Files     map[string]string `json:"-"` // by their paths in the folder
	Policies  int               `json:"policies"`
	Workloads int               `json:"workloads"`
	AppRoles  int               `json:"appRoles"`
	JWTRoles  int               `json:"jwtRoles"` // with those for Kubernetes
	// AuthMounts are the paths of the drafted roles' mounts, below auth/.
	AuthMounts []string `json:"authMounts"`
	// LeftOut names what Vault permits and the drafts do not, and what Vault demands of a sign-in.
	LeftOut []string `json:"leftOut"`
	// Outdated names what earlier drafts have created and these lack, each with the command that ends it.
	Outdated []string `json:"-"`
	// Flags are those of "warder agent vault" for the logins and the engines other than KV.
	Flags []string `json:"-"`
	// Collisions names the workloads and issuers of the namespace that the drafts would take over.
	Collisions []string `json:"-"`
	// KeysToCopy and CAsToSign are empty without [Target.GetsKeys].
	KeysToCopy []Key `json:"-"`
	CAsToSign  []CA  `json:"-"`
}

// Key is a transit key that the drafts use.
type Key struct {
	Name     string
	InVault  vaultsource.Key
	IsStored bool // by an earlier import, so it may lack the latest versions
	// Algorithm is Warder's name for that of a signing key. It is empty for a key that encrypts.
	Algorithm string
}

// CA is a CA that the drafts use in place of a mount's, and that has no certificate yet.
type CA struct {
	Name, Mount string
	Request     string // in PEM; empty unless the namespace has the CA
}

const leftOutIntroduction = `# What the drafts leave out

- The drafts do not know the policies of Vault's entities and groups, or of Sentinel, or that an entity is disabled.
- A secret's metadata can be read only together with the secret.
- No draft destroys a value: an operator can restore what a client destroys. Undeleting also needs the permit to update.
- A list is refused if a rule refuses its folder with or without the last slash.
- Warder does not ask Kubernetes about a token, so the token of a deleted pod logs in until it expires.
- A role for Kubernetes without an audience accepts only the API server's, whereas Vault accepts any.
- A service account's token from a Secret never expires, and cannot log in. Such a pod needs its default token.
- A signing key has one hash and one padding, whereas each request to Vault chooses them.
- A JWT may last at most 48 hours. Its claims are compared as text.
- A profile signs each key that is strong enough, whatever type and size its role names. Its certificates lack the URLs of config/urls.
- A workload may always look up, renew and revoke its own leases, and list the mounts.
- Vault cannot export secret IDs, so store each one with "warder issuer secret-id add".

Warder does not tell these apart, so a draft gives them together:

- Updating a secret, patching it, and changing its metadata.
- Encrypting, and making data keys. Signing or verifying, and reading the public key.
- Issuing a certificate, and signing a request for one.

`

// drafter is one translation.
type drafter struct {
	Drafts
	target    Target
	namespace string
	access    vaultsource.Access
	kv        kvEndpoints
	objects   []*object
	policies  []*policy
	roles     []*role
	work      work
}

func (d *drafter) leaveOutf(format string, args ...any) {
	d.LeftOut = append(d.LeftOut, fmt.Sprintf(format, args...))
}

func (d *drafter) addFile(kind, name, text string) {
	d.Files[path.Join(d.namespace, kind, name)] = text
}

// Make returns the drafts for a namespace of Warder.
func Make(access vaultsource.Access, target Target) Drafts {
	d := &drafter{target: target, namespace: target.Namespace, access: access, kv: newKVEndpoints(access.Mounts)}
	d.Drafts = Drafts{Files: map[string]string{}, AuthMounts: []string{}, LeftOut: []string{}}
	d.findObjects()
	d.parsePolicies()
	d.findRoles()
	d.leaveOutOtherTeams()
	d.nameGroups()
	d.nameRoles()

	var allTexts strings.Builder
	for _, p := range d.policies {
		allTexts.WriteString(d.addPolicy(p))
	}
	for _, r := range d.roles {
		d.addRole(r, allTexts.String())
	}
	d.addObjects()
	d.compareWithNamespace()
	d.LeftOut = append(d.LeftOut, access.Unread...)
	d.Files["LEFT-OUT.md"] = leftOutIntroduction + "Also left out:\n\n    " + strings.Join(d.LeftOut, "\n    ") + "\n"
	return d.Drafts
}

func (d *drafter) parsePolicies() {
	ruleCount := 0
	for _, source := range d.access.Policies {
		p := newPolicy(source.Name)
		p.expires = source.Expires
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
		p.rules = rules
		d.policies = append(d.policies, p)
	}
}

// nameGroups gives each policy its name in Warder, and notes which policies a workload has together.
func (d *drafter) nameGroups() {
	// With the prefix, a workload joins no existing group such as "admins", and no existing policy is replaced.
	groups := chooseNames(d.policies, func(p *policy) (string, string) {
		return "policy" + p.filling, groupPrefix + p.name + p.suffix
	})
	for i, p := range d.policies {
		p.group = groups[i]
	}
	for w := range d.workloads {
		for _, p := range w.policies {
			for _, other := range w.policies {
				p.combined[other] = true
			}
		}
	}
}

// addPolicy returns the text that it has drafted, or "".
func (d *drafter) addPolicy(p *policy) string {
	if !p.expires.IsZero() {
		d.leaveOutf("policy %s: all, because it expires at %s; what it refuses stays refused after that",
			p, p.expires.UTC().Format(time.RFC3339))
		return ""
	}
	text := d.translate(p)
	if text != "" {
		d.addFile("policies", p.group+".cedar", text)
		d.Policies++
	}
	d.noteLosses(p)
	for _, note := range p.notes {
		d.leaveOutf("policy %s: %s", p, note)
	}
	return text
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

// quoteList returns a list in YAML.
func quoteList(texts []string) string {
	quoted := slices.Clone(texts)
	for i, text := range quoted {
		quoted[i] = fmt.Sprintf("%q", text)
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}
