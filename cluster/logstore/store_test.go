package logstore_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"

	"warder/cluster/logstore"
	"warder/internal/format"
)

func open(t testing.TB, dir string) (*logstore.Store, error) {
	t.Helper()
	return logstore.Open(logstore.Config{Dir: dir, SegmentBytes: 8 << 10})
}

func mustOpen(t testing.TB, dir string) *logstore.Store {
	t.Helper()
	store, err := open(t, dir)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

func entries(from, to, term uint64) []*raft.Log {
	var out []*raft.Log
	for i := from; i <= to; i++ {
		out = append(out, &raft.Log{Index: i, Term: term, Type: raft.LogCommand, Data: fmt.Appendf(nil, "entry %d of term %d %x", i, term, bytes.Repeat([]byte{byte(i)}, 100))})
	}
	return out
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// contents returns everything in a store as text.
func contents(store *logstore.Store) (string, error) {
	var out bytes.Buffer
	first, err := store.Log.FirstIndex()
	if err != nil {
		return "", err
	}
	last, err := store.Log.LastIndex()
	if err != nil {
		return "", err
	}
	fmt.Fprintln(&out, "log", first, last)
	for i := first; i <= last && i > 0; i++ {
		var entry raft.Log
		if err := store.Log.GetLog(i, &entry); err != nil {
			return "", err
		}
		fmt.Fprintln(&out, entry.Index, entry.Term, entry.Type, string(entry.Data))
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm"} {
		value, err := store.Stable.GetUint64([]byte(key))
		fmt.Fprintln(&out, key, value, err)
	}
	list, err := store.Snapshots.List()
	if err != nil {
		return "", err
	}
	for _, meta := range list {
		_, body, err := store.Snapshots.Open(meta.ID)
		if err != nil {
			return "", err
		}
		data, err := io.ReadAll(body)
		fmt.Fprintln(&out, meta.Index, meta.Term, meta.Configuration, string(data), err, body.Close())
	}
	return out.String(), nil
}

// fill creates a store with a vote, a snapshot, and a log from which entries at both ends were deleted. It returns the contents.
func fill(t testing.TB, dir string) string {
	t.Helper()
	store := mustOpen(t, dir)
	must(t, store.Stable.SetUint64([]byte("CurrentTerm"), 7))
	must(t, store.Stable.SetUint64([]byte("LastVoteTerm"), 6))
	must(t, store.Log.StoreLogs(entries(1, 40, 1)))
	must(t, store.Log.StoreLogs(entries(41, 60, 2)))
	must(t, store.Log.DeleteRange(51, 60))
	for i := uint64(51); i <= 70; i++ {
		must(t, store.Log.StoreLogs(entries(i, i, 3)))
	}
	servers := raft.Configuration{Servers: []raft.Server{{ID: "n1", Address: "n1@a:1"}}}
	sink, err := store.Snapshots.Create(raft.SnapshotVersionMax, 30, 1, servers, 1, nil)
	must(t, err)
	_, err = sink.Write(bytes.Repeat([]byte("state "), 100))
	must(t, err)
	must(t, sink.Close())
	must(t, store.Log.DeleteRange(1, 20))
	want, err := contents(store)
	must(t, err)
	must(t, store.Close())
	return want
}

func TestReopenedStoreHasTheSameContent(t *testing.T) {
	dir := t.TempDir()
	want := fill(t, dir)
	for range 2 {
		store := mustOpen(t, dir)
		got, err := contents(store)
		if err != nil || got != want {
			t.Fatalf("got %s\n%v\nwant %s", got, err, want)
		}
		var entry raft.Log
		for _, index := range []uint64{0, 20, 71} {
			if err := store.Log.GetLog(index, &entry); err != raft.ErrLogNotFound { //nolint:errorlint // as hashicorp/raft compares it
				t.Errorf("entry %d: got %v, want ErrLogNotFound", index, err)
			}
		}
		must(t, store.Close())
	}
}

// TestDamage damages every file at many positions. The store must open with exactly the stored content, or return ErrDamaged.
func TestDamage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		original := t.TempDir()
		want := fill(t, original)
		detected, harmless := 0, 0
		for _, name := range files(t, original) {
			data, err := os.ReadFile(filepath.Join(original, name))
			must(t, err)
			for change, changed := range damagedCopies(name, data) {
				dir := t.TempDir()
				must(t, os.CopyFS(dir, os.DirFS(original)))
				write(t, filepath.Join(dir, name), changed)
				got, err := reopen(t, dir)
				switch {
				case errors.Is(err, logstore.ErrDamaged):
					detected++
				case err != nil:
					t.Errorf("%s of %s: got %v, want ErrDamaged", change, name, err)
				case got != want:
					t.Errorf("%s of %s was not detected", change, name)
				default:
					harmless++
				}
				must(t, os.RemoveAll(dir))
			}
		}
		t.Logf("%d changes were detected, %d were harmless", detected, harmless)
		if detected < 100 {
			t.Errorf("only %d changes were detected, want at least 100", detected)
		}
	})
}

func reopen(t *testing.T, dir string) (string, error) {
	t.Helper()
	store, err := open(t, dir)
	if err != nil {
		return "", err
	}
	got, err := contents(store)
	must(t, store.Abandon())
	if err == nil {
		err = store.CheckCoversIndex(70)
	}
	return got, err
}

func files(t *testing.T, dir string) []string {
	t.Helper()
	var out []string
	must(t, filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			name, relErr := filepath.Rel(dir, path)
			must(t, relErr)
			out = append(out, name)
		}
		return err
	}))
	return out
}

// damagedCopies returns damaged versions of a file's content. nil means that the file is deleted. It ignores the zeros at the end
// of a log file.
func damagedCopies(name string, data []byte) map[string][]byte {
	used := len(bytes.TrimRight(data, "\x00"))
	out := map[string][]byte{"deletion": nil, "truncation to 0": {}, "truncation by a byte": data[:used-1]}
	step := max(1, used/25)
	for at := 0; at < used; at += step {
		flipped := bytes.Clone(data)
		flipped[at] ^= 1 << (at % 8)
		out[fmt.Sprintf("flip at %d", at)] = flipped
		out[fmt.Sprintf("truncation at %d", at)] = bytes.Clone(data[:at])
		zeroed := bytes.Clone(data)
		clear(zeroed[at:min(at+step, used)])
		out[fmt.Sprintf("zeros at %d", at)] = zeroed
	}
	return out
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	if data == nil {
		must(t, os.Remove(path))
		return
	}
	must(t, os.WriteFile(path, data, 0o600))
}

// TestStoreOpensAfterACrash copies a store's files after each write, without closing the store. The copy must open and have all
// acknowledged entries.
func TestStoreOpensAfterACrash(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		store := mustOpen(t, dir)
		for i := uint64(1); i <= 30; i++ {
			must(t, store.Log.StoreLogs(entries(i, i, i/10+1)))
			if i%10 == 0 {
				must(t, store.Log.DeleteRange(i-3, i))
				must(t, store.Log.StoreLogs(entries(i-3, i, i/10+1)))
			}
			copied := t.TempDir()
			must(t, os.CopyFS(copied, os.DirFS(dir)))
			again := mustOpen(t, copied)
			if last, err := again.Log.LastIndex(); err != nil || last != i {
				t.Fatalf("after a crash, the log ends at %d, error %v; want %d", last, err, i)
			}
			must(t, again.Close())
			must(t, os.RemoveAll(copied))
		}
		must(t, store.Abandon())
	})
}

// TestCrashBeforeTheOldLogIsDeleted stores a snapshot that is newer than the whole log, and does not delete the log. The next
// entry must still be accepted.
func TestCrashBeforeTheOldLogIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		store := mustOpen(t, dir)
		must(t, store.Log.StoreLogs(entries(1, 10, 1)))
		sink, err := store.Snapshots.Create(raft.SnapshotVersionMax, 100, 1, raft.Configuration{}, 1, nil)
		must(t, err)
		must(t, sink.Close())
		must(t, store.Abandon())
		store = mustOpen(t, dir)
		must(t, store.Log.StoreLogs(entries(101, 102, 1)))
		must(t, store.Close())
		store = mustOpen(t, dir)
		if first, err := store.Log.FirstIndex(); err != nil || first != 101 {
			t.Errorf("the log begins at %d, error %v, want 101", first, err)
		}
		must(t, store.Close())
	})
}

func TestIncompleteSnapshotIsDeleted(t *testing.T) {
	dir := t.TempDir()
	store := mustOpen(t, dir)
	_, err := store.Snapshots.Create(raft.SnapshotVersionMax, 1, 1, raft.Configuration{}, 1, nil)
	must(t, err)
	must(t, store.Close())
	store = mustOpen(t, dir)
	if list, err := store.Snapshots.List(); err != nil || len(list) != 0 {
		t.Errorf("snapshots: got %v, error %v; want none", list, err)
	}
	if left, err := os.ReadDir(filepath.Join(dir, "snapshots")); err != nil || len(left) != 0 {
		t.Errorf("files: got %v, error %v; want none", left, err)
	}
	must(t, store.Close())
}

func TestEntriesInSeveralFiles(t *testing.T) {
	dir := t.TempDir()
	store := mustOpen(t, dir)
	big := make([]byte, 3<<10)
	for i := uint64(1); i <= 40; i++ {
		big[0] = byte(i)
		must(t, store.Log.StoreLog(&raft.Log{Index: i, Term: 1, Data: bytes.Clone(big)}))
	}
	sink, err := store.Snapshots.Create(raft.SnapshotVersionMax, 20, 1, raft.Configuration{}, 1, nil)
	must(t, err)
	must(t, sink.Close())
	must(t, store.Log.DeleteRange(1, 20))
	must(t, store.Close())
	store = mustOpen(t, dir)
	var entry raft.Log
	if err := store.Log.GetLog(21, &entry); err != nil || entry.Data[0] != 21 {
		t.Errorf("entry 21: %v", err)
	}
	must(t, store.Close())
}

func FuzzDecodeRecord(f *testing.F) {
	for _, entry := range entries(1, 3, 1) {
		f.Add(logstore.AppendRecord(nil, entry))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var entry raft.Log
		if err := logstore.DecodeRecord(data, &entry); err != nil {
			if !errors.Is(err, logstore.ErrDamaged) && !errors.Is(err, format.ErrUnknown) {
				t.Errorf("got %v, want ErrDamaged", err)
			}
			return
		}
		var again raft.Log
		if err := logstore.DecodeRecord(logstore.AppendRecord(nil, &entry), &again); err != nil || again.Index != entry.Index || !bytes.Equal(again.Data, entry.Data) {
			t.Errorf("the record changes when it is encoded again: %v", err)
		}
	})
}

func BenchmarkStoreLogs(b *testing.B) {
	for _, size := range []int{300, 64 << 10} {
		b.Run(fmt.Sprintf("%d bytes", size), func(b *testing.B) {
			store := mustOpen(b, b.TempDir())
			index := uint64(0)
			b.SetBytes(int64(size))
			for b.Loop() {
				index++
				must(b, store.Log.StoreLog(&raft.Log{Index: index, Term: 1, Data: make([]byte, size)}))
			}
			must(b, store.Close())
		})
	}
}
