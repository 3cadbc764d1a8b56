package deadman

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"warder/daemon/core/storage/kvread"
	"warder/daemon/exchange/accountspec"
	"warder/daemon/secrets/credential"
	"warder/daemon/trading/risk/timing"
)

const maxConcurrent = 8 // requests for one credential

// attempt is the leader's last request for a timer.
type attempt struct {
	timeout time.Duration // 0 for a request that disarms
	seen    time.Time     // the sign of life that it answered
	at      time.Time
	since   time.Time // of the first attempt with this timeout
	err     error
}

// isDue reports whether the timer needs a request with a timeout now.
func (a attempt) isDue(timeout time.Duration, r *record, now time.Time) bool {
	waited := now.Sub(a.at)
	switch {
	case timeout > 0 && now.Sub(r.Seen) >= timeout:
		return false // the bots are gone; a timer would now cancel the orders that the owner has placed since
	case a.at.IsZero() || a.timeout != timeout:
		return waited >= timing.ShortestRetry
	case a.err != nil:
		return waited >= min(max(cmp.Or(timeout, r.Timeout)/Renewals/2, timing.ShortestRetry), timing.LongestRetry)
	}
	return !a.seen.Equal(r.Seen) && waited >= timeout/Renewals
}

// setTimers arms the timers that a switch needs, and disarms the others in its record.
func (k *Keeper) setTimers(ctx context.Context, of credential.Handle, s Switch, w *watch) error {
	r, exists, err := kvread.Find[record](ctx, k.cfg.DB, keyOf(of))
	if err != nil || !exists {
		return err
	}
	var wanted []accountspec.Timer
	if s.Timeout != 0 {
		profile, err := k.cfg.Profile(ctx, of)
		if err != nil {
			return err
		}
		wanted = profile.Timers(s.Markets, s.Symbols)
	}
	added := slices.DeleteFunc(slices.Clone(wanted), func(t accountspec.Timer) bool { return slices.Contains(r.Timers, t) })
	if k.cfg.Clock().Sub(r.Seen) < s.Timeout && (len(added) > 0 || s.Timeout > r.Timeout) {
		r.Timers, r.Timeout = slices.Concat(r.Timers, added), max(r.Timeout, s.Timeout)
		if err := k.update(ctx, of, func(stored *record) { stored.Timers, stored.Timeout = r.Timers, r.Timeout }); err != nil {
			return err
		}
	}
	timeouts := make(map[accountspec.Timer]time.Duration, len(wanted))
	for _, timer := range wanted {
		timeouts[timer] = s.Timeout
	}
	k.sendDue(ctx, &r, s, timeouts, w)
	if ctx.Err() != nil || !k.cfg.IsLeader() {
		return ctx.Err() // a failure now says nothing about the broker
	}
	return k.recordResults(ctx, &r, s, timeouts, w)
}

// renewAlone renews the timers that the last known record lists, after this node's own signs of life.
func (k *Keeper) renewAlone(ctx context.Context, of credential.Handle, s Switch, w *watch, seen time.Time) {
	r, _, err := kvread.Find[record](ctx, k.cfg.DB, keyOf(of))
	profile, profileErr := k.cfg.Profile(ctx, of)
	if err != nil || profileErr != nil {
		return // the node is sealed, or the credential was deleted
	}
	timeouts := map[accountspec.Timer]time.Duration{}
	for _, timer := range profile.Timers(s.Markets, s.Symbols) {
		timeouts[timer] = s.Timeout
	}
	r.Seen, r.Timers = seen, slices.DeleteFunc(r.Timers, func(t accountspec.Timer) bool { return timeouts[t] == 0 })
	k.sendDue(ctx, &r, s, timeouts, w)
}

// sendDue sends the requests that are due, and notes their results in w. A timer without a timeout is disarmed.
func (k *Keeper) sendDue(ctx context.Context, r *record, s Switch, timeouts map[accountspec.Timer]time.Duration, w *watch) {
	now := k.cfg.Clock()
	due := slices.DeleteFunc(slices.Clone(r.Timers), func(t accountspec.Timer) bool { return !w.attempts[t].isDue(timeouts[t], r, now) })
	if len(due) == 0 {
		return
	}
	client, openErr := k.cfg.OpenAccount(ctx, r.Credential)
	ctx, cancel := context.WithTimeout(ctx, min(max(cmp.Or(s.Timeout, r.Timeout)/Renewals, timing.ShortestWait), timing.LongestWait))
	defer cancel()
	errs := make([]error, len(due))
	var requests errgroup.Group
	requests.SetLimit(maxConcurrent)
	for i, timer := range due {
		requests.Go(func() error {
			if errs[i] = openErr; openErr == nil {
				errs[i] = client.SetTimer(ctx, timer, timeouts[timer])
			}
			return nil
		})
	}
	_ = requests.Wait() // the errors are in errs
	for i, timer := range due {
		next := attempt{timeout: timeouts[timer], seen: r.Seen, at: now, since: now, err: errs[i]}
		if last, exists := w.attempts[timer]; exists && last.timeout == next.timeout {
			next.since = last.since
		}
		w.attempts[timer] = next
	}
}

// recordResults writes a new or ended failure, and removes the timers that are disarmed or have ended.
func (k *Keeper) recordResults(ctx context.Context, r *record, s Switch, timeouts map[accountspec.Timer]time.Duration, w *watch) error {
	var failure string
	var remaining []accountspec.Timer
	for _, timer := range r.Timers {
		a, isTried := w.attempts[timer]
		switch isUnwanted := timeouts[timer] == 0; {
		case isUnwanted && isTried && a.timeout == 0 && (a.err == nil || a.at.Sub(a.since) > r.Timeout):
			delete(w.attempts, timer)
			continue
		case !isTried: // a new leader knows nothing better
			failure = cmp.Or(failure, r.Failure)
		case errors.Is(a.err, credential.ErrNotFound):
			failure = credentialDeleted
		case a.err != nil && a.timeout == 0:
			failure = cmp.Or(failure, fmt.Sprintf("cannot disarm the timer for %s, so the exchange may cancel the open orders: %v", timer, a.err))
		case a.err != nil:
			failure = cmp.Or(failure, fmt.Sprintf("cannot arm the timer for %s: %v", timer, a.err))
		}
		remaining = append(remaining, timer)
	}
	isRemoved := s.Timeout == 0 && len(remaining) == 0
	if failure == r.Failure && len(remaining) == len(r.Timers) && !isRemoved {
		return nil
	}
	if failure != "" && r.Failure == "" {
		k.cfg.Logger.WarnContext(ctx, "a dead-man switch has failed", "credential", r.Credential, "error", failure)
	}
	return k.update(ctx, r.Credential, func(stored *record) {
		if stored.Timers, stored.Failure = remaining, failure; isRemoved {
			stored.Seen = time.Time{}
		}
	})
}
