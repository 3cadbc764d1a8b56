package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	protocol "warder/api/gateway"
	"warder/daemon/core/requests/access"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
)

func TestFullDiskLeavesExitsOpen(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.access.FillDisk(t)
		exchange := transportFunc(func(*broker.Signed) (Response, error) {
			return Response{Status: http.StatusOK, Body: []byte(`{}`)}, nil
		})
		const order = "symbol=BTCUSDT&type=LIMIT&timeInForce=GTC&quantity=0.001&price=50000&side="
		for _, c := range []struct {
			method, path, params string
			isThrottled          bool
		}{
			{"GET", "/api/v3/order", "symbol=BTCUSDT&orderId=1", true},
			{"POST", "/api/v3/order", order + "BUY", true},
			{"POST", "/api/v3/order", order + "SELL", false},
			{"POST", "/fapi/v1/order", order + "BUY", false}, // it may close a short position
			{"PUT", "/fapi/v1/order", "symbol=BTCUSDT&orderId=1&quantity=0.001&price=50000", false},
			{"DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1", false},
		} {
			tries, throttled := 20, 0
			if c.method == "GET" {
				tries = 300
			}
			for range tries {
				host := "api"
				if strings.HasPrefix(c.path, "/fapi") {
					host = "fapi"
				}
				url := fmt.Sprintf("https://%s.binance.com%s?%s&timestamp=%d", host, c.path, c.params, time.Now().UnixMilli())
				if got := n.send(exchange, n.signed(wire.Request{Method: c.method, URL: url})); errors.Is(got.Err, access.ErrThrottled) && got.Outcome == protocol.Unsent {
					throttled++
				} else if got.Outcome != protocol.Answered {
					t.Fatalf("%s %s: %+v", c.method, c.params, got)
				}
			}
			if throttled > 0 != c.isThrottled {
				t.Errorf("%s %s: %d of %d requests were throttled", c.method, c.params, throttled, tries)
			}
		}
	})
}
