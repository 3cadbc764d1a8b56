package broker_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wsstream"
)

func TestPriceBoundChangesOnlyAMarketOrder(t *testing.T) {
	const (
		binance = "POST https://api.binance.com/api/v3/"
		buy     = "symbol=BTCUSDT&side=BUY&quantity=2"
		okx     = `{"instId":"BTC-USDT","tdMode":"cash","side":"buy","sz":"2","tgtCcy":"base_ccy","ordType":"market"}`
		pending = "orderList/oto?symbol=BTCUSDT&workingType=LIMIT&workingSide=BUY&workingPrice=1&workingQuantity=1&pendingSide=BUY&pendingQuantity=2"
	)
	for _, c := range []struct {
		exchange, request string
		index             int
		want              string // the end of the request, or "" if it cannot get the price
	}{
		{"binance", binance + "order?type=MARKET&" + buy, 0, "?price=105&timeInForce=IOC&type=LIMIT&" + buy + " "},
		{"binance", binance + "order type=MARKET&timeInForce=GTC&price=999&" + buy, 0, " type=LIMIT&timeInForce=IOC&price=105&" + buy},
		{"binance", binance + "order?type=STOP_LOSS&stopPrice=101&" + buy, 0, "type=STOP_LOSS_LIMIT&stopPrice=101&" + buy + " "},
		{"binance", binance + "order?type=TAKE_PROFIT&stopPrice=101&" + buy, 0, "type=TAKE_PROFIT_LIMIT&stopPrice=101&" + buy + " "},
		{"kraken", "POST https://api.kraken.com/0/private/AddOrder nonce=1&pair=XBTUSD&type=buy&ordertype=stop-loss&price=100&volume=2", 0,
			" price2=105&nonce=1&pair=XBTUSD&type=buy&ordertype=stop-loss-limit&price=100&volume=2"},
		{"binance", binance + "order?type=LIMIT&pegPriceType=MARKET_PEG&" + buy, 0, ""},
		{"binance", binance + pending + "&pendingType=MARKET", 1, ""},
		{"okx", "POST https://www.okx.com/api/v5/trade/batch-orders [" + okx + "," + okx + "]", 1,
			okx + `,{"instId":"BTC-USDT","tdMode":"cash","side":"buy","sz":"2","ordType":"ioc","px":"105","pxAmendType":"1"}]`},
		{"kraken", "POST https://api.kraken.com/0/private/AddOrder nonce=1&pair=XBTUSD&type=buy&ordertype=market&volume=2", 0,
			" price=105&timeinforce=IOC&nonce=1&pair=XBTUSD&type=buy&ordertype=limit&volume=2"},
		{"kucoin", `POST https://api.kucoin.com/api/ua/v1/unified/order/place {"tradeType":"SPOT","symbol":"BTC-USDT","side":"BUY",` +
			`"orderType":"MARKET","size":"2","sizeUnit":"BASECCY"}`, 0, `"sizeUnit":"BASECCY","orderType":"LIMIT","timeInForce":"IOC","price":"105"}`},
	} {
		_, call := parseLine(t, c.exchange, c.request)
		bounded, ok := broker.LeasedCall{Call: call}.WithPriceBound(c.index, money.Int(105), nil)
		sent := bounded.Unsigned()
		if got := sent.URL + " " + string(sent.Body); ok != (c.want != "") || !strings.HasSuffix(got, c.want) {
			t.Errorf("%s: got %s, %v; want %s", c.request, got, ok, c.want)
		}
	}
}

func TestPriceBoundInAMessage(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	symbols := func(trade.ListedSymbol) (trade.ListedSymbol, error) {
		return trade.ListedSymbol{Symbol: "BTC-USDT"}, nil
	}
	for _, c := range []struct{ url, message, want string }{
		{"ws-api.binance.com/ws-api/v3", `{"id":1,"method":"order.place","params":{"symbol":"BTCUSDT","side":"BUY","type":"MARKET","quantity":2}}`,
			`"quantity":2,"type":"LIMIT","timeInForce":"IOC","price":"105"}}`},
		{"ws-auth.kraken.com/v2", `{"method":"add_order","params":{"order_type":"market","symbol":"BTC/USD","side":"buy","order_qty":2}}`,
			`"order_qty":2,"order_type":"limit","time_in_force":"ioc","limit_price":105}}`},
		{"ws-auth.kraken.com/", `{"event":"addOrder","ordertype":"market","pair":"XBT/USD","type":"buy","volume":"2"}`,
			`"volume":"2","ordertype":"limit","timeinforce":"IOC","price":"105"}`},
		{"ws.okx.com:8443/ws/v5/private",
			`{"id":"1","op":"order","args":[{"instIdCode":3,"tdMode":"cash","side":"buy","ordType":"market","tgtCcy":"base_ccy","sz":"2"}]}`,
			`"sz":"2","ordType":"ioc","px":"105","pxAmendType":"1"}]}`},
		{"wsapi.kucoin.com/v1/private", `{"id":"1","op":"spot.order","args":{"symbol":"BTC-USDT","side":"buy","type":"market","size":"2"}}`,
			`"size":"2","type":"limit","timeInForce":"IOC","price":"105"}}`},
	} {
		stream, err := wsstream.New("wss://"+c.url, profiles.All())
		if err != nil {
			t.Fatal(err)
		}
		call, err := stream.Parse(framing.Frame{Data: []byte(c.message)})
		if err == nil {
			call, err = call.WithSymbols(symbols)
		}
		if err != nil {
			t.Fatalf("%s: %v", c.message, err)
		}
		bounded, ok := broker.LeasedCall{Call: call}.WithPriceBound(0, money.Int(105), symbols)
		if got := string(bounded.Unsigned().Body); !ok || !strings.HasSuffix(got, c.want) {
			t.Errorf("got %s, %v; want %s", got, ok, c.want)
		}
	}
}
