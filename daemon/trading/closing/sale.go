package closing

import (
	"context"
	"errors"
	"fmt"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

const (
	// longestSale is the time after which a sale in parts starts no further one.
	longestSale = 15 * time.Second
	partPause   = 125 * time.Millisecond // between two parts, because exchanges allow about ten orders in a second
	maxParts    = 100                    // of one position: an order has a largest size, and can be filled in part
	maxLookups  = 5                      // of one order
)

// mayGoOn waits until the next part of a position is due, and reports whether there is time for it.
func mayGoOn(ctx context.Context, part int, began time.Time) bool {
	return part == 0 || part < maxParts && time.Since(began) < longestSale && sleep(ctx, time.Until(began.Add(time.Duration(part)*partPause)))
}

// sell sells up to some coins, and updates Left.
func (c *coins) sell(ctx context.Context, most money.Amount) {
	toSell, began := c.sellable(most), time.Now()
	if c.isDust(toSell) {
		return
	}
	c.failure = nil
	for part := 0; !c.isDust(toSell) && c.failure == nil; part++ {
		if !mayGoOn(ctx, part, began) {
			c.failure = fmt.Errorf("%d orders have not sold all coins; repeat the command", part)
			break
		}
		if c.account.NeedsPrice(c.held, c.market) && time.Since(c.askedAt) > time.Second {
			c.readPrice(ctx, c.held, &c.market)
			c.askedAt = time.Now()
		}
		call, qty, err := c.account.ClosingOrder(ctx, c.held, toSell, c.market)
		var placed risk.Settlement
		if err == nil {
			placed, err = c.place(ctx, call, true)
		}
		if placed.Order == nil && !isRefused(placed) {
			c.InDoubt = qty
			if err == nil {
				err = errors.New("the exchange has accepted it, and does not describe it")
			}
			c.notef("the sale of %s may have been executed: %v", qty, err)
			break
		}
		if err != nil {
			c.failure = fmt.Errorf("the sale has failed: %w", err)
			break
		}
		sold := placed.Order.Filled.Add(placed.Order.Fee)
		toSell, c.Left, c.available = toSell.Sub(sold), positive(c.Left.Sub(sold)), positive(c.available.Sub(sold))
		if !placed.Order.Ended {
			c.resting = qty.Sub(placed.Order.Filled)
			c.InDoubt = c.resting
			c.notef("the closing order %s is still open, for example because the market is closed", placed.OrderID)
			break
		}
		if sold.IsZero() {
			c.failure = errors.New("the exchange has ended the sale without a fill")
		}
	}
	c.refresh(ctx, 1)
}

// sellable returns the part of an amount that a sale can have now.
func (c *coins) sellable(amount money.Amount) money.Amount {
	return money.Min(amount, money.Min(c.free(c.Left), c.available))
}

// protect puts the cancelled exits back for the coins that are left. Coins that cannot get their stop back are offered once more.
// In a shared account, an exit must wait for a sale of unknown outcome: if both were filled, one would sell the owner's coins.
func (c *coins) protect(ctx context.Context, mustReview bool) {
	ctx, cancel := detach(ctx)
	defer cancel()
	if c.isDust(c.Left.Sub(c.stuck)) {
		c.release()
		return
	}
	if mustReview || c.holding.HasOrders() || c.has(func(x *exit) bool { return x.state == unknown }) {
		c.remainder().review(ctx)
	}
	c.remainder().putBack(ctx, true)
	if c.has(func(x *exit) bool { return x.isStop && x.state == gone }) && c.holding.InDoubt.IsZero() && c.resting.IsZero() {
		firstFailure := c.failure
		c.refresh(ctx, maxLookups)
		if lacking := c.remainder().lacking(true); c.holding.InDoubt.IsZero() && !c.isDust(c.sellable(lacking)) {
			c.market.PrefersLimit = !c.market.PrefersLimit
			_ = c.readConditions(ctx, c.held, &c.market) // the old rules will do
			c.sell(ctx, lacking)
		}
		if c.isDust(c.Left.Sub(c.stuck)) {
			c.release()
			return
		}
		if c.failure == nil {
			c.failure = firstFailure
		}
		if c.isDust(c.remainder().lacking(true)) { // the stops that are back cover the rest
			c.remainder().putBack(ctx, true)
		}
	}
	if c.has(func(x *exit) bool { return !x.isStop && x.state != back }) {
		c.refresh(ctx, 1)
		c.remainder().putBack(ctx, false)
	}
}

// protectAgain is the [attempt] for coins.
func (c *coins) protectAgain(ctx context.Context) bool {
	c.refresh(ctx, 1)
	if !c.holding.HasOrders() {
		c.resting = money.Amount{}
	}
	c.Left = c.amount(ctx)
	c.protect(ctx, true)
	return c.mayNeedExits()
}

func (c *coins) mayNeedExits() bool {
	return c.mayChange() || len(c.all) > 0 && !c.resting.IsZero() && !c.isDust(c.Left)
}

func (c *coins) remainder() *remainder {
	p := &remainder{
		run: c.run, exits: &c.exits, held: c.held, Conditions: c.market,
		left: c.Left.Sub(c.stuck).Sub(c.resting), isExclusive: !c.isCovered(), free: c.free(c.Left),
		place: func(ctx context.Context, call broker.LeasedCall) (risk.Settlement, error) {
			return c.place(ctx, call, false)
		},
		isOwn: func(o account.Open) bool { return o.Side == "sell" && (c.takesRest || c.holding.Owns(&o.ListedOrder)) },
		list: func(ctx context.Context) ([]account.Open, error) {
			orders, err := c.account.Open(ctx, account.Filter{Kinds: []trade.MarketKind{trade.Spot}, Symbols: []string{c.Symbol}})
			return filter(orders, func(o account.Open) bool { return o.Kind == trade.Spot && symbol.Key(o.Symbol) == symbol.Key(c.Symbol) }), err
		},
	}
	var placed money.Amount
	for _, x := range c.all {
		placed = placed.Add(x.covers)
	}
	if !c.holding.InDoubt.IsZero() || placed.Less(c.holding.InOpenSales) {
		p.whyTaken = errors.New("another order may have sold the coins")
	}
	return p
}

// place counts a sale in the ledger, and sends it. With follow, it waits for the order's end, and the result has its state if the broker has
// described it. After an unknown outcome, it searches for the order.
func (c *coins) place(ctx context.Context, call broker.LeasedCall, follow bool) (s risk.Settlement, err error) {
	facts, sent := call.Orders()[0], c.cfg.Clock()
	ticket, err := c.cfg.Controls.Accounts.ReserveClosingSale(ctx, c.Credential, c.Owner, &facts, c.takesRest)
	if _, ok := errors.AsType[*book.NotOwnError](err); ok {
		return s, errors.New("other orders may sell the same coins")
	} else if err != nil {
		c.cfg.Logger.ErrorContext(ctx, "cannot store a closing sale", "credential", c.Credential, "error", err)
		return s, errors.New("the node cannot store the sale; its log has the cause")
	}
	defer func() { ticket.Settle(s) }()
	s, err = c.account.Place(ctx, call)
	for attempt := range maxLookups {
		if isRefused(s) || s.OrderID != "" && (!follow || s.Order != nil && s.Order.Ended) || attempt > 0 && !pause(ctx, attempt) {
			break
		}
		if s.OrderID == "" {
			s.OrderID = c.search(ctx, &facts, sent)
		}
		if s.OrderID != "" {
			err = nil
			if state, unread := c.account.LookUp(ctx, facts.List, facts.Symbol, s.OrderID); unread == nil {
				s.Order = &state
			}
		}
	}
	return s, err
}

// search returns the ID of an order whose answer was lost, or "". No other order has its client ID, which is random.
func (c *coins) search(ctx context.Context, facts *trade.OrderFacts, sent time.Time) string {
	if facts.ClientID == "" {
		return ""
	}
	open, _ := c.account.OpenOrders(ctx, account.Filter{Symbols: []string{facts.Symbol}, Lists: []string{facts.List}}) // the outcome then stays unknown
	ended, _ := c.account.Recent(ctx, facts.List, facts.Symbol, sent.Add(-time.Minute))
	for _, o := range append(open, ended...) {
		if trade.IsSameClientID(o.ClientID, facts.ClientID) {
			return o.ID
		}
	}
	return ""
}
