package codec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"buf.build/go/protovalidate"
	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/durationtext"
	"warder/internal/lazy"
)

// Checker checks requests against the rules in the .proto files. It is safe for concurrent use.
type Checker struct{ validator protovalidate.Validator }

// NewChecker compiles the rules of the given messages. The rules of other messages are compiled when Check first sees them.
func NewChecker(messages ...proto.Message) (*Checker, error) {
	if len(messages) == 0 {
		return sharedChecker()
	}
	return newChecker(messages)
}

// sharedChecker lets all servers of a process compile a message's rules once.
var sharedChecker = sync.OnceValues(func() (*Checker, error) { return newChecker(nil) })

func newChecker(messages []proto.Message) (*Checker, error) {
	validator, err := protovalidate.New(protovalidate.WithMessages(messages...), protovalidate.WithFailFast())
	if err != nil {
		return nil, fmt.Errorf("compile the validation rules of warder.v1: %w", err)
	}
	return &Checker{validator: validator}, nil
}

// Check returns nil if the request is valid. Otherwise the error has the reason TOO_LARGE, UNKNOWN_FIELD or
// INVALID_ARGUMENT. It names the field and the rule, never the value.
func (c *Checker) Check(request proto.Message) error {
	if err := checkDecoding(request); err != nil {
		return err
	}
	err := c.validator.Validate(request)
	if err == nil {
		return nil
	}
	invalid, ok := errors.AsType[*protovalidate.ValidationError](err)
	if !ok || len(invalid.Violations) == 0 {
		return reason.New(warderv1.Reason_REASON_INTERNAL, "cannot evaluate the validation rules of this request")
	}
	violation := invalid.Violations[0]
	field, message := protovalidate.FieldPathString(violation.Proto.GetField()), violation.Proto.GetMessage()
	switch rule := violation.Proto.GetRuleId(); {
	case rule == "string.pattern" && patterns[violation.RuleValue.String()] != "":
		message = "must be " + patterns[violation.RuleValue.String()]
	case rule == "enum.not_in", rule == "enum.defined_only":
		message = "must be " + enumForm(violation.FieldDescriptor.Enum())
	case strings.HasPrefix(rule, "duration."):
		message = seconds().ReplaceAllStringFunc(message, shortenDuration)
	}
	if isEmpty(violation.FieldValue) {
		message += "; it is missing or empty"
	}
	if field == "" {
		return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, "", "request: "+message)
	}
	return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, field, field+": "+message)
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

var seconds = lazy.Regexp(`[0-9]+s\b`)

// shortenDuration rewrites "3600s" as "1h".
func shortenDuration(text string) string {
	d, err := time.ParseDuration(text)
	if err != nil {
		return text
	}
	return durationtext.Format(d)
}

// checkDecoding returns the error that a codec stored in the request, or an error if a field is unknown.
func checkDecoding(request proto.Message) error {
	m := request.ProtoReflect()
	name := m.Descriptor().Name()
	switch kind, detail := storedDecodeError(m.GetUnknown()); {
	case kind == tooLarge:
		return newRequestError(warderv1.Reason_REASON_TOO_LARGE, "", "the request is larger than this server accepts")
	case kind == malformed && detail != "":
		return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, "", fmt.Sprintf("cannot parse the request as %s: error at %s", name, detail))
	case kind == malformed:
		return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, "", fmt.Sprintf("cannot parse the request as %s", name))
	case kind == notJSON:
		message := fmt.Sprintf("cannot parse the request as %s: the body is not valid JSON (%s)", name, cmp.Or(detail, "at its end"))
		return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, "", message)
	case kind == invalidValue:
		field, form, _ := strings.Cut(detail, " ")
		message := fmt.Sprintf("cannot parse the request as %s: %s must be %s", name, field, form)
		return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, field, message)
	case kind == unknownField:
		return newRequestError(warderv1.Reason_REASON_UNKNOWN_FIELD, detail, fmt.Sprintf("%s has no field %q", name, detail))
	case hasUnknownField(m):
		return newRequestError(warderv1.Reason_REASON_UNKNOWN_FIELD, "", fmt.Sprintf("%s has a field that this server does not know", name))
	}
	return nil
}

func newRequestError(why warderv1.Reason, field, message string) error {
	return reason.With(&warderv1.ErrorInfo{Reason: why, Field: field}, message)
}

// Interceptor returns an interceptor that checks every request. Put it after the interceptor that authenticates.
func (c *Checker) Interceptor() connect.ServerInterceptor {
	return func(next connect.ServerFunc) connect.ServerFunc {
		return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
			return next(ctx, spec, checkedStream{stream, c})
		}
	}
}

// checkedStream checks every message that it receives.
type checkedStream struct {
	connect.ServerStream
	checker *Checker
}

func (s checkedStream) Receive(message any) error {
	if err := s.ServerStream.Receive(message); err != nil {
		return err
	}
	request, err := protoMessage(message)
	if err != nil {
		return reason.New(warderv1.Reason_REASON_INTERNAL, err.Error())
	}
	return s.checker.Check(request)
}
