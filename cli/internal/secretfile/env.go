package secretfile

import (
	"errors"
	"fmt"
	"strings"

	"warder/internal/lazy"
)

// The libraries for .env files replace $NAME in a value, which would silently change a password. So this file has its own parser.
// It accepts what the shell, Docker Compose and dotenv read alike, and refuses a $NAME or $(COMMAND) that some of them replace.
var (
	assignment     = lazy.Regexp(`\A[ \t]*(?:export[ \t]+)?([\pL\pN_.\-/]+)[ \t]*=([ \t]*)`)
	singleQuoted   = lazy.Regexp(`\A'([^']*)'`)
	doubleQuoted   = lazy.Regexp(`(?s)\A"((?:[^"\\]|\\.)*)"`)
	base64Line     = lazy.Regexp(`\A[A-Za-z0-9+/]{16,}\z`)
	base64End      = lazy.Regexp(`\A[A-Z0-9/]*[a-z][A-Za-z0-9/]*==?(\n|\z)`)
	knownEscape    = lazy.Regexp("\\\\[nrt\"\\\\$`]")
	expansion      = lazy.Regexp(`\$([{(]|[A-Za-z_]\w*)`)
	alwaysExpanded = lazy.Regexp(`\A([{(]|[A-Z_][A-Z0-9_]+)\z`)
	comment        = lazy.Regexp(`[ \t]+#.*`)

	unescaper = strings.NewReplacer(`\n`, "\n", `\r`, "\r", `\t`, "\t", `\"`, `"`, `\\`, `\`, `\$`, `$`, "\\`", "`")
	escaper   = strings.NewReplacer(`"`, `\"`, `\`, `\\`, `$`, `\$`, "`", "\\`")
)

func parseEnv(text string) (entries []Entry, err error) {
	names := map[string]bool{}
	for line := 1; text != ""; {
		size, isBlank := blankLine(text)
		if !isBlank {
			start := assignment().FindStringSubmatch(text)
			isWrapped := len(entries) > 0 && base64Line().MatchString(entries[len(entries)-1].Value) && base64End().MatchString(text)
			if isWrapped { // it would become a name, and names are printed
				return nil, lineError(line, "looks like the end of the value before it; put a value with several lines in quotes, and write an empty one as ''")
			}
			if start == nil {
				return nil, lineError(line, "expected NAME=VALUE; a value with several lines needs quotes")
			}
			if len(entries) >= maxValues {
				return nil, errTooManyValues
			}
			value, rest, err := parseValue(text[len(start[0]):], start[2] != "", names)
			if err != nil {
				return nil, lineError(line, "%s: %v", start[1], err)
			}
			size = len(text) - len(rest)
			entries = append(entries, Entry{Path: []string{start[1]}, Value: value, Line: line})
			names[start[1]] = true
		}
		line, text = line+strings.Count(text[:size], "\n"), text[size:]
	}
	return entries, nil
}

// blankLine returns the size of the first line with its end, and whether it has only space and a comment.
func blankLine(text string) (size int, isBlank bool) {
	line, rest, _ := strings.Cut(text, "\n")
	line = strings.TrimLeft(line, " \t")
	return len(text) - len(rest), line == "" || line[0] == '#'
}

// refersToVariable reports whether a value, as it is written, has a command, a name in capitals or an earlier name after a $.
// A password with a $ rarely does.
func refersToVariable(written string, earlier map[string]bool) bool {
	for _, found := range expansion().FindAllStringSubmatch(written, -1) {
		if name := found[1]; alwaysExpanded().MatchString(name) || earlier[name] {
			return true
		}
	}
	return false
}

// IsAmbiguousInEnv reports whether no form of a value in a .env file is read alike by the shell, dotenv and python-dotenv.
// [Format] then writes the form for the shell.
func IsAmbiguousInEnv(value string) bool {
	if strings.Contains(value, "'") {
		return strings.ContainsAny(value, "\"\\$`")
	}
	return strings.Contains(value, "${") || strings.Contains(value, `\\`) || strings.HasSuffix(value, `\`)
}

var errVariable = errors.New("the value refers to a variable or a command, and Warder replaces none; " +
	"write the result, or put the text in single quotes")

// parseValue returns the value at the start of text, and the text after its last line. earlier has the names before it.
func parseValue(text string, isAfterSpace bool, earlier map[string]bool) (value, rest string, err error) {
	var quoted []string
	switch {
	case strings.HasPrefix(text, "'"):
		if quoted = singleQuoted().FindStringSubmatch(text); quoted != nil {
			value = quoted[1]
		}
	case strings.HasPrefix(text, `"`):
		if quoted = doubleQuoted().FindStringSubmatch(text); quoted == nil {
			break
		}
		switch plain := knownEscape().ReplaceAllString(quoted[1], " "); {
		case refersToVariable(plain, earlier):
			return "", "", errVariable
		case strings.Contains(plain, `\`):
			return "", "", errors.New("a backslash in double quotes begins an escape; to keep backslashes, use single quotes")
		}
		value = unescaper.Replace(quoted[1])
	case strings.HasPrefix(text, "`"):
		return "", "", errors.New("tools disagree about backticks; put the value in single quotes")
	default:
		value, rest, _ = strings.Cut(text, "\n")
		if isAfterSpace && strings.HasPrefix(value, "#") {
			return "", rest, nil
		}
		if value = strings.TrimRight(comment().ReplaceAllString(value, ""), " \t"); refersToVariable(value, earlier) {
			return "", "", errVariable
		}
		return value, rest, nil
	}
	if quoted == nil {
		return "", "", errors.New("the closing quote is missing")
	}
	rest = text[len(quoted[0]):]
	size, isBlank := blankLine(rest)
	if !isBlank {
		return "", "", errors.New("text follows the closing quote")
	}
	return value, rest[size:], nil
}

// plainValue matches what shells, dotenv's libraries and Docker all read as it is written.
var plainValue = lazy.Regexp(`\A([\w@%+:,./-][\w@%+:,./=-]*)?\z`)

// NeedsQuotesInEnv reports whether a .env file has quotes around a value. Docker's --env-file would keep them.
func NeedsQuotesInEnv(value string) bool { return !plainValue().MatchString(value) }

func formatEnv(entries []Entry) (text []byte, err error) {
	for _, e := range entries {
		switch {
		case len(e.Path) > 1:
			return nil, errors.New("a .env file holds only one credential")
		case strings.Contains(e.Value, "\r"):
			return nil, fmt.Errorf("%s has a carriage return, which the shell and dotenv would not both read back", e.Path[0])
		case !NeedsQuotesInEnv(e.Value):
			text = fmt.Appendf(text, "%s=%s\n", e.Path[0], e.Value)
		case strings.Contains(e.Value, "'"):
			text = fmt.Appendf(text, "%s=\"%s\"\n", e.Path[0], escaper.Replace(e.Value))
		default:
			text = fmt.Appendf(text, "%s='%s'\n", e.Path[0], e.Value)
		}
	}
	return text, nil
}
