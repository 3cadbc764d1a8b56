package bots_test

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"warder/api/gateway"
	"warder/daemon/exchange/secretfield"
	"warder/daemon/exchange/wire"
	"warder/internal/testkit/stubexchange/engine"
)

// twinBot trades as freqtrade does with a trailing stop on the exchange (freqtradebot.py in github.com/freqtrade/freqtrade), or in another
// botStyle. It holds one long position at a time.
//
// It sends its reads, but takes the states of its orders from the exchange's books instead of parsing answers. So
// it goes on after a failed read, and knows the fate of an order whose answer was lost.
type twinBot struct {
	*twinMarket
	t          *testing.T
	account    *engine.Account
	instrument engine.Instrument
	fields     *secretfield.Fields // of the key, or of the lease
	user       string              // the wallet's address, where the exchange needs one
	transport  func(wire.Request) (*http.Response, error)
	leverage   int

	amount    float64 // of the open trade; 0 without one
	stopID    int     // 0 without a stop on the exchange
	wantsStop float64 // the trigger that the stop shall have; 0 if it has it
	wantsExit *call
	bidID     int // of a purchase that has rested since before the bot's start
	// sellsForMoney makes market exits state an amount of money. overbids makes the entry in each batch larger than the budget.
	sellsForMoney, overbids bool
	restingBot

	accepted map[action]time.Time // in the present round
	failures []string             // in the present round
}

// action is a kind of order.
type action string

const (
	entering, stopping, exiting    action = "entry", "stop", "exit"
	takingProfit, takingMoreProfit action = "take-profit", "second take-profit"
	bidding                        action = "second entry"
)

func (a action) isEntry() bool { return a == entering || a == bidding }

// instruction is what the strategy tells the bot in one round.
type instruction int

const (
	hold instruction = iota
	enter
	moveStop
	moveStopTooFar // beyond the market, as if the price had just fallen
	exitWithLimit
	exitAtMarket
)

const (
	stake       = 240  // of each trade. Four fit into the budget, which is a day's turnover where Warder has no position limit.
	stopLoss    = 0.04 // the stop's distance from the market
	botLatency  = 20 * time.Millisecond
	stopToLimit = 0.99 // freqtrade's stoploss_on_exchange_limit_ratio
)

// botUserAgent distinguishes a bot's requests from Warder's own.
const botUserAgent = "twin"

// trade runs one round of the bot's loop.
func (b *twinBot) trade(do instruction) {
	b.accepted, b.failures = map[action]time.Time{}, nil
	if b.style == hummingbot || b.style == passivbot {
		b.tradeResting(do)
		return
	}
	if b.amount > 0 {
		b.checkStop()
	}
	if b.amount == 0 {
		if do == enter {
			b.enter()
		}
		return
	}
	switch price := b.account.Price(b.instrument); do {
	case moveStop:
		b.wantsStop = price * (1 - stopLoss)
	case moveStopTooFar:
		b.wantsStop = price * 1.002
	case exitWithLimit:
		b.wantsExit = b.Exit
	case exitAtMarket:
		b.wantsExit = b.MarketExit
	}
	switch {
	case b.wantsExit != nil:
		b.exit(b.wantsExit)
	case b.Stop == nil:
		b.watchStop()
	case b.stopID == 0 || b.wantsStop > 0:
		b.replaceStop()
	}
}

// watchStop sells at the market once the price is below the stop, at an exchange that has no stop orders.
func (b *twinBot) watchStop() {
	price := b.account.Price(b.instrument)
	if b.wantsStop = cmp.Or(b.wantsStop, price*(1-stopLoss)); price < b.wantsStop {
		b.wantsExit = b.MarketExit
		b.exit(b.MarketExit)
	}
}

func (b *twinBot) enter() {
	if b.setLeverage() {
		b.buy()
	}
}

func (b *twinBot) buy() {
	price := b.account.Price(b.instrument)
	o := b.newOrder(engine.Buy, roundQuantity(stake/b.instrument.Value(1, price), b.instrument), price*1.001)
	placed, _ := b.account.Find(engine.Filter{ID: cmp.Or(b.bidID, -1)})
	b.bidID = 0
	if placed.ID == 0 {
		placed, _ = b.place(entering, b.Entry, o)
	}
	if placed.ID == 0 {
		return
	}
	b.send(b.Find, order{Instrument: b.instrument, existing: placed})
	b.amount, b.wantsStop, b.wantsExit = placed.Filled, 0, nil
	b.checkBalance() // spare coins pay a fee in the coin; without them the trade is smaller
}

// roundQuantity rounds down to whole lots, or to four digits.
func roundQuantity(qty float64, i engine.Instrument) float64 {
	if i.ContractSize != 0 && qty >= 1 {
		return math.Floor(qty)
	}
	if qty <= 0 {
		return 0
	}
	scale := math.Pow(10, min(6, 3-math.Floor(math.Log10(qty))))
	return math.Floor(qty*scale+1e-6) / scale
}

// checkBalance lowers the trade's amount to what the account has.
func (b *twinBot) checkBalance() {
	if b.Balance != nil {
		b.send(b.Balance, order{Instrument: b.instrument})
	}
	b.amount = min(b.amount, roundQuantity(b.account.Holding(b.instrument), b.instrument))
}

// checkStop ends the trade if its stop has filled, and forgets a stop that someone else has canceled.
func (b *twinBot) checkStop() {
	stop, found := b.account.Find(engine.Filter{ID: b.stopID})
	if !found {
		return
	}
	b.send(cmp.Or(b.FindStop, b.Find), order{Instrument: b.instrument, existing: stop})
	switch {
	case stop.IsOpen() && b.account.Price(b.instrument) < stop.Trigger: // some exchanges let such a stop wait for a rise
		b.wantsExit = b.MarketExit
	case stop.IsOpen():
	case stop.Status == engine.Filled || stop.Status == engine.Triggered:
		b.amount, b.stopID = 0, 0
	default:
		b.stopID = 0
		b.checkBalance()
	}
}

// cancel reports whether the order is no longer open.
func (b *twinBot) cancel(c *call, id int) bool {
	o, _ := b.account.Find(engine.Filter{ID: id})
	reply := b.send(c, order{Instrument: o.Instrument, existing: o})
	if o, _ = b.account.Find(engine.Filter{ID: id}); o.IsOpen() {
		b.fail("cancellation", reply)
	}
	return !o.IsOpen()
}

func (b *twinBot) cancelStop() bool {
	if b.stopID != 0 && b.cancel(cmp.Or(b.CancelStop, b.Cancel), b.stopID) {
		b.stopID = 0
	}
	return b.stopID == 0
}

// replaceStop cancels the stop, sets the leverage again, and places the new stop. If that is called invalid, it sells at the market.
func (b *twinBot) replaceStop() {
	if !b.cancelStop() || !b.setLeverage() {
		return
	}
	o := b.newOrder(engine.Sell, b.amount, 0)
	o.stop = cmp.Or(b.wantsStop, o.market*(1-stopLoss))
	o.stopLimit = o.stop * stopToLimit
	if placed, reply := b.place(stopping, b.Stop, o); placed.ID != 0 {
		b.stopID, b.wantsStop = placed.ID, 0
	} else if !reply.isTemporary() {
		b.wantsExit = b.MarketExit
		b.exit(b.MarketExit)
	}
}

func (b *twinBot) exit(c *call) {
	if b.cancelStop() {
		b.sell(c, b.account.Price(b.instrument))
	}
}

func (b *twinBot) sell(c *call, price float64) {
	b.checkBalance()
	slippage := map[bool]float64{true: 0.02, false: 0.001}[c == b.MarketExit]
	o := b.newOrder(engine.Sell, b.amount, price*(1-slippage))
	if c == b.MarketExit && b.sellsForMoney {
		c, o.value = b.MoneyExit, o.value*0.9999 // five digits could round it up
	}
	if placed, _ := b.place(exiting, c, o); placed.ID != 0 {
		b.send(b.Find, order{Instrument: b.instrument, existing: placed})
		b.amount = 0
	}
}

// setLeverage reports whether the bot can go on.
func (b *twinBot) setLeverage() bool {
	if b.Leverage == nil {
		return true
	}
	reply := b.send(b.Leverage, b.newOrder(engine.Buy, 0, 0))
	if reply.outcome != gateway.Answered || reply.status != http.StatusOK || reply.isTemporary() {
		b.fail("leverage", reply)
		return false
	}
	return true
}

func (b *twinBot) newOrder(side string, qty, limit float64) order {
	market := b.account.Price(b.instrument)
	return order{Instrument: b.instrument, side: side, value: b.instrument.Value(qty, market), market: market, price: limit, leverage: b.leverage}
}

// place sends an order, and returns it from the exchange's books. Its ID is 0 if the exchange has not accepted it.
func (b *twinBot) place(what action, c *call, o order) (engine.Order, botReply) {
	before := len(b.account.Orders(engine.Filter{}))
	reply := b.send(c, o)
	placed, found := b.account.Find(engine.Filter{ID: before + 1})
	if found {
		b.accepted[what] = placed.Created
	} else {
		b.fail(string(what), reply)
	}
	return placed, reply
}

func (b *twinBot) fail(step string, reply botReply) {
	b.failures = append(b.failures, fmt.Sprintf("the %s got %d (%s): %.500s", step, reply.status, reply.outcome, reply.body))
}

// botReply is what the bot gets for a request. The status is 0 if the connection has failed.
type botReply struct {
	status  int
	outcome gateway.Outcome
	body    string
}

// tryAgain matches the codes with which exchanges ask for another attempt, although the HTTP status does not.
var tryAgain = regexp.MustCompile(`"code":"?(-100[0-8]|-1021|5000[14]|5001[13]|50102|40008|400002|429000|700003|100410|100500)\b|` +
	`"retCode":100(02|06|16)\b|EService:|EAPI:(Rate limit|Invalid nonce)|REQUEST_EXPIRED|expired timestamp|` +
	`gateway-internal-error|rate-too-many-requests`)

// isTemporary reports whether the bot tries again in its next round. It takes any other error for an invalid order.
func (r botReply) isTemporary() bool {
	return r.status == 0 || r.status == http.StatusTooManyRequests || r.status >= 500 || tryAgain.MatchString(r.body)
}

// send fills in a request, signs it and sends it.
func (b *twinBot) send(c *call, o order) botReply {
	time.Sleep(botLatency)
	return b.sendRequest(c, b.requestFor(c, o))
}

// isSigned leaves out Hyperliquid's reads, which are public.
func (c *call) isSigned() bool { return c.At != "POST /info" }

func (b *twinBot) requestFor(c *call, o order) request {
	e, own := *b.exchange, strings.NewReplacer("$nonce", fmt.Sprint(time.Now().UnixMilli()), "$user", b.user) // twins use the same one
	fill := func(tree any) any {
		return mapLeaves(tree, nil, func(_ []string, value any) any {
			if text, isText := value.(string); isText {
				return own.Replace(text)
			}
			return value
		})
	}
	if e.Always = fill(e.Always).(map[string]any); !c.isSigned() {
		e.Always = nil
	}
	return e.newRequest(rand.New(rand.NewPCG(1, 1)), c.At, fill(c.Params), o)
}

func (b *twinBot) sendRequest(c *call, r request) botReply {
	request := b.exchange.encode(r)
	parsed, err := b.exchange.profile.Parse(request)
	if err == nil && c.isSigned() {
		request, err = parsed.Sign(b.fields, time.Now())
	}
	if err != nil {
		b.t.Errorf("markets.yaml: %s: %v", c.At, err)
		return botReply{outcome: malformed}
	}
	request.Header.Set("User-Agent", botUserAgent)
	response, err := b.transport(request)
	if err != nil {
		return botReply{outcome: gateway.Unknown, body: err.Error()}
	}
	body, _ := io.ReadAll(response.Body) // it is in memory
	return botReply{response.StatusCode, cmp.Or(gateway.Outcome(response.Header.Get(gateway.OutcomeHeader)), gateway.Answered), string(bytes.TrimSpace(body))}
}
