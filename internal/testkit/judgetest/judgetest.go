// Package judgetest has what the tests share that compare the judge of changes with behaviour. Each draws a state and a change. If the judge
// finds no loosening, the test makes the change, and the [Behaviour] afterwards must have no gain.
package judgetest

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"

	"warder/internal/testkit/seedtest"
)

// Count returns how many changes a test judges, which has a share of all in per cent. WARDER_CHANGES sets the number of all.
func Count(t testing.TB, share int) int {
	t.Helper()
	all := seedtest.Size(2000, 20_000)
	if text := os.Getenv("WARDER_CHANGES"); text != "" {
		var err error
		if all, err = strconv.Atoi(text); err != nil {
			t.Fatalf("WARDER_CHANGES must be a number, not %q", text)
		}
	}
	return all * share / 100
}

// Behaviour has the requests that pass, each with how far it may go, such as the highest price of a purchase.
type Behaviour map[string]int64

// Gains returns the requests that did not pass before, or that go further.
func (b Behaviour) Gains(before Behaviour) (gains []string) {
	for request, is := range b {
		if was, passed := before[request]; !passed {
			gains = append(gains, request)
		} else if is > was {
			gains = append(gains, fmt.Sprintf("%s, up to %d instead of %d", request, is, was))
		}
	}
	slices.Sort(gains)
	return gains
}
