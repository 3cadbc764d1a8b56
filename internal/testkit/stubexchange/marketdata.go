package stubexchange

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// What all exchanges publish about every instrument. The engine has no book of its own, and charges no funding.
const (
	bookSize          = 10.0 // coins or contracts at each price in a book
	volumePerMinute   = 20.0 // coins or contracts
	fundingInterval   = 8 * time.Hour
	maintenanceMargin = 0.004 // as a share of a position's value
)

// MovePrices moves Bitcoin between 48,500 and 50,000 dollars, and Ether between 2,425 and 2,500, until the context ends. Candles then
// show the same course for the past; otherwise they are flat. moved gets each price of Bitcoin, once a second.
func (s *Server) MovePrices(ctx context.Context, moved func(bitcoin float64)) {
	s.isMoving.Store(true)
	defer s.isMoving.Store(false)
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for ctx.Err() == nil {
		now := time.Now()
		s.market.SetAssetPrice("BTC", movingPrice("BTC", now))
		s.market.SetAssetPrice("ETH", movingPrice("ETH", now))
		moved(movingPrice("BTC", now))
		select {
		case <-ticker.C:
		case <-ctx.Done():
		}
	}
}

// movingPrice returns the price of Bitcoin or Ether at a time, and 0 for another asset. It is a sum of waves, so that a strategy finds
// trends and turns in each of the usual time frames.
func movingPrice(asset string, at time.Time) float64 {
	course := func(second int64) float64 {
		wave := func(height, period float64) float64 { return height * math.Sin(2*math.Pi*float64(second)/period) }
		return math.Round(49250 + wave(250, 40000) + wave(250, 2820) + wave(170, 420) + wave(80, 53))
	}
	switch asset {
	case "BTC":
		return course(at.Unix())
	case "ETH":
		return math.Round(course(at.Unix()-600)/2) / 10
	}
	return 0
}

// quote is the market data of an instrument.
type quote struct {
	engine.Instrument
	last, tick float64
	isMoving   bool
}

// quote returns the market data of an instrument. tick is the step of its prices.
func (s *Server) quote(a *engine.Account, i engine.Instrument, tick float64) quote {
	return quote{Instrument: i, last: a.Price(i), tick: tick, isMoving: s.isMoving.Load() && movingPrice(i.Base, time.Now()) > 0}
}

func (q quote) priceAt(t time.Time) float64 {
	if !q.isMoving || !t.Before(time.Now()) {
		return q.last
	}
	return q.onTick(movingPrice(q.Base, t) / cmp.Or(movingPrice(q.Quote, t), 1))
}

func (q quote) onTick(price float64) float64 { return math.Round(price/q.tick) * q.tick }

// bid and ask return the prices in the book. The best ones, at level 1, are one tick from the last price.
func (q quote) bid(level int) string { return decimal(q.onTick(q.last) - float64(level)*q.tick) }
func (q quote) ask(level int) string { return decimal(q.onTick(q.last) + float64(level)*q.tick) }

// book returns up to 100 levels of each side. A level has the price, the size, and then the suffix.
func (q quote) book(depth int, suffix ...any) (bids, asks list) {
	for level := 1; level <= min(depth, 100); level++ {
		bids = append(bids, append(list{q.bid(level), decimal(bookSize)}, suffix...))
		asks = append(asks, append(list{q.ask(level), decimal(bookSize)}, suffix...))
	}
	return bids, asks
}

// candle describes the trades in an interval.
type candle struct {
	start, end             time.Time
	open, high, low, close float64
	volume, value          float64 // in coins or contracts, and in the quote currency
}

func (q quote) candle(start time.Time, length time.Duration) candle {
	c := candle{start: start, end: start.Add(length), open: q.priceAt(start), close: q.priceAt(start.Add(length))}
	c.high, c.low = max(c.open, c.close), min(c.open, c.close)
	const samples = 30
	for n := range time.Duration(samples) {
		price := q.priceAt(start.Add(length / samples * n))
		c.high, c.low = max(c.high, price), min(c.low, price)
	}
	c.volume = math.Ceil(volumePerMinute * min(length, time.Since(start)).Minutes())
	c.value = math.Round(q.Value(c.volume, (c.open+c.close)/2))
	return c
}

// day returns the candle of the last 24 hours.
func (q quote) day() candle { return q.candle(time.Now().Add(-24*time.Hour), 24*time.Hour) }

// prices returns the open, high, low and close price, in the order that all exchanges use.
func (c candle) prices() list {
	return list{decimal(c.open), decimal(c.high), decimal(c.low), decimal(c.close)}
}

// period selects a part of a series, such as candles or funding rates.
type period struct {
	first, last int64 // inclusive, in Unix milliseconds; 0 is no bound
	limit       int
	keepsOldest bool // if more than the limit are selected
}

// times returns the selected multiples of the interval that are not in the future, oldest first.
func (p period) times(interval time.Duration) (times []time.Time) {
	step, now := interval.Milliseconds(), time.Now().UnixMilli()
	first, last := (max(p.first, 0)+step-1)/step, min(cmp.Or(p.last, now), now)/step
	if p.keepsOldest {
		last = min(last, first+int64(p.limit)-1)
	} else {
		first = max(first, last-int64(p.limit)+1)
	}
	for n := first; n <= last; n++ {
		times = append(times, time.UnixMilli(n*step))
	}
	return times
}

// candles describes the candles that begin in a period, oldest first.
func (q quote) candles(length time.Duration, p period, describe func(candle) list) list {
	rows := list{}
	for _, start := range p.times(length) {
		rows = append(rows, describe(q.candle(start, length)))
	}
	return rows
}

// parseInterval returns the length of a candle such as 5m, 4h or 1d, or 0. Weeks and months are not imitated.
func parseInterval(name string) time.Duration {
	if name == "" {
		return 0
	}
	count, err := strconv.ParseUint(name[:len(name)-1], 10, 10)
	if err != nil {
		return 0
	}
	return time.Duration(count) * map[byte]time.Duration{'m': time.Minute, 'h': time.Hour, 'd': 24 * time.Hour}[name[len(name)-1]]
}

// nextFunding returns when the next funding is due.
func nextFunding() time.Time { return time.Now().Truncate(fundingInterval).Add(fundingInterval) }

// count returns a parameter that limits a list: the fallback if it is absent or invalid, and at most the maximum.
func (f fields) count(name string, fallback, maximum int) int {
	if n, err := strconv.Atoi(f.text(name)); err == nil && n > 0 {
		return min(n, maximum)
	}
	return fallback
}

// milliseconds returns a Unix time, or 0 if the field is absent or invalid.
func (f fields) milliseconds(name string) int64 {
	n, _ := strconv.ParseInt(f.text(name), 10, 48)
	return n
}

// initialMargin returns the margin that a position has needed, in the asset in which it settles.
func initialMargin(a *engine.Account, p engine.Position) float64 {
	margin := p.Value(p.Size(), p.EntryPrice) / a.Leverage(p.Instrument)
	if p.Kind == engine.Inverse {
		margin /= p.EntryPrice
	}
	return math.Round(margin*1e8) / 1e8
}
