package bots_test

import (
	"testing"
	"time"

	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

func TestOwnersBidLeavesTheBotItsBudget(t *testing.T) {
	t.Parallel()
	m := twinMarketNamed(t, "bingx-spot")
	memnet.TestAt(t, noon, func(t *testing.T) {
		s := &simulatedTrader{twin: newTwin(t, m)}
		s.connectDirectly()
		must(t, s.submit(s.Entry, s.Cancel, s.orderFor(engine.Buy, s.quantityFor(2*budget), 0.8)))
		s.connectThrough(startVirtualNode(t, 1, s.stub), false)
		time.Sleep(roundTime)
		s.mustTrade(engine.Buy, s.quantityFor(0.6*budget))
		s.mustBeRefused(engine.Buy, s.quantityFor(0.6*budget), "is held, ordered or reserved")
	})
}
