package detect_test

import (
	"encoding/json"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

const (
	day   = 24 * time.Hour
	maker = "workload:sim/maker"
	grid  = "workload:sim/grid"
)

var monday = time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)

// throughJSON returns a value as another node reads it.
func throughJSON[T any](t testing.TB, value T) (decoded T) {
	text, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(text, &decoded)
	}
	if err != nil {
		t.Fatal(err)
	}
	return decoded
}

func newDetector() *detect.Detector {
	return detect.New(nil, monday, func(string, string) bool { return false })
}

func amount(text string) money.Amount {
	parsed, _ := money.ParsePlain(text)
	return parsed
}

func sale(qty, trigger string) *trade.OrderFacts {
	return &trade.OrderFacts{Symbol: "BTCUSDT", Side: "sell", Qty: amount(qty), Trigger: trigger, Kind: trade.Spot, List: "stops"}
}

// account is a detector with one bot. Each step takes ten minutes.
type account struct {
	t         *testing.T
	detector  *detect.Detector
	collector *detect.Collector
	now       time.Time
}

func newAccount(t *testing.T) *account {
	return &account{t, newDetector(), detect.NewCollector("n"), monday.Add(time.Hour)}
}

func (a *account) step() (findings []detect.Finding) {
	findings = a.detector.Step(a.now, throughJSON(a.t, a.collector.Take()))
	a.now = a.now.Add(10 * time.Minute)
	return append(findings, a.detector.Step(a.now, nil)...)
}

func (a *account) add(r detect.Request) {
	r.Identity, r.Credential, r.Time = grid, "sim/grid", a.now
	a.collector.Add(&r)
}

func (a *account) send(order *trade.OrderFacts, id string) {
	r := detect.Request{Time: a.now}
	r.AddOrder("a", order, trade.Placement{OrderID: id})
	a.add(r)
}

func (a *account) list(id, symbol, side string, qty float64) {
	a.collector.AddReviewed("sim/grid", []detect.ListedOrder{{ID: id, Symbol: symbol, Side: side, Qty: qty, Value: qty * 60_000, Created: a.now}}, a.now)
}

func (a *account) review(open ...string) {
	a.collector.EndReview("sim/grid", detect.Reconciliation{Time: a.now, Open: open, Symbols: []string{"BTC/USDT"}})
}

func TestWhatExcusesASale(t *testing.T) {
	const foreign, blind = detect.ForeignOrder, detect.Blind
	stop := func(a *account) { a.send(sale("1.5", "50000"), "s"); a.step() }
	for name, c := range map[string]struct {
		before func(*account)
		want   detect.Kind
	}{
		"its ID":          {func(a *account) { a.send(sale("1.5", ""), "7") }, ""},
		"another ID":      {func(a *account) { a.send(sale("1.5", ""), "8") }, foreign},
		"a lost answer":   {func(a *account) { a.send(sale("1.5", ""), "") }, ""},
		"an old one":      {func(a *account) { a.send(sale("1.5", ""), ""); a.step() }, foreign},
		"a smaller one":   {func(a *account) { a.send(sale("0.01", ""), "") }, foreign},
		"a stop":          {stop, ""},
		"a smaller stop":  {func(a *account) { a.send(sale("0.01", "50000"), "s") }, foreign},
		"a larger stop":   {func(a *account) { a.send(sale("3", "50000"), "s") }, foreign},
		"an open stop":    {func(a *account) { stop(a); a.review("s"); a.step(); a.review() }, ""},
		"an ended stop":   {func(a *account) { stop(a); a.review(); a.step() }, foreign},
		"a fired stop":    {func(a *account) { stop(a); a.list("6", "BTCUSDT", "sell", 1.5); a.step() }, foreign},
		"a cancelled one": {func(a *account) { stop(a); a.add(detect.Request{Cancelled: "s"}) }, foreign},
		"an enlarged stop": {func(a *account) {
			a.send(sale("0.5", "50000"), "s")
			a.send(&trade.OrderFacts{Qty: amount("1.5"), Amends: true, AmendedID: "s"}, "s")
		}, ""},
		"a stop to buy": {func(a *account) {
			a.send(&trade.OrderFacts{Symbol: "BTCUSDT", Side: "buy", Qty: amount("1.5"), Trigger: "1"}, "s")
		}, foreign},
		"another symbol": {func(a *account) {
			a.send(&trade.OrderFacts{Symbol: "ETHUSDT", Side: "sell", Qty: amount("1.5"), Trigger: "1"}, "s")
		}, foreign},
		"an attached stop": {func(a *account) {
			a.send(&trade.OrderFacts{Symbol: "BTCUSDT", Side: "buy", Qty: amount("2"), Attached: []trade.OrderFacts{*sale("0", "50000")}}, "8")
		}, ""},
		"a strategy":      {func(a *account) { a.add(detect.Request{SpawnsOrders: true}) }, blind},
		"too many orders": {func(a *account) { a.add(detect.Request{Orders: make([]detect.Order, 201)}) }, blind},
	} {
		a := newAccount(t)
		c.before(a)
		a.list("7", "BTCUSDT", "sell", 1.5)
		if got := a.step(); len(got) != min(len(c.want), 1) || len(got) > 0 && got[0].Kind != c.want {
			t.Errorf("%s: got %+v, want %q", name, got, c.want)
		}
	}
}

func TestAStopThatIsStillOpenExcusesNothing(t *testing.T) {
	a := newAccount(t)
	a.send(sale("1.5", "50000"), "s")
	a.step()
	a.list("7", "BTCUSDT", "sell", 1.5)
	a.now = a.now.Add(time.Minute)
	if a.review("s"); len(a.step()) != 1 {
		t.Error("the sale is not reported")
	}
}

func TestASmallForeignOrderHidesNoLargeOne(t *testing.T) {
	a := newAccount(t)
	a.list("1", "BTCUSDT", "sell", 0.001)
	small := a.step()
	a.list("2", "BTCUSDT", "sell", 1.5)
	large := a.step()
	if len(small) != 1 || len(large) != 1 || small[0].Subject() == large[0].Subject() ||
		!strings.Contains(small[0].Summary, "sell 0.001 BTCUSDT (value 60)") || !strings.Contains(large[0].Summary, "sell 1.5 BTCUSDT (value 90000)") {
		t.Errorf("got %+v and %+v", small, large)
	}
}

func TestABotMayCloseWhatItHasBuilt(t *testing.T) {
	for _, c := range []struct {
		kind        trade.MarketKind
		enter, exit string
	}{{trade.Spot, "buy", "sell"}, {trade.Futures, "buy", "sell"}, {trade.Futures, "sell", "buy"}} {
		for _, last := range []struct {
			side, qty string
			alerts    int
		}{{c.exit, "1", 0}, {c.exit, "2", 1}, {c.enter, "1", 1}} {
			a := newAccount(t)
			for range 10 {
				a.send(&trade.OrderFacts{Symbol: "BTCUSDT", Side: c.enter, Qty: amount("0.1"), Kind: c.kind}, "1")
				a.step()
				a.now = a.now.Add(day - 10*time.Minute)
			}
			a.send(&trade.OrderFacts{Symbol: "BTCUSDT", Side: last.side, Qty: amount(last.qty), Kind: c.kind}, "2")
			if got := a.step(); len(got) != last.alerts {
				t.Errorf("%v, then %v: got %+v", c, last, got)
			}
		}
	}
}

func TestALastingChangeBecomesUsual(t *testing.T) {
	d, collector, daysWithAlerts := newDetector(), detect.NewCollector("n"), ""
	for i, orders := range []int{1000, 20, 20, 20, 20, 20, 20, 20, 20, 20, 20, 20, 20, 20, 20, 200, 200, 200, 200, 200} {
		now := monday.Add(time.Duration(i) * day)
		collector.Add(&detect.Request{Identity: grid, Credential: "sim/grid", Time: now, Orders: make([]detect.Order, orders)})
		daysWithAlerts += strconv.Itoa(len(d.Step(now, collector.Take())))
	}
	if want := "00000000000000011100"; daysWithAlerts != want {
		t.Errorf("the alerts of each day are %s, want %s", daysWithAlerts, want)
	}
}

func TestRecordsStayBounded(t *testing.T) {
	d, collector, long := newDetector(), detect.NewCollector("n"), strings.Repeat("x", 56)
	for i := range 6000 {
		now, name := monday.Add(time.Duration(i/300)*day), long+strconv.Itoa(i)
		r := detect.Request{ID: name, Time: now, Identity: grid, Credential: "sim/" + name, Certificate: 1, Address: netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), ReadsSecret: true}
		collector.Add(&r)
		r.ReadsSecret, r.SpawnsOrders, r.Orders = false, true, []detect.Order{{Symbol: long + strconv.Itoa(i%100), Qty: 1.0 / 3}}
		if collector.Add(&r); i%300 == 299 {
			d.Step(now, collector.Take())
		}
	}
	changed, _ := d.Changes()
	if text, err := json.Marshal(changed); err != nil || len(text) > 64<<10 {
		t.Errorf("the baseline has %d bytes, %v", len(text), err)
	}
}

func TestAJumpStopsEntriesForAMoment(t *testing.T) {
	var feeds detect.Feeds
	price, now := 100.0, monday
	check := func(next float64) string {
		price, now = next, now.Add(time.Second)
		return feeds.Check(detect.Source{}, now, func() (string, detect.Peek) { return "", func() (float64, bool) { return price, true } })
	}
	for i := range 40 {
		if got := check(100 + float64(i%2)); got != "" {
			t.Fatalf("a usual price %s", got)
		}
	}
	if got := check(50); !strings.Contains(got, "jumped from 101 to 50") || len(feeds.Step(now)) != 1 || len(feeds.Step(now)) != 0 {
		t.Errorf("after the jump, the price %q", got)
	}
	if now = now.Add(30 * time.Second); check(50.1) != "" {
		t.Error("the new price is still suspect")
	}
}

// BenchmarkOrder measures what an order costs its node and the leader, at 100 orders in a second.
func BenchmarkOrder(b *testing.B) {
	d, collector, now, count := newDetector(), detect.NewCollector("n"), monday, 0
	for b.Loop() {
		now = now.Add(10 * time.Millisecond)
		collector.Add(&detect.Request{
			Time: now, Identity: maker, Credential: "sim/maker", Certificate: 1, Address: netip.IPv6Loopback(),
			Orders: []detect.Order{{ID: strconv.Itoa(count), Symbol: "BTC", Side: "buy", Qty: 1, Price: 1}},
		})
		if count++; count%500 == 0 {
			d.Step(now, collector.Take())
		}
	}
}
