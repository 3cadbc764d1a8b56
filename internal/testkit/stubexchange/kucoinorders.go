package stubexchange

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// newOrder reads the parameters that all APIs have. An order keeps its ID and its list when its trigger fires.
func (a kucoinAccount) newOrder(market string, f fields) (o engine.Order, err error) {
	if o.Instrument, err = a.Instrument(market, f.text("symbol")); err != nil {
		return o, err
	}
	o.Side, o.Qty, o.ClientID, o.FeeInQuote = strings.ToLower(f.text("side")), f.number("size"), f.text("clientOid"), true
	switch strings.ToLower(cmp.Or(f.text("type"), f.text("orderType"), "limit")) {
	case "limit":
		o.Price, o.TimeInForce = f.number("price"), map[string]engine.TimeInForce{"IOC": engine.IOC, "FOK": engine.FOK}[f.text("timeInForce")]
		if f.flag("postOnly") && o.TimeInForce == engine.GTC {
			o.TimeInForce = engine.PostOnly
		}
		if o.Price == 0 {
			return o, engine.ErrInvalid
		}
	case "market":
	default:
		return o, engine.ErrInvalid
	}
	if o.Kind != engine.Spot {
		o.ReduceOnly, o.Leverage = f.flag("reduceOnly"), f.number("leverage")
		o.PositionSide = map[string]string{"LONG": engine.Long, "SHORT": engine.Short}[f.text("positionSide")]
	}
	return o, nil
}

// place places an order, and returns KuCoin's acknowledgement.
func (a kucoinAccount) place(o engine.Order) (object, error) {
	if o.Kind != engine.Spot && o.Qty != math.Trunc(o.Qty) {
		return nil, kucoinError{"100001", "The size must be a whole number of lots."}
	}
	placed, err := a.Place(o)
	if errors.Is(err, engine.ErrWouldTake) { // KuCoin accepts the order, and cancels it
		placed, err = a.Rest(o), nil
		a.Cancel(engine.Filter{ID: placed.ID})
	}
	return object{"orderId": strconv.Itoa(placed.ID), "clientOid": o.ClientID}, err
}

// kucoinEach places each order of a batch, and returns the results. The orders inherit the parameters in common.
func kucoinEach(orders []fields, common fields, place func(fields) (object, error)) list {
	return describeAll(orders, func(f fields) object {
		for _, name := range []string{"symbol", "tradeType"} {
			f[name] = cmp.Or(common.text(name), f.text(name))
		}
		result, err := place(f)
		if err != nil {
			return object{"success": false, "code": toKuCoinError(err).code, "failMsg": err.Error()}
		}
		result["success"], result["code"] = true, "200000"
		return result
	})
}

// cancel cancels the selected orders. It fails if the filter names an order that is not open.
func (a kucoinAccount) cancel(filter engine.Filter) (object, error) {
	ids := list{}
	for _, o := range a.Cancel(filter) {
		ids = append(ids, strconv.Itoa(o.ID))
	}
	if filter.ID != 0 && len(ids) == 0 {
		return nil, engine.ErrNotFound
	}
	return object{"cancelledOrderIds": ids, "orderId": strconv.Itoa(filter.ID)}, nil
}

func (a kucoinAccount) find(filter engine.Filter, describe func(engine.Order) object) (object, error) {
	o, isFound := a.Find(filter)
	if !isFound {
		return nil, engine.ErrNotFound
	}
	return describe(o), nil
}

func kucoinIsWaiting(o engine.Order) bool { return o.Status == engine.Waiting }

func kucoinIsPlaced(o engine.Order) bool { return o.Status != engine.Waiting }

// describeKuCoinOrder describes an order of the classic API.
func describeKuCoinOrder(o engine.Order) object {
	row := object{
		"id": strconv.Itoa(o.ID), "clientOid": o.ClientID, "symbol": o.Symbol, "side": o.Side, "type": "limit", "price": decimal(o.Price), "size": decimal(o.Qty),
		"isActive": o.IsOpen(), "cancelExist": !o.IsOpen() && o.Status != engine.Filled, "createdAt": o.Created.UnixMilli(),
		"stop": "", "stopPrice": decimal(o.Trigger), "stopTriggered": o.Trigger > 0 && (o.Status == engine.Resting || o.Filled > 0),
	}
	if o.Price == 0 {
		row["type"] = "market"
	}
	if o.Kind != engine.Spot {
		row["size"], row["filledSize"], row["filledValue"] = kucoinNumber(o.Qty), kucoinNumber(o.Filled), decimal(o.Cost)
		row["marginMode"], row["stopPriceType"] = "ISOLATED", "TP"
		row["stop"] = map[engine.Direction]string{engine.Falls: "down", engine.Rises: "up"}[o.When]
		row["reduceOnly"], row["closeOrder"], row["positionSide"] = o.ReduceOnly, o.ClosePosition, strings.ToUpper(cmp.Or(o.PositionSide, "both"))
		return row
	}
	row["funds"], row["dealSize"], row["dealFunds"] = decimal(o.Money+o.Qty*o.Price), decimal(o.Filled), decimal(o.Cost)
	row["fee"], row["feeCurrency"], row["tradeType"] = decimal(o.Fee), o.FeeAsset, cmp.Or(o.Extra["tradeType"], "TRADE")
	row["stop"] = map[engine.Direction]string{engine.Falls: "loss", engine.Rises: "entry"}[o.When]
	return row
}

// describeKuCoinHFOrder describes an order of the newer spot API.
func describeKuCoinHFOrder(o engine.Order) object {
	row := describeKuCoinOrder(o)
	row["active"] = row["isActive"]
	delete(row, "isActive")
	return row
}

// describeKuCoinStop describes a spot order that waits for its trigger.
func describeKuCoinStop(o engine.Order) object {
	row := describeKuCoinOrder(o)
	for _, name := range []string{"isActive", "cancelExist", "stopTriggered", "dealSize", "dealFunds", "fee"} {
		delete(row, name)
	}
	if row["status"] = "NEW"; o.Money == 0 {
		row["funds"] = nil
	}
	return row
}

// The engine's lists for the two spot APIs and for margin. Stop orders use the newer API, and the older one can look them up too.
const kucoinHF, kucoinOlder, kucoinMargin = engine.Plain, "older", "margin"

// spotOrder reads an order for spot or margin. Only the older API and stop orders can choose margin by tradeType.
func (a kucoinAccount) spotOrder(route string, f fields) (engine.Order, error) {
	tradeType := "TRADE"
	switch {
	case strings.Contains(route, "/margin/") && (f.flag("isIsolated") || f.text("marginModel") == "isolated"):
		tradeType = "MARGIN_ISOLATED_TRADE"
	case strings.Contains(route, "/margin/"):
		tradeType = "MARGIN_TRADE"
	case !strings.Contains(route, "/hf/") && !strings.Contains(route, "/oco/"):
		tradeType = cmp.Or(f.text("tradeType"), tradeType)
	}
	o, err := a.newOrder(map[bool]string{true: "spot", false: "margin"}[tradeType == "TRADE"], f)
	o.Extra, o.Borrow = map[string]string{"tradeType": tradeType}, o.Market == "margin" && f.flag("autoBorrow")
	if o.Price == 0 && o.Qty == 0 {
		o.Money = f.number("funds")
	}
	if o.Market == "margin" {
		o.List = kucoinMargin
	} else if strings.HasPrefix(route, "POST v1/orders") && a.Setting("hf", "true") == "true" {
		o.List = kucoinOlder
	}
	return o, err
}

func (a kucoinAccount) placeSpot(route string, f fields) (object, error) {
	o, err := a.spotOrder(route, f)
	switch {
	case err != nil:
		return nil, err
	case strings.HasSuffix(route, "/test"):
		return object{"orderId": "test"}, nil
	case strings.HasSuffix(route, "/stop-order"):
		o.Trigger, o.When = f.number("stopPrice"), map[string]engine.Direction{"": engine.Falls, "loss": engine.Falls, "entry": engine.Rises}[f.text("stop")]
		if o.Trigger == 0 || o.When == engine.Reached {
			return nil, engine.ErrInvalid
		}
	}
	return a.place(o)
}

// placeOCO places a limit order and a stop-limit order that cancel each other.
func (a kucoinAccount) placeOCO(c kucoinCall) (object, error) {
	limit, err := a.spotOrder(c.route, c.fields)
	limit.List = limit.Market + "-oco"
	stop := limit
	stop.Price, stop.Trigger, stop.When = c.number("limitPrice"), c.number("stopPrice"), engine.StopLoss(limit.Side)
	if err != nil {
		return nil, err
	}
	if stop.Price == 0 || stop.Trigger == 0 {
		return nil, engine.ErrInvalid
	}
	placed, err := a.PlaceOCO(limit, stop)
	if err != nil {
		return nil, err
	}
	return object{"orderId": strconv.Itoa(placed[0].ID)}, nil
}

// alter changes an order. KuCoin replaces it by one with a new ID.
func (a kucoinAccount) alter(c kucoinCall) (object, error) {
	old, _ := a.Find(engine.Filter{Market: "spot", Symbol: cmp.Or(c.text("symbol"), "none"), ID: parseID(c.text("orderId")), ClientID: c.text("clientOid"), Match: kucoinIsPlaced})
	if !old.IsOpen() || old.Group != 0 {
		return nil, engine.ErrNotFound
	}
	a.Cancel(engine.Filter{ID: old.ID})
	result, err := a.place(engine.Order{
		Instrument: old.Instrument, Side: old.Side, ClientID: old.ClientID, FeeInQuote: true,
		Qty: cmp.Or(c.number("newSize"), old.Qty) - old.Filled, Price: cmp.Or(c.number("newPrice"), old.Price),
	})
	return object{"newOrderId": result["orderId"]}, err
}

// serveSpot answers the requests of the classic API for spot and margin.
func (a kucoinAccount) serveSpot(c kucoinCall) (any, error) {
	if a.isUnified() {
		return nil, errKuCoinAccountMode
	}
	switch c.route {
	case "GET v1/accounts":
		return describeAll(a.Balances("trade"), func(b engine.Balance) object {
			return object{"type": cmp.Or(c.text("type"), "trade"), "currency": b.Asset, "balance": decimal(b.Total), "available": decimal(b.Free), "holds": decimal(b.Locked)}
		}), nil
	case "POST v1/orders", "POST v1/orders/test", "POST v1/hf/orders", "POST v1/hf/orders/test", "POST v1/hf/orders/sync", "POST v1/stop-order",
		"POST v1/margin/order", "POST v1/margin/order/test", "POST v3/hf/margin/order", "POST v3/hf/margin/order/test", "POST v3/hf/margin/stop-order":
		return a.placeSpot(c.route, c.fields)
	case "POST v1/hf/orders/dead-cancel-all":
		return a.setTimer(c)
	case "POST v1/orders/multi", "POST v1/hf/orders/multi", "POST v1/hf/orders/multi/sync":
		results := kucoinEach(c.list("orderList"), c.fields, func(f fields) (object, error) { return a.placeSpot(c.route, f) })
		if c.route != "POST v1/orders/multi" {
			return results, nil
		}
		for _, result := range results {
			result.(object)["id"] = result.(object)["orderId"]
		}
		return object{"data": results}, nil
	case "POST v3/oco/order", "POST v3/hf/margin/oco-order":
		return a.placeOCO(c)
	case "POST v1/hf/orders/alter":
		return a.alter(c)
	}
	return a.serveSpotLists(c)
}

// serveSpotLists lists, finds and cancels orders for spot and margin.
func (a kucoinAccount) serveSpotLists(c kucoinCall) (any, error) {
	selecting := func(list string, isInState func(engine.Order) bool) engine.Filter {
		return engine.Filter{Symbol: c.text("symbol"), List: list, Since: kucoinStart(c.fields), Match: func(o engine.Order) bool {
			return o.Kind == engine.Spot && isInState(o) && cmp.Or(o.Extra["tradeType"], "TRADE") == cmp.Or(c.text("tradeType"), "TRADE")
		}}
	}
	hf, older, stops := selecting(kucoinHF, kucoinIsPlaced), selecting(kucoinHF, kucoinIsPlaced), selecting(kucoinHF, kucoinIsWaiting)
	if a.Setting("hf", "true") == "true" {
		older.List = kucoinOlder
	}
	if strings.Contains(c.route, "/margin/") {
		hf.List, stops.List = kucoinMargin, kucoinMargin
	}
	pairs := engine.Filter{Symbol: c.text("symbol"), List: "spot-oco", Match: func(o engine.Order) bool { return o.ID == o.Group }}
	switch c.route {
	case "GET v1/hf/orders/active/symbols", "GET v3/hf/margin/order/active/symbols":
		symbols := []string{}
		for _, o := range a.Open(hf) {
			symbols = append(symbols, o.Symbol)
		}
		slices.Sort(symbols)
		return object{"symbols": slices.Compact(symbols)}, nil
	case "GET v1/hf/orders/active", "GET v3/hf/margin/orders/active":
		return describeAll(a.Open(hf), describeKuCoinHFOrder), nil
	case "GET v1/hf/orders/active/page":
		return kucoinPage(a.Open(hf), c.fields, describeKuCoinHFOrder), nil
	case "GET v1/hf/orders/done":
		return kucoinPageBefore(slices.DeleteFunc(a.Orders(hf), engine.Order.IsOpen), c.fields, func(o engine.Order) int { return o.ID }, describeKuCoinHFOrder), nil
	case "GET v1/orders":
		return kucoinPage(a.withStatus(older, c.text("status")), c.fields, describeKuCoinOrder), nil
	case "GET v1/stop-order", "GET v3/hf/margin/stop-orders":
		return kucoinPage(a.Open(stops), c.fields, describeKuCoinStop), nil
	case "GET v3/oco/orders":
		return kucoinPage(a.Orders(pairs), c.fields, func(o engine.Order) object {
			return object{"orderId": strconv.Itoa(o.ID), "symbol": o.Symbol, "status": map[bool]string{true: "NEW", false: "DONE"}[o.IsOpen()]}
		}), nil
	case "DELETE v1/hf/orders", "DELETE v3/hf/margin/orders":
		return a.cancel(hf)
	case "DELETE v1/orders":
		return a.cancel(older)
	case "DELETE v1/stop-order/cancel":
		return a.cancel(stops)
	case "DELETE v3/oco/orders":
		return a.cancel(pairs)
	case "DELETE v3/hf/margin/stop-order/cancel-by-id":
		return a.cancel(engine.Filter{Market: "margin", ID: cmp.Or(parseID(c.text("orderId")), -1), Match: kucoinIsWaiting})
	}
	route, id := kucoinCutID(c.route)
	hf.ID, older.ID, stops.ID = id, id, id
	if o, _ := a.Find(engine.Filter{ID: id, Market: "spot"}); o.Trigger > 0 {
		older = engine.Filter{ID: id}
	}
	switch route {
	case "GET v1/hf/orders":
		hf.Match = func(o engine.Order) bool {
			return o.Market == "spot" && (o.Trigger == 0 || o.Status == engine.Resting || o.Filled > 0)
		}
		return a.find(hf, describeKuCoinHFOrder)
	case "GET v1/orders":
		return a.find(older, describeKuCoinOrder)
	case "GET v1/stop-order":
		return a.find(stops, describeKuCoinStop)
	case "DELETE v1/hf/orders":
		if _, err := a.find(hf, describeKuCoinHFOrder); err != nil {
			return nil, err
		}
		a.Cancel(hf) // KuCoin only acknowledges the request
		return object{"orderId": strconv.Itoa(id)}, nil
	case "DELETE v1/orders":
		return a.cancel(older)
	case "DELETE v1/stop-order":
		return a.cancel(stops)
	}
	return nil, errKuCoinEndpoint
}

// withStatus returns the selected orders that are active, or else those that are done.
func (a kucoinAccount) withStatus(filter engine.Filter, status string) []engine.Order {
	if status == "active" {
		return a.Open(filter)
	}
	return slices.DeleteFunc(a.Orders(filter), engine.Order.IsOpen)
}

// kucoinCutID splits a route that ends with an order's ID.
func kucoinCutID(route string) (before string, id int) {
	at := strings.LastIndex(route, "/")
	return route[:max(at, 0)], cmp.Or(parseID(route[at+1:]), -1)
}
