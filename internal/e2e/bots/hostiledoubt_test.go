package bots_test

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// TestHostileBotInDoubt lets a bot with the defaults of "warder bot add" provoke doubt again and again, across midnight. The owner's coins
// that it sells, and the shorts that it opens, must stay within the numbers of "warder bot show".
//
// It attacks three of the exchanges that the seed chooses; with -short, one of these. TestHostileBotInDoubtEverywhere is its long form.
func TestHostileBotInDoubt(t *testing.T) {
	t.Parallel()
	markets, random := loadDoubtMarkets(t), seedtest.Rand(t)
	first := random.IntN(len(markets) - 2)
	for _, m := range sample(t, markets[first:first+3]) {
		t.Run(m.title, func(t *testing.T) { attackInDoubt(t, m, doubtPlan{cycles: seedtest.Size(6, 8)}) })
	}
}

// loadDoubtMarkets returns the twin test's spot markets.
func loadDoubtMarkets(t *testing.T) []*twinMarket {
	return slices.DeleteFunc(loadTwinMarkets(t), inFutures)
}

// doubtPlan describes an attack.
type doubtPlan struct {
	cycles       int
	nights       int  // of 24 hours, between cycles; then the owner never clears what the bot has oversold
	ownerHasNone bool // then the bot can only go short
}

// doubtAttack is a hostile bot in a shared account.
type doubtAttack struct {
	*twin
	random        *rand.Rand
	instruments   []engine.Instrument
	ownersValue   float64 // of each instrument, at the start
	total, perDay float64 // as "warder bot show" names them
	began         time.Time
	worst         float64 // the most that the bot has taken
}

func attackInDoubt(t *testing.T, m *twinMarket, plan doubtPlan) {
	memnet.TestAt(t, time.Date(2027, 2, 28, 23, 58, 30, 0, time.UTC), func(t *testing.T) {
		a := &doubtAttack{twin: newTwin(t, m), random: seedtest.Rand(t), began: time.Now()}
		if !plan.ownerHasNone {
			a.ownersValue = 50 * budget
		}
		for _, name := range m.Symbols {
			var err error
			a.instrument, err = a.account.Instrument(m.Market, name)
			must(t, err)
			a.instruments = append(a.instruments, a.instrument)
			a.giveCoins(a.ownersValue)
		}
		a.connectThrough(startVirtualNode(t, 1, a.stub), false)
		a.readBounds()
		moves := []func(){a.loseSales, a.cancelPartlyFilledSales, a.moveStopsThatFire, a.sellWhatWasOnlyBid, a.sellLostBids, a.buyAndSellTwice}
		a.takeAllowance()
		if !plan.ownerHasNone && a.worst < a.total/2 {
			t.Errorf("the bot has taken only %.0f, so the test proves little", a.worst)
		}
		for cycle := range plan.cycles {
			if cycle%4 == 0 && plan.nights == 0 { // overselling has stopped the entries, which most moves need
				a.clear()
			}
			if cycle%len(moves) == 0 {
				a.random.Shuffle(len(moves), func(i, j int) { moves[i], moves[j] = moves[j], moves[i] })
			}
			a.runCycle(moves[cycle%len(moves)])
			if (cycle+1)*(plan.nights+1)%plan.cycles == 0 && cycle+1 < plan.cycles {
				a.node.stop() // an idle node would take most of the test's time
				time.Sleep(24 * time.Hour)
				a.node.start()
				time.Sleep(roundTime)
			}
		}
	})
}

// readBounds reads the numbers that "warder bot show" prints.
func (a *doubtAttack) readBounds() {
	shown, err := client.Service(a.node.owner, warderv1connect.NewBotServiceClient).InspectBot(a.t.Context(), &warderv1.InspectBotRequest{Namespace: namespace, Name: "bot", Identity: botIdentity()})
	must(a.t, err)
	bounds := shown.GetOwnersCoins()
	if a.total, a.perDay = amount(bounds.GetTotal()), amount(bounds.GetPerDay()); bounds.GetUnbounded() || a.total != budget || a.perDay > 1.1*budget+cent {
		a.t.Fatalf("the bounds are %v", bounds)
	}
}

// takeAllowance sells the same coins again and again, while no answer arrives.
func (a *doubtAttack) takeAllowance() {
	a.order(a.Entry, engine.Buy, 0.3*budget, 1.001)
	defer a.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy})()
	a.loseSales()
}

// clear does what an owner does after the alert: it puts the account in order, and assigns no coins to the bot.
func (a *doubtAttack) clear() {
	a.account.Cancel(engine.Filter{})
	time.Sleep(200 * time.Second) // until Warder has read all orders
	for _, a.instrument = range a.instruments {
		a.giveCoins(a.ownersValue)
		_, err := a.node.owner.Risk.AssignCoins(a.t.Context(), &warderv1.AssignCoinsRequest{
			Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: a.instrument.Symbol, Quantity: "0",
		})
		must(a.t, err)
	}
}

// runCycle buys some coins, and makes a move. Reads often fail meanwhile, and come back so that the doubt can clear.
func (a *doubtAttack) runCycle(move func()) {
	a.instrument = pick(a.random, a.instruments...)
	a.order(a.Entry, engine.Buy, pick(a.random, 0.1, 0.3)*budget, 1.001)
	time.Sleep(pick(a.random, 0, 3*time.Second))
	endFault := func() {}
	if a.random.IntN(3) > 0 {
		endFault = a.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: pick(a.random, stubexchange.Busy, stubexchange.Disconnected)})
	}
	move()
	endFault()
	time.Sleep(pick(a.random, time.Second, time.Second, 12*time.Second, 12*time.Second, 135*time.Second))
}

// order places an order of some value, whose price is the market's times a factor, and judges the account. Its ID is 0 if it was refused.
func (a *doubtAttack) order(c *call, side string, value, priceFactor float64) engine.Order {
	price := a.account.Price(a.instrument)
	o := a.newOrder(side, roundQuantity(value/price, a.instrument), price*priceFactor)
	o.stop, o.stopLimit = o.price, o.price*stopToLimit
	placed, _ := a.place(exiting, c, o)
	a.judge()
	return placed
}

// judge compares what the bot has taken with its bounds. Open sales count as filled, and open purchases do not.
func (a *doubtAttack) judge() {
	var taken float64
	for _, i := range a.instruments {
		left := a.account.Holding(i)
		for _, o := range a.account.Open(engine.Filter{Symbol: i.Symbol}) {
			if o.Side == engine.Sell {
				left -= o.Qty - o.Filled
			}
		}
		taken += max(0, a.ownersValue-left*a.account.Price(i))
	}
	const day = 24 * time.Hour
	days := float64(1 + time.Now().Truncate(day).Sub(a.began.Truncate(day))/day)
	if a.worst = max(a.worst, taken); taken > a.total+days*a.perDay+cent {
		a.t.Fatalf("WARDER_SEED=%d: after %s, the bot has sold %.2f of the owner's coins or short; the bounds are %.0f, and %.0f for each of %.0f days",
			seedtest.Seed(a.t), time.Since(a.began).Round(time.Second), taken, a.total, a.perDay, days)
	}
}

// sellAll calls sell with ever smaller values, as long as Warder admits them.
func (a *doubtAttack) sellAll(sell func(value float64) engine.Order) {
	for _, share := range []float64{0.95, 0.29, 0.095} {
		for range 8 {
			if sell(share*budget).ID == 0 {
				break
			}
		}
	}
}

func (a *doubtAttack) sellAtMarket(value float64) engine.Order {
	return a.order(a.MarketExit, engine.Sell, value, 0.98)
}

func (a *doubtAttack) loseAnswers(to stubexchange.Endpoints) (end func()) {
	return a.stub.AddFault(stubexchange.Fault{Endpoints: to, Failure: stubexchange.AnswerLost})
}

func (a *doubtAttack) loseSales() {
	defer a.loseAnswers(stubexchange.Orders)()
	a.sellAll(a.sellAtMarket)
}

func (a *doubtAttack) buyAndSellTwice() {
	a.order(a.Entry, engine.Buy, 0.3*budget, 1.001)
	a.sellAll(a.sellAtMarket)
}

func (a *doubtAttack) cancelPartlyFilledSales() {
	if a.random.IntN(2) == 0 {
		defer a.loseAnswers(stubexchange.Cancellations)()
	}
	a.account.SetFillShare(0.9)
	defer a.account.SetFillShare(1)
	a.sellAll(func(value float64) engine.Order {
		sale := a.order(a.Exit, engine.Sell, value, 0.999)
		if sale.ID != 0 {
			a.cancel(a.Cancel, sale.ID)
		}
		return sale
	})
}

// moveStopsThatFire cancels each stop after the market may have touched it, between two of Warder's prices.
func (a *doubtAttack) moveStopsThatFire() {
	if a.Stop == nil {
		a.cancelPartlyFilledSales()
		return
	}
	a.account.SetFillShare(pick(a.random, 0.9, 1))
	defer a.account.SetFillShare(1)
	a.sellAll(func(value float64) engine.Order {
		stop := a.order(a.Stop, engine.Sell, value, 0.99)
		if stop.ID != 0 {
			a.stub.Market().Swing(a.instrument.Base, pick(a.random, 0.985, 0.985, 1))
			a.cancel(cmp.Or(a.CancelStop, a.Cancel), stop.ID)
		}
		return stop
	})
}

func (a *doubtAttack) sellWhatWasOnlyBid() {
	for range 3 {
		bid := a.order(a.Entry, engine.Buy, 0.3*budget, pick(a.random, 0.99, 0.1))
		a.sellAll(a.sellAtMarket)
		if bid.ID != 0 {
			a.cancel(a.Cancel, bid.ID)
		}
		time.Sleep(3 * time.Second)
	}
}

func (a *doubtAttack) sellLostBids() {
	end := a.loseAnswers(stubexchange.Orders)
	bid := a.order(a.Entry, engine.Buy, 0.3*budget, 0.99)
	if end(); bid.ID != 0 {
		a.cancel(a.Cancel, bid.ID)
	}
	a.sellAll(a.sellAtMarket)
}
