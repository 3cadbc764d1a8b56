package stubexchange

import (
	"cmp"
	"math"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// bitgetWallets are the engine's wallets. Together they are a unified account.
var bitgetWallets = []string{"SPOT", "MARGIN", "USDT-FUTURES", "USDC-FUTURES", "COIN-FUTURES"}

// serveUnified serves /api/v3. Stop orders are in the list "strategy".
func (c bitgetCall) serveUnified(route string) Response {
	switch route {
	case "account/info":
		permissions := list{"uta_mgt", "uta_trade"}
		if c.account.Setting("may_withdraw", "") != "" {
			permissions = append(permissions, "withdraw")
		}
		return bitgetData(object{"userId": strconv.Itoa(userID(c.account)), "permType": "read-and-write", "permissions": permissions})
	case "account/settings":
		return bitgetData(object{"accountMode": "unified", "accountLevel": "advanced", "holdMode": c.positionMode()})
	case "account/assets":
		var equity float64
		for _, wallet := range bitgetWallets {
			equity += c.account.Equity(wallet)
		}
		return bitgetData(object{"usdtEquity": decimal(equity), "assets": describeAll(c.account.Balances("SPOT"), func(b engine.Balance) object {
			return object{
				"coin": b.Asset, "equity": decimal(b.Total), "usdValue": decimal(b.Dollars), "balance": decimal(b.Total), "available": decimal(b.Free), "locked": decimal(b.Locked), "debt": "0",
			}
		})})
	case "account/financial-records":
		return c.unifiedLedger()
	case "account/withdrawal-records":
		return c.withdrawals("createdTime")
	case "account/set-leverage":
		return c.setLeverage(c.symbol())
	case "account/set-hold-mode":
		return c.setPositionMode(c.word("holdMode"))
	case "account/switch":
		return c.switchAccount("classic")
	case "account/set-margin", "account/set-collateral-type", "account/adjust-account-mode", "account/switch-deduct":
		return bitgetData("success")
	case "position/current-position":
		return bitgetData(object{"list": describeAll(c.account.Positions(c.market()), func(p engine.Position) object {
			row := c.describePosition(p)
			row["category"], row["posSide"], row["holdMode"], row["avgPrice"] = p.Market, row["holdSide"], row["posMode"], row["openPriceAvg"]
			delete(row, "holdSide")
			return row
		})})
	case "trade/place-order":
		return c.place(c.readUnifiedOrder())
	case "trade/place-batch":
		return c.forEachInBody(func(c bitgetCall) Response { return c.place(c.readUnifiedOrder()) })
	case "trade/place-strategy-order":
		return c.placeStrategy()
	case "trade/modify-order":
		return c.amendUnified()
	case "trade/batch-modify-order":
		return c.forEachInBody(bitgetCall.amendUnified)
	case "trade/modify-strategy-order":
		return c.amend(c.number("qty"), cmp.Or(c.number("slLimitPrice"), c.number("tpLimitPrice")), cmp.Or(c.number("stopLoss"), c.number("takeProfit")), "strategy")
	case "trade/close-positions":
		return c.closePositions(c.word("posSide"))
	case "trade/countdown-cancel-all":
		return c.setTimer()
	case "trade/cancel-order":
		return c.cancel(engine.Plain)
	case "trade/cancel-strategy-order":
		return c.cancel("strategy")
	case "trade/cancel-symbol-order":
		return bitgetData(object{"list": describeAll(c.account.Cancel(engine.Filter{Market: c.market(), Symbol: c.symbol(), List: engine.Plain}), bitgetIDs)})
	case "trade/grid/close-bot":
		return bitgetOutcome(engine.Order{}, engine.ErrNotFound)
	case "trade/order-info":
		o, err := c.find(engine.Plain)
		if err != nil {
			return bitgetError("25204", "Order does not exist")
		}
		return bitgetData(c.describeUnifiedOrder(o))
	case "trade/unfilled-orders", "trade/history-orders":
		rows := describeAll(c.orders(c.market(), engine.Plain, route == "trade/unfilled-orders"), c.describeUnifiedOrder)
		return bitgetData(object{"list": rows, "cursor": bitgetLastID(rows, "orderId")})
	case "trade/unfilled-strategy-orders":
		return bitgetData(describeAll(c.account.Open(engine.Filter{Market: c.market(), List: "strategy"}), bitgetStrategy))
	case "trade/history-strategy-orders":
		rows := describeAll(c.orders(c.market(), "strategy", false), bitgetStrategy)
		return bitgetData(object{"list": rows, "cursor": bitgetLastID(rows, "orderId")})
	case "trade/strategy-sub-orders":
		strategy, _ := c.find("strategy")
		if strategy.Successor == 0 {
			return bitgetData(object{"list": list{}})
		}
		return bitgetData(object{"list": list{object{"subOrderId": strconv.Itoa(strategy.Successor), "symbol": strategy.Symbol, "side": strategy.Side, "qty": decimal(strategy.Qty)}}})
	}
	return notFound(c.request)
}

// switchAccount changes the kind of the account. Bitget refuses that while positions or orders are open.
func (c bitgetCall) switchAccount(kind string) Response {
	if len(c.account.Positions())+len(c.account.Open(engine.Filter{})) > 0 {
		return bitgetOutcome(engine.Order{}, engine.ErrInUse)
	}
	c.account.Set("account", kind)
	return bitgetData(nil)
}

// unifiedLedger lists transfers in the category OTHER, and trades in the category of their market.
func (c bitgetCall) unifiedLedger() Response {
	var entries []engine.Entry
	for _, wallet := range bitgetWallets {
		for _, e := range c.account.Ledger(wallet, c.since()) {
			if isTransfer := e.Type == engine.Transfer; isTransfer && c.market() == "OTHER" || !isTransfer && c.market() == wallet {
				entries = append(entries, e)
			}
		}
	}
	rows := describeAll(bitgetPage(c, entries, func(e engine.Entry) int { return e.ID }), func(e engine.Entry) object {
		kind := bitgetEntryType(e, "TRANSFER_IN", "TRANSFER_OUT", "ORDER_DEALT_IN")
		return object{"id": strconv.Itoa(e.ID), "coin": e.Asset, "type": kind, "amount": decimal(e.Amount), "fee": "0", "ts": bitgetTime(e.Time)}
	})
	return bitgetData(object{"list": rows, "cursor": bitgetLastID(rows, "id")})
}

// forEachInBody serves each order of a batch whose body is a list.
func (c bitgetCall) forEachInBody(serve func(bitgetCall) Response) Response {
	return bitgetData(describeAll(c.request.bodyList(), func(entry fields) object {
		answer := fields(serve(c.with(entry)).Body.(object))
		return object{"orderId": answer.object("data")["orderId"], "clientOid": entry["clientOid"], "code": answer["code"], "msg": answer["msg"]}
	}))
}

func (c bitgetCall) amendUnified() Response {
	return c.amend(c.number("qty"), c.number("price"), 0, engine.Plain)
}

// readUnifiedOrder reads an order of place-order. That endpoint has no triggerPrice.
func (c bitgetCall) readUnifiedOrder() (engine.Order, error) {
	o, err := c.newOrder(c.market(), "qty", "price")
	c.readUnifiedTerms(&o)
	o.Then = c.unifiedStops(engine.Opposite(o.Side))
	return o, err
}

// readUnifiedTerms reads the unit of the quantity, and what the order does to a position.
func (c bitgetCall) readUnifiedTerms(o *engine.Order) {
	switch o.Borrow = o.Market == "MARGIN"; {
	case o.Kind == engine.Spot && o.Side == engine.Buy && o.Price == 0:
		o.Qty, o.Money = 0, o.Qty
	case o.Kind == engine.Spot:
	case !c.account.Hedge():
		o.ReduceOnly = c.text("reduceOnly") == "yes" || c.text("reduceOnly") == "YES"
	case c.word("posSide") == engine.Long, c.word("posSide") == engine.Short:
		o.PositionSide = c.word("posSide")
	}
}

// unifiedStops reads a stop-loss and a take-profit. Their limit prices count only with the order type limit.
func (c bitgetCall) unifiedStops(side string) []engine.Order {
	loss, profit := c.stop("stopLoss", "slLimitPrice"), c.stop("takeProfit", "tpLimitPrice")
	if c.word("slOrderType") != "limit" {
		loss.limit = 0
	}
	if c.word("tpOrderType") != "limit" {
		profit.limit = 0
	}
	return bitgetStops("strategy", side, loss, profit)
}

func (c bitgetCall) placeStrategy() Response {
	switch c.word("type") {
	case "", "tpsl":
	case "trigger":
		o := engine.Order{List: "strategy", SuccessorList: engine.Plain, Side: c.word("side"), Qty: c.number("qty"), Trigger: cmp.Or(c.number("triggerPrice"), math.NaN())}
		var err error
		o.Instrument, err = c.account.Instrument(c.market(), c.symbol())
		c.readUnifiedTerms(&o)
		return c.place(o, err)
	default:
		return bitgetOutcome(engine.Order{}, engine.ErrInvalid)
	}
	side, qty := cmp.Or(c.closingSide("posSide"), c.word("side")), c.number("qty")
	isFutures := strings.HasSuffix(c.market(), "-FUTURES")
	if !isFutures {
		side = c.word("side")
	}
	if c.word("tpslMode") != "partial" { // the whole position, or all coins
		qty = 0
		for _, b := range c.account.Balances(c.market()) {
			if !isFutures && strings.HasPrefix(c.symbol(), b.Asset) {
				qty = b.Free
			}
		}
	}
	return c.placeStops(c.unifiedStops(side), qty)
}

func (c bitgetCall) describeUnifiedOrder(o engine.Order) object {
	row := bitgetOrder(o, object{
		"category": o.Market, "price": decimal(o.Price), "qty": decimal(o.Qty), "amount": decimal(o.Money), "cumExecQty": decimal(o.Filled), "cumExecValue": decimal(o.Cost),
		"avgPrice": decimal(o.AveragePrice), "orderStatus": bitgetStatus(o), "posSide": o.PositionSide, "holdMode": "", "reduceOnly": "NO",
		"feeDetail": list{object{"feeCoin": nil, "fee": nil}}, "createdTime": bitgetTime(o.Created),
	})
	if o.Kind != engine.Spot {
		row["holdMode"], row["marginMode"] = c.positionMode(), "crossed"
	}
	if o.Kind != engine.Spot && o.ReduceOnly {
		row["reduceOnly"] = "YES"
	}
	if o.Filled > 0 {
		row["feeDetail"] = list{object{"feeCoin": o.FeeAsset, "fee": decimal(o.Fee)}}
	}
	return row
}

func bitgetStrategy(o engine.Order) object {
	status := map[engine.Status]string{engine.Waiting: "pending", engine.Triggered: "success", engine.Canceled: "cancelled", engine.Expired: "failed"}[o.Status]
	row := bitgetOrder(o, object{"category": o.Market, "type": "tpsl", "qty": decimal(o.Qty + o.Money), "posSide": o.PositionSide, "status": status, "createdTime": bitgetTime(o.Created)})
	switch o.Extra["planType"] {
	case "loss_plan":
		row["stopLoss"], row["slOrderType"], row["slLimitPrice"] = decimal(o.Trigger), row["orderType"], decimal(o.Price)
	case "profit_plan":
		row["takeProfit"], row["tpOrderType"], row["tpLimitPrice"] = decimal(o.Trigger), row["orderType"], decimal(o.Price)
	default:
		row["type"], row["triggerPrice"], row["triggerOrderType"] = "trigger", decimal(o.Trigger), row["orderType"]
	}
	delete(row, "orderType")
	return row
}
