package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
)

// ReasonError is a warderv1.Reason that implements error, for use with errors.Is:
//
//	errors.Is(err, client.ReasonError(warderv1.Reason_REASON_CONFLICT))
type ReasonError warderv1.Reason

// Error returns the reason's name in lower case.
func (r ReasonError) Error() string {
	return strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(warderv1.Reason(r).String(), "REASON_"), "_", " "))
}

// Errors for the reasons that programs handle most often.
const (
	ErrUnauthenticated  = ReasonError(warderv1.Reason_REASON_UNAUTHENTICATED)
	ErrTokenExpired     = ReasonError(warderv1.Reason_REASON_TOKEN_EXPIRED)
	ErrPermissionDenied = ReasonError(warderv1.Reason_REASON_PERMISSION_DENIED)
	ErrNotFound         = ReasonError(warderv1.Reason_REASON_NOT_FOUND)
	ErrAlreadyExists    = ReasonError(warderv1.Reason_REASON_ALREADY_EXISTS)
	ErrConflict         = ReasonError(warderv1.Reason_REASON_CONFLICT)
	ErrInvalidArgument  = ReasonError(warderv1.Reason_REASON_INVALID_ARGUMENT)
	ErrProductOff       = ReasonError(warderv1.Reason_REASON_PRODUCT_OFF)
	ErrSealed           = ReasonError(warderv1.Reason_REASON_SEALED)
	ErrNoLeader         = ReasonError(warderv1.Reason_REASON_NO_LEADER)
	ErrRateLimited      = ReasonError(warderv1.Reason_REASON_RATE_LIMITED)
	ErrOutcomeUnknown   = ReasonError(warderv1.Reason_REASON_OUTCOME_UNKNOWN)
)

// ErrUnreachable means that the request reached no endpoint.
var ErrUnreachable = errors.New("no endpoint reached")

// Error is the error of a call.
type Error struct {
	// Reason is the server's reason. It is REASON_UNSPECIFIED if no server gave one.
	Reason warderv1.Reason
	// Cause tells some errors of one reason apart.
	Cause warderv1.ErrorCause
	// Message says what happened. It contains no secrets.
	Message string
	// Method is the RPC. Endpoint is where the call has failed for this reason.
	Method, Endpoint string
	// Incident is the id with which operators find the request in the audit log and in the server's log.
	Incident string
	// Hint says what to do next.
	Hint string
	// RetryAfter is the time to wait before another attempt, 0 if the server specifies no delay.
	RetryAfter time.Duration
	// Policies are the policies that denied the request. Only operators see them.
	Policies []string
	// Field is the invalid field of the request, or empty.
	Field string
	// Approval is the hash of the request if it waits for approval by others, or empty.
	Approval string
	// Effects say what the request would do, if it needs a second factor. Change is then set if it needs a factor of its own: pass it in
	// warderv1.ProveFactorRequest.Changes.
	Effects []*warderv1.Effect
	Change  string
	// Attempts is the number of attempts.
	Attempts int

	sent         bool // the request was sent, so the server may have processed it
	isFromServer bool // a server has sent the error; Connect's IsRemote is also true for errors of the connection
	cause        error
	leader       string // the endpoint of the leader, if only the leader can serve the request
}

// Error returns the method, the endpoint, the message, the incident id and the hint.
func (e *Error) Error() string {
	text := fmt.Sprintf("%s at %s: %s", e.Method, e.Endpoint, e.Message)
	if e.Incident != "" {
		text += fmt.Sprintf(" (incident %s)", e.Incident)
	}
	if e.Hint != "" {
		text += "; " + e.Hint
	}
	return text
}

// Is reports whether target is the [ReasonError] of the error's reason, or [ErrUnreachable] if the request was not sent.
func (e *Error) Is(target error) bool {
	if wanted, ok := target.(ReasonError); ok {
		return e.Reason == warderv1.Reason(wanted)
	}
	return target == ErrUnreachable && !e.sent && e.isLocal()
}

// isLocal reports whether the error arose in the client and not in a server.
func (e *Error) isLocal() bool {
	return e.Reason == 0 || e.Reason == warderv1.Reason_REASON_DEADLINE_EXCEEDED
}

// Unwrap returns the error of the transport or of Connect.
func (e *Error) Unwrap() error { return e.cause }

// Reason returns the reason of an error, or REASON_UNSPECIFIED if it has none.
func Reason(err error) warderv1.Reason {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Reason
	}
	return reason.Of(err)
}

// Cause returns the cause of an error, or ERROR_CAUSE_UNSPECIFIED if it has none.
func Cause(err error) warderv1.ErrorCause {
	if e, ok := errors.AsType[*Error](err); ok {
		return e.Cause
	}
	return warderv1.ErrorCause_ERROR_CAUSE_UNSPECIFIED
}

// newError returns the error of an attempt that failed with err.
func newError(err error, method string, a *attempt) *Error {
	e := &Error{Message: err.Error(), Method: method, Endpoint: a.endpoint.text, sent: a.sent.Load(), cause: err}
	e.isFromServer = a.hasErrorBody.Load()
	if remote, ok := errors.AsType[*connect.Error](err); ok {
		e.Message = remote.Message()
	}
	if inner, ok := errors.AsType[*Error](err); ok { // Config.Token has called the cluster
		e.Message, e.isFromServer = "cannot get a token: "+inner.Message, inner.isFromServer
	}
	if info, ok := reason.Info(err); ok {
		e.Reason, e.Incident, e.Hint = info.GetReason(), info.GetIncidentId(), info.GetHint()
		e.RetryAfter, e.Policies, e.Field = info.GetRetryAfter().AsDuration(), info.GetPolicies(), info.GetField()
		e.Approval, e.Effects, e.Change = info.GetApproval(), info.GetEffects(), info.GetChange()
		e.Cause, e.leader = info.GetCause(), info.GetLeader()
		e.isFromServer = true
		return e
	}
	e.Reason = e.inferReason()
	if e.reasonOfTLSAlert() != 0 {
		e.sent = false // the server has not read the request
	}
	switch other := a.otherNode.Load(); {
	case isUntrustedServer(err):
		e.Hint = "check that the endpoint, the CA certificate and the trust domain belong to the same cluster"
	case errors.Is(err, errOtherNode):
		e.Hint = otherNodeHint
	case other != nil && !e.sent:
		e.Message += ": until then, connections reached only other nodes, such as " + *other
		e.Hint = otherNodeHint
	case !e.sent && e.isLocal():
		e.Message = "cannot connect: " + e.Message
		e.Hint = "check that the node is running and that the endpoint is correct"
	case e.Reason != 0:
		e.Hint = reason.Lookup(e.Reason).Advice
	}
	return e
}

// inferReason returns the reason for an error that has no ErrorInfo detail. Such errors come from the client itself, and from
// servers whose Connect library refuses a request before Warder's code runs.
func (e *Error) inferReason() warderv1.Reason {
	if alert := e.reasonOfTLSAlert(); alert != 0 {
		return alert
	}
	err, fromServer := e.cause, e.isFromServer
	switch code := connect.CodeOf(err); {
	case code == connect.CodeDeadlineExceeded, !fromServer && errors.Is(err, context.DeadlineExceeded):
		return warderv1.Reason_REASON_DEADLINE_EXCEEDED
	case fromServer && code == connect.CodeCanceled, !fromServer && errors.Is(err, context.Canceled):
		return warderv1.Reason_REASON_CANCELED
	case fromServer && code == connect.CodeResourceExhausted:
		return warderv1.Reason_REASON_TOO_LARGE
	case code == connect.CodeUnimplemented: // a node that lacks a whole service answers with a plain 404
		return warderv1.Reason_REASON_METHOD_UNKNOWN
	}
	return warderv1.Reason_REASON_UNSPECIFIED
}

// retryRule returns whether and where another attempt can succeed.
func (e *Error) retryRule() reason.Retry {
	switch {
	case isUntrustedServer(e.cause), e.reasonOfTLSAlert() != 0: // the handshake has failed, and would fail again
		return reason.Elsewhere
	case errors.Is(e.cause, errOtherNode), e.Reason == warderv1.Reason_REASON_METHOD_UNKNOWN && !e.isFromServer:
		return reason.Elsewhere
	case e.Reason != 0 && e.Reason != warderv1.Reason_REASON_DEADLINE_EXCEEDED:
		return reason.Lookup(e.Reason).Retry
	case !e.sent:
		return reason.Later // the request reached no server
	}
	return reason.IfIdempotent
}

// isFinal reports whether every node would answer the same. The rate limit is the same on every node.
func (e *Error) isFinal() bool {
	return e.retryRule() == reason.Never || e.Reason == warderv1.Reason_REASON_RATE_LIMITED
}

// markOutcomeUnknown marks e as the error of a write request that got no response, so the write may have taken effect.
func (e *Error) markOutcomeUnknown() *Error {
	if e.Reason == warderv1.Reason_REASON_OUTCOME_UNKNOWN {
		return e // the server's message is more specific
	}
	row := reason.Lookup(warderv1.Reason_REASON_OUTCOME_UNKNOWN)
	e.Reason, e.Hint = row.Reason, row.Advice
	e.Message = "the request was sent, but no answer came: " + e.Message
	return e
}
