package account_test

import (
	"net/http"
	"testing"

	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
)

func TestAnswerProvesThatAStopNeverFired(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const okx, bitget, gate = "https://www.okx.com/api/v5/trade/", "https://api.bitget.com/api/v2/spot/trade/", "https://api.gateio.ws/api/v4/"
		const algo, bitgetDone = `[{"instId":"BTC-USDT","algoId":"7"}]`, `{"code":"00000","data":{"result":"success"}}`
		for _, c := range []struct{ exchange, url, request, answer, want string }{
			{"okx", okx + "cancel-algos", algo, `{"code":"0","data":[{"algoId":"7","sCode":"0"}]}`, "stops 7"},
			{"okx", okx + "cancel-algos", algo, `{"code":"1","data":[{"algoId":"7","sCode":"51400"}]}`, ""},
			{"okx", okx + "cancel-order", `{"instId":"BTC-USDT","ordId":"7"}`, `{"code":"0","data":[{"ordId":"7","sCode":"0"}]}`, ""},
			{"bitget", bitget + "cancel-plan-order", `{"orderId":"7"}`, bitgetDone, "spot-plans 7"},
			{"bitget", bitget + "cancel-plan-order", `{"orderId":"7","clientOid":"another"}`, bitgetDone, ""},
			{"bitget", bitget + "cancel-plan-order", `{"orderId":"7"}`, `{"code":"00000","data":{"result":"failure"}}`, ""},
			{"bitget", bitget + "cancel-order", `{"symbol":"BTCUSDT","orderId":"7"}`, bitgetDone, ""},
			{"gate", gate + "spot/price_orders/7", "", `{"id":7,"trigger":{"price":"1"},"status":"cancelled"}`, "spot-stops 7"},
			{"gate", gate + "spot/price_orders/7", "", `{"id":7,"trigger":{"price":"1"},"status":"cancelled","fired_order_id":8}`, ""},
			{"gate", gate + "futures/usdt/price_orders/7", "", `{"id":7,"trigger":{"price":"1"},"status":"cancelled"}`, ""},
		} {
			request := wire.Request{Method: "DELETE", URL: c.url}
			if c.request != "" {
				request.Method, request.Body, request.Header = "POST", []byte(c.request), http.Header{"Content-Type": {"application/json"}}
			}
			call, err := openStub(t, c.exchange, "production").Profile.Parse(request)
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			if o := call.Cancelled(200, []byte(c.answer)); o != nil {
				got = o.List + " " + o.ID
			}
			if got != c.want {
				t.Errorf("%s %s, %s: got %q, want %q", c.url, c.request, c.answer, got, c.want)
			}
		}
	})
}
