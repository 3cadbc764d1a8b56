package closing

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

const (
	// positionLag is how long an exchange usually takes at most to show a fill in its positions.
	positionLag = 10 * time.Second
	// latePatience is how long one run waits for a fill that is known. Later runs wait for the rest of the profile's lag.
	latePatience = 15 * time.Second
	// maxFailures is how many closing orders for one position can fail in a row.
	maxFailures = 3
)

var errResumed = errors.New("trading was resumed")

// position is one side of a symbol in a futures or margin market. A broker can list it in several rows.
type position struct {
	Item
	exits
	rows []account.Held // of the last reading
	held account.Held   // the first row that a reading had

	seenAt              time.Time    // when a reading last had rows
	unshown             money.Amount // what fills have opened, although the last reading has no rows
	wasCounted, hasExit bool         // the book or an open order suggests that the position exists
	sent                fills        // the closing orders that the exchange has accepted

	market   account.Conditions
	noRules  error
	isAsked  bool         // the conditions were read after the last order
	sentFor  money.Amount // the size at the last order that the broker may have placed
	sentAt   time.Time    // of that order
	failures int
	failure  error // of the last order, or nil
	isClear  bool  // the exchange has certainly not placed that order
	// hasGivenUp means that the exits were put back after a failure.
	hasGivenUp bool
}

// positionsRun closes the positions in futures and margin markets. They are the account's, and so are the orders in their symbols.
// An exit stays until its position is gone, unless it is in the way of the closing order.
type positionsRun struct {
	*run
	Result
	kinds     []trade.MarketKind
	positions []*position
	unread    error          // of the last reading of the positions
	cancelled []account.Open // as entries
	began     time.Time
	lastRead  book.Reading // the book's, before the run
}

func (r *run) newPositionsRun() *positionsRun {
	isTraded := func(k trade.MarketKind) bool {
		isLeft := slices.ContainsFunc(r.left, func(p book.LeftPosition) bool { return p.Kind == k })
		return isLeft || (r.limits.allowMarket(k) && r.account.Profile.HasMarket(k))
	}
	return &positionsRun{run: r, began: time.Now(), kinds: filter([]trade.MarketKind{trade.Futures, trade.Margin}, isTraded)}
}

func (r *run) closePositions(ctx context.Context) Result {
	w := r.newPositionsRun()
	if len(w.kinds) == 0 {
		return Result{}
	}
	w.lastRead = r.cfg.Controls.Accounts.Ledger().Book(r.Credential).Reading
	orders, err := w.openOrders(ctx)
	if w.readPositions(ctx); w.unread != nil && pause(ctx, 0) {
		w.readPositions(ctx)
	}
	forEach(filter(w.positions, (*position).isDue), func(p *position) {
		asking, cancel := context.WithTimeout(ctx, firstAsk)
		defer cancel()
		w.ask(asking, p)
	})
	if r.DryRun {
		w.findLate(ctx, nil)
		w.count(orders)
	} else {
		err = w.close(ctx, orders)
	}
	if err != nil {
		w.problemf("orders for futures or margin may be open: %v", err)
	}
	if w.unread != nil {
		w.problemf("cannot read the positions, so their stops stay: %v", w.unread)
	} else if w.noHistory != nil {
		w.problemf("the exchange may show a position late, so the stops stay: cannot read its history of orders: %v", w.noHistory)
	}
	for _, p := range filter(w.positions, func(p *position) bool { return p.Orders > 0 || p.Qty.Add(p.unshown).Sign() > 0 }) {
		w.judge(ctx, p)
		item, again := p.Item, attempt(nil)
		item.Notes = slices.Clone(p.Notes)
		if p.mayChange() {
			again = func(ctx context.Context) bool { return r.protectAgain(ctx, p) }
		}
		r.finish(ctx, &item, &p.exits, again)
		w.Items = append(w.Items, item)
	}
	slices.SortStableFunc(w.Items, func(a, b Item) int { return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Side, b.Side)) })
	return w.Result
}

// firstAsk is how long closing waits for a market's rules before its first order. After a refusal, it waits for longer.
const firstAsk = 4 * time.Second

// close cancels the entries, closes the positions, and cancels the exits of those that are gone.
func (w *positionsRun) close(ctx context.Context, orders []account.Open) error {
	kept := w.possibleExits(ctx, orders)
	entries := without(orders, kept)
	_ = w.cancel(ctx, entries) // the last step repeats what fails here
	w.closeAll(ctx, kept, len(entries) > 0)
	forEach(w.positions, func(p *position) { w.protect(ctx, p) })
	if w.isResumed() {
		return errResumed
	}
	err := w.cancelRest(ctx)
	if slices.ContainsFunc(kept, func(o account.Open) bool { return o.IsRead && o.Effect != trade.Reduces }) && w.unread == nil {
		wasLate := w.noHistory != nil || w.hasLatePosition()
		w.closeAll(ctx, nil, true) // such an exit opens a position if it is filled after the closing order
		if wasLate && !w.isResumed() {
			err = w.cancelRest(ctx) // the orders that were kept may have no position any more
		}
	}
	return err
}

func without(all, some []account.Open) []account.Open {
	return filter(all, func(o account.Open) bool { return !slices.ContainsFunc(some, o.Is) })
}

// openOrders returns the selected orders that Warder may cancel. It leaves those that could protect a position which it cannot see.
func (w *positionsRun) openOrders(ctx context.Context) ([]account.Open, error) {
	f := account.Filter{Kinds: w.kinds}
	if w.Scope.Symbol != "" {
		f.Symbols, f.HasSymbol = []string{w.Scope.Symbol}, w.Scope.HasSymbol
	} else {
		f.Symbols = w.symbols()
	}
	orders, err := w.account.Open(ctx, f)
	return filter(orders, func(o account.Open) bool {
		if !slices.Contains(w.kinds, o.Kind) || !w.selects(o.Symbol, o.Kind) {
			return false
		}
		isEntry := o.Kind == trade.Futures && o.IsRead && o.Trigger == "" && o.Effect != trade.Reduces
		isSeen := o.Market != nil && w.readsPositions(o.Market.Name) && o.Market.Kind == o.Kind
		if !isSeen && !isEntry {
			w.problemf("%s has open orders in a %s market whose positions Warder cannot read; cancel and close them at the exchange", o.Symbol, o.Kind)
		}
		return isSeen || isEntry
	}), err
}

func (w *positionsRun) readPositions(ctx context.Context) {
	f := account.Filter{Kinds: w.kinds, Symbols: w.symbols()}
	if w.closesWallets() && w.Scope.Symbol != "" {
		f.Symbols = []string{w.Scope.Symbol}
	}
	rows, err := w.account.Held(ctx, f, w.closesWallets())
	w.unread = err
	for _, p := range w.positions {
		if p.rows = nil; err == nil {
			p.Left = money.Amount{}
		}
	}
	for _, row := range filter(rows, func(row account.Held) bool { return w.Scope.HasSymbol(row.Symbol) }) {
		at := slices.IndexFunc(w.positions, func(p *position) bool { return p.is(row) })
		if at < 0 {
			at, w.positions = len(w.positions), append(w.positions, &position{Symbol: row.Symbol, Kind: row.Kind, Side: row.Side})
		}
		p := w.positions[at]
		if p.seenAt.IsZero() {
			p.Symbol, p.held = row.Symbol, row
		}
		if len(p.rows) == 0 {
			p.seenAt, p.Left, p.unshown = time.Now(), money.Amount{}, money.Amount{}
		}
		p.rows, p.Left = append(p.rows, row), p.Left.Add(row.Qty)
		if p.Qty = money.Max(p.Qty, p.Left); !w.selects(row.Symbol, row.Kind) {
			p.Outcome = NotTheBots
		} else if err := w.account.CanClose(row); err != nil {
			p.failf("%v", err)
		}
	}
}

func (p *position) is(row account.Held) bool {
	isExpected := p.seenAt.IsZero() && book.IsSamePair(p.Symbol, row.Symbol)
	return p.Kind == row.Kind && p.Side == row.Side && (isExpected || p.Symbol == row.Symbol && p.held.Wallet == row.Wallet)
}

func (p *position) isInWallet() bool { return p.held.Wallet != "" }

// hasOrder reports whether an order is for the position's symbol.
func (p *position) hasOrder(o account.Open) bool {
	return p.Kind == o.Kind && symbol.Key(p.Symbol) == symbol.Key(o.Symbol) && cmp.Or(p.held.Wallet, o.List) == o.List
}

// exitsOf returns the orders that may close a part of a position. In one-way mode, a plain order of the other side does that too, up to the
// position's size. The profile can put back only such plain orders.
func (r *run) exitsOf(ctx context.Context, p *position, orders []account.Open) (found []account.Open) {
	room := p.Left.Add(p.unshown)
	orders = filter(orders, func(o account.Open) bool { return p.hasOrder(o) && o.Side != p.Side && room.Sign() > 0 })
	slices.SortStableFunc(orders, func(a, b account.Open) int { // the nearest one first
		if p.Side == "sell" {
			return b.Price.Cmp(a.Price)
		}
		return a.Price.Cmp(b.Price)
	})
	for _, o := range orders {
		if o.MayBeStop() || o.Effect == trade.Reduces || p.Outcome == Failed || p.isInWallet() {
			found = append(found, o)
		} else if _, err := r.account.Replacement(ctx, o, o.Qty); err == nil && !p.held.IsHedged && room.Sign() > 0 {
			found, room = append(found, o), room.Sub(o.Qty.Sub(o.Filled))
		}
	}
	return found
}

// possibleExits returns the exits of the positions, and the orders that may be those of positions which the exchange has not shown.
func (w *positionsRun) possibleExits(ctx context.Context, orders []account.Open) []account.Open {
	kept := filter(orders, func(o account.Open) bool {
		mayBeExit := o.MayBeStop() || w.account.Profile.Account.Closing.IsWallet(o.List) || w.opposesKnownPosition(o)
		return !o.IsRead || o.Effect == trade.Reduces || w.unread != nil && mayBeExit || o.MayBeStop() && !w.showsPositionFor(o)
	})
	for _, p := range w.positions {
		kept = append(kept, without(w.exitsOf(ctx, p, orders), kept)...)
	}
	return append(kept, w.exitsOfUnshown(ctx, without(orders, kept))...)
}

// opposesKnownPosition reports whether the book last had a position or an entry on the other side of an order.
func (r *run) opposesKnownPosition(o account.Open) bool {
	return slices.ContainsFunc(r.cfg.Controls.Accounts.Ledger().Book(r.Credential).Exposures(), func(e book.Exposure) bool {
		return e.Kind == o.Kind && e.Side != o.Side && e.Value.Sign() > 0 && book.IsSamePair(e.Symbol, o.Symbol)
	})
}

// closeAll sends closing orders and reads the positions, until none is left or nothing more can be expected.
func (w *positionsRun) closeAll(ctx context.Context, orders []account.Open, mayHaveChanged bool) {
	compared, mayBeMissing := time.Time{}, false
	for attempt, failedReadings := 0, 0; !w.isResumed(); attempt++ {
		forEach(filter(w.positions, (*position).isDue), func(p *position) { w.send(ctx, p, orders) })
		if w.unread != nil {
			failedReadings++
		}
		if slices.ContainsFunc(w.positions, func(p *position) bool { return p.isDue() && p.isClear && p.failures == maxFailures-1 }) {
			w.findLate(ctx, orders) // the last attempt cancels take-profits, unless the position is gone
		}
		now := w.cfg.Clock()
		isWaiting := slices.ContainsFunc(w.positions, func(p *position) bool {
			return p.isDue() || !p.Left.IsZero() && p.Outcome != Dust && now.Sub(p.sentAt) < positionLag
		})
		isWaiting = isWaiting || mayHaveChanged || w.unread != nil && failedReadings < maxFailures
		if isWaiting {
			compared = time.Time{}
		} else if w.unread == nil && time.Since(compared) >= timing.Cheap {
			mayBeMissing, compared = w.findLate(ctx, orders), time.Now()
		}
		isLate := time.Since(w.began) < latePatience && w.hasLatePosition()
		if !isWaiting && (w.unread != nil || !isLate && !mayBeMissing) {
			return
		}
		if !pause(ctx, attempt) {
			w.problemf("the time has run out before the exchange has confirmed the positions")
			return
		}
		w.readPositions(ctx)
		for _, p := range filter(w.positions, func(p *position) bool { return p.Left.IsZero() }) {
			p.stopAlarm()
		}
		mayHaveChanged = false
	}
}

// isDue reports whether the position needs an order now. After one that may have been placed, it waits until the broker shows another size.
// Only an order that cannot reverse the position is repeated at once after an unknown outcome.
func (p *position) isDue() bool {
	isRepeated := p.failure != nil && (p.isClear || !p.isInWallet())
	return len(p.rows) > 0 && p.Outcome == 0 && p.failures < maxFailures && (isRepeated || p.sentFor != p.Left)
}

// rateWindow is the time in which brokers count the requests for a list.
const rateWindow = 2 * time.Second

// cancelRest cancels all orders but those that protect what is left, and those that are closing it.
func (w *positionsRun) cancelRest(ctx context.Context) error {
	orders, err := w.openOrders(ctx)
	if err != nil && sleep(ctx, rateWindow) { // the earlier readings can have used up the broker's rate
		orders, err = w.openOrders(ctx)
	}
	if cancelErr := w.cancel(ctx, w.withoutExits(ctx, orders)); cancelErr != nil {
		return cancelErr
	}
	return err
}

func (w *positionsRun) withoutExits(ctx context.Context, orders []account.Open) []account.Open {
	var kept []account.Open
	if w.mayLackPosition() {
		kept = w.possibleExits(ctx, orders)
	}
	for _, p := range w.positions {
		if exits := w.exitsOf(ctx, p, orders); len(exits) > 0 {
			p.notef("its remaining stops and exits stay open")
			kept = append(kept, exits...)
		}
	}
	return without(orders, kept)
}

func (w *positionsRun) cancel(ctx context.Context, orders []account.Open) error {
	left, err := w.account.Cancel(ctx, orders)
	cancelled := without(orders, left)
	w.count(cancelled)
	w.cancelled = append(w.cancelled, cancelled...)
	return err
}

// count adds orders to the positions in their symbols. A symbol without a position gets an entry without a side.
func (w *positionsRun) count(orders []account.Open) {
	for _, o := range orders {
		at := slices.IndexFunc(w.positions, func(p *position) bool { return p.hasOrder(o) && (p.Side == "" || p.Qty.Add(p.unshown).Sign() > 0) })
		if at < 0 {
			at, w.positions = len(w.positions), append(w.positions, &position{Symbol: o.Symbol, Kind: o.Kind})
		}
		w.positions[at].Orders++
	}
}

// judge sets the outcome of a position.
func (w *positionsRun) judge(ctx context.Context, p *position) {
	if w.DryRun && p.isDue() {
		_, p.failure = w.prepare(ctx, p)
	}
	if p.Left.IsZero() || p.Outcome == Dust {
		p.release()
	}
	if !p.unshown.IsZero() {
		p.Qty, p.Left = money.Max(p.Qty, p.unshown), p.unshown
	}
	p.isLate = !p.Left.IsZero() && (p.isLate || p.sentFor == p.Left && p.failure == nil && len(p.all) == 0)
	mayBeOpen := !p.Left.IsZero() || w.mayLackPosition()
	for _, o := range filter(w.cancelled, func(o account.Open) bool { return p.hasOrder(o) && o.Side != p.Side && mayBeOpen }) {
		if !p.has(func(x *exit) bool { return x.Is(o) }) {
			p.notef("the order %s is cancelled, because it could open a position: %s", o.ID, describe(o))
		}
	}
	switch {
	case p.Outcome == NotTheBots:
		p.notef("the limit does not allow this symbol; to close it, name the credential and the symbol")
	case p.Outcome != 0 && !p.Left.IsZero():
	case w.DryRun && p.failure != nil:
		p.failf("the position cannot be closed now: %v", p.failure)
	case w.DryRun:
		p.Outcome = Planned
	case p.Side == "" && (w.mayLackPosition() || slices.ContainsFunc(w.positions, func(o *position) bool { return o.Symbol == p.Symbol && o.isLate })):
		p.Outcome = Unknown
		p.notef("Warder cannot read whether the symbol has a position")
	case p.Left.IsZero():
		p.Outcome = Closed
	case p.sentFor == p.Left:
		p.Outcome, p.InDoubt = Unknown, p.Left
		if p.notef("a closing order was sent, but the exchange has not shown that the position is gone"); p.failure != nil {
			p.notef("%v", p.failure)
		}
	case p.isLate:
		p.Outcome, p.InDoubt = Unknown, p.Left
		p.notef("the exchange's positions do not show the latest fills yet")
	case p.failure != nil:
		p.failf("the closing order has failed: %v", p.failure)
	default:
		p.failf("the time has run out")
	}
}
