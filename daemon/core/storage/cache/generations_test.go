package cache_test

import (
	"fmt"
	"strings"
	"testing"

	"warder/daemon/core/storage/cache"
)

func TestGenerationsForgetTheOldestKeys(t *testing.T) {
	var g cache.Generations[rune, int]
	put := func(keys string) {
		for i, key := range keys {
			g.Put(key, i, 2)
		}
	}
	want := func(entries string) {
		t.Helper()
		var got []string
		for _, key := range "abcdefg" {
			if value, ok := g.Get(key); ok {
				got = append(got, fmt.Sprintf("%c%d", key, value))
			}
		}
		if strings.Join(got, " ") != entries {
			t.Fatalf("got %q, want %q", got, entries)
		}
	}
	want("")
	put("abcdcd") // a key of the newer map displaces nothing
	want("a0 b1 c4 d5")
	put("ec") // a key of the older map gets a place in the newer one
	want("c1 d5 e0")
	g.Set('f', 7)
	if newer, older := g.Sizes(); newer != 3 || older != 2 {
		t.Errorf("the sizes are %d and %d, want 3 and 2", newer, older)
	}
	put("g")
	want("c1 e0 f7 g0")
	g.Rotate()
	want("g0")
}
