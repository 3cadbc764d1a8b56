package trading_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// TestOrdersMustPassHaltsAndLimits sends orders through the gateway, while an operator halts trading and limits the credential. The bot learns
// why an order is refused, and the exchange does not get it.
func TestOrdersMustPassHaltsAndLimits(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, exchange := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		order := b.Sign("POST", "/api/v3/order", testnode.LimitOrder) // has a value of 50
		check := func(name string, request client.BrokerRequest, refusal string) {
			t.Helper()
			got := b.Send(t, request)
			if refusal == "" && got.Outcome != gateway.Answered || refusal != "" && (got.Outcome != gateway.Refused || !strings.Contains(got.Body, refusal)) {
				t.Errorf("%s: got %+v, want a refusal with %q", name, got, refusal)
			}
		}
		check("an order", order, "")

		scope := &warderv1.HaltScope{Namespace: "default", Credential: "binance"}
		if _, err := n.Client.Risk.HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scope, Reason: "flash crash"}); err != nil {
			t.Fatal(err)
		}
		if halts := n.Metric(t, "warder_trading_halts"); halts != 1 {
			t.Errorf("the metric shows %d halts", halts)
		}
		check("an order while trading is halted", order, "flash crash")
		check("a cancellation while trading is halted", b.Sign("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1"), "")
		if _, err := n.Client.Risk.ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: scope}); err != nil {
			t.Fatal(err)
		}

		_, err := n.Client.Risk.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: "default", Name: "binance", Symbols: []string{"BTCUSDT"}, MaxOrderValue: "100",
			Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_DAY, Limit: "120"}},
		}})
		if err != nil {
			t.Fatal(err)
		}
		check("an order for another symbol", b.Sign("POST", "/api/v3/order", strings.Replace(testnode.LimitOrder, "BTC", "ETH", 1)), "ETHUSDT is not allowed")
		check("a large order", b.Sign("POST", "/api/v3/order", strings.Replace(testnode.LimitOrder, "0.001", "0.003", 1)), "at most 100, and this one has 150")
		check("an order within the limits", order, "")
		check("another order within the limits", order, "")
		check("an order beyond the limit of the day", order, "at most 120, of which 100 is used")

		found, err := n.Client.Audit.SearchAudit(t.Context(), &warderv1.SearchAuditRequest{Action: "credential.use"})
		if err != nil {
			t.Fatal(err)
		}
		for _, reason := range []string{"trading_halted", "limit_exceeded"} {
			if !strings.Contains(strings.ToLower(fmt.Sprint(found.GetEntries())), reason) {
				t.Errorf("the audit log has no refusal with the reason %s", reason)
			}
		}
		if orders := exchange.Orders(); len(orders) != 3 {
			t.Errorf("the exchange executed %d orders, want 3", len(orders))
		}
	})
}

// An order that did not reach the exchange gives back what it has used of the limits.
func TestUnsentOrdersDoNotCount(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		b := n.Bot(t, "bot")
		_, err := n.Client.Risk.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: "default", Name: "binance", Symbols: []string{"BTCUSDT"},
			Rates: []*warderv1.TradingRate{{Kind: warderv1.TradingRateKind_TRADING_RATE_KIND_VALUE_PER_DAY, Limit: "50"}}, // one order
		}})
		if err != nil {
			t.Fatal(err)
		}
		order := b.Sign("POST", "/api/v3/order", testnode.LimitOrder)
		unreachable := order
		unreachable.URL = strings.Replace(order.URL, "api.binance.com", "api4.binance.com", 1) // the stub does not have this host
		for _, c := range []struct {
			name    string
			request client.BrokerRequest
			want    gateway.Outcome
		}{{"the exchange is unreachable", unreachable, gateway.Unsent}, {"it is reachable again", order, gateway.Answered}, {"the limit is used up", order, gateway.Refused}} {
			if got := b.Send(t, c.request); got.Outcome != c.want {
				t.Errorf("%s: got %+v, want %s", c.name, got, c.want)
			}
		}
	})
}

// Policies and limits decide about each order of a batch, and the operator sees the orders and what decided.
func TestBatchIsDecidedOrderByOrder(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource) when { context has notional && context.notional <= 10000000000 };
		forbid (principal, action == Action::"credential.use", resource) when { context has symbol && context.symbol == "DOGE-USDT" };`)
		putAt(t, n, "okx", testnode.RealKey, "secret", true)
		if code, printed := n.RunCommand(t, "limit", "set", "default/okx", "--symbols", "BTC-USDT,ETH-USDT,DOGE-USDT"); code != 0 {
			t.Fatal(printed)
		}
		b := n.BotWith(t, "bot", "okx")
		const order = `{"instId":%q,"tdMode":"cash","side":"buy","ordType":"limit","sz":"1","px":%q}`
		for _, c := range []struct {
			symbol, price string
			outcome       gateway.Outcome
			shown         string
		}{
			{"ETH-USDT", "100", gateway.Answered, "within the credential's limit"},
			{"ETH-USDT", "101", gateway.Refused, "2 orders: buy 1 ETH-USDT at 101, buy 1 BTC-USDT at 100  refused: permission-denied"},
			{"DOGE-USDT", "1", gateway.Refused, "refused: permission-denied"},
			{"XRP-USDT", "1", gateway.Answered, "the credential's limit: the symbol XRP-USDT is not allowed"}, // the other order is sent
		} {
			got := b.Send(t, postToOKX(b, "/api/v5/trade/batch-orders", fmt.Sprintf("["+order+","+order+"]", "BTC-USDT", "100", c.symbol, c.price)))
			if got.Outcome != c.outcome {
				t.Errorf("%s at %s: got %+v, want %s", c.symbol, c.price, got, c.outcome)
			}
			if _, printed := n.RunCommand(t, "orders", "search", "--symbol", c.symbol); !strings.Contains(printed, c.shown) {
				t.Errorf("%s at %s: the operator sees\n%s\nwant %q", c.symbol, c.price, printed, c.shown)
			}
			if _, printed := n.RunCommand(t, "policy", "explain", "--incident", got.Header.Get(gateway.RequestHeader)); strings.Contains(printed, "before all facts") {
				t.Errorf("%s at %s: the notes were taken for facts:\n%s", c.symbol, c.price, printed)
			}
		}
		large := strings.Repeat(","+fmt.Sprintf(order, "BTC-USDT", "1"), 40)[1:]
		if got := b.Send(t, postToOKX(b, "/api/v5/trade/batch-orders", "["+large+"]")); got.Outcome != gateway.Answered {
			t.Errorf("more orders than an audit record describes: got %+v", got)
		}
	})
}
