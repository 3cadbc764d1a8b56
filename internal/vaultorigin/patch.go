package vaultorigin

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"
)

// maxDepth is how deeply a value can be nested.
const maxDepth = 64

// CheckData refuses values that no read could return, and those whose patch would take long. Its errors quote no value.
func CheckData(data map[string]json.RawMessage) error {
	for _, value := range data {
		if !utf8.Valid(value) {
			return errors.New("it is not UTF-8")
		}
		if depthOf(value) > maxDepth {
			return fmt.Errorf("it has more than %d levels", maxDepth)
		}
	}
	return nil
}

// depthOf returns how deeply valid JSON is nested.
func depthOf(value json.RawMessage) (deepest int) {
	decoder := json.NewDecoder(bytes.NewReader(value))
	decoder.UseNumber()
	for depth := 0; ; deepest = max(deepest, depth) {
		token, err := decoder.Token()
		switch {
		case err != nil:
			return deepest
		case token == json.Delim('{'), token == json.Delim('['):
			depth++
		case token == json.Delim('}'), token == json.Delim(']'):
			depth--
		}
	}
}

// Patch applies a JSON merge patch to the data of a secret with these fields. It returns the fields that the patch sets, with [Field],
// and those that it removes. It reads only the fields that the patch names.
func (o Origin) Patch(fields []string, read func(field string) string, patch []byte) (set map[string]string, removed []string, _ error) {
	changes, err := parsePatch(patch)
	if err != nil {
		return nil, nil, err
	}
	fieldOf, taken := map[string]string{}, map[string]string{}
	for _, field := range fields {
		taken[field] = ""
		if field != Field {
			fieldOf[o.keyOf(field)] = field
		}
	}
	next := o
	next.Keys, next.Types, set = map[string]string{}, map[string]string{}, map[string]string{}
	maps.Copy(next.Keys, o.Keys)
	maps.Copy(next.Types, o.Types)
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		var before json.RawMessage
		field, exists := fieldOf[key]
		if exists {
			before = o.typed(field, read(field))
		} else {
			field = freeFieldName(key, changes, taken)
			taken[field] = ""
		}
		delete(next.Keys, field)
		delete(next.Types, field)
		if after := mergePatch(before, changes[key]); after != nil {
			set[field], _ = next.describe(field, key, after) // parsePatch has checked the JSON
		} else if exists {
			removed = append(removed, field)
		}
	}
	record, err := json.Marshal(next)
	set[Field] = string(record)
	return set, removed, err
}

func parsePatch(patch []byte) (changes map[string]json.RawMessage, _ error) {
	if json.Unmarshal(patch, &changes) != nil {
		return nil, errors.New("the patch is no JSON object")
	}
	if len(changes) > 2*maxKeys {
		return nil, fmt.Errorf("the patch has %d keys, and a secret at most %d", len(changes), maxKeys)
	}
	return changes, CheckData(changes)
}

// mergePatch applies a JSON merge patch (RFC 7386, section 2). target and the result are nil for a key without a value.
func mergePatch(target, patch json.RawMessage) json.RawMessage {
	var changes, object map[string]json.RawMessage
	if json.Unmarshal(patch, &changes) != nil { // it is no object
		return patch
	}
	if changes == nil { // it is null
		return nil
	}
	if json.Unmarshal(target, &object) != nil || object == nil { // an object replaces any other value
		object = map[string]json.RawMessage{}
	}
	for key, change := range changes {
		if object[key] = mergePatch(object[key], change); object[key] == nil {
			delete(object, key)
		}
	}
	merged, _ := json.Marshal(object) // its members are JSON
	return merged
}
