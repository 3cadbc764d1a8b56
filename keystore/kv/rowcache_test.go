package kv_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"warder/keystore/kv"
)

func TestRowsThatWereReadBeforeFollowEachChange(t *testing.T) {
	t.Parallel()
	db, _, keys := openDB(t)
	store, secret := db.Store(), kv.K("secret")
	startWriter(t, store)
	// expect reads from the write buffer, and then twice when only the disk has the row.
	expect := func(when, want string, wantErr error) {
		t.Helper()
		for step := range 3 {
			if got, _, err := get(t, db, secret); got != want || !errors.Is(err, wantErr) {
				t.Fatalf("%s, read %d: %q, %v; want %q, %v", when, step, got, err, want, wantErr)
			}
			must(t, store.Flush())
			update(t, db, func(tx *kv.Tx) { tx.Put(kv.K("other"), nil) })
			must(t, store.Flush())
		}
	}
	expect("before the first write", "", kv.ErrNotFound)
	for _, value := range []string{"first", "second"} {
		update(t, db, func(tx *kv.Tx) { tx.Put(secret, []byte(value)) })
		expect("after a write", value, nil)
	}

	ahead := newStore(t)
	must(t, ahead.Restore(bytes.NewReader(snapshotOf(t, store))))
	update(t, kv.New(ahead, &localLog{store: ahead}, keys), func(tx *kv.Tx) { tx.Put(secret, []byte("third")) })
	must(t, store.Restore(bytes.NewReader(snapshotOf(t, ahead))))
	expect("after a snapshot", "third", nil)

	ring := keys.ring.Swap(nil)
	if got, _, err := get(t, db, secret); !errors.Is(err, errNodeSealed) {
		t.Errorf("after a seal: %q, %v", got, err)
	}
	keys.ring.Store(ring)
	update(t, db, func(tx *kv.Tx) { tx.Delete(secret) })
	expect("after a deletion", "", kv.ErrNotFound)
}

func TestReadsOfMoreRowsThanTheCacheHolds(t *testing.T) {
	t.Parallel()
	db, _, _ := openDB(t)
	const rows = 1800
	valueOf := func(i int) string { return strings.Repeat(fmt.Sprintf("%5d", i), 3000) }
	for first := 0; first < rows; first += 30 {
		update(t, db, func(tx *kv.Tx) {
			for i := first; i < first+30; i++ {
				tx.Put(kv.K("row", fmt.Sprint(i)), []byte(valueOf(i)))
			}
		})
	}
	for i := range 2 * rows {
		if got, _, err := get(t, db, kv.K("row", fmt.Sprint(i%rows))); got != valueOf(i%rows) {
			t.Fatalf("row %d has %.10q: %v", i%rows, got, err)
		}
	}
}
