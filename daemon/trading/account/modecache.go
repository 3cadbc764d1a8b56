package account

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

// ModeCache keeps an account's modes between readings. The modes decide which requests a call sends, and at some exchanges they cost more
// of the rate limit than those requests. The zero value is empty. It is safe for concurrent use.
type ModeCache struct{ last atomic.Pointer[readModes] }

type readModes struct {
	modes []string
	at    time.Time
}

// Put stores the modes that were read at a time.
func (m *ModeCache) Put(modes []string, at time.Time) { m.last.Store(&readModes{modes, at}) }

// Last returns the modes that were stored last, however old they are.
func (m *ModeCache) Last() (modes []string, ok bool) {
	if last := m.last.Load(); last != nil {
		return last.modes, true
	}
	return nil, false
}

// Expire makes the next reading ask for the modes.
func (m *ModeCache) Expire() {
	if modes, ok := m.Last(); ok {
		m.Put(modes, time.Time{})
	}
}

// cacheUse is one reading's use of a cache.
type cacheUse struct {
	*ModeCache
	maxAge      time.Duration
	asked, kept atomic.Pointer[readModes] // what the reading has got from the exchange, and from the cache
}

// WithModes returns a client for one reading. It asks for the modes at most once, and not at all if the cache has some that are younger than
// maxAge. [Client.Modes] always asks. [Client.Flows] asks if the reading has relied on the cache, and fails if the modes have changed.
func (c Client) WithModes(cache *ModeCache, maxAge time.Duration) Client {
	c.cache = &cacheUse{ModeCache: cache, maxAge: maxAge}
	return c
}

// CachedModes is [Client.Modes] with the cache of [Client.WithModes], if there is one.
func (c Client) CachedModes(ctx context.Context) ([]string, error) {
	if c.cache == nil {
		return c.Modes(ctx)
	}
	if last := c.cache.last.Load(); last != nil && c.cache.asked.Load() == nil && c.Clock().Sub(last.at).Abs() < c.cache.maxAge {
		c.cache.kept.CompareAndSwap(nil, last)
	}
	if known := cmp.Or(c.cache.asked.Load(), c.cache.kept.Load()); known != nil {
		return known.modes, nil
	}
	return c.askForModes(ctx)
}

func (c Client) askForModes(ctx context.Context) ([]string, error) {
	modes, err := c.Modes(ctx)
	if err == nil {
		c.cache.asked.Store(&readModes{modes: modes})
		c.cache.Put(modes, c.Clock())
	}
	return modes, err
}

// confirmCachedModes returns an error if this reading has relied on modes that the account no longer has.
func (c Client) confirmCachedModes(ctx context.Context) error {
	if c.cache == nil || c.cache.kept.Load() == nil || c.cache.asked.Load() != nil {
		return nil
	}
	kept := c.cache.kept.Load().modes
	c.cache.Expire() // if the exchange does not answer, the next reading must ask
	modes, err := c.askForModes(ctx)
	if partial, isPartial := errors.AsType[*PartialModesError](err); isPartial {
		modes, err = partial.With(kept), nil
	}
	if err == nil && !slices.Equal(modes, kept) {
		return errors.New("the account's mode has just changed")
	}
	return err
}
