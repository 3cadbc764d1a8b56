package apply

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/session"
)

// A bot is any enabled workload with a permit for actionUse or actionSign. Signing also needs a token.
const (
	actionUse   = "credential.use"
	actionSign  = "credential.sign"
	actionToken = "token.issue"
)

// rule is a statement of a policy, for one of the actions of bots. Conditions are compared, and never evaluated.
type rule struct {
	action   string
	isPermit bool
	isHidden bool            // stands for permits that the user cannot read
	resource cedar.EntityUID // only if the scope names exactly one

	// The principal's scope. Zero values match all.
	principalType cedar.EntityType
	principal     cedar.EntityUID

	text string // the annotations, the resource's scope and the conditions
}

// rulesOf returns the rules of a policy, and none for any other object.
func rulesOf(o *object) (rules []rule) {
	for _, statement := range statementsOf(o) {
		tree := (*ast.Policy)(statement.AST())
		rest := &ast.Policy{Principal: ast.ScopeTypeAll{}, Action: ast.ScopeTypeAll{}, Resource: tree.Resource, Conditions: tree.Conditions}
		rest.Annotations = slices.DeleteFunc(slices.Clone(tree.Annotations), func(a ast.AnnotationType) bool { return a.Key == "id" })
		r := rule{isPermit: statement.Effect() == cedar.Permit, text: string((*publicast.Policy)(rest).MarshalCedar())}
		if r.principalType, r.principal = parseScope(tree.Principal); r.principalType != "" && r.principalType != "Workload" {
			continue
		}
		resourceType, resource := parseScope(tree.Resource)
		if resource.Type == resourceType {
			r.resource = resource
		}
		for action, on := range map[string]cedar.EntityType{actionUse: "Credential", actionSign: "Credential", actionToken: "Token"} {
			if r.action = action; coversAction(tree.Action, action) && cmp.Or(resourceType, on) == on {
				rules = append(rules, r)
			}
		}
	}
	return rules
}

// parseScope returns the type that a scope demands, and the entity that it names. Each can be zero.
func parseScope(scope ast.IsScopeNode) (only cedar.EntityType, entity cedar.EntityUID) {
	switch s := scope.(type) {
	case ast.ScopeTypeEq:
		entity = s.Entity
	case ast.ScopeTypeIn:
		entity = s.Entity
	case ast.ScopeTypeIs:
		only = s.Type
	case ast.ScopeTypeIsIn:
		only, entity = s.Type, s.Entity
	}
	if entity.Type != "Namespace" && entity.Type != "Group" {
		only = cmp.Or(only, entity.Type)
	}
	return only, entity
}

func coversAction(scope ast.IsScopeNode, action string) bool {
	wanted := cedar.NewEntityUID("Action", cedar.String(action))
	if set, ok := scope.(ast.ScopeTypeInSet); ok {
		return slices.Contains(set.Entities, wanted)
	}
	_, named := parseScope(scope)
	return named.IsZero() || named == wanted
}

// namespace returns the namespace of the workloads that a rule of a policy can apply to, or "" for all.
func (r rule) namespace(of ref) string {
	if of.namespace != systemNamespace {
		return of.namespace
	}
	namespace, _, _ := strings.Cut(string(r.principal.ID), "/")
	return namespace
}

// botWatch follows the workloads and the rules through the steps of a plan.
type botWatch struct {
	workloads objects
	rules     map[ref][]rule // by policy
	// The namespaces whose workloads are known, and those whose workloads may have permits that the user cannot read.
	isListed, hasHiddenPermits map[string]bool
}

// unlisted stands for the workloads that the user may not list, and for those of namespaces that the run does not know.
var unlisted = ref{kind: workload}

// findStoppedBots notes a risk for each step after which a bot may be unable to send a request that it can send now. It errs towards the risk:
// a bot must keep each permit as it is, and get no further forbid. The steps must be in their final order.
func (c *cluster) findStoppedBots(ctx context.Context, p *plan) error {
	w, err := c.newBotWatch(ctx, p)
	if err != nil {
		return err
	}
	original := *w
	w.workloads, w.rules = maps.Clone(w.workloads), maps.Clone(w.rules)
	for _, ch := range p.Changes {
		concerned := w.concernedBy(ch)
		before := map[ref]map[rule]bool{}
		for _, who := range concerned {
			before[who] = w.rulesFor(who)
		}
		switch ch.ref.kind {
		case policy:
			w.rules[ch.ref] = rulesOf(ch.file)
		case workload:
			if w.workloads[ch.ref] != nil {
				w.workloads[ch.ref] = ch.file
			}
		}
		var names []string
		for _, who := range concerned {
			needed, after := original.rulesFor(who), w.rulesFor(who)
			if ch.ref.kind == issuer {
				after = nil // the bot may be unable to sign in
			}
			switch {
			case !losesRequests(needed, before[who], after):
			case who == unlisted:
				names = append(names, "workloads that this run cannot list")
			default:
				names = append(names, who.fullName())
			}
		}
		if len(names) > 10 {
			names = append(names[:9], fmt.Sprint(len(names)-9, " more"))
		}
		if len(names) > 0 {
			ch.Risks = append(ch.Risks, "can stop the exits, cancellations and reads of "+strings.Join(names, ", "))
		}
	}
	return nil
}

// newBotWatch reads the workloads that a plan can affect, and their policies.
func (c *cluster) newBotWatch(ctx context.Context, p *plan) (*botWatch, error) {
	w := &botWatch{workloads: objects{unlisted: {}}, rules: map[ref][]rule{}, isListed: map[string]bool{}, hasHiddenPermits: map[string]bool{"": true}}
	var namespaces []string
	for _, ch := range p.Changes {
		if who := ch.workload(); who != (ref{}) {
			namespaces = append(namespaces, who.namespace)
		}
		for _, r := range slices.Concat(rulesOf(ch.stored), rulesOf(ch.file)) {
			if namespace := r.namespace(ch.ref); isName(namespace) {
				namespaces = append(namespaces, namespace)
			} else {
				namespaces = append(namespaces, p.files.namespaces()...)
			}
		}
	}
	all := maps.Clone(p.stored)
	results := map[ref]error{}
	read := func(namespace string, k kind) (isKnown bool, _ error) {
		folder := ref{kind: k, namespace: namespace}
		if _, isRead := results[folder]; !isRead && !p.stored.hasKind(namespace, k) {
			results[folder] = c.list(ctx, all, namespace, k)
		}
		return results[folder] == nil, ignoreDenied(results[folder])
	}
	for _, namespace := range slices.Compact(slices.Sorted(slices.Values(namespaces))) {
		isListed, listErr := read(namespace, workload)
		knowsOwn, ownErr := read(namespace, policy)
		knowsSystem, systemErr := read(systemNamespace, policy)
		if err := cmp.Or(listErr, ownErr, systemErr); err != nil {
			return nil, err
		}
		w.isListed[namespace] = isListed
		w.hasHiddenPermits[namespace] = (!knowsOwn || !knowsSystem) && c.mayTradeIn(ctx, namespace)
	}
	for r, o := range all {
		switch r.kind {
		case policy:
			w.rules[r] = rulesOf(o)
		case workload:
			w.workloads[r] = o
		}
	}
	return w, nil
}

// mayTradeIn is false only if a namespace is known to have no exchange's key. The workloads of system can use the keys of all namespaces.
func (c *cluster) mayTradeIn(ctx context.Context, namespace string) bool {
	reply, err := session.FetchAllPages(ctx, c.Credentials.ListCredentials, &warderv1.ListCredentialsRequest{Namespace: namespace})
	return err != nil || namespace == systemNamespace || slices.ContainsFunc(reply.GetCredentials(), func(one *warderv1.Credential) bool { return one.GetProfile() != "static" })
}

// workload returns the stored workload that a change alters, or whose issuer it alters. Otherwise it returns the zero value.
func (ch *change) workload() ref {
	who := ch.ref
	if who.kind == issuer {
		who = identityRef(settingsOf[*warderv1.IssuerSettings](ch.stored).GetIdentity())
	}
	if who.kind != workload || ch.stored == nil {
		return ref{}
	}
	return who
}

// concernedBy returns the workloads whose requests a change can affect.
func (w *botWatch) concernedBy(ch *change) []ref {
	if who := ch.workload(); who != (ref{}) {
		if !w.isListed[who.namespace] {
			who = unlisted
		}
		return []ref{who}
	}
	changed := slices.Concat(rulesOf(ch.stored), rulesOf(ch.file))
	if len(changed) == 0 {
		return nil
	}
	return slices.DeleteFunc(w.workloads.sorted(), func(who ref) bool {
		return !slices.ContainsFunc(changed, func(r rule) bool { return w.applies(r, ch.ref, who) })
	})
}

// applies reports whether a workload is within the principal's scope of a policy's rule.
func (w *botWatch) applies(r rule, of, who ref) bool {
	namespace, id := r.namespace(of), string(r.principal.ID)
	switch {
	case who == unlisted:
		return !w.isListed[namespace]
	case namespace != "" && namespace != who.namespace:
		return false
	case r.principal.Type == "Group":
		return slices.ContainsFunc(w.workloads[who].groups(), func(group string) bool { return id == who.namespace+"/"+group })
	}
	return r.principal.IsZero() || id == who.namespace || id == who.fullName()
}

// rulesFor returns the rules that can apply to a workload. A rule is equal to another one only if it decides the workload's requests alike.
func (w *botWatch) rulesFor(who ref) map[rule]bool {
	o, found := w.workloads[who], map[rule]bool{}
	if o == nil || o.isDisabled() {
		return found
	}
	groups := slices.Sorted(slices.Values(o.groups()))
	if w.hasHiddenPermits[who.namespace] { // these can depend on any group
		for _, action := range []string{actionUse, actionSign} {
			found[rule{action: action, isPermit: true, isHidden: true, text: fmt.Sprint(groups)}] = true
		}
	}
	for of, rules := range w.rules {
		for _, r := range rules {
			if !w.applies(r, of, who) {
				continue
			}
			if who != unlisted {
				r.principalType, r.principal = "", cedar.EntityUID{}
			}
			for _, group := range groups {
				if strings.Contains(r.text, fmt.Sprintf("Group::%q", who.namespace+"/"+group)) {
					r.text += " " + group
				}
			}
			found[r] = true
		}
	}
	return found
}

// losesRequests reports whether a step takes away one of a workload's original permits, or adds a forbid that can override one.
func losesRequests(original, before, after map[rule]bool) bool {
	signs := false
	for r := range original {
		signs = signs || r.isPermit && !r.isHidden && r.action == actionSign
	}
	for permit := range original {
		if !permit.isPermit || permit.action == actionToken && !signs {
			continue
		}
		if before[permit] && !after[permit] {
			return true
		}
		for r := range after {
			overlaps := r.action == permit.action && (r.resource.IsZero() || permit.resource.IsZero() || r.resource == permit.resource)
			if !r.isPermit && overlaps && !before[r] && !original[r] {
				return true
			}
		}
	}
	return false
}
