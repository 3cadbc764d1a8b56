package acme

import (
	"context"
	"errors"
	"net/http"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
)

// refusal is an error with its type and status in ACME (RFC 8555, section 6.7).
type refusal struct {
	error
	kind   string
	status int
}

func (r refusal) Unwrap() error { return r.error }

func refuse(status int, kind string, why warderv1.Reason, text string, options ...problem.Option) error {
	return refusal{problem.Public(why, text, options...), kind, status}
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
	errNoOrder  = problem.Public(problem.NotFound, "the account has no such order, or it has expired or was revoked")
	errDisabled = problem.Public(problem.IllegalState, "the workload is disabled", problem.Hint("enable it with: warder identity enable WORKLOAD"))

	errMalformed      = badRequest("malformed", "invalid request")
	errAlgorithm      = badRequest("badSignatureAlgorithm", "unsupported signature algorithm")
	errKey            = badRequest("badPublicKey", "the key must be EC P-256 or P-384, Ed25519, or RSA with 2048 to 4096 bits")
	errNonce          = badRequest("badNonce", "the nonce is unknown, used or expired")
	errContact        = badRequest("unsupportedContact", "an account can have at most 8 contacts, each a mailto: URL of at most 256 bytes")
	errNameType       = badRequest("unsupportedIdentifier", "an identifier must have the type dns or ip")
	errName           = badRequest("rejectedIdentifier", "refused name")
	errNodeName       = badRequest("rejectedIdentifier", "could pose as a node of the cluster; give the server a name or address of its own")
	errCSR            = badRequest("badCSR", "refused certificate request")
	errReason         = badRequest("badRevocationReason", "unsupported reason")
	errAlreadyRevoked = badRequest("alreadyRevoked", "the certificate is revoked already")

	errURL       = unauthorized("the JWS has another URL than the request")
	errSignature = unauthorized("the signature is wrong")
	errBinding   = unauthorized("the key for external account binding is wrong, used, expired or for another profile", newKeyHint)
	errEnded     = unauthorized("the account was deactivated or revoked, so delete it from the client", newKeyHint)

	errPath         = refuse(http.StatusNotFound, "malformed", problem.NotFound, "no such ACME resource: begin at /acme/NAMESPACE/PROFILE/directory")
	errMethod       = refuse(http.StatusMethodNotAllowed, "malformed", problem.InvalidArgument, "this resource needs a signed POST request")
	errContentType  = refuse(http.StatusUnsupportedMediaType, "malformed", problem.InvalidArgument, "the Content-Type must be application/jose+json")
	errTooLarge     = refuse(http.StatusRequestEntityTooLarge, "malformed", problem.TooLarge, "a request can have at most 32 KiB")
	errKeyInUse     = refuse(http.StatusConflict, "malformed", problem.AlreadyExists, "an account has the new key already")
	errNoBinding    = refuse(http.StatusBadRequest, "externalAccountRequired", problem.Unauthenticated, "a new account needs external account binding", newKeyHint)
	errNoAccount    = refuse(http.StatusBadRequest, "accountDoesNotExist", problem.Unauthenticated, "no such account", newKeyHint)
	errOtherAccount = refuse(http.StatusForbidden, "unauthorized", problem.PermissionDenied, "the URL belongs to another account")
	errNotHolder    = refuse(http.StatusForbidden, "unauthorized", problem.PermissionDenied,
		"the certificate is unknown or expired, or belongs neither to the signing key nor to its workload")
	errDenied = refuse(http.StatusForbidden, "rejectedIdentifier", problem.PermissionDenied, "no policy permits",
		problem.Hint("an operator must permit the action acme.order for this name"))
	errNotReady = refuse(http.StatusForbidden, "orderNotReady", problem.IllegalState, "the order has expired, was given up, or has a certificate for another key")
	errTooMany  = refuse(http.StatusTooManyRequests, "rateLimited", problem.LimitReached, "too many orders")
)

// otherRefusals has the types and statuses of errors that are no [refusal].
var otherRefusals = map[connect.Code]refusal{
	connect.CodeNotFound:           {kind: "malformed", status: http.StatusNotFound},
	connect.CodeInvalidArgument:    {kind: "malformed", status: http.StatusBadRequest},
	connect.CodeUnauthenticated:    {kind: "unauthorized", status: http.StatusUnauthorized},
	connect.CodePermissionDenied:   {kind: "unauthorized", status: http.StatusForbidden},
	connect.CodeFailedPrecondition: {kind: "unauthorized", status: http.StatusForbidden},
	connect.CodeResourceExhausted:  {kind: "rateLimited", status: http.StatusTooManyRequests},
	connect.CodeInternal:           {kind: "serverInternal", status: http.StatusInternalServerError},
}

// describe returns an error as a problem document (RFC 7807), and logs an internal one.
func (s *Server) describe(ctx context.Context, header http.Header, err error) response {
	why, detail := s.cfg.Explain(err)
	r, isKnown := errors.AsType[refusal](err)
	if !isKnown {
		r, isKnown = otherRefusals[reason.Lookup(why).Code]
	}
	if !isKnown {
		r = refusal{kind: "serverInternal", status: http.StatusServiceUnavailable}
	} else if r.status == http.StatusInternalServerError {
		s.cfg.Logger.Error("request failed with an internal error", "request", listener.RequestID(ctx), "error", err)
	}
	if wait, isLimited := ratelimit.RetryAfter(err); isLimited || !isKnown {
		header.Set("Retry-After", ratelimit.FormatRetryAfter(max(wait, time.Second)))
	}
	if errors.Is(err, errMethod) {
		header.Set("Allow", http.MethodPost)
	}
	if kind, _ := problem.KindOf(err); kind.Hint != "" {
		detail += "; " + kind.Hint
	}
	body := object{"type": "urn:ietf:params:acme:error:" + r.kind, "status": r.status, "detail": detail}
	if errors.Is(err, errAlgorithm) {
		body["algorithms"] = accountAlgorithms
	}
	return response{status: r.status, body: body}
}
