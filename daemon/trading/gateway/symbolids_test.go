package gateway

import (
	"errors"
	"testing"
	"time"

	"warder/daemon/exchange/trade"
	"warder/internal/testkit/memnet"
)

// A new symbol must become known soon, and unknown IDs must not use up the rate limit.
func TestSymbolListsAreReadWhenNeeded(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		old, added := trade.ListedSymbol{ID: "1"}, trade.ListedSymbol{ID: "2"}
		one, two := trade.SymbolTable{old: old}, trade.SymbolTable{old: old, added: added}
		cache := &symbolCache{}
		cache.latest.Store(&symbolReading{})
		for i, step := range []struct {
			after           time.Duration
			key             trade.ListedSymbol
			listed          trade.SymbolTable // nil if the exchange does not answer
			isRead, isKnown bool
		}{
			{0, old, nil, true, false},
			{0, old, one, false, false},
			{firstSymbolsPause, old, one, true, true},
			{0, added, two, false, false},
			{symbolsPause, old, two, false, true},
			{0, added, two, true, true},
			{symbolsLife, old, nil, true, true},
			{0, old, one, false, true},
			{symbolsPause, added, one, true, false},
		} {
			time.Sleep(step.after)
			isRead := false
			_, isKnown := cache.get(step.key, func() (trade.SymbolTable, error) {
				if isRead = true; step.listed == nil {
					return nil, errors.New("no answer")
				}
				return step.listed, nil
			}).table[step.key]
			if isRead != step.isRead || isKnown != step.isKnown {
				t.Errorf("step %d: read %t, known %t", i, isRead, isKnown)
			}
		}
	})
}
