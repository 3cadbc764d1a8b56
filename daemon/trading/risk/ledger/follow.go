package ledger

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/identity"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/keystore/kv"
)

const (
	// maxLookups is how many spot orders one reading looks up. Each lookup uses a part of the broker's rate limit.
	maxLookups = 20
	// fewOrders is how many orders a node looks up one by one, instead of reading the list of open orders first.
	fewOrders = 3
)

// orderReport is what a broker has said about the spot orders of a record.
type orderReport struct {
	began time.Time
	// earlier is by how much sooner than after longestDelivery the broker refuses the timestamp of a sale.
	earlier time.Duration
	open    []trade.ListedOrder
	states  []trade.ListedOrder // from lookups
	// searches are by the key of an order without an ID.
	searches map[string]search
	asked    []string // the keys of the orders that were looked up or searched
	missing  []string // the keys of the orders whose IDs the broker does not know
}

// describes reports whether the report has the state of a spot order.
func (p *orderReport) describes(o *order) bool {
	isIt := func(state trade.ListedOrder) bool { return state.ID == o.ID && isSamePair(state.Symbol, o.Symbol) }
	return slices.ContainsFunc(p.open, isIt) || slices.ContainsFunc(p.states, isIt)
}

// search is the result of looking for an order without an ID.
type search struct {
	ended         []trade.ListedOrder
	isUnsupported bool // the broker has no list of ended orders
}

// followOrdersOf asks the broker what has become of a bot's spot orders for a symbol, and stores that. It does not wait for a reading.
func (b *book) followOrdersOf(ctx context.Context, owner identity.Principal, name string) error {
	if len(b.current().spotOrdersOf(owner, name)) == 0 {
		return nil
	}
	reader, profile, err := b.cfg.Open(ctx, b.of)
	if err != nil {
		return err
	}
	// The second round looks up what the first has found: an order without an ID, or the order that a stop has placed.
	var previous []*order
	for range 2 {
		orders := slices.DeleteFunc(b.current().spotOrdersOf(owner, name), func(o *order) bool {
			return slices.ContainsFunc(previous, func(p *order) bool { return p.Key == o.Key && p.ID == o.ID })
		})
		if previous = orders; len(orders) == 0 {
			break
		}
		report := &orderReport{began: b.cfg.Clock(), earlier: longestDelivery - min(max(2*profile.Clock.Window, longestDelivery/2), longestDelivery)}
		if len(orders) > fewOrders || slices.ContainsFunc(orders, func(o *order) bool { return o.ID == "" }) {
			if report.open, err = reader.OpenOrders(ctx, filterFor(orders)); err != nil {
				return err
			}
		}
		unread := report.lookUp(ctx, reader, orders)
		if err := cmp.Or(b.storeReport(ctx, report), unread); err != nil {
			return err
		}
	}
	return nil
}

// storeReport applies a report to the record. If the last lookups have used up the time, it still stores the answers to the first ones.
func (b *book) storeReport(ctx context.Context, report *orderReport) error {
	const grace = exitWait / 5
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < grace && len(report.states) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), grace)
		defer cancel()
	}
	return b.update(ctx, func(_ *kv.Tx, r *record) error { r.applyReport(report, b.cfg.Clock()); return nil })
}

// filterFor selects the lists and symbols of some orders.
func filterFor(orders []*order) (f account.Filter) {
	for _, o := range orders {
		f.Symbols, f.Lists = appendNew(f.Symbols, o.Symbol), appendNew(f.Lists, o.List)
	}
	return f
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}

// lookUp reads the state of the spot orders that the list of open orders does not describe fully. After an error, the report has what was read.
func (p *orderReport) lookUp(ctx context.Context, reader Account, orders []*order) error {
	described := map[string][]string{} // the symbols for each ID, because some brokers number the orders of each symbol separately
	for i := range p.open {
		if o := &p.open[i]; o.Kind == trade.Spot && o.ID != "" && (!o.FeesUnknown || o.Filled.IsZero()) {
			described[o.ID] = append(described[o.ID], o.Symbol)
		}
	}
	orders = slices.DeleteFunc(slices.Clone(orders), func(o *order) bool {
		return o.Kind != trade.Spot || slices.ContainsFunc(described[o.ID], func(name string) bool { return isSamePair(name, o.Symbol) })
	})
	slices.SortStableFunc(orders, func(a, b *order) int { return a.Asked.Compare(b.Asked) })
	p.searches = map[string]search{}
	var (
		reading errgroup.Group
		mu      sync.Mutex
	)
	reading.SetLimit(fewOrders)
	for _, o := range orders[:min(len(orders), maxLookups)] {
		p.asked = append(p.asked, o.Key)
		reading.Go(func() error {
			if o.ID == "" {
				ended, err := reader.Recent(ctx, o.List, o.Symbol, o.Sent.Add(-brokerClockError))
				isUnsupported := errors.Is(err, account.ErrUnsupported)
				if err != nil && !isUnsupported {
					return err
				}
				mu.Lock()
				defer mu.Unlock()
				p.searches[o.Key] = search{ended, isUnsupported}
				return nil
			}
			state, err := reader.LookUp(ctx, o.List, o.Symbol, o.ID)
			mu.Lock()
			defer mu.Unlock()
			if errors.Is(err, account.ErrNotFound) { // the order keeps counting
				p.missing = append(p.missing, o.Key)
				return nil
			}
			if err == nil {
				state.ID, state.Symbol, state.Kind = o.ID, o.Symbol, trade.Spot
				p.states = append(p.states, state)
			}
			return err
		})
	}
	return reading.Wait()
}

// applyReport brings the spot orders up to date. A report may be older than the record.
func (r *record) applyReport(p *orderReport, now time.Time) {
	defer r.clearDoubts()
	states := slices.Concat(p.open, p.states)
	slices.SortStableFunc(states, func(a, b trade.ListedOrder) int { return cmp.Compare(a.Side, b.Side) }) // a sale may await a purchase
	for _, state := range states {
		if o := r.findSpotOrder(state.Symbol, state.ID); o != nil && state.Kind == trade.Spot {
			r.advance(o, &state, now)
		}
	}
	open := slices.DeleteFunc(slices.Clone(p.open), func(o trade.ListedOrder) bool { return o.Kind != trade.Spot })
	orders := slices.DeleteFunc(slices.Clone(r.Orders), func(o *order) bool { return !slices.Contains(p.asked, o.Key) })
	// An order that the record describes exactly comes before the allowance of a dead node.
	slices.SortStableFunc(orders, func(a, b *order) int { return a.LastSent.Compare(b.LastSent) })
	for _, o := range orders {
		o.Asked = now
		s, isSearched := p.searches[o.Key]
		if o.ID == "" && isSearched {
			r.applySearch(o, slices.Concat(open, s.ended), s.isUnsupported, p, now)
		} else if slices.Contains(p.missing, o.Key) && now.Sub(o.Seen) > longestSearch {
			r.writeOff(o)
		}
	}
}

// applySearch looks for an order without an ID in the lists of a report. It ends the search once the order can no longer arrive.
// isPartial means that the lists lack the ended orders.
func (r *record) applySearch(o *order, listed []trade.ListedOrder, isPartial bool, p *orderReport, now time.Time) {
	isAllowance := !o.LastSent.IsZero()
	isComplete := !isAllowance && r.identify(o, listed, now)
	o.IsGone = isComplete && !isPartial && !o.Lost.IsZero() && p.began.Sub(o.Lost) >= absenceDelay
	began := p.began
	if o.IsOwnSale {
		began = began.Add(p.earlier)
	}
	if o.ID != "" || began.Sub(o.lastArrival()) <= publishDelay {
		return
	}
	if isAllowance && !isPartial {
		o.Value = r.possibleValue(o, listed)
		isComplete = o.Value.IsZero()
	}
	if isComplete && !isPartial {
		r.remove(o)
	} else {
		r.writeOff(o)
	}
}
