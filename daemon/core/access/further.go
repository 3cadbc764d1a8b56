package access

import (
	"slices"
	"strings"

	"warder/daemon/core/policy"
)

// NoteAlso is the audit note with the further actions about which the node has asked the policies, separated by spaces. Each has the form
// ACTION=TYPE:NAMESPACE/NAME. If that is too long, the note has only the actions.
const NoteAlso = "note_also"

// NoteCheck records that a further check has asked the policies about another form of the request.
func (d Decision) NoteCheck() {
	if g := d.grant; g != nil {
		g.noteCheck(Permission{Action: g.operation.Action, Resource: g.target.Resource})
	}
}

func (g *Grant) noteCheck(needed Permission) {
	if !g.running { // otherwise the record is written
		g.further = append(g.further, needed)
	}
}

func (g *Grant) describeChecks() string {
	var whole, actions []string
	for _, p := range g.further {
		whole, actions = append(whole, string(p.Action)+"="+ResourceText(p.Resource)), append(actions, string(p.Action))
	}
	join := func(texts []string) string {
		slices.Sort(texts)
		return strings.Join(slices.Compact(texts), " ")
	}
	if text := join(whole); len(text) <= maxFact {
		return text
	}
	return join(actions)
}

// ResourceText returns a resource as commands write it, such as "credential:shop/db".
func ResourceText(r policy.Resource) string {
	return strings.TrimRight(ResourceTypeName(r.Type)+":"+r.Namespace.String()+"/"+r.Name.String(), ":/")
}

// MayBeAltered reports whether the audit log may have shortened or escaped an attribute's value.
func MayBeAltered(text string) bool { return len(text) == maxFact || strings.ContainsAny(text, "%?") }
