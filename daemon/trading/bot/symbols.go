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
	"warder/daemon/trading/account"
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

// maxSplitSymbols is for how many symbols [SplitSymbols] asks the broker. Each needs a request.
const maxSplitSymbols = 20

// SplitSymbols writes the spot symbols whose currency Warder does not know as the broker's own list has them: BTCU becomes BTC/U. A symbol
// stays as it is if the broker does not say.
func SplitSymbols(ctx context.Context, client account.ClosingClient, symbols []string) []string {
	symbols, asked := slices.Clone(symbols), 0
	for _, lots := range client.Profile.Account.Closing.Lots {
		if lots.Base.Source == "" || len(lots.Markets) == 0 || client.Market(lots.Markets[0]) == nil {
			continue
		}
		m := client.Market(lots.Markets[0])
		for i, name := range symbols {
			pair := symbol.ParseEntry(name)
			listed := m.Spell(pair.Base, pair.Quote)
			if pair.IsPattern() || pair.IsContract || pair.Rest != "" || pair.Quote != "" && symbol.Parse(listed) == pair || asked == maxSplitSymbols {
				continue
			}
			asked++
			if lot, err := client.Lot(ctx, client.Coins(ctx, m, listed)); err == nil && lot.Quote != "" && strings.EqualFold(m.Spell(lot.Base, lot.Quote), listed) {
				symbols[i] = lot.Base + "/" + lot.Quote
			}
		}
	}
	return symbols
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
		if usual != "" && pair.Quote != "" && pair.Matches(usual, m.Kind == trade.Futures) {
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
		if first == nil {
			first = err
		}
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
		if first == nil {
			first = err
		}
	}
	return first
}
