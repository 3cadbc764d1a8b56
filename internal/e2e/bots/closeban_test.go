package bots_test

import (
	"fmt"
	"math"
	"net/http"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
)

// banFor makes the exchange refuse all requests, and say for how long.
func (b *protectedBot) banFor(length time.Duration) (end time.Time) {
	end = time.Now().Add(length)
	b.stub.Header = func(*stubexchange.Request) http.Header {
		if left := time.Until(end); left > 0 {
			return http.Header{"Retry-After": {fmt.Sprint(math.Ceil(left.Seconds()))}}
		}
		return nil
	}
	refusal := stubexchange.Response{Status: http.StatusTeapot, Body: map[string]any{"code": -1003, "msg": "Too many requests."}}
	b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.AllEndpoints, For: length, Error: &stubexchange.PublishedError{Response: refusal}})
	return end
}

func TestLossLimitClosesWhenABanEnds(t *testing.T) {
	inClosingMarkets(t, titled("binance-futures", "binance-spot"), func(t *testing.T, m *twinMarket) {
		b := closingHistory{pause: 5 * time.Second, isForLoss: true}.enter(t, m)
		ends := make(chan time.Time, 1)
		b.beforeRequest(1, stubexchange.Orders, func() { ends <- b.banFor(10 * time.Minute) })
		b.movePrice(0.97)
		time.Sleep(time.Until(<-ends))
		b.awaitClosed(t, 30*time.Second)
	})
}

func TestCloseReportsASaleThatOutlastsTheRequestTimeout(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Delay: 9 * time.Second})
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.AllEndpoints, Delay: 2500 * time.Millisecond})
		began := time.Now()
		c.close(scopeOfBot(), true, "BTCUSDT")
		if took := time.Since(began); took < 32*time.Second { // in virtual time
			t.Errorf("the request has not outlasted its timeout: it took %v", took)
		}
	})
}
