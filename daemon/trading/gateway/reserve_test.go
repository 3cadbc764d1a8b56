package gateway

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

func TestPoliciesAndTheAuditLogSeeAnAddedFlag(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.answerHTTP(func(*http.Request) string { return httpResponse("", `[{"symbol":"BTCUSDT","positionAmt":"1"}]`) })
		must(n.cfg.Risk.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}))
		sell := func() (outcome protocol.Outcome, sent string) {
			url := fmt.Sprintf("https://fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1&timestamp=%d", time.Now().UnixMilli())
			result := n.send(transportFunc(func(signed *broker.Signed) (Response, error) {
				sent = signed.URL
				return Response{Status: http.StatusOK}, nil
			}), n.signed(wire.Request{Method: "POST", URL: url}))
			return result.Outcome, sent
		}
		if outcome, sent := sell(); outcome != protocol.Answered || !strings.Contains(sent, "?reduceOnly=true&") {
			t.Errorf("the outcome is %s, and the exchange got %q", outcome, sent)
		}
		if records := fmt.Sprint(n.access.AuditRecords(t)); !strings.Contains(records, "sent with the exchange's flag for exits") {
			t.Errorf("the audit log does not name the flag: %s", records)
		}
		for _, effect := range []string{"increases", "reduces"} {
			n.access.PutPolicy(t, "default", `permit (principal, action == Action::"credential.use", resource) when { context has effect && context.effect == "`+effect+`" };`)
			if outcome, sent := sell(); outcome != protocol.Refused {
				t.Errorf("with a policy only for what %s, the exchange got %q", effect, sent)
			}
		}
	})
}

// A client ID can pass to an entry before the exchange gets the amendment.
func TestAmendmentOfAnExitIsSentWithTheExchangesID(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.answerHTTP(func(r *http.Request) string {
			if strings.HasPrefix(r.URL.Path, "/sapi/") {
				return httpResponse("", `{"orders":[]}`)
			} else if r.URL.Path != "/fapi/v1/openOrders" {
				return httpResponse("", "[]")
			}
			const order = `"symbol":"BTCUSDT","side":"SELL","positionSide":"BOTH","type":"LIMIT","status":"NEW","origQty":"1","executedQty":"0","price":"9","stopPrice":"0","time":1800000000000`
			return httpResponse("", `[{`+order+`,"orderId":7,"clientOrderId":"exit","reduceOnly":true},{`+order+`,"orderId":8,"clientOrderId":"entry","reduceOnly":false}]`)
		})
		must(n.cfg.Risk.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}))
		for clientID, passes := range map[string]bool{"exit": true, "entry": false, "unknown": false} {
			url := fmt.Sprintf("https://fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&side=SELL&quantity=1&price=8&origClientOrderId=%s&timestamp=%d", clientID, time.Now().UnixMilli())
			var sent string
			n.send(transportFunc(func(signed *broker.Signed) (Response, error) {
				sent = signed.URL
				return Response{Status: http.StatusOK}, nil
			}), n.signed(wire.Request{Method: "PUT", URL: url}))
			if (sent != "") != passes || passes && (!strings.Contains(sent, "?orderId=7&") || strings.Contains(sent, "origClientOrderId")) {
				t.Errorf("%s: the exchange got %q", clientID, sent)
			}
		}
	})
}
