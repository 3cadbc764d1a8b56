package risk

import (
	"cmp"
	"context"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/internal/limitfield"
	"warder/internal/slicesx"
)

// Up to release 0.9.0, a bot in a shared account got credit where Warder saw no fills: it could sell what it had ordered. A stored limit
// keeps that until its owner ends it, and no other limit gets it.
//
// Where Warder read no prices either, a symbol's lowest price stands in for the market's price: a purchase lets the bot sell its quantity,
// but at most its value divided by that price. So for a day's turnover, a bot can sell at most that turnover divided by the lowest price,
// even if none of its purchases was filled.

// isCountedSince0100 reports whether release 0.9.0 saw no fills at a broker whose spot orders Warder now follows.
func isCountedSince0100(p *broker.Profile) bool {
	return p.Account.FollowsSpot() && slices.Contains([]string{"bingx", "bitvavo", "coinbase", "cryptocom", "htx", "mexc"}, p.Name)
}

// hasCredit reports whether the limit lets a bot sell what it has ordered. shared is the credential's limit, or nil.
func (l *Limit) hasCredit(p *broker.Profile, shared *Limit) bool {
	if shared != nil && (shared.Dedicated || shared.needsReading()) {
		return false
	}
	return l.SellInDoubt && l.doubtIsCredit(p)
}

// doubtIsCredit reports whether SellInDoubt means credit in this limit.
func (l *Limit) doubtIsCredit(p *broker.Profile) bool {
	return !l.needsReading() && (IsGuarded(p) || isCountedSince0100(p))
}

// shared returns the limit for all identities together, or nil. The limits must be of one credential.
func (all Limits) shared() *Limit {
	return slicesx.First(all, func(l *Limit) bool { return l.Identity == identity.Principal{} })
}

// HaveCredit reports whether one of a credential's limits lets a bot sell what it has ordered.
func (all Limits) HaveCredit(p *broker.Profile) bool {
	shared := all.shared()
	return slices.ContainsFunc(all, func(l *Limit) bool { return l.hasCredit(p, shared) })
}

// CheckNoNewCredit refuses a limit through which a limit of the credential, or a symbol, gets credit that it does not have. previous is the
// limit that it replaces, or the zero value. others are the further limits of the credential.
func (l *Limit) CheckNoNewCredit(previous *Limit, others Limits, p *broker.Profile) error {
	const onlyStored = "which only a limit from before 0.10.0 keeps"
	step := "use --dedicated-account"
	if isCountedSince0100(p) {
		step = "use --max-position"
	}
	for _, name := range l.Symbols {
		if !l.BySymbol[name].LowestPrice.IsZero() && previous.boundsOf(name, "").LowestPrice.IsZero() {
			return invalid("--lowest-price gives credit for sales of %s, %s; leave it and --sell-in-doubt out, and %s",
				name, onlyStored, step)
		}
	}
	before, after := slices.Concat(others, Limits{previous}), slices.Concat(others, Limits{l})
	for i, changed := range after {
		if changed.hasCredit(p, after.shared()) && !before[i].hasCredit(p, before.shared()) {
			return invalid("at %s, --sell-in-doubt in the limit of %s would give credit for sales, %s; "+
				"%s, or set --sell-in-doubt=false, which leaves its bots no credit", p.Title, changed.limitScope(), onlyStored, step)
		}
	}
	if added := l.symbolBeyond(previous); added != "" && l.hasCredit(p, after.shared()) {
		return invalid("this would give credit for sales of %s, %s, for its own symbols; first take the step that `warder status` prints",
			added, onlyStored)
	}
	return nil
}

// symbolBeyond returns a symbol that the limit allows and an earlier one does not, or "".
func (l *Limit) symbolBeyond(earlier *Limit) string {
	switch {
	case len(earlier.Symbols) == 0:
		return ""
	case len(l.Symbols) == 0:
		return "all symbols"
	}
	return slicesx.First(l.Symbols, func(name string) bool {
		_, isAllowed := earlier.find(name, "")
		return !isAllowed
	})
}

func needsLowestPrices(p *broker.Profile) bool {
	return len(p.Markets) == 0 && !p.TakesStakes() && p.StatesValues()
}

// LowestPrice returns the price that stands in for a symbol's, or 0. Each limit on the value of orders must state one, because adding a
// limit must never admit more orders.
func (all Limits) LowestPrice(name string, kind trade.MarketKind) (highest money.Amount) {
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

// Unsellable returns the symbols that a bot can buy under the limit but not sell as an entry or on credit, because no sale has a value.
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
	o.lowestPrice = Limits(a.limits).LowestPrice(o.Symbol, o.Kind)
	lacksPrices := needsLowestPrices(a.request.Profile) || a.distrustsPrices()
	if o.Side == book.Sell && lacksPrices && a.isOutsideLimits(o) { // the coins keep their exit
		o.lowestPrice = a.accounts.ledger.Known(a.request.Credential).CreditPrice(a.request.Principal, o.Symbol)
	}
}

// isPlainAndUnread reports whether an order places no further one, and Warder cannot read what it fills.
func (a *admission) isPlainAndUnread(o *order) bool {
	p := a.request.Profile
	if o.Amends || o.NoValue || o.Borrows {
		return false
	}
	if len(o.Attached)+len(o.Alternatives) > 0 {
		return false
	}
	return !p.Account.FollowsSpot() || (!o.canFollow(p) && Limits(a.limits).HaveCredit(p))
}

// distrustsPrices reports whether the market's prices must allow no sale of coins that may be the owner's. Release 0.9.0 had no prices at
// these brokers, and a limit that it has stored looks like a new one until it counts coins, or declares the account dedicated.
func (a *admission) distrustsPrices() bool {
	if name := a.request.Profile.Name; name != "bingx" && name != "bitvavo" {
		return false
	}
	return !Limits(a.limits).AreDedicated() && !slices.ContainsFunc(a.limits, (*Limit).needsReading)
}

// hasOnlyStatedValue reports whether an entry can sell the owner's coins, and must be valued without the market's price.
func (a *admission) hasOnlyStatedValue(o *order) bool {
	return o.Side != book.Buy && o.countsAsCoins() && a.distrustsPrices()
}

// lacksLowestPrice reports whether an order's coins need a lowest price for credit and doubt, although the market has a price.
func (a *admission) lacksLowestPrice(o *order) bool {
	return a.distrustsPrices() && Limits(a.limits).LowestPrice(o.Symbol, o.Kind).IsZero()
}

// isForPricedCoins reports whether an order is for coins that have a market price or a lowest price.
func (a *admission) isForPricedCoins(o *order) bool {
	hasMarketPrice := o.Market != nil && !a.lacksLowestPrice(o)
	return o.countsAsCoins() && (hasMarketPrice || !o.lowestPrice.IsZero())
}

// usesCredit reports whether the bot may sell what it has ordered, because Warder cannot find out what was filled.
func (a *admission) usesCredit(o *order) bool {
	return a.isForPricedCoins(o) && a.isPlainAndUnread(o) && allowDoubt(a.limits)
}

// creditFactor is how many more coins a purchase can credit than its value buys at the last price. Without this bound, a bid far below the
// market would let a bot sell any number of coins.
var creditFactor = money.FromUnits(1.1e8)

// creditPurchases lets the bot sell the coins of the purchases that Warder does not follow: all at some brokers, and those that a full
// record has no room for.
func (a *admission) creditPurchases(ctx context.Context) {
	for i := range a.orders {
		o := &a.orders[i]
		if o.Effect != trade.Increases || o.Side != "buy" || !a.isForPricedCoins(o) {
			continue
		}
		hasNoRoom := a.needsExit(o) && a.accounts.ledger.IsFull(a.request.Credential)
		givesCredit := hasNoRoom || (a.usesCredit(o) && !Limits(a.limits).AreDedicated())
		returnsTurnover := a.isPlainAndUnread(o) && slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.CountFills })
		if !givesCredit && !returnsTurnover {
			continue
		}
		if credit := a.creditFor(ctx, o); !credit.Coins.IsZero() {
			credit.GivesNothing = !givesCredit
			o.tickets = append(o.tickets, a.accounts.ledger.BuyOnCredit(a.ledgerOrder(o, o.Side), credit))
		}
	}
}

// creditFor returns the coins that a purchase can buy. Without a price, it returns none.
func (a *admission) creditFor(ctx context.Context, o *order) book.Credit {
	price, value := o.lowestPrice, o.Notional
	if price.IsZero() {
		last, err := a.accounts.Price(ctx, a.request.Credential, o.Market, o.Symbol)
		if err != nil {
			return book.Credit{}
		}
		price, value = last, value.Mul(creditFactor)
	}
	most := value.Div(price, money.Down)
	credit := book.Credit{Coins: money.Min(most, cmp.Or(o.Qty, most))}
	if o.Kind != trade.Futures { // the price allows sales in doubt, which would open a short position there
		credit.Price = price
	}
	return credit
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
		lowest := all.LowestPrice(name, "")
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
