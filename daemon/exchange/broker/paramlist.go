package broker

import (
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// paramList contains the parameters of a URL's query or a form body. It keeps them as the caller wrote them, because the broker must
// receive exactly the bytes that were signed.
type paramList struct {
	pairs []pair
}

// pair is one parameter with its value.
type pair struct {
	name string // decoded
	raw  string // name=value, as written
	// removed marks a deleted parameter. The pair stays in the list, so that a new value gets the position of the old one.
	removed bool
}

// maxParams is how many parameters a query or a form can have. Some checks take a time that grows with the square of this number.
const maxParams = 4096

// parseParams parses a query or a form body. It refuses invalid percent escapes.
func parseParams(raw string) (paramList, error) {
	var p paramList
	if raw == "" {
		return p, nil
	}
	count := strings.Count(raw, "&") + 1
	if count > maxParams {
		return p, malformed("the request has more than %d parameters", maxParams)
	}
	p.pairs = make([]pair, 0, count)
	for part := range strings.SplitSeq(raw, "&") {
		rawName, rawValue, _ := strings.Cut(part, "=")
		name, err := url.QueryUnescape(rawName)
		if err == nil {
			_, err = url.QueryUnescape(rawValue)
		}
		if err != nil {
			return p, malformed("a parameter has an invalid percent escape")
		}
		p.pairs = append(p.pairs, pair{name: name, raw: part})
	}
	return p, nil
}

// find returns the position of the first parameter with the name, or -1.
func (p *paramList) find(name string) int {
	return slices.IndexFunc(p.pairs, func(q pair) bool { return q.name == name && !q.removed })
}

// count returns how many parameters have the name.
func (p *paramList) count(name string) int {
	n := 0
	for _, q := range p.pairs {
		if q.name == name && !q.removed {
			n++
		}
	}
	return n
}

// repeats reports whether several parameters have the name. It is called for each parameter, so it stops at the second one.
func (p *paramList) repeats(name string) bool {
	first := p.find(name)
	return first >= 0 && (&paramList{p.pairs[first+1:]}).find(name) >= 0
}

// get returns the decoded value of a parameter.
func (p *paramList) get(name string) (string, bool) {
	i := p.find(name)
	if i < 0 {
		return "", false
	}
	_, raw, _ := strings.Cut(p.pairs[i].raw, "=")
	value, err := url.QueryUnescape(raw)
	return value, err == nil
}

// remove removes a parameter and returns its value as it was written.
func (p *paramList) remove(name string) (string, bool) {
	i := p.find(name)
	if i < 0 {
		return "", false
	}
	p.pairs[i].removed = true
	_, raw, _ := strings.Cut(p.pairs[i].raw, "=")
	return raw, true
}

// hadParam reports whether the list has a parameter, or had it before it was removed.
func (p *paramList) hadParam(name string) bool {
	return slices.ContainsFunc(p.pairs, func(q pair) bool { return q.name == name })
}

// set replaces a parameter, or adds one at the end. The value must be percent-encoded.
func (p *paramList) set(name, value string) {
	i := slices.IndexFunc(p.pairs, func(q pair) bool { return q.name == name })
	if i < 0 {
		i = len(p.pairs)
		p.pairs = append(p.pairs, pair{})
	}
	p.pairs[i] = pair{name: name, raw: name + "=" + value}
}

// String returns the parameters as they were written.
func (p *paramList) String() string {
	text := make([]byte, 0, 512) // on the stack, and long enough for most orders
	for _, q := range p.pairs {
		if q.removed {
			continue
		}
		if len(text) > 0 {
			text = append(text, '&')
		}
		text = append(text, q.raw...)
	}
	return string(text)
}

// sorted returns the parameters as they were written, sorted by name.
func (p *paramList) sorted() string {
	q := paramList{slices.Clone(p.pairs)}
	slices.SortStableFunc(q.pairs, func(a, b pair) int { return strings.Compare(a.name, b.name) })
	return q.String()
}

// decoded returns the parameters without percent escapes.
func (p *paramList) decoded() string {
	decoded, err := url.PathUnescape(p.String())
	if err != nil { // impossible, because parseParams refuses invalid escapes
		return p.String()
	}
	return decoded
}

// hasEscapedSeparator reports whether a value contains an escaped & or =. Some brokers sign the decoded query. Anyone who has the signed
// request could then unescape the separator and so add a parameter, and the signature would still be valid.
func (p *paramList) hasEscapedSeparator() bool {
	query := strings.ToUpper(p.String())
	return strings.Contains(query, "%26") || strings.Contains(query, "%3D")
}

// percentEncode escapes every character that is not unreserved (RFC 3986 section 2.3).
func percentEncode(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }

var usualName = regexp.MustCompile(`^[A-Za-z0-9_.\[\]/-]{1,48}$`)

// nameForError returns a parameter's name for an error message, or a placeholder if the name looks unusual. If the caller sends other text
// as a form, parseParams reads all of it as one long name, and it may contain a secret.
func nameForError(name string) string {
	if !usualName.MatchString(name) {
		return "(name not shown)"
	}
	return name
}
