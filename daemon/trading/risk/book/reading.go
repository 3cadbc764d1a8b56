package book

import (
	"fmt"
	"slices"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// freshIntervals is for how many of the exchange's reading intervals a reading admits entries.
const freshIntervals = 3

var (
	// ErrUnread means that an entry needs a fresh reading of the account, and there is none.
	ErrUnread = problem.Internal("there is no fresh reading of the account")
	// ErrTooManyOrders means that the book has [MaxOrders] orders.
	ErrTooManyOrders = problem.Internal(fmt.Sprintf("%d orders are open, or Warder has not read their end yet", MaxOrders))
)

// Reading is what the exchange has last reported about positions and open orders, with nothing missing.
type Reading struct {
	Began time.Time `json:"began"`
	Scope string    `json:"scope"` // see [Rules]
	// Interval is the time between readings that the exchange's rate limit allows.
	Interval time.Duration `json:"interval"`
	Lag      time.Duration `json:"lag,omitempty"` // as in [Times]
	By       string        `json:"by"`            // the process that has read it
	// Exposures are the positions, and the open orders that can increase them. See [Book.countsInReading] for spot orders.
	Exposures []Exposure `json:"exposures,omitempty"`
	// Entries are these open orders. A book keeps those for futures and margin.
	Entries []ListedEntry `json:"entries,omitempty"`
	// Sizes are the positions in futures and margin, by [SizeKey], and by that with a side. They were read before the time Ended.
	Sizes map[string]size `json:"sizes,omitempty"`
	Ended time.Time       `json:"ended,omitzero"`
	// Collateral is read only for a limit on the equity. If Unread names a failure, Value is an earlier one.
	Collateral struct {
		Value  money.Amount `json:"value"`
		Unread string       `json:"unread,omitempty"`
	} `json:"collateral,omitzero"`
}

// AddExposure adds a value to the reading.
func (r *Reading) AddExposure(e Exposure) {
	if i := slices.IndexFunc(r.Exposures, func(other Exposure) bool { return other.Slot == e.Slot }); i >= 0 {
		r.Exposures[i].Value = r.Exposures[i].Value.Add(e.Value)
		return
	}
	r.Exposures = append(r.Exposures, e)
}

// HasPosition reports whether the reading has a position in futures or margin on a side. Open entries do not count.
func (r *Reading) HasPosition(name string, kind trade.MarketKind, side string) bool {
	return !r.Sizes[SizeKey(name, kind)+" "+side].Net.IsZero()
}

// Snapshot is everything that one reading has found.
type Snapshot struct {
	Reading // its Exposures have only the positions
	Rules   *Rules
	// IsPartial means that a price or a part of the account is missing. The rest counts, and entries wait for a whole reading.
	IsPartial bool

	Orders       Report
	Positions    []trade.Position
	IsHedged     bool                // the account is in a hedge mode that its orders do not show
	Cancelled    []trade.ListedOrder // the ended orders for futures and margin that answers have lately stated to the reading node
	EndedFutures []trade.ListedOrder // since the oldest of [Book.UnshownEntries]; the oldest first
	HasNoHistory bool                // the exchange has no list of these

	LeftPositions    []trade.Position    // in the symbols of Book.Left
	HasLeftPositions bool                // they were read
	SinceBackup      []trade.ListedOrder // the ended spot orders since the backup, while Book.Restore needs them

	Prices    map[string]money.Amount // of the bots' coins, by symbol
	Unpriced  []string                // the symbols of the coins that have left the limits, and of dust without a price
	Delisted  []string                // the symbols of the dust and the common coins that have lost their price
	Quotes    map[string]loss.Quote   // by [SizeKey]
	FeePrices map[FeePair]money.Amount

	Balances           *BalanceReading // nil if they were not read
	MayNotReadBalances bool
	Equity             *loss.Equity // nil if it was not read
}

// ListedEntry is an open order that can increase a position, or without a value an exit from futures or margin.
type ListedEntry struct {
	Exposure
	ID      string       `json:"id"`
	Qty     money.Amount `json:"qty,omitzero"`
	Filled  money.Amount `json:"filled,omitzero"`
	Created time.Time    `json:"created,omitzero"`
}

// ApplyReading adds a snapshot.
func (b *Book) ApplyReading(s *Snapshot, now time.Time) {
	b.ApplyReport(&s.Orders, now)
	if b.Reading.Began.After(s.Began) && b.Reading.Began.Sub(now) < timing.Listing { // another node has stored a newer reading
		return
	}
	if !s.IsPartial {
		b.applyPositions(s, now)
		b.findPurchasesSinceBackup(s)
	}
	b.followLeft(s)
	for _, c := range b.Coins {
		b.concludeDoubt(c)
	}
	b.compareBalances(s)
	b.revalueCoins(s)
	b.changeCount(func() { b.applyEquity(s) })
}

func (b *Book) applyPositions(s *Snapshot, now time.Time) {
	sizes := b.matchFills(s)
	if b.Reading = s.Reading; len(sizes) > 0 {
		b.Reading.Sizes, b.Reading.Ended = sizes, now
	}
	b.Reading.Exposures = slices.Clone(s.Exposures)
	b.Reading.Entries = where(s.Entries, func(e ListedEntry) bool { return e.Kind != trade.Spot && e.Filled.Less(e.Qty) })
	for _, e := range where(s.Entries, func(e ListedEntry) bool { return b.countsInReading(e, s.Rules) }) {
		b.Reading.AddExposure(e.Exposure)
	}
	for _, o := range where(s.Orders.Open, func(o trade.ListedOrder) bool { return o.Kind != trade.Spot && closes(o) }) {
		at := Slot{Symbol: o.Symbol, Kind: o.Kind, Side: o.Side}
		b.Reading.Entries = append(b.Reading.Entries, ListedEntry{Exposure{Slot: at}, o.ID, o.Qty, o.Filled, o.Created})
	}
	b.Orders = slices.DeleteFunc(b.Orders, s.includes)
	b.dead = where(b.dead, func(a *deadAllowance) bool { return a.Kind == trade.Spot || !a.isOver(s.Orders.Times, s.Began) })
	for _, o := range where(b.Orders, func(o *Order) bool { return o.isUnshown() && o.IsStated && s.Began.Sub(o.Seen) >= s.Lag }) {
		b.notify(now, "the exchange's positions lack a fill in %s; it counts against position limits until they show it, for up to an hour", o.Symbol)
	}
}

// countsInReading reports whether an open entry counts against position limits, although no order of the book stands for it.
// In a shared account, an unknown spot order is the owner's, unless a restore may have lost it.
func (b *Book) countsInReading(e ListedEntry, rules *Rules) bool {
	switch {
	case e.Kind != trade.Spot:
		return true
	case b.Knows(e.Symbol, e.ID):
		return false
	}
	return rules.IsDedicated || e.Created.IsZero() || b.MayBeSinceBackup(&trade.ListedOrder{Created: e.Created})
}

// revalueCoins brings the values of the bots' coins up to date. Those without a price keep their last value.
func (b *Book) revalueCoins(s *Snapshot) {
	for _, name := range s.Delisted {
		b.notify(s.Began, "%s has no price, so the bots' coins or dust of it keep their last value", name)
	}
	if s.MayNotReadBalances {
		b.notify(s.Began, "the key may not read balances, so Warder does not notice if the bots' coins leave the account; give the key that right")
	}
	for _, c := range b.Coins {
		c.payOtherFees(s)
		price, isKnown := s.Prices[c.Symbol]
		if isKnown && price != c.OldPrice {
			c.OldPrice = zero
		}
		if isKnown && c.OldPrice.IsZero() && !b.mayBeGone(c, s) {
			value := ValueAt(price, c.Qty)
			if c.IsUnpriced && s.Rules.Dust.Less(c.Value) {
				c.Cash = c.Cash.Add(c.Value).Sub(value)
			}
			c.revalue(value)
			c.markDownUnconfirmed(price, s.Rules.Margin)
		}
		c.IsUnpriced, c.SoldByOthers = slices.Contains(s.Unpriced, c.Symbol), soldByOthers{}
	}
}

// Priced is a symbol whose price a reading needs.
type Priced struct {
	Symbol, Market string
	// Value is that of the bots' coins and purchases. Common is that of the coins that no bot has bought; their lack of a price stops no bot.
	Value, Common money.Amount
	HadPrice      bool
}

// NeededPrices returns the symbols of the coins that bots own or are trading.
func (b *Book) NeededPrices() (all []*Priced) {
	of := func(name, market string) *Priced {
		p := slicesx.First(all, func(p *Priced) bool { return p.Symbol == name })
		if p == nil {
			p = &Priced{Symbol: name, Market: market}
			all = append(all, p)
		}
		return p
	}
	for _, c := range where(b.Coins, func(c *coins) bool { return c.mayHaveCoins() || !c.Unconfirmed.IsZero() }) {
		p := of(c.Symbol, c.Market)
		p.HadPrice = p.HadPrice || !c.IsUnpriced
		if c.isCommon() {
			p.Common = c.Value
		} else {
			p.Value = p.Value.Add(c.Value)
		}
	}
	for _, o := range where(b.PossibleOrders(), func(o *Order) bool { return o.Kind == trade.Spot }) {
		p := of(o.Symbol, o.Market)
		p.Value, p.HadPrice = p.Value.Add(o.exposure()), true
	}
	return all
}

// AdmitsEntries returns nil if the reading is fresh, and no loss is at its limit. Otherwise it returns [ErrUnread], [ErrTooManyOrders] or
// a [*loss.Error].
func (b *Book) AdmitsEntries(r *Rules, now time.Time) error {
	isOtherDay := r.CountsLoss() && !loss.IsSameDay(b.Day.Last.At, now) && b.Day.Last.At.Before(now)
	if b.Reading.Scope != r.Scope || now.Sub(b.Reading.Began).Abs() > freshIntervals*b.Reading.Interval || isOtherDay {
		return ErrUnread
	}
	if breach := b.Breach(&r.Limits); breach != nil {
		return breach
	}
	if r.CountsLoss() && b.Day.IsHalted { // the next reading begins a new count, if an operator has resumed
		return ErrUnread
	}
	if len(b.Orders) >= MaxOrders {
		return ErrTooManyOrders
	}
	return nil
}
