package bot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/symbol"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/market"
	"warder/daemon/trading/risk"
)

// Site is the environment of a broker in which a bot trades.
type Site struct {
	Credential  fmt.Stringer
	Profile     *broker.Profile
	Environment *wire.Environment
	// Fetch reads the public API. FetchWithKey signs its requests with the bot's key.
	Fetch, FetchWithKey market.FetchFunc
}

// CheckSymbols returns an error that wraps [risk.ErrInvalid] unless the broker publishes a price for each symbol, in one of the markets.
// Empty markets mean all. unchecked lists the symbols of markets whose prices Warder cannot read.
func CheckSymbols(ctx context.Context, site Site, symbols []string, markets []trade.MarketKind) (unchecked []string, err error) {
	ctx, prices, stop := site.openPrices(ctx)
	defer stop()
	for _, name := range symbols {
		if symbol.IsPattern(name) {
			continue
		}
		candidates := site.listingsOf(name, markets)
		if len(candidates) == 0 {
			unchecked = append(unchecked, name)
		} else if _, _, err := findPrice(ctx, prices, candidates); err != nil {
			return nil, fmt.Errorf("%w: cannot find the symbol %s at %s: %s; check it, or write it as the exchange does", risk.ErrInvalid, name, site.Profile.Title,
				strings.TrimPrefix(err.Error(), market.ErrUnknown.Error()+": "))
		}
	}
	return unchecked, nil
}

// openPrices returns prices for one command, and the context in which to read them. The node's own prices would go on polling for wrong
// symbols, and with a key that may never be stored.
func (s Site) openPrices(ctx context.Context) (_ context.Context, _ *market.Prices, stop func()) {
	prices := market.New(market.Config{Fetch: s.Fetch, Logger: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(market.WithSignedFetch(ctx, s.Credential, s.FetchWithKey))
	var polling sync.WaitGroup
	polling.Go(func() { _ = prices.Run(ctx) }) // it ends only with ctx
	return ctx, prices, func() { cancel(); polling.Wait() }
}

// listing is a name that a market may have for a symbol.
type listing struct {
	market *trade.Market
	name   string
}

// listingsOf returns where the broker could list a symbol, with the most likely names first.
func (s Site) listingsOf(name string, kinds []trade.MarketKind) []listing {
	var spelled, asWritten []listing
	pair := symbol.Parse(name)
	for _, key := range slices.Sorted(maps.Keys(s.Profile.Markets)) {
		m := s.Profile.MarketIn(s.Environment, key)
		if m == nil || len(kinds) > 0 && !slices.Contains(kinds, m.Kind) || pair.IsContract && m.Kind != trade.Futures {
			continue
		}
		usual := m.Spell(pair.Base, pair.Quote)
		if usual != "" && pair.Quote != "" && pair.Names(symbol.Parse(usual), m.Kind == trade.Futures) {
			spelled = append(spelled, listing{m, usual})
		}
		if usual != name {
			asWritten = append(asWritten, listing{m, name})
		}
	}
	return append(spelled, asWritten...)
}

// findPrice returns the first of the listings that has a price, and otherwise the first error.
func findPrice(ctx context.Context, prices *market.Prices, listings []listing) (_ listing, _ money.Amount, first error) {
	for _, l := range listings {
		price, err := prices.Price(ctx, l.market, l.name)
		if err == nil {
			return l, price, nil
		}
		first = cmp.Or(first, err)
	}
	return listing{}, money.Amount{}, errors.Join(first, ctx.Err())
}

// CheckSymbolsWithoutKey is [CheckSymbols] before the key is known. Without an environment in the site, the symbols may exist in any. It
// returns nil if the prices need a key.
func CheckSymbolsWithoutKey(ctx context.Context, site Site, symbols []string, markets []trade.MarketKind) (first error) {
	var needsKey atomic.Bool
	site.FetchWithKey = func(context.Context, string) ([]byte, time.Time, error) {
		needsKey.Store(true)
		return nil, time.Time{}, errors.ErrUnsupported
	}
	environments := []*wire.Environment{cmp.Or(site.Environment, site.Profile.DefaultEnvironment())}
	for i := 1; site.Environment == nil && i < len(site.Profile.Environments); i++ {
		environments = append(environments, &site.Profile.Environments[i])
	}
	for _, site.Environment = range environments {
		unchecked, err := CheckSymbols(ctx, site, symbols, markets)
		if needsKey.Load() || err == nil && (first == nil || len(unchecked) == 0) {
			return nil
		}
		first = cmp.Or(first, err)
	}
	return first
}
