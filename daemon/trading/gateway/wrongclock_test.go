package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/broker"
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

func TestBlockEndsOnTimeIfTheClockJumps(t *testing.T) {
	for _, ahead := range []time.Duration{3 * time.Hour, -3 * time.Hour} {
		memnet.Test(t, func(t *testing.T) {
			n, offset := newTestNode(t, "binance"), ahead
			n.cfg.Clock = func() time.Time { return time.Now().Add(offset) }
			n.cfg.Brokers.Clock = n.cfg.Clock
			cancel := func(answer transportFunc) Result {
				params := fmt.Sprint("symbol=BTCUSDT&orderId=1&timestamp=", n.cfg.Clock().UnixMilli())
				unsigned := wire.Request{Method: http.MethodDelete, URL: "https://api.binance.com/api/v3/order?" + params}
				request := n.binanceOrder() // has the bot's connection and lease
				request.Request = must(must(n.profile.Parse(unsigned)).Sign(must(n.profile.DecodeFields(n.lease)), n.cfg.Clock()))
				return n.send(answer, request)
			}
			tooMany := Response{Status: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {"30"}}, Body: []byte(`{"code":-1003}`)}
			if got := cancel(func(*broker.Signed) (Response, error) { return tooMany, nil }); got.Status != tooMany.Status {
				t.Fatalf("the first request is %s: %s", got.Outcome, got.Message)
			}
			offset = 0 // the other nodes have overruled the clock
			time.Sleep(29 * time.Second)
			if got := cancel(answering(http.StatusOK, "{}")); !errors.Is(got.Err, ratelimit.ErrLimited) {
				t.Errorf("with a clock %s ahead, a request during the block is %s: %s", ahead, got.Outcome, got.Message)
			}
			time.Sleep(time.Second)
			if got := cancel(answering(http.StatusOK, "{}")); got.Status != http.StatusOK {
				t.Errorf("with a clock %s ahead, a request after the block is %s: %s", ahead, got.Outcome, got.Message)
			}
		})
	}
}
