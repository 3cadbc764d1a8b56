package websocket_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

// slowPrices is a market in which each order is worth what it states, after five seconds.
type slowPrices struct{ risk.Market }

func (slowPrices) Value(_ context.Context, order trade.OrderFacts, _ money.Amount) (money.Amount, error) {
	time.Sleep(5 * time.Second)
	return order.Notional, nil
}

// logInWithSlowOrders returns a connection on which each order waits for its price.
func logInWithSlowOrders(t *testing.T) connection {
	n := newNode(t)
	limit := risk.Limit{Credential: n.Credential, Symbols: []string{"BTCUSDT"}, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1000)}}
	if _, err := n.Risk.Limits.Set(t.Context(), limit, nil); err != nil {
		t.Fatal(err)
	}
	return n.logIn(n.Issue(time.Hour))
}

const namedOrder = `"side":"Buy","orderType":"Limit","qty":"0.001","price":"50000","orderLinkId":"waits"`

func TestACancellationOvertakesWaitingOrdersUnlessItNamesOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := logInWithSlowOrders(t)
		c.bot.send(message("7", "order.create", namedOrder))
		c.bot.send(message("b", "order.cancel", `"orderLinkId":"waits"`))
		c.bot.send(order("c"))
		c.bot.send(message("d", "order.cancel", `"orderId":"7"`))
		for _, next := range []string{`"orderId":"7"`, namedOrder, `"orderLinkId":"waits"`, "order.create"} {
			c.exchange.answer(c.exchange.expect(next), accepted("1"))
		}
		for _, next := range []string{"d", "7", "b", "c"} {
			c.bot.expect(`"reqId":"` + next + `"`)
		}
	})
}

// On its next connection, the bot could learn that the order does not exist.
func TestOnlyExitsAreSentLongAfterTheBotHasLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := logInWithSlowOrders(t)
		c.bot.send(order("a"))
		c.bot.send(message("b", "order.create", `"side":"Sell","orderType":"Limit","qty":"0.001","price":"50000","reduceOnly":true`))
		c.bot.conn.Close(websocket.StatusNormalClosure, "")
		c.exchange.answer(c.exchange.expect("reduceOnly"), accepted("1"))
		c.exchange.expectEnd("StatusNormalClosure")
	})
}
