package broker_test

import (
	"errors"
	"flag"
	"fmt"
	"iter"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

var update = flag.Bool("update", false, "write the generated files again")

// Each profile has a reviewed table in endpoints.txt, with the class, the effect, the attributes and the allowed parameters of every
// endpoint. After you change a profile, update its table with -update and review the difference.
func TestReviewedEndpoints(t *testing.T) {
	for _, name := range registry(t).Names() {
		if len(profile(t, name).Endpoints) == 0 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			file := "../profiles/" + name + "/endpoints.txt"
			got := endpointTable(t, profile(t, name))
			if *update {
				if err := os.WriteFile(file, []byte(strings.Join(got, "\n")+"\n"), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			reviewed := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
			for i := range max(len(got), len(reviewed)) {
				if i >= len(got) || i >= len(reviewed) || got[i] != reviewed[i] {
					t.Fatalf("%s:%d differs from the profile. If the change is meant, run go test ./daemon/exchange/broker -run TestReviewedEndpoints/%s -update and review the difference", file, i+1, name)
				}
			}
		})
	}
}

// endpointTable returns the table of a profile's endpoints. It also checks that a request to each path gets the class of its own row.
func endpointTable(t *testing.T, p *broker.Profile) []string {
	var out []string
	mayBeLater := map[string]bool{} // targets of rows with match_params: requests with other parameters match a later row
	for _, row := range p.Endpoints {
		for target, r := range sampleRequests(p, row.Hosts, row.Paths, row.Methods, row.RPCMethods, row.Headers) {
			if len(row.Content) > 0 && string(row.Content[0]) == "other" {
				r.Header, r.Body = http.Header{"Content-Type": {"application/octet-stream"}}, []byte("a file")
			}
			class, err := p.Classify(r)
			if err != nil || class != row.Class && !mayBeLater[target] {
				t.Errorf("%s is listed as %s but classified as %s, because an earlier row matches it: %v", target, row.Class, class, err)
			}
			mayBeLater[target] = row.MatchParams
			out = append(out, fmt.Sprintf("%s %s", row.DescribeEffect(), target))
		}
		if names := row.ParamNames(); names != nil {
			out = append(out, "  takes "+strings.Join(names, " "))
		}
		for _, line := range row.DescribeAttributes() {
			out = append(out, "  "+strings.Join(strings.Fields(line), " "))
		}
	}
	return out
}

// sampleRequests yields one request for each method, path and RPC method of a row, with a description such as "POST /v2/orders".
func sampleRequests[P fmt.Stringer](p *broker.Profile, hosts []string, paths []P, methods, rpcMethods, headers []string) iter.Seq2[string, wire.Request] {
	host := append(slices.Clone(hosts), p.Hosts[0])[0]
	if len(rpcMethods) == 0 {
		rpcMethods = []string{""}
	}
	return func(yield func(string, wire.Request) bool) {
		for _, path := range paths {
			for _, method := range methods {
				for _, rpcMethod := range rpcMethods {
					target := strings.Join(strings.Fields(strings.Join([]string{method, strings.Join(hosts, ","), path.String(), rpcMethod, strings.Join(headers, " ")}, " ")), " ")
					r := wire.Request{Method: method, URL: "https://" + host + strings.ReplaceAll(strings.ReplaceAll(path.String(), "**", "x/x"), "*", "x"), Header: http.Header{}}
					for _, name := range headers {
						r.Header.Set(name, "x")
					}
					if method == "WS" {
						r.URL, r.Body = strings.Replace(r.URL, "https", "wss", 1), []byte(`{"method":"`+rpcMethod+`"}`)
					} else if rpcMethod != "" && p.RPCMethod == "/action/type" {
						r = postRequest(strings.TrimPrefix(r.URL, "https://"), "json", `{"action":{"type":"`+rpcMethod+`"}}`)
					} else if rpcMethod != "" && p.RPCMethod == "/method" {
						r = postRequest(strings.TrimPrefix(r.URL, "https://"), "json", `{"method":"`+rpcMethod+`"}`)
					} else if rpcMethod != "" {
						r = postRequest(strings.TrimPrefix(r.URL, "https://"), "form", p.RPCMethod+"="+rpcMethod)
					}
					if !yield(target, r) {
						return
					}
				}
			}
		}
	}
}

// Endpoints that return the API keys of sub-accounts, some with their secrets, must not have the class read.
func TestRequestsForKeysAreNotReads(t *testing.T) {
	for _, c := range []struct{ profile, target string }{
		{"binance", "api.binance.com/sapi/v1/broker/subAccountApi"},
		{"bitget", "api.bitget.com/api/v2/user/virtual-subaccount-apikey-list?subAccountUid=1"},
		{"bitget", "api.bitget.com/api/v3/user/sub-api-list?subUid=1"},
		{"bybit", "api.bybit.com/v5/user/sub-apikeys?subMemberId=1"},
		{"deribit", "www.deribit.com/api/v2/private/list_api_keys"},
		{"deribit", "www.deribit.com/api/v2/private/get_jwt?recipient=x"},
		{"hitbtc", "api.hitbtc.com/api/3/user/api-keys"},
		{"mexc", "api.mexc.com/api/v3/broker/sub-account/apiKey?subAccount=x"},
		{"coinex", "api.coinex.com/v2/account/subs/api?sub_user_name=x"},
		{"coinex", "api.coinex.com/v2/account/subs/api-detail?api_id=1"}, // the response contains secret_key
		{"gate", "api.gateio.ws/api/v4/sub_accounts/1/keys"},
		{"kucoin", "api.kucoin.com/api/v1/sub/api-key?subName=x"},
		{"kucoin", "api-broker.kucoin.com/api/v1/broker/nd/account/apikey?uid=1"},
		{"okx", "www.okx.com/api/v5/users/subaccount/apikey?subAcct=x"},
	} {
		if call, err := profile(t, c.profile).Parse(getRequest(c.target)); err != nil || call.Class() != broker.ClassKeyManagement {
			t.Errorf("%s: got %+v, %v; want the class %s", c.target, call, err, broker.ClassKeyManagement)
		}
	}
}

// A bot needs these requests to find and cancel its orders. Their forms are those of the exchanges' own documents and clients.
func TestDocumentedLookupsAndCancellationsPass(t *testing.T) {
	deribit := func(method, params string) wire.Request {
		return postRequest("www.deribit.com/api/v2", "json", `{"jsonrpc":"2.0","id":1,"method":"private/`+method+`","params":`+params+`}`)
	}
	for _, c := range []struct {
		profile string
		request wire.Request
		want    broker.Class
	}{
		{"alpaca", getRequest("api.alpaca.markets/v2/orders:by_client_order_id?client_order_id=a"), broker.ClassRead},
		{"alpaca", getRequest("api.alpaca.markets/v2/options/contracts?underlying_symbols=AAPL"), broker.ClassRead},
		{"alpaca", getRequest("data.alpaca.markets/v1beta3/crypto/us/latest/quotes?symbols=BTC%2FUSD"), broker.ClassRead},
		{"deribit", getRequest("www.deribit.com/api/v2/private/cancel_all_by_currency_pair?currency_pair=btc_usd"), broker.ClassCancel},
		{"deribit", deribit("cancel_all_by_currency_pair", `{"currency_pair":"btc_usd","kind":"option"}`), broker.ClassCancel},
		{"deribit", deribit("cancel_all_by_kind_or_type", `{"currency":["BTC","ETH"],"kind":"future"}`), broker.ClassCancel},
		{"deribit", deribit("cancel_all_by_kind_or_type", `{"currency":"any","type":"stop"}`), broker.ClassCancel},
		{"phemex", getRequest("api.phemex.com/accounts/positions?currency=BTC"), broker.ClassRead},
		// Tools of the exchanges' MCP servers
		{"alpaca", getRequest("data.alpaca.markets/v1/corporate-actions?symbols=AAPL"), broker.ClassRead},
		{"bybit", postRequest("api.bybit.com/v5/grid/query-grid-detail", "json", `{"grid_id":"1"}`), broker.ClassRead},
		{"bybit", postRequest("api.bybit.com/v5/alpha/trade/asset-list", "json", `{}`), broker.ClassRead},
		{"bybit", getRequest("api.bybit.com/v5/user/get-member-type"), broker.ClassRead},
		{"okx", getRequest("www.okx.com/api/v5/skill/search?keyword=grid"), broker.ClassRead},
		{"whitebit", postRequest("whitebit.com/api/v4/orders/oco", "json", `{"request":"/api/v4/orders/oco","nonce":"1","market":"BTC_PERP"}`), broker.ClassRead},
	} {
		if call, err := profile(t, c.profile).Parse(c.request); err != nil || call.Class() != c.want {
			t.Errorf("%s %s: got %+v, %v; want the class %s", c.request.URL, c.request.Body, call, err, c.want)
		}
	}
}

// Exits and cancellations must pass as such, and similar requests that can add risk must not.
func TestClassAndEffectOfExitsAndCancellations(t *testing.T) {
	const (
		cancels   = "cancel " + string(trade.Stops)
		timer     = cancels + " timer"
		reduces   = "trade " + string(trade.Reduces)
		increases = "trade " + string(trade.Increases)
		stops     = "trade " + string(trade.Stops)
		refused   = "refused"

		sale   = `"instrument_name":"BTCUSD-PERP","side":"SELL","quantity":"1",`
		market = sale + `"type":"MARKET",`
		stop   = sale + `"type":"STOP_LOSS","ref_price":"9",`
		short  = `"quantity":"1","order_type":"SHORT","trigger_type":"MARKET","is_stoploss":false,"trade_currency":"USDT","client_order_id":"a"`
	)
	post := formOrJSON
	send := func(method, target, body string) wire.Request {
		r := post(target, body)
		r.Method = method
		return r
	}
	cryptoCom := func(method, params string) wire.Request {
		return post("api.crypto.com/exchange/v1/private/"+method, `{"id":1,"method":"private/`+method+`","params":{`+params+`}}`)
	}
	countdown := post("indodax.com/tapi/countdownCancelAll", "pair=btc_idr,eth_idr&countdownTime=10000&timestamp=1&recvWindow=5000")
	for _, c := range []struct {
		profile string
		request wire.Request
		want    string
	}{
		{"apex", post("omni.apex.exchange/api/v3/delete-orders", "ids=1,2"), cancels},
		{"apex", post("omni.apex.exchange/api/v3/delete-client-order-ids", "ids=a,b"), cancels},
		{"backpack", send("DELETE", "api.backpack.exchange/api/v1/strategy", `{"symbol":"SOL_USDC","strategyId":"1"}`), cancels},
		{"backpack", send("DELETE", "api.backpack.exchange/api/v1/strategies", `{"symbol":"SOL_USDC"}`), cancels},
		{"bigone", post("big.one/api/v3/viewer/order/cancel", `{"client_order_id":"a"}`), cancels},
		{"bitrue", post("fapi.bitrue.com/fapi/v1/cancel", `{"contractName":"E-BTC-USDT","orderId":"1"}`), cancels},
		{"bitstamp", post("www.bitstamp.net/api/v2/close_position/", "position_id=1"), increases}, // the profile says why
		{"bitstamp", post("www.bitstamp.net/api/v2/close_positions/", "market=BTC/USD-PERP&order_type=MARKET"), increases},
		{"btse", post("api.btse.com/futures/api/v2.3/order/bind/tpsl", `{"symbol":"BTC-PERP","stopLossPrice":9,"stopLossTrigger":"markPrice"}`), reduces},
		{"coinex", post("api.coinex.com/v2/futures/set-position-stop-loss", `{"market":"BTCUSDT","stop_loss_price":"9","stop_loss_amount":"1"}`), reduces},
		{"coinex", post("api.coinex.com/v2/futures/modify-position-stop-loss", `{"market":"BTCUSDT","stop_loss_id":1,"stop_loss_price":"9"}`), reduces},
		{"coinex", post("api.coinex.com/v2/futures/modify-position-take-profit", `{"market":"BTCUSDT","take_profit_id":1,"take_profit_price":"9"}`), reduces},
		{"coinex", post("api.coinex.com/v2/futures/cancel-position-stop-loss", `{"market":"BTCUSDT","stop_loss_id":1}`), cancels},
		{"coinex", post("api.coinex.com/v2/futures/cancel-position-take-profit", `{"market":"BTCUSDT","take_profit_id":1}`), cancels},
		{"cryptocom", cryptoCom("advanced/cancel-order", `"order_id":"1"`), cancels},
		{"cryptocom", cryptoCom("advanced/cancel-all-orders", `"instrument_name":"BTC_USD"`), cancels},
		{"cryptocom", cryptoCom("advanced/cancel-order-list", `"list_id":"1"`), cancels},
		{"cryptocom", cryptoCom("advanced/cancel-oco", `"list_id":"1"`), cancels},
		{"cryptocom", cryptoCom("advanced/cancel-oto", `"list_id":"1"`), cancels},
		{"cryptocom", cryptoCom("advanced/cancel-otoco", `"list_id":"1"`), cancels},
		{"cryptocom", cryptoCom("bot/terminate-trading-bot", `"bot_id":"1","bot_type":"GRID"`), stops},
		{"cryptocom", cryptoCom("bot/pause-trading-bot", `"bot_id":"1","bot_type":"DCA"`), stops},
		{"cryptocom", cryptoCom("create-order", market+`"exec_inst":["ISOLATED_MARGIN","REDUCE_ONLY"],"isolation_id":"1"`), reduces},
		{"cryptocom", cryptoCom("create-order", market+`"exec_inst":["reduce_only"]`), increases},
		{"cryptocom", cryptoCom("create-order", market+`"exec_inst":["POST_ONLY,REDUCE_ONLY"]`), refused},
		{"cryptocom", cryptoCom("create-order", market+`"exec_inst":"MARGIN_ORDER"`), refused},
		{"cryptocom", cryptoCom("create-order", market+`"exec_inst":{"0":"REDUCE_ONLY"}`), refused},
		{"cryptocom", cryptoCom("create-order", market+`"exec_inst":["","","","","","MARGIN_ORDER"]`), refused},
		{"cryptocom", cryptoCom("create-order", market+`"instructions":"REDUCE_ONLY,,,,"`), refused},
		{"cryptocom", cryptoCom("create-order", `"instrument_name":"BTC_USD","side":"SELL","type":"MARKET","quantity":"1","exec_inst":["REDUCE_ONLY"]`), increases},
		{"cryptocom", cryptoCom("create-order-list", `"contingency_type":"LIST","order_list":[{`+market+`"exec_inst":["REDUCE_ONLY"]}]`), increases},
		{"cryptocom", cryptoCom("advanced/create-order", stop+`"exec_inst":["REDUCE_ONLY"],"attach_isolation_id":"0"`), reduces},
		{"cryptocom", cryptoCom("advanced/create-order", stop+`"attach_order_id":"1"`), increases},
		{"cryptocom", cryptoCom("advanced/amend-order", `"order_id":"1","new_quantity":"1","new_price":"0","new_ref_price":"9"`), increases},
		{"deepcoin", post("api.deepcoin.com/deepcoin/trade/set-position-sltp", `{"instType":"SWAP","instId":"BTC-USDT-SWAP","posSide":"long","slTriggerPx":"9"}`), reduces},
		{"deepcoin", post("api.deepcoin.com/deepcoin/trade/modify-position-sltp", `{"instId":"BTC-USDT-SWAP","ordId":"1","slTriggerPx":"9"}`), reduces},
		{"deepcoin", post("api.deepcoin.com/deepcoin/trade/cancel-position-sltp", `{"instId":"BTC-USDT-SWAP","ordId":"1"}`), cancels},
		{"deepcoin", post("api.deepcoin.com/deepcoin/trade/swap/cancel-trigger-all", `{"InstrumentID":"BTCUSDT"}`), cancels},
		{"digifinex", post("openapi.digifinex.com/swap/v2/follow/close_order", `{"open_order_id":"1"}`), reduces},
		{"digifinex", post("openapi.digifinex.com/swap/v2/follow/cancel_order", `{"order_id":"1"}`), cancels},
		{"digifinex", post("openapi.digifinex.com/swap/v2/follow/cancel_algo", `{"order_id":"1","stop_profit":1,"stop_loss":1}`), cancels},
		{"digifinex", post("openapi.digifinex.com/swap/v2/follow/sponsor_order", `{"instrument_id":"BTCUSDTPERP","size":1}`), refused},
		{"hitbtc", send("DELETE", "api.hitbtc.com/api/3/futures/position/isolated/BTCUSDT_PERP", `{"price":"9"}`), reduces},
		{"indodax", post("indodax.com/tapi", "method=trade&pair=btc_idr&type=buy&price=2&idr=3"), increases},
		{"indodax", post("indodax.com/tapi", "method=trade&pair=btc_idr&type=buy&price=2&idr=3&id=3"), refused},
		{"indodax", post("indodax.com/tapi", "method=trade&pair=btc_idr&type=buy&price=2&idr=3&eth=3"), refused},
		{"indodax", countdown, timer},
		{"indodax", wire.Request{Method: "POST", URL: countdown.URL, Header: http.Header{"Content-Type": {"text/plain"}}, Body: countdown.Body}, timer},
		{"indodax", post("indodax.com/tapi/countdownCancelAll", "pair=btc_idr&method=trade"), refused},
		{"mudrex", send("PATCH", "trade.mudrex.com/fapi/v1/futures/positions/1/riskorder", `{"is_stoploss":true,"stoploss_price":"9","stoploss_order_id":"2"}`), reduces},
		{"mudrex", post("trade.mudrex.com/fapi/v1/futures/positions/1/close/partial", `{"order_type":"MARKET","quantity":"1","client_order_id":"a"}`), reduces},
		{"mudrex", send("DELETE", "trade.mudrex.com/fapi/v1/futures/orders?client_order_id=a", ""), cancels},
		{"mudrex", post("trade.mudrex.com/fapi/v2/futures/order?symbol=BTCUSDT", `{`+short+`,"reduce_only":true}`), reduces},
		{"mudrex", post("trade.mudrex.com/fapi/v2/futures/order?id=1", `{`+short+`,"reduce_only":false}`), increases},
		{"mudrex", post("trade.mudrex.com/fapi/v2/futures/order?id=1", `{`+short+`,"symbol":"BTCUSDT"}`), refused},
		{"mudrex", post("trade.mudrex.com/fapi/v2/futures/order?symbol=ETHUSDT", `{`+short+`,"symbol":"BTCUSDT"}`), refused},
		{"mudrex", post("trade.mudrex.com/fapi/v2/futures/order?symbol=BTCUSDT&reduce_only=true", `{`+short+`}`), refused},
		{"one-trading", send("DELETE", "api.onetrading.com/fast/v1/account/orders?client_ids=a", ""), cancels},
	} {
		got := refused
		call, err := profile(t, c.profile).Parse(c.request)
		if err == nil {
			got = string(call.Class()) + " " + string(call.Effect())
			if call.SetsTimer() {
				got += " timer"
			}
		}
		if got != c.want {
			t.Errorf("%s %s %s: got %s (%v), want %s", c.request.Method, c.request.URL, c.request.Body, got, err, c.want)
		}
	}
}

// Limits need the symbol, the kind of market and the prices of these orders.
func TestFactsOfTriggerOrdersAndQuerySymbols(t *testing.T) {
	const (
		advanced = "api.crypto.com/exchange/v1/private/advanced/create-order"
		order    = `{"method":"private/advanced/create-order","params":{"instrument_name":"BTC_USD","quantity":"1","ref_price":"9",`
	)
	for _, c := range []struct{ profile, target, body, want string }{
		{"cryptocom", advanced, order + `"side":"SELL","type":"STOP_LOSS"}}`, "increases sell BTC_USD spot at market when falls 9"},
		{"cryptocom", advanced, order + `"side":"BUY","type":"STOP_LIMIT","price":"10","exec_inst":["POST_ONLY","MARGIN_ORDER"]}}`, "increases buy BTC_USD margin at 10 when rises 9 borrows"},
		{"mudrex", "trade.mudrex.com/fapi/v2/futures/order?symbol=BTCUSDT", `{"quantity":"1","order_type":"LONG","trigger_type":"LIMIT","order_price":"9"}`, "increases buy BTCUSDT futures at 9"},
	} {
		call, err := profile(t, c.profile).Parse(postRequest(c.target, "json", c.body))
		if err != nil {
			t.Errorf("%s: %v", c.body, err)
		} else if got := describeOrders(call.Orders()); got != c.want {
			t.Errorf("%s: got %q, want %q", c.body, got, c.want)
		}
	}
}

// Requests that can give money to other people must have the class withdraw, whatever the exchange calls them.
func TestPaymentsToOthersAreWithdrawals(t *testing.T) {
	for _, c := range []struct {
		profile, target, body string
		want                  broker.Class
	}{
		{"bitfinex", "api.bitfinex.com/v2/auth/w/transfer", `{"from":"exchange","to":"margin","currency":"BTC","amount":"1"}`, broker.ClassTransfer},
		{"bitfinex", "api.bitfinex.com/v2/auth/w/transfer", `{"from":"exchange","to":"exchange","currency":"BTC","amount":"1","user_id_dst":7}`, broker.ClassWithdraw},
		{"bitget", "api.bitget.com/api/v2/broker/account/subaccount-withdrawal", `{"coin":"BTC","amount":"1"}`, broker.ClassWithdraw},
		{"bitget", "api.bitget.com/api/v3/p2p/order-release", "", broker.ClassWithdraw},
		{"coinbase", "api.coinbase.com/v2/accounts/1/transactions/2/complete", "", broker.ClassWithdraw},
		{"coinbase-exchange", "api.exchange.coinbase.com/address-book", `{"addresses":[{"currency":"BTC","to":{"address":"x"}}]}`, broker.ClassWithdraw},
		{"gate", "api.gateio.ws/api/v4/withdrawals/push", `{"receive_uid":7,"currency":"BTC","amount":"1"}`, broker.ClassWithdraw},
		{"whitebit", "whitebit.com/api/v4/main-account/codes", `{"request":"/api/v4/main-account/codes","ticker":"BTC","amount":"1"}`, broker.ClassWithdraw},
	} {
		if call, err := profile(t, c.profile).Parse(postRequest(c.target, "json", c.body)); err != nil || call.Class() != c.want {
			t.Errorf("%s %s: got %+v, %v; want the class %s", c.target, c.body, call, err, c.want)
		}
	}
	for _, target := range []string{"submit_transfer_to_user?currency=BTC&amount=1&destination=7", "add_to_address_book?currency=BTC&address=x"} {
		if call, err := profile(t, "deribit").Parse(getRequest("www.deribit.com/api/v2/private/" + target)); err != nil || call.Class() != broker.ClassWithdraw {
			t.Errorf("Deribit %s: got %+v, %v; want the class %s", target, call, err, broker.ClassWithdraw)
		}
	}
}

// Some brokers read the name of the method from the form. A client must not be able to give two names, of which the broker could use another
// than Warder.
func TestTwoMethodsInAFormAreRefused(t *testing.T) {
	p := profile(t, "zaif")
	if call, err := p.Parse(postRequest("api.zaif.jp/tapi", "form", "method=get_info&nonce=1")); err != nil || call.Class() != broker.ClassRead {
		t.Fatalf("got %+v, %v; want the class %s", call, err, broker.ClassRead)
	}
	for _, r := range []wire.Request{
		postRequest("api.zaif.jp/tapi", "form", "method=get_info&nonce=1&method=withdraw"),
		postRequest("api.zaif.jp/tapi", "form", "method=get_info&nonce=1&%20method=withdraw"), // PHP ignores the space
		postRequest("api.zaif.jp/tapi", "form", "method=get_info&nonce=1&METHOD=withdraw"),
		postRequest("api.zaif.jp/tapi?method=withdraw", "form", "method=get_info&nonce=1"),
		postRequest("api.zaif.jp/tapi?method=get_info", "", ""),
	} {
		if call, err := p.Parse(r); err == nil {
			t.Errorf("%s %s was accepted as %s", r.URL, r.Body, call.Class())
		}
	}
}

// A host must match completely. A longer name that begins or ends with a broker's host is refused.
func TestSimilarHostsAreRefused(t *testing.T) {
	for _, name := range registry(t).Names() {
		p := profile(t, name)
		for _, host := range p.Hosts {
			for _, other := range []string{"evil" + host, "evil." + host, host + ".evil.example", host + "evil", strings.TrimPrefix(host, "api.") + ".example"} {
				if _, err := p.Parse(wire.Request{Method: "GET", URL: "https://" + other + "/"}); !errors.Is(err, broker.ErrHost) {
					t.Errorf("%s: host %s: got %v, want %v", name, other, err, broker.ErrHost)
				}
			}
		}
	}
}

// Some servers ignore the case of a path, and a slash or an extension at its end. An order must not pass as a read because a wildcard matches
// such a path.
func TestSimilarPathsAreRefused(t *testing.T) {
	for name, paths := range map[string][]string{
		"bingx":   {"https://open-api.bingx.com/openApi/swap/v1/trade/", "batchCancelReplace", "batchCancelReplace/", "batchcancelreplace", "batchCancelReplace.json", "batchCancelReplace%20"},
		"binance": {"https://api.binance.com/sapi/v1/margin/", "apiKey", "apiKey/", "APIKEY", "apiKey.x"},
	} {
		p := profile(t, name)
		if class, err := p.Classify(wire.Request{Method: "GET", URL: paths[0] + paths[1]}); err != nil || class == broker.ClassRead {
			t.Errorf("%s: the class of %s is %s (%v)", name, paths[1], class, err)
		}
		for _, path := range paths[2:] {
			if class, err := p.Classify(wire.Request{Method: "GET", URL: paths[0] + path}); !errors.Is(err, broker.ErrUnclassified) {
				t.Errorf("%s: the class of %s is %s (%v)", name, path, class, err)
			}
		}
	}
}
