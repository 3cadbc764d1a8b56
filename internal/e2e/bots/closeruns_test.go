package bots_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

func closingMarkets(t *testing.T) []*twinMarket {
	return slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool { return len(m.exchange.profile.Account.Closing.Orders) == 0 })
}

// TestCloseUnderFaults closes a position with random exits while random things go wrong. Each position must end closed, protected as before, or
// reported within ten seconds. None of the owner's coins may be sold, and no report may be false. With -short, it has one run.
//
//suite:slow
func TestCloseUnderFaults(t *testing.T) {
	t.Parallel()
	markets, runs := closingMarkets(t), 1000
	if testing.Short() {
		markets, runs = sample(t, markets), 1
	}
	ends := map[string]int{}
	for n := range runs {
		m := markets[n%len(markets)]
		t.Run(fmt.Sprintf("%04d-%s", n, m.title), func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				ends[closeUnderFaults(t, m)]++
			})
		})
	}
	t.Log(ends)
	for _, end := range []string{"closed", "untouched", "put back", "reported"} {
		if total := ends["closed"] + ends["untouched"] + ends["put back"] + ends["reported"]; total == 1000 && ends[end] < 30 {
			t.Errorf("only %d positions have ended as %s", ends[end], end)
		}
	}
}

// closingTrouble is something that goes wrong.
type closingTrouble struct {
	name   string
	happen func(*protectedBot) (end func())
	// isHarmless means that closing must succeed if the trouble is there from the start. blinds means that the node can miss the latest state.
	isHarmless, blinds bool
}

func randomTrouble(random *rand.Rand, b *protectedBot) closingTrouble {
	withRules := func(r engine.Rules, isHarmless bool) closingTrouble {
		return closingTrouble{name: fmt.Sprintf("rules %+v", r), isHarmless: isHarmless, happen: func(b *protectedBot) func() { b.setRules(r); return nil }}
	}
	withFault := func(name string, f stubexchange.Fault) closingTrouble {
		if f.Count = pick(random, 1, 1, 1, 2, 3, 0); f.Count == 0 {
			f.For = pick(random, 3*time.Second, 20*time.Second)
		}
		name = fmt.Sprintf("%s for the endpoints %05b, count %d, for %s", name, f.Endpoints, f.Count, f.For)
		return closingTrouble{name: name, blinds: f.Endpoints&stubexchange.Reads != 0, happen: func(b *protectedBot) func() { return b.stub.AddFault(f) }}
	}
	const orders, cancellations, reads, prices = stubexchange.Orders, stubexchange.Cancellations, stubexchange.Reads, stubexchange.Prices
	endpoints, isUnlisted := pick(random, orders, orders, cancellations, reads, prices, orders|reads, stubexchange.AllEndpoints), random.IntN(4) == 0
	switch random.IntN(14) {
	case 0, 1:
		status := pick(random, engine.OnlyReduce, engine.OnlyLimit, engine.OnlyLimit, engine.OnlyPost, engine.OnlyCancel, engine.Halted)
		return withRules(engine.Rules{Status: status, Band: 0.035, IsUnlisted: isUnlisted}, false)
	case 2:
		return withRules(engine.Rules{MaxMarketQty: roundQuantity(0.3*b.size, b.instrument), MaxMarketValue: 0.4 * stake, IsUnlisted: isUnlisted}, !isUnlisted)
	case 3:
		return withRules(engine.Rules{MinValue: pick(random, 0.2, 0.7, 2) * stake, Band: pick(random, 0.01, 0.04), IsUnlisted: isUnlisted}, false)
	case 4, 5, 6, 7:
		refusal := pick(random, stubexchange.PublishedErrors(b.exchange.name, b.instrument)...)
		executes := !refusal.IsClear && random.IntN(2) == 0
		return withFault(fmt.Sprintf("error %q, executed %t", refusal.Name, executes), stubexchange.Fault{Endpoints: orders, Error: &refusal, Executes: executes})
	case 8, 9:
		failure := pick(random, stubexchange.Busy, stubexchange.RateLimited, stubexchange.Disconnected, stubexchange.AnswerLost)
		return withFault(fmt.Sprint("failure ", failure), stubexchange.Fault{Endpoints: endpoints, Failure: failure})
	case 10:
		delay := pick(random, 2*time.Second, 6*time.Second, 12*time.Second)
		return withFault(fmt.Sprint("delay ", delay), stubexchange.Fault{Endpoints: endpoints, Delay: delay, Failure: pick(random, 0, stubexchange.Disconnected)})
	case 11, 12:
		factor := pick(random, 0.955, 0.9, 0.9, 1.04)
		return closingTrouble{name: fmt.Sprint("price times ", factor), happen: func(b *protectedBot) func() { b.movePrice(factor); return nil }}
	}
	return closingTrouble{name: "partial fills and late positions", blinds: true, happen: func(b *protectedBot) func() {
		b.account.SetFillShare(0.5)
		b.account.SetPositionLag(3 * time.Second)
		return nil
	}}
}

// randomExits returns a stop, a take-profit, or both.
func randomExits(t *testing.T, random *rand.Rand, m *twinMarket) []string {
	if m.isHedged || !hasStops(m) { // passivbot places no stops
		return []string{"limit-profit"}
	}
	kinds := slices.Sorted(maps.Keys(exitKinds(t, m)))
	isProfit := func(kind string) bool { return strings.HasSuffix(kind, "-profit") }
	stop := pick(random, slices.DeleteFunc(slices.Clone(kinds), isProfit)...)
	profit := pick(random, slices.DeleteFunc(kinds, func(kind string) bool { return !isProfit(kind) })...)
	return pick(random, []string{stop}, []string{stop}, []string{stop, profit}, []string{stop, profit}, []string{profit})
}

// closeUnderFaults does one run, and returns how it has ended.
func closeUnderFaults(t *testing.T, m *twinMarket) (end string) {
	random := seedtest.Rand(t)
	if m.isFutures() {
		m = m.as(pick(random, m.styles()...))
	}
	isDedicated, kinds := random.IntN(3) == 0, randomExits(t, random, m)
	b := enterWithExits(t, newTwin(t, m), isDedicated, kinds...)

	var story []string
	var mu sync.Mutex
	var ends []func()
	mustClose, hasBlindSpots, isOver := true, false, false
	for range 1 + random.IntN(3) {
		trouble := randomTrouble(random, b)
		happen := func() {
			mu.Lock()
			defer mu.Unlock()
			if !isOver {
				ends = append(ends, trouble.happen(b))
			}
		}
		moment, n := pick(random, 0, stubexchange.Cancellations, stubexchange.Orders, stubexchange.Orders, stubexchange.Reads), pick(random, 1, 1, 2)
		if moment == stubexchange.Reads {
			n = 1 + random.IntN(15)
		}
		if moment == 0 {
			happen()
		} else {
			b.beforeRequest(n, moment, happen)
		}
		mustClose, hasBlindSpots = mustClose && trouble.isHarmless && moment == 0, hasBlindSpots || trouble.blinds
		story = append(story, fmt.Sprintf("%s, before request %d to %05b", trouble.name, n, moment))
	}

	stopWatching, began := b.watch(), time.Now()
	reply, err := b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()})
	took, result := time.Since(began), &warderv1.CloseResult{}
	var broken []string
	if err == nil {
		result = reply.GetResults()[0]
		broken = b.falseReports(result, hasBlindSpots)
	} else if took < 30*time.Second { // the tests' client gives up then
		broken = append(broken, err.Error())
	}
	if mustClose && !result.GetComplete() {
		broken = append(broken, "nothing has hindered closing")
	}
	wasClosed, hasNewOrders := b.isDust(b.held()), slices.ContainsFunc(b.account.Open(engine.Filter{}), func(o engine.Order) bool { return o.ID > b.placed })
	time.Sleep(map[bool]time.Duration{true: 2 * time.Second, false: reportTime + time.Second}[wasClosed])
	alerts := b.lostStops()
	if len(alerts) > 0 && took < 5*time.Second && !strings.Contains(result.String(), "NOT") {
		broken = append(broken, fmt.Sprint("the result names no missing exit, but there is the alert ", alerts[0].GetSummary()))
	}
	end = map[bool]string{true: "put back", false: "untouched"}[hasNewOrders]
	if wasClosed {
		end = "closed"
	} else if len(alerts) > 0 {
		end = "reported"
	}

	if !result.GetComplete() && random.IntN(5) == 0 { // when the troubles are over, a repeat must close the position
		mu.Lock()
		isOver = true
		mu.Unlock()
		for _, end := range slices.DeleteFunc(ends, func(end func()) bool { return end == nil }) {
			end()
		}
		b.setRules(engine.Rules{})
		b.account.SetFillShare(1)
		if time.Sleep(5 * time.Second); strings.Contains(result.String(), "NOT") || strings.Contains(result.String(), "DOUBT") || err != nil {
			time.Sleep(5 * time.Minute)
		}
		if again, err := b.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}); err != nil || !again.GetResults()[0].GetComplete() || !b.isDust(b.held()) {
			broken = append(broken, fmt.Sprintf("the repeat has left %g: %v, %v", b.held(), again.GetResults(), err))
		}
	}
	stopWatching()
	held, orders := b.held(), b.describeOrders()
	if broken = append(broken, b.brokenPromises()...); len(broken) > 0 {
		result.NotCovered = nil
		t.Errorf("WARDER_SEED=%d, %s, dedicated %t, exits %s, after %s, %g of %g left\nfalse or broken: %s\ntroubles: %s\nresult: %v%s",
			seedtest.Seed(t), m.style, isDedicated, kinds, took, held, b.size, strings.Join(broken, "\n  "), strings.Join(story, "\n  "), result, orders)
	}
	return end
}
