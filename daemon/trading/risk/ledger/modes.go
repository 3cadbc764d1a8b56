package ledger

import (
	"context"
	"errors"
	"slices"
	"time"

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
	b.readingModes.Clear()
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
	if err == nil && !slices.Equal(modes, b.current().Modes) && !b.cfg.Outage.IsSeparated() {
		ctx, cancel := context.WithTimeout(ctx, tick) // an exit waits, and the quorum may just have been lost
		defer cancel()
		_ = b.update(ctx, func(_ *kv.Tx, r *record) error { r.Modes = modes; return nil }) // only for other nodes, which can read them too
	}
	return modes, err
}
