package bot

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/book"
	"warder/internal/limitfield"
	"warder/internal/slicesx"
)

// Stored is a bot that exists, with one of its credentials. It says what Warder itself allows the bot.
type Stored struct {
	registry.Identity
	Credential credential.Handle
	Profile    *broker.Profile
	Policies   *policy.Store
	// Limits are the bot's own and the credential's, after [Stored.LoadLimits].
	Limits []risk.Limit
}

// LoadLimits reads the limits that apply to the bot.
func (b *Stored) LoadLimits(ctx context.Context, controls *risk.Controls) error {
	limits, err := controls.Limits.List(ctx, b.Credential.Namespace)
	b.Limits = slices.DeleteFunc(limits, func(l risk.Limit) bool {
		return l.Credential != b.Credential || l.Identity != b.Principal && l.Identity != identity.Principal{}
	})
	return err
}

// Markets returns the markets that the bot's limits allow, or nil for all.
func (b *Stored) Markets() (markets []trade.MarketKind) {
	for _, l := range b.Limits { // an identity's limit comes after the credential's
		if len(l.Markets) > 0 {
			markets = l.Markets
		}
	}
	return markets
}

// PolicyRequest returns the question whether the bot may act on a credential.
func (b *Stored) PolicyRequest(action policy.Action, on credential.Handle) policy.Request {
	return policy.Request{Principal: b.Principal, Groups: b.Groups, Action: action, Resource: on.Resource()}
}

// CouldPermit reports whether a policy could permit the bot an action.
func (b *Stored) CouldPermit(action policy.Action, on credential.Handle) bool {
	return b.Policies.Current().CouldPermit(b.PolicyRequest(action, on))
}

// CouldPermitClass reports whether a policy could permit the bot a class of requests with its credential.
func (b *Stored) CouldPermitClass(action policy.Action, class broker.Class) bool {
	return b.Policies.Current().CouldPermitClass(b.PolicyRequest(action, b.Credential), b.Profile.Name, string(class))
}

// CouldUse reports whether a policy could let the bot use a credential in any way.
func (b *Stored) CouldUse(on credential.Handle) bool {
	return b.CouldPermit(policy.CredentialUse, on) || b.CouldPermit(policy.CredentialSign, on) || b.CouldPermit(policy.CredentialReveal, on)
}

// OtherUsers returns the other identities that could use the credential, without its administrators and without removed bots.
func (b *Stored) OtherUsers(identities *registry.Registry) (users []identity.Principal) {
	for _, namespace := range slices.Compact([]identity.Name{b.Credential.Namespace, policy.SystemNamespace()}) {
		for _, who := range identities.List(namespace, 0) {
			other := Stored{Identity: who, Policies: b.Policies}
			isRemoved := other.State != registry.Enabled && len(other.Keys) == 0
			isAdministrator := other.Principal.Kind == identity.Operator && other.CouldPermit(policy.CredentialDelete, b.Credential)
			if other.Principal != b.Principal && !isRemoved && !isAdministrator && other.CouldUse(b.Credential) {
				users = append(users, other.Principal)
			}
		}
	}
	return users
}

// Decide returns what the policies say about a request of the bot.
func (b *Stored) Decide(facts map[string]any) policy.Decision {
	asked := b.PolicyRequest(policy.CredentialUse, b.Credential)
	asked.Context = facts
	return b.Policies.Current().Decide(asked)
}

// neededClasses are the requests without which no bot can work.
var neededClasses = []broker.Class{broker.ClassRead, broker.ClassTrade, broker.ClassCancel}

// DeniedClass returns a class of requests that the bot needs, and that the policies deny it whatever the request is; or "".
func (b *Stored) DeniedClass(policies *policy.Set) broker.Class {
	asked := policy.Question{Request: b.PolicyRequest(policy.CredentialUse, b.Credential), Unknown: []string{policy.SignInAttribute}}
	for _, attribute := range policy.CredentialUse.Spec().Context {
		if attribute.Name != "broker" && attribute.Name != "class" {
			asked.Unknown = append(asked.Unknown, attribute.Name)
		}
	}
	for _, class := range neededClasses {
		asked.Context = map[string]any{"broker": b.Profile.Name, "class": string(class)}
		if policies.Estimate(asked).Denies() {
			return class
		}
	}
	return ""
}

// checkPolicies reports the first class of requests that the bot needs and lacks. A policy that forbids trading can depend on the order.
func (b *Stored) checkPolicies() (Result, string) {
	if b.State != registry.Enabled {
		return Failed, fmt.Sprintf(`the identity %s is disabled; see "warder identity show"`, b.Principal)
	}
	denied := b.DeniedClass(b.Policies.Current())
	for _, class := range neededClasses {
		if !b.CouldPermitClass(policy.CredentialUse, class) {
			return Failed, fmt.Sprintf(`no policy lets the bot %s; see "warder policy list"`, class)
		}
		method := map[bool]string{true: http.MethodGet, false: http.MethodPost}[class == broker.ClassRead]
		d := b.Decide(map[string]any{"broker": b.Profile.Name, "class": string(class), "host": b.Profile.Hosts[0], "method": method})
		switch {
		case !d.Denied() || len(d.Policies) == 0:
		case class == denied:
			return Failed, fmt.Sprintf("%s forbids the bot all requests to %s", strings.Join(d.Policies, ", "), class)
		case denied == "":
			return Warning, fmt.Sprintf("%s forbids the bot some or all requests to %s", strings.Join(d.Policies, ", "), class)
		}
	}
	return OK, "the bot may read, trade and cancel"
}

// allowedOf returns the symbols that all limits of the bot allow.
func (b *Stored) allowedOf(symbols []string) []string {
	return slices.DeleteFunc(symbols, func(name string) bool {
		return slices.ContainsFunc(b.Limits, func(l risk.Limit) bool { return !l.Allows(name, "") && !l.Allows(name, trade.Spot) })
	})
}

// CannotBuy says why a limit refuses every entry at an exchange, or returns "".
func CannotBuy(l *risk.Limit, p *broker.Profile) string {
	if p.StatesValues() || !l.Has(limitfield.OrderValue) {
		return ""
	}
	return fmt.Sprintf("the bot cannot buy, because orders at %s count contracts whose value Warder does not know; "+
		"limit their quantity instead: %s --max-order-value none --value-per-day none --max-order-quantity SYMBOL=CONTRACTS",
		p.Title, l.SetCommand())
}

// cannotSell says why a limit refuses the sales of some of the bot's symbols, or returns "".
func (b *Stored) cannotSell(l *risk.Limit) string {
	symbols := b.allowedOf(l.Unsellable(b.Profile))
	if len(symbols) == 0 || IsDedicated(b.Limits) {
		return ""
	}
	return fmt.Sprintf("the bot cannot sell %s, because Warder reads no prices at %s; if it may sell all coins of its symbols, run: %s",
		strings.Join(symbols, ", "), b.Profile.Title, l.DedicateCommand())
}

// CheckRules returns the items about what Warder itself allows the bot.
func (b *Stored) CheckRules(halts []risk.Halt, account *book.Book, withPolicies bool) (items []Item) {
	add := func(name string, result Result, format string, args ...any) {
		items = append(items, Item{Name: name, Result: result, Detail: fmt.Sprintf(format, args...)})
	}
	if withPolicies {
		result, detail := b.checkPolicies()
		add("policy", result, "%s", detail)
	}
	switch {
	case len(b.Limits) == 0:
		add("limit", Warning, `the bot has no limit; set one with "warder limit set %s"`, b.Credential)
	case slices.ContainsFunc(b.Limits, func(l risk.Limit) bool { return l.Observe }):
		add("limit", Warning, "the limit only observes, and is NOT ENFORCED")
	default:
		add("limit", OK, "the limit is enforced")
	}
	for i := range b.Limits {
		l := &b.Limits[i]
		switch {
		case l.Observe:
		case CannotBuy(l, b.Profile) != "":
			add("entries", Failed, "%s", CannotBuy(l, b.Profile))
		case b.cannotSell(l) != "":
			add("sales", Failed, "%s", b.cannotSell(l))
		}
	}
	halts = slices.DeleteFunc(slices.Clone(halts), func(h risk.Halt) bool {
		return !h.Scope.Includes(b.Credential, b.Profile.Name, b.Principal)
	})
	for _, h := range halts {
		result := Failed
		if h.Scope.Symbol != "" { // the bot may have other symbols
			result = Warning
		}
		add("halt", result, `%s is halted: %s; see "warder halt list"`, h.Scope, h.Reason)
	}
	if reasons := b.whyNoSymbolIsOpen(halts, account); len(reasons) > 0 {
		add("entries", Failed, "the bot cannot enter in any symbol: %s", strings.Join(reasons, ". Also, "))
	}
	return items
}

// whyNoSymbolIsOpen returns nil if the bot can enter in one of the symbols that its enforced limits name, or if they name none.
func (b *Stored) whyNoSymbolIsOpen(halts []risk.Halt, account *book.Book) (reasons []string) {
	var enforced risk.Limits
	for i := range b.Limits {
		if !b.Limits[i].Observe {
			enforced = append(enforced, &b.Limits[i])
		}
	}
	var named []string
	for _, l := range enforced {
		named = appendNew(named, l.Symbols)
	}
	for _, name := range named {
		isHalted := slices.ContainsFunc(halts, func(h risk.Halt) bool { return h.Scope.Symbol != "" && h.Scope.HasSymbol(name) })
		switch {
		case !allowsEntriesIn(enforced, name):
			reasons = append(reasons, fmt.Sprintf(`only one of its limits allows %s; see "warder limit show %s"`, name, b.Credential))
		case isHalted:
			reasons = append(reasons, name+" is halted")
		case account.Stopped(name) != nil && !enforced.AllowMarket(trade.Futures):
			reasons = slicesx.AppendNew(reasons, account.Stopped(name).Error())
		default:
			return nil
		}
	}
	return reasons
}

// allowsEntriesIn reports whether the limits may agree on a symbol. A pattern stands for symbols that are not known here.
func allowsEntriesIn(limits risk.Limits, name string) bool {
	kinds := []trade.MarketKind{"", trade.Spot, trade.Futures, trade.Margin}
	return symbol.IsPattern(name) || slices.ContainsFunc(kinds, func(kind trade.MarketKind) bool { return limits.AllowSymbol(name, kind) })
}

// Rights says what the policies could let a bot do that no limit bounds.
type Rights struct {
	// BeyondLimits completes the sentence "a policy can let the bot".
	BeyondLimits    []string
	MayUseRealMoney bool // at an exchange of binary options
}

// Rights returns what the policies could let the bot do with its credential.
func (b *Stored) Rights() Rights {
	r := Rights{MayUseRealMoney: b.Policies.Current().CouldPermitRealMoney(b.PolicyRequest(policy.CredentialUse, b.Credential),
		b.Profile.Name)}
	if b.CouldPermit(policy.CredentialReveal, b.Credential) {
		r.BeyondLimits = append(r.BeyondLimits, "read the API key, and trade without Warder")
	}
	for _, other := range []struct {
		class broker.Class
		what  string
	}{
		{broker.ClassTransfer, "transfer funds"},
		{broker.ClassWithdraw, "withdraw, if the key may"},
		{broker.ClassKeyManagement, "manage API keys"},
		{broker.ClassToken, "get logins, which can trade at some exchanges"},
	} {
		if b.CouldPermitClass(policy.CredentialUse, other.class) || b.CouldPermitClass(policy.CredentialSign, other.class) {
			r.BeyondLimits = append(r.BeyondLimits, other.what)
		}
	}
	return r
}
