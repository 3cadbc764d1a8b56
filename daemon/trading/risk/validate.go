package risk

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/internal/limitfield"
)

func invalid(text string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrInvalid, fmt.Errorf(text, args...))
}

// validate returns an error if the limit is useless, too large, or could be evaded.
func (l *Limit) validate() error {
	for rate, limit := range l.Rates {
		if !slices.Contains(Rates(), rate) || limit.Sign() <= 0 {
			return invalid("the limit %.64q is unknown or not greater than 0", rate)
		}
		if !rate.window().countsValue && limit.Round(0, money.Down) != limit {
			return invalid("the limit %s must be a whole number", rate)
		}
	}
	if len(l.Symbols) > MaxSymbols {
		return invalid("%d symbols are too many; at most %d are allowed", len(l.Symbols), MaxSymbols)
	}
	for _, name := range l.Symbols {
		if len(name) > maxSymbol || name == "" || strings.ContainsFunc(name, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }) {
			return invalid("a symbol must have 1 to %d characters without white space", maxSymbol)
		}
	}
	if l.hasMoney() && len(l.Symbols) == 0 {
		return invalid("a limit in money needs a list of symbols with the same quote currency, because 100 BTC and 100 USDT are different amounts")
	}
	for _, name := range l.Symbols {
		if strings.ContainsAny(name, ",;*") && !symbol.IsPattern(name) {
			return invalid("%q is not one symbol; list each symbol by itself, or write */USDT or */USDT:USDT for all that are priced in one kind of money", name)
		}
		for bounded := range l.BySymbol {
			if bounded != name && symbol.Parse(bounded) == symbol.Parse(name) && l.BySymbol[bounded] != l.BySymbol[name] {
				return invalid("%s and %s are the same symbol with different bounds; list it once", bounded, name)
			}
		}
	}
	for name, own := range l.BySymbol {
		if !slices.Contains(l.Symbols, name) {
			return invalid("the limit for %.64q needs the symbol in the list of allowed symbols", name)
		}
		if own == (SymbolLimit{}) || !own.MaxPrice.IsZero() && own.MaxPrice.Less(own.MinPrice) {
			return invalid("the limit for %s has no value greater than 0, or its lowest price is above the highest", name)
		}
	}
	for _, f := range limitfield.All {
		if err := l.validateField(f); err != nil {
			return err
		}
	}
	if l.WithoutQuorum != 0 && (l.WithoutQuorum < time.Second || l.WithoutQuorum > MaxWithoutQuorum) {
		return invalid("the time without quorum must be from 1s to %.0fh", MaxWithoutQuorum.Hours())
	}
	if l.Observe && l.DeadMan != 0 {
		return invalid("a limit with --observe cannot have a dead-man switch, because that cancels orders; add --dead-man none or --observe=false")
	}
	if l.CloseOnLoss && !l.limitsLoss() {
		return invalid("--close-on-loss needs --max-daily-loss or --max-drawdown")
	}
	isBound := func(f *limitfield.Field) bool { return !f.Is(limitfield.Option) && l.sets(f) }
	if !l.Dedicated && !slices.ContainsFunc(limitfield.All, isBound) { // the limits of single bots can need a dedicated account
		return invalid("nothing is limited; to remove the limit, delete it")
	}
	return nil
}

func (l *Limit) validateField(f *limitfield.Field) error {
	switch amount := l.Amount(f); {
	case f.OnlyForAll != "" && l.sets(f) && l.Identity != (identity.Principal{}):
		return invalid("--%s can be set only for all identities together, because %s", f.Flag, f.OnlyForAll)
	case !amount.IsZero() && amount.Less(money.Int(f.Least)):
		return invalid("--%s must be at least %d", f.Flag, f.Least)
	case f.Most != 0 && money.Int(f.Most).Less(amount):
		return invalid("--%s must be at most %d", f.Flag, f.Most)
	case f.Choices == nil:
		return nil
	}
	for _, item := range reflect.ValueOf(l.Field(f)).Elem().Seq2() {
		if last := len(f.Choices) - 1; !slices.Contains(f.Choices, item.String()) {
			return invalid("unknown %s %.32q; use %s or %s", strings.TrimSuffix(f.Words(), "s"), item, strings.Join(f.Choices[:last], ", "), f.Choices[last])
		}
	}
	return nil
}

// FitTo returns an error if a broker does not support a part of the limit, or if the limit's amounts have no single currency. It clears
// Currency if the symbols show it.
func (l *Limit) FitTo(p *broker.Profile) error {
	if err := l.validate(); err != nil {
		return err
	}
	if err := l.checkPatterns(p); err != nil {
		return err
	}
	if err := l.checkCurrency(p); err != nil {
		return err
	}
	if err := l.checkSupport(p); err != nil {
		return err
	}
	if err := l.checkDeadMan(p); err != nil {
		return err
	}
	if !l.hasMoney() || !slices.ContainsFunc(l.Symbols, func(name string) bool { return p.QuoteCurrency(name) == "" }) {
		l.Currency = ""
	}
	return nil
}

// CurrencyAt returns the currency of the limit's amounts, or "" if it has none or its symbols do not show it. Release 0.1.0 accepted symbols
// with different quote currencies. Then the first one counts that is not a coin with a price of its own.
func (l *Limit) CurrencyAt(p *broker.Profile) (currency string) {
	if l.Currency != "" || !l.hasMoney() {
		return l.Currency
	}
	for _, name := range l.Symbols {
		quote := p.QuoteCurrency(name)
		if symbol.IsMoney(quote) {
			return quote
		}
		currency = cmp.Or(currency, quote)
	}
	return currency
}

func (l *Limit) checkCurrency(p *broker.Profile) error {
	l.Currency = strings.ToUpper(l.Currency)
	if !l.hasMoney() {
		return nil
	}
	currency := l.CurrencyAt(p)
	for _, name := range l.Symbols {
		switch quote := p.QuoteCurrency(name); {
		case quote != "" && quote != currency:
			return invalid("the limit's amounts are in %s, but %s is priced in %s; a limit has one currency, so give that symbol a credential or an identity with a limit of its own",
				currency, name, quote)
		case quote == "" && l.Currency == "" && len(l.Symbols) > 1 && !p.TakesStakes(): // all stakes are in the account's currency
			return invalid("Warder cannot tell in which currency %s is priced; check the symbol, or state the limit's currency with --currency", name)
		}
	}
	return nil
}

func (l *Limit) checkSupport(p *broker.Profile) error {
	if !l.MaxEquity.IsZero() && (Limits{l}).AllowOnlySpot() {
		return invalid("--max-equity is for futures and margin, and this bot trades only spot; use --max-position, and --max-equity none")
	}
	for _, part := range []struct {
		isSet, isSupported bool
		what               string
	}{
		{!l.Rates[OpenExposure].IsZero(), p.Account.ListsOpenOrders(), "read the value of open orders"},
		{!l.MaxPriceDeviation.IsZero(), len(p.Markets) > 0, "read the prices that a price collar needs"},
		{l.dedicatesCountedSpot(p), p.SpotNeedsCoins || l.needsReading(),
			"treat an account as dedicated without --max-position or --max-daily-loss, which make it read the balances"},
		{!l.ApproveAbove.IsZero(), p.RecognizesExits() || p.TakesStakes() || l.Dedicated,
			"apply --approve-above, because it cannot tell exits from entries"},
		{!l.MaxEquity.IsZero(), CanBoundEquity(p, l.Markets), "apply --max-equity, which needs the equity of futures or margin, in these markets"},
		{l.hasLowestPrices() && !isCountedSince0100(p), len(p.Markets) == 0 && !p.TakesStakes(),
			"apply --lowest-price, which stands in for prices that it cannot read,"},
		{l.CloseOnLoss, len(p.Account.Closing.Orders) > 0, "close positions"},
		{l.AllowSlippage, p.MarketOrdersHavePrices(), "apply --allow-slippage, which is for exchanges whose market orders state a price,"},
		{l.NoBorrowing, p.Supports(broker.ControlNoBorrowing), "see whether an order borrows"},
		{!l.MaxLeverage.IsZero() || len(l.MarginModes) > 0, p.Supports(broker.ControlMaxLeverage), "see which leverage and margin mode a request sets"},
	} {
		if part.isSet && !part.isSupported {
			return invalid("Warder cannot %s at %s; docs/reference/exchanges.md says what works where", part.what, p.Title)
		}
	}
	if l.limitsPositions() {
		if err := l.checkMarkets(p, "positions", PositionMarkets(p)); err != nil {
			return err
		}
	}
	if !l.limitsLoss() {
		return nil
	}
	if err := l.checkMarkets(p, "gains and losses", LossMarkets(p)); err != nil {
		return err
	}
	if currency := l.CurrencyAt(p); !symbol.IsDollar(currency) && !slices.Equal(l.Markets, []trade.MarketKind{trade.Spot}) {
		return invalid("%s reports the equity in dollars, so a limit on losses in another currency needs the market spot alone", p.Title)
	}
	return nil
}

func (l *Limit) checkMarkets(p *broker.Profile, what string, supported []trade.MarketKind) error {
	if len(supported) == 0 {
		return invalid("Warder cannot read %s at %s; docs/reference/exchanges.md says what works where", what, p.Title)
	}
	for _, kind := range l.Markets {
		if !slices.Contains(supported, kind) {
			return invalid("Warder cannot read %s in the market %s at %s, only in %s", what, kind, p.Title, joinKinds(supported))
		}
	}
	return nil
}

// PositionMarkets returns the kinds of markets in which a position limit works at a broker.
func PositionMarkets(p *broker.Profile) []trade.MarketKind {
	return kindsWith(p, p.Account.HasPositions)
}

// LossMarkets returns the kinds of markets in which a limit on losses works at a broker.
func LossMarkets(p *broker.Profile) []trade.MarketKind { return kindsWith(p, p.Account.HasEquity) }

// kindsWith returns the kinds of the markets that Warder can read. It reads a spot market by following the bots' orders.
func kindsWith(p *broker.Profile, isRead func(market string) bool) []trade.MarketKind {
	return slices.DeleteFunc(trade.MarketKinds(), func(kind trade.MarketKind) bool {
		for name, market := range p.Markets {
			if market.Kind == kind && (kind == trade.Spot && p.Account.FollowsMarket(name) || kind != trade.Spot && isRead(name)) {
				return false
			}
		}
		return true
	})
}

func joinKinds(kinds []trade.MarketKind) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(kinds), "[]"), " ", ", ")
}
