package book

import (
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/trading/risk/loss"
)

func resultOf(c *coins) money.Amount { return c.Value.Add(c.Cash) }

// changeCount adds a step of the count to the news.
func (b *Book) changeCount(change func()) {
	last := b.Day.Count()
	change()
	b.News.Counts = append(b.News.Counts, [2]loss.Count{last, b.Day.Count()})
}

// Resume notes that an operator has ended the halt for a loss.
func (b *Book) Resume() { b.changeCount(b.Day.Resume) }

// applyEquity counts the loss with a snapshot.
func (b *Book) applyEquity(s *Snapshot) {
	if !s.Rules.CountsLoss() {
		b.Day = loss.Day{}
	} else if s.Equity == nil || !b.countLoss(s) {
		shown := map[string]money.Amount{}
		for _, p := range s.Positions {
			shown[SizeKey(p.Symbol, p.Kind)] = shown[SizeKey(p.Symbol, p.Kind)].Add(signed(p.Qty, p.Side))
		}
		b.Estimate(s.Quotes, shown)
	}
}

func (b *Book) countLoss(s *Snapshot) bool {
	e, result := s.Equity, sum(b.Coins, resultOf)
	r := loss.Reading{Equity: e, Limits: &s.Rules.Limits, Lag: s.Lag, Quotes: s.Quotes, SpotGain: result.Sub(b.counted), Sizes: b.netSizes()}
	r.SpotResult = result
	r.Notify = func(format string, args ...any) { b.notify(e.At, format, args...) }
	r.CoinsOfBots = func(asset string) money.Amount {
		return sum(where(b.Coins, func(c *coins) bool { return symbol.Parse(c.Symbol).Base == asset }), qtyOf)
	}
	if !b.AddReading(&r) {
		return false
	}
	b.counted = result
	return true
}

// Halts returns what the credential's halt must say now: the result of [loss.Counter.Decide], errLacksResult, and an [Overrun].
// Rounding explains an overrun of a thousandth, or of a cent if that is dust.
func (b *Book) Halts(r *Rules, now time.Time) (causes []error) {
	if cause := b.Decide(&r.Limits, now); cause != nil {
		causes = append(causes, cause)
	}
	if b.News.lacksResult && r.CountsLoss() && !r.ObservesLoss {
		causes = append(causes, errLacksResult)
	}
	for _, o := range b.News.Overruns {
		rounding := money.Max(Scale(o.Value, money.Int(1), money.Int(1000)), money.Min(r.Dust, money.FromUnits(1e6)))
		if r.IsEnforced && rounding.Less(o.Cost.Sub(o.Value)) {
			return append(causes, o)
		}
	}
	return causes
}
