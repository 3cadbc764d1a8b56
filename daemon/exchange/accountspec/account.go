// Package accountspec builds the requests that read an account and cancel its orders, and reads their answers. It sends nothing.
// ../broker/ACCOUNTS.md describes their keys.
package accountspec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// Spec says how Warder reads an account and cancels its orders. Package account sends the requests. ACCOUNTS.md describes the fields.
type Spec struct {
	// Interval is the time between two readings while bots trade.
	Interval time.Duration `yaml:"interval"`
	// Spacing is for brokers at which all accounts on a node share a rate limit. See [Spec.ReadingIntervalAmong].
	Spacing time.Duration `yaml:"spacing"`
	// Lag is read by [Spec.LongestLag].
	Lag time.Duration `yaml:"lag"`

	OK       expr.Expression `yaml:"ok"`        // an answer reports success; the default is the status 200
	NoAccess expr.Expression `yaml:"no_access"` // the key or the account has no such market
	Rejected expr.Expression `yaml:"rejected"`  // the broker has certainly not placed a bot's single order
	Empty    string          `yaml:"empty"`     // the default of [Query.Empty]
	// Overloaded is Rejected for an answer with a status 5xx. After such an answer, the order may otherwise exist whatever the body says.
	Overloaded expr.Expression `yaml:"overloaded"`
	// RepeatsOrders means that the broker answers a client ID that the account has used before with the earlier order, and places none.
	RepeatsOrders bool `yaml:"repeats_orders"`
	// KeyRejected means that a request of Key has failed because of the key. The default is the status 401.
	KeyRejected expr.Expression `yaml:"key_rejected"`

	usesUUIDs bool // a request has the placeholder {uuid_client_id}

	// Headers are added to each of Warder's own requests.
	Headers map[string]string `yaml:"headers"`
	// Selectors are the parameters that only sign a read of orders, or select among its rows. Spaces separate them. See [OrderRead].
	Selectors string `yaml:"selectors"`
	// HedgeModes names the modes in which a symbol has a long and a short position, if orders do not show that.
	HedgeModes []string `yaml:"hedge_modes"`

	Key       syntax.OneOrMany[KeySpec] `yaml:"key"` // the first that exists in the environment is used
	Modes     []ModeSpec                `yaml:"modes"`
	Obstacles []ObstacleSpec            `yaml:"obstacles"`
	Orders    []OrderListSpec           `yaml:"orders"`
	Positions []PositionSpec            `yaml:"positions"`
	Equity    []EquitySpec              `yaml:"equity"`
	Balances  []BalanceSpec             `yaml:"balances"` // the first with access is used
	Splits    *SplitSpec                `yaml:"splits"`
	Timers    []TimerSpec               `yaml:"timers"`
	// Unfilled is for a broker whose Orders have no lookup.
	Unfilled *UnfilledSpec `yaml:"unfilled"`
	// Withdrawals lists the withdrawals that the flows of Equity lack.
	Withdrawals []FlowSpec `yaml:"withdrawals"`
	// OmitsWithdrawals means that the flows of Equity have only transfers, and that no list has the withdrawals.
	OmitsWithdrawals bool         `yaml:"omits_withdrawals"`
	Keys             *KeyListSpec `yaml:"keys"`
	// NotCovered names the kinds of orders that no entry of Orders cancels.
	NotCovered []string `yaml:"not_covered"`

	Closing    ClosingSpec     `yaml:"closing"`
	TestOrders []TestOrderSpec `yaml:"test_orders"` // the first that applies is used
	Quotas     []Quota         `yaml:"quotas"`

	orderReads []OrderRead
}

// defaultReadingInterval applies to profiles that state no interval.
const defaultReadingInterval = 5 * time.Second

// ModeSpec says how Warder reads a mode of the account, for the attribute reduces_in_mode.
type ModeSpec struct {
	Request Query           `yaml:"request"`
	Mode    expr.Expression `yaml:"mode"`
}

// CanYield reports whether an answer to the request could state a mode.
func (s *ModeSpec) CanYield(mode string) bool {
	texts, isComplete := s.Mode.PossibleTexts()
	return !isComplete || slices.Contains(texts, mode)
}

// Read returns the modes that the rows of the answer state.
func (s *ModeSpec) Read(rows []expr.Row) (modes []string, err error) {
	r := &expr.RowReader{}
	for _, row := range rows {
		r.Row = row
		if mode := r.Text(&s.Mode); mode != "" {
			modes = append(modes, mode)
		}
	}
	return modes, r.Err
}

// Profile is what the account's requests need to know of the profile around them.
type Profile struct {
	Account      *Spec
	Environments []wire.Environment
	Markets      map[string]trade.Market
	Market       func(host, name string) *trade.Market
	IsMetered    bool // the work of expressions is bounded
	// Check returns an error unless the profile's endpoints confirm that a request only reads or cancels, and that it sets a timer if it must.
	Check func(t *RequestTemplate, e *wire.Environment, a Arguments, setsTimer bool) error
}

// accountScope is the scope of the account's expressions.
type accountScope struct {
	*expr.Scope
	profile *Profile
}

// UsesKeysOf0100 reports whether the account has a key or a placeholder that releases before 0.10.0 cannot load.
func (a *Spec) UsesKeysOf0100() bool { return a.RepeatsOrders || a.usesUUIDs }

// ReadsList reports whether readings of the account include a list of orders.
func (a *Spec) ReadsList(name string) bool {
	return syntax.Find(a.Orders, func(l *OrderListSpec) bool { return l.Name == name && l.isReadable() }) != nil
}

// Compile compiles the account's requests and expressions.
func (a *Spec) Compile(p *Profile) error {
	if len(a.Key)+len(a.Modes)+len(a.Obstacles)+len(a.Orders)+len(a.Positions)+len(a.Equity)+len(a.Timers)+len(a.Withdrawals)+len(a.Balances)+len(a.TestOrders)+len(a.Quotas) == 0 && a.Keys == nil && a.Splits == nil && a.Unfilled == nil && a.Rejected.Source+a.Overloaded.Source == "" {
		return nil
	}
	if a.Interval < 0 || a.Lag < 0 {
		return errors.New("interval and lag must not be negative")
	}
	sc := &accountScope{expr.NewRowScope(p.IsMetered), p}
	errs := []error{sc.CompileAll(expr.Bool, &a.OK, &a.NoAccess, &a.Rejected, &a.Overloaded, &a.KeyRejected), a.compileTimers(sc)}
	for i := range a.Key {
		a.Key[i].Request.keyRejected = &a.KeyRejected
		errs = append(errs, syntax.Within("key", a.Key[i].Request.compile(sc, listOrObject), a.Key[i].compile(sc)))
	}
	for i := range a.Modes {
		if a.Modes[i].Request.InMode != "" {
			return errors.New("modes: a request that reads a mode cannot depend on one")
		}
		errs = append(errs, syntax.Within("modes", a.Modes[i].Request.compile(sc, listOrObject), sc.Compile(&a.Modes[i].Mode, expr.Text)))
	}
	for i := range a.Obstacles {
		errs = append(errs, syntax.Within(fmt.Sprintf("obstacles %d", i+1), a.Obstacles[i].compile(sc)))
	}
	for i := range a.Orders {
		errs = append(errs, syntax.Within(fmt.Sprintf("orders %d (%s)", i+1, a.Orders[i].Name), a.Orders[i].compile(sc)))
	}
	for i := range a.Positions {
		errs = append(errs, syntax.Within(fmt.Sprintf("positions %d", i+1), a.Positions[i].compile(sc)))
	}
	for i := range a.Equity {
		errs = append(errs, syntax.Within(fmt.Sprintf("equity %d", i+1), a.Equity[i].compile(sc)))
	}
	for i := range a.Withdrawals {
		errs = append(errs, syntax.Within(fmt.Sprintf("withdrawals %d", i+1), a.Withdrawals[i].compile(sc)))
	}
	if a.Unfilled != nil {
		errs = append(errs, syntax.Within("unfilled", a.Unfilled.compile(sc)))
	}
	for i := range a.Balances {
		errs = append(errs, syntax.Within(fmt.Sprintf("balances %d", i+1), a.Balances[i].compile(sc)))
	}
	if a.Splits != nil {
		errs = append(errs, syntax.Within("splits", a.Splits.compile(sc)))
	}
	errs = append(errs, syntax.Within("closing", a.Closing.compile(sc)))
	for i := range a.TestOrders {
		errs = append(errs, syntax.Within(fmt.Sprintf("test_orders %d", i+1), a.TestOrders[i].compile(sc)))
	}
	for i := range a.Quotas {
		errs = append(errs, syntax.Within(fmt.Sprintf("quotas %d", i+1), a.Quotas[i].check()))
	}
	if a.Keys != nil {
		errs = append(errs, syntax.Within("keys", a.Keys.compile(sc)))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	a.compileOrderReads()
	return nil
}

// AllLists returns the lists of orders, with that of Unfilled.
func (a *Spec) AllLists() (lists []*OrderListSpec) {
	for i := range a.Orders {
		lists = append(lists, &a.Orders[i])
	}
	if a.Unfilled != nil {
		lists = append(lists, a.Unfilled.List())
	}
	return lists
}

// checkMarketNames returns an error if a name is neither empty nor in Markets.
func (p *Profile) checkMarketNames(names ...string) error {
	for _, name := range names {
		if _, exists := p.Markets[name]; !exists && name != "" {
			return fmt.Errorf("there is no market %q", name)
		}
	}
	return nil
}

// ReadingInterval returns the time between two readings of an account while its bots trade.
func (a *Spec) ReadingInterval() time.Duration {
	return cmp.Or(a.Interval, defaultReadingInterval)
}

// defaultLag applies to profiles that state no lag.
const defaultLag = 2 * time.Minute

// LongestLag returns the longest time by which the exchange's lists, balances and positions can lack a fill.
func (a *Spec) LongestLag() time.Duration { return cmp.Or(a.Lag, defaultLag) }

// longestSharedInterval is how far the readings of many accounts are spread at most.
const longestSharedInterval = 2 * time.Minute

// ReadingIntervalAmong returns the time between two readings of an account on a node that reads several accounts at the broker.
func (a *Spec) ReadingIntervalAmong(accounts int) time.Duration {
	return max(a.ReadingInterval(), min(longestSharedInterval, time.Duration(accounts)*min(a.Spacing, longestSharedInterval)))
}

// HasPositions reports whether Warder can read the positions in a market.
func (a *Spec) HasPositions(market string) bool {
	return syntax.Find(a.Positions, func(s *PositionSpec) bool { return slices.Contains(s.Markets(), market) }) != nil
}

// HasEquity reports whether Warder can read an equity that includes the results of a market.
func (a *Spec) HasEquity(market string) bool {
	return syntax.Find(a.Equity, func(s *EquitySpec) bool { return slices.Contains(s.Markets, market) }) != nil
}

// FollowsOrders reports whether Warder can look up an order of a list, also after the order has ended.
func (a *Spec) FollowsOrders(list string) bool {
	return syntax.Find(a.Orders, func(l *OrderListSpec) bool { return l.Name == list && len(l.Lookup) > 0 }) != nil
}

// OCO returns how Warder follows an OCO pair in a list, or nil if it cannot.
func (a *Spec) OCO(list string) *OCOSpec {
	if l := syntax.Find(a.Orders, func(l *OrderListSpec) bool { return l.Name == list && l.OCO != nil }); l != nil {
		return l.OCO
	}
	return nil
}

// FollowsMarket reports whether Warder can look up the orders of a list of a market.
func (a *Spec) FollowsMarket(market string) bool {
	return syntax.Find(a.Orders, func(l *OrderListSpec) bool { return len(l.Lookup) > 0 && slices.Contains(l.Markets(), market) }) != nil
}

// ListsOpenOrders reports whether Warder can read the sizes of open orders.
func (a *Spec) ListsOpenOrders() bool {
	return syntax.Find(a.Orders, (*OrderListSpec).isReadable) != nil
}

// CancelsOpenOrders reports whether Warder can cancel open orders, except those that NotCovered names.
func (a *Spec) CancelsOpenOrders() bool { return len(a.Orders) > 0 }

// NotCounted names the kinds of orders that readings do not see: those that Warder only cancels, and those of NotCovered.
func (a *Spec) NotCounted() (kinds []string) {
	for i := range a.Orders {
		if kind := a.Orders[i].NotCounted; kind != "" && !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return append(kinds, a.NotCovered...)
}

// HasAccountCurrencies reports whether the equity of some accounts at the broker is not in dollars.
func (a *Spec) HasAccountCurrencies() bool {
	return syntax.Find(a.Equity, func(s *EquitySpec) bool { return s.Currency.Source != "" }) != nil
}

// FollowsSpot reports whether Warder can look up spot orders. Only then does a bot have own coins.
func (a *Spec) FollowsSpot() bool {
	return syntax.Find(a.Orders, func(l *OrderListSpec) bool { return len(l.Lookup) > 0 }) != nil
}
