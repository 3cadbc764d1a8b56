package bot_test

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/fixmsg"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/bot"
	"warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/stubexchange/fixexchange"
	"warder/internal/version"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// The coin costs 100, and the budget of 1,000 buys nine of them.
var coinPrice, lowestPrice, budget = money.Int(100), money.Int(50), money.Int(1000)

// fixedPrices are Warder's rules for values, with one price for every symbol whose market the profile knows.
type fixedPrices struct{ *market.Prices }

func (p fixedPrices) Price(ctx context.Context, m *trade.Market, name string) (money.Amount, error) {
	if m == nil {
		return p.Prices.Price(ctx, m, name)
	}
	return coinPrice, nil
}

func (p fixedPrices) Value(ctx context.Context, o trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	if o.Market == nil {
		return p.Prices.Value(ctx, o, margin)
	}
	return o.Qty.Mul(coinPrice), nil
}

func (fixedPrices) Deviation(context.Context, trade.OrderFacts) (money.Amount, error) {
	return money.Amount{}, nil
}

// newBot is a bot with the limit that "warder bot add" gives it.
type newBot struct {
	t        *testing.T
	controls *risk.Controls
	request  risk.Request
}

func addBot(t *testing.T, p *broker.Profile, name string) *newBot {
	limit, _, err := bot.DefaultLimit(p, bot.Request{Symbols: []string{name}, Budget: budget, Dedicated: risk.IsGuarded(p)})
	if err != nil {
		t.Fatal(err)
	}
	return botWith(t, p, limit)
}

// botWithCredit has the limit that "warder bot add" of release 0.9.0 stored at a guarded exchange.
func botWithCredit(t *testing.T, p *broker.Profile, name string) *newBot {
	limit := risk.Limit{
		Symbols: []string{name}, MaxValue: budget, Rates: map[risk.Rate]money.Amount{risk.ValuePerDay: budget},
		SellInDoubt: true, CountFills: true,
	}
	if len(p.Markets) == 0 {
		limit.BySymbol = map[string]risk.SymbolLimit{name: {LowestPrice: lowestPrice}}
	}
	return botWith(t, p, limit)
}

func botWith(t *testing.T, p *broker.Profile, limit risk.Limit) *newBot {
	db, _ := keystoretest.Open(t)
	if err := db.Update(t.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }); err != nil {
		t.Fatal(err)
	}
	logger, now := slog.New(slog.DiscardHandler), time.Date(2027, 3, 1, 12, 0, 0, 0, time.UTC)
	b := &newBot{t: t, controls: risk.New(risk.Config{
		DB: db, Current: func() error { return nil }, ClockOffset: func() time.Duration { return 0 }, IsLeader: func() bool { return true },
		Market: fixedPrices{market.New(market.Config{Logger: logger})}, Node: "one", Clock: func() time.Time { return now }, Logger: logger,
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return nil, nil, errors.ErrUnsupported
		},
	})}
	namespace, grid := identity.MustName("trading"), identity.MustName("grid")
	limit.Credential = credential.Handle{Namespace: namespace, Name: grid}
	b.request = risk.Request{
		Principal: identity.Principal{Kind: identity.Workload, Namespace: namespace, Name: grid}, Credential: limit.Credential,
		Profile: p, Class: broker.ClassTrade,
	}
	b.store(limit)
	return b
}

func (b *newBot) store(l risk.Limit) {
	if _, err := b.controls.Limits.Set(b.t.Context(), l, nil); err != nil {
		b.t.Fatal(err)
	}
}

// send sends an order in the form of a recorded one, which the exchange accepts. A market order ignores the price.
func (b *newBot) send(form trade.OrderFacts, side string, qty int64, price money.Amount) error {
	form.Side, form.Qty = side, money.Int(qty)
	if !form.Price.IsZero() {
		form.Price = price
	}
	if !form.Notional.IsZero() {
		form.Notional = form.Qty.Mul(price)
	}
	return b.sendAsItIs(form)
}

func (b *newBot) sendAsItIs(o trade.OrderFacts) error {
	b.request.Orders = []trade.OrderFacts{o}
	reserved, err := b.controls.Admission.Reserve(b.t.Context(), b.request)
	reserved.Settle(time.Now(), risk.Settlement{IsSent: true, OrderID: "1"})
	return err
}

// recordedOrders returns what Warder reads in the plain orders of a quantity that real clients have sent to an exchange.
func recordedOrders(t *testing.T, p *broker.Profile) (orders []trade.OrderFacts) {
	var vectors []struct {
		Inbound struct {
			Method, URL, Body string
			Headers           map[string]string
		}
	}
	text, err := os.ReadFile("../../exchange/profiles/" + p.Name + "/vectors.json")
	if err == nil {
		err = json.Unmarshal(text, &vectors)
	}
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	for _, v := range vectors {
		r := wire.Request{Method: v.Inbound.Method, URL: v.Inbound.URL, Body: []byte(v.Inbound.Body), Header: http.Header{}}
		for name, value := range v.Inbound.Headers {
			r.Header.Set(name, value)
		}
		if call, err := p.Parse(r); err == nil && call.Class() == broker.ClassTrade {
			orders = append(orders, slices.DeleteFunc(slices.Clone(call.Orders()), isSpecial)...)
		}
	}
	return orders
}

func isSpecial(o trade.OrderFacts) bool {
	isNew := o.Effect == trade.Increases && !o.Amends
	isSimple := len(o.Attached)+len(o.Alternatives) == 0 && !o.Borrows
	return !isNew || !isSimple || o.Qty.IsZero()
}

// symbolsOf returns the recorded forms of orders for each symbol whose orders count coins.
func symbolsOf(t *testing.T, p *broker.Profile) map[string][]trade.OrderFacts {
	forms := map[string][]trade.OrderFacts{}
	for _, o := range recordedOrders(t, p) {
		if o.QtyInCoins && !o.NoValue {
			forms[o.Symbol] = append(forms[o.Symbol], o)
		}
	}
	return forms
}

// The bot uses nine tenths of its turnover for a purchase with a limit price, and then sells in each form that a real client has sent.
// TestOrdinaryBotTradesAtEveryExchange in internal/e2e/bots has one form at every exchange.
func TestSalesOnCreditPassInEachRecordedForm(t *testing.T) {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for p := range profiles.All() {
		if !risk.IsGuarded(p) {
			continue
		}
		for name, sales := range symbolsOf(t, p) {
			if sales[0].Market != nil && sales[0].Kind == trade.Futures { // the exchange's flag marks its exits
				continue
			}
			t.Run(p.Name+"/"+name, func(t *testing.T) { buyAndSell(t, botWithCredit(t, p, name), sales) })
		}
	}
}

// TestStolenBot in internal/e2e/bots has the other exchanges with position limits.
func TestWorstCaseNamesTheExchangesThatTakeNoBound(t *testing.T) {
	for exchange, name := range map[string]string{"schwab": "AAPL", "tradestation": "AAPL"} {
		b := addBot(t, builtinProfile(t, exchange), name)
		r := &b.request
		exposure := bot.Exposure{
			Credential: r.Credential, Profile: r.Profile, Limits: b.controls.Rules.EnforcedLimits(r.Credential, r.Principal),
			Bounds: b.controls.Reports.AtRisk(r.Credential, r.Principal, r.Profile),
		}
		if worst := exposure.WorstCase(); !strings.Contains(worst.Summary, "cannot bound the price") {
			t.Errorf("at %s, the worst case is %q", exchange, worst.Summary)
		}
	}
}

func TestDefaultBotCanSellOverFIX(t *testing.T) {
	p := builtinProfile(t, "coinbase-prime")
	gateway, host, err := p.FindFIX(p.FIXAddresses()[0])
	if err != nil {
		t.Fatal(err)
	}
	rows := gateway.Profile.Endpoints
	newOrder := &rows[slices.IndexFunc(rows, func(row broker.Endpoint) bool { return slices.Contains(row.RPCMethods, "D") })]
	b := addBot(t, p, "SOL/USD")
	send := func(text string) error {
		var message fixmsg.Message
		for _, field := range fixexchange.Messagef("35=D|11=mine|55=SOL-USD|%s", strings.ReplaceAll(text, "|", "\x01")) {
			message = append(message, fixmsg.Field{Tag: field.Tag, Value: field.Value})
		}
		call, err := gateway.Parse(host, message, newOrder)
		if err != nil {
			t.Fatal(err)
		}
		return b.sendAsItIs(call.Orders()[0])
	}
	if err := send("54=1|38=9|847=L|40=2|44=100"); err != nil {
		t.Fatalf("the purchase: %v", err)
	}
	if err := send("54=2|38=900|847=M|40=1"); err != nil {
		t.Errorf("the sale: %v", err)
	}
}

func buyAndSell(t *testing.T, b *newBot, sales []trade.OrderFacts) {
	purchase := sales[0]
	purchase.Price, purchase.Notional, purchase.AtMarket, purchase.Trigger = coinPrice, coinPrice, false, ""
	if err := b.send(purchase, "buy", 9, coinPrice); err != nil {
		t.Fatalf("the purchase: %v", err)
	}
	for i := range 9 {
		if err := b.send(sales[i%len(sales)], "sell", 1, coinPrice); err != nil {
			t.Fatalf("sale %d: %v", i, err)
		}
	}
}

func builtinProfile(t *testing.T, name string) *broker.Profile {
	profiles, err := catalog.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Get(name)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func atLuno(t *testing.T) (*newBot, trade.OrderFacts) {
	form := trade.OrderFacts{Symbol: "SOL-EUR", Kind: trade.Spot, Effect: trade.Increases,
		QtyInCoins: true, Price: coinPrice, Notional: coinPrice}
	return botWithCredit(t, builtinProfile(t, "luno"), "SOL/EUR"), form
}

func TestLowestPriceRefusesNoExitAndNoPurchaseForMoney(t *testing.T) {
	b, form := atLuno(t)
	forMoney := trade.OrderFacts{Symbol: form.Symbol, Kind: trade.Spot, Effect: trade.Increases,
		Side: "buy", QuoteQty: budget, Notional: budget}
	if err := b.sendAsItIs(forMoney); err != nil {
		t.Fatal(err)
	}
	if err := b.send(form, "sell", 10, money.Int(1)); err != nil {
		t.Errorf("a sale far below the lowest price, with no turnover left: %v", err)
	}
}

func TestCoinsKeepTheirExitWhenTheirSymbolLeavesALimitWithoutPrices(t *testing.T) {
	b, form := atLuno(t)
	if err := b.send(form, "buy", 9, coinPrice); err != nil {
		t.Fatal(err)
	}
	limit := b.controls.Rules.LimitsOf(b.request.Credential)[0]
	limit.Symbols, limit.BySymbol = []string{"ETH/EUR"}, map[string]risk.SymbolLimit{"ETH/EUR": {LowestPrice: lowestPrice}}
	b.store(limit)
	if err := b.send(form, "sell", 9, coinPrice); err != nil {
		t.Errorf("the sale of its coins: %v", err)
	}
	for _, side := range []string{"sell", "buy"} {
		if b.send(form, side, 1, coinPrice) == nil {
			t.Errorf("the bot can %s outside its limit", side)
		}
	}
}

// The bot bids so low that nothing is filled, and then sells whatever Warder admits.
func TestBotThatCancelsNothingSellsNoMoreThanStated(t *testing.T) {
	for name, lowestInRange := range map[string]int64{"with a lowest price": 0, "with a low price range too": 1} {
		t.Run(name, func(t *testing.T) {
			b, form := atLuno(t)
			r := &b.request
			limit := b.controls.Rules.LimitsOf(r.Credential)[0]
			limit.BySymbol = map[string]risk.SymbolLimit{"SOL/EUR": {LowestPrice: lowestPrice, MinPrice: money.Int(lowestInRange)}}
			b.store(limit)
			stated := b.controls.Reports.AtRisk(r.Credential, r.Principal, r.Profile).MostSold[0]
			most := stated.PerDay.Add(stated.InDoubt)

			if err := b.send(form, "buy", 100, money.Int(1+9*(1-lowestInRange))); err != nil {
				t.Fatal(err)
			}
			var sold money.Amount
			for _, qty := range []int64{100_000, 1000, 100, 10, 1} {
				for b.send(form, "sell", qty, money.Int(1)) == nil && !most.Less(sold) {
					sold = sold.Add(money.Int(qty))
				}
			}
			if most.Less(sold) || sold.Add(sold).Less(most) {
				t.Errorf("the bot has sold %s coins, and the stated most is %+v", sold, stated)
			}
		})
	}
}
