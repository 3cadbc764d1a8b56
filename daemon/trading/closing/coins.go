package closing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
)

const (
	maxSales   = 10 // for one bot's coins of a symbol: a market order has a largest size, and can be filled in part
	maxLookups = 5  // of one order
)

// coins are one bot's coins of a spot symbol, with its orders.
type coins struct {
	*run
	Item
	exits
	held    account.Held
	holding book.Holding
	// takesRest means that the account is dedicated, so the sale also takes the coins and cancels the orders that no bot is known to have.
	takesRest bool
	orders    []account.Open // open at the broker
	strangers []account.Open // the symbol's open orders that no bot is known to have sent

	lot   accountspec.Lot
	price money.Amount // 0 if it is not known
	// withheld is the part of the coins that another node may have sold.
	withheld    money.Amount
	whyWithheld string
	// lacksBalance means that a dedicated account may have more coins than Warder has counted.
	lacksBalance bool
}

// sellCoins cancels the bots' spot orders and sells their coins, one symbol after the other.
func (r *run) sellCoins(ctx context.Context) (result Result) {
	unmerged := r.cfg.Controls.Outage().Unmerged(ctx) // first, so that the holdings have what the other nodes have merged
	all, err := r.findCoins(ctx)
	if err != nil {
		r.cfg.Logger.ErrorContext(ctx, "cannot read the bots' own coins", "credential", r.Credential, "error", err)
		return Result{Problems: []string{"the node cannot read the bots' own coins; its log has the cause"}}
	}
	if len(all) == 0 {
		return result
	}
	f := account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
	for _, c := range all {
		f.Symbols = append(f.Symbols, c.Symbol)
	}
	orders, err := r.account.Open(ctx, f)
	if err != nil && sleep(ctx, rateWindow) { // the plan can have used up the broker's rate
		orders, err = r.account.Open(ctx, f)
	}
	if err != nil {
		result.problemf("spot orders may be open: %v", err)
	}
	for _, o := range filter(orders, func(o account.Open) bool { return o.Kind == trade.Spot }) {
		r.assign(o, all)
	}
	for _, c := range all { // purchases first, because they could be filled while other symbols are sold
		if c.withhold(ctx, unmerged, err); !r.DryRun {
			c.cancel(ctx, filter(c.orders, func(o account.Open) bool { return o.Side == "buy" }))
		}
	}
	for _, c := range all {
		c.close(ctx)
		if c.reportExits(&c.Item, &c.exits); c.Outcome != Closed || !c.Qty.IsZero() || c.Orders > 0 {
			result.Items = append(result.Items, c.Item)
		}
	}
	return result
}

// findCoins returns the holdings of the selected bots. In a dedicated account, it adds the other symbols of the limits.
func (r *run) findCoins(ctx context.Context) (all []*coins, err error) {
	holdings, err := r.cfg.Controls.Ledger().Holdings(ctx, r.Credential, func(owner identity.Principal, name string) bool {
		return r.Scope.HasSymbol(name) && cmp.Or(r.Scope.Identity, owner) == owner
	})
	add := func(h book.Holding) {
		if market := r.account.Market(h.Market); market != nil {
			all = append(all, &coins{run: r, Item: Item{Symbol: h.Symbol, Kind: trade.Spot, Side: "buy", Owner: h.Owner}, held: r.account.Coins(ctx, market, h.Symbol), holding: h})
		} else {
			err = fmt.Errorf("the profile has no market %q for %s", h.Market, h.Symbol)
		}
	}
	for _, h := range holdings {
		add(h)
	}
	if !r.limits.areDedicated() || !r.limits.allowMarket(trade.Spot) {
		return all, err
	}
	markets := r.account.Profile.Markets
	for _, market := range filter(slices.Sorted(maps.Keys(markets)), func(name string) bool { return markets[name].Kind == trade.Spot }) {
		for _, name := range r.limits.symbols() {
			pair := symbol.Parse(name)
			if isShare := r.account.Profile.IsShare(name); isShare != (markets[market].Symbol == "") || !isShare && (pair.Quote == "" || pair.IsContract) {
				continue
			} else if !isShare {
				name = new(markets[market]).Spell(pair.Base, pair.Quote)
			}
			if !r.Scope.HasSymbol(name) || !r.limits.allowSymbol(name, trade.Spot) {
				continue
			}
			same := func() []*coins {
				return filter(all, func(c *coins) bool { return symbol.Key(c.Symbol) == symbol.Key(name) })
			}
			if len(same()) == 0 {
				add(book.Holding{Coins: book.Coins{Owner: r.Scope.Identity, Symbol: name}, Market: market})
			}
			if found := same(); len(found) > 0 {
				found[len(found)-1].takesRest = true
			}
		}
	}
	return all, err
}

// assign gives an order to the coins of its bot. In a shared account, an order that the ledger does not know is the owner's.
func (r *run) assign(o account.Open, all []*coins) {
	same := filter(all, func(c *coins) bool { return symbol.Key(c.Symbol) == symbol.Key(o.Symbol) })
	at := slices.IndexFunc(same, func(c *coins) bool { return c.holding.Owns(&o.ListedOrder) })
	isOtherBots := r.cfg.Controls.Ledger().Book(r.Credential).IsBotsOrder(&o.ListedOrder)
	if at < 0 && !isOtherBots {
		at = slices.IndexFunc(same, func(c *coins) bool { return c.takesRest })
	}
	if at >= 0 {
		same[at].orders = append(same[at].orders, o)
	} else if len(same) > 0 && !isOtherBots {
		same[0].notef("other orders for the symbol stay open, because no bot is known to have sent them")
		for _, c := range same {
			c.strangers = append(c.strangers, o)
		}
	}
}

// cancel cancels orders, and returns those that are gone.
func (c *coins) cancel(ctx context.Context, orders []account.Open) (gone []account.Open) {
	left, err := c.account.Cancel(ctx, orders)
	if err != nil {
		c.failf("%v", err)
	}
	gone = filter(orders, func(o account.Open) bool { return !slices.ContainsFunc(left, o.Is) })
	c.orders, c.Orders = filter(c.orders, func(o account.Open) bool { return !slices.ContainsFunc(gone, o.Is) }), c.Orders+len(gone)
	c.noteCancelled(filter(gone, func(o account.Open) bool { return o.Side != "buy" })...)
	return gone
}

// refresh brings the holding up to date. It waits a little for the broker to confirm that orders have ended.
func (c *coins) refresh(ctx context.Context, attempts int) {
	for attempt := range attempts {
		if attempt > 0 && !pause(ctx, attempt) {
			return
		}
		holdings, err := c.cfg.Controls.Ledger().Holdings(ctx, c.Credential, func(owner identity.Principal, name string) bool {
			return owner == c.Owner && symbol.Key(name) == symbol.Key(c.Symbol)
		})
		switch {
		case err != nil:
			c.holding.Unread = errors.New("the node cannot read its records")
		case len(holdings) == 0:
			c.holding = book.Holding{}
		default:
			c.holding = holdings[0]
		}
		if !c.holding.HasOrders() {
			return
		}
	}
}

func (c *coins) assetOf(name string) string {
	return c.account.Profile.AssetIn(name, c.limits.symbols())
}

// amount returns how many coins are the bot's. The balance bounds them, and in a dedicated account it adds those that no bot is known to have.
func (c *coins) amount(ctx context.Context) money.Amount {
	asset := c.assetOf(c.Symbol)
	balances, err := c.account.Balances(ctx, []string{asset})
	balance, own := money.Max(money.Amount{}, balances[asset]), money.Max(money.Amount{}, c.holding.Qty.Sub(c.withheld))
	switch {
	case err != nil && c.isCovered() && !c.Left.IsZero(): // the broker refuses a sale if the last amount is too large
		return c.Left
	case err != nil && c.takesRest:
		c.lacksBalance = true
		c.failf("cannot read the balance, so only the coins that the bot has bought are sold: %v", err)
		return c.holding.Qty
	case err != nil:
		return own
	case !c.takesRest:
		return money.Min(own, balance)
	}
	rest := balance
	for _, other := range c.cfg.Controls.Ledger().CoinsOf(c.Credential) {
		if c.assetOf(other.Symbol) == asset && (other.Owner != c.Owner || symbol.Key(other.Symbol) != symbol.Key(c.Symbol)) {
			rest = rest.Sub(other.Qty)
		}
	}
	return money.Max(rest, money.Min(c.holding.Qty, balance))
}

// free returns the part of an amount that no open or unconfirmed sale may take.
func (c *coins) free(amount money.Amount) money.Amount {
	switch {
	case c.isCovered():
		return amount
	case c.takesRest:
		return money.Max(money.Amount{}, amount.Sub(c.holding.InOpenSales))
	}
	return money.Max(money.Amount{}, money.Min(amount, c.holding.Qty.Sub(c.withheld).Sub(c.holding.InOpenSales)))
}

// isCovered reports whether the broker itself keeps a sale from taking anything but the bots' coins.
func (c *coins) isCovered() bool { return c.takesRest && c.account.Profile.SpotNeedsCoins }

func (c *coins) isDust(qty money.Amount) bool { return c.lot.IsDust(qty, c.price) }

// mayHaveMore reports whether the bot may have coins beyond those that amount has counted.
func (c *coins) mayHaveMore() bool {
	return c.lacksBalance || c.holding.HasPurchases() || !c.holding.Unconfirmed.IsZero() || !c.isDust(c.withheld)
}

func isStop(o account.Open) bool { return o.Side == "sell" && o.MayBeStop() }

// close sells the coins. All that can fail beforehand comes before the cancellation of the stops.
func (c *coins) close(ctx context.Context) {
	if c.Orders > 0 {
		c.refresh(ctx, 1)
	}
	c.Qty = c.amount(ctx)
	c.Left = c.Qty
	if err := c.prepare(ctx); err != nil {
		c.failf("nothing was sold, and the stops stay open: %v", err)
		return
	}
	if c.DryRun {
		c.plan()
		return
	}
	ctx, cancel := detach(ctx)
	defer cancel()
	if c.mayHaveMore() && c.isDust(c.Qty) && slices.ContainsFunc(c.orders, isStop) {
		c.cancel(ctx, filter(c.orders, func(o account.Open) bool { return !isStop(o) }))
		c.notef("the stops stay open, because they may protect coins that Warder cannot confirm")
		c.judge()
		return
	}
	stops := filter(c.cancel(ctx, c.orders), isStop)
	// A stop can be gone although the broker has not confirmed that. The ledger keeps it from being placed twice.
	stops = append(stops, filter(c.orders, func(o account.Open) bool {
		return isStop(o) && c.holding.Owns(&o.ListedOrder) && c.account.CanPutBack(o)
	})...)
	c.hadStop = c.hadStop || len(stops) > 0
	if c.holding.HasOrders() || len(stops) > 0 { // they may have been filled meanwhile
		c.refresh(ctx, maxLookups)
		c.Qty = c.amount(ctx)
		c.Left = c.Qty
	}
	if left := c.free(c.Left); c.isDust(left) && !c.isDust(c.Left) && c.holding.InDoubt.IsZero() {
		c.failf("open orders of the bot sell these coins")
	}
	if len(stops) > 0 && c.mayHaveMore() {
		c.notef("COINS THAT WARDER CANNOT CONFIRM MAY HAVE NO STOP")
	}
	if c.isProtected = c.sell(ctx); !c.isDust(c.Left) && !c.isProtected {
		c.putBack(ctx, stops)
	}
	c.judge()
}

// prepare reads what a sale needs, and returns an error if there can be none.
func (c *coins) prepare(ctx context.Context) (err error) {
	if ctx.Err() != nil {
		return errors.New("the time has run out")
	}
	if c.Qty.IsZero() && c.withheld.IsZero() && !c.holding.HasOrders() {
		return nil
	}
	if c.lot, err = c.account.Lot(ctx, c.held); err != nil {
		return err
	}
	var noPrice error
	if !c.lot.MinValue.IsZero() || !c.lot.PriceStep.IsZero() {
		pricing, cancel := context.WithTimeout(ctx, 3*time.Second)
		defer cancel()
		c.price, noPrice = c.cfg.Controls.Price(pricing, c.Credential, c.held.Market, c.Symbol)
	}
	if c.isDust(c.Qty) {
		return nil
	}
	_, err = c.account.ClosingOrder(ctx, c.held, c.lot.Floor(c.Qty), c.lot, func() (money.Amount, error) { return c.price, noPrice })
	return err
}

func (c *coins) plan() {
	c.Orders, c.InDoubt = len(c.orders), c.holding.InDoubt
	for _, o := range c.orders {
		if isStop(o) && !c.account.CanPutBack(o) {
			c.notef("if the sale fails, Warder cannot put the order %s back", o.ID)
		}
	}
	c.noteDoubt()
	switch {
	case c.Outcome != 0:
	case !c.isDust(c.withheld):
		c.Outcome = InDoubt
	case c.Orders > 0 || c.holding.HasOrders() || !c.holding.Unconfirmed.IsZero() || !c.isDust(c.Qty):
		c.Outcome = Planned
	case c.Qty.IsZero():
		c.Outcome = Closed
	default:
		c.Outcome = Dust
	}
}

// sell sells the free coins, and updates Left. It reports whether its last order is still open.
func (c *coins) sell(ctx context.Context) (isResting bool) {
	toSell := c.free(c.Left)
	for range maxSales {
		if c.isDust(toSell) {
			break
		}
		qty := c.lot.Floor(money.Min(toSell, cmp.Or(c.lot.MaxQty, toSell)))
		call, err := c.account.ClosingOrder(ctx, c.held, qty, c.lot, func() (money.Amount, error) { return c.cfg.Controls.Price(ctx, c.Credential, c.held.Market, c.Symbol) })
		var placed risk.Settlement
		if err == nil {
			placed, err = c.place(ctx, call, true)
		}
		if placed.Order == nil && !isRefused(placed) {
			c.InDoubt = qty
			c.notef("the sale of %s may have been executed: %v", qty, cmp.Or(err, errors.New("the exchange has accepted it, and does not describe it")))
			break
		}
		if err != nil {
			c.failf("the sale has failed: %v", err)
			break
		}
		sold := placed.Order.Filled.Add(placed.Order.Fee)
		toSell, c.Left = toSell.Sub(sold), money.Max(money.Amount{}, c.Left.Sub(sold))
		if isResting = !placed.Order.Ended; isResting {
			c.InDoubt = qty.Sub(placed.Order.Filled)
			c.notef("the closing order %s is still open, for example because the market is closed", placed.OrderID)
			break
		}
		if sold.IsZero() {
			c.failf("the exchange has ended the sale without a fill")
			break
		}
	}
	c.refresh(ctx, 1)
	return isResting
}

// place counts a sale in the ledger, and sends it. With follow, it waits for the order's end, and the result has its state if the broker has
// described it. After an unclear answer, it searches for the order.
func (c *coins) place(ctx context.Context, call broker.LeasedCall, follow bool) (s risk.Settlement, err error) {
	facts, sent := call.Orders()[0], c.cfg.Clock()
	ticket, err := c.cfg.Controls.ReserveClosingSale(ctx, c.Credential, c.Owner, &facts, c.takesRest)
	if errors.As(err, new(*book.NotOwnError)) {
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
	open, _ := c.account.OpenOrders(ctx, account.Filter{Symbols: []string{facts.Symbol}, Lists: []string{facts.List}}) // the order then stays in doubt
	ended, _ := c.account.Recent(ctx, facts.List, facts.Symbol, sent.Add(-time.Minute))
	for _, o := range append(open, ended...) {
		if o.ClientID == facts.ClientID {
			return o.ID
		}
	}
	return ""
}

// noteDoubt describes the bot's orders whose outcome is not known, and reports whether there are any.
func (c *coins) noteDoubt() bool {
	if !c.holding.InDoubt.IsZero() {
		c.notef("the exchange has not confirmed orders for %s; Warder knows their outcome within about three minutes, so repeat the command then", c.holding.InDoubt)
	}
	if !c.holding.Unconfirmed.IsZero() {
		c.notef("orders worth %s have ended in an unknown way; check the account, and run: warder limit assign %s --identity %s %s=QUANTITY",
			c.holding.Unconfirmed, c.Credential, c.Owner, c.Symbol)
	}
	if !c.isDust(c.withheld) {
		c.InDoubt = money.Max(c.InDoubt, c.withheld)
		c.notef("%s are not sold, because %s", c.withheld, c.whyWithheld)
	}
	return !c.holding.InDoubt.IsZero() || !c.holding.Unconfirmed.IsZero() || !c.isDust(c.withheld)
}

// judge sets the outcome.
func (c *coins) judge() {
	c.InDoubt = money.Max(c.InDoubt, c.holding.InDoubt)
	hasDoubt := c.noteDoubt() || !c.InDoubt.IsZero()
	switch {
	case c.Outcome != 0:
	case hasDoubt:
		c.Outcome = InDoubt
	case c.holding.HasOrders() && (!c.isDust(c.Left) || c.holding.HasPurchases()):
		c.Outcome = InDoubt
		c.notef("an order of the bot may still be filled: %v", cmp.Or(c.holding.Unread, errors.New("the exchange has not confirmed its end")))
	case c.Left.IsZero():
		c.Outcome = Closed
	case c.isDust(c.Left):
		c.Outcome = Dust
	default:
		c.failf("%d orders have not sold all coins", maxSales)
	}
}
