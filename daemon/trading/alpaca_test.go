package trading_test

import (
	"net/http"
	"strings"
	"testing"

	"warder/api/client"
	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/testnode"
)

// Alpaca shows the prices of shares only to callers with a key, so the node reads them with the bot's credential.
func TestLimitsKnowThePricesOfSharesAtAlpaca(t *testing.T) {
	testnode.Test(t, func(t *testing.T) {
		n, _ := testnode.StartTrading(t)
		n.Permit(t, "default", "bots", `permit (principal, action == Action::"credential.use", resource);`)
		putAt(t, n, "alpaca", testnode.RealKey, "secret", false)
		_, err := n.Client.Risk.SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{
			Namespace: "default", Name: "alpaca", Symbols: []string{"AAPL"}, MaxOrderValue: "1000", MaxPriceDeviation: "5", MaxPosition: "1000",
		}})
		if err != nil {
			t.Fatal(err)
		}
		b := n.BotWith(t, "bot", "alpaca")
		for _, c := range []struct{ name, order, refusal string }{
			{"a purchase", `"side":"buy","type":"market","qty":"3"`, ""},
			{"a large purchase", `"side":"buy","type":"market","qty":"6"`, "this one has 1200"},
			{"a purchase past the position limit", `"side":"buy","type":"market","qty":"3"`, "all long positions"},
			{"a sale far below the market", `"side":"sell","type":"limit","qty":"3","limit_price":"100"`, "50% worse"},
			{"a sale of the owner's shares", `"side":"sell","type":"market","qty":"4"`, "own"},
			{"a sale of the bot's shares", `"side":"sell","type":"market","qty":"3"`, ""},
		} {
			got := b.Send(t, client.BrokerRequest{
				Method: "POST", URL: "https://api.alpaca.markets/v2/orders", Body: []byte(`{"symbol":"AAPL","time_in_force":"day",` + c.order + "}"), Lease: b.Text,
				Header: http.Header{"Content-Type": {"application/json"}, "Apca-Api-Key-Id": {b.Key}, "Apca-Api-Secret-Key": {b.Secret}},
			})
			if (got.Outcome == gateway.Answered) != (c.refusal == "") || !strings.Contains(got.Body, c.refusal) {
				t.Errorf("%s: got %+v, want %q", c.name, got, c.refusal)
			}
		}
	})
}
