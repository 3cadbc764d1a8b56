package kv_test

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// recordingLog keeps all proposed entries.
type recordingLog struct {
	localLog
	entries [][]byte
}

func (r *recordingLog) Propose(ctx context.Context, entry []byte) ([]byte, error) {
	r.entries = append(r.entries, entry)
	return r.localLog.Propose(ctx, entry)
}

// TestKeysAndValuesAreEncrypted searches the log, a snapshot and all files for a text that occurs in every key and value.
func TestKeysAndValuesAreEncrypted(t *testing.T) {
	const canary = "canary-5d41402abc4b"
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	log := &recordingLog{store: s}
	db := kv.New(s, log, newKeys(t))
	for range 3 {
		update(t, db, func(tx *kv.Tx) {
			tx.Put(kv.K(canary, "ns", canary), bytes.Repeat([]byte(canary), 40))
			tx.Put(kv.K("short", canary), []byte(canary))
			tx.Add(kv.K("counter", canary), 1, kv.NoUpperLimit)
		})
	}
	update(t, db, func(tx *kv.Tx) { tx.Delete(kv.K("short", canary)) })
	places := map[string][]byte{"the snapshot": snapshotOf(t, s), "the log": bytes.Join(log.entries, nil)}
	open := readTree(t, dir)
	must(t, s.Close())
	for _, files := range []tree{open, readTree(t, dir)} {
		for name, f := range files {
			places[name] = append(places[name], f.data...)
		}
	}
	for name, b := range places {
		if bytes.Contains(b, []byte(canary)) {
			t.Errorf("%s contains the text", name)
		}
	}
}

// TestMovedValueCannotBeDecrypted writes one record's encrypted value to another record, as a malicious member could.
func TestMovedValueCannotBeDecrypted(t *testing.T) {
	s := newStore(t)
	log := &recordingLog{store: s}
	db := kv.New(s, log, newKeys(t))
	a, b := kv.K("ns", "a"), kv.K("ns", "b")
	update(t, db, func(tx *kv.Tx) { tx.Put(a, []byte("of a")) })
	update(t, db, func(tx *kv.Tx) { tx.Put(b, []byte("of b")) })
	putA, err := kv.DecodeBatch(log.entries[0])
	must(t, err)
	putB, err := kv.DecodeBatch(log.entries[1])
	must(t, err)
	moved := kv.Batch{Put: []kv.Put{{Target: putB.Put[0].Target, Sealed: putA.Put[0].Sealed}}}
	if r := apply(t, s, s.Applied()+1, moved); r[0].Status != kv.StatusOK {
		t.Fatal(r)
	}
	if _, _, err := get(t, db, b); !errors.Is(err, kv.ErrDamaged) {
		t.Errorf("Get of the overwritten record: got %v, want %v", err, kv.ErrDamaged)
	}
	if v, _, err := get(t, db, a); v != "of a" || err != nil {
		t.Errorf("Get of the other record: got %q, error %v", v, err)
	}
	err = db.View(t.Context(), func(tx *kv.Tx) error { _, err := scan(tx, kv.K("ns")); return err })
	if !errors.Is(err, kv.ErrDamaged) {
		t.Errorf("Scan: got %v, want %v", err, kv.ErrDamaged)
	}
	update(t, db, func(tx *kv.Tx) { tx.Delete(b) })
}

// TestUnencryptedValuesAreWiped searches the process's memory for values that transactions have written or tried to write.
func TestUnencryptedValuesAreWiped(t *testing.T) {
	db, _ := keystoretest.Open(t)
	k, errRefused := kv.K("ns", "a"), errors.New("refused")
	for name, change := range map[string]func(tx *kv.Tx, value []byte) error{
		"a record":                   func(tx *kv.Tx, value []byte) error { tx.Put(k, value); return nil },
		"a record that is put twice": func(tx *kv.Tx, value []byte) error { tx.Put(k, value); tx.Put(k, nil); return nil },
		"a refused transaction":      func(tx *kv.Tx, value []byte) error { tx.Put(k, value); return errRefused },
	} {
		canary := keystoretest.NewCanary()
		value := canary.Reveal()
		err := db.Update(t.Context(), func(tx *kv.Tx) error { return change(tx, value) })
		if err != nil && !errors.Is(err, errRefused) {
			t.Fatal(err)
		}
		clear(value)
		if copies := canary.CountInMemory(t); copies != 0 {
			t.Errorf("%s leaves %d copies of the value in memory", name, copies)
		}
	}
}
