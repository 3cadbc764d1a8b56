//go:build e2e

package bots_test

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
	"warder/internal/testkit/testcluster"
)

// Kraken needs increasing nonces, so the new leader must continue with higher ones.
func TestDeadManSwitchOutlastsTheLeader(t *testing.T) {
	if testing.Short() {
		t.Skip("waits a minute for the exchange's timer")
	}
	const timeout = 20 * time.Second
	f := newFixture(t)
	f.hasFaults = true
	cluster := f.startCluster(t, 3)
	s, _ := f.newSessionAt(t, "kraken")
	s.setLimit(&warderv1.TradingLimit{DeadMan: durationpb.New(timeout)})
	s.account.Rest(engine.Order{Instrument: s.account.Instruments("spot")[0], Side: engine.Buy, Qty: 1, Price: 1})
	poll := func(d time.Duration) {
		for end := time.Now().Add(d); time.Now().Before(end); testcluster.Sleep(t, time.Second) {
			s.send(request{http.MethodPost, "api.kraken.com", "/0/private/OpenOrders", map[string]any{"nonce": fmt.Sprint(time.Now().UnixMilli())}})
		}
	}
	poll(3 * time.Second)
	s.waitForTimers(1)
	cluster.Leader(t).Kill()
	f.nodes = nil // the bot now sends to any node that answers
	poll(timeout * 3 / 2)
	if open := s.account.Open(engine.Filter{}); len(open) != 1 {
		t.Fatalf("%d orders are open while the bot runs", len(open))
	}
	retry(t, "the exchange cancels the order", func() error {
		if open := s.account.Open(engine.Filter{}); len(open) > 0 {
			return fmt.Errorf("%d are open", len(open))
		}
		return nil
	})
}
