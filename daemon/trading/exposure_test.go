package trading_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

func limitExposure(t testing.TB, n *testnode.Node, credential, value string, symbols ...string) error {
	_, err := n.Client.Risk.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
		Namespace: "default", Name: credential, Symbols: symbols, MaxCancelRatio: "90",
		Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_OPEN_EXPOSURE, Limit: value}},
	}})
	return err
}

func macOf(b *testnode.Bot, message string) []byte {
	mac := hmac.New(sha256.New, []byte(b.Secret))
	mac.Write([]byte(message))
	return mac.Sum(nil)
}

func postToOKX(b *testnode.Bot, path, body string) client.BrokerRequest {
	now := time.Now().UTC().Format("2006-01-02T15:04:05.000Z")
	return client.BrokerRequest{Method: "POST", URL: "https://www.okx.com" + path, Body: []byte(body), Lease: b.Text, Header: http.Header{
		"Content-Type": {"application/json"}, "Ok-Access-Key": {b.Key}, "Ok-Access-Passphrase": {string(b.Fields["passphrase"])},
		"Ok-Access-Timestamp": {now}, "Ok-Access-Sign": {base64.StdEncoding.EncodeToString(macOf(b, now+"POST"+path+body))},
	}}
}

func postToBybit(b *testnode.Bot, path, body string) client.BrokerRequest {
	now := fmt.Sprint(time.Now().UnixMilli())
	return client.BrokerRequest{Method: "POST", URL: "https://api.bybit.com" + path, Body: []byte(body), Lease: b.Text, Header: http.Header{
		"Content-Type": {"application/json"}, "X-Bapi-Api-Key": {b.Key}, "X-Bapi-Timestamp": {now}, "X-Bapi-Recv-Window": {"20000"},
		"X-Bapi-Sign": {hex.EncodeToString(macOf(b, now+b.Key+"20000"+body))},
	}}
}

// listOpenOrders answers with orders at Binance whose unfilled parts for BTCUSDT can increase positions by 1,000.
func listOpenOrders(r *stubexchange.Request) *stubexchange.Response {
	body, found := map[string]string{
		"/api/v3/openOrders": `[{"orderId":71,"symbol":"BTCUSDT","side":"BUY","origQty":"0.03","executedQty":"0.02","price":"40000.00","stopPrice":"0.00"},
			{"orderId":72,"symbol":"BTCUSDT","side":"BUY","origQty":"0.005","executedQty":"0","price":"0.00","stopPrice":"80000"},
			{"orderId":73,"symbol":"ETHBTC","side":"BUY","origQty":"100","executedQty":"0","price":"0.03"}]`,
		"/fapi/v1/openOrders": `[{"orderId":74,"symbol":"BTCUSDT","side":"SELL","origQty":"0.003","executedQty":"0","price":"60000","reduceOnly":false},
			{"orderId":75,"symbol":"BTCUSDT","side":"SELL","origQty":"1","executedQty":"0","price":"60000","reduceOnly":true}]`,
	}[r.Path]
	if !found {
		return nil
	}
	return &stubexchange.Response{Status: http.StatusOK, Body: json.RawMessage(body)}
}

// The node reads all markets, and counts the unfilled parts of orders for the limit's symbols. Package internal/e2e/bots tests the other exchanges.
func TestOpenExposureIsReadFromTheExchange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		exchange.Answer = listOpenOrders
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		for _, c := range []struct{ limit, refusal string }{{"1049", "of which 1000 is used, and the request needs 50"}, {"1050", ""}} {
			if err := limitExposure(t, n, "binance", c.limit, "BTCUSDT"); err != nil {
				t.Fatal(err)
			}
			if got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)); (got.Outcome == gateway.Answered) != (c.refusal == "") || !strings.Contains(got.Body, c.refusal) {
				t.Errorf("with a limit of %s: got %+v, want %q", c.limit, got, c.refusal)
			}
		}
		putAt(t, n, "bitrue", testnode.RealKey, "secret", false)
		err := limitExposure(t, n, "bitrue", "1000", "BTCUSDT")
		if err == nil || !strings.Contains(err.Error(), "cannot read the value of open orders at Bitrue") {
			t.Errorf("a limit that would refuse every order: got %v", err)
		}
	})
}

// The node reads the open orders on its own authority, so the bot needs no right to read.
func TestBotTradesWithinItsOpenExposure(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource) when { context.class != "read" };`)
		if err := limitExposure(t, n, "binance", "50", "BTCUSDT"); err != nil {
			t.Fatal(err)
		}
		b := n.Bot(t, "bot")
		if got := b.Send(t, b.Sign("POST", "/sapi/v1/margin/order", testnode.LimitOrder)); !strings.Contains(got.Body, "cannot see whether this kind of order is still open") {
			t.Errorf("an order that Binance lists elsewhere: got %+v", got)
		}
		window := time.Now().Truncate(10 * time.Minute)
		for range 2 {
			testnode.Eventually(t, "a filled order no longer counts", func() error {
				if got := b.Send(t, b.Sign("POST", "/api/v3/order", testnode.LimitOrder)); got.Outcome != gateway.Answered {
					return fmt.Errorf("got %+v", got)
				}
				return nil
			})
		}
		b.Send(t, b.Sign("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1"))
		shown, err := n.Client.Risk.GetLimit(t.Context(), &warderv1.GetLimitRequest{Namespace: "default", Name: "binance"})
		if err != nil {
			t.Fatal(err)
		}
		if l := shown.GetLimit(); time.Since(window) < 10*time.Minute && (l.GetOrdersSent() != 2 || l.GetCancelsSent() != 1) {
			t.Errorf("got %v, want 2 orders and 1 cancellation", l)
		}
	})
}

func TestOrdersWithAMisleadingValueAreRefused(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", permitBots)
		putAt(t, n, "bybit", testnode.RealKey, "secret", false)
		if err := limitExposure(t, n, "bybit", "1000", "BABYDOGEUSDT"); err != nil {
			t.Fatal(err)
		}
		b := n.BotWith(t, "bot", "bybit")
		for name, order := range map[string]string{
			"a quantity that is too large for Warder's numbers": `"orderType":"Limit","qty":"100000000000000","price":"0.000000001"`,
			"an amount of money that looks like few coins":      `"orderType":"Market","qty":"1001","triggerPrice":"1","orderFilter":"StopOrder"`,
		} {
			got := b.Send(t, postToBybit(b, "/v5/order/create", `{"category":"spot","symbol":"BABYDOGEUSDT","side":"Buy",`+order+`}`))
			if !strings.Contains(got.Body, "exceeds a trading limit") {
				t.Errorf("%s: got %+v", name, got)
			}
		}
	})
}
