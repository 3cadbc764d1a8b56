package risk_test

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	prices "warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
)

// slowExchange delays its reads, and the prices for the collar.
type slowExchange struct {
	*exchange
	delay time.Duration
}

func (e *slowExchange) await(ctx context.Context) error {
	if e.delay == 0 {
		return nil
	}
	select {
	case <-time.After(e.delay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (e *slowExchange) Modes(ctx context.Context) ([]string, error) { return e.modes, e.await(ctx) }

func (e *slowExchange) OpenOrders(ctx context.Context, f account.Filter) ([]trade.ListedOrder, error) {
	if err := e.await(ctx); err != nil {
		return nil, err
	}
	return e.exchange.OpenOrders(ctx, f)
}

func (e *slowExchange) Positions(ctx context.Context, f account.Filter) ([]trade.Position, error) {
	if err := e.await(ctx); err != nil {
		return nil, err
	}
	return e.exchange.Positions(ctx, f)
}

func (e *slowExchange) Deviation(ctx context.Context, o trade.OrderFacts) (money.Amount, error) {
	if !o.Price.IsZero() && e.await(ctx) != nil {
		return money.Amount{}, &prices.StaleError{}
	}
	return money.Amount{}, nil
}

// openSlowExchange returns a node whose bot has a long position that uses up its limit.
func openSlowExchange(t *testing.T, l risk.Limit) (*slowExchange, *risk.Controls) {
	plain, _ := openExchange(t)
	e := &slowExchange{exchange: plain}
	e.now, e.modes = time.Now, []string{"one-way"}
	n := risk.New(risk.Config{
		DB: e.db, Current: func() error { return nil }, ClockOffset: func() time.Duration { return 0 }, Market: e, Node: "one",
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return e, profile("binance"), nil
		},
		IsLeader: func() bool { return true }, Clock: time.Now, Logger: slog.New(slog.DiscardHandler),
	})
	l.MaxPriceDeviation = money.Int(5)
	e.limit(n, l)
	e.trade(n, futures("buy", 10))
	return e, n
}

func limitSale(tenths int64) trade.OrderFacts {
	return with(futures("sell", tenths), func(o *trade.OrderFacts) { o.AtMarket, o.Price = false, money.Int(100) })
}

func saleByMode() trade.OrderFacts {
	return with(limitSale(10), func(o *trade.OrderFacts) { o.ReducesInMode = "one-way" })
}

func unmarkedSale(o trade.OrderFacts) risk.Request {
	r := request(o)
	r.WithExitFlag = func() (risk.Request, bool) { return request(reducing(o)), true }
	return r
}

func TestAllWaitsOfAnExitShareOneDeadline(t *testing.T) {
	position := risk.Limit{MaxPosition: money.Int(100)}
	for name, c := range map[string]struct {
		limit   risk.Limit
		idle    time.Duration
		prepare func(*slowExchange, *risk.Controls) risk.Request
	}{
		"the mode and the price": {position, 2 * time.Minute, func(e *slowExchange, n *risk.Controls) risk.Request {
			e.rest(n, saleByMode())
			return request(saleByMode())
		}},
		"the position and the price": {position, 2 * time.Minute, func(*slowExchange, *risk.Controls) risk.Request { return unmarkedSale(limitSale(10)) }},
		"the amended stop and the price": {position, 2 * time.Minute, func(e *slowExchange, n *risk.Controls) risk.Request {
			stop := e.rest(n, with(reducing(limitSale(10)), func(o *trade.OrderFacts) { o.Trigger, o.TriggerWhen = "100", trade.WhenFalls }))
			return request(amendment(stop, 5))
		}},
		"a reversal whose new position alone is too large": {position, 10 * time.Second, func(*slowExchange, *risk.Controls) risk.Request {
			return unmarkedSale(futures("sell", 25))
		}},
		"the open exposure": {
			risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OpenExposure: money.Int(100)}}, 2 * time.Minute,
			func(*slowExchange, *risk.Controls) risk.Request { return unmarkedSale(futures("sell", 10)) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				e, n := openSlowExchange(t, c.limit)
				r := c.prepare(e, n)
				time.Sleep(c.idle)
				e.delay = time.Hour
				began := time.Now()
				if _, err := n.Admission.Reserve(t.Context(), r); err != nil || time.Since(began) >= 2*time.Second {
					t.Errorf("got %v after %s", err, time.Since(began))
				}
				time.Sleep(time.Minute) // until a reading that goes on has ended
			})
		})
	}
}

func TestAnExitWaitsBeyondTheDeadlineForAnAnswerThatItNeeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, n := openSlowExchange(t, risk.Limit{MaxPosition: money.Int(100)})
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}); err != nil {
			t.Fatal(err)
		}
		e.delay = 1800 * time.Millisecond
		e.refuse(n, saleByMode(), "") // the node has never read the modes
	})
}

func TestAnEntryAfterAClosedPositionWaitsForTheWholeReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, n := openSlowExchange(t, risk.Limit{MaxPosition: money.Int(100)})
		e.fill(e.place(reducing(futures("sell", 10)))) // a stop at the exchange
		time.Sleep(10 * time.Minute)
		e.delay = time.Second
		if reserved, err := n.Admission.Reserve(t.Context(), unmarkedSale(futures("sell", 5))); err != nil || reserved.NeedsExitFlag() {
			t.Errorf("got %v; the entry has the flag for exits: %t", err, reserved.NeedsExitFlag())
		}
	})
}
