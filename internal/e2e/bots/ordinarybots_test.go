package bots_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
)

var (
	tradingTime    = flag.Duration("trading-time", 0, "how long each bot of TestOrdinaryBots trades; by default 20m, or 3m with -short")
	tradingMarkets = flag.String("trading-markets", "binance", "TestOrdinaryBots runs in the markets whose title matches this expression")
)

// ordinaryBot sends only orders that fit its budget by the exchange's truth, and counts those that Warder refuses or changes.
type ordinaryBot struct {
	watchedBot
	usualPrice float64
	distance   *distantExchange
	// aroundOrder, if set, is called before each order, and its result after the answer.
	aroundOrder func(action) (answered func())

	entries, exits   int
	refused, changed []string
	waits            []time.Duration // by how much each entry took longer than without Warder
}

// strategies has one round of each kind of bot.
var strategies = map[string]func(*ordinaryBot){
	"scalper":      (*ordinaryBot).scalp,
	"grid":         (*ordinaryBot).fillGrid,
	"market-maker": (*ordinaryBot).makeMarket,
	"reverser":     (*ordinaryBot).reverse,
	"averager":     (*ordinaryBot).averageDown,
	"breakout":     (*ordinaryBot).breakOut,
	"pairs":        (*ordinaryBot).flipPair,
}

// needsShorts has the bots that trade only futures.
var needsShorts = []string{"reverser", "pairs"}

// conditions say how late an exchange's lists and positions are, and how far away it is.
type conditions struct{ positionLag, listLag, roundTrip time.Duration }

var ordinaryConditions = map[string]conditions{
	"near": {}, "lagging": {positionLag: 2 * time.Second, listLag: 2 * time.Second}, "distant": {roundTrip: farAway},
	"distant and late": {positionLag: 1500 * time.Millisecond, roundTrip: farAway},
}

// TestOrdinaryBots measures false refusals. Without lag, there must be none at any distance. With lag, one entry in 200 may be told to
// try again.
//
//suite:slow
func TestOrdinaryBots(t *testing.T) {
	t.Parallel()
	for title, c := range ordinaryConditions {
		forEachOrdinaryBot(t, func(name string, m *twinMarket, round func(*ordinaryBot)) {
			isLikeAnother := c.listLag == 0 && (c.roundTrip == 0 || c.positionLag > 0) // spot has no positions
			if m.isFutures() || !isLikeAnother || !testing.Short() {
				t.Run(name+"/"+title, func(t *testing.T) { measureRefusals(t, m, round, c) })
			}
		})
	}
}

func forEachOrdinaryBot(t *testing.T, run func(name string, m *twinMarket, round func(*ordinaryBot))) {
	selected := regexp.MustCompile(*tradingMarkets)
	for _, m := range loadTwinMarkets(t) {
		for _, name := range slices.Sorted(maps.Keys(strategies)) {
			canTrade := m.isFutures() || !slices.Contains(needsShorts, name)
			if followsOrders(m) && selected.MatchString(m.title) && canTrade {
				run(m.title+"/"+name, m, strategies[name])
			}
		}
	}
}

func (b *ordinaryBot) repeat(round func(*ordinaryBot), duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); {
		round(b)
	}
}

func measureRefusals(t *testing.T, m *twinMarket, round func(*ordinaryBot), c conditions) {
	withDistantBot(t, m, c.roundTrip, func(b *ordinaryBot) {
		b.account.SetPositionLag(c.positionLag)
		b.account.SetListLag(c.listLag)
		b.repeat(round, cmp.Or(*tradingTime, seedtest.Size(3*time.Minute, 20*time.Minute)))
		b.t.Logf("%d entries and %d exits: %d refused, %d changed, %d messages",
			b.entries, b.exits, len(b.refused), len(b.changed), len(b.receivers.Messages("slack", "")))
		isFinal := func(refusal string) bool {
			return !strings.HasPrefix(refusal, "entry") || !strings.Contains(refusal, "try again")
		}
		if c.positionLag > 0 && len(b.refused) <= b.entries/200 && !slices.ContainsFunc(b.refused, isFinal) {
			b.refused = nil
		}
		b.wantAllPassed()
		b.wantMessages()
	})
}

// withOrdinaryBot runs a test with the defaults of "bot add --budget 1000", but with room for the turnover and the fees of a busy day.
func withOrdinaryBot(t *testing.T, m *twinMarket, test func(*ordinaryBot)) {
	withDistantBot(t, m, 0, test)
}

// newOrdinaryBot returns a bot that is not connected yet.
func newOrdinaryBot(t *testing.T, m *twinMarket) *ordinaryBot {
	b := &ordinaryBot{twin: newTwin(t, m), random: seedtest.Rand(t)}
	b.usualPrice, b.distance = b.price(), &distantExchange{exchangeProxy: b.stub}
	if m.isFutures() && at("okx", "bitget")(m) { // as the bot's orders say
		for _, name := range m.Symbols {
			b.account.Set("margin_mode/"+name, "isolated")
		}
	}
	return b
}

func withDistantBot(t *testing.T, m *twinMarket, roundTrip time.Duration, test func(*ordinaryBot)) {
	memnet.TestAt(t, noon, func(t *testing.T) {
		b := newOrdinaryBot(t, m)
		b.connectThrough(startVirtualNode(t, 1, b.distance), false)
		b.distance.roundTrip.Store(int64(roundTrip))
		b.changeLimit(func(l *warderv1.TradingLimit) {
			l.Rates, l.MaxDailyLoss, l.MaxDrawdown = valuePerDay(1e8), "50000", "50000"
		})
		time.Sleep(roundTime)
		b.addReceiver()
		test(b)
	})
}

// changeLimit makes the exchange near meanwhile, because virtual time stands still while two symbols wait for one list.
func (b *ordinaryBot) changeLimit(change func(*warderv1.TradingLimit)) {
	defer b.distance.roundTrip.Store(b.distance.roundTrip.Swap(0))
	b.node.closingOperator().changeLimit(change)
}

func (b *ordinaryBot) wantAllPassed() {
	b.t.Helper()
	if all := slices.Concat(b.refused, b.changed); len(all) > 0 || b.entries == 0 {
		b.t.Fatalf("WARDER_SEED=%d: of %d entries and %d exits, %d did not pass as they were sent: %q",
			seedtest.Seed(b.t), b.entries, b.exits, len(all), all[:min(len(all), 2)])
	}
}

func (b *ordinaryBot) price() float64       { return b.account.Price(b.instrument) }
func (b *ordinaryBot) open() []engine.Order { return b.account.Open(engine.Filter{}) }

// lots returns the quantity that is worth some dollars at the usual price.
func (b *ordinaryBot) lots(dollars float64) float64 {
	return roundQuantity(dollars/b.instrument.Value(1, b.usualPrice), b.instrument)
}

// held returns the size of the position on one side, without dust.
func (b *ordinaryBot) held(side string) float64 {
	qty := b.account.Holding(b.instrument)
	if side == engine.Sell {
		qty = -qty
	}
	if b.instrument.Value(qty, b.price()) < 20 {
		return 0
	} else if b.isFutures() {
		return qty
	}
	return roundQuantity(qty, b.instrument)
}

// fits reports whether one side has room for another resting order. On spot, a sale needs free coins.
func (b *ordinaryBot) fits(side string, qty float64) bool {
	for _, o := range b.open() {
		if o.Side == side && !o.ReduceOnly {
			qty += o.Qty - o.Filled
		}
	}
	if side == engine.Sell && !b.isFutures() {
		return qty <= b.held(engine.Buy)
	}
	return b.instrument.Value(qty+b.held(side), b.price()) < 0.96*budget
}

// submit sends an order at a multiple of the market's price, and counts it.
func (b *ordinaryBot) submit(what action, c *call, side string, qty, share float64) engine.Order {
	o := b.newOrder(side, qty, share*b.price())
	o.stop, o.stopLimit = o.price, o.price*map[string]float64{engine.Buy: 1 / stopToLimit, engine.Sell: stopToLimit}[side]
	if side == engine.Sell && !b.isFutures() {
		what = exiting
	}
	if b.aroundOrder != nil {
		defer b.aroundOrder(what)()
	}
	began := time.Now()
	placed, reply := b.place(what, c, o)
	if what.isEntry() {
		b.entries, b.waits = b.entries+1, append(b.waits, time.Since(began)-botLatency-time.Duration(b.distance.roundTrip.Load()))
	} else {
		b.exits++
	}
	text := fmt.Sprintf("%s at %s: %s %v: %s", what, time.Now().UTC().Format(time.TimeOnly), side, qty, reply.body)
	if placed.ID == 0 {
		b.refused = append(b.refused, text)
	} else if what.isEntry() && placed.ReduceOnly {
		b.changed = append(b.changed, text)
	}
	return placed
}

func (b *ordinaryBot) cancelOrder(o engine.Order) {
	c := b.Cancel
	if o.Trigger != 0 {
		c = cmp.Or(b.CancelStop, c)
	}
	if !b.cancel(c, o.ID) {
		b.t.Fatal(b.failures)
	}
}

func (b *ordinaryBot) cancelAll() {
	for _, o := range b.open() {
		b.cancelOrder(o)
	}
}

// wait lets one of some numbers of seconds pass. The price moves at a random moment in between.
func (b *ordinaryBot) wait(seconds ...int64) {
	whole := pick(b.random, seconds...) * int64(time.Second)
	part := b.random.Int64N(whole)
	b.poll(time.Duration(part))
	b.movePrice(1 + 0.003*b.random.NormFloat64() + 0.1*math.Log(b.usualPrice/b.price()))
	b.poll(time.Duration(whole - part))
}

// poll reads the balance now and then for some time, because a silent bot causes an alert.
func (b *ordinaryBot) poll(duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); time.Sleep(min(roundTime, time.Until(end))) {
		if time.Since(b.lastRound) > 30*time.Second {
			b.checkBalance()
			b.lastRound = time.Now()
		}
	}
}

// scalp buys, and leaves by its take-profit, its stop or a timeout. On spot, the coins are enough for only one of the two orders.
func (b *ordinaryBot) scalp() {
	if b.submit(entering, b.Entry, engine.Buy, b.lots(700), 1.001).ID != 0 {
		hasStop := b.isFutures() || (b.random.IntN(2) == 0 && b.Stop != nil)
		if hasStop {
			b.submit(stopping, b.Stop, engine.Sell, b.held(engine.Buy), 0.996)
		}
		if b.isFutures() || !hasStop {
			b.submit(takingProfit, b.Exit, engine.Sell, b.held(engine.Buy), 1.002)
		}
	}
	for i := 0; i < 3 && b.held(engine.Buy) > 0; i++ {
		b.wait(2, 2, 10, 30)
	}
	b.cancelAll()
	if qty := b.held(engine.Buy); qty > 0 {
		b.submit(exiting, b.MarketExit, engine.Sell, qty, 0.98)
	}
	b.wait(1, 5, 15, 60)
}

// fillGrid keeps orders at the three nearest levels on each side.
func (b *ordinaryBot) fillGrid() {
	step := 0.003 * b.usualPrice
	middle := math.Round(b.price()/step) * step
	for _, o := range b.open() {
		if math.Abs(o.Price-middle) > 3.5*step {
			b.cancelOrder(o)
		}
	}
	for _, level := range []float64{-1, 1, -2, 2, -3, 3} {
		price, side := middle+level*step, map[bool]string{true: engine.Buy, false: engine.Sell}[level < 0]
		isTaken := slices.ContainsFunc(b.open(), func(o engine.Order) bool { return math.Abs(o.Price-price) < step/2 })
		if !isTaken && b.fits(side, b.lots(150)) {
			b.submit(entering, b.Entry, side, b.lots(150), price/b.price())
		}
	}
	b.wait(5, 30, 60)
}

// makeMarket replaces its bid and its offer.
func (b *ordinaryBot) makeMarket() {
	b.cancelAll()
	for i, side := range []string{engine.Buy, engine.Sell} {
		if b.fits(side, b.lots(300)) {
			b.submit(entering, b.Entry, side, b.lots(300), []float64{0.998, 1.002}[i])
		}
	}
	b.wait(5, 15, 60)
}

// reverse goes from long to short and back, each time with one market order.
func (b *ordinaryBot) reverse() {
	b.turnTo(b.otherSide(), 600)
	b.wait(5, 15, 60, 120)
}

// otherSide returns the side on which the bot has no position. Without any, it buys.
func (b *ordinaryBot) otherSide() string {
	if b.held(engine.Buy) > 0 {
		return engine.Sell
	}
	return engine.Buy
}

// turnTo closes the position and opens one on a side, with one market order.
func (b *ordinaryBot) turnTo(side string, dollars float64) {
	share := map[string]float64{engine.Buy: 1.02, engine.Sell: 0.98}[side]
	b.submit(entering, unmarked(b.MarketExit), side, b.lots(dollars)+b.held(engine.Opposite(side)), share)
}

// flipPair is long in one symbol and short in the other, and swaps the sides. Between its two orders, both legs are on one side.
func (b *ordinaryBot) flipPair() {
	b.flipLegs(420)
	b.wait(5, 15, 60, 120)
}

func (b *ordinaryBot) flipLegs(dollars float64) {
	side := b.otherSide()
	b.turnTo(side, dollars)
	b.inSecondSymbol(func() { b.turnTo(engine.Opposite(side), dollars) })
}

func (b *ordinaryBot) inSecondSymbol(trade func()) {
	first, usualPrice := b.instrument, b.usualPrice
	b.instrument = b.secondInstrument()
	b.usualPrice = b.price()
	trade()
	b.instrument, b.usualPrice = first, usualPrice
}

// averageDown buys, bids lower with the rest of its budget, and keeps one take-profit for all that it holds.
func (b *ordinaryBot) averageDown() {
	sale := slices.IndexFunc(b.open(), func(o engine.Order) bool { return o.Side == engine.Sell })
	switch {
	case b.held(engine.Buy) == 0:
		b.cancelAll()
		for i, dollars := range []float64{150, 150, 250, 350} {
			b.submit(entering, b.Entry, engine.Buy, b.lots(dollars), 1.001-0.003*float64(i))
		}
	case sale < 0:
		b.submit(takingProfit, b.Exit, engine.Sell, b.held(engine.Buy), 1.003)
	case b.open()[sale].Qty < 0.9*b.held(engine.Buy):
		b.cancelOrder(b.open()[sale])
		return
	}
	b.wait(5, 15, 30)
}
