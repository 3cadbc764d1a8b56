package daemon_test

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
)

// sendAndDisconnect sends a request and the end of the connection in one packet. It returns the node's response.
func (b *bot) sendAndDisconnect(t *testing.T, n *testNode, r client.BrokerRequest) string {
	t.Helper()
	conn, err := tls.Dial("tcp", n.cfg.API.Advertise, &tls.Config{Certificates: []tls.Certificate{*b.certificate}, InsecureSkipVerify: true})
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
		gateway.Path, gateway.MethodHeader, r.Method, gateway.URLHeader, r.URL, gateway.LeaseHeader, r.Lease, b.key)
	if err := errors.Join(err, socket.CloseWrite()); err != nil {
		t.Fatal(err)
	}
	response, _ := io.ReadAll(conn)
	return string(response)
}

// A node that has stalled finds orders whose agents have disconnected long ago.
func TestAbandonedOrderIsNotSent(t *testing.T) {
	t.Parallel()
	n, exchange := startTradingNode(t)
	n.permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
	b := n.bot(t, "bot")
	response := b.sendAndDisconnect(t, n, b.sign("POST", "/api/v3/order", limitOrder))
	if sent := len(exchange.Requests()); sent != 0 || !strings.Contains(response, "canceled") {
		t.Errorf("the exchange got %d requests, and the node answered %q", sent, response)
	}
}
