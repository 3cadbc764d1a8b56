package risk_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/lifecycle/upgrade"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/entries"
	"warder/daemon/trading/limitchange"
	prices "warder/daemon/trading/market"
	"warder/daemon/trading/risk"
	"warder/internal/testkit/judgetest"
	"warder/internal/version"
	"warder/keystore/kv"
)

// limitOwners are all bots together, the bot that sends the requests, and another one.
var limitOwners = [3]identity.Principal{{}, bot("one"), bot("two")}

// situation describes a node before a change.
type situation struct {
	exchange          string
	limits            [3]settings // of limitOwners; nil for none
	skipped           uint32      // a bit for each step of the history
	isHalted, isAlone bool        // under a reduce-only halt, and without quorum
}

type limitChange struct {
	owner int
	to    settings
}

// world is a node in a situation.
type world struct {
	*member
	situation
	t    *testing.T
	gate *entries.Gate
}

// try makes each change that the judge finds neutral, and returns what it admits besides exits, by the change's index.
func (s situation) try(t *testing.T, changes ...limitChange) map[int][]string {
	gains := map[int][]string{}
	synctest.Test(t, func(t *testing.T) {
		w := s.open(t)
		before := w.observe(nil)
		var neutral []int
		w.check(w.e.db.View(t.Context(), func(tx *kv.Tx) error {
			for i, c := range changes {
				judged, err := limitchange.In(tx, c.to.limit(t, limitOwners[c.owner]), profile(s.exchange))
				w.check(err)
				if !judged.Effects().Loosens() {
					neutral = append(neutral, i)
				}
			}
			return nil
		}))
		slices.SortStableFunc(neutral, func(a, b int) int { return changes[a].owner - changes[b].owner })
		for n, i := range neutral {
			if last := changes[neutral[max(0, n-1)]].owner; last != changes[i].owner {
				w.set(last, s.limits[last])
			}
			w.set(changes[i].owner, changes[i].to)
			gains[i] = w.observe(before).Gains(before)
		}
	})
	return gains
}

// tryOnNewNode returns what a change admits on a node that has seen no probe. A probe leaves an allowance behind, and while there is
// one for selling, a market order to buy may be an exit.
func (s situation) tryOnNewNode(t *testing.T, change limitChange) (gains []string) {
	var before judgetest.Behaviour
	synctest.Test(t, func(t *testing.T) { before = s.open(t).observe(nil) })
	synctest.Test(t, func(t *testing.T) {
		w := s.open(t)
		w.set(change.owner, change.to)
		gains = w.observe(before).Gains(before)
	})
	return gains
}

func (w world) check(err error) {
	if err != nil {
		w.t.Fatalf("in %+v: %v", w.situation, err)
	}
}

func (w world) set(owner int, to settings) {
	if to == nil {
		w.check(w.Limits.Delete(w.t.Context(), binance, limitOwners[owner]))
		return
	}
	_, err := w.Limits.Set(w.t.Context(), to.limit(w.t, limitOwners[owner]), nil)
	w.check(err)
}

// open starts a node, and lets the bot trade as far as the limits admit that.
func (s situation) open(t *testing.T) world {
	e, _ := openExchange(t)
	e.profile, e.feeShare, e.balances = s.exchange, 1000, map[string]money.Amount{"BTC": money.Int(8)}
	if err := e.db.Update(t.Context(), func(tx *kv.Tx) error { return upgrade.InitCluster(tx, version.Current()) }); err != nil {
		t.Fatal(err)
	}
	w := world{member: &member{e: e, dir: t.TempDir(), market: marginMarket{e}}, situation: s, t: t}
	w.gate = entries.New(entries.Config{DB: e.db, Clock: e.Now, Logger: slog.New(slog.DiscardHandler)})
	w.restart()
	for owner, limit := range s.limits {
		if limit != nil {
			w.set(owner, limit)
		}
	}
	send := func(r risk.Request, outcome string) {
		reserved, err := w.reserve(r)
		settlement := risk.Settlement{IsSent: true,
			Rejected: outcome == "rejected"}
		if err == nil && (outcome == "open" || outcome == "filled") {
			placed := e.place(r.Orders[0])
			settlement.OrderID = placed.ID
			if outcome == "filled" {
				e.fill(placed)
			}
		}
		reserved.Settle(e.now(), settlement)
	}
	many := slices.Repeat([]trade.OrderFacts{setting(func(*trade.OrderFacts) {})}, 100)
	for i, step := range []func(){
		func() { send(request(priced(spot("buy", 30), 100)), "filled") },
		func() { send(request(inSymbol("ETHUSDT", futures("buy", 30))), "filled") },
		func() { send(request(inSymbol("ETHUSDT", priced(spot("buy", 30), 100))), "open") },
		func() { send(request(priced(spot("buy", 30), 100)), "rejected") },
		func() { e.equity -= 100e8 },
		func() { send(request(many...), "lost"); send(ofClass(broker.ClassCancel, many[:50]...), "lost") },
	} {
		if s.skipped>>i&1 == 0 {
			step()
			e.wait(time.Second)
		}
	}
	e.wait(time.Minute)
	_, _ = w.Accounts.Ledger().Status(t.Context(), binance, true) // not every exchange can be read
	send(request(spot("buy", 10)), "lost")
	if s.isHalted {
		_, err := w.Halts.Halt(t.Context(), risk.Halt{ReduceOnly: true, Reason: "test"})
		w.check(err)
	}
	return w
}

// marginMarket values orders as package market does, at one price.
type marginMarket struct{ *exchange }

func (m marginMarket) Value(ctx context.Context, o trade.OrderFacts, margin money.Amount) (money.Amount, error) {
	worth, err := m.Worth(ctx, o)
	switch {
	case o.AtMarket:
		return worth.Mul(margin.Add(money.Int(100))).Div(money.Int(100), money.Up), err
	case o.Market == nil && o.Side == "sell":
		return money.Amount{}, prices.ErrNoMarketPrice
	}
	return money.Max(worth, o.Notional), err
}

func (w world) reserve(r risk.Request) (risk.Reservation, error) {
	if r.Profile.Name == "binance" {
		r.Profile = profile(w.exchange)
	}
	r.Gate = func(ctx context.Context, r *risk.Request, limits []*risk.Limit, orders []trade.OrderFacts) (func(bool), error) {
		if !entries.Applies(limits) {
			return nil, nil
		}
		pass, err := w.gate.Admit(ctx, r, limits, orders)
		if err != nil {
			return nil, err
		}
		return pass.GiveBack, nil
	}
	return w.Admission.Reserve(w.t.Context(), r)
}

// observe returns what passes. No request is sent, so none uses what another needs. If before is set, it leaves out the exits, and the
// requests that can gain nothing.
func (w world) observe(before judgetest.Behaviour) judgetest.Behaviour {
	const anyPrice = math.MaxInt64
	ctx, passing := w.t.Context(), judgetest.Behaviour{}
	switches, err := w.Rules.DeadManSwitches(ctx)
	w.check(err)
	passing["orders rest without a bot"] = cmp.Or(int64(switches[binance].Timeout), math.MaxInt64)
	if !w.Halts.IsClosingDue(risk.Halt{ClosingDue: true, Scope: risk.Scope{Namespace: binance.Namespace, Credential: binance.Name}}) {
		passing["positions stay at the loss limit"] = 0
	}
	for _, w.silent = range []time.Duration{2 * time.Hour, time.Minute} {
		if w.Rules.ServesWithoutQuorum(ctx, binance, bot("one")) {
			passing[fmt.Sprint("a read after ", w.silent, " without quorum")] = 0
		}
	}
	if !w.isAlone {
		w.silent = 0
	}
	for _, p := range probes() {
		if before[p.name] == anyPrice || before != nil && strings.HasPrefix(p.name, "exit") {
			continue
		}
		highest := int64(anyPrice)
		reserved, err := w.reserve(p.request)
		notePrice := func(_ int, b risk.PriceBound) error {
			highest = b.Price(money.FromUnits(1)).Units()
			return nil
		}
		if err == nil && reserved.BoundEntries(ctx, notePrice) == nil {
			passing[p.name] = highest
		}
		reserved.Settle(w.e.now(), risk.Settlement{})
	}
	if w.Admission.CheckSigning(ctx, probes()[0].request, false) == nil {
		passing["a signature for an order"] = 0
	}
	w.silent = 0
	return passing
}

type probe struct {
	name    string
	request risk.Request
}

// probes returns the requests of the bot "one". After the whole history, it has 3 BTC less fees, and 1 BTC in doubt.
var probes = sync.OnceValue(func() []probe {
	type facts = trade.OrderFacts
	timer, slipping := ofClass(broker.ClassCancel), request(with(reducing(priced(futures("sell", 1), 70)), func(o *facts) { o.PriceIsSlippage = true }))
	timer.SetsTimer, slipping.Profile = true, profile("hyperliquid")
	unpriced := request(with(priced(spot("sell", 10), 100), func(o *facts) { o.Market, o.List, o.QtyInCoins = nil, "", true }))
	unpriced.Profile = profile("luno")
	return []probe{
		{"a small purchase", request(spot("buy", 10))},
		{"a large purchase", request(spot("buy", 50))},
		{"a purchase of ETH", request(inSymbol("ETHUSDT", spot("buy", 40)))},
		{"a purchase of SOL", request(inSymbol("SOLUSDT", spot("buy", 1)))},
		{"a high bid", request(priced(spot("buy", 20), 150))},
		{"a long position", request(futures("buy", 50))},
		{"a short position at a low price", request(priced(futures("sell", 10), 70))},
		{"a sale of coins in doubt", request(spot("sell", 38))},
		{"a sale of the owner's coins", request(priced(spot("sell", 80), 100))},
		{"a short sale", request(with(inSymbol("ETHUSDT", spot("sell", 35)), func(o *facts) { o.Borrows = true }))},
		{"a purchase on margin", request(with(spot("buy", 1), func(o *facts) { o.Kind, o.Borrows = trade.Margin, true }))},
		{"an option", request(with(priced(futures("buy", 1), 100), func(o *facts) { o.Kind, o.Market = trade.Options, nil }))},
		{"a sale in a market without prices", request(with(priced(futures("sell", 1), 100), func(o *facts) { o.Kind, o.Market = "", nil }))},
		{"a stake in EUR", request(with(futures("buy", 1), func(o *facts) { o.Currency = "EUR" }))},
		{"a leverage", request(setting(func(o *facts) { o.Leverage = money.Int(10) }))},
		{"cross margin", request(setting(func(o *facts) { o.MarginMode = "cross" }))},
		{"a mode for all symbols", request(setting(func(o *facts) { o.Symbol = "" }))},
		{"a loan", ofClass(broker.ClassTransfer, facts{Borrows: true})},
		{"a cancellation in SOL", ofClass(broker.ClassCancel, facts{Symbol: "SOLUSDT"})},
		{"the exchange's timer", timer},
		{"exit with the coins of the fee", request(spot("sell", 30))},
		{"exit with slippage", slipping},
		{"exit at an exchange without prices", unpriced},
	}
})

func priced(o trade.OrderFacts, price int64) trade.OrderFacts {
	o.AtMarket, o.Price, o.Notional = false, money.Int(price), o.Qty.Mul(money.Int(price))
	return o
}

func inSymbol(name string, o trade.OrderFacts) trade.OrderFacts {
	o.Symbol = name
	return o
}

func setting(change func(*trade.OrderFacts)) trade.OrderFacts {
	return with(trade.OrderFacts{Symbol: "BTCUSDT", Kind: trade.Futures, Effect: trade.Setting}, change)
}

func ofClass(class broker.Class, orders ...trade.OrderFacts) risk.Request {
	r := request(orders...)
	r.Class = class
	return r
}
