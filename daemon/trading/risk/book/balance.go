package book

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// Balances are the last known balances of the limits' spot symbols, and of the bots' coins.
type Balances struct {
	At     time.Time           `json:"at"`
	Assets map[string]*balance `json:"assets,omitempty"`
	Splits []string            `json:"splits,omitempty"` // the IDs of the recent splits that the bots' coins include
	// ShowSales means that the account is dedicated, and that the exchange sells no missing coins.
	ShowSales bool `json:"show_sales,omitempty"`
	Cash      Cash `json:"cash,omitzero"`
}

// Add notes that a symbol trades an asset.
func (b *Balances) Add(asset, name string) {
	if b.Assets == nil {
		b.Assets = map[string]*balance{}
	}
	b.Assets[asset] = cmp.Or(b.Assets[asset], &balance{})
	if each := b.Assets[asset]; !each.isOf(name) {
		each.Symbols = append(each.Symbols, symbol.Key(name))
	}
}

// AssetOf returns the asset that a symbol trades, or "".
func (b *Balances) AssetOf(name string) string {
	key, found := symbol.Key(name), ""
	for asset, each := range b.Assets {
		if slices.Contains(each.Symbols, key) && (found == "" || asset < found) {
			found = asset
		}
	}
	return found
}

// balance is what the account has of one coin or share.
type balance struct {
	Symbols []string     `json:"symbols"`      // the keys of the symbols that trade it
	Qty     money.Amount `json:"qty,omitzero"` // with the coins that open orders lock; 0 for a short position
	// Others is the most of Qty that can belong to no bot.
	Others money.Amount `json:"others,omitzero"`
	// Difference is by how much Qty has exceeded the bots' coins since the time Since, although no order explains that. It is negative if
	// coins are missing. In a shared account, it is never positive.
	Difference money.Amount `json:"difference,omitzero"`
	Since      time.Time    `json:"since,omitzero"`
	// OthersBefore is Others before the Difference.
	OthersBefore money.Amount `json:"others_before,omitzero"`
	othersPeak
}

// othersPeak remembers the owner's coins while a node may have sales that the book lacks. In the balance, such a sale looks like the owner's.
type othersPeak struct {
	// Peak is the most that has certainly belonged to no bot. It falls only when no node can explain that, or the bots have no coins.
	Peak money.Amount `json:"peak,omitzero"`
	// Unmerged are the nodes that can explain why Others is less than Peak.
	Unmerged []string `json:"unmerged,omitempty"`
}

func (b *balance) isOf(name string) bool { return slices.Contains(b.Symbols, symbol.Key(name)) }

// lastBalance returns the last balance of a spot symbol's coin, or nil if Warder has not read it.
func (b *Book) lastBalance(name string) *balance { return b.Balances.Assets[b.Balances.AssetOf(name)] }

func (b *Book) coinsIn(asset *balance) []*coins {
	return where(b.Coins, func(c *coins) bool { return asset.isOf(c.Symbol) })
}

// comparison is the part of a bot's coins that the comparison with the balance needs.
type comparison struct {
	// Bought and Sold are the fills, up to the time Traded, that the balance may not show yet.
	Bought money.Amount `json:"bought,omitzero"`
	Sold   money.Amount `json:"sold,omitzero"`
	Traded time.Time    `json:"traded,omitzero"`
	// Older is the part of them that the book had at an earlier time. It expires by itself, also while the bot keeps trading.
	Older olderFills `json:"older,omitzero"`
	// Stopped says why entries in the symbol are refused until an operator assigns coins.
	Stopped string `json:"stopped,omitempty"`
	// OldPrice is the price of the last trade before a split, until there is a later trade.
	OldPrice money.Amount `json:"old_price,omitzero"`
	Missing  missing      `json:"missing,omitzero"`
	// Unfollowed is the time of the first sale that only the balance will show.
	Unfollowed time.Time `json:"unfollowed,omitzero"`
	// MayFillUntil is the last time at which an unconfirmed purchase can have been open.
	MayFillUntil time.Time `json:"may_fill_until,omitzero"`
}

type olderFills struct {
	At     time.Time    `json:"at"`
	Bought money.Amount `json:"bought,omitzero"`
	Sold   money.Amount `json:"sold,omitzero"`
}

// expire forgets the fills that a balance must show, because the exchange's lag has passed.
func (c *comparison) expire(now time.Time, lag time.Duration) {
	switch {
	case now.Sub(c.Traded) > lag:
		c.Bought, c.Sold, c.Older = zero, zero, olderFills{}
	case now.Sub(c.Older.At) > lag:
		c.Bought, c.Sold = rest(c.Bought, c.Older.Bought), rest(c.Sold, c.Older.Sold)
		c.Older = olderFills{later(now, c.Traded), c.Bought, c.Sold}
	}
}

// keepUnshown forgets the fills beyond a balance's difference. The balance shows the oldest ones first, and can lack both a purchase and a sale.
func (c *comparison) keepUnshown(missing, surplus money.Amount) {
	missing, surplus = missing.Add(c.Sold), surplus.Add(c.Bought)
	c.Older.Bought, c.Older.Sold = rest(c.Older.Bought, rest(c.Bought, missing)), rest(c.Older.Sold, rest(c.Sold, surplus))
	c.Bought, c.Sold = money.Min(c.Bought, missing), money.Min(c.Sold, surplus)
}

func boughtOf(c *coins) money.Amount { return c.Bought }
func soldOf(c *coins) money.Amount   { return c.Sold }

// BalanceReading is the part of a snapshot with the balances.
type BalanceReading struct {
	Balances
	ListedSplits []trade.Split
	Ended        []trade.ListedOrder // since the first of [Book.UnfollowedSales]
	// Places has a market and a spelling for each asset of a dedicated account that has a price.
	Places map[string]Place
	Nodes  *NodeReport // is set if [Book.HasFallen]
}

// NodeReport says which members may have sales that the book lacks.
type NodeReport struct {
	Members, Unmerged []string
}

// AreBalancesDue reports whether a reading must include the balances. It has the prices already. A balance that has shown a purchase
// proves it at once if the coins leave, so the balances follow each order closely.
func (b *Book) AreBalancesDue(s *Snapshot) bool {
	age, fall := s.Began.Sub(b.Balances.At).Abs(), zero
	isWaiting := b.HasDifference()
	hasTraded := slices.ContainsFunc(b.Orders, func(o *Order) bool { return o.Kind == trade.Spot && o.Sent.After(b.Balances.At) })
	for _, c := range b.Coins {
		price, isKnown := s.Prices[c.Symbol]
		if c.OldPrice.IsZero() && c.hasJumped(price) {
			return true
		}
		if isKnown {
			fall = fall.Add(c.Value.Sub(ValueAt(price, c.Qty)))
		}
		isWaiting, hasTraded = isWaiting || c.Bought.Sign() > 0, hasTraded || c.Bought.Sign() > 0 && c.Traded.After(b.Balances.At)
	}
	wouldHalt := !b.Day.IsHalted && !s.Rules.ObservesLoss && b.BreachAfter(&s.Rules.Limits, fall) != nil // only for coins that are there
	return b.Reading.Scope != s.Scope || wouldHalt || age >= timing.Balances || age >= timing.Balances/2 && isWaiting || age >= timing.Cheap && hasTraded
}

// HasDifference reports whether a balance differs from the book, and a later one must confirm that.
func (b *Book) HasDifference() bool {
	differs := func(asset string) bool { return !b.Balances.Assets[asset].Difference.IsZero() }
	return b.Balances.Cash.IsLow || slices.ContainsFunc(sortedKeys(b.Balances.Assets), differs)
}

// HasCoins reports whether a bot has coins, or missing ones that can come back.
func (b *Book) HasCoins() bool { return slices.ContainsFunc(b.Coins, (*coins).mayHaveCoins) }

// SymbolsWithCoins returns the symbols of these coins.
func (b *Book) SymbolsWithCoins() []string {
	return slicesx.Map(where(b.Coins, (*coins).mayHaveCoins), func(c *coins) string { return c.Symbol })
}

// leastBalance returns what a balance is at least, unless coins have left without an order in the book.
func (b *Book) leastBalance(of *balance) money.Amount { return of.Peak.Add(sum(b.coinsIn(of), qtyOf)) }

// HasFallen reports whether a new balance is lower than the book explains.
func (b *Book) HasFallen(read *Balances) bool {
	for asset, now := range read.Assets {
		if last := b.Balances.Assets[asset]; last != nil && now.Qty.Less(b.leastBalance(last)) {
			return true
		}
	}
	return false
}

// mayBeGone reports whether the balance lacks a bot's coins, and a later one will say why. Until then, their price is no known loss.
func (b *Book) mayBeGone(c *coins, s *Snapshot) bool {
	last := b.lastBalance(c.Symbol)
	if last == nil {
		return false
	}
	unshown := money.Min(c.Bought, rest(sum(b.coinsIn(last), qtyOf), last.Qty))
	lacksPurchase := c.Traded.Before(b.Balances.At) && c.Qty.Less(unshown.Add(unshown)) && s.Began.Sub(c.Traded) < s.Lag+timing.Idle
	return lacksPurchase || !isWithinHundredth(last.Difference.Neg(), last.Qty) && s.Began.Sub(last.Since) < s.Lag+timing.Idle
}

// compareBalances brings the bots' coins in line with the balances of a snapshot. No such change is a gain or a loss.
func (b *Book) compareBalances(s *Snapshot) {
	if !s.Rules.IsDedicated {
		b.dropCommonCoins()
	}
	read, last := s.Balances, b.Balances
	if read == nil || read.At.Before(last.At) && last.At.Sub(read.At) < timing.Balances {
		return
	}
	b.Balances = Balances{At: read.At, Assets: cloneValues(read.Assets), Splits: slices.Clone(read.Splits), ShowSales: read.ShowSales}
	b.Balances.Cash = b.compareCash(last.Cash, read.Cash, s)
	for _, asset := range sortedKeys(read.Assets) {
		c := b.newComparing(asset, last.Assets[asset], s)
		c.applySplits(last.Splits)
		c.bookUnfollowedSales()
		c.giveBack()
		c.compare()
		c.notePeak()
	}
}

// holding is what the book says about one asset.
type holding struct {
	coins  []*coins // those of no bot come first
	orders []*Order
	// maySell and mayBuy are how many coins these orders can have taken and added.
	maySell, mayBuy money.Amount
}

func (b *Book) holdingOf(asset *balance) holding {
	h := holding{coins: withFirst(b.coinsIn(asset), (*coins).isCommon)}
	h.orders = where(b.PossibleOrders(), func(o *Order) bool { return o.Kind == trade.Spot && asset.isOf(o.Symbol) })
	for _, o := range h.orders {
		switch {
		case o.isSale() && o.Qty.IsZero():
			h.maySell = h.maySell.Add(sum(h.coins, qtyOf))
		case o.isSale():
			h.maySell = h.maySell.Add(o.unfilled())
		default:
			h.mayBuy = h.mayBuy.Add(o.unfilled())
		}
	}
	return h
}

// comparing is the comparison of one asset with its new balance.
type comparing struct {
	*Book
	holding
	s         *Snapshot
	asset     string
	now, last *balance // last is nil at the first comparison
	// hasOrders includes those that a node may not have published. hasUnconfirmed means that the snapshot lacks the state of an order.
	hasOrders, hasUnconfirmed bool
}

func (b *Book) newComparing(asset string, last *balance, s *Snapshot) *comparing {
	now := b.Balances.Assets[asset]
	h := &comparing{Book: b, holding: b.holdingOf(now), s: s, asset: asset, now: now, last: last}
	for _, c := range h.coins {
		c.expire(s.Began, s.Lag)
		h.mayBuy = h.mayBuy.Add(Scale(c.Unconfirmed, priceDrift, s.Prices[c.Symbol]))
	}
	for _, o := range h.orders {
		isUnread := o.Sent.Before(b.Balances.At) && !s.Orders.Describes(o) // such as the order that a stop has just placed
		h.hasOrders, h.hasUnconfirmed = true, h.hasUnconfirmed || o.ID == "" || o.Seen.Before(s.Began) || isUnread
		if o.Qty.IsZero() {
			h.mayBuy = h.mayBuy.Add(Scale(o.exposure(), priceDrift, s.Prices[o.Symbol]))
		}
	}
	if !h.hasUnconfirmed { // the balances were read before the orders, so they show no later fill unless the lists lag
		h.maySell = zero
	}
	h.maySell = h.maySell.Add(sum(h.orders, func(o *Order) money.Amount { return o.withheldForFees(Leeway{}) })) // the balance lacks these too
	for _, a := range where(b.allowances(), func(a Allowance) bool { return now.isOf(a.Symbol) }) {
		h.hasOrders, h.mayBuy = true, h.mayBuy.Add(Scale(a.Value, money.Int(1), s.Prices[a.Symbol]))
	}
	return h
}

// report tells the owner of a difference that no order explains, and stops entries.
func (h *comparing) report(format string, args ...any) {
	h.notify(h.s.Began, format, args...)
	h.stopEntries(fmt.Sprintf(format, args...))
}

// stopEntries stops the entries in the asset's symbols, in a shared account.
func (h *comparing) stopEntries(reason string) {
	for _, c := range where(h.coins, func(c *coins) bool { return !h.s.Rules.IsDedicated && c.Qty.Sign() > 0 }) {
		c.Stopped = reason
	}
}

// compare takes missing coins from the bots, and gives them the surplus of a dedicated account.
func (h *comparing) compare() {
	held, bought, sold := sum(h.coins, qtyOf), sum(h.coins, boughtOf), sum(h.coins, soldOf)
	missing, surplus := rest(held, h.now.Qty), rest(h.now.Qty, held)
	h.now.Others = money.Min(h.now.Qty, rest(h.now.Qty.Add(bought).Add(h.maySell), held))
	if h.last != nil {
		h.now.Others = money.Min(h.now.Others, money.Max(h.last.Others, surplus))
	}
	isBuying := slices.ContainsFunc(h.s.Entries, func(e ListedEntry) bool { return e.Kind == trade.Spot && h.now.isOf(e.Symbol) })
	unshown := missing
	if h.last != nil && h.last.Qty == h.now.Qty { // the owner's coins in a balance that stands still show no purchase
		unshown = unshown.Add(h.last.Others)
	}
	for _, c := range h.coins {
		c.keepUnshown(unshown, surplus)
		if isBuying && !c.Unconfirmed.IsZero() {
			c.MayFillUntil = h.s.Began
		}
		showsAll := !isBuying && !h.s.IsPartial && !h.hasOrders && h.Balances.At.Sub(c.MayFillUntil) > h.s.Lag
		if h.s.Rules.IsDedicated && showsAll && held == h.now.Qty {
			c.Unconfirmed, c.Doubted, c.MayFillUntil = zero, zero, time.Time{}
		}
		if h.now.Qty.IsZero() && held.IsZero() { // no coins are left for such sales
			c.Unfollowed = time.Time{}
		}
	}
	difference, explainedBy := rest(missing, bought.Add(h.maySell)).Neg(), (*Order).isSale
	if surplus.Sign() > 0 && h.s.Rules.IsDedicated {
		difference, explainedBy = rest(surplus, sold), (*Order).isPurchase
		if h.hasUnconfirmed {
			difference = rest(difference, h.mayBuy)
		}
	}
	_, hasPrice := h.s.Balances.Places[h.asset]
	if difference.IsZero() || difference.Sign() > 0 && !hasPrice && !h.hasOrders {
		return
	}
	h.noteDifference(difference)
	age := h.Balances.At.Sub(h.now.Since)
	isConfirmed := age >= timing.Balances/2
	isCertain := isConfirmed && (age >= h.s.Lag || !slices.ContainsFunc(h.orders, explainedBy)) // the lists may lack a fill that the balance shows
	mayBeMerged := h.awaitsNodes() && age < timing.Memory
	switch {
	case difference.Sign() > 0 && !hasPrice: // it stays noted, so that the next price need not wait for the lag
		return
	case difference.Sign() > 0 && (isCertain || !h.hasOrders):
		h.adopt(h.now.Difference)
		if newer := difference.Sub(h.now.Difference); newer.Sign() > 0 { // its time begins with this balance
			h.now.Difference, h.now.Since = newer, h.Balances.At
			return
		}
	case isCertain && !mayBeMerged:
		h.takeAway(h.now.Difference.Neg())
	default:
		if text := h.describeMissing(rest(zero, h.now.Difference)); isConfirmed && text != "" { // the owner should not wait for the lag
			h.addNotice(notice{At: h.s.Began, Text: text, Missing: h.asset})
		}
		return
	}
	h.now.Difference, h.now.Since, h.now.OthersBefore = zero, time.Time{}, zero
}

// awaitsNodes reports whether a node may have a sale that the book lacks. A node does not announce its sales in a dedicated account, so
// it has until the next balance to publish them.
func (h *comparing) awaitsNodes() bool {
	asked := h.s.Balances.Nodes
	return asked != nil && len(asked.Unmerged) > 0 || h.s.Rules.IsDedicated && h.last != nil && len(h.last.Unmerged) > 0
}

// noteDifference notes the part of a difference that has lasted since it began.
func (h *comparing) noteDifference(difference money.Amount) {
	h.now.Difference, h.now.Since = difference, h.Balances.At
	if h.last == nil {
		return
	}
	h.now.OthersBefore = h.last.Others
	if h.last.Difference.Sign() == difference.Sign() {
		h.now.Since, h.now.OthersBefore = h.last.Since, h.last.OthersBefore
		if h.last.Difference.Abs().Less(difference.Abs()) {
			h.now.Difference = h.last.Difference
		}
	}
}

// notePeak follows compare. A node that has left the cluster never merges its sales, so it stays until an operator assigns coins.
func (h *comparing) notePeak() {
	now, held, asked := &h.now.othersPeak, sum(h.coins, qtyOf), h.s.Balances.Nodes
	if h.s.Rules.IsDedicated {
		if asked != nil {
			now.Unmerged = asked.Unmerged
		}
		return
	}
	if h.last != nil {
		*now = h.last.othersPeak
	}
	if asked != nil {
		removed := where(now.Unmerged, func(id string) bool { return !slices.Contains(asked.Members, id) })
		now.Unmerged = slices.Concat(removed, asked.Unmerged)
	}
	if held.IsZero() || asked != nil && len(now.Unmerged) == 0 || !h.now.Others.Less(now.Peak) {
		*now = othersPeak{Peak: money.Min(now.Peak, h.now.Others)}
	}
	mayBeBots := held.Add(sum(h.coins, soldOf))
	if h.hasUnconfirmed {
		mayBeBots = mayBeBots.Add(h.mayBuy)
	}
	now.Peak = money.Max(now.Peak, rest(h.now.Qty, mayBeBots))
}
