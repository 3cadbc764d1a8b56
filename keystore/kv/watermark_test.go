package kv_test

import (
	"errors"
	"testing"

	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestWatermarkMustHaveItsOwnKeyAndNumber(t *testing.T) {
	db, _ := keystoretest.Open(t)
	own := kv.K("log", "one")
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { tx.SetWatermark(own, 5, nil); return nil }); err != nil {
		t.Fatal(err)
	}
	for _, claimed := range []struct {
		key    kv.Key
		number uint64
		want   error
	}{{own, 5, nil}, {own, 4, kv.ErrForgedWatermark}, {kv.K("log", "two"), 5, kv.ErrForgedWatermark}} {
		err := db.View(t.Context(), func(tx *kv.Tx) error {
			return tx.ReadWatermarks(kv.K("log"), func([]byte) (kv.Key, uint64, error) { return claimed.key, claimed.number, nil })
		})
		if !errors.Is(err, claimed.want) {
			t.Errorf("%q at %d: got %v, want %v", claimed.key.Parts(), claimed.number, err, claimed.want)
		}
	}
}
