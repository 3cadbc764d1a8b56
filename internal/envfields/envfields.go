// Package envfields says which fields of a secret can become variables. "warder exec" refuses to start with the others, and a node
// warns before a change adds one.
package envfields

import (
	"slices"
	"strings"

	"warder/internal/lazy"
)

// A program declares these marks beside the fields that it uses. No field's name begins like them.
const (
	markPrefix = "*"
	// All means that each field becomes a variable, as with --env-from.
	All = markPrefix
	// Defaults is [All] for --env-defaults.
	Defaults = markPrefix + "defaults"
)

// Chosen returns the mark for a variable to which the fields yield.
func Chosen(variable string) string { return markPrefix + "=" + variable }

// IsMark reports whether a declared name is no field.
func IsMark(name string) bool { return strings.HasPrefix(name, markPrefix) }

// Layer returns [All] or [Defaults] if a program has declared it, or else "". Only the fields of one layer can collide.
func Layer(declared []string) string {
	if at := slices.IndexFunc(declared, func(name string) bool { return name == All || name == Defaults }); at >= 0 {
		return declared[at]
	}
	return ""
}

var (
	separators  = strings.NewReplacer(".", "_", "-", "_")
	choosesCode = lazy.Regexp(`^(PATH|BASH_ENV|LD_(PRELOAD|AUDIT|LIBRARY_PATH)|DYLD_.*)$`)
)

// Variable returns the variable that a field sets.
func Variable(field string) string { return separators.Replace(field) }

// ChoosesCode reports whether the author of a credential could run code in nearly every program with a variable.
func ChoosesCode(variable string) bool { return choosesCode().MatchString(variable) }

// maxVariable is Linux's limit for NAME=VALUE with its final NUL, in bytes (execve(2), MAX_ARG_STRLEN).
const maxVariable = 128 << 10

// Fits reports whether a variable can have a value.
func Fits[T string | []byte](variable string, value T) bool {
	for i := range len(value) {
		if value[i] == 0 {
			return false
		}
	}
	return len(variable)+len(value)+2 <= maxVariable
}
