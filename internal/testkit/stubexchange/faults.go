package stubexchange

import (
	"net/http"
	"slices"
	"strings"
	"time"
)

// Endpoints is a set of kinds of REST requests.
type Endpoints int

// The kinds of requests.
const (
	Prices Endpoints = 1 << iota
	Reads            // all other requests that change nothing
	Orders           // new and amended orders
	Cancellations
	Settings // leverage and modes

	AllEndpoints = Prices | Reads | Orders | Cancellations | Settings
)

// Endpoint returns the kind of a request, by the words in its path.
func (r *Request) Endpoint() Endpoints {
	name, isRead := strings.ToLower(r.Path), r.Method == http.MethodGet || r.Method == http.MethodHead
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(name, word) })
	}
	switch {
	case name == "/info": // Hyperliquid
		name, isRead = strings.ToLower(r.bodyFields().text("type")), true
	case name == "/exchange":
		name = strings.ToLower(r.bodyFields().object("action").text("type"))
	case strings.HasPrefix(name, "/0/private/"): // Kraken
		isRead = !has("/add", "/amend", "/edit", "/cancel")
	case strings.HasPrefix(name, "/api/v2/private/"): // Deribit
		isRead = has("/get_")
	case strings.HasPrefix(name, "/exchange/v1/private/"): // Crypto.com
		isRead = has("/get-", "/user-balance")
	}
	switch {
	case isRead && has("ticker", "latest", "orderbook", "market/products/", "allmids", "assetctxs", "quote/price", "detail/merged"):
		return Prices
	case isRead:
		return Reads
	case r.Method == http.MethodDelete || has("cancel") && !has("replace"):
		return Cancellations
	case has("leverage", "mode", "margintype"):
		return Settings
	}
	return Orders
}

// Failure is the way in which a request fails.
type Failure int

// The failures. Only after AnswerLost has the exchange executed the request.
const (
	Busy         Failure = iota + 1 // the exchange's answer for an overloaded server
	RateLimited                     // the exchange's answer for too many requests
	Disconnected                    // the connection ends without an answer
	AnswerLost
)

// Fault makes REST requests slow, or lets them fail.
type Fault struct {
	Endpoints Endpoints
	Path      string        // if set, only paths that contain this text are affected
	Delay     time.Duration // of the answer
	Failure   Failure       // 0 means that the request succeeds
	// Error, if set, is the answer. With Executes, the exchange executes the request all the same, as it may after an unclear error.
	Error    *PublishedError
	Executes bool
	For      time.Duration // 0 means no time limit
	Count    int           // of affected requests; 0 means all
}

type activeFault struct {
	Fault
	began    time.Time
	affected int
}

// AddFault starts a fault at all exchanges, and returns a function that ends it. The oldest fault that matches a request applies.
func (s *Server) AddFault(f Fault) (end func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	active := &activeFault{Fault: f, began: time.Now()}
	s.faults = append(s.faults, active)
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.faults = slices.DeleteFunc(s.faults, func(other *activeFault) bool { return other == active })
	}
}

// faultFor returns the fault that applies to a request, or the zero value.
func (s *Server) faultFor(r *Request) Fault {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.faults = slices.DeleteFunc(s.faults, func(f *activeFault) bool {
		return f.For > 0 && time.Since(f.began) >= f.For || f.Count > 0 && f.affected >= f.Count
	})
	for _, f := range s.faults {
		if f.Endpoints&r.Endpoint() != 0 && strings.Contains(r.Path, f.Path) {
			f.affected++
			return f.Fault
		}
	}
	return Fault{}
}

// busyAnswer returns how an exchange says that it is overloaded.
func busyAnswer(exchange string) Response {
	switch exchange {
	case "binance":
		return Response{http.StatusServiceUnavailable, binanceError{-1008, "The server is overloaded."}}
	case "bitvavo":
		return bitvavoError(107)
	case "bybit":
		return bybitAnswer(nil, bybitError{10016, "Server error."})
	case "okx":
		return Response{http.StatusServiceUnavailable, object{"code": "50001", "msg": "The service is unavailable.", "data": list{}}}
	case "kraken":
		return krakenError("EService:Unavailable")
	case "bingx":
		return Response{http.StatusOK, bingxError{100500, "The system is busy."}}
	case "htx":
		return htxError{"gateway-internal-error", "Failed to load data. Try again later."}.response()
	case "gate":
		return Response{http.StatusServiceUnavailable, object{"label": "TOO_BUSY", "message": "The server is busy."}}
	}
	return Response{Status: http.StatusServiceUnavailable}
}

// rateLimitAnswer returns how an exchange refuses a request above its rate limit.
func rateLimitAnswer(exchange string) Response {
	const message = "Too many requests."
	switch exchange {
	case "bitvavo":
		return bitvavoError(105)
	case "bybit":
		return bybitAnswer(nil, bybitError{10006, message})
	case "coinbase":
		return coinbaseError(http.StatusTooManyRequests, "rate_limit_exceeded")
	case "cryptocom":
		return cryptoComError(42901)
	case "kraken":
		return krakenError("EAPI:Rate limit exceeded")
	case "bingx":
		return Response{http.StatusOK, bingxError{100410, message}}
	case "htx":
		return htxError{"rate-too-many-requests", message}.response()
	}
	return Response{http.StatusTooManyRequests, object{
		"binance": binanceError{-1003, message},
		"okx":     object{"code": "50011", "msg": message, "data": list{}},
		"gate":    object{"label": "TOO_MANY_REQUESTS", "message": message},
		"mexc":    mexcError{429, message},
		"bitget":  object{"code": "429", "msg": message},
		"kucoin":  object{"code": "429000", "msg": message},
	}[exchange]}
}
