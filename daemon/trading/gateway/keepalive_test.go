package gateway

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/memnet"
)

// answerUntilIdle answers requests like a broker that closes a connection after a minute without any.
func answerUntilIdle(conn net.Conn) {
	defer conn.Close()
	for reader := bufio.NewReader(conn); ; {
		conn.SetDeadline(time.Now().Add(time.Minute))
		request, err := http.ReadRequest(reader)
		if err != nil || request.Method == http.MethodHead && request.Header.Get("Accept-Encoding") != "" { // breaks some versions of nginx
			return
		}
		io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
	}
}

func TestRareOrdersNeedNoNewConnection(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		var connections atomic.Int32
		brokers := connectionsServedBy(t, func(conn net.Conn) {
			connections.Add(1)
			answerUntilIdle(conn)
		})
		go brokers.KeepAlive(t.Context())
		for _, c := range []struct {
			pause time.Duration
			want  int32
		}{{time.Second, 1}, {time.Hour, 1}, {3 * time.Hour, 2}} {
			time.Sleep(c.pause)
			order, _ := http.NewRequest(http.MethodPost, "https://api.binance.com/api/v3/order", nil)
			if _, _, err := brokers.readResponse(order, &meteredResponseReader{}); err != nil || connections.Load() != c.want {
				t.Errorf("an order after %s: error %v and %d connections so far, want %d", c.pause, err, connections.Load(), c.want)
			}
		}
	})
}
