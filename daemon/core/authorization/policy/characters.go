package policy

import (
	"fmt"
	"strings"
	"unicode"

	"warder/internal/lazy"
)

// mixedAlphabets finds words such as "аdmin" with a Cyrillic first letter.
var mixedAlphabets = lazy.Regexp(`[A-Za-z][\p{Cyrillic}\p{Greek}]|[\p{Cyrillic}\p{Greek}][A-Za-z]`)

// reviewCharacters finds the characters with which a person reads another policy than Cedar does.
func reviewCharacters(text string) (review Mistakes) {
	add := func(list *[]Problem, offset int, message, hint string) {
		if len(*list) < maxProblems {
			line, column := position(text, offset)
			*list = append(*list, Problem{Line: line, Column: column, Message: message, Hint: hint})
		}
	}
	isASCII := true
	for offset, c := range text {
		isASCII = isASCII && c <= unicode.MaxASCII
		switch {
		case c == '\n' || c == '\t':
		case c == '\r' && (offset+1 == len(text) || text[offset+1] == '\n' || text[offset+1] == '\r'): // only the last of several can hide text
		case strings.ContainsRune("\r\v\f\u0085\u2028\u2029", c):
			add(&review.Errors, offset, fmt.Sprintf("the character %U looks like the end of a line, but a comment goes on after it", c), "end lines with LF or CR LF")
		case unicode.IsControl(c) || '\u202a' <= c && c <= '\u202e' || '\u2066' <= c && c <= '\u2069':
			add(&review.Errors, offset, fmt.Sprintf("the character %U can hide or reorder the text for its reader", c), "remove it")
		}
	}
	if isASCII {
		return review
	}
	for _, at := range lexemes().FindAllStringIndex(text, -1) {
		token := text[at[0]:at[1]]
		if token[0] != '"' { // in a comment, such characters change nothing; elsewhere, Cedar refuses them
			continue
		}
		if i := strings.IndexFunc(token, isInvisible); i >= 0 {
			c := []rune(token[i:])[0]
			add(&review.Errors, at[0]+i, fmt.Sprintf("the string has the invisible character %U, so it does not match what it shows", c),
				fmt.Sprintf(`remove it, or write it as \u{%x}`, c))
		} else if mixed := mixedAlphabets().FindStringIndex(token); mixed != nil {
			add(&review.Warnings, at[0]+mixed[0], "a word in the string mixes Latin letters with Cyrillic or Greek ones", "type it again")
		}
	}
	return review
}

// isInvisible reports whether a character outside of ASCII shows nothing, or looks like a space.
func isInvisible(c rune) bool {
	return unicode.In(c, unicode.Cf, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector) || c != ' ' && unicode.Is(unicode.Zs, c)
}
