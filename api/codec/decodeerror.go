package codec

import (
	"encoding/json"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/internal/lazy"
)

// A message that could not be decoded is empty except for one unknown field, number errorField. Its value is one of the
// bytes below, followed by a detail for the error message. A caller can send this field too, but is then refused as well.
const errorField = protowire.MaxValidNumber

const (
	tooLarge     = 'L'
	malformed    = 'M'
	notJSON      = 'J' // the detail is the position of the error, if it is known
	unknownField = 'U' // the detail is the field's name
	invalidValue = 'V' // the detail is the field's path, a space, and the form that its value must have
)

func storeDecodeError(m proto.Message, kind byte, detail string) {
	proto.Reset(m)
	value := append([]byte{kind}, detail...)
	field := protowire.AppendTag(nil, errorField, protowire.BytesType)
	m.ProtoReflect().SetUnknown(protowire.AppendBytes(field, value))
}

// storeJSONError stores only the field's name or the position from protojson's error. The error's text quotes the body,
// which may contain secrets.
func storeJSONError(m proto.Message, body []byte, err error) {
	if found := unknownFieldError().FindStringSubmatch(err.Error()); found != nil {
		storeDecodeError(m, unknownField, found[1])
		return
	}
	if !json.Valid(body) {
		storeDecodeError(m, notJSON, errorPosition().FindString(err.Error()))
		return
	}
	if invalid := findInvalidField(m.ProtoReflect().Descriptor(), body, 0); invalid != nil {
		storeDecodeError(m, invalidValue, invalid.path+" "+invalid.form)
		return
	}
	storeDecodeError(m, malformed, errorPosition().FindString(err.Error()))
}

var (
	unknownFieldError = lazy.Regexp(`unknown field "([A-Za-z0-9_\[\]./-]{1,64})"`)
	errorPosition     = lazy.Regexp(`line [0-9]+:[0-9]+`)
)

// storedDecodeError finds the stored error among a message's unknown fields. The kind is 0 if there is none.
func storedDecodeError(unknown protoreflect.RawFields) (kind byte, detail string) {
	for len(unknown) > 0 {
		number, wireType, n := protowire.ConsumeTag(unknown)
		if n < 0 {
			return malformed, ""
		}
		size := protowire.ConsumeFieldValue(number, wireType, unknown[n:])
		if size < 0 {
			return malformed, ""
		}
		if number == errorField && wireType == protowire.BytesType {
			if value, _ := protowire.ConsumeBytes(unknown[n:]); len(value) > 0 {
				return value[0], string(value[1:])
			}
		}
		unknown = unknown[n+size:]
	}
	return 0, ""
}

// hasUnknownField reports whether the message, or a message in it, has an unknown field.
func hasUnknownField(m protoreflect.Message) bool {
	if len(m.GetUnknown()) > 0 {
		return true
	}
	found := false
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		found = slices.ContainsFunc(messagesIn(field, value), hasUnknownField)
		return !found
	})
	return found
}

// messagesIn returns the messages that a field contains. No request of warder.v1 has maps.
func messagesIn(field protoreflect.FieldDescriptor, value protoreflect.Value) []protoreflect.Message {
	if field.Message() == nil || field.IsMap() {
		return nil
	}
	if !field.IsList() {
		return []protoreflect.Message{value.Message()}
	}
	list := value.List()
	messages := make([]protoreflect.Message, list.Len())
	for i := range messages {
		messages[i] = list.Get(i).Message()
	}
	return messages
}
