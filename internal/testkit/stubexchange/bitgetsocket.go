package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// bitgetSockets imitates the private WebSockets of classic accounts (v2) and of unified accounts (v3).
func bitgetSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"ws.bitget.com": "production", "wspap.bitget.com": "demo"},
		open: func(c *socket) func([]byte) {
			return (&bitgetSocket{socket: c, account: c.Account("bitget"), isUnified: c.Path == "/v3/ws/private"}).handle
		},
	}
}

type bitgetSocket struct {
	*socket
	account               *engine.Account
	isUnified, isLoggedIn bool
}

func (b *bitgetSocket) call(f fields) bitgetCall {
	request := &Request{Path: "/api/v2/"}
	if b.isUnified {
		request.Path = "/api/v3/"
	}
	return bitgetCall{fields: f, account: b.account, request: request}
}

func (b *bitgetSocket) logIn(f fields) bool {
	timestamp := f.text("timestamp")
	b.isLoggedIn = f.text("apiKey") == b.key.ID && f.text("passphrase") == b.key.Passphrase &&
		(isRecentUnixTime(timestamp, time.Second, 30*time.Second) || isRecentUnixTime(timestamp, time.Millisecond, 30*time.Second)) &&
		f.text("sign") == base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(b.key.Secret), timestamp+"GET/user/verify")) &&
		b.isUnified == (b.account.Setting("account", "classic") == "unified")
	return b.isLoggedIn
}

func (b *bitgetSocket) handle(message []byte) {
	f := messageFields(message)
	fail := func(code int, text string) { b.send(object{"event": "error", "code": code, "msg": text}) }
	switch op, args := f.text("op"), f.list("args"); {
	case string(message) == "ping":
		b.sendText("pong")
	case len(args) == 0:
		fail(30016, "Param error")
	case op == "login" && b.logIn(args[0]):
		b.send(object{"event": "login", "code": 0})
	case op == "login":
		fail(30005, "Login failed")
	case !b.isLoggedIn:
		fail(30004, "User needs to log in")
	case op == "subscribe", op == "unsubscribe":
		for _, arg := range args {
			if op == "subscribe" {
				b.watchOrders(b.account, func(o engine.Order) { b.report(arg, o) })
			}
			b.send(object{"event": op, "arg": arg})
		}
	case op == "trade" && b.isUnified:
		b.tradeUnified(f, args)
	case op == "trade":
		b.tradeClassic(args[0])
	default:
		fail(30003, "Invalid op")
	}
}

func (b *bitgetSocket) report(arg fields, o engine.Order) {
	if !b.isUnified && arg.text("instType") != o.Market || o.List != engine.Plain {
		return
	}
	balances := describeAll(b.account.Balances(o.Wallet), func(w engine.Balance) object {
		return object{"coin": w.Asset, "available": decimal(w.Free), "frozen": decimal(w.Locked), "locked": decimal(w.Locked), "equity": decimal(w.Total), "balance": decimal(w.Total)}
	})
	var data list
	switch name := cmp.Or(arg.text("channel"), arg.text("topic")); {
	case name == "account" && b.isUnified:
		data = list{object{"coin": balances}}
	case name == "account":
		data = balances
	case name == "order" && b.isUnified:
		data = list{b.call(nil).describeUnifiedOrder(o)}
	case name == "orders" && !b.isUnified:
		data = list{bitgetOrder(o, object{"instId": o.Symbol, "size": decimal(o.Qty), "price": decimal(o.Price), "accBaseVolume": decimal(o.Filled), "status": bitgetStatus(o)})}
	case name == "fill" && o.Filled > 0:
		data = list{bitgetOrder(o, object{"priceAvg": decimal(o.AveragePrice)})}
	default:
		return
	}
	b.send(object{"action": "snapshot", "arg": arg, "data": data, "ts": time.Now().UnixMilli()})
}

// bitgetEvent returns the frame for the answer of a REST handler, and the order's IDs.
func bitgetEvent(r Response) (frame, ids object) {
	body := fields(r.Body.(object))
	if body["data"] == nil {
		return object{"event": "error", "code": body["code"], "msg": body["msg"]}, object{}
	}
	return object{"event": "trade", "code": "0", "msg": "Success"}, body.object("data")
}

func (b *bitgetSocket) tradeClassic(arg fields) {
	c := b.call(fields{})
	maps.Copy(c.fields, arg.object("params"))
	c.fields["symbol"], c.fields["productType"] = arg["instId"], arg["instType"]
	response := bitgetError("30016", "Param error")
	switch channel := arg.text("channel"); {
	case channel == "cancel-order":
		response = c.cancel(engine.Plain)
	case channel == "place-order" && c.market() == "SPOT":
		response = c.place(c.readSpotOrder())
	case channel == "place-order":
		response = c.place(c.readFuturesOrder())
	}
	frame, ids := bitgetEvent(response)
	if len(ids) > 0 {
		arg["params"] = ids
	}
	frame["arg"], frame["code"] = list{arg}, json.Number(fields(frame).text("code"))
	b.send(frame)
}

func (b *bitgetSocket) tradeUnified(f fields, args []fields) {
	topic := f.text("topic")
	isBatch := strings.HasPrefix(topic, "batch-")
	frame, results := object{"event": "trade", "code": "0", "msg": "Success"}, list{}
	for _, arg := range args {
		c := b.call(f).with(arg, "category")
		response := bitgetError("30016", "Param error")
		switch topic {
		case "place-order", "batch-place":
			if isBatch {
				delete(arg, "reduceOnly") // a batch does not have it
			}
			arg["takeProfit"], arg["stopLoss"] = cmp.Or(c.text("takeprofit"), c.text("takeProfit")), cmp.Or(c.text("stoploss"), c.text("stopLoss"))
			response = c.place(c.readUnifiedOrder())
		case "modify-order", "batch-modify":
			response = c.amendUnified()
		case "cancel-order", "batch-cancel":
			response = c.cancel(engine.Plain)
		}
		own, ids := bitgetEvent(response)
		if results = append(results, ids); !isBatch {
			frame = own
			break
		}
		ids["code"], ids["msg"] = own["code"], own["msg"]
	}
	frame["id"], frame["topic"], frame["category"], frame["args"] = f["id"], topic, f["category"], results
	b.send(frame)
}
