package stubexchange_test

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/testkit/stubexchange"
)

const ticker = "https://fapi.binance.com/fapi/v1/ticker/price"

func newServer(t *testing.T) *stubexchange.Server {
	s, err := stubexchange.New(stubexchange.Key{})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// wantAnswer checks the status of a GET request, which is 0 without an answer, and returns the headers.
func wantAnswer(t *testing.T, s *stubexchange.Server, url string, want int) http.Header {
	t.Helper()
	response, err := (&http.Client{Transport: s}).Get(url)
	if err != nil {
		response = &http.Response{}
	}
	if response.StatusCode != want {
		t.Errorf("%s: got the status %d and %v, want %d", url, response.StatusCode, err, want)
	}
	return response.Header
}

func TestFaultsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(t)
		s.AddFault(stubexchange.Fault{Endpoints: stubexchange.Prices, Failure: stubexchange.Busy, Count: 1})
		s.AddFault(stubexchange.Fault{Endpoints: stubexchange.Prices, Failure: stubexchange.RateLimited, Delay: 3 * time.Second, For: 3 * time.Second})
		wantAnswer(t, s, "https://api.binance.com/api/v3/time", http.StatusOK)
		wantAnswer(t, s, ticker, http.StatusServiceUnavailable)
		wantAnswer(t, s, ticker, http.StatusTooManyRequests)
		wantAnswer(t, s, ticker, http.StatusOK)
		end := s.AddFault(stubexchange.Fault{Endpoints: stubexchange.AllEndpoints, Path: "/fapi/", Failure: stubexchange.Disconnected})
		wantAnswer(t, s, "https://api.binance.com/api/v3/time", http.StatusOK)
		wantAnswer(t, s, ticker, 0)
		end()
		wantAnswer(t, s, ticker, http.StatusOK)
	})
}

func TestKindsOfEndpoints(t *testing.T) {
	for _, c := range []struct {
		method, path, body string
		want               stubexchange.Endpoints
	}{
		{"GET", "/v2/stocks/trades/latest", "", stubexchange.Prices},
		{"POST", "/info", `{"type":"allMids"}`, stubexchange.Prices},
		{"POST", "/info", `{"type":"openOrders"}`, stubexchange.Reads},
		{"POST", "/0/private/ClosedOrders", "", stubexchange.Reads},
		{"POST", "/0/private/AddOrder", "", stubexchange.Orders},
		{"GET", "/api/v2/private/sell", "", stubexchange.Orders},
		{"POST", "/api/v3/order/cancelReplace", "", stubexchange.Orders},
		{"DELETE", "/api/v3/order", "", stubexchange.Cancellations},
		{"POST", "/exchange", `{"action":{"type":"cancel"}}`, stubexchange.Cancellations},
		{"POST", "/exchange", `{"action":{"type":"updateLeverage"}}`, stubexchange.Settings},
	} {
		if got := (&stubexchange.Request{Method: c.method, Path: c.path, Body: c.body}).Endpoint(); got != c.want {
			t.Errorf("%s %s %s: got %d, want %d", c.method, c.path, c.body, got, c.want)
		}
	}
}

func TestServersShareTheWeightsOfAnAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, other, address := newServer(t), newServer(t), &stubexchange.Weights{}
		one.Weights, other.Weights = address, address
		address.Add(stubexchange.BinanceFutures, 2397)
		wantAnswer(t, one, ticker, http.StatusOK)
		time.Sleep(20 * time.Second)
		if header := wantAnswer(t, other, ticker, http.StatusTooManyRequests); header.Get("X-Mbx-Used-Weight-1m") != "2399" || header.Get("Retry-After") != "40" {
			t.Errorf("got the headers %v", header)
		}
		wantAnswer(t, other, ticker+"?symbol=BTCUSDT", http.StatusOK)
		wantAnswer(t, other, "https://api.binance.com/api/v3/time", http.StatusOK)
		time.Sleep(40 * time.Second)
		if header := wantAnswer(t, one, ticker, http.StatusOK); header.Get("X-Mbx-Used-Weight-1m") != "2" || address.Refused() != 1 {
			t.Errorf("in the next minute, got the headers %v after %d refusals", header, address.Refused())
		}
	})
}
