package stubexchange

import (
	"encoding/json"
	"fmt"
	"math"
	"net/url"
	"strconv"
	"strings"
)

// fields are the parameters of a request, or the members of a JSON object in it. Unlike [Request.Param], they respect nesting.
type fields map[string]any

// queryFields returns the parameters in the query.
func (r *Request) queryFields() fields { return formFields(r.Query) }

// bodyFields returns the parameters in a body that is a JSON object or a form.
func (r *Request) bodyFields() fields {
	if members, isObject := decodeJSON(r.Body).(object); isObject {
		return members
	}
	return formFields(r.Body)
}

// bodyList returns the objects in a body that is a JSON array.
func (r *Request) bodyList() []fields { return fields{"": r.Body}.list("") }

func formFields(form string) fields {
	values, _ := url.ParseQuery(form) // like exchanges, it ignores malformed parameters
	f := fields{}
	for name := range values {
		f[name] = values.Get(name)
	}
	return f
}

// decodeJSON returns nil if the text is not JSON.
func decodeJSON(text string) (value any) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&value) != nil {
		return nil
	}
	return value
}

// text returns a string, number or boolean as text. It returns "" if the field is absent or null.
func (f fields) text(name string) string {
	if f[name] == nil {
		return ""
	}
	return fmt.Sprint(f[name])
}

// number returns 0 if the field is absent or empty, and NaN, which the engine refuses, if it is no number.
func (f fields) number(name string) float64 {
	x, err := strconv.ParseFloat(f.text(name), 64)
	if err != nil && f.text(name) != "" {
		return math.NaN()
	}
	return x
}

// flag reports whether a field is true, as a boolean or as text in any case.
func (f fields) flag(name string) bool { return strings.EqualFold(f.text(name), "true") }

// object returns a nested object, or nil. The field may also be a text that contains JSON.
func (f fields) object(name string) fields {
	members, _ := f.decoded(name).(object)
	return members
}

// list returns the objects in a nested array. The field may also be a text that contains JSON.
func (f fields) list(name string) (objects []fields) {
	elements, _ := f.decoded(name).(list)
	for _, element := range elements {
		if members, isObject := element.(object); isObject {
			objects = append(objects, members)
		}
	}
	return objects
}

// texts returns the strings and numbers in a nested array. The field may also be a text that contains JSON.
func (f fields) texts(name string) (texts []string) {
	elements, _ := f.decoded(name).(list)
	for _, element := range elements {
		texts = append(texts, fmt.Sprint(element))
	}
	return texts
}

func (f fields) decoded(name string) any {
	if text, isText := f[name].(string); isText {
		return decodeJSON(text)
	}
	return f[name]
}
