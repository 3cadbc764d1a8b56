package wire

import (
	"net/url"
	"slices"
	"strings"

	"warder/internal/lazy"
)

// Params contains the parameters of a URL's query or a form body. It keeps them as the caller wrote them, because the broker must
// receive exactly the bytes that were signed.
type Params struct {
	Pairs []Pair
}

// Pair is one parameter with its value.
type Pair struct {
	Name string // decoded
	Raw  string // name=value, as written
	// removed marks a deleted parameter. The pair stays in the list, so that a new value gets the position of the old one.
	removed bool
}

// maxParams is how many parameters a query or a form can have. Some checks take a time that grows with the square of this number.
const maxParams = 4096

// ParseParams parses a query or a form body. It refuses invalid percent escapes.
func ParseParams(raw string) (Params, error) {
	var p Params
	if raw == "" {
		return p, nil
	}
	count := strings.Count(raw, "&") + 1
	if count > maxParams {
		return p, Malformedf("the request has more than %d parameters", maxParams)
	}
	p.Pairs = make([]Pair, 0, count)
	for part := range strings.SplitSeq(raw, "&") {
		rawName, rawValue, _ := strings.Cut(part, "=")
		name, err := url.QueryUnescape(rawName)
		if err == nil {
			_, err = url.QueryUnescape(rawValue)
		}
		if err != nil {
			return p, Malformedf("a parameter has an invalid percent escape")
		}
		p.Pairs = append(p.Pairs, Pair{Name: name, Raw: part})
	}
	return p, nil
}

// find returns the position of the first parameter with the name, or -1.
func (p *Params) find(name string) int {
	return slices.IndexFunc(p.Pairs, func(q Pair) bool { return q.Name == name && !q.removed })
}

// count returns how many parameters have the name.
func (p *Params) count(name string) int {
	n := 0
	for _, q := range p.Pairs {
		if q.Name == name && !q.removed {
			n++
		}
	}
	return n
}

// Repeats reports whether several parameters have the name. It is called for each parameter, so it stops at the second one.
func (p *Params) Repeats(name string) bool {
	first := p.find(name)
	return first >= 0 && (&Params{p.Pairs[first+1:]}).find(name) >= 0
}

// Get returns the decoded value of a parameter.
func (p *Params) Get(name string) (string, bool) {
	i := p.find(name)
	if i < 0 {
		return "", false
	}
	_, raw, _ := strings.Cut(p.Pairs[i].Raw, "=")
	value, err := url.QueryUnescape(raw)
	return value, err == nil
}

// remove removes a parameter and returns its value as it was written.
func (p *Params) remove(name string) (string, bool) {
	i := p.find(name)
	if i < 0 {
		return "", false
	}
	p.Pairs[i].removed = true
	_, raw, _ := strings.Cut(p.Pairs[i].Raw, "=")
	return raw, true
}

// hadParam reports whether the list has a parameter, or had it before it was removed.
func (p *Params) hadParam(name string) bool {
	return slices.ContainsFunc(p.Pairs, func(q Pair) bool { return q.Name == name })
}

// set replaces a parameter, or adds one at the end. The value must be percent-encoded.
func (p *Params) set(name, value string) {
	i := slices.IndexFunc(p.Pairs, func(q Pair) bool { return q.Name == name })
	if i < 0 {
		i = len(p.Pairs)
		p.Pairs = append(p.Pairs, Pair{})
	}
	p.Pairs[i] = Pair{Name: name, Raw: name + "=" + value}
}

// String returns the parameters as they were written.
func (p *Params) String() string {
	text := make([]byte, 0, 512) // on the stack, and long enough for most orders
	for _, q := range p.Pairs {
		if q.removed {
			continue
		}
		if len(text) > 0 {
			text = append(text, '&')
		}
		text = append(text, q.Raw...)
	}
	return string(text)
}

// Sorted returns the parameters as they were written, sorted by name.
func (p *Params) Sorted() string {
	q := Params{slices.Clone(p.Pairs)}
	slices.SortStableFunc(q.Pairs, func(a, b Pair) int { return strings.Compare(a.Name, b.Name) })
	return q.String()
}

// Decoded returns the parameters without percent escapes.
func (p *Params) Decoded() string {
	decoded, err := url.PathUnescape(p.String())
	if err != nil { // impossible, because ParseParams refuses invalid escapes
		return p.String()
	}
	return decoded
}

// HasEscapedSeparator reports whether a value contains an escaped & or =. Some brokers sign the decoded query. Anyone who has the signed
// request could then unescape the separator and so add a parameter, and the signature would still be valid.
func (p *Params) HasEscapedSeparator() bool {
	query := strings.ToUpper(p.String())
	return strings.Contains(query, "%26") || strings.Contains(query, "%3D")
}

// PercentEncode escapes every character that is not unreserved (RFC 3986 section 2.3).
func PercentEncode(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

var usualName = lazy.Regexp(`^[A-Za-z0-9_.\[\]/-]{1,48}$`)

// NameForError returns a parameter's name for an error message, or a placeholder if the name looks unusual. If the caller sends other text
// as a form, ParseParams reads all of it as one long name, and it may contain a secret.
func NameForError(name string) string {
	if !usualName().MatchString(name) {
		return "(name not shown)"
	}
	return name
}
