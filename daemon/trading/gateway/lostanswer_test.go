package gateway

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/timing"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
)

// The exchange lists a purchase that looks like the bot's. It could be the owner's. If the bot may have caused the doubt, the purchase
// counts only with the request's client ID.
func TestOnlyALostAnswerOrAClientIDLetsASearchBringCoins(t *testing.T) {
	for name, c := range map[string]struct {
		result transportFunc
		isLost bool
	}{
		"a broken connection":       {failing(io.EOF), true},
		"a server's error":          {answering(http.StatusBadGateway, ""), true},
		"an unknown rejection":      {answering(http.StatusOK, `{"code":-9999}`), false},
		"a firewall's page":         {answering(http.StatusForbidden, "<html>"), false},
		"no time left for an order": {failing(context.DeadlineExceeded), false},
		"no memory for the answer":  {failing(ratelimit.ErrOverloaded), false},
	} {
		for _, clientID := range []string{"&newClientOrderId=one", ""} {
			t.Run(name+clientID, func(t *testing.T) {
				memnet.Test(t, func(t *testing.T) {
					sale := sellAfterUnclearPurchase(t, c.result, clientID)
					hasCoins := c.isLost || clientID != ""
					if (sale.Outcome == protocol.Answered) != hasCoins {
						t.Errorf("the sale got the outcome %s: %s", sale.Outcome, sale.Message)
					}
					if !hasCoins && !strings.Contains(sale.Message, "it has 0 of BTCUSDT after fees") {
						t.Errorf("the refusal is %q", sale.Message)
					}
				})
			})
		}
	}
}

// sellAfterUnclearPurchase sends a purchase, whose parameters end with clientID. Under a halt of entries, it then sells half of it.
func sellAfterUnclearPurchase(t *testing.T, result transportFunc, clientID string) Result {
	n := newTestNode(t, "binance")
	stub := must(stubexchange.New(stubexchange.Key{ID: realKey, Secret: "c2VjcmV0"}))
	n.answerHTTP(func(r *http.Request) string {
		r.URL.Host = r.Host
		response := must(stub.RoundTrip(r))
		defer response.Body.Close()
		return httpResponse("", string(must(io.ReadAll(response.Body))))
	})
	n.send(transportFunc(func(signed *broker.Signed) (Response, error) {
		_ = must(stub.RoundTrip(must(newRequest(t.Context(), &signed.Request)))).Body.Close()
		return result(signed)
	}), n.binance("POST", "/api/v3/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=0.002"+clientID))
	if clientID == "" {
		time.Sleep(timing.Publish) // until then, the purchase could be one that another node has not published yet
		n.now = time.Now()
	}
	must(n.cfg.Risk.Halts.Halt(t.Context(), risk.Halt{Reason: "a test", ReduceOnly: true}))
	return n.send(answering(http.StatusOK, "{}"), n.binance("POST", "/api/v3/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=0.001"))
}
