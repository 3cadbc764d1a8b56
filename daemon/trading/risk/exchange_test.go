package risk_test

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/account"
	prices "warder/daemon/trading/market"
	"warder/daemon/trading/reader"
	"warder/daemon/trading/risk"
	"warder/daemon/trading/risk/ledger"
	"warder/keystore/keystoretest"
	"warder/keystore/kv"
)

// exchange is an account with one price for all symbols. It is also the market, and the clock of the nodes.
type exchange struct {
	t       testing.TB
	db      *kv.DB
	log     *keystoretest.FaultyLog
	profile string // "" for Binance

	mu         sync.Mutex
	now        func() time.Time
	price      int64        // in whole dollars
	exactPrice money.Amount // replaces price
	orders     []*trade.ListedOrder
	equity     int64
	accounts   string // what the equity is made of
	flows      map[time.Time]trade.Flow
	flowsSince time.Time // of the last request
	modes      []string
	ahead      time.Duration // of the exchange's clock
	delisted   string        // a symbol without a price
	leverage   money.Amount  // of all positions
	marginMode string
	feeShare   int64 // purchases pay 1/feeShare of their coins
	err        error // of every request
	readings   int
	clockSkew  time.Duration
	// unifiedCoins are the whole coins that the equity includes. source replaces the exchange as the nodes' account.
	unifiedCoins map[string]int64
	source       reader.Source
	wallet
}

var binance = handle("trading", "binance")

func openExchange(t testing.TB) (*exchange, *keystoretest.FaultyLog) {
	t.Helper()
	db, log := keystoretest.Open(t)
	e := &exchange{t: t, db: db, log: log, price: 100, flows: map[time.Time]trade.Flow{}, equity: 10_000e8}
	e.setTime(start.Add(12 * time.Hour))
	return e, log
}

func (e *exchange) setTime(now time.Time) { e.now = func() time.Time { return now } }
func (e *exchange) wait(d time.Duration)  { e.setTime(e.now().Add(d)) }

// Now returns the exchange's time.
func (e *exchange) Now() time.Time { return e.now().Add(e.ahead) }

// node starts a node. It publishes its orders only together with another change, because nothing calls Run.
func (e *exchange) node() *risk.Controls { return e.nodeWith(e.db) }

func (e *exchange) nodeWith(db *kv.DB) *risk.Controls {
	e.t.Helper()
	n := risk.New(risk.Config{
		DB: db, Current: func() error { return nil }, ClockOffset: func() time.Duration { return e.clockSkew }, Market: e, Keys: e, Node: "one",
		OpenAccount: func(context.Context, credential.Handle) (reader.Source, *broker.Profile, error) {
			return cmp.Or[reader.Source](e.source, e), profile(cmp.Or(e.profile, "binance")), nil
		},
		IsLeader: func() bool { return true }, Clock: func() time.Time { return e.now() }, Logger: slog.New(slog.DiscardHandler),
	})
	if err := n.Rules.Reload(e.t.Context()); err != nil {
		e.t.Fatal(err)
	}
	return n
}

func (e *exchange) limit(n *risk.Controls, l risk.Limit) {
	e.t.Helper()
	if l.Credential = binance; l.Symbols == nil {
		l.Symbols = []string{"BTCUSDT", "ETHUSDT"}
	}
	if _, err := n.Limits.Set(e.t.Context(), l, nil); err != nil {
		e.t.Fatal(err)
	}
}

func (e *exchange) Value(ctx context.Context, o trade.OrderFacts, _ money.Amount) (money.Amount, error) {
	return e.Worth(ctx, o)
}

func (e *exchange) Worth(_ context.Context, o trade.OrderFacts) (money.Amount, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return o.Qty.Mul(cmp.Or(e.exactPrice, money.Int(e.price))), nil
}

func (e *exchange) Price(ctx context.Context, _ *trade.Market, name string) (money.Amount, error) {
	if e.delisted != "" && strings.HasPrefix(name, e.delisted) {
		return money.Amount{}, errors.New("the exchange does not list the symbol")
	}
	return e.Worth(ctx, trade.OrderFacts{Qty: money.Int(1)})
}

func (e *exchange) Deviation(_ context.Context, o trade.OrderFacts) (money.Amount, error) {
	if o.Price == (money.Amount{}) {
		return money.Amount{}, nil
	}
	return money.FromUnits(max(0, (e.price*1e8-o.Price.Units())*100/e.price)), nil
}

// NewDirectory is not called.
func (*exchange) NewDirectory(prices.FetchFunc) *prices.Directory { return nil }

func (e *exchange) Market(name string) *trade.Market {
	return profile("binance").Market("api.binance.com", name)
}

func (e *exchange) list(wanted func(*trade.ListedOrder) bool) (found []trade.ListedOrder, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, o := range e.orders {
		if wanted(o) {
			found = append(found, *o)
		}
	}
	return found, e.err
}

func (e *exchange) OpenOrders(context.Context, account.Filter) ([]trade.ListedOrder, error) {
	return e.list(func(o *trade.ListedOrder) bool { return !o.Ended })
}

func (e *exchange) Recent(_ context.Context, _, name string, since time.Time) ([]trade.ListedOrder, error) {
	return e.list(func(o *trade.ListedOrder) bool {
		return o.Ended && o.Kind == trade.Spot && o.Symbol == name && !o.Created.Before(since)
	})
}

func (e *exchange) SearchRecent(ctx context.Context, list, name string, since time.Time, isWanted func(string) bool) []trade.ListedOrder {
	found, _ := e.Recent(ctx, list, name, since)
	return slices.DeleteFunc(found, func(o trade.ListedOrder) bool { return !isWanted(o.ID) })
}

func (e *exchange) LookUp(_ context.Context, _, _, id string) (trade.ListedOrder, error) {
	found, err := e.list(func(o *trade.ListedOrder) bool { return o.ID == id })
	if len(found) == 0 {
		return trade.ListedOrder{}, errors.Join(err, account.ErrNotFound)
	}
	return found[0], err
}

// Positions returns long and short positions apart, as in hedge mode.
func (e *exchange) Positions(context.Context, account.Filter) (positions []trade.Position, err error) {
	filled, err := e.list(func(o *trade.ListedOrder) bool { return o.Kind == trade.Futures })
	sizes := map[[2]string]int64{}
	for _, o := range filled {
		if o.Effect == trade.Reduces {
			sizes[[2]string{o.Symbol, map[string]string{"buy": "sell", "sell": "buy"}[o.Side]}] -= o.Filled.Units()
		} else {
			sizes[[2]string{o.Symbol, o.Side}] += o.Filled.Units()
		}
	}
	for at, size := range sizes {
		if size > 0 {
			positions = append(positions, trade.Position{
				Symbol: at[0], Side: at[1], Qty: money.FromUnits(size), Kind: trade.Futures, Leverage: e.leverage, MarginMode: e.marginMode,
			})
		}
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.readings++; e.latePositions != nil {
		positions = e.latePositions
	}
	return positions, err
}

func (e *exchange) Equity(context.Context, account.Filter) (trade.Equity, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	equity := trade.Equity{Value: money.FromUnits(e.equity), Markets: e.accounts, IncludesSpot: e.unifiedCoins != nil, Coins: map[string]trade.Valuation{}}
	for asset, qty := range e.unifiedCoins {
		equity.Coins[asset] = trade.Valuation{Amount: money.Int(qty), Dollars: money.Int(qty * e.price)}
		equity.Value = equity.Value.Add(money.Int(qty * e.price))
	}
	equity.Collateral, equity.HasCollateral = equity.Value, true
	return equity, e.err
}

func (e *exchange) Flows(_ context.Context, _ account.Filter, since time.Time) (flows []trade.Flow, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.flowsSince = since
	for at, flow := range e.flows {
		if at.After(since) {
			flows = append(flows, flow)
		}
	}
	return flows, e.err
}

func (e *exchange) Modes(context.Context) ([]string, error) { return e.modes, e.err }

// place adds an open order, and returns it.
func (e *exchange) place(o trade.OrderFacts) *trade.ListedOrder {
	e.mu.Lock()
	defer e.mu.Unlock()
	o.Notional = o.Qty.Mul(cmp.Or(e.exactPrice, money.Int(e.price)))
	placed := &trade.ListedOrder{OrderFacts: o, ID: strconv.Itoa(len(e.orders) + 1), Created: e.Now()}
	e.orders = append(e.orders, placed)
	return placed
}

func (e *exchange) fill(o *trade.ListedOrder) {
	e.mu.Lock()
	defer e.mu.Unlock()
	o.Filled, o.Cost, o.Ended = o.Qty, o.Qty.Mul(cmp.Or(e.exactPrice, money.Int(e.price))), true
	if e.feeShare != 0 && o.Side == "buy" {
		o.Fee = o.Qty.Div(money.Int(e.feeShare), money.Down)
	}
}

// spot and futures return market orders for BTCUSDT. The quantity is in tenths of a coin.
func spot(side string, tenths int64) trade.OrderFacts {
	return trade.OrderFacts{
		Symbol: "BTCUSDT", Side: side, Qty: money.FromUnits(tenths * 1e7), QtyInCoins: true, AtMarket: true, Effect: trade.Increases,
		Kind: trade.Spot, List: "spot", Market: profile("binance").Market("api.binance.com", "spot"),
	}
}

func futures(side string, tenths int64) trade.OrderFacts {
	o := spot(side, tenths)
	o.Kind, o.List, o.Market = trade.Futures, "um", profile("binance").Market("fapi.binance.com", "um")
	return o
}

func with(o trade.OrderFacts, change func(*trade.OrderFacts)) trade.OrderFacts {
	change(&o)
	return o
}

func reducing(o trade.OrderFacts) trade.OrderFacts {
	o.Effect = trade.Reduces
	return o
}

// reserve asks a node to admit an order of a bot. It fails unless the answer contains refusal, or is no error if refusal is "".
func (e *exchange) reserve(n *risk.Controls, who identity.Principal, o trade.OrderFacts, refusal string) risk.Reservation {
	e.t.Helper()
	r := request(o)
	r.Principal, r.Profile = who, profile(cmp.Or(e.profile, "binance"))
	reserved, err := n.Admission.Reserve(e.t.Context(), r)
	isRefusal := errors.Is(err, risk.ErrLimit) || errors.Is(err, risk.ErrHalted)
	if (refusal == "") != (err == nil) || err != nil && (!isRefusal || !strings.Contains(err.Error(), refusal)) {
		e.t.Fatalf("%s %s of %s: got %v, want %q", o.Side, o.Qty, o.Kind, err, refusal)
	}
	return reserved
}

func (e *exchange) refuse(n *risk.Controls, o trade.OrderFacts, refusal string) {
	e.t.Helper()
	e.reserve(n, bot("one"), o, refusal)
}

// rest sends an order of the bot "one" that stays open.
func (e *exchange) rest(n *risk.Controls, o trade.OrderFacts) *trade.ListedOrder {
	e.t.Helper()
	reserved, placed := e.reserve(n, bot("one"), o, ""), e.place(o)
	reserved.Settle(e.now(), risk.Settlement{IsSent: true, OrderID: placed.ID})
	return placed
}

// trade sends an order of the bot "one" that is filled at once.
func (e *exchange) trade(n *risk.Controls, o trade.OrderFacts) {
	e.t.Helper()
	e.fill(e.rest(n, o))
}

func (e *exchange) status(n *risk.Controls) ledger.Status {
	e.t.Helper()
	s, err := n.Accounts.Ledger().Status(e.t.Context(), binance, true)
	if err != nil || s.Unread != nil {
		e.t.Fatal(err, s.Unread)
	}
	return s
}
