package gateway

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
	"warder/daemon/trading/market"
)

var errSymbolLists = problem.Public(problem.Overloaded, "the node cannot read the exchange's lists of symbols at present; try again")

const (
	symbolsLife = time.Hour // after this time, a request reads the lists again
	// symbolsPause is the shortest time between two readings, so that bots cannot use up the rate limit with unknown IDs.
	symbolsPause = 30 * time.Second
	// firstSymbolsPause replaces symbolsPause until a reading has succeeded.
	firstSymbolsPause = time.Second
	symbolsTimeout    = 5 * time.Second
)

// symbolCache has a broker's lists of symbol IDs in one environment. A failed reading never replaces the table.
type symbolCache struct {
	latest  atomic.Pointer[symbolReading]
	reading sync.Mutex // held while the lists are read
}

type symbolReading struct {
	table trade.SymbolTable // nil until a reading has succeeded
	next  time.Time         // no reading before this time
	stale time.Time
	err   error // of the last reading
}

// get returns the table. It reads the lists first if the table is stale or lacks the key. The zero key is in every table.
func (c *symbolCache) get(key trade.ListedSymbol, read func() (trade.SymbolTable, error)) *symbolReading {
	last := c.latest.Load()
	switch _, hasKey := last.table[key]; {
	case last.table == nil || !hasKey && key != trade.ListedSymbol{}:
		c.reading.Lock()
	case time.Now().Before(last.stale) || !c.reading.TryLock(): // only one request waits for a routine reading
		return last
	}
	defer c.reading.Unlock()
	if last = c.latest.Load(); time.Now().Before(last.next) {
		return last
	}
	table, err := read()
	next := &symbolReading{table: table, next: time.Now().Add(symbolsPause), stale: time.Now().Add(symbolsLife), err: err}
	if err != nil {
		if next.table, next.stale = last.table, next.next; last.table == nil {
			next.next = time.Now().Add(firstSymbolsPause)
		}
	}
	c.latest.Store(next)
	return next
}

// symbolTable returns a broker's table of symbols, see [symbolCache.get].
func (c *Connections) symbolTable(ctx context.Context, p *broker.Profile, e *wire.Environment, key trade.ListedSymbol) *symbolReading {
	cache, exists := c.symbols.Load(e)
	if !exists {
		empty := &symbolCache{}
		empty.latest.Store(&symbolReading{})
		cache, _ = c.symbols.LoadOrStore(e, empty)
	}
	return cache.(*symbolCache).get(key, func() (trade.SymbolTable, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), symbolsTimeout) // other requests wait for the result too
		defer cancel()
		return accountspec.ReadSymbolIDs(p.SymbolIDs, e, func(r wire.Request) ([]byte, error) {
			response, err := c.sendPublic(ctx, r)
			if err == nil && response.Status != http.StatusOK {
				err = market.StatusError{URL: r.URL, Status: response.Status}
			}
			return response.Body, err
		})
	})
}

// symbolLookup returns a lookup in a broker's lists of symbol IDs. It reads nothing before its first use.
func (p *Path) symbolLookup(ctx context.Context, profile *broker.Profile, e *wire.Environment) trade.SymbolLookup {
	return func(key trade.ListedSymbol) (trade.ListedSymbol, error) {
		latest := p.cfg.Brokers.symbolTable(ctx, profile, e, key)
		if row, isKnown := latest.table[key]; isKnown {
			return row, nil
		}
		if latest.err != nil { // only the log has the cause, which can contain addresses in the node's network
			p.cfg.Logger.WarnContext(ctx, "cannot read an exchange's lists of symbols", "exchange", profile.Name, "error", latest.err)
			return trade.ListedSymbol{}, errSymbolLists
		}
		return trade.ListedSymbol{}, trade.ErrSymbolID
	}
}

// withSymbols returns the call with the symbols for its IDs. stated is the credential's environment, or nil.
func (p *Path) withSymbols(ctx context.Context, profile *broker.Profile, stated *wire.Environment, call *broker.Call) (*broker.Call, error) {
	if stated == nil {
		reached := call.Environments()
		if len(reached) == 0 {
			return nil, fmt.Errorf("%w: the request belongs to none", broker.ErrEnvironment)
		}
		stated = reached[0]
	}
	return call.WithSymbols(p.symbolLookup(ctx, profile, stated))
}

// sendForPrices sends the request for a page of prices or contracts, in the way that the broker's profile describes.
func (c *Connections) sendForPrices(ctx context.Context, address string) (Response, error) {
	host := hostOf(address)
	profile := market.OwnProfile(ctx)
	if profile == nil {
		profile = c.profiles.ForHost(host)
	}
	if profile == nil {
		return c.sendPublic(ctx, accountspec.PublicRequest(address, ""))
	}
	ticker, e := profile.TickerAt(host, address)
	switch {
	case ticker == nil:
		return c.sendPublic(ctx, accountspec.PublicRequest(address, ""))
	case !ticker.ByName:
		return c.sendPublic(ctx, accountspec.PublicRequest(address, ticker.Body))
	}
	symbols := c.symbolTable(ctx, profile, e, trade.ListedSymbol{})
	if symbols.table == nil {
		return Response{}, symbols.err
	}
	response, err := c.sendPublic(ctx, accountspec.PublicRequest(address, ticker.Body))
	if err == nil && response.Status == http.StatusOK {
		response.Body, err = symbols.table.KeyBySymbol(response.Body)
	}
	return response, err
}
