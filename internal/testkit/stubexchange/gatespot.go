package stubexchange

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"warder/internal/testkit/stubexchange/engine"
)

// spot answers the private requests below /spot.
func (c *gateCall) spot(endpoint string) (any, error) {
	pair, body := c.query.text("currency_pair"), c.request.bodyFields()
	if c.query.text("account") == "unified" {
		return nil, gateError{"INVALID_PARAM_VALUE", "the account is not unified"}
	}
	switch endpoint {
	case "GET accounts":
		return describeAll(c.Balances("spot"), func(b engine.Balance) object {
			return object{"currency": b.Asset, "available": decimal(b.Free), "locked": decimal(b.Locked)}
		}), nil
	case "POST orders":
		return c.placeSpot(body)
	case "POST countdown_cancel_all":
		return c.setTimer(body.text("currency_pair"), body.text("timeout"))
	case "POST batch_orders":
		return c.batch(c.placeSpot)
	case "PATCH orders/*":
		body["order_id"], body["currency_pair"] = c.name, cmp.Or(pair, body.text("currency_pair"))
		return c.amendSpot(body)
	case "POST amend_batch_orders":
		return c.batch(c.amendSpot)
	case "POST cross_liquidate_orders":
		return nil, gateError{"INVALID_CURRENCY_PAIR", "the currency is not disabled"}
	case "GET open_orders":
		return c.openSpotOrders(), nil
	case "GET orders":
		return c.page(engine.Plain, pair, gateSpotOrder)
	case "GET orders/*":
		return c.lookUp(engine.Plain, pair, gateSpotOrder)
	case "DELETE orders":
		return c.cancelAll(engine.Plain, pair, gateSpotOrder)
	case "DELETE orders/*":
		return c.cancel(engine.Plain, pair, c.name, gateSpotOrder)
	case "POST cancel_batch_orders":
		return c.batch(func(f fields) (object, error) {
			return c.cancel(engine.Plain, f.text("currency_pair"), f.text("id"), gateSpotOrder)
		})
	case "POST price_orders":
		return c.placeSpotTrigger(body)
	case "GET price_orders":
		return c.page(gateTriggered, c.query.text("market"), gateSpotTrigger)
	case "GET price_orders/*":
		return c.lookUp(gateTriggered, "", gateSpotTrigger)
	case "DELETE price_orders":
		return c.cancelAll(gateTriggered, c.query.text("market"), gateSpotTrigger)
	case "DELETE price_orders/*":
		return c.cancel(gateTriggered, "", c.name, gateSpotTrigger)
	case "GET pov_orders":
		return c.page(gateVolumeShare, pair, gateVolumeShareOrder)
	case "DELETE pov_orders":
		return c.cancelAll(gateVolumeShare, pair, gateVolumeShareOrder)
	}
	return nil, errGateUnknown
}

// spotOrder reads an order. The amount of a market order that buys is an amount of money.
func (c *gateCall) spotOrder(pair string, f fields) (engine.Order, error) {
	i, err := c.Instrument("spot", pair)
	o := engine.Order{
		Instrument: i, Side: f.text("side"), Qty: f.number("amount"), ClientID: f.text("text"), TimeInForce: gateTimeInForce(f.text("time_in_force")),
		Borrow: f.flag("auto_borrow") && !slices.Contains([]string{"spot", "normal"}, f.text("account")),
	}
	switch kind := cmp.Or(f.text("type"), "limit"); {
	case kind == "limit" && f.number("price") != 0:
		o.Price = f.number("price")
	case kind != "market":
		return o, engine.ErrInvalid
	case o.Side == engine.Buy:
		o.Qty, o.Money = 0, o.Qty
	}
	return o, err
}

func (c *gateCall) placeSpot(f fields) (object, error) {
	o, err := c.spotOrder(f.text("currency_pair"), f)
	if err != nil {
		return nil, err
	}
	if o.Price == 0 && o.TimeInForce != engine.IOC && o.TimeInForce != engine.FOK {
		return nil, gateError{"INVALID_PARAM_VALUE", "market orders support only ioc and fok"}
	}
	row, err := c.place(o, gateSpotOrder)
	switch f.text("action_mode") {
	case "ACK":
		row = object{"id": row["id"], "text": row["text"], "amend_text": "-"}
	case "RESULT": // without what clearing adds
		delete(row, "fee")
		delete(row, "fee_currency")
	}
	return row, err
}

func (c *gateCall) placeSpotTrigger(f fields) (object, error) {
	o, err := c.spotOrder(f.text("market"), f.object("put"))
	trigger := f.object("trigger")
	o.List, o.SuccessorList, o.Trigger = gateTriggered, engine.Plain, trigger.number("price")
	o.When = map[string]engine.Direction{">=": engine.Rises, "<=": engine.Falls}[trigger.text("rule")]
	if err != nil {
		return nil, err
	}
	if o.Trigger == 0 || o.When == engine.Reached {
		return nil, engine.ErrInvalid
	}
	return c.place(o, gateID)
}

func (c *gateCall) amendSpot(f fields) (object, error) {
	o, err := c.find(engine.Plain, cmp.Or(f.text("currency_pair"), "missing"), f.text("order_id"))
	if err != nil {
		return nil, err
	}
	o, err = c.Amend(o.ID, func(o *engine.Order) {
		o.Qty, o.Price = cmp.Or(f.number("amount"), o.Qty), cmp.Or(f.number("price"), o.Price)
	})
	return gateSpotOrder(o), err
}

// openSpotOrders lists the open orders by pair. The parameters page and limit apply to each pair.
func (c *gateCall) openSpotOrders() list {
	byPair := map[string][]engine.Order{}
	for _, o := range c.Open(engine.Filter{Market: "spot", List: engine.Plain}) {
		byPair[o.Symbol] = append(byPair[o.Symbol], o)
	}
	limit, pairs := int(cmp.Or(c.query.number("limit"), 100)), list{}
	start := max(0, int(c.query.number("page"))-1) * limit
	for _, pair := range slices.Sorted(maps.Keys(byPair)) {
		if orders := byPair[pair]; start < len(orders) {
			orders = orders[start:min(start+limit, len(orders))]
			pairs = append(pairs, object{"currency_pair": pair, "total": len(orders), "orders": describeAll(orders, gateSpotOrder)})
		}
	}
	return pairs
}

func gateSpotOrder(o engine.Order) object {
	row := gateSpotTerms(o)
	status, left := "cancelled", o.Qty-o.Filled
	if o.Money > 0 {
		left = o.Money - o.Cost
	}
	if o.IsOpen() {
		status = "open"
	} else if o.Status == engine.Filled {
		status = "closed"
	}
	maps.Copy(row, object{
		"id": strconv.Itoa(o.ID), "text": cmp.Or(o.ClientID, "apiv4"), "currency_pair": o.Symbol, "account": "spot", "status": status, "left": decimal(left),
		"filled_amount": decimal(o.Filled), "filled_total": decimal(o.Cost), "avg_deal_price": decimal(o.AveragePrice), "fee": decimal(o.Fee), "fee_currency": o.FeeAsset,
		"create_time": strconv.FormatInt(o.Created.Unix(), 10), "create_time_ms": o.Created.UnixMilli(),
	})
	if o.FeeAsset == "GT" { // it has a field of its own
		row["fee"], row["fee_currency"], row["gt_fee"] = "0", map[string]string{engine.Buy: o.Base, engine.Sell: o.Quote}[o.Side], decimal(o.Fee)
	}
	if o.Borrow {
		row["account"] = "margin"
	}
	return row
}

func gateVolumeShareOrder(o engine.Order) object {
	return object{
		"id": strconv.Itoa(o.ID), "currency_pair": o.Symbol, "side": o.Side, "amount": decimal(o.Qty), "status": "RUNNING",
		"limit_price": decimal(o.Price), "trigger_price": decimal(o.Trigger),
	}
}

// gateSpotTerms describes what plain and price-triggered orders have in common.
func gateSpotTerms(o engine.Order) object {
	terms := object{"type": "limit", "side": o.Side, "amount": decimal(cmp.Or(o.Money, o.Qty)), "price": decimal(o.Price), "account": "normal"}
	if o.Price == 0 {
		terms["type"] = "market"
	}
	return terms
}

func gateSpotTrigger(o engine.Order) object {
	row := object{
		"id": o.ID, "market": o.Symbol, "put": gateSpotTerms(o), "ctime": o.Created.Unix(),
		"trigger": object{"price": decimal(o.Trigger), "rule": map[engine.Direction]string{engine.Rises: ">=", engine.Falls: "<="}[o.When], "expiration": 86400},
		"status":  cmp.Or(map[engine.Status]string{engine.Waiting: "open", engine.Canceled: "cancelled", engine.Triggered: "finish"}[o.Status], "failed"),
	}
	if o.Successor != 0 {
		row["fired_order_id"] = o.Successor
	}
	return row
}
