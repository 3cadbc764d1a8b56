// Package broker parses, verifies and signs requests to brokers and exchanges.
//
// A [Profile] describes each broker in YAML: its hosts, the fields of a credential, the signing schemes, and the class of every
// endpoint. Warder signs only requests that a profile lists:
//
//	call, err := profile.Parse(request)           // checks host, endpoint and parameters
//	leased, err := call.Verify(lease, now)        // checks that the request is signed with the lease
//	…                                             // policy decides on call.PolicyContext()
//	signed, err := leased.Resign(credential, now) // returns the request to send
//
// No function signs arbitrary bytes. Signing keeps the request as the caller wrote it: it only sets, replaces or removes single
// headers and parameters. DESIGN.md describes profiles, and docs/reference/profiles.md lists their keys and functions.
package broker

import (
	"errors"
	"fmt"
	"slices"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/syntax"
	"warder/daemon/exchange/trade"
)

// Class says what an endpoint does to an account.
type Class string

// The classes of endpoints.
const (
	ClassRead          Class = "read"     // changes nothing
	ClassTrade         Class = "trade"    // places or changes an order
	ClassCancel        Class = "cancel"   // cancels orders
	ClassTransfer      Class = "transfer" // moves money within the account or to its sub-accounts
	ClassWithdraw      Class = "withdraw" // moves money out of the account
	ClassKeyManagement Class = "keymgmt"  // creates, changes or returns API keys and their rights
	ClassToken         Class = "token"    // returns a token that authenticates later requests without a signature
)

// valid reports whether c is one of the classes.
func (c Class) valid() bool {
	return slices.Contains([]Class{ClassRead, ClassTrade, ClassCancel, ClassTransfer, ClassWithdraw, ClassKeyManagement, ClassToken}, c)
}

// MovesMoney reports whether a request of the class can cost money. For these classes, the profile must list every parameter
// that a request may have.
func (c Class) MovesMoney() bool { return c == ClassTrade || c == ClassTransfer || c == ClassWithdraw }

// Errors of this package. Their messages contain names of fields and parameters, but never values.
var (
	ErrUnknownProfile = problem.Public(problem.InvalidArgument, "unknown exchange profile")
	ErrProfile        = problem.Internal("invalid exchange profile")
	ErrHost           = problem.Public(problem.EndpointUnknown, "the host does not belong to the exchange")
	ErrUnclassified   = problem.Public(problem.EndpointUnknown, "the exchange's profile does not list this endpoint")
	ErrNoScheme       = problem.Public(problem.EndpointUnknown, "the exchange's profile has no signing scheme for this request and credential")
	ErrClock          = problem.Public(problem.InvalidArgument, "invalid timestamp or validity period")
)

// valuation says how the orders of an endpoint are valued in money.
type valuation string

const (
	valueAtMarket valuation = "market" // with the prices of the order's market
	valueAsStated valuation = "stated" // no price is known: only an amount of money, or a purchase with a limit price, has a value
	valueNone     valuation = "none"   // limits in money refuse the orders
)

// compileEffect checks that a trade endpoint says what it does and how it is valued, and sets the effect of a cancel endpoint.
func (row *Endpoint) compileEffect() error {
	if row.Class != ClassTrade {
		if row.Effect != "" || row.Value != "" {
			return fmt.Errorf("only the class trade has effect and value, not the class %s", row.Class)
		}
		if row.Class == ClassCancel {
			row.Effect = trade.Stops
		}
		return nil
	}
	if !slices.Contains([]trade.Effect{trade.Increases, trade.Reduces, trade.Setting, trade.Stops}, row.Effect) {
		return errors.New("the class trade requires an effect: increases, reduces, setting or stops")
	}
	x := row.Attributes.Expressions
	namesMarket := x != nil && (x.Market.Source != "" || slices.ContainsFunc(x.Groups, func(g orderGroup) bool { return g.Attributes.Expressions.Market.Source != "" }))
	switch {
	case row.Effect != trade.Increases && row.Value != "":
		return fmt.Errorf("only the effect increases has a value, not the effect %s", row.Effect)
	case row.Effect != trade.Increases:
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

// Scope says what a request acts on, if that can be more than the bot's own orders and positions.
type Scope string

// The scopes of endpoints.
const (
	ScopeAccount  Scope = "account"  // a setting of the whole account, which every limit refuses
	ScopeStrategy Scope = "strategy" // the end of a strategy, which must be within a limit's symbols and markets
)

func (row *Endpoint) checkScope() error {
	if row.Scope == "" || row.Scope == ScopeAccount && row.Effect == trade.Setting || row.Scope == ScopeStrategy && row.Effect == trade.Stops {
		return nil
	}
	return errors.New("the scope must be account, with the effect setting, or strategy, with the effect stops or the class cancel")
}

// Scope returns what the request acts on, or "" if that is only what it states.
func (c *Call) Scope() Scope { return c.endpoint.Scope }

// Control is a kind of limit that works only if all trade endpoints of a profile state certain facts.
type Control string

// The controls that a profile can support.
const (
	ControlMarkets     Control = "markets"      // needs [trade.OrderFacts.Kind]
	ControlNoBorrowing Control = "no-borrowing" // needs [trade.OrderFacts.Borrows]
	ControlMaxLeverage Control = "max-leverage" // needs [trade.OrderFacts.Leverage] and [trade.OrderFacts.MarginMode]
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
	provesExit := func(x *Attributes) bool { return x.ReduceOnly.Evaluate != nil || x.ReducesInMode.Evaluate != nil }
	reduces := func(row Endpoint) bool { return row.Effect == trade.Reduces }
	return syntax.HasValue(p.Attributes, provesExit) || p.Account.FollowsSpot() || slices.ContainsFunc(p.Endpoints, reduces)
}

// UnprovedExits describes the forms of exits in a kind of market that count as entries.
func (p *Profile) UnprovedExits(kind trade.MarketKind) (forms []string) {
	has := func(is func(*Attributes) bool) bool { return syntax.HasValue(p.Attributes, is) }
	if kind == trade.Futures && (len(p.Markets) == 0 || p.HasMarket(kind)) && has(func(x *Attributes) bool { return x.ReduceOnly.Evaluate != nil }) &&
		!has(func(x *Attributes) bool { return x.ExitFlag != "" }) {
		forms = append(forms, "a futures order that does not say that it only reduces")
	}
	if has(func(x *Attributes) bool { return x.Amends.Evaluate != nil }) && !has(func(x *Attributes) bool { return x.AmendedID.Evaluate != nil }) {
		forms = append(forms, "an amendment")
	}
	if own := p.EntryForms[kind]; own != "" {
		forms = append(forms, own)
	}
	return forms
}
