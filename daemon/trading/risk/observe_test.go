package risk_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// observe sends an order of the bot "one" that is filled at once. It fails unless the reason for a refusal contains wouldRefuse.
func (e *exchange) observe(n *risk.Controls, o trade.OrderFacts, wouldRefuse string) risk.Observation {
	e.t.Helper()
	reserved, placed := e.reserve(n, bot("one"), o, ""), e.place(o)
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: placed.ID})
	e.fill(placed)
	seen := reserved.Observation()
	if (wouldRefuse == "") != (seen.WouldRefuse == "") || !strings.Contains(seen.WouldRefuse, wouldRefuse) {
		e.t.Fatalf("%s %s: the limit would refuse %q, want %q", o.Side, o.Qty, seen.WouldRefuse, wouldRefuse)
	}
	return seen
}

func TestObservingLimitRefusesNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		limit := risk.Limit{MaxPosition: money.Int(250), Markets: []trade.MarketKind{trade.Spot}, Observe: true}
		e.limit(n, limit)
		if seen := e.observe(n, spot("buy", 10), ""); seen.Value != money.Int(100) || seen.Position != money.Int(100) {
			t.Errorf("after the first order: %+v", seen)
		}
		e.wait(time.Minute)
		if seen := e.observe(n, spot("buy", 20), "all long positions: at most 250"); seen.Value != money.Int(200) || seen.Position != money.Int(300) {
			t.Errorf("after the second order: %+v", seen)
		}
		e.observe(n, futures("buy", 1), "the market futures is not allowed")

		limit.Observe = false
		e.limit(n, limit)
		e.wait(time.Minute)
		e.refuse(n, spot("buy", 1), "all long positions: at most 250")
		e.trade(n, spot("sell", 30)) // also what it has bought beyond the limit
		e.refuse(n, spot("sell", 1), ownCoins)
	})
}

func TestObservingLossLimitHaltsNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		limit := risk.Limit{MaxDailyLoss: money.Int(200), CloseOnLoss: true, Observe: true}
		e.limit(n, limit)
		e.observe(n, futures("buy", 1), "")
		e.equity -= 300e8
		e.wait(2 * time.Minute)
		if seen := e.observe(n, futures("buy", 1), "the daily loss may be at most 200"); seen.Loss != money.Int(300) || len(n.Halts.All()) > 0 {
			t.Errorf("got %+v and the halts %v", seen, n.Halts.All())
		}
		limit.Observe = false
		e.limit(n, limit)
		e.wait(2 * time.Minute)
		if e.refuse(n, futures("buy", 1), byLossLimit); n.Rules.Reload(t.Context()) != nil || len(n.Halts.All()) != 1 {
			t.Errorf("the enforced limit has the halts %v", n.Halts.All())
		}
	})
}

func TestObservingLossLimitRefusesNothingBesideAnEnforcedLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200), Observe: true})
		e.limit(n, risk.Limit{Identity: bot("one"), MaxPosition: money.Int(1000)})
		e.observe(n, futures("buy", 1), "")
		e.equity -= 300e8
		e.wait(2 * time.Minute)
		e.observe(n, futures("buy", 1), "the daily loss may be at most 200")
	})
}

func TestHaltsAndOtherLimitsApplyBesideAnObservingLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxValue: money.Int(50), Observe: true})
		e.limit(n, risk.Limit{Identity: bot("one"), MaxValue: money.Int(150), Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(250)}})
		e.refuse(n, spot("buy", 20), "at most 150")
		e.observe(n, spot("buy", 10), "at most 50")
		e.observe(n, spot("buy", 10), "at most 50") // each order counts once
		e.refuse(n, spot("buy", 10), "value per day")
		e.haltEntries(n)
		e.refuse(n, spot("buy", 1), "halted")
		e.observe(n, spot("sell", 20), "")
	})
}

func TestObservingLimitNeedsNoReading(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(250), Observe: true})
		e.err = errors.New("the exchange is down")
		e.observe(n, futures("buy", 1), "no fresh reading")
		if err := n.Admission.CheckSigning(t.Context(), request(spot("buy", 1)), false); err != nil {
			t.Errorf("signing an order: %v", err)
		}
	})
}

func TestObservingLimitLoosensNothing(t *testing.T) {
	observing := risk.Limit{Dedicated: true, MaxDailyLoss: money.Int(200), Observe: true}
	t.Run("beside an enforced limit", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			e, _ := openExchange(t)
			n := e.node()
			e.limit(n, risk.Limit{Identity: bot("one"), MaxPosition: money.Int(1000)})
			e.limit(n, observing)
			e.refuse(n, spot("sell", 30), ownCoins)
			if all, err := n.Rules.LimitsOfBots(binance, identity.Principal{}); err != nil || all[0].AreDedicated() {
				t.Errorf("closing would sell the owner's coins (%v)", err)
			}
		})
	})
	t.Run("under a halt", func(t *testing.T) {
		memnet.Test(t, func(t *testing.T) {
			e, _ := openExchange(t)
			n := e.node()
			e.limit(n, observing)
			e.observe(n, spot("sell", 30), "")
			_, err := n.Halts.Halt(t.Context(), risk.Halt{Scope: risk.Scope{Namespace: binance.Namespace}, ReduceOnly: true, Reason: "news"})
			if err != nil {
				t.Fatal(err)
			}
			e.refuse(n, spot("sell", 30), "news")
		})
	})
}
