package watch

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"warder/daemon/alerts/watch/detect"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/requests/ratelimit"
	"warder/keystore/kv"
	"warder/keystore/kvjson"
)

const (
	// ThrottleTime is how long a throttle lasts after its alert was last seen.
	ThrottleTime = time.Hour
	// ThrottlePause is the time between two requests of a throttled identity on one node.
	ThrottlePause = 10 * time.Second
	// ThrottleOutcome describes a throttle.
	ThrottleOutcome = "Each node admits one entry or reading of a secret in 10 seconds, for an hour or until you acknowledge the alert."
)

// Store holds the alerts and settings of all namespaces. It is safe for concurrent use.
type Store struct {
	db      *kv.DB
	clock   func() time.Time
	changes *kv.Watcher
	reload  sync.Mutex // so that an older view never replaces a newer one
	view    atomic.Pointer[view]

	mu       sync.Mutex
	admitted map[identity.Principal]time.Time // the last request of each throttled identity; guarded by mu
}

// view is what requests need to know. It is immutable.
type view struct {
	isLoaded  bool
	open      []Alert
	lastSeen  map[string]time.Time             // of all alerts, by subject
	throttled map[identity.Principal]time.Time // until when
	decoys    map[[2]identity.Name]bool
}

// New returns the store of the alerts in db. Call [Store.Refresh] regularly, and [Store.Close] at the end.
func New(db *kv.DB, clock func() time.Time) *Store {
	s := &Store{db: db, clock: clock, changes: db.Watch(kv.K(alertPrefix), kv.K(settingsPrefix)), admitted: map[identity.Principal]time.Time{}}
	s.view.Store(&view{})
	return s
}

// Close stops following changes.
func (s *Store) Close() { s.changes.Close() }

// Changed signals that Refresh has work.
func (s *Store) Changed() <-chan struct{} { return s.changes.C() }

// Refresh brings the open alerts, throttles and decoys in memory up to date.
func (s *Store) Refresh(ctx context.Context) error {
	s.reload.Lock()
	defer s.reload.Unlock()
	if s.view.Load().isLoaded && !s.changes.HasUnseen() {
		return nil
	}
	seen, next := s.changes.ChangeCount(), &view{isLoaded: true, lastSeen: map[string]time.Time{}, throttled: map[identity.Principal]time.Time{}, decoys: map[[2]identity.Name]bool{}}
	var alerts []Alert
	var settings []Settings
	err := s.db.View(ctx, func(tx *kv.Tx) (err error) {
		if alerts, err = kvjson.List[Alert](tx, kv.K(alertPrefix)); err == nil {
			settings, err = kvjson.List[Settings](tx, kv.K(settingsPrefix))
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("read the alerts: %w", err)
	}
	for _, a := range alerts {
		if a.LastSeen.After(next.lastSeen[a.Subject]) {
			next.lastSeen[a.Subject] = a.LastSeen
		}
		if !a.IsOpen() {
			continue
		}
		next.open = append(next.open, a)
		// A suspension throttles too, because it disables neither bots nor administrators.
		if until := a.LastSeen.Add(ThrottleTime); (a.Response == Throttle || a.Response == Suspend) && until.After(next.throttled[a.Identity]) {
			next.throttled[a.Identity] = until
		}
	}
	for _, of := range settings {
		for _, name := range of.Decoys {
			next.decoys[[2]identity.Name{of.Namespace, name}] = true
		}
	}
	s.view.Store(next)
	s.changes.SetSeen(seen)
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.admitted, func(p identity.Principal, _ time.Time) bool { return next.throttled[p].IsZero() })
	return nil
}

// update changes records, and shows the change in this node's memory.
func (s *Store) update(ctx context.Context, change func(*kv.Tx) error) error {
	err := s.db.Update(ctx, change)
	if err == nil {
		_ = s.Refresh(ctx) // the next Refresh tries again
	}
	return err
}

// Open returns the open alerts of all namespaces. Callers must not modify them.
func (s *Store) Open() []Alert { return s.view.Load().open }

// LastSeen returns when an alert with a finding's subject was last seen, even if it is not open. It is zero if there is none.
func (s *Store) LastSeen(f detect.Finding) time.Time { return s.view.Load().lastSeen[f.Subject()] }

// IsDecoy reports whether a credential is a decoy.
func (s *Store) IsDecoy(namespace, name identity.Name) bool {
	return s.view.Load().decoys[[2]identity.Name{namespace, name}]
}

// IsThrottled reports whether an alert throttles an identity.
func (s *Store) IsThrottled(p identity.Principal) bool {
	until, isListed := s.view.Load().throttled[p]
	return isListed && s.clock().Before(until)
}

// ThrottledError says that an identity must wait because of an alert.
type ThrottledError struct{ ratelimit.LimitedError }

func (e *ThrottledError) Error() string {
	return fmt.Sprintf("an alert throttles this identity until an operator acknowledges it; try again in %s", e.RetryAfter.Round(time.Second))
}

// Unwrap returns the rate limit's error.
func (e *ThrottledError) Unwrap() error { return &e.LimitedError }

// Admit counts a request, and returns a [*ThrottledError] if its sender must wait.
func (s *Store) Admit(p identity.Principal) error {
	if !s.IsThrottled(p) {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	now := s.clock()
	if waited := now.Sub(s.admitted[p]); waited >= 0 && waited < ThrottlePause {
		return &ThrottledError{ratelimit.LimitedError{RetryAfter: ThrottlePause - waited}}
	}
	s.admitted[p] = now
	return nil
}
