package book

import (
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// ErrBidChanged means that a bid has changed or ended since its amendment was checked.
var ErrBidChanged = problem.Internal("the bid has changed")

// amendments is what the amendments of a bid leave in the book. A bid is an open spot purchase of a quantity, without a trigger.
type amendments struct {
	Amended time.Time    `json:"amended,omitzero"` // when the last amendment was admitted
	Peak    money.Amount `json:"peak,omitzero"`    // the highest Value that an amendment has given the order
}

// Turnover returns what the turnover has counted for the order.
func (o *Order) Turnover() money.Amount { return money.Max(o.Value, o.Peak) }

func (o *Order) isBid() bool {
	isPlainPurchase := o.Kind == trade.Spot && o.isPurchase() && !o.IsStop
	hasSize := o.unfilled().Sign() > 0 && o.exposure().Sign() > 0
	return isPlainPurchase && hasSize && o.State() == Open
}

// FindBid returns a bot's bid with an ID, or nil. name is its symbol, or "" at an exchange whose IDs are unique without one.
func (b *Book) FindBid(owner identity.Principal, name, id string) *Order {
	bids := where(b.Orders, func(o *Order) bool {
		isInSymbol := name == "" || IsSamePair(o.Symbol, name)
		return o.ID == id && o.Owner == owner && isInSymbol
	})
	if len(bids) != 1 || !bids[0].isBid() {
		return nil
	}
	return bids[0]
}

// HighestPrice returns the most that a coin of a bid's unfilled part can cost.
func (o *Order) HighestPrice() money.Amount { return o.exposure().Div(o.unfilled(), money.Up) }

// Raise is the worst case of a bid after an amendment that keeps its ID: the larger quantity at the higher price. The larger of the two
// values would be too little. A part can be filled at the old price, and two amendments can pair one's quantity with the other's price.
type Raise struct {
	Bid        *Order // as it was when the amendment was checked
	Qty, Value money.Amount
}

// RaiseTo returns the worst case of a bid after an amendment. A quantity or a price of 0 stays as it is.
func (o *Order) RaiseTo(qty, price money.Amount) *Raise {
	qty = money.Max(qty, o.Qty)
	unfilled := qty.Sub(o.Filled)
	atOldPrice, atNewPrice := o.exposure().Mul(unfilled).Div(o.unfilled(), money.Up), trade.RoundUp(unfilled.Mul(price))
	return &Raise{Bid: o, Qty: qty, Value: o.Cost.Add(money.Max(atOldPrice, atNewPrice))}
}

// Added returns what the amendment adds to the position.
func (r *Raise) Added() money.Amount { return rest(r.Value, r.Bid.Value) }

// RaiseBid stores the worst case of a bid, or returns [ErrBidChanged]. Like a sale, it is in the book before the request is sent.
func (b *Book) RaiseBid(r *Raise, now time.Time) error {
	o := b.FindBid(r.Bid.Owner, r.Bid.Symbol, r.Bid.ID)
	if o == nil {
		return ErrBidChanged
	}
	if o.Qty != r.Bid.Qty || o.Value != r.Bid.Value || o.Peak != r.Bid.Peak {
		return ErrBidChanged
	}
	o.amendments = amendments{Amended: later(o.Amended, now), Peak: money.Max(o.Turnover(), r.Value)}
	o.Qty, o.Value = r.Qty, r.Value
	return nil
}

// mayHaveShrunkTo reports whether amendments can have left the order with the smaller quantity of a listed one.
func (o *Order) mayHaveShrunkTo(listed *trade.ListedOrder) bool {
	return !o.Amended.IsZero() && listed.Qty.Sign() > 0 && listed.Qty.Less(o.Qty)
}

// lowerToListed replaces the worst case of an amended order by its state in a report, once no amendment can still change that state.
func (o *Order) lowerToListed(state *trade.ListedOrder, p *Report) {
	if o.Amended.IsZero() || p.Began.Before(o.Amended.Add(timing.Delivery+p.Lag)) {
		return
	}
	if o.isSale() {
		o.Amended = time.Time{}
		if o.Filled.Less(state.Qty) {
			o.Qty = money.Min(o.Qty, state.Qty)
		}
		return
	}
	if state.Ended || state.Price.IsZero() || state.Filled != o.Filled {
		return
	}
	value := o.Cost.Add(trade.RoundUp(state.Qty.Sub(o.Filled).Mul(state.Price)))
	if o.Filled.Less(state.Qty) && !o.Qty.Less(state.Qty) && !o.Value.Less(value) {
		o.Peak, o.Qty, o.Value = o.Turnover(), state.Qty, value
	}
}
