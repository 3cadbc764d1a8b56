package risk

import (
	"cmp"
	"slices"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
)

// SaleBounds says how much a bot can sell on the spot market beyond its own coins, as long as the cluster has a quorum. Where a plain sale
// can borrow, it can go short by the same amounts.
type SaleBounds struct {
	IsUnbounded bool
	Total       money.Amount // by sales in doubt, until an operator assigns coins
	PerDay      money.Amount // in addition, for each day in UTC
	// UsesTurnover means that PerDay comes from the turnover. Otherwise it is the excess for fees.
	UsesTurnover bool
	// UsesCredit means that the bot can save PerDay up, because it may sell what it has ordered.
	UsesCredit bool
	Currency   string
	// RefusingDoubt are the limits that lack SellInDoubt, if another one has it.
	RefusingDoubt []*Limit
}

// SaleBounds returns the bounds that a bot's limits enforce.
func (c *Controls) SaleBounds(of credential.Handle, who identity.Principal, p *broker.Profile) (b SaleBounds) {
	limits := c.rules.Load().limitsFor(&Request{Credential: of, Principal: who, skipsObserving: true})
	if slices.ContainsFunc(limits, func(l *Limit) bool { return !l.allowsMarket(trade.Spot) }) {
		return b
	}
	shared := c.rules.Load().limits[limitScope{credential: of}]
	b.IsUnbounded = shared != nil && shared.Dedicated // also if that limit only observes
	var turnover money.Amount
	for _, l := range limits {
		if most := l.Rates[ValuePerDay]; !most.IsZero() {
			turnover = money.Min(most, cmp.Or(turnover, most))
		}
		if l.refusesDoubt() && slices.ContainsFunc(limits, func(l *Limit) bool { return l.SellInDoubt }) {
			b.RefusingDoubt = append(b.RefusingDoubt, l)
		}
		b.Currency = cmp.Or(b.Currency, l.CurrencyAt(p))
	}
	leeway := leewayOf(limits, p)
	b.UsesTurnover, b.UsesCredit = !slices.ContainsFunc(limits, (*Limit).needsReading), leeway.Credit && len(p.Markets) > 0
	for _, bound := range leeway.Doubt {
		if leeway.NeedsCoins { // the bots may sell their own coins in doubt, although their price has risen
			bound.Max = money.Max(bound.Max, c.ledger.Book(of).CoinsValue(bound))
		}
		if len(p.Markets) > 0 { // doubt needs a price
			b.Total = money.Min(bound.Max, cmp.Or(b.Total, bound.Max))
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
	b.IsUnbounded = b.IsUnbounded || turnover.IsZero() && (b.UsesTurnover || leeway.Fees)
	return b
}

// MissingSettings returns the flags of "warder limit set" for the settings of "warder bot add" that would help the limit's bots, and that it lacks.
// hasOutages says whether the cluster uses the feature for a time without quorum.
func (l *Limit) MissingSettings(hasOutages bool) (flags []string) {
	if hasOutages && l.WithoutQuorum == 0 && l.hasMoney() {
		flags = append(flags, "--without-quorum 1h")
	}
	if l.refusesDoubt() && l.allowsMarket(trade.Spot) && !l.Dedicated {
		flags = append(flags, "--sell-in-doubt")
	}
	for rate := range l.Rates {
		if !l.CountFills && rate.window().countsValue && rate != OpenExposure {
			return append(flags, "--count-fills")
		}
	}
	return flags
}

// SetCommand returns the beginning of the command that changes the limit.
func (l *Limit) SetCommand() string {
	if l.Identity == (identity.Principal{}) {
		return "warder limit set " + l.Credential.String()
	}
	return "warder limit set " + l.Credential.String() + " --identity " + l.Identity.String()
}
