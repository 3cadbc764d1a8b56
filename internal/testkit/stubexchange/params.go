package stubexchange

import (
	"encoding/json"
	"net/url"
	"strings"
)

// Param returns a parameter of a request, or "": from the query, from a form in the body, or from JSON in the body, at any depth.
func (r *Request) Param(name string) string {
	for _, form := range []string{r.Query, r.Body} {
		if values, err := url.ParseQuery(form); err == nil && values.Has(name) {
			return values.Get(name)
		}
	}
	decoder := json.NewDecoder(strings.NewReader(r.Body))
	decoder.UseNumber() // a quantity keeps its digits
	var body any
	if decoder.Decode(&body) != nil {
		return ""
	}
	return findJSONField(body, name)
}

// findJSONField returns the string or number with this name inside a JSON value, or "".
func findJSONField(value any, name string) string {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			if found := findJSONField(element, name); found != "" {
				return found
			}
		}
	case map[string]any:
		switch found := value[name].(type) {
		case string:
			return found
		case json.Number:
			return found.String()
		}
		for _, element := range value {
			if found := findJSONField(element, name); found != "" {
				return found
			}
		}
	}
	return ""
}
