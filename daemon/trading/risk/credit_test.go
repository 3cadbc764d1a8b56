package risk_test

import (
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// openWithCredit returns a node with a turnover of 1000 a day, at an exchange whose orders Warder does not follow.
func openWithCredit(t *testing.T) (*exchange, *risk.Controls) {
	e, _ := openExchange(t)
	e.profile = unfollowedExchange
	n := e.node()
	e.limit(n, risk.Limit{SellInDoubt: true, CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}})
	return e, n
}

func onCredit(side string, tenths int64) trade.OrderFacts {
	return with(spot(side, tenths), func(o *trade.OrderFacts) {
		o.List, o.Market = "", unfollowedProfile().Market("api.example.com", "spot")
	})
}

const usedTurnover = "value per day"

func TestCancelledSaleReturnsItsCredit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithCredit(t)
		e.trade(n, onCredit("buy", 100))
		for range 5 {
			e.cancel(n, e.rest(n, onCredit("sell", 100)))
			e.rest(n, onCredit("sell", 100)).Ended = true // only a lookup shows that
		}
		open := e.rest(n, onCredit("sell", 100))
		e.refuse(n, onCredit("sell", 1), usedTurnover)
		open.Filled, open.Ended = money.Int(4), true
		e.refuse(n, onCredit("sell", 61), usedTurnover)
		e.trade(n, onCredit("sell", 60))
		e.refuse(n, onCredit("sell", 1), usedTurnover)
	})
}

func TestTurnoverReturnsOnlyWithTheCredit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithCredit(t)
		for range 5 {
			e.cancel(n, e.rest(n, onCredit("buy", 100)))
			e.refuse(n, onCredit("sell", 101), usedTurnover)
		}
		bid := e.rest(n, onCredit("buy", 100))
		e.trade(n, onCredit("sell", 70))
		e.cancel(n, bid)
		e.refuse(n, onCredit("sell", 31), usedTurnover)
		e.trade(n, onCredit("buy", 30))
	})
}

func TestDoubtOnCreditCostsAtMostOneTurnover(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithCredit(t)
		e.trade(n, onCredit("buy", 100))
		for range 3 { // a sale that has never arrived proves harmless
			e.lose(n, onCredit("sell", 100))
			retry := e.rest(n, onCredit("sell", 100))
			e.refuse(n, onCredit("sell", 1), usedTurnover)
			e.cancel(n, retry)
			e.wait(5 * time.Minute)
		}
		e.lose(n, onCredit("sell", 100))
		e.fill(e.place(onCredit("sell", 100)))
		e.trade(n, onCredit("sell", 100))
		e.wait(5 * time.Minute)
		e.refuse(n, onCredit("sell", 1), "has sold 10 more of BTCUSDT")
		e.wait(48 * time.Hour)
		e.refuse(n, onCredit("buy", 1), "warder limit assign")
		done, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", money.Int(20))
		if err != nil || done.Coins.Credit != money.Int(20) {
			t.Fatal(done, err)
		}
		e.trade(n, onCredit("buy", 10))
		e.trade(n, onCredit("sell", 210))
	})
}

func TestPurchaseKeepsItsExitWhenManyOrdersAreOpen(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{SellInDoubt: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(3500)}})
		for range 250 {
			e.rest(n, with(spot("buy", 1), func(o *trade.OrderFacts) { o.Symbol = "ETHUSDT" }))
		}
		e.trade(n, spot("buy", 100))
		e.trade(n, spot("sell", 100))
		e.refuse(n, spot("sell", 1), usedTurnover)
	})
}
