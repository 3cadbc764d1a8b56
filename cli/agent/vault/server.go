// Package vault answers a part of Vault's HTTP API (https://developer.hashicorp.com/vault/api-docs), so that a program that was written for
// Vault needs no change.
//
// It is a part of "warder agent secrets", and shares that agent's source of secrets:
//
//	agent, err := vault.Listen(ctx, source, vault.Config{…})
//	err = agent.Run(ctx)
//
// Package vaultendpoint serves the same routes to callers with sessions of their own: see [NewServerWith] and [Direct].
//
// A [Server] asks its [Authenticator] about the token, and answers what clients ask at their start. It passes the other requests to the
// [Engine] of their mount. Each engine has a file here, and its flags have one in cli/internal/agent.
package vault

import (
	"context"
	"crypto/subtle"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"warder/cli/agent/botproxy"
)

// answerTimeout bounds the work for one request, so that the error still arrives before the connection's deadline.
const answerTimeout = 25 * time.Second

// Engine answers the requests below one mount. It must be safe for concurrent use.
type Engine interface {
	// Type returns Vault's name for the engine, such as "kv", and the options of its mount, which may be nil.
	Type() (name string, options map[string]string)
	// Paths returns what the engine serves below its mount, for people.
	Paths() []string
	// Serve is a [Handler]. The request's path does not include the mount.
	Serve(context.Context, *Request) (*Response, error)
}

// Handler answers a request that has the token. A nil response is status 204. An error is an [*Error], or one of Warder's client.
type Handler func(context.Context, *Request) (*Response, error)

// Authenticator decides who may call a [Server].
type Authenticator interface {
	// LogIn answers a write to auth/MOUNT/login.
	LogIn(context.Context, *Request) (*Response, error)
	// Guard checks a request's token, and then calls next.
	Guard(ctx context.Context, r *Request, next Handler) (*Response, error)
}

// Server is an http.Handler. Add its engines and handlers before it serves.
type Server struct {
	auth     Authenticator
	token    string // of the local agent
	started  time.Time
	mounts   map[string]Engine
	handlers map[string]Handler
	// namespaces has the names from [Server.AddNamespace].
	namespaces map[string]bool
}

// NewServer returns a server for programs that send the token.
func NewServer(token string) *Server {
	s := NewServerWith(nil)
	s.auth, s.token = sharedToken{s}, token
	s.handleTokens()
	return s
}

// NewServerWith returns a server without the routes below auth/token/.
func NewServerWith(auth Authenticator) *Server {
	s := &Server{auth: auth, started: time.Now(), mounts: map[string]Engine{}, handlers: map[string]Handler{}, namespaces: map[string]bool{}}
	s.handleMounts()
	return s
}

// Mount adds an engine at a path such as "secret" or "teams/a/kv". The longest mount that fits a request gets it.
func (s *Server) Mount(path string, engine Engine) error {
	if _, isTaken := s.mounts[path]; isTaken {
		return fmt.Errorf("the mount %s has two engines", path)
	}
	s.mounts[path] = engine
	return nil
}

// Handle adds a handler for a path outside the mounts, such as "sys/leases/renew", and for the paths below it. The handler's requests
// have only the rest of the path.
func (s *Server) Handle(path string, handler Handler) {
	if s.handlers[path] != nil {
		panic("two handlers for " + path)
	}
	s.handlers[path] = handler
}

// Paths returns what the engines serve, sorted.
func (s *Server) Paths() (paths []string) {
	for mount, engine := range s.mounts {
		for _, path := range engine.Paths() {
			paths = append(paths, mount+"/"+path)
		}
	}
	slices.Sort(paths)
	return paths
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), answerTimeout)
	defer cancel()
	response, err := s.answer(ctx, r)
	write(w, response, err)
}

func (s *Server) answer(ctx context.Context, r *http.Request) (*Response, error) {
	if s.token != "" && botproxy.MayComeFromWebPage(r) {
		return nil, Errorf(http.StatusForbidden, "the agent refuses requests that may come from web pages; call 127.0.0.1 or localhost")
	}
	if !isZeroDuration(r.Header.Get("X-Vault-Wrap-TTL")) {
		return nil, Unsupported(leftOut["sys/wrapping"]) // the client would pass the secret on as if it were wrapped
	}
	request := newRequest(r)
	if err := checkPath(request.Path); err != nil {
		return nil, err
	}
	if err := s.enterNamespace(request); err != nil {
		return nil, err
	}
	if status := s.status(request); status != nil {
		return status, nil
	}
	if isLogin(request) {
		return s.auth.LogIn(ctx, request)
	}
	if s.isPublic(request) {
		return s.route(ctx, request)
	}
	return s.auth.Guard(ctx, request, s.route)
}

// checkPath refuses a path that a policy and a proxy could read in different ways. It may end with a slash.
func checkPath(path string) error {
	if !utf8.ValidString(path) {
		return Errorf(http.StatusBadRequest, "invalid path: it is not UTF-8")
	}
	for part := range strings.SplitSeq(strings.TrimSuffix(path, "/"), "/") {
		if part == "" || part == "." || part == ".." {
			return Errorf(http.StatusBadRequest, `invalid path: it has a leading or double slash, or a part "." or ".."`)
		}
	}
	return nil
}

// isPublic reports whether an engine answers a request without a token.
func (s *Server) isPublic(r *Request) bool {
	mount, rest, _ := s.mountOf(r.Namespace, r.Path)
	engine, isPKI := s.mounts[mount].(*PKI)
	_, _, hasHandler := longestPrefix(s.handlers, r.Path)
	return isPKI && !hasHandler && engine.IsPublic(r.Operation, rest)
}

// route passes a request with a valid token to its handler or its engine.
func (s *Server) route(ctx context.Context, request *Request) (*Response, error) {
	if path, rest, found := longestPrefix(s.handlers, request.Path); found {
		request.Path = rest
		return s.handlers[path](ctx, request)
	}
	if mount, rest, found := s.mountOf(request.Namespace, request.Path); found {
		request.Mount, request.Path = mount, rest
		response, err := s.mounts[mount].Serve(ctx, request)
		if response != nil {
			response.mountType, _ = s.mounts[mount].Type()
		}
		return response, err
	}
	if err := refuseLeftOut(request.Path); err != nil {
		return nil, err
	}
	return nil, Errorf(http.StatusNotFound, "no handler for route %q: Warder's agent has no such mount", request.Path)
}

func tokenOf(r *http.Request) string {
	if token := r.Header.Get("X-Vault-Token"); token != "" {
		return token
	}
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(token)
}

func (s *Server) isToken(text string) bool {
	return text != "" && subtle.ConstantTimeCompare([]byte(text), []byte(s.token)) == 1
}

// longestPrefix returns the longest key that is the path or one of its folders, and the rest of the path without its first slash.
func longestPrefix[V any](values map[string]V, path string) (key, rest string, found bool) {
	for candidate := range values {
		if after, fits := strings.CutPrefix(path, candidate); fits && (after == "" || after[0] == '/') && len(candidate) >= len(key) {
			key, rest, found = candidate, strings.TrimPrefix(after, "/"), true
		}
	}
	return key, rest, found
}
