package ledger

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
)

const (
	// longestBalanceUse is for how long a balance bounds what a sale in doubt can take. The owner may have added coins since.
	longestBalanceUse = time.Hour
	// absenceDelay is how long after a lost answer the broker's lists must lack a sale, so that it counts as gone.
	absenceDelay = time.Second
)

// absence says whether a sale of unknown outcome can still be filled. It needs the feature [version.AccountBalances].
type absence struct {
	// IsGone means that the broker has accepted the sale's cancellation, or does not list it. It may have been filled before.
	IsGone bool `json:"gone,omitempty"`
	// Lost is when the record learned that the sale has no answer. Until then, it can be on its way.
	Lost time.Time `json:"lost,omitzero"`
}

// mayOversell returns how many of the coins that a bot lacks it can really take, with a new sale of the quantity added.
//
// A broker that sells only what the account has gives the sales that are gone no more than the owner's last known coins. All other sales
// count in full: a stop need not lock coins, so it can take those that arrive later. As far as these sales are for no more than the bot's own
// coins, they count in forOwn instead of taken.
func (r *record) mayOversell(c *coins, lacking, added money.Amount, d *doubt) (taken, forOwn money.Amount) {
	last, read := r.lastBalance(c.Symbol), r.Balances.At
	if !d.needsCoins || last == nil || d.asked.Sub(read).Abs() > longestBalanceUse ||
		slices.ContainsFunc(r.Coins, func(other *coins) bool {
			return other != c && last.isOf(other.Symbol) && other.Qty.Add(other.Unconfirmed).Sign() > 0
		}) ||
		slices.ContainsFunc(r.Orders, func(o *order) bool { return o.Kind == trade.Spot && o.Owner != c.Owner && last.isOf(o.Symbol) }) {
		return lacking, zero
	}
	orders, most, open := r.spotOrdersOf(c.Owner, c.Symbol), last.Others, added
	isUnread := func(o *order) bool { return o.Sent.Before(read) && o.Seen.Before(read) }
	hasUnreadPurchase := slices.ContainsFunc(orders, func(o *order) bool { return o.Side == buy && isUnread(o) })
	for _, o := range orders {
		isReplaced := !added.IsZero() && o.ID != "" && o.ID == d.replaced
		switch {
		case o.Side != sell:
		case !o.IsGone && !isReplaced:
			open = open.Add(rest(o.Qty, o.Filled))
		case o.ID == "" && !last.Qty.Less(c.Qty): // neither the lists nor the balance show it
		case o.Sent.Before(read) && (hasUnreadPurchase || isUnread(o)): // the balance may lack what it has taken
			most = most.Add(rest(o.Qty, o.Filled))
		}
	}
	taken = money.Min(lacking, most.Add(rest(open, c.Qty.Add(c.Fees))))
	return taken, money.Min(lacking, most.Add(open)).Sub(taken)
}

// NoteGone notes that the broker has accepted the cancellation of orders.
func (l *Ledger) NoteGone(of credential.Handle, gone ...trade.Cancellation) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	isNews := func(c trade.Cancellation) bool {
		return slices.ContainsFunc(b.copy.Orders, func(o *order) bool { return o.IsOwnSale && (c.ID == "" || o.ID == c.ID || o.SecondID == c.ID) })
	}
	if len(gone) > 0 && len(b.settled) > 0 || slices.ContainsFunc(gone, isNews) {
		b.lastNumber++
		b.settled = append(b.settled, settlement{number: b.lastNumber, gone: gone})
		b.publishSoon()
	}
}

func (r *record) markGone(gone []trade.Cancellation) {
	for _, c := range gone {
		named := slices.DeleteFunc(slices.Clone(r.Orders), func(o *order) bool { return o.IsGone || !o.isNamedBy(&c) })
		if c.ClientID != "" && len(named) > 1 { // the broker may have cancelled only one of them
			continue
		}
		for _, o := range named {
			if o.IsOwnSale && o.ID != "" && (c.ID != "" || !o.Seen.After(c.Sent)) {
				o.IsGone = r.hasBalancesFeature
			}
		}
	}
}

func (o *order) isNamedBy(c *trade.Cancellation) bool {
	switch {
	case o.Kind != trade.Spot, c.Only == trade.OnlyStops && !o.IsStop, c.Only == trade.OnlyPlain && o.IsStop:
		return false
	case c.ID != "" && o.ID != c.ID && o.SecondID != c.ID, c.ClientID != "" && o.ClientID != c.ClientID:
		return false
	}
	return (c.IsAll || c.ID+c.ClientID != "") && (c.Symbol == "" || isSamePair(o.Symbol, c.Symbol))
}

// CoinsValue returns the last value of the bots' coins that a bound covers.
func (l *Ledger) CoinsValue(of credential.Handle, bound Bound) (sum money.Amount) {
	for _, c := range l.book(of).current().Coins {
		if bound.Covers(Slot{Owner: c.Owner, Symbol: c.Symbol}) {
			sum = sum.Add(c.Value)
		}
	}
	return sum
}
