package botproxy

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// exchange sends bytes to an agent's HTTP server, and returns what the server sends until it closes the connection.
func exchange(t *testing.T, sent string) string {
	a := &Agent{config: Config{Log: t.Logf}, hosts: []string{"api.broker.test"}}
	server, listener := a.newHTTPServer(), newHandoffListener(&net.TCPAddr{})
	defer server.Close()
	go server.Serve(listener)
	own, other := net.Pipe()
	defer own.Close()
	listener.add(other)
	go io.WriteString(own, sent) // a pipe has no buffer
	own.SetReadDeadline(time.Now().Add(time.Hour))
	received, _ := io.ReadAll(own)
	return string(received)
}

func TestSilentClientIsDisconnected(t *testing.T) {
	const refused, halfABody = "GET /x/other.test/ HTTP/1.1\r\nHost: localhost\r\n\r\n", " HTTP/1.1\r\nHost: localhost\r\nContent-Length: 4\r\n\r\nbo"
	for sent, want := range map[string]time.Duration{
		"": idleTimeout, "\r\n": idleTimeout, "GET / HT": headerTimeout,
		"POST /x/api.broker.test/" + halfABody: bodyTimeout, "POST /x/other.test/" + halfABody: bodyTimeout,
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			if exchange(t, refused+sent); time.Since(start).Truncate(time.Second) != want {
				t.Errorf("after %q, the connection stayed open for %s, want %s", sent, time.Since(start), want)
			}
		})
	}
}

func TestLongHeadersAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if got := exchange(t, "GET / HTTP/1.1\r\nHost: localhost\r\nA: "+strings.Repeat("a", 2*maxHeader)+"\r\n\r\n"); !strings.HasPrefix(got, "HTTP/1.1 431 ") {
			t.Errorf("the agent answered %.80q", got)
		}
		time.Sleep(time.Second) // net/http waits before it closes such a connection
	})
}

func TestAnnouncedLongBodyIsRefusedUnread(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		got := exchange(t, "POST /x/api.broker.test/ HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1000000000\r\n\r\nabc")
		if !strings.HasPrefix(got, "HTTP/1.1 413 ") || !strings.Contains(got, "longer than 8 MiB") {
			t.Errorf("the agent answered %q", got)
		}
		time.Sleep(time.Second) // net/http waits before it closes such a connection
	})
}
