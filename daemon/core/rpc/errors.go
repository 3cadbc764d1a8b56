package rpc

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/access"
	"warder/daemon/core/problem"
	"warder/daemon/core/ratelimit"
	"warder/daemon/signin/authn/dpop"
)

// Errors of the RPC handlers. Authentication and authorization errors are in package access.
var (
	errMethodUnknown = problem.Public(problem.MethodUnknown, "unknown method")
	errChained       = problem.Public(problem.PermissionDenied, "a token cannot be used to get another token",
		problem.Hint("send the request without the token, with the certificate alone"))
	errAction   = problem.Public(problem.InvalidArgument, "a grant names an unknown action")
	errTooBroad = problem.Public(problem.SignatureTooBroad, "the signed request could be used for more than policy permits")
	errAddress  = problem.Public(problem.InvalidArgument, "invalid node address: the cluster address must be host:port, and the API address https://host:port")
)

func reasonOf(err error) warderv1.Reason {
	if told := reason.Of(err); told != warderv1.Reason_REASON_UNSPECIFIED {
		return told
	}
	kind, _ := kindOf(err)
	return kind.Reason
}

// toClientError returns the error to send to the caller, with the request's id. Details that the caller does not get are logged here.
func (s *Server) toClientError(ctx context.Context, err error) error {
	call := callFromContext(ctx)
	call.reason = reasonOf(err)
	if info, ok := reason.Info(err); ok {
		info.IncidentId = call.request.ID
		return reason.With(info, messageOf(err))
	}
	kind, known := kindOf(err)
	info := &warderv1.ErrorInfo{Reason: kind.Reason, IncidentId: call.request.ID, Hint: kind.Hint}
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
	var sealed *sealedError
	switch {
	case kind.Public || errors.As(err, &sealed):
		message = err.Error()
	case !known:
		s.Logger.Error("request failed with an internal error", "request", call.request.ID, "method", call.method, "error", err)
		message = fmt.Sprintf("internal error; the server's log has the details under incident %s", call.request.ID)
	default:
		s.Logger.Log(ctx, level, "request refused", "request", call.request.ID, "method", call.method, "reason", kind.Reason.String(), "error", err)
	}
	refused := reason.With(info, message)
	if limited { // for clients that ignore Connect's error details (RFC 9110, section 10.2.3)
		refused.Meta().Set("Retry-After", ratelimit.FormatRetryAfter(wait))
	}
	if _, isDPoP := call.request.Evidence.(*dpop.Evidence); isDPoP && refused.Code() == connect.CodeUnauthenticated {
		refused.Meta().Set("WWW-Authenticate", dpop.Challenge(err))
	}
	return refused
}

// messageOf returns an error's message. For a connect.Error, that is the text without the status code in front.
func messageOf(err error) string {
	if made, ok := errors.AsType[*connect.Error](err); ok {
		return made.Message()
	}
	return err.Error()
}

// ReasonText returns the name of an error's reason in the audit log and in metrics, such as "permission_denied".
func ReasonText(err error) string { return reasonText(reasonOf(err)) }

// PublicReasonAndMessage returns the reason for an error, and a message that is safe to disclose. Gateways use it for clients that do not use the
// API. If the reason is INTERNAL, the caller of Explain must log the error.
func PublicReasonAndMessage(err error) (why warderv1.Reason, message string) {
	kind, _ := kindOf(err)
	if kind.Public {
		return kind.Reason, err.Error()
	}
	return kind.Reason, reason.Lookup(kind.Reason).Meaning
}

const reasonPrefix = "REASON_"

func reasonText(why warderv1.Reason) string {
	return strings.ToLower(strings.TrimPrefix(warderv1.Reason_name[int32(why)], reasonPrefix))
}

// parseReason is the inverse of reasonText.
func parseReason(text string) warderv1.Reason {
	return warderv1.Reason(warderv1.Reason_value[reasonPrefix+strings.ToUpper(text)])
}
