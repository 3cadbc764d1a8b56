package policy

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/internal/slicesx"
)

// Inventory says what exists in a cluster. A [Reviewer] compares policies with it.
type Inventory struct {
	Brokers    []string          // all values of context.broker
	Hosts      func() []string   // all values of context.host; can be nil
	Identities iter.Seq[Subject] // can be nil
	// FindIdentity is quicker than Identities. It can be nil.
	FindIdentity func(identity.Principal) (Subject, bool)
	Credentials  CredentialLister // can be nil
	// Others lists the resources of the remaining types. It can be nil.
	Others ResourceLister
	// Planned are the resources that the reviewed request or its plan stores.
	Planned []Resource
	// PlannedPeople are the namespaces in which an issuer of that plan creates people.
	PlannedPeople []string
	// PlannedPolicies are those that the plan stores.
	PlannedPolicies []Document
	IsPlan          bool
	// IsStrict makes a missing identity, or a likely misspelling, an error in a permit too. Nobody reads the warnings of a CI job.
	IsStrict bool
	// IsIncomplete means that some credentials could not be listed.
	IsIncomplete bool
	// Stored has the cluster's present policies. It can be nil.
	Stored *Set
	// Trades reports whether a namespace has a key of an exchange. The zero name asks about all namespaces.
	Trades func(namespace identity.Name) bool
	// Misspelling returns how the brokers of some credentials write a symbol, or "" if one of them may write it as it is. It ignores
	// a broker whose spelling is among the alternatives, which the same comparison lists.
	Misspelling func(symbol string, credentials []Resource, alternatives ...string) string
}

// ResourceLister returns "namespace/name" of all resources of a type, if they are known.
type ResourceLister func(ResourceType) (ids []string, areKnown bool)

// Mistakes lists the parts of a valid policy that probably do not do what its author meant.
type Mistakes struct {
	// Errors are comparisons with impossible values, permits without effect, forbids that miss what they name, permits of "warder secret
	// allow" for an unknown identity, and characters that mislead a reader. A node refuses to store such a policy, but keeps using a
	// stored one.
	Errors   []Problem
	Warnings []Problem
}

// Reviewer finds mistakes that Cedar's schema cannot show.
type Reviewer struct {
	Inventory
	ids map[types.EntityType]map[string]bool // see [Reviewer.idsOf]
}

// NewReviewer returns a reviewer for the policies of a cluster.
func NewReviewer(inventory Inventory) *Reviewer {
	if inventory.Identities == nil {
		inventory.Identities = slices.Values([]Subject(nil))
	}
	return &Reviewer{inventory, map[types.EntityType]map[string]bool{}}
}

// Check reviews a policy before it is stored. It returns the warnings, and a sentence for each statement that says whom and what it covers.
// If the policy is invalid or its review has errors, the error is an [InvalidError]. An error in a statement that is
// stored already is only a warning, so that it holds back no new forbid beside it.
func (r *Reviewer) Check(doc Document) (warnings []Problem, coverage []string, err error) {
	compiled, err := compileDocument(doc)
	if err != nil {
		return nil, nil, err
	}
	review := r.review(compiled, r.Stored, nil)
	if len(review.Errors) > 0 {
		return nil, nil, &InvalidError{Policy: doc.fullName(), Problems: review.Errors}
	}
	if r.IsPlan { // nobody reads the coverage of its steps
		return review.Warnings, nil, nil
	}
	return review.Warnings, slicesx.Map(compiled.statements, r.describe), nil
}

// Reviews yields each valid policy of a set with its review, sorted by name.
func (r *Reviewer) Reviews(s *Set) iter.Seq2[Document, Mistakes] {
	return func(yield func(Document, Mistakes) bool) {
		byName := func(a, b *compiledDocument) int { return cmp.Compare(a.document.fullName(), b.document.fullName()) }
		withoutToken := s.permitsWithoutToken(r.Identities)
		r.Stored = s
		for _, d := range slices.SortedFunc(maps.Values(s.documents), byName) {
			if !yield(d.document, r.review(d, nil, withoutToken)) {
				return
			}
		}
	}
}

// review checks one policy. The statements that excused has get only warnings. withoutToken is the result of [Set.permitsWithoutToken].
func (r *Reviewer) review(d *compiledDocument, excused *Set, withoutToken map[cedar.PolicyID]identity.Principal) (review Mistakes) {
	review = reviewCharacters(d.document.Text)
	list := make(cedar.PolicyList, len(d.statements))
	for n, s := range d.statements {
		list[n] = s.policy
	}
	for n, s := range d.statements {
		one := statementReviewer{Reviewer: r, statement: s, text: statementText(d.document.Text, list, n), found: &review}
		tree, earlierErrors := s.tree(), len(review.Errors)
		one.checkReaches(tree)
		one.checkMappedGroups()
		one.checkNamesLogins()
		if who, lacksToken := withoutToken[s.id]; lacksToken {
			one.warn("permit", who.String()+" cannot use this permit, because it gets tokens only for the secrets of warder secret allow",
				"permit token.issue too, or run warder secret allow for each secret")
		}
		one.checkForbidReaches()
		if n == 0 {
			one.checkNamespaceIsUsed(d.statements)
		}
		one.checkExists(scopeEntity(tree.Principal))
		one.checkExists(scopeEntity(tree.Resource))
		for term := range terms(tree.Conditions) {
			one.checkTerm(term)
		}
		if own := review.Errors[earlierErrors:]; len(own) > 0 && excused.isStored(s) {
			review.Warnings, review.Errors = append(review.Warnings, own...), review.Errors[:earlierErrors]
		}
	}
	return review
}

// statementReviewer adds the mistakes of one statement to a review.
type statementReviewer struct {
	*Reviewer
	statement statement
	text      statementSource
	found     *Mistakes
}

// add appends a problem at the position of a word, unless the list is full or has it already.
func (r statementReviewer) add(list *[]Problem, word, message, hint string) {
	if len(*list) >= maxProblems {
		return
	}
	line, column := r.text.find(word)
	*list = slicesx.AppendNew(*list, Problem{Line: line, Column: column, Message: message, Hint: hint})
}

func (r statementReviewer) refuse(word, message, hint string) {
	r.add(&r.found.Errors, word, message, hint)
}

func (r statementReviewer) warn(word, message, hint string) {
	r.add(&r.found.Warnings, word, message, hint)
}

// describeMissing describes an entity that does not exist. The author of a policy outside System must not learn what other namespaces
// contain.
func (r statementReviewer) describeMissing(uid types.EntityUID) (message, hint string, isMissing bool) {
	id := string(uid.ID)
	if !r.isMissing(uid) || !r.statement.sees(id) {
		return "", "", false
	}
	isPlanned := slices.ContainsFunc(r.Planned, func(p Resource) bool { return p.Type == ResourceType(uid.Type) && p.id() == id })
	if isPlanned || r.isMapped(uid) {
		return "", "", false
	}
	message, hint = uid.String()+" does not exist", "correct the name, or create it"
	switch uid.Type {
	case "Group":
		message, hint = "no identity is in "+uid.String(), "correct the name, or add identities with warder identity groups"
	case "Namespace":
		message, hint = uid.String()+" has no identities and no credentials", "check the name"
	}
	if similar := r.nearestTo(uid); similar != "" {
		hint = "did you mean " + similar + "?"
	}
	if r.mayBeCreated(uid) {
		hint = "name the person after the first sign-in, because a name that a permit expects is given to nobody"
	}
	return message, hint, true
}

// coversNamespace reports whether a statement can apply to the identities and resources of a namespace.
func (s statement) coversNamespace(namespace identity.Name) bool {
	return s.document.namespace == namespace || s.document.namespace.String() == System
}

// scopeType returns the only type that a scope matches, or "" if it matches several.
func scopeType(scope ast.IsScopeNode) ResourceType {
	switch scope := scope.(type) {
	case ast.ScopeTypeIs:
		return ResourceType(scope.Type)
	case ast.ScopeTypeIsIn:
		return ResourceType(scope.Type)
	case ast.ScopeTypeIn:
		if scope.Entity.Type == types.EntityType(Namespace) {
			return ""
		}
	}
	return ResourceType(scopeEntity(scope).Type)
}

// describe says which identities, actions and resources are in a statement's scope now.
func (r *Reviewer) describe(s statement) string {
	tree := s.tree()
	var identities, actions []string
	candidates := r.Identities
	if named, exists := r.identityNamed(s.scope.entity); exists {
		candidates = slices.Values([]Subject{named})
	}
	for subject := range candidates {
		if r.appliesTo(s, subject) && s.coversPrincipal(subject) {
			identities = append(identities, subject.Principal.String())
		}
	}
	slices.Sort(identities)
	onlyCredentials := true
	for spec := range Actions() {
		if s.coversAction(types.NewEntityUID("Action", types.String(spec.Name))) {
			actions = append(actions, string(spec.Name))
			onlyCredentials = onlyCredentials && slices.Contains(spec.Resources, Credential)
		}
	}
	what := shortList(actions, "no action")
	if _, isAll := tree.Action.(ast.ScopeTypeAll); isAll {
		what = "every action"
	}
	identities = append(r.mappedMembersIn(s), identities...)
	verb, conditions := "permits", ""
	switch {
	case !s.requirements.IsZero():
		verb = "demands further steps for"
	case tree.Effect == ast.EffectForbid:
		verb = "forbids"
	}
	if len(tree.Conditions) > 0 {
		conditions = ", under its conditions"
	}
	return fmt.Sprintf("%s %s %s by %s on %s%s", s.id, verb, what, shortList(identities, "nobody yet"), r.describeResources(s, onlyCredentials), conditions)
}

// appliesTo reports whether a statement counts for an identity. A namespace's forbid also binds those of System, except administrators.
func (r *Reviewer) appliesTo(s statement, who Subject) bool {
	if s.coversNamespace(who.Principal.Namespace) {
		return true
	}
	if s.policy.Effect() != cedar.Forbid || r.Stored == nil {
		return false
	}
	return who.Principal.Namespace == systemNamespace && r.isNarrowed() && !slices.Contains(who.Groups, identity.MustName(AdminGroup))
}

func (r *Reviewer) describeResources(s statement, onlyCredentials bool) string {
	scope := s.tree().Resource
	kind, entity := scopeType(scope), scopeEntity(scope)
	if kind == "" && onlyCredentials {
		kind = Credential
	}
	if kind != "" && kind == ResourceType(entity.Type) {
		return strings.ToLower(string(kind)) + ":" + string(entity.ID)
	}
	what, namespace := "every "+strings.ToLower(cmp.Or(string(kind), "resource")), cmp.Or(string(entity.ID), s.document.namespace.String())
	if kind == Credential && s.isOnlyForSecret {
		what = "every secret"
	}
	if entity == (types.EntityUID{}) && namespace == System {
		return what
	}
	return what + " of the namespace " + namespace
}

const shownNames = 5

// shortList joins the first names of a list, and counts the others.
func shortList(names []string, ifEmpty string) string {
	if len(names) > shownNames {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:shownNames], ", "), len(names)-shownNames)
	}
	return cmp.Or(strings.Join(names, ", "), ifEmpty)
}
