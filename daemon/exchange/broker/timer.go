package broker

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/symbol"
)

// The range of timeouts for a timer that states no other.
const (
	shortestTimeout = 5 * time.Second
	longestTimeout  = 24 * time.Hour
)

// TimerSpec describes a timer at whose end the broker cancels the account's open orders.
type TimerSpec struct {
	Name string `yaml:"name"` // stored in the cluster, so it must never change
	// Markets names the markets whose orders the timer cancels. The first one spells {symbol}.
	Markets  []string      `yaml:"markets"`
	Shortest time.Duration `yaml:"shortest"`
	Longest  time.Duration `yaml:"longest"`
	// Arm starts the timer again. With {symbol}, each symbol has its own timer. Disarm stops it; the default is Arm with a timeout of 0.
	Arm    RequestTemplate  `yaml:"arm"`
	Disarm *RequestTemplate `yaml:"disarm"`
	// Check, if set, is a read that fails if the account cannot have the timer.
	Check *Query `yaml:"check"`
}

// Timer identifies one cancel-all timer of an account.
type Timer struct {
	Name   string `json:"name"`             // of its [TimerSpec]
	Symbol string `json:"symbol,omitempty"` // as the broker writes it; empty if the timer is for all symbols
}

func (t Timer) String() string { return cmp.Or(t.Symbol, t.Name) }

// SetsTimer reports whether the request can arm, change or stop a cancel-all timer.
func (c *Call) SetsTimer() bool { return c.endpoint.SetsTimer }

func (a *AccountSpec) compileTimers(sc *accountScope) error {
	for i := range a.Timers {
		s := &a.Timers[i]
		if s.Name == "" || a.TimerSpec(s.Name) != s || len(s.Markets) == 0 || slices.Contains(s.Markets, "") {
			return errors.New("timers: each entry needs markets and a unique name")
		}
		if err := s.compile(sc); err != nil {
			return within("timers ("+s.Name+")", err)
		}
	}
	return nil
}

func (s *TimerSpec) compile(sc *accountScope) error {
	s.Shortest, s.Longest, s.Disarm = cmp.Or(s.Shortest, shortestTimeout), cmp.Or(s.Longest, longestTimeout), cmp.Or(s.Disarm, &s.Arm)
	for _, request := range []*RequestTemplate{&s.Arm, s.Disarm} {
		if err := request.compile(sc.profile, cancels, "symbol", "timeout_s", "timeout_ms", "deadline_ms"); err != nil {
			return err
		}
		if err := sc.profile.Check(request, &sc.profile.Environments[0], Arguments{Symbol: "A", Now: time.Unix(1, 0), Timeout: s.Shortest}, true); err != nil {
			return err
		}
	}
	if s.Check != nil {
		if err := s.Check.compile(sc, listOrObject, "symbol"); err != nil {
			return err
		}
	}
	return sc.profile.checkMarketNames(s.Markets...)
}

// TimerSpec returns the description of the timers with a name, or nil.
func (a *AccountSpec) TimerSpec(name string) *TimerSpec {
	return findIn(a.Timers, func(s *TimerSpec) bool { return s.Name == name })
}

// HasTimer reports whether a timer cancels the orders of a market.
func (a *AccountSpec) HasTimer(market string) bool {
	return slices.ContainsFunc(a.Timers, func(s TimerSpec) bool { return slices.Contains(s.Markets, market) })
}

// MarketsWithTimers returns the sorted names of the markets whose orders a timer cancels.
func (p *Profile) MarketsWithTimers() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.Markets)), func(name string) bool { return !p.Account.HasTimer(name) })
}

// Timers returns the timers for the orders in some kinds of markets, or in all if kinds is empty. The symbols can have any spelling. They
// matter only where each symbol has its own timer.
func (p *Profile) Timers(kinds []MarketKind, symbols []string) (timers []Timer) {
	for i := range p.Account.Timers {
		s := &p.Account.Timers[i]
		if len(kinds) > 0 && !slices.ContainsFunc(s.Markets, func(name string) bool { return slices.Contains(kinds, p.Markets[name].Kind) }) {
			continue
		}
		if !s.Arm.PerSymbol() {
			timers = append(timers, Timer{Name: s.Name})
			continue
		}
		market := p.Markets[s.Markets[0]]
		for _, name := range symbols {
			if pair := symbol.Parse(name); pair.Quote != "" && pair.Rest == "" {
				name = market.Spell(pair.Base, pair.Quote)
			}
			if timer := (Timer{s.Name, name}); !slices.Contains(timers, timer) {
				timers = append(timers, timer)
			}
		}
	}
	return timers
}
