package registry

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhenACertificateExpiresSoon(t *testing.T) {
	const day = 24 * time.Hour
	end := time.Unix(1_800_000_000, 0)
	soon := func(lifetime, left time.Duration) bool {
		return Key{Issued: end.Add(-lifetime), Ends: end}.expiresSoon(end.Add(-left))
	}
	ruletest.True(t, map[string]bool{
		"less than a quarter": soon(4*day, day-1),
		"less than two weeks": soon(400*day, 14*day-1),
		"just expired":        soon(4*day, -day+1),
	})
	ruletest.False(t, map[string]bool{"a quarter": soon(4*day, day), "two weeks": soon(400*day, 14*day), "long expired": soon(4*day, -day)})
}

func TestOnlyAnExpiredKeyMakesRoomForAnother(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	left := func(count byte, expiredFor time.Duration) int {
		var i Identity
		for n := range count {
			i.Keys = append(i.Keys, Key{Hash: KeyHash{n}, Ends: now.Add(-expiredFor)})
		}
		i.makeRoomForKeys(now)
		return len(i.Keys)
	}
	ruletest.Equal(t, "expired", left(66, time.Minute+1), 64)
	ruletest.Equal(t, "within the precision of its date", left(65, time.Minute), 65)
}
