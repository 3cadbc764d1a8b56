package codec_test

import (
	"errors"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"buf.build/gen/go/bufbuild/protovalidate/protocolbuffers/go/buf/validate"
	"buf.build/go/protovalidate"
	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/durationtext"
	"warder/internal/testkit/seedtest"
)

// TestCheckerAgreesWithProtovalidate begins with a valid value of each message in warder.v1. It sets each field to the values around
// its limits, and then changes several fields at random, which shows whether the same violation comes first.
func TestCheckerAgreesWithProtovalidate(t *testing.T) {
	checker, validator := newChecker(t), newValidator(t)
	g := &generator{t: t, random: seedtest.Rand(t), validator: validator, valid: map[protoreflect.FullName]proto.Message{}}
	compare := func(message proto.Message) (isRefused bool) {
		want := expectedRefusal(t, validator, message)
		if got := refusalOf(t, checker.Check(message)); got != want {
			t.Fatalf("%T %.300v:\ngot  %+v\nwant %+v", message, message, got, want)
		}
		return want != refusal{}
	}
	for _, kind := range messageTypes() {
		valid, fields := g.validMessage(kind), kind.Fields()
		compare(valid)
		for i := range fields.Len() {
			field, isEverRefused := fields.Get(i), false
			for _, value := range g.fieldValues(field, 1) {
				message := proto.Clone(valid)
				setField(message, field, value)
				isEverRefused = compare(message) || isEverRefused
			}
			if optionsOf(field) != nil && !isEverRefused {
				t.Errorf("no value has broken the rules of %s", field.FullName())
			}
		}
		for range fields.Len() {
			compare(g.changedMessage(kind, 2))
		}
	}
}

// BenchmarkCheck compares Check with the same steps on top of protovalidate.
func BenchmarkCheck(b *testing.B) {
	checker, validator := newChecker(b), newValidator(b)
	requests := map[string]proto.Message{
		"reveal": &warderv1.RevealCredentialRequest{Namespace: "default", Name: "static"},
		"token":  validIssueToken(),
		"sign":   validSign(),
	}
	checks := map[string]func(proto.Message) error{
		"checker": checker.Check,
		"protovalidate": func(request proto.Message) error {
			return errors.Join(codec.CheckDecoding(request), validator.Validate(request))
		},
	}
	for requestName, request := range requests {
		for checkName, check := range checks {
			b.Run(requestName+"/"+checkName, func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					if err := check(request); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

func newValidator(t testing.TB) protovalidate.Validator {
	t.Helper()
	validator, err := protovalidate.New(protovalidate.WithFailFast())
	if err != nil {
		t.Fatal(err)
	}
	return validator
}

// messageTypes returns all messages of warder.v1, in a fixed order.
func messageTypes() []protoreflect.MessageDescriptor {
	var types []protoreflect.MessageDescriptor
	for kind := range protoregistry.GlobalTypes.RangeMessages {
		if kind.Descriptor().ParentFile().Package() == "warder.v1" {
			types = append(types, kind.Descriptor())
		}
	}
	slices.SortFunc(types, func(a, b protoreflect.MessageDescriptor) int {
		return strings.Compare(string(a.FullName()), string(b.FullName()))
	})
	return types
}

// refusal is what a caller learns about an invalid request. It is empty for a valid one.
type refusal struct{ field, message string }

func refusalOf(t *testing.T, err error) refusal {
	t.Helper()
	if err == nil {
		return refusal{}
	}
	info, _ := reason.Info(err)
	refused, ok := errors.AsType[*connect.Error](err)
	if !ok || info.GetReason() != warderv1.Reason_REASON_INVALID_ARGUMENT {
		t.Fatalf("got %v, want an invalid argument", err)
	}
	return refusal{info.GetField(), refused.Message()}
}

// violationIn returns the first violation that protovalidate finds, or nil.
func violationIn(t *testing.T, validator protovalidate.Validator, message proto.Message) *protovalidate.Violation {
	t.Helper()
	err := validator.Validate(message)
	if err == nil {
		return nil
	}
	invalid, ok := errors.AsType[*protovalidate.ValidationError](err)
	if !ok {
		t.Fatalf("%T: %v", message, err)
	}
	return invalid.Violations[0]
}

var secondsInMessage = regexp.MustCompile(`[0-9]+s\b`)

// expectedRefusal returns protovalidate's first violation, with Warder's words for patterns, enums, durations and empty values.
func expectedRefusal(t *testing.T, validator protovalidate.Validator, message proto.Message) refusal {
	t.Helper()
	violation := violationIn(t, validator, message)
	if violation == nil {
		return refusal{}
	}
	path, text := violation.Proto.GetField(), violation.Proto.GetMessage()
	switch rule := violation.Proto.GetRuleId(); {
	case rule == "string.pattern":
		text = "must be " + codec.Patterns[violation.RuleValue.String()]
	case strings.HasPrefix(rule, "enum."):
		text = "must be " + codec.EnumForm(fieldAt(message, path).Enum())
	case strings.HasPrefix(rule, "duration."):
		text = secondsInMessage.ReplaceAllStringFunc(text, func(seconds string) string {
			d, _ := time.ParseDuration(seconds) // the pattern admits only durations
			return durationtext.Format(d)
		})
	}
	value := violation.FieldValue.Interface()
	if bytes, isBytes := value.([]byte); value == "" || (isBytes && len(bytes) == 0) {
		text += "; it is missing or empty"
	}
	field := protovalidate.FieldPathString(path)
	return refusal{field, field + ": " + text}
}

func fieldAt(message proto.Message, path *validate.FieldPath) (field protoreflect.FieldDescriptor) {
	kind := message.ProtoReflect().Descriptor()
	for _, element := range path.GetElements() {
		field = kind.Fields().ByName(protoreflect.Name(element.GetFieldName()))
		kind = field.Message()
	}
	return field
}

func optionsOf(field protoreflect.FieldDescriptor) *validate.FieldRules {
	return proto.GetExtension(field.Options(), validate.E_Field).(*validate.FieldRules)
}

// generator makes messages whose values are close to the limits of their rules.
type generator struct {
	t         *testing.T
	random    *rand.Rand
	validator protovalidate.Validator
	valid     map[protoreflect.FullName]proto.Message
}

// content is the content of a field: no value or one, or the items of a repeated field.
type content []protoreflect.Value

func setField(message proto.Message, field protoreflect.FieldDescriptor, values content) {
	m := message.ProtoReflect()
	m.Clear(field)
	for _, value := range values {
		if field.IsList() {
			m.Mutable(field).List().Append(value)
		} else {
			m.Set(field, value)
		}
	}
}

func (g *generator) emptyMessage(kind protoreflect.MessageDescriptor) proto.Message {
	registered, err := protoregistry.GlobalTypes.FindMessageByName(kind.FullName())
	if err != nil {
		g.t.Fatal(err)
	}
	return registered.New().Interface()
}

// validMessage changes the field that protovalidate refuses until it accepts the message. The caller must not change the result.
func (g *generator) validMessage(kind protoreflect.MessageDescriptor) proto.Message {
	if message := g.valid[kind.FullName()]; message != nil {
		return message
	}
	message := g.emptyMessage(kind)
	for range 5000 {
		violation := violationIn(g.t, g.validator, message)
		if violation == nil {
			g.valid[kind.FullName()] = message
			return message
		}
		name := protoreflect.Name(violation.Proto.GetField().GetElements()[0].GetFieldName())
		field := kind.Fields().ByName(name)
		if field == nil {
			field = kind.Oneofs().ByName(name).Fields().Get(0)
		}
		g.changeField(message, field, 0)
	}
	g.t.Fatalf("found no valid %s; add a value to sampleStrings: %v", kind.FullName(), g.validator.Validate(message))
	return nil
}

// changedMessage returns a valid message in which up to three fields have then changed, down to depth levels of nested messages.
func (g *generator) changedMessage(kind protoreflect.MessageDescriptor, depth int) proto.Message {
	message, fields := proto.Clone(g.validMessage(kind)), kind.Fields()
	for range min(3, fields.Len()) {
		g.changeField(message, fields.Get(g.random.IntN(fields.Len())), depth)
	}
	return message
}

func (g *generator) changeField(message proto.Message, field protoreflect.FieldDescriptor, depth int) {
	values := g.fieldValues(field, depth)
	setField(message, field, values[g.random.IntN(len(values))])
}

// fieldValues returns the contents to try in a field.
func (g *generator) fieldValues(field protoreflect.FieldDescriptor, depth int) []content {
	options := optionsOf(field)
	list := options.GetRepeated()
	if field.IsList() {
		options = list.GetItems()
	}
	values := g.values(field, options, depth)
	contents := []content{nil}
	for _, value := range values {
		contents = append(contents, content{value})
		if field.IsList() {
			contents = append(contents, content{values[g.random.IntN(len(values))], value})
		}
	}
	for _, length := range around(list.GetMinItems(), list.GetMaxItems()) {
		contents = append(contents, slices.Repeat(values[:1], int(length)))
	}
	return contents
}

// sampleStrings has a match for each pattern.
var sampleStrings = []string{
	"a", "", "A", "1", "1.2.3", "a.b", "a-b", "a--b", "a b", "é", "a\n", "/a", "https://a", "http://a",
	strings.Repeat("0", 32), strings.Repeat("0", 64), "sha256:" + strings.Repeat("0", 64),
}

// values returns the values to try in a field that is not repeated, or as an item.
func (g *generator) values(field protoreflect.FieldDescriptor, options *validate.FieldRules, depth int) []protoreflect.Value {
	var values []any
	switch field.Kind() {
	case protoreflect.StringKind:
		rules := options.GetString()
		for _, text := range slices.Concat(sampleStrings, rules.GetIn()) {
			values = append(values, text)
		}
		for _, n := range around(rules.GetLen(), rules.GetMinLen(), rules.GetMaxLen(), rules.GetMinBytes(), rules.GetMaxBytes()) {
			values = append(values, strings.Repeat("a", int(n)), strings.Repeat("é", int(n)))
		}
	case protoreflect.BytesKind:
		rules := options.GetBytes()
		values = append(values, []byte{1}, []byte{})
		for _, n := range around(rules.GetLen(), rules.GetMinLen(), rules.GetMaxLen()) {
			values = append(values, make([]byte, n))
		}
	case protoreflect.EnumKind:
		values = append(values, protoreflect.EnumNumber(1), protoreflect.EnumNumber(-1), protoreflect.EnumNumber(9999))
		for i := range field.Enum().Values().Len() {
			values = append(values, field.Enum().Values().Get(i).Number())
		}
	case protoreflect.Uint32Kind:
		rules := options.GetUint32()
		for _, n := range append(around(rules.GetGt(), rules.GetGte(), rules.GetLte()), 0, 1, math.MaxUint32) {
			values = append(values, n)
		}
	case protoreflect.Uint64Kind:
		rules := options.GetUint64()
		for _, n := range append(around(rules.GetGt(), rules.GetGte(), rules.GetLte()), 0, 1, math.MaxUint64) {
			values = append(values, n)
		}
	case protoreflect.MessageKind:
		for _, message := range g.messages(field.Message(), options.GetDuration(), depth) {
			values = append(values, message.ProtoReflect())
		}
	default:
		return []protoreflect.Value{g.zeroOf(field)}
	}
	converted := make([]protoreflect.Value, len(values))
	for i, value := range values {
		converted[i] = protoreflect.ValueOf(value)
	}
	return converted
}

func (g *generator) messages(kind protoreflect.MessageDescriptor, bounds *validate.DurationRules, depth int) []proto.Message {
	messages := []proto.Message{g.validMessage(kind), g.emptyMessage(kind)}
	if depth > 0 {
		messages = append(messages, g.changedMessage(kind, depth-1))
	}
	if bounds == nil {
		return messages
	}
	for _, bound := range []*durationpb.Duration{bounds.GetGt(), bounds.GetGte(), bounds.GetLte()} {
		d := bound.AsDuration()
		messages = append(messages, durationpb.New(d-1), durationpb.New(d), durationpb.New(d+1))
	}
	return append(messages,
		&durationpb.Duration{Seconds: math.MaxInt64},
		&durationpb.Duration{Seconds: math.MinInt64},
		&durationpb.Duration{Seconds: bounds.GetLte().GetSeconds() + 1, Nanos: math.MinInt32},
	)
}

// zeroOf returns the zero value of a field's type, or of its items.
func (g *generator) zeroOf(field protoreflect.FieldDescriptor) protoreflect.Value {
	if !field.IsList() {
		return field.Default()
	}
	return g.emptyMessage(field.ContainingMessage()).ProtoReflect().NewField(field).List().NewElement()
}

// around returns each limit that is not 0, with its two neighbours.
func around[T uint32 | uint64](limits ...T) []T {
	var numbers []T
	for _, limit := range limits {
		if limit > 0 {
			numbers = append(numbers, limit-1, limit, limit+1)
		}
	}
	return numbers
}
