package closing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/book"
	"warder/internal/remedy"
	"warder/internal/slicesx"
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

	market     account.Conditions
	askedAt    time.Time    // for the conditions
	noRules    error        // why they are not known
	firstPrice money.Amount // the price before the orders were listed, or 0

	// available is what the exchange lets an order sell now. stuck is the part of the coins that is in savings, or locked by others' orders.
	available, stuck money.Amount
	resting          money.Amount // in a closing order that is still open
	failure          error        // of the last sale
	// withheld is the part of the coins that another node may have sold.
	withheld    money.Amount
	whyWithheld string
	// lacksBalance means that a dedicated account may have more coins than Warder has counted.
	lacksBalance bool
}

// sellCoins cancels the bots' spot orders and sells their coins, one symbol after the other.
func (r *run) sellCoins(ctx context.Context) (result Result) {
	unmerged := r.cfg.Controls.Rules.Outage().Unmerged(ctx) // first, so that the holdings have what the other nodes have merged
	all, err := r.findCoins(ctx)
	if err != nil {
		r.cfg.Logger.ErrorContext(ctx, "cannot read the bots' own coins", "credential", r.Credential, "error", err)
		return Result{Problems: []string{"the node cannot read the bots' own coins; its log has the cause"}}
	}
	result.Problems = r.uncountedCoins()
	if len(all) == 0 {
		return result
	}
	f := account.Filter{Kinds: []trade.MarketKind{trade.Spot}}
	f.Symbols = slicesx.Map(all, func(c *coins) string { return c.Symbol })
	forEach(all, func(c *coins) { c.ask(ctx) })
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
			c.cancelPurchases(ctx)
		}
	}
	bringsOtherCoins := func(c *coins) bool { // as a sale of ETH/BTC does beside BTC/USDT
		return slices.ContainsFunc(all, func(other *coins) bool { return symbol.Parse(other.Symbol).Base == symbol.Parse(c.Symbol).Quote })
	}
	first := filter(all, bringsOtherCoins)
	for _, c := range append(first, filter(all, func(c *coins) bool { return !slices.Contains(first, c) })...) {
		c.close(ctx, err)
		item, again := c.Item, attempt(nil)
		item.Notes = slices.Clone(c.Notes)
		if c.mayNeedExits() {
			again = c.protectAgain
		}
		r.finish(ctx, &item, &c.exits, again)
		if item.Outcome != Closed || !item.Qty.IsZero() || item.Orders > 0 {
			result.Items = append(result.Items, item)
		}
	}
	return result
}

// uncountedCoins says where the selected bots may have coins that the book lacks. A dedicated account's balances show those on credit.
func (r *run) uncountedCoins() []string {
	known := r.cfg.Controls.Accounts.Ledger().Book(r.Credential)
	problems := slicesx.Map(known.UnknownPurchases(r.Scope.HasSymbol), error.Error)
	if r.limits.areDedicated() {
		return problems
	}
	for _, at := range known.CreditHolders() {
		if r.Scope.HasSymbol(at.Symbol) && cmp.Or(r.Scope.Identity, at.Owner) == at.Owner {
			problems = append(problems, fmt.Sprintf(`%s has ordered %s while Warder saw no fills; run "%s" with the coins that it holds, `+
				"and repeat the command",
				at.Owner, at.Symbol, remedy.Assign(r.Credential.String(), at.Owner.String(), at.Symbol, remedy.Quantity)))
		}
	}
	return problems
}

// findCoins returns the holdings of the selected bots. In a dedicated account, it adds the other symbols of the limits.
func (r *run) findCoins(ctx context.Context) (all []*coins, err error) {
	holdings, err := r.cfg.Controls.Accounts.Ledger().Holdings(ctx, r.Credential, func(owner identity.Principal, name string) bool {
		return r.Scope.HasSymbol(name) && cmp.Or(r.Scope.Identity, owner) == owner
	})
	add := func(h book.Holding) {
		if market := r.account.Market(h.Market); market != nil {
			all = append(all, &coins{
				run: r, Symbol: h.Symbol, Kind: trade.Spot, Side: "buy", Owner: h.Owner, held: r.account.Coins(ctx, market, h.Symbol), holding: h,
			})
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
				add(book.Holding{Owner: r.Scope.Identity, Symbol: name, Market: market})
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
	isOtherBots := r.cfg.Controls.Accounts.Ledger().Book(r.Credential).IsBotsOrder(&o.ListedOrder)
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

// ask reads the market's rules and its price. The price also tells in which direction the triggers of the listed orders wait.
func (c *coins) ask(ctx context.Context) {
	var pricing sync.WaitGroup
	var conditions account.Conditions
	pricing.Go(func() { c.readPrice(ctx, c.held, &conditions) })
	lot, err := c.account.Lot(ctx, c.held)
	pricing.Wait()
	conditions.Lot, c.noRules = lot, err
	c.market, c.firstPrice, c.askedAt = conditions, conditions.Last, time.Now()
}

func (c *coins) cancelPurchases(ctx context.Context) {
	purchases := filter(c.orders, func(o account.Open) bool { return o.Side == "buy" })
	left, err := c.account.Cancel(ctx, purchases)
	if err != nil {
		c.failf("%v", err)
	}
	c.orders, c.Orders = filter(c.orders, func(o account.Open) bool { return o.Side != "buy" }), len(purchases)-len(left)
}

// refresh brings the holding up to date. It waits a little for the broker to confirm that orders have ended.
func (c *coins) refresh(ctx context.Context, attempts int) {
	for attempt := range attempts {
		if attempt > 0 && !pause(ctx, attempt) {
			return
		}
		holdings, err := c.cfg.Controls.Accounts.Ledger().Holdings(ctx, c.Credential, func(owner identity.Principal, name string) bool {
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

// amount returns how many coins are the bot's, and sets available. The balance bounds them, and in a dedicated account it adds those that no bot is
// known to have.
func (c *coins) amount(ctx context.Context) (qty money.Amount) {
	asset := c.assetOf(c.Symbol)
	balance, available, err := c.account.Balance(ctx, asset)
	balance, own := positive(balance), positive(c.holding.Qty.Sub(c.withheld))
	defer func() {
		c.available = positive(available)
		if err != nil {
			c.available = qty.Sub(c.stuck)
		}
	}()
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
	for _, other := range c.cfg.Controls.Accounts.Ledger().CoinsOf(c.Credential) {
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
		return positive(amount.Sub(c.holding.InOpenSales))
	}
	return positive(money.Min(amount, c.holding.Qty.Sub(c.withheld).Sub(c.holding.InOpenSales)))
}

// isCovered reports whether the broker itself keeps a sale from taking anything but the bots' coins.
func (c *coins) isCovered() bool { return c.takesRest && c.account.Profile.SpotNeedsCoins }

func (c *coins) isDust(qty money.Amount) bool { return c.market.IsDust(qty, c.market.Last) }

// mayHaveMore reports whether the bot may have coins beyond those that amount has counted.
func (c *coins) mayHaveMore() bool {
	hasOrdered := c.holding.HasPurchases() || !c.holding.Unconfirmed.IsZero() || c.hasCredit()
	return hasOrdered || c.lacksBalance || !c.isDust(c.withheld)
}

// hasCredit reports whether the bot has ordered coins while Warder saw no fills, and only an operator can say what it holds.
func (c *coins) hasCredit() bool {
	known := c.cfg.Controls.Accounts.Ledger().Book(c.Credential)
	return !c.limits.areDedicated() && known.HasCredit(book.Slot{Owner: c.Owner, Symbol: c.Symbol})
}

// inExits returns how many coins the open sales are for. The two orders of a pair are for the same coins.
func (c *coins) inExits(ctx context.Context) (sum money.Amount) {
	followsStop := func(o account.Open) bool {
		return !o.MayBeStop() && slices.ContainsFunc(filter(c.orders, account.Open.MayBeStop), func(stop account.Open) bool {
			_, isPair := c.account.PairReplacement(ctx, stop, o, o.Qty)
			return isPair
		})
	}
	for _, o := range filter(c.orders, func(o account.Open) bool { return o.Side != "buy" && !followsStop(o) }) {
		rest := o.Qty.Sub(o.Filled)
		if rest.IsZero() { // its size is unknown
			rest = c.Qty
		}
		sum = sum.Add(rest)
	}
	return sum
}

// close sells the coins. All that can fail beforehand comes before the cancellation of the exits. unread is why the orders are not all known.
func (c *coins) close(ctx context.Context, unread error) {
	if c.Orders > 0 {
		c.refresh(ctx, 1)
	}
	c.Qty = c.amount(ctx)
	c.withholdUnshown()
	c.Left, c.stuck = c.Qty, positive(c.Qty.Sub(c.available).Sub(c.inExits(ctx)))
	if unread != nil {
		c.stuck = money.Amount{}
	}
	if err := c.prepare(ctx); err != nil {
		c.failf("nothing was sold, and the stops stay open: %v", err)
		return
	}
	if c.DryRun {
		c.plan(ctx)
		return
	}
	defer c.judge()
	if why := c.whyExitsStay(); why != "" {
		c.notef("the stops stay open, because %s", why)
		return
	}
	ctx, cancel := detach(ctx)
	defer cancel()
	c.known = slices.Concat(c.orders, c.strangers)
	if err := c.makeWay(ctx, &c.Item, &c.exits, c.orders, c.firstPrice); err != nil {
		c.failf("%v", err)
	}
	if c.holding.HasOrders() || len(c.all) > 0 { // they may have been filled meanwhile
		c.recount(ctx)
	}
	if c.isDust(c.free(c.Left)) && !c.isDust(c.Left) && c.holding.InDoubt.IsZero() {
		c.failure = errors.New("open orders of the bot sell these coins")
	}
	if c.mayHaveMore() && c.has(func(x *exit) bool { return x.isStop }) {
		c.mayLackStop = true
		c.notef("COINS THAT WARDER CANNOT CONFIRM MAY HAVE NO STOP")
	}
	c.sell(ctx, c.Left)
	if c.isCovered() && !c.InDoubt.IsZero() && c.resting.IsZero() { // the balance shows whether there are coins to protect
		c.Left = c.amount(ctx)
	}
	c.protect(ctx, false)
}

// whyExitsStay returns why a cancellation of the exits would take protection away for nothing, or "".
func (c *coins) whyExitsStay() string {
	isForCoins := func(o account.Open) bool { return !c.Qty.Less(o.Qty.Sub(o.Filled)) }
	switch {
	case len(c.orders) == 0 || !c.isDust(c.Qty.Sub(c.stuck)):
		return ""
	case c.mayHaveMore():
		return "they may protect coins that Warder cannot confirm"
	case !c.Qty.IsZero() && len(filter(c.orders, isForCoins)) == len(c.orders):
		return "the coins are too few for a sale at the present price"
	}
	return ""
}

// recount counts the coins after the cancellation of their exits. An exchange can need a moment to release them.
func (c *coins) recount(ctx context.Context) {
	c.refresh(ctx, maxLookups)
	for attempt := range 3 {
		c.Qty = c.amount(ctx)
		c.Left = c.Qty
		if c.isDust(c.free(c.Left).Sub(c.stuck).Sub(c.available)) || !pause(ctx, attempt+1) {
			return
		}
	}
}

// freshRules is how long closing relies on a market's status.
const freshRules = 3 * time.Second

// prepare returns an error if there can be no sale.
func (c *coins) prepare(ctx context.Context) error {
	if ctx.Err() != nil {
		return errors.New("the time has run out")
	} else if c.isResumed() {
		return errResumed
	}
	if c.Qty.IsZero() && c.withheld.IsZero() && !c.holding.HasOrders() {
		return nil
	}
	if c.noRules != nil || time.Since(c.askedAt) > freshRules {
		if err := c.readConditions(ctx, c.held, &c.market); err != nil && c.noRules != nil {
			return err
		}
		c.askedAt = time.Now()
	}
	if c.isDust(c.Qty.Sub(c.stuck)) {
		return nil
	}
	_, _, err := c.account.ClosingOrder(ctx, c.held, c.Qty.Sub(c.stuck), c.market)
	return err
}

func (c *coins) plan(ctx context.Context) {
	c.Orders, c.InDoubt = len(c.orders), c.holding.InDoubt
	for _, o := range filter(c.orders, func(o account.Open) bool { return o.Side != "buy" }) {
		if c.classify(ctx, o, c.firstPrice).isFinal {
			c.notef("if the sale fails, Warder cannot put the order %s back", o.ID)
		}
	}
	if !c.isDust(c.stuck) {
		c.failf("%v", stuckError(c.stuck))
	}
	c.noteDoubt()
	switch {
	case c.Outcome != 0:
	case !c.isDust(c.withheld):
		c.Outcome = Unknown
	case c.Orders > 0 || c.holding.HasOrders() || !c.holding.Unconfirmed.IsZero() || !c.isDust(c.Qty):
		c.Outcome = Planned
	case c.Qty.IsZero():
		c.Outcome = Closed
	default:
		c.Outcome = Dust
	}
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
	if !c.holding.UnconfirmedQty.IsZero() {
		c.notef("these orders are for about %s", c.holding.UnconfirmedQty)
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
	if c.failure != nil && !c.isDust(c.Left) {
		c.failf("%v", c.failure)
	}
	hasDoubt := c.noteDoubt() || !c.InDoubt.IsZero()
	switch {
	case c.Outcome != 0:
	case hasDoubt:
		c.Outcome = Unknown
	case c.holding.HasOrders() && (!c.isDust(c.Left.Sub(c.stuck)) || c.holding.HasPurchases()):
		c.Outcome = Unknown
		cause := c.holding.Unread
		if cause == nil {
			cause = errors.New("the exchange has not confirmed its end")
		}
		c.notef("an order of the bot may still be filled: %v", cause)
	case c.Left.IsZero():
		c.Outcome = Closed
	case c.isDust(c.Left):
		c.Outcome = Dust
	default:
		c.failf("%v", stuckError(c.Left))
	}
}

func stuckError(qty money.Amount) error {
	return fmt.Errorf("%s cannot be sold, because they are in savings or other orders lock them; release them at the exchange, and repeat the command", qty)
}
