package wire

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
)

// Place is the location of a value in a request. Profiles write it as kind:name, such as "header:X-Key" or "json:/params/signature".
type Place struct {
	Kind PlaceKind `yaml:"-"`
	Name string    `yaml:"-"` // the name of a header or parameter, or a JSON pointer
}

type PlaceKind string

const (
	InHeader PlaceKind = "header"
	InQuery  PlaceKind = "query"
	InForm   PlaceKind = "form"
	InParam  PlaceKind = "param" // a parameter of the form, or of the query if the request has no form
	InJSON   PlaceKind = "json"
)

// UnmarshalText parses a place in a profile.
func (at *Place) UnmarshalText(text []byte) error {
	kind, name, _ := strings.Cut(string(text), ":")
	*at = Place{PlaceKind(kind), name}
	valid := false
	switch at.Kind {
	case InHeader:
		valid = ValidHeader(name, nil) && !IsRefusedHeader(name)
		at.Name = http.CanonicalHeaderKey(name)
	case InQuery, InForm, InParam:
		valid = name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-") == ""
	case InJSON:
		valid = strings.HasPrefix(name, "/")
	}
	if !valid {
		return fmt.Errorf("invalid place %q; use header:NAME, query:NAME, form:NAME, param:NAME or json:/POINTER", text)
	}
	return nil
}

func (at Place) String() string { return string(at.Kind) + ":" + at.Name }

// paramLists returns the query, the form or both, depending on kind.
// A parameter that was removed goes back into its original list. A new parameter goes into the last list.
func (p *Parsed) paramLists(kind PlaceKind) []*Params {
	lists := make([]*Params, 0, 2)
	if kind == InQuery || kind == InParam {
		lists = append(lists, &p.Query)
	}
	if kind != InQuery && p.Content == ContentForm {
		lists = append(lists, &p.Form)
	}
	return lists
}

// Has reports whether there is a value at the place.
func (p *Parsed) Has(at Place) bool {
	switch at.Kind {
	case InHeader:
		return p.Header.Get(at.Name) != ""
	case InJSON:
		if p.JSON == nil {
			return false
		}
		_, ok := p.JSON.ByPointer[at.Name]
		return ok
	}
	return slices.ContainsFunc(p.paramLists(at.Kind), func(list *Params) bool { return list.find(at.Name) >= 0 })
}

// Remove removes the value at a place, and returns it. ok is false if there was none.
func (p *Parsed) Remove(at Place) (removed string, ok bool, err error) {
	switch at.Kind {
	case InHeader:
		removed = p.Header.Get(at.Name)
		p.Header.Del(at.Name)
		return removed, removed != "", nil
	case InJSON:
		if !p.Has(at) {
			return "", false, nil
		}
		if i := p.JSON.ByPointer[at.Name]; p.JSON.Nodes[i].Kind != JSONString {
			return "", false, Malformedf("the value at %s of the JSON body must be a string", at.Name)
		}
		removed, _ = p.JSON.Value(at.Name)
		return removed, true, p.Put(at, "") // an empty string, so that the new value gets the same place
	}
	if _, err := p.Param(at.Name); err != nil && !errors.Is(err, ErrAbsent) {
		return "", false, err
	}
	for _, list := range p.paramLists(at.Kind) {
		if removed, ok = list.remove(at.Name); ok {
			return removed, true, nil
		}
	}
	return "", false, nil
}

// PutNumber writes n at the given location in the request. If the old value is an unquoted JSON number, so is the new one.
func (p *Parsed) PutNumber(at Place, n uint64) error {
	digits := strconv.FormatUint(n, 10)
	if at.Kind != InJSON || p.JSON.Nodes[p.JSON.ByPointer[at.Name]].Kind == JSONString {
		return p.Put(at, digits)
	}
	return p.PutJSON(at.Name, digits)
}

// Put writes a value at a place. It refuses a value that would change other parts of the request.
func (p *Parsed) Put(at Place, value string) error {
	switch at.Kind {
	case InHeader:
		if !ValidHeader(at.Name, []string{value}) {
			return Malformedf("a value for the header %s has control characters or is too long", at.Name)
		}
		p.Header[http.CanonicalHeaderKey(at.Name)] = []string{value}
		return nil
	case InJSON:
		if p.JSON == nil {
			return Malformedf("the request must have a JSON body")
		}
		text, err := p.JSON.Set(at.Name, value)
		if err != nil {
			return err
		}
		p.JSON, err = ParseJSON(text)
		return err
	}
	lists := p.paramLists(at.Kind)
	if len(lists) == 0 {
		return Malformedf("the request must have a form body")
	}
	if strings.ContainsAny(value, `&#?="`) || strings.ContainsFunc(value, func(r rune) bool { return r <= ' ' || r >= 0x7f }) {
		return Malformedf("a value for the parameter %s is not percent-encoded", at.Name)
	}
	list := lists[len(lists)-1]
	for _, other := range lists {
		if other.hadParam(at.Name) {
			list = other
		}
	}
	list.set(at.Name, value)
	return nil
}

// PutJSON writes a JSON value at a pointer in the body.
func (p *Parsed) PutJSON(pointer, value string) (err error) {
	if _, exists := p.JSON.ByPointer[pointer]; !exists {
		if err := p.Put(Place{InJSON, pointer}, ""); err != nil {
			return err
		}
	}
	i, exists := p.JSON.ByPointer[pointer]
	if !exists {
		return errors.New("the pointer has characters that need an escape")
	}
	p.JSON, err = ParseJSON(p.JSON.replace(p.JSON.Nodes[i].start, p.JSON.Nodes[i].end, value))
	return err
}
