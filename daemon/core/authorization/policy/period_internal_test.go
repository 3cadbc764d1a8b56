package policy

import (
	"fmt"
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestASetHoldsBetweenTheEndsOfTwoPermits(t *testing.T) {
	now := time.Unix(10_000, 0)
	in := func(hours time.Duration) time.Time { return now.Add(hours * time.Hour) }
	p := period{asOf: now}
	for _, hours := range []time.Duration{3, -1, 2, -2, 4} {
		ruletest.Equal(t, fmt.Sprintf("a permit that ends in %d hours has ended", hours), p.note(in(hours)), hours < 0)
	}
	ruletest.True(t, map[string]bool{"from the last end": p.contains(in(-1)), "until the next": p.contains(in(2).Add(-1))})
	ruletest.False(t, map[string]bool{"a corrected clock": p.contains(in(-1).Add(-1)), "at the next end": p.contains(in(2))})
}
