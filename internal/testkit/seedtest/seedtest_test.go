package seedtest_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"warder/internal/testkit/seedtest"
)

func TestPropertyTestsRepeatTheirCases(t *testing.T) {
	cases := func() (drawn []uint64) {
		seedtest.Check(t, func(r *rapid.T) { drawn = append(drawn, rapid.Uint64().Draw(r, "number")) })
		return drawn
	}
	if first, second := cases(), cases(); len(first) == 0 || !slices.Equal(first, second) {
		t.Errorf("two runs drew other cases:\n%v\n%v", first, second)
	}
}

func TestOnlyTheSeedChangesTheNumbers(t *testing.T) {
	with := func(seed string) uint64 {
		t.Setenv("WARDER_SEED", seed)
		return seedtest.Rand(t).Uint64()
	}
	if unset, one, two := with(""), with("1"), with("2"); unset != one || one == two {
		t.Errorf("got %d without a seed, %d with 1 and %d with 2", unset, one, two)
	}
}
