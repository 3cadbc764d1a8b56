package bot

import (
	_ "embed"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/wire"
	"warder/internal/lazy"
)

// Shape describes an answer without its values, so that a user can publish it.
type Shape struct {
	Request string // the method, the host and the path
	Status  int
	Code    string   // the broker's code for the outcome, or ""
	Fields  []string // such as "/result/list/[]/qty: decimal text"
}

const maxShapeFields, maxShapeDepth, maxNameWords = 400, 12, 8

// words are the usual words in the names of trading APIs. Brokers also use coins, accounts and orders as names, and nothing else tells those
// apart. So a shape has only these words.
//
//go:embed words.txt
var words string

var (
	isUsualWord = sync.OnceValue(func() map[string]bool {
		usual := map[string]bool{}
		for word := range strings.FieldsSeq(words) {
			usual[word] = true
		}
		return usual
	})
	// plainName matches names in camel or snake case, of which a word may end with one digit. Coins and IDs in upper case do not match.
	plainName = lazy.Regexp(`^([A-Z]?[a-z]+([A-Z]+[a-z]*)*[0-9]?)([_-][a-z]+[0-9]?)*$`)
	nameWord  = lazy.Regexp(`[A-Z]+[a-z]*|[a-z]+`)
	shortCode = lazy.Regexp(`^-?[0-9]{1,6}$`)
)

// NewShape returns the shape of an answer.
func NewShape(method, host, path string, status int, body []byte) Shape {
	segments := strings.Split(path, "/")
	for i, segment := range segments {
		if len(segment) > 1 {
			segments[i] = maskName(segment)
		}
	}
	s, root := Shape{Request: method + " " + host + strings.Join(segments, "/"), Status: status}, wire.DecodeAnswer(body)
	if root == nil {
		s.Fields = []string{map[bool]string{true: "no body", false: "not JSON"}[len(body) == 0]}
		return s
	}
	for _, pointer := range []string{"/code", "/retCode"} {
		if code := wire.TextAt(root, pointer); shortCode().MatchString(code) {
			s.Code = code
		}
	}
	types := map[string][]string{}
	addTypes(types, "", root, maxShapeDepth)
	for _, at := range slices.Sorted(maps.Keys(types)) {
		slices.Sort(types[at])
		s.Fields = append(s.Fields, "/"+strings.TrimPrefix(at, "/")+": "+strings.Join(types[at], " or "))
	}
	return s
}

// maskName replaces each unusual word of a name with *, and a whole name that is not plain.
func maskName(name string) string {
	if !plainName().MatchString(name) || len(nameWord().FindAllString(name, maxNameWords+1)) > maxNameWords {
		return "*"
	}
	hasUsualWord := false
	masked := nameWord().ReplaceAllStringFunc(name, func(word string) string {
		if isUsualWord()[strings.ToLower(word)] || len(word) == 1 && len(name) <= 2 {
			hasUsualWord = true
			return word
		}
		return "*"
	})
	if !hasUsualWord {
		return "*"
	}
	return masked
}

// addTypes adds the types in a value by their paths. All elements of a list share a path, so not even their number shows.
func addTypes(types map[string][]string, at string, value any, depth int) {
	kind := "null"
	switch v := value.(type) {
	case map[string]any:
		if kind = "object"; len(v) > 0 && depth > 0 {
			for _, name := range slices.Sorted(maps.Keys(v)) {
				addTypes(types, at+"/"+maskName(name), v[name], depth-1)
			}
			return
		}
	case []any:
		if kind = "list"; len(v) > 0 && depth > 0 {
			for _, element := range v {
				addTypes(types, at+"/[]", element, depth-1)
			}
			return
		}
	case string:
		if _, isNumber := money.Parse(v); isNumber {
			kind = "decimal text"
		} else if kind = "text"; v == "" {
			kind = "empty text"
		}
	case json.Number:
		kind = "number"
	case bool:
		kind = "true or false"
	}
	if known, isKnown := types[at]; (isKnown || len(types) < maxShapeFields) && !slices.Contains(known, kind) {
		types[at] = append(known, kind)
	}
}
