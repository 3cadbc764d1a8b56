// Package vault answers a part of Vault's HTTP API (https://developer.hashicorp.com/vault/api-docs), so that a program that was written for
// Vault needs no change.
//
// It is a part of "warder agent secrets", and shares that agent's source of secrets:
//
//	agent, err := vault.Listen(ctx, source, vault.Config{…})
//	err = agent.Run(ctx)
//
// It is a part of "warder agent secrets", and shares that agent's source of secrets:
//
//	agent, err := vault.Listen(ctx, source, vault.Config{…})
//	err = agent.Run(ctx)
//
// A [Server] checks the token, and answers what clients ask at their start. It passes the other requests to the [Engine] of their mount.
// Each engine has a file here, and its flags have one in cli/internal/agent.
package vault

import (
	"context"
	"crypto/subtle"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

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

// Server is an http.Handler. Add its engines and handlers before it serves.
type Server struct {
	token    string
	started  time.Time
	mounts   map[string]Engine
	handlers map[string]Handler
}

// NewServer returns a server for programs that send the token.
func NewServer(token string) *Server {
	s := &Server{token: token, started: time.Now(), mounts: map[string]Engine{}, handlers: map[string]Handler{}}
	s.handleMounts()
	s.handleTokens()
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
	if botproxy.MayComeFromWebPage(r) {
		return nil, Errorf(http.StatusForbidden, "the agent refuses requests that may come from web pages; call 127.0.0.1 or localhost")
	}
	if r.Header.Get("X-Vault-Wrap-TTL") != "" { // the client would pass the secret on as if it were wrapped
		return nil, Unsupported("wrap responses")
	}
	request := newRequest(r)
	if status := s.status(request); status != nil {
		return status, nil
	}
	if isLogin(request) {
		return s.login(request)
	}
	var isValid bool
	if request.token, isValid = s.findToken(tokenOf(r)); !isValid {
		return nil, errDenied
	}
	if path, rest, found := longestPrefix(s.handlers, request.Path); found {
		request.Path = rest
		return s.handlers[path](ctx, request)
	}
	if mount, rest, found := longestPrefix(s.mounts, request.Path); found {
		request.Mount, request.Path = mount, rest
		response, err := s.mounts[mount].Serve(ctx, request)
		if response != nil {
			response.mountType, _ = s.mounts[mount].Type()
		}
		return response, err
	}
	if first, _, _ := strings.Cut(request.Path, "/"); slices.Contains([]string{"sys", "auth", "identity", "cubbyhole"}, first) {
		return nil, Unsupported("serve " + request.Path)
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
