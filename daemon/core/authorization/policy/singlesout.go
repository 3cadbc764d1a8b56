package policy

import (
	"slices"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
)

// SinglesOut reports whether a plain forbid matches a request, which shows that somebody means to deny it. A forbid is plain if no
// step lifts it, and it has no exception. An exception says who keeps access, and a typo in it would hit them.
func (s *Set) SinglesOut(r Request) bool {
	q, err := s.newQuery(r)
	if err != nil {
		return false
	}
	plainForbids := q.candidates(func(one statement) *cedar.Policy {
		if one.isPlainForbid() {
			return q.counted(one)
		}
		return nil
	})
	return len(q.evaluate(plainForbids).Policies) > 0
}

func (s statement) isPlainForbid() bool {
	return s.policy.Effect() == cedar.Forbid && s.requirements.IsZero() && !s.hasException()
}

// hasException reports whether a condition has "unless", "!=", "!", "false" or "if".
func (s statement) hasException() bool {
	isNegation := func(term ast.IsNode) bool {
		switch term := term.(type) {
		case ast.NodeTypeNot, ast.NodeTypeNotEquals, ast.NodeTypeIfThenElse:
			return true
		case ast.NodeValue:
			return term.Value.Equal(cedar.False)
		}
		return false
	}
	return slices.ContainsFunc(s.tree().Conditions, func(c ast.ConditionType) bool {
		return c.Condition == ast.ConditionUnless || hasTerm(c.Body, isNegation)
	})
}
