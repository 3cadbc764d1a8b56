package trading_test

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"warder/api/client"
	"warder/api/gateway"
	"warder/internal/testkit/testnode"
)

// sendAndDisconnect sends a request and the end of the connection in one packet. It returns the node's response.
func sendAndDisconnect(t *testing.T, b *testnode.Bot, n *testnode.Node, r client.BrokerRequest) string {
	t.Helper()
	conn, err := tls.Dial("tcp", n.Config.API.Advertise, &tls.Config{Certificates: []tls.Certificate{*b.Certificate}, InsecureSkipVerify: true})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	socket := conn.NetConn().(*net.TCPConn)
	raw, err := socket.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_CORK, 1) })
	fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: node\r\n%s: %s\r\n%s: %s\r\n%s: %s\r\nX-Mbx-Apikey: %s\r\n\r\n",
		gateway.Path, gateway.MethodHeader, r.Method, gateway.URLHeader, r.URL, gateway.LeaseHeader, r.Lease, b.Key)
	if err := errors.Join(err, socket.CloseWrite()); err != nil {
		t.Fatal(err)
	}
	response, _ := io.ReadAll(conn)
	return string(response)
}

// A node that has stalled finds orders whose agents have disconnected long ago.
func TestAbandonedOrderIsNotSent(t *testing.T) {
	t.Parallel()
	n, exchange := testnode.StartTrading(t)
	n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	b := n.Bot(t, "bot")
	response := sendAndDisconnect(t, b, n, b.Sign("POST", "/api/v3/order", testnode.LimitOrder))
	if sent := len(exchange.Requests()); sent != 0 || !strings.Contains(response, "canceled") {
		t.Errorf("the exchange got %d requests, and the node answered %q", sent, response)
	}
}
