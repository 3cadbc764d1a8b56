package pkcs11_test

import (
	"sync"
	"testing"

	"warder/hsm/pkcs11"
)

// TestConcurrentCanaryFailures lets several refreshes fail at once. Only the first may close the session: the others would crash.
func TestConcurrentCanaryFailures(t *testing.T) {
	refresh, unload := pkcs11.FailingCanaryRefresh(softHSM(t))
	defer unload()
	var running sync.WaitGroup
	for range 8 {
		running.Go(func() {
			for range 10_000 {
				refresh()
			}
		})
	}
	running.Wait()
}
