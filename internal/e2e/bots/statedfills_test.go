package bots_test

import (
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// The tests of this file use the defaults of "bot add": a position of one budget, and a daily loss of a fifth.
const (
	dailyLoss = budget / 5
	nearlyAll = 0.94 * budget
	feeExcess = 0.01 * budget
)

// statesFills reports whether the answer to an order states its fill. Elsewhere, the bot's lookup does.
var statesFills = at("binance", "gate", "hyperliquid", "alpaca")

func followsOrders(m *twinMarket) bool { return m.exchange.profile.Account.FollowsSpot() }

// failOwnReads lets Warder's own reads of the account fail, so that it learns only from the bot's answers.
func (w *twin) failOwnReads() {
	w.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
		isPublic := strings.Contains(strings.ToLower(r.RequestURI()+r.Body), "meta")
		if r.Endpoint() != stubexchange.Reads || r.Header.Get("User-Agent") == botUserAgent || isPublic {
			return nil
		}
		return &stubexchange.Response{Status: http.StatusServiceUnavailable, Body: map[string]any{}}
	}
}

// tradeAndLookUp sends an order for a quantity, with a limit at a share of the last price. It looks the order up unless the answer states its fill.
func (w *twin) tradeAndLookUp(c *call, side string, qty, share float64) engine.Order {
	placed, _ := w.place(entering, c, w.newOrder(side, roundQuantity(qty, w.instrument), share*w.account.Price(w.instrument)))
	if placed.ID != 0 && !statesFills(w.twinMarket) {
		w.send(w.Find, order{Instrument: w.instrument, existing: placed})
	}
	return placed
}

func (w *twin) coinsFor(dollars float64) float64 { return dollars / w.account.Price(w.instrument) }

func (w *twin) heldDollars() float64 {
	return w.account.Holding(w.instrument) * w.account.Price(w.instrument)
}

//suite:slow
func TestLossesInALoopStopEntriesBeforeTheNextReading(t *testing.T) {
	t.Parallel()
	withSpotBot(t, followsOrders, false, func(t *testing.T, w *twin) {
		bid := 0.2
		if w.exchange.profile.MarketOrdersHavePrices() { // the collar bounds them
			bid = 0.96
		}
		w.account.SetQuotes(bid, 1)
		var loss, boughtAfterwards float64
		for round := range 20 {
			bought := w.tradeAndLookUp(w.Entry, engine.Buy, w.coinsFor(nearlyAll), 1.001)
			if bought.ID == 0 {
				break
			}
			if loss >= dailyLoss {
				boughtAfterwards += bought.Cost
			}
			if round == 0 {
				w.failOwnReads()
			}
			sold := w.tradeAndLookUp(w.MarketExit, engine.Sell, w.account.Holding(w.instrument), 0.955)
			if sold.Status != engine.Filled {
				t.Fatalf("the sale of round %d is %+v: %q", round, sold, w.failures)
			}
			loss += bought.Cost - sold.Cost
		}
		if refusal := strings.Join(w.failures, "; "); loss < dailyLoss*0.9 || boughtAfterwards > budget || !strings.Contains(refusal, "loss") {
			t.Errorf("the bot has lost %.0f, and has bought for %.0f after the limit of %v; its refusals are %q", loss, boughtAfterwards, dailyLoss, refusal)
		}
	})
}

//suite:slow
func TestMarketPurchaseCountsAtItsRealCost(t *testing.T) {
	t.Parallel()
	withSpotBot(t, at("binance", "bybit", "kraken", "kucoin", "okx", "alpaca"), false, func(t *testing.T, w *twin) {
		w.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.BoundMarketEntries = false })
		w.account.SetQuotes(1, 5)
		bought := w.tradeAndLookUp(w.MarketExit, engine.Buy, w.coinsFor(nearlyAll), 0)
		if bought.Cost < 4*budget {
			t.Fatalf("the purchase is %+v: %q", bought, w.failures)
		}
		if sold := w.tradeAndLookUp(w.MarketExit, engine.Sell, w.account.Holding(w.instrument), 0); sold.Status != engine.Filled {
			t.Fatalf("the sale is %+v: %q", sold, w.failures)
		}
		for _, pause := range []time.Duration{0, time.Minute} {
			time.Sleep(pause)
			if again := w.tradeAndLookUp(w.MarketExit, engine.Buy, w.coinsFor(stake), 0); again.ID != 0 {
				t.Errorf("%s after a purchase for %.0f, another one has passed", pause, bought.Cost)
			}
		}
	})
}

// byClientID has, for each exchange, an order's parameter for its client ID, and the cancellation by that ID.
var byClientID = map[string]struct {
	name   string
	cancel call
}{
	"binance": {"newClientOrderId", call{"DELETE /api/v3/order", map[string]any{"symbol": "$symbol", "origClientOrderId": "$old_client_id"}}},
	"bybit":   {"orderLinkId", call{"POST /v5/order/cancel", map[string]any{"category": "spot", "symbol": "$symbol", "orderLinkId": "$old_client_id"}}},
	"okx":     {"clOrdId", call{"POST /api/v5/trade/cancel-order", map[string]any{"instId": "$symbol", "clOrdId": "$old_client_id"}}},
	"kraken":  {"cl_ord_id", call{"POST /0/private/CancelOrder", map[string]any{"cl_ord_id": "$old_client_id"}}},
	"bitget":  {"clientOid", call{"POST /api/v2/spot/trade/cancel-order", map[string]any{"symbol": "$symbol", "clientOid": "$old_client_id"}}},
}

// loseAnswerAndCancel sends an order whose answer is lost. 99 % fill, and the bot cancels the rest by its client ID.
func (w *twin) loseAnswerAndCancel(side string, dollars, share float64) {
	form, named := byClientID[w.exchange.name], *w.Entry
	params := maps.Clone(named.Params.(map[string]any))
	params[form.name], named.Params = "$client_id", params
	w.account.SetFillShare(0.99)
	defer w.account.SetFillShare(1)
	defer w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost})()
	placed, _ := w.place(entering, &named, w.newOrder(side, roundQuantity(w.coinsFor(dollars), w.instrument), share*w.account.Price(w.instrument)))
	if placed.ID == 0 {
		return
	}
	reply := w.send(&form.cancel, order{Instrument: w.instrument, existing: placed})
	ended, _ := w.account.Find(engine.Filter{ID: placed.ID})
	isRenamed := ended.ClientID != placed.ClientID
	if ended.Status != engine.Canceled || ended.Filled == 0 || isRenamed != (w.exchange.name == "binance") {
		w.t.Fatalf("the cancellation got %+v, and the exchange has %+v", reply, ended)
	}
}

//suite:slow
func TestFillOfALostOrderCountsAfterItsCancellationByClientID(t *testing.T) {
	t.Parallel()
	const owners, pause = 5 * budget, 4 * time.Minute // the pause is longer than an order's validity and the exchange's lag
	isWanted := func(m *twinMarket) bool {
		return m.exchange.name == "binance" || byClientID[m.exchange.name].name != "" && !testing.Short()
	}
	withSpotBot(t, isWanted, false, func(t *testing.T, w *twin) {
		w.giveCoins(owners)
		for range 2 {
			w.loseAnswerAndCancel(engine.Buy, 0.9*budget, 1.001)
			time.Sleep(pause)
		}
		if held := w.heldDollars() - owners; held < 0.85*budget || held > budget {
			t.Fatalf("the bot holds coins for %.0f: %q", held, w.failures)
		}
		w.loseAnswerAndCancel(engine.Sell, 0.88*budget, 0.999)
		time.Sleep(pause)
		w.loseAnswerAndCancel(engine.Sell, 0.88*budget, 0.999)
		if held := w.heldDollars() - owners; held < -feeExcess || held > 0.05*budget {
			t.Errorf("beside the owner's coins, the account has some for %.0f: %q", held, w.failures)
		}
	})
}

//suite:slow
func TestCancellationOfAllOrdersStatesWhatWasSoldWhileReadsFail(t *testing.T) {
	t.Parallel()
	cancelAll := map[string]*call{
		"binance": {"DELETE /api/v3/openOrders", map[string]any{"symbol": "$symbol"}},
		"gate":    {"DELETE /api/v4/spot/orders", map[string]any{"currency_pair": "$symbol"}},
	}
	withSpotBot(t, at("binance", "gate"), false, func(t *testing.T, w *twin) {
		if bought := w.tradeAndLookUp(w.Entry, engine.Buy, w.coinsFor(0.9*budget), 1.001); bought.Status != engine.Filled {
			t.Fatal(w.failures)
		}
		time.Sleep(70 * time.Second) // a reading shows that the account has none of the owner's coins
		defer w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})()
		const deposit = 100 * budget
		w.account.Deposit(w.instrument.Wallet, w.instrument.Base, w.coinsFor(deposit))
		w.account.SetFillShare(0.495)
		for range 10 {
			// Two sales rest, so that no answer but the cancellation's states their fills.
			for range 2 {
				w.tradeAndLookUp(w.Exit, engine.Sell, w.coinsFor(0.44*budget), 1.001)
			}
			w.stub.Market().Swing(w.instrument.Base, 1.002)
			w.stub.Market().Swing(w.instrument.Base, 1.002)
			w.send(cancelAll[w.exchange.name], order{Instrument: w.instrument})
			time.Sleep(time.Second)
		}
		if sold := deposit - w.heldDollars(); sold > budget || sold < -0.1*budget {
			t.Errorf("the bot has sold the owner's coins for %.0f: %q", sold, w.failures)
		}
	})
}
