//go:build race && !go1.27

package virtualtime

import (
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
)

// Test calls synctest.Test, and limits the process to one processor until the test ends. The race detector still finds data races, because it
// checks how goroutines synchronize.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	limit.acquire()
	defer limit.release()
	synctest.Test(t, test)
}

// limit is a package variable because GOMAXPROCS applies to the whole process.
var limit processorLimit

// processorLimit keeps GOMAXPROCS at 1 while at least one test needs that.
type processorLimit struct {
	mu       sync.Mutex
	tests    int // the number of running tests
	previous int // GOMAXPROCS before the first of these tests began
}

func (l *processorLimit) acquire() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.tests == 0 {
		l.previous = runtime.GOMAXPROCS(1)
	}
	l.tests++
}

func (l *processorLimit) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tests--
	if l.tests == 0 {
		runtime.GOMAXPROCS(l.previous)
	}
}
