package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/slicesx"
	"warder/internal/wait"
)

// ClosingClient reads an account, cancels single orders, and builds the orders that close its positions. It sends none of these orders.
type ClosingClient struct {
	Client
	// Fetch sends a request without a signature.
	Fetch func(context.Context, wire.Request) (status int, body []byte, err error)
}

// ForClosing returns a client whose calls share one reading of the account's modes.
func (c Client) ForClosing(ctx context.Context, fetch func(context.Context, wire.Request) (int, []byte, error)) ClosingClient {
	return ClosingClient{c.forOneCall(ctx), fetch}
}

// Held is a position, or some coins of a spot symbol.
type Held struct {
	trade.Position
	// Wallet names the list of orders of a margin wallet, if the position is its balance. An order for it can be too large, and reverse it.
	Wallet string
	// MayBeCollateral means that the coins in such a wallet may have been deposited.
	MayBeCollateral bool

	name accountspec.OrderName
}

// Coins returns the coins of a spot symbol, without a quantity. name is the broker's spelling.
func (c ClosingClient) Coins(ctx context.Context, market *trade.Market, name string) Held {
	facts := trade.OrderFacts{Symbol: name, Side: "buy", Kind: trade.Spot, Market: market}
	return Held{OrderFacts: facts, name: accountspec.NameOfCoins(market, name, c.lookup(ctx))}
}

func (c ClosingClient) lookup(ctx context.Context) trade.SymbolLookup {
	if c.Symbols == nil {
		return nil
	}
	return c.Symbols(ctx, c.Profile, c.environment())
}

// positionLists returns the profile's lists of positions, with those that only closing reads.
func (c ClosingClient) positionLists(withWallets bool) []*accountspec.ClosingPositionSpec {
	lists := where(c.Profile.Account.Closing.Positions, func(s *accountspec.ClosingPositionSpec) bool { return withWallets || s.Wallet == "" })
	for _, s := range c.Profile.Account.Positions {
		lists = append(lists, &accountspec.ClosingPositionSpec{PositionSpec: s})
	}
	return lists
}

// ReadsPositions reports whether [ClosingClient.Held] returns the positions in a market.
func (c ClosingClient) ReadsPositions(market string, withWallets bool) bool {
	return slices.ContainsFunc(c.positionLists(withWallets), func(s *accountspec.ClosingPositionSpec) bool { return slices.Contains(s.Markets(), market) })
}

// Held returns the open positions in futures and margin markets. With an error, it returns those that it could read.
func (c ClosingClient) Held(ctx context.Context, f Filter, withWallets bool) ([]Held, error) {
	specs := slices.DeleteFunc(c.positionLists(withWallets), func(s *accountspec.ClosingPositionSpec) bool {
		return !f.hasKind(s.Kinds()...) || !s.Request.ExistsIn(c.environment())
	})
	held, errs := inParallel(specs, len(specs), func(s *accountspec.ClosingPositionSpec) ([]Held, error) { return c.heldIn(ctx, s, f) })
	return held, firstFailure(errs)
}

func (c ClosingClient) heldIn(ctx context.Context, s *accountspec.ClosingPositionSpec, f Filter) (held []Held, err error) {
	symbols := []string{""}
	if s.Request.PerSymbol() || s.LacksSymbols() {
		if symbols, err = c.spell(f, s.Markets()); err != nil {
			return nil, err
		}
	}
	var rows []expr.Row
	var readErr error
	if s.LacksSymbols() {
		rows, readErr = c.read(ctx, &s.Request, accountspec.Arguments{})
		rows = withSymbols(s, rows, symbols)
	} else {
		rows, readErr = c.readEach(ctx, &s.Request, symbols)
	}
	names, err := Filter{Kinds: f.Kinds}.names(rows, s.NameOf)
	for _, name := range names {
		position, failed := s.Read(name)
		if err == nil {
			err = failed
		}
		if !position.Qty.IsZero() {
			held = append(held, Held{position, s.Wallet, position.Side == "buy" && s.MayBeCollateral(name), name})
		}
	}
	if readErr != nil {
		return held, readErr
	}
	return held, err
}

// withSymbols gives each balance the first symbol for which the profile does not skip it. With two, the same coins would be sold twice.
func withSymbols(s *accountspec.ClosingPositionSpec, balances []expr.Row, symbols []string) (rows []expr.Row) {
	for _, row := range balances {
		for _, row.Symbol = range symbols {
			if name, _ := s.NameOf(row); !name.IsSkipped { // the caller gets the error
				rows = append(rows, row)
				break
			}
		}
	}
	return rows
}

// History is [Client.RecentOrders] for some kinds of markets.
func (c ClosingClient) History(ctx context.Context, kinds []trade.MarketKind, symbols []string, since time.Time) ([]trade.ListedOrder, error) {
	return c.readHistories(ctx, Filter{Kinds: kinds}, symbols, since, func(*accountspec.Query) bool { return true })
}

// Open is an open order or a running strategy.
type Open struct {
	trade.ListedOrder
	// IsRead is false if only the order's name, market and list are known.
	IsRead bool

	list *accountspec.OrderListSpec
	name accountspec.OrderName
}

// Is reports whether two entries describe the same order.
func (o Open) Is(other Open) bool { return o.list == other.list && keyOf(o.name) == keyOf(other.name) }

// MayBeStop reports whether the order may wait for a trigger. A market order that is still open is usually a trailing stop.
func (o Open) MayBeStop() bool { return !o.IsRead || o.Trigger != "" || o.AtMarket }

// Open returns the selected open orders of all lists, also of those that readings leave out. With an error, it returns those that it could read.
func (c ClosingClient) Open(ctx context.Context, f Filter) ([]Open, error) {
	var all []Open
	var errs []error
	for _, isFirst := range []bool{true, false} {
		lists := slices.DeleteFunc(c.lists(f), func(l *accountspec.OrderListSpec) bool { return l.ReadFirst != isFirst })
		more, moreErrs := inParallel(lists, len(lists), func(l *accountspec.OrderListSpec) ([]Open, error) { return c.openOf(ctx, l, f) })
		all, errs = append(all, more...), append(errs, moreErrs...)
	}
	return all, firstFailure(errs)
}

func (c ClosingClient) openOf(ctx context.Context, l *accountspec.OrderListSpec, f Filter) (open []Open, err error) {
	names, err := c.openIn(ctx, l, f)
	for _, name := range names {
		o := Open{list: l, name: name}
		if l.HasSizes() {
			listed, unread := l.Read(name)
			o.ListedOrder, o.IsRead = listed, unread == nil
		}
		if o.Symbol, o.ID, o.Kind, o.Market, o.List = name.Symbol, name.ID, name.Kind, name.Market(), l.Name; !name.IsStopped {
			open = append(open, o)
		}
	}
	return open, err
}

// Cancel cancels these orders and no others, until the broker no longer lists them. It returns those that may still be open.
func (c ClosingClient) Cancel(ctx context.Context, orders []Open) (left []Open, err error) {
	var lists []*accountspec.OrderListSpec
	for _, o := range orders {
		lists = slicesx.AppendNew(lists, o.list)
	}
	left, errs := inParallel(lists, len(lists), func(l *accountspec.OrderListSpec) ([]Open, error) {
		return c.cancelIn(ctx, l, slices.DeleteFunc(slices.Clone(orders), func(o Open) bool { return o.list != l }))
	})
	return left, errors.Join(errs...)
}

func (c ClosingClient) cancelIn(ctx context.Context, l *accountspec.OrderListSpec, left []Open) ([]Open, error) {
	f := Filter{Symbols: slicesx.Map(left, func(o Open) string { return o.Symbol })}
	var listed []Open // nil until the list was read again
	var failure error
	for attempt := range maxUnchanged + 1 {
		failure = c.sendCancellations(ctx, l, left, listed)
		again, err := c.openOf(ctx, l, f)
		if failure == nil {
			failure = err
		}
		if err == nil {
			listed, left = again, slices.DeleteFunc(left, func(o Open) bool { return !slices.ContainsFunc(again, o.Is) })
		}
		if len(left) == 0 {
			return nil, nil
		}
		if wait.Sleep(ctx, time.Duration(attempt)*unchangedPause) != nil {
			if failure == nil {
				failure = ctx.Err()
			}
			return left, fmt.Errorf("an order for %s may still be open: %w", left[0].Symbol, failure)
		}
	}
	if failure == nil {
		failure = errors.New("the exchange keeps listing it")
	}
	return left, fmt.Errorf("an order for %s is still open: %w", left[0].Symbol, failure)
}

// sendCancellations sends one round of requests. It uses a request for a whole symbol only if listed shows that the symbol has no other order.
func (c ClosingClient) sendCancellations(ctx context.Context, l *accountspec.OrderListSpec, orders, listed []Open) (err error) {
	var requests []accountspec.Cancellation
	var names []accountspec.OrderName
	for _, o := range orders {
		isOther := func(other Open) bool { return other.Symbol == o.Symbol && !slices.ContainsFunc(orders, other.Is) }
		switch r := c.selectRequest(c.Profile.Account.Closing.Cancel, o.List, o.name); {
		case r != nil:
			requests = append(requests, accountspec.Cancellation{Request: &r.RequestTemplate, Arguments: r.Arguments(o.name, accountspec.Terms{}, c.Clock())})
		case l.CancelsByID() || listed != nil && !slices.ContainsFunc(listed, isOther):
			names = append(names, o.name)
		default:
			err = fmt.Errorf("Warder can cancel the list %s only together with other orders", l.Name)
		}
	}
	if len(names) > 0 {
		more, unsafe := l.Cancellations(c.environment(), names, c.Clock())
		requests = append(requests, more...)
		if err == nil {
			err = unsafe
		}
	}
	_, errs := inParallel(requests, maxConcurrent, func(r accountspec.Cancellation) ([]struct{}, error) {
		return nil, c.sendCancellation(ctx, r.Request, r.Arguments)
	})
	if sendErr := firstError(errs); sendErr != nil {
		return sendErr
	}
	return err
}

func (c ClosingClient) sendCancellation(ctx context.Context, request *accountspec.RequestTemplate, a accountspec.Arguments) error {
	call, err := c.Profile.OwnCall(request, c.environment(), a)
	if err != nil {
		return err
	}
	status, body, err := c.Send(ctx, call)
	if err == nil && (status/100 != 2 || len(body) > 0 && !call.Succeeded(status, body)) {
		err = fmt.Errorf("the exchange has answered with the status %d: %s", status, Excerpt(body))
	}
	return err
}

func (c ClosingClient) selectRequest(requests []accountspec.ClosingRequest, list string, name accountspec.OrderName) *accountspec.ClosingRequest {
	return syntax.Find(requests, func(r *accountspec.ClosingRequest) bool { return r.AppliesTo(c.environment(), list, name, c.hasMode) })
}

func (c ClosingClient) hasMode(mode string) bool {
	modes, err := c.modes()
	if partial, ok := errors.AsType[*PartialModesError](err); ok {
		modes = partial.read
	}
	return slices.Contains(modes, mode)
}
