package kv_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"testing"

	"warder/internal/format"
	"warder/keystore/kv"
)

func TestSnapshotOfLaterFormatIsNotDamage(t *testing.T) {
	s := newStore(t)
	fill(t, s, 1, 3)
	for name, at := range map[string]int{"snapshot": 7, "state": 8} {
		snapshot := snapshotOf(t, s)
		snapshot[at]++
		if err := s.Restore(bytes.NewReader(snapshot)); !errors.Is(err, kv.ErrDamaged) {
			t.Errorf("another version of the %s with a wrong hash: got %v, want damage", name, err)
		}
		body := snapshot[:len(snapshot)-sha256.Size]
		sum := sha256.Sum256(body)
		if err := s.Restore(bytes.NewReader(append(body, sum[:]...))); !errors.Is(err, format.ErrUnknown) || errors.Is(err, kv.ErrDamaged) {
			t.Errorf("another version of the %s: got %v, want an unknown format and no damage", name, err)
		}
	}
}

// A member that skipped the batch would silently get another state than newer members.
func TestBatchOfLaterFormatStopsTheStore(t *testing.T) {
	s := newStore(t)
	entries := encode(t, put(record("a"), "v"))
	entries[0][0]++
	if _, err := s.Apply(1, entries); !errors.Is(err, format.ErrUnknown) || s.Applied() != 0 {
		t.Errorf("got %v and the applied index %d; want an unknown format and 0", err, s.Applied())
	}
}
