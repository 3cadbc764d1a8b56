package bots_test

import (
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// failNextOrder lets the exchange answer the next order with Binance's code -1001, without executing it.
func (b *ordinaryBot) failNextOrder(status int) {
	body := map[string]any{"code": -1001, "msg": "Internal error; unable to process your request. Please try again."}
	failure := &stubexchange.PublishedError{Response: stubexchange.Response{Status: status, Body: body}}
	b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: failure, Count: 1})
}

// wantRefusal sends a purchase, and returns what the pattern's group matches in its refusal.
func (b *ordinaryBot) wantRefusal(c *call, dollars float64, pattern string) (match, refusal string) {
	b.t.Helper()
	placed, reply := b.place(entering, c, b.newOrder(engine.Buy, b.lots(dollars), 1.001*b.price()))
	found := regexp.MustCompile(pattern).FindStringSubmatch(reply.body)
	if placed.ID != 0 || found == nil {
		b.t.Fatalf("want a refusal with %q, got %s", pattern, reply.body)
	}
	return found[1], reply.body
}

// Binance's "General Info" for derivatives calls this response a failure.
func TestFuturesEntryCanBeRepeatedAfterAnInternalError(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		b.failNextOrder(http.StatusServiceUnavailable)
		b.wantRefusal(b.Entry, 700, "(-1001)")
		b.bid(700, 1.001)
	})
}

//suite:slow
func TestRefusalSaysHowLongAnUnknownEntryCounts(t *testing.T) {
	for name, entry := range map[string]func(*ordinaryBot) *call{
		"limit":  func(b *ordinaryBot) *call { return b.Entry },
		"market": func(b *ordinaryBot) *call { return unmarked(b.MarketExit) },
	} {
		t.Run(name, func(t *testing.T) {
			inLimitedMarkets(t, "binance", func(b *ordinaryBot) {
				const advice = `unknown outcome; unless the exchange lists them, try again in (\w+)`
				b.failNextOrder(map[bool]int{true: http.StatusBadGateway, false: http.StatusServiceUnavailable}[b.isFutures()])
				b.wantRefusal(entry(b), 700, "(-1001)")
				text, _ := b.wantRefusal(entry(b), 700, advice)
				wait, err := time.ParseDuration(text)
				must(b.t, err)
				end := time.Now().Add(wait)
				time.Sleep(wait - 20*time.Second)
				b.wantRefusal(entry(b), 700, advice)
				time.Sleep(time.Until(end))
				b.submit(entering, entry(b), engine.Buy, b.lots(700), 1.001)
			})
		})
	}
}

//suite:slow
func TestRefusalNamesTheValueOfAMarketOrderAtTheLastPrice(t *testing.T) {
	inLimitedMarkets(t, "binance", func(b *ordinaryBot) {
		atMarket := unmarked(b.MarketExit)
		if value, _ := b.wantRefusal(atMarket, 1120, `at most 1100, and this one has ([\d.]+)`); value != "1120" {
			b.t.Errorf("the value is %s", value)
		}
		value, refusal := b.wantRefusal(atMarket, 1020, `the request needs ([\d.]+)`)
		if value != "1020" || strings.Contains(refusal, "try again") {
			b.t.Errorf("an empty account got %s", refusal)
		}
		b.bid(470, 1)
		b.wantRefusal(atMarket, 540, `the request needs (540); try again after`)
		b.submit(entering, atMarket, engine.Buy, b.lots(520), 1)
	})
}

// Bitget's answers state no fill, so no reading can prove that an order just after a market exit has nothing to close.
//
//suite:slow
func TestRepeatedEntryAfterAnUnstatedExitCausesFewReadings(t *testing.T) {
	t.Parallel()
	withOrdinaryBot(t, twinMarketNamed(t, "bitget-futures"), func(b *ordinaryBot) {
		b.limitTurnover(500)
		b.turnTo(engine.Sell, 400)
		b.leave(engine.Sell)
		b.wantAllPassed()
		var readings atomic.Int64
		b.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Path == "/api/v2/mix/order/orders-pending" {
				readings.Add(1)
			}
			return nil
		}
		for range 30 {
			b.bid(400, 0.99)
			time.Sleep(100 * time.Millisecond)
		}
		if len(b.refused) != 30 || readings.Load() > 5 {
			b.t.Errorf("want 30 refusals and at most 5 readings, got %d and %d", len(b.refused), readings.Load())
		}
		b.refused = nil
	})
}
