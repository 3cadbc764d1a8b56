package risk_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/hours"
	"warder/internal/testkit/memnet"
	"warder/keystore/kv"
)

// TestLimitsOfOneOrder checks each part of a limit that does not depend on other orders.
func TestLimitsOfOneOrder(t *testing.T) {
	symbols := []string{"BTCUSDT", "ETHUSDT"}
	allowed, err := hours.Parse("mon-fri 09:00-17:00 UTC")
	if err != nil {
		t.Fatal(err)
	}
	market := trade.OrderFacts{Symbol: "BTCUSDT", Qty: money.Int(1)}
	forMoney := trade.OrderFacts{Symbol: "BTCUSDT", QuoteQty: money.Int(5), Notional: money.Int(5)}
	for _, c := range []struct {
		name    string
		limit   risk.Limit
		order   trade.OrderFacts
		refusal string // part of the error; empty if the order is allowed
	}{
		{"an allowed symbol", risk.Limit{Symbols: symbols}, order(money.Int(1)), ""},
		{"another symbol", risk.Limit{Symbols: symbols}, trade.OrderFacts{Symbol: "XRPUSDT"}, "symbol XRPUSDT is not allowed"},
		{"another notation has the same bounds", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxQuantity: money.FromUnits(1)}}}, trade.OrderFacts{Symbol: "xbt/usdt", Qty: money.FromUnits(2)}, "at most 0.00000001"},
		{"a contract for an allowed pair", risk.Limit{Symbols: symbols}, trade.OrderFacts{Symbol: "BTC-USDT-SWAP"}, "BTC-USDT-SWAP is not allowed"},
		{"the pair of an allowed contract", risk.Limit{Symbols: []string{"BTC/USDT:USDT", "BTC-USDT-SWAP"}}, trade.OrderFacts{Symbol: "BTCUSDT", Kind: trade.Spot}, "BTCUSDT is not allowed"},
		{"no symbol", risk.Limit{Symbols: symbols}, trade.OrderFacts{}, "does not state one"},
		{"the largest quantity", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxQuantity: money.Int(1)}}}, order(money.Int(1)), ""},
		{"a larger quantity", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxQuantity: money.FromUnits(1e8 - 1)}}}, order(money.Int(1)), "at most 0.99999999, and is 1"},
		{"a quantity of another symbol", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"ETHUSDT": {MaxQuantity: money.FromUnits(1)}}}, order(money.Int(1)), ""},
		{"no quantity", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxQuantity: money.Int(1)}}}, forMoney, "the request does not state it"},
		{"the lowest price", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MinPrice: money.Int(5)}}}, order(money.Int(5)), ""},
		{"a lower price", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MinPrice: money.Int(5)}}}, order(money.Int(4)), "at least 5, and is 4"},
		{"the highest price", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxPrice: money.Int(5)}}}, order(money.Int(5)), ""},
		{"a higher price", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxPrice: money.Int(5)}}}, order(money.Int(6)), "at most 5, and is 6"},
		{"no price", risk.Limit{Symbols: symbols, BySymbol: map[string]risk.SymbolLimit{"BTCUSDT": {MaxPrice: money.Int(5)}}}, market, "does not state a limit price"},
		{"the largest value", risk.Limit{Symbols: symbols, MaxValue: money.Int(5)}, order(money.Int(5)), ""},
		{"a larger value", risk.Limit{Symbols: symbols, MaxValue: money.Int(5)}, order(money.FromUnits(5e8 + 1)), "at most 5, and this one has 5.00000001"},
		{"a value that is too large to count", risk.Limit{Symbols: symbols, MaxValue: money.Int(5)}, order(money.FromUnits(math.MaxInt64)), "at most 5"},
		{"a market order with a limit in money", risk.Limit{Symbols: symbols, MaxValue: money.Int(5)}, market, "no certain value"},
		{"a market order with a limit in money per day", risk.Limit{Symbols: symbols, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.Int(1)}}, market, "no certain value"},
		{"a market order for money", risk.Limit{Symbols: symbols, MaxValue: money.Int(5)}, forMoney, ""},
		{"a market order", risk.Limit{NoMarketOrders: true}, market, "market orders are not allowed"},
		{"a limit order", risk.Limit{NoMarketOrders: true}, order(money.Int(1)), ""},
		{"during the trading hours", risk.Limit{Hours: allowed}, order(money.Int(1)), ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				n := openNode(t)
				c.limit.Credential = handle("trading", "binance")
				if _, err := n.Limits.Set(t.Context(), c.limit, nil); err != nil {
					t.Fatal(err)
				}
				_, err := n.Admission.Reserve(t.Context(), request(c.order))
				if (c.refusal == "") != (err == nil) || err != nil && (!errors.Is(err, risk.ErrLimit) || !strings.Contains(err.Error(), c.refusal)) {
					t.Errorf("got %v, want %q", err, c.refusal)
				}
				_, err = n.Admission.Reserve(t.Context(), request(order(money.FromUnits(1)), c.order))
				if c.refusal != "" && !errors.Is(err, risk.ErrLimit) {
					t.Errorf("the second order of a list: %v", err)
				}
			})
		})
	}
}

// TestLimitOfOneIdentity checks that a limit for one identity applies in addition to the credential's limit, and to nobody else.
func TestLimitOfOneIdentity(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		of := handle("trading", "binance")
		for _, l := range []risk.Limit{
			{Credential: of, Symbols: []string{"BTCUSDT"}, MaxValue: money.Int(5)},
			{Credential: of, Symbols: []string{"BTCUSDT"}, MaxValue: money.Int(2), Identity: bot("two")},
			{Credential: handle("trading", "okx"), Symbols: []string{"BTCUSDT"}, MaxValue: money.FromUnits(1)},
		} {
			if _, err := n.Limits.Set(t.Context(), l, nil); err != nil {
				t.Fatal(err)
			}
		}
		for _, c := range []struct {
			who   string
			value money.Amount
			ok    bool
		}{{"one", money.Int(5), true}, {"one", money.Int(6), false}, {"two", money.Int(2), true}, {"two", money.Int(3), false}} {
			r := request(order(c.value))
			r.Principal = bot(c.who)
			if _, err := n.Admission.Reserve(t.Context(), r); (err == nil) != c.ok {
				t.Errorf("an order of bot %s with the value %s: %v", c.who, c.value, err)
			}
		}
	})
}

func TestTradingHoursAsPeopleWriteThem(t *testing.T) {
	for text, want := range map[string]string{
		"Mon-Fri 9:00-17:30 UTC":                       "mon-fri 09:00-17:30 UTC",
		" Tuesday – Saturday, 22:00 - 6:00 utc ":       "tue-sat 22:00-06:00 UTC",
		"WEDNESDAY 19:00-24:00 America/Port-au-Prince": "wed 19:00-24:00 America/Port-au-Prince",
	} {
		if allowed, err := hours.Parse(text); err != nil || allowed.String() != want {
			t.Errorf("%q: got %q, %v, want %q", text, allowed, err, want)
		}
	}
}

// TestTradingHours checks the borders of trading hours, also across midnight and at the change to summer time.
func TestTradingHours(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			hours, at string
			ok        bool
		}{
			{"mon-fri 09:00-17:30 Europe/Berlin", "2026-03-02T08:00:00Z", true}, // 09:00 in winter
			{"mon-fri 09:00-17:30 Europe/Berlin", "2026-03-02T07:59:59Z", false},
			{"mon-fri 09:00-17:30 Europe/Berlin", "2026-03-30T07:00:00Z", true}, // 09:00 in summer
			{"mon-fri 09:00-17:30 Europe/Berlin", "2026-03-02T16:29:59Z", true},
			{"mon-fri 09:00-17:30 Europe/Berlin", "2026-03-02T16:30:00Z", false},
			{"mon-fri 09:00-17:30 Europe/Berlin", "2026-03-01T12:00:00Z", false}, // Sunday
			{"sun-thu 22:00-04:00 UTC", "2026-03-01T23:00:00Z", true},
			{"sun-thu 22:00-04:00 UTC", "2026-03-02T03:59:00Z", true},
			{"sun-thu 22:00-04:00 UTC", "2026-03-02T04:00:00Z", false},
			{"sun-thu 22:00-04:00 UTC", "2026-03-01T03:00:00Z", false}, // the night that began on Saturday
			{"sat-mon 00:00-24:00 UTC", "2026-03-02T23:59:00Z", true},
			{"sat-mon 00:00-24:00 UTC", "2026-03-03T00:00:00Z", false},
		} {
			n := openNode(t)
			allowed, err := hours.Parse(c.hours)
			if err != nil {
				t.Fatal(err)
			}
			if _, err := n.Limits.Set(t.Context(), risk.Limit{Credential: handle("trading", "binance"), Hours: allowed}, nil); err != nil {
				t.Fatal(err)
			}
			if n.now, err = time.Parse(time.RFC3339, c.at); err != nil {
				t.Fatal(err)
			}
			if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(1)))); (err == nil) != c.ok {
				t.Errorf("%s at %s: %v", c.hours, c.at, err)
			}
		}
		for _, bad := range []string{"always", "mon 09:00 UTC", "mon 09:00-25:00 UTC", "mon 24:00-09:00 UTC", "mon 9:0-10:00 UTC", "mon-xyz 09:00-10:00 UTC", "mon 09:00-10:00 Local", "mon 09:00-10:00 ../etc"} {
			if _, err := hours.Parse(bad); err == nil {
				t.Errorf("%q: %v", bad, err)
			}
		}
	})
}

func TestInvalidLimits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		for name, l := range map[string]risk.Limit{
			"nothing":                            {},
			"money without symbols":              {MaxValue: money.FromUnits(1)},
			"money per day without symbols":      {Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: money.FromUnits(1)}},
			"a quantity for another symbol":      {Symbols: []string{"A"}, BySymbol: map[string]risk.SymbolLimit{"B": {MaxQuantity: money.FromUnits(1)}}},
			"a quantity of 0":                    {Symbols: []string{"A"}, BySymbol: map[string]risk.SymbolLimit{"A": {MaxQuantity: money.Amount{}}}},
			"a lowest price above the highest":   {Symbols: []string{"A"}, BySymbol: map[string]risk.SymbolLimit{"A": {MinPrice: money.FromUnits(2), MaxPrice: money.FromUnits(1)}}},
			"an unknown rate":                    {Rates: map[risk.Rate]money.Amount{"orders-per-year": money.FromUnits(1)}},
			"no orders":                          {Rates: map[risk.Rate]money.Amount{risk.OrdersPerSecond: {}}},
			"a symbol with white space":          {Symbols: []string{"A B"}},
			"more symbols than a limit can have": {Symbols: make([]string, risk.MaxSymbols+1)},
		} {
			l.Credential = handle("trading", "binance")
			if _, err := n.Limits.Set(t.Context(), l, nil); !errors.Is(err, risk.ErrInvalid) {
				t.Errorf("%s: %v", name, err)
			}
		}
	})
}

// TestChangesOfLimits checks that a limit can be replaced, listed and deleted, and that a change can depend on the limit's revision.
func TestChangesOfLimits(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		l := risk.Limit{Credential: handle("trading", "binance"), Symbols: []string{"BTCUSDT"}, MaxValue: money.Int(1)}
		none := uint64(0)
		stored, err := n.Limits.Set(t.Context(), l, &none)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.Limits.Set(t.Context(), l, &none); !errors.Is(err, kv.ErrConflict) {
			t.Errorf("create a limit that exists: %v", err)
		}
		l.MaxValue = money.Int(2)
		if _, err := n.Limits.Set(t.Context(), l, &stored.Revision); err != nil {
			t.Error(err)
		}
		if all, err := n.Limits.List(t.Context(), identity.MustName("trading")); err != nil || len(all) != 1 || all[0].MaxValue != money.Int(2) {
			t.Errorf("got %+v, %v", all, err)
		}
		if err := n.Limits.Delete(t.Context(), l.Credential, identity.Principal{}); err != nil {
			t.Error(err)
		}
		if err := n.Limits.Delete(t.Context(), l.Credential, identity.Principal{}); !errors.Is(err, risk.ErrNotFound) {
			t.Errorf("delete a limit twice: %v", err)
		}
		if _, err := n.Admission.Reserve(t.Context(), request(order(money.Int(9)))); err != nil {
			t.Errorf("an order after the limit was deleted: %v", err)
		}
	})
}

// TestSigningWithALimit checks that a caller cannot get around a limit or a halt with a signed request.
func TestSigningWithALimit(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		n := openNode(t)
		read := request()
		read.Class = broker.ClassRead
		check := func(r risk.Request, couldTrade bool, want error) {
			t.Helper()
			if err := n.Admission.CheckSigning(t.Context(), r, couldTrade); !errors.Is(err, want) {
				t.Errorf("class %s, could trade %v: got %v, want %v", r.Class, couldTrade, err, want)
			}
		}
		check(request(order(money.FromUnits(1))), false, nil)
		check(read, true, nil)
		_, err := n.Limits.Set(t.Context(), risk.Limit{Credential: handle("trading", "binance"), Symbols: []string{"BTCUSDT"}}, nil)
		if err != nil {
			t.Fatal(err)
		}
		check(request(order(money.FromUnits(1))), false, risk.ErrLimit)
		check(read, true, risk.ErrLimit)
		check(read, false, nil)
		if _, err := n.Halts.Halt(t.Context(), risk.Halt{Reason: "the test"}); err != nil {
			t.Fatal(err)
		}
		check(request(order(money.FromUnits(1))), false, risk.ErrHalted)
		check(read, true, risk.ErrHalted)
		check(read, false, nil)
	})
}

func TestAmounts(t *testing.T) {
	for text, want := range map[string]money.Amount{"": {}, "0": {}, "1": money.Int(1), "0.00000001": money.FromUnits(1), "12.50": money.FromUnits(125e7), "92233720368": money.Int(92233720368)} {
		if got := amount(t, text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
	for _, bad := range []string{"-1", "1e3", "1.", ".5", "1,000", "0.0", "+1", "0." + strings.Repeat("1", 65), strings.Repeat("1", 65)} {
		if got, err := risk.ParseAmount(bad); !errors.Is(err, risk.ErrInvalid) {
			t.Errorf("%q: got %s, %v", bad, got, err)
		}
	}
	for _, text := range []string{"1", "0.00000001", "12.5", "92233720368", "0.000000001", "92233720369", "92233720368.54775807"} {
		if got := amount(t, text).String(); got != text {
			t.Errorf("got %s, want %s", got, text)
		}
	}
}
