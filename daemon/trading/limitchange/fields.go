package limitchange

import (
	"cmp"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/effect"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/hours"
	"warder/internal/limitfield"
)

// report collects the effects of a change.
type report struct {
	Change
	effects effect.List
	// The names of removed settings, as files have them. Without an aid, bots may do no more than before, but can lose an exit.
	removedBounds, removedAids []string
}

func (r *report) add(e effect.Effect) {
	e.Announced = e.Kind == effect.Loosening
	r.effects = append(r.effects, e)
}

// loosen notes a wider setting. That means nothing if the limit has only observed.
func (r *report) loosen(format string, args ...any) {
	if !r.Before.Observe {
		r.add(effect.Loosens(format, args...))
	}
}

// compareFields compares the settings that apply to all symbols.
func (r *report) compareFields() {
	for _, f := range limitfield.All {
		was, is := r.Before.Field(f), r.After.Field(f)
		switch {
		case f.Kind == limitfield.Rate:
			r.compareBound(f.Flag, f.Words(), amountOf(r.Before, f), amountOf(r.After, f))
		case was == nil || f.Flag == "observe" || f.Flag == "currency":
		case isSet(was) && !isSet(is) && f.Is(limitfield.Permissive):
			r.removedAids = append(r.removedAids, f.Key())
		case isSet(was) && !isSet(is):
			r.removedBounds = append(r.removedBounds, f.Key())
		case isSet(is):
			r.compareValues(f, was, is)
		}
	}
	if r.changesCurrency() {
		r.loosen("counts its amounts in %s instead of %s", cmp.Or(r.After.Currency, "any currency"), r.Before.Currency)
	}
}

// isSet reports whether a pointer to a field points to a value.
func isSet(field any) bool {
	value := reflect.ValueOf(field).Elem()
	return !value.IsZero() && (value.Kind() != reflect.Slice || value.Len() > 0)
}

// compareValues compares a field that the new limit has.
func (r *report) compareValues(f *limitfield.Field, was, is any) {
	switch is := is.(type) {
	case *money.Amount:
		if f.Flag != "market-order-margin" {
			r.compareBound(f.Key(), f.Words(), *was.(*money.Amount), *is)
		} else if before := r.Before.MarketMargin(); is.Less(before) {
			r.loosen("lowers %s from %s to %s", f.Words(), before, is)
		}
	case *bool:
		if f.Is(limitfield.Permissive) && !isSet(was) && f.Flag != "dedicated-account" {
			r.loosen("sets %s", f.Flag)
		}
	case *time.Duration:
		if before := *was.(*time.Duration); before < *is && (before != 0 || f.Is(limitfield.Permissive)) {
			r.loosen("lengthens the time of %s from %s to %s", f.Flag, before, is)
		}
	case *hours.Hours:
		if before := was.(*hours.Hours); !before.Cover(*is) {
			r.loosen("allows orders at %s instead of %s", is, before)
		}
	case *[]trade.MarketKind:
		compareLists(r, f, *was.(*[]trade.MarketKind), *is)
	case *[]string:
		if f.Flag != "symbols" {
			compareLists(r, f, *was.(*[]string), *is)
		}
	default:
		if !reflect.DeepEqual(was, is) {
			r.loosen("changes %s", f.Words())
		}
	}
}

func compareLists[Item ~string](r *report, f *limitfield.Field, was, is []Item) {
	for _, item := range is {
		if len(was) > 0 && !slices.Contains(was, item) {
			r.loosen("adds %s to the %s", item, f.Words())
		}
	}
}

func (r *report) compareBound(key, words string, was, is money.Amount) {
	switch {
	case was.IsZero():
	case is.IsZero():
		r.removedBounds = append(r.removedBounds, key)
	case was.Less(is):
		r.loosen("raises %s from %s to %s", words, was, is)
	}
}

// compareSymbols compares the lists of symbols, and the bounds of single ones.
func (r *report) compareSymbols() {
	if added := r.addedSymbols(); len(added) > 0 {
		r.loosen("allows %s", strings.Join(added, ", "))
	}
	for _, name := range slices.Sorted(maps.Keys(r.Before.BySymbol)) {
		was := r.Before.BySymbol[name]
		is, isListed := boundsOf(r.After, name)
		isAllowed := isListed || slices.ContainsFunc(trade.MarketKinds(), func(kind trade.MarketKind) bool { return r.After.Allows(name, kind) })
		for _, f := range limitfield.All {
			for _, part := range f.PerSymbol {
				r.comparePart(part, name, *part.In(&was).(*money.Amount), *part.In(&is).(*money.Amount), isAllowed)
			}
		}
	}
}

var innerCapital = regexp.MustCompile(`\B[A-Z]`)

func (r *report) comparePart(part limitfield.Part, name string, was, is money.Amount, isAllowed bool) {
	key, words := strings.ToLower(innerCapital.ReplaceAllString(part.Name, "_$0"))+" of "+name, part.Label+" of "+name
	switch {
	case was.IsZero():
	case !isAllowed:
		r.removedAids = append(r.removedAids, key)
	case part.Name != "MinPrice" || is.IsZero():
		r.compareBound(key, words, was, is)
	case is.Less(was):
		r.loosen("lowers %s from %s to %s", words, was, is)
	}
}
