package stubexchange

import (
	"cmp"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// alpacaSpreads is the engine's market for orders with several legs.
const alpacaSpreads = "spreads"

// placeAlpacaOrder places a simple order, or one with a take-profit and a stop-loss. Orders for shares can borrow; those for coins cannot.
func placeAlpacaOrder(a *engine.Account, body fields) (engine.Order, error) {
	i, err := alpacaInstrument(a, body.text("symbol"))
	if err != nil {
		return engine.Order{}, err
	}
	isShare, orderType, class := i.Market == "shares", body.text("type"), cmp.Or(body.text("order_class"), "simple")
	o := engine.Order{
		Instrument: i, Side: body.text("side"), Qty: body.number("qty"), Money: body.number("notional"), ClientID: body.text("client_order_id"),
		TimeInForce: map[string]engine.TimeInForce{"ioc": engine.IOC, "fok": engine.FOK}[body.text("time_in_force")],
		Borrow:      isShare, FeeInQuote: isShare, LocksFunds: true, Extra: map[string]string{"type": orderType, "time_in_force": body.text("time_in_force")},
	}
	if !isShare {
		o.TakerFee, o.MakerFee = 0.0025, 0.0015 // of the lowest volume
	}
	if !isShare && (class != "simple" || orderType == "stop" || orderType == "trailing_stop") {
		return o, errors.New("invalid order type for crypto order")
	}
	exits := alpacaExits(o, body)
	switch class {
	case "simple":
	case "oco":
		if len(exits) != 2 || orderType != "limit" {
			return o, errors.New("oco orders must be limit orders with take_profit and stop_loss")
		}
		placed, err := a.PlaceOCO(exits...)
		if err != nil {
			return o, err
		}
		return placed[0], nil
	case "bracket", "oto":
		for _, exit := range exits {
			exit.Side, exit.Qty, exit.Money, exit.ClientID = engine.Opposite(o.Side), 0, 0, ""
			exit.When = engine.StopLoss(exit.Side)
			o.Then = append(o.Then, exit)
		}
	default:
		return o, errors.New("invalid order_class")
	}
	isComplete := true
	if orderType == "limit" || orderType == "stop_limit" {
		o.Price = body.number("limit_price")
		isComplete = o.Price != 0
	}
	switch orderType {
	case "market", "limit":
	case "stop", "stop_limit":
		o.Trigger, o.When = body.number("stop_price"), engine.StopLoss(o.Side)
		isComplete = isComplete && o.Trigger != 0
	case "trailing_stop":
		o.Trail = cmp.Or(body.number("trail_price"), a.Price(i)*body.number("trail_percent")/100)
		isComplete = o.Trail != 0
	default:
		isComplete = false
	}
	if !isComplete {
		return o, errors.New("invalid order type, or a price that it requires is missing")
	}
	return a.Place(o)
}

// alpacaExits returns the take-profit and the stop-loss of a request, as orders with the side and the size of the given one.
func alpacaExits(o engine.Order, body fields) (exits []engine.Order) {
	if price := body.object("take_profit").number("limit_price"); price != 0 {
		profit := o
		profit.Price, profit.Extra = price, map[string]string{"type": "limit"}
		exits = append(exits, profit)
	}
	if loss := body.object("stop_loss"); loss.number("stop_price") != 0 {
		o.Trigger, o.When, o.Price = loss.number("stop_price"), engine.StopLoss(o.Side), loss.number("limit_price")
		if o.ClientID, o.Extra = "", (map[string]string{"type": "stop_limit"}); o.Price == 0 {
			o.Extra["type"] = "stop"
		}
		exits = append(exits, o)
	}
	return exits
}

// serveAlpacaOrder reads, cancels or replaces one order.
func serveAlpacaOrder(a *engine.Account, id int, r *Request) Response {
	o, found := a.Find(engine.Filter{ID: id})
	switch {
	case !found:
		return Response{http.StatusNotFound, object{"code": 40410000, "message": "order not found"}}
	case r.Method == http.MethodGet:
		return alpacaAnswer(o, nil)
	case !o.IsOpen():
		return alpacaAnswer(o, errors.New("order is not open"))
	case r.Method == http.MethodDelete:
		a.Cancel(engine.Filter{ID: id})
		return Response{Status: http.StatusNoContent}
	}
	body := r.bodyFields()
	return alpacaAnswer(a.Replace(id, func(o *engine.Order) {
		o.Qty, o.ClientID = cmp.Or(body.number("qty"), o.Qty), body.text("client_order_id")
		if o.Price > 0 {
			o.Price = cmp.Or(body.number("limit_price"), o.Price)
		}
		if o.Trigger > 0 {
			o.Trigger = cmp.Or(body.number("stop_price"), o.Trigger)
		}
	}))
}

// listAlpacaOrders returns a page of orders, by default the 50 newest that are open.
func listAlpacaOrders(a *engine.Account, query fields) []engine.Order {
	after, _ := time.Parse(time.RFC3339, query.text("after")) // the zero time without the parameter
	status, symbols, before := cmp.Or(query.text("status"), "open"), query.text("symbols"), parseID(query.text("before_order_id"))
	orders := a.Orders(engine.Filter{Match: func(o engine.Order) bool {
		return (status == "all" || o.IsOpen() == (status == "open")) && o.Created.After(after) && (before == 0 || o.ID < before) &&
			(symbols == "" || slices.Contains(strings.Split(symbols, ","), o.Symbol))
	}})
	if query.text("direction") != "asc" {
		slices.Reverse(orders)
	}
	return orders[:min(len(orders), cmp.Or(int(query.number("limit")), 50), 500)]
}

// alpacaOrder describes an order. Alpaca does not show the fee.
func alpacaOrder(o engine.Order) object {
	orNull := func(x float64) any {
		if x == 0 {
			return nil
		}
		return decimal(x)
	}
	status, orderType, class := string(o.Status), cmp.Or(o.Extra["type"], "limit"), "crypto"
	if o.IsOpen() {
		if status = "new"; o.Filled > 0 {
			status = "partially_filled"
		}
	}
	switch o.Market {
	case "shares":
		class = "us_equity"
	case alpacaSpreads:
		class = ""
	}
	return object{
		"id": strconv.Itoa(o.ID), "client_order_id": o.ClientID, "symbol": o.Symbol, "asset_class": class, "side": o.Side, "status": status,
		"type": orderType, "order_type": orderType, "time_in_force": cmp.Or(o.Extra["time_in_force"], "gtc"),
		"qty": orNull(o.Qty), "notional": orNull(o.Money), "limit_price": orNull(o.Price), "stop_price": orNull(o.Trigger), "trail_price": orNull(o.Trail),
		"filled_qty": decimal(o.Filled), "filled_avg_price": orNull(o.AveragePrice), "created_at": o.Created.UTC(), "submitted_at": o.Created.UTC(),
		"updated_at": o.Updated.UTC(),
	}
}
