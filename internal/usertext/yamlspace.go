package usertext

import (
	"bytes"
	"fmt"
	"unicode"
	"unicode/utf8"
)

// CheckYAMLSpaces names the first indenting tab, or the first character that looks like a space or like nothing, where YAML needs
// a real space: in a line's indentation or key, or after the key's colon. Web pages and word processors insert those. They are valid inside
// a text of several lines, so call it only to explain a file that is refused anyway.
func CheckYAMLSpaces(text []byte) error {
	number := 0
	for line := range bytes.Lines(text) {
		number++
		line, _, _ = bytes.Cut(line, []byte("#"))
		if bytes.HasPrefix(bytes.TrimLeft(line, " "), []byte("\t")) {
			return fmt.Errorf("line %d: YAML allows no tab in the indentation; indent with spaces", number)
		}
		key, value, _ := bytes.Cut(line, []byte(":"))
		afterColon, _ := utf8.DecodeRune(value)
		for _, r := range string(key) + string(afterColon) {
			if IsOddSpace(r) {
				return fmt.Errorf("line %d: %s is no space for YAML; type a plain space there, or delete it", number, nameOddSpace(r))
			}
		}
	}
	return nil
}

// ExplainYAML returns the error of [CheckYAMLSpaces] if there is one, and otherwise the parser's own.
func ExplainYAML(text []byte, refusal error) error {
	if odd := CheckYAMLSpaces(text); odd != nil {
		return odd
	}
	return refusal
}

// IsOddSpace reports whether a character outside ASCII looks like a space, or is invisible.
func IsOddSpace(r rune) bool { return r > unicode.MaxASCII && unicode.In(r, unicode.Zs, unicode.Cf) }

func nameOddSpace(r rune) string {
	if r == '\u00a0' || r == '\u202f' {
		return fmt.Sprintf("a no-break space (%U)", r)
	}
	return fmt.Sprintf("an invisible character (%U)", r)
}
