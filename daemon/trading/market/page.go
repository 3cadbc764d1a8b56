package market

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/exchange/trade"
	"warder/internal/wait"
)

// page caches one response of a broker's public API. The node refreshes it while orders need its data.
type page struct {
	pageKey
	fetch    FetchFunc
	host     string
	listing  *trade.Listing
	pace     refreshSchedule
	wake     chan struct{} // capacity 1; ends the pause before the next request
	lastUsed time.Time     // guarded by Prices.mu

	hasWaitingExit atomic.Bool // the next fetch is for an exit

	mu      sync.Mutex
	latest  fetchResult   // guarded by mu
	renewed time.Time     // guarded by mu
	next    chan struct{} // guarded by mu; closed when the next fetch ends
}

// pageKey identifies a page. The credential is empty for a public one.
type pageKey struct {
	url, credential string
	own             any // see trade.Listing.Own
}

// refreshSchedule says how often a page is fetched.
type refreshSchedule struct {
	refresh time.Duration // the pause between two requests
	maxAge  time.Duration // an older version is not used
	idle    time.Duration // how long the page is fetched after its last use
	recheck time.Duration // the shortest pause before an unknown symbol is looked for again
}

// priceSchedule returns the schedule of a ticker. refresh is the pause that the profile asks for, or 0.
func priceSchedule(refresh time.Duration) refreshSchedule {
	refresh = max(refresh, time.Second)
	return refreshSchedule{refresh: refresh, maxAge: refresh + time.Second, idle: 5 * time.Minute, recheck: refresh}
}

// PricePause returns the time between two requests for a page of prices while orders need it. sameHost is the number of pages at its host.
func PricePause(l *trade.Listing, sameHost int) time.Duration {
	return max(priceSchedule(l.Refresh).refresh, time.Duration(sameHost)*cmp.Or(l.Spacing, hostPause))
}

func contractSchedule() refreshSchedule {
	return refreshSchedule{refresh: time.Hour, maxAge: 24 * time.Hour, idle: 2 * time.Hour, recheck: time.Minute}
}

const (
	// firstFailurePause is the pause after a failed fetch. It doubles with each further failure, up to longestFailurePause: brokers prolong a
	// ban if requests continue. A request that the node holds back does not reach the broker, and does not double the pause.
	firstFailurePause   = time.Second
	longestFailurePause = 16 * time.Second
	// hostPause is the average pause between background fetches from one host, unless the profile states a spacing. Most exchanges allow at least
	// 20 requests per second per IP address. The pause leaves part of that rate for orders.
	hostPause = 100 * time.Millisecond
	// maxSymbolPage is the largest size of a response about one symbol, in bytes.
	maxSymbolPage = 64 << 10
)

// fetchResult is the last fetched content of a page, with the outcome of the latest fetch.
type fetchResult struct {
	rows    symbolRows
	current time.Time // when the broker has made the rows
	ended   time.Time // when the last request has ended
	// failurePause is how long the next request waits because the last one has failed. The rows are then those of an earlier request.
	// It is 0 after a success.
	failurePause time.Duration
	// isSavedForExits means that the node has not sent the last request, because the rest of the rate limit may be needed for exits.
	isSavedForExits bool
	// heldFor is how long the rate limit had no room for the last request. It is 0 if the node has sent that request.
	heldFor time.Duration
}

func newPage(l *trade.Listing, key pageKey, pace refreshSchedule, fetch FetchFunc) *page {
	host, _, _ := strings.Cut(strings.TrimPrefix(key.url, "https://"), "/")
	return &page{pageKey: key, fetch: fetch, host: host, listing: l, pace: pace, wake: make(chan struct{}, 1), next: make(chan struct{})}
}

// state returns the latest result, and a channel that is closed when the next fetch ends.
func (p *page) state() (latest fetchResult, next <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.latest, p.next
}

func (p *page) isFresh(result fetchResult) bool { return time.Since(result.current) < p.pace.maxAge }

// awaitSymbolRow returns the broker's JSON entry for a symbol. It waits for the next fetch if the page is too old or lacks the symbol.
func (p *page) awaitSymbolRow(ctx context.Context, symbol string) (*symbolRow, error) {
	for {
		latest, next := p.state()
		row, isFresh := latest.rows.find(symbol), p.isFresh(latest)
		if row != nil && isFresh {
			return row, nil
		}
		pause, problem := max(latest.failurePause, firstFailurePause), "does not answer, or does not know the symbol"
		if latest.failurePause == 0 && isFresh {
			pause, problem = p.pace.recheck, "does not list the symbol"
		}
		if latest.heldFor > 0 {
			pause = min(pause, latest.heldFor)
		}
		if latest.isSavedForExits && IsForExit(ctx) {
			p.hasWaitingExit.Store(true)
		} else if time.Since(latest.ended) < pause {
			return nil, fmt.Errorf("%s %s", p.host, problem)
		}
		p.askForFetch(next)
		if wait.For(ctx, next) != nil {
			return nil, fmt.Errorf("%s has not answered yet", p.host)
		}
	}
}

// renew waits for a fetch that does not wait for the end of its pause.
func (p *page) renew(ctx context.Context) {
	p.mu.Lock()
	next, isAllowed := p.next, time.Since(p.renewed) >= time.Second && p.latest.failurePause == 0
	if isAllowed {
		p.renewed = time.Now()
	}
	p.mu.Unlock()
	if !isAllowed {
		return
	}
	p.hasWaitingExit.Store(IsForExit(ctx))
	p.askForFetch(next)
	_ = wait.For(ctx, next)
}

// askForFetch ends the pause before the fetch that closes next. It does nothing if that fetch has ended, so that the following pause is kept.
func (p *page) askForFetch(next <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if next == p.next && len(p.wake) == 0 {
		p.wake <- struct{}{}
	}
}

// waitForNextFetch waits until the page should be fetched again. sameHost is the number of pages that are fetched from the host.
// After a success, the pause counts from when the request began, so that the price of a distant exchange does not expire in between.
func (p *page) waitForNextFetch(ctx context.Context, sameHost int, began time.Time) {
	length := p.pace.refresh
	if latest, _ := p.state(); latest.failurePause != 0 {
		length, began = max(latest.failurePause, min(length, longestFailurePause)), time.Now()
	}
	length = max(length, time.Duration(sameHost)*cmp.Or(p.listing.Spacing, hostPause))
	if p.listing.OnDemand {
		length = max(length, p.pace.idle)
	}
	select {
	case <-time.After(length - time.Since(began)):
	case <-p.wake:
	case <-ctx.Done():
	}
}

// update stores the result of a fetch and wakes the waiting orders. It reports whether this fetch failed and the previous fetch did not.
func (p *page) update(rows symbolRows, current time.Time, err error, isForExit bool) (isFirstFailure bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isFirstFailure = err != nil && p.latest.failurePause == 0
	heldFor, isHeldBack := ratelimit.RetryAfter(err)
	p.latest.ended, p.latest.heldFor, p.latest.isSavedForExits = time.Now(), heldFor, isHeldBack && !isForExit
	if err != nil {
		if !isHeldBack {
			p.latest.failurePause *= 2
		}
		p.latest.failurePause = min(max(p.latest.failurePause, firstFailurePause, p.listing.Refresh), longestFailurePause)
	} else {
		p.latest.rows, p.latest.current, p.latest.failurePause = rows, current, 0
	}
	close(p.next)
	p.next = make(chan struct{})
	select {
	case <-p.wake: // the order that has asked for a new version has it now
	default:
	}
	return isFirstFailure
}
