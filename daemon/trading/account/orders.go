package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/internal/slicesx"
)

// lists returns the selected lists of orders that exist in the account's environment.
func (c Client) lists(f Filter) []*accountspec.OrderListSpec {
	if spec := &c.Profile.Account; slices.Contains(f.Lists, accountspec.CreditList) {
		if spec.Unfilled != nil {
			return []*accountspec.OrderListSpec{spec.Unfilled.List()}
		}
		f.Lists = slices.Concat(f.Lists, spec.FollowedLists()) // the order is older than the profile's own lookups
	}
	return where(c.Profile.Account.Orders, func(l *accountspec.OrderListSpec) bool {
		return (len(f.Lists) == 0 || slices.Contains(f.Lists, l.Name)) && f.hasKind(l.Kinds()...) && f.hasQuote(l.Quotes) && l.Open.ExistsIn(c.environment())
	})
}

// OpenOrders returns the open orders, including those that only reduce a position. A market without access counts as empty. If that is so
// for all selected markets, OpenOrders returns [ErrNoAccess].
func (c Client) OpenOrders(ctx context.Context, f Filter) ([]trade.ListedOrder, error) {
	return c.openOrders(ctx, f, true, false)
}

// PlainOrders is [Client.OpenOrders] without the lists of stops and strategies, which can need many requests.
func (c Client) PlainOrders(ctx context.Context, f Filter) ([]trade.ListedOrder, error) {
	return c.openOrders(ctx, f, false)
}

// openOrders reads the lists with each of some values of ReadFirst, in that order.
func (c Client) openOrders(ctx context.Context, f Filter, rounds ...bool) ([]trade.ListedOrder, error) {
	c = c.forOneCall(ctx)
	isReadable := func(l *accountspec.OrderListSpec) bool { return !l.CancelOnly }
	if !slices.ContainsFunc(c.lists(Filter{}), isReadable) {
		return nil, c.unsupported("list open orders")
	}
	var orders []trade.ListedOrder
	var errs []error
	for _, isFirst := range rounds {
		lists := slices.DeleteFunc(c.lists(f), func(l *accountspec.OrderListSpec) bool { return l.CancelOnly || l.ReadFirst != isFirst })
		more, moreErrs := inParallel(lists, len(lists), func(l *accountspec.OrderListSpec) ([]trade.ListedOrder, error) {
			names, err := c.openIn(ctx, l, f)
			if err != nil {
				return nil, err
			}
			return readAll(names, l.Read)
		})
		orders, errs = append(orders, more...), append(errs, moreErrs...)
	}
	return completeOrders(orders, errs)
}

// completeOrders returns the orders of several lists, or an error if one of the lists is missing.
func completeOrders(orders []trade.ListedOrder, errs []error) ([]trade.ListedOrder, error) {
	if err := failureOf(errs); err != nil {
		return nil, err
	}
	return withoutRepeated(orders), nil
}

// withoutRepeated keeps only the first order with a list's name, a symbol and an ID. Two of a broker's APIs can show the same order.
func withoutRepeated(orders []trade.ListedOrder) []trade.ListedOrder {
	seen := map[[4]string]bool{}
	return slices.DeleteFunc(orders, func(o trade.ListedOrder) bool {
		key := [4]string{o.List, string(o.Kind), o.Symbol, o.ID}
		isRepeated := seen[key]
		seen[key] = o.ID != ""
		return isRepeated
	})
}

func (c Client) unsupported(what string) error {
	return fmt.Errorf("%w: Warder cannot %s at %s in the environment %s", ErrUnsupported, what, c.Profile.Title, c.environment().Name)
}

// openIn returns the names of the selected open orders in a list. With an error, it returns those that it could read.
func (c Client) openIn(ctx context.Context, l *accountspec.OrderListSpec, f Filter) ([]accountspec.OrderName, error) {
	if rows, isRead, err := c.readOpenBySymbol(ctx, l, f); err != nil {
		return nil, err
	} else if isRead {
		return f.names(rows, l.NameOf)
	}
	symbols, symbolsErr := c.symbolsToList(ctx, l, f)
	rows, readErr := c.readEach(ctx, &l.Open, symbols)
	names, err := f.names(rows, l.NameOf)
	if symbolsErr != nil {
		return names, symbolsErr
	}
	if readErr != nil {
		return names, readErr
	}
	return names, err
}

// readOpenBySymbol reads only the selected symbols of a list, if that costs less and misses nothing. After a failure, the whole list decides.
// The error is [ErrNoAccess] or nil.
func (c Client) readOpenBySymbol(ctx context.Context, l *accountspec.OrderListSpec, f Filter) (rows []expr.Row, isRead bool, err error) {
	if l.OpenInSymbol == nil || len(f.Symbols) == 0 || f.HasSymbol != nil {
		return nil, false, nil
	}
	markets := slices.DeleteFunc(l.Markets(), func(name string) bool { return c.Profile.Markets[name].Symbol == "" })
	hasUnknownSpelling := slices.ContainsFunc(f.Symbols, func(name string) bool { // as a future with an expiry has
		pair := symbol.Parse(symbol.AsWritten(name, f.Symbols))
		return pair.Quote == "" || pair.Rest != ""
	})
	symbols, _ := c.spell(f, markets) // none if no market has a spelling
	if hasUnknownSpelling || len(symbols) == 0 || len(symbols) > l.MostSymbols {
		return nil, false, nil
	}
	rows, errs := inParallel(symbols, maxConcurrent, func(name string) ([]expr.Row, error) {
		return c.read(ctx, l.OpenInSymbol, accountspec.Arguments{Symbol: name})
	})
	return rows, !slices.ContainsFunc(errs, func(err error) bool { return err != nil && !errors.Is(err, ErrNotFound) }), noAccessAtAll(errs)
}

// symbolsToList returns the symbols for which a list needs a request. It returns one empty symbol if one request lists all.
func (c Client) symbolsToList(ctx context.Context, l *accountspec.OrderListSpec, f Filter) (symbols []string, err error) {
	switch {
	case !l.Open.PerSymbol():
		return []string{""}, nil
	case l.Symbols == nil:
		return c.spell(f, l.Markets())
	}
	rows, readErr := c.read(ctx, l.Symbols, accountspec.Arguments{})
	names, err := Filter{Symbols: f.Symbols, HasSymbol: f.HasSymbol}.names(rows, l.NameOf)
	if readErr != nil {
		return symbolsOf(names), readErr
	}
	return symbolsOf(names), err
}

// symbolsOf returns the symbols of some orders, sorted and each once.
func symbolsOf(names []accountspec.OrderName) []string {
	symbols := slicesx.Map(names, func(name accountspec.OrderName) string { return name.Symbol })
	slices.Sort(symbols)
	return slices.Compact(symbols)
}

// SearchRecent returns those of [Client.Recent]'s orders whose IDs are wanted, as far as that is cheap. It stops at an error, and after a
// page without a wanted order: the whole history of a busy account can take more than its rate limit has.
func (c Client) SearchRecent(
	ctx context.Context, list, symbol string, since time.Time, isWanted func(id string) bool,
) (found []trade.ListedOrder) {
	c = c.forOneCall(ctx)
	f := Filter{Lists: []string{list}, Symbols: []string{symbol}}
	for _, l := range c.listsWithRecent(f) {
		for page, err := range c.pages(ctx, l.Recent, accountspec.Arguments{Symbol: symbol, Since: since}) {
			if err != nil {
				break
			}
			names, _ := f.names(page.Rows, l.NameOf) // the caller looks up what is missing
			names = slices.DeleteFunc(names, func(name accountspec.OrderName) bool { return !isWanted(name.ID) })
			orders, _ := readAll(names, l.Read)
			if len(orders) == 0 {
				break
			}
			found = append(found, orders...)
		}
	}
	return withoutRepeated(found)
}

func (c Client) listsWithRecent(f Filter) []*accountspec.OrderListSpec {
	return slices.DeleteFunc(c.lists(f), func(l *accountspec.OrderListSpec) bool {
		return l.Recent == nil || !l.Recent.ExistsIn(c.environment())
	})
}

func readAll[T any](names []accountspec.OrderName, read func(accountspec.OrderName) (T, error)) (all []T, err error) {
	all = make([]T, len(names))
	for i, name := range names {
		if all[i], err = read(name); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// LookUp returns an order of a list, open or ended. symbol is the broker's spelling. The order has FeesUnknown if the broker has not listed
// its fills yet. The error is [ErrNotFound] only if the broker says so.
func (c Client) LookUp(ctx context.Context, list, symbol, id string) (trade.ListedOrder, error) {
	c = c.forOneCall(ctx)
	var failure, notFound error
	for _, l := range c.lists(Filter{Lists: []string{list}}) {
		for _, q := range where(l.Lookup, func(q *accountspec.Query) bool { return q.ExistsIn(c.environment()) }) {
			order, err := c.lookUpWith(ctx, l, q, accountspec.Arguments{Symbol: symbol, ID: id})
			switch {
			case err == nil:
				return c.withFees(ctx, l, order)
			case errors.Is(err, ErrNotFound):
				notFound = err
			case failure == nil || errors.Is(failure, ErrNoAccess):
				failure = err
			}
		}
	}
	switch {
	case failure != nil && !errors.Is(failure, ErrNoAccess):
		return trade.ListedOrder{}, failure
	case notFound != nil:
		return trade.ListedOrder{}, notFound
	case failure != nil:
		return trade.ListedOrder{}, failure
	}
	return trade.ListedOrder{}, c.unsupported("look up an order")
}

func (c Client) lookUpWith(ctx context.Context, l *accountspec.OrderListSpec, q *accountspec.Query, a accountspec.Arguments) (trade.ListedOrder, error) {
	rows, readErr := c.read(ctx, q, a)
	names, err := Filter{}.names(rows, l.NameOf)
	if i := slices.IndexFunc(names, func(name accountspec.OrderName) bool { return name.ID == a.ID }); i >= 0 {
		return l.Read(names[i])
	}
	if len(names) > 0 && q.PerOrder() {
		err = fmt.Errorf("the exchange has answered with another order than %s", a.ID)
	}
	if readErr != nil {
		return trade.ListedOrder{}, readErr
	}
	if err != nil {
		return trade.ListedOrder{}, err
	}
	return trade.ListedOrder{}, fmt.Errorf("%w %s", ErrNotFound, a.ID)
}

// withFees reads the fees of an order, if the broker reports them apart.
func (c Client) withFees(ctx context.Context, l *accountspec.OrderListSpec, order trade.ListedOrder) (trade.ListedOrder, error) {
	if !order.FeesUnknown || l.Fees == nil || l.Fees.Request == nil || !l.Fees.Request.ExistsIn(c.environment()) {
		return order, nil
	}
	fills, err := c.read(ctx, l.Fees.Request, accountspec.Arguments{Symbol: order.Symbol, ID: order.ID})
	if err == nil || errors.Is(err, ErrNotFound) { // the order exists, but its fills are not listed yet
		err = l.Fees.SetFees(&order, fills)
	}
	if err != nil {
		return trade.ListedOrder{}, err
	}
	return order, nil
}

// Recent returns the ended orders of a symbol that were placed since a time. symbol is the broker's spelling. The result can also have open and
// older orders, and orders with FeesUnknown. The error is [ErrUnsupported] if the broker does not list ended orders.
func (c Client) Recent(ctx context.Context, list, symbol string, since time.Time) ([]trade.ListedOrder, error) {
	c = c.forOneCall(ctx)
	f := Filter{Lists: []string{list}, Symbols: []string{symbol}}
	lists := c.listsWithRecent(f)
	if len(lists) == 0 {
		return nil, c.unsupported("list ended orders")
	}
	orders, errs := inParallel(lists, len(lists), func(l *accountspec.OrderListSpec) ([]trade.ListedOrder, error) {
		rows, err := c.read(ctx, l.Recent, accountspec.Arguments{Symbol: symbol, Since: since})
		if err != nil {
			return nil, err
		}
		names, err := f.names(rows, l.NameOf)
		if err != nil {
			return nil, err
		}
		return readAll(names, l.Read)
	})
	return completeOrders(orders, errs)
}
