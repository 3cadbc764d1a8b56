package redact

import (
	"bytes"
	"html"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// escapeStarts are the characters with which the escapes of URLs, JSON and HTML begin.
const escapeStarts = `%\&`

// unescape decodes one layer of escapes. It returns nil if the text has none.
func unescape(text []byte) (decoded []byte) {
	copied := 0
	for at, size, meaning := nextEscape(text, 0); size > 0; at, size, meaning = nextEscape(text, copied) {
		if decoded == nil {
			decoded = make([]byte, 0, len(text))
		}
		decoded, copied = append(append(decoded, text[copied:at]...), meaning...), at+size
	}
	if copied == 0 {
		return nil
	}
	return append(decoded, text[copied:]...)
}

// moveToEscaped converts the positions of ordered matches in unescape(text) to positions in text.
func moveToEscaped(matches []match, text []byte) {
	if len(matches) == 0 {
		return
	}
	at, size, meaning := nextEscape(text, 0)
	shift := 0 // by how much the escapes before at are longer than their meanings
	move := func(position int) int {
		for size > 0 && at < position+shift {
			shift += size - len(meaning)
			at, size, meaning = nextEscape(text, at+size)
		}
		return position + shift
	}
	for i := range matches {
		m := &matches[i]
		m.start = move(m.start)
		m.end = move(m.end)
	}
}

// nextEscape returns the first escape from a position on. Its size is 0 if there is none, and otherwise larger than its meaning.
func nextEscape(text []byte, from int) (at, size int, meaning string) {
	for at = from; ; at++ {
		skipped := bytes.IndexAny(text[at:], escapeStarts)
		if skipped < 0 {
			return 0, 0, ""
		}
		at += skipped
		if size, meaning = readEscape(text[at:]); size > len(meaning) {
			return at, size, meaning
		}
	}
}

// maxEntity is the length of the longest HTML entity for a character of ASCII, &DiacriticalGrave;.
const maxEntity = 18

// readEscape decodes the escape with which the text begins. The size is 0 if there is none.
func readEscape(text []byte) (size int, meaning string) {
	if text[0] == '&' {
		text = text[:min(len(text), maxEntity)]
		rest := bytes.TrimLeftFunc(text[1:], func(c rune) bool { return c == '#' || unicode.IsLetter(c) || unicode.IsDigit(c) })
		if !bytes.HasPrefix(rest, []byte(";")) {
			return 0, ""
		}
		entity := string(text[:len(text)-len(rest)+1])
		if meaning = html.UnescapeString(entity); strings.HasSuffix(meaning, ";") && meaning != ";" { // no entity, or only its beginning
			return 0, ""
		}
		return len(entity), meaning
	}
	if b, ok := readHex(text, "%", 2); ok {
		return 3, string([]byte{byte(b)})
	}
	if b, ok := readHex(text, `\x`, 2); ok {
		return 4, string([]byte{byte(b)})
	}
	if c, ok := readHex(text, `\u`, 4); ok {
		if low, ok := readHex(text[6:], `\u`, 4); ok && utf16.IsSurrogate(c) {
			return 12, string(utf16.DecodeRune(c, low))
		}
		return 6, string(c)
	}
	if text[0] == '\\' && len(text) > 1 && strings.IndexByte(`"'\/`, text[1]) >= 0 {
		return 2, string(text[1:2])
	}
	return 0, ""
}

// readHex reads a number of hexadecimal digits after a prefix.
func readHex(text []byte, prefix string, digits int) (value rune, ok bool) {
	if len(text) < len(prefix)+digits || !strings.EqualFold(string(text[:len(prefix)]), prefix) {
		return 0, false
	}
	n, err := strconv.ParseUint(string(text[len(prefix):len(prefix)+digits]), 16, 16)
	return rune(n), err == nil
}
