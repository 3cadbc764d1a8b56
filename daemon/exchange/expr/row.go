package expr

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
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Answer is a broker's response about an account. It is untrusted.
type Answer struct {
	Status  int
	Root    any    // nil if the body is not JSON
	Path    string // of the request
	LastRow any
	Host    string             // of the request; it also has the prices
	Symbols trade.SymbolLookup // can be nil
}

// Row is one entry of a broker's answer, such as an order or a position. The whole answer is a Row too.
type Row struct {
	Answer *Answer
	Fields any
	Key    string // the row's name, if the rows are the members of an object
	Query  any    // the request that has listed the row, for whoever reads it later

	Symbol, ID string // of the order that the request or the enclosing row is about; they can be empty
}

// Whole returns the whole answer as a row.
func (a *Answer) Whole() Row { return Row{Answer: a, Fields: a.Root} }

// At returns a row of the same answer with other fields.
func (r Row) At(fields any, key string) Row {
	r.Fields, r.Key = fields, key
	return r
}

// RowsAt returns the elements of the list, or the members of the object, at a pointer. "*" in the pointer joins the lists of all elements.
func (r Row) RowsAt(pointer string) (rows []Row, err error) {
	pointer, inner, isNested := strings.Cut(pointer, "/*")
	found, exists := wire.ValueAt(r.Fields, pointer)
	switch list := found.(type) {
	case []any:
		for _, fields := range list {
			rows = append(rows, r.At(fields, ""))
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(list)) {
			rows = append(rows, r.At(list[key], key))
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
		if rows, err = outer.RowsAt(inner); err != nil {
			return nil, err
		}
		joined = append(joined, rows...)
	}
	return joined, nil
}

// RowReader evaluates expressions on a row. It keeps the first error, so that its caller checks once.
type RowReader struct {
	Evaluation
	Err error
}

func (r Row) Reader() *RowReader { return &RowReader{Row: r} }

func (r *RowReader) Failf(format string, args ...any) {
	if r.Err == nil {
		r.Err = fmt.Errorf(format, args...)
	}
}

// evaluate returns an empty value if the profile does not have the expression, or the row lacks what it reads.
func (r *RowReader) evaluate(x *Expression) Value {
	if x.Evaluate == nil {
		return Value{}
	}
	v, err := x.Evaluate(&r.Evaluation)
	if err != nil && !errors.Is(err, wire.ErrAbsent) {
		r.Failf("cannot evaluate %s: %v", x.Source, err) // not wrapped: the fault is the broker's, not the caller's
	}
	return v
}

func (r *RowReader) Text(x *Expression) string { return string(r.evaluate(x).Bytes) }

func (r *RowReader) IsTrue(x *Expression) bool { return r.evaluate(x).IsTrue }

// Exact returns the number that an expression yields. It returns 0 for an empty text, unless the number is required.
func (r *RowReader) Exact(name string, x *Expression, isRequired bool) money.Amount {
	text := r.Text(x)
	n, ok := money.Parse(text)
	if !ok && (text != "" || isRequired) {
		r.Failf("%s is not a number", name)
	}
	return n
}

// Unsigned is exact for a number that cannot be negative.
func (r *RowReader) Unsigned(name string, x *Expression, isRequired bool) money.Amount {
	n := r.Exact(name, x, isRequired)
	if n.Sign() < 0 {
		r.Failf("%s is negative", name)
	}
	return n
}

// Time returns the time that an expression yields: RFC 3339, a date and a time in UTC, or a Unix time in any unit from seconds to
// nanoseconds. It can be absent.
func (r *RowReader) Time(name string, x *Expression) time.Time {
	text := wire.PlainText(r.Text(x))
	if trade.EmptyIfZero(text) == "" {
		return time.Time{}
	}
	if strings.Contains(text, "-") { // a Unix time needs no failed attempts
		for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05-0700", time.DateTime} {
			if at, err := time.Parse(layout, text); err == nil {
				return at
			}
		}
	}
	// From the year 2001 to 2262, the seconds have ten digits. The digits after them are the fraction, with or without a point.
	whole, fraction, _ := strings.Cut(text, ".")
	nanoseconds, err := strconv.ParseUint((whole + fraction + strings.Repeat("0", 19))[:19], 10, 63)
	if err != nil || len(whole) < 10 || len(whole) > 19 || len(whole)%3 != 1 {
		r.Failf("%s is not a time", name)
		return time.Time{}
	}
	return time.Unix(0, int64(nanoseconds)).UTC()
}

// IsSuccess reports whether an answer has a status of success, and meets the profile's condition if there is one.
func (r *RowReader) IsSuccess(ok *Expression, status int) bool {
	if ok.Source == "" {
		return status == http.StatusOK
	}
	return status >= http.StatusOK && status < http.StatusMultipleChoices && r.IsTrue(ok)
}

// NewRowScope returns the scope of expressions that read answers. They cannot read a request or the credential.
func NewRowScope(isMetered bool) *Scope {
	all := operations()
	input := func(params []Type, read func(r Row, literals []string) string) operation {
		return operation{params: params, result: Text, bind: func(pointers []string) (operationFunc, error) {
			return func(e *Evaluation, _ []Value) (Value, error) { return textValue(read(e.Row, pointers)), nil }, syntax.CheckJSONPointers(pointers)
		}}
	}
	condition := func(params []Type, holds func(r Row, pointer string, texts []string) bool) operation {
		return operation{params: params, variadic: len(params) > 1, result: Bool, bind: func(literals []string) (operationFunc, error) {
			return func(e *Evaluation, _ []Value) (Value, error) {
				return boolValue(holds(e.Row, literals[0], literals[1:])), nil
			}, syntax.CheckJSONPointers(literals[:1])
		}}
	}
	one, two := []Type{typeLiteral}, []Type{typeLiteral, typeLiteral}
	field, sum := input(one, Row.firstField), input(two, func(r Row, at []string) string { return r.sum(at[0], at[1:]) })
	field.variadic, sum.variadic = true, true
	maps.Copy(all, map[string]operation{
		"field":    field,
		"list":     input(one, Row.list),
		"number":   input(one, func(r Row, at []string) string { return r.number(at[0]) }),
		"sum":      sum,
		"answer":   input(one, func(r Row, at []string) string { return wire.TextAt(r.Answer.Root, at[0]) }),
		"last":     input(one, func(r Row, at []string) string { return wire.TextAt(r.Answer.LastRow, at[0]) }),
		"key":      input([]Type{}, func(r Row, _ []string) string { return r.Key }),
		"status":   input(nil, func(r Row, _ []string) string { return strconv.Itoa(r.Answer.Status) }),
		"path":     input(nil, func(r Row, _ []string) string { return r.Answer.Path }),
		"symbol":   input(nil, func(r Row, _ []string) string { return r.Symbol }),
		"id":       input(nil, func(r Row, _ []string) string { return r.ID }),
		"base_of":  textOp(func(text string) string { return symbol.Parse(text).Base }),
		"quote_of": textOp(func(text string) string { return symbol.Parse(text).Quote }),
		"has": condition(one, func(r Row, at string, _ []string) bool {
			found, _ := wire.ValueAt(r.Fields, at)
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
	return &Scope{operations: all, isMetered: isMetered}
}

// firstField implements the operation field(pointer, …). It returns the first value that is not empty.
func (r Row) firstField(pointers []string) string {
	for _, pointer := range pointers {
		if text := wire.TextAt(r.Fields, pointer); text != "" {
			return text
		}
	}
	return ""
}

// joinedTexts returns the text at a pointer, or the elements of a list there, one on each line.
func (r Row) joinedTexts(pointer string) string {
	found, _ := wire.ValueAt(r.Fields, pointer)
	elements, _ := found.([]any)
	texts := []string{wire.TextAt(found, "")}
	for _, element := range elements {
		texts = append(texts, wire.TextAt(element, ""))
	}
	return strings.Join(texts, "\n")
}

func (r Row) equalsAny(pointer string, texts ...string) bool {
	found := wire.TextAt(r.Fields, pointer)
	return slices.ContainsFunc(texts, func(text string) bool { return strings.EqualFold(found, text) })
}

// list implements the operation list(pointer). It joins all texts in a value with commas.
func (r Row) list(pointers []string) string {
	found, _ := wire.ValueAt(r.Fields, pointers[0])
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
	if found, _ := wire.ValueAt(r.Fields, pointer); found == nil || found == "" {
		return "0"
	}
	if n, ok := money.Parse(wire.TextAt(r.Fields, pointer)); ok {
		return n.String()
	}
	return notANumber
}

// notANumber is the result of number and sum for a value that they cannot read. It makes the reading of the row fail.
const notANumber = "NaN"

// sum implements the operation sum(list, pointer, …). It adds a number of each element of a list, or the product of several.
func (r Row) sum(list string, pointers []string) string {
	rows, err := r.RowsAt(list)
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
	ops["symbol_named"] = operation{params: []Type{Text}, result: Text, run: func(e *Evaluation, a []Value) (Value, error) {
		row, err := e.Row.LookUpSymbol(trade.ListedSymbol{Name: string(a[0].Bytes)})
		return textValue(row.Symbol), err
	}}
	// find(list, pointer, text, result) reads the element of a list in the whole answer that has the text at the pointer.
	ops["find"] = operation{params: []Type{typeLiteral, typeLiteral, Text, typeLiteral}, result: Text, check: syntax.CheckJSONPointers,
		run: func(e *Evaluation, a []Value) (Value, error) {
			found, _ := wire.ValueAt(e.Row.Answer.Root, string(a[0].Bytes))
			elements, _ := found.([]any)
			at, wanted := string(a[1].Bytes), string(a[2].Bytes)
			i := slices.IndexFunc(elements, func(element any) bool { return wire.TextAt(element, at) == wanted })
			if i < 0 {
				return Value{}, wire.ErrAbsent
			}
			return textValue(wire.TextAt(elements[i], string(a[3].Bytes))), nil
		}}
}

func (r Row) LookUpSymbol(key trade.ListedSymbol) (trade.ListedSymbol, error) {
	if r.Answer == nil || r.Answer.Symbols == nil {
		return trade.ListedSymbol{}, trade.ErrSymbolID
	}
	return r.Answer.Symbols(key)
}
