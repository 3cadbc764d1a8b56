// Package protection has the parts of the policy that "warder policy protect" stores. It recognises them in Cedar's syntax tree, so
// neither comments nor white space matter.
package protection

import (
	"fmt"
	"reflect"

	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
)

// Namespace and Name name the policy.
const Namespace, Name = "system", "confirm-changes"

// Text returns a new policy. With 0 approvals, it demands a second factor. The exempt workloads, groups and namespaces may read secrets.
func Text(approvals int, exempt []types.EntityUID) string {
	text := `@second_factor("each")`
	if approvals > 0 {
		text = fmt.Sprintf(`@approvals("%d")`, approvals)
	}
	text += "\nforbid (principal, action, resource)\nwhen { context.loosens || context.reveals || context.destroys }"
	for _, who := range exempt {
		text += fmt.Sprintf("\nunless { context.reveals && !context.loosens && principal is Workload in %s }", who)
	}
	return text + ";\n"
}

func loosensOrReveals() ast.Node {
	return ast.Context().Access("loosens").Or(ast.Context().Access("reveals"))
}

// Condition returns the condition under which the policy makes its demand.
func Condition() ast.ConditionType {
	return ast.ConditionType{Condition: ast.ConditionWhen, Body: loosensOrReveals().Or(ast.Context().Access("destroys")).AsIsNode()}
}

// IsCondition reports whether c is [Condition], or its form from before release 0.6.0.
func IsCondition(c ast.ConditionType) bool {
	older := ast.ConditionType{Condition: ast.ConditionWhen, Body: loosensOrReveals().AsIsNode()}
	return reflect.DeepEqual(c, Condition()) || reflect.DeepEqual(c, older)
}

// Exemption returns the condition that lets some workloads go on reading secrets.
func Exemption(who types.EntityUID) ast.ConditionType {
	onlyReveals := ast.Context().Access("reveals").And(ast.Not(ast.Context().Access("loosens")))
	isExempt := onlyReveals.And(ast.Principal().IsIn("Workload", ast.Value(who)))
	return ast.ConditionType{Condition: ast.ConditionUnless, Body: isExempt.AsIsNode()}
}

// Exempts reports whether a statement has the [Exemption] for a workload, a group or a namespace.
func Exempts(statement *ast.Policy, who types.EntityUID) bool {
	for _, c := range statement.Conditions {
		if c.Condition == ast.ConditionUnless && reflect.DeepEqual(c, Exemption(who)) {
			return true
		}
	}
	return false
}

// Mentions reports whether a condition of a statement reads an attribute, such as "destroys".
func Mentions(statement *ast.Policy, attribute types.String) (found bool) {
	for _, c := range statement.Conditions {
		ast.Inspect(ast.NewNode(c.Body), func(term ast.IsNode) bool {
			access, isAccess := term.(ast.NodeTypeAccess)
			found = found || (isAccess && access.Value == attribute)
			return !found
		})
	}
	return found
}
