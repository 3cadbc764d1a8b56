package stubexchange

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"warder/internal/testkit/stubexchange/engine"
)

// serveFutures serves /api/v2/mix. Stop orders are in the lists "normal_plan", "track_plan" and "profit_loss".
func (c bitgetCall) serveFutures(route string) Response {
	orders := engine.Filter{Market: c.market(), Symbol: c.symbol(), List: engine.Plain}
	switch route {
	case "account/account":
		mode := map[bool]string{true: "isolated", false: "crossed"}[c.account.Setting("margin_mode/"+c.symbol(), "") == "isolated"]
		return bitgetData(object{"marginCoin": c.text("marginCoin"), "posMode": c.positionMode(), "marginMode": mode})
	case "account/accounts":
		return bitgetData(describeAll(c.account.Balances(c.market()), func(b engine.Balance) object {
			return object{"marginCoin": b.Asset, "available": decimal(b.Free), "locked": "0", "accountEquity": decimal(b.Total + b.Unrealized), "usdtEquity": decimal(b.Dollars)}
		}))
	case "account/bill":
		bills := describeAll(c.ledger(c.market()), func(e engine.Entry) object {
			kind := bitgetEntryType(e, "trans_from_exchange", "trans_to_exchange", "close_long")
			return object{"billId": strconv.Itoa(e.ID), "amount": decimal(e.Amount), "fee": "0", "businessType": kind, "coin": e.Asset, "cTime": bitgetTime(e.Time)}
		})
		return bitgetData(object{"bills": bills, "endId": bitgetLastID(bills, "billId")})
	case "account/set-leverage":
		return c.setLeverage(c.symbol())
	case "account/set-all-leverage":
		return c.setLeverage("")
	case "account/set-margin-mode":
		c.account.Set("margin_mode/"+c.symbol(), bitgetMarginMode(c.word("marginMode")))
		return bitgetData(object{"symbol": c.symbol(), "marginMode": c.text("marginMode")})
	case "account/set-position-mode":
		return c.setPositionMode(c.word("posMode"))
	case "account/set-margin", "account/set-auto-margin", "account/set-asset-mode":
		return bitgetData("success")
	case "position/all-position":
		return bitgetData(describeAll(c.account.Positions(c.market()), func(p engine.Position) object {
			if p.Kind == engine.Inverse { // the size counts coins
				p.Qty /= p.MarkPrice
			}
			return c.describePosition(p)
		}))
	case "order/place-order":
		return c.place(c.readFuturesOrder())
	case "order/batch-place-order":
		return c.placeAll(bitgetCall.readFuturesOrder, "symbol", "productType", "marginMode")
	case "order/place-plan-order":
		return c.place(c.readFuturesPlan())
	case "order/place-tpsl-order":
		return c.placeFuturesStop()
	case "order/place-pos-tpsl":
		stops := bitgetStops("profit_loss", c.closingSide("holdSide"), c.stop("stopLossTriggerPrice", "stopLossExecutePrice"), c.stop("stopSurplusTriggerPrice", "stopSurplusExecutePrice"))
		return c.placeStops(stops, 0)
	case "order/close-positions":
		return c.closePositions(c.word("holdSide"))
	case "order/modify-order":
		return c.amend(c.number("newSize"), c.number("newPrice"), 0, engine.Plain)
	case "order/modify-plan-order":
		return c.amend(c.number("newSize"), c.number("newPrice"), c.number("newTriggerPrice"), "normal_plan", "track_plan")
	case "order/modify-tpsl-order":
		o, err := c.find("profit_loss")
		if err == nil {
			o, err = c.account.Amend(o.ID, func(o *engine.Order) {
				o.Qty, o.Price, o.Trigger = cmp.Or(c.number("size"), o.Qty), c.number("executePrice"), cmp.Or(c.number("triggerPrice"), math.NaN())
			})
		}
		return bitgetOutcome(o, err)
	case "order/cancel-order":
		return c.cancel(engine.Plain)
	case "order/batch-cancel-orders":
		return c.cancelAll(orders, "orderIdList")
	case "order/cancel-all-orders":
		return c.cancelAll(engine.Filter{Market: c.market(), List: engine.Plain}, "")
	case "order/cancel-plan-order":
		if orders.List = cmp.Or(c.word("planType"), "normal_plan"); orders.List != "normal_plan" && orders.List != "track_plan" {
			orders.List, orders.Match = "profit_loss", func(o engine.Order) bool { return o.Extra["planType"] == c.word("planType") }
		}
		return c.cancelAll(orders, "orderIdList")
	case "order/detail":
		o, err := c.find(engine.Plain)
		if err != nil {
			return bitgetError("40109", "The data of the order cannot be found, please confirm the order number")
		}
		row := bitgetFuturesOrder(o)
		row["state"] = row["status"]
		return bitgetData(row)
	case "order/orders-pending", "order/orders-history":
		return bitgetEntrusted(c.orders(c.market(), engine.Plain, route == "order/orders-pending"))
	case "order/orders-plan-pending", "order/orders-plan-history":
		return bitgetEntrusted(c.orders(c.market(), cmp.Or(c.word("planType"), "none"), route == "order/orders-plan-pending"))
	}
	return notFound(c.request)
}

// readFuturesOrder reads an order with its preset stops.
func (c bitgetCall) readFuturesOrder() (engine.Order, error) {
	o, err := c.readFuturesTerms()
	o.Then = bitgetStops("profit_loss", engine.Opposite(o.Side),
		c.stop("presetStopLossPrice", "presetStopLossExecutePrice"), c.stop("presetStopSurplusPrice", "presetStopSurplusExecutePrice"))
	return o, err
}

// readFuturesTerms reads what orders and plans have in common. One-way mode ignores tradeSide. Hedge mode requires it, and ignores reduceOnly.
func (c bitgetCall) readFuturesTerms() (engine.Order, error) {
	o, err := c.newOrder(c.market(), "size", "price")
	if o.Kind == engine.Spot {
		if err != nil {
			return o, err
		}
		return o, engine.ErrUnknownSymbol
	}
	if o.Kind == engine.Inverse { // the size counts coins
		o.Qty *= cmp.Or(o.Price, c.account.Price(o.Instrument))
	}
	switch tradeSide := c.word("tradeSide"); {
	case !c.account.Hedge():
		o.ReduceOnly = c.text("reduceOnly") == "YES" || c.text("reduceOnly") == "yes"
	case tradeSide == "open":
		o.PositionSide = bitgetHoldSide(o.Side)
	case tradeSide == "close":
		o.PositionSide, o.Side = bitgetHoldSide(o.Side), engine.Opposite(o.Side)
	}
	return o, err
}

func (c bitgetCall) readFuturesPlan() (engine.Order, error) {
	o, err := c.readFuturesTerms()
	o.List, o.SuccessorList, o.Trigger = c.word("planType"), engine.Plain, cmp.Or(c.number("triggerPrice"), math.NaN())
	switch {
	case o.List == "normal_plan":
		o.Then = bitgetStops("profit_loss", engine.Opposite(o.Side),
			c.stop("stopLossTriggerPrice", "stopLossExecutePrice"), c.stop("stopSurplusTriggerPrice", "stopSurplusExecutePrice"))
	case o.List == "track_plan" && o.Price == 0 && c.number("callbackRatio") > 0:
		o.Trail, o.Trigger = c.account.Price(o.Instrument)*min(c.number("callbackRatio"), 10)/100, 0
	default:
		err = engine.ErrInvalid
	}
	return o, err
}

func (c bitgetCall) placeFuturesStop() Response {
	side, stop, planType := c.closingSide("holdSide"), c.stop("triggerPrice", "executePrice"), c.word("planType")
	var stops []engine.Order
	switch planType {
	case "loss_plan", "pos_loss":
		stops = bitgetStops("profit_loss", side, stop, bitgetStop{})
	case "profit_plan", "pos_profit":
		stops = bitgetStops("profit_loss", side, bitgetStop{}, stop)
	case "moving_plan":
		stops = bitgetStops("profit_loss", side, bitgetStop{}, bitgetStop{trigger: stop.trigger})
	}
	for _, o := range stops {
		o.Extra["planType"] = planType
	}
	if planType == "pos_loss" || planType == "pos_profit" {
		return c.placeStops(stops, 0)
	}
	return c.placeStops(stops, cmp.Or(c.number("size"), math.NaN()))
}

// placeStops places the stops of a position. A quantity of 0 is the whole position.
func (c bitgetCall) placeStops(stops []engine.Order, qty float64) Response {
	i, err := c.account.Instrument(c.market(), c.symbol())
	if err != nil || i.Kind == engine.Spot && c.text("category") == "" {
		return bitgetOutcome(engine.Order{}, engine.ErrUnknownSymbol)
	}
	for at := range stops {
		o := &stops[at]
		o.Instrument, o.Qty, o.ClosePosition, o.RefusePassed, o.ClientID = i, qty, qty == 0, true, c.text("clientOid")
		if o.Borrow = i.Market == "MARGIN"; c.account.Hedge() && i.Kind != engine.Spot {
			o.PositionSide = bitgetHoldSide(engine.Opposite(o.Side))
		}
	}
	if stops, err = c.account.PlaceOCO(stops...); err != nil {
		return bitgetOutcome(engine.Order{}, err)
	}
	return bitgetOutcome(stops[0], nil)
}

// closingSide returns the side that closes the position which a parameter names, or "".
func (c bitgetCall) closingSide(name string) string {
	return map[string]string{"long": engine.Sell, "buy": engine.Sell, "short": engine.Buy, "sell": engine.Buy}[c.word(name)]
}

// closePositions closes positions at the market's price. One-way mode ignores holdSide.
func (c bitgetCall) closePositions(holdSide string) Response {
	closed := list{}
	for _, p := range c.account.Positions(c.market()) {
		if (c.symbol() == "" || c.symbol() == p.Symbol) && (holdSide == "" || p.PositionSide == "" || p.PositionSide == holdSide) {
			o, err := c.account.Place(engine.Order{Instrument: p.Instrument, Side: engine.Opposite(p.Side()), PositionSide: p.PositionSide, ClosePosition: true})
			if err != nil {
				return bitgetOutcome(o, err)
			}
			closed = append(closed, bitgetIDs(o))
		}
	}
	return bitgetData(object{"successList": closed, "failureList": list{}, "list": closed})
}

// setLeverage sets the leverage of a symbol, or of all symbols of the market. The engine keeps the higher leverage of both sides.
func (c bitgetCall) setLeverage(symbol string) Response {
	leverage := max(c.number("leverage"), c.number("longLeverage"), c.number("shortLeverage"))
	if leverage < 1 || math.IsNaN(leverage) {
		return bitgetOutcome(engine.Order{}, engine.ErrInvalid)
	}
	for _, i := range c.account.Instruments(c.market()) {
		if symbol == "" || symbol == i.Symbol {
			c.account.SetLeverage(i, leverage)
		}
	}
	return bitgetData(object{"symbol": symbol, "longLeverage": decimal(leverage), "shortLeverage": decimal(leverage)})
}

func (c bitgetCall) positionMode() string {
	if c.account.Hedge() {
		return "hedge_mode"
	}
	return "one_way_mode"
}

func (c bitgetCall) setPositionMode(mode string) Response {
	err := engine.ErrInvalid
	if mode == "hedge_mode" || mode == "one_way_mode" {
		err = c.account.SetHedge(mode == "hedge_mode")
	}
	if err != nil {
		return bitgetOutcome(engine.Order{}, err)
	}
	return bitgetData(object{"posMode": mode})
}

// ledger returns a page of a wallet's entries.
func (c bitgetCall) ledger(wallets ...string) []engine.Entry {
	var entries []engine.Entry
	for _, wallet := range wallets {
		entries = slices.Concat(entries, c.account.Ledger(wallet, c.since()))
	}
	return bitgetPage(c, entries, func(e engine.Entry) int { return e.ID })
}

func bitgetEntryType(e engine.Entry, in, out, trade string) string {
	switch {
	case e.Type != engine.Transfer:
		return trade
	case e.Amount > 0:
		return in
	}
	return out
}

func (c bitgetCall) describePosition(p engine.Position) object {
	return object{
		"symbol": p.Symbol, "marginCoin": p.SettlesIn(), "holdSide": bitgetHoldSide(p.Side()), "total": decimal(p.Size()), "available": decimal(p.Size()),
		"leverage": decimal(c.account.Leverage(p.Instrument)), "openPriceAvg": decimal(p.EntryPrice), "markPrice": decimal(p.MarkPrice),
		"unrealizedPL": decimal(p.Unrealized), "posMode": c.positionMode(),
		"marginMode": map[bool]string{false: "crossed", true: "isolated"}[c.account.Setting("margin_mode/"+p.Symbol, "") == "isolated"],
	}
}

// bitgetHoldSide returns the side of the position that an order opens.
func bitgetHoldSide(side string) string {
	return map[string]string{engine.Buy: engine.Long, engine.Sell: engine.Short}[side]
}

func bitgetMarginMode(mode string) string {
	if mode == "crossed" {
		return "cross"
	}
	return mode
}

// bitgetEntrusted describes a page of orders. An empty list is null.
func bitgetEntrusted(orders []engine.Order) Response {
	rows := describeAll(orders, bitgetFuturesOrder)
	if len(rows) == 0 {
		rows = nil
	}
	return bitgetData(object{"entrustedList": rows, "endId": bitgetLastID(rows, "orderId")})
}

// bitgetFuturesOrder describes an order. In hedge mode, side is that of the position. The lists of plans do not show reduceOnly.
func bitgetFuturesOrder(o engine.Order) object {
	row := bitgetOrder(o, object{
		"size": decimal(o.Qty), "price": decimal(o.Price), "marginCoin": o.SettlesIn(), "cTime": bitgetTime(o.Created),
		"posMode": "one_way_mode", "posSide": "net", "tradeSide": o.Side + "_single", "marginMode": "crossed",
	})
	if price := cmp.Or(o.Price, o.AveragePrice, o.Trigger); o.Kind == engine.Inverse && price > 0 { // the size counts coins
		row["size"] = decimal(o.Qty / price)
	}
	if o.PositionSide != "" {
		row["posMode"], row["posSide"], row["tradeSide"] = "hedge_mode", o.PositionSide, "open"
		if bitgetHoldSide(o.Side) != o.PositionSide {
			row["side"], row["tradeSide"] = engine.Opposite(o.Side), "close"
		}
	}
	if o.List != engine.Plain {
		row["planType"], row["triggerPrice"], row["executePrice"] = cmp.Or(o.Extra["planType"], o.List), decimal(o.Trigger), decimal(o.Price)
		row["triggerType"] = "fill_price"
		if row["planStatus"] = bitgetStatus(o); o.Status == engine.Triggered {
			row["planStatus"] = "executed"
		}
		return row
	}
	row["status"], row["baseVolume"], row["quoteVolume"], row["priceAvg"], row["reduceOnly"] = bitgetStatus(o), decimal(o.Filled), decimal(o.Cost), decimal(o.AveragePrice), "NO"
	if o.ReduceOnly {
		row["reduceOnly"] = "YES"
	}
	return row
}
