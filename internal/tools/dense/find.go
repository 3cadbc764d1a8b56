package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
)

const maxTerms = 3

const overErrorsAdvice = "cmp.Or over errors runs every step, also after a failure: " +
	"return at the first error, or use errors.Join if all steps must run"

// finding is a dense expression.
type finding struct {
	file   string
	line   int
	advice string // what is wrong, and what to write instead
	code   string // the expression in a form that stays the same when it moves
}

// find returns the dense expressions of a Go file. A generated file has none.
func find(name string, source []byte) ([]finding, error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil || ast.IsGenerated(file) {
		return nil, err
	}
	packages := importedNames(file)
	var findings []finding
	ast.PreorderStack(file, nil, func(node ast.Node, ancestors []ast.Node) bool {
		if advice := check(node, ancestors); advice != "" {
			start, end := positions.Position(node.Pos()), positions.Position(node.End())
			code := normalize(source[start.Offset:end.Offset], packages)
			findings = append(findings, finding{file: name, line: start.Line, advice: advice, code: code})
		}
		return true
	})
	return findings, nil
}

// check returns the advice for a dense expression, and "" for any other node.
func check(node ast.Node, ancestors []ast.Node) string {
	switch n := node.(type) {
	case *ast.BinaryExpr:
		if isPartOfCondition(ancestors) {
			return ""
		}
		if terms := countTerms(n); terms > maxTerms {
			return fmt.Sprintf("the condition has %d terms, and the limit is %d: "+
				"ask one question in each if, or write a function with a name and early returns", terms, maxTerms)
		}
		if lacksBrackets(n) {
			return "&& stands beside || without brackets: add them, or give a part of the condition a name"
		}
	case *ast.CallExpr:
		if types.ExprString(n.Fun) == "cmp.Or" && isOverErrors(n, ancestors) {
			return overErrorsAdvice
		}
	}
	return ""
}

// operands returns the parts that &&, ||, ! or brackets combine. Any other node has none.
func operands(node ast.Node) []ast.Expr {
	switch n := node.(type) {
	case *ast.ParenExpr:
		return []ast.Expr{n.X}
	case *ast.UnaryExpr:
		if n.Op == token.NOT {
			return []ast.Expr{n.X}
		}
	case *ast.BinaryExpr:
		if n.Op == token.LAND || n.Op == token.LOR {
			return []ast.Expr{n.X, n.Y}
		}
	}
	return nil
}

// isPartOfCondition reports whether a node with these ancestors is an operand of && or ||.
func isPartOfCondition(ancestors []ast.Node) bool {
	for _, ancestor := range slices.Backward(ancestors) {
		if count := len(operands(ancestor)); count != 1 {
			return count == 2
		}
	}
	return false
}

func countTerms(e ast.Expr) int {
	terms := 0
	for _, operand := range operands(e) {
		terms += countTerms(operand)
	}
	return max(terms, 1)
}

func lacksBrackets(e ast.Expr) bool {
	isAnd := func(operand ast.Expr) bool { return hasOperator(operand, token.LAND) }
	if hasOperator(e, token.LOR) && slices.ContainsFunc(operands(e), isAnd) {
		return true
	}
	return slices.ContainsFunc(operands(e), lacksBrackets)
}

func hasOperator(e ast.Expr, operator token.Token) bool {
	binary, ok := e.(*ast.BinaryExpr)
	return ok && binary.Op == operator
}

// isOverErrors judges a call of cmp.Or by its arguments, and by where its result goes. Types would need a build of each package.
func isOverErrors(call *ast.CallExpr, ancestors []ast.Node) bool {
	if slices.ContainsFunc(call.Args, isLiteral) {
		return false
	}
	if slices.ContainsFunc(call.Args, looksLikeError) {
		return true
	}
	switch parent := ancestors[len(ancestors)-1].(type) {
	case *ast.AssignStmt:
		i := slices.Index(parent.Rhs, ast.Expr(call))
		return i >= 0 && looksLikeError(parent.Lhs[i])
	case *ast.ReturnStmt:
		return parent.Results[len(parent.Results)-1] == call && returnsError(ancestors)
	}
	return false
}

func isLiteral(e ast.Expr) bool {
	_, ok := e.(*ast.BasicLit)
	return ok
}

var (
	errorName        = regexp.MustCompile(`^[eE]rrs?$|^[eE]rr[A-Z]|[a-z]Errs?$`)
	errorConstructor = regexp.MustCompile(`^(errors\.(New|Join)|fmt\.Errorf)$`)
)

func looksLikeError(e ast.Expr) bool {
	switch n := e.(type) {
	case *ast.Ident:
		return errorName.MatchString(n.Name)
	case *ast.SelectorExpr:
		return looksLikeError(n.Sel)
	case *ast.CallExpr:
		return errorConstructor.MatchString(types.ExprString(n.Fun)) || looksLikeError(n.Fun)
	}
	return false
}

// returnsError reports whether the last result of the innermost function is an error.
func returnsError(ancestors []ast.Node) bool {
	var results *ast.FieldList
	for _, ancestor := range ancestors {
		switch function := ancestor.(type) {
		case *ast.FuncDecl:
			results = function.Type.Results
		case *ast.FuncLit:
			results = function.Type.Results
		}
	}
	return results.NumFields() > 0 && types.ExprString(results.List[len(results.List)-1].Type) == "error"
}

// normalize returns an expression's tokens without what a move changes: layout, comments, the names of imported packages,
// and the capitals that export a name.
func normalize(expression []byte, packages map[string]bool) string {
	var tokens scanner.Scanner
	tokens.Init(token.NewFileSet().AddFile("", -1, len(expression)), expression, nil, 0)
	var words []string
	for {
		_, kind, text := tokens.Scan()
		switch kind {
		case token.EOF:
			return strings.Join(words, " ")
		case token.COMMA, token.SEMICOLON: // a line break can add these
		case token.PERIOD:
			if last := len(words) - 1; packages[words[last]] {
				words = words[:last]
			} else {
				words = append(words, ".")
			}
		case token.IDENT:
			if last := len(words) - 1; last >= 0 && words[last] == "." { // a field is no package, whatever its name
				words[last] += strings.ToLower(text)
			} else {
				words = append(words, strings.ToLower(text))
			}
		default:
			words = append(words, kind.String()+text)
		}
	}
}

func importedNames(file *ast.File) map[string]bool {
	names := map[string]bool{}
	for _, spec := range file.Imports {
		name := path.Base(strings.Trim(spec.Path.Value, `"`))
		if spec.Name != nil {
			name = spec.Name.Name
		}
		names[name] = true
	}
	return names
}
