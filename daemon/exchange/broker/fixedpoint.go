package broker

import (
	"math"
	"math/big"
	"math/bits"
	"strconv"
	"strings"
)

// fixedPointOne is the number 1 as a fixed-point number, which counts hundred-millionths.
const fixedPointOne = 1e8

// toFixedPoint converts a plain decimal number to whole hundred-millionths. It rounds up, and returns math.MaxInt64 for numbers that do not
// fit. If the result were too small, an order could pass a limit that it exceeds.
func toFixedPoint(s string) (n int64, ok bool) {
	whole, fraction, hasPoint := strings.Cut(s, ".")
	if whole == "" || hasPoint && fraction == "" || strings.Trim(whole+fraction, "0123456789") != "" {
		return 0, false
	}
	fraction += "00000000"
	n, err := strconv.ParseInt(whole+fraction[:8], 10, 64)
	if err == nil && n < math.MaxInt64 && strings.Trim(fraction[8:], "0") != "" {
		n++
	}
	return n, true // ParseInt has returned math.MaxInt64 if the number is too large
}

// multiplyFixedPoint multiplies two non-negative numbers of hundred-millionths. It rounds up, and returns math.MaxInt64 if the product does
// not fit.
func multiplyFixedPoint(a, b int64) int64 {
	if max(a, b) == math.MaxInt64 && min(a, b) > 0 { // the factor stands for any larger number
		return math.MaxInt64
	}
	high, low := bits.Mul64(uint64(a), uint64(b))
	low, carry := bits.Add64(low, fixedPointOne-1, 0)
	high += carry
	if high >= fixedPointOne {
		return math.MaxInt64
	}
	quotient, _ := bits.Div64(high, low, fixedPointOne)
	return int64(min(quotient, math.MaxInt64))
}

// multiplyDecimals multiplies two plain decimal numbers that are not negative, and rounds only the product. It returns hundred-millionths,
// rounded up, and math.MaxInt64 if the product does not fit.
func multiplyDecimals(a, b string) int64 {
	product := big.NewRat(1, 1)
	for _, text := range []string{a, b} {
		factor, ok := new(big.Rat).SetString(text)
		if !ok {
			return math.MaxInt64
		}
		product.Mul(product, factor)
	}
	return roundUp.round(product)
}

// hasMoreThan8Decimals reports whether a plain decimal number is rounded when it becomes a fixed-point number.
func hasMoreThan8Decimals(number string) bool {
	_, fraction, _ := strings.Cut(number, ".")
	return len(strings.TrimRight(fraction, "0")) > 8
}

// roundUpTo8Decimals rounds a plain decimal number. It returns any other text, and a number that is too large, as it is.
func roundUpTo8Decimals(number string) string {
	n, ok := toFixedPoint(number)
	if !ok || n == math.MaxInt64 {
		return number
	}
	return big.NewRat(n, fixedPointOne).FloatString(8)
}

// emptyIfZero returns "" if a number is zero, because brokers read zero as "everything" or as "not given".
func emptyIfZero(number string) string {
	if strings.Trim(number, "-0.") == "" {
		return ""
	}
	return number
}
