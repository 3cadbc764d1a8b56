package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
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
}
