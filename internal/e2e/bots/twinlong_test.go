//go:build e2e

package bots_test

import (
	"fmt"
	"slices"
	"testing"

	"warder/internal/seedtest"
)

// TestTwinEvents is TestTwin for each event in each market. The subtests are EVENT/MARKET, such as calm/binance-spot.
func TestTwinEvents(t *testing.T) {
	markets := loadTwinMarkets(t)
	for _, event := range twinEvents() {
		events := slices.Repeat([]twinEvent{event}, len(endings))
		if event.endsEntries {
			events = append(slices.Repeat([]twinEvent{calm}, len(endings)-1), event)
		}
		t.Run(event.name, func(t *testing.T) {
			if !slices.ContainsFunc(markets, event.happensIn) {
				t.Fatal("the event happens in no market")
			}
			for _, m := range markets {
				if event.happensIn(m) {
					t.Run(m.title, func(t *testing.T) { runTwins(t, m, events) })
				}
			}
		})
	}
}

// TestTwinSessions is TestTwin with 1,000 sessions.
func TestTwinSessions(t *testing.T) {
	markets, deck := passingMarkets(t), &eventDeck{random: seedtest.Rand(t)}
	for n := range 1000 {
		m := markets[n%len(markets)]
		events := deck.deal(m)
		t.Run(fmt.Sprintf("%03d-%s", n, m.title), func(t *testing.T) { runTwins(t, m, events) })
	}
}
