package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk/book"
	"warder/daemon/trading/risk/loss"
	"warder/daemon/trading/risk/timing"
	"warder/internal/slicesx"
)

// readLoss reads the equity and the inflow. A transfer between the two requests looks like a loss, so it reads both again before that
// leads to a halt. It does the same after a deposit without a price, which the equity must include.
func (g *reading) readLoss(ctx context.Context) error {
	if !g.Needs.CountsLoss() {
		return nil
	}
	g.readFeePrices(ctx)
	count := g.Before.Day
	e, err := g.readEquity(ctx, count)
	g.s.Equity = e
	if err != nil || count.IsHalted || e.Since.IsZero() || !e.IsRead {
		return err
	}
	g.history.Wait()
	next := g.Before.Clone()
	next.ApplyReading(&g.s, g.exchange.clock())
	if !g.Needs.ObservesLoss && next.Breach(&g.Needs.Limits) != nil || len(count.NewDeposits(&e.Flows)) > 0 {
		count.FlowsRead, count.Unpriced = loss.Valuation{}, e.Flows.Unpriced
		if again, err := g.readEquity(ctx, count); err == nil { // otherwise the first reading counts
			g.s.Equity, again.EarlierLoss = again, e.EarlierLoss
		}
		g.renewQuotes(ctx)
	}
	return nil
}

// readEquity returns the equity also if only the transfers have failed.
func (g *reading) readEquity(ctx context.Context, before loss.Day) (e *loss.Equity, err error) {
	// The equity of a unified account also moves with the owner's coins, so it does not count for a bot that only trades spot.
	e, profile, filter := &loss.Equity{At: g.exchange.clock()}, g.exchange.Profile, g.Needs.LossFilter
	if len(filter.Kinds) == 0 {
		filter.Kinds = trade.MarketKinds()
	}
	filter.Kinds = slices.DeleteFunc(slices.Clone(filter.Kinds), func(kind trade.MarketKind) bool { return kind == trade.Spot })
	for name, market := range profile.Markets {
		e.IsRead = e.IsRead || profile.Account.HasEquity(name) && len(filter.Kinds) > 0 && (market.Kind == trade.Spot || slices.Contains(filter.Kinds, market.Kind))
	}
	if e.IsRead {
		e.Equity, err = g.exchange.Equity(ctx, filter)
		e.IsRead = !errors.Is(err, account.ErrUnsupported) // some environments have only spot
	}
	if e.IsRead && (err == nil || len(g.s.Positions) > 0) {
		g.s.Quotes = g.readQuotes(ctx)
	}
	if e.IsRead && err != nil {
		return nil, fmt.Errorf("equity: %w", err)
	}
	e.Scope, e.HasOwnersCoins = fmt.Sprint(e.IncludesSpot, e.Markets), !g.Needs.IsDedicated && !slices.Contains(filter.Kinds, trade.Margin)
	count, isContinued := before.Continued(e.Scope, e.At)
	if isContinued {
		e.Since = count.Start.At
	}
	var unlisted error
	if isContinued && e.IsRead {
		unlisted = g.readFlows(ctx, e, &count, filter)
	}
	if unlisted != nil {
		e.Flows, e.FlowsRead, e.SinceNext, e.LacksFlows = count.Flows, count.FlowsRead, nil, true
	}
	return e, unlisted
}

// readFlows adds the transfers to an equity. Where the rate limit is small, the last ones count for a while, unless the equity has moved
// by more than a tenth of a limit, or such a move is still unexplained.
func (g *reading) readFlows(ctx context.Context, e *loss.Equity, count *loss.Day, filter account.Filter) (err error) {
	e.EarlierLoss = g.HighestLoss(count, count.FlowsRead.At.Add(-g.s.Lag))
	least := money.Min(cmp.Or(g.Needs.MaxLoss, g.Needs.MaxDrawdown), cmp.Or(g.Needs.MaxDrawdown, g.Needs.MaxLoss))
	isLarge := func(change money.Amount) bool { return least.Less(change.Abs().Mul(money.Int(10))) }
	awaitsTransfer := g.Before.AwaitsConfirmation(&g.Needs.Limits) || slices.ContainsFunc(count.Jumps, func(j loss.Jump) bool { return isLarge(j.Loss) })
	if e.At.Sub(count.FlowsRead.At).Abs() < g.FlowsAge && !isLarge(e.Value.Sub(count.FlowsRead.Worth)) && !awaitsTransfer {
		e.Flows, e.FlowsRead = count.Flows, count.FlowsRead
		return nil
	}
	e.FlowsRead = loss.Valuation{At: e.At, Worth: e.Value}
	since := func(start time.Time) (loss.Flows, error) {
		return g.sumFlows(ctx, filter, start, e.Coins, count.Unpriced)
	}
	if count.Next.At.IsZero() || e.At.Sub(count.Next.At) < timing.FlowStep {
		e.Flows, err = since(count.Start.At)
		return err
	}
	recent, failed := since(count.Next.At)
	e.Flows, err = since(count.Start.At)
	// The list may be empty by mistake. The record of release 0.3.0 has only its sum.
	hadTransfers := len(count.Moved) > 0 || len(e.Flows.Values) == 0 && !count.Inflow.IsZero()
	if len(e.Flows.Moved) == 0 && (hadTransfers || count.Jumps.HasSuspect()) {
		return err
	}
	again, failedAgain := since(count.Next.At)
	if failed == nil && failedAgain == nil && again.Inflow == recent.Inflow { // no transfer came in between
		e.SinceNext = &again
	}
	return err
}

// sumFlows returns the transfers since a time. Where the markets have no price, the exchange's valuation in held counts. An asset of
// unpriced keeps having no price: its deposits are already discounted.
func (g *reading) sumFlows(ctx context.Context, filter account.Filter, since time.Time, held map[string]trade.Valuation, unpriced map[string]money.Amount) (loss.Flows, error) {
	sum := loss.Flows{Unpriced: map[string]money.Amount{}, Moved: map[string]money.Amount{}}
	flows, err := g.exchange.Flows(ctx, filter, since.Add(g.exchange.ahead))
	if err != nil {
		return sum, fmt.Errorf("deposits and transfers: %w", err)
	}
	for _, flow := range flows {
		if unpriced[flow.Asset].IsZero() && sum.Unpriced[flow.Asset].IsZero() {
			value, err := g.convert(ctx, flow.Asset, flow.Amount, "USD")
			if v, isHeld := held[flow.Asset]; err != nil && isHeld {
				value, err = book.Scale(v.Dollars, flow.Amount, v.Amount), nil
			}
			if err == nil {
				sum.Inflow, sum.Values = sum.Inflow.Add(value), append(sum.Values, value)
				if !flow.IsFee {
					sum.Moved[flow.Asset] = sum.Moved[flow.Asset].Add(flow.Amount)
				}
				continue
			}
			if flow.Amount.Sign() > 0 && ctx.Err() != nil { // the inflow could hide a loss
				return sum, fmt.Errorf("the value of a deposit of %s: %w", flow.Asset, err)
			}
		}
		if flow.Amount.Sign() > 0 {
			sum.Unpriced[flow.Asset] = sum.Unpriced[flow.Asset].Add(flow.Amount)
		}
	}
	return sum, nil
}

// readFeePrices reads the prices of the fees that the book or the snapshot has in third coins. A missing price is 0.
func (g *reading) readFeePrices(ctx context.Context) {
	pairs := g.Before.UnpaidFees()
	for _, state := range slices.Concat(g.s.Orders.Open, g.s.Orders.States) {
		if o := g.Before.FindOrder(state.Symbol, state.ID); o != nil && o.OtherFee.Less(state.OtherFee) {
			pairs = slicesx.AppendNew(pairs, book.FeePair{Asset: state.OtherFeeAsset, Symbol: o.Symbol})
		}
	}
	g.s.FeePrices = map[book.FeePair]money.Amount{}
	for _, pair := range pairs {
		currency := g.exchange.Profile.QuoteCurrency(symbol.AsWritten(pair.Symbol, g.Needs.Filter.Symbols))
		g.s.FeePrices[pair], _ = g.convert(ctx, pair.Asset, money.Int(1), currency)
	}
}

// convert returns the value of an amount of an asset in a currency, at the present price. All dollars count alike. Exchanges list some
// assets only as quote currencies, as in USDTEUR.
func (g *reading) convert(ctx context.Context, asset string, amount money.Amount, currency string) (money.Amount, error) {
	quotes := []string{currency}
	if symbol.IsDollar(currency) {
		quotes = []string{"USDT", "USD"}
	}
	if asset == currency || symbol.IsDollar(asset) && symbol.IsDollar(currency) {
		return amount, nil
	}
	err := errors.New("the exchange's profile has no market for it")
	for _, market := range g.exchange.marketsOf(trade.Spot, trade.Futures) {
		if market.Symbol == "" || asset == trade.UnknownAsset { // Warder cannot spell a pair
			continue
		}
		for _, quote := range quotes {
			var price money.Amount
			if price, err = g.exchange.prices.Price(ctx, market, market.Spell(asset, quote)); err == nil {
				return book.ValueAt(price, amount), nil
			}
			if market.Kind != trade.Spot || !symbol.IsMoney(asset) {
				continue
			}
			if price, err = g.exchange.prices.Price(ctx, market, market.Spell(quote, asset)); err == nil {
				return book.Scale(amount, money.Int(1), price), nil
			}
		}
	}
	return zero, err
}
