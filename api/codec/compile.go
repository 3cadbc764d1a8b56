package codec

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// compiler compiles the buf.validate options of messages (https://protovalidate.com). It knows only the rules that warder.v1 uses, and
// refuses every other. It must not be used after an error, because it then has incomplete rules.
type compiler struct {
	messages map[protoreflect.MessageDescriptor]*messageRules
	patterns map[string]*regexp.Regexp
}

func newCompiler() *compiler {
	return &compiler{messages: map[protoreflect.MessageDescriptor]*messageRules{}, patterns: map[string]*regexp.Regexp{}}
}

// compileMessage compiles the rules of a message, and of all messages that it can contain.
func (c *compiler) compileMessage(message protoreflect.MessageDescriptor) (*messageRules, error) {
	if compiled := c.messages[message]; compiled != nil {
		return compiled, nil
	}
	compiled := &messageRules{}
	c.messages[message] = compiled // before the fields, because a message may contain its own type
	if err := requireOnly(proto.GetExtension(message.Options(), validate.E_Message).(*validate.MessageRules)); err != nil {
		return nil, fmt.Errorf("%s: %w", message.FullName(), err)
	}
	for i := range message.Oneofs().Len() {
		oneof := message.Oneofs().Get(i)
		options := proto.GetExtension(oneof.Options(), validate.E_Oneof).(*validate.OneofRules)
		if err := requireOnly(options, "required"); err != nil {
			return nil, fmt.Errorf("%s: %w", oneof.FullName(), err)
		}
		if options.GetRequired() {
			compiled.requiredOneofs = append(compiled.requiredOneofs, oneof)
		}
	}
	for i := range message.Fields().Len() {
		field := message.Fields().Get(i)
		rules, err := c.compileField(field)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", field.FullName(), err)
		}
		if !rules.acceptsEverything() {
			compiled.fields = append(compiled.fields, rules)
		}
	}
	return compiled, nil
}

func (r *fieldRules) acceptsEverything() bool {
	if r.isRequired || r.nested != nil {
		return false
	}
	return len(r.list) == 0 && len(r.value) == 0
}

func (c *compiler) compileField(field protoreflect.FieldDescriptor) (compiled fieldRules, err error) {
	if field.IsMap() {
		return compiled, errors.New("maps are not supported")
	}
	options := proto.GetExtension(field.Options(), validate.E_Field).(*validate.FieldRules)
	compiled = fieldRules{field: field, isRequired: options.GetRequired(), isOptional: field.HasPresence()}
	switch options.GetIgnore() {
	case validate.Ignore_IGNORE_UNSPECIFIED:
	case validate.Ignore_IGNORE_IF_ZERO_VALUE:
		compiled.isOptional = true
	default:
		return compiled, fmt.Errorf("%s is not supported", options.GetIgnore())
	}
	if field.Message() != nil {
		if compiled.nested, err = c.compileMessage(field.Message()); err != nil {
			return compiled, err
		}
	}
	if !field.IsList() {
		if err := requireOnly(options, "required", "ignore", typeName(field)); err != nil {
			return compiled, err
		}
		compiled.value, err = c.compileValue(field, options)
		return compiled, err
	}
	if err := requireOnly(options, "required", "ignore", "repeated"); err != nil {
		return compiled, err
	}
	if compiled.list, err = compileList(field, options.GetRepeated()); err != nil {
		return compiled, err
	}
	if err := requireOnly(options.GetRepeated().GetItems(), typeName(field)); err != nil {
		return compiled, err
	}
	compiled.value, err = c.compileValue(field, options.GetRepeated().GetItems())
	return compiled, err
}

// typeName returns the name of the option that has the rules for a field's type. It returns "" if no rules for that type are supported.
func typeName(field protoreflect.FieldDescriptor) protoreflect.Name {
	switch kind := field.Kind(); kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.EnumKind, protoreflect.Uint32Kind, protoreflect.Uint64Kind:
		return protoreflect.Name(kind.String())
	case protoreflect.MessageKind:
		if field.Message().FullName() == "google.protobuf.Duration" {
			return "duration"
		}
	}
	return ""
}

// compileValue compiles the rules for a field's type.
func (c *compiler) compileValue(field protoreflect.FieldDescriptor, options *validate.FieldRules) ([]rule, error) {
	switch typeName(field) {
	case "string":
		return c.compileString(options.GetString())
	case "bytes":
		return compileBytes(options.GetBytes())
	case "enum":
		return compileEnum(field.Enum(), options.GetEnum())
	case "uint32":
		return unsignedNumbers.compile(options.GetUint32())
	case "uint64":
		return unsignedNumbers.compile(options.GetUint64())
	case "duration":
		return durations.compile(options.GetDuration())
	}
	return nil, nil
}

// requireOnly returns an error if options has a rule that is not among the supported ones. options may be a nil pointer.
func requireOnly(options proto.Message, supported ...protoreflect.Name) error {
	rules := options.ProtoReflect()
	if len(rules.GetUnknown()) > 0 {
		return fmt.Errorf("%s has an unknown rule", rules.Descriptor().FullName())
	}
	for field := range rules.Range {
		if field.IsExtension() || !slices.Contains(supported, field.Name()) {
			return fmt.Errorf("the rule %s is not supported here", field.FullName())
		}
	}
	return nil
}
