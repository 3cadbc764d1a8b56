package risk

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
)

// proveAmendment makes an amendment an exit, if it changes a known exit into one. Its facts are then those of the changed order, so the
// bounds on prices apply as to a new exit. Any other amendment may be that of a bid.
func (a *admission) proveAmendment(ctx context.Context, current *rules, o *order) error {
	exits := a.accounts.Reader(a.request.Credential)
	target, ok := exits.AmendedExit(&o.OrderFacts)
	if ok && isStopLimit(&target) { // it may have fired, and then its trigger no longer excuses its price
		exits.RefreshExits(ctx, target.Symbol, []trade.MarketKind{target.Kind}, true)
		target, ok = exits.AmendedExit(&o.OrderFacts)
	}
	if !ok {
		return a.describeAmendedBid(ctx, o)
	}
	if !keepsExit(&o.OrderFacts, &target) {
		return nil
	}
	if hasPrice := !o.Price.IsZero() || o.AtMarket; isStopLimit(&target) && hasPrice != (o.Trigger != "") && !a.admitsMarketExit() {
		o.lacksPrice = true // two changes at the same time could pair a low price with a high trigger, which is no worse than a market exit
		return nil
	}
	exit := order{OrderFacts: a.amended(ctx, &o.OrderFacts, target)}
	switch {
	case exit.Kind != trade.Spot:
	case exit.GetsNewID: // the old sale keeps its coins until it is known to have ended
		exit.Effect, exit.Amends = trade.Increases, false
		if err := a.proveSale(ctx, current, &exit); err != nil || !exit.isProvedSale {
			o.notOwn = exit.notOwn
			return err
		}
	case a.isCovered(&exit) && a.cannotBorrow(&target, o.AmendedID):
		exit.isProvedSale = true
	case !a.request.Profile.Account.FollowsSpot(): // the sale has taken its coins from the bot's credit already
		if target.Effect != trade.Reduces || target.Qty.Less(exit.Qty) {
			return nil
		}
		exit.isProvedSale = true
	default:
		if err := current.checkHalts(&a.request, []order{exit}); err != nil { // before the coins are reserved
			return err
		}
		sale := ledger.Sale{Order: a.ledgerOrder(&exit, exit.Side), Leeway: a.leewayFor(&exit), Listed: a.adoptableQty(&target)}
		_, err := a.accounts.ledger.Sell(ctx, sale)
		if notOwn, ok := errors.AsType[*book.NotOwnError](err); ok {
			o.notOwn = notOwn
			return nil
		}
		if err != nil {
			return err
		}
		exit.isProvedSale = true
	}
	*o = exit
	return nil
}

// adoptableQty returns the quantity of a listed stop that Warder could follow from now on, or 0. A bot's stop can be older than Warder.
func (a *admission) adoptableQty(stop *trade.OrderFacts) money.Amount {
	if stop.Trigger == "" || len(stop.Alternatives) > 0 || !a.request.Profile.Account.FollowsOrders(stop.List) {
		return money.Amount{}
	}
	return stop.Qty
}

// cannotBorrow reports whether a spot sale certainly does not borrow. Some lists of orders do not say that.
func (a *admission) cannotBorrow(sale *trade.OrderFacts, id string) bool {
	return sale.Effect == trade.Reduces || a.accounts.ledger.Book(a.request.Credential).IsOwnSale(sale.Symbol, id) ||
		slices.ContainsFunc(a.limits, func(l *Limit) bool { return l.NoBorrowing })
}

func isStopLimit(o *trade.OrderFacts) bool { return o.Trigger != "" && !o.Price.IsZero() }

// keepsExit reports whether a change says enough about the order that results.
func keepsExit(change, target *trade.OrderFacts) bool {
	return len(change.Attached)+len(target.Attached) == 0 && change.QuoteQty.IsZero() && (change.Qty.IsZero() || !target.Qty.IsZero())
}

// amended returns the facts of an exit after a change.
func (a *admission) amended(ctx context.Context, change *trade.OrderFacts, o trade.OrderFacts) trade.OrderFacts {
	o.Effect, o.Amends, o.AmendedID, o.GetsNewID, o.ClientID = trade.Reduces, true, change.AmendedID, change.GetsNewID, change.ClientID
	o.Replaces, o.Notional, o.Qty, o.QtyIsRounded = "", money.Amount{}, cmp.Or(change.Qty, o.Qty), change.QtyIsRounded
	if !change.Price.IsZero() || change.AtMarket && o.Trigger != "" {
		o.Price, o.AtMarket, o.PriceIsSlippage = change.Price, change.AtMarket, change.PriceIsSlippage
	}
	if change.Trigger != "" && o.Trigger != "" {
		if change.TriggerWhen != trade.WhenUnknown {
			o.TriggerWhen = change.TriggerWhen
		} else if o.TriggerWhen == trade.WhenReached && !o.Price.IsZero() {
			o.TriggerWhen = a.waitingDirection(ctx, &o)
		}
		o.Trigger = change.Trigger
	}
	o.Alternatives = slices.Clone(change.Alternatives)
	for i := range o.Alternatives {
		other := &o.Alternatives[i]
		other.Symbol, other.Side, other.Qty, other.Kind, other.Market, other.Effect = o.Symbol, o.Side, o.Qty, o.Kind, o.Market, o.Effect
	}
	return o
}

// waitingDirection returns where the market must go to reach an order's trigger. A broker may keep that direction for a new trigger, which
// can then fire at once.
func (a *admission) waitingDirection(ctx context.Context, o *trade.OrderFacts) trade.TriggerCondition {
	ctx, cancel := context.WithTimeout(a.accounts.withKey(ctx, a.request.Credential), timing.Exit)
	defer cancel()
	trigger, isNumber := money.ParsePlain(o.Trigger)
	if !isNumber || o.Market == nil {
		return trade.WhenUnknown
	}
	switch last, err := a.accounts.market.Price(ctx, o.Market, o.Symbol); {
	case err != nil:
		return trade.WhenUnknown
	case trigger.Less(last):
		return trade.WhenFalls
	}
	return trade.WhenRises
}
