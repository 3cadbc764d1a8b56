package bot_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"warder/daemon/trading/bot"
)

func TestShapeHasNamesAndTypes(t *testing.T) {
	got := bot.NewShape("GET", "api.example.com", "/v5/order/OQCLML-BW3P3/detail", 200, []byte(`{"retCode": 10005, "result": {"nextPageCursor": "", "list": [
		{"orderId": "a1", "qty": "0.25", "reduceOnly": true, "fees": []}, {"orderId": 7, "qty": null}], "open": {"OQCLML-BW3P3": {"vol_exec": "1"}, "OB5VMB-B4U2U": {"vol_exec": 2}}}}`))
	want := []string{
		"/result/list/[]/fees: list", "/result/list/[]/orderId: number or text", "/result/list/[]/qty: decimal text or null", "/result/list/[]/reduceOnly: true or false",
		"/result/nextPageCursor: empty text", "/result/open/*/vol_exec: decimal text or number", "/retCode: number",
	}
	if got.Request != "GET api.example.com/v5/order/*/detail" || got.Code != "10005" || !slices.Equal(got.Fields, want) {
		t.Errorf("got %#v", got)
	}
}

func TestShapeHidesCoinsAndIDsInNames(t *testing.T) {
	for name, want := range map[string]string{
		"BTC": "*", "XXBT": "*", "pepe": "*", "ORDER": "*", "btc_available": "*_available", "fi_xbtusd": "*", "usdtEquity": "*Equity", "BTC/USDT": "*", "12345678": "*",
		"0xa4f1c2": "*", "deadbeef": "*", "a1b2c3d4": "*", "5f2c-order": "*", "me@example.com": "*", "测试币": "*", "kPEPE": "*", "a-b-c-d": "*", "totalWalletBalance": "totalWalletBalance",
	} {
		body, _ := json.Marshal(map[string]string{name: "0.5"}) // it cannot fail
		if got := bot.NewShape("GET", "host", "/", 200, body).Fields; len(got) != 1 || got[0] != "/"+want+": decimal text" {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func FuzzShape(f *testing.F) {
	f.Add("orderId", `[1, {"a": null}]`)
	f.Add("btc_", `"x"`)
	f.Fuzz(func(t *testing.T, name, value string) {
		const secret = "zq81734zq"
		body := fmt.Sprintf(`{%q: {"qty": %q, "code": 81734, "other": %s}}`, name+secret, secret, value)
		if got := bot.NewShape("GET", "host", "/"+name+secret, 200, []byte(body)); strings.Contains(got.Request+strings.Join(got.Fields, ""), "81734") {
			t.Errorf("got %#v", got)
		}
	})
}
