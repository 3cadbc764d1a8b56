package broker_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/fixsession"
)

func TestAnswersToFIXOrders(t *testing.T) {
	const (
		order    = "> 35=D|11=a|55=X|54=1|38=1|40=2|44=10"
		accepted = "35=8|11=a|37=7|150=0|39=0|55=X|54=1|38=1.000|44=10.00"
		rejected = "35=8|11=a|37=NONE|150=8|39=8"
		batch    = "> 35=U6|8014=l|73=2|11=a|55=X|54=1|38=1|40=1|11=b|55=X|54=1|38=1|40=1"
		pair     = "> 35=E|25014=l|1385=1|73=2|11=a|55=X|54=2|38=1|40=3|1102=8|25010=1|25011=2|25012=1|25013=2|11=b|55=X|54=2|38=1|40=2|44=12|25010=1|25011=1|25012=0|25013=2"
	)
	// A line with ">" is the bot's, and the first has the number 2. want is about the bot's last order.
	for _, c := range []struct {
		name, profile string
		lines         []string
		want          string
	}{
		{"accepted", "fix", []string{order, accepted}, "id 7"},
		{"filled at once", "fix 4.2", []string{order, "35=8|11=a|37=7|20=0|150=2|39=2"}, "id 7"},
		{"rejected", "fix", []string{order, rejected}, "rejected"},
		{"session reject", "binance", []string{order, "35=3|45=2|25016=-1121"}, "rejected"},
		{"business reject by ID", "kraken", []string{order, "35=j|379=a"}, "rejected"},
		{"reject of another message", "fix", []string{order, "35=j|45=1|379=a"}, "waits"},
		{"timeout at the exchange", "binance", []string{order, "35=3|45=2|25016=-1007"}, "unknown"},
		{"another order with the ID", "binance", []string{order, strings.Replace(accepted, "38=1.000", "38=2", 1)}, "waits"},
		{"a repeated report", "fix", []string{order, rejected + "|43=Y"}, "waits"},
		{"a status report", "fix", []string{order, "35=8|11=a|150=I|39=8"}, "waits"},
		{"a refused cancellation", "fix", []string{order, "35=9|11=a|39=8"}, "waits"},
		{"a request with the ID before", "fix", []string{"> 35=H|11=a", order, rejected}, "unknown"},
		{"a request with the ID after", "fix", []string{order, "> 35=H|11=a", rejected}, "unknown"},
		{"an ID that is used again", "fix", []string{order, accepted, order, rejected}, "unknown"},
		{"a cancellation with the new order's ID", "binance", []string{"> 35=XCN|25034=a|11=a|55=X|54=1|38=1|40=1", rejected}, "unknown"},
		{"cancel and replace", "binance", []string{"> 35=XCN|25034=c|11=a|55=X|54=1|38=1|40=1", "35=9|11=c", "35=8|11=c|37=6|150=4", accepted}, "id 7"},
		{"change", "kraken", []string{"> 35=G|11=b|41=a|37=7|38=2", "35=8|11=b|41=a|37=7|150=5|38=1"}, "id 7"},
		{"refused change", "coinbase-exchange", []string{"> 35=G|11=b|41=a|55=X|38=2", "35=9|11=b|41=a|434=2"}, "rejected"},
		{"half of a batch", "coinbase-exchange", []string{batch, accepted}, "waits"},
		{"batch", "coinbase-exchange", []string{batch, "35=8|11=b|37=8|150=0", rejected}, "batch [ 8]"},
		{"rejected batch", "coinbase-exchange", []string{batch, "35=U7|8014=l"}, "status 400"},
		{"pair", "binance", []string{pair, "35=N|25014=l|431=3|73=2|11=a", "35=8|11=b|37=8|150=0", "35=8|11=a|37=7|150=0"}, "id 7 and 8"},
		{"rejected pair", "binance", []string{pair, "35=N|25014=l|431=7"}, "rejected"},
		{"quote", "coinbase-exchange", []string{"> 35=S|117=q|55=X|132=1|134=1", "35=AI|117=q|297=5"}, "rejected"},
		{"Deribit's IDs", "deribit", []string{order, "35=8|11=7|41=a|37=7|150=I|39=0|44=9.5"}, "id 7"},
		{"Deribit's change", "deribit", []string{"> 35=G|41=7|38=2", "35=8|11=7|41=a|37=7|150=I|39=0"}, "status 200"},
		{"mass quote", "deribit", []string{"> 35=i|117=q|296=1|302=s|295=1|299=1|55=X|132=1|134=1", "35=b|117=q|297=0"}, "status 200"},
	} {
		r, request, signed, call := openFIX(t, c.profile), (*fixsession.Request)(nil), (*broker.Signed)(nil), (*broker.Call)(nil)
		for _, line := range c.lines {
			message, isBots := strings.CutPrefix(line, "> ")
			if !isBots {
				r.Read(fixOf(message))
				continue
			}
			nextCall, next, err := r.sign(fixOf(message))
			if err != nil {
				t.Fatalf("%s: %v", c.name, err)
			}
			r.seq++
			if waiting := r.Expect(next, r.seq); waiting != nil {
				request, signed, call = waiting, next, nextCall
			}
		}
		if got := describeFIXAnswer(request, signed, call); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// describeFIXAnswer writes what the order path learns.
func describeFIXAnswer(request *fixsession.Request, signed *broker.Signed, call *broker.Call) string {
	select {
	case <-request.Done():
	default:
		return "waits"
	}
	status, body := request.Answer()
	switch p := signed.Placement(status, body); {
	case p.Rejected:
		return "rejected"
	case call.BatchIDs(body) != nil:
		return fmt.Sprint("batch ", call.BatchIDs(body))
	case p.OrderID != "":
		return strings.TrimSuffix("id "+p.OrderID+" and "+p.SecondOrderID, " and ")
	case status >= 500:
		return "unknown"
	}
	return fmt.Sprint("status ", status)
}

func TestForgottenFIXRequestGetsNoAnswer(t *testing.T) {
	r := openFIX(t, "fix")
	_, signed, _ := r.sign(fixOf("35=D|11=a|55=X|54=1|38=1|40=1"))
	r.Forget(r.Expect(signed, 2))
	if in := r.Read(fixOf("35=8|11=a|37=7|150=F|39=2")); in.Answered != nil || !in.IsFill {
		t.Errorf("got %+v", in)
	}
	if in := r.Read(fixOf("35=8|11=b|37=8|150=0|39=0")); in.IsFill {
		t.Error("a new order is no fill")
	}
}
