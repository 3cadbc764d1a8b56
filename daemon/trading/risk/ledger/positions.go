package ledger

import (
	"context"
	"maps"
	"slices"
	"time"

	"warder/daemon/core/cache"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
)

const (
	// maxPositionsAge is for how long the settings of the last positions stand in for a broker's answer.
	maxPositionsAge = 10 * time.Minute
	// positionLag is how long a broker's positions can lack a fill.
	positionLag = 15 * time.Second
	// askPause is the shortest time between two reads that refused orders cause for one symbol.
	askPause = 2 * time.Second
	// keptOrders is how many entries each part of [recentOrders] certainly keeps.
	keptOrders = 1024
)

// readPositions are the futures positions in one symbol.
type readPositions struct {
	all  []trade.Position
	read time.Time
}

// recentOrders is what a node remembers in order to recognize exits. It never admits more risk, so it need not be stored.
type recentOrders struct {
	entered cache.Generations[Slot, time.Time]          // when the node last sent a futures entry
	exits   cache.Generations[string, trade.OrderFacts] // by ID; also the spot sales
	exitIDs cache.Generations[orderName, string]        // their IDs
	asked   cache.Generations[question, attempt]
}

// question is something that a node asks a broker about a symbol.
type question struct{ about, symbol string }

// NoteSent remembers an order that the broker may have placed. id is "" if the broker has named none.
func (l *Ledger) NoteSent(of credential.Handle, o *trade.OrderFacts, id string) {
	if id != "" && mayBeExit(o) {
		l.book(of).noteExit(id, o)
	}
	if o.Kind != trade.Futures || o.Effect != trade.Increases || o.Amends {
		return
	}
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.recent.entered.Put(Slot{Symbol: o.Symbol, Side: o.Side}, l.cfg.Clock(), keptOrders)
}

// ask calls read, and reports whether it has succeeded. Within askPause of the last call, it reports that one's result instead.
func (b *book) ask(ctx context.Context, q question, read func(context.Context, Account) error) bool {
	b.mu.Lock()
	last, _ := b.recent.asked.Get(q)
	isRecent := b.cfg.Clock().Sub(last.ended).Abs() < askPause
	if !isRecent { // further callers do not ask too
		b.recent.asked.Put(q, attempt{ended: b.cfg.Clock(), err: last.err}, keptOrders)
	}
	b.mu.Unlock()
	if isRecent {
		return last.err == nil
	}
	err := b.readForExit(ctx, read)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.recent.asked.Put(q, attempt{ended: b.cfg.Clock(), err: err}, keptOrders)
	return err == nil
}

func (b *book) readForExit(ctx context.Context, read func(context.Context, Account) error) error {
	ctx, cancel := context.WithTimeout(ctx, exitWait)
	defer cancel()
	reader, _, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return err
	}
	return read(ctx, reader)
}

func (b *book) positionsIn(name string) func(context.Context, Account) error {
	return func(ctx context.Context, reader Account) error {
		positions, err := reader.Positions(ctx, account.Filter{Symbols: []string{name}, Kinds: []trade.MarketKind{trade.Futures}})
		if err == nil {
			b.notePositions([]string{name}, positions)
		}
		return err
	}
}

// RefreshPositions reads the futures positions in a symbol, and reports whether the broker has answered.
func (l *Ledger) RefreshPositions(ctx context.Context, of credential.Handle, name string) bool {
	b := l.book(of)
	return b.ask(ctx, question{"positions", name}, b.positionsIn(name))
}

// Holds reports whether there is a one-way futures position on a side, as far as this node knows. Entries count too, because positions
// can be late. With isFresh, only the latest ones do.
func (l *Ledger) Holds(of credential.Handle, name, side string, isFresh bool) bool {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	read := b.positions[name]
	if slices.ContainsFunc(read.all, func(p trade.Position) bool { return p.IsHedged }) {
		return false
	}
	entered, _ := b.recent.entered.Get(Slot{Symbol: name, Side: side})
	if slices.ContainsFunc(read.all, func(p trade.Position) bool { return p.Side == side }) || l.cfg.Clock().Sub(entered) <= positionLag {
		return true
	}
	isHeld := func(e Exposure) bool {
		return e.Kind == trade.Futures && e.Side == side && e.Symbol == name && e.Value.Sign() > 0
	}
	return !isFresh && (entered.After(read.read.Add(-positionLag)) && !entered.IsZero() || slices.ContainsFunc(b.copy.exposures(), isHeld)) // also other nodes' entries
}

// MayHoldPosition reports whether this node knows of coins, positions or orders of a credential's bots. A futures entry that the node has
// ever sent counts too, and so does a recent cancellation.
func (l *Ledger) MayHoldPosition(of credential.Handle) bool {
	l.mu.Lock()
	b := l.books[of]
	l.mu.Unlock()
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	newer, older := b.recent.entered.Sizes()
	return newer+older+len(b.settled)+len(b.copy.Orders)+len(b.copy.Reading.Exposures) > 0 || l.cfg.Clock().Sub(b.lastCancellation) < IdleInterval ||
		slices.ContainsFunc(b.copy.Coins, func(c *coins) bool { return c.Qty.Add(c.Unconfirmed).Add(c.Credit).Sign() > 0 })
}

// LacksReading reports whether an entry would have to wait for a reading of the account.
func (l *Ledger) LacksReading(of credential.Handle, needs *Needs) bool {
	return needs != nil && l.book(of).current().admitsEntries(needs, l.cfg.Clock()) != nil
}

// Positions reads the account's positions in a symbol, as the broker writes it. If the broker does not answer, it returns those that this
// node has read within [maxPositionsAge].
func (l *Ledger) Positions(ctx context.Context, of credential.Handle, name string) []trade.Position {
	b := l.book(of)
	_ = b.readForExit(ctx, b.positionsIn(name))
	b.mu.Lock()
	defer b.mu.Unlock()
	if last := b.positions[name]; l.cfg.Clock().Sub(last.read).Abs() <= maxPositionsAge {
		return slices.Clone(last.all)
	}
	return nil
}

// ForgetSettings drops what this node has read about the settings of the positions in a symbol, because a bot changes their leverage.
func (l *Ledger) ForgetSettings(of credential.Handle, name string) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	for other, read := range b.positions {
		for i := 0; i < len(read.all) && isSamePair(other, name); i++ {
			read.all[i].Leverage, read.all[i].MarginMode = zero, ""
		}
	}
}

// notePositions replaces what this node knows about the futures positions in some symbols.
func (b *book) notePositions(symbols []string, positions []trade.Position) {
	b.mu.Lock()
	defer b.mu.Unlock()
	read := map[string]readPositions{}
	for _, p := range positions {
		if p.Kind == trade.Futures {
			read[p.Symbol] = readPositions{append(read[p.Symbol].all, p), b.cfg.Clock()}
		}
	}
	maps.DeleteFunc(b.positions, func(name string, _ readPositions) bool {
		return selects(account.Filter{Symbols: symbols}, name, trade.Futures)
	})
	maps.Copy(b.positions, read)
}
