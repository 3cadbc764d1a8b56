package policy

import (
	"slices"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
)

// PermitsEveryClass reports whether r's principal may have every request of the given classes signed, whatever the request's symbol,
// quantity, host and other attributes are. A permit that is limited to small quantities, one symbol or one host is not enough, and one
// forbid that could match a request of these classes makes the result false. r.Context must contain the broker.
//
// The result can be false although every such request would be permitted: a condition on an attribute other than broker and class is
// assumed to fail for some request.
func (s *Set) PermitsEveryClass(r Request, classes []string) bool {
	r.Action = CredentialSign
	var buffer [maxCacheKey]byte
	key := cacheKey(append(s.appendSignIn(buffer[:0], &r.SignIn), everyClassPrefix), r)
	if key != nil {
		for _, class := range classes {
			key = appendLengthPrefixed(key, class)
		}
		if decision, cached := s.decisions.Find(key); cached {
			return decision.Allow
		}
	}
	allow := len(classes) > 0
	for _, class := range classes {
		allow = allow && s.permitsClass(r, class)
	}
	if key != nil {
		s.decisions.Add(key, Decision{Allow: allow})
	}
	return allow
}

// everyClassPrefix follows the sign-in in PermitsEveryClass's cache keys. The cache keys of Decide have the principal's kind there, which is
// never 0xff, so the two never collide.
const everyClassPrefix = 0xff

// permitsClass is PermitsEveryClass for one class of broker requests, such as "trade", without the cache.
func (s *Set) permitsClass(r Request, class string) bool {
	r.Context = map[string]any{"broker": r.Context["broker"], "class": class, "host": "", "method": ""}
	q, err := s.newQuery(r)
	if err != nil {
		return false
	}
	return q.evaluate(q.candidates(func(one statement) *cedar.Policy { return one.strict })).Allow
}

// strictPolicy returns a form of the policy that reads no attribute of the request except broker and class. A strict permit matches
// only if the original matches for every value of the other attributes. A strict forbid matches if the original could match for some
// value. A policy whose evaluation could fail becomes a forbid, because [Set.Decide] denies after a failed evaluation.
func strictPolicy(p *cedar.Policy) *cedar.Policy {
	tree := *(*ast.Policy)(p.AST())
	switch {
	case !slices.ContainsFunc(tree.Conditions, func(c ast.ConditionType) bool { return readsBeyondBrokerAndClass(c.Body) }):
		return p
	case evaluationMayFail(tree.Conditions):
		tree.Effect, tree.Conditions = ast.EffectForbid, nil
	default:
		tree.Conditions = strictConditions(tree.Conditions, tree.Effect == ast.EffectPermit)
	}
	return cedar.NewPolicyFromAST((*publicast.Policy)(&tree))
}

// strictConditions is boundConditions for a request of which only broker, class and the attributes in known are known.
func strictConditions(conditions []ast.ConditionType, always bool, known ...string) []ast.ConditionType {
	return boundConditions(conditions, always, func(n ast.IsNode) bool { return readsBeyondBrokerAndClass(n, known...) })
}

// boundConditions is boundCondition for all "when" and "unless" conditions of a statement together.
func boundConditions(conditions []ast.ConditionType, always bool, isUnknown func(ast.IsNode) bool) (strict []ast.ConditionType) {
	for _, c := range conditions {
		isWhen := c.Condition == ast.ConditionWhen
		strict = append(strict, ast.ConditionType{Condition: c.Condition, Body: boundCondition(c.Body, always == isWhen, isUnknown)})
	}
	return strict
}

// boundCondition replaces the terms of a condition that read unknown attributes by true or false. If always is
// set, the result is true only if the condition is true for every value of these attributes. Otherwise the result is false only if the
// condition is false for every value.
func boundCondition(n ast.IsNode, always bool, isUnknown func(ast.IsNode) bool) ast.IsNode {
	if !isUnknown(n) {
		return n
	}
	both := func(n ast.BinaryNode) ast.BinaryNode {
		return ast.BinaryNode{Left: boundCondition(n.Left, always, isUnknown), Right: boundCondition(n.Right, always, isUnknown)}
	}
	switch n := n.(type) {
	case ast.NodeTypeAnd:
		return ast.NodeTypeAnd{BinaryNode: both(n.BinaryNode)}
	case ast.NodeTypeOr:
		return ast.NodeTypeOr{BinaryNode: both(n.BinaryNode)}
	case ast.NodeTypeNot:
		return ast.NodeTypeNot{Arg: boundCondition(n.Arg, !always, isUnknown)}
	case ast.NodeTypeIfThenElse:
		if !isUnknown(n.If) {
			return ast.NodeTypeIfThenElse{If: n.If, Then: boundCondition(n.Then, always, isUnknown), Else: boundCondition(n.Else, always, isUnknown)}
		}
	}
	return ast.NodeValue{Value: types.Boolean(!always)}
}

// readsBeyondBrokerAndClass reports whether an expression reads an attribute of the request other than broker, class and those in known.
func readsBeyondBrokerAndClass(n ast.IsNode, known ...string) bool {
	// The class decides about context.loosens, except that an exit does not loosen.
	isKnown := func(name string) bool { return slices.Contains(known, name) || isChangeAttribute(name) }
	return readsContext(n, func(n ast.IsNode) bool {
		if has, ok := n.(ast.NodeTypeHas); ok {
			return has.Arg == contextVariable() && isKnown(string(has.Value))
		}
		access, ok := n.(ast.NodeTypeAccess)
		return ok && access.Arg == contextVariable() && (access.Value == "broker" || access.Value == "class" || isKnown(string(access.Value)))
	})
}

// HasHostCondition reports whether any policy has a condition on the host of a broker request, or on an attribute that can depend on the host.
func (s *Set) HasHostCondition() bool { return s.readsHost }

func hasHostCondition(p *cedar.Policy) bool {
	for term := range terms((*ast.Policy)(p.AST()).Conditions) {
		// A broker can read the same request as a spot order at one host, and as a futures order at another.
		if slices.Contains([]string{"effect", "market", "borrows", "leverage", "account", LoosensAttribute}, mentionedAttribute(term)) {
			return true
		}
	}
	for _, c := range (*ast.Policy)(p.AST()).Conditions {
		if readsContext(c.Body, func(n ast.IsNode) bool {
			access, isAccess := n.(ast.NodeTypeAccess)
			_, isHas := n.(ast.NodeTypeHas) // "context has host" is always true, so it does not depend on the host
			return isHas || isAccess && access.Arg == contextVariable() && access.Value != "host"
		}) {
			return true
		}
	}
	return false
}

func contextVariable() ast.IsNode { return ast.NodeTypeVariable{Name: "context"} }

// readsContext reports whether an expression reads the request's context. It does not look into terms for which ignore returns true.
func readsContext(n ast.IsNode, ignore func(ast.IsNode) bool) bool {
	reads := false
	ast.Inspect(ast.NewNode(n), func(n ast.IsNode) bool {
		reads = reads || n == contextVariable()
		return !reads && !ignore(n)
	})
	return reads
}

// evaluationMayFail reports whether the conditions contain an operation that fails for some values: arithmetic can overflow, and an extension
// function can get an argument that it cannot parse.
func evaluationMayFail(conditions []ast.ConditionType) bool {
	for term := range terms(conditions) {
		switch term.(type) {
		case ast.NodeTypeAdd, ast.NodeTypeSub, ast.NodeTypeMult, ast.NodeTypeNegate, ast.NodeTypeExtensionCall:
			return true
		}
	}
	return false
}
