package broker

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/exchange/symbol"
)

// maxAnswer is the largest answer about an account that Warder parses, in bytes.
const maxAnswer = 16 << 20

// answer is a broker's response about an account. It is untrusted.
type answer struct {
	status  int
	root    any    // nil if the body is not JSON
	path    string // of the request
	lastRow any
	host    string       // of the request; it also has the prices
	symbols SymbolLookup // can be nil
}

// Row is one entry of a broker's answer, such as an order or a position. The whole answer is a Row too.
type Row struct {
	answer *answer
	fields any
	key    string // the row's name, if the rows are the members of an object
	query  any    // the request that has listed the row, for whoever reads it later

	symbol, id string // of the order that the request or the enclosing row is about; they can be empty
}

// DecodeAnswer returns the value of a JSON text, or nil if the text is anything else. Numbers keep their digits.
func DecodeAnswer(body []byte) (root any) {
	if len(body) > maxAnswer {
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&root) != nil || len(bytes.TrimLeft(body[decoder.InputOffset():], " \t\r\n")) > 0 {
		return nil
	}
	return root
}

// whole returns the whole answer as a row.
func (a *answer) whole() Row { return Row{answer: a, fields: a.root} }

// at returns a row of the same answer with other fields.
func (r Row) at(fields any, key string) Row {
	r.fields, r.key = fields, key
	return r
}

// rowsAt returns the elements of the list, or the members of the object, at a pointer. "*" in the pointer joins the lists of all elements.
func (r Row) rowsAt(pointer string) (rows []Row, err error) {
	pointer, inner, isNested := strings.Cut(pointer, "/*")
	found, exists := ValueAt(r.fields, pointer)
	switch list := found.(type) {
	case []any:
		for _, fields := range list {
			rows = append(rows, r.at(fields, ""))
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(list)) {
			rows = append(rows, r.at(list[key], key))
		}
	default:
		if isNull := exists && found == nil && pointer != ""; !isNull { // some brokers write null for an empty list
			return nil, fmt.Errorf("the answer has no list at %q", pointer)
		}
	}
	if !isNested {
		return rows, nil
	}
	var joined []Row
	for _, outer := range rows {
		if rows, err = outer.rowsAt(inner); err != nil {
			return nil, err
		}
		joined = append(joined, rows...)
	}
	return joined, nil
}

// ValueAt returns the value at a JSON pointer, in a result of [DecodeAnswer]. "*" is the only member of an object or element of a list.
func ValueAt(value any, pointer string) (found any, ok bool) {
	if pointer == "" {
		return value, true
	}
	for name := range strings.SplitSeq(pointer[1:], "/") {
		switch parent := value.(type) {
		case map[string]any:
			if name == "*" && len(parent) == 1 {
				name = slices.Collect(maps.Keys(parent))[0]
			}
			value, ok = parent[name]
		case []any:
			i, err := strconv.Atoi(name) // 0 for "*"
			if ok = err == nil && i >= 0 && i < len(parent) || name == "*" && len(parent) == 1; ok {
				value = parent[i]
			}
		default:
			ok = false
		}
		if !ok {
			return nil, false
		}
	}
	return value, true
}

// TextAt returns the string, number or boolean at a JSON pointer, or "". It writes a number without an exponent.
func TextAt(value any, pointer string) string {
	found, _ := ValueAt(value, pointer)
	switch found := found.(type) {
	case string:
		return found
	case json.Number:
		return plainText(found.String())
	case bool:
		return strconv.FormatBool(found)
	}
	return ""
}

// rowReader evaluates expressions on a row. It keeps the first error, so that its caller checks once.
type rowReader struct {
	evaluation
	err error
}

func (r Row) reader() *rowReader { return &rowReader{evaluation: evaluation{row: r}} }

func (r *rowReader) failf(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
}

// evaluate returns an empty value if the profile does not have the expression, or the row lacks what it reads.
func (r *rowReader) evaluate(x *expression) value {
	if x.evaluate == nil {
		return value{}
	}
	v, err := x.evaluate(&r.evaluation)
	if err != nil && !errors.Is(err, errAbsent) {
		r.failf("cannot evaluate %s: %v", x.source, err) // not wrapped: the fault is the broker's, not the caller's
	}
	return v
}

func (r *rowReader) text(x *expression) string { return string(r.evaluate(x).bytes) }

func (r *rowReader) isTrue(x *expression) bool { return r.evaluate(x).isTrue }

// newRowScope returns the scope of expressions that read answers. They cannot read a request or the credential.
func newRowScope(isMetered bool) *scope {
	all := operations()
	input := func(params []valueType, read func(r Row, literals []string) string) operation {
		return operation{params: params, result: typeText, bind: func(pointers []string) (operationFunc, error) {
			return func(e *evaluation, _ []value) (value, error) { return textValue(read(e.row, pointers)), nil }, checkJSONPointers(pointers)
		}}
	}
	condition := func(params []valueType, holds func(r Row, pointer string, texts []string) bool) operation {
		return operation{params: params, variadic: len(params) > 1, result: typeBool, bind: func(literals []string) (operationFunc, error) {
			return func(e *evaluation, _ []value) (value, error) {
				return boolValue(holds(e.row, literals[0], literals[1:])), nil
			}, checkJSONPointers(literals[:1])
		}}
	}
	one, two := []valueType{typeLiteral}, []valueType{typeLiteral, typeLiteral}
	field, sum := input(one, Row.firstField), input(two, func(r Row, at []string) string { return r.sum(at[0], at[1:]) })
	field.variadic, sum.variadic = true, true
	maps.Copy(all, map[string]operation{
		"field":    field,
		"list":     input(one, Row.list),
		"number":   input(one, func(r Row, at []string) string { return r.number(at[0]) }),
		"sum":      sum,
		"answer":   input(one, func(r Row, at []string) string { return TextAt(r.answer.root, at[0]) }),
		"last":     input(one, func(r Row, at []string) string { return TextAt(r.answer.lastRow, at[0]) }),
		"key":      input([]valueType{}, func(r Row, _ []string) string { return r.key }),
		"status":   input(nil, func(r Row, _ []string) string { return strconv.Itoa(r.answer.status) }),
		"path":     input(nil, func(r Row, _ []string) string { return r.answer.path }),
		"symbol":   input(nil, func(r Row, _ []string) string { return r.symbol }),
		"id":       input(nil, func(r Row, _ []string) string { return r.id }),
		"base_of":  textOp(func(text string) string { return symbol.Parse(text).Base }),
		"quote_of": textOp(func(text string) string { return symbol.Parse(text).Quote }),
		"has": condition(one, func(r Row, at string, _ []string) bool {
			found, _ := ValueAt(r.fields, at)
			return found != nil
		}),
		"is": condition(two, func(r Row, at string, texts []string) bool { return r.equalsAny(at, texts...) }),
		"on": condition(one, func(r Row, at string, _ []string) bool { return !r.equalsAny(at, offTexts...) }),
		"contains": condition(two, func(r Row, at string, texts []string) bool {
			found := strings.ToLower(r.joinedTexts(at))
			return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(found, strings.ToLower(text)) })
		}),
	})
	addSymbolRowOperations(all)
	return &scope{operations: all, isMetered: isMetered}
}

// firstField implements the operation field(pointer, …). It returns the first value that is not empty.
func (r Row) firstField(pointers []string) string {
	for _, pointer := range pointers {
		if text := TextAt(r.fields, pointer); text != "" {
			return text
		}
	}
	return ""
}

// joinedTexts returns the text at a pointer, or the elements of a list there, one on each line.
func (r Row) joinedTexts(pointer string) string {
	found, _ := ValueAt(r.fields, pointer)
	elements, _ := found.([]any)
	texts := []string{TextAt(found, "")}
	for _, element := range elements {
		texts = append(texts, TextAt(element, ""))
	}
	return strings.Join(texts, "\n")
}

func (r Row) equalsAny(pointer string, texts ...string) bool {
	found := TextAt(r.fields, pointer)
	return slices.ContainsFunc(texts, func(text string) bool { return strings.EqualFold(found, text) })
}

// compileAll compiles expressions of one type that a profile can leave out.
func (s *scope) compileAll(want valueType, expressions ...*expression) error {
	var errs []error
	for _, x := range expressions {
		if x.source != "" {
			errs = append(errs, s.compile(x, want))
		}
	}
	return errors.Join(errs...)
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
