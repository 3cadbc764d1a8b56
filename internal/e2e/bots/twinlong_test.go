//go:build e2e

package bots_test

import (
	"fmt"
	"slices"
	"testing"

	"warder/internal/testkit/seedtest"
)

// TestTwinEvents is TestTwin with freqtrade, for each event in each market. The subtests are EVENT/MARKET, such as calm/binance-spot.
func TestTwinEvents(t *testing.T) {
	markets := loadTwinMarkets(t)
	for _, event := range twinEvents() {
		t.Run(event.name, func(t *testing.T) {
			if !slices.ContainsFunc(markets, func(m *twinMarket) bool { return event.happensIn(m) || event.happensIn(m.as(passivbot)) }) {
				t.Fatal("the event happens in no market")
			}
			for _, m := range markets {
				if event.happensIn(m) {
					t.Run(m.title, func(t *testing.T) { runTwins(t, m, sessionWith(event)) })
				}
			}
		})
	}
}

// sessionWith returns a session in which one event happens as often as it can.
func sessionWith(event twinEvent) []twinEvent {
	if event.endsEntries {
		return append(slices.Repeat([]twinEvent{calm}, len(endings)-1), event)
	}
	return slices.Repeat([]twinEvent{event}, len(endings))
}

// TestTwinBots is TestTwinEvents for the other bots than freqtrade: without events in each market, and each event in three random ones.
// The subtests are BOT/EVENT/MARKET.
func TestTwinBots(t *testing.T) {
	markets, random := loadTwinMarkets(t), seedtest.Rand(t)
	for _, style := range []botStyle{hummingbot, passivbot} {
		for _, event := range twinEvents() {
			chosen := slices.DeleteFunc(slices.Clone(markets), func(m *twinMarket) bool { return !event.happensIn(m.as(style)) || !slices.Contains(m.styles(), style) })
			if event.name != calm.name {
				random.Shuffle(len(chosen), func(i, j int) { chosen[i], chosen[j] = chosen[j], chosen[i] })
				chosen = chosen[:min(len(chosen), 3)]
			}
			for _, m := range chosen {
				t.Run(fmt.Sprint(style, "/", event.name, "/", m.title), func(t *testing.T) { runTwins(t, m.as(style), sessionWith(event)) })
			}
		}
	}
}

// TestTwinDays is TestTwin on 1,000 days: 200 accounts have a session on each of five days.
func TestTwinDays(t *testing.T) {
	const accounts, days = 200, 5
	markets, deck := loadTwinMarkets(t), &eventDeck{random: seedtest.Rand(t)}
	for n := range accounts {
		m := markets[n%len(markets)]
		m = m.as(pick(deck.random, m.styles()...))
		var events []twinEvent
		for day := range days {
			events = append(events, deck.deal(m, day == days-1)...)
		}
		t.Run(fmt.Sprintf("%03d-%s-%s", n, m.title, m.style), func(t *testing.T) { runTwins(t, m, events) })
	}
}
