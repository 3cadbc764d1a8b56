package broker_test

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
)

// stockBrokers sign nothing: each request has a token. Their sources are in the profiles.
func stockBrokers() []exchange {
	bearer := func(s receivedRequest, _ privateKeys) bool { return s.get("Authorization") == "Bearer "+testSecret }
	posts := func(target string, headers ...string) []wire.Request {
		return []wire.Request{jsonRequest("POST "+target+" {}", headers...)}
	}
	return []exchange{
		{profile: "oanda", scheme: "bearer", field: "api_key", requests: posts("api-fxtrade.oanda.com/v3/accounts/this_account/orders"),
			verify: func(s receivedRequest, _ privateKeys) bool { return s.get("Authorization") == "Bearer "+testKey }},
		{profile: "schwab", scheme: "bearer", field: "access_token", requests: posts("api.schwabapi.com/trader/v1/accounts/this_account/previewOrder"), verify: bearer},
		{profile: "tradestation", scheme: "bearer", field: "access_token", requests: posts("api.tradestation.com/v3/orderexecution/orderconfirm"), verify: bearer},
		{profile: "ig", scheme: "oauth", field: "access_token", requests: posts("api.ig.com/gateway/deal/watchlists", "Authorization", "Bearer x"), verify: bearer},
		{profile: "ig", scheme: "session", field: "cst", requests: posts("api.ig.com/gateway/deal/watchlists"),
			verify: func(s receivedRequest, _ privateKeys) bool {
				return s.get("X-IG-API-KEY") == testKey && s.get("CST") == testSecret && s.get("X-SECURITY-TOKEN") == testSecret
			}},
	}
}

// jsonRequest parses "METHOD host/path BODY". The body can contain spaces. headers are names and values.
func jsonRequest(text string, headers ...string) wire.Request {
	parts := append(strings.SplitN(text, " ", 3), "")
	r := wire.Request{Method: parts[0], URL: "https://" + parts[1], Body: []byte(parts[2]), Header: http.Header{"Content-Type": {"application/json"}}}
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	return r
}

// checkSymbolsAndOrders is checkOrderSummaries with each order's symbol.
func checkSymbolsAndOrders(t *testing.T, name string, cases [][2]string, headers ...string) {
	t.Helper()
	for _, c := range cases {
		call, err := profile(t, name).Parse(jsonRequest(c[0], headers...))
		got := []string{"refused"}
		if !errors.Is(err, wire.ErrMalformed) {
			if err != nil {
				t.Fatalf("%s: %v", c[0], err)
			}
			got = nil
			for _, order := range call.Orders() {
				got = append(got, strings.TrimSpace(order.Symbol+map[bool]string{true: "by ID"}[order.ByID]+" "+orderSummary(order)))
			}
		}
		if strings.Join(got, "; ") != c[1] {
			t.Errorf("%s\n got %s (%v)\nwant %s", c[0], strings.Join(got, "; "), err, c[1])
		}
	}
}

func TestEffectsOfOandaOrders(t *testing.T) {
	const at, order = "api-fxtrade.oanda.com/v3/accounts/1/", `POST api-fxtrade.oanda.com/v3/accounts/1/orders {"order":{"instrument":"EUR_USD",`
	checkSymbolsAndOrders(t, "oanda", [][2]string{
		{order + `"units":"100","price":"0.1"}}`, "EUR_USD increases futures buy 100 at market in orders"},
		{order + `"units":-100,"type":"LIMIT","price":"1.2"}}`, "EUR_USD increases futures sell 100 at 1.2 in orders"},
		{order + `"units":"-100","type":"STOP","price":"1.05","positionFill":"REDUCE_ONLY"}}`, "EUR_USD reduces futures sell 100 at market if falls 1.05 in orders"},
		{order + `"units":"100","type":"MARKET_IF_TOUCHED","price":"1.3","positionFill":"REDUCE_FIRST"}}`, "EUR_USD increases futures buy 100 at market if 1.3 in orders"},
		{order + `"units":"100","takeProfitOnFill":{"price":"1.2"},"stopLossOnFill":{"price":"1"},"trailingStopLossOnFill":{"distance":"0.1"}}}`,
			"EUR_USD increases futures buy 100 at market in orders with (reduces futures sell at 1.2) with (reduces futures sell at market if 1) with (reduces futures sell at market)"},
		{order + `"units":"--100"}}`, "refused"},
		{order + `"units":"100","type":"FIXED_PRICE"}}`, "refused"},
		{order + `"units":"100","positionFill":"reduce_only"}}`, "refused"},
		{order + `"units":"100","type":"STOP_LOSS","tradeID":"7","price":"1"}}`, "refused"},
		{`POST ` + at + `orders {"order":{"type":"STOP_LOSS","tradeID":"7","price":"1"}}`, "by ID reduces futures at market if unknown 1 in orders"},
		{`POST ` + at + `orders {"order":{"type":"GUARANTEED_STOP_LOSS","tradeID":"7","price":"1"}}`, "by ID reduces futures at market if unknown 1 in orders"},
		{order + `"units":"100","type":"GUARANTEED_STOP_LOSS","tradeID":"7","price":"1"}}`, "refused"},
		{order + `"units":"100","guaranteedStopLossOnFill":{"price":"1"}}}`, "EUR_USD increases futures buy 100 at market in orders with (reduces futures sell at market if 1)"},
		{`PUT ` + at + `trades/7/orders {"guaranteedStopLoss":{"distance":"0.1"}}`, "by ID reduces futures at market"},
		{`PUT ` + at + `orders/7 {"order":{"instrument":"XAU_USD","units":"2","type":"LIMIT","price":"2000"}}`, "XAU_USD increases futures buy 2 at 2000 in orders"},
		{`PUT ` + at + `positions/EUR_USD/close {"longUnits":"ALL"}`, "EUR_USD reduces futures at market"},
		{`PUT ` + at + `trades/7/close`, "by ID reduces futures at market"},
		{`PUT ` + at + `trades/7/orders {"stopLoss":{"price":"1"},"takeProfit":null}`, "by ID reduces futures at market"},
		{`PATCH ` + at + `configuration {"marginRate":"0.02"}`, "setting leverage 50"},
		{`PATCH ` + at + `configuration {"alias":"a"}`, "setting"},
	})
}

func TestEffectsOfSchwabOrders(t *testing.T) {
	const post, call = "POST api.schwabapi.com/trader/v1/accounts/A/orders ", "AAPL  260116C00250000"
	leg := func(instruction, symbol string) string {
		asset := map[bool]string{true: "OPTION", false: "EQUITY"}[strings.HasSuffix(instruction, "OPEN") || strings.HasSuffix(instruction, "CLOSE")]
		return fmt.Sprintf(`{"instruction":%q,"quantity":2,"instrument":{"symbol":%q,"assetType":%q}}`, instruction, symbol, asset)
	}
	single := func(members string, legs ...string) string {
		return `{"orderStrategyType":"SINGLE",` + members + `,"orderLegCollection":[` + strings.Join(legs, ",") + "]}"
	}
	oco := func(orders ...string) string {
		return `{"orderStrategyType":"OCO","childOrderStrategies":[` + strings.Join(orders, ",") + "]}"
	}
	trigger := func(parent, child string) string {
		return strings.Replace(parent, `"SINGLE"`, `"TRIGGER","childOrderStrategies":[`+child+"]", 1)
	}
	const market, limit, stop = `"orderType":"MARKET"`, `"orderType":"LIMIT","price":"200"`, `"orderType":"STOP","stopPrice":"180"`
	buy, sell, cover := leg("BUY", "AAPL"), leg("SELL", "AAPL"), leg("BUY_TO_COVER", "AAPL")
	checkSymbolsAndOrders(t, "schwab", [][2]string{
		{post + single(limit, buy), "AAPL increases spot buy 2 at 200 in orders"},
		{post + single(market+`,"price":"1"`, leg("SELL", "BRK/B")), "BRK/B increases spot sell 2 at market in orders"},
		{post + single(`"orderType":"STOP_LIMIT","stopPrice":180,"price":179`, sell), "AAPL increases spot sell 2 at 179 if falls 180 in orders"},
		{post + single(`"orderType":"TRAILING_STOP","stopPriceOffset":5`, sell), "AAPL increases spot sell 2 at market no-value in orders"},
		{post + single(limit+`,"priceLinkBasis":"ASK"`, buy), "AAPL increases spot buy 2 at market no-value in orders"},
		{post + single(limit, leg("SELL_SHORT", "AAPL")), "AAPL increases margin sell 2 at 200 borrows in orders"},
		{post + single(market, cover), "AAPL reduces margin buy 2 at market in orders"},
		{post + single(limit, leg("BUY_TO_OPEN", call)), "AAPL260116C00250000 increases options buy 2 contracts at 200 in orders"},
		{post + single(limit, leg("SELL_TO_CLOSE", call)), "AAPL260116C00250000 reduces options sell 2 contracts at 200 in orders"},
		{post + single(`"orderType":"EXERCISE"`, leg("SELL_TO_CLOSE", call)), "AAPL260116C00250000 increases options sell 2 contracts at market no-value in orders"},
		{post + single(limit, leg("BUY", "AAPL260116C00250000")), "AAPL260116C00250000 increases buy 2 contracts at 200 in orders"},
		{post + single(`"orderType":"NET_DEBIT","price":"1","quantity":1`, leg("BUY", "MSFT"), leg("SELL_TO_CLOSE", call)),
			"MSFT increases spot buy 2 no-value; AAPL260116C00250000 increases options sell 2 contracts no-value"},
		{post + oco(single(limit, sell), single(stop, sell)), "AAPL increases spot sell 2 at 200 or (increases spot sell 2 at market if falls 180)"},
		{post + oco(single(limit, cover), single(limit, leg("BUY", "MSFT"))), "AAPL reduces margin buy 2 at 200 in orders; MSFT increases spot buy 2 at 200"},
		{post + trigger(single(limit, buy), oco(single(limit, sell), single(stop, sell))),
			"AAPL increases spot buy 2 at 200; AAPL increases spot sell 2 at 200 or (increases spot sell 2 at market if falls 180)"},
		{post + trigger(single(market, cover), single(market, leg("BUY", "MSFT"))), "AAPL reduces margin buy 2 at market in orders; MSFT increases spot buy 2 at market no-value"},
		{post + trigger(single(limit, buy, buy), single(limit, leg("BUY", "MSFT"))), "AAPL increases spot buy 2 no-value; AAPL increases spot buy 2 no-value; MSFT increases spot buy 2 at 200"},
		{post + trigger(single(limit, buy), trigger(single(limit, buy), trigger(single(limit, buy), single(limit, buy)))), "refused"},
		{post + single(limit+`,"quantity":900`, buy), "refused"},
		{post + single(limit), "refused"},
		{post + oco(), "refused"},
		{post + strings.Replace(single(limit, buy), "SINGLE", "OCO", 1), "refused"},
		{post + strings.Replace(single(limit, buy), "SINGLE", "BLAST_ALL", 1), "refused"},
		{post + strings.Replace(single(limit, buy), `"quantity"`, `"quantityType":"ALL_SHARES","quantity"`, 1), "refused"},
		{post + single(limit, leg("EXCHANGE", "AAPL")), "refused"},
	})
}

func TestEffectsOfTradeStationOrders(t *testing.T) {
	const post, group = "POST api.tradestation.com/v3/orderexecution/orders ", "POST api.tradestation.com/v3/orderexecution/ordergroups "
	order := func(action, symbol, members string) string {
		return fmt.Sprintf(`{"AccountID":"1","Symbol":%q,"Quantity":"2","TradeAction":%q,%s}`, symbol, action, members)
	}
	orders := func(kind string, all ...string) string {
		return `{"Type":"` + kind + `","Orders":[` + strings.Join(all, ",") + "]}"
	}
	const market, limit, stop = `"OrderType":"Market"`, `"OrderType":"Limit","LimitPrice":"200"`, `"OrderType":"StopMarket","StopPrice":"180"`
	const legs = `"Legs":[{"Symbol":"MSFT 260116C250","Quantity":"1","TradeAction":"BUYTOOPEN"}]`
	checkSymbolsAndOrders(t, "tradestation", [][2]string{
		{post + order("BUY", "BRK.B", limit), "BRK.B increases spot buy 2 at 200 in orders"},
		{post + order("SELL", "AAPL", stop+`,"LimitPrice":"1"`), "AAPL increases spot sell 2 at market if falls 180 in orders"},
		{post + order("SELLSHORT", "AAPL", market), "AAPL increases margin sell 2 at market borrows in orders"},
		{post + order("BUYTOCOVER", "AAPL", market), "AAPL reduces margin buy 2 at market in orders"},
		{post + order("SELL", "ESH27", limit), "ESH27 increases futures sell 2 contracts at 200 in orders"},
		{post + order("BUYTOCOVER", "ESH27", limit), "ESH27 increases buy 2 contracts at 200 in orders"},
		{post + order("BUY", "@ES", limit), "@ES increases buy 2 contracts at 200 in orders"},
		{post + order("SELLTOCLOSE", "MSFT 260116C252.5", limit), "MSFT260116C252.5 reduces options sell 2 contracts at 200 in orders"},
		{post + order("BUY", "AAPL", stop+`,"AdvancedOptions":{"TrailingStop":{"Percent":"5"}}`), "AAPL increases spot buy 2 at market no-value in orders"},
		{post + order("BUY", "AAPL", limit+`,"AdvancedOptions":{"DiscretionaryPrice":"900"}`), "AAPL increases spot buy 2 at market no-value in orders"},
		{post + order("BUY", "AAPL", market+`,"AdvancedOptions":{"TimeActivationRules":[{"TimeUtc":"x"}]}`), "AAPL increases spot buy 2 at market no-value in orders"},
		{post + `{"AccountID":"1",` + limit + "," + legs + "}", "MSFT260116C250 increases options buy 1 contracts no-value"},
		{post + order("BUYTOCOVER", "AAPL", limit+","+legs), "AAPL increases margin buy 2 at 200 no-value; MSFT260116C250 increases options buy 1 contracts no-value"},
		{post + order("BUY", "OFF", limit+","+legs), "OFF increases spot buy 2 at 200 no-value; MSFT260116C250 increases options buy 1 contracts no-value"},
		{post + order("SELLSHORT", "AAPL", limit+`,"OSOs":[`+orders("BRK", order("BUYTOCOVER", "AAPL", limit), order("BUYTOCOVER", "AAPL", stop))+"]"),
			"AAPL increases margin sell 2 at 200 borrows in orders; AAPL reduces margin buy 2 at 200 in orders or (reduces margin buy 2 at market if rises 180 in orders)"},
		{group + orders("OCO", order("SELL", "AAPL", limit), order("SELL", "AAPL", stop)), "AAPL increases spot sell 2 at 200 in orders or (increases spot sell 2 at market if falls 180 in orders)"},
		{group + orders("OCO", order("BUY", "AAPL", limit), order("BUY", "MSFT", limit)), "AAPL increases spot buy 2 at 200 in orders; MSFT increases spot buy 2 at 200 in orders"},
		{group + orders("NORMAL", order("BUY", "AAPL", limit), order("BUY", "AAPL", limit)), "AAPL increases spot buy 2 at 200 in orders; AAPL increases spot buy 2 at 200 in orders"},
		{group + orders("OCO"), "refused"},
		{post + order("Buy to cover", "AAPL", market), "refused"},
		{post + order("BUY", "AAPL ", market), "refused"},
		{`PUT api.tradestation.com/v3/orderexecution/orders/7 {"Quantity":"9"}`, "increases 9 contracts no-value amends"},
	})
}

func TestEffectsOfIGOrders(t *testing.T) {
	const at, deal = "api.ig.com/gateway/deal/", `{"epic":"IX.D.DAX.IFD.IP","expiry":"-","size":2,`
	checkSymbolsAndOrders(t, "ig", [][2]string{
		{"POST " + at + "positions/otc " + deal + `"direction":"BUY","orderType":"MARKET","level":null,"forceOpen":false}`, "IX.D.DAX.IFD.IP increases futures buy 2 contracts at market in orders"},
		{"POST " + at + "positions/otc " + deal + `"direction":"SELL","orderType":"LIMIT","level":100,"limitLevel":90,"stopDistance":5}`,
			"IX.D.DAX.IFD.IP increases futures sell 2 contracts at 100 in orders with (reduces futures buy at 90) with (reduces futures buy at market)"},
		{"POST " + at + "workingorders/otc " + deal + `"direction":"BUY","type":"STOP","level":110}`, "IX.D.DAX.IFD.IP increases futures buy 2 contracts at market if rises 110 in orders"},
		{"POST " + at + "workingorders/otc " + deal + `"direction":"BUY","type":"LIMIT","level":90,"stopLevel":80,"stopDistance":1}`, "refused"},
		{"PUT " + at + `workingorders/otc/D1 {"level":90}`, "increases at 90 no-value amends"},
		{"PUT " + at + `positions/otc/D1 {"stopLevel":90}`, "by ID reduces futures at market"},
	}, "Version", "2")
	closing := [][2]string{
		{"POST " + at + "positions/otc " + deal + `"direction":"SELL","orderType":"LIMIT","level":100}`, "IX.D.DAX.IFD.IP reduces futures sell 2 contracts at 100"},
		{"POST " + at + `positions/otc {"dealId":"D1","epic":null,"size":2,"direction":"SELL","orderType":"MARKET"}`, "by ID reduces futures sell 2 contracts at market"},
		{"POST " + at + "positions/otc " + deal + `"direction":"BUY","orderType":"MARKET","forceOpen":true}`, "refused"},
		{"PUT " + at + `positions/otc/D1 {"stopLevel":90}`, "refused"},
	}
	checkSymbolsAndOrders(t, "ig", closing, "_method", "DELETE", "Version", "1")
	for _, headers := range [][]string{{"_method", "DELETE", "Version", "2"}, {"_method", "delete"}, {"_method", "PUT"}, {"Version", "3"},
		{"_method", "DELETE", "-method", "POST"}, {"IG_ACCOUNT_ID", "A-2"}} {
		checkSymbolsAndOrders(t, "ig", [][2]string{{closing[0][0], "refused"}}, headers...)
	}
}

// Limits read the credential's account. One login opens several accounts, so a request must not name another.
func TestRequestsStayInTheCredentialsAccount(t *testing.T) {
	const order = `{"AccountID":"%s","Symbol":"A","Quantity":"1","TradeAction":"BUY","OrderType":"Market"%s}`
	const orders = "POST api.tradestation.com/v3/orderexecution/orders "
	withChild := func(parent, child string) string {
		return orders + fmt.Sprintf(order, parent, `,"OSOs":[{"Type":"NORMAL","Orders":[`+fmt.Sprintf(order, child, "")+"]}]")
	}
	for _, c := range []struct {
		profile, request, header, want string // want is "" for a refusal
	}{
		{"oanda", "GET api-fxtrade.oanda.com/v3/accounts/A-1/summary", "", "/v3/accounts/A-1/summary"},
		{"oanda", "GET api-fxtrade.oanda.com/v3/accounts/this_account", "", "/v3/accounts/A-1"},
		{"oanda", "PUT api-fxtrade.oanda.com/v3/accounts/A-2/orders/1/cancel", "", ""},
		{"schwab", "GET api.schwabapi.com/trader/v1/accounts/accountNumbers", "", "/accounts/accountNumbers"},
		{"schwab", "DELETE api.schwabapi.com/trader/v1/accounts/a-1/orders/1", "", ""},
		{"tradestation", "GET api.tradestation.com/v3/brokerage/accounts/A-1,A-2/orders", "", ""},
		{"tradestation", withChild("this_account", "this_account"), "", strings.TrimPrefix(withChild("A-1", "A-1"), orders)},
		{"tradestation", withChild("A-1", "A-2"), "", ""},
		{"ig", "GET api.ig.com/gateway/deal/positions", "this_account", "Ig-Account-Id:[A-1]"},
		{"ig", "GET api.ig.com/gateway/deal/positions", "A-2", ""},
	} {
		p, given := profile(t, c.profile), map[string][]byte{}
		for name := range p.SecretFields {
			given[name] = []byte("A-1")
		}
		fields, err := p.DecodeFields(given)
		if err != nil {
			t.Fatal(err)
		}
		r := jsonRequest(c.request)
		if c.header != "" {
			r.Header.Set("IG-ACCOUNT-ID", c.header)
		}
		signed, _, err := p.Sign(r, fields.WithTokens(map[string]string{"access_token": "t", "cst": "t", "security_token": "t"}), testTime())
		got := fmt.Sprint(signed.URL, signed.Header, string(signed.Body))
		if c.want == "" && (!errors.Is(err, wire.ErrMalformed) || !strings.Contains(err.Error(), "another account")) || c.want != "" && (err != nil || !strings.Contains(got, c.want)) {
			t.Errorf("%s %s: got %s, %v; want %q", c.request, c.header, got, err, c.want)
		}
		given["account_id"] = []byte("A-1/../A-2")
		if _, err := p.DecodeFields(given); !errors.Is(err, secretfield.ErrInvalid) {
			t.Errorf("%s accepts a path as the account's ID: %v", c.profile, err)
		}
	}
}

func TestSchwabsOrderIDIsInAHeader(t *testing.T) {
	const orders = "https://api.schwabapi.com/trader/v1/accounts/A/orders/"
	for _, c := range []struct {
		status         int
		location, want string
	}{{201, orders + "1007", "1007"}, {201, orders, ""}, {201, "", ""}, {302, orders + "1007", ""}} {
		if got := profile(t, "schwab").OrderIDInHeader(c.status, http.Header{"Location": {c.location}}); got != c.want {
			t.Errorf("%d %q: got %q, want %q", c.status, c.location, got, c.want)
		}
	}
}
