package stubexchange

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// bingxPairs is the engine's list for the orders of OCO pairs.
const bingxPairs = "oco"

// trade answers the requests about spot orders.
func (c bingxCall) trade(endpoint string) (any, error) {
	inSymbol := engine.Filter{Symbol: c.params.text("symbol"), List: engine.Plain}
	switch endpoint {
	case "POST spot/v1/trade/order":
		return c.place(c.params)
	case "POST spot/v1/trade/batchOrders":
		return c.placeBatch()
	case "POST spot/v1/trade/order/cancelReplace":
		return c.replace()
	case "POST spot/v1/trade/cancel":
		return c.cancel(c.params.text("orderId"), cmp.Or(c.params.text("clientOrderID"), c.params.text("clientOrderId")))
	case "POST spot/v1/trade/cancelOrders":
		ids := strings.Split(c.params.text("orderIds"), ",")
		inSymbol.Match = func(o engine.Order) bool { return slices.Contains(ids, strconv.Itoa(o.ID)) }
		return object{"orders": describeAll(c.Cancel(inSymbol), bingxOrder)}, nil
	case "POST spot/v1/trade/cancelOpenOrders":
		return object{"orders": describeAll(c.Cancel(inSymbol), bingxOrder)}, nil
	case "GET spot/v1/trade/query":
		return c.lookUp()
	case "GET spot/v1/trade/openOrders":
		return object{"orders": describeAll(c.ListedOpen(inSymbol), bingxListedOrder)}, nil
	case "GET spot/v1/trade/historyOrders":
		ended := slices.DeleteFunc(c.Listed(inSymbol), engine.Order.IsOpen)
		ended = newestFirst(ended, c.params.timeOr("startTime", time.Time{}), c.params.timeOr("endTime", time.Now()))
		return object{"orders": describeAll(c.page(ended), bingxListedOrder), "total": len(ended)}, nil
	case "POST spot/v1/oco/order":
		return c.placePair()
	case "POST spot/v1/oco/cancel":
		canceled := c.Cancel(engine.Filter{List: bingxPairs, ID: cmp.Or(parseID(c.params.text("orderId")), -1)})
		if len(canceled) == 0 {
			return nil, errBingXNotOpen
		}
		return object{"orderId": c.params.text("orderId"), "clientOrderId": ""}, nil
	case "GET spot/v1/oco/openOrderList":
		if open := c.page(c.Open(engine.Filter{List: bingxPairs})); len(open) > 0 {
			return describeAll(open, bingxPairedOrder), nil
		}
		return object{}, nil
	}
	return nil, errNoEndpoint
}

func (c bingxCall) page(orders []engine.Order) []engine.Order {
	size := c.params.countOr("pageSize", 100, 100)
	return pageOf(orders, (c.params.countOr("pageIndex", 1, 100)-1)*size, size)
}

var bingxSides = map[string]string{"BUY": engine.Buy, "SELL": engine.Sell}

// newOrder reads an order. BingX cuts off surplus decimals, and prefers quantity to quoteOrderQty.
//
// The documents do not say what a stop does. Here it keeps its ID when it fires, as freqtrade expects, and only TAKE_STOP locks funds.
func (c bingxCall) newOrder(f fields) (engine.Order, error) {
	i, err := c.Instrument("spot", f.text("symbol"))
	if err != nil {
		return engine.Order{}, err
	}
	o := engine.Order{
		Instrument: i, Side: bingxSides[f.text("side")], Qty: cutDecimals(f.number("quantity"), spotQtyDecimals),
		ClientID:    f.text("newClientOrderId"),
		TimeInForce: map[string]engine.TimeInForce{"IOC": engine.IOC, "FOK": engine.FOK, "PostOnly": engine.PostOnly}[f.text("timeInForce")],
	}
	if o.Qty == 0 {
		o.Money = f.number("quoteOrderQty")
	}
	kind := f.text("type")
	switch kind {
	case "LIMIT", "MARKET":
	case "TAKE_STOP_LIMIT", "TAKE_STOP_MARKET", "TRIGGER_LIMIT", "TRIGGER_MARKET":
		o.Trigger, o.LocksFunds = cmp.Or(f.number("stopPrice"), -1), strings.HasPrefix(kind, "TAKE_STOP")
	default:
		return o, engine.ErrInvalid
	}
	if strings.HasSuffix(kind, "LIMIT") {
		o.Price = cmp.Or(cutDecimals(f.number("price"), spotPriceDecimals(c.Account, i)), -1)
		o.Qty, o.Money = cmp.Or(o.Qty, cutDecimals(o.Money/o.Price, spotQtyDecimals)), 0
	}
	return o, nil
}

// place returns an answer with the fills so far, but without their fees.
func (c bingxCall) place(f fields) (object, error) {
	o, err := c.newOrder(f)
	if err == nil {
		o, err = placeSpotOrder(c.Account, o)
	}
	row := bingxOrder(o)
	row["transactTime"] = o.Created.UnixMilli()
	return row, err
}

// placeBatch stops at the first error, because the documents show no error for a single order.
func (c bingxCall) placeBatch() (any, error) {
	orders, placed := c.params.list("data"), list{}
	if len(orders) == 0 || len(orders) > 5 {
		return nil, engine.ErrInvalid
	}
	for _, f := range orders {
		row, err := c.place(f)
		if err != nil {
			return nil, err
		}
		placed = append(placed, row)
	}
	return object{"orders": placed}, nil
}

func (c bingxCall) replace() (any, error) {
	mode := c.params.text("cancelReplaceMode")
	if mode != "STOP_ON_FAILURE" && mode != "ALLOW_FAILURE" {
		return nil, engine.ErrInvalid
	}
	clientID := cmp.Or(c.params.text("cancelClientOrderID"), c.params.text("cancelClientOrderId"))
	canceled, cancelErr := c.cancel(c.params.text("cancelOrderId"), clientID)
	if cancelErr != nil && mode == "STOP_ON_FAILURE" {
		return nil, cancelErr
	}
	placed, err := c.place(c.params)
	return object{
		"cancelResult": object{"code": 0, "msg": "", "result": cancelErr == nil}, "orderCancelResponse": canceled,
		"openResult": object{"code": 0, "msg": "", "result": true}, "orderOpenResponse": placed,
	}, err
}

// find finds an order by its client ID only in its first two hours.
func (c bingxCall) find(id, clientID string) (engine.Order, bool) {
	wanted := engine.Filter{Symbol: cmp.Or(c.params.text("symbol"), "missing"), List: engine.Plain, ID: parseID(id)}
	if wanted.ID == 0 {
		wanted.ClientID, wanted.Since = clientID, time.Now().Add(-2*time.Hour)
	}
	return c.Find(wanted)
}

// lookUp also finds the orders of a pair. The documents give each of them an order's ID, but do not say where its fills are.
func (c bingxCall) lookUp() (any, error) {
	o, found := c.find(c.params.text("orderId"), cmp.Or(c.params.text("clientOrderID"), c.params.text("clientOrderId")))
	if !found {
		o, found = c.Find(engine.Filter{List: bingxPairs, ID: cmp.Or(parseID(c.params.text("orderId")), -1)})
	}
	if !found {
		return nil, bingxError{100404, "order not exist"}
	}
	row := bingxListedOrder(o)
	row["feeAsset"] = o.FeeAsset
	return row, nil
}

var errBingXNotOpen = bingxError{100400, "The order is filled or cancelled, or its ID is not valid."}

func (c bingxCall) cancel(id, clientID string) (object, error) {
	o, _ := c.find(id, clientID)
	only := c.params.text("cancelRestrictions")
	hasStatus := func(o engine.Order) bool { return only == "" || only == bingxStatus(o) }
	canceled := c.Cancel(engine.Filter{ID: cmp.Or(o.ID, -1), Match: hasStatus})
	if len(canceled) == 0 {
		return nil, errBingXNotOpen
	}
	return bingxOrder(canceled[0]), nil
}

// placePair answers as in the examples of github.com/JKorf/BingX.Net.
func (c bingxCall) placePair() (any, error) {
	i, err := c.instrument()
	if err != nil {
		return nil, err
	}
	limit := engine.Order{Instrument: i, List: bingxPairs, Side: bingxSides[c.params.text("side")], Qty: c.params.number("quantity")}
	stop := limit
	limit.Price = cmp.Or(c.params.number("limitPrice"), -1)
	stop.Price, stop.Trigger = cmp.Or(c.params.number("orderPrice"), -1), cmp.Or(c.params.number("triggerPrice"), -1)
	placed, err := c.PlaceOCO(limit, stop)
	if err != nil {
		return nil, err
	}
	return describeAll(placed, bingxPairedOrder), nil
}

func bingxStatus(o engine.Order) string {
	switch {
	case o.Status == engine.Waiting:
		return "NEW"
	case o.Status == engine.Filled:
		return "FILLED"
	case !o.IsOpen():
		return "CANCELED"
	case o.Filled > 0:
		return "PARTIALLY_FILLED"
	}
	return "PENDING"
}

func bingxType(o engine.Order) string {
	kind := "LIMIT"
	if o.Price == 0 {
		kind = "MARKET"
	}
	switch {
	case o.Trigger == 0:
		return kind
	case o.LocksFunds:
		return "TAKE_STOP_" + kind
	}
	return "TRIGGER_" + kind
}

// bingxOrder describes an order in the answer to a change.
func bingxOrder(o engine.Order) object {
	return object{
		"symbol": o.Symbol, "orderId": o.ID, "clientOrderID": o.ClientID, "side": strings.ToUpper(o.Side), "type": bingxType(o),
		"status": bingxStatus(o), "price": decimal(o.Price), "stopPrice": decimal(o.Trigger), "origQty": decimal(o.Qty),
		"executedQty": decimal(o.Filled), "cummulativeQuoteQty": decimal(o.Cost),
	}
}

// bingxListedOrder has a negative fee, and spells the trigger with a capital letter.
func bingxListedOrder(o engine.Order) object {
	row := bingxOrder(o)
	delete(row, "stopPrice")
	row["StopPrice"], row["origQuoteOrderQty"], row["fee"] = decimal(o.Trigger), decimal(o.Money), decimal(-o.Fee)
	row["time"], row["updateTime"] = o.Created.UnixMilli(), o.Updated.UnixMilli()
	return row
}

func bingxPairedOrder(o engine.Order) object {
	row := object{
		"symbol": o.Symbol, "orderId": strconv.Itoa(o.ID), "orderListId": strconv.Itoa(o.Group), "side": strings.ToUpper(o.Side),
		"orderType": "ocoLimit", "status": bingxStatus(o), "price": o.Price, "triggerPrice": o.Trigger, "quantity": o.Qty,
		"transactionTime": o.Created.UnixMilli(),
	}
	if o.Trigger > 0 {
		row["orderType"] = "ocoTps"
	}
	return row
}
