package http1

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

// StopWarning is a name that a client offers in ALPN beside "http/1.1". It asks a stopping node for an interim response while the connection
// is idle. A [Transport] skips that response if it has sent a request (RFC 9110, section 15.2), and otherwise does not use the connection again.
const StopWarning = "warder-stop-warning"

// Transport is an [http.RoundTripper] that sends each request at most once. It is safe for concurrent use.
type Transport struct {
	// Dial connects to a host:port, and completes the TLS handshake. It must limit its own duration, because ctx is never cancelled.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// IdleTimeout is how long an unused connection stays open.
	IdleTimeout time.Duration
	// SpareTimeout, if set, replaces IdleTimeout for a connection that has never carried a request. A server closes such a connection much
	// earlier, and a request that is sent at that moment has an unknown outcome.
	SpareTimeout time.Duration

	mu    sync.Mutex
	pools map[string]*pool // by the URL's host; guarded by mu
}

// NotSentError means that the server has received no byte of a request. After any other error, it may have executed the request.
type NotSentError struct{ Cause error }

func (e *NotSentError) Error() string { return e.Cause.Error() }
func (e *NotSentError) Unwrap() error { return e.Cause }

// notSent returns a [NotSentError]. It closes the request's body, as [http.RoundTripper] requires.
func notSent(request *http.Request, cause error) error {
	if request.Body != nil {
		_ = request.Body.Close() // nothing was read from it
	}
	return &NotSentError{cause}
}

// RoundTrip implements [http.RoundTripper]. It calls the GotConn hook of the request's [httptrace.ClientTrace].
// If the hook cancels the request's context, nothing is sent.
// The response's body is not safe for concurrent use. Cancel the request's context to interrupt a read.
func (t *Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	ctx, idle := request.Context(), t.poolFor(request.URL.Host)
	conn, err := t.connectionFor(request, idle)
	if err != nil {
		return nil, notSent(request, err)
	}
	if trace := httptrace.ContextClientTrace(ctx); trace != nil && trace.GotConn != nil {
		trace.GotConn(httptrace.GotConnInfo{Conn: conn.stream, Reused: conn.wasUsed})
	}
	if err := ContextErr(ctx); err != nil {
		idle.put(conn)
		return nil, notSent(request, err)
	}
	conn.wasUsed = true
	stopWatching := context.AfterFunc(ctx, conn.close)
	response, err := conn.roundTrip(request)
	if err != nil {
		stopWatching()
		conn.close()
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		return nil, err
	}
	staysOpen := !request.Close && !response.Close && !conn.unfinished
	body := &responseBody{Reader: response.Body, contextErr: ctx.Err, release: func(complete bool) {
		if stopWatching() && complete && staysOpen {
			idle.put(conn)
		} else {
			conn.close()
		}
	}}
	if response.Body == http.NoBody {
		body.release(true)
	} else {
		response.Body = body
	}
	return response, nil
}

func (t *Transport) poolFor(host string) *pool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.pools == nil {
		t.pools = map[string]*pool{}
	}
	if t.pools[host] == nil {
		t.pools[host] = &pool{idleTimeout: t.IdleTimeout, spareTimeout: t.SpareTimeout, freed: make(chan *connection)}
	}
	return t.pools[host]
}

// connectionFor returns a connection to the request's host, or the reason why the request cannot be sent.
func (t *Transport) connectionFor(request *http.Request, idle *pool) (*connection, error) {
	if err := request.Context().Err(); err != nil {
		return nil, err
	}
	for conn := idle.take(); conn != nil; conn = idle.take() {
		if conn.isReusable() {
			return conn, nil
		}
		conn.close()
	}
	return t.waitForConnection(request.Context(), net.JoinHostPort(request.URL.Hostname(), cmp.Or(request.URL.Port(), "443")), idle)
}

// waitForConnection returns a new connection, or one that another request frees first. Dialing continues even if the caller
// gives up. The new connection then goes into the pool, so a later request need not wait for a slow handshake.
func (t *Transport) waitForConnection(ctx context.Context, address string, idle *pool) (*connection, error) {
	dialed, failed, returned := make(chan *connection), make(chan error, 1), make(chan struct{})
	defer close(returned)
	go func() {
		stream, err := t.Dial(context.WithoutCancel(ctx), address)
		if err != nil {
			failed <- err
			return
		}
		conn := newConnection(stream)
		select {
		case dialed <- conn:
		case <-returned:
			idle.put(conn)
		}
	}()
	for {
		select {
		case conn := <-dialed:
			return conn, nil
		case conn := <-idle.freed:
			if conn.isReusable() {
				return conn, nil
			}
			conn.close()
		case err := <-failed:
			return nil, err
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// CloseIdleConnections closes all unused connections now, and the others when their requests end. Later requests open new connections.
func (t *Transport) CloseIdleConnections() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, idle := range t.pools {
		idle.close()
	}
	clear(t.pools)
}
