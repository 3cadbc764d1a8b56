package risk

import (
	"context"
	"errors"
	"slices"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
)

// proveSale makes a spot sale an exit if it sells only what is the bot's. Otherwise the sale keeps its effect.
func (a *admission) proveSale(ctx context.Context, current *rules, o *order) (err error) {
	p := a.request.Profile
	isDedicated := slices.ContainsFunc(a.limits, func(l *Limit) bool { // a limit that only observes must not lift a halt
		return l.Dedicated && (l.IsEnforced() || current.checkHalts(&a.request, []order{*o}) == nil)
	})
	if isDedicated && a.isGuardedSale(o) {
		o.Effect, o.isProvedSale = trade.Reduces, true
		return nil
	}
	isDedicated = isDedicated && !a.isOutsideLimits(o) // the coins of other symbols can be the owner's
	isCovered := isDedicated && a.isCovered(o)
	var ticket *ledger.Ticket
	switch {
	case isCovered && o.canFollow(p):
		ticket = a.accounts.ledger.FollowCoveredSale(a.ledgerOrder(o, o.Side))
	case isCovered && o.onlySells(): // followSpotOrders writes its coins off
	case o.Qty.IsZero() || !o.canFollow(p) && !a.usesCredit(o):
		return nil
	default:
		exit := []order{*o}
		exit[0].Effect = trade.Reduces
		if err := current.checkHalts(&a.request, exit); err != nil { // before the coins are reserved
			return err
		}
		sale := ledger.Sale{Order: a.ledgerOrder(o, o.Side), Leeway: a.leewayFor(o), IsOnCredit: !o.canFollow(p), IsDedicated: isDedicated}
		ticket, err = a.storeSale(ctx, sale)
		if notOwn, ok := errors.AsType[*book.NotOwnError](err); ok {
			o.notOwn = notOwn
			return nil
		}
		if err != nil || ticket == nil {
			return err
		}
	}
	if o.Effect, o.isProvedSale = trade.Reduces, true; ticket != nil {
		if o.tickets = []*ledger.Ticket{ticket}; ticket.IsInDoubt() {
			a.admitter.logger.WarnContext(ctx, "a bot sells coins in doubt", "identity", a.request.Principal,
				"credential", a.request.Credential, "symbol", o.Symbol)
		}
	}
	return nil
}

// onlySells reports whether a new spot order can lead to nothing but sales that do not borrow.
func (o *order) onlySells() bool {
	mayBeStrategy := func(f trade.OrderFacts) bool { return f.NoValue && f.Trigger != "trailing" }
	return !o.Amends && !o.hasLeg(mayBuyOrBorrow) && !o.hasLeg(mayBeStrategy)
}

// hasLeg reports whether the order or one of its alternatives meets a condition.
func (o *order) hasLeg(condition func(trade.OrderFacts) bool) bool {
	return condition(o.OrderFacts) || slices.ContainsFunc(o.Alternatives, condition)
}

func mayBuyOrBorrow(f trade.OrderFacts) bool {
	return f.Side != "sell" || f.Borrows || len(f.Attached) > 0
}

// isCovered reports whether a spot sale needs no proof of the bot's coins: the broker itself refuses to sell other coins than the bots', or
// the account is the budget.
func (a *admission) isCovered(o *order) bool {
	if o.Borrows || !slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.Dedicated }) {
		return false
	}
	if a.isOutsideLimits(o) { // only the coins of the limits' symbols are all the bots'
		return false
	}
	if a.request.Profile.SpotNeedsCoins || Limits(a.limits).AreGuarded() {
		return true
	}
	keepsLoansOff := slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.NoBorrowing && l.needsReading() })
	return keepsLoansOff && a.accounts.ledger.Book(a.request.Credential).Balances.ShowSales
}

// leeway returns what the request's limits let a sale take beyond the bot's confirmed coins. One that only observes adds nothing to another.
func (a *admission) leeway() book.Leeway {
	if at := slices.IndexFunc(a.limits, (*Limit).IsEnforced); at >= 0 && slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.Observe }) {
		return leewayOf(a.limits[at:at+1], a.request.Profile) // a request has at most two
	}
	return leewayOf(a.limits, a.request.Profile)
}

// leewayOf bounds doubt by the limits on positions. Under a limit with credit, a day's turnover takes their place.
func leewayOf(limits []*Limit, p *broker.Profile) book.Leeway {
	leeway := book.Leeway{Times: snapshot.TimesAt(p), Fees: !slices.ContainsFunc(limits, func(l *Limit) bool { return l.NoFeeExcess })}
	if !allowDoubt(limits) {
		return leeway
	}
	leeway.NeedsCoins = p.SpotNeedsCoins && slices.ContainsFunc(limits, func(l *Limit) bool { return l.NoBorrowing })
	leeway.Credit = !slices.ContainsFunc(limits, (*Limit).needsReading)
	for _, l := range limits {
		most := l.MaxPosition
		if !p.Account.FollowsSpot() || Limits(limits).HaveCredit(p) {
			most = l.Rates[ValuePerDay]
		}
		if !most.IsZero() {
			leeway.Doubt = append(leeway.Doubt, book.Bound{Max: most, Covers: func(slot book.Slot) bool {
				return l.Identity == identity.Principal{} || l.Identity == slot.Owner
			}})
		}
	}
	return leeway
}

// allowDoubt reports whether a limit has SellInDoubt, and no limit in money lacks it.
func allowDoubt(limits []*Limit) bool {
	return slices.ContainsFunc(limits, func(l *Limit) bool { return l.SellInDoubt }) && !slices.ContainsFunc(limits, (*Limit).refusesDoubt)
}

// AllowDoubt reports whether a bot under the limits may sell coins in doubt.
func (all Limits) AllowDoubt() bool { return allowDoubt(all) }

func (l *Limit) refusesDoubt() bool { return l.hasMoney() && !l.SellInDoubt }

// needsExit reports whether the bot must be able to sell a purchase's coins, although no limit on positions or losses makes Warder follow it.
func (a *admission) needsExit(o *order) bool {
	return o.Side == "buy" && !o.Notional.IsZero() && allowDoubt(a.limits) && !slices.ContainsFunc(a.limits, (*Limit).needsReading) && o.canFollow(a.request.Profile)
}

// checkOversold refuses the entries of a bot that has sold more than its own coins.
func (a *admission) checkOversold(l *Limit) error {
	for _, q := range a.accounts.ledger.Book(a.request.Credential).Questions(&book.Rules{}) {
		if q.Topic == book.Oversold && q.Owner == a.request.Principal {
			return l.exceededError("%w", book.UnknownCoinsError{Owner: q.Owner, Symbol: q.Symbol, Text: q.Warning()})
		}
	}
	return nil
}
