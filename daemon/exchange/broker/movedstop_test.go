package broker_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/wire"
)

// TestAnAmendmentMayStateAPartOfAStop checks the facts with which limits recognize the change of an exit: the order's ID, and no attached order.
func TestAnAmendmentMayStateAPartOfAStop(t *testing.T) {
	const (
		okx    = `okx POST www.okx.com/api/v5/trade/amend-algos {"instId":"BTC-USDT-SWAP","algoId":"7",`
		gate   = `gate PUT api.gateio.ws/api/v4/futures/usdt/price_orders/amend {"order_id":7,`
		bitget = `bitget POST api.bitget.com/api/v3/trade/modify-strategy-order {"orderId":"7",`
	)
	registry, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for request, want := range map[string]string{ // the trigger and the price of each leg
		okx + `"newSlTriggerPx":"90"}`:                                           "90/0",
		okx + `"newTpTriggerPx":"110"}`:                                          "110/0",
		okx + `"newTriggerPx":"90"}`:                                             "90/0",
		okx + `"newSlOrdPx":"89"}`:                                               "/89",
		okx + `"newSlTriggerPx":"90","newTpTriggerPx":"110"}`:                    "90/0",
		okx + `"newSlTriggerPx":"90","newTpTriggerPx":"110","newTpOrdPx":"109"}`: "90/0 110/109",
		okx + `"newSlTriggerPx":"90","newSlOrdPx":"89","newTpTriggerPx":"110"}`:  "110/0 90/89",
		okx + `"newSlTriggerPx":"90","newOrdPx":"1"}`:                            "entry",
		gate + `"trigger_price":"90"}`:                                           "90/0",
		gate + `"price":"89"}`:                                                   "/89",
		bitget + `"stopLoss":"90"}`:                                              "90/0",
		bitget + `"takeProfit":"110"}`:                                           "110/0",
		bitget + `"stopLoss":"90","takeProfit":"110"}`:                           "90/0",
		bitget + `"stopLoss":"90","tpLimitPrice":"1"}`:                           "entry",

		`bitget POST api.bitget.com/api/v2/mix/order/modify-plan-order {"orderId":"7","newTriggerPrice":"90"}`:               "90/0",
		`bybit POST api.bybit.com/v5/order/amend {"category":"linear","symbol":"BTCUSDT","orderId":"7","triggerPrice":"90"}`: "90/0",
		`kraken POST api.kraken.com/0/private/AmendOrder {"nonce":1,"txid":"7","trigger_price":"90"}`:                        "90/0",
		`kraken-futures POST futures.kraken.com/derivatives/api/v3/editorder?orderId=7&stopPrice=90 `:                        "90/0",
		`alpaca PATCH api.alpaca.markets/v2/orders/7 {"stop_price":"90"}`:                                                    "90/0",
	} {
		words := strings.Split(request, " ")
		p, err := registry.Get(words[0])
		if err != nil {
			t.Fatal(err)
		}
		call, err := p.Parse(wire.Request{Method: words[1], URL: "https://" + words[2], Header: http.Header{"Content-Type": {"application/json"}}, Body: []byte(words[3])})
		if err != nil {
			t.Errorf("%s: %v", request, err)
			continue
		}
		o := call.Orders()[0]
		got := fmt.Sprint(o.Trigger, "/", o.Price)
		for _, leg := range o.Alternatives {
			got += fmt.Sprint(" ", leg.Trigger, "/", leg.Price)
		}
		if o.AmendedID != "7" || len(o.Attached) > 0 {
			got = "entry"
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", request, got, want)
		}
	}
}
