package risk_test

import (
	"testing"
	"time"

	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/memnet"
)

// The positions are the same at each reading, and no answer states a fill.
func TestReopenedPositionCountsOnce(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, hasHistory := range []bool{true, false} {
			e, _ := openWithBalance(t, risk.Limit{}, 0)
			if !hasHistory {
				e.source = struct{ reader.Source }{e}
			}
			n := e.node()
			e.fillAtOnce(n, futures("buy", 40), false)
			e.readFor(n, 20*time.Second)
			e.fillAtOnce(n, reducing(futures("sell", 40)), false)
			e.wait(3 * time.Second)
			e.fillAtOnce(n, futures("buy", 40), false)
			e.wait(3 * time.Second)
			e.refuse(n, futures("buy", 61), "of which 400 is held")
		}
	})
}
