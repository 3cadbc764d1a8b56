package keycheck

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestWhenAKeyIsCheckedAgain(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	accepted := func(ago time.Duration) bool { return KeyCheck{Accepted: now.Add(-ago)}.needsCheck(now) }
	failed := func(ago time.Duration) bool { return KeyCheck{Failure: Failure{Time: now.Add(-ago)}}.needsCheck(now) }
	ruletest.True(t, map[string]bool{
		"a day after it was accepted":        accepted(24 * time.Hour),
		"an hour after a failure":            failed(time.Hour),
		"accepted by a clock that was ahead": accepted(-24 * time.Hour),
		"failed by a clock that was ahead":   failed(-time.Hour),
	})
	ruletest.False(t, map[string]bool{"within a day": accepted(24*time.Hour - 1), "within an hour of a failure": failed(time.Hour - 1)})
	endsIn := func(d time.Duration) bool { return KeyCheck{Rights: KeyRights{Expires: now.Add(d)}}.IsDue(now) }
	ruletest.True(t, map[string]bool{"it ends within two weeks": endsIn(14*24*time.Hour - 1), "it has ended": endsIn(-30 * 24 * time.Hour)})
	ruletest.False(t, map[string]bool{"it ends in two weeks": endsIn(14 * 24 * time.Hour), "it never ends": KeyCheck{}.IsDue(now)})
}
