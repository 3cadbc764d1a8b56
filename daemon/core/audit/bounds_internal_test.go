package audit

import (
	"testing"

	"warder/api/verify"
	"warder/internal/testkit/ruletest"
)

func TestAnAnchorMustNotContradictTheStoredOne(t *testing.T) {
	stored := verify.Anchor{Size: 5, Root: verify.Hash{1}}
	ruletest.Accepted(t, map[string]error{
		"the same":    checkAnchorOrder(stored, stored),
		"a later one": checkAnchorOrder(stored, verify.Anchor{Size: 6}),
	})
	ruletest.RefusedAs(t, verify.ErrTruncated, map[string]error{"an earlier one": checkAnchorOrder(stored, verify.Anchor{Size: 4})})
	ruletest.RefusedAs(t, verify.ErrRewritten, map[string]error{"another root": checkAnchorOrder(stored, verify.Anchor{Size: 5})})
}

func TestWhichZerosShowAnUnwrittenSector(t *testing.T) {
	group := func(zeros int) []byte { return append(make([]byte, zeros), 1) }
	ruletest.True(t, map[string]bool{
		"three at the start":    hasZeroSector(group(3), 509),
		"two in a later sector": hasZeroSector([]byte{1, 0, 0}, 511),
	})
	ruletest.False(t, map[string]bool{
		"the two of a frame's size": hasZeroSector(group(2), 510),
		"a sector with data":        hasZeroSector(group(511), 0),
	})
}
