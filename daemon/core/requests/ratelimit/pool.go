package ratelimit

import (
	"net/netip"
	"sync"
)

// Pool bounds how much of a resource is in use, in total and by each client network (IP prefix). It is safe for concurrent use.
type Pool struct {
	resource          string
	total, perNetwork int64

	mu        sync.Mutex // guards the fields below
	used      int64
	byNetwork map[netip.Prefix]int64
}

// NewPool returns a pool. resource is its name in error messages.
func NewPool(resource string, total, perNetwork int64) *Pool {
	return &Pool{resource: resource, total: total, perNetwork: perNetwork, byNetwork: map[netip.Prefix]int64{}}
}

// Acquire takes an amount of the resource for a network. If there is too little left, it takes nothing and returns an
// [OverloadedError].
func (p *Pool) Acquire(network netip.Prefix, amount int64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if amount > p.total-p.used || amount > p.perNetwork-p.byNetwork[network] {
		return newOverloadedError(p.resource)
	}
	p.used += amount
	p.byNetwork[network] += amount
	return nil
}

// Release returns an acquired amount to the pool.
func (p *Pool) Release(network netip.Prefix, amount int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.used -= amount
	if p.byNetwork[network] -= amount; p.byNetwork[network] == 0 {
		delete(p.byNetwork, network)
	}
}
