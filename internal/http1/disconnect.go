package http1

import (
	"context"
	"net"
	"time"
)

// disconnectCheckInterval is how often the server checks whether the clients of running handlers are still connected.
const disconnectCheckInterval = 100 * time.Millisecond

// Context keys.
type (
	socketKey          struct{} // the net.Conn of the client
	disconnectCheckKey struct{} // a func() that cancels the request's context if the client has disconnected
)

// ContextErr returns ctx.Err(). If ctx belongs to an eligible request of a [Server], it first checks that the client is still connected.
// Call it before an action that must not happen after the client has given up.
func ContextErr(ctx context.Context) error {
	if check, ok := ctx.Value(disconnectCheckKey{}).(func()); ok {
		check()
	}
	return ctx.Err()
}

// withDisconnectCheck returns a context that [ContextErr] cancels if the client has closed its socket.
func withDisconnectCheck(parent context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(parent)
	socket, _ := ctx.Value(socketKey{}).(net.Conn)
	return context.WithValue(ctx, disconnectCheckKey{}, func() {
		if isClosedByPeer(socket) {
			cancel()
		}
	}), cancel
}

// scheduleDisconnectCheck starts the timer for the next check, unless it runs already. All requests share this timer,
// because a short timer or a goroutine for each request would wake another thread.
func (s *Server) scheduleDisconnectCheck() {
	if s.checkScheduled.Swap(true) {
		return
	}
	time.AfterFunc(disconnectCheckInterval, func() {
		s.checkScheduled.Store(false)
		s.mu.Lock()
		defer s.mu.Unlock()
		for c := range s.conns {
			if !c.idle.Load() && ContextErr(c.ctx) == nil {
				s.scheduleDisconnectCheck()
			}
		}
	})
}
