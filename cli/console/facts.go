package console

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"warder/api/verify"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/audit"
	"warder/internal/lazy"
)

// The audit log and requests for approval have only ASCII. This file restores the texts that people have typed.

// freeTexts are the notes that continue in further inputs.
var freeTexts = []string{
	verify.NoteRejection, verify.NoteBreakGlass, verify.NoteReason, verify.NoteNewLimit, verify.NoteSignInGroups, verify.NoteLimits,
}

// contextFacts returns a record's inputs as name=value.
func contextFacts(r *warderv1.AuditRecord) (facts []string) {
	input := func(name string) string { return audit.Attribute(r, name) }
	for _, fact := range r.GetContext() {
		name, value := fact.GetName(), audit.StoredValue(fact)
		switch {
		case isContinuation(name):
			continue
		case name == verify.ChangePartName(0):
			value = unquoteNonASCII(verify.DecodeChange(input))
		case name == verify.NoteLimits, name == verify.NoteSignInSubject:
			value = unescapeNonASCII(audit.FreeText(r, name))
		case slices.Contains(freeTexts, name):
			value = audit.FreeText(r, name)
		case slices.Contains([]string{"symbol", "qty", "quote_qty", "price", "notional"}, name): // stored in another form
			value = input(name)
		}
		facts = append(facts, name+"="+value)
	}
	return facts
}

func isContinuation(input string) bool {
	if strings.HasPrefix(input, verify.NotePrefix+"change_") {
		return input != verify.ChangePartName(0)
	}
	return slices.ContainsFunc(freeTexts, func(note string) bool {
		names := verify.FreeTextNames(note)
		return slices.Contains(names[1:], input)
	})
}

// escapedBytes matches percent-encoded bytes above 127. cutEscape matches the part of one that remains where the log has cut a text.
var (
	escapedBytes = lazy.Regexp(`(%[89A-F][0-9A-F])+`)
	cutEscape    = lazy.Regexp(`%[89A-F]?\.\.\.$`)
)

// unescapeNonASCII decodes a text in which only the bytes above 127 are percent-encoded, so that "5%" stands for itself.
func unescapeNonASCII(text string) string {
	text = cutEscape().ReplaceAllString(text, "...")
	return escapedBytes().ReplaceAllStringFunc(text, func(escaped string) string {
		decoded, _ := hex.DecodeString(strings.ReplaceAll(escaped, "%", "")) // the pattern has matched only digits
		if !utf8.Valid(decoded) && !strings.HasSuffix(text, escaped+"...") {
			return escaped
		}
		return strings.ToValidUTF8(string(decoded), "")
	})
}

// goEscape matches each escape of a quoted text, so that a quoted backslash begins none.
var goEscape = lazy.Regexp(`\\(u[0-9a-f]{4}|U[0-9a-f]{8}|.)`)

// unquoteNonASCII decodes what [strconv.QuoteToASCII] has made of visible characters. Invisible ones keep their numbers.
func unquoteNonASCII(text string) string {
	return goEscape().ReplaceAllStringFunc(text, func(escaped string) string {
		r, _, _, _ := strconv.UnquoteChar(escaped, 0) // 0 after an error
		if r <= unicode.MaxASCII || !isVisible(r) {
			return escaped
		}
		return string(r)
	})
}

func isVisible(r rune) bool {
	return unicode.IsPrint(r) && !unicode.In(r, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector)
}
