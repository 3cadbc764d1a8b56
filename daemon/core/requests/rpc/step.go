package rpc

import (
	"context"
	"errors"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/storage/kvwrite"
)

// Step lets a plan call a method. The handler's first write must use [kvwrite.Update], and it must change nothing before that: a rehearsal
// runs the same handler, and ends it there.
type Step struct {
	request protoreflect.FullName
	run     func(context.Context, proto.Message) (proto.Message, error)
}

// NewStep returns the step for a method's handler, for [Service.WithSteps].
func NewStep[Request, Response proto.Message](handler func(context.Context, Request) (Response, error)) Step {
	var none Request
	return Step{request: none.ProtoReflect().Descriptor().FullName(), run: func(ctx context.Context, message proto.Message) (proto.Message, error) {
		return handler(ctx, message.(Request))
	}}
}

// WithSteps lets plans call some methods.
func (s *Service) WithSteps(steps ...Step) *Service {
	s.steps = steps
	return s
}

func (s *Server) registerSteps(steps []Step) {
	for _, step := range steps {
		s.steps[step.request] = step
	}
}

// proceduresByRequest has the path of each RPC, by the name of its request.
// Any RPC can be authorized as a step, but [RunStep] needs a [Step].
var proceduresByRequest = sync.OnceValue(func() map[protoreflect.FullName]string {
	procedures := map[protoreflect.FullName]string{}
	for procedure, method := range methodsInSchema() {
		if request := method.Input().FullName(); request == method.ParentFile().Package().Append(method.Name()+"Request") {
			procedures[request] = procedure
		}
	}
	return procedures
})

// beginStep returns the context for a step's handler, and the step's row. The step has the ID of its plan's request.
func beginStep(ctx context.Context, message proto.Message) (context.Context, *callState, *access.Operation) {
	plan := callFromContext(ctx)
	procedure := proceduresByRequest()[message.ProtoReflect().Descriptor().FullName()]
	call := &callState{server: plan.server, method: procedure, isStep: true, request: access.Request{
		ID: plan.request.ID, Remote: plan.request.Remote, Evidence: plan.request.Evidence, Describe: plan.request.Describe,
		Message: message, Within: plan.grant,
	}}
	return context.WithValue(ctx, callContextKey{}, call), call, plan.server.operations[procedure]
}

// RehearseStep judges and authorizes a valid request in a rehearsal. It returns the context for [RunStep]. Call it in the plan's [access.Judge].
func RehearseStep(ctx context.Context, in *access.Rehearsal, caller access.Caller, message proto.Message) (_ context.Context, err error) {
	ctx, call, operation := beginStep(kvwrite.Rehearse(ctx, in.Tx), message)
	if operation == nil {
		return nil, errMethodUnknown
	}
	call.grant, err = call.server.Access.Rehearse(ctx, in, operation, caller, &call.request)
	return ctx, err
}

// AuthorizeStep authorizes and records a valid request of a granted plan. It returns the context for [RunStep].
func AuthorizeStep(ctx context.Context, message proto.Message) (_ context.Context, err error) {
	ctx, call, operation := beginStep(ctx, message)
	if operation == nil {
		return nil, errMethodUnknown
	}
	call.grant, err = call.server.Access.Authorize(ctx, operation, &call.request)
	return call.judgingWrites(ctx), err
}

// AuthorizeTogether is [AuthorizeStep] for the steps of one transaction. It returns the context for that transaction, and the grants.
// After an error, grants has those of the earlier steps.
func AuthorizeTogether(plan context.Context, messages []proto.Message) (ctx context.Context, grants []*access.Grant, _ error) {
	ctx = plan
	for _, message := range messages {
		step, err := AuthorizeStep(plan, message)
		if err != nil {
			return nil, grants, err
		}
		Release(step)
		ctx, grants = callFromContext(step).judgingWrites(ctx), append(grants, GrantOf(step)) //nolint:fatcontext // one check for each step
	}
	return ctx, grants, nil
}

// RunStep runs the handler of a step. In a rehearsal, the response is nil.
func RunStep(ctx context.Context) (proto.Message, error) {
	defer Release(ctx)
	call := callFromContext(ctx)
	message := call.request.Message.(proto.Message)
	response, err := call.server.steps[message.ProtoReflect().Descriptor().FullName()].run(ctx, message)
	if errors.Is(err, kvwrite.ErrRehearsed) {
		return nil, nil
	}
	return response, err
}

// IsStep reports whether ctx belongs to a step of a plan, rehearsed or real. It accepts any context.
func IsStep(ctx context.Context) bool {
	call, isCall := ctx.Value(callContextKey{}).(*callState)
	return isCall && call.isStep
}

// IsGranted reports whether ctx belongs to a request that is already authorized. It accepts any context.
func IsGranted(ctx context.Context) bool {
	call, isCall := ctx.Value(callContextKey{}).(*callState)
	return isCall && call.grant != nil
}

// Announcing runs the steps of a granted plan, and then tells the receivers once what the plan loosens.
func Announcing(ctx context.Context, run func() error) error {
	announced := callFromContext(ctx).server.announce(ctx)
	err := run()
	announced.end(err)
	return err
}
