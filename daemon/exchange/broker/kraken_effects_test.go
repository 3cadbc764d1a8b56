package broker_test

import (
	"errors"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
)

// checkEffects is like checkOrderSummaries, for requests with a Content-Type. It also shows what depends on the account's mode.
func checkEffects(t *testing.T, name, prefix string, cases [][2]string) {
	t.Helper()
	for _, c := range cases {
		target, body, _ := strings.Cut(c[0], " ")
		request := postRequest(prefix+target, "form", body)
		if strings.HasPrefix(body, "{") || strings.HasPrefix(body, "[") {
			request = postRequest(prefix+target, "json", body)
		}
		if strings.HasSuffix(target, "preferences") {
			request.Method = http.MethodPut
		}
		call, err := profile(t, name).Parse(request)
		got := "refused"
		if err == nil {
			got = summarizeWithModes(call)
		} else if !errors.Is(err, wire.ErrMalformed) {
			t.Fatalf("%s: %v", c[0], err)
		}
		if got != c[1] {
			t.Errorf("%s\n got %s (%v)\nwant %s", c[0], got, err, c[1])
		}
	}
}

func summarizeWithModes(call *broker.Call) string {
	if len(call.Orders()) == 0 {
		return string(call.Effect())
	}
	var summaries []string
	for _, order := range call.Orders() {
		summary := orderSummary(order)
		if order.ChangesAccountMode {
			summary += ", changes the mode"
		}
		if order.ReducesInMode != "" {
			summary += ", " + strings.TrimSpace(order.ReducesInMode+" "+order.SideInMode)
		}
		summaries = append(summaries, summary)
	}
	return strings.Join(summaries, "; ")
}

func TestEffectsOfKrakenOrders(t *testing.T) {
	const buy, sell = "AddOrder nonce=1&pair=XBTUSD&volume=2&type=buy&ordertype=", "AddOrder nonce=1&pair=XBTUSD&volume=2&type=sell&ordertype="
	checkEffects(t, "kraken", "api.kraken.com/0/private/", [][2]string{
		{buy + "limit&price=49", "increases spot buy 2 at 49 in orders"},
		{buy + "market&oflags=viqc", "increases spot buy for 2 at market in orders"},
		{sell + "market&oflags=viqc", "increases spot sell at market in orders"},
		{buy + "limit&price=49&oflags=viqc", "refused"},
		{buy + "market&oflags=viqc&leverage=2", "refused"},
		{buy + "market&oflags=noviqc", "refused"},
		{sell + "stop-loss&price=45", "increases spot sell 2 at market if falls 45 in orders"},
		{sell + "stop-loss-limit&price=45&price2=44", "increases spot sell 2 at 44 if falls 45 in orders"},
		{buy + "take-profit-limit&price=45&price2=46", "increases spot buy 2 at 46 if falls 45 in orders"},

		// Prices that Warder cannot know
		{buy + "limit&price=%2B5", "refused"},
		{sell + "limit&price=-99%25", "refused"},
		{sell + "stop-loss-limit&price=45&price2=%235", "refused"},
		{buy + "stop-loss&price=%2B500%25", "increases spot buy 2 at market if rises relative in orders"},
		{sell + "trailing-stop&price=%2B5", "increases spot sell 2 at market if rises relative in orders"},
		{sell + "trailing-stop-limit&price=%2B5&price2=-9", "increases spot sell 2 if rises relative in orders"},
		{buy + "market&starttm=%2B86400", "increases spot buy 2 at market if falls scheduled in orders"},
		{buy + "limit&price=49&starttm=%2B86400", "increases spot buy 2 at 49 in orders"},

		// Margin
		{buy + "market&leverage=3", "increases margin buy 2 at market borrows leverage 3 cross in orders"},
		{sell + "market&leverage=3:1&reduce_only=true", "reduces margin sell 2 at market borrows leverage 3 cross in orders"},
		{sell + "market&leverage=none&reduce_only=true", "increases spot sell 2 at market in orders"},
		{sell + "market&leverage=1&reduce_only=true", "increases margin sell 2 at market borrows leverage 1 cross"},
		{sell + "market&leverage=2&reduce_only=1", "increases margin sell 2 at market borrows leverage 2 cross in orders"},
		{sell + "settle-position&leverage=2&reduce_only=true", "increases margin sell 2 if rises relative borrows leverage 2 cross"},

		// Conditional closes
		{buy + "limit&price=49&close[ordertype]=limit&close[price]=1", "increases spot buy 2 at 49 with (reduces spot sell at 1)"},
		{buy + "limit&price=49&close%5Bordertype%5D=limit&close%5Bprice%5D=-99%25", "increases spot buy 2 at 49 with (reduces spot sell if rises relative)"},
		{sell + "market&leverage=2&reduce_only=true&close[ordertype]=stop-loss&close[price]=55",
			"increases margin sell 2 at market no-value borrows leverage 2 cross with (reduces margin buy at market if rises 55)"},
		{sell + "limit&price=51&close[ordertype]=limit&close[price]=49", "increases spot sell 2 at 51 no-value with (reduces spot buy at 49)"},
		{sell + `market&close={"ordertype":"limit","price":"49"}`, "increases spot sell 2 at market no-value with (reduces spot buy at 49)"},
		{`AddOrderBatch {"nonce":1,"pair":"XBTUSD","orders":[{"type":"buy","ordertype":"limit","volume":"1","price":"49",` +
			`"close":{"ordertype":"stop-loss-limit","price":"45","price2":"1"}},{"type":"sell","ordertype":"market","volume":"2"}]}`,
			"increases spot buy 1 at 49 with (reduces spot sell at 1 if falls 45); increases spot sell 2 at market in orders"},

		{"AmendOrder nonce=1&txid=A&order_qty=9&limit_price=1", "increases spot 9 contracts at 1 no-value borrows amends"},
		{"EditOrder nonce=1&txid=A&pair=XBTUSD&price=1", "increases spot no-value amends"},
	})
}

func TestEffectsOfKrakenFuturesOrders(t *testing.T) {
	const buy, sell = "sendorder symbol=PF_XBTUSD&size=2&side=buy&orderType=", "sendorder symbol=PF_XBTUSD&size=2&side=sell&orderType="
	batch := url.QueryEscape(`{"batchOrder":[{"order":"send","symbol":"PF_XBTUSD","side":"sell","size":1,"orderType":"mkt","reduceOnly":true},` +
		`{"order":"edit","order_id":"1","symbol":"PF_XBTUSD","side":"sell","size":9,"limitPrice":1,"reduceOnly":true}]}`)
	checkEffects(t, "kraken-futures", "futures.kraken.com/derivatives/api/v3/", [][2]string{
		{buy + "lmt&limitPrice=49&stopPrice=1", "increases futures buy 2 at 49 in orders"},
		{sell + "mkt&reduceOnly=true", "reduces futures sell 2 at market in orders"},
		{sell + "stp&stopPrice=45&reduceOnly=true", "reduces futures sell 2 at market if falls 45 in orders"},
		{sell + "stp&stopPrice=45&limitPrice=44&reduceOnly=true", "reduces futures sell 2 at 44 if falls 45 in orders"},
		{buy + "take_profit&stopPrice=45&limitPrice=500", "increases futures buy 2 at 500 if falls 45 in orders"},
		{sell + "stp&stopPrice=45&limitPriceOffsetValue=-99&limitPriceOffsetUnit=PERCENT&reduceOnly=true", "reduces futures sell 2 if falls 45 in orders"},
		{sell + "stp&stopPrice=45&limitPrice=44&limitPriceOffsetValue=-99", "refused"},
		{buy + "trailing_stop&trailingStopMaxDeviation=50", "increases futures buy 2 at market if unknown trailing in orders"},
		{"sendorder symbol=PI_XBTUSD&size=2&side=buy&orderType=mkt", "increases futures buy 2 contracts at market in orders"},
		{"sendorder symbol=OF_ETHUSD_270101_1000_C&size=2&side=buy&orderType=mkt", "increases options buy 2 contracts at market in orders"},
		{"batchorder json=" + batch, "reduces futures sell 1 at market in orders; increases futures sell 9 contracts at 1 amends"},
		{"editorder orderId=1&size=9", "increases futures 9 contracts no-value amends"},
		{"leveragepreferences symbol=PF_XBTUSD&maxLeverage=3", "setting futures leverage 3 isolated"},
		{"leveragepreferences symbol=PF_XBTUSD", "setting futures leverage 9.223372036854776e+10 cross"},
		{"assignmentprogram/add contractType=flex&maxSize=9", "increases futures no-value"},
		{"assignmentprogram/delete id=1", "stops futures"},
	})
}
