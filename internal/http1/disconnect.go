package http1

import (
	"context"
	"net"
	"time"

	"warder/internal/wait"
)

// disconnectCheckInterval is how often a waiting request checks that its client is still connected.
const disconnectCheckInterval = 100 * time.Millisecond

// Context keys.
type (
	socketKey          struct{} // the net.Conn of the client
	disconnectCheckKey struct{} // a func() that cancels the request's context if the client has disconnected
)

// ConnContext stores a client's socket for [WithDisconnectCheck]. Call it from the ConnContext of an http.Server.
// If a listener wraps its sockets, the wrappers need a method NetConn, as [crypto/tls.Conn] has.
func ConnContext(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, socketKey{}, socketOf(conn))
}

// WithDisconnectCheck returns a copy of a request's context that ends when the client closes its socket. net/http notices that too late for
// an order, and never if the client has sent more bytes, such as an empty line after the body.
func WithDisconnectCheck(request context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(request)
	socket, _ := ctx.Value(socketKey{}).(net.Conn)
	check := func() {
		if isClosedByPeer(socket) {
			cancel()
		}
	}
	timer := time.AfterFunc(disconnectCheckInterval, func() {
		for err := ctx.Err(); err == nil; err = wait.Sleep(ctx, disconnectCheckInterval) {
			check()
		}
	})
	return context.WithValue(ctx, disconnectCheckKey{}, check), func() {
		timer.Stop()
		cancel()
	}
}

// ContextErr returns ctx.Err(). If ctx comes from [WithDisconnectCheck], it first checks that the client is still connected.
// Call it before an action that must not happen after the client has given up.
func ContextErr(ctx context.Context) error {
	if check, ok := ctx.Value(disconnectCheckKey{}).(func()); ok {
		check()
	}
	return ctx.Err()
}
