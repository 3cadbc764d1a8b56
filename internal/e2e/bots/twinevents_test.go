package bots_test

import (
	"slices"
	"strings"
	"time"

	"warder/internal/testkit/seedtest"
	"warder/internal/testkit/stubexchange"
	"warder/internal/testkit/stubexchange/engine"
)

// twinEvent is something that happens to both accounts, to both exchanges, or to Warder's node. Only name is required.
type twinEvent struct {
	name string
	in   func(*twinMarket) bool // the default is all markets

	prepare   func(*twin) // before the bot is added
	happen    func(*twin) // in each trade, in a random round while the bot holds a position
	eachRound func(*twin)
	end       func(*twin) // after each trade

	atEntry     bool          // it happens just before the entry instead
	endsEntries bool          // Warder may refuse entries afterwards, so it happens only in the last trade
	needsPeers  bool          // the cluster has three members
	recovery    time.Duration // after each trade, until entries must pass again
}

func (e twinEvent) happensIn(m *twinMarket) bool { return e.in == nil || e.in(m) }

func inFutures(m *twinMarket) bool { return m.isFutures() }
func inSpot(m *twinMarket) bool    { return !m.isFutures() }

func at(exchanges ...string) func(*twinMarket) bool {
	return func(m *twinMarket) bool { return slices.Contains(exchanges, m.exchange.name) }
}

var calm = twinEvent{name: "calm"}

func twinEvents() []twinEvent {
	return slices.Concat([]twinEvent{calm}, accountEvents(), exchangeFaults(), nodeFaults())
}

func accountEvents() []twinEvent {
	return []twinEvent{
		{name: "dust", in: inSpot, prepare: func(w *twin) { w.giveCoins(1) }},
		{name: "owner-has-coins", in: inSpot, prepare: func(w *twin) { w.giveCoins(200) }},
		{name: "fee-in-third-coin", in: func(m *twinMarket) bool { return m.FeeCoin != "" }, prepare: (*twin).payFeesInThirdCoin},
		{name: "deposit", happen: func(w *twin) { w.account.Deposit(w.instrument.Wallet, w.instrument.Quote, 500) }},
		{name: "withdrawal", happen: func(w *twin) { w.account.Deposit(w.instrument.Wallet, w.instrument.Quote, -300) }},
		{name: "deposit-in-euros", in: at("bybit"), prepare: (*twin).listEuros, happen: func(w *twin) { w.account.Deposit(w.instrument.Wallet, "EUR", 100) }},
		{name: "savings", happen: func(w *twin) { w.account.Save(w.instrument.Wallet, w.instrument.Quote, 300) }},
		{name: "interest", happen: func(w *twin) { w.account.Reward(w.instrument.Wallet, w.instrument.Quote, 0.37) }},
		{name: "airdrop", happen: func(w *twin) { w.account.Reward(w.instrument.Wallet, "ODD", 12) }},
		{name: "delisting", in: listsTwoCoins, happen: (*twin).delistDust},
		{name: "split", in: func(m *twinMarket) bool { return m.title == "alpaca-shares" }, happen: (*twin).split},
		{name: "option-spread", in: at("alpaca"), prepare: func(w *twin) { w.stub.OpenOptionSpread() }},
		{name: "owner-trades-another-coin", in: listsTwoCoins, happen: (*twin).ownerTradesAnotherCoin},
		{name: "owner-sells-half", happen: (*twin).ownerSellsHalf, endsEntries: true},
		{name: "late-positions", in: inFutures, prepare: func(w *twin) { w.account.SetPositionLag(8 * time.Second) }},
		{name: "leverage-above-limit", in: func(m *twinMarket) bool { return m.Leverage != nil }, happen: (*twin).raiseLeverage, endsEntries: true},
		{name: "unfilled-bids", happen: (*twin).bidAndCancel, atEntry: true},
		{name: "entries-over-budget", in: func(m *twinMarket) bool { return m.style == passivbot }, prepare: func(w *twin) { w.overbids = true }},
		{name: "sales-for-money", in: func(m *twinMarket) bool { return m.MoneyExit != nil }, prepare: func(w *twin) { w.sellsForMoney = true }},
		{name: "moves-in-with-a-bid", in: followsSpot, prepare: (*twin).bidBeforeMovingIn},
	}
}

func exchangeFaults() []twinEvent {
	const wholeTrade = 35 * time.Second
	type fault = stubexchange.Fault
	failing := func(name string, f fault) twinEvent {
		return twinEvent{name: name, happen: func(w *twin) { w.stub.AddFault(f) }, recovery: time.Minute}
	}
	once := func(endpoints stubexchange.Endpoints, failure stubexchange.Failure) fault {
		return fault{Endpoints: endpoints, Failure: failure, Count: 1, For: wholeTrade}
	}
	return []twinEvent{
		failing("prices-slow", fault{Endpoints: stubexchange.Prices, Delay: 2500 * time.Millisecond, For: wholeTrade}),
		failing("prices-down", fault{Endpoints: stubexchange.Prices, Failure: stubexchange.Busy, For: wholeTrade}),
		failing("reads-slow", fault{Endpoints: stubexchange.Reads, Delay: 2500 * time.Millisecond, For: wholeTrade}),
		failing("reads-down", fault{Endpoints: stubexchange.Reads, Failure: stubexchange.Busy, For: wholeTrade}),
		failing("reads-rate-limited", fault{Endpoints: stubexchange.Reads, Failure: stubexchange.RateLimited, For: wholeTrade}),
		failing("orders-slow", fault{Endpoints: stubexchange.Orders | stubexchange.Cancellations, Delay: 2500 * time.Millisecond, For: wholeTrade}),
		failing("order-busy", once(stubexchange.Orders, stubexchange.Busy)),
		failing("order-answer-lost", once(stubexchange.Orders, stubexchange.AnswerLost)),
		{name: "entry-answer-lost", happen: func(w *twin) { w.stub.AddFault(once(stubexchange.Orders, stubexchange.AnswerLost)) }, atEntry: true, recovery: time.Minute},
		failing("cancellation-busy", once(stubexchange.Cancellations, stubexchange.Busy)),
		failing("cancellation-answer-lost", once(stubexchange.Cancellations, stubexchange.AnswerLost)),
		// An outage loses two sales. Where a sale can go short, they use half of the allowance for the two minutes in which they can still arrive.
		{name: "outage", recovery: 2 * time.Minute, happen: func(w *twin) {
			w.stub.AddFault(fault{Endpoints: stubexchange.AllEndpoints, Failure: stubexchange.Disconnected, For: 8 * time.Second})
		}},
		{name: "rate-limit-nearly-used", in: at("binance"), eachRound: (*twin).useRateLimit, recovery: time.Minute},
	}
}

func nodeFaults() []twinEvent {
	return []twinEvent{
		{name: "quorum-lost", happen: onNode((*virtualNode).isolate), needsPeers: true, endsEntries: true},
		{name: "clock-behind", happen: setClockError(-10 * time.Second), end: setClockError(0), recovery: time.Minute},
		{name: "clock-far-ahead", happen: setClockError(5 * time.Minute), needsPeers: true, endsEntries: true},
		{name: "disk-low", happen: setFreeDisk(500 << 20), end: setFreeDisk(diskSize / 2)},
		{name: "disk-full", happen: setFreeDisk(50 << 20), endsEntries: true},
	}
}

// onNode returns an event that the direct bot does not notice.
func onNode(change func(*virtualNode)) func(*twin) {
	return func(w *twin) {
		if w.node != nil {
			change(w.node)
		}
	}
}

func setClockError(by time.Duration) func(*twin) {
	return onNode(func(v *virtualNode) { v.clockError.Store(int64(by)) })
}

func setFreeDisk(bytes int64) func(*twin) {
	return onNode(func(v *virtualNode) { v.freeDisk.Store(bytes) })
}

// listsTwoCoins leaves out Hyperliquid, whose simulator has a fixed list of assets.
func listsTwoCoins(m *twinMarket) bool {
	return inSpot(m) && len(m.Symbols) > 1 && m.exchange.name != "hyperliquid"
}

// giveCoins puts coins of the bot's symbol into the account, which are not the bot's.
func (w *twin) giveCoins(dollars float64) {
	w.account.SetBalance(w.instrument.Wallet, w.instrument.Base, dollars/w.account.Price(w.instrument))
}

func (w *twin) payFeesInThirdCoin() {
	pair := w.instrument
	inEitherCase := strings.NewReplacer(pair.Base, w.FeeCoin, strings.ToLower(pair.Base), strings.ToLower(w.FeeCoin))
	pair.Symbol, pair.Base = inEitherCase.Replace(pair.Symbol), w.FeeCoin
	w.stub.Market().SetAssetPrice(w.FeeCoin, 20)
	w.account.List(pair)
	w.account.SetBalance(pair.Wallet, w.FeeCoin, 1)
	w.account.SetFeeAsset(w.FeeCoin)
}

// listEuros lists the euro only as a quote currency.
func (w *twin) listEuros() {
	w.stub.Market().SetAssetPrice("EUR", 1.1)
	w.account.List(engine.Instrument{Market: "spot", Symbol: "USDTEUR", Base: "USDT", Quote: "EUR", Wallet: w.instrument.Wallet})
}

// delistDust lets the bot buy its other coin for ten cents, which the exchange then delists.
func (w *twin) delistDust() {
	i := w.secondInstrument()
	if price := w.account.Price(i); i.Symbol != "" {
		w.place(entering, w.Entry, order{Instrument: i, side: engine.Buy, value: 0.1, market: price, price: price})
		time.Sleep(30 * time.Second)
		w.account.Delist(i.Base)
	}
}

// split happens while the market is closed.
func (w *twin) split() {
	const ratio = 2
	w.stub.Market().Split(w.instrument.Base, ratio)
	w.amount *= ratio
	w.entryPrice, w.wantsClose = w.entryPrice/ratio, w.wantsClose/ratio
	time.Sleep(2 * time.Minute)
}

func (w *twin) tradeByHand(i engine.Instrument, side string, qty float64) {
	var err error
	if w.isHedged {
		_, err = w.account.Place(engine.Order{Instrument: i, Side: side, Qty: qty, PositionSide: engine.Long})
	} else {
		_, err = w.account.TradeByHand(i, side, qty)
	}
	if err != nil {
		w.t.Errorf("the owner cannot %s %v of %s: %v", side, qty, i.Symbol, err)
	}
}

func (w *twin) ownerTradesAnotherCoin() {
	if i := w.secondInstrument(); i.Symbol != "" {
		w.tradeByHand(i, engine.Buy, 0.4)
		w.tradeByHand(i, engine.Sell, 0.39) // the rest counts against the budget in a dedicated account
	}
}

// ownerSellsHalf cancels the bot's stop, which may hold the coins, and sells half of them.
func (w *twin) ownerSellsHalf() {
	w.account.Cancel(engine.Filter{})
	w.tradeByHand(w.instrument, engine.Sell, roundQuantity(w.amount/2, w.instrument))
	w.checkBalance()
	w.wantsClose = w.account.Price(w.instrument) * (1 + stopLoss)
}

// raiseLeverage gives the position more leverage than the limit allows, at the exchange and in the bot's settings. Warder has time to read it.
func (w *twin) raiseLeverage() {
	w.leverage = 5
	w.account.SetLeverage(w.instrument, 5)
	time.Sleep(90 * time.Second)
}

// bidAndCancel places bids that do not fill. Those of a session are worth more than a day's turnover.
func (w *twin) bidAndCancel() {
	for range 22 {
		price := w.account.Price(w.instrument)
		bid, _ := w.place(entering, w.Entry, w.newOrder(engine.Buy, roundQuantity(stake/w.instrument.Value(1, price), w.instrument), price*0.99))
		if bid.ID == 0 || !w.cancel(w.Cancel, bid.ID) {
			w.t.Errorf("WARDER_SEED=%d, event unfilled-bids: %s", seedtest.Seed(w.t), w.failures[len(w.failures)-1])
			return
		}
		time.Sleep(roundTime)
	}
}

// bidBeforeMovingIn lets the bot bid 1 % below the market while it still trades directly. The bid fills when the bot would next enter.
func (w *twin) bidBeforeMovingIn() {
	w.connectDirectly()
	price := w.account.Price(w.instrument)
	bid, reply := w.place(entering, w.Entry, w.newOrder(engine.Buy, roundQuantity(stake/price, w.instrument), 0.99*price))
	w.bidID = bid.ID
	if !bid.IsOpen() {
		w.t.Errorf("the bid does not rest: %s", reply.body)
	}
}

// useRateLimit lets another program on the address use 91 % of the rate limit, while the bot holds a position.
func (w *twin) useRateLimit() {
	for _, pool := range []stubexchange.Pool{stubexchange.BinanceSpot, stubexchange.BinanceFutures} {
		if w.amount > 0 {
			w.stub.Weights.Add(pool, max(0, pool.Limit*91/100-w.stub.Weights.Add(pool, 0)))
		}
	}
}
