// Package syntax has what all parts of a profile's YAML share: names, lists, placeholders, and errors that say where a mistake is.
package syntax

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"warder/internal/lazy"
)

// OneOrMany is a list that a profile can also write as a single entry.
type OneOrMany[T any] []T

// UnmarshalYAML has the older signature, because only that keeps the decoder's check for unknown fields.
func (l *OneOrMany[T]) UnmarshalYAML(decode func(any) error) error {
	if decode(new([]any)) == nil {
		return decode((*[]T)(l))
	}
	*l = make([]T, 1)
	return decode(&(*l)[0])
}

// Within names the part of a profile that has an error. It returns nil for nil.
func Within(part string, errs ...error) error {
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s: %w", part, err)
	}
	return nil
}

var Placeholder = lazy.Regexp(`\{([a-z_]+)(?::(/[^{}"]*))?\}`)

func CheckPlaceholders(text string, allowed []string) error {
	for _, found := range Placeholder().FindAllStringSubmatch(text, -1) {
		if !slices.Contains(allowed, strings.Replace(found[1], "since_time", "since_iso", 1)) {
			return fmt.Errorf("the placeholder %s cannot be used here", found[0])
		}
	}
	return nil
}

func CheckJSONPointers(literals []string) error {
	for _, pointer := range literals {
		if pointer != "" && !strings.HasPrefix(pointer, "/") {
			return fmt.Errorf("%q must be a JSON pointer", pointer)
		}
	}
	return nil
}

// The patterns of names in a profile.
var (
	FieldName = lazy.Regexp(`^[a-z][a-z0-9_]{0,62}$`)
	Name      = lazy.Regexp(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)
)

// IsProfileName reports whether a profile can have this name.
func IsProfileName(name string) bool { return len(name) <= 63 && Name().MatchString(name) }

// MessagePlaceholder stands for the reason in the body of a refusal.
const MessagePlaceholder = "{message}"

// MemberOf returns the value of a key at the top of a document, or nil.
func MemberOf(document *yaml.Node, key string) *yaml.Node {
	if len(document.Content) == 0 || document.Content[0].Kind != yaml.MappingNode {
		return nil
	}
	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		if pair[0].Value == key {
			return pair[1]
		}
	}
	return nil
}

func EmptyOrContains[T comparable](list []T, v T) bool {
	return len(list) == 0 || slices.Contains(list, v)
}

// Find returns the first entry of a list that matches, or nil. It copies no entry, because those of a profile are large.
func Find[T any](list []T, matches func(*T) bool) *T {
	for i := range list {
		if matches(&list[i]) {
			return &list[i]
		}
	}
	return nil
}

// HasValue reports whether some value of a map matches.
func HasValue[T any](entries map[string]T, matches func(T) bool) bool {
	for _, value := range entries {
		if matches(value) {
			return true
		}
	}
	return false
}
