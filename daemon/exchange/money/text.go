package money

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/shopspring/decimal"

	"warder/internal/lazy"
)

var (
	// numberPattern bounds the digits and the exponent, because the exact form of 1e999999999 needs much memory.
	numberPattern = lazy.Regexp(`^[+-]?[0-9]{1,64}(\.[0-9]{1,64})?([eE][+-]?[0-9]{1,2})?$`)
	// storedPattern allows more digits, because a product can be longer than its factors.
	storedPattern = lazy.Regexp(`^"-?[0-9]+(\.[0-9]+)?"$`)
)

// Parse parses untrusted text such as "0.5" or "-1e-12". It allows 64 digits on each side of the point, and two in the exponent.
func Parse(text string) (_ Amount, ok bool) {
	if a, ok := parseShort(text); ok {
		return a, true
	}
	if !numberPattern().MatchString(text) {
		return Amount{}, false
	}
	return fromDecimal(decimal.RequireFromString(text)), true
}

// parseShort quickly parses the usual number, which has no sign, no exponent and few digits.
func parseShort(text string) (_ Amount, ok bool) {
	whole, fraction, hasPoint := strings.Cut(text, ".")
	if whole == "" || len(whole) > 10 || len(fraction) > Decimals || hasPoint != (fraction != "") {
		return Amount{}, false
	}
	units, err := strconv.ParseUint(whole+fraction+"00000000"[len(fraction):], 10, 63)
	return Amount{units: int64(units)}, err == nil
}

// ParsePlain is [Parse] for a number without a sign or an exponent.
func ParsePlain(text string) (_ Amount, ok bool) {
	if strings.ContainsAny(text, "+-eE") {
		return Amount{}, false
	}
	return Parse(text)
}

// String returns all digits of the number, without an exponent or trailing zeros.
func (a Amount) String() string {
	if a.IsWide() {
		return a.wide
	}
	digits := strconv.FormatUint(uint64(a.Abs().units%unitsInOne+unitsInOne), 10) // a 1, and then the eight decimals
	text := strconv.FormatInt(a.Abs().units/unitsInOne, 10) + strings.TrimRight("."+digits[1:], "0")
	if a.units < 0 {
		text = "-" + text
	}
	return strings.TrimSuffix(text, ".")
}

// MarshalJSON writes the number as a string.
func (a Amount) MarshalJSON() ([]byte, error) { return []byte(`"` + a.String() + `"`), nil }

// UnmarshalJSON reads a stored amount: a string, or a whole number of hundred-millionths. It does not bound the length of the text.
func (a *Amount) UnmarshalJSON(text []byte) error {
	number, hasOpeningQuote := strings.CutPrefix(string(text), `"`)
	number, hasClosingQuote := strings.CutSuffix(number, `"`)
	if short, ok := parseShort(number); ok && hasOpeningQuote && hasClosingQuote {
		*a = short
	} else if units, err := strconv.ParseInt(string(text), 10, 64); err == nil {
		*a = FromUnits(units)
	} else if storedPattern().Match(text) {
		*a = fromDecimal(decimal.RequireFromString(string(text[1 : len(text)-1])))
	} else {
		return fmt.Errorf("%.32q is not an amount", text)
	}
	return nil
}
