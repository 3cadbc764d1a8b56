package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"warder/daemon/core/access"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/memnet"
)

func TestNodeWithAWrongClockLetsABotGetOut(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		const order = "symbol=BTCUSDT&type=MARKET&quantity=0.001&side="
		n := newTestNode(t, "binance")
		n.access.Node.ClockError = errors.New("three hours ahead")
		for name, request := range map[string]Request{
			"a read":         n.binance("GET", "/api/v3/account", "omitZeroBalances=true"),
			"a cancellation": n.binance("DELETE", "/api/v3/order", "symbol=BTCUSDT&orderId=1"),
			"a sale":         n.binance("POST", "/api/v3/order", order+"SELL"),
		} {
			if got := n.send(answering(http.StatusOK, "{}"), request); got.Status != http.StatusOK {
				t.Errorf("%s is %s: %s", name, got.Outcome, got.Message)
			}
		}
		for name, request := range map[string]Request{
			"an entry":   n.binance("POST", "/api/v3/order", order+"BUY"),
			"a transfer": n.binance("POST", "/sapi/v1/asset/transfer", "type=MAIN_UMFUTURE&asset=USDT&amount=1"),
		} {
			if got := n.send(answering(http.StatusOK, "{}"), request); !errors.Is(got.Err, access.ErrClock) {
				t.Errorf("%s is %s: %s", name, got.Outcome, got.Message)
			}
		}
	})
}

func TestNodeWithAWrongClockRefusesSettingsThatAddRisk(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := newTestNode(t, "binance")
		n.access.Node.ClockError = errors.New("three hours ahead")
		send := func(path, params string) Result {
			url := fmt.Sprintf("https://fapi.binance.com%s?%s&timestamp=%d", path, params, time.Now().UnixMilli())
			return n.send(answering(http.StatusOK, "{}"), n.signed(wire.Request{Method: http.MethodPost, URL: url}))
		}
		if got := send("/fapi/v1/leverage", "symbol=BTCUSDT&leverage=2"); got.Status != http.StatusOK {
			t.Errorf("the leverage is %s: %s", got.Outcome, got.Message)
		}
		if got := send("/fapi/v1/positionMargin", "symbol=BTCUSDT&amount=100&type=2"); !errors.Is(got.Err, access.ErrClock) {
			t.Errorf("the removal of margin is %s: %s", got.Outcome, got.Message)
		}
	})
}
