package clustertest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"warder/cluster/transport"
)

// Network is a simulated network. It is safe for concurrent use.
type Network struct {
	mu      sync.Mutex // guards all below
	nodes   map[string]*endpoint
	blocked map[[2]string]bool // pairs of sender and receiver whose data is dropped
	conns   map[*conn]struct{}
	delayOf func() time.Duration
	rates   map[string]int // bytes per second of each stream to a node
	largest map[string]int // bytes of the largest write that a node can send
}

// NewNetwork returns a network without nodes.
func NewNetwork() *Network {
	return &Network{nodes: map[string]*endpoint{}, blocked: map[[2]string]bool{}, conns: map[*conn]struct{}{}, rates: map[string]int{},
		largest: map[string]int{}}
}

// Delay delays each write to a stream by a random time up to limit. The seed determines the times.
func (f *Network) Delay(limit time.Duration, seed uint64) {
	source := rand.New(rand.NewPCG(seed, 0)) //nolint:gosec // random numbers for a test
	f.mu.Lock()
	defer f.mu.Unlock()
	f.delayOf = func() time.Duration { return time.Duration(source.Int64N(int64(limit))) }
}

// LimitRate limits the speed at which each stream delivers data to the node with this ID.
func (f *Network) LimitRate(to string, bytesPerSecond int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rates[to] = bytesPerSecond
}

// delay returns how long it takes to send size bytes to a node.
func (f *Network) delay(to string, size int) (wait time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if rate := f.rates[to]; rate > 0 {
		wait = time.Duration(size) * time.Second / time.Duration(rate)
	}
	if f.delayOf != nil {
		wait += f.delayOf()
	}
	return wait
}

// Connect connects the node with this ID to the network. It replaces an earlier connection of the node.
func (f *Network) Connect(id string) transport.Network {
	f.mu.Lock()
	defer f.mu.Unlock()
	p := &endpoint{network: f, id: id, accepted: make(chan transport.Stream), closed: make(chan struct{})}
	f.nodes[id] = p
	return p
}

// Block drops all data in one direction: from node "from" to node "to".
func (f *Network) Block(from, to string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.blocked[[2]string{from, to}] = true
}

// DropLargeWrites drops a node's writes of more than size bytes, and the rest of their streams, like a link with a wrong MTU.
func (f *Network) DropLargeWrites(from string, size int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.largest[from] = size
}

func (f *Network) isTooLarge(from string, size int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	largest, isLimited := f.largest[from]
	return isLimited && size > largest
}

// Partition limits communication to nodes of the same group.
func (f *Network) Partition(groups ...[]string) {
	group := map[string]int{}
	for i, ids := range groups {
		for _, id := range ids {
			group[id] = i + 1
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for a := range f.nodes {
		for b := range f.nodes {
			f.blocked[[2]string{a, b}] = a != b && (group[a] == 0 || group[a] != group[b])
		}
	}
}

// Heal ends all effects of Block, DropLargeWrites and Partition. It closes streams that have lost data.
func (f *Network) Heal() {
	f.mu.Lock()
	defer f.mu.Unlock()
	clear(f.blocked)
	clear(f.largest)
	for c := range f.conns {
		if c.out.hasLostData() || c.in.hasLostData() {
			c.in.close()
			c.out.close()
			delete(f.conns, c)
		}
	}
}

func (f *Network) isBlocked(from, to string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.blocked[[2]string{from, to}]
}

func (f *Network) endpoint(id string) *endpoint {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.nodes[id]
}

func (f *Network) trackConns(pair ...*conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, c := range pair {
		f.conns[c] = struct{}{}
	}
}

func (f *Network) untrackConn(c *conn) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.conns, c)
}

// closeMatching closes the streams for which match returns true.
func (f *Network) closeMatching(match func(*conn) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for c := range f.conns {
		if match(c) {
			c.in.close()
			c.out.close()
			delete(f.conns, c)
		}
	}
}

// endpoint is one node's connection to the network.
type endpoint struct {
	network  *Network
	id       string
	accepted chan transport.Stream
	closed   chan struct{}
	once     sync.Once
}

var errUnreachable = errors.New("unreachable")

func (p *endpoint) Dial(ctx context.Context, id, _ string, protocol transport.Protocol) (net.Conn, error) {
	to := p.network.endpoint(id)
	if p.network.isBlocked(p.id, id) || p.network.isBlocked(id, p.id) {
		<-ctx.Done()
		return nil, fmt.Errorf("connect to node %s: %w: %w", id, errUnreachable, ctx.Err())
	}
	if to == nil {
		return nil, fmt.Errorf("connect to node %s: %w", id, errUnreachable)
	}
	there, back := newPipe(), newPipe()
	here := &conn{network: p.network, from: p.id, to: id, in: back, out: there}
	far := &conn{network: p.network, from: id, to: p.id, in: there, out: back}
	p.network.trackConns(here, far)
	select {
	case to.accepted <- transport.Stream{Conn: far, Peer: p.id, Protocol: protocol}:
		return here, nil
	case <-to.closed:
	case <-p.closed:
	case <-ctx.Done():
	}
	_ = errors.Join(here.Close(), far.Close())
	return nil, fmt.Errorf("connect to node %s: %w", id, errUnreachable)
}

func (p *endpoint) Accept() (transport.Stream, error) {
	select {
	case stream := <-p.accepted:
		return stream, nil
	case <-p.closed:
		return transport.Stream{}, transport.ErrClosed
	}
}

func (p *endpoint) Disconnect(id string) {
	p.network.closeMatching(func(c *conn) bool { return c.from == p.id && c.to == id || c.from == id && c.to == p.id })
}

func (p *endpoint) Close() error {
	p.once.Do(func() {
		close(p.closed)
		p.network.closeMatching(func(c *conn) bool { return c.from == p.id || c.to == p.id })
	})
	return nil
}
