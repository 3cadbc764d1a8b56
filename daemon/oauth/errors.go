package oauth

import (
	"errors"
	"net/http"
	"slices"
	"strings"

	"connectrpc.com/connect"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/issuer"
	"warder/daemon/listener"
	"warder/daemon/proof"
	"warder/daemon/ratelimit"
	"warder/daemon/token"
)

// Error codes (RFC 6749, sections 4.1.2.1 and 5.2; RFC 8693, section 2.2.2; RFC 9449, section 5).
const (
	invalidRequest         = "invalid_request"
	invalidClient          = "invalid_client"
	invalidScope           = "invalid_scope"
	invalidTarget          = "invalid_target"
	invalidDPoPProof       = "invalid_dpop_proof"
	unauthorizedClient     = "unauthorized_client"
	unsupportedGrantType   = "unsupported_grant_type"
	serverError            = "server_error"
	temporarilyUnavailable = "temporarily_unavailable"
)

// parameterError is a mistake in a request's parameters. Its description never repeats their values.
type parameterError struct{ code, description string }

func refuse(code, description string) error { return &parameterError{code, description} }

func (e *parameterError) Error() string { return e.description }

// Unwrap returns [token.ErrBadRequest], which determines the reason in the audit log.
func (e *parameterError) Unwrap() error { return token.ErrBadRequest }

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
	var parameter *parameterError
	switch class := reason.Lookup(why).Code; {
	case errors.As(err, &parameter):
		return http.StatusBadRequest, parameter.code
	case errors.Is(err, proof.ErrDPoP):
		return http.StatusBadRequest, invalidDPoPProof
	case errors.Is(err, token.ErrWider):
		return http.StatusBadRequest, invalidScope
	case errors.Is(err, ratelimit.ErrLimited):
		return http.StatusTooManyRequests, temporarilyUnavailable
	case class == connect.CodeInvalidArgument, isTokenRefusal(err), errors.Is(err, issuer.ErrRefused):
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

// isTokenRefusal reports whether an error is about a token itself, and not about the node that checked it.
func isTokenRefusal(err error) bool {
	refusals := []error{token.ErrInvalid, token.ErrExpired, token.ErrNotBound, token.ErrRevoked, token.ErrUsedUp}
	return slices.ContainsFunc(refusals, func(refusal error) bool { return errors.Is(err, refusal) })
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
