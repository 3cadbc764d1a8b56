package broker

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// offTexts are the values for which the operation on is false.
var offTexts = []string{"", "false", "0", "no", "n", "off"}

// addInputOperations adds the operations that read the request or the time, or return random values.
func addInputOperations(ops map[string]operation) {
	inputs := map[string]func(*evaluation) string{
		"method":        func(e *evaluation) string { return e.request.method },
		"host":          func(e *evaluation) string { return e.signedHostAndPath().host },
		"origin":        func(e *evaluation) string { return e.origin() },
		"path":          func(e *evaluation) string { return e.signedHostAndPath().path },
		"query":         func(e *evaluation) string { return e.request.query.String() },
		"query_sorted":  func(e *evaluation) string { return e.request.query.sorted() },
		"query_decoded": func(e *evaluation) string { return e.request.query.decoded() },
		"body":          func(e *evaluation) string { return string(e.request.body()) },
		"body_sorted":   func(e *evaluation) string { return e.request.form.sorted() },
		"ts":            func(e *evaluation) string { return formatTime(e.timeUnit, e.now) },
		"rand":          func(*evaluation) string { return hex.EncodeToString(randomBytes()) },
		"uuid":          func(*evaluation) string { return newUUID() },
	}
	for name, read := range inputs {
		ops[name] = operation{result: typeText, run: func(e *evaluation, _ []value) (value, error) { return textValue(read(e)), nil }}
	}
	one, two := []valueType{typeLiteral}, []valueType{typeLiteral, typeLiteral}
	ops["time"] = operation{params: one, result: typeText, check: checkTimeUnit, run: func(e *evaluation, a []value) (value, error) {
		return textValue(formatTime(string(a[0].bytes), e.now)), nil
	}}
	ops["path_strip"] = operation{params: one, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		return textValue(strings.TrimPrefix(e.signedHostAndPath().path, string(a[0].bytes))), nil
	}}
	ops["header"] = operation{params: one, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		v := e.request.header.Get(string(a[0].bytes))
		return textOrAbsent(v, v != "")
	}}
	ops["stripped"] = operation{params: one, result: typeText, bind: compileStripped}
	ops["json"] = jsonOp(one, checkJSONPointers, func(x *jsonIndex, a []value) (string, error) { return orAbsent(x.value(string(a[0].bytes))) })
	ops["json_raw"] = jsonOp(one, checkJSONPointers, func(x *jsonIndex, a []value) (string, error) {
		i, exists := x.byPointer[string(a[0].bytes)]
		return orAbsent(x.raw(i), exists)
	})
	ops["json_flat"] = jsonOp(one, checkJSONPointers, func(x *jsonIndex, a []value) (string, error) { return x.flattenValue(string(a[0].bytes)) })
	ops["json_form"] = jsonOp(one, checkJSONPointers, func(x *jsonIndex, a []value) (string, error) { return x.objectAsForm(string(a[0].bytes)) })
	ops["json_query"] = jsonOp(two, checkJSONPointers, func(x *jsonIndex, a []value) (string, error) {
		return x.objectAsSortedQuery(string(a[0].bytes), string(a[1].bytes))
	})
	ops["json_queries"] = jsonOp([]valueType{typeText}, nil, func(x *jsonIndex, a []value) (string, error) { return x.bodyAsPrefixedQueries(string(a[0].bytes)) })
	ops["json_pairs"] = operation{params: two, variadic: true, result: typeText, bind: func(literals []string) (operationFunc, error) {
		return jsonOp(nil, nil, func(x *jsonIndex, _ []value) (string, error) { return x.bodyAsPairs(literals[0], literals[1:]) }).run, nil
	}}
	ops["query_sorted_with"] = operation{params: []valueType{typeLiteral, typeText}, result: typeText, check: checkParamName, run: func(e *evaluation, a []value) (value, error) {
		q := paramList{slices.Clone(e.request.query.pairs)}
		q.pairs = append(q.pairs, pair{name: string(a[0].bytes), raw: string(a[0].bytes) + "=" + percentEncode(string(a[1].bytes))})
		return textValue(q.sorted()), nil
	}}
	ops["only"] = operation{params: one, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		return textOrAbsent(e.object().onlyElement(string(a[0].bytes)))
	}}
	ops["count"] = operation{params: one, result: typeText, run: (*evaluation).countElements}
	ops["param"] = operation{params: one, variadic: true, result: typeText, bind: func(names []string) (operationFunc, error) {
		return func(e *evaluation, _ []value) (value, error) { return e.firstParam(names...) }, nil
	}}
	ops["param_named"] = operation{params: []valueType{typeText}, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		return e.firstParam(string(a[0].bytes))
	}}
	ops["is"] = operation{params: two, variadic: true, result: typeBool, bind: paramMatcher(strings.EqualFold)}
	ops["contains"] = operation{params: two, variadic: true, result: typeBool, bind: paramMatcher(func(param, text string) bool {
		return strings.Contains(strings.ToLower(param), strings.ToLower(text))
	})}
	ops["on"] = operation{params: one, result: typeBool, bind: func(name []string) (operationFunc, error) {
		return func(e *evaluation, _ []value) (value, error) {
			isOff, err := e.paramMatches(name[0], offTexts, strings.EqualFold)
			return boolValue(!isOff), err
		}, nil
	}}
	ops["recall"] = operation{params: []valueType{typeText, typeLiteral}, result: typeText, run: (*evaluation).recall}
	ops["bit"] = operation{params: two, result: typeBool, check: checkBitMask, run: (*evaluation).paramHasBit}
}

// jsonOp makes an operation that reads the request's JSON body. Its value is absent if there is no such body.
func jsonOp(params []valueType, check func([]string) error, read func(*jsonIndex, []value) (string, error)) operation {
	return operation{params: params, result: typeText, check: check, run: func(e *evaluation, a []value) (value, error) {
		if e.request.json == nil {
			return value{}, errAbsent
		}
		s, err := read(e.request.json, a)
		return textValue(s), err
	}}
}

func orAbsent(s string, ok bool) (string, error) {
	if !ok {
		return "", errAbsent
	}
	return s, nil
}

// textOrAbsent returns s as a value, or errAbsent if ok is false.
func textOrAbsent(s string, ok bool) (value, error) {
	s, err := orAbsent(s, ok)
	return textValue(s), err
}

// object returns the order that is being read, or else the whole request.
func (e *evaluation) object() *paramObject {
	if e.order != nil {
		return e.order
	}
	return rootObject(e.request)
}

// param returns the named parameter of the order being read. If no order is being read, it looks in the request's query and form.
func (e *evaluation) param(name string) (string, error) {
	if e.order != nil {
		return e.order.get(name)
	}
	return e.request.param(name)
}

// firstParam implements the operation param(name, …). It returns the first of the parameters that the request has.
func (e *evaluation) firstParam(names ...string) (value, error) {
	for _, name := range names {
		if s, err := e.param(name); !errors.Is(err, errAbsent) {
			return textValue(s), err
		}
	}
	return value{}, errAbsent
}

// paramMatcher builds an operation f(name, text, …). The operation reports whether the named parameter matches any of the texts.
func paramMatcher(matches func(param, text string) bool) func([]string) (operationFunc, error) {
	return func(literals []string) (operationFunc, error) {
		return func(e *evaluation, _ []value) (value, error) {
			found, err := e.paramMatches(literals[0], literals[1:], matches)
			return boolValue(found), err
		}, nil
	}
}

// paramMatches reports whether the named parameter matches any of the texts. A missing parameter counts as empty.
func (e *evaluation) paramMatches(name string, texts []string, matches func(param, text string) bool) (bool, error) {
	param, err := e.param(name)
	if err != nil && !errors.Is(err, errAbsent) {
		return false, err
	}
	return slices.ContainsFunc(texts, func(text string) bool { return matches(param, text) }), nil
}

// paramHasBit implements the operation bit(name, mask). It reports whether any bit of mask is set in the named integer parameter.
func (e *evaluation) paramHasBit(a []value) (value, error) {
	param, err := e.param(string(a[0].bytes))
	if errors.Is(err, errAbsent) {
		return boolValue(false), nil
	}
	if err != nil {
		return value{}, err
	}
	flags, err := strconv.ParseUint(param, 10, 32)
	if err != nil {
		return value{}, malformed("the parameter %s must be a whole number", a[0].bytes)
	}
	mask, err := strconv.ParseUint(string(a[1].bytes), 10, 32)
	return boolValue(flags&mask != 0), err
}

func checkBitMask(literals []string) error {
	if n, err := strconv.ParseUint(literals[1], 10, 32); err != nil || n == 0 {
		return fmt.Errorf("the mask %q must be a whole number greater than 0", literals[1])
	}
	return nil
}

func checkParamName(literals []string) error {
	return new(place).UnmarshalText([]byte("query:" + literals[0]))
}

func randomBytes() []byte {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // crypto/rand.Read never returns an error
	return b
}

// newUUID returns a random UUID (RFC 9562 section 5.4).
func newUUID() string {
	b := randomBytes()
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// compileStripped implements the operation stripped(place). It returns the value that signing has removed from that place.
func compileStripped(literals []string) (operationFunc, error) {
	var from place
	err := from.UnmarshalText([]byte(literals[0]))
	return func(e *evaluation, _ []value) (value, error) {
		for _, removed := range e.stripped {
			if removed.from == from {
				return textValue(removed.text), nil
			}
		}
		return value{}, errAbsent
	}, err
}

// recall implements the operation recall(key, 'name'). The value is absent if the connection has not stored it.
func (e *evaluation) recall(a []value) (value, error) {
	if e.request.memory == nil {
		return value{}, errAbsent
	}
	return textOrAbsent(e.request.memory.recall(string(a[0].bytes), string(a[1].bytes)))
}

// signedHostAndPath returns the URL host and path that the signature covers: the broker's, unless the client signed the agent's URL.
func (e *evaluation) signedHostAndPath() hostAndPath {
	return cmp.Or(e.seen, hostAndPath{e.request.host, e.request.path})
}

// origin returns the signed URL without path and query.
func (e *evaluation) origin() string {
	if host := e.signedHostAndPath().host; strings.HasPrefix(host, "http://") {
		return host
	}
	return e.request.scheme + "://" + e.signedHostAndPath().host + e.request.port
}

// countElements implements the operation count(name). It returns the number of elements in a JSON list or object of the order, or 0.
func (e *evaluation) countElements(a []value) (value, error) {
	o, count := e.object(), 0
	if o.json != nil {
		for _, i := range o.json.find(o.node, strings.Split(string(a[0].bytes), "/")) {
			count += o.json.nodes[i].members
		}
	}
	return textValue(strconv.Itoa(count)), nil
}

// symbolOf implements the operation symbol_of(id).
func symbolOf(e *evaluation, a []value) (value, error) {
	if e.symbols == nil {
		e.lacksSymbols = true
		return value{}, errAbsent
	}
	row, err := e.symbols(ListedSymbol{ID: string(a[0].bytes)})
	return textValue(row.Symbol), err
}
