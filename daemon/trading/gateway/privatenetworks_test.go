package gateway_test

import (
	"crypto/x509"
	"errors"
	"net/http"
	"net/netip"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/gateway"
	"warder/internal/publicip"
	"warder/internal/testkit/memnet"
)

func TestTokensAndFIXNeedTheListOfPrivateNetworks(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		server := memnet.NewTLSServer(t, http.NotFoundHandler())
		roots := x509.NewCertPool()
		roots.AddCert(server.Certificate())
		for network, want := range map[string]error{"10.0.0.0/8": publicip.ErrNotPublic, "127.0.0.0/8": nil} {
			c := gateway.NewConnections(memnet.Of(t), "", roots, new(catalog.Registry), netip.MustParsePrefix(network))
			defer c.Close()
			if _, _, err := c.SendForTokens(t.Context(), wire.Request{Method: http.MethodPost, URL: server.URL + "/token", Header: http.Header{}}); !errors.Is(err, want) {
				t.Errorf("a request for tokens with %s: got %v, want %v", network, err, want)
			}
			conn, err := c.DialStream(t.Context(), server.Listener.Addr().String())
			if !errors.Is(err, want) {
				t.Errorf("a FIX connection with %s: got %v, want %v", network, err, want)
			}
			if err == nil {
				_ = conn.Close()
			}
		}
	})
}
