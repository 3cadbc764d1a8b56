package ledger

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

const (
	// balancesLife is how old the balances may be before a reading includes them again. After a trade, or while they differ from the
	// bots' coins, it is half as long. A difference counts only after it has lasted for that half.
	balancesLife = 30 * time.Second
	// longestBalanceLag is how long a balance can lack a fill.
	longestBalanceLag = 2 * time.Minute
	// splitDelay is how much earlier than its shares a broker can list a split.
	splitDelay = 24 * time.Hour
)

// balances are the last known balances of the limits' spot symbols, and of the bots' coins.
type balances struct {
	At     time.Time           `json:"at"`
	Assets map[string]*balance `json:"assets,omitempty"`
	Splits []string            `json:"splits,omitempty"` // the IDs of the recent splits that the bots' coins include
	// ShowSales means that the account is dedicated, and that the broker sells no missing coins.
	ShowSales bool `json:"show_sales,omitempty"`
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

func (b *balance) isOf(name string) bool { return slices.Contains(b.Symbols, symbol.Key(name)) }

// lastBalance returns the balance of a spot symbol's coin at the time r.Balances.At, or nil if Warder has not read it.
func (r *record) lastBalance(name string) *balance {
	key := symbol.Key(name)
	for _, b := range r.Balances.Assets {
		if slices.Contains(b.Symbols, key) {
			return b
		}
	}
	return nil
}

// comparison is the part of a bot's coins that the comparison with the balance needs.
type comparison struct {
	// Bought and Sold are the fills, up to the time Traded, that the balance may not show yet.
	Bought money.Amount `json:"bought,omitzero"`
	Sold   money.Amount `json:"sold,omitzero"`
	Traded time.Time    `json:"traded,omitzero"`
	// Stopped says why entries in the symbol are refused until an operator assigns coins.
	Stopped string `json:"stopped,omitempty"`
	// OldPrice is the price of the last trade before a split, until there is a later trade.
	OldPrice money.Amount `json:"old_price,omitzero"`
	Missing  missing      `json:"missing,omitzero"`
	// Unfollowed is the time of the first sale that only the balance will show.
	Unfollowed time.Time `json:"unfollowed,omitzero"`
}

// balanceReading is the part of a snapshot with the balances.
type balanceReading struct {
	balances
	splits []trade.Split
	ended  []trade.ListedOrder // see readUnfollowedSales
	// places has a market and a spelling for each asset of a dedicated account that has a price.
	places map[string]place
	nodes  *nodeReport // see askNodes
}

// areBalancesDue reports whether a reading must include the balances.
func (r *record) areBalancesDue(s *snapshot) bool {
	age := s.Began.Sub(r.Balances.At).Abs()
	hasJumped := func(c *coins) bool { return c.OldPrice.IsZero() && c.hasJumped(s.coinPrice[c.Symbol]) }
	if age >= balancesLife || r.Reading.Scope != s.Scope || slices.ContainsFunc(r.Coins, hasJumped) {
		return true
	}
	return age >= balancesLife/2 && (r.hasDifference() || slices.ContainsFunc(r.Coins, func(c *coins) bool { return c.Bought.Sign() > 0 }) ||
		slices.ContainsFunc(r.Orders, func(o *order) bool { return o.Kind == trade.Spot && o.Sent.After(r.Balances.At) }))
}

func (r *record) hasDifference() bool {
	for _, b := range r.Balances.Assets {
		if !b.Difference.IsZero() {
			return true
		}
	}
	return false
}

// hasJumped reports whether a price differs from that of the coins' value as it does after a split, or in a crash.
func (c *coins) hasJumped(price money.Amount) bool {
	value := valueAt(price, c.Qty)
	return value.Sign() > 0 && c.Value.Sign() > 0 && money.Min(value, c.Value).Mul(money.Int(6)).Less(money.Max(value, c.Value).Mul(money.Int(5)))
}

// readBalances adds the balances to a snapshot, if they are due. Only the entries of a dedicated account depend on them.
func (b *book) readBalances(ctx context.Context, reader Account, profile *broker.Profile, r *record, s *snapshot) error {
	b.mu.Lock()
	isWanted := b.wantsBalances
	b.wantsBalances = false
	b.mu.Unlock()
	if !r.hasBalancesFeature || !isWanted && !r.areBalancesDue(s) {
		return nil
	}
	read := &balanceReading{balances: balances{At: b.cfg.Clock(), Assets: map[string]*balance{}}, places: map[string]place{}}
	var ofLimits []string
	for _, name := range s.needs.Filter.Symbols {
		if !symbol.Parse(name).IsContract && !symbol.IsPattern(name) && selects(account.Filter{Symbols: []string{name}, Kinds: s.needs.Filter.Kinds}, name, trade.Spot) {
			ofLimits = append(ofLimits, name)
			read.add(profile.AssetIn(name, s.needs.Filter.Symbols), name)
		}
	}
	hasShares := slices.ContainsFunc(ofLimits, profile.IsShare) // a split of the owner's shares must not pass for new after a bot's purchase
	for _, c := range r.Coins {
		if c.mayHaveCoins() {
			hasShares = hasShares || profile.IsShare(c.Symbol)
			read.add(r.assetOf(profile, c.Symbol, s.needs.Filter.Symbols), c.Symbol)
		}
	}
	if len(read.Assets) == 0 || len(s.needs.Filter.Symbols) == 0 {
		return nil
	}
	amounts, err := reader.Balances(ctx, slices.Collect(maps.Keys(read.Assets)))
	if err == nil && hasShares {
		read.splits, err = reader.Splits(ctx, slices.MaxFunc([]time.Time{r.Balances.At, read.At.Add(-90 * splitDelay)}, time.Time.Compare).Add(-splitDelay))
	} else {
		read.Splits = r.Balances.Splits
	}
	if errors.Is(err, account.ErrUnsupported) {
		return nil
	} else if err != nil && s.needs.IsDedicated {
		return fmt.Errorf("balances: %w", err)
	} else if err != nil {
		s.unreadBalances = err
		return nil //nolint:nilerr // a shared account's reading goes on without balances
	}
	for asset, each := range read.Assets {
		each.Qty = money.Max(zero, amounts[asset])
	}
	s.balances = read
	if s.needs.IsDedicated {
		b.findPlaces(ctx, profile, ofLimits, s)
		read.ShowSales = profile.SpotNeedsCoins
		return r.readUnfollowedSales(ctx, reader, profile, read)
	}
	read.nodes = b.askNodes(ctx, r, read)
	return nil
}

// assetOf returns the coin or share of a bot's symbol. Only the limits say where the coins of some names meet, so the last balances
// remember that for a symbol that has left them.
func (r *record) assetOf(profile *broker.Profile, name string, ofLimits []string) string {
	if !profile.IsShare(name) && symbol.AsWritten(name, ofLimits) == name {
		for _, asset := range slices.Sorted(maps.Keys(r.Balances.Assets)) {
			if r.Balances.Assets[asset].isOf(name) {
				return asset
			}
		}
	}
	return profile.AssetIn(name, ofLimits)
}

func (b *balanceReading) add(asset, name string) {
	if b.Assets[asset] == nil {
		b.Assets[asset] = &balance{}
	}
	b.Assets[asset].Symbols = appendNew(b.Assets[asset].Symbols, symbol.Key(name))
}

// compareBalances brings the bots' coins in line with the balances of a snapshot. No such change is a gain or a loss.
func (r *record) compareBalances(s *snapshot) {
	if !s.needs.IsDedicated {
		r.dropCommonCoins()
	}
	read := s.balances
	if read == nil || read.At.Before(r.Balances.At) && r.Balances.At.Sub(read.At) < balancesLife {
		return
	}
	last := r.Balances
	r.Balances = balances{At: read.At, Assets: map[string]*balance{}, Splits: slices.Clone(read.Splits), ShowSales: read.ShowSales}
	for _, asset := range slices.Sorted(maps.Keys(read.Assets)) {
		now := new(*read.Assets[asset])
		h := r.holdingOf(asset, now, last.Assets[asset], s)
		h.applySplits(last)
		h.bookUnfollowedSales()
		h.giveBack()
		h.compare()
		h.notePeak()
		h.forgetUnfollowedSales()
		r.Balances.Assets[asset] = now
	}
}

// holding is what the record says about one asset, beside its new balance.
type holding struct {
	*record
	s     *snapshot
	asset string
	now   *balance
	last  *balance // nil at the first comparison
	coins []*coins // those of no bot come first
	// maySell is how many coins may have left through orders whose state this reading has not confirmed. mayBuy is how many the open
	// and the unconfirmed purchases can have added.
	maySell, mayBuy           money.Amount
	hasOrders, hasUnconfirmed bool
}

func (r *record) holdingOf(asset string, now, last *balance, s *snapshot) *holding {
	h := &holding{record: r, s: s, asset: asset, now: now, last: last}
	for _, c := range r.Coins {
		if !now.isOf(c.Symbol) {
			continue
		}
		if s.Began.Sub(c.Traded) > longestBalanceLag {
			c.Bought, c.Sold, c.Traded = zero, zero, time.Time{}
		}
		h.mayBuy = h.mayBuy.Add(scale(c.Unconfirmed, priceDrift, s.coinPrice[c.Symbol]))
		if h.coins = append(h.coins, c); c.isCommon() {
			h.coins[0], h.coins[len(h.coins)-1] = c, h.coins[0]
		}
	}
	for _, o := range r.Orders {
		if o.Kind != trade.Spot || !now.isOf(o.Symbol) {
			continue
		}
		isUnread := o.Sent.Before(r.Balances.At) && !s.orders.describes(o) // such as the order that a stop has just placed
		h.hasOrders, h.hasUnconfirmed = true, h.hasUnconfirmed || o.ID == "" || o.Seen.Before(s.Began) || isUnread
		switch {
		case o.Side == sell && o.Qty.IsZero():
			h.maySell = h.maySell.Add(h.sum(qtyOf))
		case o.Side == sell:
			h.maySell = h.maySell.Add(rest(o.Qty, o.Filled))
		case o.Qty.IsZero():
			h.mayBuy = h.mayBuy.Add(scale(o.exposure(), priceDrift, s.coinPrice[o.Symbol]))
		default:
			h.mayBuy = h.mayBuy.Add(rest(o.Qty, o.Filled))
		}
	}
	if !h.hasUnconfirmed { // the balances were read before the orders, so they show no later fill
		h.maySell = zero
	}
	for _, n := range r.Nodes {
		h.hasOrders = h.hasOrders || slices.ContainsFunc(n.Allowances, func(a reserved) bool { return now.isOf(a.Symbol) })
	}
	return h
}

func (h *holding) sum(part func(*coins) money.Amount) (total money.Amount) {
	for _, c := range h.coins {
		total = total.Add(part(c))
	}
	return total
}

func qtyOf(c *coins) money.Amount    { return c.Qty }
func boughtOf(c *coins) money.Amount { return c.Bought }
func soldOf(c *coins) money.Amount   { return c.Sold }

// isExplained reports whether the bots' orders can explain the change since the last balance. Each of the two balances can lack a fill.
func (h *holding) isExplained() bool {
	least := h.last.Qty.Sub(h.sum(soldOf)).Sub(h.maySell)
	most := money.Max(h.last.Qty.Add(h.sum(boughtOf)), h.last.Others.Add(h.sum(qtyOf))).Add(h.mayBuy)
	return !h.now.Qty.Less(least) && !most.Less(h.now.Qty)
}

// applySplits converts the bots' coins after a split. A balance and a price that jump by inverse factors count as a split too, from 3 for 2
// on. A smaller jump is more likely an owner who buys in a crash, and a conversion would give those coins to the bots.
func (h *holding) applySplits(last balances) {
	for _, split := range h.s.balances.splits {
		isKnown := slices.Contains(last.Splits, split.ID) || h.last == nil || h.last.Qty == split.New || h.last.Qty.Add(h.sum(boughtOf)).IsZero()
		if split.Asset != h.asset || !isKnown && (h.now.Qty == split.Old || h.now.Qty != split.New && h.isExplained()) { // the balance does not show it yet
			continue
		}
		if h.Balances.Splits = appendNew(h.Balances.Splits, split.ID); !isKnown {
			h.convert(split.Old, split.New)
			h.notify(h.s.Began, "a split has turned the account's %s shares of %s into %s; the bots' shares have changed by the same factor", split.Old, h.asset, split.New)
			return
		}
	}
	at := slices.IndexFunc(h.coins, func(c *coins) bool { return c.OldPrice.IsZero() && c.hasJumped(h.s.coinPrice[c.Symbol]) })
	if at < 0 || h.last == nil || h.isExplained() {
		return
	}
	c, expected := h.coins[at], h.last.Qty.Add(h.sum(boughtOf)).Sub(h.sum(soldOf))
	before, after := scale(c.Value, expected, c.Qty), valueAt(h.s.coinPrice[c.Symbol], h.now.Qty)
	isSmall := money.Max(expected, h.now.Qty).Mul(money.Int(2)).Less(money.Min(expected, h.now.Qty).Mul(money.Int(3)))
	if expected.Sign() > 0 && !isSmall && after.Sub(before).Abs().Mul(money.Int(10)).Less(before) {
		h.convert(expected, h.now.Qty)
		h.report("the balance of %s has changed from %s to %s, and its price by the inverse factor, as in a split; the bots keep their share", h.asset, expected, h.now.Qty)
	}
}

// convert turns each from coins into to coins of the same value. The bots get none of those that the owner's coins have become.
func (h *holding) convert(from, to money.Amount) {
	held := h.sum(qtyOf)
	converted := money.Min(scale(held, to, from), rest(h.now.Qty, scale(h.last.Others, to, from)))
	if h.s.needs.IsDedicated {
		converted = scale(held, to, from)
	}
	for _, c := range h.coins {
		price := h.s.coinPrice[c.Symbol]
		hadJumped := c.hasJumped(price)
		c.Qty, c.Fees, c.Bought, c.Sold = scale(c.Qty, converted, held), scale(c.Fees, to, from), zero, zero
		if c.OldPrice = zero; !hadJumped && c.hasJumped(price) {
			c.OldPrice = price
		}
	}
	h.last = &balance{Qty: h.now.Qty, Others: scale(h.last.Others, to, from)}
}

// report tells the owner of a difference that no order explains. In a shared account, it stops the entries in the asset's symbols.
func (h *holding) report(format string, args ...any) {
	h.notify(h.s.Began, format, args...)
	for _, c := range h.coins {
		if !h.s.needs.IsDedicated && c.Qty.Sign() > 0 {
			c.Stopped = fmt.Sprintf(format, args...)
		}
	}
}

// compare takes missing coins from the bots, and gives them the surplus of a dedicated account.
func (h *holding) compare() {
	held, bought, sold := h.sum(qtyOf), h.sum(boughtOf), h.sum(soldOf)
	missing, surplus := rest(held, h.now.Qty), rest(h.now.Qty, held)
	if h.now.Others = rest(h.now.Qty.Add(bought).Add(h.maySell), held); h.last != nil {
		h.now.Others = money.Min(h.now.Others, money.Max(h.last.Others, surplus))
	}
	h.now.Others = money.Min(h.now.Others, h.now.Qty)
	for _, c := range h.coins {
		c.Bought, c.Sold = money.Min(c.Bought, missing), money.Min(c.Sold, surplus)
	}
	difference := rest(missing, bought.Add(h.maySell)).Neg()
	if surplus.Sign() > 0 && h.s.needs.IsDedicated && !h.hasUnconfirmed {
		difference = rest(surplus, sold)
	}
	if h.s.needs.IsDedicated && !h.hasOrders && difference.IsZero() && missing.IsZero() && surplus.IsZero() {
		for _, c := range h.coins {
			c.Unconfirmed = zero
		}
	}
	if difference.IsZero() {
		return
	}
	h.now.Difference, h.now.Since = difference, h.Balances.At
	if h.last != nil {
		h.now.OthersBefore = h.last.Others
	}
	if h.last != nil && h.last.Difference.Sign() == difference.Sign() {
		if h.now.Since, h.now.OthersBefore = h.last.Since, h.last.OthersBefore; h.last.Difference.Abs().Less(difference.Abs()) {
			h.now.Difference = h.last.Difference
		}
	}
	isCertain := h.Balances.At.Sub(h.now.Since) >= balancesLife/2 || difference.Sign() > 0 && !h.hasOrders && sold.IsZero()
	if !isCertain {
		return
	}
	if difference.Sign() > 0 {
		h.adopt(h.now.Difference)
	} else {
		h.takeAway(h.now.Difference.Neg())
	}
	h.now.Difference, h.now.Since, h.now.OthersBefore = zero, time.Time{}, zero
}

// withdraw removes up to qty coins without a gain or a loss, and returns how many there were.
func (c *coins) withdraw(qty money.Amount) money.Amount {
	before := c.Value
	removed := c.remove(qty)
	c.Cash = c.Cash.Add(before.Sub(c.Value))
	return removed
}

// deposit adds coins of some value without a gain or a loss.
func (c *coins) deposit(qty, value money.Amount) {
	c.Qty, c.Value, c.Cash = c.Qty.Add(qty), c.Value.Add(value), c.Cash.Sub(value)
}

// isCommon reports whether these are the coins of a dedicated account that no bot has bought.
func (c *coins) isCommon() bool { return c.Owner == identity.Principal{} }

// keepsValue reports whether a new price says nothing about the coins: it is from before their split, or some of them may be gone.
func (r *record) keepsValue(c *coins, price money.Amount) bool {
	if price != c.OldPrice {
		c.OldPrice = zero
	}
	b := r.lastBalance(c.Symbol)
	return !c.OldPrice.IsZero() || b != nil && b.Difference.Sign() < 0 && r.Reading.Began.Sub(b.Since) < 2*IdleInterval
}

// noteFill notes a fill that is about to change a bot's coins, and that the balance may not show yet. A sale gets the common coins that it needs.
func (r *record) noteFill(c *coins, o *order, qty, fee money.Amount) {
	if !r.hasBalancesFeature {
		return
	}
	if c.Traded = o.Seen; o.Side == buy {
		c.Bought = c.Bought.Add(rest(qty, fee))
		return
	}
	c.Sold = c.Sold.Add(qty).Add(fee)
	r.claim(c, qty.Add(fee))
}
