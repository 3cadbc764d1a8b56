package bots_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"warder/internal/testkit/memnet"
)

// TestWebSocketsWhenOnlyNodesReachTheExchange puts the agent behind a firewall.
//
//suite:slow
func TestWebSocketsWhenOnlyNodesReachTheExchange(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		w := newStreamTwins(t)
		w.toExchange = memnet.NewLink(t) // only the agent uses it
		w.toExchange.Cut()
		w.startAgent()
		// open returns a connection, and its first message or error.
		open := func(address string) (*websocket.Conn, chan string) {
			conn, _, err := websocket.Dial(t.Context(), "ws://"+agentAddress+"/x/"+address, &websocket.DialOptions{HTTPClient: memnet.Client(t)})
			must(t, err)
			first := make(chan string, 1)
			go func() {
				defer conn.CloseNow()
				_, message, err := conn.Read(t.Context())
				first <- fmt.Sprint(string(message), err)
			}()
			return conn, first
		}

		conn, answer := open(bybitPrivate)
		time.Sleep(time.Minute)
		waiting, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		if err := conn.Ping(waiting); err != nil {
			t.Errorf("a ping before the login: %v", err)
		}
		expires, mac := time.Now().Add(time.Second).UnixMilli(), hmac.New(sha256.New, []byte(w.lease.Secret))
		fmt.Fprint(mac, "GET/realtime", expires)
		conn.Write(t.Context(), websocket.MessageText, fmt.Appendf(nil, `{"op":"auth","args":[%q,%d,"%x"]}`, w.lease.ID, expires, mac.Sum(nil)))
		if got := <-answer; !strings.Contains(got, `"success":true`) {
			t.Errorf("a late login: %s", got)
		}

		for path, message := range map[string]string{
			"/ws/btcusdt@trade": "", "/ws/btcusdt%40trade": "", "/ws/!bookTicker": "", "/stream?streams=btcusdt@trade": "",
			"/ws": `{"method":"SUBSCRIBE","params":["btcusdt@trade"],"id":1}`,
		} {
			conn, end := open("stream.binance.com" + path)
			if message != "" {
				conn.Write(t.Context(), websocket.MessageText, []byte(message))
			}
			select {
			case got := <-end:
				if !strings.Contains(got, websocket.StatusTryAgainLater.String()) {
					t.Errorf("%s: %s", path, got)
				}
			case <-time.After(3 * time.Second):
				t.Errorf("%s: the stream stays open", path)
			}
		}
	})
}
