package broker_test

import (
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
)

// Brokers for binary options have no such code.
func TestEverySocketForOrdersCanSayTryAgain(t *testing.T) {
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		for _, s := range p.Sockets {
			trades := slices.ContainsFunc(s.Messages, func(row broker.Endpoint) bool { return row.Class == broker.ClassTrade })
			if trades && !p.TakesStakes() && !slices.ContainsFunc(s.Refusals, func(r broker.SocketRefusal) bool { return r.When == broker.WhenRateLimit }) {
				t.Errorf("the socket %s of %s has no refusal for rate-limit", s.Name, name)
			}
		}
	}
	refusal := streamAt(t, "ws-auth.kraken.com/").Refusal(framing.Frame{Data: []byte(`{"event":"addOrder","reqid":7}`)}, nil, true, "later")
	if got, want := string(refusal[0].Data), `{"event":"addOrderStatus","reqid":7,"status":"error","errorMessage":"EOrder:Rate limit exceeded: later"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestFIXRefusalsCanSayTryAgain(t *testing.T) {
	const order = "35=D|34=7|11=a|55=X|54=2|38=1|40=1"
	for _, c := range [][3]string{
		{"binance", order, "|25016=-1003|58=later"},
		{"kraken", order, "|58=EOrder:Rate limit exceeded: later"},
		{"deribit", order, "|58=too_many_requests: later"},
		{"coinbase-exchange", order, "|58=try again: later"},
		{"fix", order, "|58=try again: later"},
		{"fix", "35=ZZ|34=7", "|380=4|"},
	} {
		if got := fixText(openFIX(t, c[0]).TryAgain(fixOf(c[1]), "later", fixNow)[0]); !strings.Contains(got, c[2]) {
			t.Errorf("%s: got %s, want %s", c[0], got, c[2])
		}
	}
}
