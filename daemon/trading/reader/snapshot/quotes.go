package snapshot

import (
	"context"
	"maps"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
)

// readQuotes reads the prices that can explain a change of the equity: those of the present and the last positions, and of open entries.
// The reading has valued most of these, so their prices are cached. A missing one explains nothing.
func (g *reading) readQuotes(ctx context.Context) map[string]loss.Quote {
	wanted := map[string]trade.OrderFacts{}
	for key, m := range g.Before.Day.Marks {
		wanted[key] = trade.OrderFacts{Symbol: m.Symbol, Market: g.exchange.Market(m.Market), QtyInCoins: m.InCoins}
	}
	for _, o := range g.s.Orders.Open {
		if o.Kind != trade.Spot && o.Effect != trade.Reduces {
			wanted[book.SizeKey(o.Symbol, o.Kind)] = o.OrderFacts
		}
	}
	for _, p := range g.s.Positions {
		wanted[book.SizeKey(p.Symbol, p.Kind)] = p.OrderFacts
	}
	quotes := map[string]loss.Quote{}
	for key, f := range wanted {
		if f.Market == nil {
			continue
		}
		price, err := g.exchange.prices.Price(ctx, f.Market, f.Symbol)
		unit := price
		if err == nil && !f.QtyInCoins {
			unit, err = g.exchange.prices.Worth(ctx, trade.OrderFacts{Symbol: f.Symbol, Market: f.Market, Qty: money.Int(1)})
		}
		if err == nil {
			quotes[key] = loss.Quote{Symbol: f.Symbol, Market: f.Market.Name, InCoins: f.QtyInCoins, Price: price, Unit: unit}
		}
	}
	return quotes
}

// renewQuotes replaces the cached prices, which can be older than a loss that the equity shows. A halt waits at most a second for that.
func (g *reading) renewQuotes(ctx context.Context) {
	ctx, cancel := context.WithTimeout(market.WithNewPrice(ctx), time.Second)
	defer cancel()
	if len(g.s.Quotes) > 0 {
		maps.Copy(g.s.Quotes, g.readQuotes(ctx))
	}
}
