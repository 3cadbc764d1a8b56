package risk_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// A field without a row would be accepted, and silently dropped.
func TestEveryFieldOfALimitHasARow(t *testing.T) {
	var inMessage, inRecord, inSymbol, rates []string
	for _, f := range limitfield.All {
		if f.Name != "" {
			inMessage, inRecord = append(inMessage, f.Key()), append(inRecord, f.Name)
		}
		if f.Kind == limitfield.Rate {
			rates = append(rates, f.Flag)
		}
		for _, part := range f.PerSymbol {
			inSymbol = append(inSymbol, part.Name)
		}
	}
	expectRows := func(of reflect.Type, name func(reflect.StructField) string, rows []string, others string) {
		var fields []string
		for field := range of.Fields() {
			if field.IsExported() && !slices.Contains(strings.Fields(others), name(field)) {
				fields = append(fields, name(field))
			}
		}
		if got, want := slices.Sorted(slices.Values(rows)), slices.Sorted(slices.Values(fields)); !slices.Equal(got, want) {
			t.Errorf("%s has the fields %v, and the table has %v", of, want, got)
		}
	}
	goName := func(field reflect.StructField) string { return field.Name }
	key := func(field reflect.StructField) string { return strings.TrimSuffix(field.Tag.Get("json"), ",omitempty") }
	expectRows(reflect.TypeFor[warderv1.TradingLimit](), key, inMessage, "namespace name identity symbol_limits rates revision orders_sent cancels_sent")
	expectRows(reflect.TypeFor[risk.Limit](), goName, inRecord, "Credential Identity BySymbol Rates KnowsEffects Revision Used Sent")
	expectRows(reflect.TypeFor[warderv1.SymbolLimit](), goName, inSymbol, "Symbol")
	expectRows(reflect.TypeFor[risk.SymbolLimit](), goName, inSymbol, "")
	if fmt.Sprint(rates) != fmt.Sprint(risk.Rates()) || fmt.Sprint(limitfield.ByFlag("markets").Choices) != fmt.Sprint(trade.MarketKinds()) {
		t.Errorf("the table has the rates %v and the markets %v", rates, limitfield.ByFlag("markets").Choices)
	}
}

func TestBothFormsOfALimitHaveTheSameTraits(t *testing.T) {
	type message = warderv1.TradingLimit
	five := money.Int(5)
	rate := func(kind warderv1.TradingRateKind) *message {
		return &message{Rates: []*warderv1.TradingRate{{Kind: kind, Limit: "5"}}}
	}
	for i, c := range []struct {
		stored  risk.Limit
		message *message
		want    limitfield.Trait
	}{
		{risk.Limit{}, nil, 0},
		{risk.Limit{MaxLeverage: five, Markets: []trade.MarketKind{}}, &message{MaxLeverage: "5"}, 0},
		{risk.Limit{MaxValue: five}, &message{MaxOrderValue: "5"}, limitfield.OrderValue},
		{risk.Limit{MaxDailyLoss: five}, &message{MaxDailyLoss: "5"}, limitfield.Loss},
		{risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OpenExposure: five}}, rate(warderv1.TradingRateKind_TRADING_RATE_KIND_OPEN_EXPOSURE), limitfield.OrderValue},
		{risk.Limit{Rates: map[risk.Rate]money.Amount{risk.OrdersPerSecond: five}}, rate(warderv1.TradingRateKind_TRADING_RATE_KIND_ORDERS_PER_SECOND), 0},
		{risk.Limit{BySymbol: map[string]risk.SymbolLimit{"A": {MaxPosition: five}}}, &message{SymbolLimits: []*warderv1.SymbolLimit{{MaxPosition: "5"}}}, limitfield.Position},
		{risk.Limit{BySymbol: map[string]risk.SymbolLimit{"A": {MaxPrice: five}}}, &message{SymbolLimits: []*warderv1.SymbolLimit{{MaxPrice: "5"}}}, 0},
	} {
		for _, trait := range []limitfield.Trait{limitfield.OrderValue, limitfield.Position, limitfield.Loss} {
			if stored, sent := c.stored.Has(trait), limitfield.Has(c.message, trait); stored != (trait == c.want) || sent != stored {
				t.Errorf("case %d, trait %d: the record has it: %t; the message has it: %t", i, trait, stored, sent)
			}
		}
	}
}
