package risk_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func TestMaxEquityStopsOnlyEntriesThatCanLoseIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const above = "equity may be at most 10000 dollars, and is 10001"
		for _, l := range []risk.Limit{{Symbols: []string{}}, {Identity: bot("one")}, {MaxDailyLoss: money.Int(200)}} {
			e, _ := openExchange(t)
			n, other := e.node(), e.node()
			l.MaxEquity = money.Int(10_000)
			e.limit(n, l)
			e.trade(n, futures("buy", 10))
			inCoins := func(o *trade.OrderFacts) { o.Market = profile("binance").Market("dapi.binance.com", "cm") }
			e.refuse(n, with(futures("buy", 1), inCoins), "cannot read it in the market")

			e.equity += 1e8
			e.wait(2 * time.Minute)
			e.refuse(n, futures("sell", 1), above)
			e.refuse(other, futures("buy", 1), above)
			e.refuse(n, with(spot("buy", 1), func(o *trade.OrderFacts) { o.Borrows = true }), above)
			e.reserve(n, bot("two"), futures("buy", 1), map[bool]string{false: above}[l.Identity == bot("one")])
			e.trade(n, reducing(futures("sell", 10)))
			e.trade(n, spot("buy", 1))

			e.equity -= 1e8
			e.wait(2 * time.Minute)
			e.trade(other, futures("buy", 1))
		}
	})
}

type withoutEquity struct {
	*exchange
	err error
}

func (w withoutEquity) Equity(context.Context, account.Filter) (trade.Equity, error) {
	return trade.Equity{}, w.err
}

func TestUnknownEquityStopsEntriesUnlessTheLimitObserves(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for text, err := range map[string]error{"timeout": errors.New("timeout"), "in its mode": nil} {
			e, _ := openExchange(t)
			n := e.node()
			l := risk.Limit{Credential: binance, Identity: bot("one"), MaxEquity: money.Int(20_000)}
			e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
			e.limit(n, l)
			e.trade(n, futures("buy", 10))
			e.source = withoutEquity{e, err}
			e.wait(2 * time.Minute)
			e.refuse(n, futures("buy", 1), text)
			e.trade(n, reducing(futures("sell", 1)))
			e.reserve(n, bot("two"), futures("buy", 1), "")
			if got := n.Limits.CheckEquityIsRead(t.Context(), &l, &risk.Limit{},
				profile("binance")); errors.Is(got, risk.ErrInvalid) != (err == nil) {
				t.Errorf("%s: a new limit gets %v", text, got)
			}
			l.Observe = true
			e.limit(n, l)
			if seen := e.reserve(n, bot("one"), futures("buy", 1), "").Observation(); !strings.Contains(seen.WouldRefuse, text) {
				t.Errorf("%s: observed %+v", text, seen)
			}
		}
	})
}

func TestMaxEquityNeedsAnEquityThatWarderReads(t *testing.T) {
	for _, c := range [][2]string{{unfollowedExchange, ""}, {"binance", "spot"}, {"binance", "futures,margin"}, {"okx", "options"}} {
		l := settings{"max-equity": "5", "markets": c[1]}.limit(t, bot("one"))
		if err := l.FitTo(profile(c[0])); !errors.Is(err, risk.ErrInvalid) {
			t.Errorf("%s: got %v", c, err)
		}
	}
}

// restart stops a node in good order, and returns a new one.
func (e *exchange) restart(n *risk.Controls) *risk.Controls {
	ctx, stop := context.WithCancel(e.t.Context())
	stop()
	_ = n.Run(ctx)
	return e.node()
}

func (e *exchange) cancelIn(n *risk.Controls, name string, passes bool) {
	e.t.Helper()
	r := ofClass(broker.ClassCancel, trade.OrderFacts{Symbol: name})
	_, err := n.Admission.Reserve(e.t.Context(), r)
	for _, err := range []error{err, n.Admission.CheckSigning(e.t.Context(), r, false)} {
		if (err == nil) != passes || err != nil && !errors.Is(err, risk.ErrLimit) {
			e.t.Errorf("a cancellation in %q: got %v", name, err)
		}
	}
}

func TestOrdersPerDayCountOnlyEntries(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OrdersPerDay: money.Int(10)}})
		for range 5 {
			n = e.restart(n)
			e.wait(time.Hour)
			e.trade(n, futures("buy", 1))
			e.trade(n, spot("buy", 1))
			e.trade(n, reducing(futures("sell", 1)))
			e.trade(n, spot("sell", 1))
			e.cancelIn(n, "BTCUSDT", true)
		}
		e.refuse(n, futures("buy", 1), "until midnight UTC, or raise --orders-per-day")
		e.refuse(e.node(), spot("buy", 1), "orders per day: at most 10")
		e.wait(7 * time.Hour)
		e.trade(n, futures("buy", 1))
	})
}

func TestABotCancelsOutsideItsLimitOnlyWhereBotsHaveTraded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.rest(n, inSymbol("XRPUSDT", futures("buy", 1))) // before any limit
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.place(inSymbol("ETHUSDT", futures("buy", 1))) // before the bot has moved to Warder
		e.status(n)
		e.limit(n, risk.Limit{Symbols: []string{"BTC/USDT"}})
		e.refuse(n, inSymbol("SOLUSDT", futures("buy", 1)), "not allowed")
		for range 2 {
			for _, name := range []string{"BTCUSDT", "btc_usdt", "ETHUSDT", "XRPUSDT", "BTCUSDT,XRPUSDT", "BTC", "USDT", "27", ""} {
				e.cancelIn(n, name, true)
			}
			for _, name := range []string{"SOLUSDT", "sol-usdt", "SOL", "BTCUSDC", "BTCUSDT,SOLUSDT"} {
				e.cancelIn(n, name, false)
			}
			e.wait(time.Hour)
			_, _ = n.Accounts.Ledger().Status(t.Context(), binance, true)
			e.err = errors.New("reads fail")
			n = e.restart(n)
		}
		if err := n.Accounts.Forget(t.Context(), binance); err != nil {
			t.Fatal(err)
		}
		e.cancelIn(n, "XRPUSDT", false)
		e.limit(n, risk.Limit{Observe: true})
		e.cancelIn(n, "SOLUSDT", true)
	})
}
