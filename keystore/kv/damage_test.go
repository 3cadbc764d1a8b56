package kv_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"golang.org/x/sys/unix"

	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// fill applies the entries first to last. Each entry's content depends only on its index.
func fill(t testing.TB, s *kv.Store, first, last uint64) {
	t.Helper()
	for i := first; i <= last; i++ {
		name := fmt.Sprint("record ", i%40)
		apply(t, s, i,
			put(record("ns", name), strings.Repeat(name, int(i%9)*7)),
			kv.Batch{Delete: []kv.Target{record("ns", fmt.Sprint("record ", (i+3)%40))}},
			kv.Batch{Add: []kv.Add{{Target: counter("c"), Delta: 1, Limit: 1 << 40}}},
		)
	}
}

// tree is a copy of a directory's files, without the zeros at the end of the files that Badger preallocates.
type tree map[string]struct {
	data []byte
	size int64
}

func readTree(t *testing.T, dir string) tree {
	t.Helper()
	files := tree{}
	must(t, filepath.WalkDir(dir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "lock" {
			return err
		}
		rel, _ := filepath.Rel(dir, name)
		f := files[rel]
		f.data, f.size, err = readSparse(name)
		files[rel] = f
		return err
	}))
	return files
}

// readSparse reads a file up to its last byte that is not zero. It skips the hole at the end, which can have 128 MiB.
func readSparse(name string) (data []byte, size int64, err error) {
	f, err := os.Open(name)
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	if size, err = f.Seek(0, io.SeekEnd); err != nil {
		return nil, 0, err
	}
	end := int64(0)
	for {
		start, err := f.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) { // no more data
			break
		}
		if err == nil {
			end, err = f.Seek(start, unix.SEEK_HOLE)
		}
		if err != nil {
			return nil, 0, err
		}
	}
	data = make([]byte, end)
	_, err = f.ReadAt(data, 0)
	return bytes.TrimRight(data, "\x00"), size, err
}

// write creates a directory with these files. If the store was open when they were copied, that is what a crash would have
// left.
func (files tree) write(t *testing.T) string {
	t.Helper()
	dir := keystoretest.TempDir(t)
	for name, f := range files {
		name = filepath.Join(dir, name)
		must(t, os.MkdirAll(filepath.Dir(name), 0o700))
		must(t, os.WriteFile(name, f.data, 0o600))
		must(t, os.Truncate(name, f.size))
	}
	return dir
}

// mustBeDamaged checks that a store with these files does not open.
func (files tree) mustBeDamaged(t *testing.T, what string) {
	t.Helper()
	s, err := kv.OpenStore(kv.StoreConfig{Dir: files.write(t)})
	if !errors.Is(err, kv.ErrDamaged) {
		t.Errorf("opening %s: got %v, want %v", what, err, kv.ErrDamaged)
	}
	if err == nil {
		must(t, s.Close())
	}
}

type damage struct {
	name string
	do   func(t *testing.T, file string)
}

// damages returns ways to damage a file: deleting it, and flipping a bit or truncating the file at several offsets.
func (files tree) damages(name string) []damage {
	size := min(files[name].size, int64(len(files[name].data))+16) // the rest are zeros
	all := []damage{{"deleted", func(t *testing.T, file string) { must(t, os.Remove(file)) }}}
	random := rand.New(rand.NewPCG(1, uint64(size)))
	offsets := []int64{0, 7, size / 2, size - 5, size - 1, random.Int64N(size), random.Int64N(size)}
	for _, offset := range seedtest.Size(offsets[1:4], offsets) {
		if offset < 0 || offset >= size {
			continue
		}
		all = append(all, damage{fmt.Sprint("bit flipped at ", offset), func(t *testing.T, file string) { flipBit(t, file, offset) }},
			damage{fmt.Sprint("truncated at ", offset), func(t *testing.T, file string) { must(t, os.Truncate(file, offset)) }})
	}
	return all
}

func flipBit(t *testing.T, file string, offset int64) {
	t.Helper()
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	must(t, err)
	var b [1]byte
	_, err = f.ReadAt(b[:], offset)
	must(t, err)
	b[0] ^= 1 << (offset % 8)
	_, err = f.WriteAt(b[:], offset)
	must(t, errors.Join(err, f.Close()))
}

// TestDamageToClosedStoreIsDetected damages each file of a closed store. OpenStore must name the file, or find the same state.
func TestDamageToClosedStoreIsDetected(t *testing.T) {
	t.Parallel()
	dir := keystoretest.TempDir(t)
	for _, last := range []uint64{60, 80} { // the second time, there are tables and a new log
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
		must(t, err)
		fill(t, s, s.Applied()+1, last)
		must(t, s.Close())
	}
	_, want := openStore(t, readTree(t, dir).write(t)).StateHash()
	refused := 0
	files := readTree(t, dir)
	for file := range files {
		for _, d := range files.damages(file) {
			damaged := files.write(t)
			d.do(t, filepath.Join(damaged, file))
			s, err := kv.OpenStore(kv.StoreConfig{Dir: damaged})
			if err != nil {
				refused++
				if !errors.Is(err, kv.ErrDamaged) || !strings.Contains(err.Error(), filepath.Base(file)) {
					t.Errorf("%s, %s: the error does not name the file: %v", file, d.name, err)
				}
				continue
			}
			if index, hash := s.StateHash(); index != 80 || hash != want {
				t.Errorf("%s, %s: the store opened with index %d and another state", file, d.name, index)
			}
			must(t, s.Close())
		}
	}
	if refused == 0 {
		t.Error("no damage was detected")
	}
}

// crashedStore returns the files of a store that was not closed. They have tables and a value log up to index 60, a mark at
// index 70, and a log up to index 80.
func crashedStore(t *testing.T) (files tree, hash [32]byte) {
	t.Helper()
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	fill(t, s, 1, 60)
	must(t, s.Close())
	s = openStore(t, dir)
	fill(t, s, 61, 70)
	must(t, s.FlushAndWriteMark())
	fill(t, s, 71, 80)
	_, hash = s.StateHash()
	return readTree(t, dir), hash
}

// TestDamageAfterCrashIsDetected damages each file of a store that was not closed. Changes after the mark may be lost; applying
// them again must lead to the same state.
//
//suite:norace
func TestDamageAfterCrashIsDetected(t *testing.T) {
	t.Parallel()
	files, want := crashedStore(t)
	refused := map[string]int{}
	for file := range files {
		for _, d := range files.damages(file) {
			damaged := files.write(t)
			d.do(t, filepath.Join(damaged, file))
			s, err := kv.OpenStore(kv.StoreConfig{Dir: damaged})
			if err != nil {
				refused[filepath.Ext(file)]++
				if !errors.Is(err, kv.ErrDamaged) {
					t.Errorf("%s, %s: got %v, want %v", file, d.name, err, kv.ErrDamaged)
				}
				continue
			}
			if s.Applied() < 70 {
				t.Errorf("%s, %s: the store opened with index %d, but its mark is at 70", file, d.name, s.Applied())
			}
			fill(t, s, s.Applied()+1, 80)
			if _, hash := s.StateHash(); hash != want {
				t.Errorf("%s, %s: applying the lost entries again leads to another state", file, d.name)
			}
			must(t, s.Close())
		}
	}
	for _, ext := range []string{".sst", ".vlog", ".mem", ""} {
		if refused[ext] == 0 {
			t.Errorf("no damage to a *%s file was detected", ext)
		}
	}
}

// TestChangedRowsAreDetected changes rows through Badger, so that all of Badger's checksums are correct.
//
//suite:norace
func TestChangedRowsAreDetected(t *testing.T) {
	t.Parallel()
	files, _ := crashedStore(t)
	key := append([]byte("r"), record("ns", "record 39").Path...)
	state := []byte("s")
	value := func(txn *badger.Txn, key []byte) []byte {
		item, err := txn.Get(key)
		must(t, err)
		v, err := item.ValueCopy(nil)
		must(t, err)
		return v
	}
	for name, tamper := range map[string]func(*badger.Txn) error{
		"a changed value": func(txn *badger.Txn) error { return txn.Set(key, append(value(txn, key), 'x')) },
		"a changed revision": func(txn *badger.Txn) error {
			v := value(txn, key)
			v[7]--
			return txn.Set(key, v)
		},
		"a missing row":             func(txn *badger.Txn) error { return txn.Delete(key) },
		"an additional row":         func(txn *badger.Txn) error { return txn.Set(append(key, key[1:17]...), value(txn, key)) },
		"a row with an invalid key": func(txn *badger.Txn) error { return txn.Set([]byte("invalid"), value(txn, key)) },
		"a store without its state": func(txn *badger.Txn) error { return txn.Delete(state) },
		"a store with another state": func(txn *badger.Txn) error {
			v := value(txn, state)
			v[8] ^= 1
			return txn.Set(state, v)
		},
	} {
		dir := files.write(t)
		opt := badger.DefaultOptions(filepath.Join(dir, "gen-000001")).WithLogger(nil).WithCompression(options.None).WithBlockCacheSize(0)
		db, err := badger.Open(opt.WithMemTableSize(16 << 20))
		must(t, err)
		must(t, errors.Join(db.Update(tamper), db.Close()))
		readTree(t, dir).mustBeDamaged(t, name)
	}
}

// TestReadingLostFilesStopsTheStore truncates the tables of an open store. Reading the mapped files then causes a fault that
// would kill the process. Each read must return it as an error instead, and the store must stop.
func TestReadingLostFilesStopsTheStore(t *testing.T) {
	for name, read := range map[string]func(*kv.Tx) error{
		"Get":  func(tx *kv.Tx) error { _, _, err := tx.Get(kv.K("ns", "n")); return err },
		"Scan": func(tx *kv.Tx) error { _, err := scan(tx, kv.K("ns")); return err },
	} {
		dir, held := keystoretest.TempDir(t), newKeys(t)
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
		must(t, err)
		update(t, kv.New(s, &localLog{store: s}, held), func(tx *kv.Tx) { tx.Put(kv.K("ns", "n"), []byte("v")) })
		must(t, s.Close())
		s = openStore(t, dir)
		ended := make(chan error, 1)
		go func() { ended <- s.Run(t.Context()) }()
		tables, err := filepath.Glob(filepath.Join(dir, "gen-*", "*.sst"))
		if err != nil || len(tables) == 0 {
			t.Fatalf("the store has the tables %v, error %v; want at least one", tables, err)
		}
		for _, table := range tables {
			must(t, os.Truncate(table, 0))
		}
		err = kv.New(s, &localLog{store: s}, held).View(t.Context(), read)
		if !errors.Is(err, kv.ErrStopped) || !errors.Is(err, kv.ErrDamaged) {
			t.Errorf("%s: got %v, want %v", name, err, kv.ErrStopped)
		}
		select {
		case err := <-ended:
			if !errors.Is(err, kv.ErrDamaged) {
				t.Errorf("%s: Run has returned %v, want %v", name, err, kv.ErrDamaged)
			}
		case <-time.After(time.Minute):
			t.Errorf("%s: Run has not returned", name)
		}
	}
}

// TestStoreOfAnotherClusterIsRefused combines a store's mark with the rows of another cluster's store that has applied more
// changes.
func TestStoreOfAnotherClusterIsRefused(t *testing.T) {
	var trees [2]tree
	for i := range trees {
		dir := keystoretest.TempDir(t)
		s := openStore(t, dir)
		apply(t, s, uint64(i+1), put(record("cluster", fmt.Sprint(i)), "v"))
		must(t, s.FlushAndWriteMark())
		trees[i] = readTree(t, dir)
	}
	trees[1]["mark"] = trees[0]["mark"]
	trees[1].mustBeDamaged(t, "the rows of another cluster")
}
