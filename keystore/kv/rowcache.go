package kv

import (
	"iter"
	"sync"
)

// The limits of a rowCache, in bytes.
const (
	maxCacheSize  = 24 << 20
	maxCachedRow  = 16 << 10
	entryOverhead = 96 // of the map, for each row
)

// rowCache has rows that were read from Badger, as they are stored: encrypted. A nil row means that Badger has none.
// It is safe for concurrent use.
//
// It is a copy of a part of one [diskView], and serves only the views that have that one. Later changes are in their write buffers,
// which they read first. So no view gets another row from the cache than it would get from the disk.
type rowCache struct {
	mu   sync.RWMutex // guards the fields below
	of   *diskView
	rows map[string]row
	size int
}

func cachedSize(key string, r row) int { return entryOverhead + len(key) + cap(r) }

// get returns a row of a disk view.
func (c *rowCache) get(disk *diskView, key []byte) (r row, isCached bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if disk != c.of {
		return nil, false
	}
	r, isCached = c.rows[string(key)]
	return r, isCached
}

// put adds a row that was read from a disk view. A full cache drops random rows.
func (c *rowCache) put(disk *diskView, key string, r row) {
	if len(r) > maxCachedRow {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if disk != c.of {
		return
	}
	c.remove(key)
	c.rows[key] = r
	c.size += cachedSize(key, r)
	for other := range c.rows { // the order is random
		if c.size <= maxCacheSize {
			return
		}
		c.remove(other)
	}
}

// remove drops a row. The caller holds c.mu.
func (c *rowCache) remove(key string) {
	if r, isCached := c.rows[key]; isCached {
		c.size -= cachedSize(key, r)
		delete(c.rows, key)
	}
}

// advance moves the cache on to the next disk view, which differs from the last one only in the written rows.
func (c *rowCache) advance(next *diskView, written iter.Seq2[string, row]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.of = next
	for key := range written {
		c.remove(key)
	}
}

// reset empties the cache, for a disk view that may differ in any row.
func (c *rowCache) reset(next *diskView) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.of, c.rows, c.size = next, map[string]row{}, 0
}
