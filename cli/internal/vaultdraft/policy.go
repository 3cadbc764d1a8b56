package vaultdraft

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"warder/internal/policynote"
)

const (
	// maxCondition is the size of one condition in bytes. It keeps a statement within the nodes' limit on terms.
	maxCondition = 11 << 10
	// maxDraft is the size of a policy in bytes. It leaves room for the statements' scopes within the nodes' limit.
	maxDraft = 60 << 10
	// maxSpareExceptions is how many exceptions a condition has for policies that no role combines with its own.
	maxSpareExceptions = 20
)

// policy is one of Vault's policies while it is translated.
type policy struct {
	name  string // in Vault
	group string // in Warder, where the policy has this name too
	// filling has the paths that templates have become in this copy of a policy, and suffix their values. See template.go.
	filling, suffix string
	isOfRole        bool // a role has it
	rules           []rule
	combined        map[*policy]bool    // the policies that a workload has together with this one, and itself
	statements      string              // that are drafted so far
	kept            map[string][]string // a rule's path -> the capabilities that the draft has
	notes           []string
	isNoted         map[string]bool
	expires         time.Time // zero for never
}

func newPolicy(name string) *policy {
	p := &policy{name: name, kept: map[string][]string{}, isNoted: map[string]bool{}}
	p.combined = map[*policy]bool{p: true}
	return p
}

func (p *policy) String() string {
	if p.suffix == "" {
		return fmt.Sprintf("%q", p.name)
	}
	return fmt.Sprintf("%q for %q", p.name, p.suffix[1:])
}

func (d *drafter) groupOf(p *policy) string { return fmt.Sprintf("Group::%q", d.namespace+"/"+p.group) }

func (p *policy) notef(r rule, format string, args ...any) {
	if note := fmt.Sprintf("path %q: ", r.path) + fmt.Sprintf(format, args...); !p.isNoted[note] {
		p.notes, p.isNoted[note] = append(p.notes, note), true
	}
}

// clause is what one rule permits at one endpoint.
type clause struct {
	rule       rule
	capability string
	condition  string
	exceptions []exception
}

type exception struct {
	from      *policy
	rule      rule
	condition string
	takesMore bool
}

// translate returns a policy in Cedar, or "" if it permits nothing.
func (d *drafter) translate(p *policy) string {
	secrets := fmt.Sprintf("resource is Credential in Namespace::%q", d.namespace)
	if reads := d.condition(p, d.kv.reads); reads != "" {
		d.permit(p, "credential.reveal", secrets, reads)
		if metadata := d.condition(p, d.kv.metadata); metadata != "" { // Warder's metadata has the names of the fields, and Vault's has not
			d.permit(p, "credential.read", secrets, metadata+strings.TrimPrefix(reads, metadata))
		}
	}
	if lists := d.condition(p, d.kv.lists); lists != "" {
		d.permit(p, "credential.read", fmt.Sprintf("resource == Namespace::%q", d.namespace), lists)
	}
	d.permitChange(p, "credential.write", secrets, d.condition(p, d.kv.creations))
	d.permitChange(p, "credential.rotate", secrets, d.condition(p, d.kv.updates))
	d.permitDeletions(p, secrets)
	d.permitObjects(p)
	if p.statements == "" {
		return ""
	}
	d.permit(p, "token.issue", "resource", "")
	return "// Drafted from Vault's policy \"" + escape(p.name, "*") + "\".\n" + d.noteEmptyGroups(p) + p.statements
}

// noteEmptyGroups returns the comments that keep a node from taking a group without members for a misspelling of a similar one.
func (d *drafter) noteEmptyGroups(p *policy) (notes string) {
	for _, other := range d.policies {
		if !other.isOfRole && len(p.statements)+len(notes) < maxDraft && strings.Contains(p.statements, d.groupOf(other)) {
			notes += policynote.MayBeMissing(d.groupOf(other)) + "\n"
		}
	}
	return notes
}

func (d *drafter) permit(p *policy, action, resource, conditions string) {
	p.statements += fmt.Sprintf("\npermit (principal in %s, action == Action::%q, %s)%s;\n", d.groupOf(p), action, resource, conditions)
}

// permitChange names the kind Workload, because only such a permit lets a workload change a secret.
func (d *drafter) permitChange(p *policy, action, resource, conditions string) {
	if conditions != "" {
		const format = "\npermit (principal is Workload in %s, action == Action::%q, %s)%s\nunless { context.moves || context.destroys };\n"
		p.statements += fmt.Sprintf(format, d.groupOf(p), action, resource, conditions)
	}
}

// permitDeletions gives one permit to the ways to delete that have the same condition.
func (d *drafter) permitDeletions(p *policy, secrets string) {
	ways := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(d.kv.deletions)) {
		if condition := d.condition(p, d.kv.deletions[name]); condition != "" {
			ways[condition] = append(ways[condition], name)
		}
	}
	for _, condition := range slices.Sorted(maps.Keys(ways)) {
		if len(p.statements)+len(condition) > maxDraft {
			p.notes = append(p.notes, "a permit to delete, because the draft would be too long")
			continue
		}
		d.permitChange(p, "credential.delete", secrets, "\nwhen { "+quoteList(ways[condition])+".contains(context.vault_endpoint) }"+condition)
	}
}

// condition returns the "when" and "unless" for what a policy permits at some endpoints, or "" if that is nothing.
func (d *drafter) condition(p *policy, endpoints []endpoint) string {
	clauses, spare := d.clauses(p, endpoints), map[*policy]int{}
	total := 0
	for _, c := range clauses {
		for _, e := range c.exceptions {
			if !p.combined[e.from] {
				spare[e.from]++
				total++
			}
		}
	}
	unless, isCoarse := "", total > maxSpareExceptions
	if isCoarse {
		var groups []string
		for other := range maps.Keys(spare) {
			groups = append(groups, d.groupOf(other))
		}
		slices.Sort(groups)
		unless = "\nunless { principal in [" + strings.Join(groups, ", ") + "] }"
	}
	var alternatives []string
	size := len(unless)
	for _, c := range clauses {
		parts, hasPart := []string{c.condition}, map[string]bool{}
		for _, e := range c.exceptions {
			if e.from != p {
				e.condition = "principal in " + d.groupOf(e.from) + " && " + e.condition
			}
			if part := "!(" + e.condition + ")"; (p.combined[e.from] || !isCoarse) && !hasPart[part] {
				parts, hasPart[part] = append(parts, part), true
			}
			if e.takesMore && p.combined[e.from] {
				p.notef(c.rule, "whatever %q of the policy %q might match; Cedar cannot name that exactly", e.rule.path, e.from.name)
			}
		}
		text := strings.Join(parts, " &&\n        ")
		if size+len(text) > min(maxCondition, maxDraft-len(p.statements)) {
			p.notef(c.rule, "%s: the draft would be too long", c.capability)
			continue
		}
		alternatives, size = append(alternatives, text), size+len(text)+len(" ||\n    ")
		p.kept[c.rule.path] = append(p.kept[c.rule.path], c.capability)
	}
	if len(alternatives) == 0 {
		return ""
	}
	if note := `all of a permit for an identity that you also put into a group after its "unless"`; isCoarse && !slices.Contains(p.notes, note) {
		p.notes = append(p.notes, note)
	}
	return "\nwhen {\n    " + strings.Join(alternatives, " ||\n    ") + "\n}" + unless
}

// clauses returns what each rule of a policy permits, and what the rules of all policies take from that.
func (d *drafter) clauses(p *policy, endpoints []endpoint) (all []clause) {
	d.work.conditions = 0
	for _, r := range p.rules {
		for _, e := range endpoints {
			permitted, found := e.permitted(r)
			if !found {
				continue
			}
			if permitted.isApproximate() {
				p.notef(r, `the paths in which the name after the "+" appears again further down`)
			}
			c, err := d.clause(r, e, permitted)
			if err != nil {
				p.notef(r, "%s, also in all later paths: %v", e.capability, err)
				return all
			}
			all = append(all, c)
		}
	}
	return all
}

// clause returns a permit with all its exceptions, or the limit that they exceed.
func (d *drafter) clause(r rule, e endpoint, permitted pattern) (clause, error) {
	c := clause{rule: r, capability: e.capability, condition: permitted.atMost(e.mount)}
	d.work.addCondition(len(c.condition))
	for _, from := range d.policies {
		for i := range from.rules {
			other := &from.rules[i]
			if !strings.HasPrefix(r.stem, other.stem) && !strings.HasPrefix(other.stem, r.stem) {
				continue
			}
			d.work.comparisons += len(other.segments)
			conditions, takesMore := e.exceptions(r, permitted, *other)
			for _, condition := range conditions {
				c.exceptions = append(c.exceptions, exception{from, *other, condition, takesMore})
				d.work.addCondition(len(condition) + len(r.path) + len(other.path)) // a note may name both paths
			}
			if err := d.work.check(); err != nil {
				return clause{}, err
			}
		}
	}
	return c, nil
}
