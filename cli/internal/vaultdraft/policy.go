package vaultdraft

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	// maxCondition is the size of one condition in bytes. It keeps a policy within the nodes' limits on text and terms.
	maxCondition = 11 << 10
	// maxSpareExceptions is how many exceptions a condition has for policies that no AppRole combines with its own.
	maxSpareExceptions = 20
)

// policy is one of Vault's policies while it is translated.
type policy struct {
	name     string // in Vault
	group    string // in Warder, where the policy has this name too
	rules    []rule
	combined map[*policy]bool    // the policies that an AppRole has together with this one, and itself
	kept     map[string][]string // a rule's path -> the capabilities that the draft has
	notes    []string
	isNoted  map[string]bool
	expires  time.Time // zero for never
}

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
	var statements string
	add := func(action, resource, conditions string) {
		statements += fmt.Sprintf("\npermit (principal in %s, action == Action::%q, %s)%s;\n", d.groupOf(p), action, resource, conditions)
	}
	if reads := d.condition(p, d.reads); reads != "" {
		add("credential.reveal", secrets, reads)
		if metadata := d.condition(p, d.metadata); metadata != "" { // Warder's metadata has the names of the fields, and Vault's has not
			add("credential.read", secrets, metadata+strings.TrimPrefix(reads, metadata))
		}
	}
	if lists := d.condition(p, d.lists); lists != "" {
		add("credential.read", fmt.Sprintf("resource == Namespace::%q", d.namespace), lists)
	}
	if statements == "" {
		return ""
	}
	add("token.issue", "resource", "")
	return "// Drafted from Vault's policy \"" + escape(p.name, "*") + "\".\n" + statements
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
		if size+len(text) > maxCondition {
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

// noteLosses names the rules and capabilities that a translated policy lacks.
func (d *drafter) noteLosses(p *policy) {
	builtIn := 0
	for _, r := range p.rules {
		isInMount := func(mount string) bool { return strings.HasPrefix(r.path, mount+"/") }
		reachesMount := func(mount string) bool {
			_, found := r.below(mount)
			return found
		}
		lost := slices.DeleteFunc(slices.Clone(r.capabilities), func(capability string) bool { return slices.Contains(p.kept[r.path], capability) })
		switch first := r.segments[0]; {
		case r.denies() || len(r.capabilities) == 0:
			continue
		case p.name == "default" && (first == "sys" || first == "identity" || first == "cubbyhole" || strings.HasPrefix(r.path, "auth/token/")):
			builtIn++
			continue
		case r.isTemplate:
			p.notef(r, "all, because it is a template")
			continue
		case !slices.ContainsFunc(d.mounts, reachesMount):
			p.notef(r, "all, because it is in no key-value mount%s", adviceFor(r.path))
			continue
		case r.restriction != "":
			p.notef(r, "all, because Warder cannot enforce %s", r.restriction)
			continue
		case len(lost) > 0:
			p.notef(r, "%s", strings.Join(lost, ", "))
		}
		if slices.Contains(p.kept[r.path], "list") && !r.isExact() && !r.isPrefix && r.last() != "" {
			p.notef(r, "lists of the folders that it matches without their slash")
		}
		if !slices.ContainsFunc(d.mounts, isInMount) {
			p.notef(r, "what it permits outside the key-value mounts")
		}
	}
	if builtIn > 0 {
		p.notes = append(p.notes, fmt.Sprintf("%d rules for Vault's own paths below sys, auth/token, identity and cubbyhole", builtIn))
	}
}

// adviceFor names the action for a path of the transit or database engine. A draft cannot know what the key or role is called in Warder.
func adviceFor(path string) string {
	for _, pair := range [][2]string{{"/encrypt/", "key.encrypt"}, {"/decrypt/", "key.decrypt"}, {"/rewrap/", "key.rewrap"}, {"/creds/", "database.connect"}} {
		if strings.Contains(path, pair[0]) {
			return "; Warder's action is " + pair[1]
		}
	}
	return ""
}
