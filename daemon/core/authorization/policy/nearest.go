package policy

import (
	"slices"
	"strings"

	"warder/daemon/core/authorization/spelling"
)

// spellingHint returns a hint for an unknown word: a similar known word, or else all known words if they are few.
func spellingHint(word string, known []string) string {
	if best := spelling.Nearest(word, known); best != "" {
		return "did you mean " + best + "?"
	}
	all := slices.Compact(slices.Sorted(slices.Values(known)))
	if len(all) > 20 {
		return "see the table of actions"
	}
	return "one of " + strings.Join(all, ", ")
}
