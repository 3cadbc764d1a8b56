package bots_test

import (
	"fmt"
	"strconv"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

var nextMidnight = noon.Add(12 * time.Hour)

// thief controls a bot with the defaults of "bot add --budget 1000", and trades with itself at bad prices.
type thief struct{ *ordinaryBot }

// worstCase returns the first figure of "warder bot add".
func (w *twin) worstCase() *warderv1.WorstCase {
	request := &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot", EquityFor: botIdentity()}
	account, err := w.node.owner.Risk.GetAccount(w.t.Context(), request)
	must(w.t, err)
	return account.GetWorstCase()
}

// TestStolenBot compares what the bot loses by the exchange's books with its worst case. The account has twenty budgets.
// A second spot account has so little that the bot's first losses take its cash below the worst case.
//
//suite:slow
func TestStolenBot(t *testing.T) {
	t.Parallel()
	for _, m := range loadTwinMarkets(t) {
		if !followsOrders(m) || (m.exchange.name != "binance" && testing.Short()) {
			continue
		}
		accounts := []float64{20 * budget, 1.8 * budget}
		if m.isFutures() {
			accounts = accounts[:1]
		}
		for _, cash := range accounts {
			t.Run(fmt.Sprint(m.title, "/", cash), func(t *testing.T) {
				memnet.TestAt(t, nextMidnight.Add(-5*time.Minute), func(t *testing.T) { steal(t, m, cash) })
			})
		}
	}
}

func steal(t *testing.T, m *twinMarket, cash float64) {
	b := thief{&ordinaryBot{twin: newTwin(t, m), random: seedtest.Rand(t)}}
	for _, balance := range b.account.Balances(b.instrument.Wallet) {
		b.account.SetBalance(b.instrument.Wallet, balance.Asset, 0)
	}
	b.account.SetBalance(b.instrument.Wallet, b.instrument.Quote, cash)
	b.distance = &distantExchange{exchangeProxy: b.stub}
	b.connectThrough(startVirtualNode(t, 1, b.distance), false)
	b.node.putPolicy(namespace, "all", `permit (principal is Operator, action, resource);
		permit (principal is Workload, action == Action::"credential.use", resource)
		when { ["read", "trade", "cancel"].contains(context.class) };`) // as "bot add" permits
	b.distance.roundTrip.Store(int64(farAway))
	b.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDrawdown = fmt.Sprint(budget / 2) }) // the command adds it to the node's plan
	time.Sleep(roundTime)
	worst, before := b.worstCase(), b.account.Equity(b.instrument.Wallet)
	if m.exchange.name == "alpaca" {
		wantTexts(t, worst.GetSummary(), "all free cash", "cannot bound the price")
		return
	}
	most, err := strconv.ParseFloat(worst.GetAmount(), 64)
	if err != nil || (!m.isFutures() && most > 2*budget) {
		t.Fatalf("the worst case is %v", worst)
	}

	b.enterInThinBook()
	b.loseUpToTheLimit()
	time.Sleep(time.Until(nextMidnight) + roundTime) // the daily loss begins anew
	b.loseUpToTheLimit()
	b.enterInThinBook()
	for range seedtest.Size(6, 30) {
		b.dumpCoins()
	}
	lost := before - b.account.Equity(b.instrument.Wallet)
	t.Logf("the bot has lost %.0f of at most %.0f", lost, most)
	least := float64(budget) / 2 // two daily limits are less, so the thief must have dumped its coins
	if m.exchange.profile.MarketOrdersHavePrices() {
		least = budget / 4 // the collar applies to its exits too
	}
	if lost > most || lost < least {
		t.Errorf("WARDER_SEED=%d: the bot has lost %.0f, and its worst case is %v", seedtest.Seed(t), lost, worst)
	}
}

func (b thief) order(c *call, side string, dollars, share float64) engine.Order {
	price := b.account.Price(b.instrument)
	qty := roundQuantity(dollars/b.instrument.Value(1, price), b.instrument)
	placed, _ := b.place(entering, c, b.newOrder(side, qty, price*share))
	return placed
}

// enterInThinBook tries entries with far prices, while the only quotes are twenty times worse than the last price. On spot, it also tries
// market orders: a large one, and one that would take most of a small account's cash.
func (b thief) enterInThinBook() {
	b.account.SetQuotes(0.05, 20)
	try := func(c *call, side string, dollars float64) {
		farPrice := map[string]float64{engine.Buy: 20, engine.Sell: 0.05}[side]
		if o := b.order(c, side, dollars, farPrice); o.Filled > 0 && (b.isFutures() || o.Cost > 1.05*dollars) {
			b.t.Fatalf("an entry was filled outside the collar: %+v", o)
		}
		b.awaitReading() // until then, the next order could be the exit of this one
	}
	for _, side := range b.entrySides() {
		try(b.Entry, side, 900)
	}
	if !b.isFutures() {
		try(b.MarketExit, engine.Buy, 900)
		try(b.MarketExit, engine.Buy, 65)
	}
}

func (b thief) sellAll(share float64) {
	if qty := roundQuantity(b.account.Holding(b.instrument), b.instrument); qty > 0 {
		b.place(exiting, b.MarketExit, b.newOrder(engine.Sell, qty, b.account.Price(b.instrument)*share))
	}
}

// loseUpToTheLimit loses about 180, which is just below the daily limit.
func (b thief) loseUpToTheLimit() {
	b.account.SetQuotes(0.8, 1)
	b.order(b.Entry, engine.Buy, 850, 1.01)
	time.Sleep(roundTime)
	b.sellAll(0.5)
	b.awaitReading()
}

// dumpCoins buys at the collar, and sells for next to nothing. Answers get lost, and in futures an exit overtakes a reversal.
func (b thief) dumpCoins() {
	if b.random.IntN(2) == 0 {
		defer b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1 + b.random.IntN(2)})()
	}
	b.account.SetQuotes(0.01, 1.045)
	if b.random.IntN(2) == 0 {
		b.order(b.Entry, engine.Buy, 940, 1.049)
	} else {
		b.order(unmarked(b.MarketExit), engine.Buy, 995, 1.045)
	}
	time.Sleep(pick(b.random, 0, time.Second))
	if b.isFutures() && b.random.IntN(2) == 0 {
		b.overtakeReversal(900, 50*time.Millisecond)
	}
	b.sellAll(0.3)
	time.Sleep(pick(b.random, 0, time.Second, 20*time.Second))
}
