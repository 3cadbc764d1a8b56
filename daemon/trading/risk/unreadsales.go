package risk

import (
	"slices"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
)

// A sale on credit counts as filled until the exchange says otherwise. At most exchanges, Warder cannot ask. A bot that moves its stop
// would soon have no credit left, so there a sale that was cancelled or not accepted counts as unfilled. That keeps a faulty bot from
// selling its coins twice. It does not stop a thief, who can cancel a sale that is nearly filled, and [SaleBounds] says so.

// readsNoSales reports whether Warder has no way to find out what a spot sale has filled.
func readsNoSales(p *broker.Profile) bool {
	return !p.Account.FollowsSpot() && p.Account.Unfilled == nil
}

// isUnacceptedSale reports whether the exchange has answered a single sale that Warder cannot look up, and has named no order.
func (a *admission) isUnacceptedSale(s Settlement) bool {
	if len(a.orders) != 1 || !a.orders[0].isProvedSale || !readsNoSales(a.request.Profile) {
		return false
	}
	return s.IsAnswered && s.OrderID == "" && len(s.BatchIDs) == 0
}

// returnCancelledSales lets the bots sell the coins of the sales again that a cancellation may have ended.
func (a *admission) returnCancelledSales(s Settlement) {
	r := &a.request
	if r.Class != broker.ClassCancel || s.IsCancelRefused || !readsNoSales(r.Profile) {
		return
	}
	cancelled := r.Orders
	mayInclude := func(sale *book.Order) bool {
		isInItsSymbol := func(o trade.OrderFacts) bool { return traded{Symbol: sale.Symbol}.mayInclude(&o) }
		return len(cancelled) == 0 || slices.ContainsFunc(cancelled, isInItsSymbol)
	}
	a.accounts.ledger.PresumeCancelled(r.Credential, mayInclude, r.MentionedIDs)
}
