package client

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/reason"
	warderv1 "warder/api/warder/v1"
	"warder/internal/wait"
)

const (
	// maxWait is the longest time for which a node lets a request wait.
	maxWait = 25 * time.Second
	// rereadEvery is how often the store reads unchanged secrets, so that the audit log shows that they are in use.
	rereadEvery = 6 * time.Hour
	// addPause lets the names that a program adds in a row share one new waiting request.
	addPause = 200 * time.Millisecond
	// shortRun delays the first waiting request of a store that watches nothing. Many such programs have ended by then.
	shortRun = time.Second
)

// Run keeps the credentials up to date and reports their use, until ctx ends. It calls refreshed after each change, at least once in each
// Refresh, and when a value becomes too old. refreshed may be nil.
func (s *SecretStore) Run(ctx context.Context, refreshed func()) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { wait.OnEach(ctx, s.usage.changed, func() { s.usage.report(ctx) }) })
	rounds := make(chan []error, 1)
	running.Go(func() { // a cluster that does not answer makes a round long, which must not delay an expiry
		r := refresher{SecretStore: s, states: map[string]watchState{}, rereadAt: time.Now().Add(jitter(rereadEvery))}
		r.answeredAt = time.Now()
		r.schedulePoll(true)
		if s.usage.KeepsFirstValues && len(r.updatedNames()) == 0 {
			s.usage.report(ctx)
			_ = wait.Sleep(ctx, shortRun) // the loop checks ctx
		}
		for ctx.Err() == nil {
			failures := r.round(ctx)
			select {
			case waiting := <-rounds: // refreshed is slow, which must not delay the renewal of a database user
				failures = append(waiting, failures...)
			default:
			}
			rounds <- failures
		}
	})
	for {
		var failures []error
		select {
		case failures = <-rounds:
		case <-time.After(min(s.untilNextExpiry(), s.config.Refresh+time.Second)):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
		if s.config.OnError != nil {
			for _, err := range failures {
				s.config.OnError(err)
			}
		}
		if refreshed != nil {
			refreshed()
		}
	}
}

// untilNextExpiry returns the time after which the next value is too old.
func (s *SecretStore) untilNextExpiry() time.Duration {
	s.mu.RLock()
	defer s.mu.RUnlock()
	next := s.config.ageLimit()
	for _, entry := range s.entries {
		if left := s.config.ageLimit() - time.Since(entry.confirmedAt); left >= 0 {
			next = min(next, left)
		}
	}
	return next + time.Millisecond
}

func jitter(most time.Duration) time.Duration { return rand.N(most) } //nolint:gosec // it is no secret

// watchState keeps a name that no node confirms from being read in a loop.
type watchState int

const (
	confirmed   watchState = iota
	unconfirmed            // a node has asked for a read, which has returned nothing new
	polled                 // a node has asked again; the name waits for the next poll
)

// refresher decides when the store reads which names.
type refresher struct {
	*SecretStore
	states           map[string]watchState
	pollAt, rereadAt time.Time
	backoff          time.Duration // not 0 after a waiting request has failed
	waitErr          error         // of the last waiting request
	answeredAt       time.Time     // when one has last succeeded
	lastQuestion     string        // the ID of the last request for a probe
	reportDelay      time.Duration // for which the node that has woken the store has asked
}

// schedulePoll sets the time at which the store reads what no node confirms. isInStep means that other programs have started or failed
// at the same moment.
func (r *refresher) schedulePoll(isInStep bool) {
	pause := r.pause()
	if spread := min(cmp.Or(r.config.Spread, time.Minute), pause); isInStep && spread > 0 {
		pause -= jitter(spread)
	}
	r.pollAt = time.Now().Add(pause)
}

// reportWhenDue reports the store's versions. If a node is still waking other programs, it does so later.
// The earlier versions count as used until then.
func (r *refresher) reportWhenDue(ctx context.Context) {
	if r.reportDelay <= 0 || r.usage.mustReport.Load() {
		r.usage.report(ctx)
	} else {
		time.AfterFunc(r.reportDelay, func() { wait.Wake(r.usage.changed) })
	}
	r.reportDelay = 0
}

// round waits for a change or a poll, reads what is due, and returns the errors.
func (r *refresher) round(ctx context.Context) []error {
	r.reportWhenDue(ctx)
	waiting, endWait := r.beginWait(ctx)
	defer endWait()
	watched, toPoll := r.split()
	timeout := min(maxWait, r.config.Refresh)
	if len(toPoll) > 0 {
		timeout = min(timeout, time.Until(r.pollAt))
	}
	if r.backoff > 0 || slices.ContainsFunc(watched, func(h *warderv1.HeldSecret) bool { return r.states[h.GetName()] == unconfirmed }) {
		timeout = 0
	}
	due, isConfirmed := r.await(waiting, watched, timeout)
	if waiting.Err() != nil {
		_ = wait.Sleep(ctx, addPause) // the next line checks ctx
	}
	if ctx.Err() != nil {
		return nil
	}
	polls := !time.Now().Before(r.pollAt) || isConfirmed && time.Until(r.pollAt) <= timeout/20 // a node may respond a little early
	isOutage := !isConfirmed && r.isShortOutage()
	if rereads := time.Now().After(r.rereadAt); rereads || polls && !isConfirmed && !isOutage {
		due = r.updatedNames()
		if rereads {
			r.rereadAt = time.Now().Add(rereadEvery)
		}
	} else if polls {
		due = slices.Compact(slices.Sorted(slices.Values(append(due, toPoll...))))
	}
	failures := r.readDue(ctx, due)
	r.noteFailures(ctx, failures)
	if polls && isOutage && len(watched) > 0 {
		failures = append(failures, fmt.Errorf("confirm the secrets: %w", r.waitErr))
	}
	if polls {
		r.schedulePoll(len(failures) > 0)
	}
	return failures
}

// isShortOutage reports whether waiting has lately failed as reads would. Polling would then only multiply the load on the cluster.
func (r *refresher) isShortOutage() bool {
	failure, isRemote := errors.AsType[*Error](r.waitErr)
	return isRemote && failure.retryRule() != reason.Never && time.Since(r.answeredAt) < min(r.config.ageLimit()/4, 10*time.Minute)
}

// updatedNames returns the names that the store keeps up to date.
func (r *refresher) updatedNames() []string {
	return slices.DeleteFunc(slices.Clone(r.names()), func(name string) bool { return r.usage.KeepsFirstValues && !IsDatabaseUser(name) })
}

// split returns the secrets for the waiting request, and the names to poll. Only a read checks the token of [Config].Token.
func (r *refresher) split() (watched []*warderv1.HeldSecret, toPoll []string) {
	for _, name := range r.updatedNames() {
		tag := r.tagOf(name)
		isWatched := tag != nil && r.states[name] != polled && len(watched) < maxNames
		if isWatched {
			watched = append(watched, &warderv1.HeldSecret{Name: name, Tag: tag})
		}
		if !isWatched || r.client.config.Token != nil {
			toPoll = append(toPoll, name)
		}
	}
	return watched, toPoll
}

func (s *SecretStore) tagOf(name string) []byte {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.entries[name].tag
}

// await returns the watched names to read now. isConfirmed means that a node has responded for the others.
func (r *refresher) await(ctx context.Context, watched []*warderv1.HeldSecret, timeout time.Duration) (due []string, isConfirmed bool) {
	if !r.usage.hasTags.Load() { // there is nothing that a node could watch
		_ = wait.Sleep(ctx, time.Until(r.pollAt)) // the caller checks ctx
		return nil, false
	}
	response, confirmedAt, err := r.waitAtNode(ctx, watched, timeout)
	if err != nil && ctx.Err() != nil {
		return nil, false
	}
	r.waitErr = err
	if err != nil && (!isRevocation(err) || len(watched) == 0) {
		r.backoff = wait.Backoff{First: time.Second / 2, Max: r.config.Refresh}.Next(r.backoff)
		_ = wait.Sleep(ctx, min(r.backoff+jitter(r.backoff), time.Until(r.pollAt))) // as above
		return nil, false
	}
	r.backoff, r.answeredAt = 0, time.Now()
	r.passToProber(response)
	if response.GetReportAgain() {
		r.usage.mustReport.Store(true)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, held := range watched {
		switch name := held.GetName(); {
		case err == nil && !slices.Contains(response.GetReadAgain(), name):
			r.states[name] = confirmed
			if entry := r.entries[name]; r.client.config.Token == nil {
				entry.confirmedAt, entry.err = confirmedAt, nil
				r.entries[name] = entry
			}
		case r.states[name] == confirmed:
			r.states[name], due = unconfirmed, append(due, name)
		default:
			r.states[name] = polled
		}
	}
	return due, true
}

// beginWait returns a context that [SecretStore.Add] ends, so that the next round watches the new name.
func (r *refresher) beginWait(ctx context.Context) (context.Context, context.CancelFunc) {
	r.mu.Lock()
	defer r.mu.Unlock()
	ctx, r.endWait = context.WithCancel(ctx)
	return ctx, r.endWait
}

// waitAtNode sends the store's waiting request.
func (r *refresher) waitAtNode(
	ctx context.Context, watched []*warderv1.HeldSecret, timeout time.Duration,
) (response *warderv1.WaitForSecretsResponse, confirmedAt time.Time, err error) {
	request := &warderv1.WaitForSecretsRequest{Secrets: watched, Consumer: r.usage.id, Sequence: r.usage.acknowledged.Load()}
	request.LastQuestion = r.lastQuestion // it is empty until all nodes know the field
	return r.sendLongPoll(ctx, request, timeout, func(header *connect.Header) {
		milliseconds, _ := strconv.ParseUint(header.Get("Warder-Report-After"), 10, 16) // 0 without the header, and at most 65,535
		r.reportDelay = time.Duration(milliseconds) * time.Millisecond
	})
}

// WaitAtNode sends a waiting request, and returns the time for which the response confirms its secrets. If a node fails
// meanwhile, the next one waits for the rest of the timeout. The store's own secrets need no such call.
func (s *SecretStore) WaitAtNode(
	ctx context.Context, request *warderv1.WaitForSecretsRequest, timeout time.Duration,
) (response *warderv1.WaitForSecretsResponse, confirmedAt time.Time, err error) {
	return s.sendLongPoll(ctx, request, timeout, func(*connect.Header) {})
}

// sendLongPoll is [SecretStore.WaitAtNode], and passes the header of the response to answered.
func (s *SecretStore) sendLongPoll(
	ctx context.Context, request *warderv1.WaitForSecretsRequest, timeout time.Duration, answered func(*connect.Header),
) (response *warderv1.WaitForSecretsResponse, confirmedAt time.Time, err error) {
	end := time.Now().Add(max(timeout, 0))
	ctx, cancel := context.WithDeadline(WithoutToken(s.usage.patiently(ctx)), end.Add(requestPatience))
	defer cancel()
	var sentAt time.Time
	prepare := func() time.Duration {
		sentAt = time.Now()
		request.Timeout = durationpb.New(max(end.Sub(sentAt), 0))
		return request.GetTimeout().AsDuration()
	}
	response, err = s.client.longPolls.waitForSecrets(ctx, request, &longPoll{prepare, answered})
	return response, sentAt.Add(min(response.GetWaited().AsDuration(), time.Since(sentAt))), err
}

// readDue reads some names, and lets the next request watch them.
func (r *refresher) readDue(ctx context.Context, due []string) []error {
	before := make([][]byte, len(due))
	for i, name := range due {
		before[i] = r.tagOf(name)
	}
	if r.usage.hasTags.Load() && !slices.ContainsFunc(due, IsDatabaseUser) {
		ctx = r.usage.patiently(ctx)
	}
	failures := r.refresh(ctx, due)
	for i, name := range due {
		if !bytes.Equal(before[i], r.tagOf(name)) {
			r.states[name] = confirmed
		} else if r.states[name] == polled {
			r.states[name] = unconfirmed
		}
	}
	return failures
}
