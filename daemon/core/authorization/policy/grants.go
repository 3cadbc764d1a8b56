// SPDX-License-Identifier: Apache-2.0

package policy

import (
	"slices"
	"time"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"

	"warder/daemon/core/authorization/grant"
	"warder/daemon/core/base/identity"
	"warder/keystore/kv"
)

// This file has what the policies say about grants. Package grant writes their text.

// The actions of the role owner. They give nothing without that role, whose part and end limit them: see [Set.OwnedParts].
var (
	GrantRead = Declare(ActionSpec{
		Name: "grant.read", Resources: on(Namespace), Principals: operators(), MustBeNamed: true,
		Doc: "list the grants and readers of the secrets that the caller owns; only the role owner gives it",
	})
	GrantWrite = Declare(ActionSpec{
		Name: "grant.write", Resources: on(Namespace), Principals: operators(), MustBeNamed: true,
		Doc: "grant and revoke roles for the secrets that the caller owns; only the role owner gives it",
	})
)

// The attributes that keep a role within its part.
const (
	// MovesAttribute is true if a request gives a secret another path in Vault, or one that does not lead to its name.
	MovesAttribute = "moves"
	// RestoredPathAttribute is the path in Vault of the version that a request restores.
	RestoredPathAttribute = "restored_path"
)

// MovesContext declares [MovesAttribute].
func MovesContext() ContextAttribute {
	const doc = "whether the secret gets another path in Vault, or one that does not lead to its name"
	return ContextAttribute{Name: MovesAttribute, Type: TypeBool, Default: false, Doc: doc}
}

// WriteOf returns the write that stores a grant.
func WriteOf(g grant.Grant) Write {
	return Write{ID: g.PolicyName(), Namespace: g.PolicyNamespace(), Text: g.Text(), Grant: &g}
}

// NeedsRelease0100 reports whether a node of release 0.9.0 would find the policy invalid, because it has a newer action or attribute.
func (d Document) NeedsRelease0100() bool {
	compiled, err := compileDocument(d)
	return err == nil && slices.ContainsFunc(compiled.statements, statement.needsRelease0100)
}

func (s statement) needsRelease0100() bool {
	for term := range terms(s.tree().Conditions) {
		if slices.Contains([]string{MovesAttribute, RestoredPathAttribute, VaultEndpointAttribute}, mentionedAttribute(term)) {
			return true
		}
	}
	newActions := []Action{GrantRead, GrantWrite, CertificateIssue, CertificateRevoke, "credential.destroy"}
	return slices.ContainsFunc(newActions, s.namesAction) || s.policy.Annotations()[shareAnnotation] == shareRole
}

// Grants returns the stored policies that are grants, including those that have ended.
func (s *Set) Grants() []Stored {
	return slices.DeleteFunc(slices.Clone(s.stored), func(one Stored) bool { return one.Grant == nil })
}

// OwnedParts returns the grants of the role owner that permit a request for [GrantRead] or [GrantWrite].
func (s *Set) OwnedParts(r Request) (owned []grant.Grant) {
	decision := s.Decide(r)
	if decision.Denied() {
		return nil
	}
	for _, one := range s.Grants() {
		if slices.Contains(decision.Policies, one.fullName()+"/"+grant.OwnerPermit) {
			owned = append(owned, *one.Grant)
		}
	}
	return owned
}

// SampleRequest returns a request for an action on a resource that a grant covers. vaultPath is that of the grant's one secret.
func SampleRequest(who Subject, action Action, g grant.Grant, vaultPath string) Request {
	spec := action.Spec()
	r := Request{Principal: who.Principal, Groups: who.Groups, SignIn: who.SignIn, Action: action, Context: spec.placeholderContext()}
	r.Resource = placeholderResource(spec.Resources[0], g.Namespace)
	r.Destroys = new(false) // no role lets anybody destroy
	if action == TokenIssue {
		r.Resource = Resource{Token, who.Principal.Namespace, who.Principal.Name}
	}
	if r.Resource.Type != Credential {
		return r
	}
	name, path := g.Sample()
	if g.Secret != "" {
		path = vaultPath
	}
	r.Resource.Name = name
	if slices.ContainsFunc(spec.Context, func(a ContextAttribute) bool { return a.Name == VaultPathAttribute }) {
		r.Context[VaultPathAttribute] = path
	}
	return r
}

// varyingParts returns a question that hides all in which the requests under a grant can differ from its sample.
func varyingParts(sample Request, g grant.Grant) Question {
	asked := Question{Request: sample, Unknown: []string{SignInAttribute, LoosensAttribute}}
	for _, attribute := range sample.Action.Spec().Context {
		if attribute.Name != VaultPathAttribute || g.Secret == "" {
			asked.Unknown = append(asked.Unknown, attribute.Name)
		}
	}
	if g.Secret == "" {
		asked.Resource, asked.within = Resource{}, sample.Resource.Namespace
	}
	return asked
}

// forbids returns the forbids that count for a query.
func (q *cedarQuery) forbids() []statement {
	return slices.DeleteFunc(q.statementsForAction(), func(one statement) bool { return one.policy.Effect() != cedar.Forbid })
}

// DecideByForbids decides a request as if a permit matched it. The decision names only forbids.
func (s *Set) DecideByForbids(r Request) Decision {
	q, err := s.newQuery(r)
	if err != nil {
		return deny(err.Error())
	}
	matched := q.evaluate(q.candidates(func(one statement) *cedar.Policy {
		if one.policy.Effect() != cedar.Forbid {
			return nil
		}
		return q.counted(one)
	}))
	isPlain := func(id string) bool { return s.requirements[types.PolicyID(id)].IsZero() }
	if len(matched.Errors) > 0 || slices.ContainsFunc(matched.Policies, isPlain) {
		return matched
	}
	for _, id := range matched.Policies {
		matched.Requirements = matched.Requirements.And(s.requirements[types.PolicyID(id)])
	}
	matched.Allow = matched.Requirements.IsZero()
	return matched
}

// ForbidOfAll returns the ID of a forbid that denies every request like a grant's sample, or "".
func (s *Set) ForbidOfAll(sample Request, g grant.Grant) string {
	q, err := s.newQuery(sample)
	if err != nil {
		return ""
	}
	varying := varyingParts(sample, g)
	for _, one := range q.forbids() {
		if !one.requirements.IsZero() {
			continue
		}
		tree := *one.tree()
		tree.Conditions = boundConditions(tree.Conditions, true, varying.hides)
		always := cedar.NewPolicyFromAST((*publicast.Policy)(&tree))
		if len(q.evaluate(statements(func(yield func(types.PolicyID, *cedar.Policy) bool) { yield(one.id, always) })).Policies) > 0 {
			return string(one.id)
		}
	}
	return ""
}

// Avoided is what holds back an owner's requests under a grant, and not those of the grantee.
type Avoided struct {
	Forbid   string // the ID of a forbid that no second factor or approval lifts, or ""
	Required Requirements
}

// AvoidedBy compares the samples of an owner and a grantee. isCovered reports whether the grant covers a secret that a forbid names.
func (s *Set) AvoidedBy(owner, grantee Request, g grant.Grant, isCovered func(secret identity.Name) bool) (avoided Avoided) {
	ofGrantee := s.possibleForbids(grantee, varyingParts(grantee, g))
	asOwner := varyingParts(owner, g)
	asOwner.Unknown = slices.DeleteFunc(asOwner.Unknown, func(name string) bool { return name == SignInAttribute })
	for _, one := range s.possibleForbids(owner, asOwner) {
		if slices.ContainsFunc(ofGrantee, func(other statement) bool { return other.id == one.id }) {
			continue
		}
		if named := one.onlyResource(); named.Type == Credential && (named.Namespace != g.Namespace || !isCovered(named.Name)) {
			continue
		}
		if one.requirements.IsZero() {
			return Avoided{Forbid: string(one.id)}
		}
		avoided.Required = avoided.Required.And(one.requirements)
	}
	return avoided
}

// possibleForbids returns the forbids that match for some values of the varying parts.
func (s *Set) possibleForbids(sample Request, varying Question) []statement {
	q, err := s.newQuery(sample)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(q.forbids(), func(one statement) bool {
		scope := scopeNamespace(one.tree().Resource)
		isElsewhere := scope != "" && scope != sample.Resource.Namespace.String()
		return isElsewhere || !varying.matches(q, one, false)
	})
}

// HasCredential reports whether a credential is stored.
func (r *Reviewer) HasCredential(secret Resource) bool {
	return !r.isMissing(types.NewEntityUID(types.EntityType(Credential), types.String(secret.id())))
}

// EndGrantsTx deletes the grants for one secret that were stored by a time, or all if that is zero. It returns them.
// They count as disallowed.
func EndGrantsTx(tx *kv.Tx, secret Resource, storedBy time.Time) (ended []grant.Grant, _ error) {
	var writes []Write
	for _, namespace := range slices.Compact([]identity.Name{secret.Namespace, systemNamespace}) {
		all, err := readAll(tx, kv.K(keyPrefix, namespace.String()))
		if err != nil {
			return nil, err
		}
		for _, one := range all {
			if one.isGrantFor(secret) && (storedBy.IsZero() || !one.Updated.After(storedBy)) {
				ended, writes = append(ended, *one.Grant), append(writes, Write{Document: one.Document, Deletes: true})
			}
		}
	}
	return ended, writeRecords(tx, writes, nil, false)
}

func (s Stored) isGrantFor(secret Resource) bool {
	return s.Grant != nil && s.Grant.Namespace == secret.Namespace && s.Grant.Secret == secret.Name.String()
}
