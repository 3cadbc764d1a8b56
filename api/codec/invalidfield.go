package codec

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"
)

// invalidField is a field whose JSON value has the wrong form. It contains nothing of that value, which may be a secret.
type invalidField struct {
	path string // such as "grants[0].actions"
	form string // what the value must be, such as "a string"
}

// findInvalidField returns a field of a JSON object that protojson refuses, or nil if no single field is at fault.
// protojson's own errors have only a position, and quote the value.
func findInvalidField(message protoreflect.MessageDescriptor, object []byte, depth int) *invalidField {
	var values map[string]json.RawMessage
	if depth == maxDepth || json.Unmarshal(object, &values) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		field := message.Fields().ByJSONName(name)
		if field == nil {
			field = message.Fields().ByTextName(name)
		}
		if field == nil || isValidJSON(field, values[name]) {
			continue
		}
		if field.IsList() {
			return findInvalidItem(field, name, values[name], depth)
		}
		return explainValue(field, name, values[name], depth)
	}
	return nil
}

func findInvalidItem(field protoreflect.FieldDescriptor, name string, list []byte, depth int) *invalidField {
	var items []json.RawMessage
	if json.Unmarshal(list, &items) != nil {
		return &invalidField{path: name, form: "a list"}
	}
	for i, item := range items {
		if !isValidJSON(field, fmt.Appendf(nil, "[%s]", item)) {
			return explainValue(field, fmt.Sprintf("%s[%d]", name, i), item, depth)
		}
	}
	return nil
}

// explainValue says what is wrong with a value that protojson refuses.
func explainValue(field protoreflect.FieldDescriptor, path string, value []byte, depth int) *invalidField {
	form := jsonForm(field)
	if form != objectForm || value[0] != '{' {
		return &invalidField{path: path, form: form}
	}
	inner := findInvalidField(field.Message(), value, depth+1)
	if inner != nil {
		inner.path = path + "." + inner.path
	}
	return inner
}

func isValidJSON(field protoreflect.FieldDescriptor, value []byte) bool {
	object := fmt.Appendf(nil, `{%q:%s}`, field.JSONName(), value)
	return protojson.UnmarshalOptions{RecursionLimit: maxDepth}.Unmarshal(object, dynamicpb.NewMessage(field.ContainingMessage())) == nil
}

const objectForm = "an object"

// jsonForm describes one value of a field in protobuf's JSON format.
func jsonForm(field protoreflect.FieldDescriptor) string {
	switch field.Kind() {
	case protoreflect.EnumKind:
		return enumForm(field.Enum())
	case protoreflect.MessageKind:
		return messageForm(field.Message())
	case protoreflect.StringKind:
		return "a string in UTF-8"
	case protoreflect.BytesKind:
		return "a string in base64"
	case protoreflect.BoolKind:
		return "true or false"
	case protoreflect.FloatKind, protoreflect.DoubleKind:
		return "a number"
	default:
		return "a whole number of the type " + field.Kind().String()
	}
}

func messageForm(message protoreflect.MessageDescriptor) string {
	switch message.FullName() {
	case "google.protobuf.Duration":
		return `a string with seconds, such as "300s"`
	case "google.protobuf.Timestamp":
		return `a time in RFC 3339, such as "2030-01-31T12:00:00Z"`
	default:
		return objectForm
	}
}

// enumForm lists the values of an enum, without the one that means "unspecified".
func enumForm(enum protoreflect.EnumDescriptor) string {
	var names []string
	for i := range enum.Values().Len() {
		if value := enum.Values().Get(i); value.Number() != 0 {
			names = append(names, string(value.Name()))
		}
	}
	return "one of " + strings.Join(names, ", ")
}
