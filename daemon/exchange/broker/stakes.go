package broker

import (
	"slices"
	"strings"
)

// AccountType says whether an order at a broker for binary options risks real money.
type AccountType string

// The types of accounts.
const (
	DemoAccount AccountType = "demo"
	RealAccount AccountType = "real" // also an account whose type Warder does not know
)

// TakesStakes reports whether the profile describes a broker for binary options. There, an order's value is its stake in the currency of
// the account, and one secret can open both demo and real accounts.
func (p *Profile) TakesStakes() bool { return p.takesStakes }

// ExperimentalNote returns what users must know about an experimental profile, or "" for any other.
func (p *Profile) ExperimentalNote() string {
	if !p.Experimental {
		return ""
	}
	return "the interface of " + p.Title + " is unofficial and can change at any time, and its terms may forbid bots"
}

// readStake reads from which account the order's stake comes.
func (r *orderReader) readStake(x *attributeExpressions, f *OrderFacts) {
	if x.Account.evaluate != nil || r.profile.takesStakes && r.endpoint.Class == ClassTrade {
		if f.Account = AccountType(r.text(&x.Account)); f.Account != DemoAccount {
			f.Account = RealAccount
		}
	}
	f.Currency = strings.ToUpper(r.word("currency", &x.Currency))
}

// accountType returns the type of account that policies see, or "". A request is for a demo account only if each of its orders is.
func (c *Call) accountType() AccountType {
	switch {
	case !c.profile.takesStakes || c.Class() != ClassTrade && (c.endpoint.Attributes.expressions == nil || c.endpoint.Attributes.expressions.Account.evaluate == nil):
		return ""
	case len(c.orders) == 0 || slices.ContainsFunc(c.orders, func(o OrderFacts) bool { return o.Account != DemoAccount }):
		return RealAccount
	}
	return DemoAccount
}
