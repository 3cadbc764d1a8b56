// Package limitfield has the table of a trading limit's fields. The flags of "warder limit set", what commands show, the conversion
// between the API and the stored record, validation and the warnings about a removed bound all follow from it.
//
// A row in [All] finds its field in the message warder.v1.TradingLimit and in risk.Limit by name, because the commands may not import
// the daemon. The table enforces nothing: docs/develop/adding-a-feature.md has all steps for a new field.
package limitfield

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// Field is one setting of a limit.
type Field struct {
	// Flag is the flag of "warder limit set". It also names the field of the API: max-order-value is max_order_value.
	Flag string
	// Name is the field of risk.Limit. It is empty for a rate, and for a field that only symbols have.
	Name string
	// PerSymbol are the numbers that the field has for single symbols. A flag separates them with a hyphen.
	PerSymbol []Part
	Kind      Kind
	Traits    Trait

	Least, Most int64    // of an amount; Most is 0 if there is no upper end
	Choices     []string // of a list's items; nil allows any
	OnlyForAll  string   // why only the limit for all identities together can have the field

	Help      string
	Label     string // the name in tables and messages, if it is not the flag's words
	Unit      string // follows the number in tables
	On        string // what tables show for a switch, if it is not "yes"
	Otherwise string // what a limit allows without the field, for the warning about its removal
}

// Part is one number of a symbol's bounds.
type Part struct {
	Name  string // the field of risk.SymbolLimit and of warderv1.SymbolLimit
	Label string
}

// Kind says how a field is written.
type Kind int

// The kinds of fields.
const (
	Amount Kind = iota // a decimal number above 0
	Rate               // an amount in the limit's list of rates
	Switch
	List
	Text
	Duration
)

// Trait is a set of properties of a field.
type Trait uint

// The traits of fields.
const (
	OrderValue Trait = 1 << iota // it bounds the value of orders
	Position                     // it bounds the value of positions
	Loss                         // it bounds a loss
	Option                       // it changes how other fields apply, and limits nothing by itself
	Permissive                   // with it, or with more of it, bots may do more; all other fields allow more when they are removed

	Money   = OrderValue | Position | Loss // its amount is in the limit's currency
	Reading = Position | Loss              // it needs readings of the account
)

// ByFlag returns the field of a flag, or nil.
func ByFlag(flag string) *Field {
	at := slices.IndexFunc(All, func(f *Field) bool { return f.Flag == flag })
	if at < 0 {
		return nil
	}
	return All[at]
}

// Is reports whether the field has one of the traits.
func (f *Field) Is(traits Trait) bool { return f.Traits&traits != 0 }

// Words returns the field's name in tables and messages.
func (f *Field) Words() string { return cmp.Or(f.Label, strings.ReplaceAll(f.Flag, "-", " ")) }

// Key returns the field's name in the API.
func (f *Field) Key() string { return strings.ReplaceAll(f.Flag, "-", "_") }

// In returns a pointer to the field in a *warderv1.TradingLimit. It returns nil for a rate, and for a field that only symbols have.
func (f *Field) In(message any) any {
	if f.Name == "" {
		return nil
	}
	name := strings.ReplaceAll(f.Flag, "-", "")
	return reflect.ValueOf(message).Elem().FieldByNameFunc(func(s string) bool { return strings.EqualFold(s, name) }).Addr().Interface()
}

// In returns a pointer to the part in a *warderv1.SymbolLimit or a *risk.SymbolLimit.
func (p Part) In(bounds any) any {
	return reflect.ValueOf(bounds).Elem().FieldByName(p.Name).Addr().Interface()
}

// Number is an amount that a *warderv1.TradingLimit states.
type Number struct {
	*Field
	IsOfSymbol bool
	Text       *string
}

// Numbers returns the amounts that a *warderv1.TradingLimit states, with those of its rates and symbols. It can be nil.
func Numbers(message any) (all []Number) {
	limit := reflect.ValueOf(message).Elem()
	if !limit.IsValid() {
		return nil
	}
	for _, f := range All {
		if text, ok := f.In(message).(*string); ok && f.Kind == Amount {
			all = append(all, Number{f, false, text})
		}
		for _, rate := range limit.FieldByName("Rates").Seq2() {
			if fmt.Sprint(rate.Elem().FieldByName("Kind")) == "TRADING_RATE_KIND_"+strings.ToUpper(f.Key()) {
				all = append(all, Number{f, false, rate.Elem().FieldByName("Limit").Addr().Interface().(*string)})
			}
		}
		for _, part := range f.PerSymbol {
			for _, bounds := range limit.FieldByName("SymbolLimits").Seq2() {
				all = append(all, Number{f, true, part.In(bounds.Interface()).(*string)})
			}
		}
	}
	return slices.DeleteFunc(all, func(n Number) bool { return *n.Text == "" })
}

// Has reports whether a *warderv1.TradingLimit states an amount with one of the traits.
func Has(message any, traits Trait) bool {
	return slices.ContainsFunc(Numbers(message), func(n Number) bool { return n.Is(traits) })
}
