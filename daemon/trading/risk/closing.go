package risk

import (
	"slices"

	"warder/daemon/exchange/trade"
)

// Limits are the limits that apply to a bot, or to all bots of a credential.
type Limits []*Limit

// PointersTo returns the limits in a slice.
func PointersTo(limits []Limit) (all Limits) {
	for i := range limits {
		all = append(all, &limits[i])
	}
	return all
}

// AllowMarket reports whether the bots may trade in a kind of market.
func (all Limits) AllowMarket(kind trade.MarketKind) bool {
	return !slices.ContainsFunc(all, func(l *Limit) bool { return !l.allowsMarket(kind) })
}

// NameMarket reports whether the bots may trade in a kind of market, and an operator has said so.
func (all Limits) NameMarket(kind trade.MarketKind) bool {
	return all.AllowMarket(kind) && slices.ContainsFunc(all, func(l *Limit) bool { return len(l.Markets) > 0 })
}

// AllowSymbol reports whether the bots may trade a symbol in a kind of market.
func (all Limits) AllowSymbol(name string, kind trade.MarketKind) bool {
	return !slices.ContainsFunc(all, func(l *Limit) bool { _, isListed := l.find(name, kind); return len(l.Symbols) > 0 && !isListed })
}

// Symbols returns the symbols that the limits name.
func (all Limits) Symbols() (symbols []string) {
	for _, l := range all {
		symbols = sortedSet(symbols, l.Symbols)
	}
	return symbols
}

// AreDedicated reports whether all coins in the account are the bots'.
func (all Limits) AreDedicated() bool {
	return slices.ContainsFunc(all, func(l *Limit) bool { return l.Dedicated })
}

// LimitPositions reports whether the book counts the bots' entries.
func (all Limits) LimitPositions() bool { return slices.ContainsFunc(all, (*Limit).limitsPositions) }
