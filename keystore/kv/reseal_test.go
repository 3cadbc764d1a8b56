package kv_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// withNewKey returns the keyring with another data key, which is active.
func withNewKey(t *testing.T, ring *keyring.Keyring) *keyring.Keyring {
	t.Helper()
	next, id, err := ring.AddDataKey()
	must(t, err)
	next, err = next.Activate(id)
	must(t, err)
	return next
}

// TestDataKeyRotation replaces a data key in the order that KeysInUse describes.
func TestDataKeyRotation(t *testing.T) {
	db, _, keys := openDB(t)
	for i := range 100 {
		update(t, db, func(tx *kv.Tx) { tx.Put(kv.K("ns", fmt.Sprint(i)), []byte("value")) })
	}
	old := keys.ring.Load()
	ring := withNewKey(t, old)
	keys.ring.Store(ring)
	update(t, db, func(tx *kv.Tx) { tx.Put(kv.K("ns", "7"), []byte("value")) })
	update(t, db, func(tx *kv.Tx) { tx.SetMinDataKeyID(ring.ActiveKeyID()) })
	keys.ring.Store(old)
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("late"), nil); return nil }); !errors.Is(err, kv.ErrStaleKey) {
		t.Errorf("a change that is encrypted with the old key: got %v, want %v", err, kv.ErrStaleKey)
	}
	keys.ring.Store(ring)
	total := 0
	for done := false; !done; {
		var n int
		var err error
		done, n, err = db.Reseal(t.Context(), 8)
		must(t, err)
		if total += n; n > 8 {
			t.Fatalf("Reseal has changed %d records, although the limit is 8", n)
		}
	}
	use, err := db.KeysInUse(t.Context())
	if err != nil || total != 99 || len(use) != 1 || use[ring.ActiveKeyID()] != 100 {
		t.Errorf("Reseal has changed %d records, want 99; number of records for each data key: got %v, error %v", total, use, err)
	}
	ring, err = ring.DropDataKey(old.ActiveKeyID())
	must(t, err)
	keys.ring.Store(ring)
	must(t, db.View(t.Context(), func(tx *kv.Tx) error {
		records, err := scan(tx, kv.K("ns"))
		if len(records) != 100 {
			t.Errorf("without the old key, %d of 100 records are readable", len(records))
		}
		return err
	}))
}

// TestResealIsDoneAfterACompletePass re-encrypts the first of two records. That record is then written with the old key again,
// behind the current position. Reseal must not be done before a complete pass finds no old key.
func TestResealIsDoneAfterACompletePass(t *testing.T) {
	db, _, keys := openDB(t)
	names := []kv.Key{kv.K("a"), kv.K("b")}
	update(t, db, func(tx *kv.Tx) { tx.Put(names[0], nil); tx.Put(names[1], nil) })
	old := keys.ring.Load()
	ring := withNewKey(t, old)
	keys.ring.Store(ring)
	_, before, err := get(t, db, names[0])
	must(t, err)
	reseal := func(wantDone bool, want int) {
		t.Helper()
		if done, n, err := db.Reseal(t.Context(), 1); err != nil || done != wantDone || n != want {
			t.Errorf("Reseal returns %t, %d, error %v; want %t, %d", done, n, err, wantDone, want)
		}
	}
	reseal(false, 1)
	if _, now, err := get(t, db, names[0]); err != nil || now == before {
		names[0], names[1] = names[1], names[0] // so that names[0] is the record that was re-encrypted
	}
	update(t, db, func(tx *kv.Tx) { tx.Put(names[1], nil) })
	keys.ring.Store(old)
	update(t, db, func(tx *kv.Tx) { tx.Put(names[0], nil) })
	keys.ring.Store(ring)
	reseal(false, 0)
	reseal(false, 1)
	reseal(true, 0)
}

// TestStaleKeyIsRetriedWithNewKeyring proposes a change that is encrypted with a retired data key, and changes the node's
// keyring at different times.
func TestStaleKeyIsRetriedWithNewKeyring(t *testing.T) {
	type node struct {
		db                  *kv.DB
		keys                *keys
		first, second, last *keyring.Keyring // the floor refuses the active data keys of first and second
	}
	for name, c := range map[string]struct {
		timeout         time.Duration
		afterEncryption func(node)
		runs            int
		want            error
	}{
		"new keyring before the refusal": {time.Hour, func(n node) { n.keys.ring.Store(n.last) }, 2, nil},
		"new keyring after the refusal":  {time.Hour, func(n node) { go func() { n.keys.ring.Store(n.last); n.db.WakeWatchers() }() }, 2, nil},
		"no new keyring":                 {time.Hour, func(node) {}, 1, kv.ErrStaleKey},
		"context expired":                {0, func(node) {}, 0, context.DeadlineExceeded},
		"node sealed":                    {time.Hour, func(n node) { n.keys.ring.Store(nil) }, 1, errNodeSealed},
		"always another retired keyring": {time.Hour, func(n node) {
			if !n.keys.ring.CompareAndSwap(n.first, n.second) {
				n.keys.ring.Store(n.first)
			}
		}, 16, kv.ErrStaleKey},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, log, held := openDB(t)
				n := node{db: db, keys: held, first: held.ring.Load()}
				n.second = withNewKey(t, n.first)
				n.last = withNewKey(t, n.second)
				held.ring.Store(n.second)
				update(t, db, func(tx *kv.Tx) { tx.SetMinDataKeyID(n.last.ActiveKeyID()) })
				log.before = func() { c.afterEncryption(n) }
				runs := 0
				ctx, cancel := context.WithTimeout(t.Context(), c.timeout)
				defer cancel()
				err := db.Update(ctx, func(tx *kv.Tx) error { runs++; tx.Put(kv.K("k"), []byte("v")); return nil })
				if !errors.Is(err, c.want) || runs != c.runs {
					t.Errorf("Update ran %d times, want %d; it returned %v, want %v", runs, c.runs, err, c.want)
				}
				if c.want == nil {
					if v, _, err := get(t, db, kv.K("k")); v != "v" || err != nil {
						t.Errorf("the record is %q, error %v", v, err)
					}
				}
			})
		})
	}
}

// TestWaitForNewKeyringEndsWithContext cancels the context of a change that waits for a new keyring. The error must say that
// the change was not made.
func TestWaitForNewKeyringEndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, log, held := openDB(t)
		next := withNewKey(t, held.ring.Load())
		update(t, db, func(tx *kv.Tx) { tx.SetMinDataKeyID(next.ActiveKeyID()) })
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		log.before = cancel
		err := db.Update(ctx, func(tx *kv.Tx) error { tx.Put(kv.K("k"), nil); return nil })
		if !errors.Is(err, kv.ErrStaleKey) || !errors.Is(err, context.Canceled) {
			t.Errorf("%v, want %v and %v", err, kv.ErrStaleKey, context.Canceled)
		}
	})
}

// hookedKeys calls a function before it returns the keyring for the first time.
type hookedKeys struct {
	*keys
	before func()
}

func (k *hookedKeys) Keyring() (*keyring.Keyring, error) {
	if before := k.before; before != nil {
		k.before = nil
		before()
	}
	return k.keys.Keyring()
}

// TestTransactionDuringRotation begins transactions while the last record is re-encrypted and the old data key is dropped. They
// must be able to read that record.
func TestTransactionDuringRotation(t *testing.T) {
	store := newStore(t)
	held := &hookedKeys{keys: newKeys(t)}
	db := kv.New(store, &localLog{store: store}, held)
	k := kv.K("k")
	read := func(tx *kv.Tx) error {
		if value, _, err := tx.Get(k); err != nil || string(value) != "v" {
			t.Errorf("Get returns %q, error %v", value, err)
		}
		return nil
	}
	for name, begin := range map[string]func(context.Context, func(*kv.Tx) error) error{"View": db.View, "Update": db.Update} {
		update(t, db, func(tx *kv.Tx) { tx.Put(k, []byte("v")) })
		held.before = func() {
			old := held.ring.Load().ActiveKeyID()
			held.ring.Store(withNewKey(t, held.ring.Load()))
			for done := false; !done; {
				var err error
				done, _, err = db.Reseal(t.Context(), 512)
				must(t, err)
			}
			dropped, err := held.ring.Load().DropDataKey(old)
			must(t, err)
			held.ring.Store(dropped)
		}
		if err := begin(t.Context(), read); err != nil {
			t.Errorf("reading with %s: %v", name, err)
		}
	}
}
