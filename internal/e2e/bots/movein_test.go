package bots_test

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange/engine"
)

// movingBot has traded without Warder, and moves in with the calls of "warder bot add".
type movingBot struct {
	*twin
	operator closingOperator
	request  *warderv1.PlanBotRequest
	owners   float64 // the owner's coins
}

func newMovingBot(w *twin, owners float64) *movingBot {
	if !w.isFutures() {
		w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, owners)
	}
	w.connectDirectly()
	w.node = startVirtualNode(w.t, 1, w.stub)
	m := &movingBot{twin: w, operator: w.node.closingOperator(), owners: owners, request: &warderv1.PlanBotRequest{
		Namespace: namespace, Name: "bot", Profile: w.exchange.name, Symbols: w.Symbols, Markets: []string{"spot"}, Budget: fmt.Sprint(budget),
	}}
	for name, value := range w.keyFields() {
		m.request.Fields = append(m.request.Fields, &warderv1.SecretField{Name: name, Value: value})
	}
	return m
}

// openTrade lets the bot enter and place its stop, and names its coins for adoption.
func (m *movingBot) openTrade() {
	m.trade(enter)
	m.trade(hold)
	if m.stopID == 0 {
		m.t.Fatalf("the bot has no stop: %q", m.failures)
	}
	m.adopt(m.amount)
	m.owners = m.account.Holding(m.instrument) - m.amount // spare coins may have paid the fee
	time.Sleep(seedtest.Size(roundTime, time.Minute))
}

func (m *movingBot) adopt(qty float64) {
	m.request.Adopt = []*warderv1.AdoptedCoins{{Symbol: m.Symbols[0], Quantity: engine.Format(qty)}}
}

func (m *movingBot) tryPlan(words ...string) (*warderv1.PlanBotResponse, error) {
	request := proto.CloneOf(m.request)
	request.AdoptOrders = words
	return client.Service(m.operator.api, warderv1connect.NewBotServiceClient).PlanBot(m.t.Context(), request)
}

func (m *movingBot) plan(words ...string) *warderv1.PlanBotResponse {
	m.t.Helper()
	plan, err := m.tryPlan(words...)
	must(m.t, err)
	return plan
}

// moveIn stores what a plan says, and returns the number of the orders that the bot has got.
func (m *movingBot) moveIn(plan *warderv1.PlanBotResponse) int {
	m.t.Helper()
	m.connectThrough(m.node, m.request.GetDedicatedAccount())
	for _, coins := range m.request.GetAdopt() {
		_, err := m.operator.risk().AssignCoins(m.t.Context(), &warderv1.AssignCoinsRequest{
			Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: coins.GetSymbol(), Quantity: coins.GetQuantity(),
		})
		must(m.t, err)
	}
	request := &warderv1.AssignOrdersRequest{Namespace: namespace, Name: "bot", Identity: botIdentity()}
	for _, o := range plan.GetOpenOrders() {
		if o.GetAdopted() {
			request.Orders = append(request.Orders, o.GetOrder())
		}
	}
	if len(request.GetOrders()) == 0 {
		return 0
	}
	reply, err := m.operator.risk().AssignOrders(m.t.Context(), request)
	must(m.t, err)
	return len(reply.GetOrders())
}

func (m *movingBot) assign(words ...string) (*warderv1.AssignOrdersResponse, error) {
	return m.operator.risk().AssignOrders(m.t.Context(), &warderv1.AssignOrdersRequest{Namespace: namespace, Name: "bot", Identity: botIdentity(), Select: words})
}

func (m *movingBot) movePrice(factor float64) {
	market := m.stub.Market()
	market.SetAssetPrice(m.instrument.Base, factor*market.AssetPrice(m.instrument.Base))
}

func (m *movingBot) fillStop() {
	m.t.Helper()
	if m.movePrice(1 - stopLoss - 0.003); m.account.Holding(m.instrument)-m.owners > m.amount/100 {
		m.t.Fatalf("the stop has not filled: %+v", m.account.Open(engine.Filter{}))
	}
}

// placeBid lets the bot bid 1 % below the market.
func (m *movingBot) placeBid() engine.Order {
	price := m.account.Price(m.instrument)
	bid, reply := m.place(entering, m.Entry, m.newOrder(engine.Buy, roundQuantity(stake/price, m.instrument), 0.99*price))
	if !bid.IsOpen() {
		m.t.Fatalf("the bid does not rest: %s", reply.body)
	}
	return bid
}

// expectCoins waits for some readings, and checks that the bot has these coins, and that the owner is told nothing.
func (m *movingBot) expectCoins(want float64) {
	m.t.Helper()
	time.Sleep(seedtest.Size(90*time.Second, 5*time.Minute))
	account, _ := m.ledgerOfBot()
	var got float64
	for _, c := range account.GetCoins() {
		qty, _ := strconv.ParseFloat(c.GetQuantity(), 64)
		if got += qty; c.GetOversold()+c.GetInDoubt()+c.GetUnconfirmedValue() != "" {
			m.t.Errorf("the coins are in doubt: %v", c)
		}
	}
	if math.Abs(got-want)*m.account.Price(m.instrument) > stake/100.0 || len(account.GetNotices()) > 0 {
		m.t.Errorf("want %g coins and no notice; got %v", want, account)
	}
}

// closeBot checks that closing leaves exactly the owner's coins and orders.
func (m *movingBot) closeBot(ownersOrders int) {
	m.t.Helper()
	m.operator.close(scopeOfBot(), true)
	left := m.account.Holding(m.instrument) - m.owners
	if open := m.account.Open(engine.Filter{}); left < -1e-9 || left*m.account.Price(m.instrument) > stake/100.0 || len(open) != ownersOrders {
		m.t.Errorf("after closing, the account has %g more coins than the owner's, and %d open orders", left, len(open))
	}
}

func expectError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}

func TestMovedInStopTakesTheAdoptedCoins(t *testing.T) {
	cases := map[string]struct {
		owners                       float64
		fillsDuringPlan, isDedicated bool
	}{
		"beside the owner's coins": {owners: 3}, "without other coins": {},
		"between the plan and the adoption": {owners: 3, fillsDuringPlan: true}, "in a dedicated account": {isDedicated: true},
	}
	for name, c := range quick(t, cases, "beside the owner's coins", "between the plan and the adoption") {
		t.Run(name, func(t *testing.T) {
			forClosingMarkets(t, followsSpot, func(_ *testing.T, w *twin) {
				m := newMovingBot(w, c.owners)
				if m.openTrade(); c.isDedicated {
					m.request.Adopt, m.request.DedicatedAccount, m.owners = nil, true, 0
				}
				plan := m.plan()
				if c.fillsDuringPlan {
					m.fillStop()
				}
				if got := m.moveIn(plan); got != 1 {
					m.t.Fatalf("the bot has got %d orders of %v", got, plan.GetOpenOrders())
				}
				if !c.fillsDuringPlan {
					m.expectCoins(m.amount)
					m.fillStop()
				}
				m.expectCoins(0)
				m.amount, m.stopID = 0, 0
				if m.trade(enter); m.amount == 0 {
					m.t.Errorf("the bot cannot enter again: %q", m.failures)
				}
				m.closeBot(0)
			})
		})
	}
}

func TestMovedInStopCanBeReplacedAndClosed(t *testing.T) {
	forClosingMarkets(t, followsSpotStops, func(_ *testing.T, w *twin) {
		m := newMovingBot(w, 3)
		m.openTrade()
		m.account.Rest(engine.Order{Instrument: m.instrument, Side: engine.Sell, Qty: m.amount, Price: 2 * m.account.Price(m.instrument)})
		if got := m.moveIn(m.plan()); got != 1 {
			m.t.Fatalf("the bot has got %d orders, although its coins cover one", got)
		}
		m.movePrice(1.02)
		if m.trade(moveStop); m.stopID == 0 || len(m.failures) > 0 {
			m.t.Errorf("the bot cannot replace its stop: %q", m.failures)
		}
		m.closeBot(1)
	})
}

func TestMovedInPurchaseIsTheBotsIfTheOperatorSaysSo(t *testing.T) {
	for _, when := range sample(t, []string{"with the bot", "later", "never"}) {
		t.Run(when, func(t *testing.T) {
			forClosingMarkets(t, followsSpot, func(t *testing.T, w *twin) {
				m := newMovingBot(w, 3)
				bid := m.placeBid()
				time.Sleep(seedtest.Size(roundTime, time.Minute))
				plan := m.plan(map[string][]string{"with the bot": {"all"}}[when]...)
				if m.moveIn(plan); len(plan.GetOpenOrders()) != 1 {
					t.Fatalf("the plan lists %v", plan.GetOpenOrders())
				}
				if when == "later" {
					_, err := m.assign(plan.GetOpenOrders()[0].GetOrder().GetId())
					must(t, err)
				}
				time.Sleep(seedtest.Size(roundTime, time.Minute))
				if m.movePrice(0.985); when == "never" {
					m.owners = m.account.Holding(m.instrument)
					m.expectCoins(0)
					m.closeBot(0)
					return
				}
				m.amount = bid.Qty
				if m.trade(hold); m.stopID == 0 || len(m.failures) > 0 {
					t.Errorf("the bot cannot place its stop: %q", m.failures)
				}
				m.expectCoins(bid.Qty)
				m.closeBot(0)
			})
		})
	}
}

func TestMovedInPairNeedsItsCoinsOnce(t *testing.T) {
	cases := map[string]float64{"the stop fills": 0.945, "the target fills": 1.06, "it is closed": 1}
	for name, factor := range quick(t, cases, "the stop fills") {
		t.Run(name, func(t *testing.T) {
			forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
				const qty = 0.004
				m := newMovingBot(w, 3+qty)
				m.owners = 3
				price := m.account.Price(m.instrument)
				_, err := m.account.PlaceOCO(
					engine.Order{Instrument: m.instrument, Side: engine.Sell, Qty: qty, Price: 0.94 * price, Trigger: 0.95 * price, When: engine.StopLoss(engine.Sell)},
					engine.Order{Instrument: m.instrument, Side: engine.Sell, Qty: qty, Price: 1.05 * price})
				must(t, err)
				m.adopt(qty)
				if got := m.moveIn(m.plan()); got != 2 {
					t.Fatalf("the bot has got %d orders of the pair", got)
				}
				m.expectCoins(qty)
				if m.movePrice(factor); factor != 1 {
					m.expectCoins(0)
				}
				m.closeBot(0)
			})
		})
	}
}

func TestMovedInGrid(t *testing.T) {
	if testing.Short() {
		t.Skip("it closes hundreds of orders")
	}
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		const levels, qty = 150, 0.00002
		m := newMovingBot(w, 3+levels*qty)
		m.owners = 3
		price := m.account.Price(m.instrument)
		for i := range levels {
			for side, sign := range map[string]float64{engine.Buy: -1, engine.Sell: 1} {
				m.account.Rest(engine.Order{Instrument: m.instrument, Side: side, Qty: qty, Price: math.Round(price * (1 + sign*float64(i+1)/1000))})
			}
		}
		_, err := m.tryPlan("all")
		expectError(t, err, "--adopt BTCUSDT=0.003")
		_, err = m.tryPlan("100000")
		expectError(t, err, "neither the ID nor the symbol")
		if got := m.moveIn(m.plan("none")); got != 0 {
			t.Errorf("the bot has got %d of the owner's orders", got)
		}
		_, err = m.assign("BTC/USDT")
		expectError(t, err, "BTCUSDT=0.003")

		_, err = m.operator.risk().AssignCoins(t.Context(), &warderv1.AssignCoinsRequest{Namespace: namespace, Name: "bot", Identity: botIdentity(), Symbol: "BTCUSDT", Quantity: "0.003"})
		must(t, err)
		for range 2 {
			if reply, err := m.assign("all"); err != nil || len(reply.GetOrders()) != 2*levels {
				t.Fatalf("the bot has got %d orders: %v", len(reply.GetOrders()), err)
			}
		}
		m.movePrice(0.9695)
		m.expectCoins((levels + 30) * qty)
		m.closeBot(0)
	})
}

func TestNoOrdersMoveInWhereWarderFollowsNone(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		m := newMovingBot(w, 0)
		m.request.DedicatedAccount = true
		m.request.Profile, m.request.Markets = "bitstamp", nil
		_, err := m.tryPlan("all")
		if expectError(t, err, "cannot find out what a spot order fills"); m.plan().GetListsOpenOrders() {
			t.Error("the plan claims to list the open orders")
		}
	})
}

func TestOpenFuturesOrdersNeedNoAdoption(t *testing.T) {
	longFormOf(t, TestOpenOrdersAreSeenAndCancelled)
	forClosingMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		m := newMovingBot(w, 0)
		m.request.Markets = []string{"futures"}
		m.placeBid()
		if plan := m.plan("all"); m.moveIn(plan) != 0 || len(plan.GetOpenOrders()) > 0 {
			t.Errorf("the plan lists %v", plan.GetOpenOrders())
		}
		for _, step := range []string{"open", "filled"} {
			time.Sleep(2 * time.Minute)
			if account, _ := m.ledgerOfBot(); len(account.GetPositions()) != 1 || account.GetPositions()[0].GetValue() == "0" {
				t.Errorf("the %s order counts as %v", step, account.GetPositions())
			}
			m.movePrice(0.985)
		}
		m.closeBot(0)
	})
}
