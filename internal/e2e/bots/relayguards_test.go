package bots_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/api/gateway"
	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// TestUnansweredMessages has a bot whose cancellations the exchange answers without an ID, as OKX answers a message that it cannot parse.
//
//suite:slow
func TestUnansweredMessages(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.stubs["bybit"].Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if strings.Contains(r.Body, "unreadable") {
				return &stubexchange.Response{Body: map[string]any{"retCode": 10001}}
			}
			return nil
		}
		f.startNode(t)
		s := f.newBybitSession(t)
		b := s.logIn(s.tradeSocket())
		const roomOfNetwork = 512
		for i := range roomOfNetwork + 1 {
			b.write(fmt.Sprintf(`{"reqId":"%d","op":"order.cancel","args":[{"category":"unreadable"}]}`, i))
		}
		b.expectFrame(fmt.Sprintf(`"reqId":"%d","retCode":10006`, roomOfNetwork))

		expectAnswer(t, b.buy(100, 0.01), gateway.Answered, `"orderId":"1"`)
		cancel := s.newRequest(s.random, "POST /v5/order/cancel", map[string]any{"category": "linear", "symbol": "BTCUSDT", "orderId": "1"}, order{})
		expectAnswer(t, s.send(cancel), gateway.Answered, `"retCode":0`)

		s.stub.DropSockets()
		b.expectEnd(1001, "check your orders")
		b = s.logIn(s.tradeSocket())
		retry(t, "there is room again", func() error {
			message := map[string]any{"reqId": "$message_id", "op": "order.cancel", "args": []any{map[string]any{"category": "linear"}}}
			if a := b.send(s.newRequest(s.random, "WS "+s.tradeSocket().URL, message, order{})); a.outcome != gateway.Answered {
				return fmt.Errorf("got %+v", a)
			}
			return nil
		})

		// A sealed node closes its connections, also one that waits for an answer. It then stops without that answer.
		b.write(`{"reqId":"last","op":"order.cancel","args":[{"category":"unreadable"}]}`)
		expectAnswer(t, b.buy(100, 0.01), gateway.Answered, `"retCode":0`)
		_, err := s.operator.System.Seal(t.Context(), &warderv1.SealRequest{})
		must(t, err)
		b.expectEnd(1012, "sealed")
	})
}

// TestProvokedErrorGivesNoCoins has a bot whose purchase gets an error that leaves its outcome unknown. Then the owner buys the same.
func TestProvokedErrorGivesNoCoins(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.stubs["bybit"].Answer = func(r *stubexchange.Request) *stubexchange.Response {
			if r.Param("op") == "order.create" {
				return &stubexchange.Response{Body: map[string]any{"reqId": r.Param("reqId"), "retCode": 10016}}
			}
			return nil
		}
		f.startNode(t)
		s := f.newBybitSession(t)
		s.setLimit(s.defaultLimit())
		i, err := s.account.Instrument("spot", "BTCUSDT")
		must(t, err)
		expectAnswer(t, s.logIn(s.tradeSocket()).send(s.newRequest(s.random, "WS "+s.tradeSocket().URL, map[string]any{
			"reqId": "$message_id", "op": "order.create", "args": []any{map[string]any{
				"category": "spot", "symbol": "BTCUSDT", "side": "Buy", "orderType": "Market", "qty": "0.002", "marketUnit": "baseCoin",
				"orderLinkId": "the-bots",
			}},
		}, order{})), gateway.Answered, "10016")
		_, err = s.account.Place(engine.Order{Instrument: i, Side: engine.Buy, Qty: 0.002})
		must(t, err)

		var account *warderv1.GetAccountResponse
		retry(t, "the node has searched for the order twice", func() (err error) {
			searches := len(s.received("/v5/order/history"))
			account, err = s.operator.Risk.GetAccount(t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: s.credential, Refresh: true})
			if err == nil && searches < 2 && len(account.GetCoins()) == 0 {
				return fmt.Errorf("%d searches", searches)
			}
			return err
		})
		for _, coins := range account.GetCoins() {
			if amount(coins.GetQuantity()) > 0 {
				t.Errorf("the owner's purchase has become the bot's: %v", coins)
			}
		}
	})
}
