package book

import (
	"cmp"
	"fmt"
	"maps"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/timing"
)

// Day counts the loss of one day in UTC: the worth at its start, plus the net inflow, minus the worth now. The worth is the account's equity,
// plus the result of the bots' spot orders if the equity does not include that. Its maps are never changed in place.
type Day struct {
	Scope string    `json:"scope"` // what the worth is made of; a change starts a new count, to which the loss so far carries over
	Began time.Time `json:"began"`
	// Start is the valuation from which the inflow is read. It moves on to Next, an earlier reading, so that the exchange's list stays short.
	Start Valuation    `json:"start"`
	Next  Valuation    `json:"next,omitzero"`
	Last  Valuation    `json:"last"` // of the latest reading, with the fills since
	Loss  money.Amount `json:"loss"`
	// Carried is the loss from Began to Start. Start can be the earlier one, so that a transfer that is listed late still counts.
	Carried money.Amount `json:"carried,omitzero"`
	// Flows are those since Start, as the exchange reported them at FlowsRead.At. FlowsRead.Worth is the equity at that time.
	Flows
	FlowsRead Valuation `json:"flows_read,omitzero"`
	// Transfer is the last change of the inflow, and when it was read.
	Transfer Valuation `json:"transfer,omitzero"`
	// Owners has the owner's coins in a unified account, at the last reading.
	Owners map[string]heldCoins `json:"owners,omitempty"`
	// IsHalted means that Warder has halted the credential. When an operator resumes, the count begins again.
	IsHalted bool `json:"halted,omitempty"`
}

// Flows sums up deposits, withdrawals and transfers.
type Flows struct {
	Inflow money.Amount `json:"inflow,omitzero"` // in dollars, at the present prices
	// Unpriced has the deposits that Inflow lacks, and Moved has the net amounts of its transfers. Both are by asset.
	Unpriced map[string]money.Amount `json:"unpriced,omitempty"`
	Moved    map[string]money.Amount `json:"moved,omitempty"`
}

// Valuation is a worth at a time.
type Valuation struct {
	At    time.Time    `json:"at"`
	Worth money.Amount `json:"worth"`
}

type heldCoins struct {
	Qty   money.Amount `json:"qty"`
	Value money.Amount `json:"value"`
}

// Count is the count of the loss at one time. The zero value means that nothing is counted.
type Count struct {
	At           time.Time
	Equity, Loss money.Amount
	Since        time.Time
}

// Count returns the present count.
func (d *Day) Count() Count { return Count{d.Last.At, d.Last.Worth, d.Loss, d.Began} }

// Equity is the part of a snapshot that the loss needs.
type Equity struct {
	trade.Equity
	IsRead bool // otherwise the bots trade only spot, and the worth is the result of their coins
	At     time.Time
	Scope  string
	// Counts, if set, selects the symbols whose coins the worth has.
	Counts func(symbol string) bool
	// HasOwnersCoins means that the bots get coins only through the orders of the book, so all others in the equity are the owner's.
	HasOwnersCoins bool

	Since     time.Time // the start of Flows; zero if the count begins with this reading
	Flows     Flows
	FlowsRead Valuation
	// SinceNext is the part of Flows after Day.Next. It is set if the count can move on to that valuation.
	SinceNext *Flows
	// EarlierLoss is the highest loss since a deposit can have come in that Flows has for the first time.
	EarlierLoss money.Amount
}

// CountsLoss reports whether the rules need the loss.
func (r *Rules) CountsLoss() bool { return !r.MaxLoss.IsZero() || !r.MaxDrawdown.IsZero() }

func isSameDay(a, b time.Time) bool { return a.Truncate(timing.Day).Equal(b.Truncate(timing.Day)) }

// Continued returns the count as it goes on at a time. ok is false if it must begin with the reading of that time. What is lost during an
// outage counts for the new day, as long as the exchange can list the transfers since.
func (d Day) Continued(scope string, now time.Time) (next Day, ok bool) {
	next = Day{Scope: scope, IsHalted: d.IsHalted}
	switch {
	case d.Scope == scope && isSameDay(d.Last.At, now):
		return d, true
	case isSameDay(d.Last.At, now):
		next.Carried, next.Loss, next.Began = d.Loss, d.Loss, d.Began
	case d.Scope == scope && now.Sub(d.Last.At) < timing.Day:
		d.restart()
		return d, true
	}
	return next, false
}

// restart begins a new count at the last reading.
func (d *Day) restart() { d.Carried, d.Loss, d.Began = d.Carried.Sub(d.Loss), zero, d.Last.At }

// isTransferAtStart reports whether a step of the loss is half of a transfer from the time when the count began. The equity and the
// exchange's list can show a transfer at different readings, and the count then begins between these.
func (d *Day) isTransferAtStart(step money.Amount, before time.Time, lag time.Duration) bool {
	isNear := d.Transfer.At.Sub(d.Began).Abs() < lag+timing.Idle && before.Sub(later(d.Began, d.Transfer.At)) < lag+timing.Idle
	half := d.Transfer.Worth
	if d.Transfer.At.Before(d.Last.At) { // the list has shown it first
		half = half.Neg()
	}
	return isNear && isAbout(step, half) && d.Loss.Sub(step).Abs().Less(d.Loss.Abs())
}

// isAbout reports whether two amounts differ by less than a tenth.
func isAbout(a, b money.Amount) bool { return a.Sub(b).Abs().Mul(money.Int(10)).Less(b.Abs()) }

// NewDeposits returns the assets without a price of which more has come in than the count knows, sorted.
func (d *Day) NewDeposits(f *Flows) []string {
	return where(sortedKeys(f.Unpriced), func(asset string) bool { return d.Unpriced[asset].Less(f.Unpriced[asset]) })
}

func resultOf(c *coins) money.Amount { return c.Value.Add(c.Cash) }

// countSpotResult adds what the bots' coins have gained or lost since the last count. On a new day, the first reading does that.
func (b *Book) countSpotResult(now time.Time) {
	result := sum(b.Coins, resultOf)
	gain := result.Sub(b.counted)
	b.counted = result
	if d := &b.Day; isSameDay(d.Last.At, now) {
		d.Loss, d.Last.Worth, b.Total.Result = d.Loss.Sub(gain), d.Last.Worth.Add(gain), b.Total.Result.Add(gain)
	}
}

// applyEquity counts the loss with a snapshot. After a halt, the count ends with this reading and a new one begins.
func (b *Book) applyEquity(s *Snapshot, isResumed bool) {
	step := func(change func()) {
		last := b.Day.Count()
		change()
		b.News.Counts = append(b.News.Counts, [2]Count{last, b.Day.Count()})
	}
	switch {
	case !s.Rules.CountsLoss():
		step(func() { b.Day = Day{} })
	case s.Equity != nil:
		step(func() { b.countLoss(s.Equity, s.Rules, s.Lag) })
		if b.Day.IsHalted && isResumed {
			step(func() { b.Day.restart(); b.Day.IsHalted = false })
		}
	}
}

// countLoss brings the day's loss and the total result up to date.
func (b *Book) countLoss(e *Equity, rules *Rules, lag time.Duration) {
	now := Valuation{At: e.At, Worth: e.Value}
	if !e.IncludesSpot {
		now.Worth = now.Worth.Add(sum(where(b.Coins, func(c *coins) bool { return e.Counts == nil || e.Counts(c.Symbol) }), resultOf))
	}
	d, isContinued := b.Day.Continued(e.Scope, e.At)
	if isContinued && !d.Start.At.Equal(e.Since) { // another node has moved the start during this reading
		return
	}
	before, deposits := d.Loss, d.NewDeposits(&e.Flows)
	if isContinued {
		if !maps.Equal(d.Moved, e.Flows.Moved) {
			d.Transfer = Valuation{e.At, e.Flows.Inflow.Sub(d.Inflow)}
		}
		d.Flows, d.FlowsRead = e.Flows, e.FlowsRead
	} else {
		d.Start, d.Began, deposits = now, cmp.Or(d.Began, now.At), nil
		b.countOutage(now, e, rules)
	}
	if recent := e.SinceNext; recent != nil && isContinued {
		d.Carried = d.Carried.Add(d.Inflow.Sub(recent.Inflow)).Add(d.Start.Worth.Sub(d.Next.Worth))
		d.Start, d.Flows, d.Next = d.Next, *recent, Valuation{}
	}
	b.discountOwnersCoins(&d, e)
	d.Next = cmp.Or(d.Next, now)
	d.Last, d.Loss = now, d.Carried.Add(d.Inflow).Add(d.Start.Worth.Sub(now.Worth))
	for _, asset := range deposits { // all that the count has gained since they can have come in is taken for them
		gain := rest(money.Max(before, e.EarlierLoss), d.Loss)
		d.Carried, d.Loss = d.Carried.Add(gain), d.Loss.Add(gain)
		b.notify(e.At, "a deposit or reward in %s has no price; what the equity has gained as it came in does not count against the day's loss", asset)
	}
	step := d.Loss.Sub(before)
	b.Total.add(step.Neg(), b.Day.Last.At, e.At)
	if d.isTransferAtStart(step, b.Day.Last.At, lag) {
		d.Carried, d.Loss = d.Carried.Sub(step), before
		b.notify(e.At, "a change of %s does not count for the day's loss: it matches a transfer from the time when the count began", step.Neg())
		if isAbout(b.Total.Peak.Sub(b.Total.Result), step) { // an operator has reset the peak too
			b.Total.Peak = b.Total.Peak.Sub(step)
		}
	}
	b.Day, b.counted = d, sum(b.Coins, resultOf)
}

// discountOwnersCoins takes what the prices of the owner's coins have done since the last reading out of the loss. The inflow follows the
// price of the coins that have just come in, so these are left out.
func (b *Book) discountOwnersCoins(d *Day, e *Equity) {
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
		d.Carried = d.Carried.Add(Scale(held.Dollars, last[asset].Qty, held.Amount)).Sub(last[asset].Value)
		ofBots := sum(where(b.Coins, func(c *coins) bool { return symbol.Parse(c.Symbol).Base == asset }), qtyOf)
		qty := held.Amount.Sub(ofBots).Sub(d.Moved[asset])
		d.Owners[asset] = heldCoins{qty, Scale(held.Dollars, qty, held.Amount)}
	}
}

// LossError means that the daily loss or the drawdown has reached its limit.
type LossError struct {
	Loss, Max  money.Amount
	IsDrawdown bool
}

func (e *LossError) Error() string {
	if e.IsDrawdown {
		return fmt.Sprintf("the drawdown of %s has reached the limit of %s", e.Loss, e.Max)
	}
	return fmt.Sprintf("the day's loss of %s has reached the limit of %s", e.Loss, e.Max)
}

// Breach returns the loss that has reached its limit, or nil.
func (b *Book) Breach(r *Rules) *LossError { return b.breachAfter(r, zero) }

func (b *Book) breachAfter(r *Rules, further money.Amount) *LossError {
	for _, e := range []LossError{{b.Total.Peak.Sub(b.Total.Result).Add(further), r.MaxDrawdown, true}, {b.Day.Loss.Add(further), r.MaxLoss, false}} {
		if !e.Max.IsZero() && !e.Loss.Less(e.Max) {
			return new(e)
		}
	}
	return nil
}

// Halts returns the causes for which the caller must halt the credential now: a [*LossError] once for each breach, and an [Overrun].
// Rounding explains an overrun of a thousandth, or of a cent if that is dust.
func (b *Book) Halts(r *Rules, now time.Time) (causes []error) {
	if breach := b.Breach(r); breach != nil && !b.Day.IsHalted && !r.ObservesLoss && isSameDay(b.Day.Last.At, now) {
		b.Day.IsHalted, causes = true, append(causes, breach)
	}
	for _, o := range b.News.Overruns {
		rounding := money.Max(Scale(o.Value, money.Int(1), money.Int(1000)), money.Min(r.Dust, money.FromUnits(1e6)))
		if r.IsEnforced && rounding.Less(o.Cost.Sub(o.Value)) {
			return append(causes, o)
		}
	}
	return causes
}
