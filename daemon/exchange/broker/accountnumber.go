package broker

import (
	"strconv"
	"strings"
	"time"

	"warder/daemon/exchange/money"
)

// plainText writes a number such as 1e-8 as a plain decimal. It returns any other text as it is.
func plainText(text string) string {
	if strings.ContainsAny(text, "eE") {
		if n, ok := money.Parse(text); ok {
			return n.String()
		}
	}
	return text
}

// number implements the operation number(pointer). A value that is absent or empty counts as 0.
func (r Row) number(pointer string) string {
	if found, _ := ValueAt(r.fields, pointer); found == nil || found == "" {
		return "0"
	}
	if n, ok := money.Parse(TextAt(r.fields, pointer)); ok {
		return n.String()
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
	var total money.Amount
	for _, row := range rows {
		product := money.Int(1)
		for _, pointer := range pointers {
			n, ok := money.Parse(row.number(pointer))
			if !ok {
				return notANumber
			}
			product = product.Mul(n)
		}
		total = total.Add(product)
	}
	return total.String()
}

// exact returns the number that an expression yields. It returns 0 for an empty text, unless the number is required.
func (r *rowReader) exact(name string, x *expression, isRequired bool) money.Amount {
	text := r.text(x)
	n, ok := money.Parse(text)
	if !ok && (text != "" || isRequired) {
		r.failf("%s is not a number", name)
	}
	return n
}

// unsigned is exact for a number that cannot be negative.
func (r *rowReader) unsigned(name string, x *expression, isRequired bool) money.Amount {
	n := r.exact(name, x, isRequired)
	if n.Sign() < 0 {
		r.failf("%s is negative", name)
	}
	return n
}

// roundUp and roundDown round a quantity or a sum of money to the decimals with which Warder counts.
func roundUp(n money.Amount) money.Amount   { return n.Round(money.Decimals, money.Up) }
func roundDown(n money.Amount) money.Amount { return n.Round(money.Decimals, money.Down) }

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
