package input

import (
	"strings"

	"warder/internal/lazy"
	"warder/internal/slicesx"
)

// spacedJoiner matches white space around a character that joins the parts of one value, as in "BTC / USDT" or "BTCUSDT = 5".
var spacedJoiner = lazy.Regexp(`\s*([/:=_-])\s*`)

// SplitLists returns the items in the values of a repeated flag. Commas, semicolons and white space separate items.
// hasEmpty reports whether a value or an item is empty, which often comes from a shell variable that is not set.
func SplitLists(values []string) (items []string, hasEmpty bool) {
	for _, value := range values {
		value = spacedJoiner().ReplaceAllString(value, "$1")
		for part := range strings.SplitSeq(strings.ReplaceAll(value, ";", ","), ",") {
			words := strings.Fields(part)
			items, hasEmpty = append(items, words...), hasEmpty || len(words) == 0
		}
	}
	return items, hasEmpty
}

// NormalizeName corrects the case of a name and the space around it. Stored names are in lower case.
func NormalizeName(text string) string { return strings.ToLower(strings.TrimSpace(text)) }

// Unique returns the items without repetitions, in the order of their first occurrence.
func Unique(items []string) []string {
	return slicesx.AppendNew(nil, items...)
}
