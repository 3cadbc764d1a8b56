package stubexchange

import (
	"cmp"
	"errors"
	"math"

	"warder/internal/testkit/stubexchange/engine"
)

// The refusals that a front end decides on itself.
var (
	errQtyStep   = errors.New("the quantity has too many decimals")
	errPriceStep = errors.New("the price is no multiple of the tick")
)

// checkSteps refuses an order whose quantity or prices are too fine.
func checkSteps(o engine.Order, step, tick float64) error {
	isMultiple := func(x, of float64) bool { return math.Abs(x/of-math.Round(x/of)) < 1e-3 }
	switch {
	case !isMultiple(o.Qty, step):
		return errQtyStep
	case !isMultiple(o.Price, tick), !isMultiple(o.Trigger, tick):
		return errPriceStep
	}
	return nil
}

// freeBalance returns what an account can spend of an asset in its only wallet.
func freeBalance(a *engine.Account, asset string) float64 {
	for _, b := range a.Balances("") {
		if b.Asset == asset {
			return b.Free
		}
	}
	return 0
}

// checkCashForFee refuses a purchase that the free cash covers only without its fee. The engine locks no fees.
func checkCashForFee(a *engine.Account, o engine.Order) error {
	if o.Side != engine.Buy {
		return nil
	}
	cost, free := cmp.Or(o.Money, o.Qty*cmp.Or(o.Price, o.Trigger, a.Price(o.Instrument))), freeBalance(a, o.Quote)
	if cost <= free && free < cost*(1+o.TakerFee)-1e-6 {
		return engine.ErrBalance
	}
	return nil
}

// costBeforeFee returns what a purchase can cost, if an amount of money must also pay its fee.
func costBeforeFee(amount, feeRate float64) float64 { return math.Floor(amount/(1+feeRate)*1e8) / 1e8 }

// firstPage returns at most limit items, and reports whether more follow.
func firstPage[T any](items []T, limit int) (page []T, hasMore bool) {
	return items[:min(len(items), limit)], len(items) > limit
}
