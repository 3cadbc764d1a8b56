package stubexchange

import (
	"cmp"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// tenthTick returns the step of prices at Bybit and OKX.
func tenthTick(i engine.Instrument) float64 {
	if i.Quote == "BTC" {
		return 0.00001
	}
	return 0.1
}

// marketHandler returns the handler for books, candles, tickers, funding rates or risk limits, or nil.
func (a bybitAccount) marketHandler(s *Server, endpoint string) bybitHandler {
	var describe func(quote, fields) (object, error)
	switch endpoint {
	case "GET /v5/market/tickers":
		return func(f fields) (object, error) { return a.tickers(s, f) }
	case "GET /v5/market/risk-limit":
		return a.riskLimits
	case "GET /v5/market/orderbook":
		describe = bybitBook
	case "GET /v5/market/kline":
		describe = func(q quote, f fields) (object, error) { return bybitCandles(q, f, true) }
	case "GET /v5/market/mark-price-kline", "GET /v5/market/index-price-kline":
		describe = func(q quote, f fields) (object, error) { return bybitCandles(q, f, false) }
	case "GET /v5/market/funding/history":
		describe = bybitFundingRates
	default:
		return nil
	}
	return func(f fields) (object, error) {
		i, err := a.Instrument(cmp.Or(f.text("category"), "linear"), f.text("symbol"))
		if err != nil {
			return nil, err
		}
		return describe(s.quote(a.Account, i, tenthTick(i)), f)
	}
}

func (a bybitAccount) tickers(s *Server, f fields) (object, error) {
	tickers := list{}
	for symbol, price := range a.Tickers(f.text("category")) {
		if symbol != cmp.Or(f.text("symbol"), symbol) {
			continue
		}
		ticker := object{"symbol": symbol, "lastPrice": decimal(price)}
		if i, err := a.Instrument(f.text("category"), symbol); err == nil {
			q := s.quote(a.Account, i, tenthTick(i))
			day := q.day()
			ticker["bid1Price"], ticker["bid1Size"], ticker["ask1Price"], ticker["ask1Size"] = q.bid(1), decimal(bookSize), q.ask(1), decimal(bookSize)
			ticker["prevPrice24h"], ticker["highPrice24h"], ticker["lowPrice24h"] = decimal(day.open), decimal(day.high), decimal(day.low)
			ticker["volume24h"], ticker["turnover24h"] = decimal(day.volume), decimal(day.value)
			if i.Kind != engine.Spot {
				ticker["markPrice"], ticker["indexPrice"], ticker["fundingRate"], ticker["nextFundingTime"] = decimal(price), decimal(price), "0", bybitTime(nextFunding())
				ticker["openInterestValue"] = decimal(day.value) // without it, ccxt takes the ticker for that of spot
			}
		}
		tickers = append(tickers, ticker)
	}
	if len(tickers) == 0 {
		return nil, engine.ErrUnknownSymbol
	}
	return object{"category": f.text("category"), "list": tickers}, nil
}

func bybitBook(q quote, f fields) (object, error) {
	depth := 25
	if q.Kind == engine.Spot {
		depth = 1
	}
	bids, asks := q.book(f.count("limit", depth, 1000))
	now := time.Now().UnixMilli()
	return object{"s": q.Symbol, "b": bids, "a": asks, "ts": now, "cts": now, "u": now, "seq": now}, nil
}

func bybitCandles(q quote, f fields, hasVolume bool) (object, error) {
	length := parseInterval(f.text("interval") + "m")
	if f.text("interval") == "D" {
		length = 24 * time.Hour
	}
	if length == 0 {
		return nil, bybitError{10001, "Invalid period!"}
	}
	p := period{first: f.milliseconds("start"), last: f.milliseconds("end"), limit: f.count("limit", 200, 1000), keepsOldest: f.text("start") != "" && f.text("end") == ""}
	rows := q.candles(length, p, func(c candle) list {
		row := append(list{bybitTime(c.start)}, c.prices()...)
		if hasVolume {
			row = append(row, decimal(c.volume), decimal(c.value))
		}
		return row
	})
	slices.Reverse(rows)
	return object{"category": q.Market, "symbol": q.Symbol, "list": rows}, nil
}

func bybitFundingRates(q quote, f fields) (object, error) {
	if q.Kind == engine.Spot {
		return nil, bybitError{10001, "Illegal category"}
	}
	times := period{first: f.milliseconds("startTime"), last: f.milliseconds("endTime"), limit: f.count("limit", 200, 200)}.times(fundingInterval)
	slices.Reverse(times)
	return object{"category": q.Market, "list": describeAll(times, func(t time.Time) object {
		return object{"symbol": q.Symbol, "fundingRate": "0", "fundingRateTimestamp": bybitTime(t)}
	})}, nil
}

func (a bybitAccount) riskLimits(f fields) (object, error) {
	listed := slices.DeleteFunc(a.Instruments(f.text("category")), func(i engine.Instrument) bool { return i.Symbol != cmp.Or(f.text("symbol"), i.Symbol) })
	return object{"category": f.text("category"), "nextPageCursor": "", "list": describeAll(listed, func(i engine.Instrument) object {
		return object{
			"id": 1, "symbol": i.Symbol, "riskLimitValue": "1000000000", "maintenanceMargin": decimal(maintenanceMargin), "initialMargin": "0.01",
			"isLowestRisk": 1, "maxLeverage": "100.00", "mmDeduction": "",
		}
	})}, nil
}
