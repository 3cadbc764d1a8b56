package accountspec

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"warder/daemon/exchange/expr"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// cancelSpec is a request that cancels one order, a batch of orders, or the orders of a symbol.
type cancelSpec struct {
	RequestTemplate `yaml:",inline"`
	// If selects the orders that the request applies to. Without it, the request applies to all.
	If expr.Expression `yaml:"if"`
	// Order is the template for one order in the placeholder {orders}. Batch is the largest number of orders in a request.
	Order string `yaml:"order"`
	Batch int    `yaml:"batch"`
}

// Cancellation is a request that cancels orders.
type Cancellation struct {
	Request   *RequestTemplate
	Arguments Arguments
	Orders    []OrderName
}

func (l *OrderListSpec) compileCancel(sc *accountScope) error {
	if len(l.Cancel) == 0 && l.CancelEvery == nil {
		return errors.New("cancel or cancel_every is required")
	}
	for i := range l.Cancel {
		if err := l.Cancel[i].compile(sc); err != nil {
			return fmt.Errorf("cancel: %w", err)
		}
	}
	if l.CancelEvery == nil {
		return nil
	}
	if err := l.CancelEvery.compile(sc.profile, cancels); err != nil {
		return fmt.Errorf("cancel_every: %w", err)
	}
	return syntax.Within("cancel_every", l.CancelEvery.check(""))
}

func (c *cancelSpec) compile(sc *accountScope) error {
	if (c.Order != "") != (c.Batch > 0) || (c.Order != "") != c.uses("{orders}") {
		return errors.New("the settings order and batch and the placeholder {orders} must be used together")
	}
	if text := c.URL + c.Body + c.Order; !strings.Contains(text, "{symbol}") && !strings.Contains(text, "{id}") && !strings.Contains(text, "{field:") {
		return errors.New("a request that cancels orders must name their symbol or IDs, because a halt can be for one symbol")
	}
	if err := c.RequestTemplate.compile(sc.profile, cancels, "symbol", "symbol_id", "id", "field", "orders"); err != nil {
		return err
	}
	expr.MarkGuards(&c.If)
	return errors.Join(syntax.CheckPlaceholders(c.Order, []string{"symbol", "symbol_id", "id", "field"}), c.check(c.Order), sc.CompileAll(expr.Bool, &c.If))
}

// Cancellations returns the requests that cancel these orders and none of other symbols. If some orders cannot be cancelled, it returns
// an error and also the requests for the others.
func (l *OrderListSpec) Cancellations(e *wire.Environment, orders []OrderName, now time.Time) (all []Cancellation, err error) {
	isCovered := make([]bool, len(orders))
	for i := range l.Cancel {
		spec := &l.Cancel[i]
		var selected []OrderName
		for j, order := range orders {
			if spec.ExistsIn(e) && (spec.If.Source == "" || order.row.Reader().IsTrue(&spec.If)) {
				selected, isCovered[j] = append(selected, order), true
			}
		}
		some, failed := spec.cancellations(selected, now)
		all = append(all, some...)
		if err == nil {
			err = failed
		}
	}
	if i := slices.Index(isCovered, false); i >= 0 && err == nil {
		err = fmt.Errorf("no request cancels only the orders for %q; halt the credential without a symbol to cancel all", orders[i].Symbol)
	}
	return all, err
}

func (c *cancelSpec) cancellations(orders []OrderName, now time.Time) (all []Cancellation, err error) {
	// Orders share a request if it is the same for them, apart from {orders}.
	var requests []string
	groups := map[string][]OrderName{}
	for _, order := range orders {
		request, unsafe := c.arguments(order, now).fill(c.URL+" "+c.Body, true)
		if unsafe == nil {
			_, unsafe = c.arguments(order, now).fill(c.Order, true)
		}
		if unsafe != nil {
			err = fmt.Errorf("cannot cancel an order for %q: %w", order.Symbol, unsafe)
			continue
		}
		if groups[request] == nil {
			requests = append(requests, request)
		}
		groups[request] = append(groups[request], order)
	}
	for _, request := range requests {
		for batch := range slices.Chunk(groups[request], cmp.Or(c.Batch, len(orders))) {
			items := make([]string, len(batch))
			for i, order := range batch {
				items[i], _ = c.arguments(order, now).fill(c.Order, c.hasJSONBody()) // checked above
			}
			arguments := c.arguments(batch[0], now)
			arguments.orders = strings.Join(items, ",")
			all = append(all, Cancellation{Request: &c.RequestTemplate, Arguments: arguments, Orders: batch})
		}
	}
	return all, err
}

func (c *cancelSpec) arguments(n OrderName, now time.Time) Arguments {
	a := Arguments{Symbol: n.Symbol, ID: n.ID, Now: now, fields: n.row.Fields}
	if strings.Contains(c.URL+c.Body+c.Order, "{symbol_id}") {
		listed, _ := n.row.LookUpSymbol(trade.ListedSymbol{Symbol: n.Symbol}) // fill refuses an empty ID
		a.symbolID = listed.ID
	}
	return a
}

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

func (a *Spec) compileTimers(sc *accountScope) error {
	for i := range a.Timers {
		s := &a.Timers[i]
		if s.Name == "" || a.TimerSpec(s.Name) != s || len(s.Markets) == 0 || slices.Contains(s.Markets, "") {
			return errors.New("timers: each entry needs markets and a unique name")
		}
		if err := s.compile(sc); err != nil {
			return syntax.Within("timers ("+s.Name+")", err)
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
func (a *Spec) TimerSpec(name string) *TimerSpec {
	return syntax.Find(a.Timers, func(s *TimerSpec) bool { return s.Name == name })
}

// HasTimer reports whether a timer cancels the orders of a market.
func (a *Spec) HasTimer(market string) bool {
	return slices.ContainsFunc(a.Timers, func(s TimerSpec) bool { return slices.Contains(s.Markets, market) })
}
