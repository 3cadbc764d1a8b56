package registry

import (
	"sync"
	"sync/atomic"
	"time"
)

// candidatesLast is how long the candidates for notices stay valid, if no identity changes.
const candidatesLast = time.Hour

// noticeCache spares each status and each scrape of the metrics a walk through all identities.
type noticeCache struct {
	loads atomic.Uint64 // counts the loads that have ended

	mu         sync.Mutex // guards the fields below
	source     *byPrincipal
	afterLoads uint64
	foundAt    time.Time
	candidates []Identity
}

// noticeCandidates returns at least the identities that were recovered, or whose certificate expires soon.
func (r *Registry) noticeCandidates(now time.Time) []Identity {
	now = now.Round(0) // certificates expire by the wall clock, which can jump
	c := r.notices
	c.mu.Lock()
	defer c.mu.Unlock()
	source, loads := r.Current(), c.loads.Load()
	isSame := source == c.source && loads == c.afterLoads
	if isSame && now.Sub(c.foundAt).Abs() < candidatesLast {
		return c.candidates
	}
	c.source, c.afterLoads, c.foundAt, c.candidates = source, loads, now, nil
	for one := range r.All() {
		newest, _ := one.NewestKey()
		if one.Recovered != nil || now.Sub(newest.Ends).Abs() < newest.expiryNotice()+candidatesLast {
			c.candidates = append(c.candidates, one)
		}
	}
	return c.candidates
}
