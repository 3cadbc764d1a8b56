// Package rules finds the policies, limits and halts that do not do what their authors meant.
package rules

import (
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/lifecycle/diagnose"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// OldRules checks the limits and halts that release 0.1.0 has stored. It reads them as the API returns them.
type OldRules struct{}

// CheckHalt names a halt that stops nothing, because its symbol is a list or a pattern.
func (OldRules) CheckHalt(halt *warderv1.Halt) diagnose.Findings {
	r := diagnose.Report{Check: warderv1.Check_CHECK_RULES}
	if name := halt.GetScope().GetSymbol(); strings.ContainsAny(name, ",;*") {
		r.Warn("halt each symbol by its name; end this halt with warder resume --symbol "+lettersOf(name)+" and its other flags",
			"the halt of the symbol %q (%s) stops nothing, because no symbol has that name", name, halt.GetReason())
	}
	return r.Findings
}

// CheckLimit names what a limit decides differently since release 0.2.0. profile is the name of its credential's profile, or "" if that is
// not known.
func (OldRules) CheckLimit(limit *warderv1.TradingLimit, profile string, isIdentityMissing bool) diagnose.Findings {
	l := oldLimit{TradingLimit: limit, Check: warderv1.Check_CHECK_RULES, name: limit.GetNamespace() + "/" + limit.GetName()}
	if who := limit.GetIdentity(); who != nil {
		kind := strings.ToLower(strings.TrimPrefix(who.GetKind().String(), "PRINCIPAL_KIND_"))
		l.name += " --identity " + kind + ":" + who.GetNamespace() + "/" + who.GetName()
	}
	if isIdentityMissing {
		l.Warn("set a limit for the right identity, and run warder limit delete "+l.name, "limit %s applies to nobody, because the identity does not exist", l.name)
		return l.Findings
	}
	l.checkEffects()
	if profiles, err := catalog.Builtin(); err == nil {
		if p, err := profiles.Get(profile); err == nil {
			l.checkCurrencies(p)
			l.checkPrices(p)
			l.checkSpellings(p)
		}
	}
	return l.Findings
}

type oldLimit struct {
	*warderv1.TradingLimit
	diagnose.Report
	name string // as the arguments of "warder limit"
}

// changed adds a difference that ends when the operator stores the limit again.
func (l *oldLimit) changed(advice, format string, args ...any) {
	l.Warn(advice+"; after the upgrade, confirm the limit with warder limit set "+l.name, "limit %s: "+format, append([]any{l.name}, args...)...)
}

func (l *oldLimit) hasSymbolLimit(field func(*warderv1.SymbolLimit) string) bool {
	return slices.ContainsFunc(l.GetSymbolLimits(), func(own *warderv1.SymbolLimit) bool { return field(own) != "" })
}

func (l *oldLimit) hasMoney() bool { return limitfield.Has(l.TradingLimit, limitfield.Money) }

func (l *oldLimit) checkEffects() {
	hasRange := l.hasSymbolLimit((*warderv1.SymbolLimit).GetMinPrice) || l.hasSymbolLimit((*warderv1.SymbolLimit).GetMaxPrice)
	var flags []string
	for flag, isSet := range map[string]bool{
		"--max-order-value": l.GetMaxOrderValue() != "", "--max-order-quantity": l.hasSymbolLimit((*warderv1.SymbolLimit).GetMaxQuantity),
		"--trading-hours": l.GetTradingHours() != "", "--max-cancel-ratio": l.GetMaxCancelRatio() != "",
	} {
		if isSet {
			flags = append(flags, flag)
		}
	}
	for _, rate := range l.GetRates() {
		flags = append(flags, "--"+strings.ReplaceAll(strings.ToLower(strings.TrimPrefix(rate.GetKind().String(), "TRADING_RATE_KIND_")), "_", "-"))
	}
	if slices.Sort(flags); len(flags) > 0 {
		l.changed("bound the risk with --max-position, --max-daily-loss and --max-leverage",
			"from 0.2.0 on, orders that only reduce a position, and changes of leverage or margin mode, are not bound by %s", strings.Join(flags, ", "))
	} else if hasRange || l.GetMaxPriceDeviation() != "" || l.GetNoMarketOrders() {
		l.changed("bound the leverage with --max-leverage", "from 0.2.0 on, changes of leverage or margin mode pass, although they have no price")
	}
	if hasRange {
		l.changed("to refuse them, use --no-market-orders", "from 0.2.0 on, market orders that only reduce a position pass --price-range")
	}
	if hasRange || l.GetMaxPriceDeviation() != "" {
		l.changed("check the bot's stops and take-profits", "from 0.2.0 on, its bounds on prices also apply to attached orders and second legs")
	}
}

func (l *oldLimit) checkCurrencies(p *broker.Profile) {
	if !l.hasMoney() {
		return
	}
	currency := (&risk.Limit{Symbols: l.GetSymbols(), MaxValue: money.Int(1)}).CurrencyAt(p)
	var refused, tolerated []string
	for _, name := range l.GetSymbols() {
		switch quote := p.QuoteCurrency(name); {
		case quote == "" || quote == currency:
		case symbol.IsDollar(quote) && symbol.IsDollar(currency):
			tolerated = append(tolerated, name)
		default:
			refused = append(refused, name)
		}
	}
	const advice = "give these symbols a credential or an identity with a limit of its own"
	if len(refused) > 0 {
		l.changed(advice, "from 0.2.0 on, its amounts are in %s, so entries in %s are refused", currency, strings.Join(refused, ", "))
	}
	if len(tolerated) > 0 {
		l.changed(advice, "from 0.2.0 on, its amounts are in %s; %s can still be traded, but the limit cannot be changed while it lists them", currency, strings.Join(tolerated, ", "))
	}
}

func (l *oldLimit) checkPrices(p *broker.Profile) {
	if len(p.Markets) > 0 || !p.SupportsTrading() {
		return
	}
	if l.GetMaxPriceDeviation() != "" {
		l.changed("replace it by --price-range", "Warder has no prices of %s, so --max-price-deviation refuses orders with a limit price", p.Title)
	}
	unsellable := slices.DeleteFunc(slices.Clone(l.GetSymbols()), func(name string) bool {
		return slices.ContainsFunc(l.GetSymbolLimits(), func(own *warderv1.SymbolLimit) bool { return own.GetSymbol() == name && own.GetMinPrice() != "" })
	})
	if l.hasMoney() && len(unsellable) > 0 {
		l.changed("set a lowest price for each with --price-range, best before the upgrade",
			"from 0.2.0 on, sales of %s are refused, because Warder has no prices of %s to value them", strings.Join(unsellable, ", "), p.Title)
	}
}

// checkSpellings names the symbols that release 0.1.0 refused, because it compared them letter by letter.
func (l *oldLimit) checkSpellings(p *broker.Profile) {
	var matches []string
	for _, name := range l.GetSymbols() {
		pair := symbol.Parse(name)
		for _, market := range p.Markets {
			spelled := market.Spell(pair.Base, pair.Quote)
			if pair.Quote != "" && spelled != "" && !slices.Contains(l.GetSymbols(), spelled) && pair.Matches(spelled, market.Kind == trade.Futures) {
				matches = append(matches, name+" also allows "+spelled)
			}
		}
		if len(p.Markets) == 0 && pair.Quote != "" && (strings.ContainsAny(name, "/:") || name != strings.ToUpper(name)) {
			matches = append(matches, name+" also allows its other spellings")
		}
	}
	if slices.Sort(matches); len(matches) > 0 {
		l.changed("remove the symbols that must not be traded", "from 0.2.0 on, %s", strings.Join(slices.Compact(matches), ", "))
	}
}

// Rules completes the findings about policies, limits and halts. hidden is the number of further findings that the caller may not read.
func Rules(findings diagnose.Findings, hidden int, readError error) diagnose.Findings {
	r := diagnose.Report{Check: warderv1.Check_CHECK_RULES, Findings: findings}
	if readError != nil {
		r.Warn("see the node's log", "cannot check the policies and limits: %v", readError)
	}
	if hidden > 0 {
		r.Warn("run warder diagnose as an administrator, or as root with --socket", "findings about policies and limits that you may not read: %d", hidden)
	}
	if len(r.Findings) == 0 {
		r.OK("no mistake was found in the policies, limits and halts")
	}
	return r.Findings
}
