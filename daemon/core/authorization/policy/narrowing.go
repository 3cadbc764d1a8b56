package policy

import (
	"fmt"
	"slices"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/keystore/kv"
)

// Release 0.10.0 adds three built-in rules that narrow what stored policies give:
//
//   - A namespace's forbids bind the identities of [System] too: see foreignforbids.go.
//   - A permit reveals an exchange's key only if its scope names that credential.
//   - A permit gives an SSH certificate for root only if a condition names that login.
//
// The last two are in this file, and spare the members of [AdminGroup]. All three begin with the release's feature.

// What the rule for SSH certificates reads. Package secrets declares the action.
const (
	SSHSign        = Action("ssh.sign")
	LoginAttribute = "ssh_principal"
	RootLogin      = "root"
)

// NarrowOnlyIf makes the store decide as release 0.9.0 did until isOn reports true. isOn must read only records below prefix. The store
// reads them together with the policies, so all nodes begin the rules at the same change. Call it before [Store.Run].
func (s *Store) NarrowOnlyIf(prefix kv.Key, isOn func(*kv.Tx) (bool, error)) {
	s.watcher.Close()
	s.watcher, s.narrows = s.db.FollowAll(kv.K(keyPrefix), prefix), isOn
}

// readFeature follows a change of the records that [Store.NarrowOnlyIf] has named. The caller holds s.mu.
func (s *Store) readFeature(tx *kv.Tx) error {
	isOn, err := s.narrows(tx)
	if isWide := !isOn; isWide != s.isWide {
		s.isWide, s.isCompiled = isWide, false
	}
	return err
}

// IsNarrowed reports whether the three rules of release 0.10.0 apply.
func (s *Set) IsNarrowed() bool { return !s.isWide }

// WithNarrowing returns the same policies with or without the three rules of release 0.10.0.
func (s *Set) WithNarrowing(applies bool) *Set {
	if s.broken != nil || s.IsNarrowed() == applies {
		return s
	}
	set := Compile(s, s.stored)
	set.isWide = !applies
	return set
}

// guardsKey reports whether a request needs a permit that names its resource, should that be an exchange's key.
func (s *Set) guardsKey(r *Request) bool {
	return s.IsNarrowed() && r.Action == CredentialReveal && !r.isByAdministrator()
}

// guardsRoot reports whether a request needs a permit that names the login root.
func (s *Set) guardsRoot(r *Request) bool {
	if r.Action != SSHSign || r.Context[LoginAttribute] != RootLogin {
		return false
	}
	return s.IsNarrowed() && !r.isByAdministrator()
}

// ignores is [Request.ignores] with the rules for keys and for root.
func (q *cedarQuery) ignores(s statement) bool {
	switch {
	case s.policy.Effect() != cedar.Permit:
		return false
	case q.needsNamedKey && !s.namesCredential():
		return true
	case q.needsNamedRoot && !s.namesRoot():
		return true
	}
	return q.source.ignores(s)
}

func (s statement) namesCredential() bool {
	return ResourceType(scopeEntity(s.tree().Resource).Type) == Credential
}

// namesRoot reports whether the statement holds only for some logins, and compares the login with "root".
func (s statement) namesRoot() bool {
	if !s.limitsLogins() {
		return false
	}
	isRoot := func(term ast.IsNode) bool {
		literal, _ := term.(ast.NodeValue)
		return literal.Value == types.String(RootLogin)
	}
	for term := range terms(s.tree().Conditions) {
		switch term.(type) {
		case ast.NodeTypeEquals, ast.NodeTypeContains, ast.NodeTypeContainsAny, ast.NodeTypeContainsAll:
			if hasTerm(term, isLogin) && hasTerm(term, isRoot) {
				return true
			}
		}
	}
	return false
}

// limitsLogins reports whether each way to meet the statement's conditions has a test of the login.
func (s statement) limitsLogins() bool {
	return slices.ContainsFunc(s.tree().Conditions, func(c ast.ConditionType) bool {
		return needsLogin(c.Body, c.Condition == ast.ConditionWhen)
	})
}

// needsLogin reports whether an expression can have the wanted value only after a test of the login.
func needsLogin(n ast.IsNode, wanted bool) bool {
	operands := func(of ast.BinaryNode, needsBoth bool) bool {
		if needsBoth {
			return needsLogin(of.Left, wanted) || needsLogin(of.Right, wanted)
		}
		return needsLogin(of.Left, wanted) && needsLogin(of.Right, wanted)
	}
	switch n := n.(type) {
	case ast.NodeTypeAnd:
		return operands(n.BinaryNode, wanted)
	case ast.NodeTypeOr:
		return operands(n.BinaryNode, !wanted)
	case ast.NodeTypeNot:
		return needsLogin(n.Arg, !wanted)
	}
	return hasTerm(n, isLogin)
}

func isLogin(term ast.IsNode) bool {
	access, isAccess := term.(ast.NodeTypeAccess)
	return isAccess && access.Value == LoginAttribute
}

func hasTerm(n ast.IsNode, matches func(ast.IsNode) bool) bool {
	for term := range terms([]ast.ConditionType{{Body: n}}) {
		if matches(term) {
			return true
		}
	}
	return false
}

func (s statement) permitsAction(action Action) bool {
	return s.policy.Effect() == cedar.Permit && s.coversAction(cedar.NewEntityUID("Action", cedar.String(action)))
}

// isNarrowed reports whether the cluster of the reviewed policy has the three rules.
func (r *Reviewer) isNarrowed() bool { return r.Stored == nil || r.Stored.IsNarrowed() }

// checkNamesLogins refuses a permit for SSH certificates that does not say for which logins it holds.
func (r statementReviewer) checkNamesLogins() {
	if !r.isNarrowed() || !r.statement.permitsAction(SSHSign) {
		return
	}
	if !r.statement.limitsLogins() {
		r.refuse(string(SSHSign), "a permit for ssh.sign must name its logins",
			`give ssh.sign a permit of its own, with a condition such as: when { ["deploy", "backup"].contains(context.ssh_principal) }`)
	}
}

// A Narrowing is one of the three rules, as a clause for a refusal.
type Narrowing string

// The three rules.
const (
	ForbidBindsSystem Narrowing = "a forbid of the resource's namespace binds the identities of system too"
	KeyMustBeNamed    Narrowing = "only a permit that names an exchange's key reveals it"
	RootMustBeNamed   Narrowing = "only a permit that names the login root gives a certificate for it"
)

// DenyingRule returns a rule without which the policies would permit a denied request, or "".
func (s *Set) DenyingRule(r Request) Narrowing {
	q, err := s.newQuery(r)
	if err != nil || !s.Reaches(r) {
		return ""
	}
	var rule Narrowing
	switch {
	case q.needsNamedKey:
		rule = KeyMustBeNamed
	case q.needsNamedRoot:
		rule = RootMustBeNamed
	}
	q.needsNamedKey, q.needsNamedRoot = false, false
	if rule != "" && !s.decideQuery(q).Denied() {
		return rule
	}
	if s.forbidsBinding(&r) == nil {
		return ""
	}
	q.partitions = s.partitionsOf(systemNamespace)
	if s.decideQuery(q).Denied() {
		return ""
	}
	return ForbidBindsSystem
}

// Remedy returns the statement, or the condition, with which the rule would let a request pass.
func (n Narrowing) Remedy(r Request) string {
	if n == ForbidBindsSystem {
		return "add to the forbid: unless { principal == " + PrincipalText(r.Principal) + " }"
	}
	principal := "principal == " + PrincipalText(r.Principal)
	if r.Principal.Namespace != r.Resource.Namespace && r.Principal.Namespace != systemNamespace { // only a mapped group reaches it
		principal = `principal in Group::"` + r.Resource.Namespace.String() + `/GROUP"`
	}
	condition := ""
	if n == RootMustBeNamed {
		condition = ` when { context.ssh_principal == "root" }`
	}
	return fmt.Sprintf(`store this permit: permit (%s, action == Action::"%s", resource == %s)%s;`,
		principal, r.Action, r.Resource, condition)
}
