package symbol

import "strings"

// anyCoin is the Base of a pattern. [Parse] never returns it.
const anyCoin = "*"

// ParseEntry parses an entry of a list of allowed symbols. That is a symbol, or a pattern for all spot pairs or perpetual contracts with one
// quote currency: */USDT or */USDT:USDT. The currency must be money or BTC, which Parse recognizes in every spelling.
func ParseEntry(text string) Pair {
	if rest, ok := strings.CutPrefix(strings.ToUpper(text), anyCoin+"/"); ok {
		quote, settlement, isContract := strings.Cut(rest, ":")
		if (IsMoney(quote) && quote != "TUSD" || quote == "BTC") && (!isContract || settlement == quote) {
			return Pair{Base: anyCoin, Quote: quote, IsContract: isContract}
		}
	}
	return Parse(text)
}

// IsPattern reports whether p stands for all coins.
func (p Pair) IsPattern() bool { return p.Base == anyCoin }

// IsPattern reports whether an entry of a list of allowed symbols is a pattern.
func IsPattern(entry string) bool {
	return strings.HasPrefix(entry, anyCoin) && ParseEntry(entry).IsPattern()
}

// Includes reports whether an entry stands for a symbol in any market. Like [Key], it treats a perpetual contract as its spot pair.
func Includes(entry, name string) bool {
	if !IsPattern(entry) {
		return entry == name || Key(entry) == Key(name)
	}
	traded := Parse(name)
	return traded.Quote == ParseEntry(entry).Quote && traded.Rest == ""
}
