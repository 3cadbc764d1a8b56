package files

import (
	"encoding/base64"
	"encoding/json"
	"strings"
	"text/template"
	"unicode/utf8"

	"warder/cli/internal/output"
)

// valueError says why a template's function cannot convert a value. Its texts never contain that value.
type valueError struct{ problem, next string }

func (e valueError) Error() string { return e.problem }

// conversions returns the functions that quote, encode and decode a value. None changes a value silently.
func conversions() template.FuncMap {
	return template.FuncMap{
		"json":         quoteJSON,
		"shell":        quoteShell,
		"base64":       func(value string) string { return base64.StdEncoding.EncodeToString([]byte(value)) },
		"base64decode": decodeBase64,
		"urlquery":     escapeURL,
	}
}

const encodeFirst = "pass a binary value to base64 first, or write it without quoting"

func quoteJSON(value string) (string, error) {
	if !utf8.ValidString(value) {
		return "", valueError{"json has got a value that is not text in UTF-8", encodeFirst}
	}
	quoted, err := json.Marshal(value)
	return string(quoted), err
}

func quoteShell(value string) (string, error) {
	if strings.ContainsRune(value, 0) {
		return "", valueError{"shell has got a value with a zero byte, which shells drop", encodeFirst}
	}
	return output.ShellQuote(value), nil
}

// escapeURL replaces the templates' own urlquery, whose + for a space is right only in a query. %20 is right in every part of a URL.
func escapeURL(values ...any) string {
	return strings.ReplaceAll(template.URLQueryEscaper(values...), "+", "%20")
}

// decodeBase64 accepts both alphabets of RFC 4648, with or without padding and white space.
func decodeBase64(value string) (string, error) {
	text := strings.TrimRight(strings.Join(strings.Fields(value), ""), "=")
	encoding := base64.RawStdEncoding
	if strings.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	decoded, err := encoding.DecodeString(text)
	if err != nil {
		return "", valueError{"base64decode has got a value that is not Base64", "store the field as Base64, or leave the function out"}
	}
	return string(decoded), nil
}
