// Package seedtest gives tests their random numbers. The seed is 1, so the same commit runs the same cases. WARDER_SEED chooses another
// one; `make nightly` does that.
package seedtest

import (
	"flag"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"

	"pgregory.net/rapid"
)

// Seed returns the seed of this run.
func Seed(t testing.TB) uint64 {
	t.Helper()
	text := os.Getenv("WARDER_SEED")
	if text == "" {
		return 1
	}
	seed, err := strconv.ParseUint(text, 10, 64)
	if err != nil || seed == 0 { // rapid takes 0 for "random"
		t.Fatalf("WARDER_SEED must be a positive number, not %q", text)
	}
	return seed
}

// Rand returns random numbers that depend only on the seed and the test's name. Goroutines may share them, but then the scheduler
// decides who gets which number.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	name := fnv.New64a()
	name.Write([]byte(t.Name()))
	return rand.New(&lockedSource{source: rand.NewPCG(Seed(t), name.Sum64())})
}

type lockedSource struct {
	mu     sync.Mutex
	source rand.Source
}

func (s *lockedSource) Uint64() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.source.Uint64()
}

var configureRapid sync.Once

// Check runs a property test with the seed of this run. The flag -rapid.seed overrides it.
func Check(t *testing.T, property func(*rapid.T)) {
	t.Helper()
	seed := strconv.FormatUint(Seed(t), 10)
	configureRapid.Do(func() {
		settings := map[string]string{"rapid.seed": seed, "rapid.nofailfile": "true"} // a saved failure would change later runs
		flag.Visit(func(given *flag.Flag) { delete(settings, given.Name) })
		for name, value := range settings {
			if err := flag.Set(name, value); err != nil {
				t.Fatal(err)
			}
		}
	})
	rapid.Check(struct{ *testing.T }{t}, property) // rapid asks a plain T for its deadline, which panics in virtual time
}

// Size returns short in `make test` and `make test-slow`, which pass -short, and long in `make nightly`.
func Size[T any](short, long T) T {
	if testing.Short() {
		return short
	}
	return long
}
