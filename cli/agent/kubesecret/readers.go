package kubesecret

import (
	"context"
	"slices"
	"time"

	"warder/cli/agent/delivery/rollout"
	"warder/cli/agent/kubernetes"
)

// busyPause is the longest time between two lists while a pod is trying new values.
const busyPause = 3 * time.Second

// list has the workloads of one namespace, from before the round's writes.
type list struct {
	at        time.Time
	workloads []*kubernetes.Workload
	err       error
}

// result is what a target has told the runner.
type result struct {
	attempt uint64
	event   rollout.Event
}

func (k *Keeper) list(ctx context.Context, namespace string) *list {
	l := &list{at: time.Now()}
	if !k.config.WatchesPods {
		return l
	}
	var names []string
	for _, t := range k.targets {
		if t.Name.Namespace == namespace {
			names = append(names, t.Name.Name)
		}
	}
	l.workloads, l.err = k.config.API.Workloads(ctx, namespace, names)
	if l.err != nil && ctx.Err() == nil {
		k.source.Noticef("rotations wait, because the agent cannot list the workloads in %s: %s", namespace, l.err)
	}
	return l
}

// followReaders restarts and reports the readers of the Secrets that have their values.
func (k *Keeper) followReaders(ctx context.Context, lists map[string]*list) {
	k.nextLook = time.Hour // each --refresh also brings orders
	for _, t := range k.targets {
		l := lists[t.Name.Namespace]
		if t.problem == "" && l.err != nil {
			t.problem = "the agent cannot list its readers: " + l.err.Error()
		}
		if t.problem != "" {
			continue
		}
		t.review = k.config.API.Review(t.Name, l.workloads, l.at, k.config.Margin)
		if k.config.Restarts && (t.review.Failure == "" || t.order.HasNoWayBack) {
			k.restartOne(ctx, t, l)
		}
		if err := k.config.API.SaveNotes(ctx, t.Name); err != nil && ctx.Err() == nil {
			k.source.Noticef("cannot note the state of its rollout in Secret %s: %s", t.Name, err) // the next write does that
		}
		pause := max(time.Since(t.review.SettledAt).Abs()/5, time.Second) // pods change most around that time
		if t.review.IsBusy {
			pause = min(pause, busyPause)
		}
		k.nextLook = min(k.nextLook, pause)
	}
	if ctx.Err() != nil { // the requests of this round say nothing
		return
	}
	k.declareUses()
	for _, t := range k.targets {
		t.sendResult()
	}
}

// restartOne restarts the first workload that is due, and for which the API server allows it.
func (k *Keeper) restartOne(ctx context.Context, t *target, l *list) {
	t.refusals = map[*kubernetes.Workload]string{}
	for _, w := range t.review.Due {
		readsUnsettled := func(other *target) bool {
			return w.Reads(other.Name) && l.at.Before(k.config.API.WrittenAt(other.Name).Add(k.config.Margin))
		}
		if slices.ContainsFunc(k.targets, readsUnsettled) { // it would have to restart twice
			return
		}
		err := k.config.API.Restart(ctx, t.Name, w)
		if err == nil {
			k.source.Noticef("restarted %s", w)
			t.review = k.config.API.Review(t.Name, l.workloads, l.at, k.config.Margin)
			return
		}
		k.source.Noticef("cannot restart %s: %s", w, err)
		t.refusals[w] = "the restart has failed: " + err.Error()
		if !kubernetes.IsRefusal(err) { // it may have begun
			return
		}
	}
}

// sendResult tells the runner how the attempt stands, if that has changed.
func (t *target) sendResult() {
	next := result{attempt: t.order.Attempt}
	switch {
	case t.review == nil:
	case t.review.Failure != "":
		next.event = rollout.Failed{Cause: t.review.Failure}
	case t.review.HasPassed:
		next.event = rollout.Ready{}
	case t.review.IsDown:
		next.event = rollout.WasDown{}
	}
	if next.event == nil || next == t.sent {
		return
	}
	t.sent = next
	t.lacksProbe.Store(t.review.IsUntested())
	t.mu.Lock()
	send := t.link.Send
	t.mu.Unlock()
	send(next.attempt, next.event)
}
