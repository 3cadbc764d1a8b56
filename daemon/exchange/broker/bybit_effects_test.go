package broker_test

import "testing"

func TestEffectsOfBybitSpotOrders(t *testing.T) {
	const (
		buy  = `{"category":"spot","symbol":"BTCUSDT","qty":"2","side":"Buy",`
		sell = `{"category":"spot","symbol":"BTCUSDT","qty":"2","side":"Sell",`
	)
	checkJSONOrders(t, "bybit", "api.bybit.tr/v5/order/", []jsonOrderCase{
		{"a purchase for money", "create", buy + `"orderType":"Market","price":"1"}`, "increases spot buy for 2 at market in spot"},
		{"a purchase of coins", "create", buy + `"orderType":"Market","marketUnit":"baseCoin"}`, "increases spot buy 2 at market in spot"},
		{"a unit that the broker may ignore", "create", buy + `"orderType":"Market","marketUnit":"basecoin"}`, "increases spot buy 2 at market no-value in spot"},
		{"a sale for money", "create", sell + `"orderType":"Market","marketUnit":"quoteCoin"}`, "increases spot sell for 2 at market in spot"},
		{"a limit order ignores the unit", "create", buy + `"orderType":"Limit","price":"49","marketUnit":"quoteCoin"}`, "increases spot buy 2 at 49 in spot"},
		{"flags for futures", "create", sell + `"orderType":"Market","reduceOnly":true,"closeOnTrigger":true,"positionIdx":1}`, "increases spot sell 2 at market in spot"},
		{"margin", "create", sell + `"orderType":"Market","isLeverage":1}`, "increases margin sell 2 at market borrows in spot"},
		{"a stop", "create", sell + `"orderType":"Limit","price":"44","triggerPrice":"45","orderFilter":"tpslOrder"}`, "increases spot sell 2 at 44 when reached 45 in spot"},
		{"a trigger that may be ignored", "create", sell + `"orderType":"Limit","price":"1","triggerPrice":"1"}`, "increases spot sell 2 at 1 when unknown 1 in spot"},
		{
			"attached orders", "create", buy + `"orderType":"Limit","price":"49","takeProfit":"55","tpLimitPrice":"1","tpOrderType":"Limit","stopLoss":"45"}`,
			"increases spot buy 2 at 49 in spot then (reduces spot sell at 1 when rises 55) then (reduces spot sell at market when falls 45)",
		},
		{
			"a sale that buys back", "create", sell + `"orderType":"Limit","price":"51","stopLoss":"99"}`,
			"increases spot sell 2 at 51 no-value in spot then (reduces spot buy at market when rises 99)",
		},
		{
			"a batch", "create-batch", `{"category":"spot","request":[{"symbol":"BTCUSDT","side":"Buy","orderType":"Limit","qty":"1","price":"49","isLeverage":1}]}`,
			"increases margin buy 1 at 49 borrows in spot",
		},
	})
}

func TestEffectsOfBybitFuturesOrders(t *testing.T) {
	const (
		linear = `{"category":"linear","symbol":"BTCUSDT",`
		sale   = linear + `"qty":"2","side":"Sell","orderType":"Market"`
		limit  = linear + `"qty":"2","side":"Sell","orderType":"Limit"`
	)
	checkJSONOrders(t, "bybit", "api.bybit.com/v5/", []jsonOrderCase{
		{"an entry", "order/create", sale + `,"position_idx":0}`, "increases futures sell 2 at market in linear"},
		{"an exit", "order/create", sale + `,"reduceOnly":true}`, "reduces futures sell 2 at market in linear"},
		{"close on trigger", "order/create", sale + `,"closeOnTrigger":true}`, "reduces futures sell 2 at market in linear"},
		{"a flag that the broker may read as false", "order/create", sale + `,"reduceOnly":"TRUE"}`, "increases futures sell 2 at market in linear"},
		{"an exit in hedge mode", "order/create", sale + `,"positionIdx":1}`, "reduces futures sell 2 at market in linear"},
		{"an entry in hedge mode", "order/create", sale + `,"positionIdx":2}`, "increases futures sell 2 at market in linear"},
		{"an entry that claims to reduce", "order/create", sale + `,"positionIdx":2,"reduceOnly":true}`, "malformed"},
		{"two position modes", "order/create", sale + `,"positionIdx":1,"position_idx":0}`, "malformed"},
		{"an exit with a stop", "order/create", sale + `,"reduceOnly":true,"stopLoss":"55"}`, "malformed"},
		{"an exit in hedge mode with a stop", "order/create", sale + `,"positionIdx":1,"stopLoss":"55"}`, "malformed"},
		{"a stop", "order/create", limit + `,"price":"44","triggerPrice":"45","triggerDirection":2,"reduceOnly":true}`, "reduces futures sell 2 at 44 when falls 45 in linear"},
		{"a trigger without a direction", "order/create", limit + `,"price":"1","triggerPrice":"1"}`, "increases futures sell 2 at 1 when unknown 1 in linear"},
		{"an entry at a price of the order book", "order/create", limit + `,"bboSideType":"Queue","bboLevel":"5"}`, "increases futures sell 2 in linear"},
		{"a volatility hides the price", "order/create", limit + `,"price":"1","orderIv":"1","reduceOnly":true}`, "reduces futures sell 2 in linear"},
		{
			"an attached limit that may apply", "order/create", sale + `,"stopLoss":"55","slLimitPrice":"999"}`,
			"increases futures sell 2 at market in linear then (reduces futures buy at 999 at market when rises 55)",
		},
		{"inverse", "order/create", `{"category":"inverse","symbol":"BTCUSD","qty":"9","side":"Buy","orderType":"Market"}`, "increases futures buy 9 at market in inverse"},
		{"an option", "order/create", `{"category":"option","symbol":"BTC-1","qty":"1","side":"Buy","orderType":"Limit","price":"5"}`, "increases options buy 1 at 5"},
		{"an amendment", "order/amend", linear + `"orderId":"1","qty":"9","price":"1","triggerPrice":"1"}`, "increases futures 9 at 1 when unknown 1 amends"},
		{
			"a stop of a position", "position/trading-stop", linear + `"positionIdx":0,"tpslMode":"Partial","stopLoss":"45","slOrderType":"Limit","slLimitPrice":"1","takeProfit":"0"}`,
			"reduces futures at market then (reduces futures at 1 when reached 45)",
		},
	})
}

func TestEffectsOfBybitSettings(t *testing.T) {
	const linear = `{"category":"linear","symbol":"BTCUSDT",`
	checkJSONOrders(t, "bybit", "api.bybit.com/v5/", []jsonOrderCase{
		{"the leverage for sales is higher", "position/set-leverage", linear + `"buyLeverage":"3","sellLeverage":"20"}`, "setting futures leverage=20"},
		{"the leverage for purchases is higher", "position/set-leverage", linear + `"buyLeverage":"20","sellLeverage":"3"}`, "setting futures leverage=20"},
		{"only one leverage", "position/set-leverage", linear + `"sellLeverage":"20"}`, "setting futures leverage=20"},
		{"the margin mode of a symbol", "position/switch-isolated", linear + `"tradeMode":1,"buyLeverage":"3","sellLeverage":"3"}`, "setting futures leverage=3 isolated"},
		{"the position mode", "position/switch-mode", `{"category":"linear","coin":"USDT","mode":0}`, "setting futures"},
		{"isolated margin", "account/set-margin-mode", `{"setMarginMode":"ISOLATED_MARGIN","leverage":3}`, "setting futures isolated"},
		{"portfolio margin", "account/set-margin-mode", `{"setMarginMode":"PORTFOLIO_MARGIN"}`, "setting futures leverage=unknown cross changes-mode"},
		{"spot margin", "spot-margin-trade/switch-mode", `{"spotMarginMode":"1"}`, "setting margin borrows"},
		{"a loan", "account/borrow", `{"coin":"USDT","amount":"5"}`, "5 borrows"},
		{"a repayment", "account/repay", `{"coin":"USDT","amount":"5"}`, "5"},
		{"a conversion", "asset/exchange/convert-execute", `{"quoteTxId":"1"}`, "increases"},
		{"stopping a strategy", "strategy/stop", `{"strategyId":"1"}`, "stops in strategies"},
	})
}
