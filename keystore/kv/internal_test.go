package kv

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// encodedPut encodes a batch that writes one record. Its value has the form of an encrypted value.
func encodedPut(t *testing.T, name string) (target Target, sealed []byte, entry [][]byte) {
	t.Helper()
	target = Target{Space: SpaceRecord, Path: strings.Repeat(name, blindSize)}
	sealed = append([]byte{sealVersion}, strings.Repeat("v", sealOverhead)...)
	encoded, err := (&Batch{Put: []Put{{Target: target, Sealed: sealed}}}).Encode()
	if err != nil {
		t.Fatal(err)
	}
	return target, sealed, [][]byte{encoded}
}

func openTestStore(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := OpenStore(StoreConfig{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() }) // returns an error in most tests here, because the store has failed before
	return s
}

// TestErrorThatBadgerOnlyLogsStopsTheStore logs an error as Badger does if it cannot sync its value log. Badger then reports
// success to the caller.
func TestErrorThatBadgerOnlyLogsStopsTheStore(t *testing.T) {
	dir := t.TempDir()
	s := openTestStore(t, dir)
	s.gen.log.Errorf("a file was not synced")
	_, _, entry := encodedPut(t, "a")
	if _, err := s.Apply(1, entry); !errors.Is(err, ErrStopped) {
		t.Errorf("a change that may not be on disk: got %v; want %v", err, ErrStopped)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	if m, err := readMark(dir); err != nil || m.files != nil {
		t.Errorf("Close has recorded the checksums of %d possibly damaged files, %v", len(m.files), err)
	}
}

// Badger returns an empty value and no error if it cannot read a value from its log.
func TestUnreadableValueIsAnError(t *testing.T) {
	dir := t.TempDir()
	s := openTestStore(t, dir)
	key, value := []byte("key"), strings.Repeat("canary", inlineValue)
	if err := writeTransaction(badgerOf(s.gen),
		func(yield func(string, row) bool) { yield(string(key), newRow(1, []byte(value))) }, s.state); err != nil {
		t.Fatal(err)
	}
	logs, _ := filepath.Glob(filepath.Join(badgerOf(s.gen).Opts().ValueDir, "*.vlog"))
	file, err := os.OpenFile(logs[len(logs)-1], os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	start := make([]byte, 4096)
	_, readErr := file.ReadAt(start, 0)
	_, writeErr := file.WriteAt([]byte("X"), int64(bytes.Index(start, []byte(value))))
	if err := errors.Join(readErr, writeErr, file.Close()); err != nil {
		t.Fatal(err)
	}
	txn := badgerOf(s.gen).NewTransaction(false)
	defer txn.Discard()
	if r, err := getRow(txn, key); !errors.Is(err, ErrDamaged) {
		t.Errorf("one row: got %d bytes, %v; want %v", len(r), err, ErrDamaged)
	}
	if err := eachRow(txn, key, key, func([]byte, row) error { return nil }); !errors.Is(err, ErrDamaged) {
		t.Errorf("a scan: got %v; want %v", err, ErrDamaged)
	}
}

// TestDamagedRowIsNotWrittenToSnapshot changes a row in Badger directly. Writing a snapshot must fail, so that the changed row
// does not spread to other members.
func TestDamagedRowIsNotWrittenToSnapshot(t *testing.T) {
	s := openTestStore(t, t.TempDir())
	target, sealed, entry := encodedPut(t, "a")
	if _, err := s.Apply(1, entry); err != nil {
		t.Fatal(err)
	}
	sealed[sealOverhead]++
	damaged := func(yield func(string, row) bool) { yield(string(target.rowKey()), newRow(1, sealed)) }
	if err := writeTransaction(badgerOf(s.gen), damaged, s.state); err != nil {
		t.Fatal(err)
	}
	_, _, entry = encodedPut(t, "b")
	if _, err := s.Apply(2, entry); err != nil { // views show Badger as it was after the last change
		t.Fatal(err)
	}
	snapshot, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	defer snapshot.Close()
	if _, err := snapshot.WriteTo(io.Discard); !errors.Is(err, ErrDamaged) {
		t.Errorf("a snapshot with a damaged row: got %v; want %v", err, ErrDamaged)
	}
}
