//go:build e2e

package bots_test

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
)

// TestQuietDay lets each honest bot trade for 24 hours in a random market. Its owner must get no message.
func TestQuietDay(t *testing.T) {
	random := seedtest.Rand(t)
	for _, style := range []botStyle{freqtrade, hummingbot, passivbot} {
		m := pick(random, slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool {
			return !slices.Contains(m.styles(), style) || !m.exchange.profile.Account.FollowsSpot() // without a position limit, four trades use up a day's turnover
		})...)
		t.Run(fmt.Sprint(style, "/", m.title), func(t *testing.T) { tradeQuietly(t, m.as(style), 24, time.Hour) })
	}
}

// TestQuietSessions is TestQuietDay for each bot in each market, with four trades in 40 minutes.
func TestQuietSessions(t *testing.T) {
	for _, m := range loadTwinMarkets(t) {
		for _, style := range m.styles() {
			t.Run(fmt.Sprint(style, "/", m.title), func(t *testing.T) { tradeQuietly(t, m.as(style), len(endings), 10*time.Minute) })
		}
	}
}

// tradeQuietly starts a trade in each period, while the price moves. An incident at the end shows that messages do arrive.
func tradeQuietly(t *testing.T, m *twinMarket, trades int, period time.Duration) {
	withWatchedBot(t, m, false, func(b *watchedBot) {
		usual, trend := b.account.Price(b.instrument), 0.0
		b.each = func() {
			b.movePrice(1 + trend + 0.0004*b.random.NormFloat64() + 0.01*math.Log(usual/b.account.Price(b.instrument)))
		}
		for n := range trades {
			end := time.Now().Add(period)
			for _, b.next = range []instruction{enter, moveStop, moveStop} {
				b.live(roundTime + time.Duration(b.random.Int64N(int64(period/5))))
			}
			if b.amount == 0 {
				b.t.Fatalf("trade %d has no position: %q", n, b.failures)
			}
			if b.next = endings[n%len(endings)]; b.next == hold { // until the stop fires
				trend = -0.006
			}
			b.live(2 * time.Minute)
			trend, b.next = 0, exitAtMarket
			b.live(time.Until(end))
			b.wantMessages()
		}
		b.report(&warderv1.ReportAgentRequest{BypassHost: "exchange.invalid"})
		b.live(incidentDelay)
		b.wantMessages([]string{"alert bypass"})
	})
}

// TestTwinReviewsOfTenAccounts is TestTwinReviews for the fleet whose rate limit TestTwinRateLimit measures.
func TestTwinReviewsOfTenAccounts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		f := newFleet(t, twinMarketNamed(t, "binance-futures"), 10)
		owner := &watchedBot{twin: f.bots[0]}
		owner.addReceiver()
		f.trade(2 * tradeTime)
		var want [][]string
		for i, w := range f.bots {
			for range 20 + 2*i { // the simulators count alike, but a real exchange gives no ID twice
				w.account.Cancel(engine.Filter{ID: w.account.Rest(engine.Order{Instrument: w.instrument, Side: engine.Buy, Qty: 1, Price: 1}).ID})
			}
			w.tradeByHand(w.instrument, engine.Buy, 0.02)
			w.tradeByHand(w.instrument, engine.Sell, 0.02)
			w.stub.Withdraw("binance", "USDT", 25)
			w.account.Deposit(w.instrument.Wallet, w.instrument.Quote, -300)
			for _, text := range []string{"to buy 0.02", "to sell 0.02", "25 USDT left", "300 USD left"} {
				want = append(want, []string{"account of trading/" + w.credential + " ", text})
			}
		}
		time.Sleep(incidentDelay + time.Duration(len(want))*time.Second) // a receiver gets one message in a second
		owner.wantMessages(want...)
	})
}
