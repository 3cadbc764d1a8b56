package risk_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

const byLossLimit = "the daily loss"

func TestLossLimitHaltsUntilAnOperatorResumes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n, other := e.node(), e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.trade(n, futures("buy", 10))
		e.refuse(n, spot("sell", 1), ownCoins)
		for _, step := range []struct {
			equity int64
			flow   trade.Flow
		}{{-5000e8, trade.Flow{Asset: "USDT", Amount: money.Int(-5000)}}, {-199e8 + 300e8, trade.Flow{Asset: "BTC", Amount: money.Int(3)}}} {
			e.equity, e.flows[e.now().Add(time.Second)] = e.equity+step.equity, step.flow
			e.wait(2 * time.Minute)
			e.trade(n, futures("buy", 1))
		}
		e.equity -= 1e8
		e.wait(2 * time.Minute)
		e.refuse(n, futures("buy", 1), "the daily loss may be at most 200, and is 200")
		e.reserve(other, bot("two"), futures("buy", 1), "by the daily loss limit: the day's loss of 200 has reached the limit of 200")
		e.trade(other, reducing(futures("sell", 1)))

		e.equity += 1000e8
		e.wait(72 * time.Hour)
		e.status(n)
		e.refuse(n, futures("buy", 1), byLossLimit)
		if err := n.Halts.Resume(t.Context(), risk.Scope{Namespace: binance.Namespace, Credential: binance.Name}); err != nil {
			t.Fatal(err)
		}
		e.wait(time.Minute)
		e.trade(other, futures("buy", 1))
		e.equity -= 200e8
		e.wait(time.Minute)
		e.refuse(other, futures("buy", 1), byLossLimit)
		if err := n.Halts.Resume(t.Context(), risk.Scope{Namespace: binance.Namespace, Credential: binance.Name}); err != nil {
			t.Fatal(err)
		}
		e.trade(other, futures("buy", 1)) // at once, and on the same day
	})
}

func TestLossIsCountedForOneDay(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.setTime(start.Add(23*time.Hour + 50*time.Minute))
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		lose := func(amount int64, wait time.Duration, want int64) {
			t.Helper()
			e.equity -= amount
			if e.wait(wait); e.status(n).Loss != money.FromUnits(want) {
				t.Fatalf("at %s, the loss is %s, want %s", e.now(), e.status(n).Loss, money.FromUnits(want))
			}
		}
		lose(0, 0, 0)
		lose(150e8, 9*time.Minute, 150e8)
		lose(100e8, 2*time.Minute, 100e8) // what was lost around midnight counts for the new day
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200), Symbols: []string{"BTCUSDT"}})
		lose(0, time.Minute, 100e8) // a change of the limit forgets nothing
		lose(-250e8, time.Minute, -150e8)
	})
}

// Every node has the day's losses, also one that has not read the account.
func TestHistoryOfTheLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n, other := e.node(), e.node()
		e.setTime(start.Add(23*time.Hour + 56*time.Minute))
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		loseEvery30Seconds := func(times int, want ...int64) {
			t.Helper()
			if err := other.Rules.Reload(t.Context()); err != nil {
				t.Fatal(err)
			}
			var got []int64
			for range times {
				e.status(n)
				status, err := other.Accounts.Ledger().Status(t.Context(), binance, false)
				if err != nil {
					t.Fatal(err)
				}
				got = nil
				for _, sample := range status.LossHistory {
					got = append(got, sample.Loss.Units()/1e8)
				}
				e.equity -= 1e8
				e.wait(30 * time.Second)
			}
			if !slices.Equal(got, want) {
				t.Errorf("at %s, the history is %v, want %v", e.now(), got, want)
			}
		}
		loseEvery30Seconds(8, 0, 2, 4, 6)
		loseEvery30Seconds(3, 1, 3) // a new day
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		loseEvery30Seconds(1)
	})
}

// An account becomes readable if the key gets a right, or if a node finds another environment. Its money is no gain, and no loss when it goes.
func TestLossWhenAnAccountAppears(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		for _, step := range []struct {
			accounts     string
			change, want int64
		}{{"", 0, 0}, {"", -50e8, 50e8}, {"futures", 100_000e8, 50e8}, {"futures", -100e8, 150e8}, {"", -99_900e8, 150e8}} {
			e.accounts, e.equity = step.accounts, e.equity+step.change
			if e.wait(time.Minute); e.status(n).Loss != money.FromUnits(step.want) {
				t.Fatalf("after %+v, the loss is %s", step, e.status(n).Loss)
			}
		}
		e.trade(n, futures("buy", 1))
	})
}

// Some ledgers list every fill. So the node must not read the whole day again and again, and must still count each transfer once.
func TestLossWithManyTransfers(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		began := e.status(n).LossSince
		for step := int64(1); step <= 30; step++ {
			amount := (step%3 - 1) * step * 10e8
			e.equity, e.flows[e.now().Add(time.Second)] = e.equity+amount-1e8, trade.Flow{Asset: "USDC", Amount: money.FromUnits(amount)}
			e.wait(4 * time.Minute)
			if s := e.status(n); s.Loss != money.Int(step) || !s.LossSince.Equal(began) || e.now().Sub(e.flowsSince) > 30*time.Minute {
				t.Fatalf("step %d: the loss is %s since %s, and the ledger was read from %s on", step, s.Loss, s.LossSince, e.flowsSince)
			}
		}
	})
}

func TestLossOfOwnCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200), MaxPosition: money.Int(5000), Markets: []trade.MarketKind{trade.Spot}})
		e.trade(n, spot("buy", 100))
		e.equity, e.price = 0, 90 // the equity is that of the owner's futures
		e.trade(n, spot("sell", 50))
		e.wait(time.Minute)
		e.status(n)
		if _, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", money.Int(20)); err != nil {
			t.Fatal(err)
		}
		if e.wait(time.Minute); e.status(n).Loss != money.Int(100) {
			t.Fatalf("the loss is %s, want 100", e.status(n).Loss)
		}
		e.price = 85
		e.wait(time.Minute)
		e.refuse(n, spot("buy", 1), "and is 200")
		e.trade(n, spot("sell", 200))
	})
}

// The loss limit must not weaken an operator's halt, and the operator must learn of it before resuming.
func TestLossDuringAHalt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.status(n)
		_, err := n.Halts.Halt(t.Context(), risk.Halt{Scope: risk.Scope{Namespace: binance.Namespace, Credential: binance.Name},
			Reason: "a test"})
		if err != nil {
			t.Fatal(err)
		}
		e.equity -= 500e8
		e.wait(time.Minute)
		e.status(n)
		e.refuse(n, reducing(futures("sell", 1)), "a test; the day's loss of 500")
	})
}

// A running node publishes its orders, gives back its allowance, and sees a loss although no bot sends anything.
//
//suite:race
func TestRunningNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		e.now = time.Now
		n, other := e.node(), e.node()
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- n.Run(ctx) }()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000), MaxDailyLoss: money.Int(200)})
		e.trade(n, spot("buy", 10))
		time.Sleep(time.Millisecond)
		e.trade(other, spot("sell", 10))
		time.Sleep(8 * time.Second)
		e.trade(other, futures("buy", 100))
		time.Sleep(10 * time.Minute)
		e.mu.Lock()
		e.equity -= 200e8
		e.mu.Unlock()
		time.Sleep(70 * time.Second)
		synctest.Wait()
		if halts := n.Halts.All(); len(halts) != 1 || !halts[0].ByLossLimit || !halts[0].ReduceOnly {
			t.Errorf("the halts are %+v", halts)
		}
		stop()
		<-ended
	})
}

func TestLossSurvivesAnOutageAcrossMidnight(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.setTime(start.Add(23*time.Hour + 50*time.Minute))
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.trade(n, futures("buy", 1))
		e.equity -= 300e8
		e.wait(70 * time.Minute)
		e.refuse(e.node(), futures("buy", 1), "the daily loss may be at most 200, and is 300")
	})
}

// The equity and the list of transfers show a transfer at different readings, and a count begins between these.
func TestTransferWhenACountBeginsIsNoResult(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, value := range []int64{30_000, -30_000} {
			for _, isListedFirst := range []bool{true, false} {
				e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200), Observe: true})
				e.setTime(start.Add(23*time.Hour + 50*time.Minute))
				e.status(n)
				e.equity -= 150e8
				e.readFor(n, 9*time.Minute)
				at := e.now().Add(time.Second)
				halves := map[bool]func(){
					true:  func() { e.flows[at] = trade.Flow{Asset: "USDT", Amount: money.Int(value)} },
					false: func() { e.equity += value * 1e8 },
				}
				halves[isListedFirst]()
				e.readFor(n, 90*time.Second)
				halves[!isListedFirst]()
				e.readFor(n, time.Minute)
				e.equity -= 20e8
				e.readFor(n, 30*time.Minute)
				if s := e.status(n); s.Loss != money.Int(20) || s.Drawdown != money.Int(170) {
					t.Errorf("%d, listed first: %t: the loss is %s and the drawdown %s, want 20 and 170", value, isListedFirst, s.Loss, s.Drawdown)
				}
			}
		}
	})
}

func TestLossSurvivesAChangeOfTheSymbols(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			entry  trade.OrderFacts
			equity int64
		}{{futures("buy", 100), -300e8}, {spot("buy", 100), 0}} {
			for _, symbols := range [][]string{{"BTCUSDT"}, {"ETHUSDT"}} {
				e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
				e.trade(n, c.entry)
				e.price, e.equity = 70, e.equity+c.equity
				e.wait(time.Second)
				e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200), Symbols: symbols})
				e.refuse(n, with(futures("buy", 1), func(o *trade.OrderFacts) { o.Symbol = symbols[0] }), "and is 300")
			}
		}
	})
}

func TestCoinsOffTheLimitAreNeitherLossNorGain(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.trade(n, spot("buy", 100))
		for _, step := range []struct {
			symbol      string
			price, want int64
		}{{"ETHUSDT", 99, 10}, {"ETHUSDT", 10, 10}, {"BTCUSDT", 200, 10}, {"BTCUSDT", 198, 30}} {
			e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200), Symbols: []string{step.symbol}})
			e.price = step.price
			if e.wait(time.Minute); e.status(n).Loss != money.Int(step.want) {
				t.Fatalf("after %+v, the loss is %s", step, e.status(n).Loss)
			}
		}
	})
}

func TestDelistedDustStopsNothing(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for left, refusal := range map[string]string{"0.001": "", "0.03": "the price of BTCUSDT"} {
			e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
			e.trade(n, coins("buy", amount(t, left)))
			e.wait(time.Minute)
			e.status(n)
			e.delisted = "BTCUSDT"
			e.wait(time.Minute)
			e.refuse(n, with(spot("buy", 1), func(o *trade.OrderFacts) { o.Symbol = "ETHUSDT" }), refusal)
			if refusal == "" && !slices.ContainsFunc(e.status(n).Notices, func(text string) bool { return strings.Contains(text, "BTCUSDT has no price") }) {
				t.Errorf("the notices are %q", e.status(n).Notices)
			}
		}
	})
}

func TestEntryPassesJustAfterTheLastReadingOfADay(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.setTime(start.Add(24*time.Hour - 200*time.Millisecond))
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.status(n)
		e.wait(400 * time.Millisecond)
		e.trade(n, futures("buy", 1))
	})
}
