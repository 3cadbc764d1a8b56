package oauth

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/token"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/ratelimit"
)

const (
	metadataPath      = "/.well-known/oauth-authorization-server"
	tokenPath         = "/oauth/token"
	introspectionPath = "/oauth/introspect"
	revocationPath    = "/oauth/revoke"
)

// Config configures a Server. Every field is required.
type Config struct {
	Access *access.Pipeline
	Tokens *token.Service
	// NodeURL is the address at which clients reach this node. It is the issuer identifier in the metadata.
	NodeURL string
	// Connection returns the client certificate of a request's TLS connection.
	Connection func(*http.Request) access.Evidence
	// Explain returns the reason for an error, and a message that is safe to disclose.
	Explain func(error) (warderv1.Reason, string)
	// Observe is called once for every request, with its path, the reason if it was refused, and its duration.
	Observe func(path, reason string, took time.Duration)
	Logger  *slog.Logger
}

// Server serves the OAuth endpoints. It is safe for concurrent use.
type Server struct {
	cfg       Config
	endpoints map[string]*endpoint // by path
}

// endpoint is an operation with its handler. The handler gets only the grant, so it cannot act on anything that was not authorized.
type endpoint struct {
	operation access.Operation
	handle    func(context.Context, *access.Grant) (response any, err error)
}

// New returns a server.
func New(cfg Config) *Server {
	cfg.NodeURL = strings.TrimSuffix(cfg.NodeURL, ":443") // clients compare the issuer as text (RFC 8414, section 3.3)
	s := &Server{cfg: cfg}
	s.endpoints = map[string]*endpoint{
		tokenPath:         {access.Operation{Action: policy.TokenIssue, Resolve: s.issueTarget}, s.issue},
		introspectionPath: {access.Operation{Action: policy.TokenInspect, Resolve: s.introspectionTarget}, s.introspect},
		revocationPath:    {access.Operation{Action: policy.TokenRevoke, Resolve: s.revocationTarget}, s.revoke},
	}
	for path, e := range s.endpoints {
		e.operation.Name, e.operation.Callers = strings.TrimPrefix(path, "/"), access.Registered
		// Use the rate limit of unauthenticated callers. Each assertion causes a replicated write, even if its client has no rights.
		e.operation.Limit, e.operation.LimitByAddress = ratelimit.Unauthenticated, true
	}
	return s
}

// Paths returns the paths that a Server serves.
func Paths() []string { return []string{tokenPath, introspectionPath, revocationPath, metadataPath} }

func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch e := s.endpoints[r.URL.Path]; {
	case e != nil:
		s.serve(w, r, e)
	case r.URL.Path == metadataPath && r.Method == http.MethodGet:
		writeJSON(w, http.StatusOK, s.metadata())
	default:
		http.NotFound(w, r)
	}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request, e *endpoint) {
	began, reason := time.Now(), "unspecified"
	if response, err := s.authorizeAndHandle(r, e); err != nil {
		reason = s.cfg.Access.Reason(err)
		s.writeError(w, r, err)
	} else {
		writeJSON(w, http.StatusOK, response)
	}
	s.cfg.Observe(r.URL.Path, reason, time.Since(began))
}

// authorizeAndHandle returns the response to a request.
// Malformed requests also go to the access pipeline, so that they are rate-limited and audited.
func (s *Server) authorizeAndHandle(r *http.Request, e *endpoint) (any, error) {
	parsed, malformed := s.parseRequest(r)
	remote, _ := netip.ParseAddrPort(r.RemoteAddr) // always valid for TCP
	asked := &access.Request{ID: listener.RequestID(r.Context()), Remote: remote}
	if malformed != nil {
		asked.Evidence, asked.Validate = s.cfg.Connection(r), func() error { return malformed }
	} else {
		asked.Evidence, asked.Message = parsed.client, parsed
	}
	grant, err := s.cfg.Access.Authorize(r.Context(), &e.operation, asked)
	if err != nil {
		if malformed != nil && !errors.Is(err, ratelimit.ErrLimited) && !errors.Is(err, access.ErrAudit) {
			return nil, malformed // more useful than "not authenticated": the credentials may be in the malformed body
		}
		return nil, err
	}
	defer grant.Release()
	return e.handle(r.Context(), grant)
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Pragma", "no-cache") // RFC 6749, section 5.1; the listener sets Cache-Control
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // an error means that the caller has disconnected
}
