package listener_test

import (
	"net"
	"net/http"
	"testing"

	"warder/daemon/core/listener"
	"warder/internal/testkit/memnet"
)

// memoryServer is a server without sockets, for tests in virtual time.
type memoryServer struct {
	*running
	network *memnet.Listener
}

func serveInMemory(t *testing.T, cfg listener.Config) memoryServer {
	t.Helper()
	network := memnet.Listen()
	return memoryServer{serveOn(t, cfg, network), network}
}

func (s memoryServer) dial(t *testing.T) net.Conn {
	t.Helper()
	conn, err := s.network.Dial(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	return conn
}

func (s memoryServer) client(t *testing.T, http2 bool) *http.Client {
	c := client(t, clientConfig(), http2)
	c.Transport.(*http.Transport).DialContext = s.network.Dial
	return c
}
