package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// factsInWords returns the facts of an order that trading limits use, in one line.
func factsInWords(f trade.OrderFacts) string {
	words := []string{string(f.Effect), string(f.Kind), f.Side}
	add := func(isSet bool, format string, args ...any) {
		if isSet {
			words = append(words, fmt.Sprintf(format, args...))
		}
	}
	add(!f.Qty.IsZero(), "%g", f.Qty.Float64())
	add(!f.QuoteQty.IsZero(), "for %g", f.QuoteQty.Float64())
	add(!f.Price.IsZero(), "at %s", f.Price)
	add(f.AtMarket, "at market")
	add(f.Trigger != "", "when %v %s", map[trade.TriggerCondition]string{
		trade.WhenReached: "reached", trade.WhenFalls: "falls", trade.WhenRises: "rises", trade.WhenUnknown: "unknown",
	}[f.TriggerWhen], f.Trigger)
	add(f.NoValue, "no-value")
	add(f.ReducesInMode != "", "mode=%s", f.ReducesInMode)
	add(f.Borrows, "borrows")
	add(f.Leverage == trade.UnknownLeverage, "leverage=unknown")
	add(!f.Leverage.IsZero() && f.Leverage != trade.UnknownLeverage, "leverage=%g", f.Leverage.Float64())
	add(true, "%s", f.MarginMode)
	add(f.ChangesAccountMode, "changes-mode")
	add(f.Amends, "amends")
	add(f.List != "", "in %s", f.List)
	for _, part := range f.Alternatives {
		add(true, "or (%s)", factsInWords(part))
	}
	for _, part := range f.Attached {
		add(true, "then (%s)", factsInWords(part))
	}
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// jsonOrderCase is a POST request with a JSON body. want is the facts of its orders in words, the effect of a request without orders, or "malformed".
type jsonOrderCase struct{ name, path, body, want string }

func checkJSONOrders(t *testing.T, profileName, prefix string, cases []jsonOrderCase) {
	t.Helper()
	for _, c := range cases {
		call, err := profile(t, profileName).Parse(postRequest(prefix+c.path, "json", c.body))
		got := "malformed"
		if err == nil {
			var orders []string
			for _, o := range call.Orders() {
				orders = append(orders, factsInWords(o))
			}
			if got = strings.Join(orders, "; "); got == "" {
				got = string(call.Effect())
			}
		} else if !errors.Is(err, wire.ErrMalformed) {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s:\n got %s (%v)\nwant %s", c.name, got, err, c.want)
		}
	}
}

func TestEffectsOfOKXOrders(t *testing.T) {
	const (
		spot   = `{"instId":"BTC-USDT","sz":"2",`
		swap   = `{"instId":"BTC-USDT-SWAP","tdMode":"isolated","sz":"2",`
		sale   = `"side":"sell","ordType":"market"`
		stopAt = `"side":"sell","ordType":"conditional","slTriggerPx":"45","slOrdPx":"44"`
	)
	checkJSONOrders(t, "okx", "my.okx.com/api/v5/trade/", []jsonOrderCase{
		{"a spot sale", "order", spot + `"tdMode":"cash",` + sale + `,"reduceOnly":true,"posSide":"long"}`, "increases spot sell 2 at market in orders"},
		{"spot in a multi-currency account", "order", spot + `"tdMode":"cross",` + sale + `,"reduceOnly":true}`, "increases spot sell 2 at market borrows in orders"},
		{"a margin exit", "order", spot + `"tdMode":"cross","ccy":"USDT",` + sale + `,"reduceOnly":true}`, "increases margin sell 2 at market mode=single-currency borrows cross in orders"},
		{"an exit in net mode", "order", swap + sale + `,"posSide":"net","reduceOnly":true}`, "increases futures sell 2 at market mode=net isolated in orders"},
		{"an exit in long/short mode", "order", swap + sale + `,"posSide":"long"}`, "reduces futures sell 2 at market isolated in orders"},
		{"an entry in long/short mode", "order", swap + sale + `,"posSide":"short"}`, "increases futures sell 2 at market isolated in orders"},
		{"an entry that claims to reduce", "order", swap + sale + `,"posSide":"short","reduceOnly":true}`, "malformed"},
		{"an option", "order", `{"instId":"BTC-USD-251226-50000-C","tdMode":"cross","sz":"2",` + sale + `,"posSide":"long"}`, "increases options sell 2 at market cross"},
		{
			"attached orders", "order", swap + sale + `,"slOrdPx":"","attachAlgoOrds":[{"slTriggerPx":"55","slOrdPx":"999","tpTriggerPx":"40","tpOrdPx":"-1"}]}`,
			"increases futures sell 2 at market isolated in orders then (reduces futures buy at 999 when rises 55) then (reduces futures buy at market when falls 40)",
		},
		{
			"a limit take-profit ignores its trigger", "order", swap + sale + `,"attachAlgoOrds":[{"tpOrdKind":"limit","tpTriggerPx":"999","tpOrdPx":"999"}]}`,
			"increases futures sell 2 at market isolated in orders then (reduces futures buy at 999)",
		},
		{
			"an exit with a stop", "order", swap + sale + `,"posSide":"long","attachAlgoOrds":[{"slTriggerPx":"55","slOrdPx":"-1"}]}`,
			"reduces futures sell 2 at market isolated in orders then (reduces futures buy at market when rises 55); increases futures sell no-value",
		},
		{
			"a spot sale whose stop buys", "order", spot + `"tdMode":"cash",` + sale + `,"slTriggerPx":"55","slOrdPx":"-1"}`,
			"increases spot sell 2 at market in orders then (reduces spot buy at market when rises 55); increases spot sell no-value",
		},
		{"ccxt's spot stop-loss", "order-algo", spot + `"tdMode":"cross",` + stopAt + `}`, "increases spot sell 2 at 44 when falls 45 borrows in stops"},
		{"a stop-loss in net mode", "order-algo", swap + stopAt + `,"reduceOnly":true}`, "increases futures sell 2 at 44 when falls 45 mode=net isolated in stops"},
		{"a stop-loss in long/short mode", "order-algo", swap + stopAt + `,"posSide":"long"}`, "reduces futures sell 2 at 44 when falls 45 isolated in stops"},
		{
			"a stop-loss for the whole position", "order-algo", `{"instId":"BTC-USDT-SWAP","tdMode":"cross","side":"buy","ordType":"conditional","closeFraction":"1","slTriggerPx":"55","slOrdPx":"-1"}`,
			"reduces futures buy at market when rises 55 cross in stops",
		},
		{"a size and the whole position", "order-algo", swap + stopAt + `,"closeFraction":"1"}`, "malformed"},
		{
			"one cancels the other", "order-algo", swap + `"side":"sell","ordType":"oco","slTriggerPx":"45","slOrdPx":"-1","tpTriggerPx":"60","tpOrdPx":"1"}`,
			"increases futures sell 2 at market when falls 45 isolated in stops or (increases futures sell 2 at 1 when rises 60)",
		},
		{
			"a trigger order has no reduceOnly", "order-algo", swap + `"side":"sell","ordType":"trigger","triggerPx":"45","orderPx":"-1","reduceOnly":true}`,
			"increases futures sell 2 at market when reached 45 isolated in triggers",
		},
		{
			"a trigger order has no tgtCcy", "order-algo", spot + `"tdMode":"cash","tgtCcy":"base_ccy","side":"buy","ordType":"trigger","triggerPx":"45","orderPx":"-1"}`,
			"increases spot buy 2 at market when reached 45 no-value in triggers",
		},
		{
			"a trailing stop", "order-algo", swap + `"side":"sell","ordType":"move_order_stop","callbackRatio":"0.05","reduceOnly":true}`,
			"increases futures sell 2 at market no-value mode=net isolated in trailing-stops",
		},
		{"a TWAP", "order-algo", swap + `"side":"sell","ordType":"twap","pxLimit":"1","reduceOnly":true}`, "increases futures sell 2 no-value isolated"},
		{
			"a change of an attached stop", "amend-order", `{"instId":"BTC-USDT","ordId":"1","newSz":"2","newPx":"50","attachAlgoOrds":[{"newSlOrdPx":"1"}]}`,
			"increases spot 2 at 50 borrows amends in orders then (reduces spot when reached unknown)",
		},
		{"closing a position", "close-position", `{"instId":"BTC-USDT-SWAP","mgnMode":"cross"}`, "reduces futures at market"},
		{"closing a margin position", "close-position", `{"instId":"BTC-USDT","mgnMode":"isolated"}`, "reduces margin at market"},
	})
}

func TestEffectsOfOKXSettingsAndStrategies(t *testing.T) {
	checkJSONOrders(t, "okx", "openapi.okx.com/api/v5/", []jsonOrderCase{
		{"leverage", "account/set-leverage", `{"instId":"BTC-USDT-SWAP","lever":3,"mgnMode":"isolated","posSide":"net"}`, "setting futures leverage=3 isolated"},
		{"the position mode", "account/set-position-mode", `{"posMode":"net_mode"}`, "setting mode=net changes-mode"},
		{"portfolio margin", "account/set-account-level", `{"acctLv":"4"}`, "setting changes-mode"},
		{"automatic loans are the default", "account/set-auto-loan", `{}`, "setting borrows"},
		{"no automatic loans", "account/set-auto-loan", `{"autoLoan":false}`, "setting"},
		{"more margin", "account/position/margin-balance", `{"instId":"BTC-USDT-SWAP","type":"add","amt":"1"}`, "setting"},
		{"less margin", "account/position/margin-balance", `{"instId":"BTC-USDT-SWAP","type":"reduce","amt":"1"}`, "setting leverage=unknown"},
		{"a grid", "tradingBot/grid/order-algo", `{"instId":"BTC-USDT-SWAP","algoOrdType":"contract_grid","sz":"9","lever":"20"}`, "increases futures no-value leverage=20"},
		{"a conversion", "asset/convert/trade", `{"quoteId":"1"}`, "increases"},
		{"stopping a grid", "tradingBot/grid/stop-order-algo", `[{"algoId":"1","instId":"BTC-USDT","algoOrdType":"grid","stopType":"2"}]`, "stops in grid"},
		{"stopping a recurring purchase", "tradingBot/recurring/stop-order-algo", `[{"algoId":"1"}]`, "stops spot"},
		{"pausing a recurring purchase", "tradingBot/recurring/pause", `{"algoId":"1"}`, "stops spot"},
		{"stopping a signal bot", "tradingBot/signal/stop-order-algo", `[{"algoId":"1"}]`, "stops futures"},
		{"stopping a DCA bot", "tradingBot/dca/stop", `{"algoId":"1","algoOrdType":"spot_dca","stopType":"2"}`, "stops in dca"},
		{"stopping to copy a trader", "copytrading/stop-copy-trading", `{"uniqueCode":"1","subPosCloseType":"manual_close"}`, "stops"},
	})
}
