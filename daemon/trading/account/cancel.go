package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/trade"
	"warder/internal/wait"
)

const (
	// maxRounds is how often Warder cancels the orders of one list. It ends the work if somebody keeps placing orders.
	maxRounds = 200
	// maxUnchanged is how often Warder cancels again when the broker lists only orders that were already cancelled. Some brokers' lists lag.
	maxUnchanged = 5
	// unchangedPause is the first pause after such a list. Later pauses grow linearly.
	unchangedPause = 100 * time.Millisecond
)

// CancelOpen cancels the selected orders and strategies, until the broker lists none. It returns their symbols, also with an error.
// A market without access counts as empty. If that is so for all markets, CancelOpen returns [ErrNoAccess].
func (c Client) CancelOpen(ctx context.Context, f Filter) (symbols []string, err error) {
	c = c.forOneCall(ctx)
	if len(c.lists(Filter{})) == 0 {
		return nil, c.unsupported("cancel open orders")
	}
	lists := c.lists(f)
	var hadSources atomic.Bool
	cancelList := func(l *accountspec.OrderListSpec) ([]accountspec.OrderName, error) {
		work := &canceller{Client: c, list: l, filter: f, seen: map[orderKey]bool{}}
		err := work.run(ctx)
		if len(work.seen) > 0 && (l.ReadFirst || l.CancelOnly) {
			hadSources.Store(true)
		}
		return work.cancelled, err
	}
	cancelled, errs := inParallel(lists, len(lists), cancelList)
	if hadSources.Load() { // a stop order or a strategy may have placed an order in a list that was already empty
		var again []*accountspec.OrderListSpec
		for i, l := range lists {
			if errs[i] == nil && !l.ReadFirst && !l.CancelOnly {
				again = append(again, l)
			}
		}
		more, moreErrs := inParallel(again, len(again), cancelList)
		cancelled, errs = append(cancelled, more...), append(errs, moreErrs...)
	}
	if err := noAccessAtAll(errs); err != nil {
		return symbolsOf(cancelled), err
	}
	return symbolsOf(cancelled), errors.Join(slices.DeleteFunc(errs, func(err error) bool { return errors.Is(err, ErrNoAccess) })...)
}

// canceller cancels the orders of one list.
type canceller struct {
	Client
	list   *accountspec.OrderListSpec
	filter Filter

	seen       map[orderKey]bool
	cancelled  []accountspec.OrderName // the orders whose cancellation the broker has answered
	lastAnswer string
}

func (w *canceller) run(ctx context.Context) error {
	unchanged, previous := 0, 0
	for round := range maxRounds {
		open, listErr := w.openIn(ctx, w.list, w.filter)
		open = slices.DeleteFunc(open, func(order accountspec.OrderName) bool { return order.IsStopped })
		switch {
		case round > 0 && errors.Is(listErr, ErrNoAccess): // the list must not count as empty
			return fmt.Errorf("orders may still be open: %s", listErr.Error())
		case len(open) == 0 && errors.Is(listErr, errIncomplete):
			return fmt.Errorf("%w, all for other symbols; halt the credential without a symbol to cancel all", listErr)
		case len(open) == 0:
			return listErr
		}
		if !w.remember(open) {
			if len(open) >= previous { // otherwise the broker is still working through its list
				unchanged++
			}
			if unchanged > maxUnchanged {
				return fmt.Errorf("%s: orders for %s are still open; the last answer was: %s", w.list.Open.HostIn(w.environment()), Excerpt([]byte(open[0].Symbol)), w.lastAnswer)
			}
			if wait.Sleep(ctx, time.Duration(max(unchanged, 1))*unchangedPause) != nil {
				return fmt.Errorf("orders for %s are still open: %w", Excerpt([]byte(open[0].Symbol)), ctx.Err())
			}
		}
		previous = len(open)
		if err := w.cancel(ctx, open, unchanged == maxUnchanged); err != nil {
			return err
		}
	}
	return errors.New("the exchange keeps listing new orders; stop the programs that place them")
}

// remember records the orders, and reports whether one of them is new.
func (w *canceller) remember(open []accountspec.OrderName) bool {
	before := len(w.seen)
	for _, order := range open {
		w.seen[keyOf(order)] = true
	}
	return len(w.seen) > before
}

// cancel sends the requests that cancel some orders. A request that fails does not hold back the others.
func (w *canceller) cancel(ctx context.Context, open []accountspec.OrderName, isLastAttempt bool) error {
	requests, unsafe := w.requests(open, isLastAttempt)
	type answered struct {
		orders []accountspec.OrderName
		body   []byte
	}
	answers, errs := inParallel(requests, maxConcurrent, func(r accountspec.Cancellation) ([]answered, error) {
		call, err := w.Profile.OwnCall(r.Request, w.environment(), r.Arguments)
		if err != nil {
			return nil, err
		}
		_, body, err := w.Send(ctx, call)
		if err != nil {
			return nil, fmt.Errorf("%s%s: %w", call.Host(), call.Path(), err)
		}
		return []answered{{r.Orders, body}}, nil
	})
	for _, answer := range answers {
		w.cancelled, w.lastAnswer = append(w.cancelled, answer.orders...), Excerpt(answer.body)
	}
	if err := firstError(errs); err != nil {
		return err
	}
	return unsafe
}

// requests prefers the one request for all symbols, because many single requests can use up the rate limit.
func (w *canceller) requests(open []accountspec.OrderName, isLastAttempt bool) ([]accountspec.Cancellation, error) {
	every := w.list.CancelEvery
	selectsAll := len(w.filter.Symbols) == 0 && !slices.ContainsFunc(w.list.Kinds(), func(kind trade.MarketKind) bool { return !w.filter.hasKind(kind) })
	if every == nil || !every.ExistsIn(w.environment()) || !selectsAll || isLastAttempt && len(w.list.Cancel) > 0 {
		return w.list.Cancellations(w.environment(), open, w.Clock())
	}
	return []accountspec.Cancellation{{Request: every, Arguments: accountspec.Arguments{Now: w.Clock()}, Orders: open}}, nil
}
