package expr

import (
	"math/big"
	"regexp"
	"testing"
)

// FuzzDecimal compares parseDecimal, and so its shortcut for short numbers, with the pattern and math/big.
func FuzzDecimal(f *testing.F) {
	for _, text := range []string{
		"0", "007", "50000.00", "0.00001", "1.", ".5", ".", "1.0.0", "-1.5", "+2", "1.+5", "1.-0", "1e3", "1.5e10", "1_0", "0x10", "1/2", " 1",
		"999999999999999999", "9999999999999999999", "0.0000000000000001", "0.00000000000000001",
	} {
		f.Add(text)
	}
	decimalPattern := regexp.MustCompile(`^[+-]?[0-9]{1,64}(\.[0-9]{1,64})?([eE][+-]?[0-9]{1,2})?$`)
	f.Fuzz(func(t *testing.T, text string) {
		got, err := parseDecimal([]byte(text))
		if isValid := text == "" || decimalPattern.MatchString(text); isValid != (err == nil) {
			t.Fatalf("%q: got the error %v, but its validity is %v", text, err, isValid)
		}
		if err != nil || text == "" {
			return
		}
		want, _ := new(big.Rat).SetString(text)
		if decimals, _ := want.FloatPrec(); got.String() != want.FloatString(decimals) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	})
}
