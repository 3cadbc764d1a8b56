package vaultdraft

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/hashicorp/hcl"
	"github.com/hashicorp/hcl/hcl/ast"
)

// rule is what a policy says about one path. See https://developer.hashicorp.com/vault/docs/concepts/policies.
type rule struct {
	path string
	stem string // the start of the path, up to any wildcard or template
	pattern
	capabilities []string
	restriction  string // a key that Warder cannot enforce, such as allowed_parameters
	isTemplate   bool   // the pattern then has all paths that the template can become
}

// unknownRules stand for a policy that cannot be read. It may deny anything.
var unknownRules = []rule{{path: "*", pattern: parsePattern("*"), capabilities: []string{"deny"}, isTemplate: true}}

// oldCapabilities has the meaning of each value of the deprecated key "policy".
var oldCapabilities = map[string]string{
	"deny": "deny", "read": "read list", "write": "create read update delete list", "sudo": "create read update delete list sudo",
}

// parseRules parses a policy in HCL or JSON.
func parseRules(text string) (rules []rule, err error) {
	defer func() {
		if recover() != nil { // the library panics for some malformed strings
			rules, err = nil, errors.New("invalid HCL")
		}
	}()
	if err := checkText(text); err != nil {
		return nil, err
	}
	file, err := hcl.Parse(text)
	if err != nil {
		return nil, err
	}
	for _, item := range file.Node.(*ast.ObjectList).Filter("path").Items {
		r, err := parseRule(item)
		if err != nil {
			return nil, err
		}
		rules = append(rules, r)
	}
	return mergeRules(rules), nil
}

// mergeRules joins the rules for the same path, as Vault does.
func mergeRules(rules []rule) (merged []rule) {
	positions := map[string]int{}
	for _, r := range rules {
		at, isKnown := positions[r.path]
		if !isKnown {
			at = len(merged)
			positions[r.path], merged = at, append(merged, r)
		}
		merged[at].capabilities = slices.Compact(slices.Sorted(slices.Values(slices.Concat(merged[at].capabilities, r.capabilities))))
		merged[at].restriction = cmp.Or(merged[at].restriction, r.restriction)
	}
	return merged
}

func parseRule(item *ast.ObjectItem) (r rule, err error) {
	body, isObject := item.Val.(*ast.ObjectType)
	if !isObject || len(item.Keys) != 1 {
		return r, fmt.Errorf("line %d is not a rule for one path", item.Val.Pos().Line)
	}
	var decoded struct {
		Policy       string
		Capabilities []string
	}
	if err := hcl.DecodeObject(&decoded, body); err != nil {
		return r, err
	}
	r.setPath(item.Keys[0].Token.Value().(string))
	if len(r.path) > maxPath {
		return r, fmt.Errorf("the path %.40q is longer than %d bytes", r.path, maxPath)
	}
	r.capabilities = append(decoded.Capabilities, strings.Fields(oldCapabilities[decoded.Policy])...)
	for _, setting := range body.List.Items {
		if key := fmt.Sprint(setting.Keys[0].Token.Value()); !slices.Contains([]string{"capabilities", "policy", "comment", "subscribe_event_types"}, key) {
			r.restriction = key
		}
	}
	return r, nil
}

func (r *rule) setPath(path string) {
	r.path = strings.TrimPrefix(path, "/")
	r.stem = r.path[:strings.IndexAny(r.path+"*", "+*{")]
	start, _, isTemplate := strings.Cut(r.path, "{{")
	if isTemplate {
		start += "*"
	}
	r.pattern, r.isTemplate = parsePattern(start), isTemplate
}

// isBuiltIn reports whether the rule is for Vault's own paths.
func (r rule) isBuiltIn() bool {
	return slices.Contains([]string{"sys", "identity", "cubbyhole"}, r.segments[0]) || strings.HasPrefix(r.path, "auth/token/")
}

func (r rule) matches(path string) bool {
	return r.overlaps(pattern{segments: strings.Split(path, "/")})
}

// permitAt returns the rule that decides about a path, among those without a template, and whether it gives a capability.
func permitAt(rules []rule, path, capability string) (deciding rule, permits bool) {
	isFound := false
	for _, r := range rules {
		if r.isTemplate || !r.matches(path) {
			continue
		}
		isSamePath := r.path == deciding.path && r.permits(capability) // Vault joins the rules of several policies for one path
		if !isFound || isSamePath || r.overrides(deciding) {
			deciding, isFound = r, true
		}
	}
	return deciding, isFound && deciding.permits(capability)
}

// isOverridden reports whether one of some rules may take away a capability that a rule gives at a path.
func isOverridden(r rule, others []rule, path, capability string) bool {
	return slices.ContainsFunc(others, func(other rule) bool {
		return !other.permits(capability) && other.matches(path) && other.overrides(r)
	})
}

func (r rule) denies() bool { return slices.Contains(r.capabilities, "deny") }

// permits reports whether the rule gives a capability without any restriction.
func (r rule) permits(capability string) bool {
	return !r.denies() && r.restriction == "" && slices.Contains(r.capabilities, capability)
}

// firstWildcard returns the position of the first "+" or of the final "*", or the largest number for an exact path.
func (r rule) firstWildcard() int {
	switch {
	case r.segments[0] == "+" || strings.Contains(r.path, "/+"):
		return strings.Index(r.path, "+")
	case r.isPrefix:
		return len(r.path) - 1
	}
	return math.MaxInt
}

func (r rule) isExact() bool { return r.firstWildcard() == math.MaxInt }

// overrides reports whether r can decide instead of the other rule where both match. Of all rules in a token's policies, Vault uses only the
// one with the highest priority.
func (r rule) overrides(other rule) bool {
	if r.isTemplate || r.path == other.path {
		return r.isTemplate || r.denies() || r.restriction != ""
	}
	rank := func(r rule) []int {
		isWhole, wildcards := 1, len(r.segments)-len(slices.DeleteFunc(slices.Clone(r.segments), func(s string) bool { return s == "+" }))
		if r.isPrefix {
			isWhole = 0
		}
		return []int{r.firstWildcard(), isWhole, -wildcards, len(r.path)}
	}
	return cmp.Or(slices.Compare(rank(r), rank(other)), strings.Compare(strings.TrimSuffix(r.path, "*"), strings.TrimSuffix(other.path, "*"))) > 0
}
