package broker

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// place is the location of a value in a request. Profiles write it as kind:name, such as "header:X-Key" or "json:/params/signature".
type place struct {
	kind placeKind
	name string // the name of a header or parameter, or a JSON pointer
}

type placeKind string

const (
	placeHeader placeKind = "header"
	placeQuery  placeKind = "query"
	placeForm   placeKind = "form"
	placeParam  placeKind = "param" // a parameter of the form, or of the query if the request has no form
	placeJSON   placeKind = "json"
)

// UnmarshalText parses a place in a profile.
func (at *place) UnmarshalText(text []byte) error {
	kind, name, _ := strings.Cut(string(text), ":")
	*at = place{placeKind(kind), name}
	valid := false
	switch at.kind {
	case placeHeader:
		valid = validHeader(name, nil) && !isRefusedHeader(name)
		at.name = http.CanonicalHeaderKey(name)
	case placeQuery, placeForm, placeParam:
		valid = name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == ""
	case placeJSON:
		valid = strings.HasPrefix(name, "/")
	}
	if !valid {
		return fmt.Errorf("invalid place %q; use header:NAME, query:NAME, form:NAME, param:NAME or json:/POINTER", text)
	}
	return nil
}

func (at place) String() string { return string(at.kind) + ":" + at.name }

// paramLists returns the query, the form or both, depending on kind.
// A parameter that was removed goes back into its original list. A new parameter goes into the last list.
func (p *parsedRequest) paramLists(kind placeKind) []*paramList {
	lists := make([]*paramList, 0, 2)
	if kind == placeQuery || kind == placeParam {
		lists = append(lists, &p.query)
	}
	if kind != placeQuery && p.content == contentForm {
		lists = append(lists, &p.form)
	}
	return lists
}

// has reports whether there is a value at the place.
func (p *parsedRequest) has(at place) bool {
	switch at.kind {
	case placeHeader:
		return p.header.Get(at.name) != ""
	case placeJSON:
		if p.json == nil {
			return false
		}
		_, ok := p.json.byPointer[at.name]
		return ok
	}
	for _, list := range p.paramLists(at.kind) {
		if list.find(at.name) >= 0 {
			return true
		}
	}
	return false
}

// remove removes the value at a place, and returns it. ok is false if there was none.
func (p *parsedRequest) remove(at place) (removed string, ok bool, err error) {
	switch at.kind {
	case placeHeader:
		removed = p.header.Get(at.name)
		p.header.Del(at.name)
		return removed, removed != "", nil
	case placeJSON:
		if !p.has(at) {
			return "", false, nil
		}
		if i := p.json.byPointer[at.name]; p.json.nodes[i].kind != jsonString {
			return "", false, malformed("the value at %s of the JSON body must be a string", at.name)
		}
		removed, _ = p.json.value(at.name)
		return removed, true, p.put(at, "") // an empty string, so that the new value gets the same place
	}
	if _, err := p.param(at.name); err != nil && !errors.Is(err, errAbsent) {
		return "", false, err
	}
	for _, list := range p.paramLists(at.kind) {
		if removed, ok = list.remove(at.name); ok {
			return removed, true, nil
		}
	}
	return "", false, nil
}

// putNumber writes n at the given location in the request. If the old value is an unquoted JSON number, so is the new one.
func (p *parsedRequest) putNumber(at place, n uint64) error {
	digits := strconv.FormatUint(n, 10)
	if at.kind != placeJSON || p.json.nodes[p.json.byPointer[at.name]].kind == jsonString {
		return p.put(at, digits)
	}
	return p.putJSON(at.name, digits)
}

// put writes a value at a place. It refuses a value that would change other parts of the request.
func (p *parsedRequest) put(at place, value string) error {
	switch at.kind {
	case placeHeader:
		if !validHeader(at.name, []string{value}) {
			return malformed("a value for the header %s has control characters or is too long", at.name)
		}
		p.header[http.CanonicalHeaderKey(at.name)] = []string{value}
		return nil
	case placeJSON:
		if p.json == nil {
			return malformed("the request must have a JSON body")
		}
		text, err := p.json.set(at.name, value)
		if err != nil {
			return err
		}
		p.json, err = indexJSON(text)
		return err
	}
	lists := p.paramLists(at.kind)
	if len(lists) == 0 {
		return malformed("the request must have a form body")
	}
	if strings.ContainsAny(value, `&#?="`) || strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r >= 0x7f }) {
		return malformed("a value for the parameter %s is not percent-encoded", at.name)
	}
	list := lists[len(lists)-1]
	for _, other := range lists {
		if other.hadParam(at.name) {
			list = other
		}
	}
	list.set(at.name, value)
	return nil
}

// putJSON writes a JSON value at a pointer in the body.
func (p *parsedRequest) putJSON(pointer, value string) (err error) {
	if _, exists := p.json.byPointer[pointer]; !exists {
		if err := p.put(place{placeJSON, pointer}, ""); err != nil {
			return err
		}
	}
	i, exists := p.json.byPointer[pointer]
	if !exists {
		return errors.New("the pointer has characters that need an escape")
	}
	p.json, err = indexJSON(p.json.replace(p.json.nodes[i].start, p.json.nodes[i].end, value))
	return err
}
