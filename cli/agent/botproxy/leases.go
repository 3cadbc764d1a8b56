package botproxy

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

const (
	// maxLeases limits how many leases an agent renews. Requests with further leases are still forwarded.
	maxLeases = 256
	// retryRenewal is the longest pause between two checks for leases that need renewal, and the pause between two renewals of one lease.
	retryRenewal = time.Minute
	// retryRefused is the pause after a node refused a lease, for example because it was revoked.
	retryRefused = time.Hour
	// maxLeaseLifetime is the longest renewal that a node grants.
	maxLeaseLifetime = 30 * 24 * time.Hour
)

// leaseRenewer renews the leases that bots use. It is safe for concurrent use.
type leaseRenewer struct {
	ttl   time.Duration // how long a lease stays valid after its last use
	renew func(ctx context.Context, lease, renewal string, lifetime time.Duration) (*warderv1.RenewLeaseResponse, error)
	save  func([]leaseRecord) error
	log   func(format string, args ...any)
	wake  chan struct{} // wakes run when a bot uses a lease that is due

	mu    sync.Mutex
	known map[string]*trackedLease // by the lease's text; guarded by mu
}

type trackedLease struct {
	leaseRecord
	isKept  bool      // renewed even if no bot uses it
	problem string    // why the last renewal failed
	retry   time.Time // no attempt before this time

	credential string // empty until a node has named it
}

func newLeaseRenewer(ttl time.Duration, records []leaseRecord) *leaseRenewer {
	l := &leaseRenewer{ttl: ttl, wake: make(chan struct{}, 1), known: map[string]*trackedLease{}}
	for _, record := range records {
		l.known[record.Lease] = &trackedLease{leaseRecord: record}
	}
	return l
}

// keep makes the renewer renew a lease also while no bot uses it. It ignores an empty lease.
func (l *leaseRenewer) keep(lease string) {
	if lease == "" {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.known[lease] == nil {
		l.known[lease] = &trackedLease{Lease: lease}
	}
	l.known[lease].isKept = true
}

func (l *leaseRenewer) hasAny() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.known) > 0
}

// markUsed notes that a bot uses the lease, and returns the lease's last renewal, or "" if it has none.
func (l *leaseRenewer) markUsed(lease string) (renewal string) { return l.markUsedAt(lease, "") }

// markUsedAt is markUsed, and also notes the lease's service unless that is empty.
func (l *leaseRenewer) markUsedAt(lease, service string) (renewal string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	one := l.known[lease]
	if one == nil && len(l.known) < maxLeases {
		one = &trackedLease{Lease: lease}
		l.known[lease] = one
	}
	if one == nil {
		return ""
	}
	one.Used, one.Service = time.Now(), cmp.Or(one.Service, service)
	if l.isDue(one, one.Used) {
		wait.Wake(l.wake)
	}
	return one.Renewal
}

// inUse returns the leases that are valid, or were never refused.
func (l *leaseRenewer) inUse() (all []leaseRecord) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, one := range l.known {
		if one.problem == "" || time.Now().Before(one.Expires) {
			all = append(all, one.leaseRecord)
		}
	}
	return all
}

// credentialOf returns the name of a lease's credential.
func (l *leaseRenewer) credentialOf(ctx context.Context, lease string) (string, error) {
	var known trackedLease
	l.mu.Lock()
	if one := l.known[lease]; one != nil {
		known = *one
	}
	l.mu.Unlock()
	if known.credential != "" {
		return known.credential, nil
	}
	reply, err := l.renew(ctx, lease, known.Renewal, time.Minute) // only the name is of use
	return reply.GetCredential(), err
}

// run renews leases until ctx ends.
func (l *leaseRenewer) run(ctx context.Context) {
	for ctx.Err() == nil {
		for _, one := range l.dueForRenewal() {
			l.renewOne(ctx, one)
		}
		select {
		case <-ctx.Done():
		case <-l.wake:
		case <-time.After(retryRenewal - rand.N(retryRenewal/2)): // agents that start together must not renew together
		}
	}
}

// interval returns the time between two renewals of a lease in steady use.
func (l *leaseRenewer) interval() time.Duration { return min(l.ttl/4, 6*time.Hour) }

// lifetime returns how long a renewal lasts. The agent can stop together with the bot at any moment, so l.ttl must always be left: one
// interval passes until the next renewal, and another one leaves time to repeat it.
func (l *leaseRenewer) lifetime() time.Duration { return min(l.ttl+2*l.interval(), maxLeaseLifetime) }

// isDue reports whether a lease needs a renewal to outlast its last use. A kept lease is always in use.
func (l *leaseRenewer) isDue(one *trackedLease, now time.Time) bool {
	used := one.Used
	if one.isKept {
		used = now
	}
	return now.Sub(used) < l.ttl && one.Expires.Sub(used) < l.lifetime()-l.interval() && !now.Before(one.retry)
}

// dueForRenewal returns the leases to renew now. It forgets unused leases once they expire.
func (l *leaseRenewer) dueForRenewal() (due []leaseRecord) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	for lease, one := range l.known {
		if l.isDue(one, now) {
			due = append(due, one.leaseRecord)
		} else if !one.isKept && now.Sub(one.Used) >= l.ttl && now.After(one.Expires) {
			delete(l.known, lease)
		}
	}
	return due
}

func (l *leaseRenewer) renewOne(ctx context.Context, old leaseRecord) {
	reply, err := l.renew(ctx, old.Lease, old.Renewal, l.lifetime())
	l.mu.Lock()
	one := l.known[old.Lease]
	one.retry = time.Now().Add(retryRenewal) // also after a success: by a node's slow clock, the lease can be due again at once
	if err != nil {
		one.problem = messageWithHint(err)
		switch client.Reason(err) {
		case warderv1.Reason_REASON_LEASE_INVALID, warderv1.Reason_REASON_LEASE_EXPIRED, warderv1.Reason_REASON_LEASE_REVOKED:
			one.retry = time.Now().Add(retryRefused)
		}
	} else {
		one.problem, one.credential = "", reply.GetCredential()
		one.ID, one.Renewal, one.Renewed, one.Expires = reply.GetId(), reply.GetRenewal(), time.Now(), reply.GetExpiresAt().AsTime()
	}
	now := *one
	records := make([]leaseRecord, 0, len(l.known))
	for _, other := range l.known {
		if other.Renewal != "" {
			records = append(records, other.leaseRecord)
		}
	}
	l.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case err != nil:
		l.log("lease %s could not be renewed: %s", leaseDisplayName(now.leaseRecord), now.problem)
	default:
		l.log("lease %s is valid until %s or longer", now.ID, now.Expires.UTC().Format(time.RFC3339))
		if err := l.save(records); err != nil {
			l.log("the renewal of lease %s could not be saved, so a restart of the agent will lose the renewal: %s", now.ID, err)
		}
	}
}

// status returns the leases for the status page, most recently used first.
func (l *leaseRenewer) status() []leaseStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := []leaseStatus{}
	for _, one := range l.known {
		all = append(all, leaseStatus{leaseDisplayName(one.leaseRecord), one.Expires.UTC(), one.Used.UTC(), one.problem})
	}
	slices.SortFunc(all, func(a, b leaseStatus) int { return b.LastUsed.Compare(a.LastUsed) })
	return all
}

// leaseDisplayName returns the lease's ID, or "(new)" until the agent learns the ID from the first renewal.
func leaseDisplayName(record leaseRecord) string { return cmp.Or(record.ID, "(new)") }

// messageWithHint returns the message of err, followed by the node's hint if there is one.
func messageWithHint(err error) string {
	remote, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err.Error()
	}
	if remote.Hint == "" {
		return remote.Message
	}
	return remote.Message + "; " + remote.Hint
}

// mergeLeaseRecords combines the stored lease records with this agent's own. For a lease in both lists, it keeps the renewal that expires
// later. It drops leases whose renewals have expired.
func mergeLeaseRecords(stored, own []leaseRecord) []leaseRecord {
	all := slices.Concat(own, stored)
	slices.SortStableFunc(all, func(a, b leaseRecord) int {
		return cmp.Or(strings.Compare(a.Lease, b.Lease), b.Expires.Compare(a.Expires))
	})
	all = slices.CompactFunc(all, func(a, b leaseRecord) bool { return a.Lease == b.Lease })
	return slices.DeleteFunc(all, func(r leaseRecord) bool { return time.Now().After(r.Expires) })
}
