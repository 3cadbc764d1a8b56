package vaultdraft

import (
	"fmt"
	"slices"
	"strings"

	"warder/cli/internal/vaultsource"
	"warder/internal/lazy"
)

// Cedar cannot build a path from attributes. So a policy with templates gets a copy for each set of values that they have for a workload.
// See sdk/helper/identitytpl/templating.go of Vault.

// alias has what is the same in all logins of a workload at Vault. An empty text is unknown.
type alias struct {
	accessor, name string
	metadata       map[string]string
}

var template = lazy.Regexp(`\{\{[^{}]*\}\}`)

// valueOf returns what a template such as {{identity.entity.name}} becomes for an alias, or "" if that is unknown.
func (d *drafter) valueOf(text string, a alias) string {
	name, isOfEntity := strings.CutPrefix(strings.TrimSpace(strings.Trim(text, "{}")), "identity.entity.")
	if !isOfEntity {
		return ""
	}
	if name == "aliases."+a.accessor+".name" {
		return a.name
	}
	if key, found := strings.CutPrefix(name, "aliases."+a.accessor+".metadata."); found {
		return a.metadata[key]
	}
	entity := d.access.Entities[vaultsource.Alias{Accessor: a.accessor, Name: a.name}]
	if key, found := strings.CutPrefix(name, "metadata."); found {
		return entity.Metadata[key]
	}
	return map[string]string{"id": entity.ID, "name": entity.Name}[name]
}

// fillPath returns a rule's path with the values of its templates. values is nil unless all are known.
func (d *drafter) fillPath(path string, a alias) (filled string, values []string) {
	filled = template().ReplaceAllStringFunc(path, func(text string) string {
		values = append(values, d.valueOf(text, a))
		return values[len(values)-1]
	})
	// Vault's releases differ in what they make of a wildcard in a value.
	isUnusable := func(value string) bool { return value == "" || strings.ContainsAny(value, "*+{") }
	if slices.ContainsFunc(values, isUnusable) || strings.Contains(filled, "{{") || len(filled) > maxPath {
		return path, nil
	}
	return filled, values
}

// fillTemplates returns the policy that counts for an alias: p itself, or a copy with the templates that it can fill.
func (d *drafter) fillTemplates(p *policy, a alias) *policy {
	filled := newPolicy(p.name)
	filled.expires, filled.isOfRole = p.expires, true
	var allValues []string
	for _, r := range p.rules {
		if r.isTemplate && !r.isBuiltIn() {
			path, values := d.fillPath(r.path, a)
			if values != nil {
				r.setPath(path)
				filled.filling += fmt.Sprintf(" %q", path)
				allValues = append(allValues, values...)
			}
		}
		filled.rules = append(filled.rules, r)
	}
	if allValues == nil {
		return p
	}
	isSame := func(other *policy) bool { return other.name == p.name && other.filling == filled.filling }
	if at := slices.IndexFunc(d.policies, isSame); at >= 0 {
		return d.policies[at]
	}
	for _, value := range allValues {
		if !strings.Contains(filled.suffix+"-", "-"+value+"-") {
			filled.suffix += "-" + value
		}
	}
	filled.rules = mergeRules(filled.rules)
	d.policies = append(d.policies, filled)
	return filled
}
