package gateway

import (
	"net"
	"net/http"
	"strings"
	"testing"

	"warder/internal/testkit/memnet"
)

// A broker's DNS can return any address, also one of the node's own machine.
func TestPrivateAddressesAreRefused(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		local := memnet.NewTLSServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the node has connected to %s", r.Host) }))
		_, port, _ := net.SplitHostPort(local.Listener.Addr().String())
		client := &http.Client{Transport: newTransport(memnet.Of(t), "", nil)}
		for _, host := range []string{"localhost", "127.0.0.1", "::ffff:127.0.0.1"} {
			if _, err := client.Get("https://" + net.JoinHostPort(host, port)); err == nil || !strings.Contains(err.Error(), "not a public address") {
				t.Errorf("%s: got %v", host, err)
			}
		}
	})
}
