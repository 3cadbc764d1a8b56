package snapshot

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

const (
	// maxLookups is how many spot orders, or stops in futures, one report looks up. Each lookup uses a part of the exchange's rate limit.
	maxLookups = 20
	// fewOrders is how many orders a node looks up one by one, instead of reading the list of open orders first.
	fewOrders = 3
	// manyOrders is the number of a symbol's orders from which its history costs less than their lookups. At Binance, it weighs five.
	manyOrders = 6
)

// Report asks what has become of some spot orders. After an error, the report has what was read, or is nil.
func (e Exchange) Report(ctx context.Context, orders []*book.Order) (report *book.Report, err error) {
	report = e.NewReport()
	needsList := len(orders) > fewOrders || slices.ContainsFunc(orders, func(o *book.Order) bool { return o.ID == "" })
	if needsList && e.Profile.Account.FollowsSpot() {
		if report.Open, err = e.inOwnTime(e.OpenOrders(ctx, filterFor(orders))); err != nil {
			return nil, err
		}
	}
	return report, e.AddLookups(ctx, report, orders, maxLookups)
}

// NewReport returns an empty report that begins now.
func (e Exchange) NewReport() *book.Report {
	return &book.Report{Times: TimesAt(e.Profile), Began: e.clock()}
}

// history returns the ended orders since an order was sent: in its list, or else in all lists of its market.
func (e Exchange) history(ctx context.Context, o *book.Order, since time.Time) (h book.History, err error) {
	h.IsPartial = true
	for _, list := range e.listsOf(o) {
		ended, err := e.inOwnTime(e.Recent(ctx, list, o.Symbol, since.Add(e.ahead)))
		isAbsent := errors.Is(err, account.ErrUnsupported) || o.List == "" && errors.Is(err, account.ErrNoAccess)
		if err != nil && !isAbsent {
			return h, err
		}
		h.Ended, h.IsPartial = append(h.Ended, ended...), h.IsPartial && isAbsent
	}
	return h, nil
}

// listsOf returns the names of the lists whose history can have an order.
func (e Exchange) listsOf(o *book.Order) (lists []string) {
	if o.List != "" {
		return []string{o.List}
	}
	for i := range e.Profile.Account.Orders {
		if list := &e.Profile.Account.Orders[i]; list.Recent != nil && slices.Contains(list.Markets(), o.Market) {
			lists = append(lists, list.Name)
		}
	}
	return lists
}

// filterFor selects the lists and symbols of some orders.
func filterFor(orders []*book.Order) (f account.Filter) {
	for _, o := range orders {
		f.Symbols, f.Lists = slicesx.AppendNew(f.Symbols, o.Symbol), slicesx.AppendNew(f.Lists, o.List)
		f.Kinds = slicesx.AppendNew(f.Kinds, o.Kind)
	}
	if slices.Contains(f.Lists, "") {
		return account.Filter{Symbols: f.Symbols, Kinds: f.Kinds}
	}
	return account.Filter{Symbols: f.Symbols, Lists: f.Lists}
}

// AddLookups adds to a report the spot orders that its open orders do not describe fully. Those that have waited longest come first. After an
// error, the report has what was read.
func (e Exchange) AddLookups(ctx context.Context, p *book.Report, orders []*book.Order, most int) error {
	described := map[string][]string{} // the symbols for each ID, because some exchanges number the orders of each symbol separately
	for i := range p.Open {
		if o := &p.Open[i]; o.Kind == trade.Spot && o.ID != "" && (!o.FeesUnknown || o.Filled.IsZero()) {
			described[o.ID] = append(described[o.ID], o.Symbol)
		}
	}
	orders = slices.DeleteFunc(slices.Clone(orders), func(o *book.Order) bool {
		return o.Kind != trade.Spot || slices.ContainsFunc(described[o.ID], func(name string) bool { return book.IsSamePair(name, o.Symbol) })
	})
	ended := e.findInHistory(ctx, orders)
	orders = slices.DeleteFunc(orders, func(o *book.Order) bool {
		return slices.ContainsFunc(ended, func(state trade.ListedOrder) bool { return o.HasID(state.Symbol, state.ID) })
	})
	slices.SortStableFunc(orders, func(a, b *book.Order) int { return a.Asked.Compare(b.Asked) })
	orders = orders[:min(len(orders), most)]
	var (
		reading errgroup.Group
		mu      sync.Mutex
	)
	reading.SetLimit(fewOrders)
	states := make([][]trade.ListedOrder, len(orders))
	reading.Go(func() error { return e.addSearches(ctx, p, orders) })
	for i, o := range orders {
		p.Asked = append(p.Asked, o.Key)
		if o.ID == "" {
			continue
		}
		reading.Go(func() error {
			found, err := e.lookUpWithNext(ctx, o)
			if errors.Is(err, account.ErrNotFound) { // the order keeps counting
				mu.Lock()
				defer mu.Unlock()
				p.Missing = append(p.Missing, o.Key)
				return nil
			}
			states[i] = found
			return err
		})
	}
	err := reading.Wait()
	p.States = append(ended, slices.Concat(states...)...)
	return err
}

// addSearches adds the history of each order without an ID to a report. It reads one at a time: side by side, they could all run out of
// the rate limit. A history that is too long to read counts as missing, so that the book assumes the worst and stops searching.
func (e Exchange) addSearches(ctx context.Context, p *book.Report, orders []*book.Order) (failure error) {
	p.Searches = map[string]book.History{}
	for _, o := range orders {
		if o.ID != "" {
			continue
		}
		since := o.Sent.Add(-timing.ClockError)
		if !e.Profile.Account.FollowsSpot() { // a search on credit accepts more orders
			since = since.Add(-timing.Delivery)
		}
		switch history, err := e.history(ctx, o, since); {
		case err == nil:
			p.Searches[o.Key] = history
		case errors.Is(err, account.ErrTooLong):
			p.Searches[o.Key] = book.History{IsPartial: true}
		case failure == nil:
			failure = err
		}
	}
	return failure
}

// findInHistory returns the ends of plain orders, for each symbol that has many. Lookups find the others, and missing fees.
func (e Exchange) findInHistory(ctx context.Context, orders []*book.Order) (ended []trade.ListedOrder) {
	var lists []book.Place
	byList := map[book.Place][]*book.Order{}
	for _, o := range orders {
		if o.ID != "" && !o.IsStop && !o.FeesUnknown {
			at := book.Place{Symbol: o.Symbol, List: o.List}
			lists, byList[at] = slicesx.AppendNew(lists, at), append(byList[at], o)
		}
	}
	for _, at := range lists {
		wanted := byList[at]
		if len(wanted) < manyOrders {
			continue
		}
		ended = append(ended, e.searchHistory(ctx, wanted)...)
	}
	return ended
}

// searchHistory returns the ends of some orders of one symbol and list, as far as the history shows them cheaply.
func (e Exchange) searchHistory(ctx context.Context, wanted []*book.Order) (ended []trade.ListedOrder) {
	oldest := slices.MinFunc(wanted, func(a, b *book.Order) int { return a.Sent.Compare(b.Sent) })
	since := later(oldest.Sent.Add(-timing.ClockError), e.clock().Add(-timing.History))
	isWanted := func(id string) bool {
		return slices.ContainsFunc(wanted, func(o *book.Order) bool { return o.HasID(oldest.Symbol, id) })
	}
	for _, list := range e.listsOf(oldest) {
		found, _ := e.inOwnTime(e.SearchRecent(ctx, list, oldest.Symbol, since.Add(e.ahead), isWanted), nil)
		for _, state := range found {
			if state.Ended && book.IsSamePair(state.Symbol, oldest.Symbol) {
				ended = append(ended, state)
			}
		}
	}
	return ended
}

// lookUpWithNext returns the state of a spot order. If that has ended, the second order of its pair follows, or the order that it has placed
// as a stop. That one has the fill. If it cannot be read, the next report asks for it.
func (e Exchange) lookUpWithNext(ctx context.Context, o *book.Order) ([]trade.ListedOrder, error) {
	lookUp := func(list, id string) (trade.ListedOrder, error) {
		state, err := e.LookUp(ctx, list, o.Symbol, id)
		state.ID, state.Symbol, state.Kind = id, o.Symbol, trade.Spot
		return state, err
	}
	state, err := lookUp(o.List, o.ID)
	if err != nil {
		return nil, err
	}
	if id := cmp.Or(state.Successor, o.SecondID); id != "" && state.Ended && e.Profile.Account.FollowsSpot() {
		if next, err := lookUp(cmp.Or(state.SuccessorList, o.List), id); err == nil {
			return []trade.ListedOrder{state, next}, nil
		}
	}
	return []trade.ListedOrder{state}, nil
}

// LookUpAtOnce returns the states of some orders. It leaves out those that the exchange has not stated.
func (e Exchange) LookUpAtOnce(ctx context.Context, orders []*book.Order) []trade.ListedOrder {
	states := make([]trade.ListedOrder, len(orders))
	var lookups sync.WaitGroup
	for i, o := range orders {
		lookups.Go(func() {
			if state, err := e.LookUp(ctx, o.List, o.Symbol, o.ID); err == nil {
				states[i] = state
			}
		})
	}
	lookups.Wait()
	return slices.DeleteFunc(states, func(state trade.ListedOrder) bool { return state.ID == "" })
}

// lookUpStops asks for the futures entries that no list explains, the newest first: a history lacks the stops that have ended before they
// fired. After an error, an entry keeps counting.
func (g *reading) lookUpStops(ctx context.Context) {
	asked := map[[2]string]bool{}
	for _, o := range slices.Backward(g.Before.UnshownEntries(&g.s)) {
		if o.Kind != trade.Futures || o.ID == "" || o.IsExit || o.IsStated || !o.CanRest || o.Unshown.IsZero() {
			continue
		}
		for i := range g.exchange.Profile.Account.Orders {
			l := &g.exchange.Profile.Account.Orders[i]
			key := [2]string{l.Name, o.ID}
			mayHaveIt := l.ReadFirst && cmp.Or(o.List, l.Name) == l.Name && slices.Contains(l.Kinds(), o.Kind)
			if !mayHaveIt || len(l.Lookup) == 0 || asked[key] || len(asked) == maxLookups {
				continue
			}
			asked[key] = true
			stop, err := g.exchange.LookUp(ctx, l.Name, o.Symbol, o.ID)
			if err == nil && stop.Ended && stop.Side == o.Side && stop.Qty == o.Qty { // each list can have IDs of its own
				g.s.Cancelled = append(g.s.Cancelled, stop)
				o.IsStated = true // in a copy of the book
				break
			}
		}
	}
}

// ByAge sorts orders, the oldest first. Some exchanges state only seconds, and count their IDs up.
func ByAge(a, b trade.ListedOrder) int {
	return cmp.Or(a.Created.Compare(b.Created), len(a.ID)-len(b.ID), cmp.Compare(a.ID, b.ID))
}
