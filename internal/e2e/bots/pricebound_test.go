package bots_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/symbol"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// withSpotBot runs a test for a spot bot with the defaults of "bot add", which holds nothing yet. With hasPattern, it may trade all pairs.
func withSpotBot(t *testing.T, isWanted func(*twinMarket) bool, hasPattern bool, test func(*testing.T, *twin)) {
	for _, m := range sample(t, slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool { return !inSpot(m) || !isWanted(m) })) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				w := newTwin(t, m)
				if hasPattern {
					w.Symbols = []string{"*/" + symbol.Parse(w.instrument.Symbol).Quote}
				}
				w.connectThrough(startVirtualNode(t, 1, w.stub), false)
				time.Sleep(roundTime)
				test(t, w)
			})
		})
	}
}

// buyAtMarket orders a quantity of coins that is worth some dollars at the last price.
func (w *twin) buyAtMarket(dollars float64) (engine.Order, botReply) {
	qty := roundQuantity(dollars/w.account.Price(w.instrument), w.instrument)
	return w.place(entering, w.MarketExit, w.newOrder(engine.Buy, qty, 0))
}

func TestMarketPurchaseUnderAPatternGetsALimitPrice(t *testing.T) {
	t.Parallel()
	withSpotBot(t, at("binance", "kraken", "kucoin", "okx"), true, func(t *testing.T, w *twin) {
		last := w.account.Price(w.instrument)
		w.account.SetQuotes(1, 5)
		if expired, reply := w.buyAtMarket(stake); expired.Status != engine.Expired || expired.Filled > 0 {
			t.Fatalf("with one offer at five times the last price, the exchange has %+v, and the bot got %+v", expired, reply)
		}
		w.account.SetQuotes(1, 1.04)
		bought, reply := w.buyAtMarket(stake)
		if bought.Status != engine.Filled || bought.TimeInForce != engine.IOC || bought.Price > 1.05*last || bought.Price < 1.049*last {
			t.Fatalf("at a last price of %v, the exchange has %+v, and the bot got %+v", last, bought, reply)
		}
		sold, reply := w.place(exiting, w.MarketExit, w.newOrder(engine.Sell, roundQuantity(bought.Filled*0.99, w.instrument), 0))
		if sold.Status != engine.Filled || sold.Price != 0 {
			t.Errorf("the exchange has the sale %+v, and the bot got %+v", sold, reply)
		}
	})
}

func TestPurchaseThatCannotGetALimitPriceIsRefused(t *testing.T) {
	t.Parallel()
	withSpotBot(t, at("binance"), true, func(t *testing.T, w *twin) {
		refuse := func(placed engine.Order, reply botReply) string {
			t.Helper()
			if placed.ID != 0 || !strings.Contains(reply.body, "needs a bound on its price") {
				t.Errorf("the exchange has %+v, and the bot got %+v", placed, reply)
			}
			return reply.body
		}
		endFault := w.stub.AddFault(stubexchange.Fault{Path: "exchangeInfo", Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})
		for range 5 { // together, they would exceed the position limit
			refuse(w.buyAtMarket(stake))
		}
		endFault()
		if bought, reply := w.buyAtMarket(0.9 * budget); bought.Status != engine.Filled {
			t.Errorf("after the refusals, a purchase got %+v", reply)
		}
	})
}

//suite:slow
func TestNewLimitBoundsMarketPurchases(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		s, u := f.newSessionAt(t, "binance")
		for _, step := range []struct {
			flags         string
			hasLimitPrice bool
		}{
			{"--symbols BTC/USDT --max-order-value 500", true},
			{"--symbols */USDT", true},
			{"--bound-market-entries=false", false},
			{"--max-order-value 400", false},
			{"--bound-market-entries", true},
		} {
			u.run("limit set " + s.credential + " " + step.flags)
			params := map[string]any{"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": "0.001"}
			a, orders := s.send(request{"POST", "api.binance.com", "/api/v3/order", params}), s.account.Orders(engine.Filter{})
			if !a.isAdmitted() || len(orders) == 0 || (orders[len(orders)-1].Price > 0) != step.hasLimitPrice {
				t.Errorf("after %s, the bot got %+v, and the exchange has %+v", step.flags, a, orders)
			}
		}
	})
}

// At Binance, the prices of BTCUSDT are multiples of 0.01.
func TestPriceBoundIsTheLastTickWithinTheMargin(t *testing.T) {
	t.Parallel()
	withSpotBot(t, at("binance"), true, func(t *testing.T, w *twin) {
		for _, c := range []struct{ last, bound float64 }{
			{50000, 52500},       // exactly 5 % more
			{50000.01, 52500.01}, // 52500.0105
			{50000.10, 52500.10}, // 52500.105
			{50000.19, 52500.19}, // 52500.1995
			{50000.20, 52500.21}, // exactly 5 % more
		} {
			w.stub.Market().SetAssetPrice(w.instrument.Base, c.last)
			time.Sleep(roundTime)
			for offer, want := range map[float64]engine.Status{c.bound - 0.001: engine.Filled, c.bound + 0.009: engine.Expired} {
				w.account.SetQuotes(1, offer/c.last)
				if got, reply := w.buyAtMarket(50); got.Price != c.bound || got.Status != want {
					t.Errorf("last price %v, offer %v: got the limit %v and %v, want %v and %v: %s", c.last, offer, got.Price, got.Status, c.bound, want, reply.body)
				}
			}
		}
	})
}
