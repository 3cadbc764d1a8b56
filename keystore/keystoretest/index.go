package keystoretest

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"testing"

	"warder/keystore/kv"
)

// Index is something that keeps a result in memory, and follows the changes of a store.
type Index struct {
	// Change changes the store at random.
	Change func()
	// Check compares the index with the plain computation.
	Check func()
}

// CheckIndex checks an index after single changes and after several, after a restart, and after its store has restored a snapshot.
func CheckIndex(t *testing.T, random *rand.Rand, open func(*kv.DB) Index) {
	t.Helper()
	db, log := Open(t)
	behind, _ := OpenAt(t, TempDir(t), log.Keys())
	index, restored := open(db), open(behind)
	for range 2 {
		for range 40 {
			index.Change()
			if random.IntN(2) == 0 {
				index.Check()
			}
		}
		restored.Check()
		copyState(t, db, behind)
		restored.Check()
		index = open(db)
		index.Check()
	}
}

func copyState(t *testing.T, from, to *kv.DB) {
	t.Helper()
	snapshot, err := from.Store().Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	var state bytes.Buffer
	_, err = snapshot.WriteTo(&state)
	if err := errors.Join(err, snapshot.Close(), to.Store().Restore(&state)); err != nil {
		t.Fatal(err)
	}
}
