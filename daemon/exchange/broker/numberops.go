package broker

import (
	"cmp"
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// addNumberOperations adds the operations on decimal numbers. Only divided rounds. Brokers write an empty text for a number that does not apply,
// so plus and minus read it as 0 if the other number is there. All other results with an empty number are empty.
func addNumberOperations(ops map[string]operation) {
	ops["plus"] = arithmeticOp((*big.Rat).Add, true)
	ops["minus"] = arithmeticOp((*big.Rat).Sub, true)
	ops["times"] = arithmeticOp((*big.Rat).Mul, false)
	ops["neg"] = operation{params: []valueType{typeText}, result: typeText, run: func(e *evaluation, a []value) (value, error) {
		return ops["minus"].run(e, []value{{}, a[0]})
	}}
	ops["divided"] = operation{params: []valueType{typeText, typeText}, result: typeText, run: divide}
	ops["max"] = operation{params: []valueType{typeText}, variadic: true, result: typeText, run: largest}
	ops["positive"] = operation{params: []valueType{typeText}, result: typeBool, run: func(_ *evaluation, a []value) (value, error) {
		n, err := parseDecimal(a[0].bytes)
		return boolValue(err == nil && n.Sign() > 0), err
	}}
}

func arithmeticOp(compute func(result, a, b *big.Rat) *big.Rat, emptyIsZero bool) operation {
	return operation{params: []valueType{typeText, typeText}, result: typeText, run: func(_ *evaluation, args []value) (value, error) {
		a, errA := parseDecimal(args[0].bytes)
		b, errB := parseDecimal(args[1].bytes)
		if err := cmp.Or(errA, errB); err != nil {
			return value{}, err
		}
		if noA, noB := len(args[0].bytes) == 0, len(args[1].bytes) == 0; noA && noB || (noA || noB) && !emptyIsZero {
			return value{}, nil
		}
		decimals, _ := compute(a, a, b).FloatPrec() // sums and products of decimal numbers are decimal numbers
		return textValue(a.FloatString(decimals)), nil
	}}
}

// divide implements the operation divided(a, b). It rounds to 8 decimals. The result is empty if a is empty, or b is empty or 0.
func divide(_ *evaluation, args []value) (value, error) {
	a, errA := parseDecimal(args[0].bytes)
	b, errB := parseDecimal(args[1].bytes)
	if err := cmp.Or(errA, errB); err != nil || len(args[0].bytes) == 0 || b.Sign() == 0 {
		return value{}, err
	}
	return textValue(strings.TrimSuffix(strings.TrimRight(a.Quo(a, b).FloatString(8), "0"), ".")), nil
}

// largest implements the operation max(number, …). It ignores empty texts.
func largest(_ *evaluation, args []value) (result value, err error) {
	var highest *big.Rat
	for _, arg := range args {
		n, err := parseDecimal(arg.bytes)
		if err != nil {
			return value{}, err
		}
		if len(arg.bytes) > 0 && (highest == nil || n.Cmp(highest) > 0) {
			highest, result = n, arg
		}
	}
	return result, nil
}

// decimalPattern bounds the digits and the exponent, because the exact form of 1e999999999 needs much memory.
var decimalPattern = regexp.MustCompile(`^[+-]?[0-9]{1,64}(\.[0-9]{1,64})?([eE][+-]?[0-9]{1,2})?$`)

// parseShortDecimal parses a plain decimal number that fits into 64 bits, as most prices and quantities do. That is much faster than math/big.
func parseShortDecimal(text string) (digits int64, decimals int, ok bool) {
	whole, fraction, hasPoint := strings.Cut(text, ".")
	ok = len(text) <= 18 && whole != "" && hasPoint == (fraction != "")
	fraction = strings.TrimRight(fraction, "0")
	n, err := strconv.ParseUint(whole+fraction, 10, 63)
	return int64(n), len(fraction), ok && err == nil
}

// parseDecimal parses a decimal number. An empty text is 0.
func parseDecimal(text []byte) (*big.Rat, error) {
	n := new(big.Rat)
	if digits, decimals, isShort := parseShortDecimal(string(text)); len(text) == 0 || isShort && digits == 0 {
		return n, nil
	} else if isShort {
		return n.SetFrac64(digits, int64(math.Pow10(decimals))), nil
	}
	if decimalPattern.Match(text) {
		if _, ok := n.SetString(string(text)); ok {
			return n, nil
		}
	}
	return nil, malformed("a value must be a decimal number")
}
