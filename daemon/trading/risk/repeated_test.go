package risk_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// tryTrade fills an order if the node admits it, and returns the refusal otherwise.
func (e *exchange) tryTrade(n *risk.Controls, o trade.OrderFacts) error {
	r, err := n.Admission.Reserve(e.t.Context(), request(o))
	if err == nil {
		p := e.place(o)
		e.fill(p)
		r.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: p.ID, Order: new(*p)})
	}
	return err
}

func TestFallingPriceDoesNotRefillTheAllowance(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true})
		e.reserve(n, bot("one"), spot("buy", 100), "").Settle(e.now(), risk.Settlement{IsSent: true, IsCutShort: true})
		e.place(spot("buy", 100)).Ended = true // never filled
		e.wait(10 * time.Minute)
		var sold int64
		for _, e.price = range []int64{100, 80, 50, 25, 10} {
			for e.tryTrade(n, spot("sell", 5)) == nil {
				sold += e.price * 5 / 10
			}
			e.wait(24 * time.Hour)
		}
		if sold != 1000 {
			t.Errorf("the bot has sold the owner's coins for %d; want one position limit of 1000", sold)
		}
	})
}

func TestOldPositionExcusesNoLeverage(t *testing.T) {
	set := func(leverage int64) trade.OrderFacts {
		return trade.OrderFacts{Symbol: "BTCUSDT", Kind: trade.Futures, Effect: trade.Setting, Leverage: money.Int(leverage)}
	}
	for name, afterClosing := range map[string]func(*exchange, *risk.Controls){
		"time passes":       func(e *exchange, _ *risk.Controls) { e.wait(11 * time.Minute) },
		"the bot lowers it": func(e *exchange, n *risk.Controls) { e.refuse(n, set(3), "") },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.limit(n, risk.Limit{MaxLeverage: money.Int(3)})
				e.leverage = money.Int(50)
				e.fill(e.place(futures("buy", 10)))
				e.refuse(n, set(50), "")
				e.fill(e.place(reducing(futures("sell", 10))))
				afterClosing(e, n)
				e.err = errNoReads
				e.refuse(n, set(50), "the leverage may be at most 3")
			})
		})
	}
}

func TestSecondLimitDoesNotWeakenATurnover(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}})
		e.limit(n, risk.Limit{Identity: bot("one"), MaxPosition: money.Int(1000), SellInDoubt: true})
		e.trade(n, spot("buy", 100))
		e.lose(n, spot("sell", 100))
		e.fill(e.place(spot("sell", 100)))
		if e.tryTrade(n, spot("sell", 100)) == nil {
			t.Error("the bot has sold the owner's coins, although the turnover is used up and its limit allows no sale in doubt")
		}
	})
}
