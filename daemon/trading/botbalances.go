package trading

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/gateway"
	"warder/daemon/trading/risk"
)

// addBalances adds what the account has of the limit's spot symbols, so that the operator can say whose account it is. For a pattern, these
// are the symbols that open orders sell, and the adopted ones.
func (s botService) addBalances(ctx context.Context, of gateway.Account, site bot.Site, limit risk.Limit, survey bot.Survey, adopt []*warderv1.AdoptedCoins, response *warderv1.PlanBotResponse) {
	adopted := rpc.ConvertAll(adopt, (*warderv1.AdoptedCoins).GetSymbol)
	assets, symbols := bot.SpotAssets(of.Profile, limit, slices.Concat(limit.Symbols, survey.SoldSymbols, adopted))
	if len(assets) == 0 || !slices.Contains(limit.Markets, trade.Spot) || !limit.SellInDoubt { // without it, the cluster knows no dedicated accounts
		return
	}
	amounts, err := s.orders.Client(of, site.Environment).Balances(ctx, assets)
	if err != nil {
		if !errors.Is(err, account.ErrUnsupported) {
			response.Warnings = append(response.Warnings, fmt.Sprintf("Warder cannot read the account's balances; give the key that right: %s", strings.ToValidUTF8(err.Error(), "?")))
		}
		return
	}
	for i, asset := range assets {
		response.Balances = append(response.Balances, &warderv1.AssetBalance{Asset: asset, Quantity: amounts[asset].String(), Symbol: symbols[i], InOpenSales: fromAmount(survey.InOpenSales[asset])})
	}
	if !limit.Dedicated || limit.MaxPosition.IsZero() {
		return
	}
	if value := bot.ValueOfCoins(ctx, s.controls, of.Credential, site, limit.Symbols, amounts); !value.Less(limit.MaxPosition) {
		response.Warnings = append(response.Warnings, fmt.Sprintf("the account's coins are worth %s %s, and the budget is only %s %[2]s, so every entry that buys will be refused; "+
			"sell coins or move them out of the account, or raise the limit with: %[4]s --max-position AMOUNT", value, limit.Currency, limit.MaxPosition, limit.SetCommand()))
	}
}

// toAdoptedCoins returns the quantity of each asset that the bot shall adopt.
func toAdoptedCoins(messages []*warderv1.AdoptedCoins, p *broker.Profile, limit risk.Limit) (map[string]money.Amount, error) {
	adopted, keys := map[string]money.Amount{}, map[string]bool{}
	for _, m := range messages {
		pair := symbol.Parse(m.GetSymbol())
		quantity, err := risk.ParseAmount(m.GetQuantity())
		switch {
		case err != nil:
			return nil, fmt.Errorf("the quantity to adopt: %w", err)
		case quantity.IsZero():
			return nil, fmt.Errorf("%w: the quantity of %s to adopt must be above 0", rpc.ErrField, m.GetSymbol())
		case pair.IsContract || !p.HasMarket(trade.Spot) || len(limit.Markets) > 0 && !slices.Contains(limit.Markets, trade.Spot):
			return nil, fmt.Errorf("%w: only coins of a spot market whose prices Warder reads can be adopted; a position in futures or margin needs no adoption", rpc.ErrField)
		case !slices.ContainsFunc(limit.Symbols, func(name string) bool { return symbol.ParseEntry(name).Matches(m.GetSymbol(), false) }):
			return nil, fmt.Errorf("%w: cannot adopt %s, which is not among the bot's spot symbols", rpc.ErrField, m.GetSymbol())
		case keys[symbol.Key(m.GetSymbol())]:
			return nil, fmt.Errorf("%w: %s is adopted twice; state the sum once", rpc.ErrField, m.GetSymbol())
		}
		asset := p.AssetIn(m.GetSymbol(), limit.Symbols)
		adopted[asset], keys[symbol.Key(m.GetSymbol())] = adopted[asset].Add(quantity), true
	}
	return adopted, nil
}

// checkAdoptedCoins refuses to adopt more than the balances show, apart from the coins of other bots. It adds the quantities to them.
func (s botService) checkAdoptedCoins(of gateway.Account, adopter identity.Principal, adopted map[string]money.Amount, balances []*warderv1.AssetBalance) error {
	for _, b := range balances {
		free, _ := money.ParsePlain(b.GetQuantity()) // 0 for a short position
		if adopter != (identity.Principal{}) {       // only a shared credential has other bots
			for _, c := range s.controls.Accounts.Ledger().CoinsOf(of.Credential) {
				if c.Owner != adopter && of.Profile.AssetIn(c.Symbol, []string{b.GetSymbol()}) == b.GetAsset() {
					free = free.Sub(money.Min(free, c.Qty))
				}
			}
		}
		if wanted := adopted[b.GetAsset()]; free.Less(wanted) {
			return fmt.Errorf("%w: cannot adopt %s %s, because the account has only %s that belong to no bot", rpc.ErrField, wanted, b.GetAsset(), free)
		}
		b.Adopted = fromAmount(adopted[b.GetAsset()])
	}
	return nil
}
