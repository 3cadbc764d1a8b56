package broker_test

import (
	"errors"
	"strings"
	"testing"

	"warder/daemon/exchange/wire"
)

// The requests are those that ccxt 4.5 makes of the calls of passivbot and OctoBot.
func TestParametersThatBotsAddChangeNoFacts(t *testing.T) {
	const (
		okx    = `[{"instId":"BTC-USDT-SWAP","ordType":"limit","sz":"1","posSide":"long","tdMode":"cross","px":"100","clOrdId":"c","tag":"t",`
		bitget = `{"symbol":"BTCUSDT","orderType":"limit","price":"100","force":"GTC","marginCoin":"USDT","size":"1","productType":"USDT-FUTURES","marginMode":"crossed",`
		bybit  = `{"symbol":"BTCUSDT","orderId":"1","category":"linear","qty":"1","triggerPrice":"90","triggerBy":"LastPrice"`

		okxAmend = `{"instId":"BTC-USDT-SWAP","ordId":"1","newSz":"1",`
	)
	urls := map[string]string{
		"okx": "www.okx.com/api/v5/trade/batch-orders", "bitget": "api.bitget.com/api/v2/mix/order/place-order",
		"okx amend": "www.okx.com/api/v5/trade/amend-order",
		"bybit":     "api.bybit.com/v5/order/amend", "gate": "api.gateio.ws/api/v4/futures/usdt/positions/BTC_USDT/leverage?cross_leverage_limit=3&leverage=0",
	}
	facts := func(exchange, query, body string) (string, error) {
		request := postRequest(urls[exchange]+query, "json", body)
		call, err := profile(t, strings.Fields(exchange)[0]).Parse(request)
		if err != nil {
			return "", err
		}
		return factsInWords(call.Orders()[0]), nil
	}
	for _, c := range []struct {
		exchange, query, start, added, end string
		isRefused                          bool
	}{
		{"okx", "", okx + `"side":"buy","reduceOnly":false`, `,"postOnly":false,"hedged":true`, "}]", false},
		{"okx", "", okx + `"side":"sell","reduceOnly":true`, `,"postOnly":false,"hedged":true`, "}]", false},
		{"bitget", "", bitget + `"tradeSide":"Open","side":"buy"`, `,"holdSide":"long"`, "}", false},
		{"bitget", "", bitget + `"tradeSide":"Close","side":"buy"`, `,"holdSide":"long"`, "}", false},
		{"bitget", "", bitget + `"tradeSide":"Close","side":"sell"`, `,"holdSide":"short"`, "}", false},
		{"bitget", "", bitget + `"tradeSide":"Close","side":"buy"`, `,"holdSide":"short"`, "}", true},
		{"bitget", "", bitget + `"reduceOnly":"YES","side":"sell"`, `,"holdSide":"short"`, "}", true},
		{"bybit", "", bybit, `,"stop_order_id":"1"`, "}", false},
		{"bybit", "", bybit, `,"stop_order_id":"2"`, "}", true},
		{"bybit", "", bybit, `,"positionIdx":1`, "}", false},
		{"okx amend", "", okxAmend + `"newPx":"101"`, `,"marginMode":"isolated"`, "}", false},
		{"okx amend", "", okxAmend + `"newSlTriggerPx":"91","newSlOrdPx":"-1"`, `,"stopLossPrice":91,"takeProfitPrice":120`, "}", false},
		{"gate", "&marginMode=cross", "", "", "", false},
	} {
		want, err := facts(c.exchange, "", c.start+c.end)
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if got, err := facts(c.exchange, c.query, c.start+c.added+c.end); errors.Is(err, wire.ErrMalformed) != c.isRefused || !c.isRefused && got != want {
			t.Errorf("%+v: got %q, %v; without the parameter %q", c, got, err, want)
		}
	}
}

// The requests follow the connectors in hummingbot's source (commit 2bfaccc48d).
func TestOrdersOfHummingbot(t *testing.T) {
	for _, c := range []struct{ exchange, url, body, want string }{
		{"binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=SELL&quantity=1&type=LIMIT&newClientOrderId=c&price=100&timeInForce=GTX&reduceOnly=true",
			"reduces futures sell 1 at 100 in um"},
		{"bybit", "api.bybit.com/v5/order/create",
			`{"category":"spot","symbol":"BTCUSDT","side":"BUY","orderType":"Market","qty":"1","marketUnit":"baseCoin","price":"NaN","orderLinkId":"c"}`,
			"increases spot buy 1 at market in spot"},
		{"bybit", "api.bybit.com/v5/order/create",
			`{"category":"linear","side":"Sell","symbol":"BTCUSDT","qty":"1","closeOnTrigger":true,"reduceOnly":true,"positionIdx":1,"orderType":"Limit","price":"100"}`,
			"reduces futures sell 1 at 100 in linear"},
		{"okx", "www.okx.com/api/v5/trade/order", `{"clOrdId":"c","tdMode":"cash","ordType":"market","side":"buy","instId":"BTC-USDT","sz":"1","tgtCcy":"base_ccy"}`,
			"increases spot buy 1 at market in orders"},
		{"bitget", "api.bitget.com/api/v2/spot/trade/place-order",
			`{"side":"buy","symbol":"BTCUSDT","size":"1","orderType":"limit","force":"post_only","clientOid":"c","price":"100"}`, "increases spot buy 1 at 100 in spot"},
		{"gate", "api.gateio.ws/api/v4/futures/usdt/orders", `{"text": "t-c", "contract": "BTC_USDT", "size": -10.0, "price": "0", "tif": "ioc"}`,
			"increases futures sell 10 at market in usdt"},
		{"kucoin", "api-futures.kucoin.com/api/v1/orders",
			`{"side":"sell","symbol":"XBTUSDTM","size":1,"timeInForce":"IOC","clientOid":"c","reduceOnly":true,"type":"market","leverage":"3","marginMode":"ISOLATED"}`,
			"reduces futures sell 1 at market leverage=3 isolated in futures"},
	} {
		call, err := profile(t, c.exchange).Parse(postRequest(c.url, "json", c.body))
		if err != nil {
			t.Errorf("%s: %v", c.body, err)
		} else if got := factsInWords(call.Orders()[0]); got != c.want {
			t.Errorf("%s: got %q, want %q", c.body, got, c.want)
		}
	}
}

// For the code 10005 at a URL without the word "order", ccxt tells the user to give the key the right to withdraw.
func TestBybitRefusesOnlyOrdersWithTheCodeForMissingRights(t *testing.T) {
	for _, path := range []string{"order/create", "order/amend", "position/set-leverage", "position/trading-stop", "account/set-margin-mode", "asset/withdraw/create"} {
		_, body := profile(t, "bybit").RefusalResponse(postRequest("api.bybit.com/v5/"+path, "json", "{}"), nil, "no")
		if strings.Contains(string(body), "10005") != strings.Contains(path, "order") {
			t.Errorf("%s got %s", path, body)
		}
	}
}
