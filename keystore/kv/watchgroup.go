package kv

import "sync"

// WatchGroup creates many watchers cheaply. A change costs only as much as the watchers that it signals, while each watcher from
// [DB.Watch] looks at every change. The user must close it.
type WatchGroup struct {
	db      *DB
	changes *Watcher

	mu     sync.Mutex
	byPath map[string]map[*Watcher]struct{} // by blinded prefixes; guarded by mu
}

// NewWatchGroup returns a group without watchers.
func (db *DB) NewWatchGroup() *WatchGroup {
	g := &WatchGroup{db: db, byPath: map[string]map[*Watcher]struct{}{}}
	g.changes = db.watch(func([]Target) bool { return true }, g.signal)
	return g
}

// Watch watches the records at or below the prefixes, which must not be the zero Key. It fails on a sealed node.
func (g *WatchGroup) Watch(prefixes ...Key) (*Watcher, error) {
	ring, err := g.db.keys.Keyring()
	if err != nil {
		return nil, err
	}
	paths := make([]string, len(prefixes))
	for i, prefix := range prefixes {
		paths[i] = blind(ring, prefix)
	}
	w := &Watcher{c: make(chan struct{}, 1)}
	w.stop = func() { g.remove(w, paths) }
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, path := range paths {
		if g.byPath[path] == nil {
			g.byPath[path] = map[*Watcher]struct{}{}
		}
		g.byPath[path][w] = struct{}{}
	}
	return w, nil
}

func (g *WatchGroup) remove(w *Watcher, paths []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, path := range paths {
		delete(g.byPath[path], w)
		if len(g.byPath[path]) == 0 {
			delete(g.byPath, path)
		}
	}
}

// WakeAll signals every watcher of the group.
func (g *WatchGroup) WakeAll() { g.signal(nil) }

// Close stops the signals about changes.
func (g *WatchGroup) Close() { g.changes.Close() }

// signal signals the watchers of some rows, or all if touched is nil.
func (g *WatchGroup) signal(touched []Target) {
	g.mu.Lock()
	defer g.mu.Unlock()
	wake := func(path string) {
		for w := range g.byPath[path] {
			w.notify(nil)
		}
	}
	if touched == nil {
		for path := range g.byPath {
			wake(path)
		}
	}
	for _, t := range touched {
		for end := blindSize; end <= len(t.Path); end += blindSize {
			wake(t.Path[:end])
		}
	}
}
