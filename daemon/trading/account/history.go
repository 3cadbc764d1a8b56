package account

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

// RecentOrders returns the ended orders that were placed since a time. The result can also have
// open orders, and some brokers leave out the orders without fills.
//
// Where the broker lists all symbols in one request, the result has all. Elsewhere it has only the given symbols, in any spelling, without patterns.
//
// The error is [ErrUnsupported] if the broker does not list ended orders, and [ErrNoAccess] if the key may read none of the lists. With any other
// error, RecentOrders also returns the orders that it could read.
func (c Client) RecentOrders(ctx context.Context, symbols []string, since time.Time) ([]trade.ListedOrder, error) {
	return c.readHistories(ctx, Filter{}, symbols, since, func(*accountspec.Query) bool { return true })
}

// RecentFills is like [Client.RecentOrders] for the lists that the filter selects, as far as they state what was filled.
func (c Client) RecentFills(ctx context.Context, f Filter, since time.Time) ([]trade.ListedOrder, error) {
	return c.readHistories(ctx, f, f.Symbols, since, func(q *accountspec.Query) bool { return q.Order.Filled.Source != "" })
}

// ForcedOrders is like [Client.RecentOrders] for the liquidations in the lists that the filter selects.
func (c Client) ForcedOrders(ctx context.Context, f Filter, since time.Time) ([]trade.ListedOrder, error) {
	orders, err := c.readHistories(ctx, f, f.Symbols, since, func(q *accountspec.Query) bool { return q.Order.Forced.Source != "" })
	return slices.DeleteFunc(orders, func(o trade.ListedOrder) bool { return !o.Forced }), err
}

func (c Client) readHistories(ctx context.Context, f Filter, symbols []string, since time.Time, isWanted func(*accountspec.Query) bool) ([]trade.ListedOrder, error) {
	c = c.forOneCall(ctx)
	type history struct {
		list  *accountspec.OrderListSpec
		query *accountspec.Query
	}
	var histories []history
	for _, l := range c.lists(f) {
		for _, q := range where(l.History, func(q *accountspec.Query) bool { return isWanted(q) && q.ExistsIn(c.environment()) }) {
			histories = append(histories, history{l, q})
		}
	}
	if len(histories) == 0 {
		return nil, c.unsupported("list ended orders")
	}
	orders, errs := inParallel(histories, maxConcurrent, func(h history) ([]trade.ListedOrder, error) {
		return c.readHistory(ctx, h.list, h.query, symbols, since)
	})
	return withoutRepeated(orders), failureOf(errs)
}

// readHistory returns the orders of one query. With an error, it returns those that it could read.
func (c Client) readHistory(ctx context.Context, l *accountspec.OrderListSpec, q *accountspec.Query, symbols []string, since time.Time) (orders []trade.ListedOrder, err error) {
	spelled := []string{""}
	if q.PerSymbol() {
		hasNoSpelling := func(name string) bool { // such as ccxt's name of a future with an expiry
			return symbol.IsPattern(name) || symbol.Parse(name).Rest != "" && strings.Contains(name, "/")
		}
		if symbols = slices.DeleteFunc(slices.Clone(symbols), hasNoSpelling); len(symbols) == 0 {
			return nil, nil
		}
		if spelled, err = c.spell(Filter{Symbols: symbols}, l.Markets()); err != nil {
			return nil, err
		}
	}
	rows, errs := inParallel(spelled, maxConcurrent, func(symbol string) ([]expr.Row, error) {
		rows, err := c.read(ctx, q, accountspec.Arguments{Symbol: symbol, Since: since})
		if errors.Is(err, ErrNotFound) { // the symbol belongs to another market
			return nil, nil
		}
		return rows, err
	})
	names, err := Filter{}.names(rows, l.NameOf)
	for _, name := range names {
		order, failed := l.Read(name)
		// Some brokers state only whole seconds.
		if err == nil {
			err = failed
		}
		if failed == nil && (order.Created.IsZero() || !order.Created.Before(since.Truncate(time.Second))) {
			orders = append(orders, order)
		}
	}
	if firstFailure(errs) == nil && err != nil {
		return orders, err
	}
	return orders, failureOf(errs)
}

// Outflows returns the withdrawals since a time, and the transfers out of the accounts that [Client.Equity] adds. An outflow without a time can
// be older. Binance allows ten calls in a minute.
//
// The errors are those of [Client.RecentOrders].
func (c Client) Outflows(ctx context.Context, since time.Time) ([]trade.Outflow, error) {
	return c.readOutflows(ctx, since, c.equities(Filter{}))
}

// Withdrawals is [Client.Outflows] for only the broker's separate lists of withdrawals.
func (c Client) Withdrawals(ctx context.Context, since time.Time) ([]trade.Outflow, error) {
	return c.readOutflows(ctx, since, nil)
}

func (c Client) readOutflows(ctx context.Context, since time.Time, equities []*accountspec.EquitySpec) ([]trade.Outflow, error) {
	c = c.forOneCall(ctx)
	exists := func(s *accountspec.FlowSpec) bool { return s.HasOutflows() && s.Request.ExistsIn(c.environment()) }
	specs := where(c.Profile.Account.Withdrawals, exists)
	for _, equity := range equities {
		specs = append(specs, where(equity.Flows, exists)...)
	}
	if len(specs) == 0 {
		return nil, c.unsupported("list withdrawals or transfers")
	}
	arguments := accountspec.Arguments{Since: since.Truncate(time.Second)}
	outflows, errs := inParallel(specs, maxConcurrent, func(s *accountspec.FlowSpec) ([]trade.Outflow, error) {
		rows, readErr := c.read(ctx, &s.Request, arguments)
		outflows, err := s.ReadOutflows(rows, arguments)
		if readErr != nil {
			return outflows, readErr
		}
		return outflows, err
	})
	seen := map[[2]string]bool{}
	return slices.DeleteFunc(outflows, func(o trade.Outflow) bool { // a row can move to the next page while Warder reads
		key := [2]string{o.ID, o.Asset}
		isRepeated := seen[key]
		seen[key] = true
		return isRepeated
	}), failureOf(errs)
}

// Keys returns all API keys of the account. The error is [ErrUnsupported] if the broker does not list them, and [ErrNoAccess] if this key may
// not read them.
func (c Client) Keys(ctx context.Context) ([]trade.ListedKey, error) {
	c = c.forOneCall(ctx)
	s := c.Profile.Account.Keys
	if s == nil || !s.Request.ExistsIn(c.environment()) {
		return nil, c.unsupported("list the API keys")
	}
	rows, err := c.read(ctx, &s.Request, accountspec.Arguments{})
	if err != nil {
		return nil, err
	}
	keys, err := s.Read(rows)
	if err != nil {
		return nil, err
	}
	return keys, nil
}
