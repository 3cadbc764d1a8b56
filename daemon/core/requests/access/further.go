package access

import (
	"slices"
	"strings"
	"sync"

	"warder/daemon/core/authorization/policy"
)

// Asks has the further actions of an [Operation], by what they mean for its requests. The pipeline records [Target.Also] and [Change.Needs]
// itself, so their actions are only needed here for records from before release 0.5.0.
type Asks map[Role][]policy.Action

// Role says what a question to the policies means for a request.
type Role int

// The roles. The first three are about the request's own resource, and the others about any.
const (
	Needs            Role = iota // the request is refused without the action
	NeedsScope                   // it is refused unless a permit has the action in its scope: see [policy.Set.CouldPermit]
	MayNeed                      // some such requests are refused without the action
	MayNeedElsewhere             // like MayNeed, for other resources
	Controls                     // follows from [Operation.ControlsIdentity]: see [policy.Set.RightsBeyondCaller]
	Shows                        // the response shows less without the action
	Prepares                     // the answer only prepares a recorded use of the action, so a review ignores it
)

// FurtherActions yields what a request can ask the policies besides its own action, in the order of the roles.
func (o *Operation) FurtherActions(yield func(Role, policy.Action) bool) {
	for role := Needs; role <= Prepares; role++ {
		if role == Controls && o.ControlsIdentity && !yield(role, policy.PolicyWrite) {
			return
		}
		for _, action := range o.Asks[role] {
			if !yield(role, action) {
				return
			}
		}
	}
}

func (o *Operation) noteAsk(action policy.Action) {
	if o != nil && o.OnAsk != nil && action != "" && action != o.Action {
		o.OnAsk(action)
	}
}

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

var resourceTypes = sync.OnceValue(policy.ResourceTypes)

// ParseResource returns a resource of a token or an audit record, or zero for an invalid one.
func ParseResource(kind, namespace, name string) (r policy.Resource) {
	types := resourceTypes()
	at := slices.IndexFunc(types, func(t policy.ResourceType) bool { return strings.EqualFold(string(t), kind) })
	if at < 0 || r.Namespace.UnmarshalText([]byte(namespace)) != nil || r.Name.UnmarshalText([]byte(name)) != nil {
		return policy.Resource{}
	}
	r.Type = types[at]
	return r
}

// MayBeAltered reports whether the audit log may have shortened or escaped an attribute's value.
func MayBeAltered(text string) bool { return len(text) == maxFact || strings.ContainsAny(text, "%?") }
