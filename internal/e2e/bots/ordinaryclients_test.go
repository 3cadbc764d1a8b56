package bots_test

import (
	"math"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func hasBatches(m *twinMarket) bool { return m.Batch != nil }

// bid returns a purchase for an amount of money, below the market by a share.
func (w *twin) bid(value, below float64) order {
	price := w.account.Price(w.instrument)
	return w.newOrder(engine.Buy, roundQuantity(value/w.instrument.Value(1, price), w.instrument), price*(1-below))
}

// expectBatch sends a batch, and checks that the exchange gets exactly the orders that shall pass, and the bot an error for each other one.
func (w *twin) expectBatch(why string, passes []bool, orders ...batched) []engine.Order {
	w.t.Helper()
	placed, reply := w.placeBatch(orders...)
	refused := 0
	for i, o := range placed {
		if (o.ID != 0) != passes[i] {
			w.t.Fatalf("order %d is placed: %v; the bot got %+v", i+1, o.ID != 0, reply)
		} else if o.ID == 0 {
			refused++
		}
	}
	if refused == len(orders) && w.exchange.name == "bingx" { // it publishes no answer with only errors, so the request fails as a whole
		refused = 1
	}
	if reply.status != 200 || strings.Count(reply.body, "Warder: ") != refused || strings.Count(reply.body, why) != refused {
		w.t.Fatalf("want %d errors with %q; the bot got %+v", refused, why, reply)
	}
	return placed
}

//suite:slow
func TestExitNeverSharesTheFateOfAnEntry(t *testing.T) {
	t.Parallel()
	inMarkets(t, hasBatches, func(t *testing.T, w *twin) {
		time.Sleep(20 * time.Second)
		placed := w.expectBatch("all long positions: at most 1000", []bool{false, true, true, false},
			batched{w.Entry, w.bid(1010, 0.01)}, batched{w.Exit, w.sale(0.5)}, batched{w.Entry, w.bid(400, 0.02)}, batched{w.Entry, w.bid(500, 0.03)})
		time.Sleep(10 * time.Second)
		w.wantAlerts("blocked-entries")
		w.cancel(w.Cancel, placed[2].ID)

		w.haltEntries()
		w.expectBatch("halted", []bool{false, false}, batched{w.Entry, w.bid(100, 0.01)}, batched{w.Entry, w.bid(100, 0.02)})
		sale := w.sale(0.5)
		sale.price = sale.market * 0.999
		w.expectBatch("halted", []bool{false, true}, batched{w.Entry, w.bid(100, 0.01)}, batched{w.Exit, sale})

		w.stub.Market().SetAssetPrice(w.instrument.Base, 1.03*w.stub.Market().AssetPrice(w.instrument.Base))
		time.Sleep(seedtest.Size(150*time.Second, 5*time.Minute))
		if account, _ := w.ledgerOfBot(); len(account.GetNotices()) > 0 || countedValue(account) > stake/3 {
			t.Errorf("after both sales have filled, Warder counts %v", account)
		}
	})
}

func countedValue(account *warderv1.GetAccountResponse) (sum float64) {
	for _, p := range account.GetPositions() {
		sum += amount(p.GetValue())
	}
	return sum
}

// Only the leader sends an entry that has a nonce. For some seconds after its loss, the limits still admit such an entry.
func TestExitOfABatchPassesJustAfterTheLeaderIsLost(t *testing.T) {
	t.Parallel()
	inMarkets(t, titled("hyperliquid-futures"), func(t *testing.T, w *twin) {
		time.Sleep(20 * time.Second)
		w.mustPlace(bidding, w.Entry, w.bid(100, 0.02)) // the node now has a part of the limits
		setFreeDisk(50 << 20)(w)
		for range 40 {
			placed, reply := w.placeBatch(batched{w.Entry, w.bid(15, 0.01)}, batched{w.Exit, w.sale(0.5)})
			if placed[1].ID == 0 {
				t.Fatalf("the exit is refused: %+v", reply)
			}
			if placed[0].ID == 0 {
				return
			}
			w.cancel(w.Cancel, placed[1].ID)
			time.Sleep(500 * time.Millisecond)
		}
		t.Error("entries pass without a leader")
	})
}

func TestUnmarkedExitOfABatchGetsTheFlag(t *testing.T) {
	t.Parallel()
	inMarkets(t, titled("bybit-futures", "hyperliquid-futures"), func(t *testing.T, w *twin) {
		w.haltEntries()
		placed := w.expectBatch("halted", []bool{false, true}, batched{w.Entry, w.bid(100, 0.01)}, batched{unmarked(w.Exit), w.sale(1)})
		if !placed[1].ReduceOnly {
			t.Errorf("the exchange got %+v", placed[1])
		}
	})
}

//suite:slow
func TestExitOfABatchDoesNotWaitForItsEntries(t *testing.T) {
	t.Parallel()
	inMarkets(t, titled("binance-futures", "okx-spot"), func(t *testing.T, w *twin) {
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads | stubexchange.Prices, Delay: 20 * time.Second, For: time.Hour})
		time.Sleep(seedtest.Size(2*time.Minute, 10*time.Minute))
		began := time.Now()
		placed := w.expectBatch("Warder: ", []bool{false, false, true}, batched{w.Entry, w.bid(100, 0.01)}, batched{w.Entry, w.bid(100, 0.02)}, batched{w.Exit, w.sale(1)})
		if lag := placed[2].Created.Sub(began); lag > maxExitLag {
			t.Errorf("the exit has taken %s", lag)
		}
	})
}

func TestSaleForMoneyTakesOnlyTheBotsCoins(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return m.MoneyExit != nil }, func(t *testing.T, w *twin) {
		w.account.Deposit(w.instrument.Wallet, w.instrument.Base, 10*w.amount)
		time.Sleep(time.Minute)
		owners, market := w.account.Holding(w.instrument)-w.amount, w.stub.Market()
		w.mustRefuse("a sale for more than the coins bring", w.MoneyExit, w.sale(1.1))

		sale := w.sale(1)
		sale.value *= 1.002 // the bot's price is a little old
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Delay: time.Second, Count: 1})
		time.AfterFunc(900*time.Millisecond, func() { market.SetAssetPrice(w.instrument.Base, market.AssetPrice(w.instrument.Base)/2) })
		placed := w.mustPlace(exiting, w.MoneyExit, sale)
		time.Sleep(time.Second)
		if left := w.account.Holding(w.instrument) - owners; math.Abs(left) > w.amount/100 {
			t.Errorf("of %g coins, the bot has left %g with %+v", w.amount, left, placed)
		}
	})
}

//suite:slow
func TestAmendmentOfAFuturesEntryPassesIfItAddsNoRisk(t *testing.T) {
	t.Parallel()
	inMarkets(t, titled("bybit-futures", "okx-futures", "binance-futures", "gate-futures"), func(t *testing.T, w *twin) {
		bid := w.mustPlace(bidding, w.Entry, w.bid(300, 0.02))
		amend := func(c *call, value, below float64, passes bool) {
			t.Helper()
			time.Sleep(20 * time.Second)
			change := w.bid(value, below)
			change.existing = bid
			reply := w.send(c, change)
			now, _ := w.account.Find(engine.Filter{ID: bid.ID})
			if hasMoved := math.Abs(now.Price/change.price-1) < 1e-4; hasMoved != passes || (reply.outcome == gateway.Answered) != passes {
				t.Fatalf("the change to %g has got %+v, and the order is %+v", value, reply, now)
			}
		}
		amend(w.Amend, 400, 0.01, true)
		tooLarge := 900.0
		if w.exchange.name == "okx" { // the bot rounds down to whole contracts of 500
			tooLarge = 1010
		}
		amend(w.Amend, tooLarge, 0.02, false)
		w.haltEntries()
		amend(w.Amend, 400, 0.005, false)
		amend(w.Amend, 500, 0.03, false)
		amend(w.Amend, 300, 0.03, true)
		if w.exchange.name == "bybit" {
			amend(&call{w.Amend.At, map[string]any{"category": "linear", "symbol": "$symbol", "orderId": "$id", "price": "$price"}}, 0, 0.04, true)
		}
	})
}

func TestAHigherPriceMakesAShortEntryGrow(t *testing.T) {
	t.Parallel()
	inMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		ask := func(value, factor float64) order {
			price := w.account.Price(w.instrument) * factor
			return w.newOrder(engine.Sell, roundQuantity(value/w.instrument.Value(1, price), w.instrument), price)
		}
		placed := w.mustPlace(bidding, w.Entry, ask(600, 1.02))
		amend := func(change order, want gateway.Outcome) {
			t.Helper()
			time.Sleep(20 * time.Second)
			change.existing = placed
			if reply := w.send(w.Amend, change); reply.outcome != want {
				t.Errorf("the change to %+v has got %+v", change, reply)
			}
		}
		amend(ask(2000, 4), gateway.Refused)
		w.haltEntries()
		amend(ask(500, 1.04), gateway.Answered)
	})
}

// freqtrade cancels its stop, sets the leverage, and places the next stop only if that has worked.
//
//suite:slow
func TestRefusedStepBeforeAStopIsABlockedExit(t *testing.T) {
	t.Parallel()
	for cancelled, want := range map[action][]string{stopping: {"refused-exit"}, bidding: nil} {
		t.Run(string(cancelled), func(t *testing.T) {
			inMarkets(t, titled("binance-futures"), func(_ *testing.T, w *twin) {
				bid := w.mustPlace(bidding, w.Entry, w.bid(100, 0.02))
				w.trade(hold)
				time.Sleep(2 * time.Minute)
				w.leverage = 20
				if cancelled == stopping {
					w.trade(moveStop)
				} else if w.cancel(w.Cancel, bid.ID) {
					w.setLeverage()
				}
				time.Sleep(10 * time.Second)
				w.wantAlerts(want...)
			})
		})
	}
}
