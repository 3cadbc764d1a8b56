package broker_test

import (
	"fmt"
	"strings"
	"testing"
)

func TestEveryEntryThatIsNotCertainlyOneWayIsHedged(t *testing.T) {
	for _, c := range []struct{ profile, target, body, oneWay, hedged string }{
		{"binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=BUY&type=MARKET&quantity=1&positionSide=%s", "BOTH", "LONG long %4CONG LONG%20"},
		{"binance", "fapi.binance.com/fapi/v1/algoOrder", "symbol=BTCUSDT&side=SELL&type=STOP_MARKET&quantity=1&positionSide=%s", "BOTH", "SHORT"},
		{"binance", "api.binance.com/sapi/v1/algo/futures/newOrderTwap", "symbol=BTCUSDT&side=BUY&quantity=1&positionSide=%s", "BOTH", "LONG"},
		{"bybit", "api.bybit.com/v5/order/create", `{"category":"linear","symbol":"BTCUSDT","side":"Buy","qty":"1","positionIdx":%s}`, `0 "0" null`, `1 "1" 1.0 "01"`},
		{"bybit", "api.bybit.com/v5/order/create-batch", `{"category":"linear","request":[{"symbol":"BTCUSDT","side":"Sell","qty":"1","positionIdx":%s}]}`, "0", "2"},
		{"okx", "www.okx.com/api/v5/trade/order-algo", `{"instId":"BTC-USDT-SWAP","side":"buy","ordType":"trigger","sz":"1","posSide":%s}`, `"net" ""`, `"long" "Long"`},
		{"bitget", "api.bitget.com/api/v2/mix/order/place-order", `{"productType":"USDT-FUTURES","symbol":"BTCUSDT","side":"buy","tradeSide":%s}`, `""`, `"open" "Open"`},
		{"bitget", "api.bitget.com/api/v3/trade/place-order", `{"category":"USDT-FUTURES","symbol":"BTCUSDT","side":"buy","posSide":%s}`, `""`, `"long"`},
		{"kucoin", "api-futures.kucoin.com/api/v1/orders", `{"symbol":"XBTUSDTM","side":"buy","size":1,"positionSide":%s}`, `"BOTH"`, `"LONG" "long"`},
		{"ig", "api.ig.com/gateway/deal/positions/otc", `{"epic":"A","direction":"BUY","size":1,"forceOpen":%s}`, `false "false"`, `true "True" 1`},
	} {
		for want, values := range map[bool]string{false: c.oneWay, true: c.hedged} {
			for value := range strings.FieldsSeq(values) {
				if call, err := profile(t, c.profile).Parse(formOrJSON(c.target, fmt.Sprintf(c.body, value))); err != nil || call.Orders()[0].IsHedged != want {
					t.Errorf("%s with %s: want hedged=%t; error %v", c.target, value, want, err)
				}
			}
		}
	}
}
