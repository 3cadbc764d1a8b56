package kv_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// path returns a path with readable parts. Real paths are blinded.
func path(parts ...string) string {
	var b []byte
	for _, p := range parts {
		b = append(b, bytes.Repeat([]byte{'.'}, 16-len(p))...)
		b = append(b, p...)
	}
	return string(b)
}

func record(parts ...string) kv.Target {
	return kv.Target{Space: kv.SpaceRecord, Path: path(parts...)}
}

func prefix(parts ...string) kv.Target {
	return kv.Target{Space: kv.SpacePrefix, Path: path(parts...)}
}

func counter(parts ...string) kv.Target {
	return kv.Target{Space: kv.SpaceCounter, Path: path(parts...)}
}

// openStore opens a store and closes it when the test ends.
func openStore(t testing.TB, dir string) *kv.Store {
	t.Helper()
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// newStore opens an empty store.
func newStore(t testing.TB) *kv.Store {
	db, _ := keystoretest.Open(t)
	return db.Store()
}

func encode(t testing.TB, batches ...kv.Batch) [][]byte {
	t.Helper()
	var entries [][]byte
	for _, b := range batches {
		e, err := b.Encode()
		if err != nil {
			t.Fatal(err)
		}
		entries = append(entries, e)
	}
	return entries
}

// apply applies the batches as one entry and returns their results.
func apply(t testing.TB, s *kv.Store, index uint64, batches ...kv.Batch) []kv.Result {
	t.Helper()
	answers, err := s.Apply(index, encode(t, batches...))
	if err != nil {
		t.Fatal(err)
	}
	return decode(t, answers)
}

func decode(t testing.TB, answers [][]byte) []kv.Result {
	t.Helper()
	var results []kv.Result
	for _, a := range answers {
		r, err := kv.DecodeResult(a)
		if err != nil {
			t.Fatal(err)
		}
		results = append(results, r)
	}
	return results
}

// sealed returns a value that has the form of an encrypted one.
func sealed(value string) []byte {
	return append(bytes.Repeat([]byte{1}, 33), value...)
}

func put(target kv.Target, value string) kv.Batch {
	return kv.Batch{Put: []kv.Put{{Target: target, Sealed: sealed(value)}}}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestBatchesOfAnEntryAreIndependent(t *testing.T) {
	s := newStore(t)
	a, c := record("ns", "a"), counter("c")
	conflicting := put(a, "two")
	conflicting.If = []kv.Precondition{{Target: prefix("ns"), Revision: 0}}
	results := apply(t, s, 7,
		put(a, "one"),
		conflicting,
		kv.Batch{Add: []kv.Add{{Target: c, Delta: 5, Limit: 9}, {Target: c, Delta: 5, Limit: 9}}},
		kv.Batch{Add: []kv.Add{{Target: c, Delta: 5, Limit: 9}}},
	)
	want := []kv.Result{
		{Status: kv.StatusOK, Revision: 1}, {Status: kv.StatusConflict, Failed: 0},
		{Status: kv.StatusLimit, Failed: 1}, {Status: kv.StatusOK, Revision: 2},
	}
	for i, r := range results {
		if r != want[i] {
			t.Errorf("batch %d: got %+v, want %+v", i, r, want[i])
		}
	}
	if s.Applied() != 7 {
		t.Errorf("applied up to index %d, want 7", s.Applied())
	}
	if again := apply(t, s, 7, put(a, "three")); again[0].Status != kv.StatusReplayed {
		t.Errorf("the same entry again: got %v, want %v", again[0].Status, kv.StatusReplayed)
	}
}

func TestStateSurvivesRestartAndRestore(t *testing.T) {
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	for i := range uint64(20) {
		apply(t, s, i+1, put(record("ns", string(rune('a'+i))), string(bytes.Repeat([]byte{byte(i)}, int(i)*30))))
	}
	_, want := s.StateHash()
	if _, err := kv.OpenStore(kv.StoreConfig{Dir: dir}); !errors.Is(err, kv.ErrLocked) {
		t.Errorf("opening an open store: got %v, want %v", err, kv.ErrLocked)
	}
	must(t, s.Close())
	s = openStore(t, dir)
	if index, hash := s.StateHash(); index != 20 || hash != want {
		t.Fatalf("after a restart: index %d, same state: %v", index, hash == want)
	}
	other := newStore(t)
	must(t, other.Restore(bytes.NewReader(snapshotOf(t, s))))
	if index, hash := other.StateHash(); index != 20 || hash != want {
		t.Errorf("after restoring a snapshot: index %d, same state: %v", index, hash == want)
	}
	apply(t, other, 21, put(record("ns", "z"), "more"))
}

// TestMarkIsSynced replaces the temporary file of the mark with a pipe. A pipe accepts writes but cannot be synced, so writing
// the mark must fail.
func TestMarkIsSynced(t *testing.T) {
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	pipe := filepath.Join(dir, "mark.new")
	must(t, syscall.Mkfifo(pipe, 0o600))
	reader, err := os.OpenFile(pipe, os.O_RDWR, 0) // without a reader, opening the pipe for writing would block
	must(t, err)
	if err := s.FlushAndWriteMark(); !errors.Is(err, syscall.EINVAL) || !errors.Is(err, kv.ErrStopped) {
		t.Errorf("writing a mark that cannot be synced: got %v, want %v and %v", err, syscall.EINVAL, kv.ErrStopped)
	}
	must(t, errors.Join(reader.Close(), s.Close()))
}

func TestClosedStoreRefusesEverything(t *testing.T) {
	s, err := kv.OpenStore(kv.StoreConfig{Dir: keystoretest.TempDir(t)})
	must(t, err)
	apply(t, s, 1, put(record("a"), "v"))
	must(t, s.RunGC())
	snap, err := s.Snapshot()
	must(t, err)
	closed := make(chan error)
	go func() { closed <- s.Close() }() // waits for the snapshot
	_, err = snap.WriteTo(&bytes.Buffer{})
	must(t, errors.Join(err, snap.Close(), snap.Close(), <-closed, s.Close()))
	for name, call := range map[string]func() error{
		"Apply":            func() error { _, err := s.Apply(2, nil); return err },
		"Snapshot":         func() error { _, err := s.Snapshot(); return err },
		"SealedKeyring":    func() error { _, _, err := s.SealedKeyring(); return err },
		"Snapshot.WriteTo": func() error { _, err := snap.WriteTo(&bytes.Buffer{}); return err },
		"Mark":             s.FlushAndWriteMark,
		"RunGC":            s.RunGC,
		"Restore":          func() error { return s.Restore(&bytes.Buffer{}) },
	} {
		if err := call(); !errors.Is(err, kv.ErrClosed) {
			t.Errorf("%s: got %v, want %v", name, err, kv.ErrClosed)
		}
	}
	if s.Applied() != 1 {
		t.Errorf("applied up to index %d, want 1", s.Applied())
	}
}

// TestCloseReleasesTheLockOfForkedChildren opens a store again while a copy of its lock file's descriptor still exists. A child
// process has such a copy between fork and exec.
func TestCloseReleasesTheLockOfForkedChildren(t *testing.T) {
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	copied := -1
	descriptors, err := os.ReadDir("/proc/self/fd")
	must(t, err)
	for _, d := range descriptors {
		if name, _ := os.Readlink("/proc/self/fd/" + d.Name()); name == filepath.Join(dir, "lock") {
			n, err := strconv.Atoi(d.Name())
			must(t, err)
			copied, err = syscall.Dup(n)
			must(t, err)
		}
	}
	if copied < 0 {
		t.Fatal("the store has not opened its lock file")
	}
	defer syscall.Close(copied)
	must(t, s.Close())
	openStore(t, dir)
}
