package risk

import (
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/internal/limitfield"
)

// At most exchanges, Warder reads neither prices nor orders. A symbol's lowest price then stands in for the market's price: a purchase lets
// the bot sell its quantity, but at most its value divided by that price. So for a day's turnover, a bot can sell at most that turnover
// divided by the lowest price, even if none of its purchases was filled.

func needsLowestPrices(p *broker.Profile) bool {
	return len(p.Markets) == 0 && !p.TakesStakes() && p.StatesValues()
}

// LowestPrice returns the price that stands in for a symbol's, or 0. Each limit on the value of orders must state one, because adding a
// limit must never admit more orders.
func (all Limits) LowestPrice(name string, kind trade.MarketKind, p *broker.Profile) (highest money.Amount) {
	if len(p.Markets) > 0 {
		return money.Amount{}
	}
	for _, l := range all {
		if !l.needsOrderValues() {
			continue
		}
		lowest := l.boundsOf(name, kind).LowestPrice
		if lowest.IsZero() {
			return money.Amount{}
		}
		highest = money.Max(highest, lowest)
	}
	return highest
}

// Unsellable returns the symbols that a bot can buy under the limit but not sell, because no sale has a value.
func (l *Limit) Unsellable(p *broker.Profile) []string {
	if !needsLowestPrices(p) || !l.needsOrderValues() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(l.Symbols), func(name string) bool {
		own := l.BySymbol[name]
		return !own.MinPrice.IsZero() || (!own.LowestPrice.IsZero() && l.SellInDoubt)
	})
}

func (l *Limit) boundsOf(name string, kind trade.MarketKind) SymbolLimit {
	entry, _ := l.find(name, kind)
	return l.BySymbol[entry]
}

// SellOnCredit reports whether a bot can sell what it has ordered, although Warder recognizes no exit at its exchange.
func (all Limits) SellOnCredit() bool {
	return all.AllowDoubt() && slices.ContainsFunc(all, (*Limit).hasLowestPrices)
}

func (l *Limit) hasLowestPrices() bool { return l.sets(limitfield.ByFlag("lowest-price")) }

// noteLowestPrice gives a plain order for coins, or for an amount of money, its symbol's lowest price. The size of a contract is unknown.
func (a *admission) noteLowestPrice(o *order) {
	isPlain := o.Effect == trade.Increases && a.isPlainAndUnread(o)
	statesSize := o.QtyInCoins || (o.Qty.IsZero() && !o.QuoteQty.IsZero())
	if !isPlain || !statesSize {
		return
	}
	o.lowestPrice = Limits(a.limits).LowestPrice(o.Symbol, o.Kind, a.request.Profile)
	if o.Side == book.Sell && needsLowestPrices(a.request.Profile) && a.isOutsideLimits(o) { // the coins keep their exit
		o.lowestPrice = a.accounts.ledger.Known(a.request.Credential).CreditPrice(a.request.Principal, o.Symbol)
	}
}

// countsAsCoins reports whether the book counts the order against the bot's own coins. With a lowest price, that includes futures.
func (o *order) countsAsCoins() bool { return o.Kind == trade.Spot || !o.lowestPrice.IsZero() }

// MostSold bounds the coins of a symbol that a bot can sell where Warder has no prices, whether or not it has bought them.
type MostSold struct {
	Symbol string
	// PerDay is for each day's turnover. The bot can save it up with purchases that are never filled.
	PerDay money.Amount
	// InDoubt is in addition, until an operator assigns coins.
	InDoubt money.Amount
}

// mostSold returns the bounds for the symbols that the bot can sell. The symbols share the turnover, so it cannot reach them all at once.
func (all Limits) mostSold(p *broker.Profile, turnover money.Amount) (bounds []MostSold) {
	if !needsLowestPrices(p) {
		return nil
	}
	for _, name := range all.Symbols() {
		lowest := all.LowestPrice(name, "", p)
		price := stricter(lowest, all.lowestInRange(name, ""))
		if price.IsZero() || !all.AllowSymbol(name, "") {
			continue
		}
		b := MostSold{Symbol: name, PerDay: turnover.Div(price, money.Up)}
		if !lowest.IsZero() && all.AllowDoubt() {
			b.InDoubt = turnover.Div(lowest, money.Up)
		}
		bounds = append(bounds, b)
	}
	return bounds
}

// lowestInRange returns the lowest limit price that --price-range allows. It returns 0 unless each limit on the value of orders has one.
func (all Limits) lowestInRange(name string, kind trade.MarketKind) (highest money.Amount) {
	for _, l := range all {
		lowest := l.boundsOf(name, kind).MinPrice
		if lowest.IsZero() && l.needsOrderValues() {
			return money.Amount{}
		}
		highest = money.Max(highest, lowest)
	}
	return highest
}
