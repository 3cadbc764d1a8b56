package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
)

// Sale is a spot sale that needs the bot's own coins. If its facts amend a sale that keeps its ID, it changes that sale's quantity.
type Sale struct {
	Order
	Leeway book.Leeway
	// Listed is the quantity with which the exchange lists the amended sale, if the bot may take it over from nobody. Otherwise it is 0.
	Listed money.Amount
	// IsOnCredit means that Warder does not follow the order. IsDedicated gives the bot the coins of no bot.
	IsOnCredit, IsDedicated bool
	// IsAlone means that the node has no quorum, and stores the sale on its disk. IsClosing means that Warder sends it itself.
	IsAlone, IsClosing bool

	price  *money.Amount // see priceForDoubt
	unsent []string      // as in [book.Inquiry]
}

// Sell stores a sale. If the book shows too few coins, Sell first asks the exchange what has become of the bot's orders. If that leaves a
// doubt, the leeway decides. It returns a [*book.NotOwnError] if there are still too few. A changed sale needs no ticket, and gets none.
func (l *Ledger) Sell(ctx context.Context, s Sale) (t *Ticket, err error) {
	t, f := l.Follow(s.Order), s.Facts
	r, o := t.replica, &t.answer.Order
	o.IsOwnSale = true
	if request, ok := ctx.Value(exitKey{}).(*exit); ok {
		s.unsent, request.sales = request.sales, append(request.sales, o.Key)
	}
	if unit := money.FromUnits(1); f.QtyIsRounded && unit.Less(f.Qty) { // the bot's own coins are rounded down too
		o.Qty = o.Qty.Sub(unit)
	}
	if s.IsOnCredit {
		o.List, t.answer.Credit.Coins, s.Leeway.Credit = s.UnfilledList, o.Qty, true
	}
	store, ask := r.storeSale, r.followOrdersAt
	switch {
	case f.AmendedID != "" && !f.GetsNewID:
		o.ID, o.Amends, s.Leeway.Doubt = f.AmendedID, false, nil
		if r.hasSale(o, s.IsAlone) {
			return nil, nil
		}
	case s.IsAlone:
		store, ask, err = r.storeLocalSale, r.followAlone, r.reload(ctx)
	case !s.IsOnCredit:
		r.prepareSale(ctx, o, s.IsDedicated)
	}
	if err == nil {
		err = r.sellOrAsk(ctx, &s, o.Place, func(asked *book.Inquiry) error { return store(ctx, t, &s, asked) }, ask)
	}
	switch {
	case o.ID != "":
		return nil, err
	case err != nil:
		t.Settle(Settlement{}) // a transaction of unknown outcome may have stored it
		return nil, err
	}
	return t, nil
}

// hasSale reports whether this node knows an open sale of a bot with an ID and at least its quantity. With quorum, it reports false if
// the quantity changes or has just changed, because the book must then learn the amendment's time.
func (r *replica) hasSale(wanted *book.Order, isAlone bool) bool {
	isIt := func(o *book.Order) bool {
		return o.Owner == wanted.Owner && o.IsOwnSale && !o.HasTwoIDs && o.HasID(wanted.Symbol, wanted.ID) && !o.Qty.Less(wanted.Qty)
	}
	needsNoWrite := func(o *book.Order) bool {
		keepsSize := o.Qty == wanted.Qty && o.Amended.IsZero()
		return isIt(o) && (keepsSize || isAlone)
	}
	return slices.ContainsFunc(r.current().Orders, needsNoWrite) ||
		slices.ContainsFunc(r.localSales(), func(s book.LocalSale) bool { return !s.HasEnded && isIt(&s.Order) })
}

// prepareSale brings a bot's coins up to date where the account can have changed without an order: the credential has another key, the
// book comes from a backup, or the bot has fewer coins than it sells, as after a split. If the exchange does not answer, the last known
// coins count.
func (r *replica) prepareSale(ctx context.Context, sale *book.Order, isDedicated bool) {
	ctx, cancel := ExitContext(ctx)
	defer cancel()
	if r.current().Reading.Began.IsZero() { // a node that has just started has no copy yet
		_ = r.reload(ctx)
	}
	b := r.current()
	_ = r.followKey(ctx)
	if len(b.SalesSinceBackup(sale.Place)) > 0 {
		_ = r.askForExit(ctx, func(ctx context.Context) error { return r.followOrdersAt(ctx, sale.Place) })
	}
	if b.MayHaveMore(sale, isDedicated) && r.cfg.Needs(r.of) != nil && r.askForBalances() {
		_ = r.readForOrder(ctx)
	}
}

func (r *replica) storeSale(ctx context.Context, t *Ticket, s *Sale, asked *book.Inquiry) error {
	sale := &book.Sale{Order: t.answer.Order, Replaces: s.Facts.Replaces, Amends: s.Facts.AmendedID, Listed: s.Listed, IsOnCredit: s.IsOnCredit, IsClosing: s.IsClosing}
	return r.update(ctx, func(b *book.Book) (refusal error) {
		if s.IsDedicated {
			b.Claim(&sale.Order)
		}
		now := r.now()
		if t.isInDoubt, refusal = b.Sell(sale, s.Leeway, asked, now); refusal == nil {
			t.answer.Order.Sent, t.answer.IsStored = now, true
		}
		return refusal
	})
}

// sellOrAsk calls store. If the coins are lacking, it reads the bot's orders with ask, and tries again, at last in doubt. A slow answer is a
// doubt too. Without a bound on doubt, only the answer helps, so the sale waits for it.
func (r *replica) sellOrAsk(ctx context.Context, s *Sale, at book.Place, store func(*book.Inquiry) error, ask func(context.Context, book.Place) error) error {
	err, allowsDoubt := store(nil), len(s.Leeway.Doubt) > 0
	sellInDoubt := func(asked time.Time, hasFailed bool) {
		if _, isNotOwn := errors.AsType[*book.NotOwnError](err); !allowsDoubt || !isNotOwn {
			return
		}
		if price := r.priceForDoubt(ctx, s); !price.IsZero() {
			err = store(&book.Inquiry{Began: asked, HasFailed: hasFailed, Price: price, Unsent: s.unsent})
		}
	}
	if r.isSlow() {
		sellInDoubt(r.now(), true)
	}
	if _, isNotOwn := errors.AsType[*book.NotOwnError](err); !isNotOwn {
		return err
	}
	wait, cancel := ctx, func() {}
	if allowsDoubt {
		wait, cancel = ExitContext(ctx)
	}
	defer cancel()
	asked := r.now()
	unread := r.askForExit(wait, func(ctx context.Context) error { return ask(ctx, at) })
	err = store(nil)
	sellInDoubt(asked, unread != nil)
	if notOwn, ok := errors.AsType[*book.NotOwnError](err); ok {
		if notOwn.Unread == nil {
			notOwn.Unread = unread
		}
		if notOwn.Unread == nil {
			notOwn.Unread = r.awaitedPurchase(at.Slot)
		}
	}
	return err
}

// awaitedPurchase returns an error if a purchase of a sale's coins may be on its way into the book. A stream can tell a bot of its fill first.
func (r *replica) awaitedPurchase(sale book.Slot) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.copy.HasAllowance(sale, func(process string, a book.Allowance) bool {
		return process != r.process || r.allowances[a.Place] != nil && r.allowances[a.Place].inFlight.Sign() > 0
	}) {
		return errors.New("a node may not have stored the bot's last purchase yet")
	}
	return nil
}

// maxWaitingLookups is how many lookups for exits can run at once for one account.
const maxWaitingLookups = 128

// askForExit is [replica.await] for a lookup that an exit waits for.
func (r *replica) askForExit(ctx context.Context, ask func(context.Context) error) error {
	if errors.Is(ctx.Err(), context.Canceled) { // the bot has given up
		return ctx.Err()
	}
	if r.waitingLookups.Add(1) > maxWaitingLookups {
		r.waitingLookups.Add(-1)
		return reader.ErrBusy
	}
	err := r.await(ctx, func(work context.Context) error {
		defer r.waitingLookups.Add(-1)
		work, cancel := context.WithTimeout(work, timing.Read)
		defer cancel()
		return ask(work)
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		r.noteActivity(func(a *activity, now time.Time) { a.lastSlow = now })
	}
	return err
}

// await waits for ask until ctx ends. ask goes on afterwards, so that a slow exchange's answer helps the next request.
func (r *replica) await(ctx context.Context, ask func(context.Context) error) error {
	done := make(chan error, 1)
	hasStarted := r.startLookup(func() {
		work, cancel := context.WithCancel(context.WithoutCancel(ctx))
		defer cancel()
		defer context.AfterFunc(r.running, cancel)()
		done <- ask(work)
	})
	if !hasStarted {
		return reader.ErrBusy
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return errors.New("the exchange has not answered in time")
	}
}

func (r *replica) isSlow() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.now().Sub(r.lastSlow).Abs() < timing.Slow
}

// SalePrice returns the price of a sale's coin as far as an exit can wait for it, or 0.
func (l *Ledger) SalePrice(ctx context.Context, o Order) money.Amount {
	return l.replica(o.Credential).priceForDoubt(ctx, &Sale{Order: o})
}

// priceForDoubt returns the market's price of a sale's coin, or else the last one at which the book has valued the bot's coins, or else 0.
// The bot's own limit prices never count: a low one would make many coins look cheap.
func (r *replica) priceForDoubt(ctx context.Context, s *Sale) money.Amount {
	if !s.Leeway.Price.IsZero() {
		return s.Leeway.Price
	}
	last, wait := r.current().LastPrice(book.Slot{Owner: s.Owner, Symbol: s.Facts.Symbol}), timing.Exit
	if s.price != nil { // a lookup may have found the coins since
		return cmp.Or(*s.price, last)
	}
	if !last.IsZero() {
		wait = timing.Brief
	}
	ctx, cancel := context.WithTimeout(r.cfg.WithKey(ctx, r.of), wait)
	defer cancel()
	price, err := r.cfg.Prices.Price(ctx, s.Facts.Market, s.Facts.Symbol)
	if err != nil {
		price = last
	}
	s.price = &price
	return price
}

// exit is what the sales of one request share. They are admitted one after the other.
type exit struct {
	deadline time.Time
	sales    []string // their keys
}

type exitKey struct{}

// WithExitDeadline returns a context in which all waits of an exit end [timing.Exit] from now. An earlier call's deadline stays.
func WithExitDeadline(ctx context.Context) context.Context {
	if ctx.Value(exitKey{}) != nil {
		return ctx
	}
	return context.WithValue(ctx, exitKey{}, &exit{deadline: time.Now().Add(timing.Exit)})
}

// ExitContext returns a context that ends at that deadline. Use it for a wait without which an exit can go on.
func ExitContext(ctx context.Context) (context.Context, context.CancelFunc) {
	request, _ := WithExitDeadline(ctx).Value(exitKey{}).(*exit)
	return context.WithDeadline(ctx, request.deadline)
}
