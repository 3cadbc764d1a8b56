package kv_test

import (
	"context"
	"crypto/rand"
	"maps"
	"testing"

	"warder/keystore/keyring"
	"warder/keystore/kv"
)

type directLog struct{ *kv.Store }

func (directLog) Barrier(context.Context) error { return nil }

func (l directLog) Propose(_ context.Context, entry []byte) ([]byte, error) {
	results, err := l.Apply(l.Applied()+1, [][]byte{entry})
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

func TestMemoryStoreAndItsCloneChangeApart(t *testing.T) {
	ring, err := keyring.New(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	keys := &keyring.Holder{}
	keys.Set(ring)
	change := func(store *kv.Store, put, remove string) {
		t.Helper()
		err := kv.New(store, directLog{store}, keys).Update(t.Context(), func(tx *kv.Tx) error {
			tx.Put(kv.K("fruit", put), []byte(put))
			tx.Delete(kv.K("fruit", remove))
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	first := kv.NewMemoryStore()
	change(first, "apple", "none")
	change(first, "pear", "apple")
	second := first.CloneInMemory()
	change(first, "plum", "none")
	change(second, "fig", "pear")

	for store, want := range map[*kv.Store]map[string]uint64{first: {"pear": 2, "plum": 3}, second: {"fig": 3}} {
		got := map[string]uint64{}
		err := kv.New(store, directLog{store}, keys).View(t.Context(), func(tx *kv.Tx) error {
			for item, err := range tx.Scan(kv.K("fruit")) {
				if err != nil {
					return err
				}
				got[string(item.Value)] = item.Rev
			}
			return nil
		})
		if err != nil || !maps.Equal(got, want) {
			t.Errorf("got the revisions %v and %v, want %v", got, err, want)
		}
	}
}
