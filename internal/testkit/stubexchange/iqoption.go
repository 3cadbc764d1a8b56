package stubexchange

import (
	"strings"
	"time"

	"github.com/coder/websocket"
)

// The IDs of the customer's balances at IQ Option.
const (
	IQRealBalance       = 11
	IQPracticeBalance   = 14
	IQTournamentBalance = 12
)

// iqOption imitates what iqoptionapi and Quadcode's SDK expect. The session is the key's ID, and the profile's skey is its passphrase.
func iqOption() exchange {
	return exchange{name: "iq-option", hosts: []string{"iqoption.com"}, serve: serveNothing, sockets: socketAPI{
		hosts: map[string]string{"iqoption.com": "production", "ws.iqoption.com": "production"},
		open: func(c *socket) func([]byte) {
			q := &iqSocket{socket: c}
			q.sendTime()
			return q.handle
		},
	}}
}

type iqSocket struct {
	*socket
	isLoggedIn, followsPositions bool
}

func (q *iqSocket) sendTime() { q.send(object{"name": "timeSync", "msg": time.Now().UnixMilli()}) }

func iqBalances() list {
	balance := func(id, kind int) object {
		return object{"id": id, "type": kind, "amount": maxStake, "currency": "USD"}
	}
	return list{balance(IQRealBalance, 1), balance(IQPracticeBalance, 4), balance(IQTournamentBalance, 2)}
}

func (q *iqSocket) handle(message []byte) {
	f := messageFields(message)
	answer := func(name string, status int, msg any) {
		q.send(object{"name": name, "request_id": f.text("request_id"), "status": status, "msg": msg})
	}
	switch name := f.text("name"); {
	case name == "authenticate":
		q.isLoggedIn = f.object("msg").text("ssid") == q.key.ID
		answer("authenticated", 0, q.isLoggedIn)
	case name == "ssid" && f.text("msg") == q.key.ID:
		q.isLoggedIn = true
		answer("profile", 0, object{"balance_id": IQRealBalance, "balances": iqBalances(), "skey": q.key.Passphrase, "ssid": q.key.ID})
	case !q.isLoggedIn:
		_ = q.conn.Close(websocket.StatusNormalClosure, "") // the client may have closed first
	case name == "subscribeMessage" && f.object("msg").text("name") == "portfolio.position-changed":
		q.followsPositions = true
		answer("subscription", 0, object{})
	case name == "sendMessage":
		answer("result", 0, object{"success": true})
		answer(q.call(f.object("msg").text("name"), f.object("msg").object("body")))
	}
	q.sendTime()
}

func (q *iqSocket) call(name string, body fields) (answer string, status int, msg any) {
	var id int
	isDemo := body.number("user_balance_id") == IQPracticeBalance
	switch name {
	case "get-balances", "internal-billing.get-balances":
		return "balances", 0, iqBalances()
	case "sell-options":
		return "sold-options", 2000, object{}
	case "digital-options.close-position", "digital-options.close-position-batch":
		return "position-closed", 2000, object{}
	case "binary-options.open-option":
		answer, id = "option", q.openOption("iq-option", body.text("active_id"), body.text("direction"), body.number("price"), isDemo)
	case "digital-options.place-digital-option":
		answer, id = "digital-option-placed", q.openOption("iq-option", body.text("instrument_id"), "", body.number("amount"), isDemo)
	default:
		return "error", 4040, object{"message": "unknown call"}
	}
	if id == 0 {
		return answer, 4100, object{"message": "Insufficient funds for this transaction."}
	}
	if q.followsPositions {
		source, _, _ := strings.Cut(name, ".")
		q.send(object{"name": "position-changed", "microserviceName": "portfolio", "msg": object{
			"source": source, "external_id": id, "user_balance_id": body.number("user_balance_id"), "raw_event": object{"order_ids": list{id}},
		}})
	}
	return answer, 2000, object{"id": id}
}
