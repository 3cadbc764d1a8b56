package gateway

import (
	"context"
	"errors"
	"sync"
	"time"

	"warder/daemon/core/cache"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
	"warder/daemon/trading/risk"
)

const (
	// tickLife is how long a node keeps the step of a symbol's prices. Exchanges change it a few times a year.
	tickLife = 10 * time.Minute
	// tickTimeout is how long an entry waits for that step.
	tickTimeout = 3 * time.Second
	// keptTicks is for how many symbols a node certainly keeps it.
	keptTicks = 2048
)

// ticks has the steps of prices that the node has read. It is safe for concurrent use.
type ticks struct {
	mu    sync.Mutex
	known cache.Generations[tickKey, knownTick] // guarded by mu
}

type tickKey struct {
	market *trade.Market // each host has its own
	symbol string
}

type knownTick struct {
	step money.Amount
	read time.Time
}

// boundPrice turns a market order of the request into an immediate order with a limit price of at most highest.
func (o *order) boundPrice(ctx context.Context, index int, highest money.Amount) error {
	if !o.call.CanBoundPrice(index) {
		return risk.ErrNoPriceBound
	}
	tick, err := o.tickOf(ctx, &o.call.Orders()[index])
	if err != nil {
		return err
	}
	price := highest.Div(tick, money.Down).Round(0, money.Down).Mul(tick)
	bounded, ok := o.call.WithPriceBound(index, price, o.symbolLookup(ctx, o.profile, o.accountEnvironment()))
	if !ok {
		return risk.ErrNoPriceBound
	}
	o.call = bounded
	return nil
}

// tickOf returns the step of the prices in an order's symbol. It is not zero.
func (o *order) tickOf(ctx context.Context, f *trade.OrderFacts) (money.Amount, error) {
	key := tickKey{f.Market, f.Symbol}
	o.ticks.mu.Lock()
	known, isKnown := o.ticks.known.Get(key)
	o.ticks.mu.Unlock()
	if isKnown && time.Since(known.read) < tickLife {
		return known.step, nil
	}
	lot, err := o.readLot(ctx, f)
	switch {
	case err != nil && isKnown: // if the step has changed, the exchange refuses the order
		return known.step, nil
	case err != nil:
		return money.Amount{}, err
	case lot.Tick.IsZero():
		return money.Amount{}, errors.New("the exchange does not state the step of its prices; give the order a limit price")
	}
	o.ticks.mu.Lock()
	defer o.ticks.mu.Unlock()
	o.ticks.known.Put(key, knownTick{lot.Tick, time.Now()}, keptTicks)
	return lot.Tick, nil
}

func (o *order) readLot(ctx context.Context, f *trade.OrderFacts) (accountspec.Lot, error) {
	ctx, cancel := context.WithTimeout(ctx, tickTimeout)
	defer cancel()
	client := account.Client{
		Profile: o.profile, Environment: o.accountEnvironment(), Clock: o.cfg.Clock, Symbols: o.symbolLookup,
		Send: o.Reader(Account{Credential: o.credential, Profile: o.profile}),
	}.ForClosing(ctx, o.SendPublic)
	return client.Lot(ctx, client.Coins(ctx, f.Market, f.Symbol))
}
