package keystore_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"sync"
	"time"

	"warder/keystore"
	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// Store a secret, and read it again.
func Example() {
	dir, err := os.MkdirTemp("", "keystore")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir)
	store, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	if err != nil {
		panic(err)
	}
	defer store.Close()

	// The keyring encrypts all records. This one ends with the process; a node stores its own, encrypted for its HSM.
	ring, err := keyring.New(rand.Reader)
	if err != nil {
		panic(err)
	}
	var keys keyring.Holder
	keys.Set(ring)
	ctx, db := context.Background(), kv.New(store, &singleNodeLog{store: store}, &keys)

	name := keystore.Ref{Kind: "credential", Namespace: "shop", Name: "database"}
	password := keystore.NewSecret([]byte("correct horse"))
	defer password.Wipe()
	_, err = keystore.UpdateEntry(ctx, db, func(tx *kv.Tx) (keystore.Entry, error) {
		return keystore.Create(tx, name, nil, password, nil, time.Now())
	})
	if err != nil {
		panic(err)
	}

	err = db.View(ctx, func(tx *kv.Tx) error {
		stored, version, err := keystore.Material(tx, name, 0) // 0 is the active version
		if err != nil {
			return err
		}
		defer stored.Wipe()
		fmt.Printf("version %d is %s: %s\n", version.Number, version.State, stored.Reveal())
		return nil
	})
	if err != nil {
		panic(err)
	}
	// Output: version 1 is active: correct horse
}

// singleNodeLog applies each change at once. To replicate the changes, use a cluster.Node instead.
type singleNodeLog struct {
	mu    sync.Mutex
	store *kv.Store
}

func (l *singleNodeLog) Propose(_ context.Context, entry []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	results, err := l.store.Apply(l.store.Applied()+1, [][]byte{entry})
	if err != nil {
		return nil, err
	}
	return results[0], nil
}

func (*singleNodeLog) Barrier(context.Context) error { return nil }
