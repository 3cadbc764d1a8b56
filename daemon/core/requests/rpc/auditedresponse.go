package rpc

import (
	"context"
	"errors"
	"io"
	"net/http"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
)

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
