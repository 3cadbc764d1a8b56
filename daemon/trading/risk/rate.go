package risk

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// Rate names a limit on the total of all orders in a time window.
type Rate string

// The kinds of rates. Numbers of orders are Amounts too: one order is 1.
const (
	OrdersPerSecond Rate = "orders-per-second"
	OrdersPerMinute Rate = "orders-per-minute"
	OrdersPerDay    Rate = "orders-per-day"
	ValuePerMinute  Rate = "value-per-minute"
	ValuePerHour    Rate = "value-per-hour"
	ValuePerDay     Rate = "value-per-day"
	// SameOrderPerMinute counts identical orders: same symbol, side, quantity and price. It stops duplicates and looping bots. Each distinct order waits for
	// a cluster transaction once a minute.
	SameOrderPerMinute Rate = "same-order-per-minute"
	// OpenExposure counts the value of the orders that are open at the broker. An order counts until the broker no longer lists it, also after
	// its window has ended.
	OpenExposure Rate = "open-exposure"
)

// Rates returns all kinds of rates.
func Rates() []Rate {
	return []Rate{OrdersPerSecond, OrdersPerMinute, OrdersPerDay, ValuePerMinute, ValuePerHour, ValuePerDay, SameOrderPerMinute, OpenExposure}
}

// windowSpec says how long a rate's time windows are and what they count.
type windowSpec struct {
	length      time.Duration
	countsValue bool // the rate counts the value of orders instead of their number
}

func (r Rate) window() windowSpec {
	switch r {
	case OrdersPerSecond:
		return windowSpec{time.Second, false}
	case OrdersPerMinute, SameOrderPerMinute:
		return windowSpec{time.Minute, false}
	case OrdersPerDay:
		return windowSpec{timing.Day, false}
	case ValuePerMinute, OpenExposure:
		return windowSpec{time.Minute, true}
	case ValuePerHour:
		return windowSpec{time.Hour, true}
	default: // ValuePerDay; Limit.validate and UnmarshalText refuse unknown rates
		return windowSpec{timing.Day, true}
	}
}

func (r Rate) isTurnover() bool { return r.window().countsValue && r != OpenExposure }

// maxClockOffset returns the largest clock skew between nodes that the rate tolerates.
func (r Rate) maxClockOffset() time.Duration {
	if r == OpenExposure {
		return timing.NodeOffset
	}
	return r.window().length / 4
}

// UnmarshalText refuses unknown rates, which a newer version of Warder may have stored.
func (r *Rate) UnmarshalText(text []byte) error {
	if *r = Rate(text); !slices.Contains(Rates(), *r) {
		return fmt.Errorf("%w: unknown rate %.64q", ErrInvalid, text)
	}
	return nil
}

// rateWindow is one window of a rate. Number counts the windows since 1970.
type rateWindow struct {
	rate   Rate
	number int64
}

func (r Rate) windowAt(t time.Time) rateWindow {
	return rateWindow{r, t.UnixNano() / int64(r.window().length)}
}

func (s rateWindow) next() rateWindow { return rateWindow{s.rate, s.number + 1} }

func (s rateWindow) end() time.Time { return time.Unix(0, (s.number+1)*int64(s.rate.window().length)) }

// endsSoon reports whether the time window ends so soon that a node should reserve quota for the next window.
func (s rateWindow) endsSoon(now time.Time) bool {
	return s.rate != OpenExposure && s.end().Sub(now) < min(timing.LookAhead, s.rate.window().length/2)
}

// reservationSize returns how much of the free quota a node reserves in one transaction. It is above 0 if any quota is free.
func (r Rate) reservationSize(free money.Amount) money.Amount {
	size := free.Div(money.Int(share), money.Up)
	if !r.window().countsValue {
		size = size.Round(0, money.Up)
	}
	return money.Min(size, free)
}

// orderTotals sums a request's entries for trading limits. counted is the part of value that the turnover has already.
// slippage is the part of value that is reserved although it need not fit.
type orderTotals struct{ orders, value, counted, slippage money.Amount }

func (t *orderTotals) add(order trade.OrderFacts) {
	t.orders = t.orders.Add(one)
	t.value, t.slippage = t.value.Add(order.Notional), t.slippage.Add(order.Slippage)
}

// expected returns the totals with which the limits admit the entries.
func (t orderTotals) expected() orderTotals {
	t.value, t.slippage = t.value.Sub(t.slippage), money.Amount{}
	return t
}

func (t orderTotals) amountFor(r Rate) money.Amount {
	switch {
	case r == OpenExposure:
		return t.value
	case r.window().countsValue:
		return t.value.Sub(t.counted)
	}
	return t.orders
}

// orderFingerprint returns a hash of the order's symbol, side, quantities and price, to detect repeated orders.
func (l *Limit) orderFingerprint(o trade.OrderFacts) string {
	text := fmt.Appendf(nil, "%q %s %d %d %d", o.Symbol, o.Side, o.Qty.Units(), o.Price.Units(), o.QuoteQty.Units())
	if o.Qty.IsWide() || o.Price.IsWide() || o.QuoteQty.IsWide() { // all nodes must compute the same hash
		text = fmt.Append(text, " ", o.Qty, o.Price, o.QuoteQty)
	}
	digest := sha256.Sum256(text)
	return hex.EncodeToString(digest[:16])
}
