package market

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/daemon/core/base/problem"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/money"
	"warder/daemon/exchange/trade"
	"warder/daemon/exchange/wire"
)

// ErrUnknown means that an order cannot be valued, or its price cannot be checked.
var ErrUnknown = problem.Internal("there is no fresh price for the order")

// ErrNoMarketPrice means that a sale states its quantity and its limit price, but the broker's profile has no market for it. The sale can be
// filled at any higher price, so [trade.OrderFacts.Notional] is only its lowest value.
var ErrNoMarketPrice = problem.Internal("the exchange's profile does not say where the price is published, and a sale can be filled far above its limit price")

const (
	// maxPages is the largest number of pages that a node fetches at the same time. Most pages have the price of one symbol.
	maxPages = 256
	// maxWait is how long an order waits for a price.
	maxWait = 3 * time.Second
)

// Config configures Prices.
type Config struct {
	Fetch  FetchFunc // reads a broker's public API
	Logger *slog.Logger
}

// FetchFunc sends a GET request to a broker. It returns the body of a successful response, and when the broker made it.
type FetchFunc func(ctx context.Context, url string) (body []byte, made time.Time, err error)

type ownProfileKey struct{}

// OwnProfile returns the stored profile for which a [FetchFunc] is called, or nil for a built-in one.
func OwnProfile(ctx context.Context) *broker.Profile {
	p, _ := ctx.Value(ownProfileKey{}).(*broker.Profile)
	return p
}

type exitKey struct{}

// ForExit returns a context for checking an exit. The prices and lookups that it needs may use the exits' share of the broker's rate limit.
func ForExit(ctx context.Context) context.Context { return context.WithValue(ctx, exitKey{}, true) }

// IsForExit reports whether ctx comes from [ForExit].
func IsForExit(ctx context.Context) bool { return ctx.Value(exitKey{}) != nil }

type renewKey struct{}

// WithNewPrice returns a context in which a cached price is read again, because the market may just have jumped. Each page is read again
// at most once a second.
func WithNewPrice(ctx context.Context) context.Context {
	return context.WithValue(ctx, renewKey{}, true)
}

type latestKey struct{}

// WithoutCache returns a context in which each price is read from the exchange. Only Warder's own orders may use it.
func WithoutCache(ctx context.Context) context.Context {
	return context.WithValue(ctx, latestKey{}, true)
}

type signedFetchKey struct{}

// signedFetch reads prices with a credential.
type signedFetch struct {
	credential fmt.Stringer
	fetch      FetchFunc
}

// WithSignedFetch returns a context for valuing the orders of one credential. fetch signs its requests with that credential. It is used only
// for prices that the broker does not publish without a key, and also after the order, to keep them fresh. Credentials do not share
// these prices, so a revoked key stops only its own orders.
func WithSignedFetch(ctx context.Context, credential fmt.Stringer, fetch FetchFunc) context.Context {
	return context.WithValue(ctx, signedFetchKey{}, signedFetch{credential, fetch})
}

// Prices caches the market prices and contract sizes that are needed to value orders. It is safe for concurrent use.
type Prices struct {
	cfg    Config
	starts chan *page // new pages for Run to poll

	mu    sync.Mutex
	pages map[pageKey]*page // guarded by mu
}

// New returns an empty price cache. Call [Prices.Run] to keep it up to date.
func New(cfg Config) *Prices {
	return &Prices{cfg: cfg, starts: make(chan *page), pages: map[pageKey]*page{}}
}

// Run polls the prices and contract sizes that orders need, until ctx ends. It returns ctx's error.
func (s *Prices) Run(ctx context.Context) error {
	var following sync.WaitGroup
	defer following.Wait()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case p := <-s.starts:
			following.Go(func() {
				for sameHost := s.keepPolling(p); sameHost > 0 && ctx.Err() == nil; sameHost = s.keepPolling(p) {
					began := time.Now()
					s.fetch(ctx, p)
					p.waitForNextFetch(ctx, sameHost, began)
				}
			})
		}
	}
}

// fetch fetches a page once. Only the log has the reason for a failure, because it can contain addresses in the node's network.
func (s *Prices) fetch(ctx context.Context, p *page) {
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	isForExit := p.hasWaitingExit.Swap(false)
	if isForExit {
		ctx = ForExit(ctx)
	}
	var rows symbolRows
	body, made, err := p.fetch(context.WithValue(ctx, ownProfileKey{}, p.own), p.url)
	if err == nil {
		rows, err = readRows(p.listing, body)
	}
	if p.update(rows, made, err, isForExit) {
		s.cfg.Logger.WarnContext(ctx, "cannot read prices or sizes of contracts; entries that need them are refused", "url", p.url, "error", err)
	}
}

// keepPolling returns how many pages share a page's host and spacing. If no order has needed the page lately, it forgets the page and returns 0.
func (s *Prices) keepPolling(p *page) (sameHost int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pages[p.pageKey] != p {
		return 0
	}
	if time.Since(p.lastUsed) >= p.pace.idle {
		delete(s.pages, p.pageKey)
		return 0
	}
	for _, other := range s.pages {
		if other.host == p.host && other.listing.Spacing == p.listing.Spacing {
			sameHost++
		}
	}
	return sameHost
}

// sourceOf returns the page of a listing that describes a symbol, and the function that fetches it.
func (s *Prices) sourceOf(ctx context.Context, l *trade.Listing, symbol string) (pageKey, FetchFunc, error) {
	address, err := l.URLFor(symbol)
	key := pageKey{url: address, own: l.Own}
	if err != nil || !l.NeedsKey {
		return key, s.cfg.Fetch, err
	}
	signed, hasKey := ctx.Value(signedFetchKey{}).(signedFetch)
	if !hasKey {
		return key, nil, errors.New("the exchange shows this price only to callers with a key")
	}
	key.credential = signed.credential.String()
	return key, signed.fetch, nil
}

// lookUpSymbol returns the description of a symbol in a listing. It waits for at most maxWait.
func (s *Prices) lookUpSymbol(ctx context.Context, l *trade.Listing, pace refreshSchedule, symbol string) (*symbolRow, error) {
	key, fetch, err := s.sourceOf(ctx, l, symbol)
	if err != nil {
		return nil, err
	}
	if ctx.Value(latestKey{}) != nil {
		p := newPage(l, key, pace, fetch)
		p.hasWaitingExit.Store(IsForExit(ctx))
		s.fetch(ctx, p)
		if latest, _ := p.state(); p.isFresh(latest) && latest.rows.find(symbol) != nil {
			return latest.rows.find(symbol), nil
		}
		return nil, fmt.Errorf("%s does not answer, or does not know the symbol", p.host)
	}
	p, isNew := s.getOrAddPage(l, key, pace, fetch)
	if !isNew && ctx.Value(renewKey{}) != nil {
		p.renew(ctx)
	}
	if latest, _ := p.state(); p.isFresh(latest) { // the usual case needs no timer
		if row := latest.rows.find(symbol); row != nil {
			return row, nil
		}
	}
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	if IsForExit(ctx) {
		p.hasWaitingExit.Store(true)
	}
	if isNew {
		select {
		case s.starts <- p:
		case <-ctx.Done(): // Prices.Run is not running
			s.forget(p)
			return nil, ctx.Err()
		}
	}
	return p.awaitSymbolRow(ctx, symbol)
}

func (s *Prices) forget(p *page) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pages[p.pageKey] == p {
		delete(s.pages, p.pageKey)
	}
}

// getOrAddPage returns the page with a key. It adds a missing page, and evicts the least recently used page if the cache is full.
func (s *Prices) getOrAddPage(l *trade.Listing, key pageKey, pace refreshSchedule, fetch FetchFunc) (p *page, isNew bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p = s.pages[key]
	if p == nil {
		if len(s.pages) >= maxPages {
			var oldest *page
			for _, other := range s.pages {
				if oldest == nil || other.lastUsed.Before(oldest.lastUsed) {
					oldest = other
				}
			}
			delete(s.pages, oldest.pageKey)
		}
		p, isNew = newPage(l, key, pace, fetch), true
		s.pages[key] = p
	}
	p.lastUsed = time.Now()
	return p, isNew
}

// lastPrice returns the price of the symbol's last trade.
func (s *Prices) lastPrice(ctx context.Context, market *trade.Market, symbol string) (none money.Amount, err error) {
	if market == nil {
		return none, errNoMarket
	}
	ticker := &market.Ticker
	row, err := s.lookUpSymbol(ctx, &ticker.Listing, priceSchedule(ticker.Refresh), symbol)
	if err != nil {
		return none, err
	}
	return priceIn(row, ticker)
}

// lastKnownPrice is like lastPrice, but accepts a price of any age, and does not wait. It returns 0 if the node has none.
func (s *Prices) lastKnownPrice(ctx context.Context, market *trade.Market, symbol string) (price money.Amount, age time.Duration) {
	key, _, err := s.sourceOf(ctx, &market.Ticker.Listing, symbol)
	s.mu.Lock()
	p := s.pages[key]
	s.mu.Unlock()
	if err != nil || p == nil {
		return money.Amount{}, 0
	}
	latest, _ := p.state()
	if row := latest.rows.find(symbol); row != nil {
		if price, err := priceIn(row, &market.Ticker); err == nil {
			return price, time.Since(latest.current)
		}
	}
	return money.Amount{}, 0
}

func priceIn(row *symbolRow, ticker *trade.Ticker) (money.Amount, error) {
	price, err := row.parseOnce(ticker.Price, func() (parsedNumber, error) {
		number, err := parsePositive(wire.TextAt(row.fields, ticker.Price))
		return parsedNumber{number: number}, err
	})
	return price.number, err
}

// contract returns the size of one contract: a number of coins, or an amount of the quote currency if the contract is inverse.
func (s *Prices) contract(ctx context.Context, market *trade.Market, symbol string) (parsedNumber, error) {
	contracts := &market.Contracts
	if contracts.URL == "" {
		return parsedNumber{}, errors.New("the exchange's profile does not say how much one contract is")
	}
	row, err := s.lookUpSymbol(ctx, &contracts.Listing, contractSchedule(), symbol)
	if err != nil {
		return parsedNumber{}, err
	}
	return row.parseOnce(market.Name, func() (parsedNumber, error) { return parseContract(contracts, row.fields) })
}

func parseContract(contracts *trade.ContractSizeSource, row any) (size parsedNumber, err error) {
	if contracts.Type != "" {
		kind := wire.TextAt(row, contracts.Type)
		size.isInverse = slices.Contains(contracts.Inverse, kind)
		if !size.isInverse && !slices.Contains(contracts.Linear, kind) {
			return parsedNumber{}, fmt.Errorf("contracts of the type %.32q are not supported", kind)
		}
	}
	text := contracts.Size
	if strings.HasPrefix(text, "/") {
		text = wire.TextAt(row, text)
	}
	size.number, err = parsePositive(strings.TrimPrefix(text, "-")) // KuCoin writes the sizes of inverse contracts as negative numbers
	return size, err
}
