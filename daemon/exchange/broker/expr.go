package broker

import (
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Profiles contain expressions, such as hex(hmac('sha256', cred('secret'), body)):
//
//	expr    := name | name "(" [ expr { "," expr } ] ")" | string
//	string  := "'" { any character but "'" and control characters | "\n" | "\1" | "\\" | "\'" } "'"
//	name    := letters a-z, digits and "_"
//
// "\1" is the separator of FIX messages.

// exprNode is a parsed expression: a string, or a name with arguments.
type exprNode struct {
	source   string // the node as it is written
	name     string
	text     string // the content, if the node is a string
	isString bool
	isCall   bool // the name is followed by parentheses
	args     []exprNode
}

// all returns the node and all nodes below it.
func (n exprNode) all() iter.Seq[exprNode] {
	return func(yield func(exprNode) bool) {
		for nodes := []exprNode{n}; len(nodes) > 0 && yield(nodes[0]); {
			nodes = append(nodes[1:], nodes[0].args...)
		}
	}
}

// mentions reports whether the expression contains one of the names.
func (n exprNode) mentions(names map[string]bool) bool {
	return names[n.name] || slices.ContainsFunc(n.args, func(arg exprNode) bool { return arg.mentions(names) })
}

// maxExprDepth is how deep expressions can be nested. It limits the recursion when they are parsed and evaluated.
const maxExprDepth = 16

type exprParser struct {
	text  string
	at    int // byte offset
	depth int // how deep the current expression is nested
}

func parseExpr(text string) (exprNode, error) {
	p := &exprParser{text: text}
	n, err := p.parseNode()
	if err == nil && p.skipSpace() != len(text) {
		err = fmt.Errorf("unexpected text")
	}
	if err != nil {
		return exprNode{}, fmt.Errorf("%w at byte %d of %q", err, p.at, text)
	}
	return n, nil
}

// skipSpace skips white space and returns the new offset.
func (p *exprParser) skipSpace() int {
	for p.at < len(p.text) && strings.IndexByte(" \t\r\n", p.text[p.at]) >= 0 {
		p.at++
	}
	return p.at
}

// accept skips white space. If c comes next, accept skips it too and returns true.
func (p *exprParser) accept(c byte) bool {
	if p.skipSpace() < len(p.text) && p.text[p.at] == c {
		p.at++
		return true
	}
	return false
}

// parseNode parses a string, or a name with its arguments.
func (p *exprParser) parseNode() (n exprNode, err error) {
	if p.depth++; p.depth > maxExprDepth {
		return exprNode{}, fmt.Errorf("expressions are nested deeper than %d", maxExprDepth)
	}
	start := p.skipSpace()
	defer func() { p.depth, n.source = p.depth-1, strings.TrimSpace(p.text[start:p.at]) }()
	if p.accept('\'') {
		return p.parseString()
	}
	rest := p.text[p.at:]
	n = exprNode{name: rest[:len(rest)-len(strings.TrimLeft(rest, "abcdefghijklmnopqrstuvwxyz0123456789_"))]}
	if n.name == "" {
		return exprNode{}, fmt.Errorf("expected a name or a string")
	}
	p.at += len(n.name)
	if !p.accept('(') {
		return n, nil
	}
	n.isCall = true
	for !p.accept(')') {
		if len(n.args) > 0 && !p.accept(',') {
			return exprNode{}, fmt.Errorf("expected a comma or a closing bracket")
		}
		arg, err := p.parseNode()
		if err != nil {
			return exprNode{}, err
		}
		n.args = append(n.args, arg)
	}
	return n, nil
}

// parseString parses the rest of a string, after its opening quote.
func (p *exprParser) parseString() (exprNode, error) {
	var b strings.Builder
	for p.at < len(p.text) {
		c := p.text[p.at]
		p.at++
		switch {
		case c == '\'':
			return exprNode{text: b.String(), isString: true}, nil
		case c == '\\' && p.at < len(p.text):
			escaped, ok := map[byte]byte{'n': '\n', '1': 1, '\\': '\\', '\'': '\''}[p.text[p.at]]
			if !ok {
				return exprNode{}, fmt.Errorf("a string contains an unknown escape sequence")
			}
			b.WriteByte(escaped)
			p.at++
		case c < ' ':
			return exprNode{}, fmt.Errorf("a string contains a control character")
		default:
			b.WriteByte(c)
		}
	}
	return exprNode{}, fmt.Errorf("a string has no closing quote")
}

// comparedWith returns the literal texts with which eq or lookup compares an argument.
func (n exprNode) comparedWith(arg exprNode) (texts []string) {
	for i, other := range n.args {
		if other.isString && arg.name != "" && (n.name == "eq" || n.name == "lookup" && i%2 == 0 && i > 0) {
			texts = append(texts, other.text)
		}
	}
	return texts
}

// possibleTexts returns the literal texts that an expression can have as its value. isComplete is false if it can have others too.
func (x *expression) possibleTexts() (texts []string, isComplete bool) {
	root, err := parseExpr(x.source)
	if err != nil {
		return nil, x.source == ""
	}
	isComplete = true
	var visit func(n exprNode)
	visit = func(n exprNode) {
		switch {
		case n.isString:
			texts = append(texts, n.text)
		case n.name == "if" && len(n.args) == 3:
			visit(n.args[1])
			visit(n.args[2])
		case n.name == "lookup":
			for i := 1; i < len(n.args); i += 2 {
				visit(n.args[i])
			}
		default:
			isComplete = false
		}
	}
	visit(root)
	return texts, isComplete
}

// checkTexts returns an error if the expression can yield a literal name that does not exist.
func (x *expression) checkTexts(what string, exists func(name string) bool) error {
	names, _ := x.possibleTexts()
	for _, name := range names {
		if name != "" && !exists(name) {
			return fmt.Errorf("there is no %s %q", what, name)
		}
	}
	return nil
}
