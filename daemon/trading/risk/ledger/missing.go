package ledger

import (
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/money"
)

// returnTime is for how long missing coins can come back to the bots. A broker's balance can be wrong for some minutes.
const returnTime = 15 * time.Minute

// haveLeft ends the notice about missing coins, after their asset.
const haveLeft = " have left the account without their orders, so they no longer count"

// MissingCoins is a notice about coins of the bots that the balance lacks.
type MissingCoins struct {
	At          time.Time // in UTC
	Asset, Text string
}

func (r *record) missingCoins() (all []MissingCoins) {
	for _, n := range r.Notices {
		if start, isAboutThem := strings.CutSuffix(n.Text, haveLeft); isAboutThem {
			all = append(all, MissingCoins{n.At.UTC(), start[strings.LastIndexByte(start, ' ')+1:], n.Text})
		}
	}
	return all
}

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

// takeAway takes coins from the bots in proportion, at their last value. Fees and rounding explain a small part, which stops nothing.
func (h *holding) takeAway(qty money.Amount) {
	held, value := h.sum(qtyOf), h.sum(func(c *coins) money.Amount { return c.Value })
	canReturn := !slices.ContainsFunc(h.coins, func(c *coins) bool { return c.Stopped != "" && c.Missing.Qty.IsZero() }) // an operator must look anyway
	isReported := held.Less(qty.Mul(money.Int(100))) && h.s.needs.Dust.Less(scale(value, qty, held))
	if isReported {
		h.report("%s of the bots' %s %s"+haveLeft, qty, held, h.asset)
	}
	mayBeSold := !h.unfollowedSince().IsZero()
	for _, c := range h.coins {
		part := qty.Mul(c.Qty).Div(money.Max(held, money.FromUnits(1)), money.Up)
		if c.isCommon() {
			part = qty
		}
		if price, isKnown := h.s.coinPrice[c.Symbol]; isKnown && mayBeSold {
			c.Value = money.Min(c.Value, valueAt(price, c.Qty))
		}
		before := *c
		held = held.Sub(c.Qty)
		taken := c.withdraw(part)
		qty, c.Fees = rest(qty, taken), money.Min(c.Fees, c.Qty.Div(money.Int(99), money.Up))
		if m := &c.Missing; isReported && canReturn && taken.Sign() > 0 {
			if m.Qty.IsZero() {
				m.At, m.Others = h.Balances.At, h.now.OthersBefore
			}
			m.Qty, m.Value, m.Fees = m.Qty.Add(taken), m.Value.Add(before.Value.Sub(c.Value)), m.Fees.Add(before.Fees.Sub(c.Fees))
		}
	}
}

// giveBack returns the missing coins if the balance is again what it was before. Any other amount is a deposit of the owner.
func (h *holding) giveBack() {
	var others money.Amount
	for _, c := range h.coins {
		if h.Balances.At.Sub(c.Missing.At) > returnTime {
			c.Missing = missing{}
		}
		others = money.Max(others, c.Missing.Others)
	}
	taken := h.sum(func(c *coins) money.Amount { return c.Missing.Qty })
	if h.sum(soldOf).Sign() > 0 || h.hasUnconfirmed && h.mayBuy.Sign() > 0 { // the bots' orders may explain the surplus
		return
	}
	if back := h.now.Qty.Sub(h.sum(qtyOf)).Sub(others); taken.IsZero() || taken.Less(back.Sub(taken).Abs().Mul(money.Int(100))) {
		return
	}
	for _, c := range h.coins {
		if m := c.Missing; m.Qty.Sign() > 0 {
			c.deposit(m.Qty, m.Value) // so that a fall in the meantime is a loss
			c.Fees = c.Fees.Add(m.Fees)
		}
		c.Missing, c.Stopped = missing{}, ""
	}
	h.notify(h.s.Began, "the missing %s %s are in the account again, so they count as the bots' coins", taken, h.asset)
}
