package broker_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
)

// Warder refuses to sign a request that the broker would accept for longer than usual. Such a request would still work after
// its caller has lost the right to send it.
func TestSignedRequestsExpire(t *testing.T) {
	const (
		thirtyYears = "946080000000"
		farNonce    = "9999999999999"
		json        = `{"market":"BTCUSDT"}`
	)
	now := nonce
	cases := []struct {
		name, profile string
		request       wire.Request
		want          error
	}{
		{"Bybit's header", "bybit", withOnlyHeader(getRequest("api.bybit.com/v5/order/realtime?category=spot"), "X-BAPI-RECV-WINDOW", thirtyYears), broker.ErrClock},
		{"Bybit's header with 60 seconds", "bybit", withOnlyHeader(getRequest("api.bybit.com/v5/order/realtime?category=spot"), "X-BAPI-RECV-WINDOW", "60000"), nil},
		{"Bybit's header with 60.001 seconds", "bybit", withOnlyHeader(getRequest("api.bybit.com/v5/order/realtime?category=spot"), "X-BAPI-RECV-WINDOW", "60001"), broker.ErrClock},
		{"Bybit's header with an exponent", "bybit", withOnlyHeader(getRequest("api.bybit.com/v5/order/realtime?category=spot"), "X-BAPI-RECV-WINDOW", "1e9"), broker.ErrClock},
		{"Bybit's parameter", "bybit", getRequest("api.bybit.com/v2/private/wallet/fund/records?recv_window=" + thirtyYears), broker.ErrClock},
		{"Binance", "binance", getRequest("api.binance.com/api/v3/account?recvWindow=60001"), broker.ErrClock},
		{"Binance with a fraction", "binance", getRequest("api.binance.com/api/v3/account?recvWindow=5000.25"), nil},
		{"Binance's socket", "binance", wire.Request{Method: "WS", URL: "wss://ws-api.binance.com/ws-api/v3", Body: []byte(`{"id":"1","method":"account.status","params":{"recvWindow":` + thirtyYears + `,"timestamp":` + now + `}}`)}, broker.ErrClock},
		{"MEXC", "mexc", getRequest("api.mexc.com/api/v3/account?recvWindow=" + thirtyYears), broker.ErrClock},
		{"MEXC v2", "mexc", withOnlyHeader(getRequest("www.mexc.com/open/api/v2/order/list?states=NEW"), "Recv-Window", thirtyYears), broker.ErrClock},
		{"Bitvavo", "bitvavo", withOnlyHeader(getRequest("api.bitvavo.com/v2/balance"), "BITVAVO-ACCESS-WINDOW", thirtyYears), broker.ErrClock},
		{"CoinEx", "coinex", withOnlyHeader(getRequest("api.coinex.com/v2/spot/pending-order"), "X-COINEX-WINDOWTIME", thirtyYears), broker.ErrClock},
		{"CoinEx v1", "coinex", postRequest("api.coinex.com/perpetual/v1/market/adjust_leverage", "form", "market=BTCUSDT&leverage=3&position_type=1&windowtime="+thirtyYears), broker.ErrClock},
		// The broker accepts only increasing nonces. One that is far in the future stays valid for years, and makes the broker
		// refuse every later request with this key.
		{"Kraken's nonce", "kraken", postRequest("api.kraken.com/0/private/Balance", "form", "nonce="+farNonce), broker.ErrClock},
		{"Kraken's nonce in microseconds", "kraken", postRequest("api.kraken.com/0/private/Balance", "form", "nonce="+now+"000"), nil},
		{"Kraken's nonce from a counter", "kraken", postRequest("api.kraken.com/0/private/Balance", "form", "nonce=12"), wire.ErrMalformed},
		{"Kraken's nonce in JSON", "kraken", postRequest("api.kraken.com/0/private/CancelOrderBatch", "json", `{"nonce":"`+farNonce+`","orders":["O1"]}`), broker.ErrClock},
		{"Bitfinex's nonce", "bitfinex", withHeader(postRequest("api.bitfinex.com/v2/auth/r/wallets", "json", json), "bfx-nonce", farNonce), broker.ErrClock},
		{"HollaEx, until 60 seconds from now", "hollaex", withOnlyHeader(getRequest("api.hollaex.com/v2/user"), "api-expires", strconv.FormatInt(testTime().Unix()+60, 10)), nil},
		{"HollaEx, until 61 seconds from now", "hollaex", withOnlyHeader(getRequest("api.hollaex.com/v2/user"), "api-expires", strconv.FormatInt(testTime().Unix()+61, 10)), broker.ErrClock},
		{"HollaEx, until one second ago", "hollaex", withOnlyHeader(getRequest("api.hollaex.com/v2/user"), "api-expires", strconv.FormatInt(testTime().Unix()-1, 10)), broker.ErrClock},
		{"HollaEx, until a time that is no number", "hollaex", withOnlyHeader(getRequest("api.hollaex.com/v2/user"), "api-expires", "never"), wire.ErrMalformed},
		{"Kraken Futures' nonce", "kraken-futures", withOnlyHeader(getRequest("futures.kraken.com/derivatives/api/v3/accounts"), "Nonce", farNonce), broker.ErrClock},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			p := profile(t, c.profile)
			fields, err := p.DecodeFields(map[string][]byte{"api_key": []byte(testKey), "secret": []byte(testSecret)})
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err = p.Sign(c.request, fields, testTime()); !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
			if err != nil && strings.Contains(err.Error(), thirtyYears) {
				t.Errorf("the error repeats a value: %v", err)
			}
		})
	}
}

// withOnlyHeader returns the request with one header and no others.
func withOnlyHeader(r wire.Request, name, value string) wire.Request {
	r.Header = map[string][]string{}
	return withHeader(r, name, value)
}

// Kraken Futures signs the parameters and the nonce as one string. So anyone who has a signed request can move the nonce from its header to
// the end of the last parameter. Without a nonce, the request never expires. docs/reference/exchanges.md warns of this. If this test fails, correct the
// document.
func TestKrakenFuturesDoesNotProtectTheNonce(t *testing.T) {
	p := profile(t, "kraken-futures")
	fields, err := p.DecodeFields(map[string][]byte{"api_key": []byte(testKey), "secret": []byte(testSecret)})
	if err != nil {
		t.Fatal(err)
	}
	order := postRequest("futures.kraken.com/derivatives/api/v3/sendorder", "form", "orderType=lmt&symbol=PF_XBTUSD&side=buy&size=1&limitPrice=1&cliOrdId=a")
	signed, _, err := p.Sign(withHeader(order, "Nonce", nonce), fields, testTime())
	if err != nil {
		t.Fatal(err)
	}
	signedRequest := newReceivedRequest(signed)
	signedRequest.body += signedRequest.get("Nonce")
	signedRequest.header.Del("Nonce")
	for _, x := range exchanges() {
		if x.profile == p.Name && !x.verify(signedRequest, privateKeys{}) {
			t.Error("the exchange refuses a request without its nonce: Warder can now require a nonce, and docs/reference/exchanges.md must say so")
		}
	}
}
