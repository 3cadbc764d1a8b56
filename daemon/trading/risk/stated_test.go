package risk_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/ledger"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

// openWithDefaults returns a node with the limit of "bot add --budget 1000" for spot, and an account in which the owner has some tenths of a BTC.
func openWithDefaults(t *testing.T, tenths int64) (*exchange, *risk.Controls) {
	e, n := openWithBalance(t, risk.Limit{
		SellInDoubt: true, NoBorrowing: true, CountFills: true, Markets: []trade.MarketKind{trade.Spot},
		Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(20_000)},
	}, tenths)
	e.status(n)
	return e, n
}

// fillAt sends an order that is filled at a price, as its answer states. It returns the refusal.
func (e *exchange) fillAt(n *risk.Controls, o trade.OrderFacts, price int64) error {
	reserved, err := n.Admission.Reserve(e.t.Context(), request(o))
	if err != nil {
		return err
	}
	placed := e.place(o)
	placed.Filled, placed.Cost, placed.Ended = o.Qty, o.Qty.Mul(money.Int(price)), true
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: placed.ID, Order: new(*placed)})
	return nil
}

func wantQuestion(t *testing.T, n *risk.Controls, topics ...book.Topic) {
	t.Helper()
	var got []book.Topic
	for _, q := range n.Accounts.Ledger().Questions()[binance] {
		got = append(got, q.Topic)
	}
	if !slices.Equal(got, topics) {
		t.Fatalf("the questions are %+v, want the topics %v", n.Accounts.Ledger().Questions(), topics)
	}
}

func TestStatedLossStopsALoopBetweenTwoReadings(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, tenths := range []int64{94, 5} {
			e, n := openWithDefaults(t, 0)
			lost := int64(0)
			for e.fillAt(n, spot("buy", tenths), 100) == nil && lost < 20_000 {
				if err := e.fillAt(n, spot("sell", tenths), 20); err != nil {
					t.Fatal(err)
				}
				lost += 8 * tenths
			}
			if lost < 200 || lost > 200+8*tenths {
				t.Errorf("the bot has lost %d", lost)
			}
			e.refuse(e.node(), spot("buy", 1), "the day's loss of")
		}
	})
}

func TestMarketEntryCountsWithItsRealCost(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithDefaults(t, 0)
		if err := errors.Join(e.fillAt(n, spot("buy", 90), 500), e.fillAt(n, spot("sell", 90), 500)); err != nil {
			t.Fatal(err)
		}
		e.refuse(n, spot("buy", 1), "has cost 4500, although it was admitted with a value of at most 900")
		if halt := n.Halts.All()[0]; halt.ByLossLimit || halt.By.Kind != identity.Node {
			t.Errorf("no loss limit is reached, but the halt is by %s", halt.Author())
		}
		e.status(n)
		if l, err := n.Limits.Get(t.Context(), binance, risk.Limit{}.Identity); err != nil || l.Used[risk.ValuePerDay] != money.Int(4500) {
			t.Errorf("the turnover is %s, %v", l.Used[risk.ValuePerDay], err)
		}
	})
}

func TestRealCostUsesUpATurnoverWithoutOtherLimits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, entry := range []trade.OrderFacts{spot("buy", 90), futures("buy", 90)} {
			e, _ := openExchange(t)
			n := e.node()
			e.limit(n, risk.Limit{Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(4000)}})
			if err := e.fillAt(n, entry, 500); err != nil {
				t.Fatal(err)
			}
			n.Accounts.Ledger().Tick(t.Context())
			e.refuse(n, spot("buy", 1), usedTurnover)
		}
	})
}

// Binance gives a cancelled order another client ID.
func TestFillOfARenamedOrderCounts(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, isStated := range []bool{true, false} {
			e, n := openWithDefaults(t, 500)
			e.trade(n, spot("buy", 100))
			sale := with(spot("sell", 100), func(o *trade.OrderFacts) { o.ClientID = "mine" })
			e.lose(n, sale)
			placed := e.place(sale)
			placed.Filled, placed.Cost, placed.Ended = amount(t, "9.9"), money.Int(990), true
			answer := *placed
			answer.Created, placed.ClientID = time.Time{}, "renamed"
			if isStated {
				n.Accounts.Ledger().NoteStates(binance, answer)
			} else {
				e.readFor(n, 200*time.Second)
			}
			e.want(n, 1, 0, "")
			e.refuse(n, spot("sell", 2), ownCoins)
		}
	})
}

func TestLostOrderIsFoundByTheExchangesClock(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, ahead := range []time.Duration{-5 * time.Minute, 5 * time.Minute} {
			e, n := openWithDefaults(t, 500)
			e.ahead = ahead
			e.trade(n, spot("buy", 100))
			e.lose(n, spot("sell", 100))
			e.fill(e.place(spot("sell", 100)))
			e.readFor(n, 4*time.Minute)
			e.want(n, 0, 0, "")
		}
	})
}

func TestBalanceMayShowAnOrderThatTheHistoryLacks(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for side, balance := range map[string]int64{"sell": 500, "buy": 600} {
			for _, isShown := range []bool{false, true} {
				e, n := holdBeside(t, 50, 500)
				e.lose(n, spot(side, 50))
				if isShown {
					e.setBalance(balance)
				}
				e.readFor(n, 4*time.Minute)
				if !isShown {
					wantQuestion(t, n)
					continue
				}
				wantQuestion(t, n, book.InDoubt)
				e.trade(n, spot("sell", 50))
			}
		}
	})
}

func TestStatedFillsBoundSalesWhileReadsFail(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := holdBeside(t, 100, 0)
		e.err = errNoReads
		sale := spot("sell", 100)
		passed := e.sellRepeatedly(n, &sale, func(r risk.Reservation) {
			placed := e.accept(r, sale)
			placed.Filled, placed.Cost, placed.Ended = amount(t, "9.9"), money.Int(990), true
			n.Accounts.Ledger().NoteStates(binance, *placed)
			e.reportGone(n, trade.Cancellation{IsAll: true, Sent: e.now()})
		})
		if passed != 1 {
			t.Errorf("%d sales have passed", passed)
		}
	})
}

func TestCoinWithoutAPriceHidesNoOtherLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200), CloseOnLoss: true})
		e.trade(n, ofEther(spot("buy", 2)))
		e.trade(n, spot("buy", 90))
		e.readFor(n, time.Minute)
		e.delisted, e.price = "ETH", 60
		e.wait(time.Minute)
		e.refuse(n, spot("buy", 1), "the price of ETHUSDT")
		if err := n.Rules.Reload(t.Context()); err != nil {
			t.Fatal(err)
		}
		if halts := n.Halts.All(); len(halts) != 1 || !n.Halts.IsClosingDue(halts[0]) || !strings.Contains(halts[0].Reason, "loss of 360") {
			t.Errorf("the halts are %+v", halts)
		}
	})
}

func TestSalesSinceTheBackupCount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, wasSold := range []bool{true, false} {
			e, n := holdBeside(t, 90, 500)
			backup := e.stored()
			e.wait(time.Minute)
			if wasSold {
				e.trade(n, spot("sell", 90))
				e.setBalance(500)
			}
			e.wait(time.Hour)
			if err := e.db.Update(t.Context(), func(tx *kv.Tx) error {
				tx.Put(kv.K("trading-account", "trading", "binance"), backup)
				return ledger.NoteRestore(tx, e.now())
			}); err != nil {
				t.Fatal(err)
			}
			n = e.node()
			if wasSold {
				e.refuse(n, spot("sell", 90), "only its own coins")
				e.readFor(n, 4*time.Minute)
				e.refuse(n, spot("sell", 90), "only its own coins")
				wantQuestion(t, n)
				continue
			}
			stop := e.reserve(n, bot("one"), spot("sell", 90), "")
			stop.Settle(e.now(), risk.Settlement{})
			if !stop.IsInDoubt() {
				t.Error("the sale is not in doubt")
			}
			e.readFor(n, 4*time.Minute)
			if coins := e.status(n).Coins; len(coins) != 1 || !coins[0].InDoubt.IsZero() {
				t.Errorf("the coins are %+v", coins)
			}
			wantQuestion(t, n)
		}
	})
}

func TestCoinsSoldByHandAfterTheirPurchaseAreNoLoss(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, shownFor := range []time.Duration{0, 12 * time.Second} {
			e, n := openWithDefaults(t, 0)
			e.wait(time.Second)
			e.trade(n, spot("buy", 90))
			e.setBalance(90)
			e.wait(shownFor)
			if shownFor > 0 {
				e.status(n)
			}
			e.setBalance(0)
			e.wait(time.Second)
			e.status(n)
			e.price = 70
			e.readFor(n, 3*time.Minute-11*shownFor)
			e.want(n, 0, 0, "have left the account")
		}
	})
}

// withHistory is an exchange that also lists its ended futures orders.
type withHistory struct{ *exchange }

func (e withHistory) RecentFills(context.Context, account.Filter, time.Time) ([]trade.ListedOrder, error) {
	return e.list(func(o *trade.ListedOrder) bool { return o.Ended })
}

func TestPositionThatATakeProfitHasClosedCountsNoLonger(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, isClosed := range []bool{true, false} {
			e, _ := openWithBalance(t, risk.Limit{}, 0)
			e.source = withHistory{e}
			n := e.node()
			e.fillAtOnce(n, futures("buy", 90), true)
			takeProfit := e.rest(n, with(reducing(futures("sell", 90)), func(o *trade.OrderFacts) { o.Trigger = "110" }))
			e.latePositions = []trade.Position{}
			e.wait(4 * time.Second)
			if !isClosed {
				e.refuse(n, futures("buy", 90), "of which 900 is held")
				continue
			}
			e.fill(takeProfit)
			e.trade(n, futures("buy", 90))
		}
	})
}

func TestOwnersCoinsInAUnifiedAccountAreNoResult(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for want, markets := range map[int64][]trade.MarketKind{30: {trade.Futures}, 280: {trade.Futures, trade.Margin}} { // margin orders buy coins
			e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(500), Markets: markets})
			e.unifiedCoins = map[string]int64{"BTC": 10}
			e.status(n)
			e.price, e.equity = 75, e.equity-30e8
			e.readFor(n, time.Minute)
			e.want(n, 0, want, "")
			e.unifiedCoins["BTC"], e.flows[e.now().Add(time.Second)] = 14, trade.Flow{Asset: "BTC", Amount: money.Int(4)}
			e.readFor(n, time.Minute)
			if want == 30 {
				e.price = 50
				e.readFor(n, 30*time.Minute)
				e.want(n, 0, want, "")
			}
		}
	})
}

func TestAdoptedOrdersChangeTheBotsCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithDefaults(t, 320)
		stop, bid := e.place(spot("sell", 20)), e.place(spot("buy", 30))
		bid.Filled, bid.Cost = money.Int(1), money.Int(100)
		_, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", money.Int(2))
		err = errors.Join(err, n.Accounts.Ledger().AdoptOrders(t.Context(), binance, bot("one"), []trade.ListedOrder{*stop, *bid}))
		if err != nil {
			t.Fatal(err)
		}
		e.refuse(n, spot("buy", 61), "of which 400 is held")
		e.fill(stop)
		e.readFor(n, time.Minute)
		e.want(n, 0, 0, "")
		e.fill(bid)
		e.trade(n, spot("sell", 20))
	})
}

func TestOwnerHearsOfALostBudget(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.status(n)
		for day := range 6 {
			wantQuestion(t, n)
			e.equity -= 180e8
			for range 4 {
				e.wait(6 * time.Hour)
				if s := e.status(n); s.Drawdown != money.Int(int64(day+1)*180) {
					t.Fatalf("day %d: the drawdown is %s", day, s.Drawdown)
				}
			}
		}
		wantQuestion(t, n, book.LostBudget)
		if notices := n.Accounts.Ledger().Notices(func(credential.Handle) bool {
			return true
		}); len(notices) != 1 || !strings.Contains(notices[0], "--max-drawdown") {
			t.Errorf("the notices are %q", notices)
		}
	})
}

func TestPeakMovesAtMidnightToTheLowestOfSeveralReadings(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(5000)})
		e.setTime(start.Add(23*time.Hour + 54*time.Minute + 30*time.Second))
		for _, step := range []struct{ result, peak int64 }{{0, 0}, {300, 0}, {300, 0}, {320, 0}, {9000, 0}, {310, 300}, {500, 300}, {100, 300}} {
			e.equity = 10_000e8 + step.result*1e8
			e.wait(time.Minute)
			if s := e.status(n); s.Result != money.Int(step.result) || s.Peak != money.Int(step.peak) {
				t.Fatalf("at %s, the result is %s and the peak %s; want %+v", e.now(), s.Result, s.Peak, step)
			}
		}
		if err := n.Accounts.Ledger().ResetPeak(t.Context(), binance); err != nil || !e.status(n).Drawdown.IsZero() {
			t.Errorf("after a reset, the drawdown is %s, %v", e.status(n).Drawdown, err)
		}
	})
}

func TestCashThatNoOrderCanHaveSpentIsReported(t *testing.T) {
	for name, c := range map[string]struct {
		balances []int64
		notice   string
	}{
		"at once":             {[]int64{20_000, 20_000}, "80000 USDT have left the account"},
		"in steps":            {[]int64{99_300, 98_600, 97_900}, "2100 USDT have left the account"},
		"within the limits":   {[]int64{98_800, 98_800}, ""},
		"one balance is zero": {[]int64{0, 100_000, 100_000}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, n := openWithDefaults(t, 0)
				for _, cash := range append([]int64{100_000}, c.balances...) {
					e.balances["USDT"] = money.Int(cash)
					e.wait(time.Minute)
					e.status(n)
				}
				e.want(n, 0, 0, c.notice)
			})
		})
	}
}
