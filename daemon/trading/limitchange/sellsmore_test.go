package limitchange_test

import (
	"testing"

	"warder/daemon/trading/limitchange"
	"warder/internal/testkit/ruletest"
)

func TestWhenALossLimitSellsMore(t *testing.T) {
	sellsMore := func(before, after string) bool {
		const closes = "'close_on_loss':true,"
		return limitchange.Change{Before: limit(t, closes+before), After: limit(t, closes+after)}.SellsMore()
	}
	const btc, all, observes = "'symbols':['BTCUSDT']", "'symbols':[]", "'observe':true"
	ruletest.True(t, map[string]bool{
		"all symbols":              sellsMore(btc, all),
		"it begins to be enforced": sellsMore(observes, all),
		"margin wallets are named": sellsMore(all, "'markets':['margin']"),
		"another currency":         sellsMore("'currency':'USDT'", "'currency':'EUR'"),
	})
	ruletest.False(t, map[string]bool{
		"no change":                  sellsMore(all, all),
		"fewer symbols":              sellsMore(all, btc),
		"it goes on observing":       sellsMore(observes, observes),
		"fewer markets":              sellsMore(all, "'markets':['spot']"),
		"the currency in lower case": sellsMore("'currency':'USDT'", "'currency':'usdt'"),
	})
}
