package secretfile

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	"errors"
	"slices"
)

// parseJSON reads tokens, because a map would hide a key that occurs twice.
func parseJSON(text []byte) (entries []Entry, err error) {
	line, counted := 1, int64(0)
	lineAt := func(offset int64) int {
		line, counted = line+bytes.Count(text[counted:offset], []byte("\n")), offset
		return line
	}
	if syntax, isInvalid := errors.AsType[*json.SyntaxError](json.Unmarshal(text, new(json.RawMessage))); isInvalid {
		at := max(0, syntax.Offset-1)
		return nil, lineError(lineAt(at), "invalid JSON: %s", adviceForJSON(text[at:]))
	}
	decoder := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	if syntax, isInvalid := errors.AsType[*jsontext.SyntacticError](decoder.SkipValue()); isInvalid {
		return nil, lineError(lineAt(syntax.ByteOffset), `a text is not valid Unicode: for example, \ud800 is only half of a character`)
	}
	decoder.Reset(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	next := func() jsontext.Token {
		token, _ := decoder.ReadToken() // the text is valid
		return token
	}
	if next().Kind() != '{' {
		return nil, errNoKeys
	}
	for path := []string{}; ; {
		key := next()
		if key.Kind() == '}' && len(path) == 0 {
			return entries, nil
		}
		if key.Kind() == '}' {
			path = path[:len(path)-1]
			continue
		}
		path = append(path, key.String())
		value := next()
		entry := Entry{Path: slices.Clone(path), Line: lineAt(decoder.InputOffset())}
		switch kind := value.Kind(); {
		case len(entries) >= maxValues:
			return nil, errTooManyValues
		case kind == '[':
			entry.isList = true
			for decoder.PeekKind() != ']' {
				_ = decoder.SkipValue() // the text is valid
			}
			next()
		case len(path) > maxDepth:
			return nil, depthError(entry.Line)
		case kind == '{':
			continue
		case kind != 'n': // null is the empty value
			entry.Value = value.String()
		}
		entries, path = append(entries, entry), path[:len(path)-1]
	}
}

// adviceForJSON says how to mend a text that is invalid from its first byte on.
func adviceForJSON(rest []byte) string {
	if bytes.HasPrefix(rest, []byte("/")) || bytes.HasPrefix(rest, []byte("#")) {
		return "it allows no comments; delete this one"
	}
	return "check quotes, commas and brackets"
}

var errNoKeys = errors.New("the file must contain keys with values")

func listError(line int, key string) error {
	return lineError(line, "%.64q is a list; put it in quotes to store it as text, or give its items keys", key)
}

func depthError(line int) error {
	return lineError(line, "keys are nested more than %d deep", maxDepth)
}

func formatJSON(entries []Entry) ([]byte, error) {
	top := map[string]any{}
	for _, e := range entries {
		object := top
		if len(e.Path) > 1 {
			if top[e.Path[0]] == nil {
				top[e.Path[0]] = map[string]any{}
			}
			object = top[e.Path[0]].(map[string]any)
		}
		object[e.Path[len(e.Path)-1]] = e.Value
	}
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	err := encoder.Encode(top)
	return text.Bytes(), err
}
