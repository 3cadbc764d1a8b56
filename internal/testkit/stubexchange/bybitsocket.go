package stubexchange

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// bybitSockets imitates v5/ws/connect and v5/websocket/trade/guideline.
func bybitSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"stream.bybit.com": "production", "stream-demo.bybit.com": "demo", "stream-testnet.bybit.com": "testnet"},
		open: func(c *socket) func([]byte) {
			b := &bybitSocket{socket: c, account: bybitAccount{c.Account("bybit")}}
			if c.Path == "/v5/trade" {
				return b.handleTrade
			}
			return b.handleSubscription
		},
	}
}

type bybitSocket struct {
	*socket
	account    bybitAccount
	isLoggedIn bool
}

func (b *bybitSocket) logIn(args []string) bool {
	b.isLoggedIn = len(args) == 3 && args[0] == b.key.ID && parseID(args[1]) > int(time.Now().UnixMilli()) &&
		args[2] == hex.EncodeToString(mac(sha256.New, []byte(b.key.Secret), "GET/realtime"+args[1]))
	return b.isLoggedIn
}

func (b *bybitSocket) handleSubscription(message []byte) {
	f := messageFields(message)
	answer := object{"success": true, "ret_msg": "", "op": f["op"], "req_id": f.text("req_id"), "conn_id": "1"}
	switch op := f.text("op"); {
	case op == "ping":
		answer["op"] = "pong"
	case op == "auth" && !b.logIn(f.texts("args")), op != "auth" && !b.isLoggedIn && b.Path == "/v5/private":
		answer["success"], answer["ret_msg"] = false, "Request not authorized"
	case op == "subscribe":
		topics := f.texts("args")
		b.watchOrders(b.account.Account, func(o engine.Order) { b.report(topics, o) })
	}
	b.send(answer)
}

func (b *bybitSocket) report(topics []string, o engine.Order) {
	send := func(topic string, data any) {
		if slices.Contains(topics, topic) {
			b.send(object{"id": "1", "topic": topic, "creationTime": time.Now().UnixMilli(), "data": data})
		}
	}
	described := bybitOrder(o)
	described["category"] = o.Market
	send("order", list{described})
	if o.Filled > 0 {
		send("execution", list{object{"category": o.Market, "symbol": o.Symbol, "orderId": described["orderId"], "execQty": decimal(o.Filled)}})
	}
	if balances, err := b.account.balances(fields{"accountType": bybitWallet}); err == nil {
		send("wallet", balances["list"])
	}
}

func (b *bybitSocket) handleTrade(message []byte) {
	f := messageFields(message)
	op, isBatch := strings.CutSuffix(f.text("op"), "-batch")
	handle := map[string]bybitHandler{"order.create": b.account.place, "order.amend": b.account.amend, "order.cancel": b.account.cancel}[op]
	var response Response
	switch args := f.list("args"); {
	case op == "ping":
		f["op"], response = "pong", bybitAnswer(object{}, nil)
	case op == "auth" && b.logIn(f.texts("args")):
		response = bybitAnswer(object{}, nil)
	case !b.isLoggedIn:
		response = bybitAnswer(nil, bybitError{10003, "API key is invalid."})
	case handle == nil || len(args) != 1:
		response = bybitAnswer(nil, bybitError{10404, "op type is not found"})
	case !isRecentUnixTime(f.object("header").text("X-BAPI-TIMESTAMP"), time.Millisecond, time.Minute):
		response = bybitAnswer(nil, bybitError{10002, "invalid request, please check your server timestamp or recv_window param"})
	case isBatch:
		response = bybitBatch(args[0], handle)
	default:
		response = bybitAnswer(handle(args[0]))
	}
	rest := response.Body.(object)
	answer := object{"retCode": rest["retCode"], "retMsg": rest["retMsg"], "op": f["op"], "data": rest["result"], "retExtInfo": rest["retExtInfo"], "connId": "1"}
	if id := f.text("reqId"); id != "" {
		answer["reqId"] = id
	}
	b.send(answer)
}
