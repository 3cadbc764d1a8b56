package closing

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

const (
	// positionLag is how long a broker may take to show a fill in its positions.
	positionLag = 10 * time.Second
	// maxFailures is how many closing orders for one position can fail in a row.
	maxFailures = 3
	maxAtOnce   = 8 // positions
)

// position is one side of a symbol in a futures or margin market. A broker can list it in several rows.
type position struct {
	Item
	exits
	market *trade.Market
	rows   []account.Held // of the last reading

	lot      *accountspec.Lot // nil until it is read
	sentFor  money.Amount     // the size at the last order that the broker may have placed
	sentAt   time.Time        // of that order
	failures int
	failure  error // of the last order, or nil
}

// positionsRun closes the positions in futures and margin markets. They are the account's, and so are the orders in their symbols.
// A stop stays until its position is gone, unless the profile says that it must make way.
type positionsRun struct {
	*run
	Result
	kinds     []trade.MarketKind
	positions []*position
	unread    error // of the last reading of the positions
}

func (r *run) closePositions(ctx context.Context) Result {
	w := &positionsRun{run: r, kinds: filter([]trade.MarketKind{trade.Futures, trade.Margin}, func(kind trade.MarketKind) bool {
		return r.limits.allowMarket(kind) && r.account.Profile.HasMarket(kind)
	})}
	if len(w.kinds) == 0 {
		return Result{}
	}
	orders, err := w.openOrders(ctx)
	w.readPositions(ctx)
	if r.DryRun {
		w.count(orders)
	} else {
		// Entries could open the position again, and brokers reserve a position for its open limit orders. The last step repeats what fails here.
		first := filter(orders, func(o account.Open) bool { return !w.mayProtect(o) })
		_ = w.cancel(ctx, first)
		w.closeAll(ctx, orders, len(first) > 0)
		err = w.cancelRest(ctx)
	}
	if err != nil {
		w.problemf("orders for futures or margin may be open: %v", err)
	}
	if w.unread != nil {
		w.problemf("cannot read the positions, so their stops stay: %v", w.unread)
	}
	for _, p := range w.positions {
		w.judge(p)
		w.reportExits(&p.Item, &p.exits)
		w.Items = append(w.Items, p.Item)
	}
	slices.SortStableFunc(w.Items, func(a, b Item) int { return cmp.Or(cmp.Compare(a.Symbol, b.Symbol), cmp.Compare(a.Side, b.Side)) })
	return w.Result
}

// openOrders returns the selected orders that Warder may cancel. It leaves those that could protect a position which it cannot see.
func (w *positionsRun) openOrders(ctx context.Context) ([]account.Open, error) {
	f := account.Filter{Kinds: w.kinds}
	if w.Scope.Symbol != "" {
		f.Symbols, f.HasSymbol = []string{w.Scope.Symbol}, w.Scope.HasSymbol
	} else {
		f.Symbols = w.limits.symbols()
	}
	orders, err := w.account.Open(ctx, f)
	return filter(orders, func(o account.Open) bool {
		if !slices.Contains(w.kinds, o.Kind) || !w.selects(o.Symbol, o.Kind) {
			return false
		}
		isEntry := o.Kind == trade.Futures && o.IsRead && o.Trigger == "" && o.Effect != trade.Reduces
		isSeen := o.Market != nil && w.account.Profile.Account.HasPositions(o.Market.Name) && o.Market.Kind == o.Kind
		if !isSeen && !isEntry {
			w.problemf("%s has open orders in a %s market whose positions Warder cannot read; cancel and close them at the exchange", o.Symbol, o.Kind)
		}
		return isSeen || isEntry
	}), err
}

func (w *positionsRun) readPositions(ctx context.Context) {
	rows, err := w.account.Held(ctx, account.Filter{Kinds: w.kinds, Symbols: w.limits.symbols()})
	w.unread = err
	for _, p := range w.positions {
		if p.rows = nil; err == nil {
			p.Left = money.Amount{}
		}
	}
	for _, row := range filter(rows, func(row account.Held) bool { return w.Scope.HasSymbol(row.Symbol) }) {
		at := slices.IndexFunc(w.positions, func(p *position) bool { return p.Symbol == row.Symbol && p.Kind == row.Kind && p.Side == row.Side })
		if at < 0 {
			at, w.positions = len(w.positions), append(w.positions, &position{Item: Item{Symbol: row.Symbol, Kind: row.Kind, Side: row.Side}, market: row.Market})
		}
		p := w.positions[at]
		if len(p.rows) == 0 {
			p.Left = money.Amount{}
		}
		p.rows, p.Left = append(p.rows, row), p.Left.Add(row.Qty)
		if p.Qty = money.Max(p.Qty, p.Left); !w.selects(row.Symbol, row.Kind) {
			p.Outcome = NotTheBots
		} else if err := w.account.CanClose(row); err != nil {
			p.failf("%v", err)
		}
	}
}

func (p *position) has(o account.Open) bool {
	return p.Kind == o.Kind && symbol.Key(p.Symbol) == symbol.Key(o.Symbol)
}

// isProtectedBy reports whether an order may be a stop of the position.
func (p *position) isProtectedBy(o account.Open) bool {
	return p.has(o) && !p.Left.IsZero() && o.MayBeStop() && o.Side != p.Side
}

// mayProtect reports whether an order may be a stop, or another exit of a position that Warder cannot close.
func (w *positionsRun) mayProtect(o account.Open) bool {
	isEntry := o.IsRead && o.Effect != trade.Reduces && w.unread == nil && !slices.ContainsFunc(w.positions, func(p *position) bool { return p.isProtectedBy(o) })
	return o.MayBeStop() && !isEntry || slices.ContainsFunc(w.positions, func(p *position) bool { return p.has(o) && p.Outcome == Failed && o.Side != p.Side })
}

// closeAll sends closing orders and reads the positions, until none is left or nothing more can be expected.
func (w *positionsRun) closeAll(ctx context.Context, orders []account.Open, mayHaveChanged bool) {
	for attempt, failedReadings := 0, 0; ; attempt++ {
		var sending errgroup.Group
		sending.SetLimit(maxAtOnce)
		for _, p := range w.positions {
			if p.isDue() {
				sending.Go(func() error { w.send(ctx, p, orders); return nil })
			}
		}
		_ = sending.Wait() // the errors are in the positions
		if w.unread != nil {
			failedReadings++
		}
		now := w.cfg.Clock()
		isWaiting := slices.ContainsFunc(w.positions, func(p *position) bool { return p.isDue() || !p.Left.IsZero() && now.Sub(p.sentAt) < positionLag })
		mayBeLate := slices.ContainsFunc(orders, func(o account.Open) bool { // a new stop may be for a position that the broker does not show yet
			return o.MayBeStop() && now.Sub(o.Created).Abs() < positionLag && !slices.ContainsFunc(w.positions, func(p *position) bool { return p.has(o) && p.Side != "" })
		})
		if !isWaiting && !mayBeLate && !mayHaveChanged && (w.unread == nil || failedReadings >= maxFailures) || !pause(ctx, attempt) {
			return
		}
		w.readPositions(ctx)
		mayHaveChanged = false
	}
}

// isDue reports whether the position needs an order now. After an accepted one, it waits until the broker shows another size.
func (p *position) isDue() bool {
	return len(p.rows) > 0 && p.Outcome == 0 && p.failures < maxFailures && (p.failure != nil || p.sentFor != p.Left)
}

// send closes the rows of a position. Where the profile can put stops back, they block the closing order, and must make way.
func (w *positionsRun) send(ctx context.Context, p *position, orders []account.Open) {
	if p.lot == nil {
		lot, _ := w.account.Lot(ctx, p.rows[0]) // the size of a position is a valid one, unless it is too large for one order
		p.lot = &lot
	}
	stops := filter(orders, func(o account.Open) bool { return p.sentAt.IsZero() && p.isProtectedBy(o) && w.account.CanPutBack(o) })
	if len(stops) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = detach(ctx)
		defer cancel()
		left, _ := w.account.Cancel(ctx, stops) // the broker then refuses the closing order
		stops = filter(stops, func(o account.Open) bool { return !slices.ContainsFunc(left, o.Is) })
		p.Orders += len(stops)
		p.noteCancelled(stops...)
	}
	p.failure = nil
	for _, row := range p.rows {
		qty := money.Min(row.Qty, cmp.Or(p.lot.MaxQty, row.Qty))
		call, err := w.account.ClosingOrder(ctx, row, qty, *p.lot, func() (money.Amount, error) { return w.cfg.Controls.Price(ctx, w.Credential, p.market, p.Symbol) })
		if err == nil {
			settlement, failure := w.account.Place(ctx, call)
			if err = failure; !isRefused(settlement) {
				p.sentFor, p.sentAt = p.Left, w.cfg.Clock()
			}
		}
		p.failure = cmp.Or(p.failure, err)
	}
	switch {
	case p.failure == nil:
		p.failures = 0
	case len(stops) > 0: // these stops can only reduce, so an unclear answer is no reason to wait
		p.failures = maxFailures
		for _, stop := range stops {
			call, err := w.account.StopOrder(ctx, stop, stop.Qty.Sub(stop.Filled))
			if err == nil {
				_, err = w.account.Place(ctx, call)
			}
			p.noteStop(&p.Item, stop, err)
		}
	default:
		p.failures++
	}
}

// rateWindow is the time in which brokers count the requests for a list.
const rateWindow = 2 * time.Second

// cancelRest cancels all orders but those that protect what is left, and those that are closing it.
func (w *positionsRun) cancelRest(ctx context.Context) error {
	orders, err := w.openOrders(ctx)
	if err != nil && sleep(ctx, rateWindow) { // the earlier readings can have used up the broker's rate
		orders, err = w.openOrders(ctx)
	}
	kept := func(o account.Open) bool {
		isKept := w.unread != nil && o.MayBeStop()
		for _, p := range w.positions {
			if p.isProtectedBy(o) || p.has(o) && !p.Left.IsZero() && o.Side != p.Side && (p.Outcome == Failed || o.Effect == trade.Reduces) {
				p.notef("its remaining stops and exits stay open")
				isKept = true
			}
		}
		return isKept
	}
	return cmp.Or(w.cancel(ctx, filter(orders, func(o account.Open) bool { return !kept(o) })), err)
}

func (w *positionsRun) cancel(ctx context.Context, orders []account.Open) error {
	left, err := w.account.Cancel(ctx, orders)
	w.count(filter(orders, func(o account.Open) bool { return !slices.ContainsFunc(left, o.Is) }))
	return err
}

// count adds orders to the positions in their symbols. A symbol without a position gets an entry without a side.
func (w *positionsRun) count(orders []account.Open) {
	for _, o := range orders {
		at := slices.IndexFunc(w.positions, func(p *position) bool { return p.has(o) })
		if at < 0 {
			at, w.positions = len(w.positions), append(w.positions, &position{Item: Item{Symbol: o.Symbol, Kind: o.Kind}})
		}
		w.positions[at].Orders++
		for _, p := range w.positions {
			if p.has(o) && p.Side != o.Side {
				p.noteCancelled(o)
			}
		}
	}
}

// judge sets the outcome of a position.
func (w *positionsRun) judge(p *position) {
	switch {
	case p.Outcome == NotTheBots:
		p.notef("the limit does not allow this symbol; to close it, name the credential and the symbol")
	case p.Outcome == Failed && !p.Left.IsZero():
	case w.DryRun:
		p.Outcome = Planned
	case p.Left.IsZero():
		p.Outcome = Closed
	case p.sentFor == p.Left:
		p.Outcome, p.InDoubt = InDoubt, p.Left
		if p.notef("a closing order was sent, but the exchange has not shown that the position is gone"); p.failure != nil {
			p.notef("%v", p.failure)
		}
	case p.failure != nil:
		p.failf("the closing order has failed: %v", p.failure)
	default:
		p.failf("the time has run out")
	}
}
