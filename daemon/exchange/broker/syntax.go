package broker

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// oneOrMany is a list that a profile can also write as a single entry.
type oneOrMany[T any] []T

// UnmarshalYAML has the older signature, because only that keeps the decoder's check for unknown fields.
func (l *oneOrMany[T]) UnmarshalYAML(decode func(any) error) error {
	if decode(new([]any)) == nil {
		return decode((*[]T)(l))
	}
	*l = make([]T, 1)
	return decode(&(*l)[0])
}

// within names the part of a profile that has an error. It returns nil for nil.
func within(part string, errs ...error) error {
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s: %w", part, err)
	}
	return nil
}

var placeholder = regexp.MustCompile(`\{([a-z_]+)(?::(/[^{}"]*))?\}`)

func checkPlaceholders(text string, allowed []string) error {
	for _, found := range placeholder.FindAllStringSubmatch(text, -1) {
		if !slices.Contains(allowed, strings.Replace(found[1], "since_time", "since_iso", 1)) {
			return fmt.Errorf("the placeholder %s cannot be used here", found[0])
		}
	}
	return nil
}

func checkJSONPointers(literals []string) error {
	for _, pointer := range literals {
		if pointer != "" && !strings.HasPrefix(pointer, "/") {
			return fmt.Errorf("%q must be a JSON pointer", pointer)
		}
	}
	return nil
}

// The patterns of names in a profile.
var (
	fieldName   = regexp.MustCompile(`^[a-z][a-z0-9_]{0,62}$`)
	profileName = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)
)

// IsProfileName reports whether a profile can have this name.
func IsProfileName(name string) bool { return len(name) <= 63 && profileName.MatchString(name) }

// messagePlaceholder stands for the reason in the body of a refusal.
const messagePlaceholder = "{message}"

// memberOf returns the value of a key at the top of a document, or nil.
func memberOf(document *yaml.Node, key string) *yaml.Node {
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

func emptyOrContains[T comparable](list []T, v T) bool {
	return len(list) == 0 || slices.Contains(list, v)
}

// findIn returns the first entry of a list that matches, or nil. It copies no entry, because those of a profile are large.
func findIn[T any](list []T, matches func(*T) bool) *T {
	for i := range list {
		if matches(&list[i]) {
			return &list[i]
		}
	}
	return nil
}
