package codec

import (
	"strconv"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// messageRules are the compiled rules of a message's type.
type messageRules struct {
	requiredOneofs []protoreflect.OneofDescriptor
	fields         []fieldRules // in the order of the .proto file
}

// fieldRules are the compiled rules of a field.
type fieldRules struct {
	field      protoreflect.FieldDescriptor
	isRequired bool
	isOptional bool          // the other rules apply only if the field is set
	list       []rule        // for a repeated field as a whole
	value      []rule        // for the field's value, or for each item of a repeated field
	nested     *messageRules // nil unless the value or each item is a message
}

// rule is one condition on a value.
type rule struct {
	holds   func(protoreflect.Value) bool
	message string // for a value that breaks the rule
}

// violation is a broken rule.
type violation struct {
	path    string // such as "grants[0].actions[1]"
	message string
}

// check returns the first violation in a message, or nil.
func (r *messageRules) check(message protoreflect.Message) *violation {
	for _, oneof := range r.requiredOneofs {
		if message.WhichOneof(oneof) == nil {
			return &violation{string(oneof.Name()), "exactly one field is required in oneof"}
		}
	}
	for i := range r.fields {
		if broken := r.fields[i].check(message); broken != nil {
			broken.path = string(r.fields[i].field.Name()) + broken.path
			return broken
		}
	}
	return nil
}

// check returns the first violation in a message's field, with the part of the path that follows the field's name.
func (r *fieldRules) check(message protoreflect.Message) *violation {
	if r.isRequired && !message.Has(r.field) {
		return &violation{message: "value is required"}
	}
	if r.isOptional && !message.Has(r.field) {
		return nil
	}
	value := message.Get(r.field)
	if !r.field.IsList() {
		return r.checkValue(value)
	}
	if broken := firstViolation(r.list, value); broken != nil {
		return broken
	}
	items := value.List()
	for i := range items.Len() {
		if broken := r.checkValue(items.Get(i)); broken != nil {
			broken.path = "[" + strconv.Itoa(i) + "]" + broken.path
			return broken
		}
	}
	return nil
}

// checkValue checks the value of a field that is not repeated, or one item of a repeated field.
func (r *fieldRules) checkValue(value protoreflect.Value) *violation {
	if broken := firstViolation(r.value, value); broken != nil {
		return broken
	}
	if r.nested == nil {
		return nil
	}
	broken := r.nested.check(value.Message())
	if broken != nil {
		broken.path = "." + broken.path
	}
	return broken
}

func firstViolation(rules []rule, value protoreflect.Value) *violation {
	for _, r := range rules {
		if r.holds(value) {
			continue
		}
		if isEmpty(value) {
			return &violation{message: r.message + "; it is missing or empty"}
		}
		return &violation{message: r.message}
	}
	return nil
}

// isEmpty reports whether a value is a string or bytes without content.
func isEmpty(value protoreflect.Value) bool {
	switch content := value.Interface().(type) {
	case string:
		return content == ""
	case []byte:
		return len(content) == 0
	}
	return false
}
