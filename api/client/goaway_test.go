package client_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
)

// TestWriteThatAStoppingNodeRefusesGoesElsewhere covers a request that arrives just after a node began to stop. The node's GOAWAY
// frame says that it has not processed the request (RFC 9113, section 6.8), so the outcome is known.
func TestWriteThatAStoppingNodeRefusesGoesElsewhere(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const (
			prefaceSize, dataFrame = 24, 0
			settings               = "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
			goAway                 = "\x00\x00\x08\x07\x00\x00\x00\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x00" // no stream was processed
		)
		ca := newAuthority(t)
		stopping := memnet.NewUnstartedServer(t, nil)
		stopping.TLS = &tls.Config{
			Certificates: []tls.Certificate{ca.issue(t, "spiffe://"+trustDomain+"/node/n1", time.Now().Add(time.Hour))}, NextProtos: []string{"h2"},
		}
		stopping.Config.TLSNextProto = map[string]func(*http.Server, *tls.Conn, http.Handler){"h2": func(_ *http.Server, conn *tls.Conn, _ http.Handler) {
			stopping.Listener.Close()
			io.CopyN(io.Discard, conn, prefaceSize)
			for head := make([]byte, 9); ; {
				if _, err := io.ReadFull(conn, head); err != nil || head[3] == dataFrame {
					break
				}
				io.CopyN(io.Discard, conn, int64(head[1])<<8|int64(head[2]))
			}
			io.WriteString(conn, settings+goAway)
			io.Copy(io.Discard, conn)
		}}
		stopping.StartTLS()
		t.Cleanup(stopping.CloseClientConnections)

		other := newNode(t, ca)
		c := dial(t, ca, nil, &node{server: stopping}, other)
		if _, err := c.Policies.PutPolicy(t.Context(), &warderv1.PutPolicyRequest{Name: "some"}); err != nil || other.calls.Load() != 1 {
			t.Errorf("got %v and %d calls of the other node; want success and 1", err, other.calls.Load())
		}
	})
}
