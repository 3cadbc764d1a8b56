package vaultorigin

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"warder/internal/lazy"
)

// Agents find stored credentials by these names, so the rules must never change.

const (
	maxName = 63          // of a credential or a field
	maxStem = maxName - 9 // leaves room for a suffix
)

var (
	notInName      = lazy.Regexp(`[^a-z0-9]+`)
	notInFieldName = lazy.Regexp(`[^A-Za-z0-9._-]`)
	validFieldName = lazy.Regexp(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)
)

// Names returns the names that the credential for a path can have. The first is the usual one, such as prod-db for prod/db. The last ends
// with a hash of mount and path. A path that is too long, or has no Latin letter or digit, has only that one.
func Names(mount, path string) []string {
	plain := toName(path)
	suffixed := SuffixedName(plain, mount+"/"+path)
	if plain == "" || len(plain) > maxName {
		return []string{suffixed}
	}
	return []string{plain, suffixed}
}

// SuffixedName returns the last of [Names] for a path with its mount. usual is the first.
func SuffixedName(usual, fullPath string) string {
	hash := sha256.Sum256([]byte(fullPath))
	return strings.TrimPrefix(fmt.Sprintf("%s-%x", NamePrefix(usual), hash[:4]), "-")
}

// IsPath reports whether a text can be the path of a secret: it is printable, and has no empty part.
func IsPath(path string) bool {
	if !utf8.ValidString(path) || strings.ContainsFunc(path, unicode.IsControl) {
		return false
	}
	return !slices.Contains(strings.Split(path, "/"), "")
}

// NamePrefix returns how the names of all paths in a folder begin.
func NamePrefix(folder string) string {
	name := toName(folder)
	return strings.TrimSuffix(name[:min(len(name), maxStem)], "-")
}

func toName(path string) string {
	return strings.Trim(notInName().ReplaceAllString(strings.ToLower(path), "-"), "-")
}

func isFieldName(key string) bool { return key != Field && validFieldName().MatchString(key) }

// fieldStem returns the first name to try for a key that cannot be a field's name.
func fieldStem(key string) string {
	return cmp.Or(strings.TrimLeft(notInFieldName().ReplaceAllString(key, "_"), "._-"), "field")
}

func numberedField(stem string, number int) string {
	return fmt.Sprintf("%s_%d", stem[:min(len(stem), maxStem)], number)
}
