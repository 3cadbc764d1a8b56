package kv_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"warder/internal/testkit/seedtest"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// model is a simple implementation of the state machine with maps.
type model struct {
	revision uint64
	rows     map[kv.Target]modelRow
	records  map[kv.Target]int // number of records below each prefix
}

type modelRow struct {
	revision uint64
	count    int64 // of a counter
}

func newModel() *model {
	return &model{rows: map[kv.Target]modelRow{}, records: map[kv.Target]int{}}
}

// apply does what docs/develop/formats.md, "Batch", describes.
func (m *model) apply(b kv.Batch) kv.Result {
	for i, c := range b.If {
		if m.rows[c.Target].revision != c.Revision {
			return kv.Result{Status: kv.StatusConflict, Failed: i}
		}
	}
	counters := map[kv.Target]int64{}
	for i, a := range b.Add {
		if _, ok := counters[a.Target]; !ok {
			counters[a.Target] = m.rows[a.Target].count
		}
		if counters[a.Target] += a.Delta; a.Delta >= 0 && counters[a.Target] > a.Limit ||
			a.Delta < 0 && counters[a.Target] < a.Limit {
			return kv.Result{Status: kv.StatusLimit, Failed: i}
		}
	}
	m.revision++
	for _, p := range b.Put {
		created := 0
		if _, ok := m.rows[p.Target]; !ok {
			created = 1
		}
		m.changePrefixes(p.Target, created)
		m.rows[p.Target] = modelRow{revision: m.revision}
	}
	for _, t := range b.Delete {
		if _, ok := m.rows[t]; ok {
			if t.Space == kv.SpaceRecord {
				m.changePrefixes(t, -1)
			}
			delete(m.rows, t)
		}
	}
	for _, a := range b.Add {
		m.rows[a.Target] = modelRow{revision: m.revision, count: m.rows[a.Target].count + a.Delta}
	}
	return kv.Result{Status: kv.StatusOK, Revision: m.revision}
}

func (m *model) changePrefixes(t kv.Target, delta int) {
	for n := 16; n < len(t.Path); n += 16 {
		p := kv.Target{Space: kv.SpacePrefix, Path: t.Path[:n]}
		m.records[p] += delta
		m.rows[p] = modelRow{revision: m.revision}
		if m.records[p] == 0 {
			delete(m.rows, p)
		}
	}
}

func drawTarget(t *rapid.T, space kv.Space) kv.Target {
	parts := rapid.SliceOfN(rapid.SampledFrom([]string{"a", "b"}), 1, 3).Draw(t, "path")
	return kv.Target{Space: space, Path: path(parts...)}
}

func (m *model) drawBatch(t *rapid.T) kv.Batch {
	var b kv.Batch
	seen := map[kv.Target]bool{}
	for range rapid.IntRange(0, 2).Draw(t, "number of preconditions") {
		target := drawTarget(t, rapid.SampledFrom([]kv.Space{kv.SpaceRecord, kv.SpacePrefix, kv.SpaceCounter}).Draw(t, "space"))
		revision := m.rows[target].revision
		if rapid.IntRange(0, 7).Draw(t, "conflict") == 0 {
			revision++
		}
		b.If = append(b.If, kv.Precondition{Target: target, Revision: revision})
	}
	for range rapid.IntRange(0, 3).Draw(t, "number of puts") {
		target := drawTarget(t, kv.SpaceRecord)
		if !seen[target] {
			b.Put = append(b.Put, kv.Put{Target: target, Sealed: rapid.SliceOfN(rapid.Byte(), 33, 200).Draw(t, "value")})
		}
		seen[target] = true
	}
	for range rapid.IntRange(0, 2).Draw(t, "number of deletes") {
		target := drawTarget(t, rapid.SampledFrom([]kv.Space{kv.SpaceRecord, kv.SpaceRecord, kv.SpaceCounter}).Draw(t, "space"))
		if !seen[target] {
			b.Delete = append(b.Delete, target)
		}
		seen[target] = true
	}
	for range rapid.IntRange(0, 2).Draw(t, "number of adds") {
		target := drawTarget(t, kv.SpaceCounter)
		if !seen[target] {
			b.Add = append(b.Add, kv.Add{Target: target, Delta: rapid.Int64Range(-3, 5).Draw(t, "delta"), Limit: rapid.Int64Range(-2, 9).Draw(t, "limit")})
		}
	}
	return b
}

// TestApplyMatchesModel applies random batches to a model and to two stores, which group the batches into entries differently.
// Results and state must be the same.
func TestApplyMatchesModel(t *testing.T) {
	t.Parallel()
	if err := flag.Set("rapid.checks", "25"); err != nil { // each check opens three stores
		t.Fatal(err)
	}
	root := keystoretest.TempDir(t)
	round := 0
	seedtest.Check(t, func(rt *rapid.T) {
		round++
		dir := filepath.Join(root, fmt.Sprint(round))
		grouped, single, m := open(rt, dir+"grouped"), open(rt, dir+"single"), newModel()
		defer closeAndRemove(rt, single, dir+"single")
		groupedIndex, singleIndex := uint64(0), uint64(0)
		for range rapid.IntRange(1, 6).Draw(rt, "number of entries") {
			var entries [][]byte
			var want []kv.Result
			for range rapid.IntRange(0, 5).Draw(rt, "number of batches") {
				b := m.drawBatch(rt)
				entry, err := b.Encode()
				if err != nil {
					rt.Fatal(err)
				}
				entries = append(entries, entry)
				want = append(want, m.apply(b))
				singleIndex++
				if _, err := single.Apply(singleIndex, [][]byte{entry}); err != nil {
					rt.Fatal(err)
				}
			}
			groupedIndex += uint64(rapid.IntRange(1, 3).Draw(rt, "gap between indexes"))
			got, err := grouped.Apply(groupedIndex, entries)
			if err != nil {
				rt.Fatal(err)
			}
			for i := range want {
				if !bytes.Equal(got[i], want[i].Encode()) {
					r, _ := kv.DecodeResult(got[i])
					rt.Fatalf("batch %d: got %+v, want %+v", i, r, want[i])
				}
			}
		}
		_, want := grouped.StateHash()
		if _, hash := single.StateHash(); hash != want {
			rt.Fatal("the state depends on how batches are grouped")
		}
		if err := grouped.Close(); err != nil {
			rt.Fatal(err)
		}
		grouped = open(rt, dir+"grouped")
		defer closeAndRemove(rt, grouped, dir+"grouped")
		if _, hash := grouped.StateHash(); hash != want {
			rt.Fatal("the state has changed after a restart")
		}
		m.checkStore(rt, grouped)
	})
}

// checkStore compares all rows with the model. It uses preconditions, and limits that accept only one value of a counter.
func (m *model) checkStore(rt *rapid.T, s *kv.Store) {
	var b kv.Batch
	for _, parts := range pathsOfModel() {
		for _, target := range []kv.Target{record(parts...), prefix(parts...), counter(parts...)} {
			b.If = append(b.If, kv.Precondition{Target: target, Revision: m.rows[target].revision})
		}
		c := counter(parts...)
		n := m.rows[c].count
		b.Add = append(b.Add, kv.Add{Target: c, Delta: 0, Limit: n}, kv.Add{Target: c, Delta: -1, Limit: n - 1})
	}
	entry, err := b.Encode()
	if err != nil {
		rt.Fatal(err)
	}
	got, err := s.Apply(1<<40, [][]byte{entry})
	if err != nil {
		rt.Fatal(err)
	}
	switch r, _ := kv.DecodeResult(got[0]); r.Status {
	case kv.StatusOK:
	case kv.StatusConflict:
		rt.Fatalf("row %v is not at revision %d", b.If[r.Failed].Target, b.If[r.Failed].Revision)
	default:
		rt.Fatalf("counter %v is not %d", b.Add[r.Failed].Target, m.rows[b.Add[r.Failed].Target].count)
	}
}

// pathsOfModel returns all paths that drawTarget can return.
func pathsOfModel() (all [][]string) {
	longest := [][]string{nil}
	for range 3 {
		var longer [][]string
		for _, parts := range longest {
			longer = append(longer, append(slices.Clone(parts), "a"), append(slices.Clone(parts), "b"))
		}
		all, longest = append(all, longer...), longer
	}
	return all
}

func open(rt *rapid.T, dir string) *kv.Store {
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	if err != nil {
		rt.Fatal(err)
	}
	return s
}

func closeAndRemove(rt *rapid.T, s *kv.Store, dir string) {
	if err := errors.Join(s.Close(), os.RemoveAll(dir)); err != nil {
		rt.Error(err)
	}
}

// largeEntry returns an entry that does not fit into one Badger transaction. Two batches fill the first transaction; the second
// one gets the largest value.
func largeEntry() (batches []kv.Batch) {
	for n := range 2 {
		var b kv.Batch
		for i := range kv.MaxOperations {
			b.Put = append(b.Put, kv.Put{Target: record("ns", fmt.Sprint(n, i)), Sealed: bytes.Repeat([]byte{1}, 127)})
		}
		batches = append(batches, b)
	}
	return append(batches, put(record("x"), string(make([]byte, 1<<20))))
}

// TestFullDiskDuringLargeEntry simulates a disk that is full in the middle of a large entry. The store must stop. After a
// restart, it must apply the rest of the entry and reach the same state as a store that has applied each batch as an entry of
// its own.
func TestFullDiskDuringLargeEntry(t *testing.T) {
	t.Parallel()
	dir := keystoretest.TempDir(t)
	calls, full := 0, 0
	free := func(string) (uint64, error) {
		if calls++; calls == full {
			return 1 << 20, nil
		}
		return 1 << 40, nil
	}
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir, Free: free})
	must(t, err)
	apply(t, s, 1, put(record("first"), "v"))
	entry := encode(t, largeEntry()...)
	full = calls + 2
	if _, err := s.Apply(2, entry); !errors.Is(err, kv.ErrStopped) || !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("applying an entry to a full disk: got %v, want %v", err, kv.ErrStopped)
	}
	if _, err := s.Apply(3, nil); !errors.Is(err, kv.ErrStopped) {
		t.Errorf("applying another entry after a fault: got %v, want %v", err, kv.ErrStopped)
	}
	if s.Applied() != 1 {
		t.Errorf("applied up to index %d, want 1, because entry 2 is incomplete", s.Applied())
	}
	must(t, s.Close())
	s = openStore(t, dir)
	answers, err := s.Apply(2, entry)
	must(t, err)
	results := decode(t, answers)
	if last := results[len(results)-1]; results[0].Status != kv.StatusReplayed || last.Status != kv.StatusOK || last.Revision != 4 || s.Applied() != 2 {
		t.Errorf("after a restart: first result %+v, last result %+v, applied up to index %d", results[0], last, s.Applied())
	}
	other := newStore(t)
	for i, b := range append([]kv.Batch{put(record("first"), "v")}, largeEntry()...) {
		apply(t, other, uint64(i+1), b)
	}
	_, want := other.StateHash()
	if _, hash := s.StateHash(); hash != want {
		t.Error("an interrupted entry leads to another state")
	}
}

func TestMalformedEntryDoesNotAffectOthers(t *testing.T) {
	s := newStore(t)
	valid := encode(t, put(record("a"), "v"))[0]
	entries := [][]byte{
		nil, {}, {0}, {16}, valid[:len(valid)-1], append(bytes.Clone(valid), 0), make([]byte, kv.MaxBatchSize+1),
		append([]byte{1}, bytes.Repeat([]byte{0xff}, 8)...),
	}
	answers, err := s.Apply(1, append(entries, valid))
	must(t, err)
	for i, r := range decode(t, answers) {
		want := kv.StatusMalformed
		if i == len(entries) {
			want = kv.StatusOK
		}
		if r.Status != want {
			t.Errorf("entry %d: got %v, want %v", i, r.Status, want)
		}
	}
}

func TestCounterLimits(t *testing.T) {
	s := newStore(t)
	c := counter("c")
	steps := []struct {
		delta, limit int64
		want         kv.Status
	}{
		{5, 5, kv.StatusOK}, {1, 5, kv.StatusLimit}, {0, 5, kv.StatusOK}, {-5, 0, kv.StatusOK}, {-1, 0, kv.StatusLimit},
		{math.MaxInt64, math.MaxInt64, kv.StatusOK}, {1, math.MaxInt64, kv.StatusLimit},
		{-math.MaxInt64, 0, kv.StatusOK}, {math.MinInt64, math.MinInt64, kv.StatusOK}, {-1, math.MinInt64, kv.StatusLimit},
	}
	for i, step := range steps {
		r := apply(t, s, uint64(i+1), kv.Batch{Add: []kv.Add{{Target: c, Delta: step.delta, Limit: step.limit}}})
		if r[0].Status != step.want {
			t.Errorf("step %d: got %v, want %v", i, r[0].Status, step.want)
		}
	}
}

func TestWatermarkOnlyIncreases(t *testing.T) {
	s := newStore(t)
	put := func(number byte, data string) kv.Batch {
		return kv.Batch{Put: []kv.Put{{Target: kv.Target{Space: kv.SpaceWatermark, Path: path("log")}, Sealed: append([]byte{0, 0, 0, 0, 0, 0, 0, number}, data...)}}}
	}
	results := apply(t, s, 1, put(5, "five"), put(4, "four"), put(5, "another"), put(6, "six"), put(0, ""))
	for i, want := range []kv.Status{kv.StatusOK, kv.StatusLimit, kv.StatusLimit, kv.StatusOK, kv.StatusLimit} {
		if results[i].Status != want {
			t.Errorf("change %d: got %v, want %v", i, results[i].Status, want)
		}
	}
}
