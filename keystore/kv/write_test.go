package kv_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// startWriter calls s.Run in the background until the test ends or stop is called. stop returns the error of Run.
func startWriter(t testing.TB, s *kv.Store) (stop func() error) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	stop = sync.OnceValue(func() error { cancel(); return <-ended })
	t.Cleanup(func() {
		if err := stop(); err != nil && !errors.Is(err, kv.ErrStopped) {
			t.Error(err)
		}
	})
	return stop
}

// contentOf returns the records below a prefix, each read by Scan and by Get.
func contentOf(t *testing.T, tx *kv.Tx, prefix kv.Key) map[string]string {
	t.Helper()
	content := map[string]string{}
	for item, err := range tx.Scan(prefix) {
		must(t, err)
		value, rev, err := tx.Get(item.Key)
		must(t, err)
		if !bytes.Equal(value, item.Value) || rev != item.Rev {
			t.Errorf("%v: Scan returns revision %d, Get returns %d", item.Key, item.Rev, rev)
		}
		content[item.Key.String()] = fmt.Sprintf("%x at %d", value, rev)
	}
	return content
}

// TestViewsStayConsistentWhileChangesAreWritten opens nested views between random changes and flushes. Each view must always
// show what it showed when it was opened.
func TestViewsStayConsistentWhileChangesAreWritten(t *testing.T) {
	t.Parallel()
	db, _, _ := openDB(t)
	store := db.Store()
	startWriter(t, store)
	random := rand.New(rand.NewPCG(5, 6))
	current := map[string]string{}
	change := func() {
		update(t, db, func(tx *kv.Tx) {
			for range 1 + random.IntN(4) {
				name := fmt.Sprint(random.IntN(30))
				if random.IntN(3) == 0 {
					tx.Delete(kv.K("ns", name))
				} else {
					tx.Put(kv.K("ns", name), bytes.Repeat([]byte(name), random.IntN(200)))
				}
			}
		})
		must(t, db.View(t.Context(), func(tx *kv.Tx) error { current = contentOf(t, tx, kv.K("ns")); return nil }))
	}
	var view func(depth int)
	view = func(depth int) {
		must(t, db.View(t.Context(), func(tx *kv.Tx) error {
			want := maps.Clone(current)
			for round := range 6 {
				if got := contentOf(t, tx, kv.K("ns")); !maps.Equal(got, want) {
					t.Fatalf("depth %d, round %d: the view shows %v, want %v", depth, round, got, want)
				}
				change()
				switch random.IntN(4) {
				case 0:
					must(t, store.Flush())
				case 1:
					must(t, store.FlushAndWriteMark())
				case 2:
					if depth < 3 {
						view(depth + 1)
					}
				}
			}
			return nil
		}))
	}
	for range 8 {
		view(0)
	}
	if _, _, err := kv.VerifySnapshot(bytes.NewReader(snapshotOf(t, store))); err != nil {
		t.Error(err)
	}
}

// manyRows returns an entry with more rows than Badger allows in a transaction, although their total size would be allowed, and
// an entry that deletes them.
func manyRows() (puts, deletes []kv.Batch) {
	for n := range 4 {
		var put, remove kv.Batch
		for i := range kv.MaxOperations {
			c := counter(fmt.Sprint(n, "c", i))
			put.Add = append(put.Add, kv.Add{Target: c, Delta: 1, Limit: 1})
			remove.Delete = append(remove.Delete, c)
		}
		puts, deletes = append(puts, put), append(deletes, remove)
	}
	var put, remove kv.Batch
	for i := range 3900 {
		r := record(fmt.Sprint(i), "deep", "record")
		put.Put = append(put.Put, kv.Put{Target: r, Sealed: sealed("")})
		remove.Delete = append(remove.Delete, r)
	}
	return append(puts, put), append(deletes, remove)
}

// TestBackgroundWriterChangesNoResult applies the same entries to a store that writes in the background and to one that does
// not. Results and state must be the same, also after a restart.
func TestBackgroundWriterChangesNoResult(t *testing.T) {
	t.Parallel()
	dir := keystoretest.TempDir(t)
	direct := newStore(t)
	buffered, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	stop := startWriter(t, buffered)
	puts, deletes := manyRows()
	for i, entry := range [][]kv.Batch{puts, deletes, largeEntry()} {
		a, b := apply(t, direct, uint64(i+1), entry...), apply(t, buffered, uint64(i+1), entry...)
		for n := range a {
			if a[n].Status != kv.StatusOK || a[n] != b[n] {
				t.Errorf("entry %d, batch %d: %+v and %+v", i+1, n, a[n], b[n])
			}
		}
	}
	for i := uint64(4); i <= 16; i++ {
		fill(t, direct, i, i)
		fill(t, buffered, i, i)
		_, want := direct.StateHash()
		if _, hash := buffered.StateHash(); hash != want {
			t.Fatalf("entry %d leads to another state", i)
		}
	}
	must(t, errors.Join(stop(), buffered.Close()))
	index, want := direct.StateHash()
	if got, hash := openStore(t, dir).StateHash(); got != index || hash != want {
		t.Errorf("after a restart: index %d, want %d; same state: %v", got, index, hash == want)
	}
}

// TestFaultInBackgroundStopsTheStore simulates a full disk while only the background writer uses it. Run must return the fault,
// and the store must refuse everything afterwards.
func TestFaultInBackgroundStopsTheStore(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
		if full.Load() {
			return 0, nil
		}
		return 1 << 40, nil
	}})
	must(t, err)
	ended := make(chan error, 1)
	go func() { ended <- s.Run(t.Context()) }()
	fill(t, s, 1, 1)
	must(t, s.Flush())
	full.Store(true)
	_, err = s.Apply(2, encode(t, put(record("a"), "v")))
	if err == nil {
		err = <-ended
	}
	if !errors.Is(err, kv.ErrStopped) {
		t.Errorf("writing to a full disk: got %v, want %v", err, kv.ErrStopped)
	}
	if _, err := s.Apply(3, nil); !errors.Is(err, kv.ErrStopped) {
		t.Errorf("Apply after the fault: got %v, want %v", err, kv.ErrStopped)
	}
	if err := s.Flush(); !errors.Is(err, kv.ErrStopped) {
		t.Errorf("Flush after the fault: got %v, want %v", err, kv.ErrStopped)
	}
	must(t, s.Close())
	if s := openStore(t, dir); s.Applied() != 1 {
		t.Errorf("after a restart: index %d, want 1", s.Applied())
	}
}

// The tests below run in virtual time (testing/synctest), so that the background writer only writes when the test waits.

func keyringBatch(sealed string) kv.Batch {
	return kv.Batch{Put: []kv.Put{{Target: kv.Target{Space: kv.SpaceKeyring}, Sealed: []byte(sealed)}}}
}

// TestKeyringIsOnDiskBeforeItIsVisible changes the keyring while another change waits in the write buffer.
func TestKeyringIsOnDiskBeforeItIsVisible(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		var s *kv.Store
		writing := false
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
			if writing {
				if _, rev, err := s.SealedKeyring(); rev != 0 || err != nil {
					t.Errorf("the keyring is visible before it is written: revision %d, error %v", rev, err)
				}
			}
			return 1 << 40, nil
		}})
		must(t, err)
		defer func() { must(t, s.Close()) }()
		stop := startWriter(t, s)
		synctest.Wait()
		apply(t, s, 1, put(record("a"), "v"))
		if disk := openStore(t, readTree(t, dir).write(t)); disk.Applied() != 0 {
			t.Fatalf("the disk already has index %d, so this test cannot show anything", disk.Applied())
		}
		writing = true
		apply(t, s, 2, keyringBatch("keyring"))
		writing = false
		crashed := openStore(t, readTree(t, dir).write(t))
		if got, _, err := crashed.SealedKeyring(); err != nil || string(got) != "keyring" {
			t.Errorf("keyring on disk: got %q, error %v", got, err)
		}
		must(t, stop())
	})
}

// TestNoChangeIsWrittenWithoutEarlierOnes makes one flush of the write buffer fail, just before a change that must be written
// immediately. That change must fail too.
func TestNoChangeIsWrittenWithoutEarlierOnes(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		full := false
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
			if full {
				full = false
				return 0, nil
			}
			return 1 << 40, nil
		}})
		must(t, err)
		stop := startWriter(t, s)
		synctest.Wait()
		apply(t, s, 1, put(record("a"), "v"))
		full = true
		if _, err := s.Apply(2, encode(t, keyringBatch("keyring"))); !errors.Is(err, kv.ErrStopped) || full {
			t.Errorf("a change after one that could not be written: got %v; want %v", err, kv.ErrStopped)
		}
		if err := errors.Join(stop(), s.Close()); !errors.Is(err, kv.ErrStopped) {
			t.Errorf("closing a store that has failed: got %v; want %v", err, kv.ErrStopped)
		}
	})
	if s := openStore(t, dir); s.Applied() != 0 {
		t.Errorf("after a restart: index %d, want 0", s.Applied())
	}
}

// TestChangeDuringTheLastFlushIsWritten applies changes while Run writes for the last time. Like every change after Run, they
// must wait for the disk.
func TestChangeDuringTheLastFlushIsWritten(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		var s *kv.Store
		var ending atomic.Bool
		var late sync.WaitGroup
		next := uint64(2) // guarded by the store, which calls Free for one write at a time
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
			if ending.Load() && next < 6 { // during each write, because the test does not know which one is the last
				index := next
				next++
				late.Go(func() { apply(t, s, index, put(record("late"), fmt.Sprint(index))) })
				for range 100_000 { // enough time for a change that does not wait
					runtime.Gosched()
				}
			}
			return 1 << 40, nil
		}})
		must(t, err)
		defer func() { must(t, s.Close()) }()
		stop := startWriter(t, s)
		synctest.Wait()
		apply(t, s, 1, put(record("a"), "v"))
		ending.Store(true)
		must(t, stop())
		ending.Store(false)
		late.Wait()
		if disk := openStore(t, readTree(t, dir).write(t)); disk.Applied() != s.Applied() {
			t.Errorf("after Run has returned, the disk has index %d, want %d", disk.Applied(), s.Applied())
		}
	})
}

// TestMarkCountsOnlyWrittenChanges applies a second change while the first one is written, and then simulates a crash. The mark
// must count only the first change. If it counted both, the next start would report lost data. If it counted none, a loss of
// the first change would go unnoticed.
func TestMarkCountsOnlyWrittenChanges(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		var duringWrite func()
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
			if change := duringWrite; change != nil {
				duringWrite = nil
				change()
			}
			return 1 << 40, nil
		}})
		must(t, err)
		defer func() { must(t, s.Close()) }()
		stop := startWriter(t, s)
		synctest.Wait()
		apply(t, s, 1, put(record("a"), "v"))
		duringWrite = func() { apply(t, s, 2, put(record("b"), "v")) }
		before := readTree(t, dir)
		must(t, s.FlushAndWriteMark())
		after := readTree(t, dir)
		if disk := openStore(t, after.write(t)); disk.Applied() != 1 || s.Applied() != 2 {
			t.Errorf("the disk has index %d and the store %d, want 1 and 2", disk.Applied(), s.Applied())
		}
		before["mark"] = after["mark"]
		before.mustBeDamaged(t, "a store that lacks a change which the mark counts")
		must(t, stop())
	})
}

// TestViewsDuringFlush changes records while their previous version is being written to disk. A new view must show the new
// version, and an older view the previous one.
func TestViewsDuringFlush(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		var duringWrite func()
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
			if check := duringWrite; check != nil {
				duringWrite = nil
				check()
			}
			return 1 << 40, nil
		}})
		must(t, err)
		defer func() { must(t, s.Close()) }()
		db := kv.New(s, &localLog{store: s}, newKeys(t))
		stop := startWriter(t, s)
		synctest.Wait()
		a, b, c := kv.K("ns", "a"), kv.K("ns", "b"), kv.K("ns", "c")
		update(t, db, func(tx *kv.Tx) { tx.Put(a, []byte("1")); tx.Put(b, []byte("1")); tx.Put(c, []byte("1")) })
		want := func(when string, tx *kv.Tx, records ...string) {
			t.Helper()
			if got, err := scan(tx, kv.K("ns")); err != nil || !slices.Equal(got, records) {
				t.Errorf("%s: the view shows %v, error %v; want %v", when, got, err, records)
			}
		}
		must(t, db.View(t.Context(), func(older *kv.Tx) error {
			check := func(when string) {
				t.Helper()
				want(when, older, "ns/a=1", "ns/b=1", "ns/c=1")
				must(t, db.View(t.Context(), func(tx *kv.Tx) error { want(when, tx, "ns/a=2", "ns/c=2"); return nil }))
			}
			duringWrite = func() {
				update(t, db, func(tx *kv.Tx) { tx.Put(a, []byte("2")); tx.Delete(b) })
				check("during the write")
			}
			update(t, db, func(tx *kv.Tx) { tx.Put(c, []byte("2")) })
			must(t, s.Flush())
			check("after the write")
			must(t, s.Flush())
			check("after the next write")
			return nil
		}))
		must(t, stop())
	})
}

// TestWriteBufferIsLimited blocks the disk. After some megabytes, Apply must wait for it.
func TestWriteBufferIsLimited(t *testing.T) {
	dir := keystoretest.TempDir(t)
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		var blocked atomic.Bool
		s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: func(string) (uint64, error) {
			if blocked.Load() {
				<-release
			}
			return 1 << 40, nil
		}})
		must(t, err)
		defer func() { must(t, s.Close()) }()
		stop := startWriter(t, s)
		synctest.Wait()
		blocked.Store(true)
		var applied atomic.Int64
		done := make(chan struct{})
		go func() {
			defer close(done)
			for i := range uint64(64) {
				apply(t, s, i+1, put(record(fmt.Sprint(i)), strings.Repeat("x", 1<<19)))
				applied.Add(1)
			}
		}()
		synctest.Wait() // until Apply waits for the disk
		if n := applied.Load(); n == 0 || n > 32 {
			t.Errorf("Apply has accepted %d changes of 512 KiB while the disk was blocked", n)
		}
		blocked.Store(false)
		close(release)
		<-done
		must(t, stop())
	})
}
