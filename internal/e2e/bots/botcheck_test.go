package bots_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/proto"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/cli"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

const (
	orderCancelled = warderv1.TestOrderState_TEST_ORDER_STATE_CANCELED
	orderNotPlaced = warderv1.TestOrderState_TEST_ORDER_STATE_NOT_PLACED
	orderMayBeOpen = warderv1.TestOrderState_TEST_ORDER_STATE_MAY_BE_OPEN
)

func hasTestOrder(m *twinMarket) bool { return len(m.exchange.profile.Account.TestOrders) > 0 }

func (w *twin) checks() warderv1connect.BotCheckServiceClient {
	return client.Service(w.node.owner, warderv1connect.NewBotCheckServiceClient)
}

func (w *twin) checkBot() *warderv1.CheckBotResponse {
	w.t.Helper()
	reply, err := w.checks().CheckBot(w.t.Context(), &warderv1.CheckBotRequest{Namespace: namespace, Name: "bot", Identity: botIdentity(), WithShapes: true})
	must(w.t, err)
	return reply
}

func testOrderRequest() *warderv1.PlaceTestOrderRequest {
	return &warderv1.PlaceTestOrderRequest{Namespace: namespace, Name: "bot", Identity: botIdentity(), WithShapes: true}
}

// testOrder expects the order's state, a text in the checklist, and a number of open orders in the exchange's books.
func (w *twin) testOrder(state warderv1.TestOrderState, text string, open int) *warderv1.PlaceTestOrderResponse {
	w.t.Helper()
	reply, err := w.checks().PlaceTestOrder(w.t.Context(), testOrderRequest())
	must(w.t, err)
	if got := len(w.account.Open(engine.Filter{})); reply.GetOrder().GetState() != state || !strings.Contains(checklistText(reply.GetItems()), text) || got != open {
		w.t.Fatalf("want %v, %q and %d open orders; got %d, %v\n%s", state, text, open, got, reply.GetOrder(), checklistText(reply.GetItems()))
	}
	return reply
}

func checklistText(items []*warderv1.CheckItem) (text string) {
	for _, i := range items {
		text += fmt.Sprintf("%s %s: %s\n", i.GetName(), strings.TrimPrefix(i.GetResult().String(), "CHECK_RESULT_"), i.GetDetail())
	}
	return text
}

// ledgerOfBot returns what the limit counts.
func (w *twin) ledgerOfBot() (*warderv1.GetAccountResponse, *warderv1.GetLimitResponse) {
	risk := w.node.owner.Risk
	account, err := risk.GetAccount(w.t.Context(), &warderv1.GetAccountRequest{Namespace: namespace, Name: "bot", Refresh: true})
	must(w.t, err)
	limit, err := risk.GetLimit(w.t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
	must(w.t, err)
	return &warderv1.GetAccountResponse{Positions: account.GetPositions(), Coins: account.GetCoins(), Notices: account.GetNotices(), Loss: account.GetLoss()}, limit
}

func (w *twin) expectNoAlerts() {
	w.t.Helper()
	listed, err := client.Service(w.node.owner, warderv1connect.NewAlertServiceClient).ListAlerts(w.t.Context(), &warderv1.ListAlertsRequest{Namespace: namespace})
	must(w.t, err)
	if len(listed.GetAlerts()) > 0 {
		w.t.Errorf("got the alerts %v", listed.GetAlerts())
	}
}

// emptyShareAccount removes the holdings for which a broker of shares gets no test order.
func (w *twin) emptyShareAccount() {
	if w.exchange.profile.ShareCurrency != "" {
		for _, name := range w.Symbols {
			i, err := w.account.Instrument(w.Market, name)
			must(w.t, err)
			w.account.SetBalance(i.Wallet, i.Base, 0)
		}
	}
}

// Alpaca refuses market and stop sales in a symbol while a bid is open.
func TestTestOrderNeverBlocksAnExit(t *testing.T) {
	forClosingMarkets(t, titled("alpaca-crypto"), func(t *testing.T, w *twin) {
		w.emptyShareAccount()
		w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, 1)
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(time.Minute)
		second := w.secondInstrument()
		if got := w.testOrder(orderCancelled, "has open orders for them: "+w.Symbols[0], 0).GetOrder().GetSymbol(); got != second.Symbol {
			t.Errorf("the bid was for %s", got)
		}
		_, err := w.account.Place(engine.Order{Instrument: second, Side: engine.Buy, Qty: 1, Price: w.account.Price(second) / 2})
		must(t, err)
		w.testOrder(orderNotPlaced, "would refuse market and stop sales", 1)
	})
}

func TestSetUpThatCannotEnterIsNamed(t *testing.T) {
	withNode(t, func(t *testing.T, f *fixture) {
		const tooLarge, tooMany, uncompared = "the smallest order for BTC/USDT:USDT is worth 50, and the limit allows only 20", "coins are worth 30000", "could not compare"
		u := f.newUserAt(t, "bybit")
		u.run(u.addCommand("small", "bybit", "--symbols BTC/USDT:USDT --budget 20"), tooLarge, "NOT READY", "!works")
		u.refuse("bot check small", tooLarge, "has failed: entries")
		u.run("limit set small --observe")
		u.run("bot check small", tooLarge, "has passed")
		u = f.newUserAt(t, "bybit")
		u.run(u.addCommand("partly", "bybit", "--symbols BTC/USDT:USDT,ETH/USDT --budget 20"), tooLarge, "!for ETH", "!NOT READY")
		u.run("bot check partly", tooLarge, "has passed")

		u = f.newUserAt(t, "binance")
		u.run("bot add typo --out DIR/a --adopt BTC/USDT=0.6"+atBinance, tooMany, "cannot enter; if a quantity is wrong", "!"+uncompared)
		u.refuse("bot check typo", tooMany, "warder limit assign trading/typo", "has failed: entries")
		u.run("limit assign typo --identity workload:typo BTC/USDT=0.006")
		u.run("bot check typo", "!cannot enter")
		u = f.newUserAt(t, "binance")
		u.run("bot add full --out DIR/b --dedicated-account" + atBinance)
		u.refuse("bot check full", "the account's coins are worth")

		u = f.newUserAt(t, "binance")
		f.stubs["binance"].AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "v3/account", Failure: stubexchange.Disconnected})
		u.run("bot add unread --out DIR/c --adopt BTC/USDT=0.006"+atBinance, uncompared, "!cannot enter")
	})
}

//suite:slow
func TestCheckBesideARunningBot(t *testing.T) {
	forClosingMarkets(t, hasTestOrder, func(t *testing.T, w *twin) {
		w.emptyShareAccount()
		c := enterWithStop(t, w, 1, false)
		account, limit := w.ledgerOfBot()
		sent := len(w.stub.Requests())
		reply := w.checkBot()
		text := checklistText(reply.GetItems())
		if strings.Contains(text, "FAILED") || strings.Contains(text, "429") || !strings.Contains(text, "open orders OK") || !strings.Contains(text, "prices OK") || strings.Contains(text, "positions OK") != w.isFutures() {
			t.Errorf("got\n%s", text)
		}
		if percent := reply.GetRateLimitPercent(); percent <= 0 || percent > 10 {
			t.Errorf("the readings use %v %% of %s", percent, reply.GetRateLimit())
		}
		if i := slices.IndexFunc(w.stub.Requests()[sent:], func(r stubexchange.Request) bool { return r.Endpoint() > stubexchange.Reads }); i >= 0 {
			t.Errorf("the check has sent %s", w.stub.Requests()[sent+i].RequestURI())
		}

		if w.Market == "shares" { // the bot holds its only symbol
			w.testOrder(orderNotPlaced, "the account holds AAPL", 2)
			return
		}
		time.Sleep(time.Second) // requests take no time here, and Coinbase and Crypto.com allow only a few at once
		placed := w.testOrder(orderCancelled, "cancellation OK", 2)
		orders := w.account.Orders(engine.Filter{})
		last := orders[len(orders)-1]
		price := w.account.Price(last.Instrument)
		if last.ID != c.stop.ID+2 || last.Filled > 0 || last.Price > 0.95*price || last.Price < 0.94*price || last.TimeInForce != engine.PostOnly && w.exchange.name != "alpaca" {
			t.Errorf("at the price %v, the last order is %+v", price, last)
		}
		if value := last.Value(last.Qty, last.Price); value > 110 {
			t.Errorf("the order is worth %v", value)
		}
		var shapes string
		for _, item := range slices.Concat(reply.GetItems(), placed.GetItems()) {
			shapes += strings.ToUpper(fmt.Sprint(item.GetAnswers()))
		}
		for _, private := range []string{w.key.ID, w.instrument.Base, "USDT", "XBT", "10000", "50000", placed.GetOrder().GetClientId()} {
			if strings.Contains(shapes, strings.ToUpper(private)) || !strings.Contains(shapes, "DECIMAL TEXT") {
				t.Errorf("%s is in %s", private, shapes)
			}
		}

		time.Sleep(3 * time.Minute)
		if accountNow, limitNow := w.ledgerOfBot(); !proto.Equal(account, accountNow) || !proto.Equal(limit, limitNow) {
			t.Errorf("before: %v %v\nafter: %v %v", account, limit, accountNow, limitNow)
		}
		if w.trade(moveStop); len(w.failures) > 0 || len(w.stub.UnknownRequests()) > 0 {
			t.Errorf("the bot got %q; unknown requests: %v", w.failures, w.stub.UnknownRequests())
		}
		w.expectNoAlerts()
	})
}

// The profiles and the simulators state the published weights independently.
func TestCheckKnowsTheWeightsOfReadings(t *testing.T) {
	longFormOf(t, TestCheckBesideARunningBot)
	forClosingMarkets(t, hasTestOrder, func(t *testing.T, w *twin) {
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(100*time.Second + time.Second/3) // between the node's own requests
		first := len(w.stub.Requests())
		var orders *warderv1.CheckItem
		for _, orders = range w.checkBot().GetItems() {
			if orders.GetName() == "open orders" {
				break
			}
			first += int(orders.GetRequests())
		}
		percents, highest := map[stubexchange.Pool]float64{}, 0.0
		for _, r := range w.stub.Requests()[first:][:orders.GetRequests()] {
			for _, c := range r.Charges() {
				percents[c.Pool] += 100 * float64(c.Weight) / float64(c.Pool.Limit) * c.Pool.Window.Seconds() / float64(orders.GetIntervalSeconds())
				highest = max(highest, percents[c.Pool])
			}
		}
		if got := orders.GetRateLimitPercent(); got < 0.99*highest || got > 1.01*highest {
			t.Errorf("got %v %%, want the highest of %v", got, percents)
		}
	})
}

// Gate divides some contracts, and Alpaca refuses to buy coins for less than 10 USD.
func TestTestOrderIsTheSmallestThatIsAccepted(t *testing.T) {
	longFormOf(t, TestCheckBesideARunningBot)
	forClosingMarkets(t, titled("gate-futures", "alpaca-crypto"), func(t *testing.T, w *twin) {
		w.account.Set("order_size_min", "0.1")
		w.emptyShareAccount()
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(time.Minute)
		w.testOrder(orderCancelled, "cancellation OK", 0)
		o := w.account.Orders(engine.Filter{})[0]
		if value := o.Value(o.Qty, o.Price); w.isFutures() && o.Qty != 0.1 || !w.isFutures() && (value < 10 || value > 10.2) {
			t.Errorf("the order for %v is worth %v", o.Qty, value)
		}
	})
}

func TestTestOrderInANarrowBand(t *testing.T) {
	longFormOf(t, TestCheckBesideARunningBot)
	forClosingMarkets(t, titled("gate-futures"), func(t *testing.T, w *twin) {
		for _, i := range w.account.Instruments(w.Market) {
			w.stub.SetRules(w.exchange.name, i, engine.Rules{Band: 0.03})
		}
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(time.Minute)
		w.testOrder(orderCancelled, "cancellation OK", 0)
	})
}

func TestTestOrderInOtherModes(t *testing.T) {
	longFormOf(t, TestCheckBesideARunningBot)
	forClosingMarkets(t, func(m *twinMarket) bool {
		return hasTestOrder(m) && m.isFutures() && m.exchange.name != "hyperliquid" || slices.Contains([]string{"okx", "kucoin", "bitget"}, m.exchange.name)
	}, func(t *testing.T, w *twin) {
		if w.isFutures() {
			must(t, w.account.SetHedge(true))
		} else {
			for name, value := range map[string]string{"acctLv": "3", "accountMode": "UNIFIED", "account": "unified"} {
				w.account.Set(name, value)
			}
		}
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		time.Sleep(time.Minute)
		if text := checklistText(w.checkBot().GetItems()); strings.Contains(text, "FAILED") {
			t.Errorf("got\n%s", text)
		}
		w.testOrder(orderCancelled, "cancellation OK", 0)
	})
}

func TestTestOrderIsNeverLeftSilently(t *testing.T) {
	forClosingMarkets(t, hasTestOrder, func(t *testing.T, w *twin) {
		w.emptyShareAccount()
		var afterOrder atomic.Pointer[func()]
		w.stub.LoseAnswer = func(r *stubexchange.Request) bool {
			if r.Endpoint() == stubexchange.Orders {
				if do := afterOrder.Swap(nil); do != nil {
					(*do)()
				}
			}
			return false
		}
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		with := func(f stubexchange.Fault, step func()) {
			time.Sleep(time.Minute)
			defer w.stub.AddFault(f)()
			step()
		}
		with(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost}, func() { w.testOrder(orderCancelled, "no clear answer", 0) })
		with(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected}, func() { w.testOrder(orderMayBeOpen, "has not listed", 0) })
		with(stubexchange.Fault{Endpoints: stubexchange.Cancellations, Failure: stubexchange.Busy, Count: 2}, func() { w.testOrder(orderCancelled, "cancellation OK", 0) })
		with(stubexchange.Fault{Endpoints: stubexchange.Cancellations, Failure: stubexchange.Busy}, func() { w.testOrder(orderMayBeOpen, "MAY BE OPEN", 1) })
		time.Sleep(time.Minute)
		if text := checklistText(w.checkBot().GetItems()); !strings.Contains(text, "earlier test order FAILED") {
			t.Errorf("got\n%s", text)
		}
		time.Sleep(3 * time.Minute)
		w.testOrder(orderCancelled, "cancelled now: 1", 0)

		time.Sleep(time.Minute)
		ctx, leave := context.WithCancel(t.Context())
		afterOrder.Store(new(func() { leave() }))
		_, _ = w.checks().PlaceTestOrder(ctx, testOrderRequest()) // the caller has gone
		if time.Sleep(time.Minute); len(w.account.Open(engine.Filter{})) > 0 || ctx.Err() == nil {
			t.Error("the order has outlasted its caller")
		}
		w.expectNoAlerts()

		afterOrder.Store(new(func() {
			w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected, For: 20 * time.Second})
		}))
		w.testOrder(orderMayBeOpen, "MAY BE OPEN", 0) // cancelled by its ID, but not confirmed
		with(stubexchange.Fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Disconnected}, func() { w.testOrder(orderNotPlaced, "cannot read the open orders", 0) })

		time.Sleep(time.Minute)
		market, coin := w.stub.Market(), w.instrument.Base
		afterOrder.Store(new(func() { market.SetAssetPrice(coin, 0.9*market.AssetPrice(coin)) }))
		if reply, err := w.checks().PlaceTestOrder(t.Context(), testOrderRequest()); err != nil || !strings.Contains(checklistText(reply.GetItems()), "were filled") {
			t.Errorf("after a fill: %v, %v", checklistText(reply.GetItems()), err)
		}
	})
}

func TestTestOrderObeysHaltsAndPolicies(t *testing.T) {
	forClosingMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		w.connectThrough(startVirtualNode(t, 1, w.stub), false)
		risk := w.node.owner.Risk
		for _, scope := range []*warderv1.HaltScope{{Identity: botIdentity()}, {Namespace: namespace, Credential: "bot"}, {Namespace: namespace, Symbol: "BTC/USDT"}} {
			scope.Namespace = namespace
			_, err := risk.HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scope, Reason: "a test", ReduceOnly: true})
			must(t, err)
			want := "halt FAILED"
			if scope.GetSymbol() != "" {
				want = "halt WARNING"
			}
			if w.testOrder(orderNotPlaced, "trading is halted", 0); !strings.Contains(checklistText(w.checkBot().GetItems()), want) {
				t.Error("the checklist lacks the halt")
			}
			_, err = risk.ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: scope})
			must(t, err)
		}
		forbid := func(text string) {
			w.node.putPolicy(namespace, "keep-out", "forbid "+text+";")
			time.Sleep(time.Second)
		}
		forbid(`(principal is Operator, action == Action::"credential.use", resource)`)
		w.testOrder(orderNotPlaced, "was not placed", 0)
		forbid(`(principal is Operator, action == Action::"limit.write", resource)`)
		if _, err := w.checks().PlaceTestOrder(t.Context(), testOrderRequest()); connect.CodeOf(err) != connect.CodePermissionDenied {
			t.Errorf("without limit.write: got %v", err)
		}
		forbid(`(principal is Workload, action == Action::"credential.use", resource)`)
		w.testOrder(orderNotPlaced, "would deny it this order", 0)
		if text := checklistText(w.checkBot().GetItems()); !strings.Contains(text, "forbids the bot") || len(w.account.Orders(engine.Filter{})) > 0 {
			t.Errorf("got %d orders and\n%s", len(w.account.Orders(engine.Filter{})), text)
		}
		forbid(`(principal, action == Action::"credential.use", resource) when { context.class == "cancel" }`) // it must not strand the order
		w.testOrder(orderCancelled, "", 0)

		for _, i := range []engine.Instrument{w.instrument, w.secondInstrument()} {
			_, err := w.account.Place(engine.Order{Instrument: i, Side: engine.Sell, Qty: 0.001})
			must(t, err)
		}
		w.testOrder(orderNotPlaced, "the account is short", 0)
	})
}

func TestBotCheckCommand(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		f := newFixture(t)
		stub := f.stubs["binance"]
		var interrupt atomic.Pointer[context.CancelFunc]
		stub.Intercept = func(r *stubexchange.Request) bool {
			if stop := interrupt.Load(); stop != nil && r.Method == http.MethodPost {
				(*stop)()
			}
			return true
		}
		f.startNode(t)
		u := f.newUserAt(t, "binance")
		u.run("bot add grid --out DIR/a" + atBinance)
		u.run("bot check grid", "open orders", "% of the fullest rate limit (6000 in 60 s", "has passed", "No order was tried")
		u.refuse("bot check nobody", "there is no bot")
		u.refuse("bot check grid --symbol BTC/USDT", "add --test-order")
		u.refuse("bot check grid --report --test-order", "--report has no value")
		u.refuse("bot check grid --test-order --symbol SOL/USDT", "does not allow", "!has passed")

		var result struct {
			Passed    bool
			TestOrder struct{ State, Symbol, ClientID string }
		}
		must(t, json.Unmarshal([]byte(u.run("bot check grid --test-order --symbol ETH/USDT --report DIR/report.json --format json", "!decimal text")), &result))
		if !result.Passed || result.TestOrder.State != orderCancelled.String() || result.TestOrder.Symbol != "ETHUSDT" {
			t.Errorf("got %+v", result)
		}
		u.run("orders search --format json", result.TestOrder.ClientID)
		u.refuse("limit suggest grid", "has accepted no order")
		report, err := os.ReadFile(filepath.Join(u.dir, "report.json"))
		must(t, err)
		if text := string(report); !strings.Contains(text, "/[]/origQty: decimal text") || strings.Contains(text, "ETH") || strings.Contains(text, "grid") {
			t.Errorf("the report is %s", report)
		}

		ctx, stop := context.WithCancel(t.Context())
		interrupt.Store(&stop)
		var out, notes strings.Builder
		cli.Run(ctx, cli.Env{
			Args: strings.Fields("bot check grid --test-order"), Stdin: strings.NewReader(""), Stdout: &out, Stderr: &notes,
			Getenv: func(name string) string { return u.env[name] }, Network: memnet.Of(t),
		})
		if !strings.Contains(notes.String(), "waiting until") || !strings.Contains(out.String(), "then cancelled it") || len(stub.Account("binance").Open(engine.Filter{})) > 0 {
			t.Errorf("after Ctrl-C: %s%s", &out, &notes)
		}

		stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Reads, Path: "openOrders", Failure: stubexchange.Disconnected})
		u.refuse("bot check grid --test-order --report DIR/report.json", "FAILED", "has failed: open orders", "nothing was placed", "wrote the report", "!has passed")
		f.newUserAt(t, "binance") // the old key ends
		u.refuse("bot check grid --format json", `"passed": false`, "has failed: key", "need a key that works")
	})
}
