package cache

import "sync"

// generationSize is the maximum size of each of the two maps of a [Recent].
const generationSize = 4096

// Recent remembers the values that were added last. Use it only for values that never become invalid. The zero value is empty.
// It is safe for concurrent use.
type Recent[Value any] struct {
	mu     sync.RWMutex
	values Generations[string, Value] // guarded by mu
}

// Find returns the value of a key. It allocates no memory.
func (c *Recent[Value]) Find(key []byte) (value Value, ok bool) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if value, ok = c.values.newer[string(key)]; !ok { // a call of Get would copy the key
		value, ok = c.values.older[string(key)]
	}
	return value, ok
}

// Add remembers the value of a key.
func (c *Recent[Value]) Add(key []byte, value Value) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values.Put(string(key), value, generationSize)
}

// FindOrCompute returns the value of a key. If there is none, it returns the result of compute, and remembers it unless it is an error.
func (c *Recent[Value]) FindOrCompute(key []byte, compute func() (Value, error)) (Value, error) {
	if value, ok := c.Find(key); ok {
		return value, nil
	}
	value, err := compute()
	if err == nil {
		c.Add(key, value)
	}
	return value, err
}

// Clear forgets all values.
func (c *Recent[Value]) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.values = Generations[string, Value]{}
}
