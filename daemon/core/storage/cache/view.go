// Package cache keeps data in memory that every request needs: copies of replicated records, and results that are slow to compute.
package cache

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"warder/keystore/keyring"
	"warder/keystore/kv"
)

// retryDelay is the time between a failed load and the next attempt.
const retryDelay = time.Second

// View is a copy of replicated records. It is empty while they cannot be read, because an old copy could miss a revocation.
// It is safe for concurrent use.
type View[Records any] struct {
	watcher *kv.Watcher
	read    func(context.Context) (*Records, error)
	last    atomic.Pointer[load[Records]]

	requested atomic.Uint64 // number of Reload calls so far
	loading   sync.Mutex    // guards served; at most one load runs, so that an older copy never replaces a newer one
	served    uint64        // the current copy serves the Reload calls up to this number
}

// load is the result of reading the records.
type load[Records any] struct {
	records *Records
	err     error
}

// NewView returns a view of the records that watcher watches and read returns. Until the first load, its problem is notLoaded.
func NewView[Records any](watcher *kv.Watcher, read func(context.Context) (*Records, error), notLoaded error) *View[Records] {
	v := &View[Records]{watcher: watcher, read: read}
	v.last.Store(&load[Records]{new(Records), notLoaded})
	return v
}

// Current returns the records, or their zero value if the view has a problem. Callers must not modify them.
func (v *View[Records]) Current() *Records { return v.last.Load().records }

// Problem returns why the view is empty: the last load failed, or there was none yet. It returns nil if the view can be trusted.
func (v *View[Records]) Problem() error { return v.last.Load().err }

// HasUnseenChanges reports whether this node has applied changes that the view does not show yet.
func (v *View[Records]) HasUnseenChanges() bool { return v.watcher.HasUnseen() }

// Reload makes the view include everything that this node had applied before the call. A load is slow, so concurrent callers share one.
func (v *View[Records]) Reload(ctx context.Context) error {
	call := v.requested.Add(1)
	v.loading.Lock()
	defer v.loading.Unlock()
	if v.served >= call {
		return nil
	}
	waiting := v.requested.Load() // these callers made their changes before this load starts
	applied := v.watcher.ChangeCount()
	records, err := v.read(ctx)
	if err != nil {
		if ctx.Err() == nil { // if the caller gave up, the old copy is still valid
			v.last.Store(&load[Records]{new(Records), err})
		}
		return err
	}
	v.last.Store(&load[Records]{records: records})
	v.served = waiting
	v.watcher.SetSeen(applied)
	return nil
}

// Run reloads the view whenever the records change, until ctx ends. Then it closes the watcher.
func (v *View[Records]) Run(ctx context.Context) error {
	defer v.watcher.Close()
	for {
		var retry <-chan time.Time
		if err := v.Reload(ctx); err != nil && !errors.Is(err, keyring.ErrSealed) {
			retry = time.After(retryDelay)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-retry:
		case <-v.watcher.C():
		}
	}
}
