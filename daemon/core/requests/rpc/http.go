package rpc

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"path"
	"slices"
	"strings"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/approval"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
)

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
		call := &callState{server: s, method: unknownMethod, request: access.Request{ID: listener.RequestID(r.Context()), Remote: remote, Evidence: evidence(r)}}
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

// overloadNotingBody is a request body that notes when the listener's memory budget is used up, so that the caller gets OVERLOADED.
type overloadNotingBody struct {
	io.ReadCloser
	call *callState
}

func (b *overloadNotingBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if errors.Is(err, ratelimit.ErrOverloaded) {
		b.call.unread = err
	}
	return n, err
}

// auditedResponse sends nothing before the decision about the request is in the audit log. A request that did not reach
// Server.authorize, because its body is malformed or its method unknown, is recorded here as refused.
type auditedResponse struct {
	http.ResponseWriter
	server  *Server
	call    *callState
	ctx     context.Context //nolint:containedctx // the context has the same lifetime as the request
	begun   bool
	blocked bool // the audit log cannot be written
}

// WriteHeader implements http.ResponseWriter.
func (a *auditedResponse) WriteHeader(status int) {
	if !a.ensureAudited() {
		return
	}
	if message := emptyRefusals[status]; message != "" && a.Header().Get("Content-Type") == "" {
		http.Error(a.ResponseWriter, message, status)
		return
	}
	a.ResponseWriter.WriteHeader(status)
}

// emptyRefusals has a message for each status that Connect sends without a body.
var emptyRefusals = map[int]string{
	http.StatusMethodNotAllowed: "an RPC needs the method POST, with the request in the body",
	http.StatusUnsupportedMediaType: "the Content-Type is missing or does not suit this RPC: " +
		"send application/json, or application/connect+json if its response is a stream",
}

// Write implements http.ResponseWriter.
func (a *auditedResponse) Write(body []byte) (int, error) {
	if !a.ensureAudited() {
		return len(body), nil
	}
	return a.ResponseWriter.Write(body)
}

// ensureAudited reports whether the response may be sent. If the request cannot be written to the audit log, it sends an error instead.
func (a *auditedResponse) ensureAudited() bool {
	if a.begun || a.call.recorded {
		a.begun = true
		return !a.blocked
	}
	a.begun = true
	cause := a.call.unread
	if cause == nil {
		cause = errMethodUnknown
	}
	err := a.server.Access.Refuse(context.WithoutCancel(a.ctx), unknownMethod, &a.call.request, cause)
	a.blocked = errors.Is(err, access.ErrAudit) && !a.call.auditFailed
	a.call.reason = ReasonOf(err)
	if a.blocked {
		http.Error(a.ResponseWriter, access.ErrAudit.Error(), http.StatusServiceUnavailable)
	}
	return !a.blocked
}

// Unwrap lets http.ResponseController find the server's own ResponseWriter.
func (a *auditedResponse) Unwrap() http.ResponseWriter { return a.ResponseWriter }

// Flush sends what a stream has written so far.
func (a *auditedResponse) Flush() {
	if a.ensureAudited() {
		_ = http.NewResponseController(a.ResponseWriter).Flush() // without support for flushing, the response is sent at its end
	}
}
