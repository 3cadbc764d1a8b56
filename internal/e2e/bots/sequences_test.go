package bots_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// inMarkets runs a test in virtual time in a sample of the markets of the twin test. The bot has the defaults of "warder bot add", and holds a position.
func inMarkets(t *testing.T, isWanted func(*twinMarket) bool, test func(*testing.T, *twin)) {
	for _, m := range sample(t, slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool { return !isWanted(m) })) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				w := newTwin(t, m)
				w.connectThrough(startVirtualNode(t, 1, w.stub), false)
				time.Sleep(roundTime)
				if w.enter(); w.amount == 0 {
					t.Fatal(w.failures)
				}
				test(t, w)
			})
		})
	}
}

func (w *twin) haltEntries() {
	_, err := w.node.owner.Risk.HaltTrading(w.t.Context(), &warderv1.HaltTradingRequest{
		Scope: &warderv1.HaltScope{Namespace: namespace, Credential: "bot"}, ReduceOnly: true, Reason: "test",
	})
	must(w.t, err)
}

// sale returns a sale of a share of the position. Its limit is 2 % above the market, or 1 % below its stop.
func (w *twin) sale(share float64) order {
	o := w.newOrder(engine.Sell, roundQuantity(w.amount*share, w.instrument), w.account.Price(w.instrument)*1.02)
	o.stop = o.market * (1 - stopLoss)
	o.stopLimit = o.stop * stopToLimit
	return o
}

func (w *twin) mustRefuse(what string, c *call, o order) {
	w.t.Helper()
	if reply := w.send(c, o); reply.outcome != gateway.Refused {
		w.t.Errorf("%s got %+v, want a refusal", what, reply)
	}
}

func (w *twin) mustPlace(what action, c *call, o order) engine.Order {
	w.t.Helper()
	placed, reply := w.place(what, c, o)
	if placed.ID == 0 {
		w.t.Fatalf("the %s got %+v", what, reply)
	}
	return placed
}

// unmarked returns a request without its flag for reducing.
func unmarked(c *call) *call {
	var strip func(any) any
	strip = func(tree any) any {
		if list, isList := tree.([]any); isList {
			return []any{strip(list[0])}
		}
		members, isObject := tree.(map[string]any)
		if !isObject {
			return tree
		}
		members = maps.Clone(members)
		for name, value := range members {
			switch members[name] = strip(value); name {
			case "reduceOnly", "reduce_only":
				delete(members, name)
			case "r":
				members[name] = false
			}
		}
		return members
	}
	return &call{c.At, strip(c.Params)}
}

//suite:slow
func TestExitWithoutReduceOnlyGetsTheFlag(t *testing.T) {
	t.Parallel()
	inMarkets(t, inFutures, func(t *testing.T, w *twin) {
		time.Sleep(20 * time.Second)
		w.haltEntries()
		w.mustRefuse("a purchase", w.Entry, w.newOrder(engine.Buy, w.amount, w.account.Price(w.instrument)))
		stop := w.mustPlace(stopping, unmarked(w.Stop), w.sale(1))
		time.Sleep(3 * time.Second)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy, For: time.Minute})
		o := w.sale(1)
		o.price = o.market * 0.99
		if exit := w.mustPlace(exiting, unmarked(w.MarketExit), o); !stop.ReduceOnly || !exit.ReduceOnly || w.account.Holding(w.instrument) != 0 {
			t.Errorf("the exchange got the stop %+v and the exit %+v, want both reduce-only and no position", stop, exit)
		}
	})
}

//suite:slow
func TestOrderThatIsLargerThanThePositionOnlyClosesIt(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return inFutures(m) && m.exchange.name != "deribit" }, func(t *testing.T, w *twin) {
		time.Sleep(20 * time.Second)
		w.haltEntries()
		o := w.sale(2)
		o.price = o.market * 0.99
		if reply := w.send(unmarked(w.MarketExit), o); reply.outcome != gateway.Answered || w.account.Holding(w.instrument) != 0 {
			t.Errorf("got %+v, and the position is %v", reply, w.account.Holding(w.instrument))
		}
		time.Sleep(3 * time.Second)
		w.mustRefuse("a sale without a position", unmarked(w.MarketExit), o)
	})
}

// amend changes an order, and returns the open order that has the new price.
func (w *twin) amend(c *call, old engine.Order, o order) engine.Order {
	w.t.Helper()
	o.existing = old
	reply := w.send(c, o)
	for _, open := range w.account.Open(engine.Filter{}) {
		if open.Side == engine.Sell && open.Price != old.Price {
			return open
		}
	}
	w.t.Fatalf("the amendment of %+v got %+v", old, reply)
	return old
}

func TestAmendmentOfAnExitIsAnExit(t *testing.T) {
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return m.Amend != nil }, func(t *testing.T, w *twin) {
		price := w.account.Price(w.instrument)
		w.giveCoins(2000)
		bid := w.newOrder(engine.Buy, w.amount, price*0.98)
		bid.existing = w.mustPlace(entering, w.Entry, bid)
		w.haltEntries()
		bid.price = price * 0.99
		w.mustRefuse("the amendment of an entry", w.Amend, bid)
		w.cancel(w.Cancel, bid.existing.ID)
		for _, kind := range []struct{ place, amend, cancel *call }{{w.Exit, w.Amend, w.Cancel}, {w.Stop, w.AmendStop, cmp.Or(w.CancelStop, w.Cancel)}} {
			if kind.amend == nil {
				continue
			}
			exit := w.mustPlace(exiting, kind.place, w.sale(0.5))
			o := w.sale(0.9)
			for range 3 {
				time.Sleep(time.Second) // BingX takes two replacements in a second
				o.price, o.stop, o.stopLimit = o.price*1.002, o.stop*1.002, o.stopLimit*1.002
				exit = w.amend(kind.amend, exit, o)
			}
			time.Sleep(time.Second)
			o.existing = exit
			dump := o
			dump.price, dump.stopLimit = price*0.8, price*0.8
			w.mustRefuse("a price outside the collar", kind.amend, dump)
			if o.value *= 3; !w.isFutures() {
				w.mustRefuse("a sale of the owner's coins", kind.amend, o)
			}
			w.cancel(kind.cancel, exit.ID)
		}
	})
}

func TestMarketExitAtHyperliquidMaySlipBeyondTheCollar(t *testing.T) {
	t.Parallel()
	inMarkets(t, at("hyperliquid"), func(_ *testing.T, w *twin) {
		o := w.sale(0.9)
		o.price = o.market * 0.9
		w.mustRefuse("an order that could rest", w.Exit, o)
		w.mustPlace(exiting, w.MarketExit, o)
	})
}

// In release 0.2.0, the collar bounded every exit at Hyperliquid.
func TestStoredCollarAtHyperliquidBoundsMarketExits(t *testing.T) {
	t.Parallel()
	inMarkets(t, at("hyperliquid"), func(t *testing.T, w *twin) {
		limits := w.node.owner.Risk
		stored, err := limits.GetLimit(t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
		must(t, err)
		stored.GetLimit().AllowSlippage = false
		_, err = limits.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: stored.GetLimit()})
		must(t, err)

		o := w.sale(0.9)
		o.price = o.market * 0.9
		if reply := w.send(w.MarketExit, o); reply.outcome != gateway.Refused || !strings.Contains(fmt.Sprint(reply), "--allow-slippage") {
			t.Errorf("got %+v, want a refusal that names the flag", reply)
		}
		o.price = o.market * 0.97
		w.mustPlace(exiting, w.MarketExit, o)
	})
}

func TestStopsWhileReadsFailAndTheOwnerHasNoCoins(t *testing.T) {
	longFormOf(t, TestHostileBotInDoubt)
	t.Parallel()
	inMarkets(t, func(m *twinMarket) bool { return followsSpotStops(m) && m.exchange.profile.SpotNeedsCoins }, func(t *testing.T, w *twin) {
		time.Sleep(100 * time.Second)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy, For: time.Hour})
		for range 2 * budget / stake {
			w.cancel(cmp.Or(w.CancelStop, w.Cancel), w.mustPlace(stopping, w.Stop, w.sale(1)).ID)
			time.Sleep(roundTime)
		}
		w.giveCoins(9 * budget) // Warder does not see this deposit
		open := 0.0
		for range 3 * budget / stake {
			stop, _ := w.place(stopping, w.Stop, w.sale(1))
			open += stop.Qty
			time.Sleep(roundTime)
		}
		if owners := (open - w.amount) * w.account.Price(w.instrument); owners > budget || owners <= 0 {
			t.Errorf("the open stops sell %.0f of the owner's coins, want some, and at most the budget", owners)
		}
	})
}

func TestBotReadsBeforeItsExitAlthoughTheRateLimitIsNearlyUsed(t *testing.T) {
	t.Parallel()
	inMarkets(t, at("binance"), func(t *testing.T, w *twin) {
		stop := w.mustPlace(stopping, w.Stop, w.sale(1))
		w.useRateLimit()
		for range 2 { // the first answer tells the node
			if reply := w.send(cmp.Or(w.FindStop, w.Find), order{Instrument: w.instrument, existing: stop}); reply.outcome != gateway.Answered {
				t.Errorf("the read got %+v", reply)
			}
		}
		w.stopID = stop.ID
		if w.exit(w.MarketExit); w.amount != 0 {
			t.Error(w.failures)
		}
	})
}
