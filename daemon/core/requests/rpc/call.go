package rpc

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/listener"
	"warder/keystore/kv"
)

// This file leads an RPC from its HTTP request to the pipeline of package access, and then to its handler. direct.go has a shortcut.

// ConsistencyHeader is the header by which a caller asks for a response that includes every change that was acknowledged before the
// request, on any node. Its only value is Linearizable. Without it, a response may be as old as the staleness bound.
const (
	ConsistencyHeader = "Warder-Consistency"
	Linearizable      = "linearizable"
)

// callState is the state of one HTTP request.
type callState struct {
	server         *Server
	request        access.Request
	header         http.Header
	responseHeader http.Header
	method         string        // the path of the RPC, or unknownMethod
	grant          *access.Grant // nil until the request is authorized
	recorded       bool          // the decision about the request is in the audit log
	isStep         bool          // see [Step]
	announcement   announcement  // of a unary request's change
	// trailer gets the metadata of an error. It is nil in Connect's unary protocol, which has that in the response's header.
	trailer *connect.Header
	// auditFailed means that the response is the error AUDIT_UNAVAILABLE, which needs no record.
	auditFailed bool
	// unread is set if the node was too overloaded to read the request body.
	unread error
	// reason is why the request was refused; unspecified if it was not.
	reason warderv1.Reason
}

type callContextKey struct{}

func callFromContext(ctx context.Context) *callState {
	found, ok := ctx.Value(callContextKey{}).(*callState)
	if !ok {
		panic("rpc: the request did not pass Server.Handler")
	}
	return found
}

// unknownMethod is recorded for a path that belongs to no RPC. The path itself could contain anything.
const unknownMethod = "unknown"

// Handler serves the services over Connect, gRPC and gRPC-Web. evidence returns what a request's caller presented to prove
// who it is.
func (s *Server) Handler(evidence func(*http.Request) access.Evidence) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		remote, _ := netip.ParseAddrPort(r.RemoteAddr) // zero on the Unix socket
		call := &callState{server: s, method: unknownMethod}
		call.request = access.Request{ID: listener.RequestID(r.Context()), Remote: remote, Evidence: evidence(r)}
		call.header, call.responseHeader = r.Header, w.Header()
		ctx := context.WithValue(r.Context(), callContextKey{}, call)
		r = r.WithContext(ctx)
		if isRPCPath(r.URL.Path) || s.operations[r.URL.Path] != nil {
			call.responseHeader[InlineTokenHeader] = headerTrue
			began, response := time.Now(), &auditedResponse{ResponseWriter: w, server: s, call: call, ctx: ctx}
			defer func() {
				response.ensureAudited() // also if the handler panicked or sent nothing
				if call.grant != nil {
					call.grant.Release()
				}
				s.Observe(call.method, reasonText(call.reason), time.Since(began))
			}()
			w, r.Body = response, &overloadNotingBody{ReadCloser: r.Body, call: call}
		}
		if path.Clean(r.URL.Path) != r.URL.Path { // http.ServeMux would redirect the caller
			http.NotFound(w, r)
			return
		}
		s.mux.ServeHTTP(w, r)
	})
}

func isRPCPath(asked string) bool {
	return strings.HasPrefix(asked, "/warder.v1.") || strings.HasPrefix(asked, "/grpc.reflection.") || path.Clean(asked) != asked
}

// intercept is Connect's interceptor. It authorizes and records each request when the generated handler receives it, so before the
// method runs, and judges the method's writes again.
func (s *Server) intercept(next connect.ServerFunc) connect.ServerFunc {
	return func(ctx context.Context, spec connect.Spec, stream connect.ServerStream) error {
		call := callFromContext(ctx)
		info, _ := connect.CallInfoForServerContext(ctx) // Connect sets it for every handler
		if spec.StreamType != connect.StreamTypeUnary || info.Protocol != connect.ProtocolNameConnect {
			call.trailer = info.ResponseTrailer()
		}
		ofMethod := call.judgingWrites(ctx)
		if spec.StreamType == connect.StreamTypeUnary {
			unary := &authorizedUnary{ServerStream: stream, ctx: ctx, call: call, procedure: spec.Procedure}
			return unary.respond(next(ofMethod, spec, unary))
		}
		authorized := &authorizedStream{ServerStream: stream, ctx: ctx, call: call, procedure: spec.Procedure}
		if err := next(ofMethod, spec, authorized); err != nil {
			return s.toClientError(ctx, err)
		}
		return nil
	}
}

// judgingWrites returns the context for the code that serves a call. Each transaction with it judges the request again, and fails with a
// conflict if the change would now do more than was authorized: see [access.Grant.Rejudge]. The call need not be authorized yet.
func (c *callState) judgingWrites(ctx context.Context) context.Context {
	return kv.WithCheck(ctx, func(tx *kv.Tx) error {
		if c.grant == nil { // the handler writes before it has received its request
			return errMethodUnknown
		}
		return c.grant.Rejudge(context.WithoutCancel(ctx), tx) // a handler may finish its change after the caller has gone
	})
}

// authorizedUnary is a call with one request and one response. It holds the response back until the handler has returned.
type authorizedUnary struct {
	connect.ServerStream
	ctx        context.Context //nolint:containedctx // the context has the same lifetime as the call
	call       *callState
	procedure  string
	isReceived bool
	response   any
}

// Receive implements connect.ServerStream.
func (a *authorizedUnary) Receive(message any) error {
	if err := a.ServerStream.Receive(message); err != nil {
		return err
	}
	a.isReceived = true
	if err := a.call.server.beginUnary(a.ctx, a.procedure, message); err != nil {
		return err
	}
	return a.ctx.Err() // a caller that has given up must not cause a change
}

// Send implements connect.ServerStream.
func (a *authorizedUnary) Send(message any) error {
	a.response = message
	return nil
}

// respond sends the response, or returns the error for the caller. handlerErr is the result of the generated handler.
func (a *authorizedUnary) respond(handlerErr error) error {
	s := a.call.server
	if a.call.unread != nil && !a.isReceived {
		return s.toClientError(a.ctx, a.call.unread)
	}
	if handlerErr != nil && !a.isReceived {
		return handlerErr // Connect cannot read the request, and auditedResponse records the refusal
	}
	if err := s.endUnary(a.ctx, handlerErr); err != nil {
		return err
	}
	return a.ServerStream.Send(a.response)
}

// beginUnary authorizes a request that has one message and one response, and announces its change. It returns nil if the method may run.
// Call endUnary afterwards, whatever the result.
func (s *Server) beginUnary(ctx context.Context, procedure string, message any) error {
	if err := s.authorize(ctx, procedure, message); err != nil {
		return err
	}
	callFromContext(ctx).announcement = s.announce(ctx)
	return nil
}

// endUnary takes the error of beginUnary or of the method. It returns nil if the response may be sent, and else an error that is safe to
// send to the client.
func (s *Server) endUnary(ctx context.Context, err error) error {
	call := callFromContext(ctx)
	if call.grant == nil && err == nil { // the handler has responded without receiving the request
		err = errMethodUnknown
	}
	if call.grant == nil {
		return s.toClientError(ctx, err)
	}
	call.announcement.end(err)
	if err == nil {
		reportLoosening(ctx)
	}
	call.grant.Release() // before the response is sent, because its caller may read slowly
	if err != nil {
		return s.toClientError(ctx, err)
	}
	return nil
}

// authorize returns nil if the handler of the method may run. The decision is in the audit log by then.
func (s *Server) authorize(ctx context.Context, procedure string, message any) error {
	operation, known := s.operations[procedure]
	content, ok := message.(proto.Message)
	if !known || !ok {
		return errMethodUnknown
	}
	call := callFromContext(ctx)
	call.method = procedure
	header := call.header
	consistency := header[ConsistencyHeader]
	isLinearizable := slices.Equal(consistency, []string{Linearizable})
	request := &call.request
	request.Message, request.Linearizable = message, isLinearizable
	request.Describe, request.ClientSecret = approval.DescribeForAudit, header.Get("Warder-Client-Secret")
	request.Validate = func() error {
		if len(consistency) > 0 && !isLinearizable {
			return fmt.Errorf("%w: the header %s must be %s, or absent", ErrField, ConsistencyHeader, Linearizable)
		}
		return s.checker.Check(content)
	}
	if operation.InlineTokenFor != "" && s.issueToken != nil && asksForInlineToken(header) {
		request.InlineToken = s.newInlineToken(operation, message.(namedRequest))
	}
	var err error
	call.grant, err = s.Access.Authorize(ctx, operation, request)
	call.auditFailed = errors.Is(err, access.ErrAudit)
	call.recorded = !call.auditFailed
	return err
}

// InlineTokenHeader saves a workload the request for a token. With the value "true", a request to a method with
// [access.Operation.InlineTokenFor] also asks for a token with a single grant: see [access.InlineToken].
// Each response of a node that offers this has the same header.
const InlineTokenHeader = "Warder-Inline-Token"

// headerTrue is the value of InlineTokenHeader. All responses share it.
var headerTrue = []string{"true"}

// asksForInlineToken reports whether a request has the header, and no token. A caller that sends a token wants to be limited by it.
func asksForInlineToken(header http.Header) bool {
	return slices.Equal(header[InlineTokenHeader], headerTrue) && len(header["Authorization"]) == 0
}

// newInlineToken returns the token with one grant that a request asks for.
func (s *Server) newInlineToken(operation *access.Operation, request namedRequest) *access.InlineToken {
	resource := &warderv1.Resource{
		Type: access.ResourceTypeName(operation.InlineTokenFor), Namespace: request.GetNamespace(), Name: request.GetName(),
	}
	return &access.InlineToken{Issue: s.issueToken, Message: &warderv1.IssueTokenRequest{
		Grants: []*warderv1.Grant{{Actions: []string{string(operation.Action)}, Resource: resource}},
		Ttl:    &durationpb.Duration{Seconds: policy.OwnTokenTTL},
	}}
}
