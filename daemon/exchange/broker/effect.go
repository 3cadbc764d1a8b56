package broker

import (
	"errors"
	"fmt"
	"slices"
)

// Effect says what a request does to the risk of an account. It decides which halts and limits apply.
type Effect string

// The effects of requests.
const (
	Increases Effect = "increases" // an order that is not proved to reduce a position
	Reduces   Effect = "reduces"   // an order that the broker lets only reduce or close a position
	Setting   Effect = "setting"   // changes the leverage or another setting, or only tests an order
	Stops     Effect = "stops"     // cancels orders, or stops a strategy that the broker runs
)

// MarketKind says what an order buys or sells.
type MarketKind string

// The kinds of markets.
const (
	Spot    MarketKind = "spot"    // coins or shares, which then belong to the account
	Margin  MarketKind = "margin"  // coins in a margin account
	Futures MarketKind = "futures" // futures and perpetual contracts
	Options MarketKind = "options"
)

// MarketKinds returns all kinds of markets.
func MarketKinds() []MarketKind { return []MarketKind{Spot, Margin, Futures, Options} }

// valuation says how the orders of an endpoint are valued in money.
type valuation string

const (
	valueAtMarket valuation = "market" // with the prices of the order's market
	valueAsStated valuation = "stated" // no price is known: only an amount of money, or a purchase with a limit price, has a value
	valueNone     valuation = "none"   // limits in money refuse the orders
)

// compileEffect checks that a trade endpoint says what it does and how it is valued, and sets the effect of a cancel endpoint.
func (row *endpoint) compileEffect() error {
	if row.Class != ClassTrade {
		if row.Effect != "" || row.Value != "" {
			return fmt.Errorf("only the class trade has effect and value, not the class %s", row.Class)
		}
		if row.Class == ClassCancel {
			row.Effect = Stops
		}
		return nil
	}
	if !slices.Contains([]Effect{Increases, Reduces, Setting, Stops}, row.Effect) {
		return errors.New("the class trade requires an effect: increases, reduces, setting or stops")
	}
	x := row.Attributes.expressions
	namesMarket := x != nil && (x.Market.source != "" || slices.ContainsFunc(x.Groups, func(g orderGroup) bool { return g.Attributes.expressions.Market.source != "" }))
	switch {
	case row.Effect != Increases && row.Value != "":
		return fmt.Errorf("only the effect increases has a value, not the effect %s", row.Effect)
	case row.Effect != Increases:
		return nil
	case !slices.Contains([]valuation{valueAtMarket, valueAsStated, valueNone}, row.Value):
		return errors.New("the effect increases requires a value: market, stated or none")
	case row.Value == valueAtMarket && !namesMarket:
		return errors.New("the value market requires attributes that name a market")
	case row.Value == valueAsStated && (x == nil || namesMarket):
		return errors.New("the value stated requires attributes without a market; use market if they name one, and none if there are no attributes")
	}
	return nil
}

// Control is a kind of limit that works only if all trade endpoints of a profile state certain facts.
type Control string

// The controls that a profile can support.
const (
	ControlMarkets     Control = "markets"      // needs [OrderFacts.Kind]
	ControlNoBorrowing Control = "no-borrowing" // needs [OrderFacts.Borrows]
	ControlMaxLeverage Control = "max-leverage" // needs [OrderFacts.Leverage] and [OrderFacts.MarginMode]
)

// UnmarshalText parses a control in a profile.
func (c *Control) UnmarshalText(text []byte) error {
	if *c = Control(text); *c != ControlMarkets && *c != ControlNoBorrowing && *c != ControlMaxLeverage {
		return fmt.Errorf("unknown control %q; use markets, no-borrowing or max-leverage", text)
	}
	return nil
}

// Supports reports whether all trade endpoints of the profile state the facts that a control needs.
func (p *Profile) Supports(c Control) bool { return slices.Contains(p.Controls, c) }

// RecognizesExits reports whether Warder can prove for some orders at the broker that they only reduce a position.
func (p *Profile) RecognizesExits() bool {
	for _, order := range p.Attributes {
		if order.ReduceOnly.evaluate != nil || order.ReducesInMode.evaluate != nil {
			return true
		}
	}
	return p.Account.FollowsSpot() || slices.ContainsFunc(p.Endpoints, func(row endpoint) bool { return row.Effect == Reduces })
}

// FollowsSpot reports whether Warder can look up spot orders. Only then does a bot have own coins.
func (a *AccountSpec) FollowsSpot() bool {
	return findIn(a.Orders, func(l *OrderListSpec) bool { return len(l.Lookup) > 0 }) != nil
}
