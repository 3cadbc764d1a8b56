package money_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"warder/daemon/exchange/money"
	"warder/internal/testkit/seedtest"
)

func Example() {
	price, _ := money.Parse("1e-12")
	qty := money.Int(1e15)
	fmt.Println(qty, "×", price, "=", qty.Mul(price))
	// Output: 1000000000000000 × 0.000000000001 = 1000
}

// numbers yields small and large numbers, and those around the point at which an amount becomes wide.
var numbers = rapid.OneOf(
	rapid.StringMatching(`-?[0-9]{1,6}(\.[0-9]{1,8})?`),
	rapid.StringMatching(`-?[0-9]{1,20}(\.[0-9]{1,16})?`),
	rapid.StringMatching(`-?(92233720368\.5477580[5-9]|46116860184\.2738790[34]|0\.0000000[012]5?|[012])`),
)

func exact(t rapid.TB, text string) *big.Rat {
	n, ok := new(big.Rat).SetString(text)
	if !ok {
		t.Fatalf("%q is not a number", text)
	}
	return n
}

// want checks the value, and that the amount has the one representation of that value.
func want(t rapid.TB, what string, got money.Amount, n *big.Rat) {
	t.Helper()
	decimals, _ := n.FloatPrec()
	text := n.FloatString(decimals)
	var decoded money.Amount
	if err := json.Unmarshal([]byte(`"`+text+`"`), &decoded); err != nil || got.String() != text || got != decoded {
		t.Fatalf("%s: got %#v, want %s (%#v, %v)", what, got, text, decoded, err)
	}
}

func rounded(n *big.Rat, decimals int64, direction money.Rounding) *big.Rat {
	if direction == money.Nearest {
		result, _ := new(big.Rat).SetString(n.FloatString(int(decimals)))
		return result
	}
	one := new(big.Int).Exp(big.NewInt(10), big.NewInt(decimals), nil)
	whole, rest := new(big.Int).DivMod(new(big.Int).Mul(n.Num(), one), n.Denom(), new(big.Int))
	if direction == money.Up && rest.Sign() != 0 {
		whole.Add(whole, big.NewInt(1))
	}
	return new(big.Rat).SetFrac(whole, one)
}

func TestAgreesWithBigRat(t *testing.T) {
	seedtest.Check(t, func(t *rapid.T) {
		for range 10 {
			textA, textB := numbers.Draw(t, "a"), numbers.Draw(t, "b")
			a, _ := money.Parse(textA)
			b, _ := money.Parse(textB)
			x, y := exact(t, textA), exact(t, textB)
			want(t, "a", a, x)
			want(t, "a + b", a.Add(b), new(big.Rat).Add(x, y))
			want(t, "a - b", a.Sub(b), new(big.Rat).Sub(x, y))
			want(t, "a × b", a.Mul(b), new(big.Rat).Mul(x, y))
			want(t, "|a|", a.Abs(), new(big.Rat).Abs(x))
			if a.Cmp(b) != x.Cmp(y) || a.Sign() != x.Sign() || (a == b) != (x.Cmp(y) == 0) || money.Max(a, b).Less(money.Min(a, b)) {
				t.Fatal("the order of a and b is wrong")
			}
			direction := rapid.SampledFrom([]money.Rounding{money.Up, money.Down, money.Nearest}).Draw(t, "direction")
			decimals := rapid.Int32Range(0, 12).Draw(t, "decimals")
			want(t, "a, rounded", a.Round(decimals, direction), rounded(x, int64(decimals), direction))
			if !b.IsZero() {
				want(t, "a / b", a.Div(b, direction), rounded(new(big.Rat).Quo(x, y), money.Decimals, direction))
			}
			n := rapid.Int64().Draw(t, "n")
			want(t, "n", money.Int(n), big.NewRat(n, 1))
			want(t, "n units", money.FromUnits(n), big.NewRat(n, 1e8))
		}
	})
}

// Policies see these numbers, and must never see too little.
func TestUnitsRoundUpAndSaturate(t *testing.T) {
	for text, units := range map[string]int64{
		"0": 0, "1.5": 1.5e8, "1e-12": 1, "-1e-12": 0, "92233720368.54775806": math.MaxInt64 - 1, "1e15": math.MaxInt64, "-1e15": -math.MaxInt64,
	} {
		if a, _ := money.Parse(text); a.Units() != units {
			t.Errorf("%s has %d units, want %d", text, a.Units(), units)
		}
	}
}

// Release 0.2.0 stores the amounts of limits as strings, and those of accounts as hundred-millionths.
func TestStoredAmountsKeepTheirMeaning(t *testing.T) {
	for stored, text := range map[string]string{
		`"1000.5"`: "1000.5", `150000000`: "1.5", `-1`: "-0.00000001", `9223372036854775807`: "92233720368.54775807", `"0.000000000001"`: "0.000000000001",
		`1.5`: "", `"1e999999999"`: "", `""`: "", `true`: "", `9223372036854775808`: "",
	} {
		var a money.Amount
		if err := json.Unmarshal([]byte(stored), &a); (err != nil) != (text == "") || err == nil && a.String() != text {
			t.Errorf("%s: got %s, %v; want %q", stored, a, err, text)
		} else if again, _ := json.Marshal(a); err == nil && string(again) != `"`+text+`"` {
			t.Errorf("%s is stored again as %s", stored, again)
		}
	}
}

var notNumbers = []string{"", ".", "1.", ".5", "1..2", "1,5", " 1", "1_0", "0x10", "1/2", "NaN", "Inf", "1e", "1e100", "--1", "1.-5", "１", strings.Repeat("9", 65)}

func TestParseRefusesOtherText(t *testing.T) {
	for _, text := range notNumbers {
		if a, ok := money.Parse(text); ok || !a.IsZero() {
			t.Errorf("%q was parsed as %s", text, a)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range append([]string{"0", "-0", "+1", "007.50", "9999999999.99999999", "92233720368.54775807", "1e-12", "1E+15"}, notNumbers...) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		a, ok := money.Parse(text)
		if ok {
			want(t, text, a, exact(t, text))
		}
		if plain, isPlain := money.ParsePlain(text); isPlain != (ok && strings.Trim(text, "0123456789.") == "") || isPlain && plain != a {
			t.Errorf("ParsePlain(%q) = %s, %t", text, plain, isPlain)
		}
		var stored money.Amount
		if err := stored.UnmarshalJSON([]byte(`"` + text + `"`)); err == nil {
			want(t, text, stored, exact(t, text))
		} else if ok && !strings.ContainsAny(text, "+eE") {
			t.Errorf("the stored form of %q: %v", text, err)
		}
	})
}

func BenchmarkValueOfAnOrder(b *testing.B) {
	for _, order := range []struct{ name, qty, price string }{{"usual", "0.00123", "65432.1"}, {"wide", "150000000000", "0.000000001"}} {
		b.Run(order.name, func(b *testing.B) {
			b.ReportAllocs()
			for limit := money.Int(1000); b.Loop(); {
				qty, _ := money.Parse(order.qty)
				price, _ := money.Parse(order.price)
				if limit.Less(qty.Mul(price).Round(money.Decimals, money.Up)) {
					b.Fatal("the order exceeds the limit")
				}
			}
		})
	}
}
