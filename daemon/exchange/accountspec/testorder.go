package accountspec

import (
	"errors"
	"slices"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

// TestOrderSpec is the limit order to buy with which "warder bot check" tries an account, and its cancellation.
type TestOrderSpec struct {
	RequestTemplate `yaml:",inline"`

	Markets []string                 `yaml:"markets"`
	InMode  syntax.OneOrMany[string] `yaml:"in_mode"` // the account has one of these modes
	// Settings reads what the order must repeat, such as the symbol's margin mode. If and {field} read its first row, also in later entries.
	Settings *Query          `yaml:"settings"`
	If       expr.Expression `yaml:"if"`
	Cancel   RequestTemplate `yaml:"cancel"`
}

func (s *TestOrderSpec) compile(sc *accountScope) error {
	if len(s.Markets) == 0 || !s.Cancel.PerOrder() || !s.uses("{price}") || !s.uses("client_id}") {
		return errors.New("each entry needs markets, {price}, a client ID, and a cancel with {id}")
	}
	if s.Settings != nil {
		if err := s.Settings.compile(sc, listOrObject, "symbol"); err != nil {
			return syntax.Within("settings", err)
		}
	}
	if err := s.Cancel.compile(sc.profile, cancels, "symbol", "symbol_id", "id"); err != nil {
		return syntax.Within("cancel", err)
	}
	expr.MarkGuards(&s.If)
	return errors.Join(sc.profile.checkMarketNames(s.Markets...), sc.CompileAll(expr.Bool, &s.If), syntax.Within("cancel", s.Cancel.check("")),
		s.RequestTemplate.compile(sc.profile, closes, "symbol", "symbol_id", "field", "qty", "price",
			"client_id", "short_client_id", "uuid_client_id"))
}

// HasTestOrder reports whether Warder can place a test order in a market.
func (a *Spec) HasTestOrder(market string) bool {
	return syntax.Find(a.TestOrders, func(s *TestOrderSpec) bool { return slices.Contains(s.Markets, market) }) != nil
}

// Fits reports whether the entry applies to an account with these settings.
func (s *TestOrderSpec) Fits(settings expr.Row) bool {
	return s.If.Source == "" || settings.Reader().IsTrue(&s.If)
}

// OrderArguments returns the values for a request that places or cancels one order. id is "" for a new one.
func OrderArguments(symbol, id string, settings expr.Row, terms Terms, symbols trade.SymbolLookup, now time.Time) Arguments {
	a := Arguments{Symbol: symbol, ID: id, Now: now, fields: settings.Fields, terms: terms}
	if symbols != nil {
		listed, _ := symbols(trade.ListedSymbol{Symbol: symbol}) // a request that needs the ID refuses an empty one
		a.symbolID = listed.ID
	}
	return a
}
