package broker_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// withEffects is a profile that uses every attribute about effects, and every kind of part.
const withEffects = `
name: effects
title: Effects
hosts: [api.effects.example, futures.effects.example]
secret_fields: {api_key: utf8, secret: utf8}
clock: {unit: ms, window: 10s}
schemes: [{name: only, signature_covers: [path], sign: "hmac('sha256', cred('secret'), path)", place: [{at: "header:X-Sign", value: hex(signature)}]}]
controls: [no-borrowing]
finer_quantities: true
markets:
  spot: {kind: spot, ticker: {url: "https://{host}/price?s={symbol}", price: /p}}
attributes:
  order:
    symbol: param('symbol')
    side: param('side')
    qty: param('qty')
    price: param('price')
    qty_in_coins: yes
    market: "'spot'"
    kind: if(eq(host, 'futures.effects.example'), 'futures', opt(param('kind')))
    trigger: param('trigger')
    trigger_when: param('when')
    no_value: on('trailing')
    reduce_only: on('reduce')
    reduces_in_mode: if(on('close'), 'hedge', '')
    borrows: on('borrow')
    leverage: param('leverage')
    refuse: [{if: "all(on('all'), on('qty'))", because: all cannot be combined with qty}]
    parts:
      - {role: attached, attributes: "stop{stop}"}
      - {role: attached, attributes: "stops[stop]"}
      - {role: alternative, attributes: other}
      - {role: alternative, attributes: "opening{opening}"}
      - {role: additional, if: on('then'), attributes: next}
  stop: {symbol: param('symbol'), price: param('price'), trigger: param('trigger')}
  other: {qty: param('qty'), price: param('otherPrice')}
  opening: {qty: param('qty'), price: param('price'), reduce_only: on('reduce')}
  next: {side: param('then'), qty: param('thenQty'), price: param('thenPrice')}
  position: {symbol: "part(path, '/', '2')", leverage: param('leverage'), margin_mode: param('mode')}
endpoints:
  - {methods: [POST], paths: [/order], class: trade, effect: increases, value: market, attributes: order, params: "*"}
  - {methods: [POST], paths: [/orders], class: trade, effect: increases, value: market, attributes: "orders[order]", params: "*"}
  - {methods: [POST], paths: [/strategy], class: trade, effect: increases, value: none, attributes: order, params: "*"}
  - {methods: [POST], paths: [/close/*], class: trade, effect: reduces, attributes: position, params: "*"}
  - {methods: [POST], paths: [/close], class: trade, effect: reduces, params: "*"}
  - {methods: [POST], paths: [/leverage/*], class: trade, effect: setting, attributes: position, params: "*"}
  - {methods: [POST], paths: [/stop], class: trade, effect: stops, params: "*"}
  - {methods: [POST], paths: [/cancel/*], class: cancel, attributes: position}
  - {methods: [POST], paths: [/read/*], class: read, attributes: position}
refusals: [{status: 403, body: '{"error":"{message}"}'}]
`

func loadProfile(t *testing.T, text string) *broker.Profile {
	t.Helper()
	p, err := broker.Load([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// formOrJSON returns a POST request whose type follows from its body.
func formOrJSON(target, body string) wire.Request {
	if strings.HasPrefix(body, "{") {
		return postRequest(target, "json", body)
	}
	return postRequest(target, "form", body)
}

// describeOrders writes the facts about effects in a short form, with alternatives after "or" and attached orders after "with".
func describeOrders(orders []trade.OrderFacts) string {
	var all []string
	for _, o := range orders {
		words := []string{string(o.Effect), o.Side, o.Symbol, string(o.Kind), o.MarginMode}
		add := func(applies bool, word string) {
			if applies {
				words = append(words, word)
			}
		}
		add(!o.Price.IsZero(), "at "+o.Price.String())
		add(o.AtMarket, "at market")
		add(o.Trigger != "", "when "+cmp.Or(string(o.TriggerWhen), "reached")+" "+o.Trigger)
		add(o.ReducesInMode != "", "unless "+o.ReducesInMode)
		add(o.Borrows, "borrows")
		add(o.Leverage == trade.UnknownLeverage, "any leverage")
		add(!o.Leverage.IsZero() && o.Leverage != trade.UnknownLeverage, fmt.Sprint(o.Leverage.Float64(), "x"))
		add(o.NoValue, "no value")
		add(len(o.Alternatives) > 0, "or ("+describeOrders(o.Alternatives)+")")
		add(len(o.Attached) > 0, "with ("+describeOrders(o.Attached)+")")
		all = append(all, strings.Join(strings.Fields(strings.Join(words, " ")), " "))
	}
	return strings.Join(all, "; ")
}

func TestEffectsAndParts(t *testing.T) {
	const buy = "symbol=A&side=buy&qty=1&price=5"
	p := loadProfile(t, withEffects)
	for _, c := range []struct {
		path, body string
		effect     trade.Effect
		orders     string
	}{
		{"/order", buy, trade.Increases, "increases buy A spot at 5"},
		{"/order", buy + "&reduce=1", trade.Reduces, "reduces buy A spot at 5"},
		{"/order", buy + "&close=1", trade.Increases, "increases buy A spot at 5 unless hedge"},
		{"/order", buy + "&close=1&reduce=1", trade.Reduces, "reduces buy A spot at 5"},
		{"/order", buy + "&kind=margin&borrow=1&leverage=2.5", trade.Increases, "increases buy A margin at 5 borrows 2.5x"},
		{"/order", buy + "&kind=other", trade.Increases, "increases buy A at 5"},
		{"/order", buy + "&trailing=1", trade.Increases, "increases buy A spot at 5 no value"},
		{"/order", buy + "&trigger=4&when=falls", trade.Increases, "increases buy A spot at 5 when falls 4"},
		{"/order", buy + "&trigger=4&when=reached", trade.Increases, "increases buy A spot at 5 when reached 4"},
		{"/order", buy + "&trigger=4&when=soon", trade.Increases, "increases buy A spot at 5 when unknown 4"},
		{"/order", buy + "&trigger=4", trade.Increases, "increases buy A spot at 5 when unknown 4"},
		{"/order", buy + "&trigger=0.0", trade.Increases, "increases buy A spot at 5"},
		{"/strategy", buy, trade.Increases, "increases buy A spot at 5 no value"},

		{"/order", buy + "&stop%5Bprice%5D=1", trade.Increases, "increases buy A spot at 5 with (reduces sell A spot at 1)"},
		{"/order", buy + `&stop={"trigger":"2"}`, trade.Increases, "increases buy A spot at 5 with (reduces sell A spot when reached 2)"},
		{"/order", `{"symbol":"A","side":"sell","price":5,"stop":null,"stops":[{"price":6},{},{"price":7}]}`, trade.Increases,
			"increases sell A spot at 5 with (reduces buy A spot at 6; reduces buy A spot at 7)"},
		{"/order", buy + "&otherPrice=9", trade.Increases, "increases buy A spot at 5 or (increases buy A spot at 9)"},
		{"/order", buy + "&otherPrice=9&reduce=1", trade.Reduces, "reduces buy A spot at 5 or (reduces buy A spot at 9)"},
		{"/order", buy + "&opening[price]=9&reduce=1", trade.Increases, "increases buy A spot at 5 or (increases buy A spot at 9)"},
		{"/order", buy + "&opening[price]=9&close=1", trade.Increases, "increases buy A spot at 5 or (increases buy A spot at 9)"},
		{"/order", buy + "&then=sell&thenPrice=9&reduce=1", trade.Increases, "reduces buy A spot at 5; increases sell A spot at 9"},
		{"/order", buy + "&then=sell", trade.Increases, "increases buy A spot at 5; increases sell A spot"},
		{"/orders", `{"orders":[{"symbol":"A","reduce":1},{"symbol":"B","reduce":1}]}`, trade.Reduces, "reduces A spot; reduces B spot"},
		{"/orders", `{"orders":[{"symbol":"A","reduce":1},{"symbol":"B"}]}`, trade.Increases, "reduces A spot; increases B spot"},
		{"/orders", `{"orders":[]}`, trade.Increases, ""},

		{"/close/A", "", trade.Reduces, "reduces A at market"},
		{"/close/%E6%B5%8B_USDT", "", trade.Reduces, "reduces 测_USDT at market"},
		{"/close/测_USDT", "", trade.Reduces, "reduces 测_USDT at market"},
		{"/close", "", trade.Reduces, ""},
		{"/leverage/A", "leverage=3&mode=ISOLATED", trade.Setting, "setting A isolated 3x"},
		{"/leverage/A", "leverage=0", trade.Setting, "setting A any leverage"},
		{"/leverage/A", "leverage=1e3", trade.Setting, "setting A any leverage"},
		{"/stop", "", trade.Stops, ""},
		{"/cancel/A", "", trade.Stops, "stops A"},
		{"/read/A", "", "", "A"},
	} {
		call, err := p.Parse(formOrJSON("api.effects.example"+c.path, c.body))
		if err != nil {
			t.Errorf("%s %s: %v", c.path, c.body, err)
		} else if got := describeOrders(call.Orders()); call.Effect() != c.effect || got != c.orders {
			t.Errorf("%s %s: got %q and %q, want %q and %q", c.path, c.body, call.Effect(), got, c.effect, c.orders)
		}
	}
	for body, says := range map[string]string{
		buy + "&all=1":                            "all cannot be combined with qty",
		buy + "&stop[price]=cheap":                "price",
		buy + `&stop[price]=1&stop={"price":"5"}`: "twice",
		buy + "&stop[price]=1&stop[symbol]=B":     "same symbol",
		buy + "&then=hold":                        "side",
	} {
		if _, err := p.Parse(formOrJSON("api.effects.example/order", body)); !errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), says) {
			t.Errorf("%s: got %v, want %v that contains %q", body, err, wire.ErrMalformed, says)
		}
	}
}

// Policies must not see a number that holds for only one part of a request.
func TestEffectsInPolicyContexts(t *testing.T) {
	const buy = "symbol=A&side=buy&qty=1&price=5"
	p := loadProfile(t, withEffects)
	format := func(context map[string]any) string {
		maps.DeleteFunc(context, func(name string, _ any) bool {
			return name == "broker" || name == "class" || name == "host" || name == "method"
		})
		return strings.ReplaceAll(strings.Trim(fmt.Sprint(context), "map[]"), "00000000", "")
	}
	for _, c := range []struct{ path, body, want string }{
		{"/order", buy + "&leverage=3", "borrows:false effect:increases leverage:3 market:spot notional:5 price:5 qty:1 side:buy symbol:A"},
		{"/order", buy + "&otherPrice=9&borrow=1", "borrows:true effect:increases market:spot qty:1 side:buy symbol:A"},
		{"/order", buy + "&then=sell&thenQty=2&borrow=1", "borrows:true effect:increases market:spot symbol:A" +
			" | borrows:true effect:increases market:spot notional:5 price:5 qty:1 side:buy symbol:A | borrows:false effect:increases market:spot qty:2 side:sell symbol:A"},
		{"/cancel/A", "leverage=3", "effect:stops symbol:A"},
		{"/read/A", "", "symbol:A"},
	} {
		call, err := p.Parse(formOrJSON("api.effects.example"+c.path, c.body))
		if err != nil {
			t.Fatal(err)
		}
		got := format(call.PolicyContext())
		for _, context := range call.BatchPolicyContexts() {
			got += " | " + format(context)
		}
		if got != c.want {
			t.Errorf("%s %s:\n got %s\nwant %s", c.path, c.body, got, c.want)
		}
	}
	call, err := p.Parse(formOrJSON("api.effects.example/order", buy))
	if err != nil {
		t.Fatal(err)
	}
	if others := call.CrossHostPolicyContexts(); len(others) != 1 || others[0]["market"] != "futures" {
		t.Errorf("at the other host that accepts the signature: got %v, want the market futures", others)
	}
	call, err = loadProfile(t, strings.Replace(withEffects, "no-borrowing", "markets", 1)).Parse(formOrJSON("api.effects.example/order", buy))
	if err != nil || call.PolicyContext()["borrows"] != nil {
		t.Errorf("a profile that does not state all borrowing: got %v, or the attribute borrows", err)
	}
}

func TestValuesAreRoundedOnce(t *testing.T) {
	p := loadProfile(t, withEffects)
	for _, c := range []struct {
		qty, price            string
		wantQty, wantNotional int64
	}{
		{"20000000000", "0.0000000006", 20e9 * 1e8, 12e8},
		{"5000000000000", "0.000000001", math.MaxInt64, 5000e8},
		{"5000000000000", "1", math.MaxInt64, math.MaxInt64},
		{"0.00000001", "0.000000001", 1, 1},
		{"0.123456781", "100", 12345679, 12345679 * 100},
	} {
		call, err := p.Parse(formOrJSON("api.effects.example/order", "side=buy&qty="+c.qty+"&price="+c.price))
		if err != nil {
			t.Fatal(err)
		}
		if got := call.Orders()[0]; got.Qty.Units() != c.wantQty || got.Notional.Units() != c.wantNotional || got.QtyIsRounded != (c.qty == "0.123456781") {
			t.Errorf("%s at %s: got %+v, want the quantity %d and the value %d", c.qty, c.price, got, c.wantQty, c.wantNotional)
		}
	}
}

// One path of an exchange can close a position, and its neighbour can reverse it.
func TestEffectsAtExchanges(t *testing.T) {
	const htxOrder = `{"contract_code":"BTC-USDT","volume":1,"direction":"buy","order_price_type":"limit","price":5,`
	for _, c := range []struct{ profile, target, body, want string }{
		{"mexc", "api.mexc.com/api/v1/private/position/reverse", `{"symbol":"BTC_USDT"}`, "increases BTC_USDT futures no value"},
		{"mexc", "api.mexc.com/api/v1/private/position/change_leverage", `{"symbol":"BTC_USDT","leverage":20,"openType":1}`, "setting BTC_USDT futures isolated 20x"},
		{"whitebit", "whitebit.com/api/v4/collateral-account/position/close",
			`{"request":"/api/v4/collateral-account/position/close","nonce":"1","positionId":7,"positionSide":"LONG","market":"BTC_PERP"}`,
			"reduces BTC_PERP futures at market"},
		{"htx", "api.hbdm.com/linear-swap-api/v1/swap_order", htxOrder + `"offset":"close"}`, "reduces buy BTC-USDT futures at 5"},
		{"htx", "api.hbdm.com/linear-swap-api/v1/swap_order", htxOrder + `"offset":"open","reduce_only":1}`, "increases buy BTC-USDT futures at 5"},
		{"htx", "api.hbdm.com/linear-swap-api/v1/swap_order", htxOrder + `"tp_trigger_price":6,"tp_order_price":1}`,
			"increases buy BTC-USDT futures at 5 with (reduces sell BTC-USDT futures at 1 when rises 6)"},
		{"htx", "api.huobi.pro/v1/order/auto/place", `{"symbol":"btcusdt","type":"buy-market","amount":"5"}`, "increases buy btcusdt margin at market borrows"},
		{"coinbase", "api.coinbase.com/api/v3/brokerage/orders", `{"product_id":"BTC-USD","side":"BUY","order_configuration":{"market_market_ioc":{"base_size":"1"}},` +
			`"attached_order_configuration":{"trigger_bracket_gtc":{"limit_price":"1"}}}`, "increases buy BTC-USD spot at market with (reduces sell BTC-USD spot at 1)"},
		{"coinex", "api.coinex.com/v2/futures/close-position", `{"market":"BTCUSDT","type":"limit","price":"1"}`, "reduces BTCUSDT futures at 1"},
		{"delta", "api.delta.exchange/v2/orders/bracket", `{"product_id":7,"stop_loss_order":{"limit_price":"1"}}`, "reduces 7 at market with (reduces 7 at 1)"},
		{"bingx", "open-api.bingx.com/openApi/swap/v2/trade/order", "symbol=BTC-USDT&side=SELL&positionSide=LONG&type=MARKET&quantity=1", "reduces sell BTC-USDT futures at market"},
		{"bingx", "open-api.bingx.com/openApi/swap/v2/trade/order", "symbol=BTC-USDT&side=SELL&positionSide=SHORT&type=MARKET&quantity=1&reduceOnly=true", "increases sell BTC-USDT futures at market"},
		{"openai", "api.openai.com/v1/responses", `{"model":"m"}`, "increases m no value"},

		{"bingx", "open-api.bingx.com/openApi/swap/v2/trade/order", "symbol=BTC-USDT&side=SELL&type=MARKET&quantity=100&closePosition=true", ""},
		{"bydfi", "api.bydfi.com/api/v1/fapi/trade/place_order", `{"symbol":"BTC-USDT","side":"SELL","type":"STOP_MARKET","quantity":"100","closePosition":true}`, ""},
		{"htx", "api.hbdm.com/linear-swap-api/v1/swap_trigger_order", htxOrder + `"order_price":500}`, ""},
	} {
		call, err := profile(t, c.profile).Parse(formOrJSON(c.target, c.body))
		switch {
		case c.want == "" && !errors.Is(err, wire.ErrMalformed):
			t.Errorf("%s %s: got %v, want that the contradiction is refused", c.target, c.body, err)
		case c.want != "" && err != nil:
			t.Errorf("%s %s: %v", c.target, c.body, err)
		case c.want != "" && describeOrders(call.Orders()) != c.want:
			t.Errorf("%s %s: got %q, want %q", c.target, c.body, describeOrders(call.Orders()), c.want)
		}
	}
}

// PHP reads close[price]x as close[price]. Such a name must not hide an attached order.
func TestMalformedBracketsAreRefused(t *testing.T) {
	const order = "nonce=1&pair=XBTUSD&type=buy&ordertype=limit&price=5&volume=1&"
	for _, attached := range []string{"close[ordertype]x=limit&close[price]x=1", "close[ordertype=limit&close[price=1", "close[ordertype]]=limit&close[price]]=1"} {
		if call, err := profile(t, "kraken").Parse(formOrJSON("api.kraken.com/0/private/AddOrder", order+attached)); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: got %+v, %v; want %v", attached, call, err, wire.ErrMalformed)
		}
	}
}
