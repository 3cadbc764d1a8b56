package stubexchange

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
)

// pocketBrowser is the browser in which the customer has logged in.
const pocketBrowser = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"

// PocketSession returns the key as a session of Pocket Option, which is a record of PHP and a checksum.
func (k Key) PocketSession() string {
	return fmt.Sprintf(`a:4:{s:10:"session_id";s:%d:"%s";s:10:"ip_address";s:9:"192.0.2.1";s:10:"user_agent";s:%d:"%s";s:13:"last_activity";i:1800000000;}%s`,
		len(k.ID), k.ID, len(pocketBrowser), pocketBrowser, k.Passphrase)
}

// pocketOption imitates what BinaryOptionsTools and PocketOptionAPI expect.
func pocketOption() exchange {
	return exchange{name: "pocket-option", hosts: []string{"api-eu.po.market", "demo-api-eu.po.market"}, serve: serveNothing, sockets: socketAPI{
		hosts: map[string]string{"api-eu.po.market": "production", "api-us-north.po.market": "production", "demo-api-eu.po.market": "demo", "try-demo-eu.po.market": "demo"},
		refuse: func(_ *Server, _ Key, r *Request) int {
			if r.queryFields().text("EIO") != "4" || r.Header.Get("Origin") != "https://pocketoption.com" {
				return http.StatusBadRequest
			}
			return 0
		},
		open: func(c *socket) func([]byte) {
			c.sendText(`0{"sid":"engine","upgrades":[],"pingInterval":25000,"pingTimeout":20000}`)
			return (&pocketSocket{socket: c}).handle
		},
	}}
}

type pocketSocket struct {
	*socket
	isConnected             atomic.Bool
	isLoggedIn, isDemoLogin bool
}

// pocketHandshake is how long the server needs to admit a client. A server of Socket.IO closes the connection if an event comes earlier.
const pocketHandshake = 30 * time.Millisecond

func (p *pocketSocket) handle(message []byte) {
	text, isEvent := strings.CutPrefix(string(message), "42")
	if text == "40" && !isEvent {
		p.tasks.Go(func() {
			time.Sleep(pocketHandshake)
			p.isConnected.Store(true)
			p.sendText(`40{"sid":"socket"}`)
		})
	}
	if !isEvent {
		return
	}
	event, _ := decodeJSON(text).(list)
	if len(event) == 0 || !p.isConnected.Load() {
		p.close()
		return
	}
	data := fields{"": event[len(event)-1]}.object("")
	switch {
	case event[0] == "auth" && data.text("session") == p.key.PocketSession() && p.Request.Header.Get("User-Agent") == pocketBrowser:
		p.isLoggedIn, p.isDemoLogin = true, data.text("isDemo") == "1"
		p.emit("successauth", object{"id": "socket", "serverName": "stub"})
	case event[0] == "auth":
		p.sendText("41")
	case !p.isLoggedIn:
		p.sendText(`42["NotAuthorized"]`)
	case event[0] == "getBalance":
		p.emit("successupdateBalance", object{"isDemo": map[bool]int{true: 1}[p.isDemoLogin], "balance": maxStake})
	case event[0] == "openOrder":
		p.openOrder(data)
	}
}

// openOrder uses real money unless the host, the login and the order all say demo.
func (p *pocketSocket) openOrder(order fields) {
	isDemo := strings.Contains(p.Host, "demo") && p.isDemoLogin && order.text("isDemo") == "1"
	answer := object{"asset": order["asset"], "amount": order["amount"], "requestId": order["requestId"]}
	if id := p.openOption("pocket-option", order.text("asset"), order.text("action"), order.number("amount"), isDemo); id != 0 {
		answer["id"] = fmt.Sprintf("00000000-0000-4000-8000-%012d", id)
		p.emit("successopenOrder", answer)
		return
	}
	answer["error"] = "not_money"
	p.emit("failopenOrder", answer)
}

// emit sends an event in two frames.
func (p *pocketSocket) emit(name string, data object) {
	p.sendText(`451-["` + name + `",{"_placeholder":true,"num":0}]`)
	_ = p.conn.Write(context.Background(), websocket.MessageBinary, mustMarshalJSON(data)) // as in send
}
