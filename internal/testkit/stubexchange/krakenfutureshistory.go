package stubexchange

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// krakenFuturesEvent is one change of an order in the order book.
type krakenFuturesEvent struct {
	at    time.Time
	event object
}

// krakenFuturesOrderEvents answers with a page of order events (docs.kraken.com/api-reference/account-history/get-order-events).
func krakenFuturesOrderEvents(a *engine.Account, f fields) Response {
	const mostEvents = 1000
	var events []krakenFuturesEvent
	for _, o := range a.Orders(engine.Filter{Symbol: f.text("tradeable")}) {
		events = append(events, krakenFuturesEventsOf(o)...)
	}
	events = slices.DeleteFunc(events, func(e krakenFuturesEvent) bool { return float64(e.at.UnixMilli()) < f.number("since") })
	slices.SortStableFunc(events, func(x, y krakenFuturesEvent) int { return x.at.Compare(y.at) })
	if f.text("sort") != "asc" {
		slices.Reverse(events)
	}
	token, _ := base64.StdEncoding.DecodeString(f.text("continuation_token")) // without a valid one, the list begins again
	skipped, _ := strconv.ParseUint(string(token), 10, 16)
	events = events[min(int(skipped), len(events)):]
	answer := object{"accountUid": AccountID("kraken-futures"), "serverTime": krakenFuturesTime(time.Now())}
	if count := min(max(1, cmp.Or(int(f.number("count")), mostEvents)), mostEvents); len(events) > count {
		events = events[:count]
		answer["continuationToken"] = base64.StdEncoding.EncodeToString([]byte(strconv.Itoa(int(skipped) + count)))
	}
	answer["len"] = len(events)
	answer["elements"] = describeAll(events, func(e krakenFuturesEvent) object {
		return object{"uid": strconv.FormatInt(e.at.UnixNano(), 10), "timestamp": e.at.UnixMilli(), "event": e.event}
	})
	return Response{http.StatusOK, answer}
}

// krakenFuturesEventsOf returns the events of an order, the oldest first. As in the responses that ccxt has recorded, an order that is
// filled on arrival has only OrderPlaced, and a later fill is OrderUpdated. A stop has no order events before it fires.
func krakenFuturesEventsOf(o engine.Order) []krakenFuturesEvent {
	isStop := o.Trigger != 0 || o.Trail != 0
	if isStop && o.Filled == 0 {
		return nil
	}
	now, unfilled := krakenFuturesHistoricalOrder(o, o.Filled), krakenFuturesHistoricalOrder(o, 0)
	placed := func(at time.Time, order object, reason string) krakenFuturesEvent {
		return krakenFuturesEvent{at, object{"OrderPlaced": object{"order": order, "reason": reason, "reducedQuantity": ""}}}
	}
	switch {
	case isStop:
		return []krakenFuturesEvent{placed(o.Updated, now, "limit_from_stop")}
	case o.Status == engine.Expired && o.Filled == 0:
		rejected := object{"order": now, "orderError": "IOC_WOULD_NOT_EXECUTE", "reason": "new_user_order"}
		return []krakenFuturesEvent{{o.Updated, object{"OrderRejected": rejected}}}
	case o.Status == engine.Expired, o.Status == engine.Filled && o.Updated.Sub(o.Created) < time.Millisecond:
		return []krakenFuturesEvent{placed(o.Created, now, "new_user_order")}
	}
	events := []krakenFuturesEvent{placed(o.Created, unfilled, "new_user_order")}
	if o.Filled > 0 {
		update := object{"oldOrder": unfilled, "newOrder": now, "reason": "partial_fill", "reducedQuantity": "0"}
		if o.Status == engine.Filled {
			update["reason"] = "full_fill"
		}
		events = append(events, krakenFuturesEvent{o.Updated, object{"OrderUpdated": update}})
	}
	if o.Status == engine.Canceled {
		events = append(events, krakenFuturesEvent{o.Updated, object{"OrderCancelled": object{"order": now, "reason": "cancelled_by_user"}}})
	}
	return events
}

// krakenFuturesHistoricalOrder describes an order as its events do. The quantity is what is left, and a market order is an IoC order.
func krakenFuturesHistoricalOrder(o engine.Order, filled float64) object {
	kind, left := "Limit", o.Qty-filled
	switch {
	case o.Price == 0, o.TimeInForce == engine.IOC:
		kind = "IoC"
	case o.TimeInForce == engine.FOK:
		kind = "FillOrKill"
	case o.TimeInForce == engine.PostOnly:
		kind = "Post"
	}
	if o.Status == engine.Filled && filled > 0 { // an exit can be cut to the position
		left = 0
	}
	return object{
		"uid": strconv.Itoa(o.ID), "accountUid": AccountID("kraken-futures"), "tradeable": o.Symbol, "clientId": o.ClientID,
		"direction": map[string]string{engine.Buy: "Buy", engine.Sell: "Sell"}[o.Side], "orderType": kind, "reduceOnly": o.ReduceOnly,
		"quantity": decimal(left), "filled": decimal(filled), "limitPrice": decimal(cmp.Or(o.Price, o.AveragePrice)),
		"timestamp": o.Created.UnixMilli(), "lastUpdateTimestamp": o.Updated.UnixMilli(),
	}
}
