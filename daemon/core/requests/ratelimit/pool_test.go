package ratelimit_test

import (
	"errors"
	"net/netip"
	"testing"

	"warder/daemon/core/requests/ratelimit"
)

// TestPool uses a pool of 100, of which each network may use 60.
func TestPool(t *testing.T) {
	one, two := netip.MustParsePrefix("192.0.2.1/32"), netip.MustParsePrefix("2001:db8::/64")
	pool := ratelimit.NewPool("memory for requests", 100, 60)
	acquire := func(from netip.Prefix, amount int64, want bool) {
		t.Helper()
		err := pool.Acquire(from, amount)
		if err == nil != want || err != nil && !errors.Is(err, ratelimit.ErrOverloaded) {
			t.Errorf("%s acquires %d: %v", from, amount, err)
		}
		if wait, ok := ratelimit.RetryAfter(err); err != nil && (!ok || wait <= 0) {
			t.Errorf("the error does not say when to try again: %v", err)
		}
	}
	acquire(one, 61, false)
	acquire(one, 60, true)
	acquire(one, 1, false)
	acquire(two, 41, false)
	acquire(two, 40, true)
	acquire(two, 1, false)
	pool.Release(one, 60)
	acquire(two, 21, false)
	acquire(two, 20, true)
	acquire(one, 40, true)
}
