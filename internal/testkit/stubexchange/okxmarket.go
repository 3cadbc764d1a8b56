package stubexchange

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// readMarketData answers a request for books, candles, tickers, funding rates or position tiers. It returns errOKXEndpoint for another one.
func (a okxAccount) readMarketData(s *Server, path string, f fields) (list, error) {
	var describe func(quote, fields) (list, error)
	switch path {
	case "public/time":
		return list{object{"ts": okxTime(time.Now())}}, nil
	case "public/position-tiers":
		return a.positionTiers(f), nil
	case "market/tickers":
		return a.tickers(s, f.text("instType")), nil
	case "market/ticker":
		describe = func(q quote, _ fields) (list, error) { return list{okxTicker(q)}, nil }
	case "market/books":
		describe = okxBook
	case "market/candles", "market/history-candles":
		describe = func(q quote, f fields) (list, error) { return okxCandles(q, f, true) }
	case "market/mark-price-candles", "market/history-mark-price-candles":
		describe = func(q quote, f fields) (list, error) { return okxCandles(q, f, false) }
	case "public/funding-rate":
		describe = func(q quote, _ fields) (list, error) { return list{okxFundingRate(q, nextFunding())}, nil }
	case "public/funding-rate-history":
		describe = okxFundingRates
	default:
		return nil, errOKXEndpoint
	}
	i, err := a.instrument(f.text("instId"), false)
	if err != nil {
		return nil, err
	}
	return describe(s.quote(a.Account, i, tenthTick(i)), f)
}

func (a okxAccount) tickers(s *Server, instType string) (tickers list) {
	for symbol, price := range a.Tickers(instType) {
		ticker := object{"instId": symbol, "last": decimal(price)}
		if i, err := a.Instrument(instType, symbol); err == nil {
			ticker = okxTicker(s.quote(a.Account, i, tenthTick(i)))
		}
		tickers = append(tickers, ticker)
	}
	return tickers
}

// okxVolumes returns a candle's volume in the units of sz, and then in the quote currency on spot and in coins otherwise.
func okxVolumes(q quote, c candle) (vol, volCcy string) {
	if q.ContractSize == 0 || c.close == 0 {
		return decimal(c.volume), decimal(c.value)
	}
	return decimal(c.volume), decimal(c.value / c.close)
}

func okxTicker(q quote) object {
	day := q.day()
	ticker := object{
		"instType": q.Market, "instId": q.Symbol, "last": decimal(q.last), "bidPx": q.bid(1), "bidSz": decimal(bookSize), "askPx": q.ask(1), "askSz": decimal(bookSize),
		"open24h": decimal(day.open), "high24h": decimal(day.high), "low24h": decimal(day.low), "ts": okxTime(time.Now()),
	}
	ticker["vol24h"], ticker["volCcy24h"] = okxVolumes(q, day)
	return ticker
}

func okxBook(q quote, f fields) (list, error) {
	bids, asks := q.book(f.count("sz", 1, 400), "0", "1")
	return list{object{"bids": bids, "asks": asks, "ts": okxTime(time.Now())}}, nil
}

// okxPeriod selects the newest records that are newer than the parameter before, and older than after.
func okxPeriod(f fields, maximum int) period {
	p := period{first: f.milliseconds("before") + 1, limit: f.count("limit", 100, maximum)}
	if after := f.milliseconds("after"); after != 0 {
		p.last = after - 1
	}
	return p
}

func okxCandles(q quote, f fields, hasVolume bool) (list, error) {
	bar := strings.TrimSuffix(cmp.Or(f.text("bar"), "1m"), "utc")
	length := parseInterval(strings.NewReplacer("H", "h", "D", "d").Replace(bar))
	if length == 0 {
		return nil, okxBadParameter("bar")
	}
	rows := q.candles(length, okxPeriod(f, 300), func(c candle) list {
		row := append(list{okxTime(c.start)}, c.prices()...)
		if hasVolume {
			vol, volCcy := okxVolumes(q, c)
			row = append(row, vol, volCcy, decimal(c.value))
		}
		if c.end.After(time.Now()) {
			return append(row, "0")
		}
		return append(row, "1")
	})
	slices.Reverse(rows)
	return rows, nil
}

func okxFundingRate(q quote, due time.Time) object {
	return object{"instType": q.Market, "instId": q.Symbol, "fundingRate": "0", "realizedRate": "0", "fundingTime": okxTime(due)}
}

func okxFundingRates(q quote, f fields) (list, error) {
	times := okxPeriod(f, 400).times(fundingInterval)
	slices.Reverse(times)
	return describeAll(times, func(t time.Time) object { return okxFundingRate(q, t) }), nil
}

func (a okxAccount) positionTiers(f fields) list {
	family := cmp.Or(f.text("instFamily"), f.text("uly"))
	listed := slices.DeleteFunc(a.Instruments(f.text("instType")), func(i engine.Instrument) bool { return i.Base+"-"+i.Quote != family })
	return describeAll(listed, func(engine.Instrument) object {
		return object{
			"uly": family, "instFamily": family, "instId": "", "tier": "1", "minSz": "0", "maxSz": "1000000", "maxLever": "100", "imr": "0.01", "mmr": decimal(maintenanceMargin),
		}
	})
}
