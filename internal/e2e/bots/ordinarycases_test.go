package bots_test

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"regexp"
	"slices"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// inLimitedMarkets runs a test in the markets with position limits whose title matches, or with -short in those of Binance.
func inLimitedMarkets(t *testing.T, titles string, test func(*ordinaryBot)) {
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		if regexp.MustCompile(titles).MatchString(m.title) && followsOrders(m) && (m.exchange.name == "binance" || !testing.Short()) {
			t.Run(m.title, func(t *testing.T) {
				withOrdinaryBot(t, m, func(b *ordinaryBot) {
					b.movePrice(0.2) // so that whole contracts come close to each value
					b.usualPrice = b.price()
					test(b)
					b.wantAllPassed()
				})
			})
		}
	}
}

func (b *ordinaryBot) bid(dollars, share float64) engine.Order {
	return b.submit(entering, b.Entry, engine.Buy, b.lots(dollars), share)
}

func (b *ordinaryBot) wantHeld(side string, dollars float64) {
	b.t.Helper()
	if got := b.instrument.Value(b.held(side), b.usualPrice); math.Abs(got-dollars) > 0.1*dollars {
		b.t.Fatalf("the position on the side %s is %.0f, want %v; %q", side, got, dollars, slices.Concat(b.refused, b.changed))
	}
}

// wantNoRoom checks that Warder refuses a resting entry.
func (b *ordinaryBot) wantNoRoom(side string, dollars float64) {
	b.t.Helper()
	price := b.price() * map[string]float64{engine.Buy: 0.99, engine.Sell: 1.01}[side]
	if placed, _ := b.place(entering, b.Entry, b.newOrder(side, b.lots(dollars), price)); placed.ID != 0 {
		b.t.Fatalf("an order to %s for %v has passed beyond the limit", side, dollars)
	}
}

func (b *ordinaryBot) limitLoss(closes bool) {
	b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss, l.CloseOnLoss = "30", closes })
}

func (b *ordinaryBot) awaitReading() {
	time.Sleep(b.exchange.profile.Account.ReadingInterval() + roundTime)
}

//suite:slow
func TestEntryPassesAfterATakeProfit(t *testing.T) {
	inLimitedMarkets(t, "", func(b *ordinaryBot) {
		for _, seconds := range [][2]time.Duration{{2, 15}, {30, 15}, {13, 0}, {2, 1}, {2, 0}} {
			b.bid(700, 1.001)
			b.wantAllPassed()
			b.submit(takingProfit, b.Exit, engine.Sell, b.held(engine.Buy), 1.002)
			time.Sleep(seconds[0] * time.Second)
			b.movePrice(1.003)
			time.Sleep(seconds[1] * time.Second)
		}
		b.wantMessages()
	})
}

// The position is the same at each reading.
//
//suite:slow
func TestPositionThatIsOpenedAgainCountsOnce(t *testing.T) {
	inLimitedMarkets(t, "futures", func(b *ordinaryBot) {
		b.bid(400, 1.001)
		for i, exit := range []*call{b.Exit, b.Stop} {
			b.submit(exiting, exit, engine.Sell, b.held(engine.Buy), []float64{1.002, 0.998}[i])
			b.awaitReading()
			b.movePrice([]float64{1.003, 0.997}[i])
			b.bid(400, 1.001)
			b.bid(500, 0.98)
			b.cancelAll()
		}
	})
}

//suite:slow
func TestAmendedBidCountsOnce(t *testing.T) {
	inLimitedMarkets(t, "binance|(bybit|okx|gate)-futures", func(b *ordinaryBot) {
		amend := func(dollars, share float64) (hasPassed bool, reply botReply) {
			o := b.newOrder(engine.Buy, b.lots(dollars), share*b.price())
			o.existing = b.open()[0]
			reply = b.send(unmarked(b.Amend), o)
			return math.Abs(b.open()[0].Price/o.price-1) < 1e-4, reply
		}
		b.bid(600, 0.98)
		for i, pause := range []time.Duration{0, 0, time.Second, 20 * time.Second} {
			time.Sleep(pause)
			if hasPassed, reply := amend(600+100*float64(i), 0.981+0.001*float64(i)); !hasPassed {
				b.t.Fatalf("amendment %d got %s", i, reply.body)
			}
		}
		b.wantNoRoom(engine.Buy, 300)
		b.bid(100, 0.97)
		b.wantAllPassed()
		if hasPassed, _ := amend(1000, 0.99); hasPassed {
			b.t.Fatal("an amendment has passed beyond the limit")
		}
	})
}

func TestCancelledStopEntryFreesItsRoom(t *testing.T) {
	inLimitedMarkets(t, "futures", func(b *ordinaryBot) {
		for _, pause := range []time.Duration{0, 20 * time.Second, time.Second} {
			b.cancelAll()
			b.submit(entering, unmarked(b.Stop), engine.Sell, b.lots(600), 0.98)
			time.Sleep(pause)
		}
		b.wantAllPassed()
		stop := b.open()[0]
		b.account.SetPositionLag(time.Minute)
		b.movePrice(0.978)
		b.cancelOrder(stop) // too late
		b.wantNoRoom(engine.Sell, 600)
	})
}

//suite:slow
func TestOneOrderReversesAPosition(t *testing.T) {
	inLimitedMarkets(t, "futures", func(b *ordinaryBot) {
		b.bid(600, 1.001)
		for _, c := range []*call{unmarked(b.MarketExit), b.Entry} {
			b.submit(entering, c, engine.Sell, 2*b.lots(600), 0.99)
			b.wantHeld(engine.Sell, 600)
			b.submit(entering, c, engine.Buy, 2*b.lots(600), 1.01)
			b.wantHeld(engine.Buy, 600)
			time.Sleep(20 * time.Second)
		}
		// An exit could close the position before a resting order is filled.
		resting, _ := b.place(entering, b.Entry, b.newOrder(engine.Sell, b.lots(1200), 1.01*b.price()))
		if resting.ID != 0 && !resting.ReduceOnly {
			b.t.Fatal("a resting order has passed beyond the limit")
		}
		b.cancelAll()
		b.account.SetPositionLag(15 * time.Second)
		for range 3 { // the positions still show the long one
			b.place(entering, b.Entry, b.newOrder(engine.Sell, 2*b.lots(600), 0.99*b.price()))
		}
		b.wantHeld(engine.Sell, 600)
	})
}

//suite:slow
func TestClosedPositionGivesNoRoomForAReversal(t *testing.T) {
	inLimitedMarkets(t, "futures", func(b *ordinaryBot) {
		for _, lag := range []time.Duration{0, 10 * time.Second} {
			b.bid(600, 1.001)
			b.awaitReading()
			b.account.SetPositionLag(lag)
			if lag == 0 {
				b.tradeByHand(b.instrument, engine.Sell, b.held(engine.Buy))
			} else {
				b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
			}
			b.place(entering, b.Entry, b.newOrder(engine.Sell, b.lots(1200), 0.99*b.price()))
			b.wantHeld(engine.Sell, 0)
			b.awaitReading()
		}
	})
}

func TestPairMovesWhileReadsFail(t *testing.T) {
	pair := &call{"POST /api/v3/orderList/oco", map[string]any{
		"symbol": "$symbol", "side": "SELL", "quantity": "$qty", "aboveType": "LIMIT_MAKER", "abovePrice": "$price",
		"belowType": "STOP_LOSS", "belowStopPrice": "$stop",
	}}
	byList := &call{"DELETE /api/v3/orderList", map[string]any{"symbol": "$symbol", "orderListId": "$id"}}
	all := &call{"DELETE /api/v3/openOrders", map[string]any{"symbol": "$symbol"}}
	inLimitedMarkets(t, "binance-spot", func(b *ordinaryBot) {
		b.giveCoins(5 * budget)
		qty := roundQuantity(0.998*b.bid(900, 1.001).Filled, b.instrument)
		b.awaitReading()
		defer b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})()
		for i, cancellation := range slices.Repeat([]*call{byList, b.Cancel, b.Cancel, all}, 3) {
			o := b.newOrder(engine.Sell, qty, 1.03*b.price())
			o.stop = 0.97 * b.price()
			b.mustPlace(stopping, pair, o)
			time.Sleep(time.Duration(i%3) * time.Second)
			b.cancel(cancellation, b.open()[i%2].ID)
		}
		b.submit(exiting, b.MarketExit, engine.Sell, qty, 0)
	})
}

//suite:slow
func TestLossHaltCancelsEntriesAndKeepsExits(t *testing.T) {
	inLimitedMarkets(t, "", func(b *ordinaryBot) {
		b.limitLoss(false)
		b.bid(400, 1.001)
		half := roundQuantity(b.held(engine.Buy)/2, b.instrument)
		var kept []int
		if b.Stop != nil {
			kept = append(kept, b.submit(stopping, b.Stop, engine.Sell, half, 0.7).ID)
		}
		kept = append(kept, b.submit(takingProfit, b.Entry, engine.Sell, half, 1.04).ID)
		if !b.isFutures() { // the owner's
			kept = append(kept, b.account.Rest(engine.Order{Instrument: b.instrument, Side: engine.Buy, Qty: b.lots(100), Price: b.price() / 2}).ID)
		}
		for _, share := range []float64{0.9, 0.86, 0.82} {
			b.bid(180, share)
		}
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Cancellations, Failure: stubexchange.Busy, Count: 1})
		b.movePrice(0.91)
		b.awaitReading()
		time.Sleep(20 * time.Second)
		b.movePrice(0.88)
		b.wantHeld(engine.Buy, 400)
		if !slices.EqualFunc(b.open(), kept, func(o engine.Order, id int) bool { return o.ID == id }) {
			b.t.Fatalf("want the orders %v, got %+v", kept, b.open())
		}
	})
}

//suite:slow
func TestLossHaltBelievesAnEmptyAccountOnlyIfThatLasts(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.limitLoss(false)
		b.bid(400, 1.001)
		b.submit(stopping, unmarked(b.Stop), engine.Sell, b.held(engine.Buy), 0.7)
		time.Sleep(3 * time.Minute)
		b.movePrice(0.9)
		b.account.SetPositionLag(time.Hour)
		b.wantNoRoom(engine.Buy, 900) // its reading finds the loss
		time.Sleep(8 * time.Second)
		b.account.SetPositionLag(0)
		time.Sleep(20 * time.Second)
		if len(b.open()) != 1 {
			b.t.Fatal("the position has lost its stop")
		}
		b.submit(exiting, b.MarketExit, engine.Sell, b.held(engine.Buy), 0.99)
		time.Sleep(time.Minute + roundTime)
		if len(b.open()) != 0 {
			b.t.Fatal("the stop can still open a position")
		}
	})
}

//suite:slow
func TestLossIsReadAtTheStatedIntervalWhileAPositionIsOpen(t *testing.T) {
	inLimitedMarkets(t, "binance|bybit", func(b *ordinaryBot) {
		b.limitLoss(true)
		b.bid(400, 1.001)
		time.Sleep(6*time.Minute + 5*time.Second)
		b.movePrice(0.9)
		b.awaitReading()
		b.wantHeld(engine.Buy, 0)
	})
}

func refusalWithCode(code int) stubexchange.Response {
	return stubexchange.Response{Status: http.StatusBadRequest, Body: json.RawMessage(fmt.Sprintf(`{"code":%d,"msg":"Refused."}`, code))}
}

//suite:slow
func TestLossIsClosedSoonAfterAnOutage(t *testing.T) {
	inLimitedMarkets(t, "binance", func(b *ordinaryBot) {
		b.limitLoss(true)
		b.bid(400, 1.001)
		b.submit(stopping, b.Stop, engine.Sell, b.held(engine.Buy), 0.7)
		outage := &stubexchange.PublishedError{Response: refusalWithCode(-1016)}
		end := b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: outage})
		b.movePrice(0.9)
		time.Sleep(5 * time.Minute)
		end()
		time.Sleep(time.Minute)
		b.wantHeld(engine.Buy, 0)
		b.wantMessagesWith(1, "has not finished")
	})
}

func TestCloseUsesALimitOrderIfMarketOrdersAreRefused(t *testing.T) {
	atMarket := regexp.MustCompile(`(?i)type"?[=:]"?market|"price":"0"`)
	inLimitedMarkets(t, "(binance|bybit|okx|gate|bitget|kucoin)-futures", func(b *ordinaryBot) {
		refusal := refusalWithCode(-4131)
		if all := stubexchange.PublishedErrors(b.exchange.name, b.instrument); b.exchange.name != "binance" {
			refusal = all[slices.IndexFunc(all, func(e stubexchange.PublishedError) bool { return e.IsClear })].Response
		}
		b.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Endpoint() == stubexchange.Orders && atMarket.MatchString(r.RequestURI()+r.Body) {
				return &refusal
			}
			return nil
		}
		b.limitLoss(true)
		b.bid(400, 1.001)
		b.movePrice(0.9)
		b.awaitReading()
		b.wantHeld(engine.Buy, 0)
		b.tradeByHand(b.instrument, engine.Sell, b.lots(400))
		b.node.closingOperator().close(scopeOfBot(), true)
		b.wantHeld(engine.Sell, 0)
	})
}
