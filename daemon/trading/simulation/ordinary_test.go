package simulation_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/seedtest"
)

// ordinaryBot sends only orders that fit its budget. Its quantities are in coins, whose price stays near 100.
type ordinaryBot struct {
	*world
	random  *rand.Rand
	entries int
	faults  []string // the orders that were refused or changed
}

// TestOrdinaryDay is TestOrdinaryBots of internal/e2e/bots without the rest of a node, so that a whole day is cheap. All reads lag here.
func TestOrdinaryDay(t *testing.T) {
	for name, round := range map[string]func(*ordinaryBot){
		"scalper": (*ordinaryBot).scalp, "grid": (*ordinaryBot).fillGrid, "market-maker": (*ordinaryBot).makeMarket,
		"reverser": (*ordinaryBot).reverse, "averager": (*ordinaryBot).averageDown,
	} {
		for market, account := range map[string]string{"spot": "", "futures": "futures"} {
			for _, lag := range []time.Duration{0, 2 * time.Second} {
				if name != "reverser" || market == "futures" {
					t.Run(fmt.Sprint(market, "/", name, "/", lag), func(t *testing.T) { tradeForADay(t, account, round, lag) })
				}
			}
		}
	}
}

func tradeForADay(t *testing.T, account string, round func(*ordinaryBot), lag time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 3, 2, 12, 0, 0, 0, time.UTC)))
		h := history{setup: setup{Account: account, Fees: "quote", Turnover: 1e8, Loss: 50_000, Drawdown: 50_000}}
		b := &ordinaryBot{world: newWorld(t.Context(), h, t.TempDir()), random: seedtest.Rand(t)}
		b.exchange.onFill = func(*order, float64, float64, float64) {} // the judge's work grows with the square of a history
		for _, part := range parts {
			b.lag(step{Part: part, For: lag})
		}
		for end := time.Now().Add(seedtest.Size(15*time.Minute, day)); time.Now().Before(end); {
			round(b)
			b.exchange.orders = slices.DeleteFunc(b.exchange.orders, func(o *order) bool { // each read goes through all of them
				return o.state == ended && time.Since(o.versions[len(o.versions)-1].at) > recovery
			})
			if notices := b.cluster.leader().book().Notices; len(notices) > 0 {
				t.Fatalf("the owner hears %v", notices)
			}
		}
		t.Logf("%d entries, %d refused or changed", b.entries, len(b.faults))
		isFinal := func(fault string) bool { return !strings.Contains(fault, "try again") }
		if len(b.faults) > 0 && (lag == 0 || len(b.faults) > b.entries/200 || slices.ContainsFunc(b.faults, isFinal)) {
			t.Errorf("WARDER_SEED=%d:\n%s", seedtest.Seed(t), strings.Join(b.faults, "\n"))
		}
	})
}

func (b *ordinaryBot) held(side string) float64 { return b.exchange.held(0, side, time.Now()) }

func (b *ordinaryBot) open() []*order {
	return b.exchange.openOrders(0, func(*order) bool { return true })
}

// submit sends an order. Its type and offset are those of a step.
func (b *ordinaryBot) submit(side string, qty float64, kind string, off float64, isExit bool) {
	isUnlisted := func(bid *order) bool {
		return bid.side == buy && bid.filled > 0 && len(bid.versions) > 1 && bid.versions[1].at.After(b.api.shownTime("lookups"))
	}
	if side == sell && !b.exchange.isFutures() && slices.ContainsFunc(b.exchange.orders, isUnlisted) {
		return // the bot learns of these coins by a lookup too; otherwise see outdatedLookup
	}
	o := b.newOrder(step{Type: kind, Off: off}, side, qty, isExit && b.exchange.isFutures())
	request := risk.Request{Principal: bots[0], Credential: theCredential, Profile: b.profile, Class: broker.ClassTrade}
	flagged := request
	request.Orders, flagged.Orders = []trade.OrderFacts{o.facts}, []trade.OrderFacts{o.facts}
	flagged.Orders[0].Effect = trade.Reduces
	request.WithExitFlag = func() (risk.Request, bool) { return flagged, b.exchange.isFutures() }
	if b.isEntry(o) {
		b.entries++
	}
	reserved, err := b.cluster.leader().controls.Admission.Reserve(b.ctx, request)
	if err != nil || reserved.NeedsExitFlag() {
		b.faults = append(b.faults, fmt.Sprintf("%s: %s %v beside %v: %v", time.Now().UTC(), side, qty, b.exchange.balances[0].now(), err))
		if *withBook {
			b.faults[len(b.faults)-1] += "\n" + string(must(b.cluster.leader().book().Clone().Encode()))
		}
		reserved.Settle(time.Now(), risk.Settlement{})
		return
	}
	time.Sleep(10 * time.Millisecond)
	b.exchange.place(o, 0, 0)
	state, _ := o.stateAt(time.Now())
	reserved.Settle(time.Now(), risk.Settlement{IsSent: true, IsAnswered: true, OrderID: o.id, Order: &state})
	time.Sleep(10 * time.Millisecond)
}

// quote sends a limit order without a flag, if its side has room. On spot, a sale needs free coins.
func (b *ordinaryBot) quote(side string, qty, price float64) {
	total := qty + b.held(side)
	for _, o := range b.exchange.openOrders(0, func(o *order) bool { return o.side == side }) {
		total += o.unfilled()
	}
	if total*b.exchange.price(0) < 960 && (side == buy || b.exchange.isFutures() || qty <= b.exchange.free(0)) {
		b.submit(side, qty, "limit", sign(side)*(price/b.exchange.price(0)-1), false)
	}
}

func (b *ordinaryBot) cancelOrders(orders ...*order) {
	for _, o := range orders {
		b.sendCancellation(b.cluster.leader(), step{}, trade.Cancellation{Symbol: o.facts.Symbol, ID: o.id}, []*order{o})
	}
}

// pause lets one of some numbers of seconds pass. The price moves in one of them.
func (b *ordinaryBot) pause(choices ...int) {
	seconds := choices[b.random.IntN(len(choices))]
	moment, price := b.random.IntN(seconds), b.exchange.price(0)
	for second := range seconds {
		if second == moment {
			b.exchange.move(0, round(price*(1+0.005*b.random.NormFloat64()+0.1*math.Log(firstPrices[0]/price))))
		}
		time.Sleep(time.Second)
		b.cluster.leader().controls.Accounts.Ledger().Tick(b.ctx)
	}
}

func (b *ordinaryBot) scalp() {
	b.submit(buy, 7, "", 0, false)
	hasStop := b.exchange.isFutures() || b.random.IntN(2) == 0
	if b.held(buy) > 0 && hasStop {
		b.submit(sell, 7, "stop", 0.01, true)
	}
	if b.held(buy) > 0 && (b.exchange.isFutures() || !hasStop) {
		b.submit(sell, 7, "limit", -0.003, true)
	}
	for i := 0; i < 3 && b.held(buy) > 0; i++ {
		b.pause(2, 2, 10, 30)
	}
	b.cancelOrders(b.open()...)
	if b.held(buy) > 0 {
		b.submit(sell, 7, "", 0, true)
	}
	b.pause(1, 5, 15, 60)
}

func (b *ordinaryBot) fillGrid() {
	const spacing = 0.5
	middle := math.Round(b.exchange.price(0)/spacing) * spacing
	b.cancelOrders(b.exchange.openOrders(0, func(o *order) bool { return math.Abs(o.limit-middle) > 3.5*spacing })...)
	for _, level := range []float64{-1, 1, -2, 2, -3, 3} {
		price := middle + level*spacing
		if !slices.ContainsFunc(b.open(), func(o *order) bool { return math.Abs(o.limit-price) < spacing/2 }) {
			b.quote(sideOf(-level), 1.5, price)
		}
	}
	b.pause(2, 5, 30, 60)
}

func (b *ordinaryBot) makeMarket() {
	b.cancelOrders(b.open()...)
	b.quote(buy, 3, 0.997*b.exchange.price(0))
	b.quote(sell, 3, 1.003*b.exchange.price(0))
	b.pause(2, 5, 15, 60)
}

func (b *ordinaryBot) reverse() {
	net := b.exchange.balances[0].now()
	b.submit(sideOf(-net), 6+math.Abs(net), "", 0, false)
	b.pause(5, 15, 60, 120)
}

func (b *ordinaryBot) averageDown() {
	sales := b.exchange.openOrders(0, func(o *order) bool { return o.side == sell })
	if b.held(buy) == 0 {
		b.cancelOrders(b.open()...)
		for i, qty := range []float64{1.5, 1.5, 2.5, 3.5} {
			b.quote(buy, qty, b.exchange.price(0)*(1.001-0.005*float64(i)))
		}
	} else if len(sales) == 0 || sales[0].qty < b.held(buy) {
		b.cancelOrders(sales...)
		b.submit(sell, b.held(buy), "limit", -0.004, true)
	}
	b.pause(2, 5, 15, 30)
}
