package book

import (
	"slices"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/loss"
	"warder/internal/slicesx"
)

// hasJumped reports whether a price differs from that of the coins' value as it does after a split, or in a crash.
func (c *coins) hasJumped(price money.Amount) bool {
	value := ValueAt(price, c.Qty)
	return value.Sign() > 0 && c.Value.Sign() > 0 && money.Min(value, c.Value).Mul(money.Int(6)).Less(money.Max(value, c.Value).Mul(money.Int(5)))
}

// isExplained reports whether the bots' orders can explain the change since the last balance. Each of the two balances can lack a fill.
func (h *comparing) isExplained(maySell money.Amount) bool {
	least := money.Min(h.last.Qty.Sub(sum(h.coins, soldOf)), h.last.Others.Add(sum(h.coins, qtyOf))).Sub(maySell)
	most := money.Max(h.last.Qty.Add(sum(h.coins, boughtOf)), h.last.Others.Add(sum(h.coins, qtyOf))).Add(h.mayBuy)
	return !h.now.Qty.Less(least) && !most.Less(h.now.Qty)
}

// applySplits converts the bots' coins after a split. A balance and a price that jump by inverse factors count as a split too, from 3 for 2
// on. A smaller jump is more likely an owner who buys in a crash, and a conversion would give those coins to the bots.
func (h *comparing) applySplits(applied []string) {
	for _, split := range h.s.Balances.ListedSplits {
		isKnown := slices.Contains(applied, split.ID) || h.last == nil || h.last.Qty == split.New || h.last.Qty.Add(sum(h.coins, boughtOf)).IsZero()
		isUnshown := !isKnown && (h.now.Qty == split.Old || h.now.Qty != split.New && h.isExplained(h.maySell))
		if split.Asset != h.asset || isUnshown {
			continue
		}
		h.Balances.Splits = slicesx.AppendNew(h.Balances.Splits, split.ID)
		if !isKnown {
			h.convert(split.Old, split.New)
			h.notify(h.s.Began, "a split has turned the account's %s shares of %s into %s; the bots' shares have changed by the same factor", split.Old, h.asset, split.New)
			return
		}
	}
	c := slicesx.First(h.coins, func(c *coins) bool { return c.OldPrice.IsZero() && c.hasJumped(h.s.Prices[c.Symbol]) })
	if c == nil || h.last == nil || h.isExplained(money.Max(h.maySell, h.holdingOf(h.now).maySell)) { // a lagging list shows a filled sale as open
		return
	}
	expected := h.last.Qty.Add(sum(h.coins, boughtOf)).Sub(sum(h.coins, soldOf))
	before, after := Scale(c.Value, expected, c.Qty), ValueAt(h.s.Prices[c.Symbol], h.now.Qty)
	isSmall := func(from money.Amount) bool {
		return money.Max(from, h.now.Qty).Mul(money.Int(2)).Less(money.Min(from, h.now.Qty).Mul(money.Int(3)))
	}
	if expected.Sign() > 0 && !isSmall(expected) && !isSmall(h.last.Qty) && loss.IsAbout(after, before) { // the last balance may have shown the fills
		h.convert(expected, h.now.Qty)
		h.report("the balance of %s has changed from %s to %s, and its price by the inverse factor, as in a split; the bots keep their share", h.asset, expected, h.now.Qty)
	}
}

// convert turns each from coins into to coins of the same value. The bots get none of those that the owner's coins have become.
func (h *comparing) convert(from, to money.Amount) {
	held, others := sum(h.coins, qtyOf), Scale(h.last.Others, to, from)
	converted := Scale(held, to, from)
	if !h.s.Rules.IsDedicated {
		converted = money.Min(converted, rest(h.now.Qty, others))
	}
	if from.Less(to) { // if the owner's deposit has only looked like a split, the bots still have their coins
		converted = money.Max(converted, held)
	}
	hadJumped := slices.ContainsFunc(h.coins, func(c *coins) bool { return c.hasJumped(h.s.Prices[c.Symbol]) })
	for _, c := range h.coins {
		c.Qty, c.Fees = Scale(c.Qty, converted, held), Scale(c.Fees, to, from)
		c.Bought, c.Sold, c.OldPrice = zero, zero, zero
		if price := h.s.Prices[c.Symbol]; !hadJumped && c.hasJumped(price) {
			c.OldPrice = price
		}
	}
	h.last = &balance{Qty: h.now.Qty, Others: others}
}
