package broker_test

import "testing"

func TestEffectsOfAlpacaOrders(t *testing.T) {
	const shares, coins = `POST api.alpaca.markets/v2/orders {"symbol":"AAPL","qty":"2",`, `POST api.alpaca.markets/v2/orders {"symbol":"1INCH/USD",`
	checkOrderSummaries(t, "alpaca", [][2]string{
		{shares + `"side":"sell","type":"market","position_intent":"sell_to_close"}`, "increases spot sell 2 at market in orders"},
		{shares + `"side":"sell","type":"stop","stop_price":180,"limit_price":1}`, "increases spot sell 2 at market if falls 180 in orders"},
		{shares + `"side":"buy","type":"stop_limit","stop_price":"220","limit_price":"221"}`, "increases spot buy 2 at 221 if rises 220 in orders"},
		{shares + `"side":"sell","type":"trailing_stop","trail_percent":"5"}`, "increases spot sell 2 at market no-value in orders"},
		{shares + `"side":"buy","type":"limit","limit_price":"199","order_class":"bracket","take_profit":{"limit_price":"1"},"stop_loss":{"stop_price":"180"}}`,
			"increases spot buy 2 at 199 in orders with (reduces spot sell at 1) with (reduces spot sell at market if falls 180)"},
		{shares + `"side":"sell","type":"market","order_class":"oto","take_profit":null,"stop_loss":{"stop_price":220,"limit_price":9e3}}`,
			"increases spot sell 2 at market no-value in orders with (reduces spot buy at 9000 if rises 220)"},
		{shares + `"side":"buy","type":"market","take_profit":null,"stop_loss":null,"legs":null}`, "increases spot buy 2 at market in orders"},
		{shares + `"side":"sell","type":"limit","order_class":"oco","take_profit":{"limit_price":"220"},"stop_loss":{"stop_price":"180","limit_price":null}}`,
			"increases spot sell 2 at 220 in orders or (increases spot sell 2 at market if falls 180)"},
		{shares + `"side":"sell","type":"market","order_class":"oco","take_profit":{"limit_price":"1"},"stop_loss":{"stop_price":"180"}}`, "refused"},
		{coins + `"side":"buy","type":"market","notional":"50"}`, "increases spot buy for 50 at market in orders"},
		{coins + `"side":"sell","type":"market","qty":"0.000207296"}`, "increases spot sell 0.0002073 at market in orders"},
		{`POST api.alpaca.markets/v2/orders {"symbol":"AAPL260116C00250000","qty":"2","side":"buy","type":"limit","limit_price":"3"}`, "increases options buy 2 contracts at 3 in orders"},
		{`PATCH api.alpaca.markets/v2/orders/1 {"qty":"2","limit_price":"3"}`, "increases 2 contracts at 3 no-value amends"},
		{`DELETE api.alpaca.markets/v2/positions/AAPL?percentage=50`, "reduces spot at market"},
		{`DELETE api.alpaca.markets/v2/positions/64bbff51-59d6-4b3c-9351-13ad85e3c752`, "reduces spot at market"},
		{`DELETE api.alpaca.markets/v2/positions/AAPL260116C00250000`, "reduces options at market"},
		{`DELETE api.alpaca.markets/v2/positions`, "reduces spot at market"},
		{`PATCH api.alpaca.markets/v2/account/configurations {"max_margin_multiplier":"4"}`, "setting leverage 4"},
	})
}
