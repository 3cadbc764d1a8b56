package deadman

import (
	"io"
	"testing"
	"time"

	"warder/daemon/trading/risk/timing"
	"warder/internal/testkit/ruletest"
)

func TestWhenATimerIsSetAgain(t *testing.T) {
	now := time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	isDue := func(timeout, waited time.Duration, failure error) bool {
		return attempt{timeout: timeout, at: now.Add(-waited), err: failure}.isDue(timeout, &record{Seen: now}, now)
	}
	ruletest.True(t, map[string]bool{
		"after a third of its time": isDue(30*time.Second, 10*time.Second, nil),
		"a failure, after a sixth":  isDue(30*time.Second, 5*time.Second, io.EOF),
		"a failure of a long timer": isDue(24*time.Hour, timing.LongestRetry, io.EOF),
	})
	ruletest.False(t, map[string]bool{
		"before a third":                      isDue(30*time.Second, 9*time.Second, nil),
		"a failure, before a sixth":           isDue(30*time.Second, 4*time.Second, io.EOF),
		"a failure of a short timer, at once": isDue(time.Second, timing.ShortestRetry-1, io.EOF),
	})
}
