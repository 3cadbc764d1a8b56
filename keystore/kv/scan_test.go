package kv_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"warder/keystore/kv"
)

// TestOpenScanDoesNotBlockWrites fills more than one file of Badger's value log while a scan is open, and then continues to
// read. Badger locks the file of a value that is read in place. A writer that fills this file waits for the lock, and the
// scan's next read waits for the writer: a deadlock.
func TestOpenScanDoesNotBlockWrites(t *testing.T) {
	db, _, _ := openDB(t)
	large := bytes.Repeat([]byte("x"), 512<<10)
	update(t, db, func(tx *kv.Tx) { tx.Put(kv.K("ns", "first"), large) })
	written := make(chan error, 1)
	write := func() {
		var err error
		for i := 0; i < 140 && err == nil; i++ {
			err = db.Update(t.Context(), func(tx *kv.Tx) error { tx.Put(kv.K("other", fmt.Sprint(i)), large); return nil })
		}
		written <- err
	}
	must(t, db.View(t.Context(), func(tx *kv.Tx) error {
		for item, err := range tx.Scan(kv.K("ns")) {
			must(t, err)
			go write()
			select {
			case err := <-written:
				must(t, err)
			case <-time.After(5 * time.Minute): // a deadlock
				t.Error("writes wait for the scan")
			}
			if _, _, err := tx.Get(item.Key); err != nil {
				t.Error(err)
			}
		}
		return nil
	}))
}
