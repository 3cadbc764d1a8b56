package botproxy

import (
	"net"
	"os"
	"sync"
)

// maxConnections limits the bots' open connections.
const maxConnections = 512

// limitedListener accepts connections of the agent's own user and of root, or of every user of the machine. It accepts the next
// connection only while fewer than maxConnections are open.
type limitedListener struct {
	net.Listener
	anyUser bool
	log     func(format string, args ...any)
	slots   chan struct{} // has an element for each open connection
	// otherUserHint says in the log how another user's program can connect.
	otherUserHint string
}

func newLimitedListener(listener net.Listener, anyUser bool, log func(string, ...any)) *limitedListener {
	return &limitedListener{
		Listener: listener, anyUser: anyUser, log: log, slots: make(chan struct{}, maxConnections),
		otherUserHint: "to accept all users of this machine, start the agent with --any-user",
	}
}

func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		l.slots <- struct{}{}
		inner, err := l.Listener.Accept()
		if err != nil {
			<-l.slots
			return nil, err
		}
		conn := &limitedConn{Conn: inner, release: sync.OnceFunc(func() { <-l.slots })}
		if l.anyUser {
			return conn, nil
		}
		uid, err := peerUID(inner)
		if err == nil && (uid == 0 || int(uid) == os.Geteuid()) {
			return conn, nil
		}
		if err != nil {
			l.log("a connection was refused, because its user is unknown: %s", err)
		} else {
			l.log("a connection of user %d was refused; %s", uid, l.otherUserHint)
		}
		_ = conn.Close() // nothing was sent on it
	}
}

type limitedConn struct {
	net.Conn
	release func()
}

// NetConn returns the wrapped connection, so that the server can check its socket for a disconnect.
func (c *limitedConn) NetConn() net.Conn { return c.Conn }

func (c *limitedConn) Close() error {
	defer c.release()
	return c.Conn.Close()
}
