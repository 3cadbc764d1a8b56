package wire

import (
	"bytes"
	"cmp"
	"encoding/json"
	"encoding/json/jsontext"
	"iter"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/tinylib/msgp/msgp"
)

const (
	MaxJSONDepth  = 16   // how deep objects and arrays can be nested
	maxPointer    = 1024 // bytes; each value has a pointer, so long names would need much memory
	maxJSONValues = 4096 // how many values a JSON text can contain, if it is not longer than MaxBody
)

type JSONKind uint8

const (
	JSONLiteral JSONKind = iota // a number, true, false or null
	JSONString
	JSONObject
	JSONArray
)

// JSONNode is a value in a JSON text. It is at text[start:end].
type JSONNode struct {
	Kind       JSONKind
	start, end int
	Pointer    string // RFC 6901
	Name       string // the member's name, if the value is a member of an object
	Parent     int    // position of the enclosing object or array in nodes; -1 if there is none
	Members    int    // number of members of an object or elements of an array
	Value      string // the decoded string, or the literal
	After      int    // position of the next value that is not inside of this one
}

// JSON finds values in a JSON text and replaces them. It never encodes the text again, because the broker must receive
// exactly the bytes that were signed.
type JSON struct {
	Text      []byte
	source    string     // the same as text; names and values share its memory
	Nodes     []JSONNode // each object or array comes before its contents
	ByPointer map[string]int
}

// ParseJSON parses a JSON text. It refuses a text that two parsers could read differently, such as an object with two members of
// the same name.
//
// The standard library validates the text, and [JSON.add] only walks it. With a jsontext.Decoder, the walk needs more code, saves
// nothing on an order in JSON, and is 5 % slower on a FIX message.
func ParseJSON(text []byte) (*JSON, error) {
	if !utf8.Valid(text) || !json.Valid(text) {
		return nil, Malformedf("the JSON text is invalid")
	}
	// Each value but the first follows a comma or an opening bracket.
	expected := min(1+bytes.Count(text, []byte(","))+bytes.Count(text, []byte("{"))+bytes.Count(text, []byte("[")), 64)
	x := &JSON{Text: text, source: string(text), Nodes: make([]JSONNode, 0, expected), ByPointer: make(map[string]int, expected)}
	_, err := x.add(0, JSONNode{Parent: -1})
	return x, err
}

// add indexes the next JSON value from byte offset at, with its nested values. It returns the offset after the value.
func (x *JSON) add(at int, node JSONNode) (end int, err error) {
	if len(node.Pointer) > maxPointer {
		return 0, Malformedf("the JSON text has names that are too long")
	}
	if _, twice := x.ByPointer[node.Pointer]; twice {
		return 0, Malformedf("the JSON text has two members with the same name in one object")
	}
	if limit := max(maxJSONValues, len(x.Text)/(MaxBody/maxJSONValues)); len(x.Nodes) == limit {
		return 0, Malformedf("the JSON text has more than %d values", limit)
	}
	node.start = x.skipSeparators(at)
	i := len(x.Nodes)
	x.ByPointer[node.Pointer] = i
	x.Nodes = append(x.Nodes, node)
	switch first := x.Text[node.start]; first {
	case '{', '[':
		if end, err = x.addMembers(i, first == '{'); err != nil {
			return 0, err
		}
	case '"':
		x.Nodes[i].Kind = JSONString
		x.Nodes[i].Value, end = x.readString(node.start)
	default:
		end = len(x.Text)
		if length := bytes.IndexAny(x.Text[node.start:], " \t\r\n,]}"); length >= 0 {
			end = node.start + length
		}
		x.Nodes[i].Value = x.source[node.start:end]
	}
	x.Nodes[i].end, x.Nodes[i].After = end, len(x.Nodes)
	return end, nil
}

// addMembers indexes the contents of the object or array at position i in nodes, and returns the end of its closing bracket.
func (x *JSON) addMembers(i int, isObject bool) (end int, err error) {
	if strings.Count(x.Nodes[i].Pointer, "/") >= MaxJSONDepth {
		return 0, Malformedf("the JSON text is nested deeper than %d", MaxJSONDepth)
	}
	x.Nodes[i].Kind = JSONArray
	if isObject {
		x.Nodes[i].Kind = JSONObject
	}
	at := x.skipSeparators(x.Nodes[i].start + 1)
	for ; x.Text[at] != '}' && x.Text[at] != ']'; at = x.skipSeparators(at) {
		member := JSONNode{Parent: i}
		if isObject {
			member.Name, at = x.readString(at)
			member.Pointer = x.Nodes[i].Pointer + "/" + EscapePointer.Replace(member.Name)
		} else {
			member.Pointer = x.Nodes[i].Pointer + "/" + strconv.Itoa(x.Nodes[i].Members)
		}
		if at, err = x.add(at, member); err != nil {
			return 0, err
		}
		x.Nodes[i].Members++
	}
	return at + 1, nil
}

// skipSeparators returns the position of the next value, name or closing bracket.
func (x *JSON) skipSeparators(at int) int {
	for strings.IndexByte(" \t\r\n,:", x.Text[at]) >= 0 {
		at++
	}
	return at
}

// readString returns the JSON string that begins at byte offset start, and the offset after its closing quote.
func (x *JSON) readString(start int) (text string, end int) {
	isEscaped := false
	for end = start + 1; x.Text[end] != '"'; end++ {
		if x.Text[end] == '\\' {
			isEscaped = true
			end++
		}
	}
	end++
	if isEscaped {
		decoded, _ := jsontext.AppendUnquote(nil, x.Text[start:end]) // in a valid text, the error is about half a surrogate pair: U+FFFD
		return string(decoded), end
	}
	return x.source[start+1 : end-1], end
}

var EscapePointer = strings.NewReplacer("~", "~0", "/", "~1") // RFC 6901 section 3

// Value returns the string or literal at a pointer. ok is false if there is none.
func (x *JSON) Value(pointer string) (text string, ok bool) {
	i, ok := x.ByPointer[pointer]
	if !ok || x.Nodes[i].Kind > JSONString {
		return "", false
	}
	return x.Nodes[i].Value, true
}

// Raw returns a value as it is written in the text.
func (x *JSON) Raw(i int) string { return string(x.Text[x.Nodes[i].start:x.Nodes[i].end]) }

func (x *JSON) IsNull(i int) bool {
	return x.Nodes[i].Kind == JSONLiteral && x.Nodes[i].Value == "null"
}

// Children returns the positions of an object's members or an array's elements, in the order of the text.
func (x *JSON) Children(i int) []int {
	var out []int
	for child := i + 1; child < x.Nodes[i].After; child = x.Nodes[child].After {
		out = append(out, child)
	}
	return out
}

// sortedChildren returns the same as children, but sorts the members of an object by name.
func (x *JSON) sortedChildren(i int) []int {
	out := x.Children(i)
	slices.SortStableFunc(out, func(a, b int) int { return strings.Compare(x.Nodes[a].Name, x.Nodes[b].Name) })
	return out
}

// Set returns the text with the string at pointer replaced. If there is none, it adds a member to the enclosing object. All other
// bytes stay the same.
func (x *JSON) Set(pointer, value string) ([]byte, error) {
	if i, ok := x.ByPointer[pointer]; ok {
		return x.replace(x.Nodes[i].start, x.Nodes[i].end, QuoteJSON(value)), nil
	}
	before, after, ok0 := strings.CutLast(pointer, "/")
	if !ok0 {
		return nil, Malformedf("the JSON body must be an object")
	}
	i, ok := x.ByPointer[before]
	if !ok || x.Nodes[i].Kind != JSONObject {
		return nil, Malformedf("the JSON body must have an object at %q", before)
	}
	member := QuoteJSON(after) + ":" + QuoteJSON(value)
	if x.Nodes[i].Members > 0 {
		member = "," + member
	}
	return x.replace(x.Nodes[i].end-1, x.Nodes[i].end-1, member), nil
}

func (x *JSON) replace(start, end int, with string) []byte {
	return slices.Concat(x.Text[:start], []byte(with), x.Text[end:])
}

// QuoteJSON writes a string as JSON, without HTML escapes.
func QuoteJSON(s string) string {
	if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' || r == '"' || r == '\\' }) {
		return `"` + s + `"`
	}
	var b strings.Builder
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(s) // cannot fail for a string
	return strings.TrimSuffix(b.String(), "\n")
}

// ObjectAsSortedQuery writes the members of an object as name=value&…, sorted by name and not encoded, as Binance's WebSocket API signs them. It
// leaves out the member at skip.
func (x *JSON) ObjectAsSortedQuery(pointer, skip string) (string, error) {
	i, ok := x.ByPointer[pointer]
	if !ok || x.Nodes[i].Kind != JSONObject {
		return "", ErrAbsent
	}
	var pairs []string
	for _, member := range x.sortedChildren(i) {
		node := x.Nodes[member]
		if node.Pointer == skip {
			continue
		}
		text := node.Value
		if node.Kind > JSONString {
			text = x.Raw(member)
		}
		pairs = append(pairs, node.Name+"="+text)
	}
	return strings.Join(pairs, "&"), nil
}

// BodyAsPrefixedQueries formats the body as Backpack signs it. Each object becomes prefix&name=value&…, sorted by name. Objects are joined with "&".
// Names and values must not contain "&", "=" or "%". Otherwise two bodies could produce the same text.
func (x *JSON) BodyAsPrefixedQueries(prefix string) (string, error) {
	objects := []int{0}
	if x.Nodes[0].Kind == JSONArray {
		objects = x.Children(0)
	}
	var parts []string
	for _, object := range objects {
		if x.Nodes[object].Kind != JSONObject {
			return "", Malformedf("the JSON body must be an object or a list of objects")
		}
		parts = append(parts, prefix)
		for _, member := range x.sortedChildren(object) {
			node := x.Nodes[member]
			if node.Kind > JSONString || strings.ContainsAny(node.Name+node.Value, "&=%") {
				return "", Malformedf("the exchange's signature does not support the value of %s: an object, a list, or a text that contains &, = or %%", NameForError(node.Name))
			}
			parts = append(parts, node.Name+"="+node.Value)
		}
	}
	return strings.Join(parts, "&"), nil
}

// BodyAsPairs formats the JSON object as Independent Reserve signs it: name=value pairs in their original order. It omits the names in skip.
// separator joins the pairs, and also the elements of a list. Values must not contain separator, and list elements must not contain "=".
// Otherwise two objects could produce the same text.
func (x *JSON) BodyAsPairs(separator string, skip []string) (string, error) {
	if x.Nodes[0].Kind != JSONObject {
		return "", Malformedf("the JSON body must be an object")
	}
	var pairs []string
	for _, member := range x.Children(0) {
		node := x.Nodes[member]
		if slices.Contains(skip, node.Name) {
			continue
		}
		values, forbidden := []string{node.Value}, separator
		if node.Kind == JSONArray {
			values, forbidden = nil, separator+"="
			for _, element := range x.Children(member) {
				values = append(values, x.Nodes[element].Value)
				if x.Nodes[element].Kind > JSONString {
					return "", Malformedf("the exchange's signature does not support lists of lists or objects")
				}
			}
		}
		if node.Kind == JSONObject || strings.ContainsAny(node.Name+strings.Join(values, ""), forbidden) {
			return "", Malformedf("the value of %s cannot be signed for this exchange, because it is an object or a text that contains one of %q", NameForError(node.Name), forbidden)
		}
		pairs = append(pairs, node.Name+"="+strings.Join(values, separator))
	}
	return strings.Join(pairs, separator), nil
}

// ObjectAsForm writes the members of an object as a form, in the order of the text: a=1&list[]=2&list[]=3. Objects in it stay JSON.
func (x *JSON) ObjectAsForm(pointer string) (string, error) {
	i, ok := x.ByPointer[pointer]
	if !ok || x.Nodes[i].Kind != JSONObject {
		return "", ErrAbsent
	}
	var pairs []string
	for _, member := range x.Children(i) {
		name, values := PercentEncode(x.Nodes[member].Name), []int{member}
		if x.Nodes[member].Kind == JSONArray {
			name, values = name+"[]", x.Children(member)
		}
		for _, v := range values {
			text := x.Nodes[v].Value
			if x.Nodes[v].Kind > JSONString {
				text = x.Raw(v)
			}
			pairs = append(pairs, name+"="+PercentEncode(text))
		}
	}
	return strings.Join(pairs, "&"), nil
}

// FlattenValue writes a value as Crypto.com signs it: the names and values of an object, sorted by name, and the elements of an array, all
// without separators.
func (x *JSON) FlattenValue(pointer string) (string, error) {
	i, ok := x.ByPointer[pointer]
	if !ok {
		return "", ErrAbsent
	}
	var b strings.Builder
	x.writeFlat(&b, i)
	return b.String(), nil
}

func (x *JSON) writeFlat(b *strings.Builder, i int) {
	b.WriteString(x.Nodes[i].Value)
	for _, child := range x.sortedChildren(i) {
		b.WriteString(x.Nodes[child].Name)
		x.writeFlat(b, child)
	}
}

// at is find for a path with slashes. It allocates nothing for a single name, because an order has dozens of expressions.
func (x *JSON) at(i int, path string) iter.Seq[int] {
	return func(yield func(int) bool) {
		if strings.ContainsAny(path, "/*") || x.Nodes[i].Members > 64 {
			for _, found := range x.Find(i, strings.Split(path, "/")) {
				if !yield(found) {
					break
				}
			}
			return
		}
		for child := i + 1; child < x.Nodes[i].After && x.Nodes[i].Kind == JSONObject; child = x.Nodes[child].After {
			if x.Nodes[child].Name == path && !yield(child) {
				return
			}
		}
	}
}

// Find returns the positions of the values at a path below node i.
func (x *JSON) Find(i int, path []string) []int {
	if len(path) == 0 {
		return []int{i}
	}
	if x.Nodes[i].Kind != JSONObject && (x.Nodes[i].Kind != JSONArray || path[0] == "*") {
		return nil
	}
	var out []int
	if path[0] != "*" {
		if child, ok := x.ByPointer[x.Nodes[i].Pointer+"/"+EscapePointer.Replace(path[0])]; ok {
			out = x.Find(child, path[1:])
		}
		return out
	}
	for _, child := range x.Children(i) {
		out = append(out, x.Find(child, path[1:])...)
	}
	return out
}

// scalarText returns the text of a string, a number, true or false. ok is false for null, objects and arrays.
func (x *JSON) scalarText(i int) (text string, ok bool, err error) {
	node := x.Nodes[i]
	switch {
	case node.Kind > JSONString || x.IsNull(i):
		return "", false, nil
	case node.Kind == JSONString:
		return node.Value, true, nil
	}
	text, err = withoutExponent(node.Value)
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
		return "", Malformedf("a number has an exponent greater than 32 or less than -32")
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
	whole, fraction = cmp.Or(strings.TrimLeft(digits[:point], "0"), "0"), strings.TrimRight(digits[point:], "0")
	if fraction != "" {
		whole += "." + fraction
	}
	if isNegative {
		whole = "-" + whole
	}
	return whole, nil
}

// AppendMessagePack appends a JSON value as MessagePack, with the members of objects in the order of the text.
func (x *JSON) AppendMessagePack(out []byte, i int) (_ []byte, err error) {
	node := x.Nodes[i]
	switch {
	case node.Kind == JSONString:
		return msgp.AppendString(out, node.Value), nil
	case node.Kind == JSONLiteral:
		return appendLiteral(out, node.Value)
	case node.Kind == JSONObject:
		out = msgp.AppendMapHeader(out, uint32(node.Members)) //nolint:gosec // ParseJSON bounds the number of values
	default:
		out = msgp.AppendArrayHeader(out, uint32(node.Members)) //nolint:gosec // as above
	}
	for _, child := range x.Children(i) {
		if node.Kind == JSONObject {
			out = msgp.AppendString(out, x.Nodes[child].Name)
		}
		if out, err = x.AppendMessagePack(out, child); err != nil {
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
	return nil, Malformedf("the numbers in an action must be whole; write prices and sizes as strings")
}
