package stubexchange

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// This file has what the spot markets of MEXC, BingX and HTX share.

// The steps and the smallest value that these exchanges list for each pair.
const (
	spotQtyDecimals = 6
	spotMinDollars  = 1
)

var (
	errNoEndpoint    = errors.New("unknown endpoint")
	errQtyDecimals   = errors.New("the quantity has too many decimals")
	errPriceDecimals = errors.New("the price has too many decimals")
)

// spotPairs returns the usual instruments of a market. Its wallet has the market's name.
func spotPairs(market string, spell func(base, quote string) string) (pairs []engine.Instrument) {
	for _, coins := range [][2]string{{"BTC", "USDT"}, {"ETH", "USDT"}, {"ETH", "BTC"}} {
		base, quote := coins[0], coins[1]
		pairs = append(pairs, engine.Instrument{Market: market, Symbol: spell(base, quote), Base: base, Quote: quote, Wallet: market})
	}
	return pairs
}

// spotPriceDecimals returns the number of decimals that a pair's prices can have.
func spotPriceDecimals(a *engine.Account, i engine.Instrument) int {
	if a.Price(i) < 100 {
		return 6
	}
	return 2
}

// spotMinValue returns the smallest value of an order, unless a test has set another.
func spotMinValue(i engine.Instrument) float64 {
	if i.Quote == "BTC" {
		return 0.00002
	}
	return spotMinDollars
}

// cutDecimals rounds a number down.
func cutDecimals(x float64, decimals int) float64 {
	scale := math.Pow10(decimals)
	return math.Floor(x*scale+1e-4) / scale
}

// placeSpotOrder places an order that keeps to the listed steps and the listed minimum.
func placeSpotOrder(a *engine.Account, o engine.Order) (engine.Order, error) {
	hasMoreDecimals := func(x float64, decimals int) bool { return x-cutDecimals(x, decimals) > 1e-9 }
	price := cmp.Or(o.Price, o.Trigger, a.Price(o.Instrument))
	value := cmp.Or(o.Money, o.Qty*price)
	switch {
	case hasMoreDecimals(o.Qty, spotQtyDecimals):
		return o, errQtyDecimals
	case hasMoreDecimals(o.Price, spotPriceDecimals(a, o.Instrument)):
		return o, errPriceDecimals
	case value > 0 && value < spotMinValue(o.Instrument):
		return o, engine.RuleError{Rule: engine.MinValueRule, Order: o}
	}
	return a.Place(o)
}

// newestFirst returns the orders that were placed in a period, which includes both ends.
func newestFirst(orders []engine.Order, start, end time.Time) []engine.Order {
	orders = slices.DeleteFunc(orders, func(o engine.Order) bool {
		return o.Created.UnixMilli() < start.UnixMilli() || o.Created.UnixMilli() > end.UnixMilli()
	})
	slices.Reverse(orders)
	return orders
}

// pageOf returns at most size items, from an offset on.
func pageOf[T any](items []T, offset, size int) []T {
	items = items[min(max(offset, 0), len(items)):]
	return items[:min(max(size, 0), len(items))]
}

// timeOr returns the time of a field in milliseconds since 1970, or the fallback if the field is absent.
func (f fields) timeOr(name string, fallback time.Time) time.Time {
	if f.text(name) == "" {
		return fallback
	}
	return time.UnixMilli(int64(f.number(name)))
}

// countOr returns a whole number of at most largest, or the fallback if the field is absent.
func (f fields) countOr(name string, fallback, largest int) int {
	return min(cmp.Or(int(f.number(name)), fallback), largest)
}
