package usertext

import (
	"bytes"
	"fmt"
)

// MaxSettings is the largest number of keys and list items in a YAML file with settings.
const MaxSettings = 10_000

// MaxSettingsFile is the largest size of such a file in bytes. The parser takes seconds for a file of [MaxFile] bytes.
const MaxSettingsFile = 2 << 20

// CheckYAML returns [ErrTooLarge] if a text can have more than limit keys and list items. Call it before you parse: the parser builds
// the whole tree first, and needs hundreds of bytes for each item. It counts the characters that can begin an item, also inside values.
func CheckYAML(text []byte, limit int) error {
	items := 0
	for _, mark := range []string{",", "[", "{", ": ", ":\t", ":\n", "- ", "-\t", "-\n", "? ", "?\t", "?\n"} {
		items += bytes.Count(text, []byte(mark))
	}
	for _, lineEnd := range []string{"\u0085", "\u2028", "\u2029"} { // the parser ends a line there too
		items += bytes.Count(text, []byte(lineEnd))
	}
	if items > limit {
		return fmt.Errorf("%w: the limit is %d keys, list items, commas and brackets", ErrTooLarge, limit)
	}
	return nil
}
