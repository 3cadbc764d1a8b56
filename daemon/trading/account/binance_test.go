package account_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange/engine"
)

func TestBinanceAcceptsAKeyInEachEnvironment(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, environment := range openStub(t, "binance", "production").Profile.EnvironmentNames() {
			if _, err := openStub(t, "binance", environment).CheckKey(t.Context()); err != nil {
				t.Errorf("%s: %v", environment, err)
			}
		}
	})
}

func TestBinanceReportsFeesInTheCoinAndInMoney(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "binance", "us")
		for side, want := range map[string][2]int64{engine.Buy: {0.00001e8, 0}, engine.Sell: {0, 0.5e8}} {
			got, err := x.LookUp(t.Context(), "spot", "BTCUSDT", x.place(t, "spot", "BTCUSDT", engine.Order{Side: side, Qty: 0.01}))
			if err != nil || !got.Ended || got.Filled != money.FromUnits(0.01e8) || got.Cost != money.Int(500) || [2]int64{got.Fee.Units(), got.QuoteFee.Units()} != want || got.FeesUnknown {
				t.Errorf("%s: got %+v, %v", side, got, err)
			}
		}
	})
}

// The answer to a filled order has its fees, so no lookup is needed. A mere acknowledgement, and an error after which the order may exist, settle nothing.
func TestBinanceAnswersToOrders(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		profile := openStub(t, "binance", "production").Profile
		call, err := profile.Parse(wire.Request{Method: "POST", URL: "https://api.binance.com/api/v3/order?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=2"})
		if err != nil {
			t.Fatal(err)
		}
		const filled = `{"symbol":"BTCUSDT","orderId":7,"side":"BUY","status":"FILLED","price":"0.00","origQty":"2","executedQty":"2","cummulativeQuoteQty":"100",
		"transactTime":1507725176595,"fills":[{"qty":"1","commission":"0.001","commissionAsset":"BTC"},{"qty":"1","commission":"5","commissionAsset":"BNB"}]}`
		if o := profile.PlacementOf(call, 200, []byte(filled)).Order; o == nil || !o.Ended || o.Filled != money.Int(2) || o.Fee != money.FromUnits(0.001e8) || !o.QuoteFee.IsZero() || o.FeesUnknown {
			t.Errorf("a filled order: got %+v", o)
		}
		for _, c := range []struct {
			status int
			body   string
			want   trade.Placement
		}{
			{200, `{"symbol":"BTCUSDT","orderId":7,"transactTime":1507725176595}`, trade.Placement{OrderID: "7"}},
			{400, `{"code":-2010}`, trade.Placement{Rejected: true}},
			{400, `{"code":-1007}`, trade.Placement{}},
			{503, `{"code":-1008}`, trade.Placement{}},
			{503, `{"code":-1000,"msg":"Service Unavailable."}`, trade.Placement{}},
			{503, `{"code":-1000,"msg":"Unknown error, please check your request or try again later."}`, trade.Placement{}},
			{502, `{"code":-1008}`, trade.Placement{}},
			{409, `{"code":-2021,"data":{"newOrderResult":"FAILURE","newOrderResponse":{"code":-2010}}}`, trade.Placement{Rejected: true}},
			{409, `{"code":-2021,"data":{"newOrderResult":"FAILURE","newOrderResponse":{"code":-1007}}}`, trade.Placement{}},
			{400, `{"code":-2022,"data":{"newOrderResult":"FAILURE","newOrderResponse":{"code":-1007}}}`, trade.Placement{}},
			{409, `{"code":-2021,"data":{"cancelResult":"FAILURE","newOrderResponse":{"orderId":7}}}`, trade.Placement{OrderID: "7"}},
		} {
			if got := profile.PlacementOf(call, c.status, []byte(c.body)); got != c.want {
				t.Errorf("%s: got %+v, want %+v", c.body, got, c.want)
			}
		}
	})
}

func TestOverloadedBinanceHasPlacedNoFuturesOrder(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		profile := openStub(t, "binance", "production").Profile
		call, err := profile.Parse(wire.Request{Method: "POST", URL: "https://fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&side=BUY&type=MARKET&quantity=2"})
		if err != nil {
			t.Fatal(err)
		}
		for body, want := range map[string]bool{`{"code":-1008}`: true, `{"code":-1000,"msg":"Service Unavailable."}`: true, `{"code":-1000,"msg":"Unknown error"}`: false} {
			if profile.PlacementOf(call, 503, []byte(body)).Rejected != want || profile.PlacementOf(call, 502, []byte(body)).Rejected {
				t.Errorf("%s: want %t with the status 503, and false with 502", body, want)
			}
		}
	})
}

func TestBinanceHasBothPositionsInHedgeMode(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x := openStub(t, "binance", "demo")
		if err := x.books.SetHedge(true); err != nil {
			t.Fatal(err)
		}
		x.place(t, "um", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 2, PositionSide: engine.Long})
		x.place(t, "um", "BTCUSDT", engine.Order{Side: engine.Sell, Qty: 3, PositionSide: engine.Short})
		x.place(t, "cm", "BTCUSD_PERP", engine.Order{Side: engine.Sell, Qty: 4, PositionSide: engine.Short})
		x.wantPositions(t, "buy 2", "sell 3", "sell 4")
	})
}

// Binance's own total leaves out USDC in single-asset mode.
func TestBinanceEquityHasAllDollarCoinsAndNoCollateral(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		x, since := openStub(t, "binance", "production"), time.Now().Add(-time.Minute)
		x.place(t, "um", "BTCUSDT", engine.Order{Side: engine.Buy, Qty: 1}) // has a fee of 50
		x.books.Deposit("um", "USDC", 700)
		x.books.Deposit("um", "USDT", -300)
		x.books.Deposit("um", "BTC", 5)
		x.stub.Market().SetAssetPrice("BTC", 49000)
		if got, err := x.Equity(t.Context(), account.Filter{}); err != nil || got.Value != money.Int(100000-50+700-300-1000) {
			t.Errorf("got the equity %+v, %v", got, err)
		}
		want := []trade.Flow{{Asset: "USD", Amount: money.Int(700)}, {Asset: "USD", Amount: money.Int(-300)}}
		if got, err := x.Flows(t.Context(), account.Filter{}, since); err != nil || !slices.Equal(got, want) {
			t.Errorf("got the flows %+v, %v; want %+v", got, err, want)
		}
	})
}

func TestAnswersToCancellations(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const binance = `{"symbol":"BTCUSDT","orderId":7,"side":"SELL","status":"CANCELED","price":"1","origQty":"2","executedQty":"0.5","cummulativeQuoteQty":"0.5"}`
		const gate = `{"id":"7","currency_pair":"BTC_USDT","side":"sell","type":"limit","status":"cancelled","account":"spot","amount":"2","price":"1",
		"filled_amount":"0.5","filled_total":"0.5","fee":"0.001","fee_currency":"USDT"}`
		for _, c := range []struct {
			exchange, url, body string
			status              int
			isRead              bool // as a spot order
		}{
			{"binance", "https://api.binance.com/api/v3/order?symbol=BTCUSDT&orderId=7", binance, 200, true},
			{"binance", "https://api.binance.com/api/v3/order?symbol=BTCUSDT&orderId=7", binance, 503, false},
			{"binance", "https://api.binance.com/api/v3/order?symbol=BTCUSDT&orderId=7", strings.Replace(binance, "CANCELED", "PENDING_CANCEL", 1), 200, false},
			{"binance", "https://api.binance.com/api/v3/order?symbol=BTCUSDT&orderId=7", strings.Replace(binance, "executedQty", "other", 1), 200, false},
			{"binance", "https://api.binance.com/sapi/v1/margin/order?symbol=BTCUSDT&orderId=7", binance, 200, false},
			{"binance", "https://fapi.binance.com/fapi/v1/order?symbol=BTCUSDT&orderId=7", binance, 200, false},
			{"gate", "https://api.gateio.ws/api/v4/spot/orders/7?currency_pair=BTC_USDT", gate, 200, true},
			{"gate", "https://api.gateio.ws/api/v4/spot/orders/7?currency_pair=BTC_USDT", strings.Replace(gate, "filled_amount", "other", 1), 200, false},
			{"gate", "https://api.gateio.ws/api/v4/spot/price_orders/7", gate, 200, false},
		} {
			call, err := openStub(t, c.exchange, "production").Profile.Parse(wire.Request{Method: "DELETE", URL: c.url})
			if err != nil {
				t.Fatal(err)
			}
			o := call.Cancelled(c.status, []byte(c.body))
			if (o != nil && o.Kind == trade.Spot) != c.isRead || o != nil && (o.ID != "7" || o.Filled.String() != "0.5") {
				t.Errorf("%s, %d %s: got %+v", c.url, c.status, c.body, o)
			}
		}
	})
}
