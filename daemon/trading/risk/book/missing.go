package book

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk/timing"
)

// missing is what the comparison with the balance has lately taken from a bot.
type missing struct {
	At    time.Time    `json:"at"`
	Qty   money.Amount `json:"qty"`
	Value money.Amount `json:"value"`
	Fees  money.Amount `json:"fees,omitzero"`
	// Others is the part of the balance that belonged to no bot before.
	Others money.Amount `json:"others,omitzero"`
}

// mayHaveCoins reports whether a bot has coins, or missing ones that can come back.
func (c *coins) mayHaveCoins() bool { return c.Qty.Add(c.Missing.Qty).Sign() > 0 }

// describeMissing returns the notice about missing coins, or "" for a small part, which fees and rounding explain.
func (h *comparing) describeMissing(qty money.Amount) string {
	held := sum(h.coins, qtyOf)
	if isWithinHundredth(qty, held) || !h.s.Rules.Dust.Less(Scale(sum(h.coins, valueOf), qty, held)) {
		return ""
	}
	return fmt.Sprintf("%s of the bots' %s %s have left the account without their orders, so they no longer count", qty, held, h.asset)
}

// takeAway takes coins from the bots in proportion, at their last value.
func (h *comparing) takeAway(qty money.Amount) {
	held := sum(h.coins, qtyOf)
	canReturn := !slices.ContainsFunc(h.coins, func(c *coins) bool { return c.Stopped != "" && c.Missing.Qty.IsZero() }) // an operator must look anyway
	text := h.describeMissing(qty)
	if text != "" {
		h.addNotice(notice{At: h.s.Began, Text: text, Missing: h.asset})
		h.stopEntries(text)
	}
	mayBeSold := !h.unfollowedSince().IsZero()
	for _, c := range h.coins {
		part := qty.Mul(c.Qty).Div(money.Max(held, money.FromUnits(1)), money.Up)
		if c.isCommon() {
			part = qty
		}
		if price, isKnown := h.s.Prices[c.Symbol]; isKnown && mayBeSold {
			c.Value = money.Min(c.Value, ValueAt(price, c.Qty))
		}
		before := *c
		held = held.Sub(c.Qty)
		taken := c.withdraw(part)
		if text == "" && c.Fees.Sign() > 0 { // these can be another bot's fees, so this one keeps its whole exit
			c.Fees = c.Fees.Add(taken)
		}
		qty, c.Fees = rest(qty, taken), money.Min(c.Fees, c.Qty.Div(money.Int(99), money.Up))
		if m := &c.Missing; text != "" && canReturn && taken.Sign() > 0 {
			if m.Qty.IsZero() {
				m.At, m.Others = h.Balances.At, h.now.OthersBefore
			}
			m.Qty, m.Value, m.Fees = m.Qty.Add(taken), m.Value.Add(before.Value.Sub(c.Value)), m.Fees.Add(before.Fees.Sub(c.Fees))
		}
	}
}

// giveBack returns the missing coins if the balance is again what it was before. Any other amount is a deposit of the owner.
func (h *comparing) giveBack() {
	var others, taken money.Amount
	for _, c := range h.coins {
		if h.Balances.At.Sub(c.Missing.At) > timing.Return {
			c.Missing = missing{}
		}
		others, taken = money.Max(others, c.Missing.Others), taken.Add(c.Missing.Qty)
	}
	mayBeOfOrders := sum(h.coins, soldOf).Sign() > 0 || h.hasUnconfirmed && h.mayBuy.Sign() > 0
	back := h.now.Qty.Sub(sum(h.coins, qtyOf)).Sub(others)
	if taken.IsZero() || mayBeOfOrders || !isWithinHundredth(back.Sub(taken).Abs(), taken) {
		return
	}
	for _, c := range h.coins {
		c.deposit(c.Missing.Qty, c.Missing.Value) // so that a fall in the meantime is a loss
		c.Fees, c.Missing, c.Stopped = c.Fees.Add(c.Missing.Fees), missing{}, ""
	}
	h.notify(h.s.Began, "the missing %s %s are in the account again, so they count as the bots' coins", taken, h.asset)
}
