package ledger

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
)

// Needs says what the limits of a credential need to know about its account.
type Needs struct {
	book.Rules
	Filter    account.Filter // the symbols and kinds of markets of all limits on positions and losses
	Positions bool           // a position is limited
	// LossFilter selects the symbols and kinds of markets whose results count for the loss.
	LossFilter account.Filter
	Margin     money.Amount // for open market orders, as in [Prices]
}

// SetScope computes Scope from the other fields.
func (n *Needs) SetScope() {
	text := fmt.Append(nil, n.Filter, n.Positions, n.CountsLoss(), n.LossFilter, n.Margin.Units())
	if n.IsDedicated { // a node of an earlier release must compute the same scope for a shared account
		text = append(text, " dedicated"...)
	}
	digest := sha256.Sum256(text)
	n.Scope = hex.EncodeToString(digest[:8])
}

// selects reports whether a spot symbol is among those of a filter. A filter without symbols selects none.
func selects(f account.Filter, name string) bool {
	return len(f.Symbols) > 0 && f.Selects(name, trade.Spot)
}

var noNeeds Needs

// needs is Config.Needs, but never nil.
func (r *replica) needs() *Needs {
	if needs := r.cfg.Needs(r.of); needs != nil {
		return needs
	}
	return &noNeeds
}

// AdmitEntries returns nil if there is a fresh reading, and no loss is at its limit. It reads the account if necessary. The error wraps
// [book.ErrUnread], or is [book.ErrTooManyOrders] or a [*book.LossError].
func (l *Ledger) AdmitEntries(ctx context.Context, of credential.Handle, needs *Needs) error {
	r := l.replica(of)
	admits := func() error { return r.current().AdmitsEntries(&needs.Rules, l.now()) }
	unread := func(err error) error { return fmt.Errorf("%w: %s", book.ErrUnread, err) } //nolint:errorlint // the kind of the exchange's error must not decide what the bot is told
	if err := r.followKey(ctx); err != nil {
		return unread(err)
	}
	l.noteActivity(of, func(a *activity, now time.Time) { a.lastEntry = now })
	if admits() == nil {
		return nil
	}
	if err := r.reload(ctx); err != nil || admits() == nil {
		return err
	}
	if r.current().Day.IsHalted { // an operator has resumed trading, or the order would not have come this far
		l.NoteChange(of)
	}
	if err := r.readForOrder(ctx); errors.Is(err, reader.ErrBusy) {
		return err
	} else if err != nil {
		return unread(err)
	}
	return admits()
}

// readForOrder is read for a request. Other orders wait for the result, so the reading outlasts ctx.
func (r *replica) readForOrder(ctx context.Context) error {
	return r.await(ctx, func(work context.Context) error { return r.read(ctx, work) })
}

// read reads the account and stores the result, unless another caller has just done that. ctx ends the wait for that caller, and work ends
// this reading.
func (r *replica) read(ctx, work context.Context) error {
	needs := r.needs()
	r.mu.Lock()
	since := r.now()
	if !r.hasChanged && r.copy.Reading.Scope == needs.Scope {
		since = since.Add(-timing.Tick)
	}
	r.mu.Unlock()
	return r.cfg.Reader(r.of).Share(ctx, "the book "+needs.Scope, since, func() error {
		r.noteActivity(r.of, func(a *activity, now time.Time) { a.hasChanged, a.lastRead = false, now })
		reading, cancel := context.WithTimeout(r.cfg.WithKey(work, r.of), timing.Read)
		defer cancel()
		err := r.readAndStore(reading, needs)
		r.mu.Lock()
		defer r.mu.Unlock()
		if err != nil && !r.isFailing && work.Err() == nil && !errors.Is(err, credential.ErrNotFound) { // a limit can outlive its credential
			r.cfg.Logger.WarnContext(ctx, "cannot read an account; entries that need the reading are refused", "credential", r.of, "error", err)
		}
		r.isFailing = err != nil
		return err
	})
}

// reading collects one snapshot of an account.
type reading struct {
	*replica
	exchange exchange
	needs    *Needs
	before   *book.Book
	s        book.Snapshot
}

// readAndStore stores what it can read. Without the open orders, that is nothing: the bots' coins may have been sold.
func (r *replica) readAndStore(ctx context.Context, needs *Needs) error {
	e, err := r.open(ctx)
	if err != nil {
		return err
	}
	if err := r.flush(ctx); err != nil { // so that this node's last orders are looked up too
		return err
	}
	if err := r.identifyKey(ctx); err != nil {
		return err
	}
	g, now := &reading{replica: r, exchange: e, needs: needs, before: r.current()}, r.now()
	g.s.Reading = book.Reading{Began: now, Scope: needs.Scope, By: r.process, Interval: r.nextInterval(e.Profile, needs)}
	g.s.Rules, g.s.Orders = &needs.Rules, book.Report{Times: TimesAt(e.Profile), Began: now}
	// Prices come before balances, because a split changes both. Balances come before orders, so they show no sale that the orders lack.
	// Orders come before positions. An order that is filled in between then counts twice, and not never.
	missing := cmp.Or(g.readPrices(ctx), g.readBalances(ctx))
	if err := g.readOrders(ctx); err != nil {
		return cmp.Or(missing, fmt.Errorf("open orders: %w", err))
	}
	missing = cmp.Or(missing, g.valueEntries(ctx), g.readPositions(ctx), g.readLoss(ctx))
	g.s.IsPartial = missing != nil
	r.noteActivity(r.of, func(a *activity, _ time.Time) { g.s.LastCancellation = a.lastCancellation })
	stored := r.update(ctx, func(tx *kv.Tx, b *book.Book) error {
		if read := g.before.Key.Account; read != "" && b.Key.Account != read {
			return errors.New("the API key changed while Warder read the account")
		}
		isHalted := true
		if b.Day.IsHalted {
			if isHalted, err = r.cfg.IsHalted(tx, r.of); err != nil {
				return err
			}
		}
		b.ApplyReading(&g.s, !isHalted, r.now())
		return nil
	})
	return cmp.Or(missing, stored)
}

// readPrices reads the prices of the coins that bots own or are trading, for the symbols of the limits.
func (g *reading) readPrices(ctx context.Context) (missing error) {
	s, dust := &g.s, zero
	s.Prices = map[string]money.Amount{}
	for _, p := range g.before.NeededPrices() {
		isSelected := selects(g.needs.Filter, p.Symbol)
		if !isSelected {
			s.Unpriced = append(s.Unpriced, p.Symbol)
			if !p.HadPrice || !g.before.Formats.Leeway || !g.needs.CountsLoss() { // otherwise the loss needs one last price
				continue
			}
		}
		price, err := g.cfg.Prices.Price(ctx, g.exchange.Market(p.Market), p.Symbol)
		switch {
		case err == nil:
			s.Prices[p.Symbol] = price
		case !isSelected:
		case g.needs.Dust.Less(dust.Add(p.Value)):
			missing = cmp.Or(missing, fmt.Errorf("the price of %s: %w", p.Symbol, err))
		default:
			dust = dust.Add(p.Value)
			if !g.needs.Dust.Less(p.Common) { // otherwise their next price counts for the loss
				s.Unpriced = append(s.Unpriced, p.Symbol)
			}
			if p.HadPrice {
				s.Delisted = append(s.Delisted, p.Symbol)
			}
		}
	}
	return missing
}

func (g *reading) readOrders(ctx context.Context) (err error) {
	filter := filterFor(g.before.Orders)
	if g.needs.Positions {
		filter = account.Filter{Symbols: slices.Concat(g.needs.Filter.Symbols, filter.Symbols), Kinds: g.needs.Filter.Kinds}
		for _, o := range g.before.Orders {
			if len(filter.Kinds) > 0 {
				filter.Kinds = appendNew(filter.Kinds, o.Kind)
			}
		}
	}
	if len(filter.Symbols) == 0 {
		return nil
	}
	if g.s.Orders.Open, err = g.exchange.inOwnTime(g.exchange.OpenOrders(ctx, filter)); err == nil {
		_ = g.exchange.lookUp(ctx, &g.s.Orders, g.before.Orders, maxLookups) // an order that was not looked up keeps counting in full
	}
	return err
}

// valueEntries values the open orders that can increase a position, apart from the spot orders that the book follows.
func (g *reading) valueEntries(ctx context.Context) error {
	for i := range g.s.Orders.Open {
		o := &g.s.Orders.Open[i]
		isExit := o.Effect == trade.Reduces || o.Kind == trade.Spot && o.Side == book.Sell || slices.Contains(g.before.Modes, o.ReducesInMode)
		if !g.needs.Positions || isExit || o.Kind == trade.Spot && g.before.FindOrder(o.Symbol, o.ID) != nil {
			continue
		}
		value, err := UnfilledValue(ctx, g.cfg.Prices, o, g.needs.Margin)
		if err != nil {
			return err
		}
		for _, side := range Sides(o.Side) {
			g.s.Entries = append(g.s.Entries, book.ListedEntry{Exposure: book.Exposure{Slot: book.Slot{Symbol: o.Symbol, Kind: o.Kind, Side: side}, Value: value}, ID: o.ID})
		}
	}
	return nil
}

// UnfilledValue returns the most that the rest of an open order can cost.
func UnfilledValue(ctx context.Context, prices Prices, o *trade.ListedOrder, margin money.Amount) (money.Amount, error) {
	if o.NoValue || o.Qty.IsZero() && o.Notional.IsZero() {
		return zero, fmt.Errorf("the exchange does not say how much the order or strategy %s for %s (%s) can cost; stop it at the exchange", o.ID, o.Symbol, o.List)
	}
	value, err := prices.Value(ctx, o.OrderFacts, margin)
	if err != nil {
		return zero, fmt.Errorf("the open order %s for %s: %w", o.ID, o.Symbol, err)
	}
	return value.Sub(book.Scale(value, money.Min(o.Filled, o.Qty), o.Qty)), nil
}

// Sides returns the sides on which an order counts: its own, or both if it is unknown.
func Sides(side string) []string {
	if side == "" {
		return []string{book.Buy, book.Sell}
	}
	return []string{side}
}

// readPositions reads the positions. If they lack an entry that a stop may have closed, it asks the exchange's history.
func (g *reading) readPositions(ctx context.Context) (err error) {
	if !g.needs.Positions {
		return nil
	}
	if g.s.Positions, err = g.exchange.Positions(ctx, g.needs.Filter); err != nil {
		return fmt.Errorf("positions: %w", err)
	}
	for _, p := range g.s.Positions {
		value, err := g.cfg.Prices.Worth(ctx, p.OrderFacts)
		if err != nil {
			return fmt.Errorf("the position in %s: %w", p.Symbol, err)
		}
		g.s.AddExposure(book.Exposure{Slot: book.Slot{Symbol: p.Symbol, Kind: p.Kind, Side: p.Side}, Value: value})
	}
	history, hasHistory := g.exchange.Source.(reader.FillSource)
	if unshown := g.before.UnshownEntries(&g.s); hasHistory && len(unshown) > 0 {
		filter := filterFor(unshown)
		filter.Lists, filter.Kinds = nil, []trade.MarketKind{unshown[0].Kind} // a stop can be in another list
		if ended, err := history.RecentFills(ctx, filter, unshown[0].Sent.Add(g.exchange.ahead-timing.ClockError)); err == nil {
			g.s.EndedFutures = ended
		}
	}
	return nil
}
