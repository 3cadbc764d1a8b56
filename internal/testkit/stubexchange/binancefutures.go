package stubexchange

import (
	"cmp"
	"slices"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// stops returns the list of conditional orders. When one fires, it places an order in the call's list.
func (c binanceCall) stops() string { return c.list + "-stops" }

// serveFutures answers the requests about orders for USD-M and COIN-M futures, also in a portfolio margin account.
func (c binanceCall) serveFutures() (any, error) {
	switch c.route {
	case "POST order":
		return c.placeFutures()
	case "POST order/test":
		_, err := c.futuresOrder()
		return object{}, err
	case "PUT order":
		return c.modifyFutures()
	case "POST batchOrders":
		return c.forEachOrder(binanceCall.placeFutures), nil
	case "PUT batchOrders":
		return c.forEachOrder(binanceCall.modifyFutures), nil
	case "POST algoOrder", "POST algo/order", "POST conditional/order":
		return c.placeStop()
	case "GET order":
		o, err := c.find(c.list, "orderId", "origClientOrderId")
		return binanceFuturesOrder(o), err
	case "DELETE order":
		o, err := c.cancel(c.list, "orderId", "origClientOrderId")
		return binanceFuturesOrder(o), err
	case "GET algoOrder":
		o, err := c.find(c.stops(), "algoId", "clientAlgoId")
		return binanceStopOrder(o), err
	case "DELETE algoOrder", "DELETE algo/order":
		o, err := c.cancel(c.stops(), "algoId", "clientAlgoId")
		return object{"algoId": o.ID, "clientAlgoId": o.ClientID, "code": "200", "msg": "success"}, err
	case "GET openOrders":
		if _, err := c.Instrument(c.market, c.params.text("symbol")); err != nil && c.params.text("symbol") != "" {
			return nil, err
		}
		return describeAll(c.ListedOpen(c.inList(c.list)), binanceFuturesOrder), nil
	case "GET allOrders":
		orders := c.inList(c.list)
		orders.Since = c.startTime()
		return describeAll(binancePage(c.Listed(orders), c.params), binanceFuturesOrder), nil
	case "GET openAlgoOrders":
		return describeAll(c.ListedOpen(c.inList(c.stops())), binanceStopOrder), nil
	case "GET allAlgoOrders":
		return describeAll(binancePage(c.Listed(c.inList(c.stops())), c.params), binanceStopOrder), nil
	case "POST countdownCancelAll":
		return c.setTimer()
	case "DELETE allOpenOrders":
		return c.cancelAll(c.list)
	case "DELETE algoOpenOrders", "DELETE algo/allOpenOrders", "DELETE conditional/allOpenOrders":
		return c.cancelAll(c.stops())
	case "GET userTrades":
		return describeAll(binancePage(c.Fills(c.inList("")), c.params), binanceFuturesTrade), nil
	}
	return c.serveFuturesAccount()
}

// serveFuturesAccount answers the requests about positions, balances and settings.
func (c binanceCall) serveFuturesAccount() (any, error) {
	success := object{"code": 200, "msg": "success"}
	switch c.route {
	case "GET positionRisk":
		return describeAll(c.Positions(c.market), c.describePosition), nil
	case "GET account":
		return object{"assets": describeAll(c.Balances(c.market), binanceFuturesBalance), "positions": describeAll(c.Positions(c.market), c.describePosition)}, nil
	case "GET income":
		types := map[engine.EntryType]string{engine.Transfer: "TRANSFER", engine.Profit: "REALIZED_PNL", engine.Fee: "COMMISSION"}
		typeOf := func(e engine.Entry) string {
			return cmp.Or(map[engine.Cause]string{engine.Reward: "WELCOME_BONUS"}[e.Cause], types[e.Type])
		}
		entries := slices.DeleteFunc(c.Ledger(c.market, c.startTime()), func(e engine.Entry) bool {
			return cmp.Or(c.params.text("incomeType"), typeOf(e)) != typeOf(e)
		})
		return describeAll(binancePage(entries, c.params), func(e engine.Entry) object {
			return object{"tranId": e.ID, "incomeType": typeOf(e), "income": decimal(e.Amount), "asset": e.Asset, "time": e.Time.UnixMilli()}
		}), nil
	case "GET leverageBracket":
		return describeAll(c.Instruments(c.market), func(i engine.Instrument) object {
			return object{"symbol": i.Symbol, "brackets": list{object{"bracket": 1, "initialLeverage": 125, "notionalFloor": 0, "notionalCap": 1e9, "maintMarginRatio": maintenanceMargin, "cum": 0}}}
		}), nil
	case "POST leverage":
		i, err := c.instrument()
		leverage := c.params.number("leverage")
		if err != nil {
			return nil, err
		}
		if leverage != float64(int(leverage)) || leverage < 1 || leverage > 125 {
			return nil, binanceError{-4028, "Leverage is not valid"}
		}
		c.SetLeverage(i, leverage)
		return object{"symbol": i.Symbol, "leverage": leverage, "maxNotionalValue": "1000000000"}, nil
	case "POST marginType":
		mode := map[string]string{"ISOLATED": "isolated", "CROSSED": "cross"}[c.params.text("marginType")]
		switch symbol := c.params.text("symbol"); mode {
		case "":
			return nil, binanceMissing("margintype")
		case c.marginMode(symbol):
			return nil, binanceError{-4046, "No need to change margin type."}
		default:
			c.Set("margin_mode/"+symbol, mode)
			return success, nil
		}
	case "GET positionSide/dual":
		return object{"dualSidePosition": c.Hedge()}, nil
	case "POST positionSide/dual":
		return success, c.SetHedge(c.params.flag("dualSidePosition"))
	case "GET multiAssetsMargin":
		return object{"multiAssetsMargin": strings.EqualFold(c.Setting("multi_assets", "false"), "true")}, nil
	case "POST multiAssetsMargin":
		c.Set("multi_assets", c.params.text("multiAssetsMargin"))
		return success, nil
	case "POST positionMargin", "POST feeBurn", "POST stock/contract", "POST mmpSet", "POST mmpReset": // these change nothing that the engine knows
		return success, nil
	}
	return nil, nil
}

func (c binanceCall) marginMode(symbol string) string {
	return c.Setting("margin_mode/"+symbol, "cross")
}

// futuresOrder reads a plain or a conditional order.
func (c binanceCall) futuresOrder() (engine.Order, error) {
	p := c.params
	i, err := c.instrument()
	if err != nil {
		return engine.Order{}, err
	}
	orderType := cmp.Or(p.text("type"), p.text("strategyType"))
	o := engine.Order{
		Instrument: i, List: c.list, Side: strings.ToLower(p.text("side")), Qty: p.number("quantity"), RefusePassed: true,
		ClientID:   cmp.Or(p.text("newClientOrderId"), p.text("clientAlgoId"), p.text("newClientStrategyId")),
		ReduceOnly: p.flag("reduceOnly"), ClosePosition: p.flag("closePosition"), PositionSide: binancePositionSide(p),
		Extra: map[string]string{"type": orderType, "timeInForce": p.text("timeInForce"), "workingType": p.text("workingType")},
	}
	switch orderType {
	case "STOP", "STOP_MARKET":
		o.When = engine.StopLoss(o.Side)
	case "TAKE_PROFIT", "TAKE_PROFIT_MARKET":
		o.When = engine.TakeProfit(o.Side)
	case "TRAILING_STOP_MARKET":
		if o.Trail = c.Price(i) * p.number("callbackRate") / 100; o.Trail == 0 {
			return o, binanceMissing("callbackRate")
		}
	case "LIMIT", "MARKET":
	default:
		return o, binanceError{-1116, "Invalid orderType."}
	}
	if o.When != engine.Reached {
		if o.Trigger = cmp.Or(p.number("triggerPrice"), p.number("stopPrice")); o.Trigger == 0 {
			return o, binanceMissing("triggerPrice")
		}
	}
	if !strings.HasSuffix(orderType, "MARKET") {
		if o.Price, o.TimeInForce = c.futuresPrice(i), binanceTimeInForce(p.text("timeInForce")); o.Price == 0 {
			return o, binanceMissing("price")
		}
	}
	switch {
	case o.ReduceOnly && (o.PositionSide != "" || o.ClosePosition):
		return o, binanceNotRequired("reduceonly")
	case o.ClosePosition && (o.Qty != 0 || o.Trigger == 0 || o.Price != 0):
		o.ClosePosition = false // the documents forbid this, but do not say that Binance refuses it
	}
	return o, nil
}

// futuresPrice returns an order's limit. With priceMatch it comes from the order book.
func (c binanceCall) futuresPrice(i engine.Instrument) float64 {
	if cmp.Or(c.params.text("priceMatch"), "NONE") != "NONE" {
		return c.Price(i)
	}
	return c.params.number("price")
}

func binancePositionSide(params fields) string {
	return strings.TrimPrefix(strings.ToLower(params.text("positionSide")), "both")
}

func (c binanceCall) placeFutures() (any, error) {
	o, err := c.futuresOrder()
	if err != nil {
		return nil, err
	}
	if o.Trigger != 0 || o.Trail != 0 {
		return nil, binanceError{-4120, "Order type not supported for this endpoint. Please use the Algo Order API endpoints instead."}
	}
	o, err = c.Place(o)
	return binanceFuturesOrder(o), err
}

func (c binanceCall) placeStop() (any, error) {
	o, err := c.futuresOrder()
	if err != nil {
		return nil, err
	}
	if o.Trigger == 0 && o.Trail == 0 {
		return nil, binanceError{-1116, "Invalid orderType."}
	}
	o.List, o.SuccessorList = c.stops(), c.list
	o, err = c.Place(o)
	return binanceStopOrder(o), err
}

// modifyFutures changes the quantity and the price of a limit order.
func (c binanceCall) modifyFutures() (any, error) {
	o, err := c.find(c.list, "orderId", "origClientOrderId")
	if err != nil {
		return nil, err
	}
	quantity, price := c.params.number("quantity"), c.futuresPrice(o.Instrument)
	switch {
	case c.params.text("symbol") == "":
		return nil, binanceMissing("symbol")
	case !strings.EqualFold(c.params.text("side"), o.Side):
		return nil, binanceError{-1117, "Invalid side."}
	case quantity == 0 || price == 0:
		return nil, binanceMissing("price")
	}
	o, err = c.Amend(o.ID, func(o *engine.Order) { o.Qty, o.Price = quantity, price })
	return binanceFuturesOrder(o), err
}

// forEachOrder handles the orders of a batch one by one. The answer has an error in place of each order that has failed.
func (c binanceCall) forEachOrder(handle func(binanceCall) (any, error)) list {
	answers := list{}
	for _, params := range append(c.params.list("batchOrders"), c.params.list("orders")...) {
		c.params = params
		answer, err := handle(c)
		if err != nil {
			answer = c.refusal(err)
		}
		answers = append(answers, answer)
	}
	return answers
}

func (c binanceCall) cancelAll(listName string) (any, error) {
	if c.params.text("symbol") == "" {
		return nil, binanceMissing("symbol")
	}
	c.Cancel(c.inList(listName))
	return object{"code": 200, "msg": "The operation of cancel all open order is done."}, nil
}

func binanceFuturesOrder(o engine.Order) object {
	orderType := "MARKET"
	if o.Price > 0 {
		orderType = "LIMIT"
	}
	return object{
		"symbol": o.Symbol, "orderId": o.ID, "clientOrderId": o.ClientID, "side": strings.ToUpper(o.Side), "positionSide": strings.ToUpper(cmp.Or(o.PositionSide, "both")),
		"type": orderType, "timeInForce": cmp.Or(o.Extra["timeInForce"], "GTC"), "status": binanceStatus(o), "reduceOnly": o.ReduceOnly, "closePosition": o.ClosePosition,
		"price": decimal(o.Price), "stopPrice": "0", "origQty": decimal(o.Qty), "executedQty": decimal(o.Filled), "avgPrice": decimal(o.AveragePrice),
		"cumQuote": decimal(o.Cost), "time": o.Created.UnixMilli(), "updateTime": o.Updated.UnixMilli(),
	}
}

func binanceStopOrder(o engine.Order) object {
	successor := ""
	if o.Successor != 0 {
		successor = decimal(float64(o.Successor))
	}
	return object{
		"symbol": o.Symbol, "algoId": o.ID, "clientAlgoId": o.ClientID, "side": strings.ToUpper(o.Side), "positionSide": strings.ToUpper(cmp.Or(o.PositionSide, "both")),
		"algoType": "CONDITIONAL", "orderType": binanceType(o), "timeInForce": cmp.Or(o.Extra["timeInForce"], "GTC"), "algoStatus": binanceStatus(o),
		"reduceOnly": o.ReduceOnly, "closePosition": o.ClosePosition, "price": decimal(o.Price), "triggerPrice": decimal(o.Trigger), "quantity": decimal(o.Qty),
		"workingType":   cmp.Or(o.Extra["workingType"], "CONTRACT_PRICE"),
		"actualOrderId": successor, "createTime": o.Created.UnixMilli(), "updateTime": o.Updated.UnixMilli(),
	}
}

func binanceFuturesTrade(f engine.Fill) object {
	return object{
		"symbol": f.Order.Symbol, "id": f.ID, "orderId": f.Order.ID, "side": strings.ToUpper(f.Order.Side), "positionSide": strings.ToUpper(cmp.Or(f.Order.PositionSide, "both")),
		"price": decimal(f.Price), "qty": decimal(f.Qty), "quoteQty": decimal(f.Value), "realizedPnl": decimal(f.Profit),
		"commission": decimal(f.Fee), "commissionAsset": f.Order.FeeAsset, "time": f.Time.UnixMilli(), "buyer": f.Order.Side == engine.Buy, "maker": false,
	}
}

func (c binanceCall) describePosition(p engine.Position) object {
	isolated := 0.0
	if c.marginMode(p.Symbol) == "isolated" {
		isolated = initialMargin(c.Account, p) + p.Unrealized
	}
	return object{
		"symbol": p.Symbol, "positionSide": strings.ToUpper(cmp.Or(p.PositionSide, "both")), "positionAmt": decimal(p.Qty), "entryPrice": decimal(p.EntryPrice),
		"markPrice": decimal(p.MarkPrice), "unRealizedProfit": decimal(p.Unrealized), "notional": decimal(p.Value(p.Qty, p.MarkPrice)), "marginAsset": p.SettlesIn(),
		"leverage": decimal(c.Leverage(p.Instrument)), "marginType": c.marginMode(p.Symbol), "liquidationPrice": "0", "isolatedMargin": decimal(isolated),
	}
}

func binanceFuturesBalance(b engine.Balance) object {
	return object{
		"asset": b.Asset, "walletBalance": decimal(b.Total), "unrealizedProfit": decimal(b.Unrealized), "marginBalance": decimal(b.Total + b.Unrealized),
		"initialMargin": "0", "availableBalance": decimal(b.Total + b.Unrealized),
	}
}
