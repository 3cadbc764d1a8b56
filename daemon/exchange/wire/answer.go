package wire

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"warder/daemon/exchange/money"
)

// maxAnswer is the largest answer about an account that Warder parses, in bytes.
const maxAnswer = 16 << 20

// DecodeAnswer returns the value of a JSON text, or nil if the text is anything else. Numbers keep their digits.
func DecodeAnswer(body []byte) (root any) {
	if len(body) > maxAnswer {
		return nil
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	if decoder.Decode(&root) != nil || len(bytes.TrimLeft(body[decoder.InputOffset():], " \t\r\n")) > 0 {
		return nil
	}
	return root
}

// ValueAt returns the value at a JSON pointer, in a result of [DecodeAnswer]. "*" is the only member of an object or element of a list.
func ValueAt(value any, pointer string) (found any, ok bool) {
	if pointer == "" {
		return value, true
	}
	for name := range strings.SplitSeq(pointer[1:], "/") {
		switch parent := value.(type) {
		case map[string]any:
			if name == "*" && len(parent) == 1 {
				name = slices.Collect(maps.Keys(parent))[0]
			}
			value, ok = parent[name]
		case []any:
			i, err := strconv.Atoi(name) // 0 for "*"
			if ok = err == nil && i >= 0 && i < len(parent) || name == "*" && len(parent) == 1; ok {
				value = parent[i]
			}
		default:
			ok = false
		}
		if !ok {
			return nil, false
		}
	}
	return value, true
}

// TextAt returns the string, number or boolean at a JSON pointer, or "". It writes a number without an exponent.
func TextAt(value any, pointer string) string {
	found, _ := ValueAt(value, pointer)
	switch found := found.(type) {
	case string:
		return found
	case json.Number:
		return PlainText(found.String())
	case bool:
		return strconv.FormatBool(found)
	}
	return ""
}

// PlainText writes a number such as 1e-8 as a plain decimal. It returns any other text as it is.
func PlainText(text string) string {
	if strings.ContainsAny(text, "eE") {
		if n, ok := money.Parse(text); ok {
			return n.String()
		}
	}
	return text
}

// MaxIdentifier is the largest length of a symbol, an ID or another value that Warder reads from an order or an answer, in bytes.
const MaxIdentifier = 128

// IsSafeIdentifier reports whether a symbol or an ID has only characters that mean the same in every part of a request. An empty text is not
// safe: brokers read it as "all".
func IsSafeIdentifier(text string) bool {
	return text != "" && len(text) <= MaxIdentifier && !strings.ContainsFunc(text, func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("-_.:/", r)
	})
}
