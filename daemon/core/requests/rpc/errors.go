package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
)

var errMethodUnknown = problem.Public(problem.MethodUnknown, "unknown method")

// ReasonOf returns the reason that a caller gets for an error.
func ReasonOf(err error) warderv1.Reason {
	if told := reason.Of(err); told != warderv1.Reason_REASON_UNSPECIFIED {
		return told
	}
	kind, _ := kindOf(err)
	return kind.Reason
}

// Disclose returns an error of the same kind whose text reaches the caller, even if that kind is private.
func Disclose(err error) error { return disclosedError{err} }

type disclosedError struct{ error }

func (e disclosedError) Unwrap() error { return e.error }

// toClientError returns the error to send to the caller, with the request's id. Details that the caller does not get are logged here.
func (s *Server) toClientError(ctx context.Context, err error) error {
	call := callFromContext(ctx)
	call.reason = ReasonOf(err)
	if info, ok := reason.Info(err); ok {
		info.IncidentId = call.request.ID
		made, _ := errors.AsType[*connect.Error](err) // it carries info
		return reason.With(info, made.Message())      // without the status code in front
	}
	kind, known := kindOf(err)
	info := &warderv1.ErrorInfo{Reason: kind.Reason, Cause: kind.Cause, IncidentId: call.request.ID, Hint: kind.Hint}
	wait, limited := ratelimit.RetryAfter(err)
	if limited {
		info.RetryAfter = durationpb.New(wait)
	}
	if detailer, ok := errors.AsType[problem.Detailer](err); ok {
		detailer.AddDetails(info)
	}
	level := slog.LevelInfo
	if refusal, ok := errors.AsType[*access.Refusal](err); ok {
		info.Policies = refusal.Policies
		if refusal.UnknownCaller {
			level = slog.LevelDebug // so that unknown callers cannot fill the log
		}
	}
	message := reason.Lookup(kind.Reason).Meaning
	_, isDisclosed := errors.AsType[disclosedError](err)
	switch {
	case kind.Public || isDisclosed:
		message = err.Error()
	case !known:
		s.Logger.Error("request failed with an internal error", "request", call.request.ID, "method", call.method, "error", err)
		message = fmt.Sprintf("internal error; the server's log has the details under incident %s", call.request.ID)
	default:
		s.Logger.Log(ctx, level, "request refused", "request", call.request.ID, "method", call.method, "reason", kind.Reason.String(), "error", err)
	}
	refused := reason.With(info, message)
	if limited { // for clients that ignore Connect's error details (RFC 9110, section 10.2.3)
		call.setErrorMetadata("Retry-After", ratelimit.FormatRetryAfter(wait))
	}
	if scheme, ok := call.request.Evidence.(interface{ Challenge(error) string }); ok && refused.Code() == connect.CodeUnauthenticated {
		call.setErrorMetadata("WWW-Authenticate", scheme.Challenge(err))
	}
	return refused
}

// setErrorMetadata adds a value to an error response, at the place where the caller's protocol has an error's metadata.
func (c *callState) setErrorMetadata(name, value string) {
	if c.trailer != nil {
		c.trailer.Set(name, value)
		return
	}
	c.responseHeader.Set(name, value)
}

// ReasonText returns the name of an error's reason in the audit log and in metrics, such as "permission_denied".
func ReasonText(err error) string { return reasonText(ReasonOf(err)) }

// PublicReasonAndMessage returns the reason for an error, and a message that is safe to disclose. Gateways use it for clients that do not use the
// API. If the reason is INTERNAL, the gateway must log the error.
func PublicReasonAndMessage(err error) (why warderv1.Reason, message string) {
	kind, _ := kindOf(err)
	if kind.Public {
		return kind.Reason, err.Error()
	}
	return kind.Reason, reason.Lookup(kind.Reason).Meaning
}

func reasonText(why warderv1.Reason) string {
	return strings.ToLower(strings.TrimPrefix(warderv1.Reason_name[int32(why)], "REASON_"))
}
