package keystoretest

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"testing"

	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// Open opens an empty store with a new keyring, and closes it when the test ends.
func Open(t testing.TB) (*kv.DB, *FaultyLog) {
	t.Helper()
	ring, err := keyring.New(rand.Reader)
	if err != nil {
		t.Fatalf("keystoretest: %v", err)
	}
	keys := &keyring.Holder{}
	keys.Set(ring)
	db, log := OpenAt(t, TempDir(t), keys)
	t.Cleanup(func() { // before Close, which would take longer than most tests to hash this megabyte of Badger's statistics
		files, _ := filepath.Glob(filepath.Join(log.dir, "*", "DISCARD"))
		for _, file := range files {
			_ = os.Remove(file) // the whole directory is deleted next
		}
	})
	return db, log
}

// OpenAt opens the store in dir. If keys is empty, the node is sealed. It closes the store when the test ends. To open dir
// again before that, close db.Store() first.
func OpenAt(t testing.TB, dir string, keys *keyring.Holder) (*kv.DB, *FaultyLog) {
	t.Helper()
	store, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	if err != nil {
		t.Fatalf("keystoretest: %v", err)
	}
	t.Cleanup(func() {
		if err := store.Close(); err != nil {
			t.Errorf("keystoretest: close the store: %v", err)
		}
	})
	log := &FaultyLog{t: t, store: store, keys: keys, dir: dir}
	return kv.New(store, log, keys), log
}
