package stubexchange

import (
	"errors"
	"slices"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// AccountID returns the ID of the key's account at a broker whose requests name their account.
func AccountID(exchange string) string {
	return map[string]string{"schwab": strings.Repeat("9F3A", 16), "tradestation": "61999124", "ig": "ABC12", "oanda": "001-004-1234567-001"}[exchange]
}

// liveOr returns a function that names the environment other for requests to one host, and live for all others.
func liveOr(other, host string) func(*Request) string {
	return func(r *Request) string {
		if r.Host == host {
			return other
		}
		return "live"
	}
}

func shareInstruments() []engine.Instrument {
	return []engine.Instrument{{Market: "shares", Symbol: "AAPL", Base: "AAPL", Quote: "USD"}, {Market: "shares", Symbol: "MSFT", Base: "MSFT", Quote: "USD"}}
}

// heldShares returns the account's shares of a company. The number is negative for a short position.
func heldShares(a *engine.Account, symbol string) float64 {
	for _, b := range a.Balances("") {
		if b.Asset == symbol {
			return b.Total
		}
	}
	return 0
}

// sharePositions returns the shares that the account holds or owes.
func sharePositions(a *engine.Account) []engine.Balance {
	return slices.DeleteFunc(a.Balances(""), func(b engine.Balance) bool { return b.Asset == "USD" || b.Total == 0 })
}

// checkShareOrder applies the rules of American brokers: an order can close only what the account has, and cannot open the opposite position.
// Extra["action"] is the instruction without underscores, such as SELLSHORT.
func checkShareOrder(a *engine.Account, o engine.Order) error {
	action, held := o.Extra["action"], heldShares(a, o.Symbol)
	if o.Kind != engine.Spot {
		return nil
	}
	closing, groups := o.Qty, map[int]bool{}
	for _, open := range a.Open(engine.Filter{Symbol: o.Symbol}) {
		if open.Extra["action"] == action && (open.Group == 0 || !groups[open.Group]) {
			closing, groups[open.Group] = closing+open.Qty-open.Filled, true
		}
	}
	switch {
	case action == "SELL" && closing > held, action == "BUYTOCOVER" && closing > -held:
		return errors.New("this order may result in an oversold/overbought position in your account")
	case action == "BUY" && held < 0, action == "SELLSHORT" && held > 0:
		return errors.New("boxed positions are not permitted")
	}
	return nil
}

// shareOrder returns an order of the type MARKET, LIMIT, STOP or STOPLIMIT.
func shareOrder(i engine.Instrument, action, orderType string, qty, limit, stop float64) (engine.Order, error) {
	o := engine.Order{Instrument: i, Qty: qty, Borrow: i.Kind == engine.Spot, FeeInQuote: true, Extra: map[string]string{"action": action, "type": orderType}}
	o.Side = map[string]string{"BUY": engine.Buy, "BUYTOCOVER": engine.Buy, "SELL": engine.Sell, "SELLSHORT": engine.Sell}[action]
	hasLimit, hasStop := orderType == "LIMIT" || orderType == "STOPLIMIT", orderType == "STOP" || orderType == "STOPLIMIT"
	if hasLimit {
		o.Price = limit
	}
	if hasStop {
		o.Trigger, o.When = stop, engine.StopLoss(o.Side)
	}
	if o.Side == "" || hasLimit && limit == 0 || hasStop && stop == 0 || !hasLimit && !hasStop && orderType != "MARKET" {
		return o, errors.New("the instruction or the type is invalid, or a price is missing")
	}
	return o, nil
}

// placeShareOrders places one order, or several that cancel each other.
func placeShareOrders(a *engine.Account, orders []engine.Order) ([]engine.Order, error) {
	if len(orders) == 0 {
		return nil, errors.New("the request has no order")
	}
	for _, o := range orders {
		if err := checkShareOrder(a, o); err != nil {
			return nil, err
		}
	}
	if len(orders) > 1 {
		return a.PlaceOCO(orders...)
	}
	placed, err := a.Place(orders[0])
	return []engine.Order{placed}, err
}

// cfdExits returns the take-profit and the stop-loss that close an order. A price of 0 means none.
func cfdExits(o engine.Order, profit, loss float64) (exits []engine.Order) {
	if profit != 0 {
		exits = append(exits, engine.Order{List: "exits", ReduceOnly: true, Price: profit})
	}
	if loss != 0 {
		exits = append(exits, engine.Order{List: "exits", ReduceOnly: true, Trigger: loss, When: engine.StopLoss(engine.Opposite(o.Side))})
	}
	return exits
}
