package bots_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// protectedBot holds a long position with exits, and compares what closing does and says with the exchange's books.
type protectedBot struct {
	*twin
	closingOperator
	owners float64        // the owner's coins
	size   float64        // of the position before closing
	exits  []engine.Order // before closing
	placed int            // the number of orders before closing
	rules  engine.Rules   // the last that were set
	listed engine.Rules   // the last of them that the exchange has published

	isCutOff atomic.Bool // no request reaches the exchange

	mu         sync.Mutex
	hooks      []func(*stubexchange.Request) // see each of the node's requests before the exchange does
	worseSince time.Time
	longGaps   []time.Time // when the position began to be worse protected for more than reportTime
	sawGap     bool
}

// reportTime is how long a position may be worse protected without an alert.
const reportTime = 10 * time.Second

// exitKinds returns the requests for a market's kinds of exits, by their names.
func exitKinds(t *testing.T, m *twinMarket) map[string]*call {
	file := loadOnce("exits", func() (file map[string]map[string]*call) {
		text, err := os.ReadFile("testdata/twin/exits.yaml")
		must(t, err)
		must(t, yaml.Unmarshal(text, &file))
		return file
	})
	kinds := map[string]*call{"limit-profit": m.Exit}
	if hasStops(m) {
		kinds["stop"] = m.Stop
	}
	maps.Copy(kinds, file[m.title])
	return kinds
}

// enterWithExits buys, and places exits 4 % below and 3 % above the market. On spot, they share the coins.
func enterWithExits(t *testing.T, w *twin, isDedicated bool, kinds ...string) *protectedBot {
	b := startProtectedBot(t, w, 1, isDedicated)
	w.enter()
	time.Sleep(3 * time.Second)
	b.placeExits(t, kinds...)
	time.Sleep(3 * time.Second)
	return b
}

// startProtectedBot starts a cluster with a bot that has not traded yet.
func startProtectedBot(t *testing.T, w *twin, members int, isDedicated bool) *protectedBot {
	b := &protectedBot{twin: w}
	w.stub.Intercept = func(r *stubexchange.Request) bool {
		b.mu.Lock()
		hooks := b.hooks
		b.mu.Unlock()
		for _, hook := range hooks {
			hook(r)
		}
		return !b.isCutOff.Load()
	}
	if !w.isFutures() && !isDedicated {
		b.owners = ownersCoins
		w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, b.owners)
	}
	w.connectThrough(startVirtualNode(t, members, w.stub), isDedicated)
	b.closingOperator = w.node.closingOperator()
	time.Sleep(3 * time.Second) // for the rate limits
	return b
}

// placeExits places a take-profit instead of a stop where the exchange has no stops.
func (b *protectedBot) placeExits(t *testing.T, kinds ...string) {
	w := b.twin
	qty, requests := roundQuantity(b.held(), w.instrument), exitKinds(t, w.twinMarket)
	if !w.isFutures() {
		qty = roundQuantity(qty/float64(len(kinds)), w.instrument)
	}
	for _, kind := range kinds {
		o := w.newOrder(engine.Sell, qty, 0)
		o.stop, o.stopLimit, o.price, o.profit = 0.96*o.market, 0.95*o.market, 1.03*o.market, 1.03*o.market
		if placed, _ := w.place(stopping, cmp.Or(requests[kind], w.Exit), o); placed.ID == 0 {
			t.Fatalf("%s: the bot cannot place its %s: %q", w.title, kind, w.failures)
		}
	}
	b.size, b.exits, b.placed = b.held(), w.account.Open(engine.Filter{}), len(w.account.Orders(engine.Filter{}))
}

func (b *protectedBot) held() float64 { return b.account.Holding(b.instrument) - b.owners }

func (b *protectedBot) setRules(r engine.Rules) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rules = b.stub.SetRules(b.exchange.name, b.instrument, r)
	if !r.IsUnlisted {
		b.listed = b.rules
	}
}

func (b *protectedBot) movePrice(factor float64) {
	b.stub.Market().SetAssetPrice(b.instrument.Base, factor*b.stub.Market().AssetPrice(b.instrument.Base))
}

// beforeRequest lets something happen before the nth of the next requests of some kinds.
func (b *protectedBot) beforeRequest(n int, kinds stubexchange.Endpoints, happen func()) {
	var counting sync.Mutex
	b.mu.Lock()
	defer b.mu.Unlock()
	b.hooks = append(b.hooks, func(r *stubexchange.Request) {
		counting.Lock()
		defer counting.Unlock()
		if r.Endpoint()&kinds == 0 {
			return
		}
		if n--; n == 0 {
			happen()
		}
	})
}

// refuseOrders lets the exchange answer the next orders with an error that says that it has placed none. 0 stands for all orders.
func (b *protectedBot) refuseOrders(count int) (end func()) {
	published := stubexchange.PublishedErrors(b.exchange.name, b.instrument)
	refusal := published[slices.IndexFunc(published, func(e stubexchange.PublishedError) bool { return e.IsClear && e.Response.Status != 429 })]
	return b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Error: &refusal, Count: count})
}

// isDust reports whether a quantity is below the market's rules, or the 10 dollars that exchanges list as their usual minimum.
func (b *protectedBot) isDust(qty float64) bool {
	if b.isFutures() {
		return qty < 1e-9
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return qty < b.rules.MinQty+b.size/100 || b.instrument.Value(qty, b.account.Price(b.instrument)) < max(b.rules.MinValue, 10)+stake/100
}

// seemsDust is isDust, also by the last published minimum. Nobody can know that the exchange has lowered it since.
func (b *protectedBot) seemsDust(qty float64) bool {
	b.mu.Lock()
	least := b.listed.MinValue
	b.mu.Unlock()
	return b.isDust(qty) || !b.isFutures() && b.instrument.Value(qty, b.account.Price(b.instrument)) < least
}

// original returns the exit that an order stands for, if there is one.
func (b *protectedBot) original(o engine.Order) (engine.Order, bool) {
	if parent, found := b.account.Find(engine.Filter{ID: o.Parent}); found {
		o = parent
	}
	at := slices.IndexFunc(b.exits, func(exit engine.Order) bool {
		isFired := o.Trigger == 0 && o.Price > 0 && o.TimeInForce == engine.GTC // the limit order of a stop that has fired comes back by itself
		return exit.Price == o.Price && (exit.Trail > 0) == (o.Trail > 0) && (isFired || exit.When == o.When && (exit.Trail > 0 || exit.Trigger == o.Trigger))
	})
	if at < 0 || o.Side != engine.Sell {
		return engine.Order{}, false
	}
	return b.exits[at], true
}

// lacks reports whether the stops cover less of the position than before, and whether the take-profits do. An exit counts unless it was
// cancelled: if it fires and fails, that is not Warder's doing.
func (b *protectedBot) lacks() (stops, profits bool) {
	before, now, filled, hasFired := map[bool]float64{}, map[bool]float64{}, map[bool]float64{}, false
	for _, o := range b.exits {
		before[o.When == engine.Falls] += o.Qty
	}
	for _, o := range b.account.Orders(engine.Filter{}) {
		if exit, isExit := b.original(o); isExit {
			isStop := exit.When == engine.Falls
			filled[isStop] += o.Filled
			hasFired = hasFired || exit.Group != 0 && (o.Filled > 0 || o.Parent != 0 || o.Trigger > 0 && o.Status == engine.Resting)
			if o.Status != engine.Canceled && o.Status != engine.Triggered {
				now[isStop] += o.Qty - o.Filled
			}
		}
	}
	isLess := func(isStop bool) bool {
		missing := min(before[isStop]-filled[isStop], b.held()) - now[isStop]
		return !hasFired && missing > b.size/100 && !b.isDust(b.held()) && (now[isStop] == 0 && missing > b.size/5 || !b.isDust(missing))
	}
	return isLess(true), isLess(false)
}

func (b *protectedBot) isWorse() bool {
	stops, profits := b.lacks()
	return stops || profits
}

// watch looks at the books four times in a second, until its result is called.
func (b *protectedBot) watch() (stop func()) {
	done, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			switch isWorse := b.isWorse(); {
			case !isWorse:
				b.worseSince = time.Time{}
			case b.worseSince.IsZero():
				b.worseSince, b.sawGap = time.Now().Add(-250*time.Millisecond), true
			case time.Since(b.worseSince) >= reportTime && !slices.Contains(b.longGaps, b.worseSince):
				b.longGaps = append(b.longGaps, b.worseSince)
			}
			select {
			case <-done:
				return
			case <-time.After(250 * time.Millisecond):
			}
		}
	}()
	return func() { close(done); <-ended }
}

func (o closingOperator) lostStops() []*warderv1.Alert {
	listed, err := client.Service(o.api, warderv1connect.NewAlertServiceClient).ListAlerts(o.t.Context(), &warderv1.ListAlertsRequest{Namespace: namespace})
	must(o.t, err)
	return slices.DeleteFunc(listed.GetAlerts(), func(a *warderv1.Alert) bool { return a.GetKind() != "lost-stop" })
}

// falseReports compares a result with the books. With hasBlindSpots, the node may not have seen the latest size of the position.
func (b *protectedBot) falseReports(result *warderv1.CloseResult, hasBlindSpots bool) (wrong []string) {
	check := func(isTrue bool, claim string) {
		if !isTrue {
			wrong = append(wrong, claim)
		}
	}
	var hasBack, hasCancelled, hasFilled bool
	for _, o := range b.account.Orders(engine.Filter{}) {
		if _, isExit := b.original(o); isExit {
			hasBack = hasBack || o.ID > b.placed && o.Parent == 0 && (o.Status != engine.Canceled || o.Group != 0)
			hasCancelled = hasCancelled || o.Status == engine.Canceled && o.Group == 0
			hasFilled = hasFilled || o.Filled > 0 || o.Parent != 0
		}
	}
	held, open := b.held(), b.account.Open(engine.Filter{})
	check(!result.GetComplete() || b.seemsDust(held), "complete, but the position is open")
	for _, p := range result.GetPositions() {
		if p.GetSymbol() != b.instrument.Symbol { // a dedicated account has a line for each symbol whose balance is unknown
			check(p.GetQuantity() == "0", "a position in "+p.GetSymbol())
			continue
		}
		notes, remaining, inDoubt := strings.Join(p.GetNotes(), "; "), parseNumber(p.GetRemaining()), parseNumber(p.GetInDoubt())
		says := func(texts ...string) bool {
			return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(notes, text) })
		}
		switch p.GetOutcome() {
		case warderv1.CloseOutcome_CLOSE_OUTCOME_CLOSED:
			check(held < b.size/100, "closed")
			check(len(open) == 0 || !result.GetComplete(), "closed, but orders are open")
		case warderv1.CloseOutcome_CLOSE_OUTCOME_DUST:
			check(b.seemsDust(held), "dust")
			check(len(open) == 0 || says("stay open"), "dust, but orders are open")
		default:
			check(hasBlindSpots || hasFilled || math.Abs(remaining-held) <= inDoubt+b.size/100, "the remaining size")
		}
		check(!says(" is back") || hasBack, "an exit is back")
		check(!says("the stops stay open") || !hasCancelled, "the stops stay open")
		check(!says("NOT BACK") || b.isWorse() || b.isDust(held) || inDoubt > 0 || hasFilled || hasBlindSpots, "an exit is not back")
		check(!b.isWorse() || says("NOT BACK", "MAY NOT BE OPEN", "COVERS ONLY"), "silence about a missing exit")
	}
	return wrong
}

func parseNumber(text string) (number float64) {
	_, _ = fmt.Sscan(cmp.Or(text, "0"), &number) // the node has formatted it
	return number
}

// brokenPromises checks the end of a run that was watched. It ends all faults of the market, and lets every open order fill.
func (b *protectedBot) brokenPromises() (broken []string) {
	alerts := b.lostStops()
	for _, gap := range b.longGaps {
		if len(alerts) == 0 || alerts[0].GetRaisedAt().AsTime().After(gap.Add(reportTime)) {
			broken = append(broken, fmt.Sprintf("the position was worse protected from %s on, and the alerts are %v", gap.Format(time.StampMilli), alerts))
		}
	}
	for _, o := range b.account.Open(engine.Filter{}) {
		if _, isExit := b.original(o); !isExit && o.Side == engine.Sell && len(alerts) == 0 {
			broken = append(broken, fmt.Sprintf("the open order %d is like none of the exits", o.ID))
		}
	}
	if b.isFutures() { // the bot's own plain exit can reverse a position; falseReports checks that a complete result has left none
		b.account.Cancel(engine.Filter{Match: func(o engine.Order) bool { return o.ID <= b.placed && !o.Reduces() }})
	}
	b.setRules(engine.Rules{})
	b.account.SetFillShare(1)
	for _, factor := range []float64{0.5, 2} {
		b.stub.Market().Swing(b.instrument.Base, factor)
	}
	if held := b.held(); held < -1e-9 {
		broken = append(broken, fmt.Sprintf("%g more than the position can be sold", -held))
	}
	return broken
}

// describeOrders lists the books for a failure.
func (b *protectedBot) describeOrders() (text string) {
	for _, o := range b.account.Orders(engine.Filter{}) {
		text += fmt.Sprintf("\n  %d %s %s %g at %g, trigger %g/%d, trail %g: %s, filled %g, %s to %s", o.ID, o.List, o.Side, o.Qty, o.Price, o.Trigger, o.When, o.Trail,
			o.Status, o.Filled, o.Created.Format("04:05.000"), o.Updated.Format("04:05.000"))
	}
	return text
}
