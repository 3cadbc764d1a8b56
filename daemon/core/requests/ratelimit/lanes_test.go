package ratelimit_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/requests/ratelimit"
)

// smallLanes returns two lanes with 2 slots and a queue of 3.
func smallLanes() *ratelimit.Lanes {
	limits := ratelimit.LaneLimits{Slots: 2, Queue: 3, QueueTime: 250 * time.Millisecond}
	return ratelimit.NewLanes(map[ratelimit.Lane]ratelimit.LaneLimits{ratelimit.Local: limits, ratelimit.Reserved: limits})
}

func acquire(t *testing.T, lanes *ratelimit.Lanes, lane ratelimit.Lane, slots int) {
	t.Helper()
	for range slots {
		if err := lanes.Acquire(t.Context(), lane); err != nil {
			t.Fatal(err)
		}
	}
}

// expectRefusal fails the test unless a request is refused after exactly this wait, with a time to try again.
func expectRefusal(t *testing.T, lanes *ratelimit.Lanes, lane ratelimit.Lane, after time.Duration) {
	t.Helper()
	began := time.Now()
	err := lanes.Acquire(t.Context(), lane)
	retry, ok := ratelimit.RetryAfter(err)
	if !errors.Is(err, ratelimit.ErrOverloaded) || !ok || retry < 500*time.Millisecond || retry > 1500*time.Millisecond {
		t.Errorf("a request to a full lane: %v (try again after %s)", err, retry)
	}
	if waited := time.Since(began); waited != after {
		t.Errorf("refused after %s; want %s", waited, after)
	}
}

// TestAFullLaneRefusesAfterAWait fills one lane. The other must still have slots.
func TestAFullLaneRefusesAfterAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lanes := smallLanes()
		acquire(t, lanes, ratelimit.Local, 2)
		expectRefusal(t, lanes, ratelimit.Local, 250*time.Millisecond)
		acquire(t, lanes, ratelimit.Reserved, 2)
		lanes.Release(ratelimit.Local)
		acquire(t, lanes, ratelimit.Local, 1)
		expectRefusal(t, lanes, ratelimit.Cluster, 0) // a lane without limits
	})
}

// TestTheQueueKeepsItsOrder queues as many requests as a lane allows, and frees its slots one by one.
func TestTheQueueKeepsItsOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lanes := smallLanes()
		acquire(t, lanes, ratelimit.Local, 2)
		order, all := make(chan int, 3), sync.WaitGroup{}
		for i := range 3 {
			all.Go(func() {
				if err := lanes.Acquire(t.Context(), ratelimit.Local); err != nil {
					t.Errorf("request %d: %v", i, err)
				}
				order <- i
			})
			synctest.Wait()
		}
		expectRefusal(t, lanes, ratelimit.Local, 0)
		for want := range 3 {
			time.Sleep(50 * time.Millisecond)
			lanes.Release(ratelimit.Local)
			if got := <-order; got != want {
				t.Errorf("request %d got a slot before request %d", got, want)
			}
		}
		all.Wait()
	})
}

// TestCanceledRequestUsesNoSlot lets a request time out while it waits.
func TestCanceledRequestUsesNoSlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lanes := smallLanes()
		acquire(t, lanes, ratelimit.Local, 2)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if err := lanes.Acquire(ctx, ratelimit.Local); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a request that times out: %v", err)
		}
		lanes.Release(ratelimit.Local)
		acquire(t, lanes, ratelimit.Local, 1)
		for _, lane := range ratelimit.AllLanes() {
			want := map[ratelimit.Lane]int{ratelimit.Local: 2}[lane]
			if used := lanes.InUse(lane); used != want {
				t.Errorf("the %s lane has %d slots in use; want %d", lane, used, want)
			}
		}
	})
}

// TestOverloadInVirtualTime sends ten times as many requests as a node can process. The node must never be idle, requests that get a
// slot must get it soon, and administration must never be refused.
func TestOverloadInVirtualTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const duration, pause, count = 10 * time.Millisecond, 500 * time.Microsecond, 20000 // 200 a second are possible; 2000 arrive
		lanes := smallLanes()
		var all sync.WaitGroup
		var mu sync.Mutex
		processed, longest := 0, time.Duration(0)
		process := func(lane ratelimit.Lane) error {
			began := time.Now()
			if err := lanes.Acquire(t.Context(), lane); err != nil {
				return err
			}
			waited := time.Since(began)
			time.Sleep(duration)
			lanes.Release(lane)
			mu.Lock()
			defer mu.Unlock()
			processed, longest = processed+1, max(longest, waited)
			return nil
		}
		for i := range count {
			all.Go(func() { _ = process(ratelimit.Local) }) // most are refused
			if i%100 == 0 {
				all.Go(func() {
					if err := process(ratelimit.Reserved); err != nil {
						t.Errorf("administration during overload: %v", err)
					}
				})
			}
			time.Sleep(pause)
		}
		all.Wait()
		if capacity := count / 10; processed < capacity {
			t.Errorf("%d requests were processed; the node could process %d", processed, capacity)
		}
		if limit := 3 * duration; longest > limit {
			t.Errorf("a request waited %s for its slot; want at most %s", longest, limit)
		}
	})
}
