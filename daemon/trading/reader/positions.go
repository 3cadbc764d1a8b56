package reader

import (
	"cmp"
	"context"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/internal/slicesx"
)

const (
	// maxPositionsAge is for how long the settings of the last positions stand in for an exchange's answer.
	maxPositionsAge = 10 * time.Minute
	// positionLag is how long an exchange's positions can lack a fill.
	positionLag = 15 * time.Second
)

// position names one side of a futures symbol.
type position struct{ symbol, side string }

// readPositions are the futures positions in one symbol.
type readPositions struct {
	all   []trade.Position
	asked time.Time
}

// Positions is [account.Client.Positions]. The reader keeps the futures positions.
func (a Account) Positions(ctx context.Context, f account.Filter) ([]trade.Position, error) {
	asked := a.reader.cfg.Clock()
	positions, err := a.Source.Positions(ctx, f)
	if err != nil {
		return nil, err
	}
	kept := map[string]readPositions{}
	for _, p := range positions {
		if p.Kind == trade.Futures {
			kept[p.Symbol] = readPositions{append(kept[p.Symbol].all, p), asked}
		}
	}
	a.reader.mu.Lock()
	defer a.reader.mu.Unlock()
	for name, earlier := range a.answers.positions {
		if kept[name].all == nil && !f.Selects(name, trade.Futures) {
			kept[name] = earlier
		}
	}
	a.answers.positions = kept
	return positions, nil
}

func (r *Reader) askForPositions(ctx context.Context, name string, maxAge time.Duration, canGoOn bool) bool {
	return r.askForExit(ctx, "positions in "+name, maxAge, canGoOn, func(ctx context.Context, opened Account) error {
		_, err := opened.positionsIn(ctx, name)
		return err
	})
}

func (a Account) positionsIn(ctx context.Context, name string) ([]trade.Position, error) {
	all, err := a.Positions(ctx, account.Filter{Symbols: []string{name}, Kinds: []trade.MarketKind{trade.Futures}})
	return slices.DeleteFunc(all, func(p trade.Position) bool { return p.Symbol != name }), err
}

// ReadPositions asks the exchange for the futures positions in a symbol. It shares no read, and waits until ctx ends.
func (r *Reader) ReadPositions(ctx context.Context, name string) ([]trade.Position, error) {
	opened, err := r.Open(ctx)
	if err != nil {
		return nil, err
	}
	return opened.WithModesUpTo(modesLife).positionsIn(ctx, name)
}

// NotePostponed notes that a bot must send an entry again. It returns when that first happened on this side of the symbol. The time does
// not expire, so that a bot with a long pause between its attempts gets out too.
func (r *Reader) NotePostponed(o *trade.OrderFacts, now time.Time) (since time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	since, _ = r.postponed.Get(position{o.Symbol, o.Side})
	since = cmp.Or(since, now)
	r.postponed.Put(position{o.Symbol, o.Side}, since, keptEntries)
	return since
}

// PostponedSince returns the time of [Reader.NotePostponed], or zero.
func (r *Reader) PostponedSince(o *trade.OrderFacts) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	since, _ := r.postponed.Get(position{o.Symbol, o.Side})
	return since
}

// ForgetPostponed notes that the exchange has accepted an order in place of the postponed one.
func (r *Reader) ForgetPostponed(o *trade.OrderFacts) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.postponed.Put(position{o.Symbol, o.Side}, time.Time{}, keptEntries)
}

// RefreshPositions reads the futures positions in a symbol, and reports whether the exchange has answered. canGoOn means that the exit would
// pass without the answer.
func (r *Reader) RefreshPositions(ctx context.Context, name string, canGoOn bool) bool {
	return r.askForPositions(ctx, name, Pause, canGoOn)
}

// Positions reads the futures positions in a symbol, as the exchange writes it. If the exchange does not answer, it returns those that this
// node has read within [maxPositionsAge], and false.
func (r *Reader) Positions(ctx context.Context, name string) (_ []trade.Position, isFresh bool) {
	recent := func() []trade.Position {
		r.mu.Lock()
		defer r.mu.Unlock()
		if last := r.answers.positions[name]; r.cfg.Clock().Sub(last.asked).Abs() <= maxPositionsAge {
			return slices.Clone(last.all)
		}
		return nil
	}
	isFresh = r.askForPositions(ctx, name, 0, recent() != nil)
	return recent(), isFresh
}

// Lists reports whether the exchange's last answer has a futures position on a side.
func (r *Reader) Lists(name, side string) bool { return !r.Listed(name, side).IsZero() }

// Listed returns the size of that position, or 0.
func (r *Reader) Listed(name, side string) money.Amount {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slicesx.First(r.answers.positions[name].all, func(p trade.Position) bool { return p.Side == side }).Qty
}

// Holds reports whether there is a one-way futures position on a side, as far as this node knows. Its latest entries count too, because
// positions can be late. Unless isFresh, so do all entries that the last answer can lack, and isCounted, which stands for those of other nodes.
func (r *Reader) Holds(name, side string, isFresh bool, isCounted func() bool) bool {
	r.mu.Lock()
	read := r.answers.positions[name]
	isHedged := slices.ContainsFunc(read.all, func(p trade.Position) bool { return p.IsHedged })
	entered, hasEntered := r.entered.Get(position{name, side})
	r.mu.Unlock()
	switch {
	case isHedged:
		return false
	case r.Lists(name, side) || r.cfg.Clock().Sub(entered) <= positionLag:
		return true
	}
	return !isFresh && (hasEntered && entered.After(read.asked.Add(-positionLag)) || isCounted())
}

// HasPresumedFill reports whether the positions can still lack a market order of this node whose answer has not stated its end. The book
// counts such an order as filled, although it may have closed only a part of a position.
func (r *Reader) HasPresumedFill(name, side string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	sent, _ := r.presumed.Get(position{name, side})
	return r.cfg.Clock().Sub(sent) <= positionLag
}

// HasEntered reports whether this node has ever sent a futures entry.
func (r *Reader) HasEntered() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return max(r.entered.Sizes()) > 0
}

// ForgetSettings drops what this node has read about the settings of the positions in a symbol, because a bot changes their leverage.
func (r *Reader) ForgetSettings(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for other, read := range r.answers.positions {
		for i := 0; i < len(read.all) && isSamePair(other, name); i++ {
			read.all[i].Leverage, read.all[i].MarginMode = money.Amount{}, ""
		}
	}
}

func isSamePair(a, b string) bool { return a == b || symbol.Key(a) == symbol.Key(b) }
