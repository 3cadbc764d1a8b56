package stubexchange

import (
	"cmp"
	"crypto/sha512"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// gateSockets imitates "Spot WebSocket v4" and "Futures WebSocket v4".
func gateSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"api.gateio.ws": "production", "fx-ws.gateio.ws": "production", "api.gateeu.com": "eu", "ws-testnet.gate.com": "testnet"},
		open: func(c *socket) func([]byte) {
			g := &gateSocket{socket: c, product: "spot", market: "spot"}
			if settle := path.Base(c.Path); settle == "usdt" || settle == "btc" {
				g.product, g.market = "futures", settle
			}
			g.account = c.Account("gate")
			return g.handle
		},
	}
}

type gateSocket struct {
	*socket
	account         *engine.Account
	product, market string
	isLoggedIn      bool
}

// call returns a call whose body is the parameters of a message.
func (g *gateSocket) call(params []byte) *gateCall {
	request := g.Request
	request.Body = string(params)
	return &gateCall{Account: g.account, request: &request, market: g.market, query: request.bodyFields()}
}

func (g *gateSocket) isSigned(key, signature, text, seconds string) bool {
	return key == g.key.ID && isRecentUnixTime(seconds, time.Second, time.Minute) && signature == hex.EncodeToString(mac(sha512.New, []byte(g.key.Secret), text))
}

func (g *gateSocket) handle(message []byte) {
	f := messageFields(message)
	channel, event, auth := f.text("channel"), f.text("event"), f.object("auth")
	name, isOwn := strings.CutPrefix(channel, g.product+".")
	answer := object{"time": time.Now().Unix(), "id": f["id"], "channel": channel, "event": event, "result": object{"status": "success"}}
	fail := func(code int, text string) {
		answer["error"], answer["result"] = object{"code": code, "message": text}, object{"status": "fail"}
	}
	switch isPrivate := slices.Contains([]string{"orders", "usertrades", "balances", "positions"}, name); {
	case event == "api":
		g.handleRequest(name, f, message)
		return
	case name == "ping":
		answer["channel"], answer["result"] = g.product+".pong", nil
	case !isOwn || event != "subscribe" && event != "unsubscribe":
		fail(1, "Invalid request body format")
	case isPrivate && !g.isSigned(auth.text("KEY"), auth.text("SIGN"), "channel="+channel+"&event="+event+"&time="+f.text("time"), f.text("time")):
		fail(4, "Invalid key provided")
	case event == "unsubscribe":
	case isPrivate:
		g.watchOrders(g.account, func(o engine.Order) { g.report(name, o) })
	case name == "tickers":
		defer g.sendTickers(f.texts("payload"))
	}
	g.send(answer)
}

func (g *gateSocket) update(name string, result any) {
	g.send(object{"time": time.Now().Unix(), "channel": g.product + "." + name, "event": "update", "result": result})
}

func (g *gateSocket) sendTickers(symbols []string) {
	for symbol, price := range g.account.Tickers(g.market) {
		switch {
		case !slices.Contains(symbols, symbol):
		case g.product == "spot":
			g.update("tickers", object{"currency_pair": symbol, "last": decimal(price)})
		default:
			g.update("tickers", list{object{"contract": symbol, "last": decimal(price)}})
		}
	}
}

func (g *gateSocket) describe(o engine.Order) object {
	if g.product == "spot" {
		return gateSpotOrder(o)
	}
	return g.call(nil).futuresOrder(o)
}

func (g *gateSocket) report(name string, o engine.Order) {
	switch {
	case o.Market != g.market || o.List != engine.Plain:
	case name == "orders":
		row := g.describe(o)
		if g.product == "spot" {
			row["event"] = map[bool]string{true: "put", false: "finish"}[o.IsOpen()]
		}
		g.update(name, list{row})
	case name == "usertrades" && o.Filled > 0:
		g.update(name, list{object{"order_id": strconv.Itoa(o.ID), "price": decimal(o.AveragePrice)}})
	case name == "balances":
		g.update(name, describeAll(g.account.Balances(g.market), func(b engine.Balance) object {
			return object{"currency": b.Asset, "total": decimal(b.Total), "balance": decimal(b.Total), "available": decimal(b.Free), "freeze": decimal(b.Locked)}
		}))
	}
}

// handleRequest answers a message with the event api. Gate checks only the signature of the login.
func (g *gateSocket) handleRequest(name string, f fields, message []byte) {
	var raw struct {
		Payload struct {
			Params json.RawMessage `json:"req_param"`
		} `json:"payload"`
	}
	_ = json.Unmarshal(message, &raw) // without parameters, the request fails below
	payload := f.object("payload")
	answer := func(isAck bool, status int, data object) {
		header := object{"status": strconv.Itoa(status), "channel": f["channel"], "event": "api"}
		g.send(object{"request_id": payload.text("req_id"), "ack": isAck, "header": header, "data": data})
	}
	var result any
	var err error
	switch signed := strings.Join([]string{"api", f.text("channel"), string(raw.Payload.Params), payload.text("timestamp")}, "\n"); {
	case name == "login" && g.isSigned(payload.text("api_key"), payload.text("signature"), signed, payload.text("timestamp")):
		g.isLoggedIn, result = true, object{"api_key": g.key.ID, "uid": "1"}
	case name == "login":
		err = gateError{"INVALID_KEY", "Invalid key provided"}
	case !g.isLoggedIn:
		err = gateError{"AUTHENTICATION_FAILED", "Not login"}
	default:
		if strings.HasSuffix(name, "_place") {
			answer(true, http.StatusOK, object{"result": payload})
		}
		result, err = g.execute(name, g.call(raw.Payload.Params))
	}
	if err != nil {
		answer(false, http.StatusBadRequest, object{"errs": gateProblem(err)})
		return
	}
	answer(false, http.StatusOK, object{"result": result})
}

func (g *gateSocket) execute(name string, c *gateCall) (any, error) {
	f, place, amend, symbol := c.query, c.placeSpot, c.amendSpot, c.query.text("currency_pair")
	if g.product == "futures" {
		place, amend, symbol = c.placeFutures, c.amendFutures, ""
	}
	switch name {
	case "order_place":
		return place(f)
	case "order_batch_place":
		return c.batch(place)
	case "order_amend":
		return amend(f)
	case "order_cancel":
		return c.cancel(engine.Plain, symbol, f.text("order_id"), g.describe)
	case "order_cancel_cp":
		return c.cancelAll(engine.Plain, cmp.Or(symbol, f.text("contract")), g.describe)
	case "order_status":
		c.name = f.text("order_id")
		return c.lookUp(engine.Plain, symbol, g.describe)
	case "order_list":
		return c.page(engine.Plain, cmp.Or(symbol, f.text("contract")), g.describe)
	}
	return nil, errors.New("unknown channel")
}
