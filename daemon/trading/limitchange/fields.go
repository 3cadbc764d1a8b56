package limitchange

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"warder/daemon/core/base/effect"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/lazy"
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

// loosen notes a wider setting. That means nothing if the limit was idle.
func (r *report) loosen(format string, args ...any) {
	if !r.wasIdle() {
		r.add(effect.Loosens(format, args...))
	}
}

// comparison notes how the change of a field loosens the limit that has it.
type comparison func(*report, *limitfield.Field)

// comparisons has the fields of which some changes are known to be safe, by their flags. A field that is listed here only refuses, so it is
// safe in a new limit too, unless [Change.Effects] or [report.compareTogether] says what it gives.
var comparisons = map[string]comparison{
	"max-position": lowerIsSafe, "max-daily-loss": lowerIsSafe, "max-drawdown": lowerIsSafe, "max-leverage": lowerIsSafe,
	"max-order-quantity": lowerIsSafe, "max-order-value": lowerIsSafe, "approve-above": lowerIsSafe, "max-price-deviation": lowerIsSafe,
	"orders-per-second": lowerIsSafe, "orders-per-minute": lowerIsSafe, "same-order-per-minute": lowerIsSafe, "max-cancel-ratio": lowerIsSafe,
	"value-per-minute": lowerIsSafe, "value-per-hour": lowerIsSafe, "value-per-day": lowerIsSafe, "open-exposure": lowerIsSafe,
	"max-equity": lowerIsSafe, "orders-per-day": lowerIsSafe,

	"no-borrowing": onIsSafe, "no-account-modes": onIsSafe, "no-repeats": onIsSafe, "no-market-orders": onIsSafe, "no-fee-excess": onIsSafe,
	"close-on-loss": onIsSafe, "bound-market-entries": onIsSafe,
	"sell-in-doubt": offIsSafe, "count-fills": offIsSafe, "allow-slippage": offIsSafe,
	"dead-man": shorterIsSafe, "without-quorum": shorterIsSafe,

	"symbols": compareSymbols, "markets": compareMarkets, "margin-modes": compareModes, "currency": compareCurrency,
	"price-range": comparePrices, "lowest-price": compareLowestPrices,
	"market-order-margin": compareMargin, "trading-hours": compareHours,
	"observe": func(*report, *limitfield.Field) {}, "dedicated-account": onIsSafe, // Change.Effects judges setting these
}

func (r *report) compareFields() {
	for _, f := range limitfield.All {
		switch compare := comparisons[f.Flag]; {
		case !r.changes(f):
		case compare == nil:
			r.add(effect.Loosens("changes %s", f.Words()))
		case !r.IsNew:
			compare(r, f)
		}
	}
	r.compareSymbolBounds()
}

// changes reports whether a field may get another value.
func (c Change) changes(f *limitfield.Field) bool {
	was, is := c.Before.Field(f), c.After.Field(f)
	switch {
	case len(f.PerSymbol) > 0 && !maps.Equal(c.Before.BySymbol, c.After.BySymbol):
		return true
	case was == nil:
		return c.Before.Amount(f) != c.After.Amount(f)
	}
	return (isSet(was) || isSet(is)) && !reflect.DeepEqual(was, is)
}

// isSet reports whether a pointer to a field points to a value.
func isSet(field any) bool {
	value := reflect.ValueOf(field).Elem()
	return !value.IsZero() && (value.Kind() != reflect.Slice || value.Len() > 0)
}

// noteRemoval reports whether the new limit lacks a changed field, and notes that.
func (r *report) noteRemoval(f *limitfield.Field) bool {
	switch {
	case isSet(r.After.Field(f)):
		return false
	case f.Is(limitfield.Permissive):
		r.removedAids = append(r.removedAids, f.Key())
	default:
		r.removedBounds = append(r.removedBounds, f.Key())
	}
	return true
}

func lowerIsSafe(r *report, f *limitfield.Field) {
	key := f.Key()
	if f.Kind == limitfield.Rate {
		key = f.Flag
	}
	r.compareBound(key, f.Words(), r.Before.Amount(f), r.After.Amount(f))
}

func onIsSafe(r *report, f *limitfield.Field) { r.noteRemoval(f) }

func offIsSafe(r *report, f *limitfield.Field) {
	if !r.noteRemoval(f) {
		r.loosen("sets %s", f.Flag)
	}
}

func shorterIsSafe(r *report, f *limitfield.Field) {
	was, is := *r.Before.Field(f).(*time.Duration), *r.After.Field(f).(*time.Duration)
	if !r.noteRemoval(f) && was < is && (was != 0 || f.Is(limitfield.Permissive)) {
		r.loosen("lengthens the time of %s from %s to %s", f.Flag, was, is)
	}
}

// compareMargin also counts a limit that only observes, because its margin values the open orders for the others. See [raisesBids] too.
func compareMargin(r *report, f *limitfield.Field) {
	was, is := r.Before.MarketMargin(), r.After.MarketMargin()
	if !r.noteRemoval(f) && is.Less(was) && (!r.wasIdle() || len(r.Others) > 0) {
		r.add(effect.Loosens("lowers %s from %s to %s", f.Words(), was, is))
	}
}

func compareHours(r *report, f *limitfield.Field) {
	if was, is := r.Before.Hours, r.After.Hours; !r.noteRemoval(f) && !was.Cover(is) {
		r.loosen("allows orders at %s instead of %s", is, was)
	}
}

func compareCurrency(r *report, _ *limitfield.Field) {
	if r.changesCurrency() {
		r.loosen("counts its amounts in %s instead of %s", cmp.Or(r.After.Currency, "any currency"), r.Before.Currency)
	}
}

func compareModes(r *report, f *limitfield.Field) {
	compareLists(r, f, r.Before.MarginModes, r.After.MarginModes)
}

// compareMarkets does not take an empty list for the widest: entries for which Warder recognizes no exit pass only in a named market.
func compareMarkets(r *report, f *limitfield.Field) {
	was, is := r.Before.Markets, r.After.Markets
	compareLists(r, f, was, is)
	for _, kind := range is {
		if len(was) == 0 && (kind == trade.Margin || r.Profile == nil || slices.Contains(r.Profile.NoExits, kind)) {
			r.loosen("names the market %s, which admits entries that the bot may be unable to close", kind)
		}
	}
	r.compareExposure(f, widens(is, was))
}

func compareSymbols(r *report, f *limitfield.Field) {
	if added := r.addedSymbols(); !r.noteRemoval(f) && len(added) > 0 {
		r.loosen("allows %s", strings.Join(added, ", "))
	}
	if r.Profile != nil && r.Before.Currency == "" { // release 0.1.0 accepted symbols with several currencies
		if was, is := r.Before.CurrencyAt(r.Profile), r.After.CurrencyAt(r.Profile); symbol.AreOtherCurrencies(was, is) {
			r.loosen("counts its amounts in %s instead of %s", is, was)
		}
	}
	r.compareExposure(f, widens(pairsOf(r.After), pairsOf(r.Before)))
}

// compareExposure notes a narrower list under a bound on open orders. Only the exchange knows whether that leaves some out.
func (r *report) compareExposure(f *limitfield.Field, isNarrower bool) {
	if isNarrower && !r.Before.Rates[risk.OpenExposure].IsZero() {
		r.loosen("counts the open exposure in fewer %s, which can make room for further entries", f.Words())
	}
}

// comparePrices notes a first lowest price. Where Warder knows no price, it gives a sale the value without which the limit refuses it.
func comparePrices(r *report, _ *limitfield.Field) {
	was, is := r.Before, r.After
	lacksPrices := len(is.Markets) == 0 || r.Profile == nil || slices.ContainsFunc(is.Markets, func(kind trade.MarketKind) bool { return !r.Profile.HasMarket(kind) })
	if !lacksPrices || !was.Has(limitfield.OrderValue) || is.Has(limitfield.Reading) {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(is.BySymbol)) {
		if before, _ := boundsOf(was, name); before.MinPrice.IsZero() && !is.BySymbol[name].MinPrice.IsZero() {
			r.loosen("sets a lowest price of %s, which admits sales in markets whose prices Warder cannot read", name)
		}
	}
}

// compareLowestPrices notes a first lowest price, with which a bot can sell. [report.comparePart] notes a lower one.
func compareLowestPrices(r *report, _ *limitfield.Field) {
	for _, name := range slices.Sorted(maps.Keys(r.After.BySymbol)) {
		if before, _ := boundsOf(r.Before, name); before.LowestPrice.IsZero() && !r.After.BySymbol[name].LowestPrice.IsZero() {
			r.loosen("lets bots sell %s, whose price Warder cannot read", name)
		}
	}
}

func compareLists[Item ~string](r *report, f *limitfield.Field, was, is []Item) {
	r.noteRemoval(f)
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

// rivalsOf returns the entries that can name the same order as another, as BTC/USDT and BTC/USDT:USDT do, or nil if all are one pair.
// Their order and spelling decide which bounds apply.
func rivalsOf(l *risk.Limit, name string) []string {
	rivals := slices.DeleteFunc(slices.Clone(l.Symbols), func(entry string) bool { return symbol.Key(entry) != symbol.Key(name) })
	if !slices.ContainsFunc(rivals, func(entry string) bool { return symbol.ParseEntry(entry) != symbol.ParseEntry(name) }) {
		return nil
	}
	return rivals
}

// compareSymbolBounds compares the bounds of single symbols.
func (r *report) compareSymbolBounds() {
	for _, name := range slices.Sorted(maps.Keys(r.Before.BySymbol)) {
		was := r.Before.BySymbol[name]
		if rivals := rivalsOf(r.After, name); !slices.Equal(rivals, rivalsOf(r.Before, name)) && len(rivals) > 1 {
			r.loosen("can apply the bounds of another entry to orders for %s", name)
		}
		is, isListed := boundsOf(r.After, name)
		isAllowed := isListed || slices.ContainsFunc(trade.MarketKinds(), func(kind trade.MarketKind) bool { return r.After.Allows(name, kind) })
		for _, f := range limitfield.All {
			for _, part := range f.PerSymbol {
				r.comparePart(part, name, *part.In(&was).(*money.Amount), *part.In(&is).(*money.Amount), isAllowed)
			}
		}
	}
}

var innerCapital = lazy.Regexp(`\B[A-Z]`)

func (r *report) comparePart(part limitfield.Part, name string, was, is money.Amount, isAllowed bool) {
	key, words := strings.ToLower(innerCapital().ReplaceAllString(part.Name, "_$0"))+" of "+name, part.Label+" of "+name
	switch {
	case was.IsZero():
	case !isAllowed, part.Name == "LowestPrice" && is.IsZero():
		r.removedAids = append(r.removedAids, key)
	case is.IsZero(), part.Name != "MinPrice" && part.Name != "LowestPrice":
		r.compareBound(key, words, was, is)
	case is.Less(was):
		r.loosen("lowers %s from %s to %s", words, was, is)
	}
}
