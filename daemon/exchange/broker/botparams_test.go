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
	)
	urls := map[string]string{
		"okx": "www.okx.com/api/v5/trade/batch-orders", "bitget": "api.bitget.com/api/v2/mix/order/place-order",
		"bybit": "api.bybit.com/v5/order/amend", "gate": "api.gateio.ws/api/v4/futures/usdt/positions/BTC_USDT/leverage?cross_leverage_limit=3&leverage=0",
	}
	facts := func(exchange, query, body string) (string, error) {
		request := postRequest(urls[exchange]+query, "json", body)
		call, err := profile(t, exchange).Parse(request)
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

// For the code 10005 at a URL without the word "order", ccxt tells the user to give the key the right to withdraw.
func TestBybitRefusesOnlyOrdersWithTheCodeForMissingRights(t *testing.T) {
	for _, path := range []string{"order/create", "order/amend", "position/set-leverage", "position/trading-stop", "account/set-margin-mode", "asset/withdraw/create"} {
		_, body := profile(t, "bybit").RefusalResponse(postRequest("api.bybit.com/v5/"+path, "json", "{}"), nil, "no")
		if strings.Contains(string(body), "10005") != strings.Contains(path, "order") {
			t.Errorf("%s got %s", path, body)
		}
	}
}
