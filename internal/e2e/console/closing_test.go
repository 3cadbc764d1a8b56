//go:build e2e

package console_test

import (
	"strings"

	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// soldAtTheExchange returns how many sales the exchange has filled.
func (s scene) soldAtTheExchange() (count int) {
	for _, fill := range s.exchange.Account("binance").Fills(engine.Filter{}) {
		if fill.Order.Side == engine.Sell {
			count++
		}
	}
	return count
}

// closeAndResume closes the positions of trend, which shares its account with grid.
func (s scene) closeAndResume(grid, trend *bot) {
	s.browser("planClosing", "trading/trend", "BTCUSDT", "to close")
	s.browser("press", "Cancel")
	if halts := s.run("halt list"); strings.Contains(halts, "trend") || s.soldAtTheExchange() > 0 {
		s.t.Fatalf("the plan has sold %d times, and the halts are: %s", s.soldAtTheExchange(), halts)
	}

	endFault := s.exchange.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.RateLimited})
	s.browser("planClosing", "trading/trend", "to close")
	s.browser("finishClosing", "incomplete", "Could not close everything for trading/trend", "failed")
	endFault()
	s.browser("planClosing", "trading/trend", "to close")
	s.browser("finishClosing", "complete", "Closed the positions of trading/trend", "Entries stay halted")
	if sales := s.soldAtTheExchange(); sales != 1 {
		s.t.Fatalf("the exchange has filled %d sales", sales)
	}
	s.browser("seeFills", "trading/trend", "sell", "49,500")
	trend.expect("0.0002", "halted")
	grid.expect("0.0002", accepted)

	s.run("halt --credential trading/grid --reason", hostile)
	s.browser("resumeBot", "trading/trend", "", "The halt of credential trading/grid still covers trading/trend")
	trend.expect("0.0002", "onerror")
	s.browser("resumeBot", "trading/trend", "credential trading/grid", "Resumed trading/trend")
	trend.expect("0.0002", accepted)
	s.browser("tryResume", "trading/trend", "No halt covers this bot")
}

// closeWithApprovals uses the console of an operator whose closing and resuming need an approval.
func (s scene) closeWithApprovals(context string) {
	_, address := startConsole(s.t, context, "true")
	s.browser("open", address)
	approve := func(hash string) { s.run("approval approve --yes " + hash) }
	s.browser("planClosing", "trading/grid", "to close")
	approve(s.browser("askForApproval", "Close positions"))
	before := s.soldAtTheExchange()
	s.browser("planClosing", "trading/grid", "to close")
	s.browser("finishClosing", "approved", "Closed the positions of trading/grid")
	if sales := s.soldAtTheExchange(); sales != before+1 {
		s.t.Fatalf("the exchange has filled %d sales after %d", sales, before)
	}
	s.browser("openResume", "trading/grid")
	approve(s.browser("askForApproval", "Resume"))
	s.browser("resumeBot", "trading/grid", "", "The halt of all trading still covers")
}
