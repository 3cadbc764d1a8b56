package review

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/api/verify"
	"warder/daemon/core/audit"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/access"
)

// request stands for recorded requests that the policies cannot tell apart.
type request struct {
	policy.Question        // Action is empty if the method needs no permit
	method          string // without its service
	also            string // see [access.NoteAlso]
	reason          string // of the refusal; empty if the requests were allowed
	statements      []string
	row             *access.Operation

	count uint64 // 0 for a [Read] or a [Holding]
	last  time.Time
}

var (
	// plainRow stands for the requests that ask the policies only about their own action.
	plainRow = &access.Operation{}
	// withToken stands for a [Holding] whose renewal needs a token.
	withToken = &access.Operation{NeedsToken: true}
	// earlierRead stands for a [Read].
	earlierRead = &access.Operation{
		OmitsUnreadFacts: true, NeedsToken: true, Asks: access.Asks{access.MayNeedElsewhere: {policy.CredentialRead}},
	}
)

// check is one question that a request asks the policies.
type check struct {
	policy.Question
	role access.Role
}

// checks returns the request's own question, and the further ones.
func (r *request) checks() (all []check) {
	if r.Action != "" {
		all = append(all, check{r.Question, access.Needs})
	}
	if r.row.NeedsToken && r.Principal.Kind != identity.Operator {
		all = append(all, check{policy.TokenQuestion(r.Request), access.Needs})
	}
	add := func(role access.Role, action policy.Action, on policy.Resource) {
		asked := policy.Question{Request: r.Request, Unknown: attributesOf(action), OnlyScope: role == access.NeedsScope}
		asked.Action, asked.Resource, asked.Context, asked.Loosens = action, on, nil, nil
		asked.MayGrantMore = true
		if slices.Contains(r.Unknown, policy.SignInAttribute) {
			asked.Unknown = append(asked.Unknown, policy.SignInAttribute)
		}
		if role == access.Needs && action.MayLoosen() && r.Loosens != nil {
			asked.Loosens = r.Loosens
		} else if action.MayLoosen() || action == r.Action {
			asked.Unknown = append(asked.Unknown, policy.LoosensAttribute)
		}
		if action == policy.DeviceRenew {
			asked.Resource = policy.Resource{Type: policy.Device, Namespace: r.Principal.Namespace, Name: r.Principal.Name}
		}
		all = append(all, check{asked, role})
	}
	for noted := range strings.FieldsSeq(r.also) {
		action, rest, _ := strings.Cut(noted, "=")
		kind, rest, _ := strings.Cut(rest, ":")
		namespace, name, _ := strings.Cut(rest, "/")
		if policy.Action(action).Exists() {
			add(access.Needs, policy.Action(action), access.ParseResource(kind, namespace, name))
		}
	}
	for role, action := range r.row.FurtherActions {
		if role <= access.MayNeed {
			add(role, action, r.Resource)
		} else if role != access.Prepares {
			add(role, action, policy.Resource{})
		}
	}
	return all
}

// controlsIdentity reports whether an operation depends on the rights of another identity.
func controlsIdentity(row *access.Operation) bool {
	for role := range row.FurtherActions {
		if role == access.Controls {
			return true
		}
	}
	return false
}

func attributesOf(action policy.Action) (names []string) {
	for _, a := range action.Spec().Context {
		names = append(names, a.Name)
	}
	if action.Spec().MayDestroy {
		names = append(names, policy.DestroysAttribute)
	}
	return names
}

// parseResource returns zero for an invalid resource.
func parseResource(recorded verify.Resource) policy.Resource {
	return access.ParseResource(recorded.Type, recorded.Namespace, recorded.Name)
}

// rowOf returns the row of a recorded method.
func (n *Node) rowOf(method string) *access.Operation {
	for _, source := range n.Sources {
		if at := slices.IndexFunc(source.Routes, func(o *access.Operation) bool { return o.Name == method }); at >= 0 {
			return source.Routes[at]
		}
	}
	return cmp.Or(n.Rows["/"+method], plainRow)
}

// newRequest returns a request with today's groups, whose context and sign-in are unknown.
func (n *Node) newRequest(who identity.Principal, method string, action policy.Action, on policy.Resource) *request {
	known, _ := n.Identities.Lookup(who)
	return &request{method: method, row: plainRow,
		Principal: who, Groups: known.Groups, SignIn: n.lastSeen(known), Action: action, Resource: on,
		Unknown: append(attributesOf(action), policy.LoosensAttribute, policy.SignInAttribute), MayGrantMore: true,
	}
}

// lastSeen is [policy.LastSeen]. It notes that the answer depends on groups that may be out of date.
func (n *Node) lastSeen(known registry.Identity) policy.SignIn {
	if len(known.SeenGroups) > 0 && n.Coverage != nil {
		n.Coverage.UsesLastMappedGroups = true
	}
	return policy.LastSeen(known)
}

func inputOf(record *audit.Record, name string) verify.Input {
	for i := range record.Inputs {
		if record.Inputs[i].Name == name {
			return record.Inputs[i]
		}
	}
	return verify.Input{}
}

// readFacts sets the context and the sign-in, as far as a record has them.
func (r *request) readFacts(record *audit.Record) {
	r.Context, r.Unknown, r.Loosens = map[string]any{}, nil, recordedLoosens(record)
	attributes := r.Action.Spec().Context
	hasParts := inputOf(record, verify.NoteBatchSize).Kind != 0 || r.Action.Spec().HasParts
	isIncomplete := slices.ContainsFunc(attributes, func(a policy.ContextAttribute) bool { // it was refused before the node knew all facts
		return !a.Optional && a.Default == nil && inputOf(record, a.Name).Kind == 0
	})
	for _, a := range attributes {
		switch in := inputOf(record, a.Name); {
		case hasParts && !a.IsShared, isIncomplete && in.Kind == 0, access.MayBeAltered(in.Text):
			r.Unknown = append(r.Unknown, a.Name)
		case in.Kind == verify.Text:
			r.Context[a.Name] = in.Text
		case in.Kind == verify.Number:
			r.Context[a.Name] = in.Number
		case in.Kind == verify.Flag:
			r.Context[a.Name] = in.Flag
		}
	}
	if r.Loosens == nil && (r.Action.MayLoosen() || slices.Contains(r.Unknown, "class")) {
		r.Unknown = append(r.Unknown, policy.LoosensAttribute)
	}
	if r.Action.Spec().MayDestroy {
		r.Unknown = append(r.Unknown, policy.DestroysAttribute)
	}
	summary := inputOf(record, verify.NoteSignIn).Text
	seen := r.SignIn
	r.SignIn = parseSignIn(summary)
	if r.SignIn.IsCreated = seen.IsCreated; r.SignIn.Method == identity.MethodOIDC {
		r.SignIn.Groups = seen.Groups
	}
	r.SignIn.Issuer, r.SignIn.Subject = inputOf(record, verify.NoteSignInIssuer).Text, inputOf(record, verify.NoteSignInSubject).Text
	if slices.ContainsFunc([]string{summary, r.SignIn.Issuer, r.SignIn.Subject}, access.MayBeAltered) {
		r.Unknown = append(r.Unknown, policy.SignInAttribute)
	}
}

var firstChangePart = verify.ChangePartName(0)

// recordedLoosens returns what the node has judged about a change, or nil if the record does not say.
func recordedLoosens(record *audit.Record) *bool {
	if inputOf(record, firstChangePart).Kind == 0 {
		return nil
	}
	change := verify.DecodeChange(func(name string) string { return inputOf(record, name).Text })
	return new(strings.Contains("; "+change, "; loosens: "))
}

// parseSignIn parses the note [verify.NoteSignIn].
func parseSignIn(summary string) (s policy.SignIn) {
	summary, factors, hasFactors := strings.Cut(summary, " factors=")
	if hasFactors {
		s.Factors = strings.Split(factors, ",")
	}
	for field := range strings.FieldsSeq(summary) {
		name, value, _ := strings.Cut(field, "=")
		seconds, err := strconv.ParseInt(value, 10, 64)
		switch name {
		case "method":
			s.Method = value
		case "age":
			s.Age = policy.Age{Seconds: seconds, Known: err == nil}
		case "second_factor_age":
			s.SecondFactorAge = policy.Age{Seconds: seconds, Known: err == nil}
		}
	}
	return s
}

// appendFacts appends what [request.readFacts] reads to a key. It leaves out the values on which no policy depends, such as most prices.
func appendFacts(key []byte, record *audit.Record, isRead map[string]bool) []byte {
	for _, in := range record.Inputs {
		switch {
		case in.Name == verify.NoteSignIn:
			for field := range strings.FieldsSeq(in.Text) {
				if name, _, _ := strings.Cut(field, "="); isRead[name] || !strings.HasSuffix(name, "age") {
					key = appendTexts(key, field)
				}
			}
		case in.Name == firstChangePart:
			key = strconv.AppendBool(key, *recordedLoosens(record))
		case isRead[in.Name], isRead[policy.SignInAttribute] && strings.HasPrefix(in.Name, verify.NoteSignIn):
			key = strconv.AppendBool(strconv.AppendInt(appendTexts(key, in.Name, in.Text), in.Number, 10), in.Flag)
		case in.Name == verify.NoteBatchSize:
			key = appendTexts(key, in.Name)
		}
	}
	return key
}

func appendTexts(key []byte, texts ...string) []byte {
	for _, text := range texts {
		key = append(append(key, text...), 0) // no text of a record has a zero byte
	}
	return key
}
