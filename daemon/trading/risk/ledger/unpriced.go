package ledger

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
)

// convert returns the value of an amount of an asset in a currency, at the present price. All dollars count alike. Brokers list some assets
// only as quote currencies, as in USDTEUR.
func (b *book) convert(ctx context.Context, reader Account, profile *broker.Profile, asset string, amount money.Amount, currency string) (money.Amount, error) {
	quotes := []string{currency}
	if symbol.IsDollar(currency) {
		quotes = []string{"USDT", "USD"}
	}
	if asset == currency || symbol.IsDollar(asset) && symbol.IsDollar(currency) {
		return amount, nil
	}
	err := errors.New("the exchange's profile has no market for it")
	if asset == trade.UnknownAsset {
		return zero, err
	}
	for _, market := range marketsOf(reader, profile, trade.Spot, trade.Futures) {
		if market.Symbol == "" { // Warder cannot spell a pair there
			continue
		}
		for _, quote := range quotes {
			var price money.Amount
			if price, err = b.cfg.Prices.Price(ctx, market, market.Spell(asset, quote)); err == nil {
				return valueAt(price, amount), nil
			}
			if market.Kind != trade.Spot || !symbol.IsMoney(asset) {
				continue
			}
			if price, err = b.cfg.Prices.Price(ctx, market, market.Spell(quote, asset)); err == nil {
				return scale(amount, money.Int(1), price), nil
			}
		}
	}
	return zero, err
}

// newDeposits returns the assets without a price of which more has come in than the count knows, sorted.
func (d *day) newDeposits(e *equityReading) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(e.unpriced)), func(asset string) bool { return !d.Unpriced[asset].Less(e.unpriced[asset]) })
}

// longestLedgerLag is how much later than the equity a broker's list of transfers can show a deposit.
const longestLedgerLag = 2 * time.Minute

// discountDeposits keeps deposits of unknown value from hiding a loss: all that the count has gained since they can have come in is taken
// for them. lastLoss is the highest loss of that time.
func (r *record) discountDeposits(next *day, e *equityReading, lastLoss money.Amount) {
	for _, asset := range next.newDeposits(e) {
		gain := rest(lastLoss, next.Loss)
		next.Carried, next.Loss = next.Carried.Add(gain), next.Loss.Add(gain)
		r.notify(e.at, "a deposit or reward in %s has no price; what the equity has gained as it came in does not count against the day's loss", asset)
	}
}
