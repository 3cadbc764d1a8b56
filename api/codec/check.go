package codec

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

// Checker checks requests against the rules in the .proto files. It is safe for concurrent use.
type Checker struct {
	rules sync.Map // from protoreflect.MessageDescriptor to *messageRules
}

// NewChecker compiles the rules of the given messages, or without arguments those of all requests of warder.v1. It returns an error if
// it does not support one of the rules. The rules of other messages are compiled when Check first sees them.
func NewChecker(messages ...proto.Message) (*Checker, error) {
	if len(messages) == 0 {
		return sharedChecker()
	}
	types := make([]protoreflect.MessageDescriptor, len(messages))
	for i, message := range messages {
		types[i] = message.ProtoReflect().Descriptor()
	}
	return newChecker(types)
}

// sharedChecker lets all servers of a process compile the rules once.
var sharedChecker = sync.OnceValues(func() (*Checker, error) { return newChecker(requestTypes()) })

// requestTypes returns the request of each RPC of warder.v1.
func requestTypes() []protoreflect.MessageDescriptor {
	var files []protoreflect.FileDescriptor
	protoregistry.GlobalFiles.RangeFilesByPackage("warder.v1", func(file protoreflect.FileDescriptor) bool {
		files = append(files, file)
		return true
	})
	var types []protoreflect.MessageDescriptor
	for _, file := range files {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				types = append(types, methods.Get(j).Input())
			}
		}
	}
	return types
}

func newChecker(types []protoreflect.MessageDescriptor) (*Checker, error) {
	checker, compiler := &Checker{}, newCompiler()
	for _, message := range types {
		rules, err := compiler.compileMessage(message)
		if err != nil {
			return nil, fmt.Errorf("compile the validation rules of %w", err)
		}
		checker.rules.Store(message, rules)
	}
	return checker, nil
}

// Check returns nil if the request is valid. Otherwise the error has the reason TOO_LARGE, UNKNOWN_FIELD or
// INVALID_ARGUMENT. It names the field and the rule, never the value.
func (c *Checker) Check(request proto.Message) error {
	if err := checkDecoding(request); err != nil {
		return err
	}
	message := request.ProtoReflect()
	rules, err := c.rulesOf(message.Descriptor())
	if err != nil {
		return reason.New(warderv1.Reason_REASON_INTERNAL, "cannot evaluate the validation rules of this request")
	}
	if broken := rules.check(message); broken != nil {
		return newRequestError(warderv1.Reason_REASON_INVALID_ARGUMENT, broken.path, broken.path+": "+broken.message)
	}
	return nil
}

func (c *Checker) rulesOf(message protoreflect.MessageDescriptor) (*messageRules, error) {
	if rules, ok := c.rules.Load(message); ok {
		return rules.(*messageRules), nil
	}
	rules, err := newCompiler().compileMessage(message)
	if err != nil {
		return nil, err
	}
	c.rules.Store(message, rules)
	return rules, nil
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
