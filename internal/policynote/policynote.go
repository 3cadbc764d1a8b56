// Package policynote reads and writes the comment with which a policy says that it names a missing entity on purpose:
//
//	// may be missing: Credential::"shop/db"
package policynote

import "strings"

const prefix = "// may be missing: "

// MayBeMissing returns the line for an entity, which is written as in Cedar. The line has no end.
func MayBeMissing(entity string) string { return prefix + entity }

// Has reports whether a policy has the line for an entity.
func Has(policy, entity string) bool {
	for line := range strings.Lines(policy) {
		if strings.TrimSpace(line) == MayBeMissing(entity) {
			return true
		}
	}
	return false
}

// Strip returns a policy without such lines.
func Strip(policy string) string {
	var rest strings.Builder
	for line := range strings.Lines(policy) {
		if !strings.HasPrefix(strings.TrimSpace(line), prefix) {
			rest.WriteString(line)
		}
	}
	return rest.String()
}
