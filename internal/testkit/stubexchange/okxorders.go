package stubexchange

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// orderAction returns the function that executes one order of a request, or nil if the endpoint is not about orders.
func (a okxAccount) orderAction(path string) func(fields) (id int, err error) {
	switch path {
	case "trade/order", "trade/batch-orders":
		return a.placeOrder
	case "trade/order-algo":
		return a.placeAlgo
	case "trade/amend-order", "trade/amend-batch-orders":
		return a.amendOrder
	case "trade/amend-algos":
		return a.amendStop
	case "trade/cancel-order", "trade/cancel-batch-orders":
		return func(f fields) (int, error) { return a.cancel(okxOrderFilter(f)) }
	case "trade/cancel-algos", "trade/cancel-advance-algos":
		return a.stopAlgo(okxAlgoTypes...)
	case "tradingBot/grid/order-algo", "tradingBot/dca/create", "tradingBot/recurring/order-algo":
		return a.startStrategy
	case "tradingBot/grid/stop-order-algo":
		return a.stopAlgo("grid", "contract_grid")
	case "tradingBot/dca/stop":
		return a.stopAlgo("spot_dca", "contract_dca")
	case "tradingBot/recurring/stop-order-algo", "tradingBot/recurring/pause":
		return a.stopAlgo("recurring")
	case "tradingBot/signal/stop-order-algo", "tradingBot/signal/close-position", "tradingBot/grid/close-position":
		return func(fields) (int, error) { return 0, engine.ErrNotFound } // no strategy of the stub has a position of its own
	}
	return nil
}

// okxAlgoTypes are the values of ordType for algo orders. The engine has a list for each.
var okxAlgoTypes = []string{"conditional", "oco", "trigger", "move_order_stop", "chase", "twap", "iceberg", "smart_iceberg"}

// newOrder reads the parameters that all types of orders have.
func (a okxAccount) newOrder(f fields) (o engine.Order, err error) {
	level, mode := a.level(), f.text("tdMode")
	isMargin := mode == "isolated" || mode == "cross" && level == okxFuturesMode
	if o.Instrument, err = a.instrument(f.text("instId"), isMargin); err != nil {
		return o, err
	}
	o.Side, o.Qty, o.Extra = f.text("side"), f.number("sz"), map[string]string{}
	for name := range f {
		o.Extra[name] = f.text(name)
	}
	o.ReduceOnly = f.flag("reduceOnly") && o.Kind != engine.Spot && (level == okxFuturesMode || level == okxMultiCurrencyMode)
	switch {
	case mode != "cross" && mode != "isolated" && (mode != "cash" || o.Kind != engine.Spot):
		return o, okxBadParameter("tdMode")
	case o.Market == "SPOT":
		o.Borrow = mode == "cross" && a.Setting("autoLoan", "false") == "true"
		o.FeeInQuote = a.Setting("feeType", "0") == "1"
	case level == okxSpotMode, o.Market == "MARGIN" && level != okxFuturesMode:
		return o, errOKXAccountMode
	case o.Market == "MARGIN" && f.text("ccy") == "":
		return o, okxBadParameter("ccy")
	case o.Market == "MARGIN":
		if o.Borrow = true; a.Hedge() { // the engine applies the position mode to margin too
			o.PositionSide = map[bool]string{true: engine.Long, false: engine.Short}[(o.Side == engine.Buy) != o.ReduceOnly]
		}
	case f.text("posSide") == engine.Long || f.text("posSide") == engine.Short:
		o.PositionSide, o.ReduceOnly = f.text("posSide"), false
	case f.text("posSide") != "" && f.text("posSide") != "net":
		return o, okxBadParameter("posSide")
	}
	return o, nil
}

// okxSetUnit makes the size of a market order an amount of money, if OKX reads it so. Margin orders ignore tgtCcy.
func okxSetUnit(o *engine.Order, tgtCcy string) {
	if o.Price != 0 || o.ContractSize != 0 {
		return
	}
	if o.Market == "MARGIN" || tgtCcy == "" {
		tgtCcy = map[string]string{engine.Buy: "quote_ccy", engine.Sell: "base_ccy"}[o.Side]
	}
	if tgtCcy == "quote_ccy" {
		o.Qty, o.Money = 0, o.Qty
	}
}

func (a okxAccount) placeOrder(f fields) (int, error) {
	o, err := a.newOrder(f)
	if err != nil {
		return 0, err
	}
	o.ClientID = f.text("clOrdId")
	timeInForce, isLimit := map[string]engine.TimeInForce{"limit": engine.GTC, "post_only": engine.PostOnly, "fok": engine.FOK, "ioc": engine.IOC}[f.text("ordType")]
	switch {
	case isLimit:
		if o.Price, o.TimeInForce = f.number("px"), timeInForce; o.Price == 0 {
			return 0, okxBadParameter("px")
		}
		if f.text("pxAmendType") == "1" {
			o.Price = a.withinBand(&o)
		}
	case f.text("ordType") == "market":
		okxSetUnit(&o, f.text("tgtCcy"))
	case f.text("ordType") != "optimal_limit_ioc" || o.ContractSize == 0:
		return 0, okxBadParameter("ordType")
	}
	if o.Then, err = a.attachedOrders(o, append(f.list("attachAlgoOrds"), f)); err != nil {
		return 0, err
	}
	placed, err := a.Place(o)
	if errors.Is(err, engine.ErrWouldTake) { // OKX accepts the order, and cancels it
		placed, err = a.Rest(o), nil
		a.Cancel(engine.Filter{ID: placed.ID})
	}
	return placed.ID, err
}

// withinBand returns an order's limit price, or the nearest one that the price band allows.
func (a okxAccount) withinBand(o *engine.Order) float64 {
	band, market := a.Rules(o.Instrument).Band*0.999, a.Price(o.Instrument) // so that rounding leaves it inside
	switch {
	case band == 0:
		return o.Price
	case o.Side == engine.Buy:
		return min(o.Price, market*(1+band))
	}
	return max(o.Price, market*(1-band))
}

// okxStops returns the stop-loss and the take-profit that some parameters describe, as copies of an order. Ratios refer to the entry price.
func okxStops(o engine.Order, f fields, entry float64) (stops []engine.Order, err error) {
	for _, kind := range []string{"sl", "tp"} {
		stop := o
		stop.Trigger, stop.Price, stop.When, stop.SuccessorList = f.number(kind+"TriggerPx"), f.number(kind+"OrdPx"), engine.StopLoss(o.Side), engine.Plain
		if kind == "tp" {
			stop.When = engine.TakeProfit(o.Side)
		}
		if ratio := f.number(kind + "TriggerRatio"); ratio != 0 {
			stop.Trigger = entry * map[engine.Direction]float64{engine.Rises: 1 + ratio, engine.Falls: 1 - ratio}[stop.When]
		}
		switch {
		case stop.Trigger == 0 && stop.Price == 0:
			continue
		case kind == "tp" && f.text("tpOrdKind") == "limit":
			if stop.Trigger, stop.SuccessorList = 0, ""; stop.Price <= 0 || o.ContractSize == 0 {
				return nil, okxError{"51094", "A limit take-profit needs a price, and is only for futures."}
			}
		case !(stop.Trigger > 0) || !(stop.Price > 0 || stop.Price == -1):
			return nil, okxBadParameter(kind + "OrdPx")
		}
		stop.Price = max(stop.Price, 0) // -1 is the market's price
		stops = append(stops, stop)
	}
	return stops, nil
}

// attachedOrders returns the stops that OKX places when an order has filled. Its documents do not say that it checks their triggers.
func (a okxAccount) attachedOrders(parent engine.Order, attached []fields) (all []engine.Order, err error) {
	closing := engine.Order{Instrument: parent.Instrument, Side: engine.Opposite(parent.Side), List: "conditional", ReduceOnly: !parent.Reduces()}
	for _, f := range attached {
		stops, err := okxStops(closing, f, cmp.Or(parent.Price, parent.Trigger, a.Price(parent.Instrument)))
		if err != nil {
			return nil, err
		}
		all = append(all, stops...)
	}
	return all, nil
}

func (a okxAccount) placeAlgo(f fields) (int, error) {
	o, err := a.newOrder(f)
	if err != nil {
		return 0, err
	}
	o.List, o.ClientID = f.text("ordType"), f.text("algoClOrdId")
	orders, tgtCcy := []engine.Order{o}, "" // only the type conditional has tgtCcy
	switch first := &orders[0]; o.List {
	case "conditional", "oco":
		if orders, err = a.stopOrders(o, f); o.List == "conditional" {
			tgtCcy = f.text("tgtCcy")
		}
	case "trigger":
		first.Trigger, first.Price, first.SuccessorList, first.ReduceOnly = f.number("triggerPx"), max(f.number("orderPx"), 0), engine.Plain, false
		if first.Then, err = a.attachedOrders(*first, f.list("attachAlgoOrds")); first.Trigger == 0 || first.Price == 0 && f.number("orderPx") != -1 {
			err = okxBadParameter("orderPx")
		}
	case "move_order_stop":
		first.Trail, first.SuccessorList = cmp.Or(f.number("callbackSpread"), f.number("callbackRatio")*a.Price(o.Instrument)), engine.Plain
		if !(first.Trail > 0) {
			err = okxBadParameter("callbackRatio")
		}
	case "chase":
		if first.Strategy = true; o.ContractSize == 0 {
			err = okxBadParameter("ordType")
		}
	case "twap", "iceberg", "smart_iceberg":
		if first.Strategy, first.Price, first.ReduceOnly = true, f.number("pxLimit"), false; first.Price == 0 {
			err = okxBadParameter("pxLimit")
		}
	default:
		err = okxBadParameter("ordType")
	}
	if err != nil {
		return 0, err
	}
	for i := range orders {
		if o.Side == engine.Buy {
			okxSetUnit(&orders[i], tgtCcy)
		}
	}
	placed, err := a.PlaceOCO(orders...)
	if err != nil {
		return 0, err
	}
	return placed[0].ID, nil
}

// stopOrders returns the orders of the types conditional and oco.
func (a okxAccount) stopOrders(o engine.Order, f fields) ([]engine.Order, error) {
	o.RefusePassed, o.ClosePosition = true, f.text("closeFraction") != ""
	stops, err := okxStops(o, f, 0)
	switch {
	case err != nil:
		return nil, err
	case len(stops) == 0, o.List == "oco" && len(stops) == 1:
		return nil, okxBadParameter("slTriggerPx")
	case o.ClosePosition && (f.text("closeFraction") != "1" || o.ContractSize == 0 || !o.ReduceOnly && o.PositionSide == "" ||
		slices.ContainsFunc(stops, func(stop engine.Order) bool { return stop.Price != 0 })):
		return nil, okxBadParameter("closeFraction")
	case o.List == "conditional":
		return stops[:1], nil // with both, only the stop-loss applies
	}
	return stops, nil
}

func okxOrderFilter(f fields) engine.Filter {
	filter := engine.Filter{Symbol: cmp.Or(f.text("instId"), "none"), List: engine.Plain, ID: parseID(f.text("ordId"))}
	if filter.ID == 0 {
		filter.ClientID = f.text("clOrdId")
	}
	return filter
}

func (a okxAccount) amendOrder(f fields) (int, error) {
	old, _ := a.Find(okxOrderFilter(f))
	_, err := a.Amend(old.ID, func(o *engine.Order) {
		o.Qty, o.Price = cmp.Or(f.number("newSz"), o.Qty), cmp.Or(f.number("newPx"), o.Price)
		for _, changed := range append(f.list("attachAlgoOrds"), f) {
			for i := range o.Then {
				stop, kind := &o.Then[i], "newTp"
				if stop.When == engine.StopLoss(stop.Side) {
					kind = "newSl"
				}
				stop.Trigger, stop.Price = cmp.Or(changed.number(kind+"TriggerPx"), stop.Trigger), max(cmp.Or(changed.number(kind+"OrdPx"), stop.Price), 0)
			}
		}
	})
	return old.ID, err
}

// amendStop changes the size of a stop order, and its stop-loss.
func (a okxAccount) amendStop(f fields) (int, error) {
	o, err := a.Amend(parseID(f.text("algoId")), func(o *engine.Order) {
		o.Qty, o.Trigger, o.Price = cmp.Or(f.number("newSz"), o.Qty), cmp.Or(f.number("newSlTriggerPx"), o.Trigger), max(cmp.Or(f.number("newSlOrdPx"), o.Price), 0)
	})
	return o.ID, err
}

func (a okxAccount) cancel(filter engine.Filter) (int, error) {
	o, isFound := a.Find(filter)
	if !isFound || len(a.Cancel(engine.Filter{ID: o.ID})) == 0 {
		return 0, engine.ErrNotFound
	}
	return o.ID, nil
}

func okxIsIn(lists ...string) func(engine.Order) bool {
	return func(o engine.Order) bool { return slices.Contains(lists, o.List) }
}

// stopAlgo returns the action that cancels an algo order or a strategy in one of the lists.
func (a okxAccount) stopAlgo(lists ...string) func(fields) (int, error) {
	return func(f fields) (int, error) {
		return a.cancel(engine.Filter{Symbol: f.text("instId"), ID: parseID(f.text("algoId")), Match: okxIsIn(lists...)})
	}
}

// startStrategy starts a grid, a DCA bot or a recurring purchase, as one order of its whole investment.
func (a okxAccount) startStrategy(f fields) (int, error) {
	instID := f.text("instId")
	if coins := f.list("recurringList"); len(coins) > 0 {
		instID = coins[0].text("ccy") + "-" + f.text("investmentCcy")
	}
	i, err := a.instrument(instID, false)
	if err != nil {
		return 0, err
	}
	o := engine.Order{Instrument: i, List: cmp.Or(f.text("algoOrdType"), "recurring"), Side: engine.Buy, Strategy: true, Leverage: f.number("lever")}
	o.Money = cmp.Or(f.number("quoteSz"), f.number("sz"), f.number("initOrdAmt"), f.number("amt")) * cmp.Or(o.Leverage, 1)
	o.Extra = map[string]string{"direction": f.text("direction")}
	if i.Kind != engine.Spot && a.Hedge() {
		o.PositionSide = engine.Long
	}
	o, err = a.Place(o)
	return o.ID, err
}

// okxListed returns the fields that orders and algo orders have in common.
func okxListed(o engine.Order) object {
	row := object{
		"instType": o.Market, "instId": o.Symbol, "side": o.Side, "posSide": cmp.Or(o.PositionSide, "net"), "tdMode": o.Extra["tdMode"], "tgtCcy": "",
		"sz": decimal(o.Qty + o.Money), "reduceOnly": strconv.FormatBool(o.Reduces()), "cTime": okxTime(o.Created), "uTime": okxTime(o.Updated),
	}
	if o.Money > 0 {
		row["tgtCcy"] = "quote_ccy"
	}
	return row
}

func describeOKXOrder(o engine.Order) object {
	row := okxListed(o)
	row["ordId"], row["clOrdId"], row["ordType"], row["px"] = strconv.Itoa(o.ID), o.Extra["clOrdId"], "market", ""
	if o.Price != 0 {
		row["px"] = decimal(o.Price)
		row["ordType"] = map[engine.TimeInForce]string{engine.GTC: "limit", engine.PostOnly: "post_only", engine.FOK: "fok", engine.IOC: "ioc"}[o.TimeInForce]
	}
	if row["source"] = ""; o.Parent != 0 {
		row["source"] = "13"
	}
	row["accFillSz"], row["avgPx"], row["fee"], row["feeCcy"] = decimal(o.Filled), "", decimal(-o.Fee), o.FeeAsset
	row["state"] = cmp.Or(map[engine.Status]string{engine.Resting: "live", engine.Filled: "filled"}[o.Status], "canceled")
	if o.Filled > 0 {
		if row["avgPx"] = decimal(o.AveragePrice); o.IsOpen() {
			row["state"] = "partially_filled"
		}
	}
	return row
}

func describeOKXFill(f engine.Fill) object {
	o := f.Order
	return object{
		"instType": o.Market, "instId": o.Symbol, "tradeId": strconv.Itoa(f.ID), "billId": strconv.Itoa(f.ID), "ordId": strconv.Itoa(o.ID), "clOrdId": o.Extra["clOrdId"],
		"side": o.Side, "posSide": cmp.Or(o.PositionSide, "net"), "fillPx": decimal(f.Price), "fillSz": decimal(f.Qty), "fillPnl": decimal(f.Profit),
		"execType": "T", "fee": decimal(-f.Fee), "feeCcy": o.FeeAsset, "ts": okxTime(f.Time),
	}
}

// describeAlgo describes an algo order. The engine keeps the second leg of a pair as the next order.
func (a okxAccount) describeAlgo(first engine.Order) object {
	row := okxListed(first)
	row["algoId"], row["algoClOrdId"], row["ordType"], row["closeFraction"] = strconv.Itoa(first.ID), first.ClientID, first.List, first.Extra["closeFraction"]
	row["state"], row["ordId"], row["ordIdList"] = "canceled", "", list{}
	legs := []engine.Order{first}
	if first.Group != 0 {
		legs = a.Orders(engine.Filter{Match: func(o engine.Order) bool { return o.Group == first.Group }})
	}
	for _, o := range legs {
		price, trigger := "tpOrdPx", "tpTriggerPx"
		switch {
		case o.List != "conditional" && o.List != "oco":
			price, trigger = "ordPx", "triggerPx"
		case o.When == engine.StopLoss(o.Side):
			price, trigger = "slOrdPx", "slTriggerPx"
		}
		if row[price], row[trigger] = decimal(cmp.Or(o.Price, -1)), decimal(o.Trigger); o.Trail > 0 {
			row[price], row[trigger], row["moveTriggerPx"] = "", "", row[trigger]
			row["callbackRatio"], row["callbackSpread"] = o.Extra["callbackRatio"], o.Extra["callbackSpread"]
		}
		if o.Strategy {
			row[price], row[trigger], row["pxLimit"] = "", "", o.Extra["pxLimit"]
		}
		switch {
		case o.IsOpen():
			row["state"] = "live"
		case o.Successor != 0:
			row["state"], row["ordId"], row["ordIdList"] = "effective", strconv.Itoa(o.Successor), list{strconv.Itoa(o.Successor)}
		case o.Filled > 0:
			row["state"] = "effective"
		}
	}
	return row
}

// describeOKXBot describes a grid or a DCA bot. Its investment is the margin, without the leverage.
func describeOKXBot(o engine.Order) object {
	row := object{"algoId": strconv.Itoa(o.ID), "algoOrdType": o.List, "instId": o.Symbol, "instType": o.Market, "state": "running", "direction": "", "lever": ""}
	investment := o.Money
	if o.Kind != engine.Spot {
		leverage := cmp.Or(o.Leverage, 1)
		investment, row["lever"], row["direction"] = o.Money/leverage, decimal(leverage), cmp.Or(o.Extra["direction"], "long")
	}
	currency := o.Quote
	if o.Kind == engine.Inverse {
		currency = o.Base
	}
	if strings.HasSuffix(o.List, "grid") {
		row["investment"] = decimal(investment)
	} else {
		row["investmentAmt"], row["investmentCcy"] = decimal(investment), currency
	}
	return row
}

// readOrders answers the requests that list orders and strategies.
func (a okxAccount) readOrders(path string, q fields) (list, error) {
	filter := engine.Filter{Market: q.text("instType"), Symbol: q.text("instId"), List: engine.Plain, Since: okxBegin(q)}
	page := func(orders []engine.Order, describe func(engine.Order) object) (list, error) {
		return okxPage(orders, q, func(o engine.Order) int { return o.ID }, describe), nil
	}
	switch path {
	case "trade/order":
		if o, isFound := a.Find(okxOrderFilter(q)); isFound {
			return list{describeOKXOrder(o)}, nil
		}
		return nil, errOKXNoOrder
	case "trade/order-algo":
		if o, isFound := a.Find(engine.Filter{ID: parseID(q.text("algoId")), ClientID: q.text("algoClOrdId"), Match: okxIsIn(okxAlgoTypes...)}); isFound {
			return list{a.describeAlgo(o)}, nil
		}
		return nil, errOKXNoOrder
	case "trade/orders-pending":
		return page(a.Open(filter), describeOKXOrder)
	case "trade/fills", "trade/fills-history":
		filter.ID, filter.Since = parseID(q.text("ordId")), time.Time{}
		fills := slices.DeleteFunc(a.Fills(filter), func(f engine.Fill) bool { return f.Time.Before(okxBegin(q)) })
		return okxPage(fills, q, func(f engine.Fill) int { return f.ID }, describeOKXFill), nil
	case "trade/orders-history", "trade/orders-history-archive":
		return page(slices.DeleteFunc(a.Orders(filter), engine.Order.IsOpen), describeOKXOrder)
	case "trade/orders-algo-pending", "trade/orders-algo-history":
		isOfType := okxIsIn(strings.Split(q.text("ordType"), ",")...)
		filter.List, filter.Match = "", func(o engine.Order) bool { return isOfType(o) && cmp.Or(o.Group, o.ID) == o.ID }
		if path == "trade/orders-algo-pending" {
			return page(a.Open(filter), a.describeAlgo)
		}
		return page(slices.DeleteFunc(a.Orders(filter), func(o engine.Order) bool { return a.describeAlgo(o)["state"] != q.text("state") }), a.describeAlgo)
	case "tradingBot/grid/orders-algo-pending", "tradingBot/dca/ongoing-list":
		filter.List = cmp.Or(q.text("algoOrdType"), "none")
		return page(a.Open(filter), describeOKXBot)
	case "tradingBot/recurring/orders-algo-pending":
		return page(a.Open(engine.Filter{List: "recurring"}), func(o engine.Order) object {
			return object{"algoId": strconv.Itoa(o.ID), "investmentCcy": o.Quote, "recurringList": list{object{"ccy": o.Base, "ratio": "1"}}, "state": "running"}
		})
	}
	return nil, errOKXEndpoint
}
