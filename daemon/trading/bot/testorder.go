package bot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/internal/wait"
)

// The times of a test order add up to less than a node's default timeout for a request.
const (
	placeTimeout   = 5 * time.Second
	cancelTimeout  = 15 * time.Second
	requestTimeout = 4 * time.Second // of each request in that time, so that one slow list leaves time to cancel
	firstPause     = 200 * time.Millisecond
)

// OrderState says what has become of a test order.
type OrderState int

// The states.
const (
	NotPlaced OrderState = iota + 1
	Cancelled
	MayBeFilled
	MayBeOpen
)

// TestOrder is the result of [Checker.TryOrder].
type TestOrder struct {
	State                OrderState
	Symbol, ID, ClientID string
	Qty, Price           money.Amount
}

// Tester sends a test order, and the requests that take it back.
type Tester interface {
	Place(context.Context, broker.LeasedCall) (_ risk.Settlement, status int, body []byte, err error)
	ReadOrCancel(context.Context, broker.LeasedCall) (status int, body []byte, err error)
}

// TryOrder places the smallest bid and cancels it. wanted is a symbol, or "" for any. Once the order is sent, the end of ctx stops nothing.
func (c *Checker) TryOrder(ctx context.Context, tester Tester, wanted string) (TestOrder, []Item) {
	lasting, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout+placeTimeout+cancelTimeout)
	defer cancel()
	after := c.Client
	after.Send = c.list.noting(tester.ReadOrCancel)
	t := &trial{Checker: c, after: after.ForClosing(lasting, c.SendPublic), result: TestOrder{State: NotPlaced}}
	c.list.run("test order", 0, func(i *Item) {
		preparing, cancel := context.WithTimeout(ctx, stepTimeout)
		defer cancel()
		err := t.prepare(preparing, wanted)
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			i.set(Failed, "nothing was placed: %v", err)
		} else {
			t.place(lasting, tester, i)
		}
		if len(t.leftOut) > 0 && t.in.name != "" {
			i.Detail += "; left out, because the account holds them or has open orders for them: " + strings.Join(t.leftOut, ", ")
		}
		if t.earlier > 0 {
			i.Detail += fmt.Sprintf("; earlier test orders that were open, and are cancelled now: %d", t.earlier)
		}
	})
	if t.result.State != NotPlaced {
		c.list.run("cancellation", 0, func(i *Item) { t.takeBack(lasting, i) })
	}
	return t.result, c.list.items
}

// trial is one test order.
type trial struct {
	*Checker
	after   account.ClosingClient // for the requests that nothing may hold back
	in      listing
	order   account.TestOrder
	result  TestOrder
	earlier int
	leftOut []string // the symbols in which the bid could block an exit
}

// prepare builds the order. It fails unless Warder can read the open orders, because it could not find the order again.
func (t *trial) prepare(ctx context.Context, wanted string) error {
	if len(t.Site.Profile.Account.TestOrders) == 0 {
		return fmt.Errorf("Warder knows no test order for %s", t.Site.Profile.Title)
	}
	filter := filterOf(t.limit)
	if err := t.cancelEarlier(ctx, filter); err != nil {
		return err
	}
	var shorts []trade.Position
	if hasDerivatives(t.limit) {
		positions, err := t.Client.Positions(ctx, filter)
		if err != nil {
			return fmt.Errorf("cannot read the positions: %w", err)
		}
		shorts = slices.DeleteFunc(positions, func(p trade.Position) bool { return p.Side != "sell" || p.IsHedged })
	}
	names := t.examples()
	if wanted != "" {
		names = []string{wanted}
	}
	inUse, err := t.findInUse(ctx, names, filter)
	if err != nil {
		return err
	}
	listings, err := t.chooseSymbol(names, inUse, shorts)
	if err != nil {
		return err
	}
	last, unit, err := t.readPrice(ctx, listings)
	if err != nil {
		return err
	}
	if t.order, err = t.Client.ForClosing(ctx, t.SendPublic).TestOrder(ctx, t.in.market, t.in.name, last, unit); err != nil {
		return err
	}
	t.result.Symbol, t.result.Qty, t.result.Price = t.in.name, t.order.Qty, t.order.Price
	t.result.ClientID = t.order.Call.Orders()[0].ClientID
	for _, l := range t.Limits {
		if most := cmp.Or(l.MaxValue, l.MaxPosition); !most.IsZero() && most.Less(t.order.Value) {
			return fmt.Errorf("the smallest order for %s is worth %s, and the limit allows only %s; the bot cannot trade it either", t.in.name, t.order.Value, most)
		}
	}
	return nil
}

func (t *trial) readPrice(ctx context.Context, listings []listing) (last, unit money.Amount, err error) {
	ctx, prices, stop := t.Site.openPrices(ctx)
	defer stop()
	if t.in, last, err = findPrice(ctx, prices, listings); err == nil {
		unit, err = unitValue(ctx, prices, t.in)
	}
	return last, unit, err
}

func (t *trial) cancelEarlier(ctx context.Context, filter account.Filter) error {
	open, err := t.Client.PlainOrders(ctx, filter)
	if err != nil {
		return fmt.Errorf("cannot read the open orders: %w", err)
	}
	for _, o := range slices.DeleteFunc(open, func(o trade.ListedOrder) bool { return !account.IsTestOrder(o) }) {
		if err := t.after.CancelTestOrder(ctx, o.Market, o.Symbol, o.ID); err != nil {
			return fmt.Errorf("the earlier test order %s for %s is still open, so cancel it at the exchange: %w", o.ID, o.Symbol, err)
		}
		t.earlier++
	}
	return nil
}

// findInUse returns the symbols that an account at a broker of shares holds, or has an open order for. To prevent wash trades, such a broker
// refuses market and stop sales while a bid is open, also of coins.
func (t *trial) findInUse(ctx context.Context, names []string, filter account.Filter) ([]string, error) {
	if t.Site.Profile.ShareCurrency == "" {
		return nil, nil
	}
	assetOf := func(name string) string { return t.Site.Profile.AssetIn(name, t.limit.Symbols) }
	open, err := t.Client.OpenOrders(ctx, filter)
	if err != nil {
		return nil, fmt.Errorf("cannot read the open orders: %w", err)
	}
	var assets []string
	for _, name := range names {
		assets = appendNew(assets, []string{assetOf(name)})
	}
	held, err := t.Client.Balances(ctx, assets)
	if err != nil {
		return nil, fmt.Errorf("cannot read what the account holds: %w", err)
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		return held[assetOf(name)].IsZero() && !slices.ContainsFunc(open, func(o trade.ListedOrder) bool {
			return assetOf(o.Symbol) == assetOf(name) && !account.IsTestOrder(o)
		})
	}), nil
}

// chooseSymbol returns where the broker could list the symbol of the order. A bid would reduce a short position, and brokers then cancel the
// bot's own exits, so such a symbol is left out, as are those in use.
func (t *trial) chooseSymbol(names, inUse []string, shorts []trade.Position) ([]listing, error) {
	failure := errors.New("the bot's limit names no symbol; choose one with --symbol")
	for _, name := range names {
		listings := slices.DeleteFunc(t.Site.listingsOf(name, t.limit.Markets), func(l listing) bool {
			return slices.ContainsFunc(t.Limits, func(limit risk.Limit) bool { return !limit.Allows(l.name, l.market.Kind) })
		})
		isAllowed := len(listings) > 0
		listings = slices.DeleteFunc(listings, func(l listing) bool { return !t.Site.Profile.Account.HasTestOrder(l.market.Name) })
		switch {
		case !isAllowed:
			failure = fmt.Errorf("the bot's limit does not allow %.64q; choose one of its symbols with --symbol", name)
		case len(listings) == 0:
			failure = fmt.Errorf("Warder knows no test order for the market of %s", name)
		case slices.ContainsFunc(shorts, func(p trade.Position) bool { return symbol.Key(p.Symbol) == symbol.Key(name) }):
			failure = fmt.Errorf("the account is short in %s, and a bid could make the exchange cancel the bot's exits; repeat the command later", name)
		case slices.Contains(inUse, name):
			t.leftOut = append(t.leftOut, name)
			failure = fmt.Errorf("the account holds %s or has open orders there, and %s would refuse market and stop sales while the bid is open; "+
				"choose another symbol with --symbol, or repeat the command later", strings.Join(t.leftOut, ", "), t.Site.Profile.Title)
		default:
			return listings, nil
		}
	}
	return nil, failure
}

func (t *trial) place(ctx context.Context, tester Tester, i *Item) {
	ctx, cancel := context.WithTimeout(ctx, placeTimeout)
	defer cancel()
	settled, status, body, err := tester.Place(ctx, t.order.Call)
	if settled.IsSent {
		t.list.note(t.order.Call.Unsigned(), status, body)
	}
	if err == nil {
		err = fmt.Errorf("the exchange has answered with the status %d: %s", status, account.Excerpt(body))
	}
	what := fmt.Sprintf("buy %s %s at %s, worth %s", t.order.Qty, t.in.name, t.order.Price, t.order.Value.Round(2, money.Up))
	switch t.result.ID = settled.OrderID; {
	case !settled.IsSent || settled.Rejected:
		i.set(Failed, "%s, was not placed: %v", what, err)
	case settled.OrderID == "":
		t.result.State = MayBeOpen
		i.set(Failed, "%s, has no clear answer: %v", what, err)
	default:
		t.result.State = MayBeOpen
		i.set(OK, "%s, has the ID %s", what, settled.OrderID)
	}
}

// progress is what the broker has said about a sent order.
type progress struct {
	wasListed, isCancelled, hasEnded, isFillKnown bool
	filled                                        money.Amount
	unread, uncancelled, failedLookup             error
}

// takeBack cancels the order until the broker confirms its end. It reads the open orders first, which proves that Warder understands their rows.
func (t *trial) takeBack(ctx context.Context, i *Item) {
	ctx, cancel := context.WithTimeout(ctx, cancelTimeout)
	defer cancel()
	var p progress
	for round := 0; ctx.Err() == nil; round++ {
		isGone := t.findOpen(ctx, &p)
		if t.result.ID != "" && round > 0 && isGone && t.in.market.Kind != trade.Spot {
			t.findFill(ctx, &p)
		} else if t.result.ID != "" && round > 0 {
			t.lookUp(ctx, &p)
		}
		if p.hasEnded = p.hasEnded || isGone && (p.isCancelled || p.wasListed); p.hasEnded {
			break
		}
		mayLag := round == 0 && isGone // some brokers list an order a moment after their answer
		if t.result.ID != "" && !mayLag {
			ctx, cancel := context.WithTimeout(ctx, requestTimeout)
			err := t.after.CancelTestOrder(ctx, t.in.market, t.in.name, t.result.ID)
			p.isCancelled = p.isCancelled || err == nil
			if p.uncancelled == nil {
				p.uncancelled = err
			}
			cancel()
		}
		_ = wait.Sleep(ctx, wait.Backoff{First: firstPause, Max: 8 * firstPause}.Delay(round)) // the loop checks ctx
	}
	t.report(&p, i)
}

// findOpen reads the open orders, and reports whether they lack the order.
func (t *trial) findOpen(ctx context.Context, p *progress) (isGone bool) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	open, err := t.after.PlainOrders(ctx, t.filter())
	at := slices.IndexFunc(open, func(o trade.ListedOrder) bool { return t.order.Is(o) || t.result.ID != "" && o.ID == t.result.ID })
	if p.unread == nil {
		p.unread = err
	}
	if at >= 0 {
		t.result.ID, p.wasListed, p.filled = open[at].ID, true, money.Max(p.filled, open[at].Filled)
	}
	return err == nil && at < 0
}

func (t *trial) filter() account.Filter {
	return account.Filter{Symbols: []string{t.in.name}, Kinds: []trade.MarketKind{t.in.market.Kind}}
}

// lookUp reads the order's state where the ledger does so too.
func (t *trial) lookUp(ctx context.Context, p *progress) {
	list := t.order.Call.Orders()[0].List
	if t.in.market.Kind != trade.Spot || !t.Site.Profile.Account.FollowsOrders(list) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	state, err := t.after.LookUp(ctx, list, t.in.name, t.result.ID)
	if p.failedLookup = nil; err == nil {
		p.hasEnded, p.isFillKnown, p.filled = state.Ended, state.Ended, money.Max(p.filled, state.Filled)
	} else if !errors.Is(err, account.ErrNotFound) { // some brokers forget a cancelled order without fills
		p.failedLookup = err
	}
}

// findFill looks for an order that is not open among the ended ones. Some brokers accept the cancellation of a filled order.
func (t *trial) findFill(ctx context.Context, p *progress) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	ended, _ := t.after.RecentFills(ctx, t.filter(), t.Client.Clock().Add(-time.Minute)) // without them, the cancellation's answer decides
	if at := slices.IndexFunc(ended, func(o trade.ListedOrder) bool { return o.ID == t.result.ID && !o.Filled.IsZero() }); at >= 0 {
		p.hasEnded, p.filled = true, ended[at].Filled
	}
}

func (t *trial) report(p *progress, i *Item) {
	const next = `cancel it at the exchange, or run the command again with --test-order, which cancels earlier test orders first`
	name := fmt.Sprintf("the order for %s with the client ID %s", t.in.name, t.result.ClientID)
	switch t.result.State = Cancelled; {
	case !p.hasEnded && t.result.ID == "" && p.unread == nil:
		t.result.State = MayBeOpen
		i.set(Failed, "the exchange has not listed %s for %s, so it probably has not got it; if it appears, %s", name, cancelTimeout, next)
	case !p.hasEnded:
		t.result.State = MayBeOpen
		cause := p.uncancelled
		if cause == nil {
			cause = p.unread
		}
		if cause == nil {
			cause = errors.New("the exchange keeps listing it")
		}
		i.set(Failed, "%s MAY BE OPEN or filled (%v); %s", name, cause, next)
	case !p.filled.IsZero():
		t.result.State = MayBeFilled
		i.set(Failed, "%s has ended, but %s were filled; the bot knows nothing of them, so sell them at the exchange", name, p.filled)
	case !p.isCancelled && !p.isFillKnown:
		t.result.State = MayBeFilled
		i.set(Failed, "%s has ended without a confirmed cancellation (%v); look at the exchange whether it was filled", name, p.uncancelled)
	case p.failedLookup != nil:
		i.set(Failed, "the order is cancelled, but Warder could not read it: %v", p.failedLookup)
	case p.unread != nil && !p.wasListed:
		i.set(Failed, "the order is cancelled, but Warder could not read it: %v", p.unread)
	case !p.wasListed:
		i.set(Warning, "the order is cancelled, but the exchange has never listed it as open")
	default:
		i.Detail = "the exchange has listed the order as open, and then cancelled it"
	}
}
