package engine

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"
)

// FeeRate is the fee of every fill, as a share of its value.
const FeeRate = 0.001

// Account is the account of one API key at one exchange.
type Account struct {
	market      *Market
	instruments atomic.Pointer[[]Instrument]
	onFill      func(Fill)

	strict    bool // guarded by market.mu, like the fields below
	hedge     bool
	slippage  float64
	quotes    map[string]float64 // by side; see SetQuotes
	fillShare float64
	depth     float64
	wallets   map[string]map[string]float64 // by wallet and asset
	positions []*Position
	leverage  map[Instrument]float64
	rules     map[Instrument]Rules
	settings  map[string]string
	orders    []*Order // the index is the ID minus one
	open      []*Order
	fills     []Fill
	ledger    []Entry
	accepted  []Accepted
	timers    map[timerKey]timer
	changed   chan struct{} // closed when orders change; nil if no watcher waits

	feeAsset    string
	positionLag time.Duration
	transferLag time.Duration
	listLag     time.Duration
	frozen      frozenWallet
}

// NewAccount opens an account. Each wallet starts with 100,000 of every dollar currency that its instruments quote, and with the owner's
// savings: 10 of every other asset that it trades on spot or settles in. onFill sees each fill, and must not call the market or an account.
//
// Until [Account.SetStrict], the account accepts any symbol and checks no balance. A limit order for a symbol without a price fills at once.
func (m *Market) NewAccount(instruments []Instrument, onFill func(Fill)) *Account {
	a := &Account{
		market: m, onFill: onFill, fillShare: 1, rules: map[Instrument]Rules{},
		wallets: map[string]map[string]float64{}, leverage: map[Instrument]float64{}, settings: map[string]string{}, timers: map[timerKey]timer{},
	}
	a.instruments.Store(&instruments)
	defer a.lock()()
	for _, i := range instruments {
		assets := []string{i.SettlesIn()}
		if i.Kind == Spot {
			assets = append(assets, i.Base)
		}
		for _, asset := range assets {
			if a.wallet(i.Wallet)[asset] = 10; m.assets[asset] == 1 {
				a.wallet(i.Wallet)[asset] = 100000
			}
		}
	}
	m.accounts = append(m.accounts, a)
	return a
}

func (a *Account) lock() (unlock func()) {
	a.market.mu.Lock()
	return a.market.mu.Unlock
}

// SetStrict makes the account refuse unlisted symbols, repeated client IDs, and orders that its balances do not cover.
func (a *Account) SetStrict() {
	defer a.lock()()
	a.strict = true
}

// SetSlippage makes market orders fill above the market's price by this share, or below it if the share is negative.
func (a *Account) SetSlippage(share float64) {
	defer a.lock()()
	a.slippage = share
}

// SetQuotes makes the order book thin: an order that takes sells at bid times the market's price, and buys at ask times that price.
func (a *Account) SetQuotes(bid, ask float64) {
	defer a.lock()()
	a.quotes = map[string]float64{Sell: bid, Buy: ask}
}

// SetDepth lets a market order fill at most a quantity. The rest expires. With 0, there is no such bound.
func (a *Account) SetDepth(qty float64) {
	defer a.lock()()
	a.depth = qty
}

// SetFillShare makes limit orders fill in parts: this share of the quantity at once, and again with each move of the price. The default is 1.
func (a *Account) SetFillShare(share float64) {
	defer a.lock()()
	a.fillShare = share
}

// Setting returns what a front end has stored with Set, such as a symbol's margin mode, or the fallback.
func (a *Account) Setting(name, fallback string) string {
	defer a.lock()()
	return cmp.Or(a.settings[name], fallback)
}

// Set stores a setting that only the front end interprets.
func (a *Account) Set(name, value string) {
	defer a.lock()()
	a.settings[name] = value
}

// Hedge reports whether the account keeps long and short positions apart.
func (a *Account) Hedge() bool {
	defer a.lock()()
	return a.hedge
}

// SetHedge changes the position mode. It returns ErrInUse while futures have positions or open orders.
func (a *Account) SetHedge(hedge bool) error {
	defer a.lock()()
	if hedge != a.hedge && (slices.ContainsFunc(a.positions, func(p *Position) bool { return p.Qty != 0 }) ||
		slices.ContainsFunc(a.open, func(o *Order) bool { return o.Kind != Spot })) {
		return ErrInUse
	}
	a.hedge = hedge
	return nil
}

// Leverage returns an instrument's leverage. The default is 1.
func (a *Account) Leverage(i Instrument) float64 {
	defer a.lock()()
	return cmp.Or(a.leverage[i], 1)
}

// SetLeverage sets an instrument's leverage.
func (a *Account) SetLeverage(i Instrument, leverage float64) {
	defer a.lock()()
	a.leverage[i] = leverage
}

// Position is a position in futures.
type Position struct {
	Instrument
	PositionSide string  // Long or Short in hedge mode, else empty
	Qty          float64 // in contracts; negative if short
	EntryPrice   float64
	MarkPrice    float64
	Unrealized   float64 // in the asset in which the futures settle
}

// Side returns Buy for a long position and Sell for a short one.
func (p Position) Side() string {
	if p.Qty < 0 {
		return Sell
	}
	return Buy
}

// Size returns the number of contracts, without a sign.
func (p Position) Size() float64 { return math.Abs(p.Qty) }

// profit returns what a signed quantity earns between the entry price and this price.
func (p Position) profit(qty, price float64) float64 {
	if p.Kind == Inverse {
		return p.Value(qty, 1) * (1/p.EntryPrice - 1/price)
	}
	return p.Value(qty, price-p.EntryPrice)
}

// Positions returns the open positions of the named markets, or of all markets.
func (a *Account) Positions(markets ...string) []Position {
	defer a.lock()()
	return slices.DeleteFunc(a.latePositions(), func(p Position) bool { return len(markets) > 0 && !slices.Contains(markets, p.Market) })
}

func (a *Account) markPositions() (open []Position) {
	for _, p := range a.positions {
		if p.Qty != 0 {
			open = append(open, a.mark(*p))
		}
	}
	return open
}

// mark values a position at the market's price.
func (a *Account) mark(p Position) Position {
	p.MarkPrice = cmp.Or(a.market.price(p.Instrument), p.EntryPrice)
	p.Unrealized = round(p.profit(p.Qty, p.MarkPrice))
	return p
}

func (a *Account) position(o *Order) *Position {
	for _, p := range a.positions {
		if p.Instrument == o.Instrument && p.PositionSide == o.PositionSide {
			return p
		}
	}
	a.positions = append(a.positions, &Position{Instrument: o.Instrument, PositionSide: o.PositionSide})
	return a.positions[len(a.positions)-1]
}

// Balance is an asset in a wallet. A negative total is a debt.
type Balance struct {
	Asset               string
	Total, Free, Locked float64
	Unrealized          float64 // of the positions that settle in this asset
	Dollars             float64 // the value of Total and Unrealized
}

// Balances returns a wallet's balances, sorted by asset.
func (a *Account) Balances(wallet string) (balances []Balance) {
	defer a.lock()()
	if wallet == a.frozen.name && time.Now().Before(a.frozen.until) {
		return slices.Clone(a.frozen.balances)
	}
	for _, asset := range slices.Sorted(maps.Keys(a.wallet(wallet))) {
		b := Balance{Asset: asset, Total: a.wallet(wallet)[asset], Locked: a.locked(wallet, asset, nil)}
		for _, p := range a.markPositions() {
			if p.Wallet == wallet && p.SettlesIn() == asset {
				b.Unrealized += p.Unrealized
			}
		}
		b.Free, b.Dollars = round(b.Total-b.Locked), round((b.Total+b.Unrealized)*a.market.assets[asset])
		balances = append(balances, b)
	}
	return balances
}

// Equity returns the value of a wallet in dollars, with unrealized profits.
func (a *Account) Equity(wallet string) (dollars float64) {
	for _, b := range a.Balances(wallet) {
		dollars += b.Dollars
	}
	return round(dollars)
}

// SetBalance sets a balance, and leaves no entry in the ledger.
func (a *Account) SetBalance(wallet, asset string, amount float64) {
	defer a.lock()()
	a.wallet(wallet)[asset] = amount
}

func (a *Account) wallet(name string) map[string]float64 {
	if a.wallets[name] == nil {
		a.wallets[name] = map[string]float64{}
	}
	return a.wallets[name]
}

// locked returns how much of an asset the open orders need, apart from one order and its group.
func (a *Account) locked(wallet, asset string, except *Order) (sum float64) {
	byGroup := map[int]float64{}
	for _, o := range a.open {
		isExcepted := except != nil && cmp.Or(o.Group, o.ID) == cmp.Or(except.Group, except.ID)
		if o.Kind != Spot || o.Wallet != wallet || isExcepted || !o.IsOpen() || o.Status == Waiting && !o.LocksFunds {
			continue
		}
		if paid, amount := o.needs(cmp.Or(o.Price, o.Trigger, a.market.price(o.Instrument))); paid == asset {
			group := cmp.Or(o.Group, o.ID)
			sum += max(0, amount-byGroup[group])
			byGroup[group] = max(amount, byGroup[group])
		}
	}
	return round(sum)
}

// needs returns what the unfilled part of a spot order pays at a price.
func (o Order) needs(price float64) (asset string, amount float64) {
	if o.Side == Sell {
		return o.Base, o.Left(price)
	}
	return o.Quote, o.Left(price) * price
}

// EntryType says why a balance has changed.
type EntryType string

// The types of entries in the ledger.
const (
	Transfer EntryType = "transfer" // a deposit, or a withdrawal if the amount is negative
	Trade    EntryType = "trade"    // one side of a spot fill
	Profit   EntryType = "profit"   // realized by futures
	Fee      EntryType = "fee"
)

// Entry is a change of a balance.
type Entry struct {
	ID              int
	Time            time.Time
	Type            EntryType
	Cause           Cause // only of some transfers
	Wallet, Asset   string
	Amount, Balance float64 // the signed change, and the balance after it
}

// Deposit adds an amount to a wallet, or withdraws a negative amount.
func (a *Account) Deposit(wallet, asset string, amount float64) {
	defer a.lock()()
	a.book(Transfer, wallet, asset, amount)
}

// Ledger returns a wallet's entries from the given time on, oldest first.
func (a *Account) Ledger(wallet string, since time.Time) []Entry {
	defer a.lock()()
	first, _ := slices.BinarySearchFunc(a.ledger, since, func(e Entry, t time.Time) int { return e.Time.Compare(t) })
	return slices.DeleteFunc(slices.Clone(a.ledger[first:]), func(e Entry) bool {
		return e.Wallet != wallet || e.Type == Transfer && time.Since(e.Time).Abs() < a.transferLag
	})
}

func (a *Account) book(why EntryType, wallet, asset string, amount float64) {
	if amount = round(amount); amount != 0 {
		balance := round(a.wallet(wallet)[asset] + amount)
		a.wallet(wallet)[asset] = balance
		a.ledger = append(a.ledger, Entry{ID: len(a.ledger) + 1, Time: time.Now(), Type: why, Wallet: wallet, Asset: asset, Amount: amount, Balance: balance})
	}
}
