package http1

import (
	"context"
	"time"
)

// disconnectCheckInterval is how often the server checks whether the clients of running handlers are still connected.
const disconnectCheckInterval = 100 * time.Millisecond

type fastConnKey struct{}

// ContextErr returns ctx.Err(). If ctx belongs to a request on a [Server]'s fast path, it first checks that the client is still connected.
// Call it before an action that must not happen after the client has given up.
func ContextErr(ctx context.Context) error {
	if c, ok := ctx.Value(fastConnKey{}).(*fastConn); ok {
		c.cancelIfDisconnected()
	}
	return ctx.Err()
}

// cancelIfDisconnected ends the context of the current request if the client has closed the connection.
func (c *fastConn) cancelIfDisconnected() {
	if isClosedByPeer(socketOf(c.conn)) {
		c.cancel()
	}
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
			if !c.idle.Load() {
				c.cancelIfDisconnected()
				s.scheduleDisconnectCheck()
			}
		}
	})
}
