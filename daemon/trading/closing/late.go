package closing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader/snapshot"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// fills are orders with what they have filled.
type fills []trade.ListedOrder

// of returns the orders in a position's symbol, the oldest first.
func (all fills) of(p *position) fills {
	own := filter(all, func(o trade.ListedOrder) bool { return o.Kind == p.Kind && book.IsSamePair(o.Symbol, p.Symbol) })
	slices.SortStableFunc(own, snapshot.ByAge)
	return own
}

// has reports whether an order is among them. One whose answer was lost is known by its size and its time.
func (all fills) has(o trade.ListedOrder) bool {
	return slices.ContainsFunc(all, func(other trade.ListedOrder) bool {
		return other.ID == o.ID || o.ID == "" && other.Side == o.Side && cmp.Or(other.Qty, other.Filled) == o.Qty && o.Created.Sub(other.Created) < timing.ClockError
	})
}

// replay returns what the fills leave open on one side, what the other side has filled since the last entry, and the balance of both sides.
// A plain order of the other side does not lower open: in hedge mode, it opens a second position.
func (all fills) replay(side string) (open, opposed, net money.Amount) {
	for _, o := range filter(all, func(o trade.ListedOrder) bool { return o.Filled.Sign() > 0 }) {
		switch reduces := o.Effect == trade.Reduces || o.Forced; {
		case o.Side == side && reduces:
			net = net.Add(o.Filled)
		case o.Side == side:
			open, opposed, net = open.Add(o.Filled), money.Amount{}, net.Add(o.Filled)
		case reduces:
			open = positive(open.Sub(o.Filled))
			fallthrough
		default:
			opposed, net = opposed.Add(o.Filled), net.Sub(o.Filled)
		}
	}
	return open, opposed, net
}

// findLate compares the positions with the book and the exchange's history of orders, and sets unshown, isLate and noHistory. It reports
// whether a position may be missing without such proof: the exchange gets positionLag to show that one.
func (w *positionsRun) findLate(ctx context.Context, exits []account.Open) (mayBeMissing bool) {
	ctx, cancel := context.WithTimeout(ctx, timing.Cheap)
	defer cancel()
	ledger, times := w.cfg.Controls.Accounts.Ledger(), snapshot.TimesAt(w.account.Profile)
	isCounted := w.limits.limitPositions() && !w.cfg.Controls.Rules.Outage().IsSeparated()
	status, err := ledger.Status(ctx, w.Credential, isCounted)
	isCounted = isCounted && err == nil && status.Unread == nil
	now, current := w.cfg.Clock(), ledger.Book(w.Credential)
	entries, age := fills(current.LateEntries(times, now)), times.Lag
	for i, o := range entries {
		w.at(o.Symbol, o.Kind, o.Side)
		age, entries[i].Created = max(age, now.Sub(o.Created)), w.account.Clock().Add(o.Created.Sub(now))
	}
	for _, e := range slices.Concat(w.lastRead.Exposures, current.Reading.Exposures) {
		w.at(e.Symbol, e.Kind, e.Side).wasCounted = true
	}
	for _, o := range exits {
		w.at(o.Symbol, o.Kind, trade.OppositeSide(o.Side)).hasExit = true
	}
	history, unread := w.readHistory(ctx, age+timing.ClockError)
	for i, o := range history {
		isIt := func(sent trade.ListedOrder) bool { return fills{o}.has(sent) }
		if slices.ContainsFunc(w.at(o.Symbol, o.Kind, trade.OppositeSide(o.Side)).sent, isIt) { // not every closing order has a flag
			history[i].Effect = trade.Reduces
		}
		w.at(o.Symbol, o.Kind, o.Side)
	}
	for _, p := range filter(w.positions, func(p *position) bool { return p.Side != "" && p.Outcome == 0 }) {
		listed, late := history.of(p), filter(entries.of(p), func(o trade.ListedOrder) bool { return o.Side == p.Side })
		unlisted := filter(slices.Concat(late, p.sent), func(o trade.ListedOrder) bool { return !listed.has(o) })
		open, opposed, _ := append(listed, unlisted...).of(p).replay(p.Side)
		isGone := p.Left.Sign() > 0 && open.IsZero() && !opposed.Less(p.Left) && !p.lacksAny()
		isShownToBook := slices.ContainsFunc(current.Reading.Exposures, func(e book.Exposure) bool { return w.at(e.Symbol, e.Kind, e.Side) == p })
		hasOnlyEntries := len(late) == 0 && !current.Reading.HasPosition(p.Symbol, p.Kind, p.Side)
		switch {
		case !p.Left.IsZero() || p.isInWallet():
			open = money.Amount{}
		case !isCounted:
		case isShownToBook && hasOnlyEntries && open.Sign() > 0:
			if w.isFlatToday(ctx, p) { // the history's fills were a round trip
				open = money.Amount{}
			}
		case isShownToBook: // its reading can be newer than the run's
			open = money.Max(open, p.unshown)
		case len(late) == 0, open.Sign() > 0 && len(unlisted) == 0 && len(late) == len(entries.of(p)) && w.isFlatToday(ctx, p):
			open = money.Amount{}
		}
		p.unshown, p.isLate = open, open.Sign() > 0 || isGone
		isExpected := p.hasExit || len(unlisted) > 0 || (p.wasCounted || !p.Qty.IsZero()) && opposed.IsZero()
		isSold := !p.sentAt.IsZero() && p.failure == nil
		mayBeMissing = mayBeMissing || isExpected && !isSold && p.Left.IsZero() && time.Since(cmp.Or(p.seenAt, w.began)) < positionLag
	}
	needsHistory := !isCounted || slices.ContainsFunc(entries, isUnstated)
	isBlind := unread != nil && needsHistory && !errors.Is(unread, account.ErrUnsupported) && !errors.Is(unread, account.ErrNoAccess)
	w.noHistory = nil
	if isBlind && now.Sub(w.haltedAt) < times.Lag {
		w.noHistory = unread
	}
	return mayBeMissing || isBlind && time.Since(w.began) < positionLag
}

// isUnstated reports whether only the history can say what a late entry of the book has filled.
func isUnstated(o trade.ListedOrder) bool { return o.ID != "" && o.Filled.IsZero() }

func (w *positionsRun) hasLatePosition() bool {
	return slices.ContainsFunc(w.positions, func(p *position) bool { return p.isLate })
}

// mayLackPosition reports whether the run cannot rule out a position that it does not see.
func (w *positionsRun) mayLackPosition() bool { return w.unread != nil || w.noHistory != nil }

func (w *positionsRun) showsPositionFor(o account.Open) bool {
	return slices.ContainsFunc(w.positions, func(p *position) bool { return p.hasOrder(o) && !p.Left.IsZero() })
}

// exitsOfUnshown returns the plain orders that close a position which the exchange does not show yet. The latest fills and those of the day must
// both leave that position, because the latest ones can be plain exits themselves. If a history cannot be read in time, the fills that
// are already known decide.
func (w *positionsRun) exitsOfUnshown(ctx context.Context, orders []account.Open) []account.Open {
	known := fills(w.cfg.Controls.Accounts.Ledger().Book(w.Credential).LateEntries(snapshot.TimesAt(w.account.Profile), w.cfg.Clock()))
	for i, o := range known {
		if isUnstated(o) && !slices.ContainsFunc(slices.Concat(orders, w.cancelled), func(open account.Open) bool { return open.ID == o.ID }) {
			known[i].Filled = o.Qty
		}
	}
	orders = filter(orders, func(o account.Open) bool { return !o.IsHedged && !w.showsPositionFor(o) })
	for _, read := range []struct{ age, wait time.Duration }{ // the entries stay open during each wait
		{w.account.Profile.Account.LongestLag() + timing.ClockError, time.Second}, {timing.History, 3 * time.Second},
	} {
		if len(orders) == 0 {
			break
		}
		var closed []*position
		for _, o := range orders {
			closed = slicesx.AppendNew(closed, w.at(o.Symbol, o.Kind, trade.OppositeSide(o.Side)))
		}
		reading, cancel := context.WithTimeout(ctx, read.wait)
		if history, err := w.readHistory(reading, read.age); err == nil {
			known = history
		}
		cancel()
		var exits []account.Open
		for _, p := range closed {
			_, _, net := known.of(p).replay(p.Side)
			exits = append(exits, w.exitsOf(ctx, &position{Item: p.Item, unshown: net}, orders)...)
		}
		orders = exits
	}
	return orders
}

// isFlatToday reports whether a day's purchases and sales in a symbol are equal. An entry that the book waits for was then a plain exit.
func (w *positionsRun) isFlatToday(ctx context.Context, p *position) bool {
	day, err := w.readHistory(ctx, timing.History)
	_, _, net := day.of(p).replay(p.Side)
	return err == nil && net.IsZero()
}

func (w *positionsRun) readHistory(ctx context.Context, age time.Duration) (fills, error) {
	symbols := w.limits.symbols()
	symbols = append(symbols, slicesx.Map(w.positions, func(p *position) string { return p.Symbol })...)
	return w.account.History(ctx, w.kinds, filter(symbols, w.Scope.HasSymbol), w.account.Clock().Add(-min(age, timing.History)))
}

// at returns the position on one side of a symbol. It adds an empty one if that side is to be closed.
func (w *positionsRun) at(name string, kind trade.MarketKind, side string) *position {
	for _, p := range w.positions {
		if p.Kind == kind && p.Side == side && book.IsSamePair(p.Symbol, name) {
			return p
		}
	}
	p := &position{Symbol: name, Kind: kind, Side: side}
	if slices.Contains(w.kinds, kind) && w.selects(name, kind) {
		w.positions = append(w.positions, p)
	}
	return p
}

func (all botLimits) limitPositions() bool {
	return !slices.ContainsFunc(all, func(l risk.Limits) bool { return !l.LimitPositions() })
}

// withholdUnshown withholds the coins that the balance lacks soon after an order, so that they keep their stops.
func (c *coins) withholdUnshown() {
	lacking := c.holding.Qty.Sub(c.withheld).Sub(c.Qty)
	if c.isDust(lacking) || lacking.Mul(money.Int(100)).Less(c.holding.Qty) { // fees explain that
		return
	}
	for _, o := range c.cfg.Controls.Accounts.Ledger().Book(c.Credential).Ended.Orders {
		isRecent := c.cfg.Clock().Sub(time.Unix(o.At, 0)) < c.account.Profile.Account.LongestLag()
		if isRecent && book.IsSamePair(o.Symbol, c.Symbol) && c.withheld.IsZero() {
			c.withheld, c.whyWithheld, c.isLate = lacking, "the exchange's balance does not show them yet", true
		}
	}
}
