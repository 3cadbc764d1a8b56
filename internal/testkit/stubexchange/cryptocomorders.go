package stubexchange

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// placeCryptoComOrder places an order in one of the engine's lists, or returns the code of its refusal.
func placeCryptoComOrder(a *engine.Account, orders string, f fields) (o engine.Order, code int) {
	if o, code = readCryptoComOrder(f); code != 0 {
		return o, code
	}
	hasTrigger, isAdvanced := o.Trigger != 0, orders == cryptoComStops
	switch {
	case isAdvanced && !hasTrigger:
		return o, 218
	case hasTrigger && !isAdvanced && a.Setting("triggers", "") != "legacy":
		return o, 140001
	}
	var err error
	if o.Instrument, err = a.Instrument("spot", f.text("instrument_name")); err != nil {
		return o, 209
	}
	if err := checkSteps(o, cryptoComStep, cryptoComTick); err != nil {
		return o, cryptoComCode(err)
	}
	o.List, o.FeeInQuote = orders, f.text("fee_instrument_name") == o.Quote
	o, err = a.Place(o)
	return o, cryptoComCode(err)
}

func readCryptoComOrder(f fields) (o engine.Order, code int) {
	o = engine.Order{
		Side: map[string]string{"BUY": engine.Buy, "SELL": engine.Sell}[f.text("side")], Qty: f.number("quantity"),
		ClientID: f.text("client_oid"), Borrow: f.text("spot_margin") == "MARGIN", LocksFunds: true,
		TakerFee: cryptoComTakerFee, MakerFee: cryptoComMakerFee,
		TimeInForce: map[string]engine.TimeInForce{"IMMEDIATE_OR_CANCEL": engine.IOC, "FILL_OR_KILL": engine.FOK}[f.text("time_in_force")],
	}
	kind := f.text("type")
	switch kind {
	case "MARKET", "LIMIT":
	case "STOP_LOSS", "STOP_LIMIT":
		o.Trigger, o.When = f.number("ref_price"), engine.StopLoss(o.Side)
	case "TAKE_PROFIT", "TAKE_PROFIT_LIMIT":
		o.Trigger, o.When = f.number("ref_price"), engine.TakeProfit(o.Side)
	default:
		return o, 218
	}
	hasLimit := strings.HasSuffix(kind, "LIMIT")
	if hasLimit { // other types ignore a price
		o.Price = f.number("price")
	} else if o.Qty == 0 && o.Side == engine.Buy {
		o.Money = f.number("notional")
	}
	isPostOnly := slices.Contains(f.texts("exec_inst"), "POST_ONLY")
	switch {
	case hasLimit && o.Price == 0:
		return o, 308
	case o.When != engine.Reached && o.Trigger == 0:
		return o, 229
	case isPostOnly && (!hasLimit || o.TimeInForce != engine.GTC):
		return o, 43005
	case isPostOnly:
		o.TimeInForce = engine.PostOnly
	}
	return o, 0
}

// placeCryptoComOrders accepts or refuses each order of a list by itself.
func placeCryptoComOrders(a *engine.Account, f fields) Response {
	if f.text("contingency_type") != "LIST" {
		return cryptoComError(140001)
	}
	results := list{}
	for index, entry := range f.list("order_list") {
		o, code := placeCryptoComOrder(a, engine.Plain, entry)
		result := object{"index": index, "code": code, "client_oid": entry.text("client_oid")}
		if code == 0 {
			result["order_id"] = strconv.Itoa(o.ID)
		}
		results = append(results, result)
	}
	return cryptoComResult(results)
}

// amendCryptoComOrder changes an order, which keeps its ID as in the documents' examples.
func amendCryptoComOrder(a *engine.Account, orders string, f fields) (o engine.Order, code int) {
	if f.text("new_price") == "" || f.text("new_quantity") == "" {
		return o, 40004
	}
	isAdvanced, clientID := orders == cryptoComStops, f.text("orig_client_oid")
	if isAdvanced {
		clientID = f.text("client_oid")
	}
	old, found := findCryptoComOrder(a, orders, f.text("order_id"), clientID)
	switch {
	case !found:
		return o, 212
	case f.number("new_price") == 0 && !isAdvanced:
		return o, 308
	}
	o, err := a.Amend(old.ID, func(o *engine.Order) {
		o.Qty, o.Money, o.Price = f.number("new_quantity"), 0, f.number("new_price")
		if o.Status == engine.Waiting {
			o.Trigger = cmp.Or(f.number("new_ref_price"), o.Trigger)
		}
	})
	return o, cryptoComCode(err)
}

// findCryptoComOrder prefers the exchange's ID, if a request has both.
func findCryptoComOrder(a *engine.Account, orders, id, clientID string) (engine.Order, bool) {
	if id != "" {
		clientID = ""
	}
	return a.Find(engine.Filter{List: orders, ID: parseID(id), ClientID: clientID})
}

// cryptoComAnswer only confirms a request. It never says what was filled.
func cryptoComAnswer(o engine.Order, code int) Response {
	if code != 0 {
		return cryptoComError(code)
	}
	return cryptoComResult(object{"order_id": strconv.Itoa(o.ID), "client_oid": cryptoComClientID(o)})
}

// cryptoComClientID returns the client ID of an order. Without one, Crypto.com uses the request's nonce.
func cryptoComClientID(o engine.Order) string {
	return cmp.Or(o.ClientID, strconv.FormatInt(o.Created.UnixMilli(), 10))
}

func cryptoComCode(err error) int {
	if _, isRule := brokenRule(err); isRule { // the list of instruments has no other rule than "tradable"
		return 208
	}
	switch {
	case err == nil:
		return 0
	case errors.Is(err, errQtyStep):
		return 213
	case errors.Is(err, errPriceStep):
		return 308
	case errors.Is(err, engine.ErrBalance):
		return 306
	case errors.Is(err, engine.ErrDuplicate):
		return 204
	case errors.Is(err, engine.ErrWouldTake):
		return 43005
	case errors.Is(err, engine.ErrNotFound):
		return 212
	}
	return 40004
}

func cryptoComOrder(o engine.Order) object {
	status := map[engine.Status]string{engine.Resting: "ACTIVE", engine.Waiting: "ACTIVE", engine.Filled: "FILLED"}[o.Status]
	row := object{
		"order_id": strconv.Itoa(o.ID), "client_oid": cryptoComClientID(o), "instrument_name": o.Symbol, "side": strings.ToUpper(o.Side),
		"order_type": cryptoComType(o), "status": cmp.Or(status, "CANCELED"), "exec_inst": list{},
		"quantity": decimal(o.Qty), "order_value": decimal(cmp.Or(o.Money, o.Qty*o.Price)), "ref_price": decimal(o.Trigger),
		"cumulative_quantity": decimal(o.Filled), "cumulative_value": decimal(o.Cost), "avg_price": decimal(o.AveragePrice),
		"cumulative_fee": decimal(o.Fee), "fee_instrument_name": o.FeeAsset,
		"create_time": o.Created.UnixMilli(), "create_time_ns": strconv.FormatInt(o.Created.UnixNano(), 10),
		"update_time": o.Updated.UnixMilli(),
	}
	put(row, "limit_price", o.Price)
	if o.Borrow {
		row["exec_inst"] = list{"MARGIN_ORDER"}
	}
	return row
}

func cryptoComType(o engine.Order) string {
	atMarket, withLimit := "MARKET", "LIMIT"
	switch {
	case o.Trigger == 0:
	case o.When == engine.StopLoss(o.Side):
		atMarket, withLimit = "STOP_LOSS", "STOP_LIMIT"
	default:
		atMarket, withLimit = "TAKE_PROFIT", "TAKE_PROFIT_LIMIT"
	}
	if o.Price > 0 {
		return withLimit
	}
	return atMarket
}
