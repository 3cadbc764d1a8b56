package gateway

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/internal/http1"
	"warder/internal/testkit/memnet"
)

// recordedConn keeps all written bytes instead of sending them.
type recordedConn struct {
	net.Conn
	sent *bytes.Buffer
}

func (c recordedConn) Write(p []byte) (int, error) { return c.sent.Write(p) }

// FuzzSentRequest checks that the broker receives exactly the request that Warder has parsed and signed.
func FuzzSentRequest(f *testing.F) {
	profiles, err := catalog.Builtin()
	if err != nil {
		f.Fatal(err)
	}
	profile, err := profiles.Get("binance")
	if err != nil {
		f.Fatal(err)
	}
	f.Add("GET", "/api/v3/account?a=%2F+b&&c=%C3%A9", "X-A", "1", "")
	f.Add("POST", "/sapi/v1/asset/get-funding-asset", "X-a_b", " 1 ", "a=1&b=%20")
	f.Add("DELETE", "/api/v3/order?symbol=测试币USDT", "X-A", "1", "")
	f.Add("DELETE", "/api/v3/order?symbol=A'(b)*!", "User-Agent", "", "")
	f.Fuzz(func(t *testing.T, method, target, name, value, body string) {
		header := http.Header{name: {value}}
		if body != "" {
			header["Content-Type"] = []string{"application/x-www-form-urlencoded"}
		}
		isSendable := isSendableURL(target)
		target = access.EscapeNonASCII(target)
		call, err := profile.Parse(wire.Request{Method: method, URL: "https://api.binance.com" + target, Header: header, Body: []byte(body)})
		if err != nil || call.Method() == "WS" || !isSendable {
			return // the gateway refuses such a request
		}
		signed := wire.Request{Method: method, URL: "https://api.binance.com" + target, Header: header, Body: []byte(body)}
		request, err := newRequest(t.Context(), &signed)
		if err != nil {
			return // nothing is sent
		}
		var sent bytes.Buffer
		node, exchange := net.Pipe()
		exchange.Close() // the request gets no response
		transport := http1.Transport{Dial: func(context.Context, string) (net.Conn, error) { return recordedConn{node, &sent}, nil }}
		if _, err := transport.RoundTrip(request); sent.Len() == 0 {
			t.Fatalf("nothing was sent: %v", err)
		}
		line, _, _ := strings.Cut(sent.String(), "\r\n")
		if line != method+" "+target+" HTTP/1.1" || strings.ContainsFunc(line, func(c rune) bool { return c > '~' }) {
			t.Fatalf("the request line is %q, want %q", line, target)
		}
		got, err := http.ReadRequest(bufio.NewReader(&sent))
		if err != nil {
			t.Fatalf("%v: %q", err, line)
		}
		received, err := io.ReadAll(got.Body)
		if err != nil || string(received) != body || got.Host != "api.binance.com" || sent.Len() > 0 {
			t.Errorf("%s: host %s, body %q, and %d bytes more", line, got.Host, received, sent.Len())
		}
	})
}

func TestCallerDisconnectsWhileTheNodeConnects(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for class, wantSent := range map[broker.Class]bool{broker.ClassTrade: false, broker.ClassCancel: true} {
			ctx, disconnect := context.WithCancel(t.Context())
			brokers := NewConnections(memnet.Of(t), "", nil, nil)
			var sent bytes.Buffer
			brokers.transport.Dial = func(context.Context, string) (net.Conn, error) {
				disconnect()
				node, exchange := net.Pipe()
				return recordedConn{node, &sent}, exchange.Close()
			}
			signed := &broker.Signed{Class: class, Method: "POST", URL: "https://exchange.test/"}
			_, err := brokers.Send(ctx, signed, netip.Prefix{})
			if (sent.Len() > 0) != wantSent || errors.Is(err, ErrNotSent) == wantSent {
				t.Errorf("%s: %d bytes were sent, and the error is %v", class, sent.Len(), err)
			}
			brokers.Close()
		}
	})
}
