package slicesx_test

import (
	"slices"
	"strconv"
	"testing"

	"warder/internal/slicesx"
)

func TestMapKeepsTheOrder(t *testing.T) {
	if got := slicesx.Map([]int{2, 1, 2}, strconv.Itoa); !slices.Equal(got, []string{"2", "1", "2"}) {
		t.Errorf("got %q, want 2, 1, 2", got)
	}
}

// JSON has different forms for nil and for an empty slice.
func TestMapOfNoItemsIsNil(t *testing.T) {
	if got := slicesx.Map([]int{}, strconv.Itoa); got != nil {
		t.Errorf("got %#v, want nil", got)
	}
}

func TestFirstReturnsTheEarliestMatchOrZero(t *testing.T) {
	for above, want := range map[int]int{0: 1, 1: 3, 3: 0} {
		if got := slicesx.First([]int{1, 3, 2}, func(n int) bool { return n > above }); got != want {
			t.Errorf("the first number above %d is %d, want %d", above, got, want)
		}
	}
}

func TestAppendNewAddsEachItemOnce(t *testing.T) {
	if got := slicesx.AppendNew([]int{2, 2}, 3, 2, 1, 3); !slices.Equal(got, []int{2, 2, 3, 1}) {
		t.Errorf("got %v, want 2, 2, 3, 1", got)
	}
}
