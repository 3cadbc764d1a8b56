package stubexchange

import (
	"errors"
	"net/http"

	"warder/internal/testkit/stubexchange/engine"
)

// This file has each exchange's error for an order that breaks a rule of [Server.SetRules]. It is the published error whose description
// fits best. Where none fits, a comment calls it a guess.

// brokenRule reports whether an error of the engine is about a rule.
func brokenRule(err error) (engine.RuleError, bool) { return errors.AsType[engine.RuleError](err) }

func alpacaRuleError(e engine.RuleError) Response {
	refusal := func(status, code int, message string) Response {
		return Response{status, object{"code": code, "message": message}}
	}
	switch e.Rule {
	case engine.StatusRule:
		return refusal(http.StatusUnprocessableEntity, 42210000, "asset "+e.Order.Symbol+" is not tradable")
	case engine.MinQtyRule:
		return refusal(http.StatusForbidden, 40310000, "order qty must be >= minimal qty of order") // a guess
	}
	return refusal(http.StatusForbidden, 40310000, "order notional exceeds max notional per order 200000")
}

func binanceRuleError(e engine.RuleError) binanceError {
	filter := func(name string) binanceError { return binanceError{-1013, "Filter failure: " + name} }
	switch {
	case e.Order.Kind != engine.Spot && e.Rule == engine.StatusRule && e.Status == engine.OnlyReduce:
		return binanceError{-4140, "Invalid symbol status for opening position"}
	case e.Order.Kind != engine.Spot:
		return map[engine.Rule]binanceError{
			engine.StatusRule:       {-1122, "Invalid symbol status."},
			engine.MinQtyRule:       {-4004, "Quantity less than min quantity."},
			engine.MaxQtyRule:       {-4005, "Quantity greater than max quantity."},
			engine.MinValueRule:     {-4164, "Order's notional must be no smaller than 5.0 (unless you choose reduce only)"},
			engine.HighestPriceRule: {-4016, "Price is higher than mark price multiplier cap."},
			engine.LowestPriceRule:  {-4024, "Price is lower than mark price multiplier floor."},
		}[e.Rule]
	case e.Rule == engine.StatusRule && e.Status != engine.OnlyLimit:
		return binanceError{-1013, "Market is closed."}
	case e.Rule == engine.StatusRule && e.Order.Trigger > 0:
		return binanceError{-2010, "Stop loss orders are not supported for this symbol."}
	case e.Rule == engine.StatusRule:
		return binanceError{-2010, "Market orders are not supported for this symbol."}
	case e.Rule == engine.MaxQtyRule && e.Order.Price == 0:
		return filter("MARKET_LOT_SIZE")
	case e.Rule == engine.MinQtyRule, e.Rule == engine.MaxQtyRule:
		return filter("LOT_SIZE")
	case e.Rule == engine.MinValueRule, e.Rule == engine.MaxValueRule:
		return filter("NOTIONAL")
	}
	return filter("PERCENT_PRICE_BY_SIDE")
}

// ruleCodes are an exchange's codes for the broken rules.
type ruleCodes[T any] struct {
	byStatus                           map[engine.MarketStatus]T
	minQty, minValue, maxQty, maxValue T
	lowestPrice, highestPrice          T
}

func (c ruleCodes[T]) of(e engine.RuleError) T {
	return map[engine.Rule]T{
		engine.StatusRule: c.byStatus[e.Status], engine.MinQtyRule: c.minQty, engine.MinValueRule: c.minValue, engine.MaxQtyRule: c.maxQty,
		engine.MaxValueRule: c.maxValue, engine.LowestPriceRule: c.lowestPrice, engine.HighestPriceRule: c.highestPrice,
	}[e.Rule]
}

func bitgetRuleCode(e engine.RuleError) string {
	codes := ruleCodes[string]{
		byStatus: statusNames{engine.OnlyReduce: "45119", engine.Halted: "40844"},
		minQty:   "45111", minValue: "45110", maxQty: "45112", maxValue: "45113", lowestPrice: "40816", highestPrice: "40815",
	}
	if e.Order.Kind == engine.Spot {
		codes.byStatus[engine.Halted], codes.lowestPrice, codes.highestPrice = "41114", "41117", "43009"
	}
	return codes.of(e)
}

func bybitRuleCode(e engine.RuleError) int {
	if e.Order.Kind == engine.Spot {
		return ruleCodes[int]{
			byStatus: map[engine.MarketStatus]int{engine.OnlyLimit: 170159, engine.OnlyPost: 170217, engine.Halted: 170151},
			minValue: 170140, maxQty: 170381, lowestPrice: 170194, highestPrice: 170193,
		}.of(e)
	}
	return ruleCodes[int]{ // by default, Bybit would move a price into the band instead
		byStatus: map[engine.MarketStatus]int{engine.OnlyReduce: 110023, engine.OnlyPost: 110103, engine.Halted: 110074},
		minQty:   10001, minValue: 110094, maxQty: 10001, lowestPrice: 110003, highestPrice: 110003,
	}.of(e)
}

func gateRuleLabel(e engine.RuleError) string {
	if e.Order.Kind == engine.Spot {
		return ruleCodes[string]{
			byStatus: statusNames{engine.OnlyReduce: "INVALID_CURRENCY_PAIR", engine.Halted: "INVALID_CURRENCY_PAIR"}, // a guess
			minQty:   "AMOUNT_TOO_LITTLE", minValue: "INVALID_PARAM_VALUE", maxQty: "AMOUNT_TOO_MUCH", maxValue: "AMOUNT_TOO_MUCH",
			lowestPrice: "PRICE_THRESHOLD_EXCEEDED", highestPrice: "PRICE_THRESHOLD_EXCEEDED",
		}.of(e)
	}
	return ruleCodes[string]{
		byStatus: statusNames{engine.OnlyReduce: "CONTRACT_IN_DELISTING", engine.Halted: "CONTRACT_IN_DELISTING"},
		maxQty:   "SIZE_TOO_LARGE", lowestPrice: "PRICE_TOO_DEVIATED", highestPrice: "PRICE_TOO_DEVIATED",
	}.of(e)
}

func hyperliquidRuleError(e engine.RuleError) string {
	const band = "Order price cannot be more than 80% away from the reference price"
	return ruleCodes[string]{
		byStatus: statusNames{
			engine.OnlyPost: "Only post-only orders allowed immediately after network upgrade",
			engine.Halted:   "Trading is halted.", // a guess, like maxValue
		},
		minValue: "Order must have minimum value of $10.", maxValue: "Order has invalid size.", lowestPrice: band, highestPrice: band,
	}.of(e)
}

// krakenRuleError returns no clear refusal during maintenance: Kraken has the same error when its engine fails with an order in it.
func krakenRuleError(e engine.RuleError) string {
	switch {
	case e.Rule == engine.MinQtyRule:
		return "EOrder:Order minimum not met"
	case e.Rule == engine.MinValueRule:
		return "EOrder:Cost minimum not met"
	case e.Status == engine.Halted:
		return "EService:Unavailable"
	}
	return "EService:Market in " + e.Status.String() + " mode"
}

func krakenFuturesRuleStatus(e engine.RuleError) string {
	return statusNames{engine.OnlyPost: "marketIsPostOnly", engine.Halted: "marketSuspended"}[e.Status]
}

func kucoinRuleError(e engine.RuleError) kucoinError {
	if e.Order.Kind == engine.Spot {
		return ruleCodes[kucoinError]{
			byStatus: map[engine.MarketStatus]kucoinError{engine.Halted: {"200001", "Order creation for this pair suspended"}},
			minQty:   kucoinError{"400100", "Order size below the minimum requirement."},
			minValue: kucoinError{"600101", "The order funds are below the minimum."},
			maxQty:   kucoinError{"102434", "The order size is above the maximum."},
		}.of(e)
	}
	suspended := kucoinError{"300002", "Order placement is suspended."}
	return ruleCodes[kucoinError]{
		byStatus:     map[engine.MarketStatus]kucoinError{engine.OnlyCancel: suspended, engine.Halted: suspended},
		maxQty:       kucoinError{"300000", "The order size is above the maximum."},
		highestPrice: kucoinError{"300011", "The order price is too high."},
		lowestPrice:  kucoinError{"300012", "The order price is too low."},
	}.of(e)
}

func okxRuleCode(e engine.RuleError) string {
	codes := ruleCodes[string]{
		byStatus: statusNames{engine.OnlyPost: "54012", engine.Halted: "51022"},
		minQty:   "51020", maxQty: "51203", maxValue: "51185", lowestPrice: "51138", highestPrice: "51137",
	}
	if e.Order.Price == 0 {
		codes.maxQty, codes.maxValue = "51202", "51201"
	}
	return codes.of(e)
}
