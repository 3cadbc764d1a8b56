package risk

import (
	"io"
	"strings"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/catalog"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/reader"
	"warder/internal/testkit/ruletest"
)

var (
	ruleTime = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)
	ruleKey  = credential.Handle{Namespace: identity.MustName("desk"), Name: identity.MustName("key")}
	ruleBot  = ruletest.Must(identity.ParsePrincipal("workload:desk/bot"))
)

func builtinProfile(name string) *broker.Profile {
	return ruletest.Must(ruletest.Must(catalog.Builtin()).Get(name))
}

func limitOf(symbols string, change func(*Limit)) *Limit {
	return new(ruletest.With(Limit{Symbols: strings.Fields(symbols)}, change).WithPairs())
}

// spotSale returns a sale of 2 BTC at a price.
func spotSale(change func(*order)) *order {
	return ruletest.With(order{
		Symbol: "BTCUSDT", Side: "sell", Kind: trade.Spot, Qty: money.Int(2), Price: money.Int(50), Effect: trade.Increases,
	}, change)
}

func admissionAt(p *broker.Profile, limits ...*Limit) *admission {
	return &admission{request: Request{Profile: p, Class: broker.ClassTrade}, limits: limits}
}

func TestWhichOrdersPassAListOfSymbols(t *testing.T) {
	check := func(change func(*order)) error {
		return ruletest.Err(limitOf("BTCUSDT */EUR", nil).checkSymbol(spotSale(change)))
	}
	ruletest.Accepted(t, map[string]error{
		"a listed symbol":       check(nil),
		"a symbol of a pattern": check(func(o *order) { o.Symbol = "ETH/EUR" }),
		"an exit by its ID":     check(func(o *order) { o.Symbol, o.ByID, o.Effect = "", true, trade.Reduces }),
	})
	ruletest.RefusedAs(t, ErrLimit, map[string]error{
		"the pattern itself":                  check(func(o *order) { o.Symbol = "*/EUR" }),
		"an entry by an ID":                   check(func(o *order) { o.Symbol, o.ByID = "", true }),
		"an exit by its ID in another symbol": check(func(o *order) { o.Symbol, o.ByID, o.Effect = "ETHUSDT", true, trade.Reduces }),
		"an exit without a symbol":            check(func(o *order) { o.Symbol, o.Effect = "", trade.Reduces }),
	})
}

func TestAQuantityMustBeKnownAndWithinItsBound(t *testing.T) {
	l := Limit{BySymbol: map[string]SymbolLimit{"BTCUSDT": {MaxQuantity: money.Int(2)}}}
	check := func(change func(*order)) error { return l.checkQuantity(&spotSale(change).OrderFacts, "BTCUSDT") }
	ruletest.Accepted(t, map[string]error{"at the bound": check(nil)})
	ruletest.RefusedAs(t, ErrLimit, map[string]error{
		"above it":                  check(func(o *order) { o.Qty = money.Int(3) }),
		"none":                      check(func(o *order) { o.Qty = money.Amount{} }),
		"one that does not say all": check(func(o *order) { o.NoValue = true }),
		"a larger second leg":       check(func(o *order) { o.Alternatives = []trade.OrderFacts{{Qty: money.Int(3)}} }),
	})
}

func TestWhichStrategiesABotMayStop(t *testing.T) {
	budget, dedicated := &Limit{MaxValue: money.Int(100)}, &Limit{MaxValue: money.Int(100), Dedicated: true}
	stop := func(l *Limit, change func(*order)) error {
		return l.checkStrategy(spotSale(change).OrderFacts, broker.ClassTrade)
	}
	sells, unnamed := func(o *order) { o.AtMarket = true }, func(o *order) { o.Symbol = "" }
	ruletest.Accepted(t, map[string]error{
		"it keeps its coins":                      stop(budget, nil),
		"it sells them in a dedicated account":    stop(dedicated, sells),
		"it sells them, and no amount is limited": stop(&Limit{}, sells),
		"it closes futures":                       stop(budget, func(o *order) { o.AtMarket, o.Kind = true, trade.Futures }),
		"no symbol, and no amount is limited":     stop(&Limit{}, unnamed),
	})
	ruletest.RefusedAs(t, ErrLimit, map[string]error{
		"it sells coins that may be the owner's": stop(budget, sells),
		"no symbol":                              stop(budget, unnamed),
	})
}

func TestWhenAChangedExitStaysAnExit(t *testing.T) {
	keeps := func(change, target trade.OrderFacts) bool { return keepsExit(&change, &target) }
	one := money.Int(1)
	ruletest.True(t, map[string]bool{
		"a new price": keeps(trade.OrderFacts{Price: one}, trade.OrderFacts{}),
		"a new quantity": keeps(
			trade.OrderFacts{Qty: one}, trade.OrderFacts{Qty: one},
		),
	})
	ruletest.False(t, map[string]bool{
		"an amount of money":                  keeps(trade.OrderFacts{QuoteQty: one}, trade.OrderFacts{Qty: one}),
		"a quantity for an order without one": keeps(trade.OrderFacts{Qty: one}, trade.OrderFacts{}),
		"an attached order":                   keeps(trade.OrderFacts{}, trade.OrderFacts{Attached: []trade.OrderFacts{{}}}),
	})
}

func TestWhichEntriesTakeAnyPrice(t *testing.T) {
	takes := func(change func(*order)) bool { return takesAnyPrice(spotSale(change).OrderFacts) }
	ownBound := func(cost int64) bool {
		return takes(func(o *order) { o.AtMarket, o.Notional, o.OwnBound.Cost = true, money.Int(100), money.Int(cost) })
	}
	ruletest.True(t, map[string]bool{
		"at the market":                          takes(func(o *order) { o.AtMarket = true }),
		"without a price":                        takes(func(o *order) { o.Price = money.Amount{} }),
		"its own bound exceeds what is reserved": ownBound(101),
		"its second leg does":                    takes(func(o *order) { o.Alternatives = []trade.OrderFacts{{Qty: o.Qty}} }),
	})
	ruletest.False(t, map[string]bool{
		"a limit order":             takes(nil),
		"an amount of money":        takes(func(o *order) { o.AtMarket, o.Qty = true, money.Amount{} }),
		"its own bound is reserved": ownBound(100),
	})
}

func TestWhichOrdersCanCostMoreThanAtTheLastPrice(t *testing.T) {
	can := func(kind trade.MarketKind, change func(*order)) bool {
		o := spotSale(change)
		o.Kind, o.Side = kind, "buy"
		return canSlip(&o.OrderFacts)
	}
	forMoney := func(o *order) { o.AtMarket, o.Qty = true, money.Amount{} }
	ruletest.True(t, map[string]bool{
		"its price only bounds the slippage": can(trade.Spot, func(o *order) { o.PriceIsSlippage = true }),
		"futures for an amount":              can(trade.Futures, forMoney),
	})
	ruletest.False(t, map[string]bool{"a limit order": can(trade.Spot, nil), "coins for an amount": can(trade.Spot, forMoney)})
}

func TestWhichOrdersOnlySell(t *testing.T) {
	sells := func(change func(*order)) bool { return spotSale(change).onlySells() }
	ruletest.True(t, map[string]bool{
		"a plain sale":    sells(nil),
		"a trailing stop": sells(func(o *order) { o.NoValue, o.Trigger = true, "trailing" }),
	})
	ruletest.False(t, map[string]bool{
		"it borrows":               sells(func(o *order) { o.Borrows = true }),
		"it may be a strategy":     sells(func(o *order) { o.NoValue = true }),
		"it changes another order": sells(func(o *order) { o.Amends = true }),
		"its second leg buys":      sells(func(o *order) { o.Alternatives = []trade.OrderFacts{{Side: "buy"}} }),
		"it places another order":  sells(func(o *order) { o.Attached = []trade.OrderFacts{{Side: "sell"}} }),
	})
}

func TestWhichOrdersSayNothingOfAnExit(t *testing.T) {
	unmarked := func(change func(*order)) bool { return isUnmarked(spotSale(change).OrderFacts) }
	ruletest.True(t, map[string]bool{"a plain order": unmarked(nil)})
	ruletest.False(t, map[string]bool{
		"it reduces":               unmarked(func(o *order) { o.Effect = trade.Reduces }),
		"it reduces in hedge mode": unmarked(func(o *order) { o.ReducesInMode = "hedge" }),
		"it amends":                unmarked(func(o *order) { o.AmendedID = "1" }),
		"it replaces":              unmarked(func(o *order) { o.Replaces = "1" }),
	})
}

func TestWhichRestingEntryAnAmendmentChanges(t *testing.T) {
	entry := func(change func(*order)) *order {
		return ruletest.With(*spotSale(func(o *order) { o.Kind, o.AmendedID = trade.Futures, "1" }), change)
	}
	finds := func(sender identity.Principal, isBatch bool, change func(*order)) bool {
		byID := map[string]*restingRequest{"1": {orders: []order{*entry(nil)}, sender: sender, isBatch: isBatch}}
		resting := restingOrders{byCredential: map[credential.Handle]*restingAccount{ruleKey: {byID: byID}}}
		return resting.amendedBy(&Request{Credential: ruleKey, Principal: ruleBot, Restates: true}, entry(change)) != nil
	}
	ruletest.True(t, map[string]bool{"the bot's own": finds(ruleBot, false, nil)})
	ruletest.False(t, map[string]bool{
		"another bot's":  finds(ruletest.Must(identity.ParsePrincipal("workload:desk/other")), false, nil),
		"a batch":        finds(ruleBot, true, nil),
		"another side":   finds(ruleBot, false, func(o *order) { o.Side = "buy" }),
		"another market": finds(ruleBot, false, func(o *order) { o.Kind = trade.Margin }),
		"another list":   finds(ruleBot, false, func(o *order) { o.List = "stops" }),
		"another symbol": finds(ruleBot, false, func(o *order) { o.Symbol = "ETHUSDT" }),
	})
	ruletest.True(t, map[string]bool{"a new entry rests": entry(nil).isRestingEntry()})
	ruletest.False(t, map[string]bool{"an amendment rests": entry(func(o *order) { o.Amends = true }).isRestingEntry()})
}

func TestWhichOrderReversesAPosition(t *testing.T) {
	long := trade.Position{Side: "buy", Qty: money.Int(1), MarginMode: "cross"}
	flips := func(change func(*order)) bool { return reverses(&spotSale(change).OrderFacts, long) }
	hedged := long
	hedged.IsHedged = true
	ruletest.True(t, map[string]bool{
		"a larger sale":           flips(nil),
		"in the same margin mode": flips(func(o *order) { o.MarginMode = "cross" }),
	})
	ruletest.False(t, map[string]bool{
		"a sale of the position": flips(func(o *order) { o.Qty = long.Qty }),
		"a purchase":             flips(func(o *order) { o.Side = "buy" }),
		"in another margin mode": flips(func(o *order) { o.MarginMode = "isolated" }),
		"in hedge mode":          reverses(&spotSale(nil).OrderFacts, hedged),
	})
}

func TestANodeWithAWrongClockAdmitsOnlyTheWayOut(t *testing.T) {
	check := func(class broker.Class, change func(*order), limits ...*Limit) error {
		a := admissionAt(builtinProfile("binance"), limits...)
		a.admitter = &Admitter{checkClock: func() error { return io.EOF }}
		a.request.Class, a.orders = class, []order{*spotSale(change)}
		return a.checkOwnClock()
	}
	buys := func(o *order) { o.Side = "buy" }
	ruletest.Accepted(t, map[string]error{
		"an exit":                       check(broker.ClassTrade, func(o *order) { o.Effect = trade.Reduces }, &Limit{}),
		"the end of a strategy":         check(broker.ClassTrade, func(o *order) { o.Effect = trade.Stops }, &Limit{}),
		"a sale without a limit":        check(broker.ClassTrade, nil),
		"a hedged exit without a limit": check(broker.ClassTrade, func(o *order) { o.Side, o.ReducesInMode = "buy", "hedge" }),
		"a login":                       check(broker.ClassToken, buys),
	})
	ruletest.Refused(t, map[string]error{
		"a purchase":                             check(broker.ClassTrade, buys),
		"a sale that a limit takes for an entry": check(broker.ClassTrade, nil, &Limit{}),
		"a transfer":                             check(broker.ClassTransfer, nil),
	})
}

func TestWhichOrdersMayBeExitsThatWarderCannotRecognize(t *testing.T) {
	futuresOnly := &broker.Profile{Endpoints: []broker.Endpoint{{Effect: trade.Reduces}}, NoExits: []trade.MarketKind{trade.Options}}
	may := func(p *broker.Profile, class broker.Class, kind trade.MarketKind) bool {
		return (&order{Kind: kind}).mayBeUnrecognizedExit(&Request{Profile: p, Class: class})
	}
	ruletest.True(t, map[string]bool{
		"the exchange marks no exits": may(&broker.Profile{}, broker.ClassTrade, trade.Futures),
		"this market has none":        may(futuresOnly, broker.ClassTrade, trade.Options),
		"Warder sees no spot fills":   may(futuresOnly, broker.ClassTrade, trade.Spot),
	})
	ruletest.False(t, map[string]bool{
		"a market with exits":        may(futuresOnly, broker.ClassTrade, trade.Futures),
		"Warder follows spot orders": may(builtinProfile("binance"), broker.ClassTrade, trade.Spot),
		"no order":                   may(&broker.Profile{}, broker.ClassTransfer, trade.Futures),
	})
}

func TestWhichSalesADedicatedAccountCovers(t *testing.T) {
	dedicated := func(l *Limit) { l.Dedicated = true }
	covers := func(l *Limit, change func(*order)) bool {
		return admissionAt(&broker.Profile{SpotNeedsCoins: true}, l).isCovered(spotSale(change))
	}
	ruletest.True(t, map[string]bool{"a coin of the limit": covers(limitOf("BTCUSDT", dedicated), nil)})
	ruletest.False(t, map[string]bool{
		"another coin":        covers(limitOf("ETHUSDT", dedicated), nil),
		"a shared account":    covers(limitOf("BTCUSDT", nil), nil),
		"a sale that borrows": covers(limitOf("BTCUSDT", dedicated), func(o *order) { o.Borrows = true }),
	})
	amends := func(l *Limit) bool { return admissionAt(nil, l).amendsByID(l, &order{Amends: true}) }
	ruletest.True(t, map[string]bool{"an amendment by ID": amends(limitOf("BTCUSDT", dedicated))})
	ruletest.False(t, map[string]bool{"an amendment by ID in a shared account": amends(limitOf("BTCUSDT", nil))})
}

func TestWhichLimitsAllowDebts(t *testing.T) {
	spot := []trade.MarketKind{trade.Spot}
	ruletest.True(t, map[string]bool{
		"spot with loans":       Limits{{Markets: spot}}.AllowDebts(),
		"futures without loans": Limits{{NoBorrowing: true}}.AllowDebts(),
	})
	ruletest.False(t, map[string]bool{"spot without loans": Limits{{Markets: spot}, {NoBorrowing: true}}.AllowDebts()})
}

func TestWhereThePricesMustAllowNoSale(t *testing.T) {
	distrusts := func(exchange string, l Limit) bool {
		return admissionAt(&broker.Profile{Name: exchange}, &l).distrustsPrices()
	}
	ruletest.True(t, map[string]bool{"BingX": distrusts("bingx", Limit{}), "Bitvavo": distrusts("bitvavo", Limit{})})
	ruletest.False(t, map[string]bool{
		"another exchange":          distrusts("binance", Limit{}),
		"a dedicated account":       distrusts("bingx", Limit{Dedicated: true}),
		"a limit that counts coins": distrusts("bingx", Limit{MaxPosition: money.Int(100)}),
	})
}

func TestWhenALimitTakesASymbolAway(t *testing.T) {
	takes := func(before, after *Limit) bool { return after.takesAway(before, "BTCUSDT", trade.Spot) }
	btc, eth, observedEth := limitOf("BTCUSDT", nil), limitOf("ETHUSDT", nil), limitOf("ETHUSDT", func(l *Limit) { l.Observe = true })
	ruletest.True(t, map[string]bool{"it is no longer listed": takes(btc, eth), "the limit begins to be enforced": takes(observedEth, eth)})
	ruletest.False(t, map[string]bool{
		"it stays":                takes(btc, btc),
		"it was never allowed":    takes(eth, eth),
		"the limit only observes": takes(btc, observedEth),
	})
}

func TestWhenAnEquityStopsEntries(t *testing.T) {
	stops := func(held int64, change func(*Limit)) bool {
		return ruletest.With(Limit{MaxEquity: money.Int(100)}, change).equityExcess(money.Int(held)).Problem != ""
	}
	ruletest.True(t, map[string]bool{"above the limit": stops(101, nil)})
	ruletest.False(t, map[string]bool{
		"at it":            stops(100, nil),
		"it only observes": stops(101, func(l *Limit) { l.Observe = true }),
		"no limit":         stops(101, func(l *Limit) { l.MaxEquity = money.Amount{} }),
	})
}

func TestWhenAListOfOpenOrdersIsRecentEnough(t *testing.T) {
	isYoung := func(age time.Duration, revision uint64) bool {
		return openOrdersTotal{Began: ruleTime.Add(-age), LimitRevision: revision}.isYoungerThan(time.Minute, &Limit{Revision: 2}, ruleTime)
	}
	ruletest.True(t, map[string]bool{
		"59 seconds old":                         isYoung(59*time.Second, 2),
		"from a clock that is two seconds ahead": isYoung(-2*time.Second, 2),
	})
	ruletest.False(t, map[string]bool{
		"a minute old": isYoung(time.Minute, 2),
		"from a clock further ahead": isYoung(
			-3*time.Second, 2,
		),
		"for an earlier limit": isYoung(0, 1),
	})
}

func TestWhichWindowsAUsageRecordHasDropped(t *testing.T) {
	isDropped := func(kept, number int64) bool {
		windows := map[int64]money.Amount{}
		for i := range kept {
			windows[10+2*i] = money.Int(1)
		}
		return (&usage{Reserved: map[Rate]map[int64]money.Amount{ValuePerDay: windows}}).hasDroppedWindow(rateWindow{ValuePerDay, number})
	}
	ruletest.True(t, map[string]bool{"before the oldest of eight": isDropped(8, 9)})
	ruletest.False(t, map[string]bool{
		"the oldest":               isDropped(8, 10),
		"an unused one among them": isDropped(8, 11),
		"the record has room":      isDropped(7, 9),
	})
}

func TestWhichHaltsOverlap(t *testing.T) {
	usual := Scope{Namespace: ruleKey.Namespace, Credential: ruleKey.Name, Broker: "binance", Symbol: "BTC/USDT:USDT", Identity: ruleBot}
	overlaps := func(change func(*Scope)) bool { return usual.Overlaps(*ruletest.With(usual, change)) }
	ruletest.True(t, map[string]bool{
		"a halt of everything": overlaps(func(s *Scope) { *s = Scope{} }),
		"the whole pair":       overlaps(func(s *Scope) { s.Symbol = "BTC/USDT" }),
	})
	ruletest.False(t, map[string]bool{
		"another namespace":  overlaps(func(s *Scope) { s.Namespace = identity.MustName("other") }),
		"another credential": overlaps(func(s *Scope) { s.Credential = identity.MustName("other") }),
		"another exchange":   overlaps(func(s *Scope) { s.Broker = "okx" }),
		"another bot":        overlaps(func(s *Scope) { s.Identity.Name = identity.MustName("other") }),
		"another symbol":     overlaps(func(s *Scope) { s.Symbol = "ETH/USDT" }),
	})
	march := Scope{Symbol: "BTC-USDT-270326"}
	ruletest.True(t, map[string]bool{"a pair has its futures": Scope{Symbol: "BTC-USDT"}.HasSymbol(march.Symbol)})
	ruletest.False(t, map[string]bool{"one expiry has another": march.HasSymbol("BTC-USDT-270625")})
}

func TestAHaltNamesOneSymbol(t *testing.T) {
	check := func(name string) error { return Scope{Symbol: name}.Check() }
	ruletest.Accepted(t, map[string]error{"64 characters": check(strings.Repeat("A", 64))})
	ruletest.RefusedAs(t, ErrInvalid, map[string]error{
		"65":         check(strings.Repeat("A", 65)),
		"two with |": check("BTCUSDT|ETHUSDT"),
		"two with +": check("BTCUSDT+ETHUSDT"),
	})
}

func TestWhichHaltsConcernARequest(t *testing.T) {
	profile := &broker.Profile{Name: "binance"}
	concerns := func(symbol string, class broker.Class) bool {
		return (&Halt{Scope: Scope{Symbol: symbol}}).concerns(&Request{Profile: profile, Class: class})
	}
	ruletest.True(t, map[string]bool{
		"an order":                      concerns("BTCUSDT", broker.ClassTrade),
		"a transfer under a whole halt": concerns("", broker.ClassTransfer),
	})
	ruletest.False(t, map[string]bool{"a transfer under the halt of a symbol": concerns("BTCUSDT", broker.ClassTransfer)})
	full := Halt{Scope: Scope{Broker: "binance"}}
	all := rules{halts: []Halt{full, {ReduceOnly: true}, {Scope: Scope{Broker: "okx"}}}}
	ruletest.Equal(t, "those that refuse exits", all.fullHaltsOf(ruleKey, profile, ruleBot), []Halt{full})
}

func TestWhichCancellationNamesAStop(t *testing.T) {
	stop := &reader.Stop{Symbol: "BTCUSDT", Kind: trade.Futures, ID: "7", ClientID: "mine"}
	names := func(id string, orders ...trade.OrderFacts) bool {
		return (&Request{MentionedIDs: []string{id}, Orders: orders}).names(stop)
	}
	ruletest.True(t, map[string]bool{
		"its ID":            names("7"),
		"its client ID":     names("mine"),
		"its ID and symbol": names("7", trade.OrderFacts{Symbol: "BTCUSDT"}),
	})
	ruletest.False(t, map[string]bool{
		"another ID":               names("8"),
		"its ID in another symbol": names("7", trade.OrderFacts{Symbol: "ETHUSDT"}),
	})
}

func TestWhatUnansweredExitsLeaveOfAPosition(t *testing.T) {
	reversal := &Request{Credential: ruleKey, Arrived: ruleTime, Orders: []trade.OrderFacts{spotSale(nil).OrderFacts}}
	left := func(change func(*recentExit)) string {
		exits := recentExits{all: []*recentExit{ruletest.With(recentExit{of: ruleKey, order: spotSale(nil).OrderFacts}, change)}}
		return exits.leftOf(money.Int(5), reversal).String()
	}
	ruletest.Equal(t, "no answer yet", left(nil), "3")
	ruletest.Equal(t, "answered after the reversal arrived", left(func(e *recentExit) { e.answered = ruleTime.Add(time.Second) }), "3")
	ruletest.Equal(t, "answered before", left(func(e *recentExit) { e.answered = ruleTime }), "5")
	ruletest.Equal(t, "of another credential", left(func(e *recentExit) { e.of.Name = identity.MustName("other") }), "5")
	ruletest.Equal(t, "on the other side", left(func(e *recentExit) { e.order.Side = "buy" }), "5")
	ruletest.Equal(t, "in another symbol", left(func(e *recentExit) { e.order.Symbol = "ETHUSDT" }), "5")
	ruletest.Equal(t, "it closes everything", left(func(e *recentExit) { e.order = trade.OrderFacts{} }), "0")
	ruletest.Equal(t, "larger than the position", left(func(e *recentExit) { e.order.Qty = money.Int(6) }), "0")
}

func TestWhenTheExchangeHasCutAnOrderToAnExit(t *testing.T) {
	isCut := func(atMarket bool, state trade.ListedOrder) bool {
		o := spotSale(func(o *order) { o.AtMarket = atMarket })
		return Reservation{&admission{orders: []order{*o}}}.isCut(&o.OrderFacts, &Settlement{Order: &state})
	}
	one, two := money.Int(1), money.Int(2)
	ruletest.True(t, map[string]bool{
		"it accepts a part": isCut(false, trade.ListedOrder{Qty: one}),
		"a market order fills a part": isCut(true, trade.ListedOrder{
			Filled: one, Ended: true,
		}),
	})
	ruletest.False(t, map[string]bool{
		"it accepts all":                isCut(false, trade.ListedOrder{Qty: two}),
		"it states no size":             isCut(true, trade.ListedOrder{}),
		"a market order fills all":      isCut(true, trade.ListedOrder{Filled: two, Ended: true}),
		"a limit order has ended early": isCut(false, trade.ListedOrder{Filled: one, Ended: true}),
	})
}

func TestJoinedPartsKeepTheirExitFlag(t *testing.T) {
	hasFlag := func(first, second bool) bool {
		a, b := &admission{request: Request{hasExitFlag: first}}, &admission{request: Request{hasExitFlag: second}}
		return Join([]Reservation{{a}, {b}}).NeedsExitFlag()
	}
	ruletest.True(t, map[string]bool{"the first": hasFlag(true, false), "the second": hasFlag(false, true)})
	ruletest.False(t, map[string]bool{"neither": hasFlag(false, false)})
}

func TestHowLongBotsTradeWithoutAQuorum(t *testing.T) {
	other := ruletest.Must(identity.ParsePrincipal("workload:desk/other"))
	all := rules{limits: map[limitScope]*Limit{
		{ruleKey, identity.Principal{}}: {},
		{ruleKey, ruleBot}:              {WithoutQuorum: time.Minute},
		{ruleKey, other}:                {WithoutQuorum: time.Hour},
	}}
	ruletest.Equal(t, "one bot", all.timeWithoutQuorum(ruleKey, ruleBot), time.Minute)
	ruletest.Equal(t, "any bot", all.timeWithoutQuorum(ruleKey, identity.Principal{}), time.Hour)
}

func TestWhichLimitsBoundTheSlippageOfExits(t *testing.T) {
	bounds := func(of SymbolLimit, deviation int64) bool {
		l := Limit{BySymbol: map[string]SymbolLimit{"BTC": of}, MaxPriceDeviation: money.Int(deviation)}
		return l.BoundsSlippage(builtinProfile("hyperliquid"))
	}
	one := money.Int(1)
	ruletest.True(t, map[string]bool{
		"a collar": bounds(SymbolLimit{}, 5),
		"a lowest price": bounds(SymbolLimit{
			MinPrice: one,
		}, 0),
		"a highest one": bounds(SymbolLimit{MaxPrice: one}, 0),
	})
	ruletest.False(t, map[string]bool{"only a quantity": bounds(SymbolLimit{MaxQuantity: one}, 0)})
}
