package broker

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tinylib/msgp/msgp"
)

const (
	maxJSONDepth  = 16   // how deep objects and arrays can be nested
	maxPointer    = 1024 // bytes; each value has a pointer, so long names would need much memory
	maxJSONValues = 4096 // how many values a JSON text can contain, if it is not longer than MaxBody
)

type jsonKind uint8

const (
	jsonLiteral jsonKind = iota // a number, true, false or null
	jsonString
	jsonObject
	jsonArray
)

// jsonNode is a value in a JSON text. It is at text[start:end].
type jsonNode struct {
	kind       jsonKind
	start, end int
	pointer    string // RFC 6901
	name       string // the member's name, if the value is a member of an object
	parent     int    // position of the enclosing object or array in nodes; -1 if there is none
	members    int    // number of members of an object or elements of an array
	value      string // the decoded string, or the literal
	after      int    // position of the next value that is not inside of this one
}

// jsonIndex finds values in a JSON text and replaces them. It never encodes the text again, because the broker must receive
// exactly the bytes that were signed.
type jsonIndex struct {
	text      []byte
	source    string     // the same as text; names and values share its memory
	nodes     []jsonNode // each object or array comes before its contents
	byPointer map[string]int
}

// indexJSON parses a JSON text. It refuses a text that two parsers could read differently, such as an object with two members of
// the same name.
func indexJSON(text []byte) (*jsonIndex, error) {
	if !utf8.Valid(text) || !json.Valid(text) {
		return nil, malformed("the JSON text is invalid")
	}
	expected := min(bytes.Count(text, []byte(","))+2, 64) // values
	x := &jsonIndex{text: text, source: string(text), nodes: make([]jsonNode, 0, expected), byPointer: make(map[string]int, expected)}
	_, err := x.add(0, jsonNode{parent: -1})
	return x, err
}

// add indexes the next JSON value from byte offset at, with its nested values. It returns the offset after the value.
func (x *jsonIndex) add(at int, node jsonNode) (end int, err error) {
	if len(node.pointer) > maxPointer {
		return 0, malformed("the JSON text has names that are too long")
	}
	if _, twice := x.byPointer[node.pointer]; twice {
		return 0, malformed("the JSON text has two members with the same name in one object")
	}
	if limit := max(maxJSONValues, len(x.text)/(MaxBody/maxJSONValues)); len(x.nodes) == limit {
		return 0, malformed("the JSON text has more than %d values", limit)
	}
	node.start = x.skipSeparators(at)
	i := len(x.nodes)
	x.byPointer[node.pointer] = i
	x.nodes = append(x.nodes, node)
	switch first := x.text[node.start]; first {
	case '{', '[':
		if end, err = x.addMembers(i, first == '{'); err != nil {
			return 0, err
		}
	case '"':
		x.nodes[i].kind = jsonString
		x.nodes[i].value, end = x.readString(node.start)
	default:
		end = len(x.text)
		if length := bytes.IndexAny(x.text[node.start:], " \t\r\n,]}"); length >= 0 {
			end = node.start + length
		}
		x.nodes[i].value = x.source[node.start:end]
	}
	x.nodes[i].end, x.nodes[i].after = end, len(x.nodes)
	return end, nil
}

// addMembers indexes the contents of the object or array at position i in nodes, and returns the end of its closing bracket.
func (x *jsonIndex) addMembers(i int, isObject bool) (end int, err error) {
	if strings.Count(x.nodes[i].pointer, "/") >= maxJSONDepth {
		return 0, malformed("the JSON text is nested deeper than %d", maxJSONDepth)
	}
	x.nodes[i].kind = jsonArray
	if isObject {
		x.nodes[i].kind = jsonObject
	}
	at := x.skipSeparators(x.nodes[i].start + 1)
	for ; x.text[at] != '}' && x.text[at] != ']'; at = x.skipSeparators(at) {
		member := jsonNode{parent: i}
		if isObject {
			member.name, at = x.readString(at)
			member.pointer = x.nodes[i].pointer + "/" + escapePointer.Replace(member.name)
		} else {
			member.pointer = x.nodes[i].pointer + "/" + strconv.Itoa(x.nodes[i].members)
		}
		if at, err = x.add(at, member); err != nil {
			return 0, err
		}
		x.nodes[i].members++
	}
	return at + 1, nil
}

// skipSeparators returns the position of the next value, name or closing bracket.
func (x *jsonIndex) skipSeparators(at int) int {
	for strings.IndexByte(" \t\r\n,:", x.text[at]) >= 0 {
		at++
	}
	return at
}

// readString returns the JSON string that begins at byte offset start, and the offset after its closing quote.
func (x *jsonIndex) readString(start int) (text string, end int) {
	isEscaped := false
	for end = start + 1; x.text[end] != '"'; end++ {
		if x.text[end] == '\\' {
			isEscaped = true
			end++
		}
	}
	end++
	if isEscaped {
		var decoded string
		_ = json.Unmarshal(x.text[start:end], &decoded) // cannot fail, because the text is valid
		return decoded, end
	}
	return x.source[start+1 : end-1], end
}

var escapePointer = strings.NewReplacer("~", "~0", "/", "~1") // RFC 6901 section 3

// value returns the string or literal at a pointer. ok is false if there is none.
func (x *jsonIndex) value(pointer string) (text string, ok bool) {
	i, ok := x.byPointer[pointer]
	if !ok || x.nodes[i].kind > jsonString {
		return "", false
	}
	return x.nodes[i].value, true
}

// raw returns a value as it is written in the text.
func (x *jsonIndex) raw(i int) string { return string(x.text[x.nodes[i].start:x.nodes[i].end]) }

func (x *jsonIndex) isNull(i int) bool {
	return x.nodes[i].kind == jsonLiteral && x.nodes[i].value == "null"
}

// children returns the positions of an object's members or an array's elements, in the order of the text.
func (x *jsonIndex) children(i int) []int {
	var out []int
	for child := i + 1; child < x.nodes[i].after; child = x.nodes[child].after {
		out = append(out, child)
	}
	return out
}

// sortedChildren returns the same as children, but sorts the members of an object by name.
func (x *jsonIndex) sortedChildren(i int) []int {
	out := x.children(i)
	slices.SortStableFunc(out, func(a, b int) int { return strings.Compare(x.nodes[a].name, x.nodes[b].name) })
	return out
}

// set returns the text with the string at pointer replaced. If there is none, it adds a member to the enclosing object. All other
// bytes stay the same.
func (x *jsonIndex) set(pointer, value string) ([]byte, error) {
	if i, ok := x.byPointer[pointer]; ok {
		return x.replace(x.nodes[i].start, x.nodes[i].end, quoteJSON(value)), nil
	}
	slash := strings.LastIndexByte(pointer, '/')
	if slash < 0 {
		return nil, malformed("the JSON body must be an object")
	}
	i, ok := x.byPointer[pointer[:slash]]
	if !ok || x.nodes[i].kind != jsonObject {
		return nil, malformed("the JSON body must have an object at %q", pointer[:slash])
	}
	member := quoteJSON(pointer[slash+1:]) + ":" + quoteJSON(value)
	if x.nodes[i].members > 0 {
		member = "," + member
	}
	return x.replace(x.nodes[i].end-1, x.nodes[i].end-1, member), nil
}

func (x *jsonIndex) replace(start, end int, with string) []byte {
	return slices.Concat(x.text[:start], []byte(with), x.text[end:])
}

// quoteJSON writes a string as JSON, without HTML escapes.
func quoteJSON(s string) string {
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(s) // cannot fail for a string
	return strings.TrimSuffix(b.String(), "\n")
}

// objectAsSortedQuery writes the members of an object as name=value&…, sorted by name and not encoded, as Binance's WebSocket API signs them. It
// leaves out the member at skip.
func (x *jsonIndex) objectAsSortedQuery(pointer, skip string) (string, error) {
	i, ok := x.byPointer[pointer]
	if !ok || x.nodes[i].kind != jsonObject {
		return "", errAbsent
	}
	var pairs []string
	for _, member := range x.sortedChildren(i) {
		node := x.nodes[member]
		if node.pointer == skip {
			continue
		}
		text := node.value
		if node.kind > jsonString {
			text = x.raw(member)
		}
		pairs = append(pairs, node.name+"="+text)
	}
	return strings.Join(pairs, "&"), nil
}

// bodyAsPrefixedQueries formats the body as Backpack signs it. Each object becomes prefix&name=value&…, sorted by name. Objects are joined with "&".
// Names and values must not contain "&", "=" or "%". Otherwise two bodies could produce the same text.
func (x *jsonIndex) bodyAsPrefixedQueries(prefix string) (string, error) {
	objects := []int{0}
	if x.nodes[0].kind == jsonArray {
		objects = x.children(0)
	}
	var parts []string
	for _, object := range objects {
		if x.nodes[object].kind != jsonObject {
			return "", malformed("the JSON body must be an object or a list of objects")
		}
		parts = append(parts, prefix)
		for _, member := range x.sortedChildren(object) {
			node := x.nodes[member]
			if node.kind > jsonString || strings.ContainsAny(node.name+node.value, "&=%") {
				return "", malformed("the exchange's signature does not support the value of %s: an object, a list, or a text that contains &, = or %%", nameForError(node.name))
			}
			parts = append(parts, node.name+"="+node.value)
		}
	}
	return strings.Join(parts, "&"), nil
}

// bodyAsPairs formats the JSON object as Independent Reserve signs it: name=value pairs in their original order. It omits the names in skip.
// separator joins the pairs, and also the elements of a list. Values must not contain separator, and list elements must not contain "=".
// Otherwise two objects could produce the same text.
func (x *jsonIndex) bodyAsPairs(separator string, skip []string) (string, error) {
	if x.nodes[0].kind != jsonObject {
		return "", malformed("the JSON body must be an object")
	}
	var pairs []string
	for _, member := range x.children(0) {
		node := x.nodes[member]
		if slices.Contains(skip, node.name) {
			continue
		}
		values, forbidden := []string{node.value}, separator
		if node.kind == jsonArray {
			values, forbidden = nil, separator+"="
			for _, element := range x.children(member) {
				values = append(values, x.nodes[element].value)
				if x.nodes[element].kind > jsonString {
					return "", malformed("the exchange's signature does not support lists of lists or objects")
				}
			}
		}
		if node.kind == jsonObject || strings.ContainsAny(node.name+strings.Join(values, ""), forbidden) {
			return "", malformed("the value of %s cannot be signed for this exchange, because it is an object or a text that contains one of %q", nameForError(node.name), forbidden)
		}
		pairs = append(pairs, node.name+"="+strings.Join(values, separator))
	}
	return strings.Join(pairs, separator), nil
}

// objectAsForm writes the members of an object as a form, in the order of the text: a=1&list[]=2&list[]=3. Objects in it stay JSON.
func (x *jsonIndex) objectAsForm(pointer string) (string, error) {
	i, ok := x.byPointer[pointer]
	if !ok || x.nodes[i].kind != jsonObject {
		return "", errAbsent
	}
	var pairs []string
	for _, member := range x.children(i) {
		name, values := percentEncode(x.nodes[member].name), []int{member}
		if x.nodes[member].kind == jsonArray {
			name, values = name+"[]", x.children(member)
		}
		for _, v := range values {
			text := x.nodes[v].value
			if x.nodes[v].kind > jsonString {
				text = x.raw(v)
			}
			pairs = append(pairs, name+"="+percentEncode(text))
		}
	}
	return strings.Join(pairs, "&"), nil
}

// flattenValue writes a value as Crypto.com signs it: the names and values of an object, sorted by name, and the elements of an array, all
// without separators.
func (x *jsonIndex) flattenValue(pointer string) (string, error) {
	i, ok := x.byPointer[pointer]
	if !ok {
		return "", errAbsent
	}
	var b strings.Builder
	x.writeFlat(&b, i)
	return b.String(), nil
}

func (x *jsonIndex) writeFlat(b *strings.Builder, i int) {
	b.WriteString(x.nodes[i].value)
	for _, child := range x.sortedChildren(i) {
		b.WriteString(x.nodes[child].name)
		x.writeFlat(b, child)
	}
}

// at is find for a path with slashes. It allocates nothing for a single name, because an order has dozens of expressions.
func (x *jsonIndex) at(i int, path string) iter.Seq[int] {
	return func(yield func(int) bool) {
		if strings.ContainsAny(path, "/*") || x.nodes[i].members > 64 {
			for _, found := range x.find(i, strings.Split(path, "/")) {
				if !yield(found) {
					break
				}
			}
			return
		}
		for child := i + 1; child < x.nodes[i].after && x.nodes[i].kind == jsonObject; child = x.nodes[child].after {
			if x.nodes[child].name == path && !yield(child) {
				return
			}
		}
	}
}

// find returns the positions of the values at a path below node i.
func (x *jsonIndex) find(i int, path []string) []int {
	if len(path) == 0 {
		return []int{i}
	}
	if x.nodes[i].kind != jsonObject && (x.nodes[i].kind != jsonArray || path[0] == "*") {
		return nil
	}
	var out []int
	if path[0] != "*" {
		if child, ok := x.byPointer[x.nodes[i].pointer+"/"+escapePointer.Replace(path[0])]; ok {
			out = x.find(child, path[1:])
		}
		return out
	}
	for _, child := range x.children(i) {
		out = append(out, x.find(child, path[1:])...)
	}
	return out
}

// scalarText returns the text of a string, a number, true or false. ok is false for null, objects and arrays.
func (x *jsonIndex) scalarText(i int) (text string, ok bool, err error) {
	node := x.nodes[i]
	switch {
	case node.kind > jsonString || x.isNull(i):
		return "", false, nil
	case node.kind == jsonString:
		return node.value, true, nil
	}
	text, err = withoutExponent(node.value)
	return text, err == nil, err
}

// withoutExponent writes a JSON number without exponent, and without rounding.
func withoutExponent(number string) (string, error) {
	at := strings.IndexAny(number, "eE")
	if at < 0 || number == "true" || number == "false" {
		return number, nil
	}
	exponent, err := strconv.Atoi(number[at+1:])
	if err != nil || exponent < -32 || exponent > 32 {
		return "", malformed("a number has an exponent greater than 32 or less than -32")
	}
	digits, isNegative := strings.CutPrefix(number[:at], "-")
	whole, fraction, _ := strings.Cut(digits, ".")
	point := len(whole) + exponent
	digits = whole + fraction
	if point <= 0 {
		digits, point = strings.Repeat("0", 1-point)+digits, 1
	}
	if point > len(digits) {
		digits += strings.Repeat("0", point-len(digits))
	}
	whole, fraction = strings.TrimLeft(digits[:point], "0"), strings.TrimRight(digits[point:], "0")
	if whole == "" {
		whole = "0"
	}
	if fraction != "" {
		whole += "." + fraction
	}
	if isNegative {
		whole = "-" + whole
	}
	return whole, nil
}

// appendMessagePack appends a JSON value as MessagePack, with the members of objects in the order of the text.
func (x *jsonIndex) appendMessagePack(out []byte, i int) (_ []byte, err error) {
	node := x.nodes[i]
	switch {
	case node.kind == jsonString:
		return msgp.AppendString(out, node.value), nil
	case node.kind == jsonLiteral:
		return appendLiteral(out, node.value)
	case node.kind == jsonObject:
		out = msgp.AppendMapHeader(out, uint32(node.members)) //nolint:gosec // indexJSON bounds the number of values
	default:
		out = msgp.AppendArrayHeader(out, uint32(node.members)) //nolint:gosec // as above
	}
	for _, child := range x.children(i) {
		if node.kind == jsonObject {
			out = msgp.AppendString(out, x.nodes[child].name)
		}
		if out, err = x.appendMessagePack(out, child); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func appendLiteral(out []byte, literal string) ([]byte, error) {
	switch literal {
	case "null":
		return msgp.AppendNil(out), nil
	case "true", "false":
		return msgp.AppendBool(out, literal == "true"), nil
	}
	if n, err := strconv.ParseUint(literal, 10, 64); err == nil {
		return msgp.AppendUint64(out, n), nil
	}
	if n, err := strconv.ParseInt(literal, 10, 64); err == nil {
		return msgp.AppendInt64(out, n), nil
	}
	return nil, malformed("the numbers in an action must be whole; write prices and sizes as strings")
}
