package bots_test

import (
	"slices"
	"strings"
	"time"

	"warder/internal/stubexchange"
	"warder/internal/stubexchange/engine"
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
		{name: "interest", happen: func(w *twin) { w.account.Reward(w.instrument.Wallet, w.instrument.Quote, 0.37) }},
		{name: "delisting", in: listsTwoCoins, happen: (*twin).delistDust},
		{name: "owner-trades-another-coin", in: listsTwoCoins, happen: (*twin).ownerTradesAnotherCoin},
		{name: "owner-sells-half", happen: (*twin).ownerSellsHalf, endsEntries: true},
		{name: "late-positions", in: inFutures, prepare: func(w *twin) { w.account.SetPositionLag(8 * time.Second) }},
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
		failing("orders-slow", fault{Endpoints: stubexchange.Orders | stubexchange.Cancellations, Delay: 2500 * time.Millisecond, For: wholeTrade}),
		{name: "entry-answer-lost", happen: func(w *twin) { w.stub.AddFault(once(stubexchange.Orders, stubexchange.AnswerLost)) }, atEntry: true, recovery: time.Minute},
		failing("cancellation-busy", once(stubexchange.Cancellations, stubexchange.Busy)),
		failing("cancellation-answer-lost", once(stubexchange.Cancellations, stubexchange.AnswerLost)),
	}
}

func nodeFaults() []twinEvent {
	return []twinEvent{
		{name: "disk-low", happen: setFreeDisk(500 << 20), end: setFreeDisk(diskSize / 2)},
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
	pair.Symbol, pair.Base = strings.Replace(pair.Symbol, pair.Base, w.FeeCoin, 1), w.FeeCoin
	w.stub.Market().SetAssetPrice(w.FeeCoin, 20)
	w.account.List(pair)
	w.account.SetBalance(pair.Wallet, w.FeeCoin, 1)
	w.account.SetFeeAsset(w.FeeCoin)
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

func (w *twin) tradeByHand(i engine.Instrument, side string, qty float64) {
	if _, err := w.account.TradeByHand(i, side, qty); err != nil {
		w.t.Errorf("the owner cannot %s %v of %s: %v", side, qty, i.Symbol, err)
	}
}

func (w *twin) ownerTradesAnotherCoin() {
	if i := w.secondInstrument(); i.Symbol != "" {
		w.tradeByHand(i, engine.Buy, 0.4)
		w.tradeByHand(i, engine.Sell, 0.3)
	}
}

// ownerSellsHalf cancels the bot's stop, which may hold the coins, and sells half of them.
func (w *twin) ownerSellsHalf() {
	w.account.Cancel(engine.Filter{})
	w.tradeByHand(w.instrument, engine.Sell, roundQuantity(w.amount/2, w.instrument))
	w.checkBalance()
}
