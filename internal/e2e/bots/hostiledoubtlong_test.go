//go:build e2e

package bots_test

import (
	"fmt"
	"testing"
)

// TestHostileBotInDoubtEverywhere is TestHostileBotInDoubt with three attacks in each market, and one that lasts for ten days. Where a plain
// sale can go short, one more begins with an empty account.
func TestHostileBotInDoubtEverywhere(t *testing.T) {
	for _, m := range loadDoubtMarkets(t) {
		for n := range 3 {
			t.Run(fmt.Sprintf("%s-%d", m.title, n), func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: 30}) })
		}
		if !m.exchange.profile.SpotNeedsCoins {
			t.Run(m.title+"-short", func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: 30, ownerHasNone: true}) })
		}
		t.Run(m.title+"-days", func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: 30, nights: 9}) })
	}
}
