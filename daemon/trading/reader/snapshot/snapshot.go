// Package snapshot asks an exchange for the facts that an account's book needs, and returns them in the book's terms. It stores nothing.
package snapshot

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// Needs says what the limits of a credential need to know about its account.
type Needs struct {
	book.Rules
	Filter    account.Filter // the symbols and kinds of markets of all limits on positions and losses
	Positions bool           // a position is limited
	Closes    bool           // a loss closes the positions, so they must explain it
	// LossFilter selects the symbols and kinds of markets whose results count for the loss.
	LossFilter account.Filter
	Collateral bool // the equity is limited
}

// SetScope computes Scope from the other fields.
func (n *Needs) SetScope() {
	text := fmt.Append(nil, n.Filter, n.Positions, n.CountsLoss(), n.LossFilter, n.Margin.Units())
	if n.IsDedicated { // books store the scope, and all nodes must compute the same one
		text = append(text, " dedicated"...)
	}
	if n.Collateral {
		text = append(text, " collateral"...)
	}
	digest := sha256.Sum256(text)
	n.Scope = hex.EncodeToString(digest[:8])
}

// selects reports whether a spot symbol is among those of a filter. A filter without symbols selects none.
func selects(f account.Filter, name string) bool {
	return len(f.Symbols) > 0 && f.Selects(name, trade.Spot)
}

// Request describes one reading of an account.
type Request struct {
	Needs   *Needs
	Before  *book.Book   // says what must be read; it is not changed
	Reading book.Reading // its Scope, By and Interval
	// Cancelled is as in [book.Snapshot].
	Cancelled []trade.ListedOrder
	// WantsBalances includes the balances although they are not due. FlowsAge is for how long the last transfers can stand for new ones.
	WantsBalances bool
	FlowsAge      time.Duration
	// HighestLoss returns the highest loss of a count from a time on.
	HighestLoss func(count *loss.Day, since time.Time) money.Amount
	FindNodes   func(context.Context) *book.NodeReport
}

// reading collects one snapshot.
type reading struct {
	Request
	exchange Exchange
	s        book.Snapshot
	history  sync.WaitGroup // runs readHistory, beside the first read of the equity
}

// Longest bounds [Exchange.Take]. The last third is kept for the loss, which must count also while another list hangs.
const Longest = timing.Read * 3 / 2

// Take returns what it can read, and why that is not everything. It returns no snapshot if that is of no use.
//
// The order of the reads is a safety rule. Prices come before balances, because a split changes both. Balances come before orders, so they
// show no sale that the orders lack. Orders come before positions, so an order that is filled in between counts twice, and not never.
func (e Exchange) Take(ctx context.Context, request Request) (*book.Snapshot, error) {
	g := &reading{Request: request, exchange: e}
	g.s = book.Snapshot{Reading: request.Reading, Rules: &request.Needs.Rules, Orders: *e.NewReport()}
	g.s.Began, g.s.Lag = g.s.Orders.Began, g.s.Orders.Lag
	ctx, cancel := context.WithTimeout(ctx, Longest)
	defer cancel()
	lists, cancelLists := context.WithTimeout(ctx, timing.Read)
	defer cancelLists()
	var missing error // why the first part is missing; the other parts are still read
	note := func(err error) {
		if missing == nil {
			missing = err
		}
	}
	note(g.readPrices(lists))
	note(g.readBalances(lists))
	if err := g.readOrders(lists); err != nil {
		note(fmt.Errorf("open orders: %w", err))
		if !g.Needs.CountsLoss() {
			return nil, missing
		}
		g.replaceOpenOrders(lists)
	}
	g.addCancelled()
	note(g.valueEntries(lists))
	note(g.readPositions(lists))
	note(g.readLoss(ctx))
	g.history.Wait()
	note(g.readSinceBackup(ctx))
	g.readLeftPositions(ctx)
	g.readCollateral(ctx)
	if missing == nil {
		missing = g.readHedgeMode(ctx)
	}
	g.s.IsPartial = missing != nil
	return &g.s, missing
}

// readHedgeMode reads the mode where orders do not show it. That comes last, and never from a cache, because a bot can change it at any node.
func (g *reading) readHedgeMode(ctx context.Context) error {
	hedged, kinds := g.exchange.Profile.Account.HedgeModes, g.Needs.Filter.Kinds
	if len(hedged) == 0 || !g.Needs.Positions || len(kinds) > 0 && !slices.Contains(kinds, trade.Futures) {
		return nil
	}
	modes, err := g.exchange.Modes(ctx)
	if err != nil {
		return fmt.Errorf("the account's mode: %w", err)
	}
	g.s.IsHedged = slices.ContainsFunc(modes, func(mode string) bool { return slices.Contains(hedged, mode) })
	return nil
}

var zero money.Amount

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// readPrices reads the prices of the coins that bots own or are trading, for the symbols of the limits.
func (g *reading) readPrices(ctx context.Context) (missing error) {
	s, dust := &g.s, zero
	s.Prices = map[string]money.Amount{}
	for _, p := range g.Before.NeededPrices() {
		isSelected := selects(g.Needs.Filter, p.Symbol)
		if !isSelected {
			s.Unpriced = append(s.Unpriced, p.Symbol)
			if !p.HadPrice || !g.Needs.CountsLoss() { // otherwise the loss needs one last price
				continue
			}
		}
		price, err := g.exchange.prices.Price(ctx, g.exchange.Market(p.Market), p.Symbol)
		switch {
		case err == nil:
			s.Prices[p.Symbol] = price
		case !isSelected:
		case g.Needs.Dust.Less(dust.Add(p.Value)):
			if missing == nil {
				missing = fmt.Errorf("the price of %s: %w", p.Symbol, err)
			}
		default:
			dust = dust.Add(p.Value)
			if !g.Needs.Dust.Less(p.Common) { // otherwise their next price counts for the loss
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
	filter := filterFor(g.Before.PossibleOrders())
	if g.Needs.Positions {
		filter = account.Filter{Symbols: slices.Concat(g.Needs.Filter.Symbols, filter.Symbols), Kinds: g.Needs.Filter.Kinds}
		for _, o := range g.Before.PossibleOrders() {
			if len(filter.Kinds) > 0 {
				filter.Kinds = slicesx.AppendNew(slices.Clip(filter.Kinds), o.Kind)
			}
		}
	}
	if len(filter.Symbols) == 0 {
		return nil
	}
	if g.s.Orders.Open, err = g.exchange.inOwnTime(g.exchange.OpenOrders(ctx, filter)); err == nil {
		_ = g.exchange.AddLookups(ctx, &g.s.Orders, g.Before.PossibleOrders(), maxLookups) // an order that was not looked up keeps counting in full
	}
	return err
}

// addCancelled adds the ended orders of the request, and drops them from a list of open orders that lags.
func (g *reading) addCancelled() {
	g.s.Cancelled = slices.Clone(g.Cancelled)
	g.s.Orders.Open = slices.DeleteFunc(slices.Clone(g.s.Orders.Open), func(o trade.ListedOrder) bool {
		return o.Kind != trade.Spot && slices.ContainsFunc(g.s.Cancelled, func(ended trade.ListedOrder) bool {
			return ended.ID == o.ID && ended.List == o.List && ended.Successor == "" && cmp.Or(ended.Symbol, o.Symbol) == o.Symbol
		})
	})
}

// replaceOpenOrders looks the spot orders up, because their list has failed. A search needs that list. Coins get no new price while they may
// have been sold, and the balances wait too.
func (g *reading) replaceOpenOrders(ctx context.Context) {
	g.s.Orders.Open = nil
	named := slices.DeleteFunc(slices.Clone(g.Before.Orders), func(o *book.Order) bool { return o.ID == "" })
	_ = g.exchange.AddLookups(ctx, &g.s.Orders, named, maxLookups)
	for _, o := range g.Before.PossibleOrders() {
		if o.Kind == trade.Spot && !g.s.Orders.Describes(o) {
			g.s.Balances = nil
			maps.DeleteFunc(g.s.Prices, func(name string, _ money.Amount) bool { return book.IsSamePair(name, o.Symbol) })
		}
	}
}

// valueEntries values the open orders that can increase a position, apart from the spot orders that the book follows.
func (g *reading) valueEntries(ctx context.Context) error {
	for i := range g.s.Orders.Open {
		o := &g.s.Orders.Open[i]
		isExit := o.Effect == trade.Reduces || o.Kind == trade.Spot && o.Side == book.Sell || slices.Contains(g.Before.Modes, o.ReducesInMode)
		if !g.Needs.Positions || isExit || o.Kind == trade.Spot && g.Before.FindOrder(o.Symbol, o.ID) != nil {
			continue
		}
		value, err := UnfilledValue(ctx, g.exchange.prices, o, g.Needs.Margin)
		if err != nil {
			return err
		}
		for _, side := range Sides(o.Side) {
			exposure := book.Exposure{Symbol: o.Symbol, Kind: o.Kind, Side: side, Value: value}
			g.s.Entries = append(g.s.Entries, book.ListedEntry{Exposure: exposure, ID: o.ID, Qty: o.Qty, Filled: o.Filled, Created: o.Created})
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

func (g *reading) readPositions(ctx context.Context) (err error) {
	if !g.Needs.Positions && !g.Needs.Closes {
		return nil
	}
	if g.s.Positions, err = g.exchange.Positions(ctx, g.Needs.Filter); err != nil {
		return fmt.Errorf("positions: %w", err)
	}
	for _, p := range g.s.Positions {
		value, err := g.exchange.prices.Worth(ctx, p.OrderFacts)
		if err != nil {
			return fmt.Errorf("the position in %s: %w", p.Symbol, err)
		}
		g.s.AddExposure(book.Exposure{Symbol: p.Symbol, Kind: p.Kind, Side: p.Side, Value: value})
	}
	g.history.Go(func() { g.readHistory(ctx) })
	return nil
}

// readHistory asks for the ended orders, if the positions lack an entry that may have been cancelled or closed.
func (g *reading) readHistory(ctx context.Context) {
	history, hasHistory := g.exchange.Source.(reader.FillSource)
	unshown := g.Before.UnshownEntries(&g.s)
	if g.s.HasNoHistory = !hasHistory; !hasHistory || len(unshown) == 0 {
		return
	}
	filter, oldest := filterFor(unshown), slices.MinFunc(unshown, func(a, b *book.Order) int { return a.Sent.Compare(b.Sent) })
	filter.Lists, filter.Kinds = nil, []trade.MarketKind{oldest.Kind} // a stop can be in another list
	since := later(oldest.Sent.Add(-timing.ClockError), g.s.Began.Add(-timing.History))
	ctx, cancel := context.WithTimeout(ctx, timing.Read/2) // the rest of the reading matters more
	defer cancel()
	ended, err := g.exchange.inOwnTime(history.RecentFills(ctx, filter, since.Add(g.exchange.ahead)))
	if g.s.HasNoHistory = errors.Is(err, account.ErrUnsupported) || errors.Is(err, account.ErrNoAccess); err == nil {
		g.s.EndedFutures = slices.SortedStableFunc(slices.Values(ended), ByAge)
	}
	g.lookUpStops(ctx)
}
