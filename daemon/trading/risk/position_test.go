package risk_test

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

const ownCoins = "may sell only its own coins"

func TestPositionLimitCountsEachSide(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000), BySymbol: map[string]risk.SymbolLimit{"ETHUSDT": {MaxPosition: money.Int(100)}}})
		e.fill(e.place(futures("buy", 30))) // without Warder
		resting := e.rest(n, futures("buy", 40))
		e.trade(n, futures("buy", 30))
		e.refuse(n, futures("buy", 1), "all long positions: at most 1000")
		eth := func(o *trade.OrderFacts) { o.Symbol = "ETHUSDT" }
		e.refuse(n, with(futures("sell", 11), eth), "the short position in ETHUSDT: at most 100")
		e.trade(n, with(futures("sell", 10), eth))
		e.wait(48 * time.Hour) // a position has no window
		e.refuse(n, futures("buy", 1), "of which 1000 is held")
		resting.Ended = true
		e.trade(n, reducing(futures("sell", 10)))
		e.wait(time.Minute)
		e.refuse(n, futures("buy", 51), "of which 500 is held")
		e.trade(n, futures("buy", 50))
	})
}

// An allowance from before a rise of the price must not admit an order.
func TestRisingPriceEndsAnAllowance(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.fill(e.place(futures("buy", 50)))
		e.trade(n, futures("buy", 1))
		e.price = 200
		e.wait(3 * time.Second)
		e.status(n)
		e.refuse(n, futures("buy", 1), "at most 1000")
	})
}

func TestOnlyTheFirstEntryWaits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, log := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(100_000), MaxDailyLoss: money.Int(100)})
		e.trade(n, futures("buy", 1))
		readings, proposals := e.readings, log.Proposals()
		for range 100 {
			e.trade(n, futures("buy", 1))
		}
		if readings != 1 || e.readings != 1 || log.Proposals() != proposals {
			t.Errorf("%d readings and %d proposals, want one reading for the first order and no proposal after it", e.readings, log.Proposals()-proposals)
		}
	})
}

func TestWithoutAReadingOnlyExitsPass(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(n, spot("buy", 10))
		e.trade(n, futures("buy", 10))
		e.status(n)
		e.err = errors.New("the exchange is down")
		e.wait(time.Minute)
		e.refuse(n, futures("buy", 1), "no fresh reading of the account: open orders: the exchange is down")
		e.trade(n, reducing(futures("sell", 10)))
		e.trade(n, spot("sell", 10))
		e.err, e.clockSkew = nil, time.Second
		e.wait(time.Minute)
		if _, err := n.Admission.Reserve(t.Context(), request(futures("buy", 1))); !errors.Is(err, risk.ErrClock) {
			t.Errorf("with a wrong clock: %v", err)
		}
	})
}

func TestPositionLimitRefusesWhatItCannotSee(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(n, spot("buy", 10))
		for refusal, orders := range map[string][]trade.OrderFacts{
			"cannot follow": {
				with(spot("buy", 1), func(o *trade.OrderFacts) { o.List = "" }),
				with(spot("sell", 1), func(o *trade.OrderFacts) { o.Amends = true }),
				with(spot("buy", 1), func(o *trade.OrderFacts) { o.Attached = []trade.OrderFacts{spot("sell", 1)} }),
			},
			"cannot read it in the market": {
				with(spot("sell", 1), func(o *trade.OrderFacts) { o.Kind = trade.Margin }),
				with(futures("buy", 1), func(o *trade.OrderFacts) { o.Kind = "" }),
			},
			"still open":                  {with(futures("buy", 1), func(o *trade.OrderFacts) { o.List = "" })},
			"what the bot has not bought": {reducing(spot("", 0))},
			ownCoins: {
				with(spot("sell", 0), func(o *trade.OrderFacts) { o.QuoteQty = money.Int(1) }),
			},
		} {
			for _, o := range orders {
				e.refuse(n, o, refusal)
			}
		}
	})
}

func TestBotSellsOnlyItsOwnCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		e.feeShare = 10
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.fill(e.place(spot("buy", 500))) // the owner's savings
		e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
		open := e.rest(n, spot("buy", 100))
		e.refuse(n, spot("sell", 1), ownCoins)
		e.fill(open)
		e.refuse(n, spot("sell", 91), "it has 9 of BTCUSDT after fees")
		e.reserve(n, bot("two"), spot("sell", 1), ownCoins)
		stop := e.rest(n, spot("sell", 90))
		e.refuse(e.node(), spot("sell", 1), "open orders sell 9")
		stop.Ended = true // cancelled
		e.limit(n, risk.Limit{MaxPosition: money.Int(1)})
		e.trade(n, spot("sell", 90))
		e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")

		if _, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTC/USDT", money.Int(2)); err != nil {
			t.Fatal(err)
		}
		e.refuse(n, spot("sell", 21), ownCoins)
		e.trade(n, spot("sell", 10))
		if err := n.Accounts.Ledger().Forget(t.Context(), binance); err != nil {
			t.Fatal(err)
		}
		e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
	})
}

// A sale that the exchange has refused, or that was not sent, frees its coins at once. One of unknown outcome does not.
func TestOutcomeOfASale(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(n, spot("buy", 10))
		for _, s := range []risk.Settlement{{}, {IsSent: true, Rejected: true}, {IsSent: true}} {
			e.reserve(n, bot("one"), spot("sell", 10), "").Settle(e.now(), s)
		}
		e.wait(time.Minute)
		e.refuse(n, spot("sell", 10), "open orders sell 1, counting 1 in sales of unknown outcome; unless the exchange lists these sales, their coins are free in about 2m1s")
		e.wait(2 * time.Minute)
		e.trade(n, spot("sell", 10))
	})
}

func TestTriggeredStopIsFollowed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.trade(n, spot("buy", 10))
		stop := e.rest(n, spot("sell", 10))
		child := e.place(spot("sell", 10))
		stop.Ended, stop.Successor = true, child.ID
		e.refuse(n, spot("sell", 1), "open orders sell 1")
		child.Filled, child.Ended = money.FromUnits(4e7), true
		e.refuse(n, spot("sell", 7), "it has 0.6 of BTCUSDT")
		e.trade(n, spot("sell", 6))
	})
}

func TestPurchaseWithALostAnswerIsFound(t *testing.T) {
	for name, c := range map[string]struct {
		clientID string
		wait     time.Duration
	}{"by its client ID": {"mine", 0}, "by its quantity": {"", 6 * time.Second}} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				e, _ := openExchange(t)
				n := e.node()
				e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
				e.fill(e.place(spot("buy", 60))) // the owner's, before
				e.wait(time.Minute)
				purchase := with(spot("buy", 60), func(o *trade.OrderFacts) { o.ClientID = c.clientID })
				reserved := e.reserve(n, bot("one"), purchase, "")
				e.fill(e.place(purchase))
				e.fill(e.place(spot("buy", 500))) // the owner's, at the same time
				reserved.Settle(e.now(), risk.Settlement{IsSent: true})
				e.refuse(n, spot("buy", 41), "at most 1000")
				e.wait(c.wait)
				e.refuse(n, spot("sell", 61), "it has 6 of BTCUSDT")
				e.wait(time.Hour)
				e.refuse(n, spot("buy", 41), "of which 600 is held")
				e.trade(n, spot("sell", 60))
				e.trade(n, spot("buy", 100))
			})
		})
	}
}

// Nobody knows what a dead node has sent. A purchase that it may have sent counts as a position, but only an operator can give it to the bot.
func TestPurchaseAfterACrashIsUnconfirmed(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.fill(e.place(spot("buy", 10))) // before
		e.wait(time.Minute)
		e.reserve(n, bot("one"), spot("buy", 60), "")
		e.fill(e.place(spot("buy", 60)))  // the bot's or the owner's
		e.fill(e.place(spot("buy", 500))) // more than the node has admitted
		e.place(spot("buy", 5)).Ended = true
		n = e.node()
		for _, wait := range []time.Duration{0, 15 * time.Second, time.Hour} {
			e.wait(wait)
			e.refuse(n, spot("buy", 41), "at most 1000")
			e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
		}
		if coins := e.status(n).Coins; len(coins) != 1 || coins[0].Unconfirmed != money.Int(600) {
			t.Errorf("got %+v, want an unconfirmed value of 600", coins)
		}
		if _, err := n.Accounts.Ledger().Assign(t.Context(), binance, bot("one"), "BTCUSDT", money.Int(6)); err != nil {
			t.Fatal(err)
		}
		e.trade(n, spot("sell", 60))
		e.trade(n, spot("buy", 100))
	})
}

// The operator needs the quantity to assign the coins, and a later price cannot give it.
func TestPurchaseAfterACrashHasItsQuantity(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.reserve(n, bot("one"), spot("buy", 60), "")
		e.fill(e.place(spot("buy", 60)))
		n = e.node()
		e.price = 103
		for _, wait := range []time.Duration{15 * time.Second, time.Hour} {
			e.wait(wait)
			e.status(n)
		}
		if coins := e.status(n).Coins; len(coins) != 1 || coins[0].UnconfirmedQty != money.Int(6) {
			t.Errorf("got %+v, want an unconfirmed quantity of 6", coins)
		}
	})
}

// The status tells a position from what may not exist: an order without an answer, and the part of the limit that a dead node had reserved.
func TestStatusNamesUnknownOutcomes(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		want := func(when string, isUnknown func(value int64) bool) {
			t.Helper()
			status := e.status(n)
			for _, got := range [][]book.Position{status.Positions, status.OfBots} {
				if len(got) != 1 || got[0].Value.Sub(got[0].UnknownOutcome) != money.Int(100) || !isUnknown(got[0].UnknownOutcome.Units()) {
					t.Errorf("%s: got %+v", when, got)
				}
			}
		}
		e.trade(n, spot("buy", 10))
		want("after a purchase", func(value int64) bool { return value == 0 })
		e.reserve(n, bot("one"), spot("buy", 5), "").Settle(e.now(), risk.Settlement{IsSent: true})
		e.reserve(n, bot("one"), spot("sell", 2), "").Settle(e.now(), risk.Settlement{IsSent: true})
		want("after lost answers", func(value int64) bool { return value == 50e8 })
		e.reserve(n, bot("one"), spot("buy", 1), "")
		n = e.node()
		e.wait(15 * time.Second)
		want("after a crash", func(value int64) bool { return value > 60e8 })
		e.wait(3 * time.Minute)
		want("later", func(value int64) bool { return value == 0 })
	})
}

// A lost purchase for an amount of money has no quantity by which Warder could recognize it.
func TestLostPurchaseIsFoundByItsAmountOfMoney(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for spent, want := range map[int64]string{100e8: "it has 1 of BTCUSDT", 99e8: "it has 0 of BTCUSDT", 0: "it has 0 of BTCUSDT"} {
			e, _ := openExchange(t)
			n := e.node()
			purchase := with(spot("buy", 0), func(o *trade.OrderFacts) { o.QuoteQty, o.Notional = money.Int(100), money.Int(100) })
			e.reserve(n, bot("one"), purchase, "").Settle(e.now(), risk.Settlement{IsSent: true})
			e.fill(e.place(with(spot("buy", 10), func(o *trade.OrderFacts) { o.QuoteQty = money.FromUnits(spent) })))
			e.haltEntries(n)
			e.wait(time.Hour)
			e.refuse(n, spot("sell", 11), want)
		}
	})
}

// The exchange's clock may be behind, but an older order can also be the owner's.
func TestOlderPurchaseBringsNoCoins(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		purchase := with(spot("buy", 10), func(o *trade.OrderFacts) { o.ClientID = "web-1" })
		e.wait(100 * time.Millisecond)
		e.fill(e.place(purchase))
		e.wait(time.Millisecond)
		e.reserve(n, bot("one"), purchase, "").Settle(e.now(), risk.Settlement{IsSent: true})
		for range 3 {
			e.refuse(n, spot("sell", 1), "it has 0 of BTCUSDT")
			e.wait(2 * time.Minute)
		}
		if coins := e.status(n).Coins; len(coins) != 1 || coins[0].Unconfirmed != money.Int(100) {
			t.Errorf("got %+v, want an unconfirmed value of 100", coins)
		}
	})
}

// Bitget lists the placed orders of a batch first. So an ID need not be at the place of its order.
func TestBatchIDsInAnotherSequence(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		reserved, err := n.Admission.Reserve(t.Context(), request(spot("buy", 40), spot("buy", 10), spot("buy", 20)))
		if err != nil {
			t.Fatal(err)
		}
		for _, tenths := range []int64{10, 20, 40} { // the last is the owner's
			e.fill(e.place(spot("buy", tenths)))
		}
		reserved.Settle(e.now(), risk.Settlement{IsSent: true, IsAnswered: true, BatchIDs: []string{"1", "2", ""}})
		for range 3 {
			e.refuse(n, spot("sell", 31), "it has 3 of BTCUSDT")
			e.wait(2 * time.Minute)
		}
	})
}

// The owner's cancelled sale must not pass for the sale in a batch, which has sold the coins.
func TestSaleInABatchIsNotTakenForTheOwners(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, n := haltedWithOneCoin(t)
		reserved, err := n.Admission.Reserve(t.Context(), request(spot("sell", 6), spot("sell", 4)))
		if err != nil {
			t.Fatal(err)
		}
		e.place(spot("sell", 6)).Ended = true
		e.fill(e.place(spot("sell", 6)))
		e.place(spot("sell", 4)).Ended = true
		reserved.Settle(e.now(), risk.Settlement{IsSent: true, IsAnswered: true, BatchIDs: []string{"3", "4"}})
		e.refuse(n, spot("sell", 5), "it has 0.4 of BTCUSDT")
		e.trade(n, spot("sell", 4))
	})
}

// An identity's limit counts its own coins, and the futures of the whole account. The credential's limit applies as well.
func TestTwoPositionLimits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		e.limit(n, risk.Limit{MaxPosition: money.Int(1000)})
		e.limit(n, risk.Limit{Identity: bot("two"), MaxPosition: money.Int(300)})
		e.trade(n, spot("buy", 60))
		e.trade(n, futures("buy", 10))
		e.wait(time.Minute)
		e.reserve(n, bot("two"), spot("buy", 21), "identity workload:trading/two: all long positions: at most 300, of which 100")
		e.trade(n, spot("buy", 20))
		e.reserve(n, bot("two"), spot("buy", 11), "at most 1000")
	})
}

// TestPositionLimitIsNeverExceeded sends random orders through nodes that lose the cluster's answers and die. Orders reach the exchange late or
// not at all, and their answers get lost.
func TestPositionLimitIsNeverExceeded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for seed := range uint64(4) {
			e, log := openExchange(t)
			random := rand.New(rand.NewPCG(seed, 0))
			e.limit(e.node(), risk.Limit{MaxPosition: money.Int(1000)})
			newNode := func() *risk.Controls {
				return e.nodeWith(kv.New(e.db.Store(), &lossyLog{Log: log, random: rand.New(rand.NewPCG(seed, random.Uint64()))}, log.Keys()))
			}
			nodes, admitted := []*risk.Controls{newNode(), newNode()}, 0
			var late []trade.OrderFacts
			for step := range 150 {
				o := []trade.OrderFacts{spot("buy", 0), spot("sell", 0), futures("buy", 0)}[random.IntN(3)]
				o.Qty = money.FromUnits((1 + random.Int64N(15)) * 1e7)
				i := random.IntN(len(nodes))
				if reserved, err := nodes[i].Admission.Reserve(t.Context(), request(o)); err == nil {
					admitted++
					result := risk.Settlement{IsSent: true}
					switch random.IntN(10) {
					case 0: // never arrives
					case 1:
						late = append(late, o)
					case 2:
						e.place(o)
					default:
						result.OrderID = e.place(o).ID
					}
					if random.IntN(15) == 0 {
						nodes[i] = newNode()
					} else {
						reserved.Settle(e.now(), result)
					}
				}
				for _, open := range e.orders {
					if event := random.IntN(6); !open.Ended && event < 2 {
						e.fill(open)
					} else if event == 2 {
						open.Ended = true
					}
				}
				e.wait([]time.Duration{0, 0, time.Second, 3 * time.Second, 40 * time.Second}[random.IntN(5)])
				for _, o := range late {
					e.place(o)
				}
				late = nil
				coins, held, selling := int64(0), int64(0), int64(0)
				for _, o := range e.orders {
					open, filled := map[bool]int64{false: o.Qty.Units()}[o.Ended], o.Filled.Units()
					switch {
					case o.Side == "sell":
						coins, held, selling = coins-filled, held-filled, selling+open
					case o.Kind == trade.Spot:
						coins, held = coins+filled, held+filled+open
					default:
						held += filled + open
					}
				}
				if held*e.price > 1000e8 || selling > coins {
					t.Fatalf("seed %d, step %d: the position is %s; %s coins are for sale, and the bot has %s", seed, step, money.FromUnits(held*e.price), money.FromUnits(selling), money.FromUnits(coins))
				}
				if step%25 == 0 { // the futures are closed
					for _, o := range e.orders {
						if o.Kind == trade.Futures && o.Ended {
							o.Filled = money.Amount{}
						}
					}
				}
			}
			if admitted < 15 {
				t.Errorf("seed %d: only %d orders were admitted, so the test proves little", seed, admitted)
			}
		}
	})
}

// The record of an account stays small if nobody reads the end of its orders.
func TestNumberOfFollowedOrdersIsBounded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		e, _ := openExchange(t)
		n := e.node()
		for range 300 {
			e.rest(n, with(spot("buy", 1), func(o *trade.OrderFacts) { o.Notional = money.Int(1) }))
		}
		if got := e.status(n).Positions; len(got) != 1 || got[0].Value != money.Int(250) {
			t.Errorf("without a limit, the followed orders are %+v, want 250", got)
		}
		e.limit(n, risk.Limit{MaxDailyLoss: money.Int(100)})
		for range book.MaxOrders - 250 {
			e.rest(n, spot("buy", 1))
		}
		e.status(n)
		e.refuse(n, spot("buy", 1), "2000 orders are open")
	})
}
