package account

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"
)

// ModeCache keeps an account's modes between calls. The modes decide which requests a call sends, and at some brokers they cost more of the
// rate limit than those requests. The zero value is empty. It is safe for concurrent use.
type ModeCache struct{ last atomic.Pointer[readModes] }

type readModes struct {
	modes []string
	at    time.Time
}

// cacheUse is the value of a context from [ModeCache.Use].
type cacheUse struct {
	*ModeCache
	life time.Duration
	old  *readModes // what the cache had at the start
}

type cacheKey struct{}

// Use returns a context for one reading, in which a [Client] relies on modes that are younger than life. [Client.Modes] always asks the broker.
// So does [Client.Flows], and it fails if the modes have changed.
func (m *ModeCache) Use(ctx context.Context, life time.Duration) context.Context {
	return context.WithValue(ctx, cacheKey{}, cacheUse{m, life, m.last.Load()})
}

// Clear makes the next call read the modes.
func (m *ModeCache) Clear() { m.last.Store(nil) }

// CachedModes is [Client.Modes], but uses and fills the cache of ctx, if there is one.
func (c Client) CachedModes(ctx context.Context) ([]string, error) {
	cache, hasCache := ctx.Value(cacheKey{}).(cacheUse)
	if !hasCache {
		return c.Modes(ctx)
	}
	if last := cache.last.Load(); last != nil && c.Clock().Sub(last.at).Abs() < cache.life {
		return last.modes, nil
	}
	modes, err := c.Modes(ctx)
	if err == nil {
		cache.last.Store(&readModes{modes, c.Clock()})
	}
	return modes, err
}

// confirmCachedModes returns an error if this reading has relied on modes that the account no longer has.
func (c Client) confirmCachedModes(ctx context.Context) error {
	cache, _ := ctx.Value(cacheKey{}).(cacheUse)
	if cache.old == nil || !cache.last.CompareAndSwap(cache.old, nil) { // this reading has read them
		return nil
	}
	modes, err := c.CachedModes(ctx)
	if partial, isPartial := errors.AsType[*PartialModesError](err); isPartial {
		modes, err = partial.With(cache.old.modes), nil
	}
	if err == nil && !slices.Equal(modes, cache.old.modes) {
		return errors.New("the account's mode has just changed")
	}
	return err
}
