package trading_test

import (
	"crypto/tls"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/testnode"
)

// sendAndDisconnect ends the connection before the node has read the request. It returns the node's response.
func sendAndDisconnect(t *testing.T, b *testnode.Bot, n *testnode.Node, r client.BrokerRequest) string {
	t.Helper()
	memnet.SetLatency(t, time.Millisecond)
	conn, err := memnet.DialTLS(t, n.Config.API.Advertise, &tls.Config{Certificates: []tls.Certificate{*b.Certificate}, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: node\r\n%s: %s\r\n%s: %s\r\n%s: %s\r\nX-Mbx-Apikey: %s\r\n\r\n",
		gateway.Path, gateway.MethodHeader, r.Method, gateway.URLHeader, r.URL, gateway.LeaseHeader, r.Lease, b.Key)
	if err := conn.NetConn().(interface{ CloseWrite() error }).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	response, _ := io.ReadAll(conn)
	return string(response)
}

// A node that has stalled finds orders whose agents have disconnected long ago.
func TestAbandonedOrderIsNotSent(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		response := sendAndDisconnect(t, b, n, b.Sign("POST", "/api/v3/order", testnode.LimitOrder))
		if sent := len(exchange.Requests()); sent != 0 || !strings.Contains(response, "canceled") {
			t.Errorf("the exchange got %d requests, and the node answered %q", sent, response)
		}
	})
}
