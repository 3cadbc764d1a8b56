package policy

import (
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/storage/cache"
)

// Set is a compiled set of policies. It is immutable and safe for concurrent use. The zero Set denies everything.
type Set struct {
	namespaces map[identity.Name]*partition
	documents  map[documentKey]*compiledDocument
	stored     []Stored               // what the set was compiled from
	decisions  cache.Recent[Decision] // they never become invalid, because the set is immutable
	readsHost  bool
	broken     error // if not nil, the set denies every request for this reason
	period     period
	isWide     bool // it decides as release 0.9.0 did: see narrowing.go

	readsSignIn    bool
	readsVaultPath bool
	readsChange    bool                            // a policy reads context.loosens or context.reveals
	requirements   map[types.PolicyID]Requirements // of the statements that have any

	secretPermits map[types.PolicyID]*compiledDocument // the permits with @only or @share
	secrets       map[string]bool                      // the credentials and the namespaces that they name
	parts         map[types.PolicyID]partOfPermit      // the permits of the roles for a path or a prefix
	credentials   Credentials                          // may be nil
	clock         func() time.Time                     // may be nil
}

type documentKey struct{ namespace, name identity.Name }

// compiledDocument is a compiled [Document].
type compiledDocument struct {
	document   Document
	statements []statement
}

// statement is one permit or forbid statement of a document.
type statement struct {
	id       types.PolicyID
	document documentKey
	policy   *cedar.Policy
	strict   *cedar.Policy // the result of strictPolicy, for [Set.PermitsEveryClass]
	scope    scopeKey
	mentions conditionReferences
	// readsHost is the result of hasHostCondition.
	readsHost bool

	requirements     Requirements // zero unless the statement is a forbid with @second_factor or @approvals
	shares           bool         // it is a permit with @share
	isOnlyForSecret  bool         // it is a permit with @only or @share
	end              time.Time    // of a permit with @until
	isForWorkloads   bool         // see [Stored.IsForWorkloads]; only set in a partition
	isOfGrant        bool         // likewise for [Stored.Grant]
	hasSecretChanges bool         // likewise for [Stored.HasSecretChanges]
}

// tree returns the statement's syntax tree. Callers must not modify it.
func (s statement) tree() *ast.Policy { return (*ast.Policy)(s.policy.AST()) }

// scopeKey says which principals a statement's scope can match: an entity (the principal, or a group or namespace that it is in), or
// a type of principals. If both are empty, the statement can match all principals.
type scopeKey struct {
	entity types.EntityUID
	kind   types.EntityType
}

// partition contains the compiled policies of one namespace.
type partition struct {
	all   []statement
	index map[scopeKey][]statement
	// byResource has the positions in all. Its inner key is the result of [statement.resourceKey].
	byResource map[scopeKey]map[types.EntityUID][]int
	broken     error // why stored policies are invalid; if not nil, every request that this namespace's policies decide is denied

	strictest    Requirements // the requirements of all statements together
	namesRenewal bool         // a statement names DeviceRenew

	forbids *partition // the same without permits; nil if nothing is left
}

func newPartition() *partition {
	return &partition{index: map[scopeKey][]statement{}, byResource: map[scopeKey]map[types.EntityUID][]int{}}
}

// resourceKey returns the one resource or namespace that a statement's scope is for, or the zero entity.
func (s statement) resourceKey() types.EntityUID {
	if entity := scopeEntity(s.tree().Resource); entity.Type != "Group" { // a device that asks about itself is in its groups
		return entity
	}
	return types.EntityUID{}
}

func (p *partition) add(s statement) {
	if p.byResource[s.scope] == nil {
		p.byResource[s.scope] = map[types.EntityUID][]int{}
	}
	positions, key := p.byResource[s.scope], s.resourceKey()
	positions[key] = append(positions[key], len(p.all))
	p.all, p.index[s.scope] = append(p.all, s), append(p.index[s.scope], s)
	if !s.requirements.IsZero() {
		p.strictest = p.strictest.And(s.requirements)
	}
}

// Compile compiles stored policies. An invalid policy denies every request that depends on its namespace's policies; see [Set.InvalidPolicies]. Other
// requests are unaffected. Compile reuses unchanged policies from old, which can be nil. The result is for the same moment as old.
func Compile(old *Set, stored []Stored) *Set {
	if old == nil {
		old = &Set{}
	}
	return compileAt(old, stored, old.period.asOf)
}

// compileAt leaves out the permits that have ended by now.
func compileAt(old *Set, stored []Stored, now time.Time) *Set {
	set := &Set{stored: stored, namespaces: map[identity.Name]*partition{}, documents: map[documentKey]*compiledDocument{}, requirements: map[types.PolicyID]Requirements{}}
	set.secretPermits, set.secrets = map[types.PolicyID]*compiledDocument{}, map[string]bool{}
	set.parts = map[types.PolicyID]partOfPermit{}
	set.credentials, set.isWide, set.clock, set.period.asOf = old.credentials, old.isWide, old.clock, now
	for _, one := range stored {
		p := set.namespaces[one.Namespace]
		if p == nil {
			p = newPartition()
			set.namespaces[one.Namespace] = p
		}
		key := documentKey{one.Namespace, one.ID}
		document, err := (*compiledDocument)(nil), one.Fault
		if old.documents[key] != nil && old.documents[key].document == one.Document {
			document = old.documents[key]
		}
		if document == nil && err == nil {
			document, err = compileDocument(one.Document)
		}
		if err != nil {
			p.broken = errors.Join(p.broken, err)
			continue
		}
		set.documents[key] = document
		for _, s := range document.statements {
			s.isForWorkloads, s.hasSecretChanges, s.isOfGrant = one.IsForWorkloads, one.HasSecretChanges, one.Grant != nil
			p.namesRenewal = p.namesRenewal || s.namesAction(DeviceRenew) // the end of a permit must not open renewal to all
			if hasEnded := set.period.note(s.end); hasEnded {
				continue
			}
			if s.mentions.vaultPath && !s.hasSecretChanges && s.testsVaultPath() {
				s.policy, err = s.withoutPathInChanges()
				s.readsHost, p.broken = hasHostCondition(s.policy), errors.Join(p.broken, err)
			}
			p.add(s)
			set.readsHost = set.readsHost || s.readsHost
			set.readsSignIn = set.readsSignIn || s.mentions.signIn
			set.readsChange = set.readsChange || s.mentions.change
			set.readsVaultPath = set.readsVaultPath || s.mentions.vaultPath
			if s.isOnlyForSecret {
				set.secretPermits[s.id], set.secrets[string(scopeEntity(s.tree().Resource).ID)] = document, true
			}
			if one.Grant != nil && one.Grant.IsPattern() {
				set.parts[s.id] = partOfPermit{one.Grant.Part, one.Grant.Namespace.String()}
			}
			if !s.requirements.IsZero() {
				set.requirements[s.id] = s.requirements
			}
		}
	}
	for _, p := range set.namespaces {
		p.forbids = p.withoutPermits()
	}
	return set
}

// partitionsOf returns the partitions of a namespace and of [System], if they have policies.
func (s *Set) partitionsOf(namespace identity.Name) []*partition {
	return slices.DeleteFunc(slices.Compact([]*partition{s.namespaces[namespace], s.namespaces[systemNamespace]}), func(p *partition) bool { return p == nil })
}

// ReadsVaultPath reports whether any decision can depend on [VaultPathAttribute].
func (s *Set) ReadsVaultPath() bool { return s.readsVaultPath }

// DenyAll returns a set that denies every request because of err.
func DenyAll(err error) *Set { return &Set{broken: err} }

// Err returns why the set denies every request, or nil if it does not.
func (s *Set) Err() error { return s.broken }

// Names yields the namespace and the name of each valid policy, in no order.
func (s *Set) Names() iter.Seq2[identity.Name, identity.Name] {
	return func(yield func(identity.Name, identity.Name) bool) {
		for key := range s.documents {
			if !yield(key.namespace, key.name) {
				return
			}
		}
	}
}

// InvalidPolicies yields each namespace that has an invalid stored policy, with the reason.
func (s *Set) InvalidPolicies() iter.Seq2[identity.Name, error] {
	return func(yield func(identity.Name, error) bool) {
		for namespace, p := range s.namespaces {
			if p.broken != nil && !yield(namespace, p.broken) {
				return
			}
		}
	}
}

// scopeOf returns the index key for a principal scope. For "is T in E" this is the entity E, because fewer principals match E
// than T.
func scopeOf(scope ast.IsPrincipalScopeNode) scopeKey {
	if is, ok := scope.(ast.ScopeTypeIs); ok {
		return scopeKey{kind: is.Type}
	}
	return scopeKey{entity: scopeEntity(scope)}
}

// scopeEntity returns the entity that a principal or resource scope names, or the zero entity.
func scopeEntity(scope ast.IsScopeNode) types.EntityUID {
	switch scope := scope.(type) {
	case ast.ScopeTypeEq:
		return scope.Entity
	case ast.ScopeTypeIn:
		return scope.Entity
	case ast.ScopeTypeIsIn:
		return scope.Entity
	}
	return types.EntityUID{}
}

// namesAction reports whether the statement names the action in its scope or in a condition.
func (s statement) namesAction(action Action) bool {
	uid := cedar.NewEntityUID("Action", cedar.String(action))
	return scopeNamesAction(s.policy, uid) || slices.Contains(s.mentions.entities, uid)
}

func scopeNamesAction(p *cedar.Policy, action cedar.EntityUID) bool {
	scope := (*ast.Policy)(p.AST()).Action
	set, _ := scope.(ast.ScopeTypeInSet)
	return scopeEntity(scope) == action || slices.Contains(set.Entities, action)
}

// statements is a sequence of statements that Cedar can evaluate.
type statements iter.Seq2[types.PolicyID, *cedar.Policy]

// All implements cedar.PolicyIterator.
func (s statements) All() iter.Seq2[types.PolicyID, *cedar.Policy] {
	return iter.Seq2[types.PolicyID, *cedar.Policy](s)
}

// terms yields each term of the conditions, and then the terms inside it.
func terms(conditions []ast.ConditionType) iter.Seq[ast.IsNode] {
	return func(yield func(ast.IsNode) bool) {
		more := true
		for _, condition := range conditions {
			ast.Inspect(ast.NewNode(condition.Body), func(term ast.IsNode) bool {
				more = more && yield(term)
				return more
			})
		}
	}
}

// mentionedAttribute returns the name of the attribute that a term reads or tests in any value, or "".
func mentionedAttribute(term ast.IsNode) string {
	switch term := term.(type) {
	case ast.NodeTypeAccess:
		return string(term.Value)
	case ast.NodeTypeHas:
		return string(term.Value)
	}
	return ""
}
