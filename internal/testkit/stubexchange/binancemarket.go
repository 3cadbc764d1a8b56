package stubexchange

import (
	"maps"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

func binanceTick(i engine.Instrument) float64 {
	if i.Quote == "BTC" {
		return 0.00001
	}
	return 0.01
}

// serveMarketData answers the requests for books, candles, tickers and funding rates. It returns nil for another request.
func (c binanceCall) serveMarketData(s *Server) (any, error) {
	var describe func(quote) (any, error)
	ticker := func(describe func(quote) object) (any, error) {
		one := func(i engine.Instrument) object { return describe(s.quote(c.Account, i, binanceTick(i))) }
		if c.params.text("symbol") != "" {
			i, err := c.instrument()
			return one(i), err
		}
		symbols := c.params.texts("symbols")
		return describeAll(slices.DeleteFunc(c.Instruments(c.market), func(i engine.Instrument) bool {
			return len(symbols) > 0 && !slices.Contains(symbols, i.Symbol)
		}), one), nil
	}
	switch c.route {
	case "GET ticker/24hr":
		return ticker(binanceDayTicker)
	case "GET ticker/bookTicker":
		return ticker(binanceBookTicker)
	case "GET premiumIndex":
		return ticker(binanceMarkPrice)
	case "GET depth":
		describe = c.book
	case "GET klines", "GET markPriceKlines":
		describe = c.candles
	case "GET fundingRate":
		describe = c.fundingRates
	default:
		return nil, nil
	}
	i, err := c.instrument()
	if err != nil {
		return nil, err
	}
	return describe(s.quote(c.Account, i, binanceTick(i)))
}

// binanceBookTicker and binanceDayTicker differ between spot and futures, and ccxt tells the markets apart by that.
func binanceBookTicker(q quote) object {
	ticker := object{"symbol": q.Symbol, "bidPrice": q.bid(1), "bidQty": decimal(bookSize), "askPrice": q.ask(1), "askQty": decimal(bookSize)}
	if q.Kind != engine.Spot {
		ticker["time"] = time.Now().UnixMilli()
	}
	return ticker
}

func binanceDayTicker(q quote) object {
	day := q.day()
	ticker := object{
		"symbol": q.Symbol, "lastPrice": decimal(q.last), "openPrice": decimal(day.open), "highPrice": decimal(day.high), "lowPrice": decimal(day.low),
		"volume": decimal(day.volume), "quoteVolume": decimal(day.value), "openTime": day.start.UnixMilli(), "closeTime": day.end.UnixMilli(),
	}
	if q.Kind == engine.Spot {
		maps.Copy(ticker, binanceBookTicker(q))
	}
	return ticker
}

func binanceMarkPrice(q quote) object {
	return object{
		"symbol": q.Symbol, "markPrice": decimal(q.last), "indexPrice": decimal(q.last), "lastFundingRate": "0", "interestRate": "0",
		"nextFundingTime": nextFunding().UnixMilli(), "time": time.Now().UnixMilli(),
	}
}

func (c binanceCall) book(q quote) (any, error) {
	bids, asks := q.book(c.params.count("limit", 100, 5000))
	return object{"lastUpdateId": time.Now().UnixMilli(), "bids": bids, "asks": asks}, nil
}

func (c binanceCall) period(fallback int) period {
	p := c.params
	return period{first: p.milliseconds("startTime"), last: p.milliseconds("endTime"), limit: p.count("limit", fallback, 1000), keepsOldest: p.text("startTime") != ""}
}

func (c binanceCall) candles(q quote) (any, error) {
	length := parseInterval(c.params.text("interval"))
	if length == 0 {
		return nil, binanceError{-1120, "Invalid interval."}
	}
	return q.candles(length, c.period(500), func(k candle) list {
		if c.route == "GET markPriceKlines" {
			k.volume, k.value = 0, 0
		}
		return slices.Concat(list{k.start.UnixMilli()}, k.prices(),
			list{decimal(k.volume), k.end.UnixMilli() - 1, decimal(k.value), int(k.volume), decimal(k.volume / 2), decimal(k.value / 2), "0"})
	}), nil
}

func (c binanceCall) fundingRates(q quote) (any, error) {
	return describeAll(c.period(100).times(fundingInterval), func(t time.Time) object {
		return object{"symbol": q.Symbol, "fundingRate": "0", "fundingTime": t.UnixMilli(), "markPrice": decimal(q.priceAt(t))}
	}), nil
}
