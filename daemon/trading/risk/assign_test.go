package risk_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// assignThenFill states that the bot has the two coins that an order for five has bought so far. Only the other three may be added.
func (e *exchange) assignThenFill(n *risk.Controls, o *trade.ListedOrder, afterAssigning func()) {
	e.t.Helper()
	o.Filled, o.Cost = money.Int(2), money.Int(200)
	if _, err := n.Accounts.Ledger().Assign(e.t.Context(), binance, bot("one"), "BTCUSDT", o.Filled); err != nil {
		e.t.Fatal(err)
	}
	afterAssigning()
	e.wait(time.Minute)
	e.want(n, 20, 0, "")
	e.fill(o)
	e.wait(time.Minute)
	e.want(n, 50, 0, "")
}

func TestAssignedCoinsIncludeTheFillsThatWereNotReadYet(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{})
		o := e.rest(n, spot("buy", 50))
		e.readFor(n, time.Minute)
		e.assignThenFill(n, o, func() {})
	})
}

func TestAssignedCoinsIncludeTheFillsOfAnOrderThatWasJustSent(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{})
		e.assignThenFill(n, e.rest(n, spot("buy", 50)), func() {})
	})
}

func TestAssignedCoinsIncludeTheEarlierFillsOfAnAdoptedOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{})
		o := e.place(spot("buy", 50))
		e.assignThenFill(n, o, func() {
			for range 2 { // a repeated command adds nothing
				if err := n.Accounts.Ledger().AdoptOrders(t.Context(), binance, bot("one"), []trade.ListedOrder{*o}); err != nil {
					t.Fatal(err)
				}
			}
		})
	})
}
