package stubexchange

import (
	"cmp"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The pools of Binance.
var (
	BinanceSpot    = Pool{Name: "binance spot", Limit: 6000, Window: time.Minute}
	BinanceFutures = Pool{Name: "binance futures", Limit: 2400, Window: time.Minute} // USD-M and COIN-M together
)

// Charges returns the published weights of a request. It knows those of the exchanges with position limits, for a new account unless
// a pool says otherwise.
func (r *Request) Charges() []Charge {
	is := func(exchange string) bool { return strings.Contains(r.Host, exchange) }
	switch {
	case is("binance"):
		return binanceCharges(r)
	case is("hyperliquid"):
		return []Charge{{Pool{Name: "hyperliquid", Limit: 1200, Window: time.Minute}, hyperliquidWeight(r)}}
	case r.Host == "api.kraken.com":
		return krakenCharges(r)
	case is("bitvavo"):
		return bitvavoCharges(r)
	case r.Host == "api.coinbase.com":
		return coinbaseCharges(r)
	case is("crypto.com"):
		return cryptoComCharges(r)
	case is("bybit"):
		return append(endpointCharges(r, bybitLimits[r.Path], time.Second), Charge{Pool{Name: "bybit", Limit: 600, Window: 5 * time.Second}, 1})
	case is("okx"):
		return endpointCharges(r, okxLimits[strings.TrimPrefix(r.Path, "/api/v5/")], 2*time.Second)
	case is("bitget"):
		limit := bitgetLimits[strings.TrimPrefix(r.Path, "/api/")]
		return append(endpointCharges(r, limit, time.Second), Charge{Pool{Name: "bitget", Limit: 6000, Window: time.Minute}, 1})
	case is("gateio") && r.Method == http.MethodGet: // Gate API v4, "Frequency limit rule"; orders have limits of their own
		return endpointCharges(r, 200, 10*time.Second)
	case is("kucoin"):
		return kucoinCharges(r)
	case r.Host == "api.mexc.com": // each endpoint has a limit of its own
		pool := Pool{Name: r.route(), Limit: 500, Window: 10 * time.Second}
		return []Charge{{pool, cmp.Or(mexcWeights[r.route()], 1)}}
	case is("bingx"):
		return endpointCharges(r, bingxLimits[strings.TrimPrefix(r.Path, "/openApi/spot/v1/")], time.Second)
	case is("huobi"):
		return htxCharges(r)
	case is("alpaca"): // alpaca.markets/support/usage-limit-api-calls, and the plan Basic for market data
		return []Charge{{Pool{Name: r.Host, Limit: 200, Window: time.Minute, PerAccount: true}, 1}}
	}
	return nil
}

// orderInPath matches an order's ID at the end of a path.
var orderInPath = regexp.MustCompile(`/[0-9a-f]+$`)

func (r *Request) route() string { return r.Method + " " + orderInPath.ReplaceAllString(r.Path, "/ID") }

// endpointCharges is for exchanges that limit each endpoint: prices for each address, and others for each account. 0 means no known limit.
func endpointCharges(r *Request, limit int, window time.Duration) []Charge {
	if limit == 0 {
		return nil
	}
	return []Charge{{Pool{Name: r.route(), Limit: limit, Window: window, PerAccount: r.Endpoint() != Prices}, 1}}
}

// bitvavoCharges follows docs.bitvavo.com. Where two of its versions differ, it takes the higher weight.
func bitvavoCharges(r *Request) []Charge {
	weights := map[string]int{"GET /v2/balance": 5, "GET /v2/orders": 5, "GET /v2/ordersOpen": 100, "DELETE /v2/orders": 100}
	if r.queryFields().text("market") != "" {
		weights["GET /v2/ordersOpen"], weights["DELETE /v2/orders"] = 5, 25
	}
	pool := Pool{Name: "bitvavo", Limit: 1000, Window: time.Minute, PerAccount: r.Header.Get("Bitvavo-Access-Key") != ""}
	return []Charge{{pool, cmp.Or(weights[r.route()], 1)}}
}

// coinbaseCharges follows "Rate Limits" of Advanced Trade.
func coinbaseCharges(r *Request) []Charge {
	if strings.Contains(r.Path, "/brokerage/market/") {
		return []Charge{{Pool{Name: "coinbase public", Limit: 10, Window: time.Second}, 1}}
	}
	return []Charge{{Pool{Name: "coinbase", Limit: 30, Window: time.Second, PerAccount: true}, 1}}
}

// cryptoComCharges follows "Rate Limits" of the Exchange API v1.
func cryptoComCharges(r *Request) []Charge {
	const tenth = 100 * time.Millisecond
	switch method := strings.TrimPrefix(r.Path, "/exchange/v1/"); method {
	case "public/get-tickers", "public/get-instruments":
		return endpointCharges(r, 100, time.Second)
	case "private/create-order", "private/cancel-order", "private/cancel-all-orders":
		return endpointCharges(r, 15, tenth)
	case "private/get-order-detail":
		return endpointCharges(r, 30, tenth)
	case "private/get-order-history", "private/get-trades":
		return endpointCharges(r, 1, time.Second)
	}
	return endpointCharges(r, 3, tenth)
}

// bybitLimits are requests in a second, for futures in a unified account. The source is v5/rate-limit in github.com/bybit-exchange/docs.
var bybitLimits = map[string]int{
	"/v5/order/create": 10, "/v5/order/amend": 10, "/v5/order/cancel": 10, "/v5/order/cancel-all": 10, "/v5/order/realtime": 50, "/v5/order/history": 50,
	"/v5/execution/list": 50, "/v5/position/list": 50, "/v5/position/set-leverage": 10, "/v5/account/wallet-balance": 50,
	"/v5/account/transaction-log": 25, "/v5/asset/withdraw/query-record": 5, "/v5/user/query-api": 10,
}

// mexcWeights are the weights other than 1, from the branch spot_v3_en of github.com/mexcdevelop/apidocs.
var mexcWeights = map[string]int{
	"GET /api/v3/account": 10, "GET /api/v3/allOrders": 10, "GET /api/v3/myTrades": 10, "GET /api/v3/exchangeInfo": 10,
	"GET /api/v3/openOrders": 3, "GET /api/v3/order": 2, "GET /api/v3/ticker/price": 2,
}

// bingxLimits are requests in a second, from github.com/BingX-API/api-ai-skills.
var bingxLimits = map[string]int{
	"account/balance": 5, "trade/order": 10, "trade/batchOrders": 2, "trade/order/cancelReplace": 2, "trade/cancel": 5,
	"trade/cancelOrders": 2, "trade/cancelOpenOrders": 2, "trade/query": 10, "trade/openOrders": 10, "trade/historyOrders": 10,
	"oco/order": 2, "oco/cancel": 2, "oco/openOrderList": 5,
}

// numberInPath matches the ID of an order or an account.
var numberInPath = regexp.MustCompile(`/[0-9]+`)

// htxCharges has the requests in two seconds, from the branch v1_en of github.com/huobiapi/docs.
func htxCharges(r *Request) []Charge {
	path, limit := numberInPath.ReplaceAllString(r.Path, "/ID"), 50
	switch {
	case r.Endpoint() == Prices:
		return nil
	case strings.HasPrefix(path, "/v1/account/"), strings.HasSuffix(path, "/place"), strings.HasSuffix(path, "/submitcancel"):
		limit = 100
	case strings.HasPrefix(path, "/v2/algo-orders"), path == "/v1/order/history", path == "/v1/query/deposit-withdraw":
		limit = 20
	}
	return []Charge{{Pool{Name: "htx " + path, Limit: limit, Window: 2 * time.Second, PerAccount: true}, 1}}
}

// okxLimits are requests in two seconds, as github.com/JKorf/OKX.Net and, for tradingBot, ccxt have them from OKX's documents.
var okxLimits = map[string]int{
	"account/balance": 10, "account/positions": 10, "account/bills": 10, "account/config": 5, "account/set-leverage": 20, "asset/withdrawal-history": 12,
	"market/tickers": 20, "public/instruments": 20, "trade/order": 60, "trade/cancel-order": 60, "trade/amend-order": 60, "trade/orders-pending": 60,
	"trade/orders-history": 40, "trade/fills": 60, "trade/order-algo": 20, "trade/cancel-algos": 20, "trade/orders-algo-pending": 20,
	"tradingBot/dca/ongoing-list": 20, "tradingBot/grid/orders-algo-pending": 20,
}

// bitgetLimits are requests in a second, as github.com/JKorf/Bitget.Net has them from Bitget's documents.
var bitgetLimits = map[string]int{
	"v2/mix/account/accounts": 10, "v2/mix/account/bill": 10, "v2/mix/account/set-leverage": 5, "v2/mix/market/ticker": 20, "v2/mix/position/all-position": 5,
	"v2/mix/order/place-order": 10, "v2/mix/order/cancel-order": 10, "v2/mix/order/orders-pending": 10, "v2/mix/order/orders-history": 10,
	"v2/mix/order/place-plan-order": 10, "v2/mix/order/cancel-plan-order": 10, "v2/mix/order/orders-plan-pending": 10,

	"v2/spot/account/info": 1, "v2/spot/account/assets": 10, "v2/spot/wallet/withdrawal-records": 10, "v2/spot/market/tickers": 20,
	"v2/spot/trade/place-order": 10, "v2/spot/trade/cancel-order": 10, "v2/spot/trade/orderInfo": 20, "v2/spot/trade/unfilled-orders": 20,
	"v2/spot/trade/history-orders": 20, "v2/spot/trade/fills": 10, "v2/spot/trade/place-plan-order": 20, "v2/spot/trade/cancel-plan-order": 20,
	"v2/spot/trade/current-plan-order": 20, "v2/spot/trade/history-plan-order": 20,

	"v3/account/assets": 20, "v3/account/financial-records": 20, "v3/position/current-position": 20, "v3/trade/place-order": 10,
	"v3/trade/cancel-order": 10, "v3/trade/unfilled-orders": 20, "v3/trade/history-orders": 20, "v3/trade/unfilled-strategy-orders": 20,
}

// The weights at KuCoin, by pool. A route that is not listed weighs 2, in the pool of its host. The sources are spec/rest/api in
// github.com/Kucoin/kucoin-universal-sdk and, for the account's mode, github.com/JKorf/Kucoin.Net.
var (
	kucoinPublic = map[string]int{
		"GET /api/v1/market/orderbook/level1": 2, "GET /api/v1/ticker": 2, "GET /api/v1/contracts/active": 3, "GET /api/v2/symbols": 4,
	}
	kucoinManagement = map[string]int{
		"GET /api/v1/user/api-key": 20, "GET /api/v1/accounts": 5, "GET /api/v1/accounts/ledgers": 2, "GET /api/v1/withdrawals": 20, "GET /api/ua/v1/account/mode": 30,
	}
	kucoinSpot = map[string]int{
		"POST /api/v1/hf/orders": 1, "DELETE /api/v1/hf/orders/ID": 1, "POST /api/v1/stop-order": 1, "GET /api/v1/stop-order": 8,
		"GET /api/v1/stop-order/ID": 3, "DELETE /api/v1/stop-order/ID": 3, "DELETE /api/v1/orders/ID": 3, "GET /api/v1/fills": 10,
	}
	kucoinFutures = map[string]int{
		"GET /api/v1/account-overview": 5, "GET /api/v1/stopOrders": 6, "GET /api/v1/orders/ID": 5, "DELETE /api/v1/orders/ID": 1, "GET /api/v1/fills": 5,
	}
)

// kucoinCharges has the quotas of kucoin.com/docs-new/rate-limit.
func kucoinCharges(r *Request) []Charge {
	route, pool := r.route(), Pool{Limit: 2000, Window: 30 * time.Second, PerAccount: true}
	var weights map[string]int
	switch {
	case kucoinPublic[route] > 0:
		pool.Name, pool.PerAccount, weights = "kucoin public", false, kucoinPublic
	case kucoinManagement[route] > 0:
		pool.Name, weights = "kucoin management", kucoinManagement
	case strings.Contains(r.Host, "futures"):
		pool.Name, weights = "kucoin futures", kucoinFutures
	default:
		pool.Name, pool.Limit, weights = "kucoin spot", 4000, kucoinSpot
	}
	return []Charge{{pool, cmp.Or(weights[route], 2)}}
}

// krakenCharges follows docs.kraken.com/exchange/guides/rest/ratelimits, for the tier Pro. Orders and public requests do not use that counter.
func krakenCharges(r *Request) []Charge {
	counter := Pool{Name: "kraken", Limit: 20, Window: 20 * time.Second, PerAccount: true, Refills: true}
	switch {
	case !strings.HasPrefix(r.Path, "/0/private/") || r.Endpoint() != Reads:
		return nil
	case strings.HasSuffix(r.Path, "Ledgers"), strings.HasSuffix(r.Path, "TradesHistory"):
		return []Charge{{counter, 2}}
	}
	return []Charge{{counter, 1}}
}

// binanceWeights has the weights other than 1, with a symbol and without one. The sources are rest-api.md in
// github.com/binance/binance-spot-api-docs, and the clients for futures in github.com/binance/binance-connector-js.
var binanceWeights = map[string][2]int{
	"GET api exchangeInfo": {20, 20}, "GET api ticker/price": {2, 4}, "GET api ticker/bookTicker": {2, 4}, "GET api ticker/24hr": {2, 80},
	"GET api account": {20, 20}, "GET api order": {4, 4}, "GET api openOrders": {6, 80}, "GET api allOrders": {20, 20}, "GET api myTrades": {20, 20},
	"GET api orderList": {4, 4}, "GET api allOrderList": {20, 20}, "GET api openOrderList": {6, 6}, "PUT api order/amend/keepPriority": {4, 4},

	"GET fapi ticker/price": {1, 2}, "GET fapi premiumIndex": {1, 10}, "GET fapi account": {5, 5}, "GET fapi balance": {5, 5},
	"GET fapi accountConfig": {5, 5}, "GET fapi symbolConfig": {5, 5}, "GET fapi positionRisk": {5, 5}, "GET fapi income": {30, 30},
	"GET fapi positionSide/dual": {30, 30}, "GET fapi multiAssetsMargin": {30, 30}, "GET fapi openOrders": {1, 40}, "GET fapi openAlgoOrders": {1, 40},
	"GET fapi allOrders": {5, 5}, "GET fapi allAlgoOrders": {5, 5}, "GET fapi userTrades": {5, 5}, "POST fapi countdownCancelAll": {10, 10},
	"POST fapi order": {}, "PUT fapi order": {}, "POST fapi algoOrder": {}, "POST fapi batchOrders": {5, 5}, "PUT fapi batchOrders": {5, 5},

	"GET dapi ticker/price": {1, 2}, "GET dapi premiumIndex": {10, 10}, "GET dapi account": {5, 5}, "GET dapi income": {20, 20},
	"GET dapi positionSide/dual": {30, 30}, "GET dapi openOrders": {1, 40}, "GET dapi allOrders": {20, 40}, "GET dapi userTrades": {20, 40},
	"POST dapi countdownCancelAll": {10, 10}, "POST dapi order": {}, "POST dapi batchOrders": {5, 5}, "PUT dapi batchOrders": {5, 5},
	"GET dapi openAlgoOrders": {1, 40}, // not published; assumed to be as for USD-M
}

func binanceCharges(r *Request) []Charge {
	api, path, _ := strings.Cut(strings.TrimPrefix(r.Path, "/"), "/")
	_, path, _ = strings.Cut(path, "/") // the version
	pool, route := map[string]Pool{"api": BinanceSpot, "fapi": BinanceFutures, "dapi": BinanceFutures}[api], r.Method+" "+api+" "+path
	switch weights, isListed := binanceWeights[route]; {
	case pool == Pool{}: // each endpoint of the wallet has a large limit of its own
		return nil
	case !isListed:
		return []Charge{{pool, 1}}
	case route == "GET api myTrades" && r.Param("orderId") != "":
		return []Charge{{pool, 5}}
	case r.Param("symbol") != "":
		return []Charge{{pool, weights[0]}}
	default:
		return []Charge{{pool, weights[1]}}
	}
}

// hyperliquidWeight follows "Rate limits and user limits" in Hyperliquid's documents. It leaves out what long batches and long answers cost
// in addition.
func hyperliquidWeight(r *Request) int {
	switch kind := r.bodyFields().text("type"); {
	case r.Path != "/info":
		return 1
	case slices.Contains([]string{"l2Book", "allMids", "clearinghouseState", "orderStatus", "spotClearinghouseState", "exchangeStatus"}, kind):
		return 2
	case kind == "userRole":
		return 60
	}
	return 20
}
