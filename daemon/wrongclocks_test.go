//go:build e2e

package daemon_test

import (
	"testing"

	"warder/internal/testkit/testnode"
)

//suite:short-full
func TestOneWrongClockOfThreeDestroysNothing(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) { checkWrongClocks(newWrongClocks(t, 3, 1), false) })
}

//suite:short-full
func TestThreeWrongClocksDestroyNothing(t *testing.T) {
	testnode.TestFromNow(t, func(t *testing.T) { checkWrongClocks(newWrongClocks(t, 3, 3), true) })
}
