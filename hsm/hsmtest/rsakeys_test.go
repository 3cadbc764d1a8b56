package hsmtest_test

import (
	"testing"

	"warder/hsm"
	"warder/hsm/hsmtest"
	"warder/internal/testkit/seedtest"
)

func TestNewRSAKeyReturnsDifferentKeys(t *testing.T) {
	seen := map[string]bool{}
	for range seedtest.Size(12, 200) {
		key, err := hsmtest.NewRSAKey()
		if err != nil {
			t.Fatal(err)
		}
		if key.N.BitLen() != hsm.RSABits || seen[key.N.String()] {
			t.Fatalf("key %d has %d bits; seen before: %t", len(seen), key.N.BitLen(), seen[key.N.String()])
		}
		seen[key.N.String()] = true
	}
}

func BenchmarkNewRSAKey(b *testing.B) {
	for b.Loop() {
		if _, err := hsmtest.NewRSAKey(); err != nil {
			b.Fatal(err)
		}
	}
}
