package stubexchange

import (
	"net/http"
	"strconv"
	"sync"
	"time"
)

// Pool is a rate limit that an exchange publishes: at most a weight of Limit in each Window.
type Pool struct {
	Name       string
	Limit      int
	Window     time.Duration
	PerAccount bool // otherwise, all requests from an address share it
	Refills    bool // the used weight falls steadily, by Limit in each Window
}

// Charge is what a request weighs in a pool.
type Charge struct {
	Pool   Pool
	Weight int
}

// Weights counts the weights of the REST requests from one address. The zero value is ready for use, also by several servers at once.
// Each server is an account.
type Weights struct {
	mu      sync.Mutex
	used    map[poolKey]usedWeight
	refused int
}

type poolKey struct {
	Pool
	account *Server // nil for a pool of the address
}

type usedWeight struct {
	weight float64
	at     time.Time
}

// Add charges a weight to a pool of the address, as if another program had sent requests. It returns what the pool has used.
func (w *Weights) Add(p Pool, weight int) (used int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.add(nil, p, weight)
}

func (w *Weights) add(account *Server, p Pool, weight int) int {
	if w.used == nil {
		w.used = map[poolKey]usedWeight{}
	}
	key := poolKey{Pool: p}
	if p.PerAccount {
		key.account = account
	}
	last, now := w.used[key], time.Now()
	if p.Refills {
		last.weight = max(0, last.weight-float64(p.Limit)*now.Sub(last.at).Seconds()/p.Window.Seconds())
	} else if !now.Truncate(p.Window).Equal(last.at.Truncate(p.Window)) {
		last.weight = 0
	}
	w.used[key] = usedWeight{last.weight + float64(weight), now}
	return int(w.used[key].weight)
}

// Refused returns the number of requests that have exceeded a pool.
func (w *Weights) Refused() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.refused
}

// charge counts a request, adds the exchange's headers, and reports whether all pools allow the request. w may be nil.
func (w *Weights) charge(account *Server, r *Request, header http.Header) (allowed bool) {
	if w == nil {
		return true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	charges, allowed := r.Charges(), true
	for _, c := range charges {
		allowed = allowed && w.add(account, c.Pool, 0)+c.Weight <= c.Pool.Limit
	}
	if !allowed {
		w.refused++
	}
	for _, c := range charges {
		if !allowed {
			c.Weight = 0
		}
		used := w.add(account, c.Pool, c.Weight)
		stateRemaining(r.Host, c.Pool, used, header)
		if c.Pool == BinanceSpot || c.Pool == BinanceFutures {
			header.Set("X-Mbx-Used-Weight-1m", strconv.Itoa(used))
			if !allowed {
				header.Set("Retry-After", strconv.Itoa(60-time.Now().Second()))
			}
		}
	}
	return allowed
}

// stateRemaining adds the headers with which BingX and HTX say what a pool has left, and when its window ends.
func stateRemaining(host string, p Pool, used int, header http.Header) {
	left, ends := strconv.Itoa(p.Limit-used), time.Now().Truncate(p.Window).Add(p.Window)
	switch host {
	case "open-api.bingx.com":
		header.Set("X-Ratelimit-Requests-Remain", left)
		header.Set("X-Ratelimit-Requests-Expire", strconv.FormatInt(time.Until(ends).Milliseconds(), 10))
	case "api.huobi.pro":
		header.Set("X-Hb-Ratelimit-Requests-Remain", left)
		header.Set("X-Hb-Ratelimit-Requests-Expire", strconv.FormatInt(ends.UnixMilli(), 10))
	}
}
