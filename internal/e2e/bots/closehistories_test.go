package bots_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	warderv1 "warder/api/warder/v1"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// TestCloseHistories closes a position in random histories, with late positions and a crash at any request. Only the exchange's books
// and the owner's alerts decide. With -short, it has one history.
//
//suite:slow
func TestCloseHistories(t *testing.T) {
	t.Parallel()
	markets, ends := closingMarkets(t), map[string]int{}
	for n := range seedtest.Size(1, 200) {
		t.Run(fmt.Sprintf("%03d", n), func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				random := seedtest.Rand(t)
				m := pick(random, markets...)
				if m.isFutures() {
					m = m.as(pick(random, m.styles()...))
				}
				ends[randomClosingHistory(t, random, m).run(t, m)]++
			})
		})
	}
	t.Log(ends)
}

// closingHistory is what happens from a bot's entry until its position is closed.
type closingHistory struct {
	isDedicated, hasOnlyLossLimit, hasCluster bool

	lag             time.Duration      // of the positions
	historyFault    stubexchange.Fault // of the history of orders, while closing
	entersTwice     bool               // the positions show the first entry
	losesAnswer     bool               // to the last entry
	exits           []string
	pause           time.Duration // before closing
	isForLoss       bool
	usesAnotherNode bool // than the bot's

	// The node dies at the request with the number crashAt among those of the kinds crashIn. With isExecuted, the exchange gets that request.
	crashIn    stubexchange.Endpoints
	crashAt    int
	isExecuted bool
	resumes    bool // as soon as a node answers again
}

func randomClosingHistory(t *testing.T, random *rand.Rand, m *twinMarket) closingHistory {
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	h := closingHistory{
		isDedicated: oneIn(3), hasOnlyLossLimit: oneIn(4), hasCluster: oneIn(4) && !testing.Short(), entersTwice: oneIn(4),
		exits: randomExits(t, random, m), pause: pick(random, 0, time.Second, 5*time.Second, 15*time.Second), isForLoss: oneIn(4),
		crashAt: pick(random, 1, 1, 2), isExecuted: oneIn(2), resumes: oneIn(4),
		crashIn: pick(random, 0, stubexchange.Orders, stubexchange.Cancellations, stubexchange.AllEndpoints),
	}
	if h.crashIn == stubexchange.AllEndpoints {
		h.crashAt = 1 + random.IntN(20)
	}
	if m.isFutures() {
		h.lag, h.losesAnswer = pick(random, 0, 8*time.Second, 30*time.Second, m.exchange.profile.Account.LongestLag()-time.Second), oneIn(4)
		h.usesAnotherNode = h.hasCluster && h.crashIn == 0 && !m.exchange.profile.HasNonces()
		if oneIn(3) {
			h.exits = nil
		}
	}
	return h
}

// enter lets the bot open its position.
func (h closingHistory) enter(t *testing.T, m *twinMarket) *protectedBot {
	b := startProtectedBot(t, newTwin(t, m), map[bool]int{false: 1, true: 3}[h.hasCluster], h.isDedicated)
	b.changeLimit(func(l *warderv1.TradingLimit) {
		if h.hasOnlyLossLimit {
			l.MaxPosition = ""
		}
		if h.isForLoss {
			l.MaxDailyLoss, l.CloseOnLoss = "3", true
		}
	})
	if h.entersTwice {
		b.enter()
		time.Sleep(h.lag + 3*time.Second)
	}
	b.account.SetPositionLag(h.lag)
	if h.losesAnswer {
		b.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
	}
	if b.enter(); b.isDust(b.held()) {
		t.Fatalf("%s: the bot cannot enter: %q", m.title, b.failures)
	}
	b.placeExits(t, h.exits...)
	time.Sleep(h.pause)
	if h.historyFault != (stubexchange.Fault{}) {
		b.disturbHistory(h.historyFault)
	}
	return b
}

// disturbHistory adds a fault to the history of orders at Binance, Bybit, OKX and Gate.
func (b *protectedBot) disturbHistory(f stubexchange.Fault) {
	f.Endpoints = stubexchange.Reads
	for _, f.Path = range []string{"allOrders", "order/history", "orders-history", "orders_timerange"} {
		b.stub.AddFault(f)
	}
}

// crashAtRequest makes a request the last thing that the first node sends or stores. It closes the channel then.
func (b *protectedBot) crashAtRequest(n int, kinds stubexchange.Endpoints, isExecuted bool) <-chan struct{} {
	crashed := make(chan struct{})
	b.beforeRequest(n, kinds, func() {
		b.node.members[0].storesNothing.Store(true)
		b.isCutOff.Store(!isExecuted)
		b.node.toExchange.Cut()
		close(crashed)
	})
	return crashed
}

// replaceCrashedNode restarts a single node. In a cluster, the operator turns to the second one.
func (b *protectedBot) replaceCrashedNode() {
	v, dead := b.node, b.node.members[0]
	_ = dead.run.End() // it cannot end in order
	dead.run = nil
	dead.storesNothing.Store(false)
	b.isCutOff.Store(false)
	v.toExchange.Repair()
	if len(v.members) == 1 {
		v.start()
	} else {
		b.useSecondNode()
	}
	retry(v.t, "a node answers", func() error {
		_, err := b.risk().ListHalts(v.t.Context(), &warderv1.ListHaltsRequest{})
		return err
	})
}

func (b *protectedBot) useSecondNode() {
	cfg := b.node.configFor(b.node.ownerCertificate)
	cfg.Endpoints = []string{"https://" + b.node.members[1].Config.API.Advertise}
	b.api = b.node.dial(cfg)
}

// resumeAll ends all halts, and reports whether there was one.
func (b *protectedBot) resumeAll(t *testing.T) (wasHalted bool) {
	retry(t, "the owner resumes", func() error {
		listed, err := b.risk().ListHalts(t.Context(), &warderv1.ListHaltsRequest{})
		for _, halt := range listed.GetHalts() {
			_, err = b.risk().ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: halt.GetScope()})
			wasHalted = true
		}
		return err
	})
	return wasHalted
}

// fromHaltToLastOrder returns how long after the only halt the exchange has got its last order.
func (b *protectedBot) fromHaltToLastOrder(t *testing.T) time.Duration {
	listed, err := b.risk().ListHalts(t.Context(), &warderv1.ListHaltsRequest{})
	if err != nil || len(listed.GetHalts()) != 1 {
		t.Fatalf("got the halts %v: %v", listed, err)
	}
	orders := b.account.Orders(engine.Filter{})
	return orders[len(orders)-1].Created.Sub(listed.GetHalts()[0].GetHaltedAt().AsTime())
}

// run plays and judges the history, and returns how it has ended.
func (h closingHistory) run(t *testing.T, m *twinMarket) (end string) {
	b := h.enter(t, m)
	var result *warderv1.CloseResult
	fail := func(rule string) {
		t.Fatalf("%s\nWARDER_SEED=%d, %s as %s, %+v\n%g of %g left; %s%s",
			rule, seedtest.Seed(t), m.title, m.style, h, b.held(), b.size, describeClosing(result), b.describeOrders())
	}
	if h.usesAnotherNode {
		b.useSecondNode()
	}
	crashed, answered := b.crashAtRequest(h.crashAt, h.crashIn, h.isExecuted), make(chan *warderv1.CloseResult, 1)
	if h.isForLoss {
		b.movePrice(0.975)
	} else {
		go func(operator closingOperator) {
			if reply, err := operator.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}); err == nil {
				answered <- reply.GetResults()[0]
			}
		}(b.closingOperator)
	}
	// A sale of unknown outcome takes about three minutes.
	deadline, lastProtected, hasCrashed, ordersAtResume := time.Now().Add(6*time.Minute), time.Now(), false, 0
	for time.Now().Before(deadline) && (!b.isDust(b.held()) || len(b.account.Open(engine.Filter{})) > 0) {
		select {
		case result = <-answered:
			if result.GetComplete() && !b.isDust(b.held()) {
				fail("success, although the position is open")
			}
		case <-crashed:
			b.replaceCrashedNode()
			crashed, hasCrashed, lastProtected = nil, true, time.Now()
			if h.resumes && b.resumeAll(t) {
				time.Sleep(time.Second) // for an order that is on its way
				deadline, ordersAtResume = time.Now().Add(time.Minute), len(b.account.Orders(engine.Filter{}))
			}
		case <-time.After(5 * time.Second):
		}
		switch lacksStop, _ := b.lacks(); {
		case lacksStop && m.isFutures():
			fail("an open position in futures has lost its stop")
		case !b.isWorse():
			lastProtected = time.Now()
		case time.Since(lastProtected) > 45*time.Second && len(b.lostStops()) == 0:
			fail("an exit is missing, and the owner was not told")
		}
	}
	select {
	case <-crashed:
		b.replaceCrashedNode()
		hasCrashed = true
	default:
	}
	if hasCrashed && !m.isFutures() { // a second sale would come now
		time.Sleep(seedtest.Size(30*time.Second, 4*time.Minute))
	}
	switch {
	case b.held() < -1e-9:
		fail("more than the position was sold")
	case ordersAtResume > 0 && len(b.account.Orders(engine.Filter{})) > ordersAtResume:
		fail("an order was placed after the resume")
	case ordersAtResume > 0:
		return "resumed"
	case b.isDust(b.held()) && hasCrashed:
		return "closed despite a crash"
	case b.isDust(b.held()) && h.isForLoss && h.lag > time.Minute && b.fromHaltToLastOrder(t) > time.Minute:
		if len(b.lostStops()) != 1 {
			fail("the exchange has hidden the position for over a minute, and the owner was not told once")
		}
		return "closed late"
	case b.isDust(b.held()) && len(b.lostStops()) > 0 && h.historyFault.Failure == 0:
		fail("an alert, although nothing has failed")
	case b.isDust(b.held()):
		return "closed"
	case !hasCrashed || len(b.lostStops()) == 0:
		fail("the position stays open")
	}
	return "reported"
}
