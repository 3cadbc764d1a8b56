package secrets

import (
	"context"
	"crypto/sha256"
	"math/rand/v2"
	"runtime"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/protobuf/types/known/durationpb"

	warderv1 "warder/api/warder/v1"
	"warder/daemon/core/authorization/policy"
	"warder/daemon/core/authorization/registry"
	"warder/daemon/core/base/identity"
	"warder/daemon/core/base/problem"
	"warder/daemon/core/feature"
	"warder/daemon/core/requests/access"
	"warder/daemon/core/requests/listener"
	"warder/daemon/core/requests/rpc"
	"warder/daemon/secrets/consumer"
	"warder/daemon/secrets/credential"
	"warder/daemon/secrets/probe"
	"warder/daemon/signin/session"
	"warder/keystore/kv"
)

// This file has the part of ConsumerService that waits for changes.

const (
	// maxWait is below 30 seconds, a common idle timeout of proxies.
	maxWait = 25 * time.Second
	// maxWaiting bounds the memory of a node's waiting requests. Each counts as its names and requestWeight more.
	maxWaiting, requestWeight = 500_000, 40
	// longestSlotTime is how long a woken program that does not wait again keeps the next one waiting.
	longestSlotTime = 2 * time.Second
	// refusedSlotTime is how long the slot is held for a program that is no longer authenticated.
	// It cannot wait again, and connects anew after its refusal.
	refusedSlotTime = 500 * time.Millisecond

	// reportAfterHeader asks a woken program to report its new versions only after so many milliseconds.
	reportAfterHeader = "Warder-Report-After"
)

var (
	errTooManyWaiting = problem.Public(problem.LimitReached, "too many requests are waiting at this node", problem.Hint("poll instead"))
	errStopping       = problem.Public(problem.ShuttingDown, "the node is stopping")
)

// longPolls serves the requests that wait.
type longPolls struct {
	node        *feature.Node
	credentials *credential.Store
	consumers   *consumer.Tracker
	changes     *kv.WatchGroup
	waiting     *semaphore.Weighted
	count       atomic.Int64        // of the waiting requests
	checking    *semaphore.Weighted // keeps thousands of woken requests from taking all processors
	lastEnd     time.Time           // of a permit; only wakeIfPermitEnded uses it
	// Programs that lose a value do not wait behind those that get a new one.
	rotations, revocations *wakeQueue
}

func newLongPolls(n *feature.Node, credentials *credential.Store, consumers *consumer.Tracker) *longPolls {
	return &longPolls{
		node: n, credentials: credentials, consumers: consumers, changes: n.DB.NewWatchGroup(),
		waiting: semaphore.NewWeighted(maxWaiting), checking: semaphore.NewWeighted(int64(runtime.GOMAXPROCS(0))),
		rotations: newWakeQueue(), revocations: newWakeQueue(),
	}
}

// wakeIfStale sends the waiting programs to other nodes if this one may miss changes.
func (l *longPolls) wakeIfStale(context.Context) error {
	if !l.node.Current() {
		l.changes.WakeAll()
	}
	return nil
}

// wakeIfPermitEnded checks all waiting requests again, because the end of a permit changes no record.
func (l *longPolls) wakeIfPermitEnded(context.Context) error {
	if end := l.node.Policies.Current().LastEnd(); !end.Equal(l.lastEnd) {
		l.lastEnd = end
		l.changes.WakeAll()
	}
	return nil
}

// longPoll is one waiting request.
type longPoll struct {
	*longPolls
	request  *warderv1.WaitForSecretsRequest
	consumer consumer.Key
	secrets  []heldSecret

	// What the last check has found.
	hadReport       bool
	isAuthenticated bool
	losesValue      bool // a read of one of its secrets would fail
}

type heldSecret struct {
	name     string
	handle   credential.Handle
	version  consumer.Version
	isValid  bool   // its tag is
	revision uint64 // at the last check
}

func (l *longPolls) WaitForSecrets(ctx context.Context, request *warderv1.WaitForSecretsRequest) (*warderv1.WaitForSecretsResponse, error) {
	p := &longPoll{longPolls: l, request: request, consumer: consumer.Key{Identity: rpc.CallerOf(ctx).Principal, ID: request.GetConsumer()}}
	l.consumers.Hear(p.consumer)
	l.rotations.release(p.consumer)
	l.revocations.release(p.consumer)
	weight := int64(requestWeight + len(request.GetSecrets()))
	if !l.waiting.TryAcquire(weight) {
		return nil, errTooManyWaiting
	}
	defer l.waiting.Release(weight)
	others := l.count.Add(1)
	defer l.count.Add(-1)
	rpc.Release(ctx)
	listener.ReleaseMemory(ctx)
	changes, err := p.watch(rpc.CallerOf(ctx))
	if err != nil {
		return nil, err
	}
	defer changes.Close()
	response, err := p.wait(ctx, changes.C())
	if ctx.Err() != nil { // or the caller is gone
		err = errStopping
	}
	if err != nil {
		return nil, sendAway(err, others)
	}
	return response, nil
}

// watch verifies the request's tags, and watches all records on which its reads depend.
func (p *longPoll) watch(caller access.Caller) (*kv.Watcher, error) {
	tags, err := p.consumers.Versions.TagsOf(caller.Principal)
	if err != nil {
		return nil, err
	}
	keys := []kv.Key{policy.Prefix(), registry.RecordKey(caller.Principal)}
	if caller.Certificate != nil {
		keys = append(keys, session.RecordKey(caller.Principal, sha256.Sum256(caller.Certificate.RawSubjectPublicKeyInfo)))
	}
	if p.consumer.ID != "" { // so that it reports again at once after it was forgotten, and gets a question at once
		keys = append(keys, p.consumer.RecordKey(), probe.Key(p.consumer))
	}
	p.secrets = make([]heldSecret, len(p.request.GetSecrets()))
	for i, held := range p.request.GetSecrets() {
		handle, version, isValid := tags.Verify(held.GetName(), held.GetTag())
		p.secrets[i] = heldSecret{name: held.GetName(), handle: handle, version: version, isValid: isValid}
		if isValid {
			keys = append(keys, handle.Ref().Key())
		}
	}
	return p.changes.Watch(keys...)
}

func (p *longPoll) wait(ctx context.Context, changes <-chan struct{}) (*warderv1.WaitForSecretsResponse, error) {
	began, timeout := time.Now(), min(max(p.request.GetTimeout().AsDuration(), 0), maxWait)
	end := began.Add(timeout)
	end = end.Add(-end.Sub(end.Truncate(timeout.Truncate(time.Second) / 24))) // requests that end together share a barrier
	untilEnd, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	_, hasNews, err := p.check(ctx)
	if err != nil {
		return nil, err
	}
	for {
		if !hasNews {
			select {
			case <-changes:
			case <-untilEnd.Done():
			}
		}
		waited := time.Since(began)
		response, hasLaterNews, err := p.checkLatest(ctx)
		if err != nil {
			return nil, err
		}
		response.Waited, hasNews = durationpb.New(waited), hasLaterNews
		if hasNews && p.waitToRespond(untilEnd, response, changes) {
			return response, nil
		}
		if untilEnd.Err() != nil {
			return response, nil
		}
	}
}

// waitToRespond reports whether the node may send a response with news now. Otherwise, the request has ended, or must be checked again.
func (p *longPoll) waitToRespond(ctx context.Context, response *warderv1.WaitForSecretsResponse, changes <-chan struct{}) bool {
	if len(response.GetReadAgain()) == 0 {
		return true
	}
	queue, longest := p.rotations, longestSlotTime
	if p.losesValue {
		queue = p.revocations
	}
	if !p.isAuthenticated {
		longest = refusedSlotTime
	}
	if !queue.acquire(ctx, p.consumer, longest, changes) {
		return false
	}
	if delay := queue.reportDelay().Milliseconds(); delay > 0 {
		rpc.SetResponseHeader(ctx, reportAfterHeader, strconv.FormatInt(delay, 10))
	}
	return true
}

// checkLatest is check, with all changes that the cluster has acknowledged.
func (p *longPoll) checkLatest(ctx context.Context) (response *warderv1.WaitForSecretsResponse, hasNews bool, err error) {
	if err := p.node.Access.CheckNodeHealthy(); err != nil {
		return nil, false, err
	}
	if err := p.node.DB.Barrier(ctx); err != nil {
		return nil, false, err
	}
	return p.check(ctx)
}

// check compares the caller's versions with what reads would return now, as far as this node knows.
func (p *longPoll) check(ctx context.Context) (response *warderv1.WaitForSecretsResponse, hasNews bool, err error) {
	if err := p.checking.Acquire(ctx, 1); err != nil {
		return nil, false, err
	}
	defer p.checking.Release(1)
	hasReport, err := p.consumers.HasReport(ctx, p.consumer, p.request.GetSequence())
	if err != nil {
		return nil, false, err
	}
	response = &warderv1.WaitForSecretsResponse{ReportAgain: !hasReport && p.consumer.ID != ""}
	if hasReport {
		if err := p.addQuestion(ctx, response); err != nil {
			return nil, false, err
		}
	}
	hasNews, p.hadReport = p.hadReport && !hasReport, hasReport
	hasNews = hasNews || response.GetQuestion() != nil
	p.isAuthenticated = rpc.GrantOf(ctx).Reauthenticate(ctx) == nil
	hasNews = hasNews || !p.isAuthenticated // also without secrets, because an agent watches its session
	getsToken := p.isAuthenticated && mayGetToken(ctx)
	mayRead := getsToken && !response.GetReportAgain()
	p.losesValue = !getsToken
	for i := range p.secrets {
		held := &p.secrets[i]
		active := p.readable(ctx, held, mayRead)
		if active.Number == 0 || active.Version != held.version {
			response.ReadAgain = append(response.ReadAgain, held.name)
		}
		if mayRead && active.Number == 0 {
			p.losesValue = true
		}
		// A program that waits for a slot must also learn that its old version was destroyed.
		hasNews = hasNews || held.revision != 0 && held.revision != active.Revision
		held.revision = active.Revision
	}
	return response, hasNews || len(response.ReadAgain) > 0, nil
}

// mayGetToken reports whether the caller would get the token that its reads need.
func mayGetToken(ctx context.Context) bool {
	grant := rpc.GrantOf(ctx)
	caller := grant.Caller()
	return caller.Principal.Kind == identity.Operator || grant.WouldGrant(ctx, access.Permission{
		Action: policy.TokenIssue, Resource: caller.OwnResource(policy.Token), Context: map[string]any{"bound": true, "ttl": int64(60)},
	})
}

// readable returns the version that a read would return. It is zero if the read would fail, which then reports the cause.
func (l *longPolls) readable(ctx context.Context, held *heldSecret, mayRead bool) (active consumer.Found) {
	if !mayRead || !held.isValid {
		return active
	}
	var err error
	read := access.Permission{Action: policy.CredentialReveal, Resource: held.handle.Resource()}
	if l.node.Policies.Current().ReadsVaultPath() {
		read.Context, err = VaultPathContext(ctx, l.credentials, read.Resource, 0)
	}
	if err == nil && rpc.GrantOf(ctx).WouldGrant(ctx, read) {
		active, _ = l.consumers.Versions.Active(ctx, held.handle)
	}
	return active
}

// moveError sends a program to another node, but not at the same moment as all others.
type moveError struct {
	error
	after time.Duration
}

func (e moveError) Unwrap() error { return e.error }

// AddDetails implements [problem.Detailer].
func (e moveError) AddDetails(info *warderv1.ErrorInfo) { info.RetryAfter = durationpb.New(e.after) }

// sendAway spreads the waiting programs over the time that their new connections need.
func sendAway(cause error, waiting int64) error {
	const perConnection = 10 * time.Millisecond
	return moveError{cause, rand.N(min(time.Duration(waiting)*perConnection, maxWait)) + 1} //nolint:gosec // it is no secret
}
