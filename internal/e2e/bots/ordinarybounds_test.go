package bots_test

import (
	"strconv"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/stubexchange/engine"
)

func TestCapsOnOneOrderApplyToWhatAReversalOpens(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		largest := b.lots(400)
		byQuantity := []*warderv1.SymbolLimit{{Symbol: b.instrument.Symbol, MaxQuantity: strconv.FormatFloat(largest, 'f', -1, 64)}}
		b.bid(300, 1.001)
		for _, c := range []struct {
			side, value string
			symbols     []*warderv1.SymbolLimit
		}{{engine.Sell, "400", nil}, {engine.Buy, "1000", byQuantity}} {
			b.node.closingOperator().changeLimit(func(l *warderv1.TradingLimit) { l.MaxOrderValue, l.SymbolLimits = c.value, c.symbols })
			other, share := engine.Opposite(c.side), map[string]float64{engine.Buy: 1.01, engine.Sell: 0.99}
			b.submit(entering, b.Entry, c.side, 2*b.lots(300), share[c.side])
			b.wantHeld(c.side, 300)
			b.place(entering, b.Entry, b.newOrder(other, b.lots(800), share[other]*b.price())) // would open 500, so it only closes
			b.wantHeld(other, 0)
			b.submit(entering, b.Entry, c.side, b.lots(300), share[c.side])
		}
	})
}

//suite:slow
func TestCancelledEntryFreesItsRoomWhileItIsStillListed(t *testing.T) {
	inLimitedMarkets(t, "binance-futures", func(b *ordinaryBot) {
		const lag = 5 * time.Second // longer than an entry waits
		b.account.SetListLag(lag)
		b.submit(entering, b.Entry, engine.Sell, b.lots(300), 1.03) // stays open
		for i, c := range []*call{unmarked(b.Stop), b.Entry} {
			entry := b.submit(entering, c, engine.Sell, b.lots(600), []float64{0.98, 1.02}[i])
			b.wantAllPassed()
			time.Sleep(lag)
			b.cancelOrder(entry)
		}
		b.submit(entering, b.Entry, engine.Sell, b.lots(600), 1.02)
		b.wantNoRoom(engine.Sell, 200)
	})
}
