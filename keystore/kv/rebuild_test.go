package kv_test

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

func TestRebuildDropsReplacedValues(t *testing.T) {
	dir := keystoretest.TempDir(t)
	s, err := kv.OpenStore(kv.StoreConfig{Dir: dir})
	must(t, err)
	apply(t, s, 1, put(record("ns", "one"), "the replaced value"))
	apply(t, s, 2, put(record("ns", "one"), "the current value"))
	_, want := s.StateHash()
	must(t, s.Rebuild())
	must(t, s.Rebuild())
	if index, hash := s.StateHash(); index != 2 || hash != want {
		t.Errorf("the state has changed, and has index %d", index)
	}
	fill(t, s, 3, 4)
	must(t, s.Close())
	var all []byte
	paths, _ := filepath.Glob(filepath.Join(dir, "*", "*"))
	for _, path := range paths {
		data, err := os.ReadFile(path)
		must(t, err)
		all = append(all, data...)
	}
	if bytes.Contains(all, []byte("the replaced value")) || !bytes.Contains(all, []byte("the current value")) {
		t.Errorf("%v must have only the current value", paths)
	}
}
