package cache_test

import (
	"errors"
	"fmt"
	"testing"

	"warder/daemon/core/storage/cache"
)

func TestRecentForgetsTheOldestValues(t *testing.T) {
	const added = 10_000
	var recent cache.Recent[int]
	for i := range added {
		recent.Add(fmt.Append(nil, i), i)
	}
	if value, ok := recent.Find([]byte("0")); ok {
		t.Errorf("the oldest value is still there: %d", value)
	}
	for i := added - 4096; i < added; i++ {
		if value, ok := recent.Find(fmt.Append(nil, i)); !ok || value != i {
			t.Fatalf("key %d: got %d, %t", i, value, ok)
		}
	}
	recent.Clear()
	if _, ok := recent.Find(fmt.Append(nil, added-1)); ok {
		t.Error("Clear has kept a value")
	}
}

func TestRecentRemembersNoErrors(t *testing.T) {
	var recent cache.Recent[int]
	key, refused := []byte("key"), errors.New("refused")
	if _, err := recent.FindOrCompute(key, func() (int, error) { return 1, refused }); !errors.Is(err, refused) {
		t.Errorf("got %v, want %v", err, refused)
	}
	for _, computed := range []int{2, 3} {
		if value, err := recent.FindOrCompute(key, func() (int, error) { return computed, nil }); value != 2 || err != nil {
			t.Errorf("got %d, %v; want the first successful result, 2", value, err)
		}
	}
}
