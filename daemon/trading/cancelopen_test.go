package trading_test

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/testnode"
)

// putAt stores the exchange's key as the credential with the name of the profile.
func putAt(t testing.TB, n *testnode.Node, profile string, key stubexchange.Key, secret string, hasPassphrase bool) {
	t.Helper()
	fields := []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}, {Name: secret, Value: []byte(key.Secret)}}
	if hasPassphrase {
		fields = append(fields, &warderv1.SecretField{Name: "passphrase", Value: []byte(key.Passphrase)})
	}
	if _, err := n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{Namespace: "default", Name: profile, Profile: profile, Fields: fields}); err != nil {
		t.Fatal(err)
	}
}

// cancelOpenOrders cancels open orders, and returns one line for each credential.
func cancelOpen(t testing.TB, c *client.Client, scope *warderv1.HaltScope) []string {
	t.Helper()
	response, err := c.Risk.CancelOpenOrders(t.Context(), &warderv1.CancelOpenOrdersRequest{Scope: scope})
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for _, r := range response.GetResults() {
		outcome := strings.TrimPrefix(r.GetOutcome().String(), "OPEN_ORDERS_OUTCOME_")
		lines = append(lines, strings.TrimSpace(fmt.Sprintln(r.GetName(), outcome, strings.Join(r.GetSymbols(), ","), r.GetError())))
	}
	return lines
}

// TestOpenOrdersAreCancelledAtEveryExchange cancels the orders in all markets for which profiles describe it. The stub verifies the signatures.
func TestOpenOrdersAreCancelledAtEveryExchange(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		key, err := stubexchange.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		n, exchange := testnode.StartTradingWith(t, key)
		for _, name := range []string{"bybit", "kraken", "gate", "alpaca", "bitstamp", "luno", "htx", "bingx", "mexc"} {
			putAt(t, n, name, key, "secret", false)
		}
		for _, name := range []string{"okx", "kucoin", "bitget"} {
			putAt(t, n, name, key, "secret", true)
		}
		putAt(t, n, "coinbase", key, "ed25519_seed", false)
		_, err = n.Client.Credentials.PutCredential(t.Context(), &warderv1.PutCredentialRequest{ // has no orders, and so no result
			Namespace: "default", Name: "github", Profile: "github", Fields: []*warderv1.SecretField{{Name: "api_key", Value: []byte(key.ID)}},
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, market := range []string{
			"binance", "bybit", "okx", "kraken", "kucoin", "gate", "bitget", "coinbase", "alpaca", "bitstamp", "htx", "bingx", "mexc",
		} {
			for range 25 { // more than one batch at OKX
				exchange.AddOpenOrder(market, "BTC-USDT")
			}
			exchange.AddOpenOrder(market, "ETH-USDT")
		}
		for _, market := range []string{"binance", "bybit", "kucoin", "gate", "bitget"} {
			exchange.AddOpenOrder(market+"-futures", "XRP-USDT")
		}
		want := []string{
			"alpaca CANCELED BTC-USDT,ETH-USDT", "binance CANCELED BTC-USDT,ETH-USDT,XRP-USDT", "bitget CANCELED BTC-USDT,ETH-USDT,XRP-USDT",
			"bitstamp CANCELED BTC-USDT,ETH-USDT", "bybit CANCELED BTC-USDT,ETH-USDT,XRP-USDT", "coinbase CANCELED BTC-USDT,ETH-USDT",
			"gate CANCELED BTC-USDT,ETH-USDT,XRP-USDT", "luno NOT_SUPPORTED", "kraken CANCELED BTC-USDT,ETH-USDT",
			"kucoin CANCELED BTC-USDT,ETH-USDT,XRP-USDT", "okx CANCELED BTC-USDT,ETH-USDT",
			"bingx CANCELED BTC-USDT,ETH-USDT", "htx CANCELED BTC-USDT,ETH-USDT", "mexc CANCELED BTC-USDT,ETH-USDT",
		}
		slices.Sort(want)
		if got := cancelOpen(t, n.Client, nil); !slices.Equal(got, want) {
			t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		if open := exchange.OpenOrders(); len(open) > 0 {
			t.Errorf("orders are still open: %v", open)
		}
		for i, line := range want {
			name, _, _ := strings.Cut(line, " ")
			if want[i] = name + " NONE_OPEN"; name == "luno" {
				want[i] = line
			}
		}
		if got := cancelOpen(t, n.Client, nil); !slices.Equal(got, want) {
			t.Errorf("without open orders: got\n%s", strings.Join(got, "\n"))
		}
	})
}

// TestWhoMayCancelOpenOrders checks the scope, the policies, the audit log, and what the caller learns about errors.
func TestWhoMayCancelOpenOrders(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		putKraken(t, n)
		exchange.AddOpenOrder("binance", "BTCUSDT")
		exchange.AddOpenOrder("binance", "ETHUSDT")
		check := func(name string, got []string, want ...string) {
			t.Helper()
			if len(got) != len(want) {
				t.Fatalf("%s: got %q, want %q", name, got, want)
			}
			for i := range want {
				if !strings.Contains(got[i], want[i]) {
					t.Errorf("%s: got %q, want %q", name, got[i], want[i])
				}
			}
		}
		monitor := n.Dial(t, n.Workload(t, "default", "monitor"))
		binance := &warderv1.HaltScope{Namespace: "default", Credential: "binance"}
		if _, err := monitor.Risk.CancelOpenOrders(t.Context(), &warderv1.CancelOpenOrdersRequest{Scope: binance}); err == nil {
			t.Error("a caller without the action trading.halt could cancel orders")
		}
		n.Permit(t, "default", "halt", `permit (principal, action == Action::"trading.halt", resource);`)
		check("without credential.use", cancelOpen(t, monitor, binance), "binance FAILED")
		n.Permit(t, "default", "use", `permit (principal, action == Action::"credential.use", resource) when { context.class == "read" };`)
		check("without the class cancel", cancelOpen(t, monitor, binance), "binance FAILED")
		if open := exchange.OpenOrders(); len(open) != 2 {
			t.Fatalf("orders were cancelled without permission; these are left: %v", open)
		}
		n.Permit(t, "default", "use", `permit (principal, action == Action::"credential.use", resource) when { ["read", "cancel"].contains(context.class) };`)
		check("one symbol", cancelOpen(t, monitor, &warderv1.HaltScope{Namespace: "default", Symbol: "btc-usdt"}), "binance CANCELED BTCUSDT", "kraken NONE_OPEN")
		if open := exchange.OpenOrders(); len(open) != 1 || open[0].Symbol != "ETHUSDT" {
			t.Errorf("these orders are open: %v; want one for ETHUSDT", open)
		}
		check("on the socket", cancelOpen(t, n.SocketClient(t), &warderv1.HaltScope{Broker: "binance"}), "binance CANCELED ETHUSDT")

		found, err := n.Client.Audit.SearchAudit(t.Context(), &warderv1.SearchAuditRequest{Action: "credential.use"})
		if err != nil {
			t.Fatal(err)
		}
		var records []string
		for _, entry := range found.GetEntries() {
			if r := entry.GetRecord(); r.GetBrokerMethod() == http.MethodDelete {
				records = append(records, fmt.Sprint(r.GetPrincipal().GetName(), " ", r.GetMethod(), " ", r.GetDecision()))
			}
		}
		check("the audit log", records, "monitor gateway/rest DECISION_DENY", "monitor gateway/rest DECISION_DENY", // one for each symbol
			"monitor gateway/rest DECISION_ALLOW", "monitor gateway/rest/outcome DECISION_ALLOW",
			"local-socket gateway/rest DECISION_ALLOW", "local-socket gateway/rest/outcome DECISION_ALLOW")

		_, err = n.Client.Risk.CancelOpenOrders(t.Context(), &warderv1.CancelOpenOrdersRequest{Scope: &warderv1.HaltScope{
			Identity: &warderv1.Principal{Kind: warderv1.PrincipalKind_PRINCIPAL_KIND_WORKLOAD, Namespace: "default", Name: "monitor"},
		}})
		if !errors.Is(err, client.ReasonError(warderv1.Reason_REASON_INVALID_ARGUMENT)) {
			t.Errorf("the orders of one identity: got %v, want a refusal", err)
		}
	})
}

// TestOpenOrdersThatCannotBeCancelled checks that no failure looks like success, and that one does not stop the others.
func TestOpenOrdersThatCannotBeCancelled(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		wrong := testnode.RealKey
		wrong.Secret = "aW52YWxpZGludmFsaWRpbnZhbGlk"
		putAt(t, n, "okx", wrong, "secret", true)
		putAt(t, n, "alpaca", wrong, "secret", false)
		putAt(t, n, "gate", testnode.RealKey, "secret", false)
		putAt(t, n, "bybit", testnode.RealKey, "secret", false)
		putAt(t, n, "bitget", testnode.RealKey, "secret", true)
		for _, market := range []string{"binance", "binance-futures", "gate", "bybit", "bitget", "okx"} {
			exchange.AddOpenOrder(market, "BTCUSDT")
		}
		for range 50 { // a full page, so Warder must read the next one too
			exchange.AddOpenOrder("bybit", "ETHUSDT")
		}
		exchange.Answer = func(r *stubexchange.Request) *stubexchange.Response {
			switch {
			case r.Host == "fapi.binance.com":
				return &stubexchange.Response{Status: http.StatusUnauthorized, Body: map[string]any{"code": -2015, "msg": "Invalid API-key, IP, or permissions for action."}}
			case r.Host == "api.gateio.ws" && r.Method == http.MethodDelete:
				return &stubexchange.Response{Status: http.StatusBadRequest, Body: map[string]any{"label": "BUSY", "message": "try later " + r.Header.Get("Key")}}
			case r.Path == "/api/v2/spot/trade/unfilled-orders":
				return &stubexchange.Response{Status: http.StatusOK, Body: map[string]any{"code": "00000", "renamed": []any{}}}
			}
			return nil
		}
		want := []string{
			"alpaca FAILED", "binance CANCELED BTCUSDT", "bitget FAILED  api.bitget.com/api/v2/spot/trade/unfilled-orders: the answer has no list",
			"bybit CANCELED BTCUSDT", `gate FAILED BTCUSDT api.gateio.ws: orders for BTCUSDT are still open`,
			"okx FAILED  www.okx.com/api/v5/trade/",
		}
		got := cancelOpen(t, n.Client, &warderv1.HaltScope{Namespace: "default", Symbol: "BTCUSDT"})
		for i := range want {
			if len(got) != len(want) || !strings.HasPrefix(got[i], want[i]) {
				t.Fatalf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
		if all := strings.Join(got, "\n"); !strings.Contains(all, "BUSY") || !strings.Contains(all, "Invalid Sign") || strings.Contains(all, testnode.RealKey.ID) {
			t.Errorf("want the exchanges' answers without the API key: %s", all)
		}
	})
}
