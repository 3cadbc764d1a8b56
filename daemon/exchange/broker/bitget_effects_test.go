package broker_test

import "testing"

func TestEffectsOfBitgetSpotOrders(t *testing.T) {
	const order, plan = `spot/trade/place-order {"symbol":"BTCUSDT","size":"2",`, `spot/trade/place-plan-order {"symbol":"BTCUSDT","size":"2",`
	const margin = `margin/crossed/place-order {"symbol":"BTCUSDT","baseSize":"2","side":"sell","orderType":"market",`
	checkEffects(t, "bitget", "api.bitget.com/api/v2/", [][2]string{
		{order + `"side":"buy","orderType":"market"}`, "increases spot buy for 2 at market in spot"},
		{`spot/trade/place-order {"symbol":"测试币USDT","size":"2","side":"sell","orderType":"market"}`, "increases spot sell 2 at market in spot"},
		{order + `"side":"sell","orderType":"limit","price":"1","triggerPrice":"1"}`, "increases spot sell 2 at 1 if unknown 1"},
		{order + `"side":"sell","orderType":"limit","price":"44","triggerPrice":"45","tpslType":"tpsl"}`, "increases spot sell 2 at 44 if 45 in spot-tpsl"},
		{`spot/trade/batch-orders {"symbol":"BTCUSDT","orderList":[{"size":"2","side":"sell","orderType":"limit","price":"1","triggerPrice":"1","tpslType":"tpsl"}]}`,
			"increases spot sell 2 at 1 if unknown 1"},
		{order + `"side":"buy","orderType":"limit","price":"49","presetStopLossPrice":"45","presetTakeProfitPrice":"55","executeTakeProfitPrice":"1"}`,
			"increases spot buy 2 at 49 in spot with (reduces spot sell at market if falls 45) with (reduces spot sell at 1 if rises 55)"},
		{order + `"side":"sell","orderType":"market","presetStopLossPrice":"55"}`, "increases spot sell 2 at market no-value in spot with (reduces spot buy at market if rises 55)"},
		{plan + `"side":"sell","orderType":"limit","price":"50","executePrice":"44","triggerPrice":"45"}`, "increases spot sell 2 at 44 if 45 in spot-plans"},
		{plan + `"side":"sell","orderType":"market","planType":"total","triggerPrice":"45"}`, "increases spot sell for 2 at market if 45 in spot-plans"},
		{`spot/trade/cancel-replace-order {"symbol":"BTCUSDT","orderId":"1","size":"9","price":"1"}`, "increases spot 9 contracts at 1 no-value amends"},
		{`spot/trade/batch-cancel-replace-order {"orderList":[{"symbol":"BTCUSDT","orderId":"1","clientOid":"","size":"9","price":"1"},{"symbol":"ETHUSDT","orderId":"2","size":"3","price":"2"}]}`,
			"increases spot 9 contracts at 1 no-value amends; increases spot 3 contracts at 2 no-value amends"},
		{margin + `"loanType":"normal"}`, "increases margin sell 2 at market cross"},
		{margin + `"loanType":"autoLoanAndRepay"}`, "increases margin sell 2 at market borrows cross"},
		{`convert/trade {"fromCoin":"BTC","toCoin":"USDT","fromCoinSize":"9"}`, "increases"},
		{`copy/mix-follower/cancel-trader {"traderId":"1"}`, "stops futures"},
	})
}

func TestEffectsOfBitgetFuturesOrders(t *testing.T) {
	const contract = ` {"symbol":"BTCUSDT","productType":"USDT-FUTURES",`
	const order, plan = "order/place-order" + contract + `"size":"2","marginMode":"isolated",`, "order/place-plan-order" + contract + `"size":"2","marginMode":"crossed",`
	checkEffects(t, "bitget", "api.bitget.com/api/v2/mix/", [][2]string{
		{order + `"side":"buy","orderType":"limit","price":"49"}`, "increases futures buy 2 at 49 isolated in futures"},
		{order + `"side":"sell","orderType":"market","reduceOnly":"YES"}`, "reduces futures sell 2 at market isolated in futures"},
		{order + `"side":"sell","orderType":"market","reduceOnly":"true"}`, "increases futures sell 2 at market isolated in futures"},
		{order + `"side":"sell","orderType":"market","tradeSide":"Open"}`, "increases futures sell 2 at market isolated in futures"},
		{order + `"side":"sell","orderType":"market","tradeSide":"open","reduceOnly":"YES"}`, "refused"},
		{order + `"side":"buy","orderType":"market","tradeSide":"Close"}`, "increases futures 2 at market isolated, USDT-FUTURES hedge_mode sell"}, // as ccxt sends it
		{order + `"side":"buy","orderType":"market","tradeSide":"CLOSE"}`, "increases futures 2 at market isolated"},
		{order + `"side":"sell","orderType":"limit","price":"51","presetStopLossPrice":"55","presetStopLossExecutePrice":"500"}`,
			"increases futures sell 2 at 51 isolated in futures with (reduces futures buy at 500 if rises 55)"},
		{plan + `"planType":"normal_plan","side":"sell","orderType":"limit","price":"44","executePrice":"44","triggerPrice":"45","reduceOnly":"YES"}`,
			"reduces futures sell 2 at 44 if 45 cross in futures-plans"},
		{plan + `"planType":"track_plan","side":"buy","orderType":"market","triggerPrice":"1","callbackRatio":"9"}`,
			"increases futures buy 2 at market if trailing cross in futures-trailing"},
		{"order/place-tpsl-order" + contract + `"planType":"pos_loss","holdSide":"buy","triggerPrice":"45"}`, "reduces futures sell at market if falls 45"},
		{"order/place-tpsl-order" + contract + `"planType":"pos_profit","holdSide":"long","triggerPrice":"55","orderType":"market","executePrice":"1"}`,
			"reduces futures sell at 1 if rises 55"},
		{"order/place-pos-tpsl" + contract + `"holdSide":"short","stopLossTriggerPrice":"55","stopSurplusTriggerPrice":"45","stopSurplusExecutePrice":"500"}`,
			"reduces futures buy at market if rises 55 or (reduces futures buy at 500 if falls 45)"},
		{"order/modify-tpsl-order" + contract + `"orderId":"1","triggerPrice":"45","executePrice":"1"}`, "reduces futures at 1 if 45 amends"},
		{"order/modify-order" + contract + `"orderId":"1","newSize":"9"}`, "increases futures 9 contracts no-value amends"},
		{"order/close-positions" + contract + `"holdSide":"long"}`, "reduces futures sell at market"},
		{"order/click-backhand" + contract + `"size":"1"}`, "increases futures no-value"},
		{"account/set-leverage" + contract + `"leverage":"3","shortLeverage":"50"}`, "setting futures leverage 50"},
		{"account/set-margin-mode" + contract + `"marginMode":"crossed"}`, "setting futures cross"},
		{"account/set-position-mode" + contract + `"posMode":"one_way_mode"}`, "setting futures, changes the mode, USDT-FUTURES one_way_mode"},
	})
}

func TestEffectsOfBitgetUnifiedOrders(t *testing.T) {
	const spot, futures = ` {"symbol":"BTCUSDT","category":"SPOT","qty":"2",`, ` {"symbol":"BTCUSDT","category":"USDT-FUTURES","qty":"2",`
	const order, strategy = "trade/place-order", "trade/place-strategy-order"
	checkEffects(t, "bitget", "api.bitget.com/api/v3/", [][2]string{
		{order + spot + `"side":"buy","orderType":"market"}`, "increases spot buy for 2 at market in unified"},
		{order + spot + `"side":"sell","orderType":"market","reduceOnly":"yes"}`, "increases spot sell 2 at market in unified"},
		{order + spot + `"side":"sell","orderType":"limit","price":"1","triggerPrice":"1"}`, "increases spot sell 2 at 1 if unknown 1"},
		{order + ` {"symbol":"BTCUSDT","category":"MARGIN","qty":"2","side":"sell","orderType":"market"}`, "increases margin sell 2 at market borrows cross in unified"},
		{order + futures + `"side":"sell","orderType":"market","reduceOnly":"yes"}`, "reduces futures sell 2 at market cross in unified"},
		{order + futures + `"side":"sell","orderType":"market","posSide":"long"}`, "increases futures sell 2 at market cross in unified, unified hedge_mode"},
		{order + futures + `"side":"sell","orderType":"market","posSide":"short","reduceOnly":"yes"}`, "refused"},
		{order + futures + `"side":"buy","orderType":"market","stopLoss":"45","slOrderType":"limit","slLimitPrice":"1"}`,
			"increases futures buy 2 at market cross in unified with (reduces futures sell at 1 if falls 45)"},
		{strategy + futures + `"posSide":"long","stopLoss":"45","takeProfit":"55","tpOrderType":"limit","tpLimitPrice":"1"}`,
			"reduces futures sell 2 contracts at market if falls 45 no-value or (reduces futures sell at 1 if rises 55 no-value)"},
		{strategy + futures + `"type":"trigger","side":"buy","triggerPrice":"55"}`, "increases futures buy 2 contracts at market if 55 no-value"},
		{strategy + spot + `"side":"sell","stopLoss":"45","tpslMode":"partial"}`, "increases spot sell 2 at market if falls 45 no-value in unified-stops"},
		{strategy + spot + `"side":"sell","stopLoss":"45"}`, "increases spot sell at market if falls 45 no-value"},
		{"trade/modify-order" + futures + `"orderId":"1","price":"1"}`, "increases 2 contracts at 1 no-value borrows amends"},
		{`trade/grid/close-bot {"botId":"1"}`, "stops"},
		{`account/set-hold-mode {"holdMode":"hedge_mode"}`, "setting futures, changes the mode, unified hedge_mode"},
		{`account/adjust-account-mode {"mode":"advanced"}`, "setting borrows, changes the mode"},
	})
}
