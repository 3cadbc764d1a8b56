package risk

import (
	"cmp"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
)

// AtRisk has the numbers that a bot's enforced limits guarantee together. "warder bot show" prints them, and the simulation checks them.
type AtRisk struct {
	Currency string
	// Entries stop at these amounts. 0 means that nothing bounds it. Open positions can lose more than DailyLoss and Drawdown.
	Position, Turnover, DailyLoss, Drawdown, Equity money.Amount
	Collar                                          money.Amount // in per cent
	// EntriesAfterLoss is the value of the entries that can still pass after answers have stated such a loss. It is 0 if only the next
	// reading stops them, as in futures.
	EntriesAfterLoss money.Amount
	// BadPrices is about what limit orders can lose in a day: each purchase and its sale can both be at the collar. It is 0 for no bound.
	BadPrices money.Amount
	// UnboundedMarketEntries are the symbols and patterns in which one market entry can cost all free cash, or [AllSymbols].
	UnboundedMarketEntries []string
	SaleBounds
	// MostSold takes the place of SaleBounds where Warder has no prices, and so cannot value what is sold.
	MostSold []MostSold
	// Held is the value of the spot coins and purchases that count against Position. It can be above that.
	Held money.Amount
}

// AllSymbols stands for the symbols of a bot whose limits list none.
const AllSymbols = "*"

// SaleBounds says how much a bot can sell on the spot market beyond its own coins. Where a plain sale can borrow, it can go short by the
// same amounts. 0 means nothing.
type SaleBounds struct {
	IsUnbounded bool
	Total       money.Amount // by sales in doubt, until an operator assigns coins
	PerDay      money.Amount // in addition, for each day in UTC
	// UsesTurnover means that PerDay comes from the turnover. Otherwise it is the excess for fees.
	UsesTurnover bool
	// UsesCredit means that the bot can save PerDay up, because it may sell what it has ordered.
	UsesCredit bool
	// ArrivingCoins means that the bot can also sell coins that arrive while reads fail or answers are lost, as long as no answer states
	// their sale.
	ArrivingCoins bool
	// PerSeparatedNode is what each node without quorum can sell. It includes Total.
	PerSeparatedNode money.Amount
	// RefusingDoubt are the limits that lack SellInDoubt, if another one has it.
	RefusingDoubt []*Limit
}

// AtRisk returns what a bot's limits guarantee at present.
func (r *Reports) AtRisk(of credential.Handle, who identity.Principal, p *broker.Profile) (risk AtRisk) {
	limits := r.rules.EnforcedLimits(of, who)
	for _, l := range limits {
		risk.Currency, risk.Collar = cmp.Or(risk.Currency, l.CurrencyAt(p)), stricter(risk.Collar, l.MaxPriceDeviation)
		risk.Position, risk.Turnover = stricter(risk.Position, l.MaxPosition), stricter(risk.Turnover, l.Rates[ValuePerDay])
		risk.DailyLoss, risk.Drawdown = stricter(risk.DailyLoss, l.MaxDailyLoss), stricter(risk.Drawdown, l.MaxDrawdown)
		risk.Equity = stricter(risk.Equity, l.MaxEquity)
	}
	if limits.AllowOnlySpot() && slices.ContainsFunc(limits, (*Limit).limitsLoss) {
		risk.EntriesAfterLoss = risk.Position
	}
	risk.BadPrices = risk.Turnover.Mul(risk.Collar.Add(risk.Collar)).Div(hundred, money.Up)
	risk.UnboundedMarketEntries = limits.unboundedMarketEntries(p)
	if limits.AllowMarket(trade.Spot) {
		risk.SaleBounds = saleBounds(limits, p, risk.Turnover, r.accounts.ledger.Book(of))
		shared := r.rules.last().limits[limitScope{credential: of}]
		risk.IsUnbounded = risk.IsUnbounded || (shared != nil && shared.Dedicated) // also if that limit only observes
	}
	isOwnLimit := func(l *Limit) bool {
		return l.Identity == who && !risk.Position.IsZero() && l.MaxPosition == risk.Position
	}
	isShared := !slices.ContainsFunc(limits, isOwnLimit)
	risk.Held = r.accounts.ledger.Book(of).Used(book.Bound{Covers: func(slot book.Slot) bool {
		return slot.Kind == trade.Spot && slot.Side == book.Buy && (isShared || slot.Owner == who)
	}})
	risk.MostSold = limits.mostSold(p, risk.Turnover)
	if limits.AllowMarket(trade.Spot) && timeWithoutQuorum(limits) != 0 {
		risk.PerSeparatedNode = money.Max(risk.Held, money.Max(risk.Position, risk.Total))
	}
	return risk
}

// AllowOnlySpot reports whether the limits together rule out all other markets.
func (all Limits) AllowOnlySpot() bool {
	return !slices.ContainsFunc([]trade.MarketKind{trade.Margin, trade.Futures, trade.Options}, all.AllowMarket)
}

// stricter returns the smaller of two bounds, where 0 is no bound.
func stricter(a, b money.Amount) money.Amount { return money.Min(cmp.Or(a, b), cmp.Or(b, a)) }

func (all Limits) unboundedMarketEntries(p *broker.Profile) []string {
	if p.TakesStakes() || slices.ContainsFunc(all, func(l *Limit) bool { return l.BoundsEntryPrices(p) }) {
		return nil
	}
	symbols := []string{AllSymbols}
	for _, l := range all { // an entry needs the symbols of each limit, so those of one are enough
		if len(l.Symbols) > 0 {
			symbols = l.Symbols
		}
	}
	return slices.DeleteFunc(slices.Clone(symbols), func(name string) bool {
		return slices.ContainsFunc(all, func(l *Limit) bool { // a range refuses market entries
			return !cmp.Or(l.BySymbol[name].MinPrice, l.BySymbol[name].MaxPrice).IsZero()
		})
	})
}

func saleBounds(limits []*Limit, p *broker.Profile, turnover money.Amount, known *book.Book) (b SaleBounds) {
	for _, l := range limits {
		if l.refusesDoubt() && slices.ContainsFunc(limits, func(l *Limit) bool { return l.SellInDoubt }) {
			b.RefusingDoubt = append(b.RefusingDoubt, l)
		}
	}
	leeway := leewayOf(limits, p)
	b.UsesTurnover, b.UsesCredit = !slices.ContainsFunc(limits, (*Limit).needsReading), leeway.Credit && len(p.Markets) > 0
	for _, bound := range leeway.Doubt {
		if leeway.NeedsCoins { // the bots may sell their own coins in doubt, although their price has risen
			bound.Max = money.Max(bound.Max, known.CoinsValue(bound))
		}
		if len(p.Markets) > 0 { // doubt needs a price
			b.Total = stricter(b.Total, bound.Max)
		}
	}
	if leeway.Fees && p.Account.FollowsSpot() {
		b.PerDay = turnover.Div(hundred, money.Up)
	}
	if b.UsesCredit {
		b.PerDay = turnover.Mul(creditFactor)
	} else if b.UsesTurnover {
		b.PerDay = b.PerDay.Add(turnover)
	}
	b.ArrivingCoins = !b.Total.IsZero() && !b.UsesTurnover && leeway.NeedsCoins
	b.IsUnbounded = turnover.IsZero() && (b.UsesTurnover || leeway.Fees)
	return b
}
