package stubexchange

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// Pool is a rate limit that an exchange publishes.
type Pool string

// The pools.
const (
	BinanceSpot     Pool = "binance spot"
	BinanceFutures  Pool = "binance futures" // USD-M and COIN-M together
	HyperliquidPool Pool = "hyperliquid"
	KrakenCounter   Pool = "kraken" // of the tier Pro; it falls by 1 each second
)

// Limit returns the weight that the pool allows in a minute, or the highest value of Kraken's counter.
func (p Pool) Limit() int {
	return map[Pool]int{BinanceSpot: 6000, BinanceFutures: 2400, HyperliquidPool: 1200, KrakenCounter: 20}[p]
}

// Weights counts the weights of the REST requests from one address. The zero value is ready for use, also by several servers at once.
type Weights struct {
	mu      sync.Mutex
	used    map[Pool]usedWeight
	refused int
}

type usedWeight struct {
	weight float64
	at     time.Time
}

// Add charges a weight, as if another program had sent requests from the address. It returns what the pool has used.
func (w *Weights) Add(p Pool, weight int) (used int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.add(p, weight)
}

func (w *Weights) add(p Pool, weight int) int {
	if w.used == nil {
		w.used = map[Pool]usedWeight{}
	}
	last, now := w.used[p], time.Now()
	if p == KrakenCounter {
		last.weight = max(0, last.weight-now.Sub(last.at).Seconds())
	} else if !now.Truncate(time.Minute).Equal(last.at.Truncate(time.Minute)) {
		last.weight = 0
	}
	w.used[p] = usedWeight{last.weight + float64(weight), now}
	return int(w.used[p].weight)
}

// Refused returns the number of requests that have exceeded a pool.
func (w *Weights) Refused() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refused
}

// charge counts a request, adds the exchange's headers, and reports whether the pool allows the request. w may be nil.
func (w *Weights) charge(r *Request, header http.Header) (allowed bool) {
	if w == nil {
		return true
	}
	pool, weight := r.Weight()
	if pool == "" {
		return true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if allowed = w.add(pool, 0)+weight <= pool.Limit(); !allowed {
		w.refused++
		weight = 0
	}
	if used := w.add(pool, weight); pool == BinanceSpot || pool == BinanceFutures {
		header.Set("X-Mbx-Used-Weight-1m", strconv.Itoa(used))
		if !allowed {
			header.Set("Retry-After", strconv.Itoa(60-time.Now().Second()))
		}
	}
	return allowed
}

// Weight returns the pool and the published weight of a request. The pool is empty if the stub knows none.
func (r *Request) Weight() (Pool, int) {
	switch {
	case strings.Contains(r.Host, "binance"):
		return binanceWeight(r)
	case strings.Contains(r.Host, "hyperliquid"):
		return HyperliquidPool, hyperliquidWeight(r)
	case r.Host != "api.kraken.com" || !strings.HasPrefix(r.Path, "/0/private/") || r.Endpoint() != Reads: // orders have a limit of their own
		return "", 0
	case strings.HasSuffix(r.Path, "Ledgers"), strings.HasSuffix(r.Path, "TradesHistory"):
		return KrakenCounter, 2
	}
	return KrakenCounter, 1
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

func binanceWeight(r *Request) (Pool, int) {
	api, path, _ := strings.Cut(strings.TrimPrefix(r.Path, "/"), "/")
	_, path, _ = strings.Cut(path, "/") // the version
	pool, route := map[string]Pool{"api": BinanceSpot, "fapi": BinanceFutures, "dapi": BinanceFutures}[api], r.Method+" "+api+" "+path
	switch weights, isListed := binanceWeights[route]; {
	case !isListed:
		return pool, 1
	case route == "GET api myTrades" && r.Param("orderId") != "":
		return pool, 5
	case r.Param("symbol") != "":
		return pool, weights[0]
	default:
		return pool, weights[1]
	}
}

// hyperliquidWeight leaves out what long batches and long answers cost in addition.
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
