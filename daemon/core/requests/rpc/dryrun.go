package rpc

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/reflect/protoregistry"

	"warder/api/codec"
	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
)

// DryRun judges and authorizes the request of another RPC, in protobuf's binary format. Call it in a [TargetResolver].
func DryRun(ctx context.Context, caller access.Caller, procedure string, encoded []byte) (access.Verdict, error) {
	call := callFromContext(ctx)
	operation, request, err := call.parseOther(procedure, encoded)
	if err != nil {
		return access.Verdict{}, err
	}
	return call.server.Access.DryRun(ctx, operation, caller, request)
}

// DryRunAs returns what the node would answer if another caller sent the request of an RPC. Call it in a handler.
func DryRunAs(ctx context.Context, caller access.Caller, procedure string, encoded []byte) (*warderv1.TestCallResponse, error) {
	call := callFromContext(ctx)
	s := call.server
	operation, request, err := call.parseOther(procedure, encoded)
	if err != nil {
		return nil, err
	}
	if operation.InlineTokenFor != "" {
		token := s.newInlineToken(operation, request.Message.(namedRequest))
		if _, err := s.Access.DryRunAs(ctx, token.Issue, caller, &access.Request{ID: request.ID, Message: token.Message}); err != nil {
			return describeRefusal(token.Issue, err)
		}
	}
	verdict, err := s.Access.DryRunAs(ctx, operation, caller, request)
	if err != nil {
		return describeRefusal(operation, err)
	}
	return &warderv1.TestCallResponse{Action: string(operation.Action), ResourceType: access.ResourceTypeName(verdict.Resource.Type)}, nil
}

// describeRefusal returns the error itself if that is a failure of the node, and so says nothing about the request.
func describeRefusal(operation *access.Operation, err error) (*warderv1.TestCallResponse, error) {
	kind, isKnown := kindOf(err)
	if !isKnown || reason.Lookup(kind.Reason).Retry != reason.Never {
		return nil, err
	}
	why, message := PublicReasonAndMessage(err)
	return &warderv1.TestCallResponse{Reason: why, Cause: kind.Cause, Message: message, Action: string(operation.Action)}, nil
}

// parseOther returns the row and the valid request of another RPC.
func (c *callState) parseOther(procedure string, encoded []byte) (*access.Operation, *access.Request, error) {
	operation, method := c.server.operations[procedure], methodsInSchema()[procedure]
	if operation == nil || method == nil {
		return nil, nil, fmt.Errorf("%w: method is not the path of an RPC", ErrField)
	}
	input, err := protoregistry.GlobalTypes.FindMessageByName(method.Input().FullName())
	if err != nil {
		return nil, nil, err
	}
	message := input.New().Interface()
	if err := codec.Binary(MaxMessage).Unmarshal(encoded, message); err != nil {
		return nil, nil, err
	}
	if err := c.server.checker.Check(message); err != nil {
		return nil, nil, err
	}
	return operation, &access.Request{ID: c.request.ID, Remote: c.request.Remote, Message: message, ClientSecret: c.request.ClientSecret}, nil
}
