package engine

import (
	"slices"
	"time"
)

// Watcher finds the orders of an account that change. One goroutine may use it.
type Watcher struct {
	account *Account
	known   int               // the number of orders that it has seen
	open    map[int]time.Time // when each open order has last changed
}

// Watch returns a watcher for the changes from now on.
func (a *Account) Watch() *Watcher {
	defer a.lock()()
	w := &Watcher{account: a, known: len(a.orders), open: map[int]time.Time{}}
	for _, o := range a.open {
		w.open[o.ID] = o.Updated
	}
	return w
}

// Next waits for orders that were placed, changed, filled or ended, and returns their present state. It returns nil when done is closed.
func (w *Watcher) Next(done <-chan struct{}) []Order {
	for {
		changed, wake := w.changes()
		if len(changed) > 0 {
			return changed
		}
		select {
		case <-wake:
		case <-done:
			return nil
		}
	}
}

func (w *Watcher) changes() (changed []Order, wake <-chan struct{}) {
	a := w.account
	defer a.lock()()
	for ; w.known < len(a.orders); w.known++ {
		w.open[w.known+1] = time.Time{}
	}
	for id, updated := range w.open {
		o := a.orders[id-1]
		if !o.Updated.Equal(updated) {
			changed, w.open[id] = append(changed, *o), o.Updated
		}
		if !o.IsOpen() {
			delete(w.open, id)
		}
	}
	slices.SortFunc(changed, func(a, b Order) int { return a.ID - b.ID })
	if a.changed == nil {
		a.changed = make(chan struct{})
	}
	return changed, a.changed
}

// wakeWatchers must be called after orders have changed.
func (a *Account) wakeWatchers() {
	if a.changed != nil {
		close(a.changed)
		a.changed = nil
	}
}
