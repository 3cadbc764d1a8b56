package risk

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"warder/daemon/core/authorization/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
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
	mayBuy := func(f trade.OrderFacts) bool {
		return f.Side != "sell" || f.Borrows || f.NoValue && f.Trigger != "trailing" || len(f.Attached) > 0
	}
	return !o.Amends && !mayBuy(o.OrderFacts) && !slices.ContainsFunc(o.Alternatives, mayBuy)
}

// isCovered reports whether the broker itself refuses a spot sale of coins that are not the bots'.
func (a *admission) isCovered(o *order) bool {
	if o.Borrows || !slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.Dedicated }) {
		return false
	}
	if a.isOutsideLimits(o) { // only the coins of the limits' symbols are all the bots'
		return false
	}
	if a.request.Profile.SpotNeedsCoins {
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

// leewayOf bounds doubt by the limits on positions. Where Warder follows no orders, a day's turnover takes their place.
func leewayOf(limits []*Limit, p *broker.Profile) book.Leeway {
	leeway := book.Leeway{Times: snapshot.TimesAt(p), Fees: !slices.ContainsFunc(limits, func(l *Limit) bool { return l.NoFeeExcess })}
	if !allowDoubt(limits) {
		return leeway
	}
	leeway.NeedsCoins = p.SpotNeedsCoins && slices.ContainsFunc(limits, func(l *Limit) bool { return l.NoBorrowing })
	leeway.Credit = !slices.ContainsFunc(limits, (*Limit).needsReading)
	for _, l := range limits {
		most := l.MaxPosition
		if !p.Account.FollowsSpot() {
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

// isPlainAndUnread reports whether a spot order places no further one, at a broker whose spot orders Warder cannot read.
func (a *admission) isPlainAndUnread(o *order) bool {
	return !a.request.Profile.Account.FollowsSpot() && !o.Amends && !o.NoValue && !o.Borrows && len(o.Attached)+len(o.Alternatives) == 0
}

// isForPricedCoins reports whether an order is for coins that have a market price or a lowest price.
func (o *order) isForPricedCoins() bool {
	return o.countsAsCoins() && (o.Market != nil || !o.lowestPrice.IsZero())
}

// usesCredit reports whether the bot may sell what it has ordered, because Warder cannot find out what was filled.
func (a *admission) usesCredit(o *order) bool {
	return o.isForPricedCoins() && a.isPlainAndUnread(o) && allowDoubt(a.limits)
}

// creditFactor is how many more coins a purchase can credit than its value buys at the last price. Without this bound, a bid far below the
// market would let a bot sell any number of coins.
var creditFactor = money.FromUnits(1.1e8)

// creditPurchases lets the bot sell the coins of the purchases that Warder does not follow: all at some brokers, and those that a full
// record has no room for.
func (a *admission) creditPurchases(ctx context.Context) {
	for i := range a.orders {
		o := &a.orders[i]
		if o.Effect != trade.Increases || o.Side != "buy" || !o.isForPricedCoins() {
			continue
		}
		hasNoRoom := a.needsExit(o) && a.accounts.ledger.IsFull(a.request.Credential)
		givesCredit := hasNoRoom || (a.usesCredit(o) && !Limits(a.limits).AreDedicated())
		if !givesCredit && (!a.isPlainAndUnread(o) || !slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.CountFills })) {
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
