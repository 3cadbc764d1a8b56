package broker_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/catalog"
)

// orderResponses lists minimal responses to new orders, separated by white space. The order's ID is always 7; a response without a 7 has no ID.
// Those with an ID follow ccxt's examples, or its parser where it has no example. Those of coinex and coinspot were not compared with ccxt.
var orderResponses = map[string]string{
	"alpaca":   `{"id":"7"}`,
	"apex":     `{"data":{"id":"7","clientId":"1"}}`,
	"backpack": `{"id":"7"} [{"id":"7"}] {"rfqId":"7"}`,
	"bigone":   `{"data":{"id":7}}`,
	"binance":  `{"orderId":7,"orderListId":-1}`,
	"bingx": `{"data":{"orderId":7}} {"data":{"order":{"orderId":7}}} {"orderId":7} {"data":{"mainOrderId":"7"}}
		{"data":{"orders":[{"orderId":7}]}}`,
	"binomo":            `{"payload":{"response":{"id":7}}} {"payload":{"response":{"uuid":"7"}}}`,
	"bit2c":             `{"NewOrder":{"id":7}}`,
	"bitbank":           `{"data":{"order_id":7}}`,
	"bitbns":            `{"data":"Successfully","id":7,"code":200}`,
	"bitfinex":          `[1,"on-req",null,null,[[7,null,2,"tBTCUST",3]]] [1,"ox_multi-req",null,null,[[2,"on-req",null,null,[[7]]]]]`,
	"bitflyer":          `{"child_order_acceptance_id":"7"}`,
	"bitget":            `{"data":{"orderId":"7"}} {"data":[{"orderId":"7"}]} {"data":{"successList":[{"orderId":"7"}]}}`,
	"bithumb":           `{"order_id":"7"} {"uuid":"7"} {"algo_order_id":"7"} {"batch_orders_response":[{"order_id":"7"}]}`,
	"bitopro":           `{"orderId":"7"}`,
	"bitrue":            `{"orderId":7} {"code":"0","data":{"orderId":7}}`,
	"bitso":             `{"payload":{"oid":"7"}}`,
	"bitstamp":          `{"id":"7"}`,
	"bitteam":           `{"result":{"id":7,"userId":1}}`,
	"bitvavo":           `{"orderId":"7","fills":[{"id":"1"}]}`,
	"blockchaincom":     `{"clOrdId":"1","exOrdId":"7"}`,
	"blofin":            `{"data":[{"orderId":"7"}]} {"data":{"tpslId":"7"}} {"data":{"algoId":"7"}}`,
	"btc-markets":       `{"orderId":"7"}`,
	"btcbox":            `{"result":true,"id":"7"}`,
	"btcturk":           `{"data":{"id":7}}`,
	"btse":              `[{"orderID":"7"}] [{"orderId":"7"}] {"orderID":"7"} {"orderId":"7"}`,
	"bybit":             `{"result":{"orderId":"7"}} {"result":{"list":[{"orderId":"7"}]}}`,
	"bydfi":             `{"data":{"orderId":"7"}} {"data":[{"orderId":"7"}]}`,
	"cex":               `{"data":{"clientId":"1","orderId":"7"}}`,
	"coinbase":          `{"success_response":{"order_id":"7"}}`,
	"coinbase-exchange": `{"id":"7"}`,
	"coincheck":         `{"id":7}`,
	"coinex":            `{"data":{"order_id":7}}`,
	"coinmate":          `{"error":false,"data":7} {"error":true,"data":null}`,
	"coinone":           `{"order_id":"7"} {"orderId":"7"}`,
	"coinsph":           `{"orderId":7}`,
	"coinspot":          `{"status":"ok","id":"7"}`,
	"cryptocom": `{"id":1,"result":{"order_id":"7"}} {"id":1,"result":[{"order_id":"7"}]} {"id":1,"result":{"result_list":[{"order_id":"7"}]}}
		{"id":1,"code":306}`,
	"cryptomus": `{"order_id":"7"}`,
	"deepcoin":  `{"data":{"ordId":"7"}}`,
	"delta":     `{"result":{"id":7,"product_id":1}}`,
	"deribit":   `{"id":1,"result":{"order":{"order_id":"7"}}} {"id":1,"error":{"code":10009}}`,
	"deriv":     `{"buy":{"contract_id":7,"transaction_id":1}}`,
	"digifinex": `{"order_id":"7"} {"data":"7"} {"order_ids":["7"]} {"data":["7"]}`,
	"foxbit":    `{"id":7} {"data":[{"id":7}]}`,
	"gate":      `{"id":"7"} [{"id":"7"}]`,
	"gemini":    `{"order_id":"7"}`,
	"hashkey":   `{"orderId":"7"} {"result":[{"order":{"orderId":"7"}}]}`,
	"hitbtc":    `{"id":7,"client_order_id":"1"}`,
	"hollaex":   `{"id":"7"}`,
	"htx": `{"data":"7"} {"data":{"order_id_str":"7"}} {"data":{"order_id":"7"}} {"data":[{"order-id":7}]} {"data":[{"order_id":"7"}]}
		{"data":[{"algo_id":"7"}]} {"data":{"success":[{"order_id_str":"7"}]}} {"data":{"tp_order":{"order_id_str":"7"}}}
		{"data":{"tp_order":null,"sl_order":{"order_id_str":"7"}}} {"status":"error","data":null}`,
	"hyperliquid":         `{"response":{"data":{"statuses":[{"resting":{"oid":7}}]}}} {"response":{"data":{"statuses":[{"filled":{"oid":7}}]}}}`,
	"ig":                  `{"dealReference":"7"}`,
	"independent-reserve": `{"OrderGuid":"7"}`,
	"indodax":             `{"return":{"order_id":7}}`,
	"iq-option":           `{"name":"option","msg":{"id":7}}`,
	"kraken":              `{"result":{"txid":["7"]}} {"result":{"orders":[{"txid":"7"},{"txid":"8"}]}}`,
	"kraken-futures":      `{"sendStatus":{"order_id":"7"}} {"batchStatus":[{"order_id":"7"}]}`,
	"kucoin":              `{"data":{"orderId":"7"}} {"data":[{"orderId":"7"}]} {"data":{"data":[{"id":"7"}]}}`,
	"latoken":             `{"id":"7"}`,
	"lbank":               `{"data":{"order_id":"7"}}`,
	"luno":                `{"order_id":"7"}`,
	"mercado-bitcoin":     `{"response_data":{"order":{"order_id":7}}}`,
	"mexc":                `{"orderId":"7"} {"data":{"orderId":"7"}} {"data":7} [{"orderId":"7"}]`,
	"mudrex":              `{"data":{"order_id":"7"}}`,
	"ndax":                `{"OrderId":7} {"ReplacementOrderId":7} {"status":"Rejected","OrderId":0}`,
	"oanda":               `{"orderCreateTransaction":{"id":"7"}} {"shortOrderCreateTransaction":{"id":"7"}} {"orderRejectTransaction":{"id":"1"}}`,
	"okx":                 `{"data":[{"ordId":"7"}]}`,
	"one-trading":         `{"order_id":"7","client_id":"1"}`,
	"p2b":                 `{"result":{"orderId":7}}`,
	"paymium":             `{"uuid":"7"}`,
	"phemex":              `{"data":{"orderID":"7"}} {"data":{"orderId":"7"}}`,
	"pocket-option":       `{"event":"successopenOrder","data":{"id":"7"}}`,
	"poloniex":            `{"id":"7"} {"data":{"ordId":"7"}} [{"id":"7"}] {"data":[{"ordId":"7"}]}`,
	"tokocrypto":          `{"data":{"orderId":7,"bOrderId":1}}`,
	"toobit":              `{"orderId":"7"}`,
	"tradestation":        `{"Orders":[{"OrderID":"7"}]} {"OrderID":"7"}`,
	"upbit":               `{"uuid":"7"}`,
	"weex":                `{"orderId":7} {"algoId":7}`,
	"whitebit":            `{"orderId":7}`,
	"woo":                 `{"data":{"orderId":7}} {"data":{"rows":[{"orderId":"7"}]}} {"data":{"rows":[{"algoOrderId":7}]}}`,
	"woofipro":            `{"data":{"order_id":7}} {"data":{"rows":[{"order_id":7}]}}`,
	"xt":                  `{"result":{"orderId":"7"}} {"result":"7"} {"returnCode":1,"result":null} {"result":true}`,
	"zaif":                `{"return":{"order_id":7}}`,
	"zebpay":              `{"data":{"orderId":"7"}}`,
}

func TestOrderIDOfEveryExchange(t *testing.T) {
	registry, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range registry.Names() {
		p, err := registry.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		if p.SupportsTrading() && (len(p.FIX) == 0 || len(p.Endpoints) > 0) && orderResponses[name] == "" && p.OrderIDHeader == "" {
			t.Errorf("%s has no row in orderResponses", name)
		}
		for response := range strings.FieldsSeq(orderResponses[name]) {
			want := ""
			if strings.Contains(response, "7") {
				want = "7"
			}
			if got := p.OrderIDIn([]byte(response)); got != want {
				t.Errorf("%s: OrderID returned %q for %s, want %q", name, got, response, want)
			}
		}
	}
}
