package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cedar-policy/cedar-go"
	"github.com/cedar-policy/cedar-go/types"
	"github.com/cedar-policy/cedar-go/x/exp/ast"

	"warder/daemon/core/base/identity"
	"warder/internal/lazy"
)

const (
	maxNesting  = 64   // how deep brackets can be nested; limited because the parser is recursive
	maxProblems = 8    // maximum number of problems in one InvalidError
	maxTerms    = 4096 // terms in one statement's conditions; limited because each is checked for every action
)

// validateDocument is [compileDocument] without its cache.
func validateDocument(doc Document) (*compiledDocument, error) {
	c, err := schemaChecker()
	if err != nil {
		return nil, err
	}
	invalid := func(p ...Problem) error { return &InvalidError{Policy: doc.fullName(), Problems: p} }
	if p, ok := checkSize(doc.Text); !ok {
		return nil, invalid(p)
	}
	list, err := cedar.NewPolicyListFromBytes("", []byte(doc.Text))
	if err != nil {
		return nil, invalid(explainParseError(doc.Text, err))
	}
	if len(list) == 0 || len(list) > MaxStatements {
		return nil, invalid(Problem{Line: 1, Column: 1,
			Message: fmt.Sprintf("a policy must have 1 to %d statements, not %d", MaxStatements, len(list))})
	}
	out := &compiledDocument{document: doc, statements: make([]statement, 0, len(list))}
	var problems []Problem
	for n, p := range list {
		one := &statementValidator{checker: c, doc: doc, number: n, policy: p, text: statementText(doc.Text, list, n)}
		out.statements = append(out.statements, one.compileStatement(out.statements))
		problems = append(problems, one.problems...)
	}
	if len(problems) > 0 {
		return nil, invalid(problems[:min(len(problems), maxProblems)]...)
	}
	return out, nil
}

// checkSize checks a policy's length and bracket nesting depth before the policy is parsed.
func checkSize(text string) (Problem, bool) {
	if len(text) > MaxTextBytes {
		return Problem{Line: 1, Column: 1, Message: fmt.Sprintf("the text has %d bytes; at most %d are allowed", len(text), MaxTextBytes),
			Hint: "split it into several policies"}, false
	}
	depth := 0
	for i := range len(text) {
		switch text[i] {
		case '(', '[', '{':
			depth++
		case ')', ']', '}':
			depth = max(depth-1, 0)
		}
		if depth > maxNesting {
			line, column := position(text, i)
			return Problem{Line: line, Column: column, Message: fmt.Sprintf("brackets are nested deeper than %d", maxNesting)}, false
		}
	}
	return Problem{}, true
}

// statementSource is the text of a statement: document[start:end].
type statementSource struct {
	document   string
	start, end int
}

func statementText(text string, list cedar.PolicyList, n int) statementSource {
	s := statementSource{document: text, start: list[n].Position().Offset, end: len(text)}
	if n+1 < len(list) {
		s.end = list[n+1].Position().Offset
	}
	return s
}

// position converts a byte offset to a line and a column. Both begin at 1; the column counts characters.
func position(text string, offset int) (line, column int) {
	before := text[:offset]
	start := strings.LastIndexByte(before, '\n') + 1
	return strings.Count(before, "\n") + 1, len([]rune(before[start:])) + 1
}

// find returns the position of an identifier or a string in the statement. It searches the text, because Cedar has no positions of the
// parts of a statement. If the word is not found, find returns the position of the statement.
func (s statementSource) find(word string) (line, column int) {
	text := s.document[s.start:s.end]
	for _, loc := range tokens().FindAllStringIndex(text, -1) {
		token := text[loc[0]:loc[1]]
		if strings.Trim(token, `"`) == word && word != "" {
			return position(s.document, s.start+loc[0])
		}
	}
	return position(s.document, s.start)
}

// fromNthCondition returns the part of the statement that begins with the nth "when" or "unless", counted from 0.
func (s statementSource) fromNthCondition(n int) statementSource {
	text := s.document[s.start:s.end]
	for _, loc := range tokens().FindAllStringIndex(text, -1) {
		if token := text[loc[0]:loc[1]]; token != "when" && token != "unless" {
			continue
		}
		if n--; n < 0 {
			s.start += loc[0]
			break
		}
	}
	return s
}

var tokens = lazy.Regexp(`//[^\n]*|"(?:[^"\\]|\\.)*"|[A-Za-z_][A-Za-z0-9_]*`)

// statementValidator validates one statement and collects its mistakes.
type statementValidator struct {
	*checker
	doc      Document
	number   int
	policy   *cedar.Policy
	text     statementSource
	problems []Problem
}

// report adds a mistake at the position of a word in the statement.
func (v *statementValidator) report(word, message, hint string) {
	v.reportIn(v.text, word, message, hint)
}

// reportIn adds a mistake at the position of a word in a part of the statement.
func (v *statementValidator) reportIn(within statementSource, word, message, hint string) {
	line, column := within.find(word)
	p := Problem{Line: line, Column: column, Message: message, Hint: hint}
	same := func(q Problem) bool { return q.Line == line && q.Column == column }
	if !slices.ContainsFunc(v.problems, same) { // the first message for a position is the most precise
		v.problems = append(v.problems, p)
	}
}

// compileStatement validates and compiles the statement. The parameter before holds the document's earlier statements.
func (v *statementValidator) compileStatement(before []statement) statement {
	tree := (*ast.Policy)(v.policy.AST())
	id := v.id()
	if slices.ContainsFunc(before, func(s statement) bool { return s.id == id }) {
		v.report("id", fmt.Sprintf("the id %s is used twice", id), "give each statement an @id of its own")
	}
	if len(slices.Collect(terms(tree.Conditions))) > maxTerms {
		v.report("", fmt.Sprintf("the statement has more than %d terms", maxTerms), "split it into several statements")
	} else {
		v.checkEntities(tree)
		v.checkConditions(tree)
	}
	return statement{
		id: id, document: documentKey{v.doc.Namespace, v.doc.ID}, policy: v.policy, strict: strictPolicy(v.policy), scope: scopeOf(tree.Principal),
		mentions: findConditionReferences(tree), requirements: v.requirements(), shares: v.shares(tree),
		isOnlyForSecret: v.isOnlyForSecret(tree), end: v.end(), readsHost: hasHostCondition(v.policy),
	}
}

// checkConditions validates the scope and then each condition separately, so that mistakes get the position of their condition.
func (v *statementValidator) checkConditions(tree *ast.Policy) {
	alone := *tree
	alone.Conditions = nil
	if err := v.validator.Policy("", &alone); err != nil {
		v.reportSchemaErrors(err, v.text)
		return
	}
	for n := range tree.Conditions {
		alone.Conditions = tree.Conditions[n : n+1]
		if err := v.validator.Policy("", &alone); err != nil {
			v.reportSchemaErrors(err, v.text.fromNthCondition(n))
		}
	}
}

// id returns an id for the statement that is unique in the cluster. It contains the statement's @id or its number.
func (v *statementValidator) id() types.PolicyID {
	given, ok := v.policy.Annotations()["id"]
	if !ok {
		return types.PolicyID(fmt.Sprintf("%s#%d", v.doc.fullName(), v.number))
	}
	if _, err := identity.ParseName(string(given)); err != nil {
		v.report("id", "an @id must have 1 to 63 of a-z, 0-9 and single hyphens between them", "such as @id(\"bots-may-trade\")")
	}
	return types.PolicyID(v.doc.fullName() + "/" + string(given))
}

// checkEntities checks the type and id of every entity in the statement. The scope of a policy outside System must not name entities of
// other namespaces, except to forbid the use of a shared secret, or to forbid something to callers of System.
func (v *statementValidator) checkEntities(p *ast.Policy) {
	for _, scope := range []ast.IsScopeNode{p.Principal, p.Action, p.Resource} {
		switch sc := scope.(type) {
		case ast.ScopeTypeEq:
			v.checkEntity(sc.Entity)
		case ast.ScopeTypeIn:
			v.checkEntity(sc.Entity)
		case ast.ScopeTypeIsIn:
			v.checkEntityType(sc.Type)
			v.checkEntity(sc.Entity)
		case ast.ScopeTypeIs:
			v.checkEntityType(sc.Type)
		case ast.ScopeTypeInSet:
			for _, uid := range sc.Entities {
				v.checkEntity(uid)
			}
		}
	}
	if !forbidsAcrossNamespaces(v.doc.Namespace, p) {
		if !forbidsSystemPrincipal(p) {
			v.checkScopeNamespace(p.Principal, "store the policy in namespace "+System)
		}
		v.checkScopeNamespace(p.Resource, "store the policy in that resource's namespace or in "+System)
	}
	for term := range terms(p.Conditions) {
		switch term := term.(type) {
		case ast.NodeValue:
			if uid, ok := term.Value.(types.EntityUID); ok {
				v.checkEntity(uid)
			}
		case ast.NodeTypeIs:
			v.checkEntityType(term.EntityType)
		case ast.NodeTypeIsIn:
			v.checkEntityType(term.EntityType)
		}
	}
}

func (v *statementValidator) checkEntityType(t types.EntityType) {
	if !slices.Contains(v.types, string(t)) {
		v.report(string(t), fmt.Sprintf("there is no entity type %s", t), spellingHint(string(t), v.types))
	}
}

func (v *statementValidator) checkEntity(uid types.EntityUID) {
	id := string(uid.ID)
	if uid.Type == "Action" {
		if !slices.Contains(v.actions, id) {
			v.report(id, fmt.Sprintf("there is no action %q", id), spellingHint(id, v.actions))
		}
		return
	}
	v.checkEntityType(uid.Type)
	if !ResourceType(uid.Type).hasName() {
		if _, err := identity.ParseName(id); err != nil {
			v.report(id, fmt.Sprintf("%s can never match: its id is invalid", uid), `write `+string(uid.Type)+`::"namespace"`)
		}
		return
	}
	if _, _, err := identity.ParseFullName(id); err != nil {
		v.report(id, fmt.Sprintf("%s can never match: its id is invalid", uid), `write `+string(uid.Type)+`::"namespace/name"`)
	}
}

// checkScopeNamespace reports a policy outside System whose scope names an entity of another namespace: the policy would never apply.
func (v *statementValidator) checkScopeNamespace(scope ast.IsScopeNode, hint string) {
	own, entity := v.doc.Namespace.String(), scopeEntity(scope)
	namespace, _, _ := strings.Cut(string(entity.ID), "/")
	if own != System && entity != (types.EntityUID{}) && namespace != own {
		v.report(string(entity.ID), fmt.Sprintf("a policy of namespace %s never applies to %s", own, entity), hint)
	}
}

var quoted = lazy.Regexp("`([^`]+)`")

// reportSchemaErrors reports the errors of Cedar's validator, at the position of the word that they name.
func (v *statementValidator) reportSchemaErrors(err error, within statementSource) {
	for _, e := range flatten(err) {
		message := e.Error()
		if len(v.problems) > 0 && (strings.Contains(message, "unrecognized") || strings.Contains(message, "applicable action")) {
			continue // already reported, with a better position and hint
		}
		word := ""
		if m := quoted().FindStringSubmatch(message); m != nil {
			word = m[1][strings.LastIndexByte(m[1], '.')+1:]
		}
		v.reportIn(within, word, message, v.hint(message, word))
	}
}

// hint returns how to correct a mistake that Cedar's validator reports, or "" if there is no hint.
func (v *statementValidator) hint(message, word string) string {
	switch {
	case strings.Contains(message, "not found") && slices.Contains(v.members, word):
		return "some entities that match the scope lack this attribute: narrow the scope to one action, or to one type with is"
	case strings.Contains(message, "not found"):
		return spellingHint(word, v.members)
	case strings.Contains(message, "optional attribute"):
		return fmt.Sprintf("write: context has %s && …", word)
	case strings.Contains(message, "applicable action"):
		return "no action applies to these principals and resources: see the table of actions"
	}
	return ""
}

// flatten returns the errors that errors.Join has joined, also those joined in several steps.
func flatten(err error) []error {
	joined, ok := errors.AsType[interface {
		error
		Unwrap() []error
	}](err)
	if !ok {
		return []error{err}
	}
	var out []error
	for _, e := range joined.Unwrap() {
		out = append(out, flatten(e)...)
	}
	return out
}
