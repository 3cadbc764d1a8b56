package detect

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhichListedOrderIsExpected(t *testing.T) {
	usual := Expected{Symbol: "BTCUSDT", Side: "sell", MinQty: 50, MaxQty: 100, Count: 1, From: noon, Until: noon}
	takes := func(e Expected, change func(*ListedOrder)) bool {
		return (&Account{Expected: []Expected{e}}).takeExpected(ruletest.With(ListedOrder{
			Symbol: "BTCUSDT", Side: "sell", Qty: 100, Created: noon,
		}, change))
	}
	ruletest.True(t, map[string]bool{
		"1 % more":                   takes(usual, func(o *ListedOrder) { o.Qty = 101 }),
		"the least":                  takes(usual, func(o *ListedOrder) { o.Qty = 50 }),
		"the list states no size":    takes(usual, func(o *ListedOrder) { o.Qty = 0 }),
		"the list states no side":    takes(usual, func(o *ListedOrder) { o.Side = "" }),
		"the request stated nothing": takes(Expected{Count: 1, From: noon, Until: noon}, nil),
		"30 seconds early":           takes(usual, func(o *ListedOrder) { o.Created = noon.Add(-30 * time.Second) }),
		"30 seconds late":            takes(usual, func(o *ListedOrder) { o.Created = noon.Add(30 * time.Second) }),
	})
	ruletest.False(t, map[string]bool{
		"2 % more": takes(usual, func(o *ListedOrder) { o.Qty = 102 }),
		"less":     takes(usual, func(o *ListedOrder) { o.Qty = 49 }),
		"earlier":  takes(usual, func(o *ListedOrder) { o.Created = noon.Add(-31 * time.Second) }),
		"later":    takes(usual, func(o *ListedOrder) { o.Created = noon.Add(31 * time.Second) }),
	})
	a := Account{
		Expected: []Expected{{Count: 1, Until: noon.Add(time.Hour)}, {Count: 1, Until: noon}, {Count: 1, Until: noon.Add(time.Minute)}},
	}
	a.takeExpected(&ListedOrder{Created: noon})
	ruletest.Equal(t, "the one that ends first is used up", a.Expected[1].Count, 0)
}

func TestWhichExpectationsAreCombined(t *testing.T) {
	usual := Expected{Symbol: "BTCUSDT", Side: "sell", MinQty: 2, MaxQty: 5, Count: 1, From: noon, Until: noon.Add(time.Minute)}
	can := func(change func(*Expected)) bool { return usual.canInclude(ruletest.With(usual, change)) }
	ruletest.True(t, map[string]bool{"one like it": can(nil)})
	ruletest.False(t, map[string]bool{
		"another symbol":    can(func(e *Expected) { e.Symbol = "ETHUSDT" }),
		"another side":      can(func(e *Expected) { e.Side = "buy" }),
		"a stop":            can(func(e *Expected) { e.Until = noon.Add(stopLife) }),
		"one after its end": can(func(e *Expected) { e.From = e.Until }),
		"it has an ID":      ruletest.With(usual, func(e *Expected) { e.ID = "1" }).canInclude(&usual),
	})
	sizes := func(least, most float64) [2]float64 {
		both := usual
		both.include(&Expected{MinQty: least, MaxQty: most})
		return [2]float64{both.MinQty, both.MaxQty}
	}
	ruletest.Equal(t, "a wider range", sizes(1, 9), [2]float64{1, 9})
	ruletest.Equal(t, "a narrower one", sizes(3, 4), [2]float64{2, 5})
	ruletest.Equal(t, "any size", sizes(0, 0), [2]float64{})
}

func TestAStopThatIsGoneFiresNoLater(t *testing.T) {
	isEnded := func(change func(*Expected)) bool {
		stop := Expected{ID: "1", IsListed: true, Symbol: "BTCUSDT", From: noon.Add(-31 * time.Second), Until: noon.Add(stopLife)}
		a := Account{Expected: []Expected{*ruletest.With(stop, change)}}
		a.noteOpenStops(&Reconciliation{Time: noon, Symbols: []string{"BTCUSDT"}})
		return a.Expected[0].Until.Equal(noon.Add(30 * time.Second))
	}
	ruletest.True(t, map[string]bool{"the list lacks it": isEnded(nil)})
	ruletest.False(t, map[string]bool{
		"no list would have it":      isEnded(func(e *Expected) { e.IsListed = false }),
		"another symbol was listed":  isEnded(func(e *Expected) { e.Symbol = "ETHUSDT" }),
		"it is too new for the list": isEnded(func(e *Expected) { e.From = noon.Add(-30 * time.Second) }),
	})
}

func TestWhenAPriceIsSuspect(t *testing.T) {
	usual := feed{price: 100, seen: noon, changed: noon, changes: 30, largestStep: 0.01}
	isSuspect := func(change func(*feed)) bool { return ruletest.With(usual, change).problem(noon) != "" }
	gets := func(price float64) func(*feed) {
		return func(f *feed) {
			f.peek = func() (float64, bool) { return price, true }
			f.sample(noon)
		}
	}
	others := func(a, b float64) func(*feed) {
		return func(f *feed) {
			f.compare("own", map[string]float64{"a": 100, "b": 100})
			f.compare("own", map[string]float64{"a": a, "b": b})
		}
	}
	ruletest.True(t, map[string]bool{
		"a minute old":               isSuspect(func(f *feed) { f.seen = noon.Add(-time.Minute) }),
		"unchanged for five minutes": isSuspect(func(f *feed) { f.changed = noon.Add(-5 * time.Minute) }),
		"a jump":                     isSuspect(gets(112)),
		"far from two others":        isSuspect(others(107, 107)),
	})
	ruletest.False(t, map[string]bool{
		"59 seconds old":                   isSuspect(func(f *feed) { f.seen = noon.Add(-59 * time.Second) }),
		"old, but Warder knows too little": isSuspect(func(f *feed) { f.seen, f.changes = noon.Add(-time.Hour), 29 }),
		"unchanged for less":               isSuspect(func(f *feed) { f.changed = noon.Add(-299 * time.Second) }),
		"it often rests for a minute":      isSuspect(func(f *feed) { f.changed, f.longestRest = noon.Add(-9*time.Minute), time.Minute }),
		"a step":                           isSuspect(gets(109)),
		"it often moves that far":          isSuspect(func(f *feed) { f.largestStep = 0.05; gets(112)(f) }),
		"near two others":                  isSuspect(others(104, 104)),
		"the others disagree":              isSuspect(others(107, 110)),
		"it has never agreed with them":    isSuspect(func(f *feed) { f.compare("own", map[string]float64{"a": 107, "b": 107}) }),
	})
}

func TestDoubtsMergeIfTheyOverlapAndHaveOneReason(t *testing.T) {
	count := func(from time.Duration, reason string) int {
		a := Account{Doubts: []Doubt{{noon, noon.Add(time.Minute), "a"}}}
		a.doubt(noon.Add(from), noon.Add(time.Hour), reason)
		return len(a.Doubts)
	}
	ruletest.Equal(t, "at its end", count(time.Minute, "a"), 1)
	ruletest.Equal(t, "after it", count(time.Minute+1, "a"), 2)
	ruletest.Equal(t, "before it", count(-1, "a"), 2)
	ruletest.Equal(t, "another reason", count(0, "b"), 2)
}
