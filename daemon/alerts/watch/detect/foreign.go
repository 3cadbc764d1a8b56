package detect

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// MaxListedAge is the age up to which a listed order is judged. The IDs of older orders are forgotten.
	MaxListedAge = 15 * time.Minute
	// idDelay covers slow answers, the nodes' reports, and the difference between the clocks of a node and the exchange.
	idDelay = 2 * time.Minute
	// maxIDs bounds the remembered IDs of all accounts.
	maxIDs = 200_000
)

// orderKey has the namespace and not the credential, because several credentials can be keys of one account.
type orderKey struct{ namespace, id string }

type listing struct {
	ListedOrder
	credential string
}

// accounts compares the orders that exchanges list with those that Warder has sent.
type accounts struct {
	placed    map[orderKey]time.Time
	listed    map[orderKey]listing
	lackedIDs map[string]time.Time // by credential; the last time
}

func (s *accounts) add(a *Activity) {
	namespace, lacksIDs := namespaceOf(a.Credential), a.LacksIDs
	for _, o := range a.Orders {
		if len(s.placed) >= maxIDs {
			lacksIDs = true
		} else if o.ID != "" {
			s.placed[orderKey{namespace, o.ID}] = o.Time
		}
	}
	if last := a.Requests.Last.Time; lacksIDs && last.After(s.lackedIDs[a.Credential]) {
		s.lackedIDs[a.Credential] = last
	}
	for _, o := range a.Listed {
		if len(s.listed) < maxIDs {
			s.listed[orderKey{namespace, o.ID}] = listing{o, a.Credential}
		}
	}
}

// checkListedOrders reports the listed orders that Warder has certainly not sent. spawning has the credentials whose orders can spawn others.
func (d *Detector) checkListedOrders(now time.Time, spawning map[string]bool) {
	s, keep := &d.accounts, MaxListedAge+3*idDelay
	foreign := map[string][]listing{} // by credential
	for key, o := range s.listed {
		age := now.Sub(o.Created)
		if age.Abs() < idDelay {
			continue
		}
		delete(s.listed, key)
		_, isOwn := s.placed[key]
		earliest := o.Created.Add(-idDelay)
		if !isOwn && age > 0 && age < keep-idDelay && earliest.After(d.started) && earliest.After(s.lackedIDs[o.credential]) && !spawning[o.credential] {
			foreign[o.credential] = append(foreign[o.credential], o)
			if len(s.placed) < maxIDs {
				s.placed[key] = o.Created // so that a later listing does not report it again
			}
		}
	}
	for credential, orders := range foreign {
		o := slices.MinFunc(orders, func(a, b listing) int { return a.Created.Compare(b.Created) })
		d.findings = append(d.findings, Finding{Kind: ForeignOrder, Credential: credential, Time: now, Summary: fmt.Sprintf(
			"The account of %s has the order %s to %s %s%s, which did not come through Warder; usually all its orders do.", credential, o.ID, o.Side, o.Symbol, AndMore(len(orders)))})
	}
	maps.DeleteFunc(s.placed, func(_ orderKey, at time.Time) bool { return now.Sub(at) > keep })
	maps.DeleteFunc(s.lackedIDs, func(_ string, at time.Time) bool { return now.Sub(at) > keep })
}
