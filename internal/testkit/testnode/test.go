package testnode

import (
	"testing"
	"time"

	"warder/internal/testkit/memnet"
)

// Test runs a test with nodes in virtual time, in parallel with other tests. See [memnet.Test].
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	memnet.Test(t, test)
}

// TestFromNow is like [Test], but begins at the real time. It is for tests in which another program, such as openssl, checks dates.
func TestFromNow(t *testing.T, test func(*testing.T)) {
	t.Helper()
	t.Parallel()
	memnet.TestAt(t, time.Now(), test)
}

// Subtest is [Test] for a subtest that has its own nodes.
func Subtest(t *testing.T, name string, test func(*testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { Test(t, test) })
}

// passMoment lets virtual time pass before a request or a command, so that no two have the same time.
func passMoment(t testing.TB) {
	if memnet.IsVirtual(t) {
		time.Sleep(5 * time.Millisecond) // this keeps an administrator within the rate limit
	}
}

// Case replaces t.Run inside [Test], for cases that share their nodes. It names the first case that fails, and ends the test there.
func Case(t *testing.T, name string, run func()) {
	t.Helper()
	hadFailed := t.Failed()
	defer func() {
		if t.Failed() && !hadFailed {
			t.Fatalf("the case %q has failed", name)
		}
	}()
	run()
}
