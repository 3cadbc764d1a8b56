package bots_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/stubexchange"
	"warder/internal/stubexchange/engine"
)

// expectLostStop checks the summary of the alert lost-stop. Without texts, there must be none.
func (o closingOperator) expectLostStop(texts ...string) {
	o.t.Helper()
	time.Sleep(2 * time.Second)
	listed, err := warderv1connect.NewAlertServiceClient(o.http, virtualURL).ListAlerts(o.t.Context(), &warderv1.ListAlertsRequest{Namespace: namespace})
	must(o.t, err)
	lost := slices.DeleteFunc(listed.GetAlerts(), func(a *warderv1.Alert) bool { return a.GetKind() != "lost-stop" })
	if len(lost) != min(1, len(texts)) || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(lost[0].GetSummary(), text) }) {
		o.t.Errorf("got the alerts %v, want %q", lost, texts)
	}
}

func TestCloseReportsAStopThatIsNotBack(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected})
		c.close(scopeOfBot(), false, "IN_DOUBT", "IS NOT BACK")
		c.expectLostStop("keeps trying", `"warder close trading/bot --symbol BTCUSDT"`)
		if !testing.Short() {
			time.Sleep(6 * time.Minute)
			c.expectLostStop("does not try again")
		}
	})
}

func TestCloseNamesTheExitsThatAreNotBack(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "binance-futures"), func(t *testing.T, w *twin) {
		c, price := enterWithStop(t, w, 1, true), w.account.Price(w.instrument)
		if !w.isFutures() {
			w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, 1)
		}
		takeProfit := w.account.Rest(engine.Order{Instrument: w.instrument, Side: engine.Sell, Qty: c.stop.Qty, Price: 1.1 * price, ReduceOnly: w.isFutures()})
		w.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Endpoint() == stubexchange.Orders && strings.Contains(r.Query+r.Body, "type=MARKET") {
				return &stubexchange.Response{Status: 400, Body: map[string]any{"code": -2010, "msg": "Market is closed."}}
			}
			return nil
		}
		c.close(scopeOfBot(), false, "FAILED", fmt.Sprintf("THE ORDER %d IS CANCELLED, AND NOT BACK: sell", takeProfit.ID))
		c.checkStopIsOpen("after a refused order")
		c.expectLostStop()
	})
}
