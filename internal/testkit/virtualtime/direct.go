//go:build !race || go1.27

package virtualtime

import (
	"testing"
	"testing/synctest"
)

// Test calls synctest.Test. This build needs no workaround.
func Test(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, test)
}
