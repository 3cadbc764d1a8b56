package risk

import (
	"maps"
	"slices"
	"strings"

	"warder/daemon/exchange/money"
)

var one, hundred = money.Int(1), money.Int(100)

// ParseAmount parses an operator's plain decimal number above 0, such as "0.5". "" and "0" are 0, which means unset.
func ParseAmount(text string) (money.Amount, error) {
	if strings.Contains(text, ",") { // 1,000 is a thousand in English, and one in German
		return money.Amount{}, invalid("%.32q has a comma; write decimals with a point and thousands without a separator, as in 1000.5", text)
	}
	a, _ := money.ParsePlain(text)
	if a.IsZero() && text != "" && text != "0" {
		return a, invalid("%.32q is not a plain decimal number above 0, such as 1000.5", text)
	}
	return a, nil
}

// hasWideAmount reports whether the limit has an amount that release 0.2.0 cannot read.
func (l *Limit) hasWideAmount() bool {
	all := []money.Amount{l.MaxValue, l.MarketOrderMargin, l.MaxPriceDeviation, l.MaxCancelRatio, l.MaxPosition, l.MaxDailyLoss, l.MaxLeverage}
	for _, own := range l.BySymbol {
		all = append(all, own.MaxQuantity, own.MinPrice, own.MaxPrice, own.MaxPosition)
	}
	return slices.ContainsFunc(slices.AppendSeq(all, maps.Values(l.Rates)), money.Amount.IsWide)
}
