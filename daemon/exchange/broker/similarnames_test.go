package broker_test

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/seedtest"
)

// similarNames returns names that exchanges use for the attributes of an order, and some names that no exchange uses.
func similarNames() []string {
	return []string{
		"symbol", "instId", "instrument_name", "product_id", "contract", "contract_code", "currency_pair", "market", "pair", "coin", "currency", "ccy", "asset",
		"side", "direction", "orderSide", "type",
		"qty", "quantity", "size", "sz", "newSz", "newSize", "new_quantity", "newQty", "newQuantity", "amount", "amt", "vol", "volume", "orderQty", "order_qty", "baseSize", "base_size",
		"price", "px", "newPx", "newPrice", "new_price", "limit_price", "limitPrice", "orderPrice", "executePrice",
		"quoteOrderQty", "funds", "notional", "quoteSize", "quote_size", "amountQuote", "total", "valueQty", "cost",
	}
}

// withParameter returns copies of a request, each with one additional parameter: in the query, in the form, or in one of the JSON
// objects.
func withParameter(r wire.Request, name, value string) []wire.Request {
	encoded := url.QueryEscape(name) + "=" + url.QueryEscape(value)
	separator := "?"
	if strings.Contains(r.URL, "?") {
		separator = "&"
	}
	inQuery := r
	inQuery.URL += separator + encoded
	out := []wire.Request{inQuery}
	body := string(r.Body)
	if body == "" {
		return out
	}
	if !json.Valid(r.Body) {
		inForm, first := r, r
		inForm.Body, first.Body = []byte(body+"&"+encoded), []byte(encoded+"&"+body)
		return append(out, inForm, first)
	}
	member, _ := json.Marshal(map[string]string{name: value})
	return append(out, withMembers(r, strings.Trim(string(member), "{}"))...)
}

// withMembers returns copies of a request, each with additional members in one of the body's JSON objects.
func withMembers(r wire.Request, members string) []wire.Request {
	var out []wire.Request
	for i := range r.Body {
		if r.Body[i] != '{' {
			continue
		}
		before, after := string(r.Body[:i+1]), string(r.Body[i+1:])
		if !strings.HasPrefix(after, "}") {
			after = "," + after
		}
		changed := r
		changed.Body = []byte(before + members + after)
		out = append(out, changed)
	}
	return out
}

// changedAttribute returns the name of an attribute that has another value in the changed request. A missing attribute is harmless,
// because a policy with a limit on it then refuses the request.
func changedAttribute(before, after trade.Order) string {
	for _, f := range []struct{ name, was, is string }{
		{"symbol", before.Symbol, after.Symbol}, {"side", before.Side, after.Side}, {"qty", before.Qty, after.Qty},
		{"price", before.Price, after.Price}, {"quote_qty", before.QuoteQty, after.QuoteQty},
	} {
		if f.was != "" && f.is != "" && f.is != f.was {
			return f.name
		}
	}
	return ""
}

// testCall is a request to a broker, with the result of parsing it.
type testCall struct {
	request wire.Request
	profile *broker.Profile
	call    *broker.Call
}

// moneyMovingCalls returns one request for each row of the endpoint tables that can move money.
func moneyMovingCalls(t testing.TB) []testCall {
	var out []testCall
	seen := map[any]bool{}
	for _, v := range readOrders(t) {
		call, err := registry(t).CheckVector(v)
		if err != nil {
			t.Fatal(err)
		}
		if !seen[call.Endpoint()] && slices.Contains([]broker.Class{broker.ClassTrade, broker.ClassTransfer, broker.ClassWithdraw}, call.Class()) {
			seen[call.Endpoint()] = true
			out = append(out, testCall{v.Inbound.Request(), profile(t, call.PolicyContext()["broker"].(string)), call})
		}
	}
	return out
}

// Some exchanges read "Qty" as "qty", or "amount" as "size". So an additional parameter with such a name must be refused, or must not
// change what policies see. The test adds each name in upper and lower case, at every place of a request.
//
//suite:norace
func TestSimilarParameterNames(t *testing.T) {
	refused, harmless := 0, 0
	try := func(c testCall, r wire.Request) {
		call, err := c.profile.Parse(r)
		if err != nil {
			refused++
			return
		}
		if !call.AllowsAnyParam() {
			harmless++
		}
		if attribute := changedAttribute(c.call.Order(), call.Order()); attribute != "" {
			t.Errorf("%s: the additional parameter changes the attribute %s: %s %s %s", c.profile.Name, attribute, r.Method, r.URL, r.Body)
		}
	}
	for i, c := range moneyMovingCalls(t) {
		nested := map[string]string{}
		for j, alias := range similarNames() {
			nested[alias] = "7777777"
			spellings := []string{alias, strings.ToUpper(alias), strings.ToUpper(alias[:1]) + alias[1:], strings.ToLower(alias)}
			slices.Sort(spellings)
			spellings = slices.Compact(spellings)
			for _, name := range seedtest.Size(spellings[(i+j)%len(spellings):][:1], spellings) {
				for _, r := range withParameter(c.request, name, "7777777") {
					try(c, r)
				}
			}
		}
		object, _ := json.Marshal(nested)
		for _, r := range withMembers(c.request, `"more":`+string(object)) {
			try(c, r)
		}
	}
	if refused < 10*harmless {
		t.Errorf("%d additional parameters were refused and %d accepted; want most of them refused", refused, harmless)
	}
}

func FuzzSimilarParameterNames(f *testing.F) {
	list := moneyMovingCalls(f)
	for i := range list {
		f.Add(uint16(i), "QUANTITY", "1000")
	}
	f.Fuzz(func(t *testing.T, which uint16, name, value string) {
		c := list[int(which)%len(list)]
		if name == "tradeSide" {
			return // on Bitget, this parameter determines the side
		}
		for _, r := range withParameter(c.request, name, value) {
			call, err := c.profile.Parse(r)
			if err != nil {
				continue
			}
			if attribute := changedAttribute(c.call.Order(), call.Order()); attribute != "" {
				t.Errorf("%s %s %s: the additional parameter %q changes the attribute %s", c.profile.Name, c.call.Method(), c.call.Path(), name, attribute)
			}
		}
	})
}
