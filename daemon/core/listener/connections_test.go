package listener

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"warder/daemon/core/ratelimit"
)

// pipeListener accepts connections that the client has already closed.
type pipeListener struct{ net.Listener }

func (pipeListener) Accept() (net.Conn, error) {
	server, client := net.Pipe()
	return server, client.Close()
}

// TestAConnectionIsCountedOnce closes a connection twice. That must not free the slot of another connection.
func TestAConnectionIsCountedOnce(t *testing.T) {
	open := ratelimit.NewPool("connections", 2, 2)
	listener := &limitedListener{pipeListener{}, open, slog.New(slog.DiscardHandler)}
	first, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	second, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	_, _ = first.Close(), first.Close() // only the count matters
	if open.Acquire(remoteNetwork(second.RemoteAddr().String()), 2) == nil {
		t.Error("the second connection is open, but is no longer counted")
	}
	_ = second.Close() // pipeListener's connections need no error handling
}

// TestAConnectionEndsBeforeItsCertificate checks the age at which a client must connect again.
func TestAConnectionEndsBeforeItsCertificate(t *testing.T) {
	now := time.Now()
	certificate := &x509.Certificate{NotBefore: now.Add(-time.Hour), NotAfter: now.Add(11 * time.Hour)}
	for name, test := range map[string]struct {
		now  time.Time
		want bool
	}{
		"new connection": {now, false}, "a twelfth of 12 hours": {now.Add(time.Hour), false}, "older": {now.Add(time.Hour + 1), true},
		"expired certificate": {certificate.NotAfter.Add(1), true},
	} {
		request := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
		request.TLS = &tls.ConnectionState{PeerCertificates: []*x509.Certificate{certificate}}
		request = request.WithContext(context.WithValue(t.Context(), connStartContextKey{}, now))
		if got := shouldReconnect(request, test.now); got != test.want {
			t.Errorf("%s: outdated %v; want %v", name, got, test.want)
		}
	}
}
