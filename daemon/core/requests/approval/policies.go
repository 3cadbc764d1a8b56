package approval

import (
	"strconv"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/internal/lazy"
)

// policyField matches a field of a request for a policy, also in a plan, as [content.addText] writes it: quoted, or in several lines.
var policyField = lazy.Regexp(`(?m)^(?:steps\[\d+\]\.(?:put|delete)_policy\.)?(namespace|name|text):(?: (".*")\n|\n((?:  \| .*\n)+))`)

// PolicyChanges returns the policies that a request stores or deletes. It reads them from the text that approvers see, because the cluster
// stores no other form of the request.
func PolicyChanges(method, text string) (changes []*warderv1.PolicyChange) {
	switch method[strings.LastIndexByte(method, '/')+1:] {
	case "PutPolicy", "DeletePolicy", "ApplyPlan":
	default:
		return nil
	}
	change := &warderv1.PolicyChange{}
	for _, field := range policyField().FindAllStringSubmatch(text, -1) {
		quoted := field[2]
		if lines := field[3]; lines != "" {
			quoted = `"` + strings.NewReplacer("\n  | ", `\n`, `"`, `\"`).Replace(lines[len("  | "):len(lines)-1]) + `"`
		}
		value, err := strconv.Unquote(quoted)
		switch {
		case err != nil:
			return nil
		case field[1] == "namespace":
			change = &warderv1.PolicyChange{Namespace: value}
			changes = append(changes, change)
		case field[1] == "name":
			change.Name = value
		default:
			change.Text = value
		}
	}
	return changes
}
