package symbol

import (
	"slices"

	"warder/daemon/core/authorization/spelling"
	"warder/internal/slicesx"
)

// Nearest returns the known symbol that is most like a symbol, or "" if none is similar. For a single coin, it returns a pair of that coin.
func Nearest(name string, known []string) string {
	keys := slicesx.Map(known, Key)
	key := Key(name)
	for _, nearest := range []string{key, CorrectQuote(name), key + "USD", spelling.Nearest(key, keys)} {
		if at := slices.Index(keys, nearest); at >= 0 && nearest != "" && !isOtherCoin(Parse(name), Parse(known[at])) {
			return known[at]
		}
	}
	return ""
}

// isOtherCoin reports whether two pairs are alike only in their quote currency.
func isOtherCoin(a, b Pair) bool {
	return a.Quote != "" && a.Quote == b.Quote && spelling.Nearest(a.Base, []string{b.Base}) == ""
}

// CorrectQuote guesses the key of a symbol that has no known quote currency: BTCUSDT for BTCUSTD, and for BTC. It returns "" for other symbols.
func CorrectQuote(name string) string {
	key := Key(name)
	if Parse(key).Quote != "" || key == "" {
		return ""
	}
	for i := len(key) - 1; i > 0; i-- {
		if swapped := key[:i-1] + key[i:i+1] + key[i-1:i] + key[i+1:]; Parse(swapped).Quote != "" {
			return swapped
		}
	}
	return key + "USDT"
}
