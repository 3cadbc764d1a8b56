package bot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
	"warder/internal/limitfield"
)

// Survey is what an account shows before a bot starts. Its texts are for people.
type Survey struct {
	Facts    []string // the modes, positions and open orders
	Warnings []string
	// Problems are the readings that the limit needs, and that have failed. The cause can pass.
	Problems []string
	// InOpenSales is how much of each asset the open spot orders sell.
	InOpenSales map[string]money.Amount
	// SoldSymbols are the symbols of these orders.
	SoldSymbols []string

	orders    []trade.ListedOrder
	ordersErr error
	hasOrders bool // the survey has asked for them
}

// OpenOrders returns the survey's open orders. It reads them if the limit does not need them.
func (s Survey) OpenOrders(ctx context.Context, client account.Client, l risk.Limit) ([]trade.ListedOrder, error) {
	if s.hasOrders {
		return s.orders, s.ordersErr
	}
	return client.OpenOrders(ctx, filterOf(l))
}

// SurveyAccount reads what a limit will need of an account. If the broker says that the key or the account's mode rules out trading, the
// error wraps [risk.ErrInvalid].
func SurveyAccount(ctx context.Context, client account.Client, l risk.Limit) (s Survey, err error) {
	if err := s.readObstacles(ctx, client, l); err != nil || !l.Has(limitfield.Reading) {
		return s, err
	}
	if hasDerivatives(l) {
		_ = s.readModes(ctx, client) // a reading that needs a mode reports its failure
	}
	for _, r := range s.readings(client, l) {
		if err := r.read(ctx); err != nil {
			s.Problems = append(s.Problems, explainFailure(r.name, err))
		}
	}
	return s, nil
}

func filterOf(l risk.Limit) account.Filter {
	if len(l.Markets) == 0 { // the exchange does not tell markets apart
		return account.Filter{Symbols: l.Symbols, Kinds: []trade.MarketKind{trade.Spot}}
	}
	return account.Filter{Symbols: l.Symbols, Kinds: l.Markets}
}

func hasDerivatives(l risk.Limit) bool {
	return slices.ContainsFunc(l.Markets, func(kind trade.MarketKind) bool { return kind != trade.Spot })
}

func (s *Survey) readObstacles(ctx context.Context, client account.Client, l risk.Limit) error {
	obstacles, err := client.Obstacles(ctx, filterOf(l), l.Has(limitfield.Loss))
	if len(obstacles) > 0 {
		return fmt.Errorf("%w: the bot could not trade at %s: %s", risk.ErrInvalid, client.Profile.Title, strings.Join(obstacles, ". Also, "))
	} else if err != nil {
		s.Warnings = append(s.Warnings, "Warder cannot tell whether the key may trade: "+strings.ToValidUTF8(err.Error(), "?"))
	}
	return nil
}

func (s *Survey) readModes(ctx context.Context, client account.Client) error {
	modes, err := client.CachedModes(ctx)
	if len(modes) > 0 {
		s.Facts = append(s.Facts, "modes: "+strings.Join(modes, ", "))
	}
	return err
}

// reading reads one part of an account into a survey.
type reading struct {
	name string
	read func(context.Context) error
}

// readings returns the parts that each regular reading for a limit has.
func (s *Survey) readings(client account.Client, l risk.Limit) (all []reading) {
	filter := filterOf(l)
	if hasDerivatives(l) && l.Has(limitfield.Reading) {
		all = append(all, reading{"positions", func(ctx context.Context) error {
			positions, err := client.Positions(ctx, filter)
			s.addPositions(positions, l)
			return err
		}})
	}
	if hasDerivatives(l) && l.Has(limitfield.Loss) {
		all = append(all, reading{"equity", func(ctx context.Context) error {
			equity, err := client.Equity(ctx, filter)
			if l.Dedicated || slices.Contains(l.Markets, trade.Margin) { // otherwise the loss leaves out the owner's coins
				s.warnOfCoinsInEquity(equity, cmp.Or(l.MaxDailyLoss, l.MaxDrawdown))
			}
			return err
		}})
	}
	return append(all, reading{"open orders", func(ctx context.Context) (err error) {
		s.orders, err = client.OpenOrders(ctx, filter)
		s.ordersErr, s.hasOrders = err, true
		s.addOrders(s.orders, func(name string) string { return client.Profile.AssetIn(name, l.Symbols) })
		return err
	}})
}

func explainFailure(what string, err error) string {
	next := `if this lasts, "warder bot check --report" describes the exchange's answers for a bug report`
	switch {
	case errors.Is(err, account.ErrNoAccess):
		next = "open and fund the account for this market, and give the key the right to read it"
	case errors.Is(err, account.ErrUnsupported):
		next = `remove the limit on positions or losses with "warder limit set"`
	}
	return fmt.Sprintf("Warder cannot read the %s, and refuses entries until it can (%s); %s", what, strings.ToValidUTF8(err.Error(), "?"), next)
}

// warnOfCoinsInEquity warns if a fall of the account's coins by a tenth would halt the bot, although it has lost nothing.
func (s *Survey) warnOfCoinsInEquity(equity trade.Equity, maxLoss money.Amount) {
	var assets []string
	var dollars money.Amount
	for asset, v := range equity.Coins {
		if !symbol.IsDollar(asset) {
			assets, dollars = append(assets, asset), dollars.Add(v.Dollars)
		}
	}
	if dollars.Less(maxLoss.Mul(money.Int(10))) {
		return
	}
	slices.Sort(assets)
	s.Warnings = append(s.Warnings, fmt.Sprintf("the daily loss also counts the account's %s, worth %.0f dollars, so their fall by %.2g %% halts the bot's entries: "+
		"move them out of the trading account, or give the bot a subaccount", strings.Join(assets, ", "), dollars.Float64(), 100*maxLoss.Float64()/dollars.Float64()))
}

func (s *Survey) addPositions(positions []trade.Position, l risk.Limit) {
	for _, p := range positions {
		text := fmt.Sprintf("%s %s %s", map[string]string{"buy": "long", "sell": "short"}[p.Side], p.Qty, p.Symbol)
		if !p.Leverage.IsZero() && p.Leverage != trade.UnknownLeverage {
			text += " with the leverage " + p.Leverage.String()
			if !l.MaxLeverage.IsZero() && l.MaxLeverage.Less(p.Leverage) {
				s.Warnings = append(s.Warnings, fmt.Sprintf("the position in %s has the leverage %s; the bot may keep that while it is open, but set at most %s afterwards",
					p.Symbol, p.Leverage, l.MaxLeverage))
			}
		}
		s.Facts = append(s.Facts, "position: "+text+"; it counts against the budget, and the bot may close it")
	}
}

func (s *Survey) addOrders(orders []trade.ListedOrder, assetOf func(symbol string) string) {
	counts := map[string]int{}
	s.InOpenSales = map[string]money.Amount{}
	for _, o := range orders {
		counts[o.Symbol]++
		if asset := assetOf(o.Symbol); o.Kind == trade.Spot && o.Side == "sell" && o.Filled.Less(o.Qty) {
			s.InOpenSales[asset], s.SoldSymbols = s.InOpenSales[asset].Add(o.Qty.Sub(o.Filled)), append(s.SoldSymbols, o.Symbol)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		s.Facts = append(s.Facts, fmt.Sprintf("open orders: %d for %s; the bot may cancel them, and entries count against the budget", counts[name], name))
	}
}
