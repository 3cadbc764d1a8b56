package factor

import (
	"testing"

	"warder/internal/testkit/ruletest"
)

func TestASecurityKeysCounterMustGrow(t *testing.T) {
	use := func(stored, sent uint32) error { return (&keyState{Counter: stored}).recordUse(1, sent) }
	ruletest.Accepted(t, map[string]error{"it has grown": use(5, 6), "a key without a counter": use(0, 0)})
	ruletest.RefusedAs(t, ErrRefused, map[string]error{"the same": use(5, 5), "lower": use(5, 4), "it has vanished": use(5, 0)})
}
