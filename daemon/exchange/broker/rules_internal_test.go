package broker

import (
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/testkit/ruletest"
)

func TestWhichLimitOrderStandsForAMarketOrder(t *testing.T) {
	stop := trade.OrderFacts{AtMarket: true, Trigger: "40", TriggerWhen: trade.WhenFalls}
	unclear := trade.OrderFacts{AtMarket: true, Trigger: "40", TriggerWhen: trade.WhenUnknown}
	is := func(market trade.OrderFacts, trigger string, when trade.TriggerCondition) bool {
		return isLimitFormOf(&trade.OrderFacts{Trigger: trigger, TriggerWhen: when}, &market)
	}
	ruletest.True(t, map[string]bool{
		"the same trigger":         is(stop, "40", trade.WhenFalls),
		"its direction is unknown": is(unclear, "40", trade.WhenRises),
	})
	ruletest.False(t, map[string]bool{
		"another trigger":   is(stop, "41", trade.WhenFalls),
		"another direction": is(stop, "40", trade.WhenRises),
		"a market order":    isLimitFormOf(&stop, &stop),
	})
}

func TestWhichSaleForMoneyCanBecomeOneOfAQuantity(t *testing.T) {
	sells := func(change func(*trade.OrderFacts)) bool {
		sale := trade.OrderFacts{Kind: trade.Spot, Side: "sell", Market: &trade.Market{}, QuoteQty: money.Int(100)}
		row := &Endpoint{Attributes: AttributeSource{Expressions: &Attributes{InCoins: "quantity"}}}
		return (&Call{endpoint: row, orders: []trade.OrderFacts{*ruletest.With(sale, change)}}).SellsForMoney()
	}
	ruletest.True(t, map[string]bool{"a plain one": sells(nil)})
	ruletest.False(t, map[string]bool{
		"an unknown market": sells(func(o *trade.OrderFacts) { o.Market = nil }),
		"no amount":         sells(func(o *trade.OrderFacts) { o.QuoteQty = money.Amount{} }),
		"an amendment":      sells(func(o *trade.OrderFacts) { o.Amends = true }),
	})
}

func TestLimitsSeeASymbolOfAPathAsTheExchangeDoes(t *testing.T) {
	ruletest.Equal(t, "letters beyond ASCII", unescapeNonASCII("%C3%84-USDT"), "Ä-USDT")
	for _, kept := range []string{"BTC%2FUSDT", "%C3%84%FF", "%C3%84%20USDT"} {
		ruletest.Equal(t, kept, unescapeNonASCII(kept), kept)
	}
}

func TestWhichAddressesAProfileMayName(t *testing.T) {
	ruletest.Accepted(t, map[string]error{"a name": checkStoredHost("api.example.com"), "a private address": checkStoredHost("10.0.0.1")})
	ruletest.Refused(t, map[string]error{"IPv6": checkStoredHost("2001:4860::1"), "upper case": checkStoredHost("API.example.com")})
	ruletest.True(t, map[string]bool{"the highest port": ValidFIXAddress("fix.example.com:65535")})
	ruletest.False(t, map[string]bool{"a higher one": ValidFIXAddress("fix.example.com:65536"), "no host": ValidFIXAddress(":443")})
}
