package virtualtime_test

import (
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"warder/internal/testkit/virtualtime"
)

// The subtests overlap and differ in length. The end of a short one must not end the workaround for a long one.
func TestSimultaneousTimersDoNotCrashTheRaceDetector(t *testing.T) {
	processors := runtime.GOMAXPROCS(0)
	var subtests sync.WaitGroup
	for _, timers := range []int{5_000, 40_000, 10_000} {
		subtests.Go(func() {
			t.Run(fmt.Sprint(timers), func(t *testing.T) {
				virtualtime.Test(t, func(*testing.T) { fireTimersConcurrently(timers) })
			})
		})
	}
	subtests.Wait()
	if got := runtime.GOMAXPROCS(0); got != processors {
		t.Errorf("GOMAXPROCS is %d after the tests, want %d as before them", got, processors)
	}
}

func fireTimersConcurrently(perGoroutine int) {
	var goroutines sync.WaitGroup
	for range 8 {
		goroutines.Go(func() {
			for range perGoroutine {
				<-time.After(0)
			}
		})
	}
	goroutines.Wait()
}
