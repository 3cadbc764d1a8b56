package ledger

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/keystore/kv"
)

// modesLife is how long a node relies on the modes of an account without reading them again.
const modesLife = time.Minute

// exitWait is how long an exit or a setting waits for the broker, if it can go on without the answer.
const exitWait = 1500 * time.Millisecond

// HasMode reports whether an account has a mode, such as one-way positions. If the broker does not answer, the last known modes count: a bot
// must not lose its exit.
func (l *Ledger) HasMode(ctx context.Context, of credential.Handle, mode string) bool {
	b := l.book(of)
	b.mu.Lock()
	isKnown := slices.Contains(b.modes, mode)
	age := l.cfg.Clock().Sub(b.modesRead).Abs()
	b.mu.Unlock()
	if isKnown && age < modesLife || age < listingDelay {
		return isKnown
	}
	modes, err := b.readModes(ctx)
	if err != nil {
		l.cfg.Logger.WarnContext(ctx, "cannot read the modes of an account; the last known ones count", "credential", of, "error", err)
		_ = b.reload(ctx)
		modes = b.current().Modes
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if err == nil || modes != nil {
		b.modes = modes
	}
	b.modesRead = l.cfg.Clock()
	return slices.Contains(b.modes, mode)
}

// HadMode is like HasMode, but does not ask again for a mode that this node has seen. An entry should not wait for the exchange.
func (l *Ledger) HadMode(ctx context.Context, of credential.Handle, mode string) bool {
	b := l.book(of)
	b.mu.Lock()
	isKnown := slices.Contains(b.modes, mode)
	b.mu.Unlock()
	return isKnown || l.HasMode(ctx, of, mode)
}

// ForgetModes makes this node read an account's modes again, because a request may have changed them.
func (l *Ledger) ForgetModes(of credential.Handle) {
	b := l.book(of)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.modesRead = time.Time{}
}

func (b *book) readModes(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	reader, _, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return nil, err
	}
	modes, err := reader.Modes(ctx)
	if partial, ok := errors.AsType[*account.PartialModesError](err); ok {
		b.mu.Lock()
		lastKnown := b.modes
		b.mu.Unlock()
		if lastKnown == nil {
			lastKnown = b.current().Modes
		}
		modes, err = partial.With(lastKnown), nil
	}
	if err == nil && !slices.Equal(modes, b.current().Modes) {
		_ = b.update(ctx, func(_ *kv.Tx, r *record) error { r.Modes = modes; return nil }) // only for other nodes, which can read them too
	}
	return modes, err
}

// maxPositionsAge is for how long the last positions stand in for a broker's answer.
const maxPositionsAge = 10 * time.Minute

// readPositions are the futures positions in one symbol.
type readPositions struct {
	all  []trade.Position
	read time.Time
}

// Positions reads the account's positions in a symbol, as the broker writes it. If the broker does not answer, it returns those that this
// node has read within [maxPositionsAge].
func (l *Ledger) Positions(ctx context.Context, of credential.Handle, name string) []trade.Position {
	ctx, cancel := context.WithTimeout(ctx, exitWait)
	defer cancel()
	b := l.book(of)
	if reader, _, err := l.cfg.Open(ctx, of); err == nil {
		if positions, err := reader.Positions(ctx, account.Filter{Symbols: []string{name}, Kinds: []trade.MarketKind{trade.Futures}}); err == nil {
			b.notePositions([]string{name}, positions)
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if last := b.positions[name]; l.cfg.Clock().Sub(last.read).Abs() <= maxPositionsAge {
		return last.all
	}
	return nil
}

// ForgetPositions drops what this node has read about the positions in a symbol, because a bot changes their leverage.
func (l *Ledger) ForgetPositions(of credential.Handle, name string) {
	l.book(of).notePositions([]string{name}, nil)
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
