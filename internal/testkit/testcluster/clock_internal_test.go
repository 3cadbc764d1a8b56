//go:build e2e

package testcluster

import (
	"testing"
	"time"
)

//suite:short-full
func TestShiftWallClockKeepsTheMonotonicClock(t *testing.T) {
	now := time.Now()
	for _, seconds := range []int64{0, 3600, -3600, 31 * 24 * 3600} {
		shifted := shiftWallClock(now, seconds)
		if got := shifted.UnixNano() - now.UnixNano(); got != seconds*int64(time.Second) {
			t.Errorf("the wall clock changed by %d ns; want %d s", got, seconds)
		}
		if got := shifted.Sub(now); got != 0 { // Sub uses the monotonic clock
			t.Errorf("the monotonic clock changed by %s", got)
		}
	}
}
