package account

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
)

// Positions returns the open positions in futures and margin markets. A market without access has none.
func (c Client) Positions(ctx context.Context, f Filter) ([]trade.Position, error) {
	c = c.forOneCall(ctx)
	specs := where(c.Profile.Account.Positions, func(s *accountspec.PositionSpec) bool {
		return f.hasKind(s.Kinds()...) && f.hasQuote(s.Quotes) && s.Request.ExistsIn(c.environment())
	})
	positions, err := gather(specs, func(s *accountspec.PositionSpec) (_ []trade.Position, err error) {
		symbols := []string{""}
		if s.Request.PerSymbol() {
			if symbols, err = c.spell(f, s.Markets()); err != nil {
				return nil, err
			}
		}
		rows, err := c.readEach(ctx, &s.Request, symbols)
		if err != nil {
			return nil, err
		}
		names, err := f.names(rows, s.NameOf)
		if err != nil {
			return nil, err
		}
		return readAll(names, s.Read)
	})
	return slices.DeleteFunc(positions, func(p trade.Position) bool { return p.Qty.IsZero() }), err
}

// equities returns the entries of the profile's equity that include a market of the selected kinds.
func (c Client) equities(f Filter) []*accountspec.EquitySpec {
	return where(c.Profile.Account.Equity, func(s *accountspec.EquitySpec) bool {
		isSelected := func(market string) bool { return f.hasKind(c.Profile.Markets[market].Kind) }
		return slices.ContainsFunc(s.Markets, isSelected) && s.Request.ExistsIn(c.environment())
	})
}

// Equity returns the value of the accounts for the selected kinds of markets. An account without access adds nothing. The error is
// [ErrUnsupported] if Warder can read no equity at all in the environment.
func (c Client) Equity(ctx context.Context, f Filter) (total trade.Equity, err error) {
	c = c.forOneCall(ctx)
	if len(c.equities(Filter{})) == 0 {
		return trade.Equity{}, c.unsupported("read the equity")
	}
	parts, err := gather(c.equities(f), func(s *accountspec.EquitySpec) ([]trade.Equity, error) {
		rows, err := c.read(ctx, &s.Request, accountspec.Arguments{})
		if err != nil {
			return nil, err
		}
		value, err := s.Read(rows)
		part := trade.Equity{Value: value, IncludesSpot: s.IncludesSpot, Markets: fmt.Sprint(s.Markets), Coins: s.ReadCoins(rows)}
		part.Collateral, part.HasCollateral = s.ReadCollateral(rows, value)
		return []trade.Equity{part}, err
	})
	for i, part := range parts {
		total.Collateral, total.HasCollateral = total.Collateral.Add(part.Collateral), part.HasCollateral && (i == 0 || total.HasCollateral)
		total.Value, total.IncludesSpot, total.Markets = total.Value.Add(part.Value), total.IncludesSpot || part.IncludesSpot, total.Markets+part.Markets
		if part.Coins != nil { // only a unified account has them
			total.Coins = part.Coins
		}
	}
	return total, err
}

// Collateral returns what an account holds, from the results of [Client.Equity].
func Collateral(e trade.Equity, err error) (money.Amount, error) {
	if err == nil && !e.HasCollateral {
		err = ErrNoCollateral
	}
	return e.Collateral, err
}

// Flows returns the deposits, withdrawals and transfers since a time, for the accounts that [Client.Equity] adds.
func (c Client) Flows(ctx context.Context, f Filter, since time.Time) ([]trade.Flow, error) {
	if err := c.confirmCachedModes(ctx); err != nil { // after a change of the mode, the equity jumps as it does after a transfer
		return nil, err
	}
	c = c.forOneCall(ctx)
	var specs []*accountspec.FlowSpec
	for _, equity := range c.equities(f) {
		specs = append(specs, where(equity.Flows, func(s *accountspec.FlowSpec) bool { return s.Request.ExistsIn(c.environment()) })...)
	}
	arguments := accountspec.Arguments{Since: since}
	return gather(specs, func(s *accountspec.FlowSpec) ([]trade.Flow, error) {
		rows, err := c.read(ctx, &s.Request, arguments)
		if err != nil {
			return nil, err
		}
		return s.Read(rows, arguments)
	})
}

// KeyRights is what a broker says about an API key.
type KeyRights = trade.KeyRights

// CheckKey sends a harmless request, and returns an error if the broker does not accept the key. The error is [ErrUnsupported] if the profile
// has no such request.
func (c Client) CheckKey(ctx context.Context) (rights KeyRights, err error) {
	c = c.forOneCall(ctx)
	err = c.unsupported("check a key")
	for _, s := range where(c.Profile.Account.Key, func(s *accountspec.KeySpec) bool { return s.Request.ExistsIn(c.environment()) }) {
		var page accountspec.Page
		if page, err = c.readPage(ctx, &s.Request, accountspec.Arguments{}); err == nil {
			return s.Read(page.Rows)
		}
		if !errors.Is(err, ErrNoAccess) { // otherwise the key can be for the market of a later request
			break
		}
	}
	return KeyRights{}, err
}
