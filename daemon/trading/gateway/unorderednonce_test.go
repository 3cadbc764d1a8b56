package gateway

import (
	"errors"
	"fmt"
	"net/http"
	"testing"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/internal/testkit/memnet"
)

// newLeader returns a bot's request at a leader whose clock is wrong by offset. The exchange's clock is right.
func newLeader(t *testing.T, signed, elected time.Time, offset time.Duration) *order {
	profiles := must(builtinProfiles())
	profile, clock := must(profiles.Get("hyperliquid")), func() time.Time { return time.Now().Add(offset) }
	n := &testNode{Path: &Path{cfg: Config{Clock: clock, LeadsFor: func() time.Duration { return time.Since(elected) }}}}
	n.cfg.Brokers = connectionsServedBy(t, n.serveHTTP)
	n.cfg.Brokers.Clock = clock
	n.answerHTTP(func(*http.Request) string { return httpResponse(dateHeader(time.Now()), "") })
	body := fmt.Sprintf(`{"action":{"type":"scheduleCancel"},"nonce":%d}`, signed.UnixMilli())
	return &order{Path: n.Path, profile: profile, call: broker.LeasedCall{Call: must(profile.Parse(accountspec.PublicRequest("https://api.hyperliquid.xyz/exchange", body)))}}
}

// A new leader does not know which nonces the former one has seen. So no request may pass at both.
func TestOnlyOneLeaderSendsARequest(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		send := func(signed, elected time.Time) error {
			return newLeader(t, signed, elected, 0).excludeOtherLeaders(t.Context(), false)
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

// The cluster's clocks are wrong. One leader knows the exchange's time, and the other has not learned it yet.
func TestOnlyOneLeaderSendsARequestByEitherClock(t *testing.T) {
	for name, c := range map[string]struct {
		cluster, bot time.Duration
		firstKnows   bool
	}{
		"the cluster is a little behind":    {-4 * time.Second, 0, true},
		"the cluster is behind":             {-10 * time.Second, 0, true},
		"the cluster is ahead":              {10 * time.Second, 0, true},
		"the cluster and the bot are ahead": {4 * time.Second, 4 * time.Second, false},
	} {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				time.Sleep(700 * time.Millisecond)
				signed := time.Now().Add(c.bot)
				send := func(elected time.Time, knows bool) error {
					o := newLeader(t, signed, elected, c.cluster)
					if knows {
						o.cfg.Brokers.askForTime(t.Context(), o.hosts())
						o.botAhead = o.cfg.Brokers.clocks.correction(o.hosts(), o.cfg.Clock())
					}
					return o.excludeOtherLeaders(t.Context(), false)
				}
				if err := send(time.Now().Add(-time.Hour), c.firstKnows); err != nil {
					t.Errorf("the first leader refuses the request: %v", err)
				}
				time.Sleep(time.Millisecond)
				if err := send(time.Now(), !c.firstKnows); !errors.Is(err, broker.ErrClock) {
					t.Errorf("the next leader answers %v", err)
				}
			})
		})
	}
}

// The node's clock is wrong, and it knows the exchange's time only from a date that was 0.9 s old.
func TestCancellationDoesNotWaitForTheExchangesSecond(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		time.Sleep(900 * time.Millisecond)
		signed := time.Now()
		o := newLeader(t, signed, signed.Add(-time.Hour), -10*time.Second)
		body := fmt.Sprintf(`{"action":{"type":"cancel","cancels":[{"a":0,"o":1}]},"nonce":%d}`, signed.UnixMilli())
		o.call.Call = must(o.profile.Parse(accountspec.PublicRequest("https://api.hyperliquid.xyz/exchange", body)))
		o.cfg.Brokers.askForTime(t.Context(), o.hosts())
		o.botAhead = o.cfg.Brokers.clocks.correction(o.hosts(), o.cfg.Clock())
		if err := o.excludeOtherLeaders(t.Context(), false); err != nil || time.Since(signed) > 0 {
			t.Errorf("after %s: %v", time.Since(signed), err)
		}
	})
}
