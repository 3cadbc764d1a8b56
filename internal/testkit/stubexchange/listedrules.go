package stubexchange

import (
	"cmp"
	"slices"

	"warder/internal/testkit/stubexchange/engine"
)

// This file writes the rules of [Server.SetRules] into each exchange's description of a symbol.

// put states a rule as a text, unless the number is 0.
func put(row object, name string, number float64) {
	if number > 0 {
		row[name] = decimal(number)
	}
}

// putOwn states the largest market order, if it differs from the largest order.
func putOwn(row object, name string, market, limit float64) {
	if market != limit {
		put(row, name, market)
	}
}

// statusNames are an exchange's words for the statuses.
type statusNames map[engine.MarketStatus]string

// withRules returns a function that describes an instrument, and then adds its listed rules.
func withRules(a *engine.Account, describe func(engine.Instrument) object, add func(object, engine.Instrument, engine.Rules)) func(engine.Instrument) object {
	return func(i engine.Instrument) object {
		row := describe(i)
		if r := a.ListedRules(i); r != (engine.Rules{}) {
			add(row, i, r)
		}
		return row
	}
}

// priceLimits returns the highest bid and the lowest offer that an instrument's band allows now, or "" twice.
func priceLimits(a *engine.Account, i engine.Instrument) (highest, lowest string) {
	band, price := a.ListedRules(i).Band, a.Price(i)
	if band == 0 {
		return "", ""
	}
	return decimal(price * (1 + band)), decimal(price * (1 - band))
}

func addAlpacaRules(row object, _ engine.Instrument, r engine.Rules) {
	row["tradable"] = r.Status == engine.Trading
	put(row, "min_order_size", r.MinQty)
}

func addBinanceRules(row object, i engine.Instrument, r engine.Rules) {
	filters := row["filters"].(list)
	lot, marketLot := filters[1].(object), object{"filterType": "MARKET_LOT_SIZE", "minQty": "0", "maxQty": "9000", "stepSize": "0"}
	put(lot, "minQty", r.MinQty)
	put(lot, "maxQty", r.MaxLimitQty)
	put(marketLot, "maxQty", r.MaxMarketQty)
	filters = append(filters, marketLot, object{"filterType": "MAX_NUM_ORDERS", "limit": 200})
	up, down := decimal(1+r.Band), decimal(1-r.Band)
	band := object{"filterType": "PERCENT_PRICE", "multiplierUp": up, "multiplierDown": down}
	switch i.Kind {
	case engine.Spot:
		row["status"] = cmp.Or(statusNames{engine.OnlyCancel: "CANCEL_ONLY", engine.Halted: "HALT"}[r.Status], "TRADING")
		if r.Status == engine.OnlyLimit {
			row["orderTypes"] = list{"LIMIT", "LIMIT_MAKER"}
		}
		band = object{"filterType": "PERCENT_PRICE_BY_SIDE", "bidMultiplierUp": up, "bidMultiplierDown": down, "askMultiplierUp": up, "askMultiplierDown": down}
		filters = append(filters, object{
			"filterType": "NOTIONAL", "minNotional": decimal(r.MinValue), "applyMinToMarket": true,
			"maxNotional": decimal(cmp.Or(r.MaxLimitValue, 9e9)), "applyMaxToMarket": r.MaxMarketValue > 0,
		})
	case engine.Linear:
		row["status"] = cmp.Or(statusNames{engine.OnlyReduce: "PRE_SETTLE", engine.Halted: "SETTLING"}[r.Status], "TRADING")
		filters = append(filters, object{"filterType": "MIN_NOTIONAL", "notional": decimal(r.MinValue)})
	case engine.Inverse:
		delete(row, "status")
		row["contractStatus"] = cmp.Or(statusNames{engine.OnlyReduce: "PRE_DELIVERING", engine.Halted: "DELIVERING"}[r.Status], "TRADING")
	}
	if r.Band > 0 {
		filters = append(filters, band)
	}
	row["filters"] = filters
}

func addBitgetRules(row object, i engine.Instrument, r engine.Rules) {
	put(row, "buyLimitPriceRatio", r.Band)
	put(row, "sellLimitPriceRatio", r.Band)
	put(row, "minTradeUSDT", r.MinValue)
	put(row, "minTradeNum", r.MinQty)
	put(row, "maxMarketOrderQty", r.MaxMarketQty)
	put(row, "maxOrderQty", r.MaxLimitQty)
	put(row, "maxMarketOrderValue", r.MaxMarketValue)
	put(row, "maxLimitOrderValue", r.MaxLimitValue)
	if i.Kind != engine.Spot {
		row["symbolStatus"] = statusNames{engine.Trading: "normal", engine.OnlyReduce: "limit_open", engine.Halted: "maintain"}[r.Status]
	} else if r.Status == engine.Halted {
		row["status"] = "halt"
	}
}

// listedAtBybit leaves out the spot symbols that do not trade, as Bybit does.
func listedAtBybit(a *engine.Account, instruments []engine.Instrument) []engine.Instrument {
	return slices.DeleteFunc(instruments, func(i engine.Instrument) bool {
		return i.Kind == engine.Spot && a.ListedRules(i).Status == engine.Halted
	})
}

func addBybitRules(row object, i engine.Instrument, r engine.Rules) {
	lot := row["lotSizeFilter"].(object)
	if i.Kind == engine.Spot {
		put(lot, "minOrderAmt", r.MinValue)
		put(lot, "maxMarketOrderQty", r.MaxMarketQty)
		put(lot, "maxLimitOrderQty", r.MaxLimitQty)
		return
	}
	put(lot, "minOrderQty", r.MinQty)
	put(lot, "minNotionalValue", r.MinValue)
	put(lot, "maxMktOrderQty", r.MaxMarketQty)
	put(lot, "maxOrderQty", r.MaxLimitQty)
	if r.Status == engine.Halted {
		row["status"] = "Delivering"
	}
}

func addGateRules(row object, i engine.Instrument, r engine.Rules) {
	if i.Kind != engine.Spot {
		row["status"] = statusNames{engine.Trading: "trading", engine.OnlyReduce: "delisting", engine.Halted: "delisted"}[r.Status]
		row["in_delisting"], row["market_order_size_max"] = r.Status != engine.Trading, "0"
		put(row, "order_price_deviate", r.Band)
		put(row, "order_size_max", r.MaxLimitQty)
		putOwn(row, "market_order_size_max", r.MaxMarketQty, r.MaxLimitQty)
		return
	}
	row["trade_status"] = statusNames{engine.Trading: "tradable", engine.OnlyReduce: "sellable", engine.Halted: "untradable"}[r.Status]
	put(row, "up_rate", r.Band)
	put(row, "down_rate", r.Band)
	put(row, "min_base_amount", r.MinQty)
	put(row, "min_quote_amount", r.MinValue)
	put(row, "max_base_amount", r.MaxLimitQty)
	put(row, "max_quote_amount", r.MaxLimitValue)
	putOwn(row, "market_order_max_stock", r.MaxMarketQty, r.MaxLimitQty)
	putOwn(row, "market_order_max_money", r.MaxMarketValue, r.MaxLimitValue)
}

// hyperliquidPerpetual describes a contract. Its highest leverage sets the largest value of an order.
func hyperliquidPerpetual(coin string, r engine.Rules) object {
	row := object{"name": coin, "szDecimals": 5, "maxLeverage": 40}
	if r.MaxLimitValue > 0 {
		row["maxLeverage"] = 5
	}
	if r.Status == engine.Halted {
		row["isDelisted"] = true
	}
	return row
}

func addKrakenRules(row object, r engine.Rules) {
	row["status"] = cmp.Or(statusNames{engine.Trading: "online", engine.Halted: "maintenance"}[r.Status], r.Status.String())
	put(row, "ordermin", r.MinQty)
	put(row, "costmin", r.MinValue)
}

func (a kucoinAccount) addRules(row object, i engine.Instrument, r engine.Rules) {
	if i.Kind == engine.Spot {
		row["enableTrading"] = r.Status == engine.Trading
		put(row, "baseMinSize", r.MinQty)
		put(row, "minFunds", r.MinValue)
		put(row, "baseMaxSize", r.MaxLimitQty)
		return
	}
	row["status"] = statusNames{engine.Trading: "Open", engine.OnlyCancel: "CancelOnly", engine.Halted: "Paused"}[r.Status]
	row["maxOrderQty"] = kucoinNumber(cmp.Or(r.MaxLimitQty, 1e6))
	if r.MaxMarketQty != r.MaxLimitQty {
		row["marketMaxOrderQty"] = kucoinNumber(r.MaxMarketQty)
	}
	if r.Band > 0 {
		row["buyLimit"], row["sellLimit"] = kucoinNumber(a.Price(i)*(1+r.Band)), kucoinNumber(a.Price(i)*(1-r.Band))
	}
}

func addOKXRules(row object, _ engine.Instrument, r engine.Rules) {
	row["state"] = statusNames{engine.Trading: "live", engine.OnlyPost: "post_only", engine.Halted: "suspend"}[r.Status]
	put(row, "minSz", r.MinQty)
	put(row, "maxLmtSz", r.MaxLimitQty)
	put(row, "maxLmtAmt", r.MaxLimitValue)
	put(row, "maxMktSz", cmp.Or(r.MaxMarketQty, r.MaxMarketValue)) // contracts, or USDT on spot
}
