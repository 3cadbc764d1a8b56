package agent_test

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"reflect"
	"testing"

	"warder/api/client"
	"warder/cli/agent"
	"warder/internal/http1"
	"warder/internal/testkit/memnet"
)

// startVirtualFIX starts an agent without sockets, and returns its listener for FIX and its log. The node must listen in memory too.
func startVirtualFIX(t *testing.T, ca *authority, dir string, n *node) (*memnet.Listener, *logLines) {
	t.Helper()
	a := startOn(t, memnet.Listen(), ca, func(c *agent.Config) {
		c.Dir, c.AnyUser = dir, true // only a socket has a user
		dialInMemory(c.Client, n.listener.(*memnet.Listener))
	}, n)
	listener := memnet.Listen()
	a.serveFIX(t, listener, false)
	return listener, a.log
}

// dialInMemory replaces a client's dialers, which know only TCP.
func dialInMemory(c *client.Client, node *memnet.Listener) {
	transports := reflect.ValueOf(c).Elem().FieldByName("transport").Elem()
	rpcs := (*http.Transport)(transports.FieldByName("network").UnsafePointer())
	rpcs.DialContext = node.Dial
	settings := rpcs.TLSClientConfig.Clone()
	settings.NextProtos = []string{"http/1.1"}
	(*http1.Transport)(transports.FieldByName("brokers").UnsafePointer()).Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := node.Dial(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		return tls.Client(conn, settings), nil
	}
}

// dialVirtual returns a connection that the test closes at its end.
func dialVirtual(t *testing.T, listener *memnet.Listener) *memnet.Conn {
	t.Helper()
	conn, err := listener.Dial(t.Context(), "", "")
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn.(*memnet.Conn)
}
