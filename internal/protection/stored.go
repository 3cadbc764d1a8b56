package protection

import (
	"reflect"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	publicast "github.com/cedar-policy/cedar-go/ast"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"
)

// Stored is the text of a stored policy, which its owner may have edited.
type Stored struct {
	text       string
	statements []*ast.Policy
}

// Parse returns no statements for an invalid text.
func Parse(text string) Stored {
	parsed, _ := cedar.NewPolicyListFromBytes("", []byte(text))
	s := Stored{text: text}
	for _, p := range parsed {
		s.statements = append(s.statements, (*ast.Policy)(p.AST()))
	}
	return s
}

// CoversDestruction reports whether a statement asks whether a request destroys something.
func (s Stored) CoversDestruction() bool {
	return slices.ContainsFunc(s.statements, func(statement *ast.Policy) bool { return Mentions(statement, "destroys") })
}

// Demands reports whether the policy is one statement that begins like that of [Text], and whether it has further conditions.
func (s Stored) Demands(approvals int) (isSame, hasMore bool) {
	if len(s.statements) != 1 || len(s.statements[0].Conditions) == 0 {
		return false, false
	}
	head, wanted := *s.statements[0], *Parse(Text(approvals, nil)).statements[0]
	first := head.Conditions[0]
	head.Position, head.Conditions = wanted.Position, wanted.Conditions
	return IsCondition(first) && reflect.DeepEqual(head, wanted), len(s.statements[0].Conditions) > 1
}

// Extend returns the text with today's [Condition], and with further exemptions. It writes only the statement with that condition anew.
// ok is false if there is not exactly one such statement, or if a comment in or after it would be lost.
func (s Stored) Extend(exempt []types.EntityUID) (text string, ok bool) {
	hasCondition := func(statement *ast.Policy) bool { return slices.ContainsFunc(statement.Conditions, IsCondition) }
	at := slices.IndexFunc(s.statements, hasCondition)
	if at < 0 || slices.ContainsFunc(s.statements[at+1:], hasCondition) {
		return "", false
	}
	extended := *s.statements[at]
	extended.Conditions = slices.Clone(extended.Conditions)
	extended.Conditions[slices.IndexFunc(extended.Conditions, IsCondition)] = Condition()
	for _, who := range exempt {
		if !Exempts(&extended, who) {
			extended.Conditions = append(extended.Conditions, Exemption(who))
		}
	}
	if reflect.DeepEqual(&extended, s.statements[at]) {
		return s.text, true
	}
	begin, end := extended.Position.Offset, len(s.text)
	if at+1 < len(s.statements) {
		end = s.statements[at+1].Position.Offset
	}
	written := string((*publicast.Policy)(&extended).MarshalCedar())
	if strings.Count(s.text[begin:end], "//") > strings.Count(written, "//") {
		return "", false
	}
	return s.text[:begin] + written + "\n" + s.text[end:], true
}
