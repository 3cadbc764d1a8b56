// Package loss counts an account's daily loss and drawdown, and decides when they halt trading. Start at [Counter.AddReading].
//
// Warder halts for every loss, but sells at once only for one that the positions explain: see [Marks]. Any other change of the equity can be
// half of a transfer, or a wrong answer: see [Jumps].
//
// The package is a part of the account's book, and like that has no clock, network or storage. No exported method changes a map or a slice in place.
package loss

import (
	"cmp"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/trading/risk/timing"
)

// Counter counts the loss and the drawdown of one account.
type Counter struct {
	Day   Day   `json:"day,omitzero"`
	Total Total `json:"total,omitzero"`

	// These last from a reading until [Counter.Decide].
	isHaltFalse bool
	estimate    money.Amount
}

// Reading is an equity with what the account's book knows.
type Reading struct {
	*Equity
	Limits *Limits
	Quotes map[string]Quote // if they are nil, every loss counts as explained
	Lag    time.Duration    // of the exchange
	// SpotResult is that of the bots' coins. SpotGain is the part of it that the counter has not got yet.
	SpotResult, SpotGain money.Amount
	Sizes                map[string]money.Amount // the positions, with the keys of the Quotes
	CoinsOfBots          func(asset string) money.Amount
	Notify               func(format string, args ...any) // tells the owner
}

// AddGain adds what the bots' coins have gained or lost between two readings. On a new day, the first reading does that.
func (c *Counter) AddGain(gain money.Amount, now time.Time) {
	if d := &c.Day; IsSameDay(d.Last.At, now) {
		d.Loss, d.Last.Worth, c.Total.Result = d.Loss.Sub(gain), d.Last.Worth.Add(gain), c.Total.Result.Add(gain)
	}
}

// AddReading brings the day's loss and the total result up to date. It returns false if the reading cannot count.
func (c *Counter) AddReading(e *Reading) bool {
	now := Valuation{At: e.At, Worth: e.Value}
	if !e.IncludesSpot {
		now.Worth = now.Worth.Add(e.SpotResult)
	}
	d, isContinued := c.Day.Continued(e.Scope, e.At)
	if isContinued && !d.Start.At.Equal(e.Since) { // another node has moved the start during this reading
		return false
	}
	before, deposits := d.Loss, d.NewDeposits(&e.Flows)
	step := Step{At: e.At, IsEmpty: e.Value.IsZero(), Inflow: e.Flows.Inflow.Sub(d.Inflow), Transfers: e.Flows.Values}
	if isContinued {
		d.Flows, d.FlowsRead = e.Flows, e.FlowsRead
	} else {
		d.Start, d.Began, deposits = now, cmp.Or(d.Began, now.At), nil
		c.countOutage(now, e)
	}
	if recent := e.SinceNext; recent != nil && isContinued {
		d.Carried = d.Carried.Add(d.Inflow.Sub(recent.Inflow)).Add(d.Start.Worth.Sub(d.Next.Worth))
		d.Start, d.Flows, d.Next = d.Next, *recent, Valuation{}
	}
	d.discountOwnersCoins(e)
	d.Next = cmp.Or(d.Next, now)
	d.Last, d.Loss = now, d.Carried.Add(d.Inflow).Add(d.Start.Worth.Sub(now.Worth))
	for _, asset := range deposits { // all that the count has gained since they can have come in is taken for them
		gain := money.Max(zero, money.Max(before, e.EarlierLoss).Sub(d.Loss))
		d.Carried, d.Loss = d.Carried.Add(gain), d.Loss.Add(gain)
		e.Notify("a deposit or reward in %s has no price; what the equity has gained as it came in does not count against the day's loss", asset)
	}
	step.Loss = d.Loss.Sub(before)
	if e.LacksFlows && step.Loss.Sign() < 0 { // the gain can be a deposit
		return false
	}
	last := *c
	c.Total.add(step.Loss.Neg(), c.Day.Last.At, e.At)
	c.Day, step.Loss = d, step.Loss.Add(e.SpotGain) // the bots' coins explain their own part
	if e.Quotes != nil {
		unreal := c.explainStep(step, e)
		c.isHaltFalse = d.IsHalted && last.Breach(e.Limits) != nil && last.BreachAfter(e.Limits, unreal.Neg()) == nil && c.Breach(e.Limits) == nil
	}
	return true
}

// Estimate stands in for a reading whose equity cannot count. The least that the positions have lost since the last one can halt trading.
func (c *Counter) Estimate(quotes map[string]Quote, positions map[string]money.Amount) {
	_, lost := c.Day.Marks.Revalue(quotes, positions, time.Time{})
	c.estimate = money.Max(zero, lost.Least.Sub(lost.Tolerance))
}

// explainStep compares a step of the loss with the positions. If it takes back a jump from before the count began, it does not count either.
// explainStep returns the loss that has proved unreal, as far as it can have caused a halt. Beside a larger new jump, nothing is proved.
func (c *Counter) explainStep(step Step, e *Reading) money.Amount {
	d := &c.Day
	d.Marks, step.Explained = d.Marks.Revalue(e.Quotes, e.Sizes, e.At)
	jumps, unreal := d.Jumps.Add(step)
	d.Jumps = jumps.After(d.FlowsRead.At.Add(-e.Lag - timing.Idle))
	inStart := unreal.Sum(func(j Jump) bool { return j.IsInStart })
	d.Carried, d.Loss = d.Carried.Add(inStart), d.Loss.Add(inStart)
	c.Total.Peak = c.Total.Peak.Add(unreal.Sum(func(j Jump) bool { return j.IsInPeak }))
	if unreal.total().Less(jumps.Sum(func(j Jump) bool { return j.At.Equal(e.At) }).Abs()) {
		return zero
	}
	return unreal.Sum(func(j Jump) bool { return d.IsUnconfirmed || !d.isRecent(j) })
}

// isRecent reports whether a jump is too new to sell for. Time counts only while the exchange lists the transfers.
func (d *Day) isRecent(j Jump) bool { return d.FlowsRead.At.Sub(j.At) < timing.Unexplained }

// discountOwnersCoins takes what the prices of the owner's coins have done since the last reading out of the loss. The inflow follows the
// price of the coins that have just come in, so these are left out.
func (d *Day) discountOwnersCoins(e *Reading) {
	if e.Value.IsZero() { // the answer has no prices
		return
	}
	last := d.Owners
	d.Owners = nil
	if !e.HasOwnersCoins {
		return
	}
	d.Owners = map[string]heldCoins{}
	for asset, held := range e.Coins {
		if symbol.IsDollar(asset) || held.Amount.Sign() <= 0 {
			continue
		}
		d.Carried = d.Carried.Add(held.Dollars.Mul(last[asset].Qty).Div(held.Amount, money.Down)).Sub(last[asset].Value)
		qty := held.Amount.Sub(e.CoinsOfBots(asset)).Sub(d.Moved[asset])
		d.Owners[asset] = heldCoins{qty, held.Dollars.Mul(qty).Div(held.Amount, money.Down)}
	}
}
