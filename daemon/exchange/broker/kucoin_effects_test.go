package broker_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/secretfield"
)

// Warder cannot make the signature of another partner than ccxt, so it sends the request without that partner's headers.
func TestKuCoinAcceptsAnyPartner(t *testing.T) {
	p := profile(t, "kucoin")
	key := func(name string) *secretfield.Fields {
		fields, err := p.DecodeFields(map[string][]byte{"api_key": []byte(name), "secret": []byte(name), "passphrase": []byte(name)})
		if err != nil {
			t.Fatal(err)
		}
		return fields
	}
	request, _, err := p.Sign(getRequest("api.kucoin.com/api/v1/accounts"), key("lease"), testTime())
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Kc-Api-Partner", "freqtrade")
	request.Header.Set("Kc-Api-Partner-Sign", "c2lnbmVk")
	request.Header.Set("Kc-Api-Partner-Verify", "true")
	call, err := p.Parse(request)
	if err != nil {
		t.Fatal(err)
	}
	sent, err := call.VerifyAndResign(key("lease"), key("real"), testTime())
	if err != nil || sent.Header.Get("Kc-Api-Key") != "real" {
		t.Fatalf("got %v, %v", sent.Header, err)
	}
	for name := range sent.Header {
		if strings.Contains(name, "Partner") {
			t.Errorf("the request has the header %s", name)
		}
	}
}

// ccxt raises InvalidNonce for these codes. After InvalidOrder, freqtrade would sell at the market's price.
func TestClockErrorsOfOKXAndKuCoin(t *testing.T) {
	for name, code := range map[string]string{"okx": `"code":"50102"`, "kucoin": `"code":"400002"`} {
		p := profile(t, name)
		if _, body := p.RefusalResponse(getRequest(p.Hosts[0]+"/api"), broker.ErrClock, "late"); !strings.Contains(string(body), code) {
			t.Errorf("%s: got %s, want %s", name, body, code)
		}
	}
}

func TestEffectsOfKuCoinSpotOrders(t *testing.T) {
	const sale = `{"symbol":"BTC-USDT","side":"sell","size":"2","price":"44"`
	checkJSONOrders(t, "kucoin", "api.kucoin.com/api/", []jsonOrderCase{
		{"a sale", "v1/hf/orders", sale + `}`, "increases spot sell 2 at 44 in spot"},
		{"a test", "v1/hf/orders/test", sale + `}`, "setting spot sell 2 at 44"},
		{"a stop-loss", "v1/stop-order", sale + `,"stopPrice":"45"}`, "increases spot sell 2 at 44 when falls 45 in spot"},
		{"a take-profit", "v1/stop-order", sale + `,"stopPrice":"45","stop":"entry"}`, "increases spot sell 2 at 44 when rises 45 in spot"},
		{"a trigger that may be ignored", "v1/hf/orders", sale + `,"stopPrice":"45","stop":"loss"}`, "increases spot sell 2 at 44 when unknown 45"},
		{"a margin stop", "v1/stop-order", sale + `,"stopPrice":"45","tradeType":"MARGIN_TRADE"}`, "increases margin sell 2 at 44 when falls 45 cross"},
		{"a loan", "v3/hf/margin/order/test", sale + `,"autoBorrow":true,"isIsolated":true}`, "setting margin sell 2 at 44 borrows isolated"},
		{"two margin modes", "v1/margin/order", sale + `,"marginModel":"cross","isIsolated":true}`, "malformed"},
		{"one cancels the other", "v3/oco/order", sale + `,"stopPrice":"40","limitPrice":"1"}`, "increases spot sell 2 at 44 or (increases spot sell 2 at 1 when falls 40)"},
		{"a change", "v1/hf/orders/alter", `{"symbol":"BTC-USDT","orderId":"1","newSize":"2","newPrice":"1"}`, "increases spot 2 at 1 amends in spot"},
		{"a conversion", "v1/convert/order", `{"quoteId":"1"}`, "increases"},
	})
}

func TestEffectsOfKuCoinFuturesOrders(t *testing.T) {
	const sale = `{"symbol":"XBTUSDTM","side":"sell","type":"market","size":2`
	checkJSONOrders(t, "kucoin", "api-futures.kucoin.com/api/", []jsonOrderCase{
		{"an entry", "v1/orders", sale + `,"leverage":5,"marginMode":"CROSS"}`, "increases futures sell 2 at market leverage=5 cross in futures"},
		{"a stop-loss", "v1/orders", sale + `,"reduceOnly":true,"stop":"down","stopPrice":"45"}`, "reduces futures sell 2 at market when falls 45 isolated in futures"},
		{"a trigger without a direction", "v1/orders", sale + `,"stopPrice":"45"}`, "increases futures sell 2 at market when unknown 45 isolated in futures"},
		{"ccxt's exit in hedge mode", "v1/orders", sale + `,"reduceOnly":true,"positionSide":"LONG"}`, "reduces futures sell 2 at market isolated in futures"},
		{"the closing side alone", "v1/orders", sale + `,"positionSide":"LONG"}`, "increases futures sell 2 at market mode=hedge isolated in futures"},
		{"closing a position", "v1/orders", `{"symbol":"XBTUSDTM","type":"market","closeOrder":true}`, "reduces futures at market isolated in futures"},
		{"KuCoin chooses the side", "v1/orders", `{"symbol":"XBTUSDTM","side":"buy","price":"1","closeOrder":true}`, "reduces futures at 1 isolated in futures"},
		{"a size and the whole position", "v1/orders", sale + `,"closeOrder":true}`, "increases futures sell 2 at market isolated in futures"},
		{"a size, a price and the whole position", "v1/orders", `{"symbol":"XBTUSDTM","side":"buy","price":"1","size":2,"closeOrder":true}`, "increases futures at 1 isolated in futures"},
		{"a spot symbol", "v1/orders", `{"symbol":"BTC-USDT","side":"sell","type":"market","size":2,"reduceOnly":true}`, "increases futures sell 2 at market isolated in futures"},
		{"an amount of money at a low price", "v1/orders", `{"symbol":"XBTUSDTM","side":"sell","price":"1","valueQty":"9"}`, "increases futures sell for 9 at 1 no-value isolated in futures"},
		{
			"attached stops", "v1/st-orders", sale + `,"triggerStopUpPrice":"55"}`,
			"increases futures sell 2 at market isolated in futures then (reduces futures buy at market when rises 55)",
		},
		{"copy trading", "v1/copy-trade/futures/orders/test", sale + `}`, "setting futures sell 2 at market isolated"},
		{"leverage", "v2/changeCrossUserLeverage", `{"symbol":"XBTUSDTM","leverage":"3"}`, "setting futures leverage=3"},
		{"the margin mode", "v2/position/changeMarginMode", `{"symbol":"XBTUSDTM","marginMode":"CROSS"}`, "setting futures cross"},
		{"the position mode", "v2/position/switchPositionMode", `{"positionMode":"1"}`, "setting futures mode=hedge changes-mode"},
		{"less margin", "v1/margin/withdrawMargin", `{"symbol":"XBTUSDTM","withdrawAmount":"1"}`, "setting futures leverage=unknown"},
	})
}

func TestEffectsOfKuCoinUnifiedOrders(t *testing.T) {
	const (
		futures = `{"tradeType":"FUTURES","symbol":"XBTUSDTM","side":"SELL","size":"2",`
		pair    = `{"symbol":"BTC-USDT","side":"SELL","size":"2","orderType":"LIMIT","price":"44",`
	)
	checkJSONOrders(t, "kucoin", "api.kucoin.com/api/ua/v1/unified/order/", []jsonOrderCase{
		{
			"a stop-loss", "place", futures + `"sizeUnit":"UNIT","orderType":"MARKET","reduceOnly":true,"triggerPrice":"45","triggerDirection":"DOWN"}`,
			"reduces futures sell 2 at market when falls 45 in futures",
		},
		{"futures in coins", "place", futures + `"sizeUnit":"BASECCY","orderType":"MARKET"}`, "increases futures sell 2 at market no-value in futures"},
		{"spot ignores reduceOnly", "place", pair + `"tradeType":"SPOT","sizeUnit":"BASECCY","reduceOnly":true}`, "increases spot sell 2 at 44 in spot"},
		{"an amount of money at a limit price", "place", pair + `"tradeType":"SPOT","sizeUnit":"QUOTECCY"}`, "increases spot sell for 2 at 44 no-value in spot"},
		{"margin", "place", pair + `"tradeType":"MARGIN","sizeUnit":"BASECCY"}`, "increases margin sell 2 at 44 borrows cross"},
	})
}
