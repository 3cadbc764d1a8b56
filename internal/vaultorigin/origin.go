// Package vaultorigin converts between a secret of Vault's key-value engine and the fields of a credential.
//
// A credential's names are narrower than Vault's, and its values are bytes. So an imported credential has one more field, [Field], with
// the original path, keys and JSON types. That field is a part of each version: going back to a version brings back its types.
package vaultorigin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"
	"unicode/utf8"
)

// Field is the name of the field that has an [Origin] as JSON.
const Field = "warder.vault"

// maxKeys leaves one of a secret's 500 fields for [Field].
const maxKeys = 499

// Origin says where a credential was imported from. The zero value is that of any other credential.
type Origin struct {
	Source string `json:"source"` // Vault's address, and its namespace if there is one; empty after "credential put --vault-path"
	Mount  string `json:"mount"`
	Path   string `json:"path"` // below the mount
	// Version is the secret's number in Vault, or 0 in version 1 of the engine. It became the credential's version StoredAs.
	Version        uint32            `json:"version,omitempty"`
	StoredAs       uint32            `json:"stored_as"`
	Created        time.Time         `json:"created,omitzero"`
	CustomMetadata map[string]string `json:"custom_metadata,omitempty"`
	// RequiresCAS means that Vault's clients must name the version that they replace.
	RequiresCAS bool              `json:"cas_required,omitempty"`
	Keys        map[string]string `json:"keys,omitempty"`  // field -> key, if they differ
	Types       map[string]string `json:"types,omitempty"` // field -> JSON type, unless it is a string
}

// Of returns the origin that a credential's fields record, or the zero value.
func Of(fields map[string]string) (origin Origin) {
	if json.Unmarshal([]byte(fields[Field]), &origin) != nil || origin.Mount == "" {
		return Origin{}
	}
	return origin
}

// FullPath returns the path with its mount, as policies see it. It is empty for the zero value.
func (o Origin) FullPath() string {
	if o.Mount == "" {
		return ""
	}
	return o.Mount + "/" + o.Path
}

// Values returns the fields without the one that records their origin.
func Values(fields map[string]string) map[string]string {
	if Of(fields).Mount != "" {
		fields = maps.Clone(fields)
		delete(fields, Field)
	}
	return fields
}

// Offset is what Vault's clients see added to the credential's version numbers.
func (o Origin) Offset() int64 {
	if o.Version == 0 {
		return 0
	}
	return int64(o.Version) - int64(o.StoredAs)
}

// Fields returns the fields for a secret's data, with [Field]. A string is stored as its text, null as an empty value, and
// any other value as JSON. It ignores o.Keys and o.Types.
func (o Origin) Fields(data map[string]json.RawMessage) (map[string]string, error) {
	if len(data) > maxKeys {
		return nil, fmt.Errorf("the secret has %d keys, and the limit is %d; split it", len(data), maxKeys)
	}
	fields, keys := map[string]string{}, slices.Sorted(maps.Keys(data))
	o.Keys, o.Types = map[string]string{}, map[string]string{}
	for _, key := range keys {
		field := freeFieldName(key, data, fields)
		text, err := o.describe(field, key, data[key])
		if err != nil {
			return nil, err
		}
		fields[field] = text
	}
	record, err := json.Marshal(o)
	fields[Field] = string(record)
	return fields, err
}

// describe returns the text of the field for a key's value, and notes the key and the type in o.Keys and o.Types.
func (o Origin) describe(field, key string, value json.RawMessage) (text string, _ error) {
	if field != key {
		o.Keys[field] = key
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, value); err != nil {
		return "", fmt.Errorf("the value of %q is not JSON", key)
	}
	switch kind := typeOf(compact.Bytes()); kind {
	case "string":
		_ = json.Unmarshal(compact.Bytes(), &text) // Compact has checked it
	case "null":
		o.Types[field] = kind
	default:
		o.Types[field], text = kind, compact.String()
	}
	return text, nil
}

// freeFieldName returns the key if it can be a new field's name. Otherwise it returns a name that no other key or field has.
func freeFieldName(key string, data map[string]json.RawMessage, fields map[string]string) string {
	if _, isTaken := fields[key]; isFieldName(key) && !isTaken {
		return key
	}
	stem := fieldStem(key)
	for field, number := stem, 2; ; field, number = numberedField(stem, number), number+1 {
		_, isKey := data[field]
		_, isTaken := fields[field]
		if !isKey && !isTaken && isFieldName(field) {
			return field
		}
	}
}

// Data is the reverse of [Origin.Fields]. A value that was changed to something of another type is a string.
func (o Origin) Data(fields map[string]string) (map[string]json.RawMessage, error) {
	data := map[string]json.RawMessage{}
	for field, text := range fields {
		if field == Field && o.Mount != "" {
			continue
		}
		if !utf8.ValidString(text) { // JSON would replace the bytes
			return nil, fmt.Errorf("field %s is not text, so Vault's API cannot return it", field)
		}
		key := o.keyOf(field)
		if data[key] = o.typed(field, text); data[key] == nil {
			data[key], _ = json.Marshal(text) // cannot fail for a string
		}
	}
	return data, nil
}

// keyOf returns the key under which Vault's clients see a field.
func (o Origin) keyOf(field string) string {
	if key, isRenamed := o.Keys[field]; isRenamed {
		return key
	}
	return field
}

// typed returns a field's text as JSON of the type that it had in Vault. It returns nil for a string, and for a text of another type.
func (o Origin) typed(field, text string) json.RawMessage {
	kind, value := o.Types[field], bytes.TrimSpace([]byte(text))
	if kind == "boolean" { // YAML and Python write False
		value = bytes.ToLower(value)
	}
	switch {
	case kind == "null" && text == "":
		return json.RawMessage("null")
	case json.Valid(value) && typeOf(value) == kind:
		return value
	}
	return nil
}

// CheckType returns an error if Vault's clients would get a text as a string, although the field had another type. A null has no type.
func (o Origin) CheckType(field, text string) error {
	if kind := o.Types[field]; kind != "" && kind != "null" && o.typed(field, text) == nil {
		return fmt.Errorf("the field %s is a JSON %s for Vault's clients, and the new value is not", field, kind)
	}
	return nil
}

// Equal reports whether two JSON values are the same. Numbers must have the same spelling.
func Equal(a, b json.RawMessage) bool {
	var values [2]any
	for i, text := range [][]byte{a, b} {
		decoder := json.NewDecoder(bytes.NewReader(text))
		if decoder.UseNumber(); decoder.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}

// typeOf returns the type of valid JSON that begins with no space.
func typeOf(value []byte) string {
	switch value[0] {
	case '"':
		return "string"
	case '{':
		return "object"
	case '[':
		return "array"
	case 't', 'f':
		return "boolean"
	case 'n':
		return "null"
	}
	return "number"
}
