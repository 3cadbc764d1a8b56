package broker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"
)

// AccountSpec says how Warder reads an account and cancels its orders. Package account sends the requests. ACCOUNTS.md describes the fields.
type AccountSpec struct {
	// Interval is the time between two readings while bots trade.
	Interval time.Duration `yaml:"interval"`

	OK       expression `yaml:"ok"`        // an answer reports success; the default is the status 200
	NoAccess expression `yaml:"no_access"` // the key or the account has no such market
	Rejected expression `yaml:"rejected"`  // the broker has certainly not placed a bot's single order
	// KeyRejected means that a request of Key has failed because of the key. The default is the status 401.
	KeyRejected expression `yaml:"key_rejected"`

	// Headers are added to each of Warder's own requests.
	Headers map[string]string `yaml:"headers"`

	Key       oneOrMany[KeySpec] `yaml:"key"` // the first that exists in the environment is used
	Modes     []ModeSpec         `yaml:"modes"`
	Orders    []OrderListSpec    `yaml:"orders"`
	Positions []PositionSpec     `yaml:"positions"`
	Equity    []EquitySpec       `yaml:"equity"`
	Timers    []TimerSpec        `yaml:"timers"`
	// Withdrawals lists the withdrawals that the flows of Equity lack.
	Withdrawals []FlowSpec   `yaml:"withdrawals"`
	Keys        *KeyListSpec `yaml:"keys"`
	// NotCovered names the kinds of orders that no entry of Orders cancels.
	NotCovered []string `yaml:"not_covered"`
}

// defaultReadingInterval applies to profiles that state no interval.
const defaultReadingInterval = 5 * time.Second

// ModeSpec says how Warder reads a mode of the account, for the attribute reduces_in_mode.
type ModeSpec struct {
	Request Query      `yaml:"request"`
	Mode    expression `yaml:"mode"`
}

// Read returns the modes that the rows of the answer state.
func (s *ModeSpec) Read(rows []Row) (modes []string, err error) {
	r := &rowReader{}
	for _, row := range rows {
		r.row = row
		if mode := r.text(&s.Mode); mode != "" {
			modes = append(modes, mode)
		}
	}
	return modes, r.err
}

// accountProfile is what the account's requests need to know of the profile around them.
type accountProfile struct {
	Account      *AccountSpec
	Environments []Environment
	Markets      map[string]Market
	Market       func(host, name string) *Market
	IsMetered    bool // the work of expressions is bounded
	// Check returns an error unless the profile's endpoints confirm that a request only reads or cancels, and that it sets a timer if it must.
	Check func(t *RequestTemplate, e *Environment, a Arguments, setsTimer bool) error
}

// accountScope is the scope of the account's expressions.
type accountScope struct {
	*scope
	profile *accountProfile
}

// readsList reports whether readings of the account include a list of orders.
func (a *AccountSpec) readsList(name string) bool {
	return findIn(a.Orders, func(l *OrderListSpec) bool { return l.Name == name && l.isReadable() }) != nil
}

// compile compiles the account's requests and expressions.
func (a *AccountSpec) compile(p *accountProfile) error {
	if len(a.Key)+len(a.Modes)+len(a.Orders)+len(a.Positions)+len(a.Equity)+len(a.Timers)+len(a.Withdrawals) == 0 && a.Keys == nil && a.Rejected.source == "" {
		return nil
	}
	if a.Interval < 0 {
		return errors.New("interval must not be negative")
	}
	sc := &accountScope{newRowScope(p.IsMetered), p}
	errs := []error{sc.compileAll(typeBool, &a.OK, &a.NoAccess, &a.Rejected, &a.KeyRejected), a.compileTimers(sc)}
	for i := range a.Key {
		a.Key[i].Request.keyRejected = &a.KeyRejected
		errs = append(errs, within("key", a.Key[i].Request.compile(sc, listOrObject), a.Key[i].compile(sc)))
	}
	for i := range a.Modes {
		if a.Modes[i].Request.InMode != "" {
			return errors.New("modes: a request that reads a mode cannot depend on one")
		}
		errs = append(errs, within("modes", a.Modes[i].Request.compile(sc, listOrObject), sc.compile(&a.Modes[i].Mode, typeText)))
	}
	for i := range a.Orders {
		errs = append(errs, within(fmt.Sprintf("orders %d (%s)", i+1, a.Orders[i].Name), a.Orders[i].compile(sc)))
	}
	for i := range a.Positions {
		errs = append(errs, within(fmt.Sprintf("positions %d", i+1), a.Positions[i].compile(sc)))
	}
	for i := range a.Equity {
		errs = append(errs, within(fmt.Sprintf("equity %d", i+1), a.Equity[i].compile(sc)))
	}
	for i := range a.Withdrawals {
		errs = append(errs, within(fmt.Sprintf("withdrawals %d", i+1), a.Withdrawals[i].compile(sc)))
	}
	if a.Keys != nil {
		errs = append(errs, within("keys", a.Keys.compile(sc)))
	}
	return errors.Join(errs...)
}

// checkMarketNames returns an error if a name is neither empty nor in Markets.
func (p *accountProfile) checkMarketNames(names ...string) error {
	for _, name := range names {
		if _, exists := p.Markets[name]; !exists && name != "" {
			return fmt.Errorf("there is no market %q", name)
		}
	}
	return nil
}

// ReadingInterval returns the time between two readings of an account while its bots trade.
func (a *AccountSpec) ReadingInterval() time.Duration {
	return cmp.Or(a.Interval, defaultReadingInterval)
}

// HasPositions reports whether Warder can read the positions in a market.
func (a *AccountSpec) HasPositions(market string) bool {
	return findIn(a.Positions, func(s *PositionSpec) bool { return slices.Contains(s.Markets(), market) }) != nil
}

// HasEquity reports whether Warder can read an equity that includes the results of a market.
func (a *AccountSpec) HasEquity(market string) bool {
	return findIn(a.Equity, func(s *EquitySpec) bool { return slices.Contains(s.Markets, market) }) != nil
}

// FollowsOrders reports whether Warder can look up an order of a list, also after the order has ended.
func (a *AccountSpec) FollowsOrders(list string) bool {
	return findIn(a.Orders, func(l *OrderListSpec) bool { return l.Name == list && len(l.Lookup) > 0 }) != nil
}

// OCO returns how Warder follows an OCO pair in a list, or nil if it cannot.
func (a *AccountSpec) OCO(list string) *OCOSpec {
	if l := findIn(a.Orders, func(l *OrderListSpec) bool { return l.Name == list && l.OCO != nil }); l != nil {
		return l.OCO
	}
	return nil
}

// FollowsMarket reports whether Warder can look up the orders of a list of a market.
func (a *AccountSpec) FollowsMarket(market string) bool {
	return findIn(a.Orders, func(l *OrderListSpec) bool { return len(l.Lookup) > 0 && slices.Contains(l.Markets(), market) }) != nil
}

// ListsOpenOrders reports whether Warder can read the sizes of open orders.
func (a *AccountSpec) ListsOpenOrders() bool {
	return findIn(a.Orders, (*OrderListSpec).isReadable) != nil
}

// CancelsOpenOrders reports whether Warder can cancel open orders, except those that NotCovered names.
func (a *AccountSpec) CancelsOpenOrders() bool { return len(a.Orders) > 0 }

// NotCounted names the kinds of orders that readings do not see: those that Warder only cancels, and those of NotCovered.
func (a *AccountSpec) NotCounted() (kinds []string) {
	for i := range a.Orders {
		if kind := a.Orders[i].NotCounted; kind != "" && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return append(kinds, a.NotCovered...)
}

// HasAccountCurrencies reports whether the equity of some accounts at the broker is not in dollars.
func (a *AccountSpec) HasAccountCurrencies() bool {
	return findIn(a.Equity, func(s *EquitySpec) bool { return s.Currency.source != "" }) != nil
}

// FollowsSpot reports whether Warder can look up spot orders. Only then does a bot have own coins.
func (a *AccountSpec) FollowsSpot() bool {
	return findIn(a.Orders, func(l *OrderListSpec) bool { return len(l.Lookup) > 0 }) != nil
}
