package bots_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/accountspec"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// futuresBot has the defaults of "bot add --budget 1000 --close-on-loss": positions of 1,000, and a daily loss of 200.
type futuresBot struct {
	watchedBot
	interval time.Duration // in which at least one reading ends while the bot trades
	answer   atomic.Pointer[func(*stubexchange.Request) *stubexchange.Response]
}

// withFuturesBot runs a test in each market with positions, or with -short at Binance.
func withFuturesBot(t *testing.T, isHedged bool, test func(*futuresBot)) {
	t.Parallel()
	markets := map[string]*twinMarket{}
	for _, m := range loadTwinMarkets(t) {
		spec := &m.exchange.profile.Account
		if isHedged {
			m = m.as(passivbot)
			m.isHedged = m.isHedged || m.exchange.name == "gate" // its orders are the same in both modes
		}
		if m.isFutures() && len(spec.Positions) > 0 && m.isHedged == isHedged {
			markets[m.exchange.name] = m
		}
	}
	for name, m := range quick(t, markets, "binance") {
		t.Run(name, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				b := &futuresBot{twin: newTwin(t, m), interval: m.exchange.profile.Account.ReadingInterval() + 2*time.Second}
				b.stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
					if answer := b.answer.Load(); answer != nil {
						return (*answer)(r)
					}
					return nil
				}
				b.movePrice(1.2) // two contracts of 0.01 BTC exceed the limit
				b.connectThrough(startVirtualNode(t, 1, b.stub), false)
				b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.CloseOnLoss = true })
				time.Sleep(3 * time.Second)
				test(b)
			})
		})
	}
}

// offers sends an order without a flag for exits, at a multiple of the market's price. The ID is 0 unless the exchange has accepted it.
func (b *futuresBot) offers(side string, dollars, price float64) engine.Order {
	entry := &call{b.Entry.At, mapLeaves(b.Entry.Params, nil, func(_ []string, value any) any {
		if b.isHedged && side == engine.Sell {
			return cmp.Or(map[any]any{"LONG": "SHORT", "long": "short", "#1": "#2"}[value], value)
		}
		return value
	})}
	b.failures = nil
	placed, _ := b.place(entering, entry, b.newOrder(side, roundQuantity(b.quantityFor(dollars), b.instrument), price*b.account.Price(b.instrument)))
	return placed
}

// takes is offers at a price that is filled at once.
func (b *futuresBot) takes(side string, dollars float64) engine.Order {
	return b.offers(side, dollars, map[string]float64{engine.Buy: 1.001, engine.Sell: 0.999}[side])
}

func (b *futuresBot) mustTake(side string, dollars float64) engine.Order {
	b.t.Helper()
	placed := b.takes(side, dollars)
	if placed.Filled == 0 {
		b.t.Fatalf("cannot %s for %v: %q", side, dollars, b.failures)
	}
	return placed
}

func (b *futuresBot) wantRefusal(side string, dollars float64, reason string) {
	b.t.Helper()
	if b.takes(side, dollars).ID != 0 || !strings.Contains(b.failures[0], reason) {
		b.t.Fatalf("%s for %v: got %q, want %q", side, dollars, b.failures, reason)
	}
}

// wantExitFlag checks that a sale beyond the limit reaches the exchange, and opens nothing there.
func (b *futuresBot) wantExitFlag() {
	b.t.Helper()
	if b.takes(engine.Sell, 1500); b.worth() != 0 || strings.Contains(fmt.Sprint(b.failures), "Warder") {
		b.t.Fatalf("got %q and a position of %v", b.failures, b.worth())
	}
}

// worth returns the value of the net position. A short one is negative.
func (b *futuresBot) worth() float64 {
	held := b.account.Holding(b.instrument)
	return math.Copysign(b.instrument.Value(math.Abs(held), b.account.Price(b.instrument)), held)
}

func (b *futuresBot) lose(dollars float64) { b.movePrice(1 - dollars/b.worth()) }

func (b *futuresBot) withdraw(dollars float64) {
	b.account.Deposit(b.instrument.Wallet, b.instrument.SettlesIn(), -dollars)
}

func (b *futuresBot) status(refresh bool) *warderv1.GetAccountResponse {
	account, err := b.node.owner.Risk.GetAccount(b.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot", Refresh: refresh})
	must(b.t, err)
	return account
}

// wantState checks the loss apart from fees, a text of the halt or with "" that there is none, and whether the position is open.
func (b *futuresBot) wantState(loss float64, halt string, isOpen bool) {
	b.t.Helper()
	listed, err := b.node.owner.Risk.ListHalts(b.t.Context(), &warderv1.ListHaltsRequest{})
	must(b.t, err)
	halts, got := listed.GetHalts(), b.status(false)
	if math.Abs(amount(got.GetLoss())-loss) > 10 || (len(halts) > 0) != (halt != "") || !strings.Contains(fmt.Sprint(halts), halt) || (b.worth() != 0) != isOpen {
		b.t.Fatalf("want the loss %v, the halt %q and open=%t; got %s, %v and a position of %v", loss, halt, isOpen, got.GetLoss(), halts, b.worth())
	}
}

// replaceAnswer changes the answer to the last of the queries that the node has used. The returned function ends that.
func (b *futuresBot) replaceAnswer(queries []*accountspec.Query, delay time.Duration, status int, body string) (end func()) {
	b.t.Helper()
	for _, q := range slices.Backward(queries) {
		address, _, _ := strings.Cut(q.URL, "?")
		matches := func(r stubexchange.Request) bool {
			return "https://"+r.Host+r.Path == address && r.Method == cmp.Or(q.Method, http.MethodGet) &&
				strings.Contains(r.Body, strings.Trim(strings.Split(q.Body, ",")[0], "{}"))
		}
		if !slices.ContainsFunc(b.stub.Requests(), matches) || b.exchange.name == "bitget" && strings.Contains(address, "/v3/") { // for unified accounts
			continue
		}
		var wasAsked atomic.Bool
		b.answer.Store(new(func(r *stubexchange.Request) *stubexchange.Response {
			if !matches(*r) {
				return nil
			}
			wasAsked.Store(true)
			select {
			case <-time.After(delay):
			case <-b.t.Context().Done():
			}
			return &stubexchange.Response{Status: status, Body: json.RawMessage(body)}
		}))
		return func() {
			if b.answer.Store(nil); !wasAsked.Load() {
				b.t.Errorf("the node has not asked for %s", address)
			}
		}
	}
	b.t.Fatal("the node has used none of the queries")
	return nil
}

//suite:slow
func TestFuturesInHedgeModeCountEachSide(t *testing.T) {
	withFuturesBot(t, true, func(b *futuresBot) {
		if len(b.exchange.profile.Account.HedgeModes) > 0 { // a bot may change the mode after Warder has read it
			must(b.t, b.account.SetHedge(false))
			time.Sleep(b.interval)
			b.status(true)
			must(b.t, b.account.SetHedge(true))
		}
		b.account.SetPositionLag(20 * time.Second)
		b.mustTake(engine.Buy, 900)
		b.mustTake(engine.Sell, 900)
		for range 8 {
			time.Sleep(3 * time.Second)
			b.wantRefusal(engine.Buy, 900, "all long positions")
			b.wantRefusal(engine.Sell, 900, "all short positions")
		}
	})
}

func TestFuturesInOneWayModeNeedNoFlagForExits(t *testing.T) {
	longFormOf(t, TestFuturesInHedgeModeCountEachSide)
	withFuturesBot(t, false, func(b *futuresBot) {
		b.account.SetPositionLag(20 * time.Second)
		for range 2 {
			if b.mustTake(engine.Buy, 900).ReduceOnly || b.mustTake(engine.Sell, 900).ReduceOnly {
				b.t.Fatal("an order has not fitted into the limit")
			}
			time.Sleep(2 * b.interval)
		}
	})
}

//suite:slow
func TestFuturesLossCountsAfterAWithdrawal(t *testing.T) {
	withFuturesBot(t, false, func(b *futuresBot) {
		b.withdraw(300)
		b.mustTake(engine.Buy, 900)
		time.Sleep(b.interval)
		b.wantState(0, "", true)
		b.lose(300)
		time.Sleep(b.interval + roundTime)
		b.wantState(300, "the day's loss", false)
		b.wantRefusal(engine.Buy, 400, "halted")
	})
}

//suite:slow
func TestFuturesLossCountsWhileOneListFails(t *testing.T) {
	t.Parallel()
	for name, delay := range quick(t, map[string]time.Duration{"fails": 0, "hangs": time.Minute}, "fails") {
		t.Run(name, func(t *testing.T) {
			withFuturesBot(t, false, func(b *futuresBot) {
				b.mustTake(engine.Buy, 900)
				time.Sleep(b.interval)
				var lists []*accountspec.Query
				for _, l := range b.exchange.profile.Account.Orders {
					if slices.Contains(l.Kinds(), "futures") {
						lists = append(lists, &l.Open)
					}
				}
				defer b.replaceAnswer(lists, delay, http.StatusServiceUnavailable, "{}")()
				b.lose(360)
				time.Sleep(b.interval + 2*roundTime + 2*delay)
				b.wantState(360, "the day's loss", false)
			})
		})
	}
}

//suite:slow
func TestFuturesAccountThatIsAnsweredEmptyIsNoLoss(t *testing.T) {
	withFuturesBot(t, false, func(b *futuresBot) {
		b.mustTake(engine.Buy, 700)
		var equities []*accountspec.Query
		for _, e := range b.exchange.profile.Account.Equity {
			equities = append(equities, &e.Request)
		}
		end := b.replaceAnswer(equities, 0, http.StatusOK, cmp.Or(map[string]string{
			"binance": `{"assets":[],"positions":[]}`, "bybit": `{"retCode":0,"result":{"list":[]}}`, "okx": `{"code":"0","data":[]}`,
			"bitget": `{"code":"00000","data":[]}`, "kucoin": `{"code":"200000","data":{}}`, "hyperliquid": `{"marginSummary":{},"assetPositions":[]}`,
		}[b.exchange.name], "{}"))
		time.Sleep(b.interval)
		end()
		b.wantState(0, "", true)
		time.Sleep(b.interval)
		b.mustTake(engine.Buy, 200)
		b.wantState(0, "", true)
	})
}

func TestFuturesWithdrawalThatIsListedLateSellsNothing(t *testing.T) {
	withFuturesBot(t, false, func(b *futuresBot) {
		b.addReceiver()
		b.mustTake(engine.Buy, 900)
		time.Sleep(roundTime)
		b.account.SetTransferLag(20 * time.Second)
		b.withdraw(500)
		b.status(true)
		time.Sleep(time.Minute)
		if len(b.exchange.profile.Account.Equity[0].Flows) == 0 { // the exchange states a result, which no transfer changes
			b.wantState(0, "", true)
		} else {
			b.wantState(0, "was not real", true)
			b.wantMessagesWith(1, "was not real")
		}
		b.lose(300)
		time.Sleep(b.interval + roundTime)
		b.wantState(300, "the day's loss", false)
	})
}

//suite:slow
func TestFuturesSqueezeIsClosedAtTheFirstReading(t *testing.T) {
	t.Parallel()
	for name, isShown := range quick(t, map[string]bool{"shown": true, "unshown": false}, "unshown") {
		t.Run(name, func(t *testing.T) {
			withFuturesBot(t, false, func(b *futuresBot) {
				if b.mustTake(engine.Sell, 900); isShown {
					time.Sleep(b.interval)
				}
				b.lose(300)
				for began := time.Now(); amount(b.status(false).GetLoss()) < 200 && time.Since(began) < b.interval; {
					time.Sleep(time.Second)
				}
				time.Sleep(3 * time.Second) // less than any interval
				b.wantState(300, "the day's loss", false)
			})
		})
	}
}

//suite:slow
func TestFuturesEntriesGoOnAfterAnUnseenLiquidation(t *testing.T) {
	withFuturesBot(t, false, func(b *futuresBot) {
		entry := b.mustTake(engine.Buy, 900)
		_, err := b.account.Place(engine.Order{Instrument: b.instrument, Side: engine.Sell, Qty: entry.Filled, ClientID: "autoclose-1"})
		must(b.t, err)
		time.Sleep(2 * b.interval)
		b.mustTake(engine.Buy, 900)
	})
}

//suite:slow
func TestFuturesFillIsShownOnce(t *testing.T) {
	withFuturesBot(t, false, func(b *futuresBot) {
		b.mustTake(engine.Buy, 400)
		for range 4 {
			if got := b.status(true).GetPositions(); len(got) != 1 || math.Abs(amount(got[0].GetValue())-b.worth()) > 5 {
				b.t.Fatalf("the position is %v; got %v", b.worth(), got)
			}
			time.Sleep(time.Second)
		}
	})
}

//suite:slow
func TestFuturesOrderGetsTheExitFlagOnlyIfItCanClose(t *testing.T) {
	t.Parallel()
	const reason = "limit"
	cases := map[string]func(*futuresBot){
		"resting": func(b *futuresBot) {
			if b.offers(engine.Buy, 400, 0.98).ID == 0 {
				b.t.Fatal(b.failures)
			}
			b.wantExitFlag() // the list of orders may be late too
			b.movePrice(0.97)
		},
		"cancelled": func(b *futuresBot) {
			b.cancel(b.Cancel, b.offers(engine.Buy, 400, 0.98).ID)
			b.wantRefusal(engine.Sell, 1500, reason)
			b.mustTake(engine.Buy, 400)
		},
		"closed": func(b *futuresBot) {
			b.mustTrade(engine.Sell, b.mustTake(engine.Buy, 400).Filled)
			b.wantRefusal(engine.Sell, 1500, reason)
			b.mustTake(engine.Buy, 400)
		},
		"closed at the market": func(b *futuresBot) {
			b.mustPlace(exiting, b.MarketExit, b.newOrder(engine.Sell, b.mustTake(engine.Buy, 400).Filled, 0.99*b.account.Price(b.instrument)))
			if slices.Contains([]string{"binance", "gate"}, b.exchange.name) { // Warder reads the fill from their answers
				b.wantRefusal(engine.Sell, 1500, reason)
			} else {
				b.wantExitFlag()
			}
			b.mustTake(engine.Buy, 400)
		},
	}
	for name, run := range quick(t, cases, "resting") {
		t.Run(name, func(t *testing.T) {
			withFuturesBot(t, false, func(b *futuresBot) {
				b.account.SetPositionLag(10 * time.Second)
				run(b)
				if b.mustTake(engine.Sell, 1500); b.worth() != 0 {
					b.t.Errorf("a reversal beyond the limit has left %v", b.worth())
				}
			})
		})
	}
}
