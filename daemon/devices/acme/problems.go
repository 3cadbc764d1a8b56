package acme

import (
	"net/http"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/problem"
)

// refusal is an error with its type and status in ACME (RFC 8555, section 6.7).
type refusal struct {
	error
	kind   string
	status int
}

func (r refusal) Unwrap() error { return r.error }

func refuse(status int, kind string, reason warderv1.Reason, text string, options ...problem.Option) error {
	return refusal{problem.Public(reason, text, options...), kind, status}
}

func badRequest(kind, text string) error {
	return refuse(http.StatusBadRequest, kind, problem.InvalidArgument, text)
}

func unauthorized(text string, options ...problem.Option) error {
	return refuse(http.StatusUnauthorized, "unauthorized", problem.Unauthenticated, text, options...)
}

var newKeyHint = problem.Hint("ask an operator for a new key: warder device acme key WORKLOAD --profile PROFILE")

var (
	errNoProfile = problem.Public(problem.NotFound, "no profile with this name allows ACME",
		problem.Hint("switch it on with: warder device profile put NAME --issuer CA --acme"))
	errNoOrder        = problem.Public(problem.NotFound, "the account has no such order, or it has expired or was revoked")
	errDisabled       = problem.Public(problem.IllegalState, "the workload is disabled", problem.Hint("enable it with: warder identity enable WORKLOAD"))
	errMalformed      = badRequest("malformed", "invalid request")
	errAlreadyRevoked = badRequest("alreadyRevoked", "the certificate is revoked already")
	errBinding        = unauthorized("the key for external account binding is wrong, used, expired or for another profile", newKeyHint)
	errEnded          = unauthorized("the account was deactivated or revoked, so delete it from the client", newKeyHint)
	errNoAccount      = refuse(http.StatusBadRequest, "accountDoesNotExist", problem.Unauthenticated, "no such account", newKeyHint)
	errTooMany        = refuse(http.StatusTooManyRequests, "rateLimited", problem.LimitReached, "too many orders")
)
