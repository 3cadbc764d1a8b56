package bots_test

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/api/warder/v1/warderv1connect"
	"warder/daemon/exchange/catalog"
	"warder/internal/testkit/memnet"
	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// closingOperator closes positions at a virtual node.
type closingOperator struct {
	t   *testing.T
	api *client.Client
}

func (v *virtualNode) closingOperator() closingOperator {
	return closingOperator{v.t, v.owner}
}

func (o closingOperator) risk() warderv1connect.RiskServiceClient {
	return o.api.Risk
}

func (o closingOperator) call(request *warderv1.ClosePositionsRequest) (*warderv1.ClosePositionsResponse, error) {
	return client.Service(o.api, warderv1connect.NewCloseServiceClient).ClosePositions(o.t.Context(), request)
}

// close checks that the result for one credential is complete or not, and has all of the texts.
func (o closingOperator) close(scope *warderv1.HaltScope, isComplete bool, texts ...string) {
	o.t.Helper()
	o.expect(&warderv1.ClosePositionsRequest{Scope: scope}, isComplete, texts...)
}

func (o closingOperator) expect(request *warderv1.ClosePositionsRequest, isComplete bool, texts ...string) {
	o.t.Helper()
	reply, err := o.call(request)
	if err != nil || len(reply.GetResults()) != 1 {
		o.t.Errorf("%v: got %v, %v", request, reply, err)
		return
	}
	result := reply.GetResults()[0]
	if result.GetComplete() != isComplete || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(result.String(), text) }) {
		result.NotCovered = nil
		o.t.Errorf("got %v\nwant complete=%t with %q", result, isComplete, texts)
	}
}

// changeLimit changes the limit of the credential "bot".
func (o closingOperator) changeLimit(change func(*warderv1.TradingLimit)) {
	o.t.Helper()
	stored, err := o.risk().GetLimit(o.t.Context(), &warderv1.GetLimitRequest{Namespace: namespace, Name: "bot"})
	must(o.t, err)
	change(stored.GetLimit())
	_, err = o.risk().SetLimit(o.t.Context(), &warderv1.SetLimitRequest{Limit: stored.GetLimit()})
	must(o.t, err)
}

func scopeOfBot() *warderv1.HaltScope {
	return &warderv1.HaltScope{Namespace: namespace, Credential: "bot", Identity: botIdentity()}
}

// closingAccount is a kind of account at an exchange, with the simulator's markets in which it gets positions.
type closingAccount struct {
	exchange, markets string
	setting, value    string
	canHedge          bool
}

// TestCloseEveryMarket closes a long and a short position in each market with position limits, in each kind of account and in both modes.
// With -short, it has two exchanges.
//
//suite:slow
func TestCloseEveryMarket(t *testing.T) {
	t.Parallel()
	accounts := []closingAccount{
		{"binance", "um cm", "", "", true}, {"bybit", "linear inverse", "", "", true}, {"gate", "usdt", "", "", true},
		{"okx", "SWAP FUTURES", "acctLv", "2", true}, {"okx", "SWAP", "acctLv", "4", false},
		{"bitget", "USDT-FUTURES USDC-FUTURES COIN-FUTURES", "account", "classic", true}, {"bitget", "USDT-FUTURES USDC-FUTURES COIN-FUTURES", "account", "unified", true},
		{"kucoin", "futures", "accountMode", "CLASSIC", true}, {"kucoin", "futures", "accountMode", "UNIFIED", true},
		{"kraken", "margin", "", "", false}, {"kraken-futures", "futures", "", "", false}, {"hyperliquid", "perpetuals", "", "", false},
		{"oanda", "cfd", "", "", false}, {"ig", "cfd", "", "", false},
	}
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "binance", "bybit", "gate", "okx", "bitget", "kucoin", "kraken", "kraken-futures", "hyperliquid", "oanda", "ig")
		for _, a := range seedtest.Size(accounts[:2], accounts) {
			for _, isHedged := range slices.Compact([]bool{false, a.canHedge}) {
				title, books := fmt.Sprintf("%v, hedged %t", a, isHedged), stub.Account(a.exchange)
				books.SetStrict()
				books.Set(a.setting, a.value)
				if err := books.SetHedge(isHedged); err != nil {
					t.Errorf("%s: %v", title, err)
					continue
				}
				for _, side := range []string{engine.Buy, engine.Sell} {
					if a.value == "unified" { // its history lists the earlier closing orders like entries, which could be late positions
						time.Sleep(2 * time.Minute)
					}
					for _, i := range books.Instruments(strings.Fields(a.markets)...) {
						orders := []engine.Order{{Instrument: i, Side: side, Qty: 3}}
						if isHedged {
							orders = []engine.Order{{Instrument: i, Side: engine.Buy, Qty: 3, PositionSide: engine.Long}, {Instrument: i, Side: engine.Sell, Qty: 2, PositionSide: engine.Short}}
						}
						for _, o := range orders {
							_, err := books.Place(o)
							must(t, err)
						}
						books.Rest(engine.Order{Instrument: i, Side: engine.Buy, Qty: 1, Price: books.Price(i) / 2, PositionSide: orders[0].PositionSide})
					}
					before := len(books.Orders(engine.Filter{}))
					operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: a.exchange}, true, "CLOSED")
					if positions, open := books.Positions(), books.Open(engine.Filter{}); len(positions)+len(open) > 0 {
						t.Errorf("%s: %d positions and %d orders are left", title, len(positions), len(open))
					}
					for _, o := range books.Orders(engine.Filter{})[before:] {
						if !o.Reduces() {
							t.Errorf("%s: the order for %s could have opened a position", title, o.Symbol)
						}
					}
					time.Sleep(5 * time.Second) // for the rate limits
				}
			}
		}
		if unknown := stub.UnknownRequests(); len(unknown) > 0 {
			t.Errorf("the simulator does not know %v", unknown)
		}
	})
}

// startClosingNode starts a node that has a credential without a limit for each exchange, under the exchange's name.
func startClosingNode(t *testing.T, exchanges ...string) (*stubexchange.Server, closingOperator) {
	time.Sleep(time.Until(noon))
	key, err := stubexchange.NewKey()
	must(t, err)
	stub, err := stubexchange.New(key)
	must(t, err)
	for asset, price := range map[string]float64{"EUR": 1.1, "XAU": 2000, "MSFT": 400, "ES": 5000} {
		stub.Market().SetAssetPrice(asset, price)
	}
	profiles, err := catalog.Builtin()
	must(t, err)
	operator := startVirtualNode(t, 1, stub).closingOperator()
	for _, name := range exchanges {
		profile, err := profiles.Get(name)
		must(t, err)
		fields := (&twin{twinBot: &twinBot{twinMarket: &twinMarket{exchange: &exchange{name: name}}}, key: key}).keyFields()
		if profile.NamesAccount() {
			fields["account_id"] = []byte(stubexchange.AccountID(name))
			if name == "ig" {
				fields["username"], fields["password"] = []byte(key.Passphrase), fields["secret"]
			}
			if name == "ig" || name == "oanda" {
				delete(fields, "secret")
			}
		}
		request := &warderv1.PutCredentialRequest{Namespace: namespace, Name: name, Profile: name}
		if e := profile.DefaultEnvironment(); e != nil {
			request.Environment = e.Name
		}
		for field, value := range fields {
			request.Fields = append(request.Fields, &warderv1.SecretField{Name: field, Value: value})
		}
		if _, err = operator.api.Credentials.PutCredential(t.Context(), request); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if profile.NeedsPerson() {
			operator.logIn(stub, name)
		}
	}
	return stub, operator
}

// logIn does what a person does in a browser, for the credential with a broker's name.
func (o closingOperator) logIn(stub *stubexchange.Server, name string) {
	logins := client.Service(o.api, warderv1connect.NewBrokerLoginServiceClient)
	begun, err := logins.BeginBrokerLogin(o.t.Context(), &warderv1.BeginBrokerLoginRequest{Namespace: namespace, Name: name})
	must(o.t, err)
	redirect, err := stub.Logins(name).Authorize(begun.GetAuthorizationUrl())
	must(o.t, err)
	address, err := url.Parse(redirect)
	must(o.t, err)
	_, err = logins.FinishBrokerLogin(o.t.Context(), &warderv1.FinishBrokerLoginRequest{
		Namespace: namespace, Name: name, RedirectUrl: begun.GetRedirectUrl(), State: begun.GetState(), Code: address.Query().Get("code"),
	})
	must(o.t, err)
}

// TestCloseAssignedCoins sells coins in the kinds of accounts for which the twin bot has no requests.
func TestCloseAssignedCoins(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "okx", "bitget", "kucoin", "schwab", "tradestation")
		for _, a := range []closingAccount{
			{"okx", "SPOT", "acctLv", "3", false}, {"bitget", "SPOT", "account", "unified", false}, {"kucoin", "spot", "accountMode", "UNIFIED", false},
			{exchange: "schwab", markets: "shares"}, {exchange: "tradestation", markets: "shares"},
		} {
			books := stub.Account(a.exchange)
			books.SetStrict()
			books.Set(a.setting, a.value)
			i := books.Instruments(a.markets)[0]
			_, err := operator.risk().AssignCoins(t.Context(), &warderv1.AssignCoinsRequest{Namespace: namespace, Name: a.exchange, Identity: botIdentity(), Symbol: i.Symbol, Quantity: "3"})
			if err != nil {
				t.Errorf("%s: %v", a.exchange, err)
			}
			for range 2 {
				operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: a.exchange}, true)
				if left := books.Holding(i); left != 7 {
					t.Errorf("%s: %g of 10 coins are left, want the owner's 7", a.exchange, left)
				}
			}
		}
	})
}

// At these brokers, the stop of a short position blocks its shares.
func TestCloseShortShares(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "schwab", "tradestation")
		refuses := refuseNextOrder(stub, http.StatusBadRequest)
		for _, name := range []string{"schwab", "tradestation"} {
			books, scope := stub.Account(name), &warderv1.HaltScope{Namespace: namespace, Credential: name}
			i := books.Instruments("shares")[0]
			books.SetBalance(i.Wallet, i.Base, -5)
			books.Rest(engine.Order{Instrument: i, Side: engine.Buy, Qty: 5, Trigger: 220, Extra: map[string]string{
				"action": "BUYTOCOVER", "instruction": "BUY_TO_COVER", "orderType": "STOP", "OrderType": "StopMarket",
			}})
			refuses.Store(true)
			operator.close(scope, false, "FAILED", "the stop at 220 is back")
			if open := books.Open(engine.Filter{}); len(open) != 1 || open[0].Trigger != 220 || open[0].Qty != 5 || open[0].Extra["action"] != "BUYTOCOVER" {
				t.Errorf("%s: these orders are open: %+v", name, open)
			}
			operator.close(scope, true, "CLOSED")
			if held, open := books.Holding(i), books.Open(engine.Filter{}); held != 0 || len(open) > 0 {
				t.Errorf("%s: %g shares and %d orders are left", name, held, len(open))
			}
		}
	})
}

func refuseNextOrder(stub *stubexchange.Server, status int) *atomic.Bool {
	refuses := &atomic.Bool{}
	stub.Answer = func(r *stubexchange.Request) *stubexchange.Response {
		if r.Endpoint() == stubexchange.Orders && refuses.Swap(false) {
			return &stubexchange.Response{Status: status, Body: map[string]any{"message": "not now"}}
		}
		return nil
	}
	return refuses
}

func TestCloseSaysWhereItCannotWork(t *testing.T) {
	t.Parallel()
	memnet.Test(t, func(t *testing.T) {
		stub, operator := startClosingNode(t, "deribit", "tradestation", "kucoin")
		operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: "deribit"}, false, "cannot close positions at Deribit")

		books := stub.Account("tradestation")
		future := books.Instruments("futures")[0]
		_, err := books.Place(engine.Order{Instrument: future, Side: engine.Buy, Qty: 1})
		must(t, err)
		books.Rest(engine.Order{Instrument: future, Side: engine.Sell, Qty: 1, Trigger: 4000, Extra: map[string]string{"action": "SELL", "type": "STOP"}})
		operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: "tradestation"}, false, "no order that can only reduce", "stay open")
		if len(books.Positions()) != 1 || len(books.Open(engine.Filter{})) != 1 {
			t.Error("a future that Warder cannot close has changed, or has lost its stop")
		}

		_, err = operator.risk().SetLimit(t.Context(), &warderv1.SetLimitRequest{Limit: &warderv1.TradingLimit{Namespace: namespace, Name: "kucoin", Markets: []string{"margin"}}})
		must(t, err)
		operator.close(&warderv1.HaltScope{Namespace: namespace, Credential: "kucoin"}, false, "in the market margin")
	})
}

// closingTwin is a bot that holds a long position with a stop, and has a bid.
type closingTwin struct {
	*twin
	closingOperator
	stop engine.Order
}

// ownersCoins are in each shared spot account.
const ownersCoins = 2

// forClosingMarkets runs a test in virtual time for each selected market. With -short, the seed chooses one of them.
func forClosingMarkets(t *testing.T, selects func(*twinMarket) bool, test func(*testing.T, *twin)) {
	t.Parallel()
	markets := slices.DeleteFunc(loadTwinMarkets(t), func(m *twinMarket) bool { return len(m.exchange.profile.Account.Closing.Orders) == 0 || !selects(m) })
	for _, m := range sample(t, markets) {
		t.Run(m.title, func(t *testing.T) {
			memnet.TestAt(t, noon, func(t *testing.T) {
				test(t, newTwin(t, m))
			})
		})
	}
}

func titled(titles ...string) func(*twinMarket) bool {
	return func(m *twinMarket) bool { return slices.Contains(titles, m.title) }
}

// enterWithStop lets the bot enter, and place a stop and a bid. Where the exchange has no stops, a take-profit holds the coins.
func enterWithStop(t *testing.T, w *twin, members int, isDedicated bool) closingTwin {
	if !w.isFutures() {
		w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, map[bool]float64{false: ownersCoins, true: 0.001}[isDedicated])
	}
	w.connectThrough(startVirtualNode(t, members, w.stub), isDedicated)
	for _, do := range []instruction{enter, hold} {
		time.Sleep(roundTime)
		w.trade(do)
	}
	if w.Stop == nil {
		w.stopID = w.mustPlace(takingProfit, w.Exit, w.sale(1)).ID
	}
	w.place(entering, w.Entry, w.newOrder(engine.Buy, w.amount, w.account.Price(w.instrument)*0.97))
	stop, _ := w.account.Find(engine.Filter{ID: w.stopID})
	if open := w.account.Open(engine.Filter{}); len(open) != 2 || !stop.IsOpen() {
		t.Fatalf("the bot has %d orders: %q", len(open), w.failures)
	}
	time.Sleep(seedtest.Size(roundTime, 30*time.Second))
	return closingTwin{w, w.node.closingOperator(), stop}
}

// check compares the position, without the owner's coins, and the number of the open orders. Spot positions may differ by dust.
func (c closingTwin) check(step string, position, owners float64, orders int) {
	c.twin.t.Helper()
	held, open := c.account.Holding(c.instrument)-owners, c.account.Open(engine.Filter{})
	if held < -1e-9 || math.Abs(held-position) > c.stop.Qty/100 || len(open) != orders {
		c.twin.t.Errorf("%s: the position is %g, want %g; %d orders are open, want %d", step, held, position, len(open), orders)
	}
}

// checkStopIsOpen checks that the first stop, or one like it, protects the position.
func (c closingTwin) checkStopIsOpen(step string) {
	c.twin.t.Helper()
	isStop := func(o engine.Order) bool { return o.Trigger > 0 || (c.Stop == nil && o.Price == c.stop.Price) }
	stops := c.account.Open(engine.Filter{Match: isStop})
	if len(stops) != 1 || stops[0].Trigger != c.stop.Trigger || stops[0].Price != c.stop.Price || stops[0].When != c.stop.When ||
		stops[0].Qty > c.stop.Qty || stops[0].Qty < 0.99*c.stop.Qty {
		c.twin.t.Errorf("%s: got the stops %+v, want one like %+v", step, stops, c.stop)
	}
}

//suite:slow
func TestCloseSpot(t *testing.T) {
	forClosingMarkets(t, func(m *twinMarket) bool { return !m.isFutures() }, func(t *testing.T, w *twin) {
		// The exchange refuses a sale in its own words if the coins are gone. Shares can be sold short.
		var hidesCoins atomic.Bool
		var hidden atomic.Pointer[float64]
		refuses := refuseNextOrder(w.stub, http.StatusForbidden)
		w.stub.Intercept = func(r *stubexchange.Request) bool {
			if coins := hidden.Swap(nil); coins != nil {
				w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, *coins)
			}
			if r.Endpoint() == stubexchange.Orders && hidesCoins.Swap(false) {
				hidden.Store(new(w.account.Holding(w.instrument)))
				w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, 0)
			}
			return true
		}
		c := enterWithStop(t, w, 1, false)
		owners := w.account.Rest(engine.Order{Instrument: w.instrument, Side: engine.Sell, Qty: 1, Price: 2 * w.account.Price(w.instrument)})

		c.expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, true, "PLANNED", "other orders for the symbol stay open")
		c.check("after a dry run", c.stop.Qty, ownersCoins, 3)

		cmp.Or(map[string]*atomic.Bool{"shares": refuses}[w.Market], &hidesCoins).Store(true)
		c.close(scopeOfBot(), false, "FAILED", "is back")
		c.check("after a refused sale", c.stop.Qty, ownersCoins, 2)
		c.checkStopIsOpen("after a refused sale")

		time.Sleep(time.Minute)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Cancellations, Failure: stubexchange.AnswerLost, Count: 1})
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		for range 2 {
			c.close(scopeOfBot(), true)
			c.check("after lost answers", 0, ownersCoins, 1)
			time.Sleep(time.Minute)
		}
		if o, _ := w.account.Find(engine.Filter{ID: owners.ID}); !o.IsOpen() {
			t.Error("the owner's order was cancelled")
		}
		w.amount, w.stopID = 0, 0
		if w.trade(enter); w.amount > 0 {
			t.Error("the bot could enter again")
		}
		if unknown := w.stub.UnknownRequests(); len(unknown) > 0 {
			t.Errorf("the simulator does not know %v", unknown)
		}
	})
}

// A sale that has not arrived could still do so. Neither a repeat nor the stop may sell the same coins until that is ruled out.
//
//suite:slow
func TestCloseWithASaleInDoubt(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Disconnected, Count: 1})
		c.close(scopeOfBot(), false, "IN_DOUBT", "IS NOT BACK", "keeps trying")
		c.close(scopeOfBot(), false, "IN_DOUBT")
		c.check("in doubt", c.stop.Qty, ownersCoins, 0)
		time.Sleep(200 * time.Second) // the request's validity and the exchange's lag
		c.checkStopIsOpen("after the doubt")
		c.close(scopeOfBot(), true, "DUST")
		c.check("at the end", 0, ownersCoins, 0)
	})
}

func TestCloseKeepsTheStopIfNoSaleIsPossible(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		for path, text := range map[string]string{"exchangeInfo": "lot size", "openOrders": "may be open"} {
			end := w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.AllEndpoints, Path: path, Failure: stubexchange.Busy})
			c.close(scopeOfBot(), false, text)
			if o, _ := w.account.Find(engine.Filter{ID: c.stop.ID}); !o.IsOpen() || w.account.Holding(w.instrument) < ownersCoins+0.99*c.stop.Qty {
				t.Errorf("without %s, the stop was cancelled, or its coins were sold", path)
			}
			end()
		}
	})
}

func TestCloseADedicatedAccount(t *testing.T) {
	forClosingMarkets(t, titled("bybit-spot", "kraken-spot", "okx-spot"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, true)
		second := w.secondInstrument()
		w.account.SetBalance(second.Wallet, second.Base, 0.1)
		w.account.SetBalance(second.Wallet, "SOL", 5) // not on the limit
		w.account.Rest(engine.Order{Instrument: second, Side: engine.Sell, Qty: 0.1, Price: 9000})
		c.close(scopeOfBot(), true)
		c.check("after closing", 0, 0, 0)
		if left, other := w.account.Holding(second), w.account.Holding(engine.Instrument{Wallet: second.Wallet, Base: "SOL"}); left != 0 || other != 5 {
			t.Errorf("%g of the limit's second coin are left, and %g of another one", left, other)
		}
	})
}

//suite:slow
func TestCloseFutures(t *testing.T) {
	forClosingMarkets(t, (*twinMarket).isFutures, func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		other := w.secondInstrument()
		c.changeLimit(func(l *warderv1.TradingLimit) { l.Symbols = l.GetSymbols()[:1] })
		_, err := w.account.Place(engine.Order{Instrument: other, Side: engine.Sell, Qty: 1})
		must(t, err)
		_, err = c.risk().HaltTrading(t.Context(), &warderv1.HaltTradingRequest{Scope: scopeOfBot(), Reason: "distrust"})
		must(t, err)

		c.expect(&warderv1.ClosePositionsRequest{Scope: scopeOfBot(), DryRun: true}, true, "PLANNED", "OUTSIDE_LIMIT")
		c.check("after a dry run", c.stop.Qty, 0, 2)

		end := w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Busy})
		c.close(scopeOfBot(), false, "stay open")
		if o, _ := w.account.Find(engine.Filter{ID: c.stop.ID}); !o.IsOpen() {
			t.Error("the stop was cancelled although the position is open")
		}
		c.check("after failed orders", c.stop.Qty, 0, 1)
		end()

		time.Sleep(time.Minute)
		w.account.SetPositionLag(4 * time.Second)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.AnswerLost, Count: 1})
		for range 2 {
			c.close(scopeOfBot(), true, "OUTSIDE_LIMIT")
			c.check("after a lost answer", 0, 0, 0)
		}
		if halts, err := c.risk().ListHalts(t.Context(), &warderv1.ListHaltsRequest{}); err != nil || len(halts.GetHalts()) != 1 || halts.GetHalts()[0].GetReduceOnly() {
			t.Errorf("got the halts %v, %v; want the full one", halts, err)
		}
		c.close(&warderv1.HaltScope{Namespace: namespace, Credential: "bot", Symbol: other.Symbol}, true, "CLOSED")
	})
}

//suite:slow
func TestCloseOnLoss(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "bybit-futures"), func(t *testing.T, w *twin) {
		c, owners := enterWithStop(t, w, 1, false), map[bool]float64{false: ownersCoins}[w.isFutures()]
		lose := func(closes bool) {
			c.changeLimit(func(l *warderv1.TradingLimit) { l.MaxDailyLoss, l.CloseOnLoss = "2", closes })
			time.Sleep(65 * time.Second) // the leader reads once in a minute
			w.stub.Market().SetAssetPrice(w.instrument.Base, 0.987*w.stub.Market().AssetPrice(w.instrument.Base))
			time.Sleep(seedtest.Size(65*time.Second, 2*time.Minute))
		}
		lose(false)
		c.check("without the flag", c.stop.Qty, owners, 1) // the halt has cancelled the bid
		_, err := c.risk().ResumeTrading(t.Context(), &warderv1.ResumeTradingRequest{Scope: &warderv1.HaltScope{Namespace: namespace, Credential: "bot"}})
		must(t, err)
		w.stub.AddFault(stubexchange.Fault{Endpoints: stubexchange.Orders, Failure: stubexchange.Busy, Count: seedtest.Size(1, 3)})
		lose(true)
		time.Sleep(seedtest.Size(3*time.Minute, 10*time.Minute)) // on spot, each busy answer leaves an order in doubt for a while
		c.check("with the flag", 0, owners, 0)

		_, err = w.account.Place(engine.Order{Instrument: w.instrument, Side: engine.Buy, Qty: c.stop.Qty})
		must(t, err)
		time.Sleep(time.Minute)
		c.check("after the owner's own purchase", c.stop.Qty, owners, 0)
	})
}

//suite:short
func TestRootClosesWithoutQuorum(t *testing.T) {
	forClosingMarkets(t, titled("binance-spot", "kraken-spot", "hyperliquid-futures"), func(t *testing.T, w *twin) {
		c, owners := enterWithStop(t, w, 3, false), map[bool]float64{false: ownersCoins}[w.isFutures()]
		c.changeLimit(func(l *warderv1.TradingLimit) { l.WithoutQuorum = nil })
		w.node.isolate()
		time.Sleep(seedtest.Size(15*time.Second, time.Minute))
		if _, err := c.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}); err == nil {
			t.Error("an operator could close without quorum")
		}
		root := w.node.rootOperator()
		for range 2 {
			root.close(scopeOfBot(), true)
			c.check("without quorum", 0, owners, 0)
		}
	})
}

func TestOnlyOperatorsMayClose(t *testing.T) {
	forClosingMarkets(t, titled("binance-futures"), func(t *testing.T, w *twin) {
		c := enterWithStop(t, w, 1, false)
		bot := closingOperator{t, w.node.bot} // a policy permits it all actions
		if _, err := bot.call(&warderv1.ClosePositionsRequest{Scope: scopeOfBot()}); connect.CodeOf(err) != connect.CodePermissionDenied {
			t.Errorf("a bot got %v", err)
		}
		if _, err := c.call(&warderv1.ClosePositionsRequest{Scope: &warderv1.HaltScope{Identity: botIdentity()}}); connect.CodeOf(err) != connect.CodeInvalidArgument {
			t.Errorf("an identity without a credential got %v", err)
		}
		c.check("after refusals", c.stop.Qty, 0, 2)
	})
}
