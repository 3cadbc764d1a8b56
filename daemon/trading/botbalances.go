package trading

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/account"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

// addBalances adds what the account has of the limit's spot symbols, so that the operator can say whose account it is.
func (s botService) addBalances(ctx context.Context, of gateway.Account, in *wire.Environment, limit risk.Limit, response *warderv1.PlanBotResponse) {
	var assets []string
	for _, name := range limit.Symbols {
		if asset := of.Profile.AssetOf(name); !symbol.Parse(name).IsContract && !slices.Contains(assets, asset) {
			assets = append(assets, asset)
		}
	}
	if len(assets) == 0 || !slices.Contains(limit.Markets, trade.Spot) || !limit.SellInDoubt { // without it, the cluster knows no dedicated accounts
		return
	}
	amounts, err := s.orders.Client(of, in).Balances(ctx, assets)
	if err != nil {
		if !errors.Is(err, account.ErrUnsupported) {
			response.Warnings = append(response.Warnings, fmt.Sprintf("Warder cannot read the account's balances; give the key that right: %s", strings.ToValidUTF8(err.Error(), "?")))
		}
		return
	}
	for _, asset := range assets {
		response.Balances = append(response.Balances, &warderv1.AssetBalance{Asset: asset, Quantity: amounts[asset].String()})
	}
	if !limit.Dedicated || limit.MaxPosition.IsZero() {
		return
	}
	if value := s.valueOfCoins(ctx, of, in, limit.Symbols, amounts); !value.Less(limit.MaxPosition) {
		response.Warnings = append(response.Warnings, fmt.Sprintf("the account's coins are worth %s %s, and the budget is only %s %[2]s, so every entry that buys will be refused; "+
			"sell coins or move them out of the account, or raise the limit with: %[4]s --max-position AMOUNT", value, limit.Currency, limit.MaxPosition, limit.SetCommand()))
	}
}

// valueOfCoins returns what the amounts of the symbols' assets are worth at the last prices. Coins without a price count as 0.
func (s botService) valueOfCoins(ctx context.Context, of gateway.Account, in *wire.Environment, symbols []string, amounts map[string]money.Amount) (value money.Amount) {
	ctx, stop := context.WithTimeout(ctx, maxSymbolSearch)
	defer stop()
	directory, unvalued := s.controls.NewDirectory(of.Credential), maps.Clone(amounts)
	for _, name := range slices.Sorted(maps.Keys(of.Profile.Markets)) {
		m := of.Profile.MarketIn(in, name)
		for _, entry := range symbols {
			asset, pair := of.Profile.AssetOf(entry), symbol.Parse(entry)
			if m == nil || m.Kind != trade.Spot || pair.IsContract || unvalued[asset].Sign() <= 0 {
				continue
			}
			found := directory.Find(ctx, []*trade.Market{m}, entry, func(listed string, _ trade.MarketKind) bool { return pair.Names(symbol.Parse(listed), false) })
			if len(found.Names) == 0 {
				continue
			}
			if price, err := s.controls.Price(ctx, of.Credential, m, found.Names[0]); err == nil {
				value = value.Add(unvalued[asset].Mul(price))
				delete(unvalued, asset)
			}
		}
	}
	return value
}
