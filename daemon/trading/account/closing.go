package account

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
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
	name accountspec.OrderName
}

// Coins returns the coins of a spot symbol, without a quantity. name is the broker's spelling.
func (c ClosingClient) Coins(ctx context.Context, market *trade.Market, name string) Held {
	facts := trade.OrderFacts{Symbol: name, Side: "buy", Kind: trade.Spot, Market: market}
	return Held{trade.Position{OrderFacts: facts}, accountspec.NameOfCoins(market, name, c.lookup(ctx))}
}

func (c ClosingClient) lookup(ctx context.Context) trade.SymbolLookup {
	if c.Symbols == nil {
		return nil
	}
	return c.Symbols(ctx, c.Profile, c.environment())
}

// Held returns the open positions in futures and margin markets. With an error, it returns those that it could read.
func (c ClosingClient) Held(ctx context.Context, f Filter) ([]Held, error) {
	specs := where(c.Profile.Account.Positions, func(s *accountspec.PositionSpec) bool {
		return f.hasKind(s.Kinds()...) && s.Request.ExistsIn(c.environment())
	})
	held, errs := inParallel(specs, len(specs), func(s *accountspec.PositionSpec) (held []Held, err error) {
		symbols := []string{""}
		if s.Request.PerSymbol() {
			if symbols, err = c.spell(f, s.Markets()); err != nil {
				return nil, err
			}
		}
		rows, readErr := c.readEach(ctx, &s.Request, symbols)
		names, err := Filter{Kinds: f.Kinds}.names(rows, s.NameOf)
		for _, name := range names {
			position, failed := s.Read(name)
			if err = cmp.Or(err, failed); !position.Qty.IsZero() {
				held = append(held, Held{position, name})
			}
		}
		return held, cmp.Or(readErr, err)
	})
	return held, firstFailure(errs)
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
		if !l.CancelOnly {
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
		if !slices.Contains(lists, o.list) {
			lists = append(lists, o.list)
		}
	}
	left, errs := inParallel(lists, len(lists), func(l *accountspec.OrderListSpec) ([]Open, error) {
		return c.cancelIn(ctx, l, slices.DeleteFunc(slices.Clone(orders), func(o Open) bool { return o.list != l }))
	})
	return left, errors.Join(errs...)
}

func (c ClosingClient) cancelIn(ctx context.Context, l *accountspec.OrderListSpec, left []Open) ([]Open, error) {
	var f Filter
	for _, o := range left {
		f.Symbols = append(f.Symbols, o.Symbol)
	}
	var listed []Open // nil until the list was read again
	var failure error
	for attempt := range maxUnchanged + 1 {
		failure = c.sendCancellations(ctx, l, left, listed)
		again, err := c.openOf(ctx, l, f)
		if failure = cmp.Or(failure, err); err == nil {
			listed, left = again, slices.DeleteFunc(left, func(o Open) bool { return !slices.ContainsFunc(again, o.Is) })
		}
		if len(left) == 0 {
			return nil, nil
		}
		select {
		case <-time.After(time.Duration(attempt) * unchangedPause):
		case <-ctx.Done():
			return left, fmt.Errorf("an order for %s may still be open: %w", left[0].Symbol, cmp.Or(failure, ctx.Err()))
		}
	}
	return left, fmt.Errorf("an order for %s is still open: %w", left[0].Symbol, cmp.Or(failure, errors.New("the exchange keeps listing it")))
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
		requests, err = append(requests, more...), cmp.Or(err, unsafe)
	}
	_, errs := inParallel(requests, maxConcurrent, func(r accountspec.Cancellation) ([]struct{}, error) {
		return nil, c.sendCancellation(ctx, r.Request, r.Arguments)
	})
	return cmp.Or(cmp.Or(errs...), err)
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
	return accountspec.SelectRequest(requests, c.environment(), list, name, c.hasMode)
}

func (c ClosingClient) hasMode(mode string) bool {
	modes, err := c.modes()
	if partial, ok := errors.AsType[*PartialModesError](err); ok {
		modes = partial.read
	}
	return slices.Contains(modes, mode)
}

var errNoClosingOrder = errors.New("Warder knows no order that can only reduce this position; close it at the exchange")

// CanClose returns an error if the profile has no order for a position.
func (c ClosingClient) CanClose(h Held) error {
	if c.selectRequest(c.Profile.Account.Closing.Orders, "", h.name) == nil {
		return errNoClosingOrder
	}
	return nil
}

// ClosingOrder returns the order that closes qty of a position at the market's price. Where the broker has no market orders, it calls price.
func (c ClosingClient) ClosingOrder(ctx context.Context, h Held, qty money.Amount, lot accountspec.Lot, price func() (money.Amount, error)) (broker.LeasedCall, error) {
	r := c.selectRequest(c.Profile.Account.Closing.Orders, "", h.name)
	if r == nil {
		return broker.LeasedCall{}, errNoClosingOrder
	}
	terms := accountspec.Terms{Side: "sell", Qty: qty}
	if h.Side == "sell" {
		terms.Side = "buy"
	}
	if r.NeedsPrice() {
		last, err := price()
		if err != nil {
			return broker.LeasedCall{}, fmt.Errorf("the closing order needs a price: %w", err)
		}
		terms.Price = slippedPrice(last, terms.Side, lot.PriceStep)
	}
	return c.build(ctx, r, h.name, terms)
}

// slippedPrice returns the limit of an order that stands for a market order: 5 % beyond the last price, with at most five digits.
func slippedPrice(last money.Amount, side string, step money.Amount) money.Amount {
	price := last.Mul(money.FromUnits(0.95e8))
	if side == "buy" {
		price = last.Mul(money.FromUnits(1.05e8))
	}
	digits := int32(math.Floor(math.Log10(price.Float64()))) + 1
	return accountspec.Lot{Step: step}.Floor(price.Round(max(0, 5-digits), money.Down))
}

// CanPutBack reports whether [ClosingClient.StopOrder] can place an order again.
func (c ClosingClient) CanPutBack(o Open) bool {
	return o.Trigger != "" && c.selectRequest(c.Profile.Account.Closing.Stops, o.List, o.name) != nil
}

// StopOrder returns an order like a cancelled stop, for another quantity.
func (c ClosingClient) StopOrder(ctx context.Context, o Open, qty money.Amount) (broker.LeasedCall, error) {
	if !c.CanPutBack(o) {
		return broker.LeasedCall{}, errors.New("Warder cannot place this kind of stop")
	}
	r := c.selectRequest(c.Profile.Account.Closing.Stops, o.List, o.name)
	return c.build(ctx, r, o.name, accountspec.Terms{Side: o.Side, Qty: qty, Price: o.Price, Trigger: o.Trigger})
}

// build returns an order, if the profile's own rules for bots confirm that it only reduces the position, or only sells the stated coins.
func (c ClosingClient) build(ctx context.Context, r *accountspec.ClosingRequest, name accountspec.OrderName, terms accountspec.Terms) (broker.LeasedCall, error) {
	var id [16]byte
	_, _ = rand.Read(id[:]) // it never fails
	terms.ClientID = hex.EncodeToString(id[:])
	call, err := c.Profile.OwnCall(&r.RequestTemplate, c.environment(), r.Arguments(name, terms, c.Clock()))
	if err == nil && len(c.Profile.SymbolIDs) > 0 && c.Symbols != nil {
		call.Call, err = call.WithSymbols(c.lookup(ctx))
	}
	if err != nil {
		return broker.LeasedCall{}, err
	}
	if orders := call.Orders(); len(orders) == 1 && (orders[0].ByID || symbol.Key(orders[0].Symbol) == symbol.Key(name.Symbol)) {
		o := orders[0]
		if name.Kind == trade.Spot && o.Kind == trade.Spot && o.Side == "sell" && o.Qty == terms.Qty && len(o.Attached)+len(o.Alternatives) == 0 ||
			name.Kind != trade.Spot && o.Kind != trade.Spot && (o.Effect == trade.Reduces || o.ReducesInMode != "" && c.hasMode(o.ReducesInMode)) {
			return call, nil
		}
	}
	return broker.LeasedCall{}, fmt.Errorf("Warder cannot prove that %s %s only reduces the position", call.Method(), call.Path())
}
