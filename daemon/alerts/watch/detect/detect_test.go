package detect_test

import (
	"encoding/json"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"warder/daemon/alerts/watch/detect"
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

func TestAnOrderIsForeignOnlyIfAllIDsAreKnown(t *testing.T) {
	for name, c := range map[string]struct {
		sent detect.Request
		want int
	}{
		"own":                {detect.Request{Orders: []detect.Order{{ID: "7"}}}, 0},
		"foreign":            {detect.Request{Orders: []detect.Order{{ID: "8"}}}, 1},
		"answer was lost":    {detect.Request{LacksIDs: true}, 0},
		"stop was triggered": {detect.Request{SpawnsOrders: true}, 0},
		"too many orders":    {detect.Request{Orders: make([]detect.Order, 201)}, 0},
	} {
		d, collector, now := newDetector(), detect.NewCollector("n"), monday.Add(time.Hour)
		c.sent.Identity, c.sent.Credential, c.sent.Time = grid, "sim/grid", now
		collector.Add(&c.sent)
		collector.AddListed("sim/grid", detect.ListedOrder{ID: "7", Created: now}, now)
		if got := append(d.Step(now, throughJSON(t, collector.Take())), d.Step(now.Add(3*time.Minute), nil)...); len(got) != c.want {
			t.Errorf("%s: the findings are %+v", name, got)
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
