package testcluster

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"
)

// clockEnv is the environment variable with the path of a file that contains the offset of a node's clock, in seconds.
const clockEnv = "WARDER_E2E_CLOCK"

// UseAdjustableClock makes a node run with a clock that SetClockOffset can change. Use it as Options.Prepare. The node then runs in the test
// binary instead of the warder program: the test binary must call [NodeClock] when it starts.
func UseAdjustableClock(t testing.TB, _ int, n *Node) {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	n.Program = program
	n.Env = append(n.Env, clockEnv+"="+n.clockFile())
	n.SetClockOffset(t, 0)
}

func (n *Node) clockFile() string { return filepath.Join(n.Dir, "clock") }

// SetClockOffset sets how far the node's clock is ahead of the real time. The node may be running. As on a machine whose clock is changed,
// timers are not affected.
func (n *Node) SetClockOffset(t testing.TB, offset time.Duration) {
	t.Helper()
	replaceFile(t, n.clockFile(), strconv.FormatInt(int64(offset/time.Second), 10))
}

// NodeClock returns the clock of a node that UseAdjustableClock has prepared, or nil if this process is not such a node.
func NodeClock() func() time.Time {
	path := os.Getenv(clockEnv)
	if path == "" {
		return nil
	}
	var offset atomic.Int64 // in seconds
	read := func() {
		text, err := os.ReadFile(path)
		if err != nil {
			panic(err) // the test would otherwise run with the wrong time
		}
		seconds, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err != nil {
			panic(err)
		}
		offset.Store(seconds)
	}
	read()
	go func() {
		for range time.Tick(20 * time.Millisecond) {
			read()
		}
	}()
	return func() time.Time { return shiftWallClock(time.Now(), offset.Load()) }
}

// shiftWallClock changes the wall clock reading of now by some seconds, and keeps its monotonic clock reading. A change of the system's
// clock does the same, but time.Time.Add changes both. The fields are those of time.Time, which describes their encoding.
func shiftWallClock(now time.Time, seconds int64) time.Time {
	fields := (*struct {
		wall uint64
		ext  int64
		loc  *time.Location
	})(unsafe.Pointer(&now))
	fields.wall += uint64(seconds) << 30
	return now
}
