package expr

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// offTexts are the values for which the operation on is false.
var offTexts = []string{"", "false", "0", "no", "n", "off"}

// addInputOperations adds the operations that read the request or the time, or return random values.
func addInputOperations(ops map[string]operation) {
	inputs := map[string]func(*Evaluation) string{
		"method":        func(e *Evaluation) string { return e.Request.Method },
		"host":          func(e *Evaluation) string { return e.signedHostAndPath().Host },
		"origin":        func(e *Evaluation) string { return e.origin() },
		"path":          func(e *Evaluation) string { return e.signedHostAndPath().Path },
		"query":         func(e *Evaluation) string { return e.Request.Query.String() },
		"query_sorted":  func(e *Evaluation) string { return e.Request.Query.Sorted() },
		"query_decoded": func(e *Evaluation) string { return e.Request.Query.Decoded() },
		"body":          func(e *Evaluation) string { return string(e.Request.Body()) },
		"body_sorted":   func(e *Evaluation) string { return e.Request.Form.Sorted() },
		"ts":            func(e *Evaluation) string { return FormatTime(e.TimeUnit, e.Now) },
		"rand":          func(*Evaluation) string { return hex.EncodeToString(randomBytes()) },
		"uuid":          func(*Evaluation) string { return NewUUID() },
	}
	for name, read := range inputs {
		ops[name] = operation{result: Text, run: func(e *Evaluation, _ []Value) (Value, error) { return textValue(read(e)), nil }}
	}
	one, two := []Type{typeLiteral}, []Type{typeLiteral, typeLiteral}
	ops["time"] = operation{params: one, result: Text, check: CheckTimeUnit, run: func(e *Evaluation, a []Value) (Value, error) {
		return textValue(FormatTime(string(a[0].Bytes), e.Now)), nil
	}}
	ops["path_strip"] = operation{params: one, result: Text, run: func(e *Evaluation, a []Value) (Value, error) {
		return textValue(strings.TrimPrefix(e.signedHostAndPath().Path, string(a[0].Bytes))), nil
	}}
	ops["header"] = operation{params: one, result: Text, run: func(e *Evaluation, a []Value) (Value, error) {
		v := e.Request.Header.Get(string(a[0].Bytes))
		return textOrAbsent(v, v != "")
	}}
	ops["stripped"] = operation{params: one, result: Text, bind: compileStripped}
	ops["json"] = jsonOp(one, syntax.CheckJSONPointers, func(x *wire.JSON, a []Value) (string, error) { return orAbsent(x.Value(string(a[0].Bytes))) })
	ops["json_raw"] = jsonOp(one, syntax.CheckJSONPointers, func(x *wire.JSON, a []Value) (string, error) {
		i, exists := x.ByPointer[string(a[0].Bytes)]
		return orAbsent(x.Raw(i), exists)
	})
	ops["json_flat"] = jsonOp(one, syntax.CheckJSONPointers, func(x *wire.JSON, a []Value) (string, error) { return x.FlattenValue(string(a[0].Bytes)) })
	ops["json_form"] = jsonOp(one, syntax.CheckJSONPointers, func(x *wire.JSON, a []Value) (string, error) { return x.ObjectAsForm(string(a[0].Bytes)) })
	ops["json_query"] = jsonOp(two, syntax.CheckJSONPointers, func(x *wire.JSON, a []Value) (string, error) {
		return x.ObjectAsSortedQuery(string(a[0].Bytes), string(a[1].Bytes))
	})
	ops["json_queries"] = jsonOp([]Type{Text}, nil, func(x *wire.JSON, a []Value) (string, error) { return x.BodyAsPrefixedQueries(string(a[0].Bytes)) })
	ops["json_pairs"] = operation{params: two, variadic: true, result: Text, bind: func(literals []string) (operationFunc, error) {
		return jsonOp(nil, nil, func(x *wire.JSON, _ []Value) (string, error) { return x.BodyAsPairs(literals[0], literals[1:]) }).run, nil
	}}
	ops["query_sorted_with"] = operation{params: []Type{typeLiteral, Text}, result: Text, check: checkParamName, run: func(e *Evaluation, a []Value) (Value, error) {
		q := wire.Params{Pairs: slices.Clone(e.Request.Query.Pairs)}
		q.Pairs = append(q.Pairs, wire.Pair{Name: string(a[0].Bytes), Raw: string(a[0].Bytes) + "=" + wire.PercentEncode(string(a[1].Bytes))})
		return textValue(q.Sorted()), nil
	}}
	ops["only"] = operation{params: one, result: Text, run: func(e *Evaluation, a []Value) (Value, error) {
		return textOrAbsent(e.object().OnlyElement(string(a[0].Bytes)))
	}}
	ops["count"] = operation{params: one, result: Text, run: (*Evaluation).countElements}
	ops["param"] = operation{params: one, variadic: true, result: Text, bind: func(names []string) (operationFunc, error) {
		return func(e *Evaluation, _ []Value) (Value, error) { return e.firstParam(names...) }, nil
	}}
	ops["param_named"] = operation{params: []Type{Text}, result: Text, run: func(e *Evaluation, a []Value) (Value, error) {
		return e.firstParam(string(a[0].Bytes))
	}}
	ops["is"] = operation{params: two, variadic: true, result: Bool, bind: paramMatcher(strings.EqualFold)}
	ops["contains"] = operation{params: two, variadic: true, result: Bool, bind: paramMatcher(func(param, text string) bool {
		return strings.Contains(strings.ToLower(param), strings.ToLower(text))
	})}
	ops["on"] = operation{params: one, result: Bool, bind: func(name []string) (operationFunc, error) {
		return func(e *Evaluation, _ []Value) (Value, error) {
			isOff, err := e.paramMatches(name[0], offTexts, strings.EqualFold)
			return boolValue(!isOff), err
		}, nil
	}}
	ops["recall"] = operation{params: []Type{Text, typeLiteral}, result: Text, run: (*Evaluation).recall}
	ops["recall_each"] = operation{params: []Type{Text, typeLiteral, typeLiteral}, variadic: true, result: Text, run: (*Evaluation).recallEach}
	ops["bit"] = operation{params: two, result: Bool, check: checkBitMask, run: (*Evaluation).paramHasBit}
}

// jsonOp makes an operation that reads the request's JSON body. Its value is absent if there is no such body.
func jsonOp(params []Type, check func([]string) error, read func(*wire.JSON, []Value) (string, error)) operation {
	return operation{params: params, result: Text, check: check, run: func(e *Evaluation, a []Value) (Value, error) {
		if e.Request.JSON == nil {
			return Value{}, wire.ErrAbsent
		}
		s, err := read(e.Request.JSON, a)
		return textValue(s), err
	}}
}

func orAbsent(s string, ok bool) (string, error) {
	if !ok {
		return "", wire.ErrAbsent
	}
	return s, nil
}

// textOrAbsent returns s as a value, or wire.ErrAbsent if ok is false.
func textOrAbsent(s string, ok bool) (Value, error) {
	s, err := orAbsent(s, ok)
	return textValue(s), err
}

// object returns the order that is being read, or else the whole request.
func (e *Evaluation) object() *wire.Object {
	if e.Order != nil {
		return e.Order
	}
	return wire.RootObject(e.Request)
}

// param returns the named parameter of the order being read. If no order is being read, it looks in the request's query and form.
func (e *Evaluation) param(name string) (string, error) {
	if e.Order != nil {
		return e.Order.Get(name)
	}
	return e.Request.Param(name)
}

// firstParam implements the operation param(name, …). It returns the first of the parameters that the request has.
func (e *Evaluation) firstParam(names ...string) (Value, error) {
	for _, name := range names {
		if s, err := e.param(name); !errors.Is(err, wire.ErrAbsent) {
			return textValue(s), err
		}
	}
	return Value{}, wire.ErrAbsent
}

// paramMatcher builds an operation f(name, text, …). The operation reports whether the named parameter matches any of the texts.
func paramMatcher(matches func(param, text string) bool) func([]string) (operationFunc, error) {
	return func(literals []string) (operationFunc, error) {
		return func(e *Evaluation, _ []Value) (Value, error) {
			found, err := e.paramMatches(literals[0], literals[1:], matches)
			return boolValue(found), err
		}, nil
	}
}

// paramMatches reports whether the named parameter matches any of the texts. A missing parameter counts as empty.
func (e *Evaluation) paramMatches(name string, texts []string, matches func(param, text string) bool) (bool, error) {
	param, err := e.param(name)
	if err != nil && !errors.Is(err, wire.ErrAbsent) {
		return false, err
	}
	return slices.ContainsFunc(texts, func(text string) bool { return matches(param, text) }), nil
}

// paramHasBit implements the operation bit(name, mask). It reports whether any bit of mask is set in the named integer parameter.
func (e *Evaluation) paramHasBit(a []Value) (Value, error) {
	param, err := e.param(string(a[0].Bytes))
	if errors.Is(err, wire.ErrAbsent) {
		return boolValue(false), nil
	}
	if err != nil {
		return Value{}, err
	}
	flags, err := strconv.ParseUint(param, 10, 32)
	if err != nil {
		return Value{}, wire.Malformedf("the parameter %s must be a whole number", a[0].Bytes)
	}
	mask, err := strconv.ParseUint(string(a[1].Bytes), 10, 32)
	return boolValue(flags&mask != 0), err
}

func checkBitMask(literals []string) error {
	if n, err := strconv.ParseUint(literals[1], 10, 32); err != nil || n == 0 {
		return fmt.Errorf("the mask %q must be a whole number greater than 0", literals[1])
	}
	return nil
}

func checkParamName(literals []string) error {
	return new(wire.Place).UnmarshalText([]byte("query:" + literals[0]))
}

func randomBytes() []byte {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // crypto/rand.Read never returns an error
	return b
}

// NewUUID returns a random UUID (RFC 9562 section 5.4).
func NewUUID() string {
	b := randomBytes()
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// compileStripped implements the operation stripped(place). It returns the value that signing has removed from that place.
func compileStripped(literals []string) (operationFunc, error) {
	var from wire.Place
	err := from.UnmarshalText([]byte(literals[0]))
	return func(e *Evaluation, _ []Value) (Value, error) {
		for _, removed := range e.Stripped {
			if removed.From == from {
				return textValue(removed.Text), nil
			}
		}
		return Value{}, wire.ErrAbsent
	}, err
}

// recall implements the operation recall(key, 'name'). The value is absent if the connection has not stored it.
func (e *Evaluation) recall(a []Value) (Value, error) {
	if e.Request.Memory == nil {
		return Value{}, wire.ErrAbsent
	}
	return textOrAbsent(e.Request.Memory.Recall(string(a[0].Bytes), string(a[1].Bytes)))
}

// recallEach implements the operation recall_each(prefix, 'name', 'parameter', …). Each value in the parameters, also in their lists, is the
// end of a key. The result is absent unless all keys have the same value.
func (e *Evaluation) recallEach(a []Value) (Value, error) {
	o, recalled := e.object(), []string{}
	if o.JSON == nil || e.Request.Memory == nil {
		return Value{}, wire.ErrAbsent
	}
	for _, name := range a[2:] {
		for _, i := range o.JSON.Find(o.Node, []string{string(name.Bytes)}) {
			for _, node := range o.JSON.Nodes[i:o.JSON.Nodes[i].After] {
				if node.Kind != wire.JSONArray {
					text, _ := e.Request.Memory.Recall(string(a[0].Bytes)+node.Value, string(a[1].Bytes))
					recalled = append(recalled, text)
				}
			}
		}
	}
	if len(slices.Compact(recalled)) != 1 || recalled[0] == "" {
		return Value{}, wire.ErrAbsent
	}
	return textValue(recalled[0]), nil
}

// signedHostAndPath returns the URL host and path that the signature covers: the broker's, unless the client signed the agent's URL.
func (e *Evaluation) signedHostAndPath() wire.HostAndPath {
	return cmp.Or(e.Seen, wire.HostAndPath{Host: e.Request.Host, Path: e.Request.Path})
}

// origin returns the signed URL without path and query.
func (e *Evaluation) origin() string {
	if host := e.signedHostAndPath().Host; strings.HasPrefix(host, "http://") {
		return host
	}
	return e.Request.Scheme + "://" + e.signedHostAndPath().Host + e.Request.Port
}

// countElements implements the operation count(name). It returns the number of elements in a JSON list or object of the order, or 0.
func (e *Evaluation) countElements(a []Value) (Value, error) {
	o, count := e.object(), 0
	if o.JSON != nil {
		for _, i := range o.JSON.Find(o.Node, strings.Split(string(a[0].Bytes), "/")) {
			count += o.JSON.Nodes[i].Members
		}
	}
	return textValue(strconv.Itoa(count)), nil
}

// symbolOf implements the operation symbol_of(id).
func symbolOf(e *Evaluation, a []Value) (Value, error) {
	if e.Symbols == nil {
		e.LacksSymbols = true
		return Value{}, wire.ErrAbsent
	}
	row, err := e.Symbols(trade.ListedSymbol{ID: string(a[0].Bytes)})
	return textValue(row.Symbol), err
}
