package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/keystore/kv"
)

const (
	// maxCreditOrders is how many orders on credit the record keeps for a bot and a symbol. Older ones count as filled for good.
	maxCreditOrders = 100
	// creditPause is the shortest time between two rounds of lookups that no sale waits for. A round has at most creditLookups.
	creditPause   = 2 * time.Second
	creditLookups = 5
	// longestCreditSearch is for how long brokers list an ended order.
	longestCreditSearch = 24 * time.Hour
)

// credit is what a bot may sell where Warder does not follow its orders: its accepted purchases minus its sales. Each counts as filled
// until the broker says otherwise.
type credit struct {
	Credit money.Amount `json:"credit,omitzero"`

	// The fields of this group need the feature [version.CreditOrders].

	// CreditPrice is the market's price at the last purchase.
	CreditPrice money.Amount `json:"credit_price,omitzero"`
	// Overdrawn are the coins that sales in doubt have taken beyond the credit.
	Overdrawn money.Amount `json:"overdrawn,omitzero"`
	// Unread are the orders whose end the broker has not stated, the oldest first. Copies of a record share the slice.
	Unread []creditOrder `json:"unread,omitempty"`
}

// creditOrder is an order on credit. Its List is "" if Warder cannot look it up.
type creditOrder struct {
	order
	Coins money.Amount `json:"coins"` // that it has added to the credit, or taken from it
	// GivesNothing means that the purchase has not added its Coins. It is kept only for its turnover.
	GivesNothing bool `json:"gives_nothing,omitempty"`
}

// Purchase describes a purchase that Warder does not follow.
type Purchase struct {
	Coins, Price money.Amount // the most that it buys, and the market's price
	GivesCredit  bool
}

// BuyOnCredit returns a ticket for a purchase that Warder does not follow. Unless the broker rejects it, the bot may sell its coins.
func (l *Ledger) BuyOnCredit(o Order, p Purchase) *Ticket {
	t := l.Follow(o)
	t.order.List, t.credit = o.UnfilledList, creditChange{p.Coins, p.Price, !p.GivesCredit}
	return t
}

// IsFull reports whether the record has so many orders that Warder follows no further purchase without a limit on positions or losses.
func (l *Ledger) IsFull(of credential.Handle) bool {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.copy.Orders)+len(b.settled) >= maxUnlimited
}

// creditChange is the part of a ticket or a settlement for an order on credit.
type creditChange struct {
	coins, price money.Amount
	givesNothing bool
}

// SellOnCredit takes a sale's coins from what the bot has ordered. If that is too little, it asks the broker what earlier sales have left
// unfilled, and then the leeway decides. It returns a [*NotOwnError] if there are still too few.
func (l *Ledger) SellOnCredit(ctx context.Context, o Order, leeway Leeway) (*Ticket, error) {
	b := l.book(o.Credential)
	t := b.newTicket(o)
	t.order.List, t.credit.coins = o.UnfilledList, o.Facts.Qty
	b.mu.Lock()
	b.lastNumber++
	t.order.Key = b.orderKey()
	b.mu.Unlock()
	err := b.sellOrAsk(ctx, o, leeway, func(d *doubt) error { return b.storeCreditSale(ctx, t, d) }, func(ctx context.Context) error {
		return b.readCreditOrders(ctx, maxLookups, func(other *order) bool {
			return other.Side == sell && other.Owner == o.Owner && isSamePair(other.Symbol, o.Facts.Symbol)
		})
	})
	if err == nil {
		return t, nil
	}
	if t.isStored { // a transaction of unknown outcome may have stored it
		t.Settle(Settlement{})
	}
	return nil, err
}

func (b *book) storeCreditSale(ctx context.Context, t *Ticket, d *doubt) error {
	var refusal error
	err := b.update(ctx, func(_ *kv.Tx, r *record) error {
		c := r.findCoins(t.order.Owner, t.order.Symbol)
		if refusal = (&NotOwnError{}); c == nil {
			return nil
		}
		if lacking := rest(t.order.Qty, c.Credit); !lacking.IsZero() {
			if refusal = (&NotOwnError{Own: c.Credit}); d == nil || c.creditInDoubt(d).Less(c.Overdrawn.Add(lacking)) || !r.isWithinBounds(c, t.order.Qty, lacking, d) {
				return nil
			}
			c.Overdrawn, c.DoubtPrice = c.Overdrawn.Add(lacking), money.Max(c.DoubtPrice, d.price)
		}
		t.isInDoubt, t.order.Sent = c.Credit.Less(t.order.Qty), b.cfg.Clock()
		c.Credit, refusal = rest(c.Credit, t.order.Qty), nil
		if t.isStored = r.hasCreditFeature; t.isStored {
			c.addUnread(creditOrder{order: t.order, Coins: t.order.Qty})
		}
		return nil
	})
	return cmp.Or(err, refusal)
}

// creditInDoubt returns the coins of the sales that may have ended without a fill.
func (c *coins) creditInDoubt(d *doubt) (sum money.Amount) {
	for i := range c.Unread {
		if o := &c.Unread[i]; o.Side == sell && (d.hasFailed || o.Seen.Before(d.asked)) {
			sum = sum.Add(o.Coins)
		}
	}
	return sum
}

func (c *coins) addUnread(o creditOrder) {
	c.Unread = append(slices.Clone(c.Unread[max(0, len(c.Unread)+1-maxCreditOrders):]), o)
}

// creditOrders returns copies of the orders on credit that keep selects.
func (r *record) creditOrders(keep func(*order) bool) (found []*order) {
	for _, c := range r.Coins {
		for i := range c.Unread {
			if keep(&c.Unread[i].order) {
				found = append(found, new(c.Unread[i].order))
			}
		}
	}
	return found
}

// findUnread returns an order on credit that the caller may change, or nil.
func (r *record) findUnread(wanted *order) (*coins, *creditOrder) {
	if c := r.findCoins(wanted.Owner, wanted.Symbol); c != nil {
		if at := slices.IndexFunc(c.Unread, func(o creditOrder) bool { return o.Key == wanted.Key }); at >= 0 {
			c.Unread = slices.Clone(c.Unread)
			return c, &c.Unread[at]
		}
	}
	return nil, nil
}

// applyCredit adds the settlement of an order on credit.
func (r *record) applyCredit(s *settlement, now time.Time) {
	c := r.getOrAddCoins(s.order.place)
	switch _, stored := r.findUnread(&s.order); {
	case s.order.Side == buy:
		if !s.credit.givesNothing {
			c.Credit = c.Credit.Add(s.credit.coins)
		}
		if r.hasCreditFeature {
			c.CreditPrice = s.credit.price
		}
		if r.hasCreditFeature && s.order.List != "" {
			c.addUnread(creditOrder{s.order, s.credit.coins, s.credit.givesNothing})
		}
	case !s.isStored && s.isVoid:
		c.repay(s.credit.coins)
	case stored != nil && s.isVoid:
		r.endCreditOrder(c, *stored, zero, now)
	case stored != nil:
		stored.ID = s.order.ID
	}
}

// repay returns the coins that a sale has not sold.
func (c *coins) repay(qty money.Amount) {
	c.Credit, c.Overdrawn = c.Credit.Add(rest(qty, c.Overdrawn)), rest(c.Overdrawn, qty)
}

// advanceCreditOrder applies the state of an order on credit.
func (r *record) advanceCreditOrder(wanted *order, state *trade.ListedOrder, now time.Time) {
	c, o := r.findUnread(wanted)
	switch {
	case o == nil || o.ID != state.ID || o.Side != state.Side || !isSamePair(o.Symbol, state.Symbol):
	case state.Ended:
		r.noteNewFill(&o.order, state, now)
		r.endCreditOrder(c, *o, state.Filled, now)
	default:
		o.Seen = now
	}
}

// endCreditOrder takes the unfilled part of an order out of the credit. A purchase's turnover returns only as far as its coins are still
// there: what the bot has sold of them counts as an entry.
func (r *record) endCreditOrder(c *coins, o creditOrder, filled money.Amount, now time.Time) {
	c.Unread = slices.DeleteFunc(slices.Clone(c.Unread), func(other creditOrder) bool { return other.Key == o.Key })
	unfilled := rest(o.Coins, filled)
	if o.Side == sell {
		c.repay(unfilled)
	} else if !o.GivesNothing {
		unfilled = money.Min(unfilled, c.Credit)
		c.Credit = c.Credit.Sub(unfilled)
	}
	if !slices.ContainsFunc(c.Unread, func(other creditOrder) bool { return other.Side == sell }) { // nothing else can repay it
		c.Oversold, c.Overdrawn = c.Oversold.Add(c.Overdrawn), zero
	}
	if r.clearDoubts(); o.ID == "" {
		return
	}
	r.noteEnded(&o.order, now)
	if o.HasRefund && (filled.IsZero() || !o.Qty.IsZero()) { // the Coins of an amount of money are only an estimate
		last := &r.Ended.Orders[len(r.Ended.Orders)-1]
		last.Key, last.Unfilled = o.Key, scale(o.Value, unfilled, o.Coins)
	}
}

// canBeRead reports whether the broker can say how an order on credit has ended. One without an ID must no longer be able to arrive.
func (o *order) canBeRead(now time.Time) bool {
	age := now.Sub(o.lastArrival())
	return o.List != "" && (o.ID != "" || age > publishDelay && age < longestCreditSearch)
}

// isCreditReadingDue reports whether this node should look up orders on credit although no sale waits for that. After a
// cancellation, the broker can need a moment to end an order.
func (b *book) isCreditReadingDue(now time.Time) bool {
	b.mu.Lock()
	r, read, changed := b.copy, b.creditRead, b.lastChange
	b.mu.Unlock()
	since := now.Sub(read).Abs()
	isIdleTurn := since >= IdleInterval && b.cfg.IsLeader()
	return since >= creditPause && len(r.creditOrders(func(o *order) bool {
		return o.canBeRead(now) && (isIdleTurn || o.Asked.Before(changed.Add(creditPause)))
	})) > 0
}

// readCredit is the round of lookups that [book.isCreditReadingDue] asks for. An order that cannot be read keeps counting as filled.
func (b *book) readCredit(ctx context.Context) {
	b.mu.Lock()
	b.creditRead = b.cfg.Clock()
	b.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	_ = b.readCreditOrders(ctx, creditLookups, func(*order) bool { return true })
}

// readCreditOrders asks the broker how some orders on credit have ended, and stores that. Those that have waited longest come first.
func (b *book) readCreditOrders(ctx context.Context, most int, keep func(*order) bool) error {
	began := b.cfg.Clock()
	orders := b.current().creditOrders(func(o *order) bool { return o.canBeRead(began) && keep(o) })
	if len(orders) == 0 {
		return nil
	}
	reader, _, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return err
	}
	slices.SortStableFunc(orders, func(a, b *order) int { return a.Asked.Compare(b.Asked) })
	orders = orders[:min(len(orders), most)]
	for _, o := range orders {
		o.Sent = o.Sent.Add(-longestDelivery) // so that a search finds the order although the clocks differ
	}
	report := &orderReport{began: began}
	unread := report.lookUp(ctx, reader, orders)
	stored := b.update(ctx, func(_ *kv.Tx, r *record) error { r.applyCreditReport(report, orders, b.cfg.Clock()); return nil })
	return errors.Join(stored, unread)
}

func (r *record) applyCreditReport(p *orderReport, asked []*order, now time.Time) {
	for _, wanted := range asked {
		for i := range p.states {
			r.advanceCreditOrder(wanted, &p.states[i], now)
		}
		c, o := r.findUnread(wanted)
		if o == nil {
			continue
		}
		o.Asked = p.began
		if s, isSearched := p.searches[o.Key]; isSearched && !s.isUnsupported && o.ID == "" {
			if filled, isKnown := r.mostFilled(&o.order, s.ended); isKnown {
				r.endCreditOrder(c, *o, filled, now)
			}
		} else if slices.Contains(p.missing, o.Key) && now.Sub(o.Sent) > longestSearch {
			r.endCreditOrder(c, *o, o.Coins, now)
		}
	}
}

// mostFilled returns the largest fill among the listed orders that could be an order without an ID. isKnown is false while one is open.
func (r *record) mostFilled(o *order, listed []trade.ListedOrder) (filled money.Amount, isKnown bool) {
	for i := range listed {
		other := &listed[i]
		isInTime := other.Created.IsZero() || other.Created.Sub(o.Sent).Abs() < 2*longestDelivery
		if other.Side != o.Side || !isInTime || r.knows(other.Symbol, other.ID) ||
			len(r.creditOrders(func(known *order) bool { return known.hasID(other.Symbol, other.ID) })) > 0 {
			continue
		}
		if !other.Ended {
			return zero, false
		}
		filled = money.Max(filled, other.Filled)
	}
	return filled, true
}

// usesOnlyCredit reports whether Warder follows no spot orders at the account's broker.
func (b *book) usesOnlyCredit(ctx context.Context) bool {
	_, profile, err := b.cfg.Open(ctx, b.of)
	return err == nil && !profile.Account.FollowsSpot()
}

// assignCredit is [Ledger.Assign] for a bot's credit.
func (b *book) assignCredit(ctx context.Context, at place, qty money.Amount) (now Coins, before money.Amount, err error) {
	err = b.update(ctx, func(_ *kv.Tx, r *record) error {
		if !r.canStore(qty) {
			return ErrWideAmount
		}
		c := r.getOrAddCoins(at)
		before, c.surplus = c.Credit, surplus{credit: credit{Credit: qty, CreditPrice: c.CreditPrice}}
		now = r.describe(c)
		return nil
	})
	return now, before, err
}
