package cache

// Generations is a map that forgets its oldest entries. It writes to a newer map, and also reads an older one. The zero value is empty.
// It is not safe for concurrent use.
type Generations[Key comparable, Value any] struct{ newer, older map[Key]Value }

// Get returns the value that was stored last for a key.
func (g *Generations[Key, Value]) Get(key Key) (value Value, ok bool) {
	if value, ok = g.newer[key]; !ok {
		value, ok = g.older[key]
	}
	return value, ok
}

// Put stores a value, and rotates first if the newer map would exceed size. So the last size keys stay, and at most twice as many.
func (g *Generations[Key, Value]) Put(key Key, value Value, size int) {
	if len(g.newer) >= size {
		if _, isNewer := g.newer[key]; !isNewer {
			g.Rotate()
		}
	}
	g.Set(key, value)
}

// Set stores a value and forgets nothing. The caller bounds the size.
func (g *Generations[Key, Value]) Set(key Key, value Value) {
	if g.newer == nil {
		g.newer = map[Key]Value{}
	}
	g.newer[key] = value
}

// Rotate forgets the older map, and replaces it with the newer one.
func (g *Generations[Key, Value]) Rotate() { g.older, g.newer = g.newer, nil }

// Sizes returns the number of keys in each map.
func (g *Generations[Key, Value]) Sizes() (newer, older int) { return len(g.newer), len(g.older) }
