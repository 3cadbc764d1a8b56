package stubexchange

import (
	"crypto/sha256"
	"encoding/base64"
	"hash/crc32"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// okxSockets imitates the private WebSocket of the API v5.
func okxSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{
			"ws.okx.com": "production", "wspap.okx.com": "demo", "wseea.okx.com": "eea", "wseeapap.okx.com": "eea-demo", "wsus.okx.com": "us", "wsuspap.okx.com": "us-demo",
		},
		open: func(c *socket) func([]byte) {
			return (&okxSocket{socket: c, account: okxAccount{c.Account("okx")}}).handle
		},
	}
}

// okxCode returns the instIdCode of an instId.
func okxCode(instID string) int { return int(crc32.ChecksumIEEE([]byte(instID)) % 1e6) }

type okxSocket struct {
	*socket
	account    okxAccount
	isLoggedIn bool
}

func (k *okxSocket) logIn(f fields) bool {
	seconds, _, _ := strings.Cut(f.text("timestamp"), ".")
	k.isLoggedIn = f.text("apiKey") == k.key.ID && f.text("passphrase") == k.key.Passphrase && isRecentUnixTime(seconds, time.Second, 30*time.Second) &&
		f.text("sign") == base64.StdEncoding.EncodeToString(mac(sha256.New, []byte(k.key.Secret), f.text("timestamp")+"GET/users/self/verify"))
	return k.isLoggedIn
}

func (k *okxSocket) handle(message []byte) {
	f := messageFields(message)
	op, args, now := f.text("op"), f.list("args"), strconv.FormatInt(time.Now().UnixMicro(), 10)
	execute := map[string]func(fields) (int, error){
		"order": k.account.placeOrder, "batch-orders": k.account.placeOrder, "amend-order": k.account.amendOrder, "batch-amend-orders": k.account.amendOrder,
		"cancel-order": k.account.orderAction("trade/cancel-order"), "batch-cancel-orders": k.account.orderAction("trade/cancel-order"),
	}[op]
	fail := func(code, text string) {
		if execute != nil {
			k.send(object{"id": f["id"], "op": op, "code": code, "msg": text, "data": list{}, "inTime": now, "outTime": now})
			return
		}
		k.send(object{"event": "error", "code": code, "msg": text, "connId": "1"})
	}
	switch {
	case string(message) == "ping":
		k.sendText("pong")
	case len(args) == 0:
		fail("60013", "Invalid args")
	case op == "login" && k.logIn(args[0]):
		k.send(object{"event": "login", "code": "0", "msg": "", "connId": "1"})
	case op == "login":
		fail("60009", "Login failed.")
	case !k.isLoggedIn:
		fail("60011", "Please log in")
	case op == "subscribe", op == "unsubscribe":
		for _, arg := range args {
			if op == "subscribe" {
				k.watchOrders(k.account.Account, func(o engine.Order) { k.report(arg, o) })
			}
			k.send(object{"event": op, "arg": arg, "connId": "1"})
		}
	case execute != nil && k.Path == "/ws/v5/private":
		answer := okxEach(&Request{Body: string(mustMarshalJSON(args))}, func(order fields) (int, error) {
			order["instId"] = k.instID(order.text("instIdCode")) // OKX ignores the message's instId
			return execute(order)
		}).Body.(object)
		answer["id"], answer["op"], answer["inTime"], answer["outTime"] = f["id"], op, now, now
		k.send(answer)
	default:
		fail("60012", "Illegal request: "+string(message))
	}
}

func (k *okxSocket) instID(code string) string {
	for _, i := range k.account.Instruments() {
		if strconv.Itoa(okxCode(i.Symbol)) == code {
			return i.Symbol
		}
	}
	return "unknown"
}

func (k *okxSocket) report(arg fields, o engine.Order) {
	switch channel := arg.text("channel"); {
	case channel == "orders" && o.List == engine.Plain && (arg.text("instType") == "ANY" || arg.text("instType") == o.Market):
		k.send(object{"arg": arg, "data": list{describeOKXOrder(o)}})
	case channel == "account":
		balances, _ := k.account.read("account/balance", nil) // this path cannot fail
		k.send(object{"arg": arg, "data": balances})
	}
}
