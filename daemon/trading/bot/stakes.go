package bot

import (
	"fmt"
	"slices"
	"strings"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/risk"
)

// stakeLimit is [DefaultLimit] for a broker of binary options. Each stake can be lost whole, so the budget bounds the stakes of a day.
func stakeLimit(p *broker.Profile, r Request) (l risk.Limit, notes []string, err error) {
	if slices.ContainsFunc(r.Markets, func(kind trade.MarketKind) bool { return kind != trade.Options }) {
		return l, nil, fmt.Errorf("%w: bots trade only options at %s; leave out --markets", risk.ErrInvalid, p.Title)
	}
	l = risk.Limit{Identity: r.Identity, Symbols: r.Symbols, MaxValue: r.Budget, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: r.Budget}}
	missing := []string{MaxPosition, MaxDailyLoss, MaxPriceDeviation, MaxLeverage, Markets, NoBorrowing}
	return l, []string{
		"the budget counts in the account's currency, whichever that is; the bot's stakes may add up to one budget in each day (UTC), won or lost",
		fmt.Sprintf("Warder reads neither prices nor balances at %s, so the bot gets no %s", p.Title, strings.Join(missing, ", ")),
	}, l.FitTo(p)
}
