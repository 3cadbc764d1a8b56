package bots_test

import (
	"maps"
	"slices"

	"warder/internal/testkit/stubexchange/engine"
)

// breakoutSides returns the sides of the bot's stop entries. Except at Binance, the stops of markets.yaml wait only for a fall.
func (b *ordinaryBot) breakoutSides() []string {
	return slices.DeleteFunc([]string{engine.Buy, engine.Sell}, func(side string) bool {
		return side == engine.Buy && b.exchange.name != "binance" || side == engine.Sell && !b.isFutures()
	})
}

// stopEntry returns a stop that can open a position. At Binance, it trades at the market.
func (b *ordinaryBot) stopEntry() *call {
	stop := unmarked(b.Stop)
	if b.exchange.name != "binance" {
		return stop
	}
	params := maps.Clone(stop.Params.(map[string]any))
	params["type"] = map[bool]string{true: "STOP_MARKET", false: "STOP_LOSS"}[b.isFutures()]
	delete(params, "price")
	delete(params, "timeInForce")
	return &call{stop.At, params}
}
