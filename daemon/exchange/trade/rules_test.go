package trade_test

import (
	"strings"
	"testing"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/internal/testkit/ruletest"
)

func TestWhatHoldsForBothOfTwoOrders(t *testing.T) {
	plain, borrows := trade.OrderFacts{}, trade.OrderFacts{Borrows: true}
	oco := plain
	oco.AddAlternative(borrows)
	ruletest.True(t, map[string]bool{
		"a batch borrows if its second order does": plain.InCommonWith(borrows).Borrows,
		"so does a pair": oco.Borrows,
	})
	ruletest.False(t, map[string]bool{"neither borrows": plain.InCommonWith(plain).Borrows})
	certainAmount := func(other int64) string {
		o := trade.OrderFacts{QuoteQty: money.Int(5), Alternatives: []trade.OrderFacts{{QuoteQty: money.Int(other)}}}
		return o.CertainFacts().QuoteQty.String()
	}
	ruletest.Equal(t, "the same amount", certainAmount(5), "5")
	ruletest.Equal(t, "two amounts", certainAmount(6), "0")
}

func TestOnlySelectedLegsLoseTheirPrices(t *testing.T) {
	priced := func(trigger string) [2]bool {
		o := trade.OrderFacts{Price: money.Int(5), Alternatives: []trade.OrderFacts{{Price: money.Int(4), Trigger: "trailing"}}}
		o.DropPrices(func(leg trade.OrderFacts) bool { return leg.Trigger == trigger })
		return [2]bool{!o.Price.IsZero(), !o.Alternatives[0].Price.IsZero()}
	}
	ruletest.Equal(t, "the order", priced(""), [2]bool{false, true})
	ruletest.Equal(t, "its alternative", priced("trailing"), [2]bool{true, false})
}

func TestWhichClientIDsAreTheSame(t *testing.T) {
	const id = "6d1b345e-2821-40e2-ad83-4ecb18a06876"
	ruletest.True(t, map[string]bool{"a UUID without hyphens": trade.IsSameClientID(id, strings.ReplaceAll(id, "-", ""))})
	ruletest.False(t, map[string]bool{
		"another UUID":                trade.IsSameClientID(id, "7"+id[1:]),
		"other texts without hyphens": trade.IsSameClientID("a-b", "ab"),
	})
}
