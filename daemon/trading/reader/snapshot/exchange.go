package snapshot

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// Prices values orders and positions. Package market implements it.
type Prices interface {
	// Value returns the most that an order can cost. A market order is valued at margin per cent more than the last price.
	Value(ctx context.Context, order trade.OrderFacts, margin money.Amount) (money.Amount, error)
	// Worth returns the value of an order's quantity at the last price.
	Worth(ctx context.Context, order trade.OrderFacts) (money.Amount, error)
	// Price returns the price of a symbol's last trade.
	Price(ctx context.Context, market *trade.Market, symbol string) (money.Amount, error)
}

// TimesAt returns the times of an exchange. Not all exchanges check a request's timestamp, so the validity is at least a minute.
func TimesAt(p *broker.Profile) book.Times {
	return book.Times{Validity: min(max(p.Clock.Window, timing.Answer), timing.Delivery), Lag: p.Account.LongestLag()}
}

// Exchange is an account that is open for one reading. It translates between the exchange's clock and the node's.
type Exchange struct {
	reader.Account
	prices Prices
	clock  func() time.Time
	ahead  time.Duration // by how much the exchange's clock is ahead
}

// NewExchange returns the exchange of an opened account. clock is the node's.
func NewExchange(opened reader.Account, prices Prices, clock func() time.Time) Exchange {
	e := Exchange{Account: opened, prices: prices, clock: clock}
	if source, hasClock := opened.Source.(interface{ Now() time.Time }); hasClock {
		if ahead := source.Now().Sub(clock()); ahead.Abs() >= timing.ClockError/4 {
			e.ahead = ahead
		}
	}
	return e
}

// inOwnTime converts the times of listed orders to the node's clock.
func (e Exchange) inOwnTime(orders []trade.ListedOrder, err error) ([]trade.ListedOrder, error) {
	for i := range orders {
		if created := &orders[i].Created; e.ahead != 0 && !created.IsZero() {
			*created = created.Add(-e.ahead)
		}
	}
	return orders, err
}

// marketsOf returns the account's markets of some kinds, in the order of the kinds.
func (e Exchange) marketsOf(kinds ...trade.MarketKind) (found []*trade.Market) {
	for _, kind := range kinds {
		for _, name := range slices.Sorted(maps.Keys(e.Profile.Markets)) {
			if market := e.Market(name); market != nil && market.Kind == kind {
				found = append(found, market)
			}
		}
	}
	return found
}

// FindSpotSymbol returns the place with the exchange's spelling of a symbol and its market, and its price.
func (e Exchange) FindSpotSymbol(ctx context.Context, slot book.Slot) (at book.Place, price money.Amount, err error) {
	pair, spec := symbol.Parse(slot.Symbol), &e.Profile.Account
	err = errors.New("Warder does not follow spot orders at " + e.Profile.Title)
	for _, market := range e.marketsOf(trade.Spot) {
		for _, name := range slices.Compact([]string{market.Spell(pair.Base, pair.Quote), slot.Symbol}) {
			if !book.IsSamePair(name, slot.Symbol) || pair.IsContract || spec.FollowsSpot() && !spec.FollowsMarket(market.Name) {
				continue
			}
			if price, err = e.prices.Price(ctx, market, name); err == nil {
				return book.Place{Owner: slot.Owner, Symbol: name, Market: market.Name}, price, nil
			}
		}
	}
	return at, price, err
}
