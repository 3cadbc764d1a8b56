package policy

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/base/identity"
)

// Decide evaluates a request. The decision is allow only if a permit policy matches, no forbid policy matches, and no policy fails to
// evaluate. [Set.applicablePartitions] says which namespaces' policies are evaluated. The result depends only on the set, the
// request and [Set.namesKey]. Callers must not modify the returned Decision, because it is cached and shared.
func (s *Set) Decide(r Request) Decision {
	if s.broken != nil {
		return deny("the stored policies cannot be read: " + s.broken.Error())
	}
	var buffer [maxCacheKey]byte
	key := cacheKey(s.appendSignIn(buffer[:0], &r.SignIn), r)
	if key == nil || s.namesKey(&r) {
		return s.evaluate(r)
	}
	decision, cached := s.decisions.Find(key)
	if !cached {
		if decision = s.evaluate(r); len(decision.Errors) == 0 {
			s.decisions.Add(key, decision)
		}
	}
	return decision
}

// deny returns a denial with the given reason, for a request that cannot be evaluated.
func deny(reason string) Decision { return Decision{Errors: []string{reason}} }

// evaluate decides a request without the cache.
func (s *Set) evaluate(r Request) Decision {
	q, err := s.newQuery(r)
	if err != nil {
		return deny(err.Error())
	}
	if !s.Reaches(r) {
		return Decision{}
	}
	return s.decideQuery(q)
}

func (s *Set) decideQuery(q *cedarQuery) Decision {
	for _, p := range q.partitions {
		if p.broken != nil {
			return deny("a stored policy is invalid, so every request that its namespace's policies decide is denied: " + p.broken.Error())
		}
	}
	decision := q.evaluate(q.candidates(q.counted))
	if !decision.Allow {
		decision = s.findRequirements(q, decision)
	}
	return s.demandApproval(&q.source, decision)
}

// candidates yields the statements whose scope can match the request, in the form that form returns. It skips those whose form is nil.
func (q *cedarQuery) candidates(form func(statement) *cedar.Policy) statements {
	return func(yield func(types.PolicyID, *cedar.Policy) bool) {
		for s := range q.inScope {
			if q.ignores(s) {
				continue
			}
			if policy := form(s); policy != nil && !yield(s.id, policy) {
				return
			}
		}
	}
}

// inScope yields the statements whose scope can match the principal and the resource.
func (q *cedarQuery) inScope(yield func(statement) bool) {
	resources := slices.Compact([]types.EntityUID{{}, q.request.Resource, namespaceEntity(q.source.Resource.Namespace)})
	for _, p := range q.partitions {
		for _, scope := range q.scopes {
			positions := p.byResource[scope]
			for _, resource := range resources {
				for _, i := range positions[resource] {
					if !yield(p.all[i]) {
						return
					}
				}
			}
		}
	}
}

// counted returns a statement unchanged, or nil if it does not count for the request. Some actions need a permit that names them.
func (q *cedarQuery) counted(s statement) *cedar.Policy {
	switch r := &q.source; {
	case r.mustNameAction() && !decidesBreakGlass(s.policy),
		r.Action == IdentityIssueCertificate && r.Principal.Kind == identity.Workload && !decidesIssuingByWorkload(s.policy),
		r.breaksWorkloadRules(s), q.ignores(s):
		return nil
	}
	return s.policy
}

func (r *Request) mustNameAction() bool {
	spec := r.Action.Spec()
	return r.Action == ApprovalBreakGlass || spec.MustBeNamed && !(spec.ExceptForAdmins && r.isByAdministrator())
}

// applicablePartitions returns the partitions whose policies decide a request: always that of [System], and also that of the resource's
// namespace if the principal is in the same namespace. For a principal of System, only that namespace's forbids count.
// A request between two other namespaces has the partitions of both, also if a mapped group joins them.
func (s *Set) applicablePartitions(r Request) []*partition {
	if areSeparate(r.Principal.Namespace.String(), r.Resource.Namespace.String()) {
		all := append(s.partitionsOf(r.Resource.Namespace), s.namespaces[r.Principal.Namespace])
		return slices.DeleteFunc(all, func(p *partition) bool { return p == nil })
	}
	if forbids := s.forbidsBinding(&r); forbids != nil {
		return append(s.partitionsOf(systemNamespace), forbids)
	}
	if !r.isFromResourceNamespace() {
		return s.partitionsOf(systemNamespace)
	}
	return s.partitionsOf(r.Resource.Namespace)
}

// cedarQuery is a request in the form that Cedar evaluates.
type cedarQuery struct {
	request    types.Request
	source     Request           // the request that was converted
	parents    []types.EntityUID // the principal's groups and namespace
	entities   types.EntityMap   // the entities that policies have read, see Get
	scopes     []scopeKey        // index keys of the statements that can match the principal
	signIn     bool              // whether any policy reads the sign-in
	partitions []*partition      // see applicablePartitions

	needsNamedKey, needsNamedRoot bool // see narrowing.go
}

// newQuery checks a request against the action table and converts it to the form that Cedar evaluates.
func (s *Set) newQuery(r Request) (*cedarQuery, error) {
	spec, ok := actionSpecs()[r.Action]
	if !ok {
		return nil, fmt.Errorf("unknown action %q", r.Action)
	}
	if err := spec.checkRequest(r); err != nil {
		return nil, err
	}
	context, err := spec.toCedarContext(r.Context)
	if err != nil {
		return nil, err
	}
	if s.readsChange {
		context = withChange(context, &r)
	}
	r.IsAboutKey = s.namesKey(&r)
	subject := Subject{Principal: r.Principal, Groups: r.Groups}.entities()
	principal, parents := subject[0], append(subject[1:], namespaceEntity(r.Principal.Namespace))
	parents = append(parents, r.mappedParents()...)
	resource := types.NewEntityUID(types.EntityType(r.Resource.Type), types.String(r.Resource.id()))
	q := &cedarQuery{
		request:    types.Request{Principal: principal, Action: types.NewEntityUID("Action", types.String(r.Action)), Resource: resource, Context: context},
		source:     r,
		parents:    parents,
		signIn:     s.readsSignIn,
		partitions: s.applicablePartitions(r),
		scopes:     []scopeKey{{}, {kind: principal.Type}, {entity: principal}},
	}
	q.needsNamedKey, q.needsNamedRoot = r.IsAboutKey && s.guardsKey(&r), s.guardsRoot(&r)
	for i, parent := range parents {
		if !slices.Contains(parents[:i], parent) { // a group can be given twice
			q.scopes = append(q.scopes, scopeKey{entity: parent})
		}
	}
	return q, nil
}

// Get returns the principal or the resource. It implements types.EntityGetter. Get creates an entity only when a policy reads it, because
// most policies compare only the ids in the request.
func (q *cedarQuery) Get(uid types.EntityUID) (types.Entity, bool) {
	if entity, ok := q.entities[uid]; ok {
		return entity, true
	}
	var entity types.Entity
	switch uid {
	case q.request.Principal: // must precede the resource case: a device could be both, and has its groups only as the principal
		entity = newEntity(uid, q.source.Principal.Namespace, q.source.principalName(), q.parents...)
		if q.signIn {
			entity = q.source.SignIn.addTo(entity)
		}
	case q.request.Resource:
		entity = newEntity(uid, q.source.Resource.Namespace, q.source.Resource.Name.String(), namespaceEntity(q.source.Resource.Namespace))
	default:
		return types.Entity{}, false
	}
	if q.entities == nil {
		q.entities = types.EntityMap{}
	}
	q.entities[uid] = entity
	return entity, true
}

func namespaceEntity(namespace identity.Name) types.EntityUID {
	return types.NewEntityUID("Namespace", types.String(namespace.String()))
}

func newEntity(uid types.EntityUID, namespace identity.Name, name string, parents ...types.EntityUID) types.Entity {
	attributes := types.RecordMap{"namespace": types.String(namespace.String())}
	if name != "" {
		attributes["name"] = types.String(name)
	}
	parents = slices.DeleteFunc(parents, func(parent types.EntityUID) bool { return parent == uid }) // a namespace is not its own parent
	return types.Entity{UID: uid, Parents: types.NewEntityUIDSet(parents...), Attributes: types.NewRecord(attributes)}
}

// evaluate runs Cedar with the given policies.
func (q *cedarQuery) evaluate(policies cedar.PolicyIterator) Decision {
	result, diagnostic := cedar.Authorize(policies, q, q.request)
	var d Decision
	for _, e := range diagnostic.Errors {
		d.Errors = append(d.Errors, fmt.Sprintf("policy %s: %s", e.PolicyID, e.Message))
	}
	for _, reason := range diagnostic.Reasons {
		d.Policies = append(d.Policies, string(reason.PolicyID))
	}
	slices.Sort(d.Errors)
	slices.Sort(d.Policies)
	d.Allow = result == cedar.Allow && len(d.Errors) == 0
	return d
}

// checkRequest returns an error if no policy could permit the action to the request's principal or on its resource.
func (s ActionSpec) checkRequest(r Request) error {
	switch {
	case !slices.Contains(s.Principals, r.Principal.Kind):
		return fmt.Errorf("no policy can permit %s to a principal of the type %s", s.Name, entityTypes[r.Principal.Kind])
	case r.Principal.Namespace.IsZero() || r.Principal.Name.IsZero():
		return fmt.Errorf("the principal has no name")
	case !slices.Contains(s.Resources, r.Resource.Type):
		return fmt.Errorf("%s does not apply to a %s", s.Name, r.Resource.Type)
	case r.Resource.Namespace.IsZero():
		return fmt.Errorf("the %s has no namespace", r.Resource.Type)
	case r.Resource.Type.hasName() && r.Resource.Name.IsZero():
		return fmt.Errorf("the %s has no name", r.Resource.Type)
	case !r.Resource.Type.hasName() && !r.Resource.Name.IsZero():
		return fmt.Errorf("a %s cannot have a name", r.Resource.Type)
	case (r.Resource.Type == Cluster || r.Resource.Type == Audit) && r.Resource.Namespace.String() != System:
		return fmt.Errorf("the %s resource must be in the namespace %s", r.Resource.Type, System)
	}
	return nil
}

// toCedarContext converts a request's context to a Cedar record. It returns an error if an attribute is missing, not declared for the action, or has the
// wrong type.
func (s ActionSpec) toCedarContext(context map[string]any) (types.Record, error) {
	m := make(types.RecordMap, len(context))
	var missing []string
	defaults := 0
	for _, a := range s.Context {
		v, ok := context[a.Name]
		if !ok && a.Default != nil {
			v, defaults = a.Default, defaults+1
		} else if !ok {
			if !a.Optional {
				missing = append(missing, fmt.Sprintf("%s (%s)", a.Name, a.Type))
			}
			continue
		}
		value := a.Type.toCedar(v)
		if value == nil {
			return types.Record{}, fmt.Errorf("context of %s: %s must be of type %s", s.Name, a.Name, a.Type)
		}
		m[types.String(a.Name)] = value
	}
	if len(missing) > 0 {
		return types.Record{}, fmt.Errorf("missing attributes for %s: %s", s.Name, strings.Join(missing, ", "))
	}
	if len(m) != len(context)+defaults {
		return types.Record{}, fmt.Errorf("the context of %s has an attribute that the action does not declare", s.Name)
	}
	return types.NewRecord(m), nil
}

// toCedar converts an attribute's value to Cedar. It returns nil if v does not have the type t.
func (t ContextType) toCedar(v any) types.Value {
	switch v := v.(type) {
	case string:
		if t == TypeString {
			return types.String(v)
		}
	case int64:
		if t == TypeLong {
			return types.Long(v)
		}
	case bool:
		if t == TypeBool {
			return types.Boolean(v)
		}
	}
	return nil
}
