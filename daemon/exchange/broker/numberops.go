package broker

import (
	"cmp"

	"warder/daemon/exchange/money"
)

// addNumberOperations adds the operations on decimal numbers. Only divided rounds. Brokers write an empty text for a number that does not apply,
// so plus and minus read it as 0 if the other number is there. All other results with an empty number are empty.
func addNumberOperations(ops map[string]operation) {
	ops["plus"] = arithmeticOp(money.Amount.Add, true)
	ops["minus"] = arithmeticOp(money.Amount.Sub, true)
	ops["times"] = arithmeticOp(money.Amount.Mul, false)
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

func arithmeticOp(compute func(a, b money.Amount) money.Amount, emptyIsZero bool) operation {
	return operation{params: []valueType{typeText, typeText}, result: typeText, run: func(_ *evaluation, args []value) (value, error) {
		a, errA := parseDecimal(args[0].bytes)
		b, errB := parseDecimal(args[1].bytes)
		if err := cmp.Or(errA, errB); err != nil {
			return value{}, err
		}
		if noA, noB := len(args[0].bytes) == 0, len(args[1].bytes) == 0; noA && noB || (noA || noB) && !emptyIsZero {
			return value{}, nil
		}
		return textValue(compute(a, b).String()), nil
	}}
}

// divide implements the operation divided(a, b). It rounds to 8 decimals. The result is empty if a is empty, or b is empty or 0.
func divide(_ *evaluation, args []value) (value, error) {
	a, errA := parseDecimal(args[0].bytes)
	b, errB := parseDecimal(args[1].bytes)
	if err := cmp.Or(errA, errB); err != nil || len(args[0].bytes) == 0 || b.IsZero() {
		return value{}, err
	}
	return textValue(a.Div(b, money.Nearest).String()), nil
}

// largest implements the operation max(number, …). It ignores empty texts.
func largest(_ *evaluation, args []value) (result value, err error) {
	var highest money.Amount
	for _, arg := range args {
		n, err := parseDecimal(arg.bytes)
		if err != nil {
			return value{}, err
		}
		if len(arg.bytes) > 0 && (len(result.bytes) == 0 || highest.Less(n)) {
			highest, result = n, arg
		}
	}
	return result, nil
}

// parseDecimal parses a decimal number. An empty text is 0.
func parseDecimal(text []byte) (money.Amount, error) {
	n, ok := money.Parse(string(text))
	if !ok && len(text) > 0 {
		return n, malformed("a value must be a decimal number")
	}
	return n, nil
}
