package broker

import (
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// parseAnswerNumber parses a decimal number, which can have a sign and an exponent. An empty text is not a number.
func parseAnswerNumber(text string) (*big.Rat, bool) {
	n, err := parseDecimal([]byte(text))
	return n, err == nil && text != ""
}

func plainDecimal(n *big.Rat) string {
	decimals, _ := n.FloatPrec()
	return n.FloatString(decimals)
}

// plainText writes a number such as 1e-8 as a plain decimal. It returns any other text as it is.
func plainText(text string) string {
	if strings.ContainsAny(text, "eE") {
		if n, ok := parseAnswerNumber(text); ok {
			return plainDecimal(n)
		}
	}
	return text
}

// number implements the operation number(pointer). A value that is absent or empty counts as 0.
func (r Row) number(pointer string) string {
	if found, _ := ValueAt(r.fields, pointer); found == nil || found == "" {
		return "0"
	}
	text := TextAt(r.fields, pointer)
	if _, _, isShort := parseShortDecimal(text); isShort && (text[0] != '0' || strings.HasPrefix(text+".", "0.")) { // needs no arithmetic
		if strings.Contains(text, ".") {
			return strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
		}
		return text
	}
	if n, ok := parseAnswerNumber(text); ok {
		return plainDecimal(n)
	}
	return notANumber
}

// notANumber is the result of number and sum for a value that they cannot read. It makes the reading of the row fail.
const notANumber = "NaN"

// sum implements the operation sum(list, pointer, …). It adds a number of each element of a list, or the product of several.
func (r Row) sum(list string, pointers []string) string {
	rows, err := r.rowsAt(list)
	if err != nil {
		return notANumber
	}
	total := new(big.Rat)
	for _, row := range rows {
		product := big.NewRat(1, 1)
		for _, pointer := range pointers {
			n, ok := parseAnswerNumber(row.number(pointer))
			if !ok {
				return notANumber
			}
			product.Mul(product, n)
		}
		total.Add(total, product)
	}
	return plainDecimal(total)
}

// rounding is the direction in which a number with more than eight decimals is rounded.
type rounding bool

const (
	roundUp   rounding = true  // towards positive infinity
	roundDown rounding = false // towards negative infinity
)

// round converts a number to whole hundred-millionths. If it does not fit, the result is math.MaxInt64 or its negative.
func (direction rounding) round(n *big.Rat) int64 {
	if n.Sign() == 0 {
		return 0
	}
	if a, b := n.Num(), n.Denom(); a.BitLen() <= 36 && b.IsInt64() && fixedPointOne%b.Int64() == 0 { // most numbers fit, and need no rounding
		return a.Int64() * (fixedPointOne / b.Int64())
	}
	whole, rest := new(big.Int).DivMod(new(big.Int).Mul(n.Num(), big.NewInt(fixedPointOne)), n.Denom(), new(big.Int))
	if direction == roundUp && rest.Sign() != 0 {
		whole.Add(whole, big.NewInt(1))
	}
	if whole.BitLen() > 63 {
		return int64(whole.Sign()) * math.MaxInt64
	}
	return whole.Int64()
}

// exact returns the number that an expression yields. It returns 0 for an empty text, unless the number is required.
func (r *rowReader) exact(name string, x *expression, isRequired bool) *big.Rat {
	text := r.text(x)
	n, ok := parseAnswerNumber(text)
	if ok {
		return n
	}
	if text != "" || isRequired {
		r.failf("%s is not a number", name)
	}
	return new(big.Rat)
}

// unsigned is exact for a number that cannot be negative.
func (r *rowReader) unsigned(name string, x *expression, isRequired bool) *big.Rat {
	n := r.exact(name, x, isRequired)
	if n.Sign() < 0 {
		r.failf("%s is negative", name)
	}
	return n
}

// fitting converts a number to whole hundred-millionths, and fails if it does not fit.
func (r *rowReader) fitting(name string, n *big.Rat, direction rounding) int64 {
	rounded := direction.round(n)
	if rounded == math.MaxInt64 || rounded == -math.MaxInt64 {
		r.failf("%s is too large", name)
	}
	return rounded
}

// decimalUnlessZero returns a number as a plain decimal, or "" for 0.
func decimalUnlessZero(n *big.Rat) string {
	if n.Sign() == 0 {
		return ""
	}
	return plainDecimal(n)
}

// time returns the time that an expression yields: RFC 3339, a date and a time in UTC, or a Unix time in any unit from seconds to
// nanoseconds. It can be absent.
func (r *rowReader) time(name string, x *expression) time.Time {
	text := plainText(r.text(x))
	if emptyIfZero(text) == "" {
		return time.Time{}
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05-0700", time.DateTime} {
		if at, err := time.Parse(layout, text); err == nil {
			return at
		}
	}
	// From the year 2001 to 2262, the seconds have ten digits. The digits after them are the fraction, with or without a point.
	whole, fraction, _ := strings.Cut(text, ".")
	nanoseconds, err := strconv.ParseUint((whole + fraction + strings.Repeat("0", 19))[:19], 10, 63)
	if err != nil || len(whole) < 10 || len(whole) > 19 || len(whole)%3 != 1 {
		r.failf("%s is not a time", name)
		return time.Time{}
	}
	return time.Unix(0, int64(nanoseconds)).UTC()
}
