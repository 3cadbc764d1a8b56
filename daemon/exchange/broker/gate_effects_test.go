package broker_test

import "testing"

func TestEffectsOfGateSpotOrders(t *testing.T) {
	const (
		order = `{"currency_pair":"BTC_USDT","amount":"2",`
		stop  = `{"market":"BTC_USDT","put":{"amount":"2","side":"sell","price":"44",`
	)
	checkJSONOrders(t, "gate", "api.gateio.ws/api/v4/", []jsonOrderCase{
		{"a purchase for money", "spot/orders", order + `"side":"buy","type":"market","price":"1"}`, "increases spot buy for 2 at market in spot"},
		{"a sale", "spot/orders", order + `"side":"sell","price":"51","account":"unified"}`, "increases spot sell 2 at 51 in spot"},
		{"a sale that borrows", "spot/orders", order + `"side":"sell","price":"51","auto_borrow":true}`, "increases margin sell 2 at 51 borrows in spot"},
		{"a margin account", "spot/orders", order + `"side":"sell","price":"51","account":"margin"}`, "increases margin sell 2 at 51 in spot"},
		{"an account that no list shows", "spot/orders", order + `"side":"sell","price":"51","account":"cross_margin"}`, "increases margin sell 2 at 51"},
		{"a stop", "spot/price_orders", stop + `"account":"normal"},"trigger":{"price":"45","rule":"<="}}`, "increases spot sell 2 at 44 when falls 45 in spot-stops"},
		{"a trigger that has passed", "spot/price_orders", stop + `"type":"market"},"trigger":{"price":"1","rule":">="}}`, "increases spot sell 2 at market when rises 1 in spot-stops"},
		{"an amendment", "spot/amend_batch_orders", `[` + order + `"order_id":"1","price":"49"}]`, "increases spot 2 at 49 amends"},
		{"a share of the volume", "spot/pov_orders", order + `"side":"sell","limit_price":"1"}`, "increases spot sell 2 no-value"},
		{"stopping a savings plan", "earn/autoinvest/plans/stop", `{"plan_id":1}`, "stops"},
		{"a loan", "unified/loans", `{"currency":"USDT","amount":"5","type":"borrow"}`, "5 borrows"},
		{"a repayment", "unified/loans", `{"currency":"USDT","amount":"5","type":"repay"}`, "5"},
	})
}

func TestEffectsOfGateFuturesOrders(t *testing.T) {
	const (
		order = `{"contract":"BTC_USDT",`
		falls = `},"trigger":{"price":"45","rule":2}}`
	)
	checkJSONOrders(t, "gate", "api.gateio.ws/api/v4/futures/", []jsonOrderCase{
		{"an entry", "USDT/orders", order + `"size":"-0.5","price":"0.0","pos_margin_mode":"cross"}`, "increases futures sell 0.5 at market cross in usdt"},
		{"an exit", "usdt/orders", order + `"size":-2,"price":"51","reduce_only":true}`, "reduces futures sell 2 at 51 in usdt"},
		{"closing a position", "usdt/orders", order + `"size":0,"price":"0","close":true}`, "reduces futures at market in usdt"},
		{"closing one side", "usdt/orders", order + `"size":0,"price":"51","auto_size":"close_long","reduce_only":true}`, "reduces futures sell at 51 in usdt"},
		{"one-way mode ignores auto_size", "usdt/orders", order + `"size":0,"price":"999","auto_size":"close_long","close":true}`, "reduces futures at 999 in usdt"},
		{"close with a size", "usdt/orders", order + `"size":100,"price":"0","close":true}`, "malformed"},
		{"an amount of money beside the size", "usdt/orders", order + `"size":1,"price":"0","order_value":"999"}`, "increases futures buy 1 at market no-value in usdt"},
		{
			"an attached stop", "usdt/orders", order + `"size":2,"price":"49","tpsl_sl_trigger_price":"45"}`,
			"increases futures buy 2 at 49 in usdt then (reduces futures sell at market when unknown 45)",
		},
		{"a stop", "usdt/price_orders", `{"initial":` + order + `"size":-2,"price":"44","reduce_only":true` + falls, "reduces futures sell 2 at 44 when falls 45 in usdt-stops"},
		{"a stop with decimals", "usdt/price_orders", `{"initial":` + order + `"amount":"-0.5","price":"0"` + falls, "increases futures sell 0.5 at market when falls 45 in usdt-stops"},
		{"two sizes", "usdt/price_orders", `{"initial":` + order + `"size":1,"amount":"999","price":"0"` + falls, "malformed"},
		{"close with an amount", "usdt/price_orders", `{"initial":` + order + `"amount":"999","close":true,"price":"0"` + falls, "malformed"},
		{"a trailing stop", "usdt/autoorder/v1/trail/create", order + `"amount":"-2","price_offset":"1%","reduce_only":true}`, "reduces futures sell 2 at market no-value"},
		{"a change ignores reduce_only", "usdt/autoorder/v1/trail/update", order + `"id":1,"amount":"999","reduce_only":true}`, "increases futures buy 999 no-value amends"},
		{"an amendment", "usdt/batch_amend_orders", `[` + order + `"order_id":1,"size":2,"price":"1"}]`, "increases futures buy 2 at 1 no-value amends"},
		{"contracts without a list", "btc/orders", `{"contract":"BTC_USD","size":2,"price":"49"}`, "increases futures buy 2 at 49"},
	})
}

func TestEffectsOfGateSettings(t *testing.T) {
	checkJSONOrders(t, "gate", "api.gateio.ws/api/v4/futures/usdt/", []jsonOrderCase{
		{"isolated", "positions/BTC_USDT/leverage?leverage=3&cross_leverage_limit=99", "", "setting futures leverage=3 isolated"},
		{"cross", "dual_comp/positions/BTC_USDT/leverage?leverage=0&cross_leverage_limit=3", "", "setting futures leverage=3 cross"},
		{"cross without a limit", "positions/BTC_USDT/leverage?leverage=0&margin_mode=isolated", "", "setting futures leverage=unknown cross"},
		{"a limit that the request ignores", "positions/BTC_USDT/set_leverage?leverage=0&cross_leverage_limit=3&margin_mode=cross", "", "setting futures leverage=unknown cross"},
		{"the margin mode", "positions/cross_mode", `{"contract":"BTC_USDT","mode":"ISOLATED"}`, "setting futures isolated"},
		{"the position mode", "dual_mode?dual_mode=true", "", "setting futures"},
	})
}
