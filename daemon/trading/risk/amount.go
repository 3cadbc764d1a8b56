package risk

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Amount is a fixed-point quantity or sum of money, in units of 1e-8. Zero means unset.
type Amount int64

const (
	decimals = 8
	one      = 1e8 // the number 1 as an Amount
)

// ParseAmount parses a plain decimal number above 0 with at most 8 decimals, such as "0.5". "" and "0" are 0.
func ParseAmount(text string) (Amount, error) {
	if text == "" || text == "0" {
		return 0, nil
	}
	if strings.Contains(text, ",") { // 1,000 is a thousand in English, and one in German
		return 0, fmt.Errorf("%w: %.32q has a comma; write decimals with a point and thousands without a separator, as in 1000.5", ErrInvalid, text)
	}
	whole, fraction, hasPoint := strings.Cut(text, ".")
	if whole == "" || hasPoint && fraction == "" || len(fraction) > decimals || strings.Trim(whole+fraction, "0123456789") != "" {
		return 0, fmt.Errorf("%w: %.32q is not a plain decimal number with at most %d decimals", ErrInvalid, text, decimals)
	}
	n, err := strconv.ParseInt(whole+fraction+strings.Repeat("0", decimals-len(fraction)), 10, 64)
	if err != nil || n == 0 || n == math.MaxInt64 { // the largest number stands for a value that is too large
		return 0, fmt.Errorf("%w: the number %.32q is zero or too large", ErrInvalid, text)
	}
	return Amount(n), nil
}

// String returns the number without trailing zeros.
func (a Amount) String() string {
	if a < 0 && a != math.MinInt64 { // a loss is negative after a gain
		return "-" + (-a).String()
	}
	text := strconv.FormatInt(int64(a)/one, 10)
	if fraction := strings.TrimRight(fmt.Sprintf("%08d", int64(a)%one), "0"); fraction != "" {
		text += "." + fraction
	}
	return text
}

// MarshalText returns the same text as String.
func (a Amount) MarshalText() ([]byte, error) { return []byte(a.String()), nil }

// UnmarshalText parses a number like ParseAmount.
func (a *Amount) UnmarshalText(text []byte) (err error) {
	*a, err = ParseAmount(string(text))
	return err
}

// add returns the sum of two amounts that are not negative, or the largest number if it does not fit.
func (a Amount) add(b Amount) Amount {
	if a > math.MaxInt64-b {
		return math.MaxInt64
	}
	return a + b
}
