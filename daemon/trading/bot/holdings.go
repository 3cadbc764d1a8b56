package bot

import (
	"context"
	"maps"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/timestamppb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
	"warder/daemon/trading/risk/timing"
	"warder/daemon/trading/selector"
)

// SpotAssets returns the assets of the spot symbols among names, and the first symbol of each.
func SpotAssets(p *broker.Profile, limit risk.Limit, names []string) (assets, symbols []string) {
	for _, name := range names {
		if asset := p.AssetIn(name, limit.Symbols); !symbol.Parse(name).IsContract && !symbol.IsPattern(name) && !slices.Contains(assets, asset) {
			assets, symbols = append(assets, asset), append(symbols, name)
		}
	}
	return assets, symbols
}

// ValueOfCoins returns what the amounts of the symbols' assets are worth at the last prices. Coins without a price count as 0.
func ValueOfCoins(ctx context.Context, controls *risk.Controls, of credential.Handle, site Site,
	symbols []string, amounts map[string]money.Amount,
) (value money.Amount) {
	ctx, stop := context.WithTimeout(ctx, selector.MaxSymbolSearch)
	defer stop()
	directory, unvalued := controls.Accounts.NewDirectory(of), maps.Clone(amounts)
	for _, name := range slices.Sorted(maps.Keys(site.Profile.Markets)) {
		m := site.Profile.MarketIn(site.Environment, name)
		for _, entry := range symbols {
			asset, pair := site.Profile.AssetOf(entry), symbol.Parse(entry)
			if m == nil || m.Kind != trade.Spot || pair.IsContract || unvalued[asset].Sign() <= 0 {
				continue
			}
			found := directory.Find(ctx, []*trade.Market{m}, entry, func(listed string, _ trade.MarketKind) bool { return pair.Matches(listed, false) })
			if len(found.Names) == 0 {
				continue
			}
			if price, err := controls.Accounts.Price(ctx, of, m, found.Names[0]); err == nil {
				value = value.Add(unvalued[asset].Mul(price))
				delete(unvalued, asset)
			}
		}
	}
	return value
}

// PositionValue returns the value of the positions and open entries that a limit counts on one side.
func PositionValue(l *risk.Limit, status *ledger.Status, side string, isDedicated bool) (sum money.Amount) {
	isOwn := l.Identity != identity.Principal{}
	for _, p := range status.Positions {
		if p.Side == side && l.Allows(p.Symbol, p.Kind) && (!isOwn || isDedicated || p.Kind != trade.Spot) {
			sum = sum.Add(p.Value)
		}
	}
	for _, p := range status.OfBots {
		switch {
		case !isOwn || p.Side != side || !l.Allows(p.Symbol, p.Kind):
		case isDedicated && p.Owner != l.Identity: // the coins without an owner remain
			sum = sum.Sub(p.Value)
		case !isDedicated && p.Owner == l.Identity:
			sum = sum.Add(p.Value)
		}
	}
	return sum
}

// ReadEquity returns what the wallets hold that a bot can reach under its limits, or why that is not known.
func ReadEquity(ctx context.Context, p *broker.Profile, limits risk.Limits, open func(context.Context) (reader.Source, error)) *warderv1.AccountEquity {
	ctx, cancel := context.WithTimeout(ctx, timing.Read)
	defer cancel()
	e := &warderv1.AccountEquity{Error: "Warder does not value the wallets of these markets"}
	e.DebtCanExceed = p.ShareCurrency != "" || p.Account.HasAccountCurrencies() || limits.AllowMarket(trade.Margin) && p.HasMarket(trade.Margin)
	isRead := slices.ContainsFunc(risk.LossMarkets(p), func(kind trade.MarketKind) bool { return kind != trade.Spot && limits.AllowMarket(kind) })
	if !isRead && !slices.ContainsFunc(p.Account.Equity, func(s accountspec.EquitySpec) bool { return s.IncludesSpot }) {
		return e
	}
	var equity trade.Equity
	source, err := open(ctx)
	if err == nil {
		equity, err = source.Equity(ctx, account.Filter{})
	}
	if held, err := account.Collateral(equity, err); err != nil {
		e.Error = strings.ToValidUTF8(err.Error(), "?")
	} else if isRead || equity.IncludesSpot {
		e.Value, e.ReadAt, e.IncludesSpot, e.Error = held.String(), timestamppb.Now(), equity.IncludesSpot, ""
	}
	return e
}

// EquityWarnings warns if a new bound on the equity stops entries at once. The last reading need not have the equity, so it asks the broker.
func EquityWarnings(ctx context.Context, controls *risk.Controls, l, previous *risk.Limit, p *broker.Profile) []string {
	if l.MaxEquity.IsZero() || l.MaxEquity == previous.MaxEquity && !previous.Observe {
		return nil
	}
	open := func(ctx context.Context) (reader.Source, error) {
		return controls.Accounts.Reader(l.Credential).Open(ctx)
	}
	held, _ := money.Parse(ReadEquity(ctx, p, risk.Limits{l}, open).GetValue())
	if warning := l.EquityWarning(held); warning != "" {
		return []string{warning}
	}
	return nil
}
