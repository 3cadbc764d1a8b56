package stubexchange

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"maps"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// krakenSockets imitates docs.kraken.com/exchange/api-reference/spot-websocket-v2 and spot-websocket-v1.
func krakenSockets() socketAPI {
	return socketAPI{
		hosts: map[string]string{"ws-auth.kraken.com": "production"},
		open: func(c *socket) func([]byte) {
			k := &krakenSocket{socket: c, account: c.Account("kraken")}
			if c.Path == "/v2" {
				c.send(object{"channel": "status", "type": "update", "data": list{object{"api_version": "v2", "system": "online"}}})
				return k.handleV2
			}
			c.send(object{"event": "systemStatus", "status": "online", "version": "1.9.1"})
			return k.handleV1
		},
	}
}

// krakenToken returns the token for the WebSockets of a key.
func krakenToken(key Key) string {
	return base64.RawStdEncoding.EncodeToString(mac(sha256.New, []byte(key.Secret), "token"))
}

type krakenSocket struct {
	*socket
	account *engine.Account
}

// krakenOutcome splits the response of a REST handler.
func krakenOutcome(r Response) (result fields, problem string) {
	body := fields(r.Body.(object))
	return body.object("result"), strings.Join(body.texts("error"), ",")
}

func (k *krakenSocket) handleV2(message []byte) {
	f := messageFields(message)
	method, params := f.text("method"), f.object("params")
	answer := func(result any, problem string) {
		frame := object{"method": method, "success": true, "result": result}
		if problem != "" {
			frame = object{"method": method, "success": false, "error": problem}
		}
		if f["req_id"] != nil {
			frame["req_id"] = f["req_id"]
		}
		k.send(frame)
	}
	switch {
	case method == "ping":
		k.send(object{"method": "pong", "req_id": f["req_id"]})
	case params.text("token") != krakenToken(k.key):
		answer(nil, "ESession:Invalid session")
	case method == "subscribe":
		start := k.subscribeV2(params.text("channel"))
		answer(object{"channel": params["channel"]}, "")
		start()
	case method == "cancel_order": // each order has its own answer
		for _, id := range params.texts("order_id") {
			if krakenCancel(k.account, id, "") == 0 {
				answer(nil, "EOrder:Unknown order")
			} else {
				answer(object{"order_id": id}, "")
			}
		}
	default:
		answer(k.tradeV2(method, params))
	}
}

func (k *krakenSocket) tradeV2(method string, params fields) (any, string) {
	a := k.account
	switch method {
	case "add_order":
		result, problem := krakenOutcome(krakenAddOrder(a, krakenFromV2(params)))
		return object{"order_id": strings.Join(result.texts("txid"), ""), "cl_ord_id": params["cl_ord_id"]}, problem
	case "batch_add":
		orders := describeAll(params.list("orders"), func(o fields) object { return krakenFromV2(o) })
		result, problem := krakenOutcome(krakenAddOrders(a, fields{"pair": params["symbol"], "validate": params["validate"], "orders": orders}))
		return describeAll(result.list("orders"), func(o fields) object { return object{"order_id": o["txid"], "error": o["error"]} }), problem
	case "amend_order", "edit_order":
		change := krakenFromV2(params)
		change["txid"], change["limit"] = params["order_id"], krakenPriceFromV2(params, "limit_price", "limit_price_type")
		change["trigger"] = cmp.Or(krakenPriceFromV2(params, "trigger_price", "trigger_price_type"), krakenPriceFromV2(params.object("triggers"), "price", "price_type"))
		result, problem := krakenOutcome(krakenAmend(a, change, "volume", "limit", "trigger"))
		return object{"amend_id": result["amend_id"], "order_id": result["txid"]}, problem
	case "batch_cancel":
		count := 0
		for _, id := range params.texts("orders") {
			count += krakenCancel(a, id, "")
		}
		return object{"count": count}, ""
	case "cancel_all":
		return object{"count": len(a.Cancel(engine.Filter{}))}, ""
	case "cancel_all_orders_after":
		if result, err := krakenSetTimer(krakenTimer, a, params.text("timeout")); err == nil {
			return result, ""
		}
	}
	return nil, "EGeneral:Invalid arguments"
}

// krakenFromV2 translates an order into the parameters of REST. It ignores those that Kraken does not document.
func krakenFromV2(f fields) fields {
	rest := krakenPricesFromV2(f, krakenPriceFromV2(f.object("triggers"), "price", "price_type"))
	maps.Copy(rest, fields{
		"pair": f["symbol"], "type": f["side"], "volume": f["order_qty"], "cl_ord_id": f["cl_ord_id"], "reduce_only": f["reduce_only"],
		"timeinforce": strings.ToUpper(f.text("time_in_force")), "starttm": f["effective_time"], "validate": f["validate"],
	})
	var flags []string
	if f.text("cash_order_qty") != "" {
		rest["volume"], flags = f["cash_order_qty"], append(flags, "viqc")
	}
	if f.flag("post_only") {
		flags = append(flags, "post")
	}
	if f.text("fee_preference") == "base" {
		flags = append(flags, "fcib")
	}
	if rest["oflags"] = strings.Join(flags, ","); f.flag("margin") {
		rest["leverage"] = "5" // the pair's highest
	}
	if closing := f.object("conditional"); closing != nil {
		rest["close"] = object(krakenPricesFromV2(closing, krakenPriceFromV2(closing, "trigger_price", "trigger_price_type")))
	}
	return rest
}

func krakenPricesFromV2(f fields, trigger string) fields {
	kind, limit := strings.ToLower(f.text("order_type")), krakenPriceFromV2(f, "limit_price", "limit_price_type")
	if kind == "limit" || kind == "iceberg" {
		return fields{"ordertype": kind, "price": limit}
	}
	return fields{"ordertype": kind, "price": trigger, "price2": limit}
}

// krakenPriceFromV2 returns a price as REST writes it. With the units quote and pct, it is a distance from the last price.
func krakenPriceFromV2(f fields, name, unitName string) string {
	price, unit := f.text(name), strings.ToLower(f.text(unitName))
	if price == "" || unit != "quote" && unit != "pct" {
		return price
	}
	if !strings.HasPrefix(price, "-") {
		price = "+" + price
	}
	return price + map[string]string{"pct": "%"}[unit]
}

// subscribeV2 begins to report changes, and returns the function that sends the snapshot.
func (k *krakenSocket) subscribeV2(channel string) (sendSnapshot func()) {
	send := func(kind string, orders ...engine.Order) {
		data := describeAll(orders, krakenExecution)
		if channel == "balances" {
			data = describeAll(k.account.Balances(""), func(b engine.Balance) object { return object{"asset": b.Asset, "balance": krakenNumber(b.Total)} })
		}
		k.send(object{"channel": channel, "type": kind, "data": data})
	}
	k.watchOrders(k.account, func(o engine.Order) { send("update", o) })
	return func() { send("snapshot", k.account.Open(engine.Filter{})...) }
}

func krakenExecution(o engine.Order) object {
	status := "new"
	if !o.IsOpen() {
		status = string(o.Status)
	}
	return object{
		"exec_type": status, "order_status": status, "order_id": strconv.Itoa(o.ID), "symbol": o.Base + "/" + o.Quote, "side": o.Side,
		"order_type": cmp.Or(o.Extra["ordertype"], "limit"), "order_qty": krakenNumber(o.Qty), "limit_price": krakenNumber(o.Price),
		"cum_qty": krakenNumber(o.Filled), "cum_cost": krakenNumber(o.Cost), "timestamp": o.Updated.UTC(),
	}
}

func (k *krakenSocket) handleV1(message []byte) {
	f := messageFields(message)
	event, subscription := f.text("event"), f.object("subscription")
	answer, problem := object{"event": event + "Status", "status": "ok", "reqid": f["reqid"]}, ""
	var result fields
	switch {
	case event == "ping":
		answer["event"] = "pong"
	case cmp.Or(f.text("token"), subscription.text("token")) != krakenToken(k.key):
		problem = "ESession:Invalid session"
	case event == "subscribe":
		answer["event"], answer["status"], answer["channelName"] = "subscriptionStatus", "subscribed", subscription["name"]
		k.watchOrders(k.account, func(o engine.Order) { k.reportV1(subscription.text("name"), o) })
	case event == "addOrder":
		result, problem = krakenOutcome(krakenAddOrder(k.account, f))
		answer["txid"] = strings.Join(result.texts("txid"), "")
	case event == "amendOrder":
		_, problem = krakenOutcome(krakenAmend(k.account, f, "order_qty", "limit_price", "trigger_price"))
	case event == "cancelOrder":
		for _, id := range f.texts("txid") {
			krakenCancel(k.account, id, "")
		}
	default:
		problem = "EGeneral:Invalid arguments"
	}
	if problem != "" {
		answer["status"], answer["errorMessage"] = "error", problem
		delete(answer, "txid")
	}
	k.send(answer)
}

func (k *krakenSocket) reportV1(channel string, o engine.Order) {
	rows := krakenOrders([]engine.Order{o})
	if id := strconv.Itoa(o.ID); channel == "ownTrades" {
		if o.Filled == 0 {
			return
		}
		rows = object{"T" + id: object{"ordertxid": id, "type": o.Side, "vol": decimal(o.Filled), "price": decimal(o.AveragePrice), "cost": decimal(o.Cost)}}
	}
	k.send(list{list{rows}, channel, object{"sequence": 1}})
}
