package risk

import (
	"slices"

	"warder/daemon/core/authorization/spelling"
	"warder/daemon/core/base/effect"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

// ChangeBounds applies change to the bounds of a listed symbol, which name can spell in any usual way. previous is the limit that l replaces.
// A client sends its bounds again, so those of a symbol that l no longer allows are dropped.
func (l *Limit) ChangeBounds(name string, previous *Limit, change func(*SymbolLimit) error) error {
	entries := l.entriesFor(name, previous)
	if len(entries) == 0 && (len(l.Symbols) == 0 || previous.BySymbol[name] == SymbolLimit{}) {
		return invalid("the limit for %.64q needs the symbol in the list of allowed symbols%s", name, effect.OneLine(spelling.Hint(symbol.Nearest(name, l.Symbols))))
	}
	for _, entry := range entries {
		own := l.BySymbol[entry]
		if err := change(&own); err != nil {
			return err
		}
		if l.BySymbol[entry] = own; own == (SymbolLimit{}) {
			delete(l.BySymbol, entry)
		}
	}
	return nil
}

// entriesFor returns the entries of Symbols that a name stands for: its other spellings, or else the same pair in other markets.
func (l *Limit) entriesFor(name string, previous *Limit) []string {
	var same, related []string
	pair, key := symbol.Parse(name), symbol.Key(name)
	for _, entry := range l.Symbols {
		// The bounds of an entry that was taken off the list must not replace those of an entry that stood beside it.
		stoodBeside := slices.Contains(previous.Symbols, name) && slices.Contains(previous.Symbols, entry)
		switch other := symbol.Parse(entry); {
		case other == pair:
			same = append(same, entry)
		case other.Base+other.Quote+other.Rest == key && !stoodBeside:
			related = append(related, entry)
		}
	}
	if len(same) > 0 {
		return same
	}
	return related
}

// Allows reports whether the symbols and markets of a stored limit include a symbol in a kind of market.
func (l *Limit) Allows(name string, kind trade.MarketKind) bool {
	_, isListed := l.find(name, kind)
	return (isListed || len(l.Symbols) == 0) && l.allowsMarket(kind)
}
