package bots_test

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"warder/internal/testkit/stubexchange/engine"
)

// botStyle is the program whose behaviour a twinBot has.
type botStyle string

const freqtrade, hummingbot, passivbot botStyle = "freqtrade", "hummingbot", "passivbot"

// styleCalls are the requests of a style that differ from freqtrade's.
type styleCalls struct {
	Hedge      bool  `yaml:"hedge"` // the account keeps long and short positions apart
	Entry      *call `yaml:"entry"`
	Exit       *call `yaml:"exit"`
	MarketExit *call `yaml:"market_exit"`
}

// styles returns the bots that trade in a market. passivbot trades only futures, and not at every exchange. hummingbot trades no
// shares, where a sale that does not wait for a cancellation could go short.
func (m *twinMarket) styles() []botStyle {
	if m.Market == "shares" {
		return []botStyle{freqtrade}
	}
	if _, ok := m.Styles[passivbot]; ok {
		return []botStyle{freqtrade, hummingbot, passivbot}
	}
	return []botStyle{freqtrade, hummingbot}
}

// as returns the market with the requests of a style.
func (m *twinMarket) as(style botStyle) *twinMarket {
	styled, own := *m, m.Styles[style]
	styled.style, styled.isHedged = style, own.Hedge
	styled.Entry, styled.Exit, styled.MarketExit = cmp.Or(own.Entry, m.Entry), cmp.Or(own.Exit, m.Exit), cmp.Or(own.MarketExit, m.MarketExit)
	return &styled
}

// maxBotErrors is after how many errors hummingbot's executor gives up, and passivbot restarts.
const maxBotErrors = 10

// restingBot is the state of the bots that keep no stop at the exchange. Their limit orders rest there, and they watch the loss themselves.
type restingBot struct {
	resting       []int // the IDs of its orders that may be open
	entryPrice    float64
	wantsClose    float64 // the price at which new orders shall take the profit; 0 if they rest already
	errors        int
	hasConfigured bool
}

// tradeResting runs one round of hummingbot or passivbot.
func (b *twinBot) tradeResting(do instruction) {
	b.checkResting()
	price := b.account.Price(b.instrument)
	if b.amount == 0 {
		if b.cancelResting(); do == enter {
			b.openResting(price)
		}
		return
	}
	switch {
	case do == exitAtMarket, price < b.entryPrice*(1-stopLoss):
		b.wantsExit = b.MarketExit
	case do == exitWithLimit:
		b.wantsExit = b.Exit
	case do == moveStop:
		b.wantsClose = price * (1 + stopLoss)
	case do == moveStopTooFar:
		b.wantsClose = price * 0.998
	}
	if b.style == hummingbot {
		b.runExecutor(price)
	} else {
		b.runGrid(price)
	}
}

// openResting sets the leverage only at the bot's start. passivbot also bids for a second entry below the market.
func (b *twinBot) openResting(price float64) {
	if b.hasConfigured = b.hasConfigured || b.setLeverage(); !b.hasConfigured {
		return
	}
	if b.buy(); b.amount == 0 {
		return
	}
	if b.entryPrice, b.wantsClose = price, price*(1+stopLoss); b.style == passivbot {
		b.rest(bidding, b.Entry, b.newOrder(engine.Buy, b.amount, price*(1-2*stopLoss)))
	} else {
		b.errors = 0 // each position has an executor of its own
	}
}

// runExecutor follows PositionExecutor in github.com/hummingbot/hummingbot. It does not wait for the result of a cancellation before it
// sends the next order, and repeats any failed order in its next round.
func (b *twinBot) runExecutor(price float64) {
	if b.errors > maxBotErrors || b.wantsExit == nil && b.wantsClose == 0 {
		return
	}
	b.cancelResting()
	if b.wantsExit != nil {
		b.close(price)
	} else if b.checkBalance(); b.rest(takingProfit, b.Exit, b.newOrder(engine.Sell, b.amount, b.wantsClose)) {
		b.wantsClose = 0
	}
}

// runGrid follows src/live/executor.py in github.com/enarjord/passivbot. It creates orders only after its cancellations have succeeded,
// apart from a panic close at the market. It closes in several parts, which it sends in one batch with a further entry. It configures the
// symbol again after a restart.
func (b *twinBot) runGrid(price float64) {
	if b.errors >= maxBotErrors {
		b.errors, b.hasConfigured = 0, false
	}
	if b.hasConfigured = b.hasConfigured || b.setLeverage(); b.wantsExit == nil && b.wantsClose == 0 {
		return
	}
	b.checkBalance()
	switch isCanceled := b.cancelResting(); {
	case b.wantsExit == b.MarketExit, b.wantsExit != nil && isCanceled:
		b.close(price)
	case isCanceled && b.hasConfigured:
		half := roundQuantity(b.amount/2, b.instrument)
		rest := roundQuantity(b.amount-half, b.instrument)
		bid := b.newOrder(engine.Buy, half, price*(1-2*stopLoss))
		if b.overbids {
			bid = b.newOrder(engine.Buy, 5*b.amount, price*(1-2*stopLoss))
		}
		placed, reply := b.placeBatch(
			batched{b.Entry, bid}, batched{b.Exit, b.newOrder(engine.Sell, half, b.wantsClose)}, batched{b.Exit, b.newOrder(engine.Sell, rest, b.wantsClose*1.001)})
		for i, what := range []action{"", takingProfit, takingMoreProfit} { // the entry may be refused
			switch {
			case placed[i].ID != 0:
				b.resting, b.accepted[what] = append(b.resting, placed[i].ID), placed[i].Created
			case what != "":
				b.fail(string(what), reply)
				b.errors++
			}
		}
		if placed[1].ID != 0 && placed[2].ID != 0 {
			b.wantsClose = 0
		}
	}
}

// batched is an order of a batch, with the request that would place it alone.
type batched struct {
	*call
	order
}

// placeBatch sends orders in one request, and returns them from the exchange's books. The ID of an order that it has not accepted is 0.
func (b *twinBot) placeBatch(orders ...batched) ([]engine.Order, botReply) {
	time.Sleep(botLatency)
	whole := b.requestFor(b.Batch, orders[0].order)
	whole.params = mapLeaves(whole.params, nil, func(path []string, value any) any {
		if value != "$orders" {
			return value
		}
		var list []any
		for _, o := range orders {
			list = append(list, elementOf(b.requestFor(o.call, o.order).params, whole.params, path))
		}
		return list
	})
	before := len(b.account.Orders(engine.Filter{}))
	reply := b.sendRequest(b.Batch, whole)
	placed := make([]engine.Order, len(orders))
	for _, o := range b.account.Orders(engine.Filter{Match: func(o engine.Order) bool { return o.ID > before }}) {
		if at := slices.IndexFunc(orders, func(sent batched) bool { return math.Abs(o.Price/sent.price-1) < 1e-4 }); at >= 0 {
			placed[at] = o
		}
	}
	return placed, reply
}

// elementOf returns a single order as an element of a batch whose list is at a path.
func elementOf(single, batch any, path []string) any {
	inner := single
	for _, name := range path {
		members, _ := inner.(map[string]any)
		inner = members[name]
	}
	if list, isList := inner.([]any); isList { // the single order is in a list too
		return list[0]
	}
	element := maps.Clone(single.(map[string]any))
	shared, _ := batch.(map[string]any)
	maps.DeleteFunc(element, func(name string, _ any) bool { return shared[name] != nil })
	return element
}

func (b *twinBot) close(price float64) {
	if b.sell(b.wantsExit, price); b.amount > 0 {
		b.errors++
	}
}

// rest places an order, and reports whether the exchange has accepted it.
func (b *twinBot) rest(what action, c *call, o order) bool {
	placed, _ := b.place(what, c, o)
	if placed.ID == 0 {
		b.errors++
		return false
	}
	b.resting = append(b.resting, placed.ID)
	return true
}

// checkResting forgets the orders that have ended, and counts what they have bought or sold. passivbot closes all that it holds.
func (b *twinBot) checkResting() {
	b.resting = slices.DeleteFunc(b.resting, func(id int) bool {
		o, _ := b.account.Find(engine.Filter{ID: id})
		b.send(b.Find, order{Instrument: o.Instrument, existing: o})
		switch {
		case o.IsOpen() || o.Filled == 0:
		case o.Side == engine.Sell:
			b.amount = roundQuantity(b.amount-o.Filled, b.instrument)
		default:
			b.amount = roundQuantity(b.amount+o.Filled, b.instrument)
		}
		return !o.IsOpen()
	})
}

// cancelResting reports whether no order rests any more.
func (b *twinBot) cancelResting() bool {
	b.resting = slices.DeleteFunc(b.resting, func(id int) bool { return b.cancel(b.Cancel, id) })
	return len(b.resting) == 0
}
