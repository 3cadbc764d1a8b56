package ledger

import (
	"context"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/book"
)

// AmendedBid returns the bot's own bid that an amendment names, or nil. If the exchange may have answered the bid's request with an
// earlier order, which can be the owner's, AmendedBid first asks the exchange about it.
func (l *Ledger) AmendedBid(ctx context.Context, of credential.Handle, owner identity.Principal, change *trade.OrderFacts) *book.Order {
	r := l.replica(of)
	bid := r.known().FindBid(owner, change.Symbol, change.AmendedID)
	if bid == nil || !bid.MayBeRepeated || !bid.Amended.IsZero() {
		return bid
	}
	if r.followOrdersAt(ctx, bid.Place) != nil {
		return nil
	}
	return r.known().FindBid(owner, change.Symbol, change.AmendedID)
}

// RaiseBid stores the worst case of an amended bid. Only after [book.ErrBidChanged] is it certain that nothing was stored.
func (l *Ledger) RaiseBid(ctx context.Context, of credential.Handle, raise *book.Raise) error {
	return l.replica(of).update(ctx, func(b *book.Book) error { return b.RaiseBid(raise, l.now()) })
}

// Release ends the ticket of an amendment after [Ledger.RaiseBid], in place of [Ticket.Settle]. Other nodes count the added value twice
// until this node has published its allowance again.
func (t *Ticket) Release() {
	t.Settle(Settlement{})
	r := t.replica
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addFact(func(*book.Book) {}) // a node publishes only if it has news
	r.publishSoon()
}
