package bot

import (
	"cmp"
	"fmt"
	"strings"

	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/slicesx"
)

// otherCoins says how many coins the bot can sell on the spot market although it has not bought them.
func (e *Exposure) otherCoins() string {
	b := &e.Bounds
	switch {
	case !e.Limits.AllowMarket(trade.Spot):
		return ""
	case e.Limits.AreDedicated():
		return "all other coins of its symbols in this dedicated account: it can sell them, and no turnover bounds that"
	case b.IsUnbounded:
		return "your other coins: without a daily turnover, no number bounds what it can sell of them"
	case len(b.MostSold) > 0:
		return "your other coins: it can sell " + strings.Join(slicesx.Map(b.MostSold, describeMostSold), "; or ")
	}
	var parts []string
	if !b.Total.IsZero() {
		parts = append(parts, "up to "+e.format(b.Total)+" in total while Warder is in doubt")
	}
	switch upTo := "up to " + e.format(b.PerDay); {
	case b.PerDay.IsZero():
	case b.UsesCredit:
		parts = append(parts, upTo+" on credit for each day's turnover, also on a later day")
	case b.UsesTurnover:
		parts = append(parts, upTo+" a day within its turnover")
	default:
		parts = append(parts, upTo+" a day in place of fees")
	}
	if len(parts) == 0 {
		return "none of your other coins"
	}
	return "your other coins: it can sell " + strings.Join(parts, ", and ")
}

// describeMostSold counts coins, because Warder does not know what they are worth.
func describeMostSold(m risk.MostSold) string {
	coin := cmp.Or(symbol.Parse(m.Symbol).Base, m.Symbol)
	text := fmt.Sprintf("up to %s %s for each day's turnover, whatever they are worth", m.PerDay, coin)
	if !m.InDoubt.IsZero() {
		text += fmt.Sprintf(", and once %s more", m.InDoubt)
	}
	return text
}
