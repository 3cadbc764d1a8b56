package broker

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
)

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

// exact returns the number that an expression yields. It returns 0 for an empty text, unless the number is required.
func (r *rowReader) exact(name string, x *expression, isRequired bool) money.Amount {
	text := r.text(x)
	n, ok := money.Parse(text)
	if !ok && (text != "" || isRequired) {
		r.failf("%s is not a number", name)
	}
	return n
}

// unsigned is exact for a number that cannot be negative.
func (r *rowReader) unsigned(name string, x *expression, isRequired bool) money.Amount {
	n := r.exact(name, x, isRequired)
	if n.Sign() < 0 {
		r.failf("%s is negative", name)
	}
	return n
}

// time returns the time that an expression yields: RFC 3339, a date and a time in UTC, or a Unix time in any unit from seconds to
// nanoseconds. It can be absent.
func (r *rowReader) time(name string, x *expression) time.Time {
	text := plainText(r.text(x))
	if emptyIfZero(text) == "" {
		return time.Time{}
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05-0700", time.DateTime} {
		if at, err := time.Parse(layout, text); err == nil {
			return at
		}
	}
	// From the year 2001 to 2262, the seconds have ten digits. The digits after them are the fraction, with or without a point.
	whole, fraction, _ := strings.Cut(text, ".")
	nanoseconds, err := strconv.ParseUint((whole + fraction + strings.Repeat("0", 19))[:19], 10, 63)
	if err != nil || len(whole) < 10 || len(whole) > 19 || len(whole)%3 != 1 {
		r.failf("%s is not a time", name)
		return time.Time{}
	}
	return time.Unix(0, int64(nanoseconds)).UTC()
}

// isSuccess reports whether an answer has a status of success, and meets the profile's condition if there is one.
func (r *rowReader) isSuccess(ok *expression, status int) bool {
	if ok.source == "" {
		return status == http.StatusOK
	}
	return status >= http.StatusOK && status < http.StatusMultipleChoices && r.isTrue(ok)
}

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

// list implements the operation list(pointer). It joins all texts in a value with commas.
func (r Row) list(pointers []string) string {
	found, _ := ValueAt(r.fields, pointers[0])
	return strings.Join(textsIn(found), ",")
}

func textsIn(value any) (texts []string) {
	switch value := value.(type) {
	case string:
		return []string{value}
	case []any:
		for _, element := range value {
			texts = append(texts, textsIn(element)...)
		}
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			texts = append(texts, textsIn(value[name])...)
		}
	}
	return texts
}

// number implements the operation number(pointer). A value that is absent or empty counts as 0.
func (r Row) number(pointer string) string {
	if found, _ := ValueAt(r.fields, pointer); found == nil || found == "" {
		return "0"
	}
	if n, ok := money.Parse(TextAt(r.fields, pointer)); ok {
		return n.String()
	}
	return notANumber
}

// notANumber is the result of number and sum for a value that they cannot read. It makes the reading of the row fail.
const notANumber = "NaN"

// sum implements the operation sum(list, pointer, …). It adds a number of each element of a list, or the product of several.
func (r Row) sum(list string, pointers []string) string {
	rows, err := r.rowsAt(list)
	if err != nil {
		return notANumber
	}
	var total money.Amount
	for _, row := range rows {
		product := money.Int(1)
		for _, pointer := range pointers {
			n, ok := money.Parse(row.number(pointer))
			if !ok {
				return notANumber
			}
			product = product.Mul(n)
		}
		total = total.Add(product)
	}
	return total.String()
}

// addSymbolRowOperations adds the operations on answers that lists of symbols need.
func addSymbolRowOperations(ops map[string]operation) {
	ops["symbol_named"] = operation{params: []valueType{typeText}, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		row, err := e.row.lookUpSymbol(ListedSymbol{Name: string(a[0].bytes)})
		return textValue(row.Symbol), err
	}}
	// find(list, pointer, text, result) reads the element of a list in the whole answer that has the text at the pointer.
	ops["find"] = operation{params: []valueType{typeLiteral, typeLiteral, typeText, typeLiteral}, result: typeText, check: checkJSONPointers,
		run: func(e *evaluation, a []value) (value, error) {
			found, _ := ValueAt(e.row.answer.root, string(a[0].bytes))
			elements, _ := found.([]any)
			at, wanted := string(a[1].bytes), string(a[2].bytes)
			i := slices.IndexFunc(elements, func(element any) bool { return TextAt(element, at) == wanted })
			if i < 0 {
				return value{}, errAbsent
			}
			return textValue(TextAt(elements[i], string(a[3].bytes))), nil
		}}
}

func (r Row) lookUpSymbol(key ListedSymbol) (ListedSymbol, error) {
	if r.answer == nil || r.answer.symbols == nil {
		return ListedSymbol{}, ErrSymbolID
	}
	return r.answer.symbols(key)
}
