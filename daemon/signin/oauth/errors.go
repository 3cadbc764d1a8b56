package oauth

import (
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
)

// Error codes (RFC 6749, sections 4.1.2.1 and 5.2; RFC 8693, section 2.2.2).
const (
	invalidRequest         = "invalid_request"
	invalidClient          = "invalid_client"
	invalidScope           = "invalid_scope"
	invalidTarget          = "invalid_target"
	unauthorizedClient     = "unauthorized_client"
	unsupportedGrantType   = "unsupported_grant_type"
	serverError            = "server_error"
	temporarilyUnavailable = "temporarily_unavailable"
)

// refuse returns the error for a mistake in a request's parameters. The description must not repeat their values.
func refuse(code, description string) error {
	return problem.Public(problem.InvalidArgument, description, problem.OAuthCode(code))
}

// errorResponse is the response of RFC 6749, section 5.2, with Warder's own reason and the request's ID in the audit log.
type errorResponse struct {
	Code        string `json:"error"`
	Description string `json:"error_description"`
	Reason      string `json:"reason"`
	Incident    string `json:"incident_id"`
}

func (s *Server) writeError(w http.ResponseWriter, r *http.Request, err error) {
	id := listener.RequestID(r.Context())
	why, message := s.cfg.Explain(err)
	status, code := classify(err, why)
	if code == serverError {
		s.cfg.Logger.Error("request failed with an internal error", "request", id, "method", r.URL.Path, "error", err)
	}
	if wait, limited := ratelimit.RetryAfter(err); limited {
		w.Header().Set("Retry-After", ratelimit.FormatRetryAfter(wait))
	}
	writeJSON(w, status, errorResponse{Code: code, Description: strings.Map(descriptionRune, message), Reason: why.String(), Incident: id})
}

// classify returns the HTTP status and the OAuth error code for an error.
func classify(err error, why warderv1.Reason) (status int, code string) {
	kind, _ := problem.KindOf(err)
	switch class := reason.Lookup(why).Code; {
	case kind.OAuthCode != "":
		return http.StatusBadRequest, kind.OAuthCode
	case why == problem.RateLimited:
		return http.StatusTooManyRequests, temporarilyUnavailable
	case class == connect.CodeInvalidArgument, isTokenRefusal(err):
		return http.StatusBadRequest, invalidRequest
	case class == connect.CodeUnauthenticated:
		return http.StatusUnauthorized, invalidClient
	case class == connect.CodePermissionDenied:
		return http.StatusBadRequest, unauthorizedClient
	case class == connect.CodeInternal:
		return http.StatusInternalServerError, serverError
	}
	return http.StatusServiceUnavailable, temporarilyUnavailable
}

// isTokenRefusal reports whether an error is about a token itself, and not about the client or the node that checked it.
func isTokenRefusal(err error) bool {
	kind, _ := problem.KindOf(err)
	return slices.Contains([]warderv1.Reason{problem.TokenInvalid, problem.TokenExpired, problem.TokenNotBound, problem.TokenRevoked, problem.TokenUsedUp}, kind.Reason)
}

// descriptionRune replaces the characters that RFC 6749, section 5.2 forbids in a description.
func descriptionRune(r rune) rune {
	switch {
	case r == '"':
		return '\''
	case r < ' ' || r > '~' || r == '\\':
		return '?'
	}
	return r
}
