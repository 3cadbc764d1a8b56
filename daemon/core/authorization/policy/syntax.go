package policy

import (
	"fmt"
	"strconv"
	"strings"

	"warder/internal/lazy"
)

var (
	parsePosition = lazy.Regexp(`(?s)^(?:parse error at )?<input>:(\d+):(\d+):? (?:"(?:[^"\\]|\\.)*": )?(.*)$`)
	parseWant     = lazy.Regexp(`(?s)^(exact )?got (.*) want (\S+)$`)
	lexemes       = lazy.Regexp(`//[^\n]*|/\*(?s:.*?)\*/|"(?:[^"\\]|\\.)*"|[A-Za-z_][A-Za-z0-9_]*|[0-9]+|::|[=!<>]=|&&|\|\||\S`)
)

const entityHint = `write an entity as Type::"namespace/name", such as Workload::"trading/bot"`

// missingHints explains the punctuation that authors forget most often.
var missingHints = map[string]string{
	",":  "separate principal, action, resource and the items of a list with commas",
	";":  "end each statement with a semicolon",
	"}":  "close each condition with a brace",
	")":  "close each bracket",
	"{":  "write a condition as when { … } or unless { … }",
	"::": entityHint,
}

// explainParseError explains an error of Cedar's parser in plain English, and corrects its position: Cedar mostly reports the
// position of the token after the wrong one.
func explainParseError(text string, err error) Problem {
	message := strings.TrimPrefix(err.Error(), "parser error: ")
	m := parsePosition().FindStringSubmatch(message)
	if m == nil {
		return Problem{Line: 1, Column: 1, Message: message}
	}
	line, _ := strconv.Atoi(m[1])
	column, _ := strconv.Atoi(m[2])
	message = m[3]
	if line == 0 { // Cedar does not say where invalid UTF-8 is
		return Problem{Line: 1, Column: 1, Message: message}
	}
	if message == "literal not terminated" {
		return Problem{Line: line, Column: column, Message: "the string has no closing double quote"}
	}
	want := parseWant().FindStringSubmatch(message)
	read := lexemesBefore(text, line, column, want != nil && want[1] == "") // ends with the token that caused the error
	if want != nil && want[2] == "" {
		read = append(read, lexeme{start: len(text), end: len(text)}) // the text ended too early
	}
	if len(read) == 0 {
		return Problem{Line: line, Column: column, Message: message}
	}
	return explainToken(text, read, message, want)
}

// explainToken describes a syntax error at the last token that was read. The parameters message and want come from Cedar's parser.
func explainToken(text string, read []lexeme, message string, want []string) Problem {
	wrong, before := read[len(read)-1], lexeme{}
	if len(read) > 1 {
		before = read[len(read)-2]
	}
	problem := func(offset int, message, hint string) Problem {
		line, column := position(text, offset)
		return Problem{Line: line, Column: column, Message: message, Hint: hint}
	}
	switch {
	case wrong.text == "'":
		return problem(wrong.start, "single quotes are not allowed", "write strings in double quotes")
	case wrong.text == "=":
		return problem(wrong.start, `unexpected "="`, `write "==" to compare`)
	case strings.HasPrefix(message, "unexpected effect"):
		if rest := lexemes().FindString(text[wrong.end:]); rest == "(" {
			return problem(wrong.start, "unknown effect "+wrong.quote(), "start the statement with permit or forbid")
		}
		return problem(wrong.start, "unexpected "+wrong.quote()+" outside a statement", "start each statement with permit or forbid, and each comment with //")
	case want != nil && want[3] == "::" && len(read) > 2 && read[len(read)-3].text == "::":
		return problem(before.start, "the entity's id is not in double quotes", entityHint)
	case len(wrong.text) > 0 && strings.Contains("#$%^~`?\\/&|", wrong.text):
		return problem(wrong.start, "unexpected character "+wrong.quote(), "remove it; a comment starts with //")
	case want != nil && missingHints[want[3]] != "":
		return problem(before.end, fmt.Sprintf("expected %q after %s", want[3], before.quote()), missingHints[want[3]])
	case want != nil:
		return problem(wrong.start, fmt.Sprintf("expected %q, found %s", want[3], wrong.quote()), "")
	case message == "expected ident" && strings.HasPrefix(wrong.text, `"`):
		return problem(wrong.start, "expected an entity type before "+wrong.quote(), entityHint)
	case strings.HasPrefix(message, "expected ident") || message == "expected string" || message == "unexpected token" || message == "invalid primary":
		return problem(wrong.start, "unexpected "+wrong.quote(), "")
	}
	return problem(wrong.start, message, "")
}

// lexeme is a token of a policy and its byte offsets.
type lexeme struct {
	text       string
	start, end int
}

// quote returns the token in double quotes, truncated to 40 characters.
func (l lexeme) quote() string {
	if l.text == "" {
		return "the end of the text"
	}
	r := []rune(strings.Trim(l.text, `"`))
	if len(r) > 40 {
		r = append(r[:40], '…')
	}
	return strconv.Quote(string(r))
}

// lexemesBefore returns the tokens before a position, without comments. If inclusive, it also returns the token at the position.
func lexemesBefore(text string, line, column int, inclusive bool) []lexeme {
	limit := len(text)
	lines := strings.SplitAfter(text, "\n")
	if line <= len(lines) {
		r := []rune(lines[line-1])
		limit = len(strings.Join(lines[:line-1], "")) + len(string(r[:min(max(column-1, 0), len(r))]))
	}
	var out []lexeme
	for _, loc := range lexemes().FindAllStringIndex(text, -1) {
		if loc[0] > limit || loc[0] == limit && !inclusive {
			break
		}
		if token := text[loc[0]:loc[1]]; !strings.HasPrefix(token, "//") && !strings.HasPrefix(token, "/*") {
			out = append(out, lexeme{token, loc[0], loc[1]})
		}
	}
	return out
}
