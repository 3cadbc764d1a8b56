package apply

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/cedar-policy/cedar-go"

	"warder/api/sessioncert"
	warderv1 "warder/api/warder/v1"
)

// preventLockout orders a plan so that the user can undo it after each step, or refuses it. A node only checks that some administrator
// remains, and can test only stored policies. So this evaluates the policies of each step as a node would.
func (c *cluster) preventLockout(ctx context.Context, p *plan) error {
	const useSingleCommand = "let another operator apply this, or use the command for the single object"
	if len(p.Changes) == 0 {
		return nil
	}
	if c.user == (ref{}) {
		p.Refusals = append(p.Refusals, "apply must know whom not to lock out: use a certificate, and no token")
		return nil
	}
	for _, ch := range p.Changes {
		if ch.ref == c.user && ch.file.isDisabled() || c.isOwnSignIn(ch.ref) {
			p.refuse(ch.ref, "you have signed in with it, so the change could lock you out; %s", useSingleCommand)
		}
	}
	if c.user.kind != operator || len(p.Refusals) > 0 || !slices.ContainsFunc(p.Changes, func(ch *change) bool { return c.affectsUser(ch.ref) }) {
		return nil // nodes let only operators make changes
	}
	s, err := c.newSimulation(ctx, p)
	if err != nil {
		return err
	}
	var ordered []*change
	for pending := slices.Clone(p.Changes); len(pending) > 0; {
		at := slices.IndexFunc(pending, func(ch *change) bool { return !c.affectsUser(ch.ref) || s.try(ch) == "" })
		if at < 0 {
			p.refuse(pending[0].ref, "the change would lock you out: %s; %s", s.try(pending[0]), useSingleCommand)
			return nil
		}
		ordered = append(ordered, pending[at])
		pending = slices.Delete(pending, at, at+1)
	}
	p.Changes = ordered
	return nil
}

// affectsUser reports whether an object can decide the user's requests, or the approvals for them.
func (c *cluster) affectsUser(r ref) bool {
	return slices.Contains([]kind{policy, operator, issuer, link}, r.kind) && (r.namespace == systemNamespace || r.namespace == c.user.namespace)
}

// request is an action on a Cedar resource, such as policy.write on a Policy.
type request struct{ action, resourceType, namespace, name string }

func (r request) resource() string { return strings.TrimSuffix(r.namespace+"/"+r.name, "/") }

// verdict is what the policies say about a request.
type verdict struct {
	isPermitted, isForbidden bool
	lacksApprovers           bool
}

// simulation follows the policies and operators through the steps of a plan.
type simulation struct {
	user   ref
	state  objects
	parsed map[*object]cedar.PolicyList
	// isPartial means that the user may not read some policies. These may be the ones that permit the user's requests.
	isPartial bool

	signIns  []signIn  // the ways in which the user may be signed in
	requests []request // what the user needs to repeat or undo a run
	before   []verdict // for each sign-in and request
}

// signIn is principal.sign_in of policies.
type signIn struct {
	session *sessioncert.Info // nil for an ordinary certificate
	factors []cedar.Value     // the kinds of second factors that the operator can show
}

// anyFactor stands for second factors that are not known.
func anyFactor() []cedar.Value {
	return []cedar.Value{cedar.String("security-key"), cedar.String("totp")}
}

func (c *cluster) newSimulation(ctx context.Context, p *plan) (*simulation, error) {
	s := &simulation{user: c.user, state: objects{}, parsed: map[*object]cedar.PolicyList{}}
	for _, namespace := range slices.Compact([]string{systemNamespace, c.user.namespace}) {
		err := c.list(ctx, s.state, namespace, policy)
		s.isPartial = s.isPartial || err != nil
		if err := errors.Join(ignoreDenied(err), ignoreDenied(c.list(ctx, s.state, namespace, operator)), ignoreDenied(c.list(ctx, s.state, namespace, issuer))); err != nil {
			return nil, err
		}
	}
	if err := c.fetch(ctx, s.state, c.user); err != nil {
		return nil, fmt.Errorf("read your own groups, so that no change locks you out: %w", err)
	}
	s.signIns = []signIn{{session: c.signIn}}
	own, _ := c.Factors.ListOwnFactors(ctx, &warderv1.ListOwnFactorsRequest{}) // without them, fewer plans pass
	for _, factor := range own.GetFactors() {
		name := "totp"
		if factor.GetKind() == warderv1.FactorKind_FACTOR_KIND_SECURITY_KEY {
			name = "security-key"
		}
		s.signIns[0].factors = append(s.signIns[0].factors, cedar.String(name))
	}
	if len(own.GetFactors()) == 0 { // an identity provider may have reported one
		s.signIns = append(s.signIns, signIn{c.signIn, anyFactor()})
	}
	all := maps.Clone(s.state)
	maps.Copy(all, p.files)
	for _, r := range all.sorted() {
		if r.kind == policy && c.affectsUser(r) {
			s.requests = append(s.requests, request{"policy.write", "Policy", r.namespace, r.name}, request{"policy.read", "Policy", r.namespace, r.name})
		}
	}
	for _, namespace := range all.namespaces() {
		s.requests = append(s.requests, request{"policy.write", "Policy", namespace, "any"})
		for _, action := range []string{"policy.read", "identity.read", "issuer.read", "limit.read", "device.read"} {
			s.requests = append(s.requests, request{action, "Namespace", namespace, ""})
		}
	}
	s.requests = append(s.requests, request{"identity.read", "Identity", c.user.namespace, c.user.name})
	s.before = s.decideAll()
	return s, nil
}

// try makes a change in the simulation, unless the user would lose a right by it. Then it says which.
func (s *simulation) try(ch *change) (loss string) {
	previous, state := s.state[ch.ref], maps.Clone(s.state)
	if s.isPartial && ch.ref == s.user && !slices.Equal(previous.groups(), ch.file.groups()) {
		return "policies that you may not read can depend on your groups"
	}
	if delete(s.state, ch.ref); ch.file != nil {
		s.state[ch.ref] = &object{settings: ch.file.settings, hasCertificate: previous != nil && previous.hasCertificate}
	}
	if ch.ref.kind == issuer && ch.Action != update {
		maps.DeleteFunc(s.state, func(r ref, _ *object) bool { return r.kind == link && r.issuer() == ch.ref })
	}
	for i, now := range s.decideAll() {
		r, was := s.requests[i%len(s.requests)], s.before[i]
		switch {
		case !was.isPermitted && !s.isPartial, was.isForbidden:
			continue
		case now.isForbidden, was.isPermitted && !now.isPermitted:
			loss = fmt.Sprintf("%s on %s would be denied to you", r.action, r.resource())
		case now.lacksApprovers && !was.lacksApprovers:
			loss = fmt.Sprintf("too few other operators with a certificate or a link could approve your %s on %s", r.action, r.resource())
		default:
			continue
		}
		s.state = state
		return loss
	}
	return ""
}

func (s *simulation) decideAll() (verdicts []verdict) {
	approvers := map[ref]int{}
	for _, how := range s.signIns {
		for _, r := range s.requests {
			v, demands := s.decide(s.user, how, r)
			for demanding, count := range demands {
				if _, isCounted := approvers[demanding]; !isCounted {
					approvers[demanding] = s.countApprovers(demanding)
				}
				v.lacksApprovers = v.lacksApprovers || approvers[demanding] < count
			}
			verdicts = append(verdicts, v)
		}
	}
	return verdicts
}

// countApprovers returns how many other operators can sign in, and approve for a policy.
func (s *simulation) countApprovers(demanding ref) (count int) {
	isLinked := map[ref]bool{}
	for r := range s.state {
		if r.kind == link {
			isLinked[identityRef(r.principal())] = true
		}
	}
	for r, o := range s.state {
		if r.kind != operator || r == s.user || o.isDisabled() || !o.hasCertificate && !isLinked[r] {
			continue
		}
		if v, _ := s.decide(r, signIn{factors: anyFactor()}, request{"approval.approve", "Policy", demanding.namespace, demanding.name}); v.isPermitted && !v.isForbidden {
			count++
		}
	}
	return count
}

// decide evaluates an operator's request. It also returns how many approvals each policy demands.
func (s *simulation) decide(who ref, how signIn, r request) (v verdict, demands map[ref]int) {
	entities, query := s.describe(who, how, r)
	demands = map[ref]int{}
	for name, o := range s.state {
		if name.kind != policy || name.namespace != systemNamespace && (name.namespace != who.namespace || name.namespace != r.namespace) {
			continue
		}
		if s.parsed[o] == nil {
			s.parsed[o] = statementsOf(o)
		}
		for _, statement := range s.parsed[o] {
			_, result := cedar.Authorize(cedar.PolicyMap{"": statement}, entities, query)
			if len(result.Reasons)+len(result.Errors) == 0 {
				continue
			}
			approvals, _ := strconv.Atoi(string(statement.Annotations()["approvals"])) // 0 without the annotation
			_, needsFactor := statement.Annotations()["second_factor"]
			switch {
			case len(result.Errors) == 0 && statement.Effect() == cedar.Permit:
				v.isPermitted = true
			case len(result.Errors) > 0, approvals == 0 && !needsFactor, needsFactor && len(how.factors) == 0:
				v.isForbidden = true
			case approvals > 0:
				demands[name] = max(demands[name], approvals)
			}
		}
	}
	return v, demands
}

// describe returns a request in the terms of the schema that "warder policy schema" prints.
func (s *simulation) describe(who ref, how signIn, r request) (cedar.EntityMap, cedar.Request) {
	const never = cedar.Long(9_999_999_999)
	facts := cedar.RecordMap{
		"method": cedar.String("certificate"), "issuer": cedar.String(""), "subject": cedar.String(""), "factors": cedar.NewSet(), "age": never, "second_factor_age": never,
	}
	if session := how.session; session != nil {
		facts["method"], facts["issuer"], facts["subject"], facts["age"] = cedar.String(session.Method), cedar.String(session.Issuer), cedar.String(session.Subject), cedar.Long(0)
	}
	if len(how.factors) > 0 {
		facts["factors"], facts["second_factor_age"] = cedar.NewSet(how.factors...), cedar.Long(0)
	}
	uid := func(entityType, id string) cedar.EntityUID {
		return cedar.NewEntityUID(cedar.EntityType(entityType), cedar.String(id))
	}
	principal, resource := uid("Operator", who.fullName()), uid(r.resourceType, r.resource())
	parents := []cedar.EntityUID{uid("Namespace", who.namespace)}
	for _, group := range s.state[who].groups() {
		parents = append(parents, uid("Group", who.namespace+"/"+group))
	}
	target := cedar.Entity{UID: resource, Attributes: cedar.NewRecord(cedar.RecordMap{"namespace": cedar.String(r.namespace)})}
	if r.name != "" {
		target.Parents = cedar.NewEntityUIDSet(uid("Namespace", r.namespace))
		target.Attributes = cedar.NewRecord(cedar.RecordMap{"namespace": cedar.String(r.namespace), "name": cedar.String(r.name)})
	}
	attributes := cedar.RecordMap{"namespace": cedar.String(who.namespace), "name": cedar.String(who.name), "sign_in": cedar.NewRecord(facts)}
	return cedar.EntityMap{resource: target, principal: {UID: principal, Parents: cedar.NewEntityUIDSet(parents...), Attributes: cedar.NewRecord(attributes)}},
		cedar.Request{Principal: principal, Action: uid("Action", r.action), Resource: resource}
}
