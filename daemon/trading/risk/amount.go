package risk

import (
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
		return a, invalid("%.32q is not a plain decimal number above 0, such as 1000", text)
	}
	return a, nil
}
