// Package connlimit limits a server's open connections. Those that have never authenticated give way to new ones, so that nobody can lock
// others out by holding connections.
package connlimit

import (
	"container/list"
	"context"
	"net"
	"net/netip"
	"sync"
	"time"
)

// gracePeriod is how long a connection need not give way to one from an address that has as many. Without it, the clients of a burst
// would end each other's handshakes.
const gracePeriod = time.Second

// Limiter counts connections, in total and for each address. An address is one IPv4 address or an IPv6 /64. It is safe for concurrent use.
type Limiter struct {
	total, perAddress int

	mu        sync.Mutex // guards the fields below, and those of all addresses and slots
	open      int
	addresses map[netip.Prefix]*address
}

// address has the connections of one address.
type address struct {
	prefix    netip.Prefix
	open      int
	anonymous list.List // the *Slot of each connection that has not authenticated, oldest first
}

// Slot is a connection's place within the limits.
type Slot struct {
	limiter  *Limiter
	conn     net.Conn
	admitted time.Time
	from     *address      // nil after the release
	element  *list.Element // in from.anonymous, until the connection authenticates
}

// New returns a limiter.
func New(total, perAddress int) *Limiter {
	return &Limiter{total: total, perAddress: perAddress, addresses: map[netip.Prefix]*address{}}
}

// Admit returns a slot for a new connection, or nil if the caller must close the connection. It may close another one to make room.
func (l *Limiter) Admit(conn net.Conn) *Slot {
	prefix := prefixOf(conn.RemoteAddr())
	l.mu.Lock()
	defer l.mu.Unlock()
	from := l.addresses[prefix]
	if from == nil {
		from = &address{prefix: prefix}
	}
	if l.open >= l.total || from.open >= l.perAddress {
		evicted := l.chooseEviction(from)
		if evicted == nil {
			return nil
		}
		evicted.release()
		_ = evicted.conn.Close() // its owner gets an error at the next read
	}
	slot := &Slot{limiter: l, conn: conn, admitted: time.Now(), from: from}
	slot.element = from.anonymous.PushBack(slot)
	l.addresses[prefix] = from
	from.open++
	l.open++
	return slot
}

// chooseEviction returns the oldest anonymous connection of the address that has most of them, or nil. An address at its own limit can only
// replace its own connections.
func (l *Limiter) chooseEviction(newcomer *address) *Slot {
	busiest := newcomer
	if newcomer.open < l.perAddress {
		for _, other := range l.addresses {
			if other.anonymous.Len() > busiest.anonymous.Len() {
				busiest = other
			}
		}
	}
	if busiest.anonymous.Len() == 0 {
		return nil
	}
	oldest := busiest.anonymous.Front().Value.(*Slot)
	if busiest == newcomer && time.Since(oldest.admitted) < gracePeriod {
		return nil
	}
	return oldest
}

func prefixOf(remote net.Addr) netip.Prefix {
	parsed, _ := netip.ParseAddrPort(remote.String()) // all other kinds of addresses count as one
	return ClientSubnet(parsed.Addr())
}

// Release frees the slot. Further calls have no effect.
func (s *Slot) Release() {
	s.limiter.mu.Lock()
	defer s.limiter.mu.Unlock()
	s.release()
}

func (s *Slot) release() {
	if s.from == nil {
		return
	}
	s.from.anonymous.Remove(s.element)
	s.from.open--
	s.limiter.open--
	if s.from.open == 0 {
		delete(s.limiter.addresses, s.from.prefix)
	}
	s.from = nil
}

type contextKey struct{}

// WithSlot returns the context for the requests on a slot's connection.
func WithSlot(ctx context.Context, s *Slot) context.Context {
	return context.WithValue(ctx, contextKey{}, sync.OnceFunc(func() {
		s.limiter.mu.Lock()
		defer s.limiter.mu.Unlock()
		if s.from != nil {
			s.from.anonymous.Remove(s.element)
		}
	}))
}

// MarkAuthenticated keeps the connection of a request from giving way, if the request has one.
func MarkAuthenticated(ctx context.Context) {
	if mark, ok := ctx.Value(contextKey{}).(func()); ok {
		mark()
	}
}

// ClientSubnet returns the addresses that count as one caller: a single IPv4 address, or the IPv6 /64 that one subscriber gets (RFC 6177).
func ClientSubnet(address netip.Addr) netip.Prefix {
	address = address.Unmap().WithZone("")
	bits := address.BitLen()
	if address.Is6() {
		bits = 64
	}
	network, _ := address.Prefix(bits) // the zero value for an invalid address
	return network
}
