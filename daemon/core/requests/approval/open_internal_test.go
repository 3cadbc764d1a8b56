package approval

import (
	"testing"
	"time"

	"warder/internal/testkit/ruletest"
)

func TestARequestIsOpenUntilItIsUsedRejectedOrExpired(t *testing.T) {
	end := time.Unix(10_000, 0)
	before := end.Add(-1)
	ruletest.True(t, map[string]bool{"before its end": Request{Expires: end}.isOpen(before)})
	ruletest.False(t, map[string]bool{
		"at its end": Request{Expires: end}.isOpen(end),
		"used":       Request{Expires: end, Used: true}.isOpen(before),
		"rejected":   Request{Expires: end, Rejection: &Vote{}}.isOpen(before),
	})
}
