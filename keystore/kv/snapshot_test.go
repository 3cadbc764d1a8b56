package kv_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func snapshotOf(t testing.TB, s *kv.Store) []byte {
	t.Helper()
	snap, err := s.Snapshot()
	must(t, err)
	defer snap.Close()
	var b bytes.Buffer
	n, err := snap.WriteTo(&b)
	if err != nil || n != int64(b.Len()) {
		t.Fatalf("WriteTo returns %d after %d bytes: %v", n, b.Len(), err)
	}
	return b.Bytes()
}

func TestSnapshotExcludesLaterChanges(t *testing.T) {
	s := newStore(t)
	fill(t, s, 1, 30)
	_, want := s.StateHash()
	snap, err := s.Snapshot()
	must(t, err)
	defer snap.Close()
	fill(t, s, 31, 60)
	var b bytes.Buffer
	_, err = snap.WriteTo(&b)
	must(t, err)
	restored := newStore(t)
	must(t, restored.Restore(&b))
	if index, hash := restored.StateHash(); index != 30 || snap.Index() != 30 || hash != want {
		t.Errorf("restored index %d, same state: %v", index, hash == want)
	}
	fill(t, restored, 31, 60)
	_, want = s.StateHash()
	if _, hash := restored.StateHash(); hash != want {
		t.Error("the same changes lead to another state in the restored store")
	}
}

// TestRestoreAndReplaceOldSnapshots checks that Restore skips older snapshots of the same cluster, and that Replace never skips
// any.
func TestRestoreAndReplaceOldSnapshots(t *testing.T) {
	s := newStore(t)
	var snapshots [3][]byte // at the indexes 0, 10 and 20
	var hashes [3][32]byte
	for n := range snapshots {
		fill(t, s, s.Applied()+1, uint64(10*n))
		snapshots[n] = snapshotOf(t, s)
		_, hashes[n] = s.StateHash()
	}
	check := func(call string, snapshot, want int) {
		t.Helper()
		if index, hash := s.StateHash(); index != uint64(10*want) || hash != hashes[want] {
			t.Fatalf("%s of snapshot %d: the store has index %d, want %d", call, snapshot, index, 10*want)
		}
	}
	for n, snapshot := range snapshots {
		must(t, s.Restore(bytes.NewReader(snapshot)))
		check("Restore", n, 2)
	}
	for _, n := range []int{1, 1, 0, 2, 1} {
		must(t, s.Replace(bytes.NewReader(snapshots[n])))
		check("Replace", n, n)
	}
	if err := s.Replace(bytes.NewReader(snapshots[2][:len(snapshots[2])-1])); !errors.Is(err, kv.ErrDamaged) {
		t.Errorf("Replace with a truncated snapshot: got %v, want %v", err, kv.ErrDamaged)
	}
	fill(t, s, 11, 20)
	check("applying the entries after Replace", 1, 2)

	foreign := newStore(t)
	apply(t, foreign, 5, put(record("foreign"), "v"))
	must(t, s.Restore(bytes.NewReader(snapshotOf(t, foreign))))
	if s.Applied() != 5 {
		t.Errorf("Restore has skipped the snapshot of another cluster")
	}
}

// TestDamagedSnapshotIsRefused flips a bit of each byte of a snapshot, and truncates it after each byte. The store must not
// change.
func TestDamagedSnapshotIsRefused(t *testing.T) {
	t.Parallel()
	from, s := newStore(t), newStore(t)
	apply(t, from, 3, put(record("ns", "a"), "value"), put(record("b"), ""))
	apply(t, s, 1, put(record("old"), "state"))
	_, want := s.StateHash()
	good := snapshotOf(t, from)
	refused := func(damage string, at int, b []byte) {
		t.Helper()
		if _, _, err := kv.VerifySnapshot(bytes.NewReader(b)); !errors.Is(err, kv.ErrDamaged) {
			t.Errorf("%s at byte %d: VerifySnapshot returns %v, want %v", damage, at, err, kv.ErrDamaged)
		}
		if at%seedtest.Size(45, 9) != 0 { // Restore is slower
			return
		}
		if err := s.Restore(bytes.NewReader(b)); !errors.Is(err, kv.ErrDamaged) {
			t.Errorf("%s at byte %d: Restore returns %v, want %v", damage, at, err, kv.ErrDamaged)
		}
	}
	for i := range good {
		flipped := bytes.Clone(good)
		flipped[i] ^= 1
		refused("bit flipped", i, flipped)
		refused("truncated", i, good[:i])
	}
	refused("another byte", len(good), append(bytes.Clone(good), 0))
	if index, hash := s.StateHash(); index != 1 || hash != want {
		t.Errorf("the store has changed, to index %d", index)
	}
	must(t, s.Restore(bytes.NewReader(good)))
}

// TestSnapshotWithoutARowIsRefused removes single rows from a snapshot and computes a new hash. docs/develop/formats.md, "Snapshot",
// describes the encoding.
func TestSnapshotWithoutARowIsRefused(t *testing.T) {
	from, s := newStore(t), newStore(t)
	apply(t, from, 3, put(record("a"), "value"), put(record("b"), "other"))
	whole := snapshotOf(t, from)
	const head, end = 8 + 77, 2 + sha256.Size
	for at := head; at < len(whole)-end; {
		next := at + 6 + int(binary.BigEndian.Uint16(whole[at:])) + int(binary.BigEndian.Uint32(whole[at+2:]))
		part := slices.Concat(whole[:at], whole[next:len(whole)-sha256.Size])
		sum := sha256.Sum256(part)
		part = append(part, sum[:]...)
		if _, _, err := kv.VerifySnapshot(bytes.NewReader(part)); !errors.Is(err, kv.ErrDamaged) {
			t.Errorf("without the row at byte %d: VerifySnapshot returns %v, want %v", at, err, kv.ErrDamaged)
		}
		if err := s.Restore(bytes.NewReader(part)); !errors.Is(err, kv.ErrDamaged) || s.Applied() != 0 {
			t.Errorf("without the row at byte %d: Restore returns %v, want %v", at, err, kv.ErrDamaged)
		}
		at = next
	}
	must(t, s.Restore(bytes.NewReader(whole)))
}

// TestStoreWithoutSnapshotDataIsRefused removes data that a snapshot includes. The Raft log may no longer have that data, so
// the store must not open.
func TestStoreWithoutSnapshotDataIsRefused(t *testing.T) {
	dir := keystoretest.TempDir(t)
	s := openStore(t, dir)
	before := readTree(t, dir)
	fill(t, s, 1, 5)
	snapshotOf(t, s)
	before["mark"] = readTree(t, dir)["mark"]
	before.mustBeDamaged(t, "a store that lacks data of its snapshot")
}

// callAtEOF calls fn when a snapshot was read completely. Restore has then not switched to the new generation yet.
type callAtEOF struct {
	io.Reader
	fn func()
}

func (r *callAtEOF) Read(b []byte) (int, error) {
	n, err := r.Reader.Read(b)
	if errors.Is(err, io.EOF) && r.fn != nil {
		r.fn()
		r.fn = nil
	}
	return n, err
}

func TestCrashDuringRestore(t *testing.T) {
	t.Parallel()
	from := newStore(t)
	fill(t, from, 1, 50)
	_, newHash := from.StateHash()
	dir := keystoretest.TempDir(t)
	s := openStore(t, dir)
	fill(t, s, 1, 20)
	_, oldHash := s.StateHash()
	var before tree
	must(t, s.Restore(&callAtEOF{bytes.NewReader(snapshotOf(t, from)), func() { before = readTree(t, dir) }}))
	after := readTree(t, dir)
	for name, f := range before { // as if the old generation was not removed yet
		if _, ok := after[name]; !ok {
			after[name] = f
		}
	}
	for _, c := range []struct {
		when  string
		files tree
		index uint64
		hash  [32]byte
	}{
		{"before the switch", before, 20, oldHash},
		{"after the switch", after, 50, newHash},
	} {
		crashed := c.files.write(t)
		s := openStore(t, crashed)
		if index, hash := s.StateHash(); index != c.index || hash != c.hash {
			t.Errorf("crash %s: the store has index %d, want %d", c.when, index, c.index)
		}
		if generations, _ := filepath.Glob(filepath.Join(crashed, "gen-*")); len(generations) != 1 {
			t.Errorf("crash %s: the store has the generations %v, want one", c.when, generations)
		}
	}
}

func TestOpenViewSurvivesRestore(t *testing.T) {
	db, _, keys := openDB(t)
	k := kv.K("k")
	update(t, db, func(tx *kv.Tx) { tx.Put(k, []byte("old")) })
	other := newStore(t)
	otherDB := kv.New(other, &localLog{store: other}, keys)
	for range 3 {
		update(t, otherDB, func(tx *kv.Tx) { tx.Put(k, []byte("new")) })
	}
	must(t, db.View(t.Context(), func(tx *kv.Tx) error {
		must(t, db.Store().Restore(bytes.NewReader(snapshotOf(t, other))))
		v, _, err := tx.Get(k)
		if string(v) != "old" {
			t.Errorf("the open view reads %q, want %q", v, "old")
		}
		return err
	}))
	if v, _, err := get(t, db, k); v != "new" || err != nil {
		t.Errorf("a new view reads %q, error %v; want %q", v, err, "new")
	}
}

// slowReader returns single bytes and calls fn before each.
type slowReader struct {
	io.Reader
	fn func()
}

func (r slowReader) Read(b []byte) (int, error) {
	r.fn()
	return r.Reader.Read(b[:1])
}

// TestRestoredStoreIsSynced adds a pipe to the files that Restore writes. A pipe cannot be synced, so Restore must fail: after
// a successful Restore, Raft deletes the log that the snapshot covers.
func TestRestoredStoreIsSynced(t *testing.T) {
	dir := keystoretest.TempDir(t)
	from, s := newStore(t), openStore(t, dir)
	fill(t, from, 1, 3)
	name := filepath.Join(dir, "gen-000002", "pipe")
	var pipe *os.File // without a writer, opening the pipe for reading would block
	snapshot := slowReader{bytes.NewReader(snapshotOf(t, from)), func() {
		if pipe == nil && syscall.Mkfifo(name, 0o600) == nil {
			var err error
			pipe, err = os.OpenFile(name, os.O_RDWR, 0)
			must(t, err)
		}
	}}
	if err := s.Restore(snapshot); !errors.Is(err, syscall.EINVAL) || s.Applied() != 0 {
		t.Errorf("Restore returns %v although a file cannot be synced; the store has index %d", err, s.Applied())
	}
	must(t, pipe.Close())
	_ = os.Remove(name) // exists only if the test has failed; closing the store would then block
}

//suite:norace
func TestRestoreDoesNotKeepLargeValuesInMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("only a snapshot that is much larger than Badger's own buffers shows the bound")
	}
	const mib = 96
	from, s := newStore(t), newStore(t)
	for i := range mib {
		apply(t, from, uint64(i+1), put(record(strconv.Itoa(i)), strings.Repeat("x", 1<<20)))
	}
	heapMiB := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc >> 20)
	}
	snapshot := bytes.NewReader(snapshotOf(t, from))
	before, atEnd := heapMiB(), 0
	must(t, s.Restore(&callAtEOF{snapshot, func() { atEnd = heapMiB() }}))
	if atEnd == 0 || atEnd-before >= mib {
		t.Errorf("the heap grows from %d to %d MiB for a snapshot of %d MiB", before, atEnd, mib)
	}
}
