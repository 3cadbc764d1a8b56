package gateway

import (
	"errors"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
)

// Bots that request long responses at the same time must not use up the node's memory, nor prevent short responses such as those to orders.
func TestLongResponsesShareTheirMemory(t *testing.T) {
	pool := ratelimit.NewPool("test", 2*freeResponse, 2*freeResponse)
	read := func(length int) (*meteredResponseReader, error) {
		m := &meteredResponseReader{Reader: strings.NewReader(strings.Repeat("x", length)), pool: pool, network: netip.MustParsePrefix("192.0.2.1/32")}
		_, err := io.ReadAll(m)
		return m, err
	}
	long, err := read(2 * freeResponse)
	if err != nil {
		t.Fatal(err)
	}
	second, err := read(3 * freeResponse)
	if !errors.Is(err, ratelimit.ErrOverloaded) {
		t.Errorf("the second long response: %v", err)
	}
	if _, err := read(freeResponse); err != nil {
		t.Errorf("a short response: %v", err)
	}
	long.release()
	second.release()
	if _, err := read(2 * freeResponse); err != nil {
		t.Errorf("after the others: %v", err)
	}
}

// A server that ignores the body of a GET request takes it for the beginning of the next request, and would execute that with the credential of
// another bot. So no other request may follow on the connection.
func TestNothingFollowsTheBodyOfAGetRequest(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		requests := make(chan string, 2)
		server := memnet.NewTLSServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { requests <- r.RemoteAddr }))
		connections := connectionsTo(t, server)
		for _, body := range []string{"a=DELETE /v2/positions?a=", ""} {
			request, err := newRequest(t.Context(), &wire.Request{Method: http.MethodGet, URL: server.URL, Body: []byte(body)})
			if err != nil {
				t.Fatal(err)
			}
			response, err := connections.roundTrip(request)
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
		}
		if first, second := <-requests, <-requests; first == second {
			t.Error("both requests used the same connection")
		}
	})
}
