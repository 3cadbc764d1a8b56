package bots_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/internal/testkit/stubexchange"
)

// expectLostStop checks the summary of the alert lost-stop. Without texts, there must be none.
func (o closingOperator) expectLostStop(texts ...string) {
	o.t.Helper()
	time.Sleep(2 * time.Second)
	lost := o.lostStops()
	if len(lost) != min(1, len(texts)) || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(lost[0].GetSummary(), text) }) {
		o.t.Errorf("got the alerts %v, want %q", lost, texts)
	}
}

func TestCloseReportsAStopThatIsNotBack(t *testing.T) {
	longFormOf(t, TestCloseReportsAMissingStopWhileTheExchangeIsSilent)
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected})
		c.close(scopeOfBot(), false, "IN_DOUBT", "IS NOT BACK")
		c.expectLostStop("keeps trying", `"warder close trading/bot --symbol BTCUSDT"`)
		time.Sleep(11 * time.Minute)
		c.expectLostStop("does not try again")
	})
}

//suite:slow
func TestCloseNamesTheExitsThatAreNotBack(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "binance-futures"), func(t *testing.T, w *twin) {
		b := enterWithExits(t, w, true, "stop", "limit-profit")
		w.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Endpoint() == stubexchange.Orders && !strings.Contains(r.Query+r.Body, "type=STOP") {
				return &stubexchange.Response{Status: 400, Body: map[string]any{"code": -2010, "msg": "Market is closed."}}
			}
			return nil
		}
		b.close(scopeOfBot(), false, "FAILED", fmt.Sprintf("THE ORDER %d IS CANCELLED, AND NOT BACK: sell", b.exits[1].ID))
		if lacksStop, _ := b.lacks(); lacksStop {
			t.Errorf("the stop is missing too:%s", b.describeOrders())
		}
		b.expectLostStop("may have no take-profit order")
	})
}
