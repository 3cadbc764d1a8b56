package trade

import "strings"

// uuidDigits is the length of a UUID without its hyphens.
const uuidDigits = 32

// IsSameClientID reports whether two client IDs name the same order. Kraken accepts a UUID with or without hyphens, and can list it in the other form.
func IsSameClientID(a, b string) bool {
	if a == b {
		return true
	}
	a, b = strings.ReplaceAll(a, "-", ""), strings.ReplaceAll(b, "-", "")
	return len(a) == uuidDigits && a == b
}
