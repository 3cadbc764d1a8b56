package gateway

import (
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"warder/daemon/core/requests/ratelimit"
	"warder/daemon/core/storage/cache"
	"warder/daemon/exchange/broker"
	"warder/daemon/exchange/trade"
	"warder/daemon/secrets/credential"
)

// rateLimitTracker tracks the brokers' rate limits, so that the node stops sending before it exceeds one. A broker that gets too many requests
// refuses all requests for minutes, including cancellations. Its times are those of [time.Now], whose monotonic clock does not jump.
type rateLimitTracker struct {
	seed         maphash.Seed
	mu           sync.Mutex // guards the fields below
	all          map[rateLimitKey]*rateLimitState
	swept        time.Time                // when the node last removed idle budgets
	clockOffsets map[string]time.Duration // by host
	exitReads    cache.Generations[exitReadKey, exitReads]
}

func newBudgets() *rateLimitTracker {
	return &rateLimitTracker{seed: maphash.MakeSeed(), all: map[rateLimitKey]*rateLimitState{}, clockOffsets: map[string]time.Duration{}}
}

// rateLimitKey identifies a group of requests that count against the same rate limit.
type rateLimitKey struct {
	limit    *broker.RateLimit // nil for the host's limits that the profile does not describe
	host     string            // empty if the limit lists its hosts
	of       credential.Handle // zero for a limit per IP address
	endpoint uint64            // a hash, because bots choose the length of a path; 0 unless each endpoint has its own limit
}

// priority says how important a request is. A smaller number is more important.
type priority int64

const (
	haltPriority    priority = iota // of "warder halt --cancel-open"
	stopPriority                    // of a bot's cancellation
	exitPriority                    // of an order that reduces, and of a setting that bots repeat before they place a stop
	orderPriority                   // of other requests that change something
	readingPriority                 // of the node's reading of an account
	readPriority                    // of a bot's read
)

// headroomPercent returns how much of a rate limit a request leaves free for more important requests.
func (p priority) headroomPercent() int64 {
	return [...]int64{exitPriority: 5, orderPriority: 10, readingPriority: 10, readPriority: 20}[p]
}

func priorityOf(call *broker.Call) priority {
	// Only package risk knows whether a spot sale closes the bot's position, and which mode the account has. Here both count as exits.
	isEntry := func(o trade.OrderFacts) bool {
		return o.Effect != trade.Reduces && o.ReducesInMode == "" && (o.Kind != trade.Spot || o.Side != "sell")
	}
	isForSymbol := func(o trade.OrderFacts) bool { return o.Symbol != "" }
	switch effect := call.Effect(); {
	case effect == trade.Stops:
		return stopPriority
	case effect == trade.Reduces, effect == trade.Increases && len(call.Orders()) > 0 && !slices.ContainsFunc(call.Orders(), isEntry):
		return exitPriority
	case effect == trade.Setting && slices.ContainsFunc(call.Orders(), isForSymbol):
		return exitPriority
	case call.Class() == broker.ClassRead:
		return readPriority
	}
	return orderPriority
}

// rateLimitCharge lists the rate limits that one request counts against, with the request's priority.
type rateLimitCharge struct {
	host     string
	priority priority
	keys     []rateLimitKey // in the profile's order; the host's key is the last
	isPublic bool           // the request has no credential
	isSpent  bool           // the budgets already count the request
	// isForExit means that an exit waits for this request of the node, so it may use the exits' share. If the broker refuses it, that still
	// holds back only other reads.
	isForExit bool
	// mayHoldPosition means that the request is a read of a bot that may need it for an exit. reader names its credential and endpoint.
	mayHoldPosition bool
	reader          exitReadKey
}

// chargeFor returns the rate limits that a request with this credential counts against, and the request's priority.
func (b *rateLimitTracker) chargeFor(of credential.Handle, call *broker.Call) rateLimitCharge {
	d := newReadCharge(call.Host(), call.RateLimits(), of, maphash.Comparable(b.seed, [2]string{call.Method(), call.Path()}))
	if d.priority = priorityOf(call); d.priority == stopPriority {
		// An unknown limit that refuses this cancellation may not apply to other accounts.
		d.keys = slices.Insert(d.keys, len(d.keys)-1, rateLimitKey{host: d.host, of: of})
	}
	return d
}

// newReadCharge returns the rate limits that a request counts against, at the priority of a read-only request.
func newReadCharge(host string, limits []*broker.RateLimit, of credential.Handle, endpoint uint64) rateLimitCharge {
	keys := make([]rateLimitKey, 0, len(limits)+2)
	for _, limit := range limits {
		key := rateLimitKey{limit: limit}
		if len(limit.Hosts) == 0 {
			key.host = host
		}
		if limit.Per != broker.PerAddress {
			key.of = of
		}
		if limit.Per == broker.PerEndpoint {
			key.endpoint = endpoint
		}
		keys = append(keys, key)
	}
	return rateLimitCharge{host: host, priority: readPriority, keys: append(keys, rateLimitKey{host: host}), reader: exitReadKey{of, endpoint}}
}

// errCredentialLimit means that the credential's rate limit is nearly used up. A retry from another node's IP address does not help.
var errCredentialLimit = errors.New("the credential's rate limit is nearly used up")

// check returns an error if a broker's rate limit has no room for the request now.
func (b *rateLimitTracker) check(d *rateLimitCharge, now time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	_, err := b.checkLocked(d, now)
	return err
}

// checkLocked also reports whether the request passes only as a read before an exit.
func (b *rateLimitTracker) checkLocked(d *rateLimitCharge, now time.Time) (isExitRead bool, err error) {
	if d.isSpent {
		return false, nil
	}
	for _, key := range d.keys {
		known := b.all[key]
		if known == nil {
			continue
		}
		ready := known.readyAt(key.limit, d, d.priority.headroomPercent(), now)
		if !ready.After(now) {
			continue
		}
		if d.mayHoldPosition && !known.readyAt(key.limit, d, exitReadHeadroomPercent, now).After(now) {
			reads := b.currentExitReads(d, now)
			if isExitRead = reads.count < exitReadsPerWindow; isExitRead {
				continue
			}
			ready = slices.MinFunc([]time.Time{ready, reads.began.Add(exitReadWindow)}, time.Time.Compare)
		}
		known.noteRefusal(key.limit, d, ready, now)
		limited := &ratelimit.LimitedError{Class: ratelimit.Read, RetryAfter: max(ready.Sub(now).Round(time.Millisecond), time.Millisecond)}
		if key.of != (credential.Handle{}) {
			return false, fmt.Errorf("%w at %s: %w", errCredentialLimit, d.host, limited)
		}
		return false, fmt.Errorf("the rate limit of %s is nearly used up: %w", d.host, limited)
	}
	return isExitRead, nil
}

// spend counts a request that the node is about to send, or returns an error if the request must wait.
func (b *rateLimitTracker) spend(d *rateLimitCharge, now time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	isExitRead, err := b.checkLocked(d, now)
	if err != nil || d.isSpent {
		return err
	}
	if d.isSpent = true; isExitRead {
		b.countExitRead(d, now)
	}
	for _, key := range d.keys {
		if key.limit != nil && key.limit.IsCountedLocally() {
			b.getOrAdd(key, now).count(key.limit, d.priority, now)
		} else if known := b.all[key]; known != nil && known.reported.Left > 0 {
			known.reported.Left-- // many requests can leave before the next response arrives
		}
	}
	return nil
}

// maxBudgets is the number of tracked rate limits at which a node stops adding per-endpoint limits. Bots can make up any number of paths.
const maxBudgets = 4096

// getOrAdd returns the budget with this key. The caller holds mu.
func (b *rateLimitTracker) getOrAdd(key rateLimitKey, now time.Time) *rateLimitState {
	if known := b.all[key]; known != nil {
		return known
	}
	if len(b.all) >= maxBudgets && now.Sub(b.swept) >= time.Second {
		b.swept = now
		maps.DeleteFunc(b.all, func(key rateLimitKey, known *rateLimitState) bool {
			return !known.remainingBudget(key.limit, now).Resets.After(now) && !known.blockedUntil[readPriority].After(now)
		})
	}
	added := &rateLimitState{}
	if len(b.all) < maxBudgets || key.endpoint == 0 {
		b.all[key] = added
	}
	return added
}

// update records the rate limit usage that a broker's response reports. It compares the response's times with wall, the node's clock.
func (b *rateLimitTracker) update(d *rateLimitCharge, response Response, now, wall time.Time) {
	date, dateErr := http.ParseTime(response.Header.Get("Date"))
	b.mu.Lock()
	defer b.mu.Unlock()
	offset := b.clockOffsets[d.host]
	if dateErr == nil {
		offset = wall.Sub(date).Truncate(time.Second) // the header has whole seconds
	}
	b.clockOffsets[d.host] = offset
	b.backOff(d, response, now)
	for _, key := range d.keys {
		if key.limit == nil {
			continue
		}
		if reported, ok := key.limit.Budget(response.Header, wall); ok {
			reported.Resets = now.Add(reported.Resets.Sub(wall))
			known := b.getOrAdd(key, now)
			if key.limit.Response.Limit == "" { // the most that was ever left is the best estimate
				reported.Limit = max(reported.Limit, known.reported.Limit)
			}
			known.reported = reported
		}
	}
}

// BrokerStatus is what the node knows about a broker's host.
type BrokerStatus struct {
	Host        string
	Left        float64       // of the most used rate limit, from 0 to 1; negative if the node knows no limit
	ClockOffset time.Duration // how far the node's clock is ahead of the broker's, in whole seconds
}

// Status returns the remaining rate limit and the clock offset of each broker host that has responded to this node, sorted by host.
func (c *Connections) Status(now time.Time) []BrokerStatus {
	b := c.budgets
	b.mu.Lock()
	defer b.mu.Unlock()
	used := map[string]float64{} // by host
	for key, known := range b.all {
		current, hosts := known.remainingBudget(key.limit, now), []string{key.host}
		if known.blockedUntil[readPriority].After(now) {
			current = broker.Budget{Left: 0, Limit: 1}
		}
		if current.Limit == 0 {
			continue
		}
		if key.host == "" {
			hosts = key.limit.Hosts
		}
		for _, host := range hosts {
			used[host] = max(used[host], 1-float64(current.Left)/float64(current.Limit))
		}
	}
	var list []BrokerStatus
	for _, host := range slices.Sorted(maps.Keys(b.clockOffsets)) {
		status := BrokerStatus{host, -1, b.clockOffsets[host]}
		if part, isKnown := used[host]; isKnown {
			status.Left = 1 - part
		}
		list = append(list, status)
	}
	return list
}
