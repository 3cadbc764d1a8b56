package kv_test

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"reflect"
	"strings"
	"testing"

	"warder/keystore/kv"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/batch.txt again")

// vectors are the batches whose encodings are in testdata/batch.txt.
func vectors() map[string]kv.Batch {
	r, p, c, w := record("ns", "a"), prefix("ns"), counter("c"), kv.Target{Space: kv.SpaceWatermark, Path: path("w")}
	ring := kv.Target{Space: kv.SpaceKeyring}
	return map[string]kv.Batch{
		"empty":     {},
		"put":       {Put: []kv.Put{{Target: r, Sealed: sealed("value")}}},
		"keyring":   {If: []kv.Precondition{{Target: ring, Revision: 2}}, Put: []kv.Put{{Target: ring, Sealed: []byte("ring")}}},
		"floor":     {Put: []kv.Put{{Target: kv.Target{Space: kv.SpaceFloor}, Sealed: []byte{0, 0, 0, 2}}}},
		"watermark": {Put: []kv.Put{{Target: w, Sealed: []byte("\x00\x00\x00\x00\x00\x00\x00\x05data")}}},
		"everything": {
			If:     []kv.Precondition{{Target: r, Revision: 1}, {Target: p, Revision: 1 << 40}, {Target: c}},
			Put:    []kv.Put{{Target: r, Sealed: sealed("")}},
			Delete: []kv.Target{record("gone"), counter("gone")},
			Add:    []kv.Add{{Target: c, Delta: -1, Limit: -1 << 63}},
		},
	}
}

func TestBatchVectors(t *testing.T) {
	const name = "testdata/batch.txt"
	if *rewrite {
		var out strings.Builder
		for _, n := range []string{"empty", "put", "keyring", "floor", "watermark", "everything"} {
			fmt.Fprintf(&out, "%s %x\n", n, encode(t, vectors()[n])[0])
		}
		must(t, os.WriteFile(name, []byte(out.String()), 0o600))
	}
	f, err := os.Open(name)
	must(t, err)
	defer f.Close()
	seen := 0
	for lines := bufio.NewScanner(f); lines.Scan(); seen++ {
		n, digits, _ := strings.Cut(lines.Text(), " ")
		want, err := hex.DecodeString(digits)
		must(t, err)
		b := vectors()[n]
		if got := encode(t, b)[0]; !bytes.Equal(got, want) {
			t.Errorf("%s is encoded as %x", n, got)
		}
		got, err := kv.DecodeBatch(want)
		if err != nil || !reflect.DeepEqual(*got, b) {
			t.Errorf("%s is decoded as %+v, error %v", n, got, err)
		}
	}
	if seen != len(vectors()) {
		t.Errorf("%d vectors in %s, want %d", seen, name, len(vectors()))
	}
}

// TestInvalidBatchesAreRefused breaks each rule for batches in docs/develop/formats.md.
func TestInvalidBatchesAreRefused(t *testing.T) {
	r, c, v := record("a"), counter("c"), sealed("v")
	ring, floor := kv.Target{Space: kv.SpaceKeyring}, kv.Target{Space: kv.SpaceFloor}
	puts := func(n, size int) (b kv.Batch) {
		for i := range n {
			b.Put = append(b.Put, kv.Put{Target: record(fmt.Sprint(i)), Sealed: make([]byte, size)})
		}
		return b
	}
	many := kv.Batch{}
	for range kv.MaxOperations + 1 {
		many.Add = append(many.Add, kv.Add{Target: c})
	}
	heavy := kv.Batch{} // 8,800 rows whose keys and values are too large
	for i := range 1100 {
		heavy.Put = append(heavy.Put, kv.Put{Target: record(fmt.Sprint(i), "1", "2", "3", "4", "5", "6", "7"), Sealed: v})
	}
	wide := kv.Batch{} // 12,384 small rows
	for i := range 4000 {
		wide.Delete = append(wide.Delete, record(fmt.Sprint(i), "1", "2"))
	}
	for i := range 96 {
		wide.Delete = append(wide.Delete, record(fmt.Sprint("w", i), "1", "2", "3"))
	}
	for name, b := range map[string]kv.Batch{
		"record put twice":             {Put: []kv.Put{{Target: r, Sealed: v}, {Target: r, Sealed: v}}},
		"record put and deleted":       {Put: []kv.Put{{Target: r, Sealed: v}}, Delete: []kv.Target{r}},
		"add to a deleted counter":     {Delete: []kv.Target{c}, Add: []kv.Add{{Target: c}}},
		"put a counter":                {Put: []kv.Put{{Target: c, Sealed: v}}},
		"put a prefix":                 {Put: []kv.Put{{Target: prefix("a"), Sealed: v}}},
		"delete a prefix":              {Delete: []kv.Target{prefix("a")}},
		"delete the keyring":           {Delete: []kv.Target{ring}},
		"delete a watermark":           {Delete: []kv.Target{{Space: kv.SpaceWatermark, Path: path("w")}}},
		"add to a record":              {Add: []kv.Add{{Target: r}}},
		"path of half a part":          {Delete: []kv.Target{{Space: kv.SpaceRecord, Path: "short"}}},
		"no path":                      {Delete: []kv.Target{{Space: kv.SpaceRecord}}},
		"path with 9 parts":            {Delete: []kv.Target{record("1", "2", "3", "4", "5", "6", "7", "8", "9")}},
		"path for the keyring":         {If: []kv.Precondition{{Target: kv.Target{Space: kv.SpaceKeyring, Path: r.Path}}}},
		"the store's state":            {If: []kv.Precondition{{Target: kv.Target{Space: 's'}}}},
		"value too large":              {Put: []kv.Put{{Target: r, Sealed: make([]byte, 1<<20+4<<10+1)}}},
		"value too small":              {Put: []kv.Put{{Target: r, Sealed: v[:32]}}},
		"no value":                     {Put: []kv.Put{{Target: r}}},
		"keyring too large":            {Put: []kv.Put{{Target: ring, Sealed: make([]byte, 64<<10+1)}}},
		"no floor":                     {Put: []kv.Put{{Target: floor}}},
		"too many operations":          many,
		"too many rows":                wide,
		"rows with too much weight":    heavy,
		"more than 4 MiB in the batch": puts(4, 1<<20),
	} {
		if _, err := b.Encode(); err == nil {
			t.Errorf("%s: the batch was encoded", name)
		}
	}
}

func FuzzDecodeBatch(f *testing.F) {
	for _, b := range vectors() {
		f.Add(encode(f, b)[0])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		b, err := kv.DecodeBatch(data)
		if err != nil {
			return
		}
		again, err := b.Encode()
		if err != nil || !bytes.Equal(again, data) {
			t.Fatalf("the decoded batch is encoded as %x, error %v", again, err)
		}
	})
}

func FuzzDecodeResult(f *testing.F) {
	f.Add(kv.Result{Status: kv.StatusOK, Revision: 3}.Encode())
	f.Add(kv.Result{Status: kv.StatusConflict, Failed: 4}.Encode())
	f.Fuzz(func(t *testing.T, data []byte) {
		r, err := kv.DecodeResult(data)
		if err == nil && !bytes.Equal(r.Encode(), data) {
			t.Fatalf("the decoded result %+v is encoded as %x", r, r.Encode())
		}
	})
}

// FuzzSnapshot checks that a snapshot which passes VerifySnapshot can be restored, and that the restored store writes the same
// snapshot.
func FuzzSnapshot(f *testing.F) {
	from := newStore(f)
	f.Add(snapshotOf(f, from))
	apply(f, from, 3, put(record("ns", "a"), "value"), put(record("b"), ""))
	f.Add(snapshotOf(f, from))
	f.Fuzz(func(t *testing.T, data []byte) {
		index, _, err := kv.VerifySnapshot(bytes.NewReader(data))
		if err != nil {
			return
		}
		s := newStore(t)
		if err := s.Restore(bytes.NewReader(data)); err != nil || s.Applied() != index {
			t.Fatalf("restored to index %d, want %d: %v", s.Applied(), index, err)
		}
		if index != 0 && !bytes.Equal(snapshotOf(t, s), data) {
			t.Fatal("the restored store writes another snapshot")
		}
	})
}
