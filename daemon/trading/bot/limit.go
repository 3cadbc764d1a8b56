// Package bot prepares a new bot: [DefaultLimit] turns a budget into a limit, [CheckSymbols] asks the broker whether the limit's symbols
// exist, and [SurveyAccount] whether the bot could trade them. A [Checker] tries a stored bot's set-up. Only [AdoptOrders] stores something.
package bot

import (
	"fmt"
	"slices"

	"warder/daemon/core/authorization/identity"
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
	// LowestPrices are by symbol, in any spelling.
	LowestPrices map[string]money.Amount
}

// DefaultLimit returns a limit with safe defaults, without a credential. It leaves out the controls that the broker does not support, and
// explains each in notes. Errors wrap [risk.ErrInvalid].
func DefaultLimit(p *broker.Profile, r Request) (l risk.Limit, notes []string, err error) {
	if r.Budget.Less(minBudget) || maxBudget.Less(r.Budget) {
		return l, nil, fmt.Errorf("%w: the budget must be from %s to %s", risk.ErrInvalid, minBudget, maxBudget)
	}
	if p.TakesStakes() && len(r.LowestPrices) > 0 {
		return l, nil, fmt.Errorf("%w: binary options need no lowest price; leave it out", risk.ErrInvalid)
	}
	if p.TakesStakes() {
		return stakeLimit(p, r)
	}
	markets, err := chooseMarkets(p, r)
	if err != nil {
		return l, nil, err
	}
	l = risk.Limit{
		Identity: r.Identity, Symbols: r.Symbols, MaxValue: r.Budget.Add(r.Budget.Div(money.Int(10), money.Down)), // a market order counts 5 % more than it costs
		Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: r.Budget.Mul(money.Int(20))},
	}
	l.Dedicated, l.SellInDoubt, l.CountFills = r.Dedicated, sellsCoins(p, markets) || len(r.LowestPrices) > 0, true
	controls := Controls(p, markets)
	supports := func(control, consequence string) bool {
		if !slices.Contains(controls, control) {
			notes = append(notes, fmt.Sprintf("Warder cannot enforce %s for this bot at %s: %s", control, p.Title, consequence))
		}
		return slices.Contains(controls, control)
	}
	if supports(MaxPosition, "instead, its orders may be worth one budget in a day; its position can grow by that much each day") {
		l.MaxPosition = r.Budget
	} else {
		l.MaxValue, l.Rates[risk.ValuePerDay] = r.Budget, r.Budget
	}
	if supports(MaxPriceDeviation, "it reads no prices there, so the bot can trade at any price") {
		l.MaxPriceDeviation = collar
	}
	if supports(Markets, "the bot can trade its symbols in every market that the key may use") {
		l.Markets = markets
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
	if err := setLowestPrices(&l, r.LowestPrices); err != nil {
		return l, nil, err
	}
	err = l.FitTo(p)
	return l, slices.Concat(notes, l.MissingExits(p), l.PatternWarnings(&risk.Limit{})), err
}

// sellsCoins reports whether a bot can have spot orders. A profile with one market for all symbols, like Deribit's, calls that futures.
func sellsCoins(p *broker.Profile, markets []trade.MarketKind) bool {
	hasOneMarket := len(p.Markets) == 1 && !p.Supports(broker.ControlMarkets)
	return hasOneMarket || slices.Contains(markets, trade.Spot)
}

func setLowestPrices(l *risk.Limit, prices map[string]money.Amount) error {
	l.BySymbol = map[string]risk.SymbolLimit{}
	for name, price := range prices {
		err := l.ChangeBounds(name, &risk.Limit{}, func(own *risk.SymbolLimit) error {
			own.LowestPrice = price
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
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
	hasOnlyFutures := p.HasMarket(trade.Futures) && !p.HasMarket(trade.Spot)
	for _, name := range r.Symbols {
		switch isContract := symbol.ParseEntry(name).IsContract; {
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
		{Markets, p.Supports(broker.ControlMarkets)},
		{NoBorrowing, p.Supports(broker.ControlNoBorrowing)},
	} {
		if control.works {
			controls = append(controls, control.name)
		}
	}
	return controls
}
