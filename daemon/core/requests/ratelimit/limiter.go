package ratelimit

import (
	"fmt"
	"hash/maphash"
	"net/netip"
	"sync"
	"time"

	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/storage/cache"
	"warder/internal/connlimit"
)

// Class is a group of requests with its own rate limit.
type Class uint8

// The rate limit classes.
const (
	Read Class = iota + 1
	Write
	Admin
	Unauthenticated
	Federation // tokens and certificates for other systems; a signature with RSA takes milliseconds
)

// String returns the class's name in error messages.
func (c Class) String() string {
	if c < Read || c > Federation {
		return fmt.Sprintf("class(%d)", uint8(c))
	}
	return [...]string{Read: "read", Write: "write", Admin: "admin", Unauthenticated: "unauthenticated", Federation: "federation"}[c]
}

// ErrLimited means that the caller sends too many requests. Every LimitedError wraps it.
var ErrLimited = problem.Public(problem.RateLimited, "too many requests", problem.Overriding)

// LimitedError says which rate the caller has exceeded and when to try again.
type LimitedError struct {
	Class      Class
	RetryAfter time.Duration
}

func (e *LimitedError) Error() string {
	return fmt.Sprintf("%v of class %s: try again in %s", ErrLimited, e.Class, e.RetryAfter)
}

// Unwrap makes errors.Is(err, ErrLimited) true.
func (e *LimitedError) Unwrap() error { return ErrLimited }

// Rate is the limit of one caller.
type Rate struct {
	PerSecond float64
	Burst     int // requests at once after a pause
}

// Rates are the limits of each class.
type Rates map[Class]Rate

// DefaultRates returns rates that are far above the needs of a fleet of bots.
func DefaultRates() Rates {
	return Rates{
		Read: {PerSecond: 20000, Burst: 40000}, Write: {PerSecond: 5000, Burst: 10000},
		Admin: {PerSecond: 200, Burst: 400}, Unauthenticated: {PerSecond: 100, Burst: 1000},
		Federation: {PerSecond: 20, Burst: 200},
	}
}

// Limiter limits the rate of each caller with the generic cell rate algorithm (ITU-T I.371, annex A): for each caller it stores only
// the time at which the next request is due. It is safe for concurrent use.
type Limiter struct {
	rates  Rates
	clock  func() time.Time
	seed   maphash.Seed
	shards [shardCount]shard
}

const (
	shardCount = 16
	// maxCallers is how many callers one generation of a shard stores.
	maxCallers = 65536 / shardCount
)

// callerID identifies whose requests are counted: a principal, or the IP network of an unauthenticated client.
type callerID struct {
	principal identity.Principal
	network   netip.Prefix
	class     Class
}

// shard stores a part of the callers in bounded memory. It forgets those whose last request is the oldest.
type shard struct {
	mu  sync.Mutex
	due cache.Generations[callerID, time.Time] // when the next request is due; guarded by mu
}

// New returns a limiter. It refuses every request of a class that has no rate.
func New(rates Rates, clock func() time.Time) *Limiter {
	return &Limiter{rates: rates, clock: clock, seed: maphash.MakeSeed()}
}

// Allow counts a request of a principal, or returns a [LimitedError].
func (l *Limiter) Allow(principal identity.Principal, class Class) error {
	return l.allowCaller(callerID{principal: principal, class: class})
}

// AllowAddress counts a request of an unknown principal, or returns a [LimitedError]. All addresses of one [ClientSubnet] share a limit.
func (l *Limiter) AllowAddress(address netip.Addr, class Class) error {
	return l.allowCaller(callerID{network: connlimit.ClientSubnet(address), class: class})
}

func (l *Limiter) allowCaller(c callerID) error {
	rate := l.rates[c.class]
	if rate.PerSecond <= 0 || rate.Burst <= 0 {
		return &LimitedError{Class: c.class, RetryAfter: time.Minute}
	}
	interval := time.Duration(float64(time.Second) / rate.PerSecond)
	tolerance := interval * time.Duration(rate.Burst-1)
	now, s := l.clock(), &l.shards[maphash.Comparable(l.seed, c)%shardCount]
	s.mu.Lock()
	defer s.mu.Unlock()
	due, _ := s.due.Get(c)
	if due.Before(now) {
		due = now
	}
	if wait := due.Sub(now) - tolerance; wait > 0 {
		return &LimitedError{Class: c.class, RetryAfter: wait}
	}
	s.due.Put(c, due.Add(interval), maxCallers)
	return nil
}
