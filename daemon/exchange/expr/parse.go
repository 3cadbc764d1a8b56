package expr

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

// Node is a parsed expression: a string, or a name with arguments.
type Node struct {
	Source   string // the node as it is written
	Name     string
	Text     string // the content, if the node is a string
	IsString bool
	isCall   bool // the name is followed by parentheses
	Args     []Node
}

// All returns the node and all nodes below it.
func (n Node) All() iter.Seq[Node] {
	return func(yield func(Node) bool) {
		for nodes := []Node{n}; len(nodes) > 0 && yield(nodes[0]); {
			nodes = append(nodes[1:], nodes[0].Args...)
		}
	}
}

// Mentions reports whether the expression contains one of the names.
func (n Node) Mentions(names map[string]bool) bool {
	return names[n.Name] || slices.ContainsFunc(n.Args, func(arg Node) bool { return arg.Mentions(names) })
}

// maxExprDepth is how deep expressions can be nested. It limits the recursion when they are parsed and evaluated.
const maxExprDepth = 16

type exprParser struct {
	text  string
	at    int // byte offset
	depth int // how deep the current expression is nested
}

func parseExpr(text string) (Node, error) {
	p := &exprParser{text: text}
	n, err := p.parseNode()
	if err == nil && p.skipSpace() != len(text) {
		err = fmt.Errorf("unexpected text")
	}
	if err != nil {
		return Node{}, fmt.Errorf("%w at byte %d of %q", err, p.at, text)
	}
	return n, nil
}

// skipSpace skips white space and returns the new offset.
func (p *exprParser) skipSpace() int {
	p.at = len(p.text) - len(strings.TrimLeft(p.text[p.at:], " \t\r\n"))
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
func (p *exprParser) parseNode() (n Node, err error) {
	if p.depth++; p.depth > maxExprDepth {
		return Node{}, fmt.Errorf("expressions are nested deeper than %d", maxExprDepth)
	}
	start := p.skipSpace()
	defer func() { p.depth, n.Source = p.depth-1, strings.TrimSpace(p.text[start:p.at]) }()
	if p.accept('\'') {
		return p.parseString()
	}
	rest := p.text[p.at:]
	n = Node{Name: rest[:len(rest)-len(strings.TrimLeft(rest, "abcdefghijklmnopqrstuvwxyz0123456789_"))]}
	if n.Name == "" {
		return Node{}, fmt.Errorf("expected a name or a string")
	}
	p.at += len(n.Name)
	if !p.accept('(') {
		return n, nil
	}
	n.isCall = true
	for !p.accept(')') {
		if len(n.Args) > 0 && !p.accept(',') {
			return Node{}, fmt.Errorf("expected a comma or a closing bracket")
		}
		arg, err := p.parseNode()
		if err != nil {
			return Node{}, err
		}
		n.Args = append(n.Args, arg)
	}
	return n, nil
}

// parseString parses the rest of a string, after its opening quote.
func (p *exprParser) parseString() (Node, error) {
	var b strings.Builder
	for p.at < len(p.text) {
		c := p.text[p.at]
		p.at++
		switch {
		case c == '\'':
			return Node{Text: b.String(), IsString: true}, nil
		case c == '\\' && p.at < len(p.text):
			escaped, ok := map[byte]byte{'n': '\n', '1': 1, '\\': '\\', '\'': '\''}[p.text[p.at]]
			if !ok {
				return Node{}, fmt.Errorf("a string contains an unknown escape sequence")
			}
			b.WriteByte(escaped)
			p.at++
		case c < ' ':
			return Node{}, fmt.Errorf("a string contains a control character")
		default:
			b.WriteByte(c)
		}
	}
	return Node{}, fmt.Errorf("a string has no closing quote")
}

// ComparedWith returns the literal texts with which eq or lookup compares an argument.
func (n Node) ComparedWith(arg Node) (texts []string) {
	for i, other := range n.Args {
		if other.IsString && arg.Name != "" && (n.Name == "eq" || n.Name == "lookup" && i%2 == 0 && i > 0) {
			texts = append(texts, other.Text)
		}
	}
	return texts
}

// PossibleTexts returns the literal texts that an expression can have as its value. isComplete is false if it can have others too.
func (x *Expression) PossibleTexts() (texts []string, isComplete bool) {
	root, err := parseExpr(x.Source)
	if err != nil {
		return nil, x.Source == ""
	}
	isComplete = true
	var visit func(n Node)
	visit = func(n Node) {
		switch {
		case n.IsString:
			texts = append(texts, n.Text)
		case n.Name == "if" && len(n.Args) == 3:
			visit(n.Args[1])
			visit(n.Args[2])
		case n.Name == "lookup":
			for i := 1; i < len(n.Args); i += 2 {
				visit(n.Args[i])
			}
		default:
			isComplete = false
		}
	}
	visit(root)
	return texts, isComplete
}

// CheckTexts returns an error if the expression can yield a literal name that does not exist.
func (x *Expression) CheckTexts(what string, exists func(name string) bool) error {
	names, _ := x.PossibleTexts()
	for _, name := range names {
		if name != "" && !exists(name) {
			return fmt.Errorf("there is no %s %q", what, name)
		}
	}
	return nil
}
