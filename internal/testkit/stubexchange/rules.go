package stubexchange

import (
	"cmp"
	"slices"
	"strings"

	"warder/internal/testkit/stubexchange/engine"
)

// ruleKinds says which kinds of rules an exchange has in a market. docs/reference/tested.md names the sources.
type ruleKinds struct {
	listed   []engine.MarketStatus // the statuses that its list of symbols can show
	unlisted []engine.MarketStatus // those that only a refusal shows

	hasBand, isBandOneSided      bool
	minQty, minValue             bool
	maxQty, maxValue             bool
	sharesMaxQty, sharesMaxValue bool    // market orders and limit orders have one maximum
	fixedBand, fixedValue        float64 // the exchange has only this number, and does not list it
}

func ruleKindsAt(exchange string, i engine.Instrument) ruleKinds {
	type statuses = []engine.MarketStatus
	const reduce, limit, post, cancel, halted = engine.OnlyReduce, engine.OnlyLimit, engine.OnlyPost, engine.OnlyCancel, engine.Halted
	isSpot, isLinear := i.Kind == engine.Spot, i.Kind == engine.Linear
	inDollars := strings.HasPrefix(i.Quote, "USD") // some exchanges state values only in dollars
	k := ruleKinds{listed: statuses{halted}, hasBand: true, isBandOneSided: true, minQty: true, maxQty: true}
	switch {
	case exchange == "alpaca" && i.Market == "crypto":
		k = ruleKinds{listed: k.listed, minQty: true, maxValue: inDollars, sharesMaxValue: true, fixedValue: 200_000}
	case exchange == "alpaca":
		k = ruleKinds{listed: k.listed}
	case exchange == "binance" && isSpot:
		k.listed, k.isBandOneSided, k.minValue, k.maxValue, k.sharesMaxValue = statuses{limit, cancel, halted}, false, true, true, true
	case exchange == "binance":
		k.listed, k.minValue = statuses{reduce, halted}, isLinear
	case exchange == "bingx":
		k = ruleKinds{listed: statuses{reduce, halted}, minValue: true, maxValue: true}
	case exchange == "htx":
		k.hasBand, k.minValue = false, true
	case exchange == "mexc":
		k = ruleKinds{listed: statuses{reduce, limit, halted}, minQty: true, minValue: true, maxValue: true}
	case exchange == "bitget" && isSpot:
		k.minQty, k.maxQty, k.minValue, k.maxValue = false, false, inDollars, inDollars
	case exchange == "bitget":
		k.listed, k.minValue = statuses{reduce, halted}, isLinear
	case exchange == "bitvavo":
		k = ruleKinds{listed: statuses{limit, cancel, halted}, minQty: true, minValue: true}
		k.maxQty, k.maxValue, k.sharesMaxQty, k.sharesMaxValue = true, true, true, true
	case exchange == "bybit" && isSpot:
		k.unlisted, k.minQty, k.minValue = statuses{limit, post}, false, true
	case exchange == "bybit":
		k.unlisted, k.minValue = statuses{reduce, post}, isLinear
	case exchange == "coinbase":
		k = ruleKinds{listed: statuses{limit, post, cancel, halted}, minQty: true, minValue: true}
		k.maxQty, k.maxValue, k.sharesMaxQty, k.sharesMaxValue = true, true, true, true
	case exchange == "cryptocom":
		k = ruleKinds{listed: k.listed}
	case exchange == "gate" && isSpot:
		k.listed, k.minValue, k.maxValue = statuses{reduce, halted}, true, true
	case exchange == "gate":
		k.listed, k.isBandOneSided, k.minQty = statuses{reduce, halted}, false, false
	case exchange == "hyperliquid" && isSpot:
		k = ruleKinds{unlisted: statuses{post}, hasBand: true, fixedBand: 0.8, minValue: true}
	case exchange == "hyperliquid":
		k = ruleKinds{listed: k.listed, unlisted: statuses{post}, hasBand: true, fixedBand: 0.8, minValue: true}
		k.maxValue, k.fixedValue = true, 5_000_000
	case exchange == "kraken":
		k = ruleKinds{listed: statuses{reduce, limit, post, cancel, halted}, minQty: true, minValue: true}
	case exchange == "kraken-futures":
		k = ruleKinds{listed: statuses{post, halted}}
	case exchange == "kucoin" && isSpot:
		k.hasBand, k.minValue, k.sharesMaxQty = false, true, true
	case exchange == "kucoin":
		k.listed, k.minQty = statuses{cancel, halted}, false
	case exchange == "okx":
		k.listed, k.maxValue = statuses{post, halted}, isSpot && inDollars
	default:
		k = ruleKinds{}
	}
	return k
}

// SetRules replaces the rules of an instrument, and of the margin instruments that share its listing. The exchange lists and enforces them in its
// own words. It drops the rules that it lacks in that market, and replaces a status that it lacks by the next stricter one, if there is one.
// SetRules returns the rules that are then in force. Without rules, an exchange lists usual minimums, and does not enforce them.
func (s *Server) SetRules(exchange string, i engine.Instrument, r engine.Rules) engine.Rules {
	k := ruleKindsAt(exchange, i)
	for r.Status != engine.Trading && !slices.Contains(k.listed, r.Status) && !slices.Contains(k.unlisted, r.Status) {
		r.Status = (r.Status + 1) % (engine.Halted + 1)
	}
	r.IsUnlisted = r.IsUnlisted || slices.Contains(k.unlisted, r.Status)
	keep := func(isKept bool, fixed, number float64) float64 {
		if !isKept || number == 0 {
			return 0
		}
		return cmp.Or(fixed, number)
	}
	r.Band = keep(k.hasBand, k.fixedBand, r.Band)
	r.IsBandOneSided = k.isBandOneSided && r.Band > 0
	r.MinQty, r.MinValue = keep(k.minQty, 0, r.MinQty), keep(k.minValue, 0, r.MinValue)
	r.MaxMarketQty, r.MaxLimitQty = maxima(keep(k.maxQty, 0, r.MaxMarketQty), keep(k.maxQty, 0, r.MaxLimitQty), k.sharesMaxQty)
	r.MaxMarketValue, r.MaxLimitValue = maxima(keep(k.maxValue, k.fixedValue, r.MaxMarketValue), keep(k.maxValue, k.fixedValue, r.MaxLimitValue), k.sharesMaxValue)
	switch {
	case exchange == "hyperliquid":
		r.MaxMarketValue, r.MinValue = 0, keep(true, 10, r.MinValue)
	case exchange == "bitget" && i.Kind == engine.Inverse:
		r.CountsCoins = r.MinQty+r.MaxMarketQty > 0
	case exchange == "okx" && i.Kind == engine.Spot: // the largest market order is an amount of money
		r.MaxMarketQty = 0
	}
	a := s.Account(exchange)
	a.SetRules(i, r)
	for _, other := range a.Instruments() {
		if other.Symbol == i.Symbol && (other.Kind == i.Kind || exchange == "kraken") {
			a.SetRules(other, r)
		}
	}
	return r
}

// maxima returns the largest market order and the largest limit order. No exchange allows a market order above the largest limit order.
func maxima(market, limit float64, isShared bool) (float64, float64) {
	market = min(cmp.Or(market, limit), cmp.Or(limit, market))
	if isShared {
		return market, market
	}
	return market, limit
}
