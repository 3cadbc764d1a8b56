package bots_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func inClosingMarkets(t *testing.T, selects func(*twinMarket) bool, test func(*testing.T, *twinMarket)) {
	t.Helper()
	for _, m := range sample(t, slices.DeleteFunc(closingMarkets(t), func(m *twinMarket) bool { return !selects(m) })) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				test(t, m)
			})
		})
	}
}

func describeClosing(r *warderv1.CloseResult) string {
	text := fmt.Sprintf("complete=%t problems=%q", r.GetComplete(), r.GetProblems())
	for _, p := range r.GetPositions() {
		text += fmt.Sprintf("\n  [%s %s %s qty=%s left=%s doubt=%s orders=%d %q]",
			p.GetSymbol(), p.GetSide(), p.GetOutcome(), p.GetQuantity(), p.GetRemaining(), p.GetInDoubt(), p.GetOrders(), p.GetNotes())
	}
	return text
}

// closeAndCheck closes the bot's position, and compares the result with the truth. never are texts that it must not have.
func closeAndCheck(t *testing.T, b *protectedBot, never ...string) {
	t.Helper()
	stop := b.watch()
	reply, err := b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
	if err != nil {
		stop()
		t.Fatal(err)
	}
	r := reply.GetResults()[0]
	broken := b.falseReports(r, false)
	for _, text := range never {
		if strings.Contains(describeClosing(r), text) {
			broken = append(broken, "says "+text)
		}
	}
	time.Sleep(12 * time.Second)
	stop()
	held, orders, alerts := b.held(), b.describeOrders(), len(b.lostStops())
	if broken = append(broken, b.brokenPromises()...); len(broken) > 0 {
		t.Errorf("%q; %g of %g left, %d alerts\n%s%s", broken, held, b.size, alerts, describeClosing(r), orders)
	}
}

//suite:slow
func TestBatchSellsTheSameCoinsOnlyOnce(t *testing.T) {
	inMarkets(t, func(m *twinMarket) bool { return hasBatches(m) && !m.isFutures() }, func(t *testing.T, w *twin) {
		w.account.Deposit(w.instrument.Wallet, w.instrument.Base, 2)
		time.Sleep(time.Minute)
		alone := w.mustPlace(exiting, w.Exit, w.sale(1))
		w.mustRefuse("the second sale, alone", w.Exit, w.sale(1))
		w.cancel(w.Cancel, alone.ID)
		time.Sleep(time.Minute)
		sale := w.sale(1)
		sale.price = sale.market * 0.999
		w.placeBatch(slices.Repeat([]batched{{w.Exit, sale}}, 7)...)
		time.Sleep(10 * time.Second)
		if lost := 2 - w.account.Holding(w.instrument); lost > w.amount/100 {
			t.Errorf("the owner has lost coins worth %.0f", lost*sale.market)
		}
	})
}

//suite:slow
func TestCloseKeepsAPlainExitWhileItCannotReadPositions(t *testing.T) {
	inClosingMarkets(t, titled("binance-futures", "bybit-futures"), func(t *testing.T, m *twinMarket) {
		plain := *m
		plain.Exit = unmarked(m.Exit)
		b := enterWithExits(t, newTwin(t, &plain), false, "limit-profit")
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "position", Failure: stubexchange.Busy, For: time.Minute})
		closeAndCheck(t, b)
	})
}

//suite:slow
func TestCloseReportsNoStopAsLostWhoseCoinsAreSold(t *testing.T) {
	cases := map[string]bool{"shared": false, "dedicated": true}
	for name, isDedicated := range quick(t, cases, "shared") {
		t.Run(name, func(t *testing.T) {
			inClosingMarkets(t, titled("bybit-spot", "binance-spot"), func(t *testing.T, m *twinMarket) {
				b := enterWithExits(t, newTwin(t, m), isDedicated)
				for _, at := range []float64{0.96, 0.92} {
					o := b.newOrder(engine.Sell, roundQuantity(b.size/2, b.instrument), 0)
					o.stop, o.stopLimit = at*o.market, (at-0.01)*o.market
					b.mustPlace(stopping, b.Stop, o)
				}
				time.Sleep(3 * time.Second)
				b.exits, b.placed = b.account.Open(engine.Filter{}), len(b.account.Orders(engine.Filter{}))
				b.beforeRequest(1, stubexchange.Orders, func() { b.movePrice(0.94); b.refuseOrders(1) })
				closeAndCheck(t, b, "in savings", "has not confirmed its end")
			})
		})
	}
}

//suite:slow
func TestCloseCountsAPairOnceBesideSavings(t *testing.T) {
	inClosingMarkets(t, titled("binance-spot"), func(t *testing.T, m *twinMarket) {
		b := enterWithExits(t, newTwin(t, m), true, "pair")
		b.account.Deposit(b.instrument.Wallet, b.instrument.Base, 0.25)
		b.account.Save(b.instrument.Wallet, b.instrument.Base, 0.25)
		reply, err := b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
		must(t, err)
		time.Sleep(12 * time.Second)
		if text := describeClosing(reply.GetResults()[0]); !b.isDust(b.held()) || len(b.lostStops()) > 0 || !strings.Contains(text, "in savings") {
			t.Errorf("%g coins are left, with %d alerts: %s", b.held(), len(b.lostStops()), text)
		}
	})
}

func TestCloseSellsTheCoinsThatAnotherSaleBrings(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "binance")
		books := stub.Account("binance")
		books.SetStrict()
		_, err := operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: namespace, Name: "binance", Symbols: []string{"BTC/USDT", "ETH/BTC"}, Markets: []string{"spot"}, DedicatedAccount: true}})
		must(t, err)
		reply, err := operator.call(&warderv1.ClosePositionsRequest{Scope: &warderv1.HaltScope{Namespace: namespace, Credential: "binance"}})
		must(t, err)
		i, _ := books.Instrument("spot", "BTCUSDT")
		if r := reply.GetResults()[0]; !r.GetComplete() || books.Holding(i) > 0.001 {
			t.Errorf("%g BTC are left: %s", books.Holding(i), describeClosing(r))
		}
	})
}

//suite:slow
func TestCloseAcceptsAStopThatTheBotHasMoved(t *testing.T) {
	inClosingMarkets(t, titled("binance-spot", "bitget-spot"), func(t *testing.T, m *twinMarket) {
		b := enterWithExits(t, newTwin(t, m), false, "stop")
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Cancellations, Delay: 2 * time.Second, Count: 1})
		b.beforeRequest(1, stubexchange.Cancellations, func() {
			time.AfterFunc(100*time.Millisecond, func() {
				c := b.Cancel
				if b.CancelStop != nil {
					c = b.CancelStop
				}
				b.cancel(c, b.exits[0].ID)
				o := b.newOrder(engine.Sell, b.exits[0].Qty, 0)
				o.stop, o.stopLimit = 0.96*o.market, 0.95*o.market
				b.place(stopping, b.Stop, o)
			})
		})
		closeAndCheck(t, b)
	})
}
