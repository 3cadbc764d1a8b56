package trading

import (
	"math"
	"math/big"
	"strconv"
	"strings"
)

// parseAmount parses one of the API's decimal numbers exactly. An empty one is 0.
func parseAmount(text string) *big.Rat {
	if amount, ok := new(big.Rat).SetString(text); ok {
		return amount
	}
	return new(big.Rat)
}

func timesAmount(amount *big.Rat, factor int64) *big.Rat {
	return new(big.Rat).Mul(amount, big.NewRat(factor, 1))
}

// amountText formats an amount with up to two decimals, or with up to eight if it is below 1.
func amountText(amount *big.Rat) string {
	decimals := 2
	if new(big.Rat).Abs(amount).Cmp(big.NewRat(1, 1)) < 0 {
		decimals = 8
	}
	return strings.TrimSuffix(strings.TrimRight(amount.FloatString(decimals), "0"), ".")
}

// parseNumber parses one of the API's decimal numbers for an estimate. An empty one is 0.
func parseNumber(text string) float64 {
	number, _ := strconv.ParseFloat(text, 64)
	return number
}

// roundedText formats an estimate with two decimals, or with eight if it is below 1.
func roundedText(number float64) string {
	scale := 1e2
	if math.Abs(number) < 1 {
		scale = 1e8
	}
	return strconv.FormatFloat(math.Round(number*scale)/scale, 'f', -1, 64)
}
