package gateway

import (
	"errors"
	"log/slog"
	"net/http"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/money"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func TestTurnoverOfACrashedNodeReturns(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		restart := func() { // the last process gives nothing back
			n.cfg.Risk = risk.New(risk.Config{
				DB: n.access.DB, Current: n.access.CheckNodeCurrent, CheckClock: n.access.CheckClock, ClockOffset: func() time.Duration { return 0 }, Node: "one",
				Log: n.access.Audit, Market: statedPrices{}, OpenAccount: n.openAccount, Clock: func() time.Time { return n.now }, Logger: slog.New(slog.DiscardHandler),
			})
			for range 2 {
				if err := errors.Join(n.cfg.Risk.Rules.Reload(t.Context()), n.cfg.Risk.Quotas.ReturnCrashed(t.Context())); err != nil {
					t.Fatal(err)
				}
			}
		}
		restart()
		limit := risk.Limit{Credential: n.credential, Symbols: []string{"BTCUSDT"}, CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}}
		must(n.cfg.Risk.Limits.Set(t.Context(), limit, nil))
		const fit = 20 // orders of 50
		for i := range fit + 1 {
			if i%3 == 0 {
				restart()
			}
			if result := n.send(answering(http.StatusOK, "{}"), n.binanceOrder()); (result.Outcome == protocol.Answered) != (i < fit) {
				t.Fatalf("order %d: %s %s", i+1, result.Outcome, result.Message)
			}
		}
	})
}
