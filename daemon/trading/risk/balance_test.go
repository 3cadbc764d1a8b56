package risk_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// wallet is the part of the exchange that shows balances, and names the account of the key.
type wallet struct {
	balances    map[string]money.Amount // without them, the exchange shows none; fills do not change them
	balancesErr error
	splits      []trade.Split
	keyRevision uint64
	accountID   string
	// latePositions replaces the positions, unless it is nil.
	latePositions []trade.Position
}

func (e *exchange) Funds(context.Context, []string) (map[string]trade.Balance, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.balances == nil {
		return nil, account.ErrUnsupported
	}
	if e.balancesErr != nil {
		return nil, e.balancesErr
	}
	funds := map[string]trade.Balance{}
	for asset, amount := range e.balances {
		funds[asset] = trade.Balance{Asset: asset, Amount: amount, Free: amount}
	}
	return funds, e.err
}

func (e *exchange) Splits(context.Context, time.Time) ([]trade.Split, error) { return e.splits, e.err }

func (e *exchange) Revision(context.Context, credential.Handle) (uint64, error) {
	return e.keyRevision, nil
}

func (e *exchange) AccountID(context.Context, credential.Handle) (string, error) {
	return e.accountID, e.err
}

// openWithBalance returns a node with limits of 1000 on positions and 200 on losses, and an account with some tenths of a BTC.
func openWithBalance(t *testing.T, l risk.Limit, tenths int64) (*exchange, *risk.Controls) {
	l.MaxDailyLoss = money.Int(200)
	e, n := openWithLeeway(t, l)
	e.keyRevision, e.accountID = 1, "first"
	e.setBalance(tenths)
	return e, n
}

func (e *exchange) setBalance(tenths int64) {
	e.balances = map[string]money.Amount{"BTC": money.FromUnits(tenths * 1e7)}
}

// readFor reads the account every 20 seconds.
func (e *exchange) readFor(n *risk.Controls, length time.Duration) {
	e.t.Helper()
	for range length / (20 * time.Second) {
		e.wait(20 * time.Second)
		e.status(n)
	}
}

// want checks the coins of all bots together, the loss, and that there is a notice with a text, or none at all.
func (e *exchange) want(n *risk.Controls, tenths, loss int64, notice string) {
	e.t.Helper()
	s, held := e.status(n), money.Amount{}
	for _, c := range s.Coins {
		held = held.Add(c.Qty)
	}
	hasNotice := slices.ContainsFunc(s.Notices, func(text string) bool { return strings.Contains(text, notice) })
	if held != money.FromUnits(tenths*1e7) || s.Loss != money.Int(loss) || hasNotice != (notice != "") {
		e.t.Fatalf("the bots have %s coins, the loss is %s, and the notices are %q; want %d tenths, %d and %q", held, s.Loss, s.Notices, tenths, loss, notice)
	}
}

func ofEther(o trade.OrderFacts) trade.OrderFacts {
	o.Symbol = "ETHUSDT"
	return o
}

func TestCoinsSoldByHandStopCounting(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 0)
		e.trade(n, spot("buy", 90))
		e.setBalance(90)
		e.readFor(n, time.Minute)
		stop := e.rest(n, spot("sell", 90)) // it locks nothing
		e.setBalance(10)
		e.price = 60
		e.readFor(n, 2*time.Minute) // the lists may lack a fill of the stop
		e.want(n, 90, 0, "have left the account")
		e.readFor(n, time.Minute)
		e.want(n, 10, 40, "warder limit assign trading/binance --identity workload:trading/one BTCUSDT=1")
		if notices := n.Accounts.Ledger().Notices(func(credential.Handle) bool { return true }); len(notices) != 1 {
			t.Errorf("the node's notices are %q", notices)
		}
		e.refuse(n, spot("buy", 1), "8 of the bots' 9 BTC have left the account")
		e.rest(n, ofEther(spot("buy", 150))) // the budget is free

		stop.Ended = true
		e.setBalance(500) // the owner's
		e.readFor(n, time.Minute)
		e.refuse(n, spot("sell", 11), ownCoins)
		e.trade(n, spot("sell", 10))
		if _, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", money.Amount{}); err != nil {
			t.Fatal(err)
		}
		e.readFor(n, 20*time.Second)
		e.want(n, 0, 40, "")
		e.trade(n, spot("buy", 1))
	})
}

func TestBalancesThatTakeNoCoinsAway(t *testing.T) {
	for name, happen := range map[string]func(*exchange, *risk.Controls){
		"the owner sells own coins": func(e *exchange, n *risk.Controls) {
			e.setBalance(550)
			e.readFor(n, time.Minute)
			e.setBalance(50)
		},
		"the balance lags the purchase": func(e *exchange, n *risk.Controls) {
			e.readFor(n, 100*time.Second)
			e.setBalance(50)
		},
		"the balance is wrong once": func(e *exchange, n *risk.Controls) {
			e.setBalance(50)
			e.readFor(n, time.Minute)
			e.setBalance(0)
			e.wait(time.Minute)
			e.status(n)
			e.setBalance(50)
		},
		"the balance cannot be read": func(e *exchange, _ *risk.Controls) { e.balancesErr = errNoReads },
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, n := openWithBalance(t, risk.Limit{}, 0)
				e.trade(n, spot("buy", 50))
				happen(e, n)
				e.readFor(n, 3*time.Minute)
				e.want(n, 50, 0, "")
				e.trade(n, spot("buy", 1))
			})
		})
	}
}

func TestSaleThatWarderCannotFollowCountsWithItsPrice(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		sale := with(spot("sell", 50), func(o *trade.OrderFacts) { o.List = "" })
		open := func() (*exchange, *risk.Controls, *trade.ListedOrder) {
			e, n := openWithBalance(t, risk.Limit{Dedicated: true}, 0)
			e.trade(n, spot("buy", 50))
			e.setBalance(50)
			e.readFor(n, 3*time.Minute)
			return e, n, e.rest(n, sale)
		}
		for _, pause := range []time.Duration{0, 10 * time.Minute} {
			e, n, placed := open()
			e.readFor(n, pause)
			e.price = 70
			e.fill(placed)
			e.price = 100
			e.setBalance(0)
			e.readFor(n, 3*time.Minute)
			e.want(n, 0, 150, "")
			e.trade(n, spot("buy", 100))
		}

		e, n, placed := open() // the exchange does not list it
		placed.Ended, e.price = true, 80
		e.setBalance(0)
		e.readFor(n, 3*time.Minute)
		e.want(n, 0, 100, "have left the account")

		e, n, _ = open()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)}) // the account is shared again
		e.readFor(n, time.Minute)
		e.refuse(n, spot("sell", 50), ownCoins)
	})
}

func TestSaleOfUnknownOutcomeExplainsTheBalance(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 50)
		e.trade(n, spot("buy", 50))
		e.readFor(n, time.Minute)
		e.lose(n, spot("sell", 30))
		e.setBalance(20)
		e.readFor(n, time.Minute)
		e.want(n, 50, 0, "")
	})
}

func TestSmallDifferenceStopsNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 0)
		e.price = 1
		e.trade(n, spot("buy", 1000))
		e.setBalance(999)
		e.readFor(n, 3*time.Minute)
		e.want(n, 999, 0, "")
		e.trade(n, spot("buy", 1))
	})
}

func TestConvertedCoinsNeedNoPrice(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 0)
		e.trade(n, spot("buy", 50))
		e.setBalance(50)
		e.readFor(n, time.Minute)
		e.setBalance(0)
		e.delisted = "BTCUSDT"
		for range 2 {
			e.wait(time.Minute)
			e.refuse(n, ofEther(spot("buy", 1)), "the price of BTCUSDT")
		}
		e.wait(time.Minute)
		e.trade(n, ofEther(spot("buy", 1)))
	})
}

func TestDedicatedAccountCountsItsBalance(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{Dedicated: true}, 70)
		e.refuse(n, spot("buy", 31), "at most 1000, of which 700 is held")
		e.limit(n, risk.Limit{Identity: bot("one"), MaxPosition: money.Int(800)})
		e.refuse(n, spot("buy", 11), "at most 800, of which 700 is held")
		e.price = 90
		e.readFor(n, time.Minute)
		e.want(n, 70, 70, "")

		e.setBalance(40) // by hand
		e.readFor(n, time.Minute)
		e.want(n, 40, 70, "have left the account")
		e.price = 80
		e.trade(n, spot("sell", 30))
		e.readFor(n, time.Minute) // the balance lags
		e.want(n, 10, 110, "have left the account")
		e.setBalance(10)
		e.trade(n, spot("buy", 1))

		e.balancesErr = errNoReads
		e.wait(time.Minute)
		e.refuse(n, spot("buy", 1), "balances: ")
	})
}

func TestRotationToAnotherAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{SellInDoubt: true}, 500)
		e.trade(n, spot("buy", 50))
		e.price = 90
		e.readFor(n, time.Minute)
		e.keyRevision, e.accountID, e.equity = 2, "second", 5e8
		e.refuse(n, spot("sell", 1), ownCoins)
		e.want(n, 0, 50, "belongs to another account")

		e.keyRevision, e.accountID = 3, "first"
		e.trade(n, spot("sell", 50))
	})
}

func TestRotationWithinTheAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, readErr := range []error{nil, errNoReads} {
			e, n := openWithBalance(t, risk.Limit{}, 500)
			e.trade(n, spot("buy", 50))
			e.readFor(n, time.Minute)
			e.keyRevision, e.err = 2, readErr
			e.trade(n, spot("sell", 20))
			if readErr != nil {
				e.refuse(n, spot("buy", 1), "the account of the new key")
			}
			e.err = nil
			e.readFor(n, time.Minute)
			e.want(n, 30, 0, "")
		}
	})
}

func TestFeesInAThirdCoinAreALoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for delisted, want := range map[string]int64{"": 7, "BNB": 1} {
			e, n := openWithBalance(t, risk.Limit{}, 500)
			e.delisted = delisted
			order := e.rest(n, spot("buy", 50))
			e.fill(order)
			order.OtherFee, order.OtherFeeAsset = amount(t, "0.07"), "BNB"
			e.readFor(n, time.Minute)
			e.want(n, 50, want, "")
		}
	})
}

func TestDepositWithoutAPriceHidesNoLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 0)
		e.delisted = "ODD"
		e.status(n)
		e.equity -= 150e8
		e.readFor(n, time.Minute)
		for range 2 {
			e.equity, e.flows[e.now().Add(time.Second)] = e.equity+500e8, trade.Flow{Asset: "ODD", Amount: money.Int(5)}
			e.readFor(n, time.Minute)
			e.want(n, 0, 150, "ODD has no price")
		}
		e.delisted, e.equity = "", e.equity+20e8
		e.readFor(n, time.Minute)
		e.want(n, 0, 130, "ODD has no price")
		e.trade(n, futures("buy", 1))
		if notices := e.status(n).Notices; len(notices) != 1 {
			t.Errorf("the notices are %q", notices)
		}
	})
}

// fillAtOnce sends an order that is filled at once. The answer states that, or only has the ID.
func (e *exchange) fillAtOnce(n *risk.Controls, o trade.OrderFacts, isStated bool) {
	e.t.Helper()
	reserved, placed := e.reserve(n, bot("one"), o, ""), e.place(o)
	e.fill(placed)
	answer := trade.Placement{OrderID: placed.ID}
	if isStated {
		answer.Order = new(*placed)
	}
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, Placement: answer})
}

func TestFillCountsUntilThePositionsShowIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for lag, isStated := range map[time.Duration]bool{10 * time.Minute: true, 40 * time.Second: false} {
			e, n := openWithBalance(t, risk.Limit{}, 0)
			e.latePositions = []trade.Position{}
			e.fillAtOnce(n, futures("buy", 90), isStated)
			e.readFor(n, lag)
			e.refuse(n, futures("buy", 11), "of which 900 is held")
			e.latePositions = nil
			e.wait(5 * time.Second)
			e.refuse(n, futures("buy", 11), "of which 900 is held")
			e.fillAtOnce(n, futures("buy", 10), isStated)
		}
	})
}

// No reading shows a position that was opened and closed between two of them.
func TestClosedFillsDoNotWaitForAReading(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 0)
		for range 4 {
			e.fillAtOnce(n, futures("buy", 90), true)
			e.fillAtOnce(n, reducing(futures("sell", 90)), false)
			e.wait(3 * time.Second)
		}
		e.latePositions = []trade.Position{}
		e.rest(n, reducing(futures("sell", 90))).Ended = true // there is nothing to close
		e.fillAtOnce(n, futures("buy", 90), true)
		e.wait(10 * time.Second)
		e.refuse(n, futures("buy", 90), "of which 900 is held")

		e.rest(n, with(reducing(futures("sell", 90)), func(o *trade.OrderFacts) { o.Trigger = "90" })) // it fires before a reading has shown the position
		e.readFor(n, 140*time.Second)
		e.trade(n, futures("buy", 90))
	})
}

func TestDepositThatTheEquityShowsFirstHidesNoLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithBalance(t, risk.Limit{}, 0)
		e.delisted = "ODD"
		e.status(n)
		e.equity -= 150e8
		e.readFor(n, 2*time.Minute)
		e.equity += 500e8
		e.readFor(n, time.Minute)
		e.flows[e.now()] = trade.Flow{Asset: "ODD", Amount: money.Int(5)}
		e.readFor(n, 6*time.Minute)
		e.want(n, 0, 150, "ODD has no price")
	})
}

// The count moves its start forward, and then no longer reads the older deposits. A new one must not pass for them.
func TestRepeatedDepositWithoutAPriceHidesNoLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, pause := range []time.Duration{9 * time.Minute, 19 * time.Minute, 20 * time.Minute, 21 * time.Minute} {
			e, n := openWithBalance(t, risk.Limit{}, 0)
			e.delisted = "ODD"
			e.status(n)
			e.equity -= 150e8
			e.wait(time.Minute)
			e.status(n)
			for _, minutes := range []time.Duration{pause / time.Minute, 1} {
				e.equity, e.flows[e.now().Add(time.Second)] = e.equity+500e8, trade.Flow{Asset: "ODD", Amount: money.Int(5)}
				for range minutes {
					e.wait(time.Minute)
					e.want(n, 0, 150, "ODD has no price")
				}
			}
		}
	})
}
