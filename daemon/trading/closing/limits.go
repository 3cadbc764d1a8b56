package closing

import (
	"slices"

	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

// botLimits has the limits of each selected bot. It allows what one of the bots may trade.
type botLimits []risk.Limits

func (all botLimits) allowMarket(kind trade.MarketKind) bool {
	return slices.ContainsFunc(all, func(l risk.Limits) bool { return l.AllowMarket(kind) })
}

func (all botLimits) nameMarket(kind trade.MarketKind) bool {
	return slices.ContainsFunc(all, func(l risk.Limits) bool { return l.NameMarket(kind) })
}

func (all botLimits) allowSymbol(name string, kind trade.MarketKind) bool {
	return slices.ContainsFunc(all, func(l risk.Limits) bool { return l.AllowMarket(kind) && l.AllowSymbol(name, kind) })
}

// symbols returns the symbols that the limits name, or nil if a bot may trade all.
func (all botLimits) symbols() (symbols []string) {
	for _, l := range all {
		if len(l.Symbols()) == 0 {
			return nil
		}
		symbols = append(symbols, l.Symbols()...)
	}
	slices.Sort(symbols)
	return slices.Compact(symbols)
}

func (all botLimits) areDedicated() bool { return slices.ContainsFunc(all, risk.Limits.AreDedicated) }
