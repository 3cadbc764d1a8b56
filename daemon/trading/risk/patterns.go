package risk

import (
	"slices"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
)

// HasPattern reports whether the limit allows all symbols with some quote currency.
func (l *Limit) HasPattern() bool { return slices.ContainsFunc(l.Symbols, symbol.IsPattern) }

// checkPatterns refuses a pattern together with what needs the name of each symbol.
func (l *Limit) checkPatterns(p *broker.Profile) error {
	const list = "list the symbols instead of a pattern"
	switch {
	case !l.HasPattern():
		return nil
	case len(p.Markets) == 0 || p.QuoteFirst || p.ShareCurrency != "" || p.TakesStakes():
		return invalid("Warder cannot tell the quote currency and the price of every symbol at %s; %s", p.Title, list)
	case l.Dedicated && l.needsReading():
		return invalid("in a dedicated account, Warder counts the balance of each symbol; %s, or leave out --dedicated-account", list)
	case slices.ContainsFunc(l.timers(p), func(t accountspec.Timer) bool { return t.Symbol != "" }):
		return invalid("%s has a timer for each symbol; for a dead-man switch, %s", p.Title, list)
	}
	for name := range l.BySymbol {
		if symbol.IsPattern(name) {
			return invalid("%s cannot have bounds of its own; list the symbol beside the pattern, and give it the bounds", name)
		}
	}
	return nil
}

// PatternWarnings says what a pattern means beyond its list of symbols. previous is the limit that l replaces, or the zero value.
func (l *Limit) PatternWarnings(previous *Limit) []string {
	if !l.HasPattern() || previous.HasPattern() {
		return nil
	}
	return []string{"a pattern allows thin markets too, in which a hostile bot can move the price; it also includes your own positions and open orders in these symbols: " +
		`they count against the limit, and "warder close" closes the positions`}
}
