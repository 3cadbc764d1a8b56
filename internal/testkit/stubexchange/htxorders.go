package stubexchange

import (
	"cmp"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// htxConditional is the engine's list for conditional orders. They lock no funds, and place a plain order when they fire.
const htxConditional = "algo-orders"

var errHTXNoRecord = htxError{"base-record-invalid", "record invalid"}

// trade answers the requests about orders.
func (c htxCall) trade(endpoint string) (any, error) {
	switch endpoint {
	case "POST /v1/order/orders/place":
		o, err := c.place(c.body)
		return strconv.Itoa(o.ID), err
	case "POST /v1/order/batch-orders":
		return c.placeBatch()
	case "POST /v1/order/orders/*/submitcancel":
		return c.id, c.cancel(engine.Filter{ID: parseID(c.id)})
	case "POST /v1/order/orders/submitCancelClientOrder":
		return 10, c.cancel(engine.Filter{ClientID: c.body.text("client-order-id")}) // 10 means "cancelling"
	case "POST /v1/order/orders/batchcancel":
		return c.cancelBatch()
	case "POST /v1/order/orders/batchCancelOpenOrders":
		return c.cancelOpen(), nil
	case "GET /v1/order/orders/*":
		return c.lookUp(engine.Filter{ID: parseID(c.id)})
	case "GET /v1/order/orders/getClientOrder":
		return c.lookUp(engine.Filter{ClientID: c.query.text("clientOrderId")})
	case "GET /v1/order/orders/*/matchresults":
		if fills := c.Fills(engine.Filter{ID: parseID(c.id)}); len(fills) > 0 {
			return describeAll(fills, htxFill), nil
		}
		return nil, errHTXNoRecord
	case "GET /v1/order/openOrders":
		return c.openOrders()
	case "GET /v1/order/history":
		return c.history()
	case "POST /v2/algo-orders":
		return c.placeConditional()
	case "POST /v2/algo-orders/cancellation":
		return c.cancelConditional(), nil
	case "GET /v2/algo-orders/opening":
		return c.openConditional(), nil
	}
	return nil, errNoEndpoint
}

// htxLimitTypes are the types of limit orders without their side, by their times in force.
var htxLimitTypes = []string{engine.GTC: "limit", engine.IOC: "ioc", engine.FOK: "limit-fok", engine.PostOnly: "limit-maker"}

// place places an order. The amount of a market order that buys is an amount of money. A stop locks its funds, and keeps its ID.
func (c htxCall) place(f fields) (engine.Order, error) {
	account, err := htxAccountWithID(f.text("account-id"))
	if source := f.text("source"); err != nil || !slices.Contains([]string{account.source, "api"}, cmp.Or(source, "spot-api")) {
		return engine.Order{}, errHTXAccount
	}
	o := engine.Order{Qty: f.number("amount"), ClientID: f.text("client-order-id")}
	if o.Instrument, err = c.Instrument(account.market, f.text("symbol")); err != nil {
		return o, err
	}
	side, kind, _ := strings.Cut(f.text("type"), "-")
	o.Side = side
	if kind == "stop-limit" || kind == "stop-limit-fok" {
		kind = strings.TrimPrefix(kind, "stop-")
		o.Trigger, o.LocksFunds, o.RefusePassed = f.number("stop-price"), true, true
		o.When = map[string]engine.Direction{"gte": engine.Rises, "lte": engine.Falls}[f.text("operator")]
		if o.Trigger == 0 || o.When == engine.Reached {
			return o, htxError{"validation-constraints-required", "A stop needs stop-price and operator."}
		}
	}
	switch at := slices.Index(htxLimitTypes, kind); {
	case at >= 0:
		o.Price, o.TimeInForce = cmp.Or(f.number("price"), -1), engine.TimeInForce(at)
	case kind != "market":
		return o, htxError{"order-type-invalid", "The type is not valid."}
	case side == engine.Buy:
		o.Qty, o.Money = 0, o.Qty
	}
	if _, isUsed := c.withRecentClientID(o.ClientID); isUsed {
		return o, engine.ErrDuplicate
	}
	return placeSpotOrder(c.Account, o)
}

// withRecentClientID finds the order that has used a client ID in the last eight hours.
func (c htxCall) withRecentClientID(clientID string) (engine.Order, bool) {
	return c.Find(engine.Filter{List: engine.Plain, ClientID: clientID, Since: time.Now().Add(-8 * time.Hour)})
}

// placeBatch answers an order whose client ID is in use with the ID of the earlier order.
func (c htxCall) placeBatch() (any, error) {
	orders := c.request.bodyList()
	if len(orders) == 0 || len(orders) > 10 {
		return nil, htxError{"base-argument-unsupported", "A batch has 1 to 10 orders."}
	}
	return describeAll(orders, func(f fields) object {
		clientID := f.text("client-order-id")
		if earlier, isUsed := c.withRecentClientID(clientID); isUsed {
			return object{"order-id": earlier.ID, "client-order-id": clientID}
		}
		o, err := c.place(f)
		if err != nil {
			return object{"client-order-id": clientID, "err-code": toHTXError(err).code, "err-msg": err.Error()}
		}
		return object{"order-id": o.ID, "client-order-id": clientID}
	}), nil
}

// htxHasForgotten reports whether an order was cancelled without a fill more than two hours ago.
func htxHasForgotten(o engine.Order) bool {
	return htxState(o) == "canceled" && time.Since(o.Updated) > 2*time.Hour
}

func (c htxCall) find(wanted engine.Filter) (engine.Order, error) {
	wanted.List = engine.Plain
	o, found := c.Find(wanted)
	if !found || htxHasForgotten(o) {
		return o, errHTXNoRecord
	}
	return o, nil
}

func (c htxCall) lookUp(wanted engine.Filter) (any, error) {
	o, err := c.find(wanted)
	if err != nil {
		return nil, err
	}
	return htxOrder(o, "field"), nil
}

func (c htxCall) cancel(wanted engine.Filter) error {
	o, err := c.find(wanted)
	if err == nil && len(c.Cancel(engine.Filter{ID: o.ID})) == 0 {
		return htxError{"order-orderstate-error", "Incorrect order state"}
	}
	return err
}

func (c htxCall) cancelBatch() (any, error) {
	ids, success, failures := c.body.texts("order-ids"), list{}, list{}
	if len(ids) == 0 || len(ids) > 50 {
		return nil, htxError{"base-argument-unsupported", "A batch has 1 to 50 IDs."}
	}
	for _, id := range ids {
		if err := c.cancel(engine.Filter{ID: parseID(id)}); err != nil {
			failures = append(failures, object{"order-id": id, "err-code": toHTXError(err).code, "err-msg": err.Error()})
		} else {
			success = append(success, id)
		}
	}
	return object{"success": success, "failed": failures}, nil
}

// cancelOpen cancels at most 100 orders.
func (c htxCall) cancelOpen() object {
	open := c.Open(engine.Filter{List: engine.Plain, Symbol: c.body.text("symbol")})
	chosen, next := pageOf(open, 0, c.body.countOr("size", 100, 100)), -1
	for _, o := range chosen {
		c.Cancel(engine.Filter{ID: o.ID})
	}
	if len(open) > len(chosen) {
		next = open[len(chosen)].ID
	}
	return object{"success-count": len(chosen), "failed-count": 0, "next-id": next}
}

// openOrders lists the newest orders first. Without account-id, it lists those of all accounts.
func (c htxCall) openOrders() (any, error) {
	wanted := engine.Filter{List: engine.Plain, Symbol: c.query.text("symbol")}
	if id := c.query.text("account-id"); id != "" {
		account, err := htxAccountWithID(id)
		if err != nil {
			return nil, err
		}
		wanted.Market = account.market
	}
	if from := parseID(c.query.text("from")); from != 0 {
		if c.query.text("direct") != "next" {
			return nil, htxError{"validation-constraints-required", "The parameter from needs direct."}
		}
		wanted.Match = func(o engine.Order) bool { return o.ID <= from }
	}
	open := c.ListedOpen(wanted)
	slices.Reverse(open)
	return describeAll(pageOf(open, 0, c.query.countOr("size", 100, 500)), func(o engine.Order) object { return htxOrder(o, "filled") }), nil
}

// history lists the ended orders of the last 48 hours, the newest first.
func (c htxCall) history() (any, error) {
	oldest := time.Now().Add(-48 * time.Hour)
	start := c.query.timeOr("start-time", oldest)
	if start.Before(oldest) {
		return nil, htxError{"invalid-start-time", "The start is more than 48 hours ago."}
	}
	ended := slices.DeleteFunc(c.Listed(engine.Filter{List: engine.Plain, Symbol: c.query.text("symbol")}), func(o engine.Order) bool {
		return o.IsOpen() || htxHasForgotten(o)
	})
	ended = newestFirst(ended, start, c.query.timeOr("end-time", time.Now()))
	page := pageOf(ended, 0, c.query.countOr("size", 100, 1000))
	answer := object{"status": "ok", "data": describeAll(page, func(o engine.Order) object { return htxOrder(o, "field") })}
	if len(ended) > len(page) {
		answer["next-time"] = ended[len(page)].Created.UnixMilli()
	}
	return Response{http.StatusOK, answer}, nil
}

func htxState(o engine.Order) string {
	switch {
	case o.Status == engine.Waiting:
		return "created"
	case o.Status == engine.Filled:
		return "filled"
	case o.IsOpen() && o.Filled > 0:
		return "partial-filled"
	case o.IsOpen():
		return "submitted"
	case o.Filled > 0:
		return "partial-canceled"
	}
	return "canceled"
}

// htxOrder describes an order. The names of its fills begin with "filled" in the list of open orders, and elsewhere with "field".
func htxOrder(o engine.Order, filled string) object {
	kind := htxLimitTypes[o.TimeInForce]
	if o.Price == 0 {
		kind = "market"
	}
	row := object{
		"id": o.ID, "client-order-id": o.ClientID, "symbol": o.Symbol, "account-id": htxAccountOf(o).id, "source": htxAccountOf(o).source,
		"type": o.Side + "-" + kind, "state": htxState(o), "amount": decimal(cmp.Or(o.Money, o.Qty)), "price": decimal(o.Price),
		filled + "-amount": decimal(o.Filled), filled + "-cash-amount": decimal(o.Cost), filled + "-fees": decimal(o.Fee),
		"created-at": o.Created.UnixMilli(),
	}
	if o.Trigger > 0 {
		row["type"], row["stop-price"] = o.Side+"-stop-"+kind, decimal(o.Trigger)
		row["operator"] = map[engine.Direction]string{engine.Rises: "gte", engine.Falls: "lte"}[o.When]
	}
	if o.Side == engine.Buy && kind == "market" { // a test can place such an order by its quantity
		row["amount"] = decimal(cmp.Or(o.Money, o.Cost))
	}
	return row
}

// htxFill has a fee in a third coin as a deduction.
func htxFill(f engine.Fill) object {
	o := f.Order
	row := object{
		"id": f.ID, "order-id": o.ID, "symbol": o.Symbol, "price": decimal(f.Price), "filled-amount": decimal(f.Qty),
		"filled-fees": decimal(f.Fee), "fee-currency": strings.ToLower(o.FeeAsset), "filled-points": "0.0", "fee-deduct-currency": "",
		"fee-deduct-state": "done", "created-at": f.Time.UnixMilli(),
	}
	if o.FeeAsset != o.Base && o.FeeAsset != o.Quote {
		row["filled-points"], row["fee-deduct-currency"], row["filled-fees"] = row["filled-fees"], row["fee-currency"], "0.0"
		row["fee-currency"] = strings.ToLower(map[string]string{engine.Buy: o.Base, engine.Sell: o.Quote}[o.Side])
	}
	return row
}

// placeConditional places an order in any of the user's accounts. Only its client ID names it.
func (c htxCall) placeConditional() (any, error) {
	f := c.body
	account, err := htxAccountWithID(f.text("accountId"))
	if err != nil {
		return nil, err
	}
	o := engine.Order{
		List: htxConditional, SuccessorList: engine.Plain, Side: f.text("orderSide"), Qty: f.number("orderSize"),
		Trigger: cmp.Or(f.number("stopPrice"), -1), ClientID: f.text("clientOrderId"),
	}
	if o.Instrument, err = c.Instrument(account.market, f.text("symbol")); err != nil {
		return nil, err
	}
	switch kind := f.text("orderType"); {
	case o.ClientID == "":
		return nil, engine.ErrInvalid
	case kind == "limit":
		o.Price = cmp.Or(f.number("orderPrice"), -1)
	case kind != "market":
		return nil, engine.ErrInvalid
	case o.Side == engine.Buy:
		o.Qty, o.Money = 0, f.number("orderValue")
	}
	_, err = placeSpotOrder(c.Account, o)
	return object{"clientOrderId": o.ClientID}, err
}

func (c htxCall) cancelConditional() object {
	accepted, rejected := list{}, list{}
	for _, clientID := range c.body.texts("clientOrderIds") {
		hasID := func(o engine.Order) bool { return htxConditionalID(o) == clientID }
		if len(c.Cancel(engine.Filter{List: htxConditional, Match: hasID})) > 0 {
			accepted = append(accepted, clientID)
		} else {
			rejected = append(rejected, clientID)
		}
	}
	return object{"accepted": accepted, "rejected": rejected}
}

// htxConditionalID makes up a client ID for an order that a test has added without one.
func htxConditionalID(o engine.Order) string { return cmp.Or(o.ClientID, "web-"+strconv.Itoa(o.ID)) }

func (c htxCall) openConditional() Response {
	from := parseID(c.query.text("fromId"))
	open := c.Open(engine.Filter{List: htxConditional, Match: func(o engine.Order) bool { return from == 0 || o.ID <= from }})
	slices.Reverse(open)
	page := pageOf(open, 0, c.query.countOr("limit", 100, 500))
	answer := object{"code": 200, "data": describeAll(page, htxConditionalOrder)}
	if len(open) > len(page) {
		answer["nextId"] = open[len(page)].ID
	}
	return Response{http.StatusOK, answer}
}

func htxConditionalOrder(o engine.Order) object {
	row := object{
		"accountId": htxAccountOf(o).id, "source": "api", "clientOrderId": htxConditionalID(o), "symbol": o.Symbol, "orderSide": o.Side,
		"orderType": "market", "stopPrice": decimal(o.Trigger), "orderStatus": "created", "orderOrigTime": o.Created.UnixMilli(),
	}
	if o.Price > 0 {
		row["orderType"] = "limit"
	}
	put(row, "orderPrice", o.Price)
	put(row, "orderSize", o.Qty)
	put(row, "orderValue", o.Money)
	return row
}
