package stubexchange

import (
	"cmp"
	"errors"
	"net/http"
	"strconv"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// The members of [engine.Order.Extra] at Coinbase.
const (
	coinbaseKind        = "kind" // the name of the only member of order_configuration
	coinbaseQuoteSize   = "quote_size"
	coinbaseBracketStop = "stop_trigger_price"
)

var coinbaseDirections = map[string]engine.Direction{"STOP_DIRECTION_STOP_UP": engine.Rises, "STOP_DIRECTION_STOP_DOWN": engine.Falls}

// placeCoinbaseOrder places an order. If the account has ever had an order with the client ID, it answers with that one instead.
func placeCoinbaseOrder(a *engine.Account, f fields) Response {
	if f.text("client_order_id") == "" {
		return coinbaseError(http.StatusBadRequest, "INVALID_ARGUMENT")
	}
	o, exists := a.Find(engine.Filter{ClientID: f.text("client_order_id")})
	if !exists {
		orders, err := readCoinbaseOrder(a, f)
		if err == nil {
			orders, err = a.PlaceOCO(orders...)
		}
		if err != nil {
			return coinbaseRefusal(coinbaseReason(err))
		}
		o = orders[0]
	}
	return Response{http.StatusOK, object{"success": true, "order_configuration": f["order_configuration"], "success_response": object{
		"order_id": strconv.Itoa(o.ID), "product_id": o.Symbol, "side": strings.ToUpper(o.Side), "client_order_id": o.ClientID,
	}}}
}

// readCoinbaseOrder returns the order in a request. A bracket is two orders for the engine: its limit order, and its stop.
func readCoinbaseOrder(a *engine.Account, f fields) ([]engine.Order, error) {
	o, err := readCoinbaseConfiguration(f.object("order_configuration"))
	if err != nil {
		return nil, err
	}
	if o.Instrument, err = a.Instrument("spot", f.text("product_id")); err != nil {
		return nil, err
	}
	o.Side, o.ClientID = map[string]string{"BUY": engine.Buy, "SELL": engine.Sell}[f.text("side")], f.text("client_order_id")
	if o.Side == engine.Buy {
		o.Money = costBeforeFee(o.Money, coinbaseTakerFee) // size_inclusive_of_fees
	}
	if err := errors.Join(checkSteps(o, coinbaseStep, coinbaseTick), checkCashForFee(a, o)); err != nil {
		return nil, err
	}
	if attached := f.object("attached_order_configuration").object("trigger_bracket_gtc"); attached != nil {
		exit := engine.Order{Side: engine.Opposite(o.Side), Price: attached.number("limit_price"), FeeInQuote: true}
		exit.Extra = map[string]string{coinbaseKind: "trigger_bracket_gtc", coinbaseBracketStop: attached.text(coinbaseBracketStop)}
		o.Then = []engine.Order{exit, stopOfBracket(exit)}
	}
	if o.Extra[coinbaseBracketStop] != "" {
		return []engine.Order{o, stopOfBracket(o)}, nil
	}
	return []engine.Order{o}, nil
}

func readCoinbaseConfiguration(configuration fields) (o engine.Order, err error) {
	if len(configuration) != 1 {
		return o, engine.ErrInvalid
	}
	var kind string
	for kind = range configuration {
		break
	}
	f := configuration.object(kind)
	o = engine.Order{
		Qty: f.number("base_size"), Money: f.number("quote_size"), Price: f.number("limit_price"),
		FeeInQuote: true, TakerFee: coinbaseTakerFee, MakerFee: coinbaseMakerFee,
		Extra: map[string]string{coinbaseKind: kind, coinbaseQuoteSize: f.text("quote_size")},
	}
	isValid := o.Price > 0
	switch kind {
	case "market_market_ioc":
		o.Price, isValid = 0, true
	case "sor_limit_ioc":
		o.TimeInForce = engine.IOC
	case "limit_limit_fok":
		o.TimeInForce = engine.FOK
	case "limit_limit_gtc", "limit_limit_gtd":
		if f.flag("post_only") {
			o.TimeInForce = engine.PostOnly
		}
	case "stop_limit_stop_limit_gtc", "stop_limit_stop_limit_gtd":
		o.Trigger, o.When, o.LocksFunds, o.RefusePassed = f.number("stop_price"), coinbaseDirections[f.text("stop_direction")], true, true
		isValid = isValid && o.Trigger > 0 && o.When != engine.Reached
	case "trigger_bracket_gtc", "trigger_bracket_gtd":
		o.Extra[coinbaseBracketStop] = f.text(coinbaseBracketStop)
		isValid = isValid && f.number(coinbaseBracketStop) > 0
	default:
		isValid = false
	}
	if !isValid {
		return o, engine.ErrInvalid
	}
	return o, nil
}

// stopOfBracket returns the second order of a bracket. Coinbase gives it a limit 5 % beyond its trigger; here it has none.
func stopOfBracket(limit engine.Order) engine.Order {
	stop := limit
	stop.Trigger, _ = strconv.ParseFloat(limit.Extra[coinbaseBracketStop], 64) // the engine refuses an order with neither price
	stop.Price, stop.ClientID, stop.When, stop.LocksFunds, stop.RefusePassed = 0, "", engine.StopLoss(limit.Side), true, true
	return stop
}

func isStopOfBracket(o engine.Order) bool { return o.Group != 0 && o.Group != o.ID }

// withStopOfBracket returns an order as Coinbase lists it. A bracket has one ID, so it takes the state of its stop if that has fired.
func withStopOfBracket(a *engine.Account, o engine.Order) engine.Order {
	if o.Group != o.ID {
		return o
	}
	if stop, _ := a.Find(engine.Filter{ID: o.ID + 1}); stop.Filled > 0 {
		o.Status, o.Filled, o.Cost, o.Fee, o.AveragePrice = stop.Status, stop.Filled, stop.Cost, stop.Fee, stop.AveragePrice
	}
	return o
}

// editCoinbaseOrder changes an order, which keeps its ID.
func editCoinbaseOrder(a *engine.Account, f fields) Response {
	refuse := func(reason string) Response {
		return Response{http.StatusOK, object{"success": false, "errors": list{object{"edit_failure_reason": reason}}}}
	}
	old, found := a.Find(engine.Filter{ID: parseID(f.text("order_id"))})
	switch {
	case !found || !old.IsOpen():
		return refuse("ORDER_NOT_FOUND")
	case old.Price == 0 || old.Group != 0:
		return refuse("ONLY_LIMIT_ORDER_EDITS_SUPPORTED")
	}
	_, err := a.Amend(old.ID, func(o *engine.Order) {
		o.Qty, o.Price = cmp.Or(f.number("size"), o.Qty), cmp.Or(f.number("price"), o.Price)
		if o.Status == engine.Waiting {
			o.Trigger = cmp.Or(f.number("stop_price"), o.Trigger)
		}
	})
	if err != nil {
		return refuse("COMMANDER_REJECTED_EDIT_ORDER")
	}
	return Response{http.StatusOK, object{"success": true, "errors": list{}}}
}

func coinbaseRefusal(reason string) Response {
	return Response{http.StatusOK, object{"success": false, "error_response": object{
		"error": "UNKNOWN_FAILURE_REASON", "message": "", "error_details": "", "preview_failure_reason": reason,
	}}}
}

func coinbaseReason(err error) string {
	if broken, isRule := brokenRule(err); isRule {
		return ruleCodes[string]{
			byStatus: statusNames{ // a guess, except for the last
				engine.OnlyLimit: "PREVIEW_INVALID_ORDER_CONFIG", engine.OnlyPost: "PREVIEW_INVALID_ORDER_CONFIG",
				engine.OnlyCancel: "PREVIEW_UNTRADABLE_PRODUCT", engine.Halted: "PREVIEW_UNTRADABLE_PRODUCT",
			},
			minQty: "PREVIEW_INVALID_BASE_SIZE_TOO_SMALL", minValue: "PREVIEW_INVALID_QUOTE_SIZE_TOO_SMALL",
			maxQty: "PREVIEW_INVALID_BASE_SIZE_TOO_LARGE", maxValue: "PREVIEW_INVALID_QUOTE_SIZE_TOO_LARGE",
		}.of(broken)
	}
	switch {
	case errors.Is(err, errQtyStep):
		return "PREVIEW_INVALID_SIZE_PRECISION"
	case errors.Is(err, errPriceStep):
		return "PREVIEW_INVALID_PRICE_PRECISION"
	case errors.Is(err, engine.ErrBalance):
		return "PREVIEW_INSUFFICIENT_FUND"
	case errors.Is(err, engine.ErrWouldTake):
		return "PREVIEW_INVALID_LIMIT_PRICE_POST_ONLY"
	case errors.Is(err, engine.ErrWouldTrigger):
		return "PREVIEW_STOP_PRICE_ABOVE_LAST_TRADE_PRICE"
	case errors.Is(err, engine.ErrUnknownSymbol):
		return "PREVIEW_INVALID_PRODUCT_ID"
	}
	return "PREVIEW_INVALID_ORDER_CONFIG"
}

func coinbaseStatus(o engine.Order) string {
	return cmp.Or(map[engine.Status]string{engine.Resting: "OPEN", engine.Waiting: "OPEN", engine.Filled: "FILLED"}[o.Status], "CANCELLED")
}

func coinbaseOrder(o engine.Order) object {
	terms, kind, orderType, triggerStatus := object{}, "market_market_ioc", "MARKET", "INVALID_ORDER_TYPE"
	put(terms, "base_size", o.Qty)
	put(terms, "limit_price", o.Price)
	if o.Money > 0 {
		terms["quote_size"] = cmp.Or(o.Extra[coinbaseQuoteSize], decimal(o.Money))
	}
	switch {
	case o.Extra[coinbaseBracketStop] != "":
		terms[coinbaseBracketStop], orderType = o.Extra[coinbaseBracketStop], "BRACKET"
	case o.Trigger > 0:
		kind, orderType, triggerStatus = "stop_limit_stop_limit_gtc", "STOP_LIMIT", "STOP_PENDING"
		terms["stop_price"], terms["stop_direction"] = decimal(o.Trigger), "STOP_DIRECTION_STOP_DOWN"
		if o.When == engine.Rises {
			terms["stop_direction"] = "STOP_DIRECTION_STOP_UP"
		}
		if o.Status == engine.Resting || o.Filled > 0 {
			triggerStatus = "STOP_TRIGGERED"
		}
	case o.Price > 0:
		kind, orderType = "limit_limit_gtc", "LIMIT"
	}
	row := object{
		"order_id": strconv.Itoa(o.ID), "client_order_id": o.ClientID, "product_id": o.Symbol, "product_type": "SPOT",
		"side": strings.ToUpper(o.Side), "status": coinbaseStatus(o), "order_type": orderType, "trigger_status": triggerStatus,
		"order_configuration": object{cmp.Or(o.Extra[coinbaseKind], kind): terms},
		"size_in_quote":       o.Money > 0, "created_time": o.Created.UTC(),
		"filled_size": decimal(o.Filled), "filled_value": decimal(o.Cost), "average_filled_price": decimal(o.AveragePrice),
		"total_fees": decimal(o.Fee), "originating_order_id": "",
		"cumulative_quantity": decimal(o.Filled), "creation_time": o.Created.UTC(), // on a WebSocket
	}
	if o.Parent != 0 {
		row["originating_order_id"] = strconv.Itoa(o.Parent)
	}
	return row
}
