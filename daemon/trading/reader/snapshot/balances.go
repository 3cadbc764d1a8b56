package snapshot

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// readBalances adds the balances, if they are due. Only the entries of a dedicated account depend on them.
func (g *reading) readBalances(ctx context.Context) error {
	b, profile, symbols := g.Before, g.exchange.Profile, g.Needs.Filter.Symbols
	if len(symbols) == 0 || (!g.WantsBalances && !b.AreBalancesDue(&g.s)) {
		return nil
	}
	read := &book.BalanceReading{At: g.exchange.clock(), Splits: b.Balances.Splits}
	ofLimits := slices.DeleteFunc(slices.Clone(symbols), func(name string) bool {
		return symbol.Parse(name).IsContract || symbol.IsPattern(name) || !selects(g.Needs.Filter, name)
	})
	hasShares := false // a split of the owner's shares must not pass for new after a bot's purchase
	for _, name := range slices.Concat(ofLimits, b.SymbolsWithCoins()) {
		asset := profile.AssetIn(name, symbols)
		// Only the limits say where the coins of some names meet, so the last balances remember that for a symbol that has left them.
		if last := b.Balances.AssetOf(name); last != "" && !slices.Contains(ofLimits, name) && !profile.IsShare(name) && symbol.AsWritten(name, symbols) == name {
			asset = last
		}
		read.Add(asset, name)
		hasShares = hasShares || profile.IsShare(name)
	}
	assets, cash := slices.Sorted(maps.Keys(read.Assets)), profile.QuoteCurrency(symbols[0])
	if !g.Needs.MaxSpending.IsZero() && cash != "" {
		assets, read.Cash = slicesx.AppendNew(assets, cash), book.Cash{Asset: cash, Since: read.At}
	}
	if len(assets) == 0 {
		return nil
	}
	funds, err := g.exchange.Funds(ctx, assets)
	if err == nil && hasShares { // an exchange can list a split a day before its shares
		read.Splits = nil
		read.ListedSplits, err = g.exchange.Splits(ctx, later(b.Balances.At, read.At.Add(-90*timing.Day)).Add(-timing.Day))
	}
	if err != nil && g.Needs.IsDedicated && !errors.Is(err, account.ErrUnsupported) {
		return fmt.Errorf("balances: %w", err)
	} else if err != nil {
		g.s.MayNotReadBalances = errors.Is(err, account.ErrNoAccess)
		return nil
	}
	read.Cash.Qty, read.Cash.Free = funds[read.Cash.Asset].Amount, funds[read.Cash.Asset].Free
	for asset, each := range read.Assets {
		each.Qty = money.Max(zero, funds[asset].Amount)
	}
	if g.Needs.IsDedicated {
		err = g.readDedicated(ctx, read, ofLimits)
	}
	if b.HasFallen(&read.Balances) {
		read.Nodes = g.FindNodes(ctx)
	}
	if err == nil {
		g.s.Balances = read
	}
	return err
}

// readDedicated adds the prices of the assets that a dedicated account has, and the sales that may explain missing coins.
func (g *reading) readDedicated(ctx context.Context, read *book.BalanceReading, symbols []string) error {
	read.ShowSales, read.Places = g.sellsOnlyCoins(ctx), map[string]book.Place{}
	for _, name := range symbols {
		asset := g.exchange.Profile.AssetIn(name, g.Needs.Filter.Symbols)
		if _, isFound := read.Places[asset]; isFound || read.Assets[asset].Qty.IsZero() {
			continue
		}
		if at, price, err := g.exchange.FindSpotSymbol(ctx, book.Slot{Symbol: name}); err == nil { // an asset without a price has no value
			read.Places[asset], g.s.Prices[at.Symbol] = at, price
		}
	}
	for _, sale := range g.Before.UnfollowedSales(&read.Balances) {
		history, err := g.exchange.history(ctx, sale, later(sale.Sent.Add(-timing.ClockError), read.At.Add(-timing.History)))
		if err != nil {
			return fmt.Errorf("ended orders: %w", err)
		}
		read.Ended = append(read.Ended, history.Ended...)
	}
	return nil
}

// modeWithoutLoans is the mode of an account that refuses a spot sale of missing coins, at an exchange where others can borrow for it.
const modeWithoutLoans = "no-loans"

// sellsOnlyCoins reports whether the exchange refuses a plain spot sale of missing coins. If it does not answer, its last word counts.
func (g *reading) sellsOnlyCoins(ctx context.Context) bool {
	profile := g.exchange.Profile
	statesLoans := func(spec accountspec.ModeSpec) bool { return spec.CanYield(modeWithoutLoans) }
	if profile.SpotNeedsCoins || !slices.ContainsFunc(profile.Account.Modes, statesLoans) {
		return profile.SpotNeedsCoins
	}
	modes, err := g.exchange.Modes(ctx)
	if err != nil {
		return g.Before.Balances.ShowSales
	}
	return slices.Contains(modes, modeWithoutLoans)
}
