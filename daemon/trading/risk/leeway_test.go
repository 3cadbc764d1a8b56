package risk_test

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
)

// openWithLeeway returns an exchange, and a node with a limit of 1000 on positions and the settings of l.
func openWithLeeway(t *testing.T, l risk.Limit) (*exchange, *risk.Controls) {
	e, _ := openExchange(t)
	n := e.node()
	l.MaxPosition = money.Int(1000)
	e.limit(n, l)
	return e, n
}

// lose sends an order whose answer is lost. The order does not reach the exchange, unless the test places it.
func (e *exchange) lose(n *risk.Controls, o trade.OrderFacts) {
	e.t.Helper()
	e.reserve(n, bot("one"), o, "").Settle(e.now(), risk.Settlement{IsSent: true})
}

func (e *exchange) wantNoCoins(n *risk.Controls) {
	e.t.Helper()
	for range 2 {
		e.wait(3 * time.Minute)
		e.status(n)
	}
	if s := e.status(n); len(s.Coins)+len(s.Positions) != 0 {
		e.t.Fatalf("the bot still has %v, %v", s.Coins, s.Positions)
	}
}

func TestBotSellsWhatItOrderedAlthoughFeesTookAPart(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
		e.feeShare = 1000
		ordered := amount(t, "0.006")
		for range 3 {
			e.trade(n, coins("buy", ordered))
			e.refuse(n, coins("sell", amount(t, "0.00600001")), ownCoins)
			stop := e.rest(n, coins("sell", ordered))
			e.refuse(n, coins("sell", money.FromUnits(1)), ownCoins)
			stop.Ended = true
			e.trade(n, coins("sell", amount(t, "0.004")))
			e.trade(n, coins("sell", amount(t, "0.002")))
			e.wantNoCoins(n)
			e.refuse(n, coins("sell", money.FromUnits(1)), ownCoins)
		}
		if loss := e.status(n).Loss; loss != amount(t, "0.0018") {
			t.Errorf("the loss is %s, want the fees", loss)
		}
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000), NoFeeExcess: true})
		e.trade(n, coins("buy", ordered))
		e.refuse(n, coins("sell", ordered), "it has 0.005994 of BTCUSDT")
	})
}

func TestExcessForFeesIsAtMostAHundredth(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{})
		e.feeShare = 100
		for range 5 { // the bot tries to save it up
			e.trade(n, spot("buy", 10))
			e.trade(n, coins("sell", amount(t, "0.99")))
			e.wait(time.Minute)
			e.status(n)
		}
		e.refuse(n, coins("sell", amount(t, "0.01000001")), ownCoins)
		e.feeShare = 10
		e.trade(n, spot("buy", 10))
		e.refuse(n, coins("sell", amount(t, "0.91")), ownCoins)
		e.trade(n, coins("sell", amount(t, "0.909")))
	})
}

func TestExitsPassInDoubt(t *testing.T) {
	for name, provoke := range map[string]func(*exchange, *risk.Controls){
		"a sale has no answer": func(e *exchange, n *risk.Controls) {
			e.trade(n, spot("buy", 60))
			e.lose(n, spot("sell", 60))
		},
		"a cancelled stop cannot be read": func(e *exchange, n *risk.Controls) {
			e.trade(n, spot("buy", 60))
			e.rest(n, spot("sell", 60)).Ended, e.err = true, errNoReads
		},
		"a purchase cannot be read": func(e *exchange, n *risk.Controls) {
			e.trade(n, spot("buy", 60))
			e.err = errNoReads
		},
		"a purchase has no answer": func(e *exchange, n *risk.Controls) {
			e.lose(n, spot("buy", 60))
			e.fill(e.place(spot("buy", 60)))
		},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, n := openWithLeeway(t, risk.Limit{MaxDailyLoss: money.Int(200)})
				provoke(e, n)
				e.wait(time.Second)
				e.refuse(n, spot("sell", 60), ownCoins)
				e.limit(n, risk.Limit{MaxPosition: money.Int(1000), MaxDailyLoss: money.Int(200), SellInDoubt: true})
				e.refuse(n, spot("sell", 61), ownCoins)
				reserved, sale := e.reserve(n, bot("one"), spot("sell", 60), ""), e.place(spot("sell", 60))
				if !reserved.IsInDoubt() {
					t.Error("the reservation does not report the doubt")
				}
				e.fill(sale)
				reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: sale.ID, Order: new(*sale)})
				e.refuse(n, spot("sell", 1), ownCoins) // the doubt is used up
				e.err = nil
				e.wantNoCoins(n)
				if e.trade(n, spot("buy", 100)); !e.status(n).Loss.IsZero() {
					t.Errorf("the loss is %s", e.status(n).Loss)
				}
			})
		})
	}
}

func TestKnownOrdersAreNoDoubt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true})
		e.trade(n, spot("buy", 10))
		e.rest(n, spot("buy", 10))
		e.rest(n, spot("sell", 10))
		e.wait(time.Second)
		e.refuse(n, spot("sell", 1), ownCoins)
	})
}

func TestCoinsOfADeadNodeCanBeSold(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, pause := range []time.Duration{time.Minute, 10 * time.Minute} { // while Warder searches, and after it has given up
			e, dead := openWithLeeway(t, risk.Limit{SellInDoubt: true})
			e.reserve(dead, bot("one"), spot("buy", 60), "")
			e.fill(e.place(spot("buy", 60)))
			n := e.node()
			e.wait(pause)
			e.status(n)
			e.trade(n, spot("sell", 60))
			e.refuse(n, spot("sell", 60), ownCoins)
		}
	})
}

func TestOversellingStopsEntriesUntilAnOperatorClearsIt(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true})
		e.trade(n, spot("buy", 60))
		e.lose(n, spot("sell", 60))
		e.fill(e.place(spot("sell", 60)))
		e.trade(n, spot("sell", 60))
		e.wait(48 * time.Hour)
		if s := e.status(n); len(s.Coins) != 1 || s.Coins[0].Oversold != money.Int(6) {
			t.Fatalf("the coins are %+v", s.Coins)
		}
		e.refuse(e.node(), spot("buy", 1), "has sold 6 more of BTCUSDT than its confirmed coins, so its entries are refused: check the account, and run \""+
			"warder limit assign trading/binance --identity workload:trading/one BTCUSDT=QUANTITY")
		if _, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", money.Amount{}); err != nil {
			t.Fatal(err)
		}
		e.trade(n, spot("buy", 1))
	})
}

// The bot loses answers and blocks reads at will, on three nodes and in two symbols. The exchange fills its sales, and few of its purchases.
func TestDoubtCostsAtMostOnePositionLimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		random, inDoubt := seedtest.Rand(t), 0
		for range 4 {
			e, n := openWithLeeway(t, risk.Limit{SellInDoubt: true})
			nodes, held := []*risk.Controls{n, e.node(), e.node()}, map[string]int64{}
			for range 80 {
				e.wait([]time.Duration{0, time.Second, 20 * time.Second, 3 * time.Minute}[random.IntN(4)])
				e.err = []error{nil, errNoReads}[random.IntN(2)]
				tenths := 5 + random.Int64N(40)
				o := spot([]string{"buy", "sell", "sell"}[random.IntN(3)], tenths)
				o.Symbol = []string{"BTCUSDT", "ETHUSDT"}[random.IntN(2)]
				reserved, err := nodes[random.IntN(3)].Admission.Reserve(t.Context(), request(o))
				if err != nil {
					continue
				}
				if reserved.IsInDoubt() {
					inDoubt++
				}
				placed, result := e.place(o), risk.Settlement{IsSent: true}
				if o.Side == "sell" {
					e.fill(placed)
					held[o.Symbol] -= tenths
				} else if placed.Ended = true; random.IntN(3) == 0 {
					e.fill(placed)
					held[o.Symbol] += tenths
				}
				if random.IntN(2) == 0 {
					result.OrderID = placed.ID
				}
				reserved.Settle(e.now(), result)
				if oversold := -min(0, held["BTCUSDT"]) - min(0, held["ETHUSDT"]); oversold*e.price/10 > 1000 {
					t.Fatalf("the bot has sold the owner's coins for %d", oversold*e.price/10)
				}
			}
		}
		if inDoubt < 4 {
			t.Errorf("only %d sales have used the doubt", inDoubt)
		}
	})
}

func TestEverySaleIsAnExitInADedicatedAccount(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{Dedicated: true, MaxDailyLoss: money.Int(200)})
		e.trade(n, spot("buy", 60))
		_, err := n.Halts.Halt(t.Context(), risk.Halt{Scope: risk.Scope{Namespace: binance.Namespace}, ReduceOnly: true, Reason: "news"})
		if err != nil {
			t.Fatal(err)
		}
		e.err = errNoReads
		e.wait(time.Second)
		reserved, sale := e.reserve(n, bot("one"), spot("sell", 500), ""), e.place(spot("sell", 500))
		e.fill(sale)
		reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: sale.ID, Order: new(*sale)})
		e.refuse(n, with(spot("sell", 0), func(o *trade.OrderFacts) { o.QuoteQty = money.Int(5) }), "")
		for _, change := range []func(*trade.OrderFacts){
			func(o *trade.OrderFacts) { o.Borrows = true },
			func(o *trade.OrderFacts) { o.Kind = trade.Margin },
			func(o *trade.OrderFacts) { o.Amends = true },
			func(o *trade.OrderFacts) { o.Attached = []trade.OrderFacts{spot("buy", 1)} },
		} {
			e.refuse(n, with(spot("sell", 10), change), "news")
		}
		e.err = nil
		e.wantNoCoins(n) // the sale was known before the purchase
	})
}

func TestDedicatedAccountMustNotBeAbleToBorrow(t *testing.T) {
	for name, symbol := range map[string]string{"binance": "BTCUSDT", "okx": "BTC-USDT", "alpaca": "AAPL"} {
		l := risk.Limit{Credential: binance, Symbols: []string{symbol}, Dedicated: true}
		if err := l.FitTo(profile(name)); errors.Is(err, risk.ErrInvalid) == (name == "binance") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTurnoverCountsFills(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := openWithLeeway(t, risk.Limit{CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(2000)}})
		for i := range 30 {
			switch e.wait(time.Minute); i % 3 {
			case 0:
				e.cancel(n, e.rest(n, spot("buy", 25)))
			case 1:
				e.rest(n, spot("buy", 25)).Ended = true
			default:
				e.reserve(n, bot("one"), futures("buy", 25), "").Settle(e.now(), risk.Settlement{IsSent: true, Rejected: true})
			}
		}
		for range 3 {
			e.wait(time.Minute)
			half := e.rest(n, spot("buy", 80))
			half.Filled, half.Cost, half.Ended = money.Int(4), money.Int(400), true
			e.trade(n, spot("sell", 40))
		}
		e.wait(time.Minute)
		e.lose(n, spot("buy", 10))
		e.refuse(n, spot("buy", 71), "value per day: at most 2000, of which 1300 is used")

		e.limit(n, risk.Limit{MaxPosition: money.Int(1000), Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(2000)}})
		e.cancel(n, e.rest(n, spot("buy", 70)))
		e.wait(time.Minute)
		e.refuse(n, spot("buy", 1), "of which 2000 is used")
	})
}

func TestTurnoverNeverRefusesTheSaleOfWhatWasOrdered(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		send := func(side string, tenths int64, result risk.Settlement) error {
			r := request(onCredit(side, tenths))
			r.Profile = unfollowedProfile()
			reserved, err := n.Admission.Reserve(t.Context(), r)
			reserved.Settle(e.now(), result)
			return err
		}
		rejected := risk.Settlement{IsSent: true, Rejected: true}
		limit := risk.Limit{SellInDoubt: true, CountFills: true, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}}
		e.limit(n, limit)
		for i, step := range []struct {
			side   string
			tenths int64
			result risk.Settlement
			want   error
		}{
			{"buy", 90, rejected, nil}, {"buy", 60, sent(true), nil}, {"sell", 61, sent(true), risk.ErrLimit}, {"sell", 60, rejected, nil},
			{"sell", 60, risk.Settlement{}, nil}, {"sell", 60, sent(false), nil}, {"sell", 61, sent(true), risk.ErrLimit}, {"buy", 40, sent(true), nil},
		} {
			if err := send(step.side, step.tenths, step.result); !errors.Is(err, step.want) {
				t.Fatalf("step %d: got %v, want %v", i, err, step.want)
			}
		}
		limit.SellInDoubt = false
		e.limit(n, limit)
		if err := send("sell", 40, sent(true)); !errors.Is(err, risk.ErrLimit) {
			t.Errorf("without the setting: got %v", err)
		}
		limit.Dedicated = true
		e.limit(n, limit)
		if err := send("sell", 500, sent(true)); err != nil {
			t.Errorf("in a dedicated account: got %v", err)
		}
	})
}
