package apply

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/internal/lazy"
)

// statement is a statement of a policy. The order of a plan depends on which ones it adds and drops. Only nodes evaluate them.
type statement struct {
	effect           cedar.Effect
	text             string // in one spelling, and without its @id
	demandsApprovals bool
}

type statements []statement

// statementChanges compares the file of a policy with the stored one. It is empty for any other object.
type statementChanges struct{ all, added, dropped statements }

func compareStatements(stored, file *object) statementChanges {
	was, is := statementsOf(stored), statementsOf(file)
	return statementChanges{all: is, added: is.without(was), dropped: was.without(is)}
}

func statementsOf(o *object) (found statements) {
	parsed, _ := cedar.NewPolicyListFromBytes("", []byte(o.policyText())) // files were checked, and a node refuses other invalid policies
	for _, p := range parsed {
		_, demandsApprovals := p.Annotations()["approvals"]
		tree := *(*ast.Policy)(p.AST())
		tree.Annotations = slices.DeleteFunc(slices.Clone(tree.Annotations), func(a ast.AnnotationType) bool { return a.Key == "id" })
		found = append(found, statement{p.Effect(), spell(&tree), demandsApprovals})
	}
	return found
}

// spell returns a statement's text, without comments.
func spell(tree *ast.Policy) string { return string((*publicast.Policy)(tree).MarshalCedar()) }

// namedEntity matches an entity in the result of [spell], and captures its type and its ID.
var namedEntity = lazy.Regexp(`(\w+)::"([a-z0-9./-]+)"`)

func (all statements) without(others statements) statements {
	return slices.DeleteFunc(slices.Clone(all), func(s statement) bool { return slices.Contains(others, s) })
}

func (all statements) has(effect cedar.Effect) bool {
	return slices.ContainsFunc(all, func(s statement) bool { return s.effect == effect })
}

// permitGroup reports whether one of the permits names a group.
func (all statements) permitGroup(namespace, group string) bool {
	return slices.ContainsFunc(all, func(s statement) bool {
		return s.effect == cedar.Permit && strings.Contains(s.text, fmt.Sprintf("Group::%q", namespace+"/"+group))
	})
}
