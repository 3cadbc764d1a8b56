package risk

import (
	"fmt"
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/internal/remedy"
)

// In a guarded market, Warder sees no fills. It cannot know which coins are a bot's, so the owner gives the bot the whole account, and
// every spot sale is an exit.

// IsGuarded reports whether Warder can limit positions in none of a broker's markets. Binary options need no such limit.
func IsGuarded(p *broker.Profile) bool {
	return p.SupportsTrading() && !p.TakesStakes() && len(PositionMarkets(p)) == 0
}

// AreGuarded reports whether the account is the bots' budget: it is dedicated, and no limit makes Warder read it.
func (all Limits) AreGuarded() bool {
	return all.AreDedicated() && !slices.ContainsFunc(all, (*Limit).needsReading)
}

// AllowDebts reports whether Warder may pass an order that borrows or sells short.
func (all Limits) AllowDebts() bool {
	forbidsLoans := slices.ContainsFunc(all, func(l *Limit) bool { return l.NoBorrowing })
	return !all.AllowOnlySpot() || !forbidsLoans
}

// dedicatesCountedSpot reports whether the limit declares an account dedicated in which a position limit could cover spot and all its
// other markets.
func (l *Limit) dedicatesCountedSpot(p *broker.Profile) bool {
	counted := PositionMarkets(p)
	if !l.Dedicated || !l.allowsMarket(trade.Spot) || !slices.Contains(counted, trade.Spot) {
		return false
	}
	return !slices.ContainsFunc(l.Markets, func(kind trade.MarketKind) bool { return !slices.Contains(counted, kind) })
}

// assumeMarket gives an order the first market that the limits allow, if its profile cannot tell the market. Many exchanges decide by the
// account's mode whether a plain order borrows. An order that names a contract, borrows or changes a leverage is never for spot.
func (a *admission) assumeMarket(o *order) {
	if o.Kind != "" || a.request.Profile.Supports(broker.ControlMarkets) {
		return
	}
	limits, kinds := Limits(a.limits), trade.MarketKinds()
	if !limits.AreGuarded() && !slices.ContainsFunc(kinds, limits.NameMarket) {
		return
	}
	changesLeverage := !o.Leverage.IsZero() && (o.Amends || o.Effect == trade.Setting)
	switch {
	case o.Symbol != "" && a.request.Profile.Spelling.IsContract(o.Symbol):
		o.Kind, kinds = trade.Futures, []trade.MarketKind{trade.Futures, trade.Options}
	case o.Borrows || changesLeverage:
		o.Kind, kinds = trade.Margin, []trade.MarketKind{trade.Margin, trade.Futures, trade.Options}
	}
	if at := slices.IndexFunc(kinds, limits.AllowMarket); at >= 0 {
		o.Kind = kinds[at]
	}
}

// amendsByID reports whether an amendment names no symbol, in an account whose orders are all the bots'. Their symbols were checked
// when they were placed. The limit must still allow the amendment's market, if that is known.
func (a *admission) amendsByID(l *Limit, o *order) bool {
	if o.Kind != "" && !l.allowsMarket(o.Kind) {
		return false
	}
	return o.Amends && o.Symbol == "" && Limits(a.limits).AreGuarded()
}

// isGuardedSale reports whether an order at a guarded exchange only sells coins of the limits' symbols. It needs no value, because no
// endpoint there starts a strategy that buys after its sale.
func (a *admission) isGuardedSale(o *order) bool {
	if !Limits(a.limits).AreGuarded() || !IsGuarded(a.request.Profile) {
		return false
	}
	if o.Kind != trade.Spot || o.hasLeg(mayBuyOrBorrow) {
		return false
	}
	if !o.Amends {
		return !a.isOutsideLimits(o)
	}
	// The changed order decides about the market, so the bots must have no orders in another one.
	return a.enforcedLimits().AllowOnlySpot() && (o.Symbol == "" || !a.isOutsideLimits(o))
}

// SalesCountAsEntries says that a limit can refuse a bot's sales at a guarded exchange, and names the step. It returns "" if it cannot.
// all are the limits of the same credential.
func (l *Limit) SalesCountAsEntries(p *broker.Profile, all Limits) string {
	if !IsGuarded(p) || !l.canRefuseForLong() {
		return ""
	}
	if !l.allowsMarket(trade.Spot) || p.TradesOnlyFutures() {
		return ""
	}
	if all.AreDedicated() || all.HaveCredit(p) {
		return ""
	}
	return fmt.Sprintf("Warder sees no fills at %s, so spot sales count as entries, and this limit can refuse them; "+
		"if the bots may sell all coins of their symbols, run: %s", p.Title, l.DedicateCommand())
}

// DedicateCommand returns the command that declares the account of the limit's credential dedicated.
func (l *Limit) DedicateCommand() string {
	return remedy.SetLimit(l.Credential.String(), "", "--dedicated-account")
}
