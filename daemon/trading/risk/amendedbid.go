package risk

import (
	"cmp"
	"context"
	"errors"
	"maps"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/book"
)

// describeAmendedBid gives an amendment of the bot's own bid the facts of the order that results, so that the limits can count it.
// Any other amendment stays as it is.
func (a *admission) describeAmendedBid(ctx context.Context, o *order) error {
	needsValue := !Limits(a.limits).ValuingMargin().IsZero()
	if !needsValue || len(a.orders) > 1 || !keepsBid(&o.OrderFacts) {
		return nil
	}
	bid := a.accounts.ledger.AmendedBid(ctx, a.request.Credential, a.request.Principal, &o.OrderFacts)
	if bid == nil {
		return nil
	}
	opened, err := a.accounts.Reader(a.request.Credential).Open(ctx)
	if err != nil {
		return err
	}
	result := trade.OrderFacts{
		Symbol: bid.Symbol, Side: book.Buy, Kind: trade.Spot, List: bid.List, Market: opened.Market(bid.Market), Effect: trade.Increases,
		Qty: cmp.Or(o.Qty, bid.Qty), QtyInCoins: true, Price: cmp.Or(o.Price, bid.HighestPrice()),
		ClientID: o.ClientID, AmendedID: o.AmendedID, GetsNewID: o.GetsNewID,
	}
	if o.GetsNewID { // it is a new order, and the old one counts until it is known to have ended
		result.Notional = trade.RoundUp(result.Qty.Mul(result.Price))
	} else {
		o.raise = bid.RaiseTo(o.Qty, o.Price)
		result.Amends, result.Notional, o.counted = true, o.raise.Value, money.Min(o.raise.Value, bid.Turnover())
	}
	o.OrderFacts = result
	return nil
}

// keepsBid reports whether an amendment can leave a bid a plain spot purchase of a quantity at a limit price.
func keepsBid(change *trade.OrderFacts) bool {
	switch {
	case change.Kind != "" && change.Kind != trade.Spot, change.Side == book.Sell:
		return false
	case change.AtMarket, change.PriceIsSlippage, change.Trigger != "":
		return false
	}
	return change.QuoteQty.IsZero() && len(change.Attached)+len(change.Alternatives) == 0
}

// storeRaise moves what the limits have reserved for an amendment into the bid. From then on, only the bid's end returns its turnover:
// otherwise a bot could raise the bid with a rejected amendment, and send the next one for free.
func (a *admission) storeRaise(ctx context.Context, o *order) error {
	err := a.accounts.ledger.RaiseBid(ctx, a.request.Credential, o.raise)
	if errors.Is(err, book.ErrBidChanged) {
		return errLimitChanged
	}
	for _, t := range o.tickets {
		t.Release()
	}
	o.tickets = nil
	for _, s := range o.spent {
		maps.DeleteFunc(s.slots, func(w rateWindow, _ money.Amount) bool { return s.countsFills && w.rate.isTurnover() })
	}
	return err
}
