package agent

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/durationpb"

	"warder/api/client"
	warderv1 "warder/api/warder/v1"
	"warder/cli/internal/failure"
	"warder/cli/internal/output"
	"warder/internal/wait"
)

// versions has one version of each of some secrets. No method changes it.
type versions map[string]client.TaggedSecret

func (v versions) agrees(other versions, name string) bool {
	own, exists := v[name]
	return exists && own.Version == other[name].Version && bytes.Equal(own.Tag, other[name].Tag)
}

// changes returns the secrets of which next has another version, sorted.
func (v versions) changes(next versions) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(name string) bool { return next[name].Fields == nil || v.agrees(next, name) })
}

func (v versions) without(names ...string) versions {
	rest := maps.Clone(v)
	maps.DeleteFunc(rest, func(name string, _ client.TaggedSecret) bool { return slices.Contains(names, name) })
	return rest
}

// isFound reports whether a secret stands for the files that an agent has found at its start. Only its tag is theirs.
func (v versions) isFound(name string) bool { return v[name].Tag != nil && v[name].Version == 0 }

// rollout decides which versions a program gets. Its user must call one method at a time.
//
//	a new version ─► the program's turn ─► the first replica's proof ─► its own trial ─► pass
//	      ▲                                                                   │
//	      └── keep the good version, until that ends or the failure is cleared ◄── fail
type rollout struct {
	latest versions // in the store
	given  versions // to the program; nil if it always gets the latest
	good   versions // with which it has worked
	ended  versions // good ones that are revoked, or explicitly destroyed
	failed versions // here, or at another replica
	unsent versions // own failures that the cluster lacks
	cause  string   // of those
	// used has the fields that the program gets. It has none of a secret that it gets as a whole.
	used map[string][]string
	// unsentPass is a proof that an outage has kept from the cluster.
	unsentPass func(context.Context)
	// trialLimit is how long other replicas wait for this one's result. It is 0 if the program gives none.
	trialLimit time.Duration
}

func (w *watcher) beginRollouts(trialLimit time.Duration) {
	w.rollout = rollout{good: versions{}, ended: versions{}, failed: versions{}, unsent: versions{}, trialLimit: trialLimit}
	w.used = map[string][]string{}
	w.giveLatest()
}

func (w *watcher) noteUse(of fieldRef) {
	if !slices.Contains(w.used[of.credential], of.field) {
		w.used[of.credential] = append(w.used[of.credential], of.field)
	}
}

func (w *watcher) giveLatest() {
	w.latest = versions{}
	for _, name := range w.turn.names {
		secret, err := w.store.GetTagged(name)
		if err != nil { // a withdrawn value never comes back
			delete(w.good, name)
			continue
		}
		w.latest[name] = secret
		if _, isKnown := w.good[name]; !isKnown {
			w.good[name] = secret
		}
	}
	w.given = maps.Clone(w.latest)
}

// choose sets the versions that the program must have now, and returns the secrets for which these are not the latest. render reads
// them. It reports whether the program would restart, and which fields it would lack. Its last call has the chosen versions.
func (w *watcher) choose(ctx context.Context, render func() (differs bool, lacks error)) (kept []string) {
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	previous := w.given
	w.giveLatest()
	differs, lacks := render()
	keep := func(names []string) {
		for _, name := range names {
			w.given[name] = previous[name]
		}
		if len(names) > 0 {
			differs, _ = render()
		}
	}
	if w.unsentPass != nil {
		w.unsentPass(ctx)
	}
	_ = w.sendFailures(ctx) // the next round tries again
	keep(w.unfit(ctx, previous, lacks))
	var waiting []string
	if differs {
		waiting = w.mustWait(ctx, previous)
	}
	keep(waiting)
	if len(waiting) == 0 {
		w.turn.reset()
	}
	if differs && w.trialLimit > 0 {
		for _, name := range w.onTrial() {
			w.store.Unconfirm(name)
		}
	}
	return w.given.changes(w.latest)
}

// unfit returns the secrets whose latest versions have failed, or lack fields, and whose previous ones the program may keep.
func (w *watcher) unfit(ctx context.Context, previous versions, lacks error) []string {
	isFit := func(name string) bool {
		for field := range previous[name].Fields {
			if _, stays := w.latest[name].Fields[field]; !stays && lacks != nil && !client.IsDatabaseUser(name) {
				return false
			}
		}
		return !w.failed.agrees(w.latest, name) && !w.unsent.agrees(w.latest, name)
	}
	names := slices.DeleteFunc(previous.changes(w.latest), isFit)
	_, _ = w.ask(ctx, &warderv1.ReportTrialRequest{}, w.latest, names) // otherwise the last response counts
	names = slices.DeleteFunc(names, func(name string) bool { return isFit(name) || w.hasEnded(name) })
	if len(names) > 0 && lacks != nil {
		w.Noticef("the program keeps its old values: %s", lacks)
	}
	return names
}

func (w *watcher) hasEnded(name string) bool { return w.ended.agrees(w.good, name) }

// onTrial returns the secrets whose given versions the program has yet to prove.
func (w *watcher) onTrial() []string {
	return slices.DeleteFunc(w.good.changes(w.given), client.IsDatabaseUser)
}

// ask sends a request about some of the versions, and notes which have failed or ended.
func (w *watcher) ask(
	ctx context.Context, request *warderv1.ReportTrialRequest, about versions, names []string,
) (map[string]*warderv1.Trial, error) {
	for _, name := range names {
		if tag, previous := about[name].Tag, w.good[name].Tag; tag != nil && previous != nil {
			request.Secrets = append(request.Secrets, &warderv1.TriedSecret{Name: name, Tag: tag, PreviousTag: previous, Fields: w.used[name]})
		}
	}
	byName := map[string]*warderv1.Trial{}
	if len(request.Secrets) == 0 {
		return byName, nil
	}
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	trials, err := w.store.ReportTrial(ctx, request)
	for i, trial := range trials[:min(len(trials), len(request.Secrets))] {
		name := request.Secrets[i].GetName()
		byName[name] = trial
		delete(w.failed, name)
		if trial.GetFailed() {
			w.failed[name] = about[name]
		}
		if trial.GetPreviousEnded() && !w.good.agrees(about, name) {
			w.ended[name] = w.good[name]
		}
	}
	return byName, err
}

// isOutage tells a cluster that does not respond from one that is too old for trials.
func isOutage(err error) bool {
	return connect.CodeOf(err) != connect.CodeUnimplemented && (failure.IsTemporary(err) || errors.Is(err, context.DeadlineExceeded))
}

// pass reports that the program has worked with some versions since a time.
func (w *watcher) pass(ctx context.Context, proven versions, began time.Time) {
	maps.DeleteFunc(w.unsent, func(name string, _ client.TaggedSecret) bool { return w.unsent.agrees(proven, name) })
	request := &warderv1.ReportTrialRequest{
		Event: warderv1.TrialEvent_TRIAL_EVENT_PASS, Duration: durationpb.New(min(time.Since(began), output.Day)),
	}
	w.unsentPass = nil
	if _, err := w.ask(ctx, request, proven, slices.Sorted(maps.Keys(proven))); isOutage(err) {
		w.unsentPass = func(ctx context.Context) { w.pass(ctx, proven, began) }
	}
}

// fail reports that the program does not work with the versions on trial. With mayReturn, it chooses the good ones that have not
// ended, and reports whether there are any.
func (w *watcher) fail(ctx context.Context, cause string, mayReturn bool) (returns bool) {
	names := w.onTrial()
	if len(names) == 0 { // it may have started during a trial, which only the cluster knows
		_, _ = w.ask(ctx, &warderv1.ReportTrialRequest{Event: warderv1.TrialEvent_TRIAL_EVENT_FAIL, Cause: cause}, w.given, w.turn.names)
		return false
	}
	for _, name := range names {
		w.unsent[name], w.cause, w.unsentPass = w.given[name], cause, nil
		w.Noticef("version %d of %s has failed: %s", w.given[name].Version, name, cause)
		w.store.Unconfirm(name)
	}
	err := w.sendFailures(ctx) // after an outage, the cluster will say what has ended
	ctx, cancel := context.WithTimeout(ctx, turnTimeout)
	defer cancel()
	for _, name := range names {
		switch _, isUnsent := w.unsent[name]; {
		case !mayReturn:
		case w.hasEnded(name), isUnsent && !isOutage(err) && w.store.UsableFor(ctx, name, w.good[name].Version) == 0:
			w.Noticef("the previous version of %s cannot come back, because it is destroyed or revoked", name)
		default:
			w.given[name], returns = w.good[name], true
			w.Noticef("the program returns to its previous version of %s", name)
		}
	}
	return returns
}

func (w *watcher) sendFailures(ctx context.Context) error {
	request := &warderv1.ReportTrialRequest{Event: warderv1.TrialEvent_TRIAL_EVENT_FAIL, Cause: w.cause}
	trials, err := w.ask(ctx, request, w.unsent, slices.Sorted(maps.Keys(w.unsent)))
	maps.DeleteFunc(w.unsent, func(name string, _ client.TaggedSecret) bool {
		return trials[name].GetFailed() || trials[name].GetWait()
	})
	return err
}

// wake makes [watcher.run] begin a round.
func (w *watcher) wake() { wait.Wake(w.rounds) }

// slowLock is a mutex that may be held during a request. Waiting for a [sync.Mutex] would stop the virtual time of tests.
type slowLock chan struct{}

func (l slowLock) Lock()   { l <- struct{}{} }
func (l slowLock) Unlock() { <-l }
