package gateway

import (
	"context"
	"sync"
	"time"

	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/trade"
	"warder/daemon/trading/account"
)

const (
	// lotLife is how long a node keeps the steps of a symbol's prices and quantities. Exchanges change them a few times a year.
	lotLife = 10 * time.Minute
	// lotTimeout is how long an order waits for these steps.
	lotTimeout = 3 * time.Second
	// keptLots is for how many symbols a node certainly keeps them.
	keptLots = 2048
)

// lots has the steps that the node has read. It is safe for concurrent use.
type lots struct {
	mu    sync.Mutex
	known cache.Generations[lotKey, knownLot] // guarded by mu
}

type lotKey struct {
	market *trade.Market // each host has its own
	symbol string
}

type knownLot struct {
	accountspec.Lot
	read time.Time
}

// lotOf returns the steps of an order's symbol. The other fields of the result can be out of date.
func (o *order) lotOf(ctx context.Context, f *trade.OrderFacts) (accountspec.Lot, error) {
	key := lotKey{f.Market, f.Symbol}
	o.lots.mu.Lock()
	known, isKnown := o.lots.known.Get(key)
	o.lots.mu.Unlock()
	if isKnown && time.Since(known.read) < lotLife {
		return known.Lot, nil
	}
	lot, err := o.readLot(ctx, f)
	switch {
	case err != nil && isKnown: // if a step has changed, the exchange refuses the order
		return known.Lot, nil
	case err != nil:
		return lot, err
	}
	o.lots.mu.Lock()
	defer o.lots.mu.Unlock()
	o.lots.known.Put(key, knownLot{lot, time.Now()}, keptLots)
	return lot, nil
}

func (o *order) readLot(ctx context.Context, f *trade.OrderFacts) (accountspec.Lot, error) {
	ctx, cancel := context.WithTimeout(ctx, lotTimeout)
	defer cancel()
	client := account.Client{
		Profile: o.profile, Environment: o.accountEnvironment(), Clock: o.cfg.Clock, Symbols: o.symbolLookup,
		Send: o.Reader(Account{Credential: o.credential, Profile: o.profile}),
	}.ForClosing(ctx, o.SendPublic)
	return client.Lot(ctx, client.Coins(ctx, f.Market, f.Symbol))
}
