// Package account reads an account at a broker and cancels its orders. The broker's profile describes the requests and their answers.
//
// A client keeps no state, and knows neither keys nor connections: [Client.Send] signs and sends each request.
//
//	client := account.Client{Profile: profile, Send: send, Clock: time.Now}
//	orders, err := client.OpenOrders(ctx, account.Filter{Symbols: []string{"BTC/USDT"}})
//
// A result is complete, or there is an error. Independent requests of one call run at the same time.
package account

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/slicesx"
)

// Errors of a [Client].
var (
	ErrNotFound     = accountspec.ErrNotFound
	ErrNoAccess     = accountspec.ErrNoAccess
	ErrUnsupported  = problem.Internal("the exchange's profile has no such request")
	ErrNoCollateral = problem.Internal("Warder cannot read the account's collateral in its mode, or with this key's rights")

	// ErrTooLong marks the error of a query that has failed after several pages. Its time or its rate limit may never suffice for all.
	ErrTooLong = problem.Internal("the exchange's list is too long")

	errIncomplete = errors.New("the exchange has more entries than Warder can read")
)

const (
	maxPages      = 50  // that one query reads
	manyPages     = 3   // after which a failure is [ErrTooLong]
	maxConcurrent = 8   // requests for the symbols or the orders of one list
	maxQuoted     = 300 // bytes of a broker's answer in an error
)

// Client reads one account.
type Client struct {
	Profile *broker.Profile
	// Environment is where the account is. nil means the broker's default.
	Environment *wire.Environment
	// Send signs and sends a request, and returns the broker's answer without secrets. Several goroutines call it at once.
	Send  func(context.Context, broker.LeasedCall) (status int, body []byte, err error)
	Clock func() time.Time
	// Symbols returns a lookup in the broker's lists of symbol IDs. Only profiles with such lists need it.
	Symbols func(context.Context, *broker.Profile, *wire.Environment) trade.SymbolLookup

	modes     func() ([]string, error) // reads the account's modes, at most once in a call
	accountID func() (string, error)   // the same for its ID
	cache     *cacheUse                // see WithModes
}

// forOneCall returns a copy of the client whose requests share one reading of the account's modes and ID.
func (c Client) forOneCall(ctx context.Context) Client {
	reader := c
	c.modes = once(func() ([]string, error) { return reader.CachedModes(ctx) })
	c.accountID = once(func() (string, error) { return reader.AccountID(ctx) })
	return c
}

// once is [sync.OnceValues] for a read. Virtual time passes while a goroutine waits for a channel, but not for a sync.Once.
func once[T any](read func() (T, error)) func() (T, error) {
	turn, result := make(chan struct{}, 1), sync.OnceValues(read)
	return func() (T, error) {
		turn <- struct{}{}
		defer func() { <-turn }()
		return result()
	}
}

// Filter selects a part of an account. An empty field selects everything.
type Filter struct {
	Symbols []string // in any spelling, or patterns; see [symbol.Includes]
	Kinds   []trade.MarketKind
	Lists   []string // names of lists of orders
	// HasSymbol, if set, decides which of the broker's symbols belong to Symbols.
	HasSymbol func(symbol string) bool
}

// Selects reports whether the filter includes a symbol in a kind of market.
func (f Filter) Selects(name string, kind trade.MarketKind) bool {
	return f.hasSymbol(name) && f.hasKind(kind)
}

func (f Filter) hasKind(kinds ...trade.MarketKind) bool {
	return len(f.Kinds) == 0 || slices.ContainsFunc(kinds, func(kind trade.MarketKind) bool { return kind == "" || slices.Contains(f.Kinds, kind) })
}

func (f Filter) hasSymbol(name string) bool {
	if len(f.Symbols) == 0 {
		return true
	}
	if f.HasSymbol != nil {
		return f.HasSymbol(name)
	}
	return slices.ContainsFunc(f.Symbols, func(wanted string) bool { return symbol.Includes(wanted, name) })
}

// hasQuote reports whether a selected symbol can have one of some quote currencies. No currencies stand for all.
func (f Filter) hasQuote(quotes []string) bool {
	return len(quotes) == 0 || len(f.Symbols) == 0 || f.HasSymbol != nil || slices.ContainsFunc(f.Symbols, func(name string) bool {
		quote := symbol.ParseEntry(name).Quote
		return quote == "" || slices.Contains(quotes, quote)
	})
}

// names returns the names of the selected rows, each once: a row can move to the next page while Warder reads.
// If it cannot read a row, it returns an error and also the other names.
func (f Filter) names(rows []expr.Row, nameOf func(expr.Row) (accountspec.OrderName, error)) (names []accountspec.OrderName, err error) {
	seen := map[orderKey]bool{}
	for _, row := range rows {
		name, failed := nameOf(row)
		if err == nil {
			err = failed
		}
		if failed != nil || name.IsSkipped || seen[keyOf(name)] || !f.hasSymbol(name.Symbol) || !f.hasKind(name.Kind) {
			continue
		}
		seen[keyOf(name)] = name.ID != ""
		names = append(names, name)
	}
	return names, err
}

// orderKey identifies an order in a list. Some brokers number the orders of each symbol separately.
type orderKey struct{ symbol, id string }

func keyOf(name accountspec.OrderName) orderKey { return orderKey{name.Symbol, name.ID} }

func (c Client) environment() *wire.Environment {
	return cmp.Or(c.Environment, c.Profile.DefaultEnvironment(), &wire.Environment{})
}

// Market returns a market with the prices of the account's environment, or nil if there is none.
func (c Client) Market(name string) *trade.Market { return c.Profile.MarketIn(c.environment(), name) }

// read returns the rows of all pages of a query. With errIncomplete, it returns the rows that it could read.
func (c Client) read(ctx context.Context, q *accountspec.Query, a accountspec.Arguments) (rows []expr.Row, err error) {
	count := 0
	for page, err := range c.pages(ctx, q, a) {
		if err != nil {
			return nil, markIfLong(err, count)
		}
		count++
		if rows = append(rows, page.Rows...); !page.HasMore {
			return rows, nil
		}
	}
	return rows, markIfLong(fmt.Errorf("%s: %w (%d so far)", q.HostIn(c.environment()), errIncomplete, len(rows)), count)
}

func markIfLong(err error, pagesRead int) error {
	if pagesRead < manyPages {
		return err
	}
	return fmt.Errorf("%w: %w", ErrTooLong, err)
}

// pages reads at most maxPages pages of a query, each when the caller asks for it. An error ends them.
func (c Client) pages(ctx context.Context, q *accountspec.Query, a accountspec.Arguments) iter.Seq2[accountspec.Page, error] {
	return func(yield func(accountspec.Page, error) bool) {
		for range maxPages {
			page, err := c.readPage(ctx, q, a)
			if !yield(page, err) || err != nil {
				return
			}
			if a.Page = page.Next; !page.HasMore || a.Page == "" {
				return
			}
		}
	}
}

func (c Client) readPage(ctx context.Context, q *accountspec.Query, a accountspec.Arguments) (accountspec.Page, error) {
	if q.InMode != "" {
		modes, err := c.modes()
		if partial, ok := errors.AsType[*PartialModesError](err); ok && !partial.isUnread(q.InMode) {
			modes = partial.read
		} else if err != nil {
			return accountspec.Page{}, err
		}
		if !slices.Contains(modes, q.InMode) {
			return accountspec.Page{}, fmt.Errorf("%w: the account is not in the mode %s", ErrNoAccess, q.InMode)
		}
	}
	if a.Now = c.Clock(); c.Symbols != nil {
		a.Symbols = c.Symbols(ctx, c.Profile, c.environment())
	}
	call, err := c.ownCall(&q.RequestTemplate, a)
	if err != nil {
		return accountspec.Page{}, err
	}
	status, body, err := c.Send(ctx, call)
	if err != nil {
		return accountspec.Page{}, fmt.Errorf("%s%s: %w", call.Host(), call.Path(), err)
	}
	page, err := q.Parse(c.environment(), a, status, body)
	if a.Page != "" && (errors.Is(err, ErrNoAccess) || errors.Is(err, ErrNotFound)) { // the earlier pages must not count as empty
		err = errors.New("the exchange has refused a later page")
	}
	if err != nil {
		return accountspec.Page{}, fmt.Errorf("%s%s: %w: %s", call.Host(), call.Path(), err, Excerpt(body))
	}
	return page, nil
}

// ownCall fills in a request. It asks the broker for the account's ID if the request names that.
func (c Client) ownCall(t *accountspec.RequestTemplate, a accountspec.Arguments) (call broker.LeasedCall, err error) {
	if t.NamesAccount() {
		if a.AccountID, err = c.accountID(); err != nil {
			return call, err
		}
	}
	return c.Profile.OwnCall(t, c.environment(), a)
}

// readEach returns the rows of a query for each of the symbols. With an error, it returns the rows that it could read.
func (c Client) readEach(ctx context.Context, q *accountspec.Query, symbols []string) ([]expr.Row, error) {
	rows, errs := inParallel(symbols, maxConcurrent, func(name string) ([]expr.Row, error) {
		return c.read(ctx, q, accountspec.Arguments{Symbol: name})
	})
	if err := firstFailure(errs); err != nil {
		return rows, err
	}
	return rows, noAccessAtAll(errs)
}

// spell returns the filter's symbols as the broker writes them in some markets.
func (c Client) spell(f Filter, markets []string) ([]string, error) {
	var spelled []string
	hasSpelling := func(name string) bool { return c.Profile.Markets[name].Symbol != "" }
	for _, name := range markets {
		if !hasSpelling(name) && slices.ContainsFunc(markets, hasSpelling) { // the markets of one request spell alike
			continue
		}
		market := c.Profile.Markets[name]
		for _, wanted := range f.Symbols {
			if pair := symbol.Parse(wanted); market.Symbol != "" && pair.Quote != "" && pair.Rest == "" {
				wanted = market.Spell(pair.Base, pair.Quote)
			}
			spelled = append(spelled, wanted)
		}
	}
	if len(spelled) == 0 || slices.ContainsFunc(f.Symbols, symbol.IsPattern) {
		return nil, errors.New("the exchange lists this for one symbol at a time; name the symbols")
	}
	slices.Sort(spelled)
	return slices.Compact(spelled), nil
}

// inParallel calls do for each item, for at most limit at a time. It returns the joined results, and the error of each item.
func inParallel[Item, Result any](items []Item, limit int, do func(Item) ([]Result, error)) ([]Result, []error) {
	results, errs := make([][]Result, len(items)), make([]error, len(items))
	var group errgroup.Group
	group.SetLimit(limit)
	for i, item := range items {
		group.Go(func() error {
			results[i], errs[i] = do(item)
			return nil
		})
	}
	_ = group.Wait() // the errors are in errs
	return slices.Concat(results...), errs
}

// gather calls read for all items at the same time, and joins the results. A market without access counts as empty.
func gather[Item, Result any](items []Item, read func(Item) ([]Result, error)) ([]Result, error) {
	results, errs := inParallel(items, len(items), read)
	if err := firstFailure(errs); err != nil {
		return nil, err
	}
	return results, nil
}

// firstFailure returns the first error that is not ErrNoAccess.
func firstFailure(errs []error) error {
	return slicesx.First(errs, func(err error) bool { return err != nil && !errors.Is(err, ErrNoAccess) })
}

// firstError returns the first error of requests that ran in parallel.
func firstError(errs []error) error {
	return slicesx.First(errs, func(err error) bool { return err != nil })
}

// failureOf returns the first error that is not ErrNoAccess. ErrNoAccess is a failure only if every request ended with it.
func failureOf(errs []error) error {
	if err := firstFailure(errs); err != nil {
		return err
	}
	return noAccessAtAll(errs)
}

// noAccessAtAll returns the first error if all are ErrNoAccess. Some brokers answer an invalid key in the same way as a key without a right.
func noAccessAtAll(errs []error) error {
	if slices.ContainsFunc(errs, func(err error) bool { return !errors.Is(err, ErrNoAccess) }) {
		return nil
	}
	return firstError(errs)
}

// where returns pointers to the specs that keep selects.
func where[Spec any](specs []Spec, keep func(*Spec) bool) (kept []*Spec) {
	for i := range specs {
		if keep(&specs[i]) {
			kept = append(kept, &specs[i])
		}
	}
	return kept
}

// Excerpt returns the beginning of a broker's answer on one line, for an error message.
func Excerpt(body []byte) string {
	text := strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, string(body[:min(len(body), maxQuoted)]))
	return strings.TrimSpace(text)
}

// Now returns the exchange's time.
func (c Client) Now() time.Time { return c.Clock() }
