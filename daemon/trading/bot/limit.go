// Package bot prepares a new bot: [DefaultLimit] turns a budget into a limit, [CheckSymbols] asks the broker whether the limit's symbols
// exist, and [SurveyAccount] whether the bot could trade them. A [Checker] tries a stored bot's set-up. Only [AdoptOrders] stores something.
package bot

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

var (
	minBudget = money.FromUnits(100) // a fifth of it must not be rounded to 0, which means no limit
	maxBudget = money.Int(1e9)

	collar      = money.Int(5) // per cent
	maxLeverage = money.Int(3)
)

// Request describes what a bot shall trade.
type Request struct {
	Symbols []string
	// Markets can be empty. Then contracts are traded as futures, and other symbols as spot.
	Markets []trade.MarketKind
	// Budget is how much the bot may hold, in the quote currency of its symbols.
	Budget money.Amount
	// Identity is set if the limit is for one identity, because others use the credential too.
	Identity identity.Principal
	// Dedicated means that all coins in the account are the bots'.
	Dedicated bool
}

// DefaultLimit returns a limit with safe defaults, without a credential. It leaves out the controls that the broker does not support, and
// explains each in notes. Errors wrap [risk.ErrInvalid].
func DefaultLimit(p *broker.Profile, r Request) (l risk.Limit, notes []string, err error) {
	if r.Budget.Less(minBudget) || maxBudget.Less(r.Budget) {
		return l, nil, fmt.Errorf("%w: the budget must be from %s to %s", risk.ErrInvalid, minBudget, maxBudget)
	}
	if p.TakesStakes() {
		return stakeLimit(p, r)
	}
	markets, err := chooseMarkets(p, r)
	if err != nil {
		return l, nil, err
	}
	l = risk.Limit{Identity: r.Identity, Markets: markets, Dedicated: r.Dedicated}
	if l.Symbols, err = spellSymbols(p, r.Symbols, markets); err != nil {
		return l, nil, err
	}
	controls := Controls(p, markets)
	supports := func(control, consequence string) bool {
		if !slices.Contains(controls, control) {
			notes = append(notes, fmt.Sprintf("Warder cannot enforce %s for this bot at %s: %s", control, p.Title, consequence))
		}
		return slices.Contains(controls, control)
	}
	switch {
	case slices.Contains(controls, MaxPosition):
		order, turnover := risk.AmountsFor(r.Budget)
		l.MaxPosition, l.MaxValue, l.Rates = r.Budget, order, map[risk.Rate]money.Amount{risk.ValuePerDay: turnover}
		l.SellInDoubt, l.CountFills = slices.Contains(markets, trade.Spot), true
	case hasPrices(p, markets):
		l.MaxValue = r.Budget
		notes = append(notes, accountIsBudget(p)+"; --budget bounds only each entry")
	default:
		notes = append(notes, accountIsBudget(p)+"; --budget bounds nothing, because Warder reads no prices there either")
	}
	if hasPrices(p, markets) {
		l.MaxPriceDeviation = collar
	}
	if supports(MaxLeverage, "choose the leverage at the exchange") {
		l.MaxLeverage = maxLeverage
	}
	if p.MarginBorrows && slices.Contains(markets, trade.Margin) {
		notes = append(notes, fmt.Sprintf("the bot may borrow, because every margin order at %s does; it can lose more than its budget", p.Title))
	} else {
		l.NoBorrowing = supports(NoBorrowing, "turn off margin trading at the exchange")
	}
	switch {
	case l.MaxPosition.IsZero() && !slices.Contains(controls, MaxDailyLoss): // the first note says so
	case !supports(MaxDailyLoss, "losses do not stop the bot"):
	case r.Identity != identity.Principal{}:
		notes = append(notes, "the bot gets no daily loss limit of its own, because that limit applies to all bots of a credential together")
	case p.Account.HasAccountCurrencies():
		notes = append(notes, `the bot gets no daily loss limit; if its account is kept in dollars, set one with "warder limit set --max-daily-loss"`)
	case !symbol.IsDollar(l.CurrencyAt(p)) && !slices.Equal(markets, []trade.MarketKind{trade.Spot}):
		notes = append(notes, fmt.Sprintf("the bot gets no daily loss limit, because %s reports the equity in dollars, and the symbols have another currency", p.Title))
	default:
		l.MaxDailyLoss = r.Budget.Div(money.Int(5), money.Down)
	}
	err = l.FitTo(p)
	return l, append(notes, l.PatternWarnings(&risk.Limit{})...), err
}

// spellSymbols returns the symbols as the broker's orders name them, where a limit would not recognize their usual spelling.
func spellSymbols(p *broker.Profile, symbols []string, markets []trade.MarketKind) (spelled []string, _ error) {
	hasOnlyFutures := slices.Equal(markets, []trade.MarketKind{trade.Futures})
	for _, name := range symbols {
		if p.Spelling.Example != "" && strings.Contains(name, "/") {
			return nil, fmt.Errorf("%w: orders at %s name their market by an ID, such as %s; write that instead of %s",
				risk.ErrInvalid, p.Title, p.Spelling.Example, name)
		}
		if !symbol.IsPattern(name) {
			name = p.Spelling.Write(name, hasOnlyFutures || p.Spelling.IsContract(name))
		}
		spelled = append(spelled, name)
	}
	return spelled, nil
}

// hasPrices reports whether Warder reads the prices of all of the markets. A profile with one market for all symbols, like Deribit's,
// calls that futures.
func hasPrices(p *broker.Profile, markets []trade.MarketKind) bool {
	lacksPrices := func(kind trade.MarketKind) bool { return kind != trade.Spot && !p.HasMarket(kind) }
	return len(p.Markets) > 0 && !slices.ContainsFunc(markets, lacksPrices)
}

// WithDrawdown returns a default limit with a maximum drawdown of half the budget. It returns nil if the limit has one, or cannot count losses.
func WithDrawdown(l risk.Limit, budget money.Amount) *risk.Limit {
	if l.MaxDailyLoss.IsZero() || !l.MaxDrawdown.IsZero() {
		return nil
	}
	l.MaxDrawdown = budget.Div(money.Int(2), money.Down)
	return &l
}

// chooseMarkets returns the kinds of markets in which the bot trades.
func chooseMarkets(p *broker.Profile, r Request) (markets []trade.MarketKind, err error) {
	for _, kind := range r.Markets {
		if !slices.Contains(trade.MarketKinds(), kind) {
			return nil, fmt.Errorf("%w: unknown market %.32q; use spot, margin, futures or options", risk.ErrInvalid, kind)
		}
	}
	markets = slices.Clone(r.Markets)
	hasOnlyFutures := p.TradesOnlyFutures()
	for _, name := range r.Symbols {
		switch isContract := p.Spelling.IsContract(name); {
		case len(r.Markets) > 0 && isContract && !slices.Contains(markets, trade.Futures):
			return nil, fmt.Errorf("%w: %s is a futures contract, but futures are not among the markets", risk.ErrInvalid, name)
		case len(r.Markets) > 0:
		case isContract || hasOnlyFutures:
			markets = append(markets, trade.Futures)
		default:
			markets = append(markets, trade.Spot)
		}
	}
	markets = slices.DeleteFunc(trade.MarketKinds(), func(kind trade.MarketKind) bool { return !slices.Contains(markets, kind) })
	for _, kind := range markets {
		if p.Supports(broker.ControlMarkets) && len(p.Markets) > 0 && !p.HasMarket(kind) { // a profile without prices lists no markets
			return nil, fmt.Errorf("%w: Warder knows no %s market at %s; docs/reference/exchanges.md lists the markets", risk.ErrInvalid, kind, p.Title)
		}
	}
	return markets, nil
}

// The controls that only some brokers support, with the names of their flags in "warder limit set".
const (
	MaxPosition       = "--max-position"
	MaxDailyLoss      = "--max-daily-loss"
	MaxDrawdown       = "--max-drawdown"
	MaxEquity         = "--max-equity"
	MaxPriceDeviation = "--max-price-deviation"
	MaxLeverage       = "--max-leverage"
	Markets           = "--markets"
	NoBorrowing       = "--no-borrowing"
)

// Controls returns the controls that work at a broker in all of the markets.
func Controls(p *broker.Profile, markets []trade.MarketKind) (controls []string) {
	coversMarkets := func(supported []trade.MarketKind) bool {
		return len(supported) > 0 && !slices.ContainsFunc(markets, func(kind trade.MarketKind) bool { return !slices.Contains(supported, kind) })
	}
	for _, control := range []struct {
		name  string
		works bool
	}{
		{MaxPosition, coversMarkets(risk.PositionMarkets(p))},
		{MaxDailyLoss, coversMarkets(risk.LossMarkets(p))},
		{MaxDrawdown, coversMarkets(risk.LossMarkets(p))},
		{MaxEquity, risk.CanBoundEquity(p, markets)},
		{MaxPriceDeviation, len(p.Markets) > 0},
		{MaxLeverage, p.Supports(broker.ControlMaxLeverage)},
		{Markets, true},
		{NoBorrowing, p.Supports(broker.ControlNoBorrowing)},
	} {
		if control.works {
			controls = append(controls, control.name)
		}
	}
	return controls
}
