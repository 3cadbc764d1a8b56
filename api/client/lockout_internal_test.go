package client

import (
	"testing"
	"testing/synctest"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestAValueIsDroppedAfterADayOfBeingLockedOut(t *testing.T) {
	checked := time.Unix(10_000, 0)
	isDropped := func(length time.Duration, confirmed time.Time) bool {
		return (&lockout{checkedAt: checked, length: length}).isTooLong(confirmed)
	}
	ruletest.True(t, map[string]bool{"a day": isDropped(24*time.Hour, checked.Add(-1))})
	ruletest.False(t, map[string]bool{
		"less":                   isDropped(24*time.Hour-1, checked.Add(-1)),
		"it was confirmed since": isDropped(24*time.Hour, checked),
	})
}

func TestOnlyTheTimeInWhichTheClusterServesIsALockout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l lockout
		confirmed := time.Now().Add(-time.Hour)
		for _, isServing := range []bool{true, true, false, true, true} {
			l.note(isServing, confirmed)
			time.Sleep(time.Minute)
		}
		ruletest.Equal(t, "around an outage", l.length, 2*time.Minute)
		l.note(true, time.Now())
		ruletest.Equal(t, "after a confirmation", l.length, 0)
	})
}
