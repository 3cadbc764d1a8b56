package stubexchange

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"slices"
	"sync"
	"time"

	"github.com/coder/websocket"
	"github.com/tinylib/msgp/msgp"

	"warder/internal/testkit/stubexchange/engine"
)

// alpacaSockets imitates the streams of trade updates and of market data.
func alpacaSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"api.alpaca.markets": "live", "paper-api.alpaca.markets": "paper", "stream.data.alpaca.markets": "live"},
		open: func(c *socket) func([]byte) {
			a := &alpacaSocket{socket: c, account: c.Account("alpaca")}
			if c.Path == "/stream" {
				return a.handleTrading
			}
			c.key = c.customer.Load().key // the keys of both environments are valid here
			a.sendData(object{"T": "success", "msg": "connected"})
			if id := c.Request.Header.Get("Apca-Api-Key-Id"); id != "" {
				a.logInForData(id, c.Request.Header.Get("Apca-Api-Secret-Key"))
			}
			return a.handleData
		},
	}
}

type alpacaSocket struct {
	*socket
	account    *engine.Account
	isLoggedIn bool
}

func (a *alpacaSocket) handleTrading(message []byte) {
	send := func(stream string, data object) { // Alpaca sends JSON in binary frames
		_ = a.conn.Write(context.Background(), websocket.MessageBinary, mustMarshalJSON(object{"stream": stream, "data": data}))
	}
	f := messageFields(message)
	switch data := f.object("data"); f.text("action") {
	case "auth":
		a.isLoggedIn = f.text("key") == a.key.ID && f.text("secret") == a.key.Secret
	case "authenticate":
		a.isLoggedIn = data.text("key_id") == a.key.ID && data.text("secret_key") == a.key.Secret
	case "listen":
		if a.isLoggedIn && slices.Contains(data.texts("streams"), "trade_updates") {
			a.watchOrders(a.account, func(o engine.Order) { send("trade_updates", alpacaTradeUpdate(o)) })
			send("listening", object{"streams": list{"trade_updates"}})
			return
		}
	}
	send("authorization", object{"action": "authenticate", "status": map[bool]string{true: "authorized", false: "unauthorized"}[a.isLoggedIn]})
}

func alpacaTradeUpdate(o engine.Order) object {
	order := alpacaOrder(o)
	event := order["status"]
	if fill, isFill := map[any]string{"filled": "fill", "partially_filled": "partial_fill"}[event]; isFill {
		event = fill
	}
	return object{"event": event, "at": o.Updated.UTC(), "order": order}
}

func (a *alpacaSocket) usesMessagePack() bool {
	return a.Request.Header.Get("Content-Type") == "application/msgpack"
}

func (a *alpacaSocket) handleData(message []byte) {
	if a.usesMessagePack() {
		var text bytes.Buffer
		_, _ = msgp.UnmarshalAsJSON(&text, message) // an invalid message has no action
		message = text.Bytes()
	}
	switch f := messageFields(message); {
	case f.text("action") == "auth":
		a.logInForData(f.text("key"), f.text("secret"))
	case f.text("action") != "subscribe":
		a.sendData(object{"T": "error", "code": 400, "msg": "invalid syntax"})
	case !a.isLoggedIn:
		a.sendData(object{"T": "error", "code": 401, "msg": "not authenticated"})
	default:
		a.sendData(object{"T": "subscription", "trades": f["trades"], "quotes": f["quotes"]})
		prices := a.account.Tickers("crypto")
		maps.Copy(prices, a.account.Tickers("shares"))
		for _, symbol := range f.texts("trades") {
			a.sendData(object{"T": "t", "S": symbol, "p": prices[symbol], "t": time.Now().UTC()})
		}
		for _, symbol := range f.texts("quotes") {
			a.sendData(object{"T": "q", "S": symbol, "bp": prices[symbol], "ap": prices[symbol], "t": time.Now().UTC()})
		}
	}
}

func (a *alpacaSocket) logInForData(id, secret string) {
	if a.isLoggedIn = id == a.key.ID && secret == a.key.Secret; a.isLoggedIn {
		a.sendData(object{"T": "success", "msg": "authenticated"})
	} else {
		a.sendData(object{"T": "error", "code": 402, "msg": "auth failed"})
	}
}

// sendData sends a list with one message. In MessagePack, clients need its type first.
func (a *alpacaSocket) sendData(message object) {
	if !a.usesMessagePack() {
		a.send(list{message})
		return
	}
	packed := msgp.AppendMapHeader(msgp.AppendArrayHeader(nil, 1), uint32(len(message))) //nolint:gosec // it has few members
	packed = msgp.AppendString(msgp.AppendString(packed, "T"), fields(message).text("T"))
	delete(message, "T")
	for name, value := range message {
		packed = msgp.AppendString(packed, name)
		if t, isTime := value.(time.Time); isTime {
			packed = msgp.AppendTimeExt(packed, t)
		} else {
			packed, _ = msgp.AppendIntf(packed, value) // it knows all types that are used here
		}
	}
	_ = a.conn.Write(context.Background(), websocket.MessageBinary, packed)
}

func isAlpacaEvents(e *exchange, request *http.Request) bool {
	return e.name == "alpaca" && request.URL.Path == "/v2/events/trades"
}

// serveAlpacaEvents sends trade updates as server-sent events, until the client leaves. The first comment repeats the request's headers.
func (s *Server) serveAlpacaEvents(e *exchange, host string, request *http.Request, conn net.Conn, reader *bufio.Reader) {
	r := Request{Method: request.Method, Host: host, Path: request.URL.Path, Query: request.URL.RawQuery, Header: request.Header}
	s.record(r)
	if key := s.keyFor(e, &r); r.Header.Get("Apca-Api-Key-Id") != key.ID || r.Header.Get("Apca-Api-Secret-Key") != key.Secret {
		fmt.Fprint(conn, "HTTP/1.1 401 Unauthorized\r\nContent-Length: 0\r\n\r\n")
		return
	}
	watcher, left := s.Account("alpaca").Watch(), make(chan struct{})
	var reading sync.WaitGroup
	defer reading.Wait()
	reading.Go(func() {
		_, _ = io.Copy(io.Discard, reader) // any error means that the client has left
		close(left)
	})
	fmt.Fprint(conn, "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\nTransfer-Encoding: chunked\r\n\r\n")
	body := httputil.NewChunkedWriter(conn)
	fmt.Fprintf(body, ": %s\n\n", mustMarshalJSON(r.Header))
	for changed := watcher.Next(left); changed != nil; changed = watcher.Next(left) {
		for _, o := range changed {
			fmt.Fprintf(body, "data: %s\n\n", mustMarshalJSON(alpacaTradeUpdate(o)))
		}
	}
}
