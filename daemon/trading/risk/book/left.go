package book

import (
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// LeftPosition is a futures position that was open when its symbol or its market left a limit. Owner is the identity of that limit.
type LeftPosition struct {
	Slot
	Qty   money.Amount `json:"qty"` // the least that the position has had since
	Since time.Time    `json:"since"`
}

// FuturesPositions returns the most that each side of each futures symbol can hold, once its open entries are filled.
func (b *Book) FuturesPositions(now time.Time) (all []LeftPosition) {
	for _, p := range b.Positions(func(s Slot) (Slot, bool) {
		return Slot{Symbol: s.Symbol, Kind: s.Kind, Side: s.Side}, s.Kind == trade.Futures
	}) {
		key := SizeKey(p.Symbol, p.Kind)
		filled := where(b.Orders, func(o *Order) bool {
			return SizeKey(o.Symbol, o.Kind) == key && o.Side == p.Side && o.isFilled()
		})
		held := b.Reading.Sizes[key+" "+p.Side].Net.Abs().Add(sum(filled, func(o *Order) money.Amount { return o.Unshown }))
		ordered := b.Ordered(&trade.OrderFacts{Symbol: p.Symbol, Kind: p.Kind}, p.Side)
		all = append(all, LeftPosition{p.Slot, held.Add(ordered), now})
	}
	return all
}

// Leave adds positions that have left a limit.
func (b *Book) Leave(positions []LeftPosition) {
	earlier := where(b.Left, func(old LeftPosition) bool {
		return !slices.ContainsFunc(positions, func(p LeftPosition) bool { return p.Slot == old.Slot })
	})
	b.Left = append(earlier, positions...)
}

// followLeft lowers the left positions to what the exchange lists, and forgets the flat ones. Until its lag has passed, it can lack a fill.
func (b *Book) followLeft(s *Snapshot) {
	if !s.HasLeftPositions {
		return
	}
	left := slices.Clone(b.Left)
	for i := range left {
		p := &left[i]
		listed := where(s.LeftPositions, func(now trade.Position) bool { return now.Side == p.Side && IsSamePair(now.Symbol, p.Symbol) })
		if s.Began.Sub(p.Since) > s.Lag {
			p.Qty = money.Min(p.Qty, sum(listed, func(now trade.Position) money.Amount { return now.Qty }))
		}
	}
	b.Left = where(left, func(p LeftPosition) bool { return p.Qty.Sign() > 0 })
}
