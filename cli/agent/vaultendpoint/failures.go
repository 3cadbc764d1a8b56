package vaultendpoint

import (
	"hash/maphash"
	"net/netip"
	"sync"
	"time"
)

// Failed logins slow the next attempts of the same client down. No attempt is refused for them, because one address can have many programs.
const (
	failureWindow = 30 * time.Second // a failure counts for one or two of these
	freeForRole   = 5                // failures of one address with one role
	freeForClient = 100              // failures of one address with all roles
	delayStep     = 100 * time.Millisecond
	maxDelay      = 2 * time.Second
	maxCounted    = 1 << 16 // keys in one window
)

// attempt says who tries to log in. A role of 0 stands for all.
type attempt struct {
	client netip.Prefix
	role   uint64
}

var roleSeed = maphash.MakeSeed()

// newAttempt counts an IPv6 /64 as one client, as nodes do.
func newAttempt(address netip.Addr, mount, role string) attempt {
	client, _ := address.Prefix(min(address.BitLen(), 64)) // zero for an unknown address
	return attempt{client, maphash.Comparable(roleSeed, [2]string{mount, role})}
}

// failures counts recent failed logins in bounded memory. The zero value is empty.
type failures struct {
	mu           sync.Mutex
	began        time.Time // of the newer window
	newer, older map[attempt]int
}

func (f *failures) advance() {
	switch age := time.Since(f.began); {
	case age >= 2*failureWindow:
		f.began, f.newer, f.older = time.Now(), map[attempt]int{}, nil
	case age >= failureWindow, len(f.newer) >= maxCounted:
		f.began, f.newer, f.older = time.Now(), map[attempt]int{}, f.newer
	}
}

func (f *failures) add(a attempt) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.advance()
	f.newer[a]++
	f.newer[attempt{client: a.client}]++
}

// delay returns how long an attempt waits before it goes to the cluster.
func (f *failures) delay(a attempt) time.Duration {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.advance()
	ofClient := attempt{client: a.client}
	excess := max(0, f.newer[a]+f.older[a]-freeForRole, f.newer[ofClient]+f.older[ofClient]-freeForClient)
	return min(time.Duration(excess)*delayStep, maxDelay)
}
