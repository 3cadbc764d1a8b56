package rpc

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

// TestEveryItemIsOnOnePage reads lists page by page, with page sizes up to and beyond the largest.
func TestEveryItemIsOnOnePage(t *testing.T) {
	items := make([]int, 2*maxPage+1)
	for i := range items {
		items[i] = i
	}
	name := func(i int) string { return fmt.Sprintf("%06d", i) }
	for _, size := range []uint32{0, 7, maxPage, maxPage + 1, 1 << 31} {
		next, found := 0, ""
		for {
			some, token, err := Paginate(slices.Clone(items), size, found, name)
			if err != nil || len(some) > maxPage || len(some) == 0 || some[0] != next {
				t.Fatalf("size %d: a page of %d items from %d on, %v", size, len(some), next, err)
			}
			if next, found = next+len(some), token; token == "" {
				break
			}
		}
		if next != len(items) {
			t.Errorf("size %d: %d of %d items", size, next, len(items))
		}
	}
	if _, _, err := Paginate(items, 2, "not base64!", name); !errors.Is(err, ErrField) {
		t.Errorf("an invalid page token: %v", err)
	}
}
