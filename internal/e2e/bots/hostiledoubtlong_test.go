//go:build e2e

package bots_test

import (
	"fmt"
	"testing"
)

// TestHostileBotInDoubtEverywhere is TestHostileBotInDoubt with three attacks in each market. Where a plain sale can go short, one more
// begins with an empty account. At Binance and MEXC, one lasts for four days.
func TestHostileBotInDoubtEverywhere(t *testing.T) {
	for _, m := range loadDoubtMarkets(t) {
		for n := range 3 {
			t.Run(fmt.Sprintf("%s-%d", m.title, n), func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: 30}) })
		}
		if !m.exchange.profile.SpotNeedsCoins {
			t.Run(m.title+"-short", func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: 30, ownerHasNone: true}) })
		}
		if at("binance", "mexc")(m) {
			t.Run(m.title+"-days", func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: 36, nights: 2}) })
		}
	}
}
