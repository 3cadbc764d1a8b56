package websocket_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/trading/risk"
)

func TestExitOfABatchPassesAHalt(t *testing.T) {
	const (
		entry = `{"symbol":"BTCUSDT","side":"Buy","orderType":"Limit","qty":"1","price":"50000","orderLinkId":"entry"}`
		exit  = `{"symbol":"BTCUSDT","side":"Sell","orderType":"Market","qty":"1","reduceOnly":true}`
	)
	batch := func(orders ...string) string {
		const text = `{"reqId":"mine","header":{"X-BAPI-TIMESTAMP":"%d"},"op":"order.create-batch","args":[{"category":"linear","request":[%s]}]}`
		return fmt.Sprintf(text, time.Now().UnixMilli(), strings.Join(orders, ","))
	}
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		c := n.logIn(n.Issue(time.Hour))
		if _, err := n.Risk.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"}); err != nil {
			t.Fatal(err)
		}
		const refused = `{"category":"linear","symbol":"BTCUSDT","orderId":"","orderLinkId":"entry","createAt":""}`
		c.bot.send(batch(entry, exit))
		c.exchange.answer(c.exchange.expect(`"request":[`+exit+`]`), `"retCode":0,"data":{"list":[{"orderId":"7"}]},"retExtInfo":{"list":[{"code":0}]}`)
		c.bot.expect(`{"reqId":"mine","retCode":0,"data":{"list":[` + refused + `,{"orderId":"7"}]},"retExtInfo":{"list":[{"code":10005,"msg":"Warder: trading is halted`)

		c.bot.send(batch(entry, entry))
		c.bot.expect(`{"reqId":"mine","retCode":0,"retMsg":"OK","op":"order.create-batch","data":{"list":[` + refused + "," + refused)
	})
}
