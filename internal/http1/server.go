package http1

import (
	"context"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
)

// Server is an [http.Server] with a fast path for simple requests.
//
// net/http accepts each connection. At the first simple request, the fast path takes the connection over. At any other request, it returns
// the connection to net/http. The same handler serves both paths. On the fast path, handlers see these differences:
//
//   - The body has arrived before the handler starts. If the body is late or incomplete, the server closes the connection without a response.
//   - The request's context ends with the connection, and not when the handler returns.
//   - The server notices a disconnect after up to 100 ms. [ContextErr] notices it at once.
//   - The server sends no interim responses and no trailers, and does not guess a missing Content-Type.
//   - Handlers cannot hijack the connection.
type Server struct {
	*http.Server
	handler  http.Handler
	eligible func(*http.Request) bool

	stopping       atomic.Bool // set under mu
	closed         atomic.Bool
	checkScheduled atomic.Bool
	running        sync.WaitGroup // counts conns

	mu    sync.Mutex
	conns map[*fastConn]struct{} // guarded by mu
}

// NewServer adds a fast path to a server that has not started yet. The server's ReadHeaderTimeout and IdleTimeout must be set.
// The callback eligible selects the requests that may use the fast path. It must not read the body.
// If a listener wraps its sockets, the wrappers need a method NetConn, as [crypto/tls.Conn] has.
func NewServer(standard *http.Server, eligible func(*http.Request) bool) *Server {
	s := &Server{Server: standard, handler: standard.Handler, eligible: eligible, conns: map[*fastConn]struct{}{}}
	standard.Handler = http.HandlerFunc(s.choosePath)
	connContext := standard.ConnContext
	standard.ConnContext = func(ctx context.Context, conn net.Conn) context.Context {
		if returned, ok := conn.(*hijackedConn); ok {
			return returned.template.Context()
		}
		ctx = context.WithValue(ctx, socketKey{}, socketOf(conn))
		if connContext == nil {
			return ctx
		}
		return connContext(ctx, conn)
	}
	return s
}

// choosePath serves a request that net/http has parsed.
func (s *Server) choosePath(w http.ResponseWriter, r *http.Request) {
	restoreTLSState(r)
	switch {
	case !s.eligible(r):
		s.handler.ServeHTTP(w, r)
	case isSimpleRequest(r) && s.admit():
		s.serveFast(w, r)
	default:
		ctx, cancel := withDisconnectCheck(r.Context())
		defer cancel()
		s.handler.ServeHTTP(w, r.WithContext(ctx))
	}
}

// serveFast moves an admitted request's connection to the fast path, and serves it there.
func (s *Server) serveFast(w http.ResponseWriter, r *http.Request) {
	defer s.running.Done()
	conn, err := hijack(w, r)
	if err != nil {
		panic(http.ErrAbortHandler) // Hijack fails only on a broken connection
	}
	c := newFastConn(s, conn)
	defer s.track(c)()
	c.serve(r)
}

// admit counts a new connection on the fast path. It returns false if the server is shutting down.
func (s *Server) admit() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stopping.Load() {
		return false
	}
	s.running.Add(1)
	return true
}

// track registers a connection, so that Shutdown, Close and the check for disconnects find it.
func (s *Server) track(c *fastConn) (untrack func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns[c] = struct{}{}
	if s.closed.Load() {
		c.abort()
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.conns, c)
	}
}

// Shutdown is like [http.Server.Shutdown]. It also waits for the requests on the fast path.
func (s *Server) Shutdown(ctx context.Context) error {
	s.stop((*fastConn).interruptIfIdle)
	err := s.Server.Shutdown(ctx)
	finished := make(chan struct{})
	go func() {
		s.running.Wait()
		close(finished)
	}()
	select {
	case <-finished:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close is like [http.Server.Close]. It also closes the connections on the fast path.
func (s *Server) Close() error {
	s.closed.Store(true)
	s.stop((*fastConn).abort)
	return s.Server.Close()
}

// stop makes the fast path refuse new connections. It passes each open connection to endConn.
func (s *Server) stop(endConn func(*fastConn)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopping.Store(true)
	for c := range s.conns {
		endConn(c)
	}
}
