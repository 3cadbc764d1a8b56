package issuer

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"warder/daemon/core/base/identity"
	"warder/internal/wait"
)

const (
	// refreshAge is the age at which keys are fetched again. It bounds how long a node trusts a key that a reachable issuer has withdrawn.
	refreshAge = 5 * time.Minute
	// maxKeyAge is how long a node uses its keys while the issuer is unreachable.
	maxKeyAge = time.Hour
	// fetchPause is the shortest time between two fetches from one source. Strangers can cause fetches with forged tokens.
	fetchPause = time.Second
	// failurePause is how long requests get the error of a failed fetch, without another attempt.
	failurePause = 10 * time.Second
	// maxWaiting is how many requests may wait for another request's fetch. Each of them occupies one of the node's concurrency slots.
	maxWaiting = 32
)

// keySource says where keys come from. Issuers with the same source share their keys and fetches.
type keySource struct{ url, ca, use string }

// cachedKeys holds the public keys that the node fetched from one keySource. It also records the state of the latest fetch.
type cachedKeys struct {
	keys      []jose.JSONWebKey
	fetched   time.Time     // the last success
	attempted time.Time     // the end of the last fetch
	err       error         // of the last fetch
	running   chan struct{} // closed when the running fetch ends; nil if there is none
}

// keyCache fetches issuers' keys when a request needs them. It never holds its lock during a fetch.
type keyCache struct {
	fetcher fetcher
	limit   fetchLimit
	clock   func() time.Time
	waiting chan struct{} // has one element for each waiting request

	mu      sync.Mutex
	sources map[keySource]cachedKeys
}

func newKeyCache(f fetcher, clock func() time.Time) *keyCache {
	return &keyCache{
		fetcher: f, limit: fetchLimit{running: map[identity.Name]int{}}, clock: clock,
		waiting: make(chan struct{}, maxWaiting), sources: map[keySource]cachedKeys{},
	}
}

// verifyWith calls verify with an issuer's keys. If that fails, it tries again with newer keys, because the issuer may have rotated them.
func (c *keyCache) verifyWith(ctx context.Context, issuer *Issuer, verify func([]jose.JSONWebKey) error) error {
	source := keySource{issuer.KeysURL, issuer.CA, issuer.Preset.keyUse()}
	if issuer.Keys != "" {
		keys, err := parseKeys([]byte(issuer.Keys), source.use)
		if err != nil {
			return err
		}
		return verify(keys)
	}
	known := c.lookup(source)
	if (c.age(known.fetched) < refreshAge || known.running != nil) && verify(known.keys) == nil {
		return nil
	}
	if err := c.refresh(ctx, issuer.ID.Namespace, source); err != nil {
		return err
	}
	known = c.lookup(source)
	err := verify(known.keys)
	if err != nil && known.err != nil {
		return &refusedError{ErrNoKeys, "fetch", fmt.Sprintf("%v: %.470v", ErrNoKeys, known.err)}
	}
	return err
}

// age returns the absolute distance from the current time, so that keys also expire if the clock was set back.
func (c *keyCache) age(of time.Time) time.Duration { return c.clock().Sub(of).Abs() }

// lookup returns a source's state, without keys that are too old.
func (c *keyCache) lookup(source keySource) cachedKeys {
	c.mu.Lock()
	defer c.mu.Unlock()
	known := c.sources[source]
	if c.age(known.fetched) >= maxKeyAge {
		known.keys = nil
	}
	return known
}

// refresh fetches a source's keys, or waits for the running fetch. It waits out fetchPause, because earlier keys must not refuse a
// token: its key may be new, and a refused agent deletes its values.
func (c *keyCache) refresh(ctx context.Context, namespace identity.Name, source keySource) error {
	known, mustFetch, err := c.beginFetch(namespace, source)
	if err != nil {
		return err
	}
	if !mustFetch {
		return c.await(ctx, known.running)
	}
	defer c.limit.release(namespace)
	defer c.endFetch(source, &known)
	time.Sleep(fetchPause - c.age(known.attempted))
	// Without WithoutCancel, a stranger could make every fetch fail by disconnecting.
	text, err := c.fetcher.get(context.WithoutCancel(ctx), source.url, source.ca)
	var keys []jose.JSONWebKey
	if err == nil {
		keys, err = parseKeys(text, source.use)
	}
	if known.err = err; err == nil {
		known.keys, known.fetched = keys, c.clock()
	}
	return nil
}

func (c *keyCache) beginFetch(namespace identity.Name, source keySource) (known cachedKeys, mustFetch bool, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	known = c.sources[source]
	if known.running != nil || known.err != nil && c.age(known.attempted) < failurePause {
		return known, false, nil
	}
	if err := c.limit.acquire(namespace); err != nil {
		return known, false, err
	}
	known.running = make(chan struct{})
	c.sources[source] = known
	return known, true, nil
}

// endFetch stores the result of a fetch, and forgets sources that are no longer in use.
func (c *keyCache) endFetch(source keySource, result *cachedKeys) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(result.running)
	result.running, result.attempted = nil, c.clock()
	c.sources[source] = *result
	maps.DeleteFunc(c.sources, func(_ keySource, other cachedKeys) bool {
		return other.running == nil && c.age(other.attempted) > maxKeyAge
	})
}

func (c *keyCache) await(ctx context.Context, running <-chan struct{}) error {
	if running == nil {
		return nil
	}
	select {
	case c.waiting <- struct{}{}:
		defer func() { <-c.waiting }()
	default:
		return ErrBusy
	}
	return wait.For(ctx, running)
}
