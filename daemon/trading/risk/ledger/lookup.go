package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/keystore/kv"
)

const (
	// maxLookups is how many spot orders one reading looks up. Each lookup uses a part of the exchange's rate limit.
	maxLookups = 20
	// fewOrders is how many orders a node looks up one by one, instead of reading the list of open orders first.
	fewOrders = 3
	// creditLookups is how many orders on credit a node looks up at once if no sale waits for that.
	creditLookups = 5
)

// TimesAt returns the times of an exchange. Not all exchanges check a request's timestamp, so the validity is at least a minute.
func TimesAt(p *broker.Profile) book.Times {
	return book.Times{Validity: min(max(p.Clock.Window, timing.Answer), timing.Delivery), Lag: p.Account.LongestLag()}
}

// exchange is an account that is open for one reading. It translates between the exchange's clock and the node's.
type exchange struct {
	reader.Account
	ahead time.Duration // by how much the exchange's clock is ahead
}

func (r *replica) open(ctx context.Context) (exchange, error) {
	opened, err := r.cfg.Reader(r.of).Open(ctx)
	if err != nil {
		return exchange{}, err
	}
	e := exchange{Account: opened.WithModesUpTo(r.Pace(r.of, opened.Profile).Modes)}
	if clock, ok := e.Source.(interface{ Now() time.Time }); ok {
		if ahead := clock.Now().Sub(r.cfg.Clock()); ahead.Abs() >= timing.ClockError/4 {
			e.ahead = ahead
		}
	}
	return e, nil
}

// inOwnTime converts the times of listed orders to the node's clock.
func (e exchange) inOwnTime(orders []trade.ListedOrder, err error) ([]trade.ListedOrder, error) {
	for i := range orders {
		if created := &orders[i].Created; e.ahead != 0 && !created.IsZero() {
			*created = created.Add(-e.ahead)
		}
	}
	return orders, err
}

// history returns the ended orders since an order was sent: in its list, or else in all lists of its market.
func (e exchange) history(ctx context.Context, o *book.Order, since time.Time) (h book.History, err error) {
	lists := []string{o.List}
	if o.List == "" {
		lists = nil
		for i := range e.Profile.Account.Orders {
			if list := &e.Profile.Account.Orders[i]; list.Recent != nil && slices.Contains(list.Markets(), o.Market) {
				lists = append(lists, list.Name)
			}
		}
	}
	h.IsPartial = true
	for _, list := range lists {
		ended, err := e.inOwnTime(e.Recent(ctx, list, o.Symbol, since.Add(e.ahead)))
		isAbsent := errors.Is(err, account.ErrUnsupported) || o.List == "" && errors.Is(err, account.ErrNoAccess)
		if err != nil && !isAbsent {
			return h, err
		}
		h.Ended, h.IsPartial = append(h.Ended, ended...), h.IsPartial && isAbsent
	}
	return h, nil
}

// filterFor selects the lists and symbols of some orders.
func filterFor(orders []*book.Order) (f account.Filter) {
	for _, o := range orders {
		f.Symbols, f.Lists, f.Kinds = appendNew(f.Symbols, o.Symbol), appendNew(f.Lists, o.List), appendNew(f.Kinds, o.Kind)
	}
	if slices.Contains(f.Lists, "") {
		return account.Filter{Symbols: f.Symbols, Kinds: f.Kinds}
	}
	return account.Filter{Symbols: f.Symbols, Lists: f.Lists}
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(slices.Clip(list), v)
}

// lookUp adds to a report the spot orders that its open orders do not describe fully. Those that have waited longest come first. After an
// error, the report has what was read.
func (e exchange) lookUp(ctx context.Context, p *book.Report, orders []*book.Order, most int) error {
	described := map[string][]string{} // the symbols for each ID, because some exchanges number the orders of each symbol separately
	for i := range p.Open {
		if o := &p.Open[i]; o.Kind == trade.Spot && o.ID != "" && (!o.FeesUnknown || o.Filled.IsZero()) {
			described[o.ID] = append(described[o.ID], o.Symbol)
		}
	}
	orders = slices.DeleteFunc(slices.Clone(orders), func(o *book.Order) bool {
		return o.Kind != trade.Spot || slices.ContainsFunc(described[o.ID], func(name string) bool { return book.IsSamePair(name, o.Symbol) })
	})
	slices.SortStableFunc(orders, func(a, b *book.Order) int { return a.Asked.Compare(b.Asked) })
	orders = orders[:min(len(orders), most)]
	var (
		reading errgroup.Group
		mu      sync.Mutex
	)
	reading.SetLimit(fewOrders)
	states := make([]trade.ListedOrder, len(orders))
	p.Searches = map[string]book.History{}
	for i, o := range orders {
		p.Asked = append(p.Asked, o.Key)
		reading.Go(func() error {
			if o.ID == "" {
				since, isWhole := o.SearchStart(p.Began, e.Profile.Account.FollowsSpot())
				history, err := e.history(ctx, o, since)
				mu.Lock()
				defer mu.Unlock()
				if err == nil {
					p.Searches[o.Key] = book.History{Ended: history.Ended, IsPartial: history.IsPartial || !isWhole}
				}
				return err
			}
			state, err := e.LookUp(ctx, o.List, o.Symbol, o.ID)
			if errors.Is(err, account.ErrNotFound) { // the order keeps counting
				mu.Lock()
				defer mu.Unlock()
				p.Missing = append(p.Missing, o.Key)
				return nil
			}
			if err == nil {
				state.ID, state.Symbol, state.Kind = o.ID, o.Symbol, trade.Spot
				states[i] = state
			}
			return err
		})
	}
	err := reading.Wait()
	p.States = slices.DeleteFunc(states, func(state trade.ListedOrder) bool { return state.ID == "" })
	return err
}

// follow asks the exchange what has become of some spot orders, and applies its reports. The second round looks up what the first has
// found: an order without an ID, the second order of a pair, or the order that a stop has placed.
func (r *replica) follow(ctx context.Context, current func() []*book.Order, apply func(*book.Report) error) error {
	var e exchange
	asked := map[string]string{} // the ID under each key
	for range 2 {
		orders := slices.DeleteFunc(current(), func(o *book.Order) bool { id, isAsked := asked[o.Key]; return isAsked && id == o.ID })
		if len(orders) == 0 {
			break
		}
		var err error
		if e.Source == nil {
			if e, err = r.open(ctx); err != nil {
				return err
			}
		}
		report, needsList := &book.Report{Times: TimesAt(e.Profile), Began: r.now()}, len(orders) > fewOrders
		for _, o := range orders {
			asked[o.Key], needsList = o.ID, needsList || o.ID == ""
		}
		if needsList && e.Profile.Account.FollowsSpot() {
			if report.Open, err = e.inOwnTime(e.OpenOrders(ctx, filterFor(orders))); err != nil {
				return err
			}
		}
		unread := e.lookUp(ctx, report, orders, maxLookups)
		if err := cmp.Or(apply(report), unread); err != nil {
			return err
		}
	}
	return nil
}

// followOrdersAt stores what has become of a bot's spot orders for a symbol, and of its sales on credit. It does not wait for a reading.
func (r *replica) followOrdersAt(ctx context.Context, at book.Place) error {
	return r.follow(ctx, func() []*book.Order {
		b := r.current()
		return append(b.OrdersOf(at.Owner, at.Symbol), b.CreditOrders(func(o *book.Order) bool {
			return o.Side == book.Sell && o.Owner == at.Owner && book.IsSamePair(o.Symbol, at.Symbol) && o.CanBeRead(r.now())
		})...)
	}, r.storeReport(ctx))
}

// storeReport returns a function that applies a report to the book, also if the last lookups have used up the time of ctx.
func (r *replica) storeReport(ctx context.Context) func(*book.Report) error {
	return func(report *book.Report) error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timing.Store)
		defer cancel()
		defer context.AfterFunc(r.running, cancel)()
		return r.update(ctx, func(_ *kv.Tx, b *book.Book) error { b.ApplyReport(report, r.now()); return nil })
	}
}

// readCredit looks up some orders on credit. One that cannot be read keeps counting as filled.
func (r *replica) readCredit(ctx context.Context) {
	now := r.now()
	r.mu.Lock()
	r.creditRead = now
	r.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	if e, err := r.open(ctx); err == nil {
		report := &book.Report{Times: TimesAt(e.Profile), Began: now}
		_ = e.lookUp(ctx, report, r.current().CreditOrders(func(o *book.Order) bool { return o.CanBeRead(now) }), creditLookups)
		_ = r.storeReport(ctx)(report)
	}
}
