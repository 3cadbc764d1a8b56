package detect

import (
	"strings"
	"testing"
	"time"
)

var noon = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func TestWhenASilenceIsUnusual(t *testing.T) {
	const second, minute, old = time.Second, time.Minute, 100 * time.Hour
	const silent, gone = "has sent no request", "has not called"
	// All durations but ran and pause count back from now.
	for name, c := range map[string]struct {
		ran, pause, silence, agent, started, awake time.Duration
		want                                       string
	}{
		"a new bot after 74 seconds":          {ran: 30 * second, silence: 74 * second},
		"a new bot after 75 seconds":          {ran: 30 * second, silence: 75 * second, want: silent},
		"it ran for only 29 seconds":          {ran: 29 * second, silence: 10*minute - second},
		"the same after ten minutes":          {ran: 29 * second, silence: 10 * minute, want: silent},
		"three times its longest pause":       {ran: time.Hour, pause: minute, silence: 3 * minute},
		"more than that":                      {ran: time.Hour, pause: minute, silence: 3*minute + second, want: silent},
		"an old bot without an agent":         {ran: old, silence: 10*minute - second},
		"that bot after ten minutes":          {ran: old, silence: 10 * minute, want: silent},
		"an old bot whose agent reports":      {ran: old, silence: 76 * second, agent: second, want: silent},
		"the agent's report is too early":     {ran: old, silence: 76 * second, agent: 2 * second},
		"the agent is away for 74 seconds":    {ran: old, silence: 80 * second, agent: 74 * second},
		"the agent is away for 75 seconds":    {ran: old, silence: 80 * second, agent: 75 * second, want: gone},
		"the bot has long run without agent":  {ran: old, silence: 80 * second, agent: 80*second + 15*minute},
		"the leader has only just taken over": {ran: time.Hour, silence: time.Hour, started: 74 * second},
		"the cluster has only just come back": {ran: time.Hour, silence: time.Hour, awake: 74 * second},
		"the cluster is back for 75 seconds":  {ran: time.Hour, silence: time.Hour, awake: 75 * second, want: silent},
	} {
		ago := func(d time.Duration) (at time.Time) {
			if d > 0 {
				at = noon.Add(-d)
			}
			return at
		}
		b := &Baseline{Since: ago(c.silence + c.ran), LastTrade: Evidence{Time: ago(c.silence)}, Agent: ago(c.agent)}
		b.Pauses[0].Today = c.pause.Seconds()
		d := &Detector{started: ago(c.started), awake: ago(c.awake)}
		if got, _ := d.describeSilence(&watched{Baseline: b}, noon); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestWhoseSilenceRaisesAnAlert(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*watched)
		want   int
	}{
		"a bot with a position":   {func(*watched) {}, 1},
		"a bot without one":       {func(w *watched) { w.Credential = "flat" }, 0},
		"it has never traded":     {func(w *watched) { w.Credential = "" }, 0},
		"it was reported already": {func(w *watched) { w.ReportedSilent = true }, 0},
		"asked 59 seconds ago":    {func(w *watched) { w.askedForPosition = noon.Add(-59 * time.Second) }, 0},
		"asked a minute ago":      {func(w *watched) { w.askedForPosition = noon.Add(-time.Minute) }, 1},
		"an operator's one order": {func(w *watched) { w.Identity = "operator:ann" }, 0},
		"an operator's old bot":   {func(w *watched) { w.Identity, w.Since = "operator:ann", noon.Add(-72*time.Hour) }, 1},
	} {
		d := &Detector{holdsPosition: func(_, credential string) bool { return credential != "flat" }}
		w := &watched{Baseline: &Baseline{Identity: "workload:a/b", Credential: "a/b", Since: noon.Add(-2 * time.Hour)}}
		w.LastTrade.Time = noon.Add(-time.Hour)
		c.change(w)
		if d.checkSilence(w, noon); len(d.findings) != c.want {
			t.Errorf("%s: got %+v", name, d.findings)
		}
	}
}

func TestWhenAValueIsUnusual(t *testing.T) {
	for name, c := range map[string]struct {
		usual, value float64
		judge, want  bool
		nextUsual    float64
	}{
		"three times the usual": {10, 30, true, false, 30},
		"more than that":        {10, 31, true, true, 15},
		"while Warder learns":   {10, 31, false, false, 31},
		"below the floor":       {1, 11, true, false, 11},
		"at the floor":          {1, 12, true, true, 6},
	} {
		p := Peak{Past: []float64{c.usual, 0.5}, Day: dayOf(noon)}
		_, got := p.observe(noon, c.value, 12, c.judge)
		p.observe(noon, c.value, 12, false) // a day with an alert teaches nothing more
		if next := p.usual(noon.Add(24 * time.Hour)); got != c.want || next != c.nextUsual {
			t.Errorf("%s: unusual is %t, and tomorrow's usual value is %v", name, got, next)
		}
	}
}

func TestWhichOrderTakesARestingOne(t *testing.T) {
	for name, c := range map[string]struct {
		order Order
		want  bool
	}{
		"its price":                   {Order{Side: "buy", Price: 50, Qty: 1}, true},
		"a market order of its size":  {Order{Side: "buy", Qty: 100}, true},
		"a market order within 1 %":   {Order{Side: "sell", Qty: 101}, true},
		"a larger market order":       {Order{Side: "sell", Qty: 102}, false},
		"a smaller market order":      {Order{Side: "sell", Qty: 98}, false},
		"a purchase above its price":  {Order{Side: "buy", Price: 51, Qty: 100}, true},
		"a purchase below its price":  {Order{Side: "buy", Price: 49, Qty: 100}, false},
		"a sale below its price":      {Order{Side: "sell", Price: 49, Qty: 100}, true},
		"a sale above its price":      {Order{Side: "sell", Price: 51, Qty: 100}, false},
		"an order with no known size": {Order{Side: "sell"}, false},
	} {
		if got := c.order.takes(&Order{Price: 50, Qty: 100}); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestWhichOrderCanOnlyCloseAPosition(t *testing.T) {
	b := Baseline{Built: map[string]float64{"BTC": 100, "ETH": -100}}
	larger := Size{Symbol: "BTC", Side: "sell", Largest: 150}
	for name, c := range map[string]struct {
		order  Size
		recent []Size
		want   bool
	}{
		"a sale of the position":    {Size{Symbol: "BTC", Side: "sell", Largest: 101}, nil, true},
		"a larger sale":             {Size{Symbol: "BTC", Side: "sell", Largest: 102}, nil, false},
		"a further purchase":        {Size{Symbol: "BTC", Side: "buy", Largest: 1}, nil, false},
		"a purchase that covers":    {Size{Symbol: "ETH", Side: "buy", Largest: 100}, nil, true},
		"an amount of money":        {Size{Symbol: "BTC", Side: "sell", Largest: 1, InMoney: true}, nil, false},
		"after a purchase just now": {larger, []Size{{Symbol: "BTC", Side: "buy", Moved: 50}}, true},
		"after another sale":        {larger, []Size{{Symbol: "BTC", Side: "sell", Moved: 50}}, false},
		"after buying another coin": {larger, []Size{{Symbol: "ETH", Side: "buy", Moved: 50}}, false},
	} {
		if got := b.canClose(&c.order, c.recent); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
