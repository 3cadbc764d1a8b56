//go:build e2e

package console_test

import (
	"net/http"

	"warder/internal/testkit/stubexchange"
)

// seeStates brings one bot into each state. grid is trading already.
func (s scene) seeStates() {
	const flags = "--budget 100 --credential grid"
	idle, failing, blocked := s.addBot("patient", 0, flags), s.addBot("swing", 1, flags), s.addBot("scalper", 2, flags)
	s.addBot("night", 0, flags) // never runs
	s.addBot("weekly", 0, flags)
	s.run("halt trading/weekly --reason", "a report is due")
	idle.send(http.MethodGet, "/api/v3/account", "omitZeroBalances=true")
	failing.expect("0.0002", accepted)
	endFault := s.exchange.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Busy})
	for range 3 {
		failing.buy("BTCUSDT", "0.0002")
		blocked.expect("0.01", "at most")
	}
	endFault()
	for _, want := range [][]string{
		{"trading/grid", "trading", "accepted an order"},
		{"trading/patient", "idle", "has placed no order yet"},
		{"trading/night", "not seen yet", "neither the bot nor its agent"},
		{"trading/swing", "failing at the exchange", "orders failed at the exchange"},
		{"trading/scalper", "blocked by Warder", "did not pass Warder"},
		{"trading/weekly", "halted", "a report is due"},
	} {
		s.browser("seeState", want...)
	}
	s.browser("seeAllStates")
	s.browser("resumeBot", "trading/weekly", "", "Resumed trading/weekly")
}
