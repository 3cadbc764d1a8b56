package stubexchange

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// placeFutures places an order of the classic API. Orders for copy trading have a list of their own.
func (a kucoinAccount) placeFutures(route string, f fields) (object, error) {
	o, err := a.newOrder("futures", f)
	if err != nil {
		return nil, err
	}
	if o.Kind == engine.Linear { // an amount of money becomes lots at the order's own price
		coins := cmp.Or(f.number("qty"), f.number("valueQty")/cmp.Or(o.Price, a.Price(o.Instrument), 1))
		o.Qty = cmp.Or(o.Qty, math.Floor(coins/o.ContractSize))
	}
	if strings.Contains(route, "copy-trade") {
		o.List = "copy-trading"
	}
	if strings.HasSuffix(route, "st-orders") {
		o.Then = kucoinStops(f.number("triggerStopDownPrice"), f.number("triggerStopUpPrice"))
	} else if when, isStop := map[string]engine.Direction{"down": engine.Falls, "up": engine.Rises}[f.text("stop")]; isStop {
		o.Trigger, o.When = f.number("stopPrice"), when
	}
	if f.flag("closeOrder") { // KuCoin chooses the side and the size
		positions := a.Positions()
		at := slices.IndexFunc(positions, func(p engine.Position) bool { return p.Instrument == o.Instrument && p.PositionSide == o.PositionSide })
		if at < 0 {
			return nil, engine.ErrNothingToReduce
		}
		o.Side, o.Qty, o.ClosePosition = engine.Opposite(positions[at].Side()), 0, true
	}
	if strings.HasSuffix(route, "/test") {
		return object{"orderId": "test"}, nil
	}
	return a.place(o)
}

// kucoinStops returns the market orders that close a position when the price falls or rises to a trigger. A trigger can be 0.
func kucoinStops(down, up float64) []engine.Order {
	stops := []engine.Order{{Trigger: down, When: engine.Falls, ReduceOnly: true}, {Trigger: up, When: engine.Rises, ReduceOnly: true}}
	return slices.DeleteFunc(stops, func(o engine.Order) bool { return !(o.Trigger > 0) })
}

// serveFutures answers the requests of the classic API for futures.
func (a kucoinAccount) serveFutures(c kucoinCall) (any, error) {
	if a.isUnified() {
		return nil, errKuCoinAccountMode
	}
	orders := engine.Filter{Market: "futures", Symbol: c.text("symbol"), List: engine.Plain, Match: kucoinIsPlaced}
	stops := engine.Filter{Market: "futures", Symbol: c.text("symbol"), List: engine.Plain, Match: kucoinIsWaiting}
	switch c.route {
	case "POST v1/orders", "POST v1/orders/test", "POST v1/st-orders",
		"POST v1/copy-trade/futures/orders", "POST v1/copy-trade/futures/orders/test", "POST v1/copy-trade/futures/st-orders":
		return a.placeFutures(c.route, c.fields)
	case "POST v1/orders/multi":
		return kucoinEach(c.batch, nil, func(f fields) (object, error) { return a.placeFutures(c.route, f) }), nil
	case "GET v1/orders":
		return kucoinPage(a.withStatus(orders, c.text("status")), c.fields, describeKuCoinOrder), nil
	case "GET v1/stopOrders":
		return kucoinPage(a.Open(stops), c.fields, describeKuCoinOrder), nil
	case "DELETE v1/orders", "DELETE v3/orders":
		return a.cancel(orders)
	case "DELETE v1/stopOrders":
		return a.cancel(stops)
	case "GET v1/positions":
		return describeAll(a.Positions(), func(p engine.Position) object { return a.describePosition(p, "currentQty") }), nil
	case "GET v2/position/getPositionMode":
		return object{"positionMode": map[bool]int{false: 0, true: 1}[a.Hedge()]}, nil
	case "GET v2/position/getMarginMode":
		return object{"symbol": c.text("symbol"), "marginMode": strings.ToUpper(a.Setting("margin_mode/"+c.text("symbol"), "isolated"))}, nil
	case "GET v1/account-overview":
		return a.futuresBalance(cmp.Or(c.text("currency"), "XBT")), nil
	case "GET v1/transaction-history":
		return a.futuresLedger(c.fields), nil
	}
	switch route, id := kucoinCutID(c.route); route {
	case "GET v1/orders":
		return a.find(engine.Filter{Market: "futures", ID: id}, describeKuCoinOrder)
	case "DELETE v1/orders":
		return a.cancel(engine.Filter{Market: "futures", ID: id})
	}
	return nil, errKuCoinEndpoint
}

// describeKuCoinPosition describes a position. The two APIs have different names for its signed size.
func (a kucoinAccount) describePosition(p engine.Position, size string) object {
	return object{
		"symbol": p.Symbol, size: kucoinNumber(p.Qty), "positionSide": strings.ToUpper(cmp.Or(p.PositionSide, "both")), "isOpen": true, "marginMode": "ISOLATED",
		"avgEntryPrice": kucoinNumber(p.EntryPrice), "markPrice": kucoinNumber(p.MarkPrice), "unrealisedPnl": kucoinNumber(p.Unrealized),
		"leverage": kucoinNumber(a.Leverage(p.Instrument)),
	}
}

func (a kucoinAccount) futuresBalance(currency string) object {
	var found engine.Balance
	for _, b := range a.Balances("futures") {
		if kucoinFuturesCoin(b.Asset) == currency {
			found = b
		}
	}
	return object{"currency": currency, "accountEquity": kucoinNumber(found.Total + found.Unrealized), "availableBalance": kucoinNumber(found.Free)}
}

func (a kucoinAccount) futuresLedger(q fields) object {
	const pageSize = 50
	offset := parseID(q.text("offset"))
	entries := slices.DeleteFunc(a.Ledger("futures", kucoinStart(q)), func(e engine.Entry) bool {
		return kucoinFuturesCoin(e.Asset) != q.text("currency") || offset != 0 && e.ID >= offset
	})
	slices.Reverse(entries)
	return object{"hasMore": len(entries) > pageSize, "dataList": describeAll(entries[:min(len(entries), pageSize)], func(e engine.Entry) object {
		kind := "RealisedPNL"
		if e.Type == engine.Transfer {
			kind = map[bool]string{true: "TransferIn", false: "TransferOut"}[e.Amount > 0]
		}
		return object{"offset": e.ID, "time": e.Time.UnixMilli(), "type": kind, "status": "Completed", "currency": q.text("currency"), "amount": kucoinNumber(e.Amount)}
	})}
}

// placeUnified places an order of the API for unified accounts. Its margin orders borrow automatically.
func (a kucoinAccount) placeUnified(f fields) (object, error) {
	market := map[string]string{"SPOT": "spot", "FUTURES": "futures", "MARGIN": "margin", "CROSS": "margin", "ISOLATED": "margin"}[f.text("tradeType")]
	o, err := a.newOrder(cmp.Or(market, "none"), f)
	if err != nil {
		return nil, err
	}
	o.Borrow = f.text("tradeType") == "MARGIN" || market == "margin" && f.flag("autoBorrow")
	switch unit := f.text("sizeUnit"); {
	case unit == "QUOTECCY" && o.Kind == engine.Spot && o.Price == 0:
		o.Qty, o.Money = 0, o.Qty
	case unit != map[bool]string{true: "BASECCY", false: "UNIT"}[o.Kind == engine.Spot]:
		return nil, kucoinError{"100040", "The sizeUnit parameter is invalid."}
	}
	if o.Trigger = f.number("triggerPrice"); o.Trigger != 0 {
		if o.When = map[string]engine.Direction{"DOWN": engine.Falls, "UP": engine.Rises}[f.text("triggerDirection")]; o.When == engine.Reached {
			return nil, engine.ErrInvalid
		}
	}
	if down, up := f.number("slTriggerPrice"), f.number("tpTriggerPrice"); o.Kind != engine.Spot {
		if o.Side == engine.Sell {
			down, up = up, down
		}
		o.Then = kucoinStops(down, up)
	}
	return a.place(o)
}

func describeKuCoinUnifiedOrder(o engine.Order) object {
	status := map[engine.Status]int{engine.Waiting: 0, engine.Resting: 2, engine.Filled: 3, engine.Canceled: 5, engine.Expired: 5}[o.Status]
	if o.Filled > 0 {
		status = map[int]int{2: 4, 3: 3, 5: 6}[status]
	}
	row := object{
		"orderId": strconv.Itoa(o.ID), "clientOid": o.ClientID, "symbol": o.Symbol, "side": strings.ToUpper(o.Side), "tradeType": strings.ToUpper(o.Market),
		"orderType": map[bool]string{true: "MARKET", false: "LIMIT"}[o.Price == 0], "price": decimal(o.Price), "status": status, "orderTime": o.Created.UnixNano(),
		"size": decimal(o.Qty), "sizeUnit": "BASECCY", "filledSize": decimal(o.Filled), "avgPrice": decimal(o.AveragePrice), "fee": decimal(o.Fee), "feeCurrency": o.FeeAsset,
		"triggerPrice": decimal(o.Trigger), "triggerDirection": map[engine.Direction]string{engine.Falls: "DOWN", engine.Rises: "UP"}[o.When],
		"reduceOnly": o.ReduceOnly, "positionSide": strings.ToUpper(cmp.Or(o.PositionSide, "both")),
	}
	if o.Kind != engine.Spot {
		row["sizeUnit"] = "UNIT"
	} else if o.Money > 0 {
		row["sizeUnit"], row["size"], row["filledSize"] = "QUOTECCY", decimal(o.Money), decimal(o.Cost)
	}
	return row
}

// serveUnified answers the requests below /api/ua. A classic account can place orders there too.
func (a kucoinAccount) serveUnified(c kucoinCall) (any, error) {
	method, path, _ := strings.Cut(c.route, " ua/")
	_, path, _ = strings.Cut(path, "/") // the version
	mode, rest, _ := strings.Cut(path, "/")
	if mode != "account" && mode != strings.ToLower(a.Setting("accountMode", "CLASSIC")) {
		return nil, errKuCoinAccountMode
	}
	one := engine.Filter{Market: strings.ToLower(c.text("tradeType")), Symbol: c.text("symbol"), ID: cmp.Or(parseID(c.text("orderId")), -1)}
	listed := engine.Filter{Market: one.Market, Symbol: one.Symbol, Since: kucoinStart(c.fields), Match: func(o engine.Order) bool {
		return (o.Trigger > 0) == (c.text("orderFilter") == "ADVANCED")
	}}
	switch method + " " + rest {
	case "POST order/place":
		return a.placeUnified(c.fields)
	case "POST order/place-batch":
		return object{"items": kucoinEach(c.list("orderList"), c.fields, a.placeUnified)}, nil
	case "POST order/cancel":
		return a.cancel(one)
	case "GET order/detail":
		return a.find(one, describeKuCoinUnifiedOrder)
	case "GET order/open-list":
		return kucoinPage(a.Open(listed), c.fields, describeKuCoinUnifiedOrder), nil
	case "GET order/history":
		return kucoinPageBefore(a.withStatus(listed, "done"), c.fields, func(o engine.Order) int { return o.ID }, describeKuCoinUnifiedOrder), nil
	case "GET position/open-list":
		return describeAll(a.Positions(), func(p engine.Position) object { return a.describePosition(p, "size") }), nil
	case "GET account/overview":
		return object{"accountType": "UNIFIED", "equity": decimal(a.Equity("trade") + a.Equity("futures"))}, nil
	case "GET account/balance", "GET balance":
		return object{"accountType": "UNIFIED", "accounts": list{object{"currencies": describeAll(a.Balances("trade"), func(b engine.Balance) object {
			return object{"currency": b.Asset, "equity": decimal(b.Total), "balance": decimal(b.Total), "available": decimal(b.Free), "hold": decimal(b.Locked)}
		})}}}, nil
	case "GET ledger":
		return a.unifiedLedger(c.fields), nil
	}
	return nil, errKuCoinEndpoint
}

func (a kucoinAccount) unifiedLedger(q fields) object {
	entries := append(a.Ledger("trade", kucoinStart(q)), a.Ledger("futures", kucoinStart(q))...)
	slices.SortFunc(entries, func(x, y engine.Entry) int { return x.ID - y.ID })
	return kucoinPageBefore(entries, q, func(e engine.Entry) int { return e.ID }, func(e engine.Entry) object {
		kind := map[engine.EntryType]string{engine.Transfer: "TRANSFER", engine.Trade: "SPOT_EXCHANGE", engine.Profit: "FUTURES_EXCHANGE_CLOSE", engine.Fee: "DEDUCTION_FEES"}
		return object{
			"id": strconv.Itoa(e.ID), "ts": e.Time.UnixNano(), "businessType": kind[e.Type], "currency": e.Asset,
			"direction": map[bool]string{true: "IN", false: "OUT"}[e.Amount > 0], "amount": decimal(math.Abs(e.Amount)),
		}
	})
}
