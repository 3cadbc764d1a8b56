package gateway

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/internal/virtualtime"
)

// A new leader does not know which nonces the former one has seen. So no request may pass at both.
func TestOnlyOneLeaderSendsARequest(t *testing.T) {
	profile := must(must(builtinProfiles()).Get("hyperliquid"))
	virtualtime.Test(t, func(t *testing.T) {
		send := func(signed, elected time.Time) error {
			body := fmt.Sprintf(`{"action":{"type":"scheduleCancel"},"nonce":%d}`, signed.UnixMilli())
			o := &order{
				Path: &Path{cfg: Config{Clock: time.Now, LeadsFor: func() time.Duration { return time.Since(elected) }}},
				call: broker.LeasedCall{Call: must(profile.Parse(accountspec.PublicRequest("https://api.hyperliquid.xyz/exchange", body)))},
			}
			return o.excludeOtherLeaders(t.Context())
		}
		for _, botAhead := range []time.Duration{-time.Second, 0, 4 * time.Second} {
			signed := time.Now().Add(botAhead)
			if err := send(signed, time.Now().Add(-time.Minute)); err != nil {
				t.Errorf("%s ahead: the first leader refuses the request: %v", botAhead, err)
			}
			time.Sleep(time.Millisecond)
			if err := send(signed, time.Now()); !errors.Is(err, broker.ErrClock) {
				t.Errorf("%s ahead: the next leader answers %v", botAhead, err)
			}
		}
	})
}
