package broker_test

import (
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/framing"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// callAt parses a request to a URL without its scheme, or a message to a WebSocket if the profile is "". A form's values are escaped.
func callAt(t *testing.T, name, target, body string) broker.LeasedCall {
	t.Helper()
	var call *broker.Call
	var err error
	if name == "" {
		call, err = streamAt(t, target).Parse(framing.Frame{Data: []byte(body)})
	} else {
		r := postRequest("/", "json", body)
		if before, value, _ := strings.Cut(body, "="); !json.Valid([]byte(body)) {
			if json.Valid([]byte(value)) {
				body = before + "=" + url.QueryEscape(value)
			}
			r = postRequest("/", "form", body)
		}
		r.URL = "https://" + target
		call, err = profile(t, name).Parse(r)
	}
	if err != nil {
		t.Fatalf("%s %s: %v", target, body, err)
	}
	return broker.LeasedCall{Call: call}
}

func anySymbol(key trade.ListedSymbol) (trade.ListedSymbol, error) {
	return trade.ListedSymbol{ID: key.ID, Symbol: "BTC/USDC:USDC"}, nil
}

// withOrders replaces ORDERS by a list of an order, in which N is each of the numbers in turn.
func withOrders(body, order string, numbers ...string) string {
	var orders []string
	for _, n := range numbers {
		orders = append(orders, strings.ReplaceAll(order, "<N>", n))
	}
	return strings.Replace(body, "ORDERS", wire.ListOf(orders), 1)
}

var clockValue = regexp.MustCompile(`\b[0-9]{13,16}\b|20[0-9-]{8}T[0-9:.]+Z`)

// Of three orders, the first is refused for good, and the last for now. The answers have the forms of the exchanges' documents.
func TestBatchIsSentWithoutItsRefusedOrders(t *testing.T) {
	for _, c := range []struct{ profile, target, body, order, sent, answer, want string }{
		{
			"binance", "fapi.binance.com/fapi/v1/batchOrders", "batchOrders=ORDERS", `{"symbol":"BTCUSDT","quantity":"<N>"}`, "",
			`[{"orderId":7}]`, `[{"code":-2010,"msg":"a \"limit\""},{"orderId":7},{"code":-1003,"msg":"later"}]`,
		},
		{
			"bybit", "api.bybit.com/v5/order/create-batch", `{"category":"linear","request":ORDERS}`, `{"symbol":"BTCUSDT","orderLinkId":"c<N>"}`, "",
			`{"retCode":0,"result":{"list":[{"orderId":"7"}]},"retExtInfo":{"list":[{"code":0,"msg":"OK"}]}}`,
			`{"retCode":0,"result":{"list":[{"category":"linear","symbol":"BTCUSDT","orderId":"","orderLinkId":"c1","createAt":""},{"orderId":"7"},` +
				`{"category":"linear","symbol":"BTCUSDT","orderId":"","orderLinkId":"c3","createAt":""}]},` +
				`"retExtInfo":{"list":[{"code":10005,"msg":"a \"limit\""},{"code":0,"msg":"OK"},{"code":10006,"msg":"later"}]}}`,
		},
		{
			"", "ws.okx.com:8443/ws/v5/private", `{"id":"1","op":"batch-orders","args":ORDERS}`, `{"instId":"BTC-USDT","clOrdId":"c<N>"}`, "",
			`{"id":"1","code":"0","data":[{"ordId":"7","sCode":"0"}]}`,
			`{"id":"1","code":"2","data":[{"clOrdId":"c1","ordId":"","reqId":"","tag":"","sCode":"50027","sMsg":"a \"limit\""},{"ordId":"7","sCode":"0"},` +
				`{"clOrdId":"c3","ordId":"","reqId":"","tag":"","sCode":"50011","sMsg":"later"}]}`,
		},
		{
			"okx", "www.okx.com/api/v5/trade/batch-orders", `ORDERS`, `{"instId":"BTC-USDT","clOrdId":"c<N>"}`, "",
			`{"code":"50011","msg":"Too Many Requests","data":[]}`, `{"code":"50011","msg":"Too Many Requests","data":[]}`,
		},
		{
			"bitget", "api.bitget.com/api/v2/spot/trade/batch-orders", `{"symbol":"BTCUSDT","orderList":ORDERS}`, `{"clientOid":"c<N>"}`, "",
			`{"data":{"successList":[{"orderId":"7"}],"failureList":null}}`,
			`{"data":{"successList":[{"orderId":"7"}],"failureList":[{"orderId":"","clientOid":"c1","errorMsg":"a \"limit\"","errorCode":"40014"},` +
				`{"orderId":"","clientOid":"c3","errorMsg":"later","errorCode":"429"}]}}`,
		},
		{
			"", "fx-ws.gateio.ws/v4/ws/usdt", `{"channel":"futures.order_batch_place","event":"api","payload":{"req_id":"1","req_param":ORDERS}}`,
			`{"contract":"BTC_USDT","text":"t-<N>"}`, "", `{"data":{"result":[{"id":7,"succeeded":true}]}}`,
			`{"data":{"result":[{"text":"t-1","succeeded":false,"label":"FORBIDDEN","detail":"a \"limit\""},{"id":7,"succeeded":true},` +
				`{"text":"t-3","succeeded":false,"label":"TOO_MANY_REQUESTS","detail":"later"}]}}`,
		},
		{
			"kraken", "api.kraken.com/0/private/AddOrderBatch", `{"nonce":1,"orders":ORDERS,"pair":"XBTUSD"}`, `{"type":"sell","volume":"<N>"}`,
			`/0/private/AddOrder {"nonce":1,"pair":"XBTUSD","type":"sell","volume":"2"}`, `{"error":[],"result":{"descr":{"order":"sell 2"},"txid":["O7"]}}`,
			`{"error":[],"result":{"orders":[{"error":"EGeneral:Permission denied:a \"limit\""},{"descr":{"order":"sell 2"},"txid":"O7"},` +
				`{"error":"EOrder:Rate limit exceeded:later"}]}}`,
		},
		{
			"", "ws-auth.kraken.com/v2", `{"method":"batch_add","req_id":5,"params":{"symbol":"BTC/USD","orders":ORDERS}}`, `{"side":"sell","cl_ord_id":"c<N>"}`,
			`/v2 {"method":"add_order","req_id":5,"params":{"symbol":"BTC/USD","side":"sell","cl_ord_id":"c2"}}`,
			`{"method":"add_order","req_id":5,"success":true,"result":{"order_id":"O7"}}`,
			`{"method":"batch_add","req_id":5,"result":[{"cl_ord_id":"c1","error":"EAccount:Invalid permissions: a \"limit\""},{"order_id":"O7"},` +
				`{"cl_ord_id":"c3","error":"EOrder:Rate limit exceeded: later"}],"success":true,"time_in":"TIME","time_out":"TIME"}`,
		},
		{
			"", "ws-auth.kraken.com/v2", `{"method":"batch_add","req_id":5,"params":{"symbol":"BTC/USD","orders":ORDERS}}`, `{"side":"sell","cl_ord_id":"c<N>"}`,
			`/v2 {"method":"add_order","req_id":5,"params":{"symbol":"BTC/USD","side":"sell","cl_ord_id":"c2"}}`,
			`{"method":"add_order","success":false,"error":"EOrder:Insufficient funds"}`, `{"method":"batch_add","success":false,"error":"EOrder:Insufficient funds"}`,
		},
		{
			"hyperliquid", "api.hyperliquid.xyz/exchange", `{"action":{"type":"order","orders":ORDERS,"grouping":"na"},"nonce":1}`, `{"a":0,"s":"<N>"}`, "",
			`{"status":"ok","response":{"data":{"statuses":[{"resting":{"oid":7}}]}}}`,
			`{"status":"ok","response":{"data":{"statuses":[{"error":"a \"limit\""},{"resting":{"oid":7}},{"error":"Too many cumulative requests sent: later"}]}}}`,
		},
		{
			"htx", "api.hbdm.com/linear-swap-api/v1/swap_batchorder", `{"orders_data":ORDERS}`, `{"contract_code":"BTC-USDT","volume":<N>}`, "",
			`{"data":{"errors":[],"success":[{"index":1,"order_id":7}]}}`,
			`{"data":{"errors":[{"index":1,"err_code":1220,"err_msg":"a \"limit\""},{"index":3,"err_code":1220,"err_msg":"later"}],"success":[{"index":2,"order_id":7}]}}`,
		},
		{
			"cryptocom", "api.crypto.com/exchange/v1/private/create-order-list",
			`{"id":1,"method":"private/create-order-list","params":{"contingency_type":"LIST","order_list":ORDERS}}`, `{"client_oid":"c<N>"}`, "",
			`{"result":[{"index":0,"code":0}]}`,
			`{"result":[{"index":0,"code":10002,"message":"a \"limit\"","client_oid":"c1"},{"index":1,"code":0},{"index":2,"code":10002,"message":"later","client_oid":"c3"}]}`,
		},
	} {
		whole := callAt(t, c.profile, c.target, withOrders(c.body, c.order, "1", "2", "3"))
		b := whole.Split(anySymbol)
		if b == nil || len(b.Parts) != 3 {
			t.Fatalf("%s is not split", c.target)
		}
		if same, err := b.Join(b.Parts, anySymbol); err != nil || same != whole {
			t.Errorf("%s: all parts together are another request: %v", c.target, err)
		}
		sent, err := b.Join(b.Parts[1:2], anySymbol)
		if err != nil {
			t.Fatal(c.target, err)
		}
		want := c.sent
		if want == "" {
			want = whole.Path() + " " + callAt(t, c.profile, c.target, withOrders(c.body, c.order, "2")).BodyText()
		}
		if got := sent.Path() + " " + sent.BodyText(); got != want || len(sent.Orders()) != 1 {
			t.Errorf("the exchange gets %s, want %s", got, want)
		}
		refused := []broker.PartRefusal{{Place: 0, Message: `a "limit"`}, {Place: 2, Message: "later", MayRetry: true}}
		if got := clockValue.ReplaceAllString(string(b.Answer([]byte(c.answer), refused)), "TIME"); got != c.want {
			t.Errorf("%s: the bot gets\n%s, want\n%s", c.target, got, c.want)
		}
		refused = slices.Insert(refused, 1, broker.PartRefusal{Place: 1, Message: "second"})
		all := string(b.RefusalOfAll(refused))
		if c.profile != "cryptocom" && (!json.Valid([]byte(all)) || !regexp.MustCompile(`limit.*second.*later`).MatchString(all)) {
			t.Errorf("%s: if nothing is sent, the bot gets %s", c.target, all)
		}
	}
}

func TestLinkedOrdersAreNotSplit(t *testing.T) {
	for _, c := range []struct{ profile, target, body string }{
		{"hyperliquid", "api.hyperliquid.xyz/exchange", `{"action":{"type":"order","orders":[{"a":0},{"a":0,"r":true}],"grouping":"normalTpsl"},"nonce":1}`},
		{"cryptocom", "api.crypto.com/exchange/v1/private/create-order-list", `{"id":1,"method":"private/create-order-list","params":{"contingency_type":"OCO","order_list":[{},{}]}}`},
		{"whitebit", "whitebit.com/api/v4/order/bulk", `{"stopOnFail":true,"orders":[{},{}]}`},
		{"binance", "api.binance.com/api/v3/orderList/oto", "symbol=BTCUSDT&workingSide=BUY&workingQuantity=1&pendingSide=SELL&pendingQuantity=1"},
	} {
		if call := callAt(t, c.profile, c.target, c.body); call.Split(anySymbol) != nil || !call.LinksOrders() {
			t.Errorf("the orders at %s do not stay together", c.target)
		}
	}
}

func TestCancellationInABatchIsAPartOfItsOwn(t *testing.T) {
	call := callAt(t, "kraken-futures", "futures.kraken.com/derivatives/api/v3/batchorder",
		`json={"batchOrder":[{"order":"cancel","order_id":"7"},{"order":"send","symbol":"PF_XBTUSD","side":"buy","size":1}]}`)
	if b := call.Split(nil); b == nil || b.Parts[0].Class() != broker.ClassCancel || b.Parts[1].Class() != broker.ClassTrade {
		t.Errorf("got %+v", b)
	}
}

// A new endpoint with a list of orders needs an entry in batches, or a reason here.
func TestEachListOfOrdersIsSplit(t *testing.T) {
	const (
		linked = "the orders depend on each other"
		noExit = "Warder recognizes no exit in it, and knows no error for one order"
	)
	want := map[string]string{
		"binance /eapi/v1/block/order/create": linked, "bitflyer /v1/me/sendparentorder": linked, "deribit i": linked, "fix i": linked,
		"deribit /api/v2/private/execute_block_trade": linked, "deribit /api/v2/private/verify_block_trade": linked,
		"deribit /api/v2/private/mass_quote": linked, "deribit private/mass_quote": linked,
		"hitbtc /api/3/spot/order/list": linked, "hitbtc /api/3/futures/order/list": linked, "hitbtc /api/3/margin/order/list": linked,
		"okx /api/v5/rfq/create-quote": linked, "okx /api/v5/rfq/execute-quote": linked, "okx /api/v5/rfq/create-rfq": linked,
		"bybit order.create": "one order", "bybit order.amend": "one order", "okx sprd-order": "one order", "okx sprd-amend-order": "one order",
		"bitfinex /v2/auth/w/order/multi": noExit, "bitopro /v3/orders/batch": noExit, "btc-markets /v3/batchorders": noExit,
		"foxbit /rest/v3/orders/batch": noExit, "gemini /v1/prediction-markets/order/batch": noExit, "latoken /v2/auth/order/placeBulk": noExit,
		"lbank /v2/batch_create_order.do": noExit, "mexc /open/api/v2/order/place_batch": noExit, "mexc /open/api/v2/order/advanced/place_batch": noExit,
	}
	var got []string
	for p := range registry(t).All() {
		names := p.UnsplitLists()
		for i := range p.Sockets {
			names = append(names, p.Sockets[i].Profile.UnsplitLists()...)
		}
		for i := range p.FIX {
			names = append(names, p.FIX[i].Profile.UnsplitLists()...)
		}
		for _, name := range names {
			got = append(got, p.Name+" "+name)
		}
	}
	if slices.Sort(got); !slices.Equal(slices.Compact(got), slices.Sorted(maps.Keys(want))) {
		t.Errorf("these lists are not split: %q", got)
	}
}

func TestSaleForMoneyCanBecomeASaleOfCoins(t *testing.T) {
	qty, _ := money.ParsePlain("0.25")
	for _, c := range []struct{ profile, target, body, want string }{
		{"", "ws-api.binance.com/ws-api/v3", `{"id":1,"method":"order.place","params":{"symbol":"BTCUSDT","side":"SELL","type":"MARKET","quoteOrderQty":9}}`, `"MARKET","quantity":"0.25"}`},
		{"mexc", "api.mexc.com/api/v3/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quoteOrderQty=9", "quantity=0.25&symbol"},
		{"kucoin", "api.kucoin.com/api/ua/v1/unified/order/place", `{"tradeType":"SPOT","symbol":"BTC-USDT","side":"SELL","orderType":"MARKET","size":"9","sizeUnit":"QUOTECCY"}`, `"BASECCY","size":"0.25"`},
		{"bitget", "api.bitget.com/api/v2/spot/trade/place-plan-order", `{"symbol":"BTCUSDT","side":"sell","orderType":"market","triggerPrice":"36","size":"9","planType":"total"}`, `"amount","size":"0.25"`},
		{
			"coinbase", "api.coinbase.com/api/v3/brokerage/orders", `{"product_id":"BTC-USD","side":"SELL","order_configuration":{"market_market_ioc":{"quote_size":"9"}}}`,
			`{"market_market_ioc":{"base_size":"0.25"}}`,
		},
	} {
		if got, ok := callAt(t, c.profile, c.target, c.body).InCoins(qty, nil); !ok || !strings.Contains(got.BodyText(), c.want) {
			t.Errorf("%s: got %s (%v), want %s", c.target, got.BodyText(), ok, c.want)
		}
	}
	call, err := openFIX(t, "binance").Parse(fixOf("35=D|11=a|54=2|152=9|40=1|55=BTCUSDT"))
	if got, ok := (broker.LeasedCall{Call: call}).InCoins(qty, nil); err != nil || !ok || got.Orders()[0].Qty != qty {
		t.Errorf("FIX: got %v, %v", ok, err)
	}
}

func TestDustOfOneAssetIsConverted(t *testing.T) {
	for _, assets := range []string{"asset=BTC", "asset=BTC&asset=ETH"} {
		if call := callAt(t, "binance", "api.binance.com/sapi/v1/asset/dust", assets); call.Class() != broker.ClassTransfer {
			t.Errorf("%s has the class %s", assets, call.Class())
		}
	}
}

// An exchange may ignore another spelling of its flag, and then open a position.
func TestOnlyTheDocumentedSpellingMakesAnExit(t *testing.T) {
	for _, c := range []struct{ profile, target, body string }{
		{"mudrex", "trade.mudrex.com/fapi/v1/futures/BTCUSDT/order", `{"quantity":"1","order_type":"SHORT","trigger_type":"MARKET","reduce_only":"true"}`},
		{"binance", "fapi.binance.com/fapi/v1/order", "symbol=BTCUSDT&side=SELL&type=MARKET&quantity=1&reduceOnly=true"},
		{"kraken-futures", "futures.kraken.com/derivatives/api/v3/sendorder", "symbol=PF_XBTUSD&side=sell&orderType=mkt&size=1&reduceOnly=true"},
	} {
		misspelled := callAt(t, c.profile, c.target, strings.Replace(c.body, "true", "TRUE", 1))
		if callAt(t, c.profile, c.target, c.body).Effect() != trade.Reduces || misspelled.Effect() != trade.Increases {
			t.Errorf("%s: TRUE %s", c.profile, misspelled.Effect())
		}
		if flagged, ok := misspelled.WithExitFlag(); ok != misspelled.HasExitFlag() || ok && flagged.Effect() != trade.Reduces {
			t.Errorf("%s: the node cannot correct the spelling", c.profile)
		}
	}
	lenient := regexp.MustCompile(`\bis\('[^']*', '(?i:true|yes)'\)|\bon\('(?i:reduce_?only)'\)`)
	for p := range registry(t).All() {
		for name, x := range p.Attributes {
			if found := lenient.FindString(x.ReduceOnly.Source + x.ReducesInMode.Source); found != "" {
				t.Errorf("%s, %s: %s accepts any spelling", p.Name, name, found)
			}
		}
	}
}
